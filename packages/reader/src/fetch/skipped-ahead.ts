/**
 * Counts the markers and aborted records that a reader has fetched in one partition, and has not passed yet. Its lag
 * leaves them out, so the lag is 0 at the last message even if a marker follows.
 */
import { type AbortedTransaction, AbortedTransactions, isOldMessage, RecordBatchView } from '@millrace/record'

interface Range {
  offset: number
  readonly endOffset: number
}

export class SkippedAhead {
  /** In log order. The ranges before `#first` are passed. */
  #ranges: Range[] = []
  #first = 0
  #count = 0

  /** @param batches whole batches that follow those of the last call */
  add(batches: Buffer, abortedTransactions: readonly AbortedTransaction[], position: number): void {
    this.#passTo(position)
    this.#ranges.splice(0, this.#first)
    this.#first = 0
    const aborted = new AbortedTransactions(abortedTransactions)
    const view = new RecordBatchView(batches)
    for (let at = 0; at < batches.length; at = view.end) {
      view.at(batches, at)
      if (isOldMessage(batches, at) || !(aborted.includes(view) || view.isControl)) continue
      this.#ranges.push({ offset: view.baseOffset, endOffset: view.lastOffset + 1 })
      this.#count += view.lastOffsetDelta + 1
    }
  }

  /** @param position must not be lower than in any call since the last `clear` */
  countFrom(position: number): number {
    this.#passTo(position)
    return this.#count
  }

  /** The fetched batches were dropped. */
  clear(): void {
    this.#ranges = []
    this.#first = 0
    this.#count = 0
  }

  #passTo(position: number): void {
    for (; this.#first < this.#ranges.length; this.#first++) {
      const range = this.#ranges[this.#first]!
      const offset = Math.min(Math.max(range.offset, position), range.endOffset)
      this.#count -= offset - range.offset
      range.offset = offset
      if (offset < range.endOffset) return
    }
  }
}
