/**
 * A log's segments by ascending base offset. The last one is active.
 *
 * Invariants: the list is never empty. Adjacent segments are contiguous, unless the log is corrupt.
 */
import { assert, partitionPoint } from '@millrace/base'
import type { Disk, Offset } from '@millrace/base'
import { closeOnError } from '../files/disk-step.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import { Segment } from '../segment/segment.ts'

export class SegmentList {
  #segments: Segment[]

  private constructor(segments: readonly Segment[]) {
    assert(segments.length > 0, 'a log has at least one segment')
    this.#segments = [...segments]
  }

  static open(disk: Disk, directory: string, { segments, logStartOffset }: RecoveryReport): SegmentList {
    // If no segment is left, create one at the log start offset, even if records above that offset were lost. Starting at a later
    // offset would hide the loss from the next recovery.
    if (segments.length === 0) return new SegmentList([Segment.create(disk, directory, logStartOffset)])
    const opened = segments.map((state, index) => {
      const segment = Segment.open(disk, directory, state.baseOffset, { state })
      if (index < segments.length - 1) segment.close()
      return segment
    })
    const active = opened.at(-1)!
    closeOnError(active, () => active.unseal())
    return new SegmentList(opened)
  }

  get active(): Segment {
    return this.#segments.at(-1)!
  }

  get first(): Segment {
    return this.#segments[0]!
  }

  get all(): readonly Segment[] {
    return this.#segments
  }

  get sizeBytes(): number {
    let sum = 0
    for (const segment of this.#segments) sum += segment.sizeBytes
    return sum
  }

  add(segment: Segment): void {
    assert(
      segment.baseOffset >= this.active.endOffset,
      `segment ${segment.baseOffset} overlaps the active one`,
    )
    this.#segments.push(segment)
  }

  /** Index of the last segment that starts at or before `offset`; 0 if all start after it. */
  floorIndex(offset: Offset): number {
    // Most reads and all appends are at the end.
    if (offset >= this.active.baseOffset) return this.#segments.length - 1
    const index = partitionPoint(this.#segments.length, (at) => this.#segments[at]!.baseOffset <= offset)
    return Math.max(0, index - 1)
  }

  removeFirst(count: number): Segment[] {
    assert(count < this.#segments.length, 'the active segment stays')
    return this.#segments.splice(0, count)
  }

  /** Removes all segments that start at or after `offset`, but never the log's first segment. */
  removeFrom(offset: Offset): Segment[] {
    const from = this.#segments.findIndex((segment, index) => index > 0 && segment.baseOffset >= offset)
    return from < 0 ? [] : this.#segments.splice(from)
  }

  /** Replaces adjacent segments with one that covers the same offsets. */
  replace(replaced: readonly Segment[], segment: Segment): void {
    const first = this.#segments.indexOf(replaced[0]!)
    assert(first >= 0 && first + replaced.length < this.#segments.length, 'the active segment stays')
    this.#segments.splice(first, replaced.length, segment)
  }

  /** @returns the old segments */
  replaceAll(segment: Segment): Segment[] {
    const replaced = this.#segments
    this.#segments = [segment]
    return replaced
  }
}
