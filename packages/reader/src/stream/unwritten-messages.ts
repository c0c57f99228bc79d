/** The messages that a stream has taken and not confirmed yet, as one range of offsets for each partition. */
import type { MessageHold } from '../delivery/in-progress-messages.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'

export interface UnwrittenRange {
  readonly cursor: PartitionCursor
  /** The cursor's `seekCount` when the range began. After a seek, the range no longer holds commits back. */
  readonly seekCount: number
  /** At or below the offset of the range's first unconfirmed message. */
  offset: number
  count: number
  /** The offset of the message that was added last; Infinity once messages were added out of order. */
  lastOffset: number
}

export class UnwrittenMessages implements MessageHold {
  readonly onStopped: () => void
  readonly #ranges = new Map<PartitionCursor, UnwrittenRange>()

  constructor(onStopped: () => void) {
    this.onStopped = onStopped
  }

  get cursors(): PartitionCursor[] {
    return [...this.#ranges.keys()]
  }

  firstOffset(cursor: PartitionCursor): number | undefined {
    const range = this.#ranges.get(cursor)
    return range?.seekCount === cursor.seekCount ? range.offset : undefined
  }

  add(cursor: PartitionCursor, seekCount: number, offset: number): UnwrittenRange {
    let range = this.#ranges.get(cursor)
    if (range?.seekCount !== seekCount)
      this.#ranges.set(cursor, (range = { cursor, seekCount, offset, count: 0, lastOffset: -1 }))
    // A message that another loop has left can arrive after later ones.
    range.offset = Math.min(range.offset, offset)
    range.lastOffset = offset > range.lastOffset ? offset : Infinity
    range.count++
    return range
  }

  /** Confirms one message. Streams confirm their writes in order. @returns whether the range is complete */
  confirm(range: UnwrittenRange, offset: number): boolean {
    if (range.lastOffset !== Infinity) range.offset = offset + 1
    if (--range.count > 0) return false
    if (this.#ranges.get(range.cursor) === range) this.#ranges.delete(range.cursor)
    return true
  }

  clear(): void {
    this.#ranges.clear()
  }
}
