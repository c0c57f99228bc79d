/**
 * A histogram of durations from a microsecond to half an hour, in logarithmic buckets, four for each doubling. Adding a
 * duration costs a few nanoseconds. Pure.
 */

/** A histogram as plain data that can be posted to another thread. */
export interface DurationCounts {
  /** Number of durations in each bucket. */
  readonly counts: Float64Array
  readonly sumMs: number
}

const BUCKETS_PER_DOUBLING = 4
const BUCKETS = 120
const MICROSECONDS_MAX = 2 ** 31 - 1

export class DurationHistogram implements DurationCounts {
  readonly counts = new Float64Array(BUCKETS)
  sumMs = 0

  add(durationMs: number): void {
    this.counts[bucketOf(durationMs)]!++
    this.sumMs += durationMs
  }

  addAll({ counts, sumMs }: DurationCounts): void {
    for (let bucket = 0; bucket < BUCKETS; bucket++) this.counts[bucket]! += counts[bucket]!
    this.sumMs += sumMs
  }

  /** The durations added since `earlier`, which is a previous state of this histogram. */
  since(earlier: DurationCounts): DurationHistogram {
    const later = new DurationHistogram()
    for (let bucket = 0; bucket < BUCKETS; bucket++)
      later.counts[bucket] = this.counts[bucket]! - earlier.counts[bucket]!
    later.sumMs = this.sumMs - earlier.sumMs
    return later
  }

  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0)
  }

  /**
   * @param share from 0 to 1
   * @returns milliseconds, accurate to an eighth; NaN if the histogram is empty
   */
  quantile(share: number): number {
    const { count } = this
    if (count === 0) return NaN
    const rank = Math.max(1, Math.ceil(share * count))
    let seen = 0
    let bucket = 0
    while ((seen += this.counts[bucket]!) < rank) bucket++
    return middleMs(bucket)
  }
}

function bucketOf(durationMs: number): number {
  const microseconds = Math.min(durationMs * 1000, MICROSECONDS_MAX) | 0
  if (microseconds < BUCKETS_PER_DOUBLING) return Math.max(0, microseconds)
  const exponent = 31 - Math.clz32(microseconds)
  return (exponent - 1) * BUCKETS_PER_DOUBLING + ((microseconds >> (exponent - 2)) & 3)
}

function middleMs(bucket: number): number {
  if (bucket < BUCKETS_PER_DOUBLING) return bucket / 1000
  const width = 2 ** (Math.floor(bucket / BUCKETS_PER_DOUBLING) - 1)
  const lower = (BUCKETS_PER_DOUBLING + (bucket % BUCKETS_PER_DOUBLING)) * width
  return (lower + width / 2) / 1000
}
