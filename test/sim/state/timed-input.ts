/**
 * The committed input, with the watermark by which each record is judged. The records that must advance it give its lowest possible
 * value. A doubtful jump in time may have raised it, and so may the clock, if the partition may have been quiet before a record.
 */
import type { Delivery, Input } from './state-input.ts'
import type { StatePlan } from './state-plan.ts'

export interface StoredInput extends Input {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly key: string
}

/** The lowest and the highest value that a time may have. */
export interface Span {
  readonly lowMs: number
  readonly highMs: number
}

export interface TimedInput extends StoredInput {
  readonly watermark: Span
}

/** A member takes an answer for fresh if it is delayed by up to this long. A longer silence is an outage. */
const FRESH_MS = 2100
/** A record that is further ahead of the earlier ones is a jump. It advances no watermark if enough later timestamps contradict it. */
const JUMP_MS = 500
const CONTRADICTIONS_MIN = 3

/**
 * @param stored each partition's in order
 * @param outages when no broker ran, in order
 * @param blamedIds the records that crash-loop detection may have put aside
 */
export function timedInput(
  plan: StatePlan,
  stored: readonly StoredInput[],
  deliveries: readonly Delivery[],
  outages: readonly Span[],
  blamedIds: ReadonlySet<number>,
): TimedInput[] {
  const { app, idleMs, graceMs, lagMs } = plan
  // With `by`, a record has advanced its source's watermark before the aggregate rejects it.
  const rejectsDownstream = app.kind === 'aggregate' && app.hasBy
  const sources = Map.groupBy(stored, ({ topic, partition }) => `${topic}-${partition}`)
  return [...sources.values()].flatMap((records) => {
    let [lowMs, highMs, busyMs] = [-Infinity, -Infinity, -Infinity]
    return records.map((record, at) => {
      const { id, time, flaw } = record
      const { sentMs, settledMs } = deliveries[id]!
      if (idleMs !== null && longestCalm(busyMs, settledMs, outages) + FRESH_MS >= idleMs)
        highMs = Math.max(highMs, settledMs + FRESH_MS - idleMs - (lagMs ?? 0))
      busyMs = sentMs
      const advances = flaw === null || (flaw === 'poison' && rejectsDownstream)
      if (advances && !blamedIds.has(id) && !mayBeDoubted(plan, records, at, lowMs))
        lowMs = Math.max(lowMs, time)
      // A keyed handler may start on later messages before this one has failed.
      if (advances || (flaw !== 'future' && app.kind === 'keyed')) highMs = Math.max(highMs, time)
      const watermark = { lowMs: Math.max(lowMs, time) - graceMs, highMs: Math.max(highMs, time) - graceMs }
      return { ...record, watermark }
    })
  })
}

/** Whether a member may take the record's time for that of a fast clock. That depends on how many later records it has fetched. */
function mayBeDoubted(
  { lagMs, hasSmallFetches }: StatePlan,
  records: readonly StoredInput[],
  at: number,
  trustedMs: number,
): boolean {
  const { time } = records[at]!
  if (time <= trustedMs + (lagMs ?? 0) + JUMP_MS) return false
  if (hasSmallFetches) return true
  // If the event times are in the values, the timestamps are in order.
  if (lagMs !== null) return false
  const contradictions = records
    .slice(at + 1)
    .filter((later) => later.time >= trustedMs - JUMP_MS && later.time < time - JUMP_MS)
  return contradictions.length >= CONTRADICTIONS_MIN
}

/** Whether `time` has reached `atMs`. If both answers are right, the application's own counts. */
export function hasReached(time: Span, atMs: number, observed: boolean): boolean {
  return time.lowMs >= atMs || (time.highMs >= atMs && observed)
}

function longestCalm(fromMs: number, toMs: number, outages: readonly Span[]): number {
  let longestMs = 0
  for (const { lowMs, highMs } of outages) {
    if (highMs - lowMs < FRESH_MS || highMs <= fromMs || lowMs >= toMs) continue
    longestMs = Math.max(longestMs, lowMs - fromMs)
    fromMs = highMs
  }
  return Math.max(longestMs, toMs - fromMs)
}
