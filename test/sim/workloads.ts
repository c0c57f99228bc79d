/**
 * The simulator's workloads. Each is a flag of `pnpm sim`, a part of the check, and a place to search for planted bugs.
 *
 * A workload loads its code on demand, because a planted bug must be installed before the files that it patches.
 */
import type { Scenario } from './run/scenario.ts'
import { PROTOCOL_SEEDS_FROM } from './run/seed-ranges.ts'

export interface Workload {
  /** For `--help`. */
  readonly about: string
  /** Seeds that have found a bug, or that reach a rare state. `--known` runs them. */
  readonly known: readonly number[]
  /** `--more` runs these, in the third tier. */
  readonly more: readonly number[]
  /** `--check` runs these with seven shards. */
  readonly checkedWithShards?: readonly number[]
  load(): Promise<ScenarioRunner | PlanRunner>
}

/** The seed draws a whole cluster and its faults as data, which `runScenario` runs, and which can be shrunk and saved. */
interface ScenarioRunner {
  readonly drawScenario: (seed: number) => Scenario
}

/** The seed draws a plan that only the workload itself can run. */
interface PlanRunner {
  readonly drawPlan: (seed: number) => object
  /** @throws Violation if the cluster breaks an invariant */
  readonly run: (seed: number) => Promise<Verdict>
}

interface Verdict {
  /** A description for each broken invariant. */
  readonly violations: ReadonlyMap<string, string>
  readonly handledCount: number
  /** False if exemptions kept the main check from most records. Default: true. */
  readonly isChecked?: boolean
}

/** Both ends are included. */
export function seeds(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i)
}

function protocolSeeds(from: number, to: number): number[] {
  return seeds(PROTOCOL_SEEDS_FROM + from, PROTOCOL_SEEDS_FROM + to)
}

