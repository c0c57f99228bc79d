/**
 * Limits what a run fetches. The run takes every batch from its reader, so that a partition with a backlog never stands
 * before another. Each partition's backlog then decides how much of it is fetched, and nothing is fetched twice.
 */
import type { Clock } from '@millrace/base'
import type { PartitionFeed } from './partition-feed.ts'

/** One partition's backlog may take this fraction of `prefetchBytes`, and one more fetch. */
const PARTITION_SHARE = 0.25
/** What a partition without a backlog may fetch while the others' backlogs fill `prefetchBytes`. */
const TRICKLE_BYTES = 128 * 1024

/** One fetch of a partition may unpack to this fraction of `prefetchBytes`. */
const FETCH_SHARE = 0.5
/** A partition's first fetch is small, because it is not known yet how well its records are compressed. */
const FIRST_BYTES = 64 * 1024

export class BackPressure {
  readonly #bytesMax: number
  readonly #clock: Clock
  readonly #fetch: () => void
  /** The size of each backlog at its last `update`. */
  readonly #feeds = new Map<PartitionFeed, number>()
  #bytes = 0

  /** @param fetch called when a partition may be fetched again */
  constructor(prefetchBytes: number, clock: Clock, fetch: () => void) {
    this.#bytesMax = prefetchBytes
    this.#clock = clock
    this.#fetch = fetch
  }

  /** Whether the run should take no more batches unless it has nothing to do. It happens with many partitions. */
  get isOverfull(): boolean {
    return this.#bytes >= 2 * this.#bytesMax
  }

  update(feed: PartitionFeed): void {
    const { bytes } = feed.backlog
    const added = bytes - (this.#feeds.get(feed) ?? 0)
    this.#feeds.set(feed, bytes)
    this.#add(added, [feed])
  }

  remove(feed: PartitionFeed): void {
    const bytes = this.#feeds.get(feed) ?? 0
    this.#feeds.delete(feed)
    this.#add(-bytes, [])
  }

  #add(bytes: number, changed: readonly PartitionFeed[]): void {
    const wasFull = this.#bytes >= this.#bytesMax
    this.#bytes += bytes
    const isFull = this.#bytes >= this.#bytesMax
    let isReleased = false
    for (const feed of isFull === wasFull ? changed : this.#feeds.keys()) {
      const { cursor } = feed
      const limit = this.#limit(feed, isFull)
      if (limit === 0 && cursor.fetchBytesMax > 0) cursor.heldSinceMs = this.#clock.monoMs()
      isReleased ||= limit > 0 && cursor.fetchBytesMax === 0
      cursor.fetchBytesMax = limit
    }
    if (isReleased) this.#fetch()
  }

  #limit({ backlog, isDelayed }: PartitionFeed, isFull: boolean): number {
    if (isDelayed || backlog.bytes >= this.#bytesMax * PARTITION_SHARE) return 0
    if (isFull && backlog.bytes > 0) return 0
    if (backlog.packedShare === null) return FIRST_BYTES
    // The limits count decompressed bytes, because every fetched batch is decompressed once on its arrival.
    return Math.ceil((isFull ? TRICKLE_BYTES : this.#bytesMax * FETCH_SHARE) * backlog.packedShare)
  }
}
