/** What `Consumer.subscribe` returns: the messages of this member's share of a group's partitions. */
import type { Clock } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { Position } from '../consumer-options.ts'
import type { MessageBatch } from '../message-batch.ts'
import type { Message } from '../message.ts'
import { wallTimeOf } from '../reader-status.ts'
import type { GroupReaderStatus } from '../reader-status.ts'
import type { Reader } from '../reader.ts'
import type { MemberDriver } from './member-driver.ts'
import { withCause } from './member-errors.ts'

/** A message, or the last of a batch, to commit up to. */
type Processed<Key, Value> = Message<Key, Value> | MessageBatch<Key, Value>

/** The last message in hand may be that of the loop that waits for `close`. */
const CLOSE_WAIT_MS = 5_000

interface GroupReaderOptions {
  readonly clock: Clock
  readonly signal: AbortSignal | undefined
  readonly onClosed: () => void
}

/**
 * Iterate over it for messages, or over `batches()`; several loops share the work. A message counts as processed when its loop asks
 * for the next one. The message of a loop that is left, by `break` or an error, goes to another loop if there is one. Otherwise it
 * stays uncommitted, and `unfinished` says whether a later loop gets it again. The partitions stay this member's until it is closed,
 * or its consumer subscribes to the topic again.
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
  readonly #member: MemberDriver
  readonly #clock: Clock
  readonly #onClosed: () => void
  readonly #signal: AbortSignal | undefined
  #closing: Promise<void> | null = null

  /** @internal Use `Consumer.subscribe`. */
  constructor(
    reader: Reader<Key, Value, Item, Batch>,
    member: MemberDriver,
    { clock, signal, onClosed }: GroupReaderOptions,
  ) {
    this.#reader = reader
    this.#member = member
    this.#clock = clock
    this.#onClosed = onClosed
    this.#signal = signal
    if (signal?.aborted === true) this.#onAbort()
    else signal?.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** What this member reads at the moment. */
  get partitions(): readonly TopicPartition[] {
    return this.#reader.partitions
  }

  /** Joins the group now instead of at the first message. Resolves with the first assignment. */
  connect(): Promise<void> {
    return this.#member.callback.isCaller ? Promise.resolve() : this.#reader.connect()
  }

  /** The same as iterating over the reader. */
  messages(): AsyncIterableIterator<Item> {
    return this.#reader.messages()
  }

  /** Messages as they were stored together: quicker than one by one. */
  batches(): AsyncIterableIterator<Batch> {
    return this.#reader.batches()
  }

  [Symbol.asyncIterator](): AsyncIterator<Item> {
    return this.messages()
  }

  /**
   * Commits everything that was handed out so far, the message in hand included; or of one partition what lies before and with
   * `upTo`. Resolves when the group has it. With several loops it never passes a message that another loop has not finished: it
   * stores what lies below that, and the rest follows when that loop is done. Without `upTo`, a batch that is being read
   * counts up to the last message that was taken out of it.
   *
   * @throws MillraceError `PARTITION_LOST` when the partition is not this member's any more; any other error leaves it this member's
   */
  commit(upTo?: Processed<Key, Value>): Promise<void> {
    if (upTo === undefined) return this.#member.commit(null)
    const { topic, partition, signal } = upTo
    const endOffset = 'endOffset' in upTo ? upTo.endOffset : upTo.offset + 1
    if (Number.isSafeInteger(endOffset) && endOffset >= 0)
      return this.#member.commit({ topic, partition, endOffset, signal })
    return Promise.reject(
      new ConfigError('commit takes a message or a batch that this reader has delivered, or nothing'),
    )
  }

  /** Delivers nothing of these partitions until `resume`; all when left out. They stay this member's, and a pause outlives rebalances. */
  pause(partitions?: readonly TopicPartition[]): void {
    this.#reader.pause(partitions)
  }

  resume(partitions?: readonly TopicPartition[]): void {
    this.#reader.resume(partitions)
  }

  /** Goes on from another position; what was fetched ahead of the partition is dropped. A partition that is another's stays as it is. */
  seek(partition: TopicPartition, to: Position): void {
    this.#member.report()
    this.#reader.seek(partition, to)
  }

  /** Offset of the next message of a partition; null until it was looked up, and for a partition that this member does not have. */
  position(partition: TopicPartition): number | null {
    return this.#reader.position(partition)
  }

  /** Messages between here and the end of this member's partitions, or of one; null unless brokers have told in the last seconds. */
  lag(partition?: TopicPartition): number | null {
    const lag = this.#reader.lag(partition)
    if (this.#reader.partitions.length > 0) return lag
    const { isJoined, waits } = this.#member.status()
    return isJoined && !waits.some((wait) => wait.for === 'rebalance' || wait.for === 'coordinator')
      ? lag
      : null
  }

  /** How the member is, for a health check. It asks no broker. */
  status(): GroupReaderStatus {
    const reading = this.#reader.status()
    const { isJoined, identity, answeredAtMs, committedAtMs, waits } = this.#member.status()
    const wall = (monoMs: number | null): number | null =>
      monoMs === null ? null : wallTimeOf(this.#clock, monoMs)
    const waiting = waits.map(({ sinceMs, message, problem, ...wait }) => ({
      ...wait,
      since: wallTimeOf(this.#clock, sinceMs),
      message: withCause(message, problem),
    }))
    const answers = [reading.lastAnswerAt, wall(answeredAtMs)].filter((at) => at !== null)
    return {
      joined: isJoined,
      memberId: identity.memberId === '' ? null : identity.memberId,
      lastAnswerAt: answers.length === 0 ? null : Math.max(...answers),
      lastCommitAt: wall(committedAtMs),
      lag: this.lag(),
      waiting: [...waiting, ...reading.waiting],
      lastReset: reading.lastReset,
    }
  }

  /**
   * Commits what was processed, and leaves the group, so that others go on at once. The message in hand has five seconds to be
   * finished; to give it as long as it takes, abort the `signal` of `subscribe`. Inside a callback it begins the close and returns
   * at once, because the close has to wait for that callback.
   */
  close(): Promise<void> {
    const closing = this.#close(CLOSE_WAIT_MS)
    if (!this.#member.callback.isCaller) return closing
    // What a callback throws ends the loop.
    closing.catch(() => undefined)
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The loop comes back by itself: it may take its time over the message in hand. */
  readonly #onAbort = (): void => {
    // Its loop throws the error, and so does `close`.
    this.#close(Infinity).catch(() => undefined)
  }

  #close(waitMs: number): Promise<void> {
    const leaving = this.#member.close(waitMs)
    this.#closing ??= this.#closeAfter(leaving)
    return this.#closing
  }

  async #closeAfter(leaving: Promise<void>): Promise<void> {
    try {
      await leaving
    } finally {
      this.#signal?.removeEventListener('abort', this.#onAbort)
      this.#onClosed()
      await this.#reader.close()
    }
  }
}
