/**
 * Keeps busy followers from filling the page cache. Unless consumers fetch from a follower, nobody reads its log until it becomes
 * the leader. So this class evicts all but the newest bytes from the cache, and later appends reuse the freed pages. In a virtual
 * machine, a write to a reused page costs as little as a quarter of a write to a new one.
 *
 * Owns: the list of a shard's most recently flushed ranges. Must not know: roles, offsets, topics.
 * Invariants: bytes are evicted only after an fsync of their segment file has made them durable. Under light traffic nothing is
 * evicted.
 */
import type { Clock, Disk } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import type { Segment } from '../segment/segment.ts'

export interface PageEvictorOptions {
  readonly disk: Pick<Disk, 'pages'>
  readonly clock: Clock
  /** How many of the broker's newest bytes stay in the cache. */
  readonly keptBytes: number
  /** From `newEvictorMemory`, and shared by all shards of the broker. Default: not shared. */
  readonly memory?: SharedArrayBuffer | undefined
}

interface FlushedRange {
  readonly segment: Segment
  readonly start: number
  readonly end: number
  readonly atMs: number
  /** The bytes that the broker's followers had flushed before this range. */
  readonly totalBefore: number
}

/**
 * A range that is older than this when it comes up for eviction stays cached. Its age shows that traffic is light, and then a
 * warm page cache after a failover is worth more than reusing pages.
 */
const EVICTION_AGE_MS_MAX = 2000
/** At most this many bytes are evicted per flushed range, because eviction blocks the shard's thread. */
const RANGE_BYTES_MAX = 16 * 1024 * 1024
/** The kernel evicts only whole cache units, which may be this large. So each range's start is rounded down. */
const CACHE_UNIT_BYTES_MAX = 2 * 1024 * 1024

/** Counts the bytes that the followers of all shards have flushed. With a count of its own, each shard would see light traffic. */
export function newEvictorMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT)
}

export class FollowerPageEvictor {
  readonly #options: PageEvictorOptions
  readonly #ranges: FlushedRange[] = []
  readonly #totalBytes: BigInt64Array

  constructor(options: PageEvictorOptions) {
    this.#options = options
    this.#totalBytes = new BigInt64Array(options.memory ?? newEvictorMemory())
  }

  /**
   * Call this after an fsync of the segment file has made its first `end` bytes durable. A flush through the
   * journal does not count.
   */
  onSynced(segment: Segment, end: number): void {
    const { clock, keptBytes } = this.#options
    if (segment.fetchedFrom === null || segment.fetchedFrom >= end) return
    const start = Math.max(segment.fetchedFrom, end - RANGE_BYTES_MAX)
    const atMs = clock.monoMs()
    segment.fetchedFrom = end
    const totalBefore = Number(Atomics.add(this.#totalBytes, 0, BigInt(end - start)))
    this.#ranges.push({ segment, start, end, atMs, totalBefore })
    const keptFrom = totalBefore + end - start - keptBytes
    while (this.#ranges.length > 0 && this.#ranges[0]!.totalBefore < keptFrom) {
      const oldest = this.#ranges.shift()!
      if (atMs - oldest.atMs < EVICTION_AGE_MS_MAX) this.#evictPages(oldest)
    }
  }

  #evictPages({ segment, start, end }: FlushedRange): void {
    // Since this range was flushed, the segment may have been removed or truncated, or this replica may have become the leader.
    if (!segment.isOpen || segment.fetchedFrom === null || segment.fetchedFrom < end) return
    const from = start - (start % CACHE_UNIT_BYTES_MAX)
    // Eviction is best effort, so ignore disk errors. The log's next write or fsync reports them.
    catchDiskError(() => this.#options.disk.pages?.drop(segment.file, from, end - from))
  }
}
