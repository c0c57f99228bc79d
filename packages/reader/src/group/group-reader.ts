/** The reader that `Consumer.subscribe` returns. It delivers the messages of the member's assigned partitions. */
import { ConfigError } from '@millrace/client'
import type { GroupOffsets, TopicPartition } from '@millrace/client'
import type { Position } from '../position.ts'
import type { MessageBatch } from '../message-batch.ts'
import type { Message } from '../message.ts'
import type { GroupReaderStatus } from '../reader-status.ts'
import type { Reader } from '../reader.ts'
import type { Sink, SinkFactory } from '../stream/open-sink.ts'
import type { PipeOptions } from '../stream/stream-pipe.ts'
import type { GroupMember } from './group-member.ts'
import type { CommitTarget, LoopWork } from './loop-work.ts'

/** The argument of `commit`. Passing a batch commits up to its last message. */
type MessageOrBatch<Key, Value> = Message<Key, Value> | MessageBatch<Key, Value>

/** Limits how long `close` waits for the current message. Otherwise, closing from inside the loop would deadlock. */
const CLOSE_WAIT_MS = 5_000

/**
 * Iterate over it for messages, or over `batches()`; several loops share the work. A message counts as processed when
 * its loop asks for the next one. If a loop exits by `break` or an error, its message goes to another loop if there is
 * one. Otherwise it stays uncommitted, and a later loop throws unless `unfinished` says where to continue. The member keeps its
 * partitions until it is closed, or until the same consumer subscribes to the topic again.
 *
 * Joining happens with the first request for a message. Iteration ends when the reader is closed or its signal aborts.
 *
 * @example
 * ```ts
 * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'billing' })
 * for await (const { key, value } of consumer.subscribe(flights)) await bill(key, value)
 * ```
 */
export class GroupReader<
  Key,
  Value,
  Item = Message<Key, Value>,
  Batch = MessageBatch<Key, Value>,
