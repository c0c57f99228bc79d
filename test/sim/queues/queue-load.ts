/** Draws the runs of `--queues`: the usual clusters and faults, with share groups, workers and scheduled messages. */
import { type Rng, seededRng } from '@millrace/base'
import { scenarioOf } from '../run/draw-scenario.ts'
import type { Scenario } from '../run/scenario.ts'
import { swarmConfig } from '../run/swarm-config.ts'
import { pick } from '../rude/plan.ts'
import type { GroupPlan, QueueLoad } from './queue-plan.ts'

/** Most runs have no faults until then, or many would end before their first delivery. */
const WARM_UP_MS = 4000

export function drawQueueScenario(seed: number): Scenario {
  const config = { ...swarmConfig(seed), protocols: undefined }
  const rng = seededRng(seed).fork('queues')
  const scenario = scenarioOf(seed, {
    ...config,
    controllers: config.controllers === 5 ? 3 : config.controllers,
    brokers: pick(rng.fork('brokers'), [1, 2, 3, 3, 3, 3, 4]),
    cleanerMs: 300 + rng.fork('cleaner').below(2000),
    retentionCheckMs: 500 + rng.fork('retention').below(3000),
    chaosMs: 12_000 + rng.fork('chaos').below(12_000),
    load: { admins: 1, producers: 0, operations: 0, topicNames: 1, dataTopics: 0, voterChanges: false },
    queues: drawLoad(rng),
  })
  const faultsFromMs = rng.fork('early-faults').below(5) === 0 ? 0 : WARM_UP_MS
  return { ...scenario, faults: scenario.faults.filter(({ atMs }) => atMs >= faultsFromMs) }
}

function drawLoad(rng: Rng): QueueLoad {
  const of = <const T>(label: string, choices: readonly T[]): T => pick(rng.fork(label), choices)
  const workers = of('workers', [0, 0, 1, 2, 3])
  const groups = workers === 0 ? of('groups', [1, 1, 2]) : of('groups', [0, 0, 1])
  return {
    groups: Array.from({ length: groups }, (_, i) => drawGroup(`takers${i}`, rng.fork(`group/${i}`))),
    workers,
    hasSchedules: workers > 0 && of('schedules', [true, false]),
    retryDelayMs: of('retry-delay', [0, 0, 1000, 4000]),
    lockMs: of('lock', [1000, 2000, 4000]),
    deliveryLimit: of('limit', [2, 3, 5, 5, 10]),
    burstMax: of('burst', [3, 10, 60]),
    hasTransactions: of('transactions', [true, false]),
    compactsCoordinators: of('compaction', [true, true, false]),
    movesPartitions: of('moves', [true, false]),
    ambushOneIn: of('ambush', [0, 100, 300]),
    clientFaultsEveryMs: of('client-faults', [0, 700, 2000, 4000]),
  }
}

function drawGroup(name: string, rng: Rng): GroupPlan {
  const of = <const T>(label: string, choices: readonly T[]): T => pick(rng.fork(label), choices)
  return {
    name,
    members: of('members', [1, 2, 3, 5]),
    offsetReset: of('offset-reset', ['earliest', 'earliest', 'latest']),
    isolationLevel: of('isolation', ['read_committed', 'read_uncommitted']),
    handlesDeliveryLimit: of('handles-limit', [true, false, false]),
    hasResets: of('resets', [true, false, false]),
  }
}
