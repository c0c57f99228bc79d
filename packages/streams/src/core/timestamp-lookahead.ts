/**
 * Recognizes a fast producer clock in a backlog, where the wall clock has long passed the wrong time. The evidence is in the log:
 * records that were written later carry on from the earlier time.
 *
 * Keeps only the timestamps that are out of order, so that an ordered log costs no search.
 */
import { CLOCK_TOLERANCE_MS } from './producer-clock.ts'

/** With fewer contradicting records, those count as out of order instead. */
const CONTRADICTIONS_MIN = 3

export class TimestampLookahead {
  #highestMs = -Infinity
  readonly #outOfOrder: { readonly offset: number; readonly timestampMs: number }[] = []

  /** Forgets the records up to and including this one, which is about to be judged. */
  advanceTo(offset: number, timestampMs: number): void {
    this.#highestMs = Math.max(this.#highestMs, timestampMs)
    while (this.#outOfOrder.length > 0 && this.#outOfOrder[0]!.offset <= offset) this.#outOfOrder.shift()
  }

  add(offset: number, timestampMs: number): void {
    if (timestampMs < this.#highestMs) this.#outOfOrder.push({ offset, timestampMs })
    else this.#highestMs = timestampMs
  }

  /** Whether enough following records have timestamps within the jump from `fromMs` to `toMs`. */
  contradicts(fromMs: number, toMs: number): boolean {
    let count = 0
    for (const { timestampMs } of this.#outOfOrder) {
      const isWithin = timestampMs >= fromMs - CLOCK_TOLERANCE_MS && timestampMs < toMs - CLOCK_TOLERANCE_MS
      if (isWithin && ++count === CONTRADICTIONS_MIN) return true
    }
    return false
  }
}
