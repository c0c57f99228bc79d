/** What the misbehaving handlers of one run do, as data drawn from a seed. It knows nothing of the simulator. */
import { type Rng, seededRng } from '@millrace/base'
import type { AssignorName } from '@millrace/consumer-client'
import { drawProtocols, type ProtocolPlan } from '../../groups/protocol-plan.ts'
import { ASSIGNORS, pick, type RudeFault, SLOTS } from '../plan.ts'
import { type BrakePlan, drawBrake } from './brake-plan.ts'

export type Order = 'partition' | 'key' | 'none' | 'function'

/** One service instance, from its start to its orderly stop. If its process dies or its run stops, it starts again. */
export interface HandlerLife {
  readonly slot: number
  readonly pauseBeforeMs: number
  readonly durationMs: number
  /** How the run is closed. The last four are the application's functions that a run calls. */
  readonly stop: 'signal' | 'run' | 'consumer' | 'twice' | 'callback' | 'handler' | 'when' | 'order'
  readonly isStatic: boolean
  /** It runs the plan's `canary` instead of the old version. */
  readonly isCanary: boolean
  readonly order: Order
  readonly concurrency: number
  /** Null for `run`. */
  readonly batchSize: number | null
  readonly batchWaitMs: number
  readonly aheadMax: number
  readonly prefetchBytes: number | undefined
  readonly timeoutMs: number | undefined
  readonly drainMs: number
  readonly commitIntervalMs: number
  readonly workMsMax: number
  /** It calls the run's methods from timers, and from each function that the run calls. */
  readonly meddles: boolean
  readonly seed: number
}

/** What the services' versions differ in. */
export interface Version {
  readonly delaysMs: readonly number[]
  readonly readsExtraTopic: boolean
}

export interface HandlerPlan {
  readonly seed: number
  /** Absent if all group members are classic. */
  readonly protocols?: ProtocolPlan | undefined
  readonly assignor: AssignorName
  readonly partitions: number
  readonly keys: number
  readonly valueBytes: number
  readonly topicChange: 'none' | 'grow' | 'recreate'
  readonly changeAtMs: number
  readonly attempts: number
  readonly backoffMs: number
  readonly delaysMs: readonly number[]
  readonly onFailure: 'stop' | 'skip' | 'dead-letter'
  /** One message in so many makes trouble. */
  readonly troubleOneIn: number
  /** Dead letters are redriven while the members work. */
  readonly redrives: boolean
  /** Some attempts take longer than `maxPollIntervalMs`. */
  readonly hangs: boolean
  /** The numbers of the messages that kill the process. */
  readonly killers: readonly number[]
  readonly lives: readonly HandlerLife[]
  readonly faults: readonly RudeFault[]
  /** A new version that joins beside the old one, and is rolled back. */
  readonly canary: Version | null
  readonly brake: BrakePlan | null
}

/**
 * How the handler treats a message. `flaky` fails the first few times, `poison` always, and `refused` always with an
 * error that `retry.when` refuses. The first attempt of `slow` passes `timeoutMs`, and that of `hanging` passes
 * `maxPollIntervalMs`.
 */
export type Temper = 'good' | 'flaky' | 'poison' | 'refused' | 'slow' | 'hanging' | 'killer'

/** A handover with this much time must finish its messages. */
export const PATIENT_DRAIN_MS = 200_000

const DELAYS_MS = [[], [], [400], [100, 2000], [300, 300]]
/** With a long delay, a rollback leaves many retries behind. */
const CANARY_DELAYS_MS = [[700], [20_000], [400, 15_000], [9000, 600, 3000]]
const FAULTS = ['kill', 'kill', 'pause', 'cut-off', 'cut-link', 'broker-crash', 'outage'] as const

/** @param isBrief for runs in real time: about ten seconds long, without faults, deaths, hanging handlers, deploys or brakes */
export function drawHandlerPlan(seed: number, isBrief = false): HandlerPlan {
  let plan = drawSteadyPlan(seed, isBrief)
  if (isBrief) return plan
  const [deploys, brakes] = [seededRng(seed).fork('deploy'), seededRng(seed).fork('brake')]
  if (deploys.below(4) === 0) plan = withCanary(plan, deploys)
  if (brakes.below(3) === 0) plan = withBrake(plan, drawBrake(brakes))
  return plan
}

export function versionOf({ canary, delaysMs }: HandlerPlan, { isCanary }: HandlerLife): Version {
  return isCanary ? canary! : { delaysMs, readsExtraTopic: false }
}

