/** The occurrences of a fixed interval: its multiples since 1970. They depend on no state, so registering again can't shift them. */

const [SECOND_MS, MINUTE_MS, HOUR_MS] = [1000, 60_000, 3_600_000]
const DIVISORS_OF_60 = [1, 2, 3, 4, 5, 6, 10, 12, 15, 20, 30]

/** The intervals that a cron expression in UTC keeps exactly, in ascending order. */
const CRON_INTERVALS: readonly (readonly [everyMs: number, cron: string])[] = [
  ...DIVISORS_OF_60.map((count) => [count * SECOND_MS, `*/${count} * * * * *`] as const),
  ...DIVISORS_OF_60.map((count) => [count * MINUTE_MS, `*/${count} * * * *`] as const),
  ...[1, 2, 3, 4, 6, 8, 12].map((count) => [count * HOUR_MS, `0 */${count} * * *`] as const),
  [24 * HOUR_MS, '0 0 * * *'],
]

export class IntervalSchedule {
  readonly #everyMs: number

  constructor(everyMs: number) {
    this.#everyMs = everyMs
  }

  /** What a 0.5.0 scheduler follows, because it knows no intervals: the same times if cron can express them, or else more frequent ones. */
  get fallbackCron(): string {
    return this.#fallback()[1]
  }

  /** The first occurrence after this time. */
  next(afterMs: number): number {
    return (Math.floor(afterMs / this.#everyMs) + 1) * this.#everyMs
  }

  /** The last occurrence up to `untilMs`. @param occurrenceMs an occurrence, which is returned if none follows */
  latest(occurrenceMs: number, untilMs: number): number {
    return Math.max(occurrenceMs, this.next(untilMs) - this.#everyMs)
  }

  /**
   * Turns a due time of `fallbackCron` into the first occurrence that it has not served. An occurrence stays as it is.
   * @param lastMs the last time that was sent or skipped
   */
  align(dueMs: number, lastMs = -Infinity): number {
    return dueMs % this.#everyMs === 0 ? dueMs : this.next(Math.max(lastMs, dueMs - this.#fallback()[0]))
  }

  #fallback(): (typeof CRON_INTERVALS)[number] {
    return CRON_INTERVALS.findLast(([everyMs]) => everyMs <= this.#everyMs) ?? CRON_INTERVALS[0]!
  }
}
