/** What the misbehaving applications of one run do, as data drawn from a seed. It knows nothing of the simulator. */
import { type Rng, seededRng } from '@millrace/base'
import type { AssignorName } from '@millrace/consumer-client'
import { drawProtocols, type MemberProtocol, protocolOf, type ProtocolPlan } from '../groups/protocol-plan.ts'

/** One process, from its start to its orderly stop. */
export interface Life {
  /** Lives in the same slot share a machine and follow each other. */
  readonly slot: number
  readonly pauseBeforeMs: number
  readonly durationMs: number
  readonly stop: 'signal' | 'reader' | 'consumer' | 'twice' | 'callback'
  readonly isStatic: boolean
  readonly loops: number
  readonly byBatches: boolean
  readonly workMsMax: number
  /** It calls the reader's methods from timers and callbacks. */
  readonly meddles: boolean
  /** Its loops break or throw now and then, and begin again. */
  readonly leaves: boolean
  readonly seed: number
}

export interface RudeFault {
  /** A `cut-off` separates a slot from all brokers, and a `cut-link` from one. `pause` and `kill` hit a slot's process. */
  readonly kind: 'broker-crash' | 'outage' | 'cut-off' | 'cut-link' | 'pause' | 'kill'
  readonly pauseBeforeMs: number
  readonly durationMs: number
  /** The broker or the slot, modulo their number. */
  readonly target: number
}

export interface RudePlan {
  readonly seed: number
  /** The classic members use the kafkajs API, which has no static members and ignores `assignor`. */
  readonly isKafkajs?: boolean
  /** Absent if all group members are classic. */
  readonly protocols?: ProtocolPlan | undefined
  readonly assignor: AssignorName
  readonly commit: 'processed' | 'manual'
  readonly unfinished: 'done' | 'again'
  readonly partitions: number
  readonly topicChange: 'none' | 'grow' | 'recreate'
  readonly changeAtMs: number
  readonly seeks: boolean
  /** Some handlers take longer than `maxPollIntervalMs`. */
  readonly hangs: boolean
  readonly lives: readonly Life[]
  readonly faults: readonly RudeFault[]
}

export const SLOTS = 3
/** The shortest session that brokers accept. */
export const SESSION_MS = 6000
/** `maxPollIntervalMs` in plans with hanging handlers; all others have the default. */
export const HANG_LIMIT_MS = 15_000

export const ASSIGNORS: readonly AssignorName[] = ['cooperative-sticky', 'range', 'roundrobin']

/** @param isBrief for runs in real time: about ten seconds long, without faults or hanging handlers */
export function drawRudePlan(seed: number, isBrief = false): RudePlan {
  const rng = seededRng(seed).fork('rude')
  const topicChange = pick(rng, ['none', 'none', 'grow', 'recreate'] as const)
  const hasFaults = rng.below(3) === 0 && !isBrief
  const lives = SLOTS * (isBrief ? 2 : 2 + rng.below(3))
  return {
    seed,
    ...drawProtocols(seed),
    assignor: pick(rng, ASSIGNORS),
    commit: pick(rng, ['processed', 'manual'] as const),
    unfinished: pick(rng, ['done', 'again'] as const),
    partitions: 1 + rng.below(5),
    topicChange,
    changeAtMs: 1000 + rng.below(isBrief ? 4000 : 15_000),
    // An offset that was safe to seek to means nothing in the next topic of that name.
    seeks: rng.below(4) === 0 && topicChange !== 'recreate',
    hangs: rng.below(6) === 0 && !isBrief,
    lives: Array.from({ length: lives }, (_, i) =>
      drawLife(rng, i % SLOTS, isBrief ? 4000 : hasFaults ? 40_000 : 12_000),
    ),
    faults: Array.from({ length: hasFaults ? 1 + rng.below(3) : 0 }, () => drawFault(rng)),
  }
}

/** The same plan for kafkajs programs. Half of them use `eachBatch`, which has more ways to go wrong. */
export function drawKafkajsPlan(seed: number): RudePlan {
  const plan = drawRudePlan(seed)
  const lives = plan.lives.map((life) => ({ ...life, byBatches: life.seed % 2 === 0 }))
  // They have no other protocol, so a rolling change replaces them with our own consumers, and back.
  const protocols = plan.protocols && ({ ...plan.protocols, mix: 'rolling' } as const)
  return { ...plan, isKafkajs: true, lives, protocols }
}

/** The last member is not among the plan's lives. It takes either protocol in a mixed group. */
export function protocolOfLife<L extends Pick<Life, 'slot'>>(
  { protocols, lives, seed }: Pick<RudePlan, 'protocols' | 'seed'> & { readonly lives: readonly L[] },
  life: L,
): MemberProtocol {
  const start = lives.includes(life) ? Math.floor(lives.indexOf(life) / SLOTS) : seed
  return protocolOf(protocols, `slot${life.slot}`, start)
}

function drawLife(rng: Rng, slot: number, durationMsMax: number): Life {
  return {
    slot,
    pauseBeforeMs: rng.below(1500),
    durationMs: rng.below(rng.below(4) === 0 ? 700 : durationMsMax),
    stop: pick(rng, ['signal', 'reader', 'consumer', 'twice', 'callback'] as const),
    isStatic: rng.below(5) === 0,
    loops: pick(rng, [1, 1, 2, 3]),
    byBatches: rng.below(3) === 0,
    workMsMax: pick(rng, [0, 5, 60, 600]),
    meddles: rng.below(2) === 0,
    leaves: rng.below(3) === 0,
    seed: rng.u32(),
  }
}

function drawFault(rng: Rng): RudeFault {
  const kind = pick(rng, ['broker-crash', 'outage', 'cut-off'] as const)
  const durationMs = kind === 'outage' ? 20_000 + rng.below(160_000) : 500 + rng.below(25_000)
  return { kind, pauseBeforeMs: 1000 + rng.below(8000), durationMs, target: rng.below(SLOTS) }
}

export function pick<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)]!
}
