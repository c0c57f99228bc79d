/**
 * Reports offsets that the reader has passed without a message, such as transaction markers and aborted records, as batches
 * without messages. Programs that read a topic to its end wait for an `END_BATCH_PROCESS` with `offsetLag` 0.
 */
import { EVENTS } from './events.ts'
import type { PartitionShelf, Portion } from './portions/partition-shelf.ts'
import type { RunSettings } from './run-settings.ts'

interface Mark {
  /** The offset up to which events have covered the partition. */
  readonly offset: number
  /** A position that was reset has passed nothing. */
  readonly seekCount: number
}

export class EmptyBatches {
  readonly #instrumentation: RunSettings['instrumentation']
  readonly #marks = new WeakMap<PartitionShelf, Mark>()

  constructor({ instrumentation }: RunSettings) {
    this.#instrumentation = instrumentation
  }

  /** Notes where reading begins. Call it before each fetch. */
  onFetch(shelves: Iterable<PartitionShelf>): void {
    for (const shelf of shelves)
      if (this.#marks.get(shelf)?.seekCount !== shelf.seekCount) this.#mark(shelf, shelf.finishedOffset)
  }

  onPutDown({ shelf, era, nextOffset }: Portion): void {
    if (era === shelf.era) this.#mark(shelf, nextOffset)
  }

  maybeReport(shelf: PartitionShelf): void {
    const mark = this.#marks.get(shelf)
    if (mark?.seekCount !== shelf.seekCount || shelf.isInHand || !shelf.isEmpty || !shelf.mayRun) return
    const { topic, partition, finishedOffset: endOffset } = shelf
    if (endOffset <= mark.offset) return
    this.#mark(shelf, endOffset)
    const highWatermark = Math.max(endOffset, shelf.highWatermark)
    const summary = {
      topic,
      partition,
      highWatermark: String(highWatermark),
      offsetLag: String(highWatermark - endOffset),
      offsetLagLow: String(highWatermark - 1 - mark.offset),
      batchSize: 0,
      firstOffset: String(mark.offset),
      lastOffset: String(endOffset - 1),
    }
    this.#instrumentation.emit(EVENTS.START_BATCH_PROCESS, summary)
    this.#instrumentation.emit(EVENTS.END_BATCH_PROCESS, { ...summary, duration: 0 })
  }

  #mark(shelf: PartitionShelf, offset: number): void {
    if (offset >= 0) this.#marks.set(shelf, { offset, seekCount: shelf.seekCount })
  }
}