const TABLE = {
  clusters: {
    about: 'producers, consumer groups and administrators on clusters with faults; the default',
    // The last three have a rolling change of protocol, a group of only new members, and a mixed one with patterns.
    known: [...seeds(1, 16), ...protocolSeeds(1, 3)],
    more: seeds(9016, 9099),
    checkedWithShards: seeds(1, 3),
    load: () => import('./run/draw-scenario.ts'),
  },
  transactions: {
    about: 'clusters with transactional clients',
    known: [...seeds(1, 3), ...protocolSeeds(1, 1)],
    more: [...seeds(4, 24), ...protocolSeeds(4, 6)],
    checkedWithShards: seeds(1, 2),
    load: async () => ({
      drawScenario: (await import('./transactions/transaction-load.ts')).drawTransactionScenario,
    }),
  },
  security: {
    about: 'clusters with authentication, and ACLs that keep changing',
    known: seeds(1, 3),
    more: [...seeds(4, 20), ...protocolSeeds(4, 6)],
    load: async () => ({ drawScenario: (await import('./security/security-load.ts')).drawSecurityScenario }),
  },
  schemas: {
    about: 'clusters with clients of the schema registry',
    known: seeds(1, 2),
    more: seeds(3, 16),
    load: async () => ({ drawScenario: (await import('./run/draw-scenario.ts')).drawSchemaScenario }),
  },
  queues: {
    about: 'clusters with share groups, workers and scheduled messages',
    known: seeds(1, 2),
    more: seeds(3, 6),
    checkedWithShards: [3],
    load: async () => ({ drawScenario: (await import('./queues/queue-load.ts')).drawQueueScenario }),
  },
  jobs: {
    about: 'job queues with default settings, long jobs, long waits and deploys',
    // A worker is killed while it has a job of a partition that it no longer fetches from.
    known: [180868502],
    // 12 has a long job, hours and cron, 26 a crash, and 37 a poison job and a broker's restart. All have deploys.
    more: [12, 26, 37],
    load: async () => ({
      drawPlan: (await import('./jobs/jobs-plan.ts')).drawJobsPlan,
      run: (await import('./jobs/jobs-run.ts')).runJobsSeed,
    }),
  },
  tiering: {
    about: 'clusters with object storage, which are lost and restored',
    // Both restore twice, and take a store over.
    known: seeds(7, 8),
    more: seeds(9, 16),
    checkedWithShards: seeds(1, 2),
    load: async () => ({ drawScenario: (await import('./tiering/tiering-load.ts')).drawTieringScenario }),
  },
  restores: {
    about: 'clusters that share a bucket, whose operator restores, takes over and moves them',
    known: [],
    more: seeds(1, 12),
    load: async () => ({
      drawPlan: (await import('./restores/restores-plan.ts')).drawRestoresPlan,
      run: (await import('./restores/restores-run.ts')).runRestoresSeed,
    }),
  },
  corruption: {
    about: 'corrupt segments on up to all replicas',
    known: [1158448299],
    more: seeds(1, 20),
    load: async () => {
      const { drawCorruptionPlan, runCorruptionSeed } = await import('./corruption/corruption-run.ts')
      return { drawPlan: drawCorruptionPlan, run: runCorruptionSeed }
    },
  },
  rude: {
    about: 'applications that misuse the consumer',
    known: [1, 3, 8, 10, 19, 24, 67, 421, ...protocolSeeds(1, 2)],
    more: [],
    checkedWithShards: seeds(1, 2),
    load: async () => ({
      drawPlan: (await import('./rude/plan.ts')).drawRudePlan,
      run: (await import('./rude/simulated-stage.ts')).runRudeSeed,
    }),
  },
  handlers: {
    about: 'applications that misuse run and runBatches',
    // In 139, 333 and 449, messages kill the process. 11 and 30 have a canary, and 17 and 30 are throttled.
    known: [1, 4, 5, 11, 17, 30, 139, 333, 449, 1917141201, ...protocolSeeds(3, 3)],
    more: [...seeds(100, 119), ...protocolSeeds(4, 6)],
    load: async () => ({
      drawPlan: (await import('./rude/handlers/handler-plan.ts')).drawHandlerPlan,
      run: (await import('./rude/simulated-stage.ts')).runHandlerSeed,
    }),
  },
  kafkajs: {
    about: 'kafkajs programs that misbehave',
    // 5 grows the topic, 16 creates it again, and 21 has an outage and a crash.
    known: [1, 5, 16, 21, 23, ...protocolSeeds(1, 1)],
    more: [],
    load: async () => ({
      drawPlan: (await import('./rude/plan.ts')).drawKafkajsPlan,
      run: (await import('./rude/simulated-stage.ts')).runKafkajsSeed,
    }),
  },
  state: {
    about: 'applications with stores, timers, windows and joins',
    // 4, 15 and 50 have timers, 20 has windows with `by`, and 35 a join and a reset.
    known: [4, 15, 20, 35, 50],
    more: seeds(100, 114),
    load: async () => ({
      drawPlan: (await import('./state/state-plan.ts')).drawStatePlan,
      run: (await import('./state/state-run.ts')).runStateSeed,
    }),
  },
  pipelines: {
    about: 'random pipelines and chains of runs, with deploys',
    // Blocked shard ports delay a replay until its newest record no longer proves the worker's clock slow.
    known: [1048408511],
    // A backfill with objects as keys and a replay, added partitions, and deploys with branches and a slow worker clock.
    more: [57868, 35058, 56032],
    load: async () => ({
      drawPlan: (await import('./pipelines/pipeline-plan.ts')).drawPipelinePlan,
      run: (await import('./pipelines/pipeline-run.ts')).runPipelineSeed,
    }),
  },
  outbox: {
    about: "an outbox's relays, with concurrent writers and a database that fails",
    known: [],
    more: seeds(1, 6),
    load: async () => ({
      drawPlan: (await import('./outbox/outbox-plan.ts')).drawOutboxPlan,
      run: (await import('./outbox/outbox-run.ts')).runOutboxSeed,
    }),
  },
  defaults: {
    about: 'servers and clients without any option, one fault at a time, and weeks without readers',
    // In 15, two brokers start late, and the workers stop for weeks. In 18, the readers do, the power fails, and a disk is lost.
    known: [15, 18],
    // 7 has a weekend without readers, and 30 a paused queue and a full disk. In 4, the readers' offsets expire.
    more: [4, 7, 30],
    load: async () => ({
      drawPlan: (await import('./defaults/defaults-plan.ts')).drawDefaultsPlan,
      run: (await import('./defaults/defaults-run.ts')).runDefaultsSeed,
    }),
  },
} satisfies Record<string, Workload>

export type WorkloadName = keyof typeof TABLE
export const WORKLOADS: Readonly<Record<WorkloadName, Workload>> = TABLE
export const WORKLOAD_NAMES = Object.keys(TABLE) as readonly WorkloadName[]
