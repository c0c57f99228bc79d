/**
 * The ranges of a shard's segments that were verified recently.
 *
 * Owns: the ranges, and their limit. Must not know: whether a range can still be trusted (`trusted-reads.ts`).
 * Invariants: a segment's ranges are in ascending order, and don't overlap. They keep no segment in memory.
 */
import { type BatchBoundary, getOrInsert, partitionPoint } from '@millrace/base'
import type { Segment } from '../segment/segment.ts'

/** The state of a log and one of its segments, from just before a verification. */
export interface VerificationStamp {
  readonly atMs: number
  /** See `PageCache.versionOf`. */
  readonly fileVersion: number
  /** Rises whenever all of the log's ranges become void. */
  readonly generation: number
}

/** Whole, intact batches, none of which is empty. */
export interface IntactRange {
  readonly start: BatchBoundary
  readonly end: BatchBoundary
  readonly stamp: VerificationStamp
}

/** About 2 MB of heap. With the usual fetch size, these ranges cover 8 GiB. */
const RANGES_MAX = 8192

export class VerifiedRanges {
  readonly #bySegment = new WeakMap<Segment, IntactRange[]>()
  /** A ring of the newest ranges, including those that were replaced or forgotten. */
  readonly #added: { readonly ranges: IntactRange[]; readonly range: IntactRange }[] = []
  #nextSlot = 0

  /** Replaces the ranges that it overlaps. */
  add(segment: Segment, range: IntactRange): void {
    const ranges = getOrInsert(this.#bySegment, segment, () => [])
    const first = indexAt(ranges, range.start.position)
    const afterLast = partitionPoint(ranges.length, (at) => ranges[at]!.start.position < range.end.position)
    ranges.splice(first, afterLast - first, range)
    const oldest = this.#added[this.#nextSlot]
    this.#added[this.#nextSlot] = { ranges, range }
    this.#nextSlot = (this.#nextSlot + 1) % RANGES_MAX
    if (oldest === undefined) return
    const at = indexAt(oldest.ranges, oldest.range.start.position)
    if (oldest.ranges[at] === oldest.range) oldest.ranges.splice(at, 1)
  }

  /** The range that holds the offset. */
  find(segment: Segment, offset: number): IntactRange | null {
    const ranges = this.#bySegment.get(segment) ?? []
    const range = ranges[partitionPoint(ranges.length, (at) => ranges[at]!.end.offset <= offset)]
    return range !== undefined && range.start.offset <= offset ? range : null
  }

  /** Forgets the ranges that end after the position. */
  forgetFrom(segment: Segment, position: number): void {
    const ranges = this.#bySegment.get(segment)
    ranges?.splice(indexAt(ranges, position))
  }
}

/** The index of the first range that ends after the position. */
function indexAt(ranges: readonly IntactRange[], position: number): number {
  return partitionPoint(ranges.length, (at) => ranges[at]!.end.position <= position)
}
