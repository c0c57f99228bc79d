/** What a seed of `--state` decides: the application, its input, its members' settings and the faults. */
import { type Rng, seededRng } from '@millrace/base'
import { drawProtocols, type ProtocolPlan } from '../groups/protocol-plan.ts'
import { pick } from '../rude/plan.ts'
import { PROTOCOL_SEEDS_FROM } from '../run/seed-ranges.ts'

export interface KeyedApp {
  readonly kind: 'keyed'
  readonly hasTimers: boolean
  readonly ttlMs: number
  /** Whether some messages have output that its topic refuses. */
  readonly hasRefusals: boolean
}

export interface AggregateApp {
  readonly kind: 'aggregate'
  readonly window: { readonly sizeMs: number; readonly advanceMs: number } | { readonly gapMs: number }
  readonly emit: 'final' | 'updates'
  readonly hasBy: boolean
}

export interface JoinApp {
  readonly kind: 'join'
  readonly withinMs: number
  readonly keepsLeft: boolean
}

const MEMBER_FAULTS = [
  'kill',
  'restart',
  'pause',
  'cut-off',
  'cut-link',
  'lose-messages',
  'hold-commit',
  'lose-commit-answer',
  'kill-at-commit',
  'damage-file',
  'backlog',
] as const
const BROKER_FAULTS = ['crash', 'freeze', 'isolate', 'slow-markers', 'outage'] as const

export interface StateFault {
  readonly kind: (typeof MEMBER_FAULTS | typeof BROKER_FAULTS)[number]
  readonly pauseBeforeMs: number
  readonly durationMs: number
  readonly member: number
  readonly broker: number
}

export interface StatePlan {
  readonly seed: number
  readonly app: KeyedApp | AggregateApp | JoinApp
  readonly inputs: readonly string[]
  readonly partitions: number
  readonly keysPerPartition: number
  readonly graceMs: number
  /** JSON has no Infinity, so null stands for it. */
  readonly idleMs: number | null
  /** How far the times in the values are behind the clock. Null: the event time is the record's timestamp. */
  readonly lagMs: number | null
  /** Most records are at most this far out of order. */
  readonly disorderMs: number
  /** Whether the writer falls silent for longer than `idleMs`. */
  readonly hasSilence: boolean
  /** Whether the writer uses transactions, and aborts some. */
  readonly hasAborts: boolean
  readonly onFailure: 'stop' | 'skip' | 'dead-letter'
  readonly hasOnLate: boolean
  readonly members: number
  /** Whether some members fetch too little at once to see the records that follow a jump in time. */
  readonly hasSmallFetches: boolean
  readonly isStatic: boolean
  readonly assignor: 'range' | 'cooperative-sticky'
  readonly protocols?: ProtocolPlan | undefined
  /** With `shared`, all members have the same folder for their state files. */
  readonly files: 'none' | 'own' | 'shared'
  readonly isCompacted: boolean
  readonly brokers: number
  /** The faults of each list follow one another, and the lists run side by side. */
  readonly faults: readonly (readonly StateFault[])[]
  /** Whether the application is reset after the faults. Its members keep their files. */
  readonly hasReset: boolean
  /** Whether the input gets more partitions at the very end, which must stop every run. */
  readonly grows: boolean
}

export function drawStatePlan(seed: number): StatePlan {
  const root = seededRng(seed).fork('state')
  const one = <const T>(label: string, choices: readonly T[]): T => pick(root.fork(label), choices)
  const oneIn = (label: string, count: number): boolean => root.fork(label).below(count) === 0
  const app = drawApp(root.fork('app'))
  const idleMs = one('idle', [null, null, null, 4000, 6000])
  const members = one('members', [1, 2, 2, 3])
  const brokers = one('brokers', [1, 3])
  const hasTwoInputs = app.kind === 'join' || (app.kind === 'keyed' && oneIn('inputs', 3))
  const protocols =
    seed >= PROTOCOL_SEEDS_FROM || oneIn('protocol', 3)
      ? drawProtocols(PROTOCOL_SEEDS_FROM + (seed % 1e9)).protocols
      : undefined
  const brokerFaults = brokers === 1 ? (['outage', 'freeze'] as const) : BROKER_FAULTS
  return {
    seed,
    app,
    inputs: hasTwoInputs ? ['left', 'right'] : ['left'],
    partitions: one('partitions', [1, 2, 3]),
    keysPerPartition: one('keys', [2, 5, 20]),
    graceMs: app.kind === 'keyed' ? 0 : one('grace', [0, 300, 2000]),
    idleMs,
    lagMs: one('lag', [null, 0, 86_400_000]),
    disorderMs: one('disorder', [0, 400, 3000]),
    hasSilence: idleMs !== null && oneIn('silence', 3),
    hasAborts: oneIn('aborts', 4),
    onFailure: one('failure', ['stop', 'skip', 'dead-letter']),
    hasOnLate: !oneIn('late', 4),
    members,
    hasSmallFetches: oneIn('fetches', 2),
    isStatic: oneIn('static', 3),
    assignor: one('assignor', ['range', 'cooperative-sticky']),
    protocols,
    files: one('files', ['none', 'own', 'own', 'shared']),
    isCompacted: oneIn('compaction', 2),
    brokers,
    faults: [
      drawFaults(root.fork('first'), MEMBER_FAULTS, one('first-count', [0, 3, 4, 5]), members),
      drawFaults(root.fork('second'), MEMBER_FAULTS, one('second-count', [0, 0, 3]), members),
      drawFaults(root.fork('third'), brokerFaults, one('third-count', [0, 1, 2, 3]), members),
    ],
    hasReset: oneIn('reset', 6),
    grows: oneIn('growth', 5),
  }
}

function drawApp(rng: Rng): StatePlan['app'] {
  const toss = (): boolean => rng.below(2) === 0
  const kind = pick(rng, ['keyed', 'keyed', 'keyed', 'fixed', 'fixed', 'session', 'join'] as const)
  if (kind === 'keyed')
    return { kind, hasTimers: rng.below(4) > 0, ttlMs: pick(rng, [300, 1500, 6000]), hasRefusals: toss() }
  if (kind === 'join') return { kind, withinMs: pick(rng, [0, 200, 1500]), keepsLeft: toss() }
  const sizeMs = pick(rng, [500, 2000, 7000])
  const window =
    kind === 'fixed'
      ? { sizeMs, advanceMs: toss() ? sizeMs : pick(rng, [sizeMs / 2, sizeMs * 0.3]) }
      : { gapMs: pick(rng, [100, 500, 1500]) }
  return { kind: 'aggregate', window, emit: rng.below(3) === 0 ? 'updates' : 'final', hasBy: toss() }
}

function drawFaults(
  rng: Rng,
  kinds: readonly StateFault['kind'][],
  count: number,
  members: number,
): StateFault[] {
  return Array.from({ length: count }, () => ({
    kind: pick(rng, kinds),
    pauseBeforeMs: 500 + rng.below(4000),
    // The long ones outlast a member's session and `idleMs`.
    durationMs: rng.below(2) === 0 ? rng.below(1500) : 6500 + rng.below(4000),
    member: rng.below(members),
    broker: rng.below(3),
  }))
}
