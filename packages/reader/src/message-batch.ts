/**
 * Messages of one partition that were stored together: the quickest way to read, because waiting happens once per
 * batch. Iterate over it once.
 */
import type { Offset } from '@millrace/base'
import type { OpenBatch } from './delivery/open-batch.ts'
import { NEVER_ABORTED_SIGNAL } from './message.ts'
import type { Message } from './message.ts'

/** @example for await (const batch of reader.batches()) for (const { value } of batch) console.log(value.delay) */
export class MessageBatch<Key, Value, Name extends string = string> implements Iterable<
  Message<Key, Value, Name>
> {
  readonly topic: Name
  readonly partition: number
  /** The offset of the first message; offsets may have gaps in compacted topics. */
  readonly firstOffset: Offset
  /** The offset after the last message, where reading continues. */
  readonly endOffset: Offset
  /** The batch's stored size, with its header and after any compression. */
  readonly sizeInBytes: number
  /** The end offset of the partition's readable records, as of the fetch. */
  readonly highWatermark: Offset
  readonly #batch: OpenBatch<Key, Value>

  constructor(batch: OpenBatch<Key, Value>) {
    this.#batch = batch
    this.topic = batch.cursor.topic as Name
    this.partition = batch.cursor.partition
    this.firstOffset = batch.nextOffset as Offset
    this.endOffset = batch.endOffset as Offset
    this.sizeInBytes = batch.sizeInBytes
    // A leader that is unsure of its leadership reports no high watermark, so use at least the batch's end offset.
    this.highWatermark = Math.max(batch.cursor.readableEnd, batch.endOffset) as Offset
  }

  /** The same as its messages' `signal`. */
  get signal(): AbortSignal {
    return this.#batch.source.lost ?? NEVER_ABORTED_SIGNAL
  }

  /** @internal Returns a copy of the batch that can be iterated without consuming the original. */
  static peek(batch: MessageBatch<unknown, unknown>): MessageBatch<unknown, unknown> {
    return new MessageBatch(batch.#batch.slice(batch.firstOffset, batch.endOffset))
  }

  /** @throws CorruptBatchError when a record turns out to be broken */
  [Symbol.iterator](): Iterator<Message<Key, Value, Name>, undefined> {
    const batch = this.#batch
    batch.leftAtOffset = -1
    return {
      next: () => {
        const value = batch.next() as Message<Key, Value, Name> | null
        return value === null ? { done: true, value: undefined } : { done: false, value }
      },
      return: () => {
        if (batch.nextOffset > this.firstOffset) batch.leftAtOffset = batch.nextOffset - 1
        return { done: true, value: undefined }
      },
    }
  }
}