> implements AsyncIterable<Item> {
  readonly #reader: Reader<Key, Value, Item, Batch>
  readonly #member: GroupMember
  readonly #loops: LoopWork
  /** Whether a call of `close` has returned the promise with the member's outcome. */
  #isOutcomeReturned = false

  /** @internal Use `Consumer.subscribe`. @unpublished */
  constructor(member: GroupMember, loops: LoopWork) {
    this.#reader = member.reader as Reader<Key, Value, Item, Batch>
    this.#member = member
    this.#loops = loops
  }

  /** @internal @unpublished */
  on(): never {
    return this.#reader.on()
  }

  /** The partitions currently assigned to this member. */
  get partitions(): readonly TopicPartition[] {
    return this.#reader.partitions
  }

  /**
   * Joins the group now instead of at the first message. Resolves once the first assignment arrives. With `from: 'latest'`, every
   * record produced to the assigned partitions after that is delivered.
   */
  connect(): Promise<void> {
    return this.#member.driver.callback.isInsideCallback ? Promise.resolve() : this.#reader.connect()
  }

  /** The same as iterating over the reader. */
  messages(): AsyncIterableIterator<Item> {
    return this.#reader.messages()
  }

  /** Iterates over whole record batches, which is faster than iterating over messages. */
  batches(): AsyncIterableIterator<Batch> {
    return this.#reader.batches()
  }

  [Symbol.asyncIterator](): AsyncIterator<Item> {
    return this.messages()
  }

  /**
   * Writes the messages to a stream, and commits only what the stream has confirmed. See `Reader.pipeTo`. Use it instead of
   * `pipeline(reader, sink)` and `Readable.from(reader)`, which read ahead, and throw with automatic commits.
   */
  pipeTo(sink: Sink | SinkFactory, options?: PipeOptions<Item>): Promise<void> {
    return this.#reader.pipeTo(sink, options)
  }

  /**
   * Commits everything handed out so far, including the current message. With `upTo`, commits only that partition, up
   * to and including that message or batch. Resolves when the group has stored the commit. With several loops, the
   * commit stops before a message that another loop has not finished. The rest is committed when that loop is done.
   * Without `upTo`, a batch that is being read counts up to the last message taken out of it.
   *
   * @throws MillraceError `PARTITION_LOST` if this member no longer has the partition; after any other error, the
   * member still has the partition
   */
  commit(upTo?: MessageOrBatch<Key, Value>): Promise<void> {
    if (upTo === undefined) return this.#loops.commit(null)
    const target = toCommitTarget('commit', upTo)
    return target instanceof Error ? Promise.reject(target) : this.#loops.commit(target)
  }

  /**
   * The offsets that `commit` would store, for a transaction to commit instead. Needs `commit: 'manual'`, and a single loop.
   *
   * @throws MillraceError `PARTITION_LOST` if this member no longer has the partition of `upTo`, or of the current message
   * @example tx.addOffsets(reader.offsets(message))
   */
  offsets(upTo?: MessageOrBatch<Key, Value>): GroupOffsets {
    const target = upTo === undefined ? null : toCommitTarget('offsets', upTo)
    if (target instanceof Error) throw target
    return this.#loops.offsetsForTransaction(target)
  }

  /** Stops delivering these partitions (default: all) until `resume`. The member keeps them, and a pause outlives rebalances. */
  pause(partitions?: readonly TopicPartition[]): void {
    this.#reader.pause(partitions)
  }

  /** Undoes `pause` for these partitions, or for all. */
  resume(partitions?: readonly TopicPartition[]): void {
    this.#reader.resume(partitions)
  }

  /** Continues from another position, and drops the partition's prefetched records. Ignored for another member's partition. */
  seek(partition: TopicPartition, to: Position): void {
    this.#member.driver.reportProgress([partition])
    this.#reader.seek(partition, to)
  }

  /** Offset of the next message of a partition; null until it was looked up, and for a partition that this member does not have. */
  position(partition: TopicPartition): number | null {
    return this.#reader.position(partition)
  }

  /**
   * The number of messages left to read in the given partition, or in all of this member's partitions. Null unless the brokers
   * have reported the end offsets in the last few seconds.
   */
  lag(partition?: TopicPartition): number | null {
    return this.#member.lag(partition)
  }

  /** The member's state, for a health check. Sends no request. */
  status(): GroupReaderStatus {
    return this.#member.status()
  }

  /**
   * Commits what was processed and leaves the group, so that other members take over at once. Waits up to five seconds
   * for the current message; to wait without a limit, abort the `signal` of `subscribe` instead. Inside a callback it
   * starts the close and returns at once, because the close has to wait for that callback.
   */
  close(): Promise<void> {
    const closing = this.#member.close(CLOSE_WAIT_MS)
    if (!this.#member.driver.callback.isInsideCallback) {
      this.#isOutcomeReturned = true
      return closing
    }
    // Ignore the rejection: if a callback fails, the reader's loop throws that error.
    closing.catch(() => undefined)
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    // Throwing the error of an earlier `close` again would hide it in a `SuppressedError`.
    return this.#isOutcomeReturned && this.#member.isClosed ? Promise.resolve() : this.close()
  }
}

function toCommitTarget<Key, Value>(
  method: string,
  upTo: MessageOrBatch<Key, Value>,
): CommitTarget | ConfigError {
  const { topic, partition, signal } = upTo
  const endOffset = 'endOffset' in upTo ? upTo.endOffset : upTo.offset + 1
  // Reject offset −1, from a lookup that found no record: it would commit 0 and reset the group to the start.
  const endOffsetMin = 'endOffset' in upTo ? 0 : 1
  if (Number.isSafeInteger(endOffset) && endOffset >= endOffsetMin)
    return { topic, partition, endOffset, signal }
  return new ConfigError(`${method} takes a message or a batch that this reader has delivered, or nothing`)
}