function drawSteadyPlan(seed: number, isBrief: boolean): HandlerPlan {
  const rng = seededRng(seed).fork('handlers')
  const oneIn = (count: number): boolean => rng.below(count) === 0 && !isBrief
  const [hasFaults, hangs, hasKillers] = [oneIn(3), oneIn(8), oneIn(6)]
  const isHasty = hangs || rng.below(4) === 0
  const lifeMsMax = isBrief ? 4000 : hasFaults || hasKillers ? 20_000 : 8000
  return {
    seed,
    ...drawProtocols(seed),
    assignor: pick(rng, ASSIGNORS),
    partitions: 1 + rng.below(4),
    keys: pick(rng, [1, 3, 10, 1000]),
    valueBytes: pick(rng, [0, 0, 0, 4000]),
    topicChange: pick(rng, ['none', 'none', 'none', 'grow', 'recreate'] as const),
    changeAtMs: 1000 + rng.below(isBrief ? 4000 : 10_000),
    attempts: pick(rng, [1, 2, 4]),
    backoffMs: pick(rng, [0, 20, 200]),
    delaysMs: pick(rng, DELAYS_MS),
    onFailure: pick(rng, ['stop', 'skip', 'dead-letter', 'dead-letter'] as const),
    troubleOneIn: pick(rng, [4, 12, 50]),
    redrives: rng.below(3) === 0,
    hangs,
    killers: Array.from({ length: hasKillers ? 1 + rng.below(2) : 0 }, () => rng.below(150)),
    lives: Array.from({ length: SLOTS * 2 }, (_, i) => drawLife(rng, i % SLOTS, lifeMsMax, isHasty)),
    faults: Array.from({ length: hasFaults ? 1 + rng.below(4) : 0 }, () => drawFault(rng)),
    canary: null,
    brake: null,
  }
}

/** The first life of the first slot becomes a canary, and its second life the rollback. */
function withCanary(plan: HandlerPlan, rng: Rng): HandlerPlan {
  const readsExtraTopic = rng.below(2) === 0
  // With old delays, a canary may also have none, or differ only in its topics.
  const others = plan.delaysMs.length === 0 ? [] : [readsExtraTopic ? plan.delaysMs : []]
  const canary = { delaysMs: pick(rng, [...CANARY_DELAYS_MS, ...others, ...others]), readsExtraTopic }
  // A run finds a retry topic after 15 s or 60 s, and passes on a record after 30 s.
  const longerMsMax = pick(rng, [5000, 25_000, 45_000])
  const lives = plan.lives.map((life, index) => ({
    ...life,
    isCanary: index === 0,
    durationMs: life.durationMs + 3000 + rng.below(longerMsMax),
  }))
  // The judge forgets all messages when the topic is deleted, also those of the canary's topic.
  const topicChange = readsExtraTopic && plan.topicChange === 'recreate' ? 'none' : plan.topicChange
  return { ...plan, canary, lives, topicChange }
}

function withBrake(plan: HandlerPlan, brake: BrakePlan): HandlerPlan {
  // Without a check, each bad message may cost `OUTAGE_MAX_MS` for each of its delays.
  const troubleOneIn = Math.max(plan.troubleOneIn, brake.breaker === 'probes' ? 12 : 0)
  return { ...plan, brake, troubleOneIn }
}

/** @param number counts the records that were written */
export function temperOf(plan: HandlerPlan, number: number): Temper {
  if (plan.killers.includes(number)) return 'killer'
  const rng = seededRng(plan.seed).fork(`message/${number}`)
  if (plan.hangs && rng.below(150) === 0) return 'hanging'
  if (rng.below(plan.troubleOneIn) !== 0) return 'good'
  // With `stop`, a group gets no further than its first message that always fails.
  const isMild = plan.onFailure === 'stop' && number < 200
  return pick(rng, isMild ? ['flaky', 'slow'] : ['flaky', 'flaky', 'slow', 'poison', 'refused'])
}

export function keyOf({ keys }: HandlerPlan, number: number): string | null {
  return number % 11 === 10 ? null : `k${number % keys}`
}

/** What must run one after another within a partition; null if the message has no order. */
export function orderKeyOf(plan: HandlerPlan, order: Order, number: number): string | null {
  if (order === 'function') return number % 7 === 6 ? null : String(number % 5)
  if (order === 'key') return keyOf(plan, number)
  return order === 'partition' ? 'all' : null
}

/** @param isHasty whether handovers may run out of time */
function drawLife(rng: Rng, slot: number, durationMsMax: number, isHasty: boolean): HandlerLife {
  const batchSize = pick(rng, [null, null, null, 2, 7, 50])
  const order = pick(rng, ['partition', 'key', 'key', 'none', 'function'] as const)
  const stop = pick(rng, ['signal', 'run', 'consumer', 'twice', 'callback', 'handler', 'when'] as const)
  return {
    slot,
    pauseBeforeMs: rng.below(1500),
    durationMs: rng.below(rng.below(4) === 0 ? 700 : durationMsMax),
    stop: order === 'function' && rng.below(3) === 0 ? 'order' : stop,
    isStatic: rng.below(6) === 0,
    isCanary: false,
    order,
    concurrency: pick(rng, [1, 2, 8, 64]),
    batchSize,
    batchWaitMs: pick(rng, [0, 30, 400]),
    aheadMax: Math.max(batchSize ?? 1, pick(rng, [1, 3, 20, 10_000, 10_000])),
    prefetchBytes: pick(rng, [1, 3000, undefined, undefined]),
    timeoutMs: pick(rng, [100, 300, undefined]),
    drainMs: isHasty ? pick(rng, [0, 100, 3000]) : PATIENT_DRAIN_MS,
    commitIntervalMs: pick(rng, [100, 1000, 5000]),
    workMsMax: pick(rng, [0, 5, 60, 60]),
    meddles: rng.below(2) === 0,
    seed: rng.u32(),
  }
}

function drawFault(rng: Rng): RudeFault {
  const kind = pick(rng, FAULTS)
  const durationMs = kind === 'kill' ? 0 : 500 + rng.below(kind === 'outage' ? 150_000 : 15_000)
  return { kind, pauseBeforeMs: 500 + rng.below(6000), durationMs, target: rng.below(SLOTS * SLOTS) }
}
