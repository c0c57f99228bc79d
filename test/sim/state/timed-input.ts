/**
 * The committed input, with the watermark by which each record is judged. Records alone give its lowest possible value.
 * If the partition may have been quiet before a record, the clock may have raised it.
 */
import type { Delivery, Input } from './state-input.ts'
import type { StatePlan } from './state-plan.ts'

export interface StoredInput extends Input {
  readonly topic: string
  readonly partition: number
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

/** @param stored each partition's in order @param outages when no broker ran, in order */
export function timedInput(
  { idleMs, graceMs, lagMs }: StatePlan,
  stored: readonly StoredInput[],
  deliveries: readonly Delivery[],
  outages: readonly Span[],
): TimedInput[] {
  const sources = Map.groupBy(stored, ({ topic, partition }) => `${topic}-${partition}`)
  return [...sources.values()].flatMap((records) => {
    let [lowMs, highMs, busyMs] = [-Infinity, -Infinity, -Infinity]
    return records.map((record) => {
      const { sentMs, settledMs } = deliveries[record.id]!
      if (idleMs !== null && longestCalm(busyMs, settledMs, outages) + FRESH_MS >= idleMs)
        highMs = Math.max(highMs, settledMs + FRESH_MS - idleMs - (lagMs ?? 0) - graceMs)
      busyMs = sentMs
      if (record.flaw !== 'future') lowMs = Math.max(lowMs, record.time - graceMs)
      return { ...record, watermark: { lowMs, highMs: Math.max(lowMs, highMs) } }
    })
  })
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
