/**
 * Decides whether a series of measurements keeps growing. It is pure.
 *
 * The series is cut into thirds. It grows if both its minimum and its median rise by more than the tolerance from each third to
 * the next. A single step to a plateau rises only once, a sawtooth returns to its minimum, and spikes and dips leave the median
 * alone. A steady leak is found once a third of the series is long enough to exceed the tolerance.
 */

export interface Trend {
  /** The medians of the first and the last third. */
  readonly early: number
  readonly late: number
  readonly grows: boolean
}

export const SAMPLES_MIN = 6
/** With so many samples, the second half is also judged alone. That finds a leak that begins late. */
const SAMPLES_FOR_HALF = 60

/** @param values taken at the same point of each cycle, after the warm-up. @returns null if they are too few */
export function trendOf(values: readonly number[], tolerance: number): Trend | null {
  if (values.length < SAMPLES_MIN) return null
  const thirds = thirdsOf(values)
  const parts =
    values.length < SAMPLES_FOR_HALF ? [thirds] : [thirds, thirdsOf(values.slice(values.length >> 1))]
  const grows = parts.some(
    ([first, second, last]) => rise(first, second) > tolerance && rise(second, last) > tolerance,
  )
  return { early: thirds[0].median, late: thirds[2].median, grows }
}

interface Level {
  readonly minimum: number
  readonly median: number
}

function thirdsOf(values: readonly number[]): readonly [Level, Level, Level] {
  const third = (index: number): Level => {
    const [start, end] = [index, index + 1].map((at) => Math.round((at * values.length) / 3))
    const sorted = values.slice(start, end).toSorted((a, b) => a - b)
    return { minimum: sorted[0]!, median: sorted[sorted.length >> 1]! }
  }
  return [third(0), third(1), third(2)]
}

function rise(from: Level, to: Level): number {
  return Math.min(to.minimum - from.minimum, to.median - from.median)
}
