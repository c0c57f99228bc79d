/** Draws the runs of `--tiering`: small clusters with a bucket, and the clusters that are restored from it. */
import { type Rng, seededRng } from '@millrace/base'
import type { FaultKind } from '../fault/fault-event.ts'
import { swarmKinds } from '../fault/fault-plan.ts'
import { scenarioOf } from '../run/draw-scenario.ts'
import type { Scenario } from '../run/scenario.ts'
import { swarmConfig } from '../run/swarm-config.ts'
import { BUCKET_FAULT_KINDS, type BucketFaultKind } from './bucket-nemesis.ts'
import type { BucketConfig } from './bucket-settings.ts'

export interface TieringLoad extends BucketConfig {
  readonly replicationFactor: number
  readonly localRetentionMs: number
  /** The longest pause between two writes or transactions of a client. */
  readonly pauseMsMax: number
  readonly transactors: number
  readonly operatorActions: readonly OperatorAction[]
  readonly bucketFaults: { readonly kinds: readonly BucketFaultKind[]; readonly everyMs: number }
  /** One in so many changes of the bucket brings a fault on the broker that made it; 0: none. */
  readonly ambushOneIn: number
  /** Whether the first cluster is lost amid its faults, instead of after its examination. */
  readonly endsAbruptly: boolean
  /** Each of these clusters is restored from the one before it. */
  readonly restores: readonly RestorePlan[]
}

export interface RestorePlan {
  readonly brokers: number
  readonly takesOver: boolean
  /** `newest`: the request names no backup. `older`: it names a kept one at random. */
  readonly choice: 'newest' | 'named' | 'older'
  readonly hasFaults: boolean
  readonly chaosMs: number
  readonly endsAbruptly: boolean
}

const OPERATOR_ACTIONS = ['move', 'elect', 'delete-records', 'tier', 'untier', 'pass', 'back-up'] as const
export type OperatorAction = (typeof OPERATOR_ACTIONS)[number]

/** None of these loses an acknowledged record, so every run is judged in full. */
export const HARMLESS_KINDS: readonly FaultKind[] = [
  'kill',
  'stop',
  'power-cut',
  'power-cut-all',
  'power-cut-at-write',
  'pause',
  'isolate',
  'isolate-leader',
  'cut',
  'cut-one-way',
  'clog',
  'slow-link',
  'reset',
  'half-open',
  'slow-disk',
  'short-io',
  'disk-full',
  'slow-cpu',
  'clock-drift',
]

/** No faults until then, or many runs would end before their first upload. */
const WARM_UP_MS = 2500
/** Most faults are cut to this length, because a run lasts only seconds. */
export const FAULT_MS_MAX = 4000

export function drawTieringScenario(seed: number): Scenario {
  const rng = seededRng(seed).fork('tiering')
  const oneOf = <T>(label: string, choices: readonly T[]): T =>
    choices[rng.fork(label).below(choices.length)]!
  const brokers = oneOf('brokers', [1, 2, 3, 3, 3, 4])
  const controllers = oneOf('controllers', [1, 1, 3] as const)
  const replicationFactor = oneOf('replicas', [Math.max(1, brokers - 1), Math.min(3, brokers)])
  const kinds = swarmKinds(rng.fork('faults'), [...HARMLESS_KINDS, 'wipe'])
  const scenario = scenarioOf(seed, {
    ...swarmConfig(seed),
    protocols: undefined,
    controllers,
    brokers,
    isCombined: controllers === 3 || rng.fork('combined').below(2) === 0,
    timeoutFactor: oneOf('timeouts', [0.5, 1]),
    flushPolicy: 'commit',
    restartFlushPolicy: 'commit',
    autoJoin: true,
    cleanerMs: 200 + rng.fork('cleaner').below(800),
    retentionCheckMs: 200 + rng.fork('retention').below(800),
    chaosMs: 6000 + rng.fork('chaos').below(6000),
    load: { admins: 1, producers: 0, operations: 0, topicNames: 1, dataTopics: 0, voterChanges: false },
    faults: {
      // With three replicas and a minimum of two, one lost disk takes no record.
      kinds: oneOf('calm', [[], kinds, kinds, kinds, kinds]).filter(
        (kind) => kind !== 'wipe' || replicationFactor === 3,
      ),
      everyMs: oneOf('every', [700, 1500, 3000]),
    },
    tiering: drawLoad(rng.fork('load'), replicationFactor),
  })
  return { ...scenario, faults: scenario.faults.filter(({ atMs }) => atMs >= WARM_UP_MS).map(shortened) }
}

export function shortened<Fault extends object>(fault: Fault): Fault {
  if ('downMs' in fault) return { ...fault, downMs: Number(fault.downMs) % FAULT_MS_MAX }
  if ('durationMs' in fault) return { ...fault, durationMs: Number(fault.durationMs) % (2 * FAULT_MS_MAX) }
  return fault
}

function drawLoad(rng: Rng, replicationFactor: number): TieringLoad {
  const below = (label: string, limit: number): number => rng.fork(label).below(limit)
  const isBackedUp = below('backups', 7) !== 0
  const restores = isBackedUp ? [0, 1, 1, 1, 1, 2, 2][below('restores', 7)]! : 0
  // Merges need many uploads that are far smaller than the object size.
  const mergesOften = below('merges', 3) === 0
  return {
    isBackedUp,
    backupIntervalMs: [1000, 1500, 3000][below('backup-interval', 3)]!,
    objectBytes: mergesOften ? 2 ** 17 : [1024, 2048, 8192][below('object', 3)]!,
    uploadIntervalMs: mergesOften ? 100 : [400, 1500, 4000][below('upload-interval', 3)]!,
    deleteDelayMs: [600, 1500, 3000][below('delete-delay', 3)]!,
    hourlyBackups: [0, 0, 2][below('hourly', 3)]!,
    taskIntervalMs: [100, 300][below('task-interval', 2)]!,
    replicationFactor,
    localRetentionMs: [1, 500, 1500][below('local-retention', 3)]!,
    pauseMsMax: [150, 300, 500][below('pause', 3)]!,
    transactors: [0, 1, 2, 2][below('transactors', 4)]!,
    operatorActions: OPERATOR_ACTIONS.filter((action) => below(action, 3) !== 0),
    bucketFaults: {
      kinds: below('calm', 6) === 0 ? [] : BUCKET_FAULT_KINDS.filter((kind) => below(kind, 2) === 0),
      everyMs: [700, 1500, 3000][below('bucket-every', 3)]!,
    },
    ambushOneIn: [0, 0, 30, 100][below('ambush', 4)]!,
    endsAbruptly: restores > 0 && below('abrupt', 2) === 0,
    restores: Array.from({ length: restores }, (_, i) =>
      drawRestore(rng.fork(`restore/${i}`), i > 0, i === restores - 1),
    ),
  }
}

function drawRestore(rng: Rng, isSecond: boolean, isLast: boolean): RestorePlan {
  const below = (label: string, limit: number): number => rng.fork(label).below(limit)
  return {
    brokers: [1, 2, 3, 3][below('brokers', 4)]!,
    takesOver: below('take-over', 4) < (isSecond ? 3 : 1),
    choice: (['newest', 'named', 'named', 'older'] as const)[below('choice', 4)]!,
    hasFaults: below('faults', 3) !== 0,
    chaosMs: 3000 + below('chaos', 3000),
    endsAbruptly: !isLast && below('abrupt', 2) === 0,
  }
}
