/** The context of one dead-letter API call: its timeout, abort signal, topic lookups and reads. It never joins a group. */
import { BrokerError, ClosedError, describeTopics, listOffsets } from '@millrace/client'
import type { CallOptions, Cluster } from '@millrace/client'
import type { ConsumerOptions, Message, Reader, ReadOptions, ResolvedConsumerOptions } from '@millrace/reader'
import type { OffsetRange } from './offset-set.ts'

export type StoredRecord = Message<Buffer | null, Buffer | null>

/** The parts of a consumer that the dead-letter API uses. */
export interface DeadLetterHost {
  readonly cluster: Cluster
  readonly options: ConsumerOptions
  /** Aborts when the consumer is closed. */
  readonly closing: AbortSignal
  /** @param own overrides the consumer's options */
  readonly read: (
    topic: string,
    options: ReadOptions,
    own: Partial<ResolvedConsumerOptions>,
  ) => Reader<Buffer | null, Buffer | null>
}

export interface TopicOffsetRanges {
  readonly topicId: string
  /** The offsets that exist, by partition. */
  readonly ranges: readonly OffsetRange[]
}

/**
 * Reads fail on an out-of-range offset, because an offset reset would skip dead letters. They also leave out aborted records,
 * which are not dead letters.
 */
const STRICT_READ_OPTIONS = { offsetReset: 'error', isolationLevel: 'read_committed' } as const

export class DeadLetterOperation {
  readonly host: DeadLetterHost
  readonly group: string
  /** The dead-letter topic. It changes only before the call's work begins. */
  topic: string
  /** Aborts when the caller's signal aborts, when `timeoutMs` has passed, or when the consumer is closed. */
  readonly signal: AbortSignal
  /** Releases the timer and the listeners. */
  readonly end: () => void

  constructor(host: DeadLetterHost, group: string, topic: string, { timeoutMs, signal }: CallOptions) {
    this.host = host
    this.group = group
    this.topic = topic
    const { timers } = host.cluster.env
    const own = new AbortController()
    const onStop = (): void =>
      own.abort(signal?.aborted === true ? signal.reason : new ClosedError('consumer'))
    const onTimeout = (): void =>
      own.abort(
        host.cluster.waits.createTimeoutError(
          `the dead letters in ${topic} took more than ${timeoutMs} ms: raise timeoutMs`,
        ),
      )
    const timer =
      timeoutMs === undefined || timeoutMs === Infinity ? null : timers.after(timeoutMs, onTimeout)
    const stopSignals = signal === undefined ? [host.closing] : [host.closing, signal]
    for (const stop of stopSignals) stop.addEventListener('abort', onStop)
    if (stopSignals.some(({ aborted }) => aborted)) onStop()
    this.signal = own.signal
    this.end = () => {
      if (timer !== null) timers.cancel(timer)
      for (const stop of stopSignals) stop.removeEventListener('abort', onStop)
    }
  }

  /** Looks up a topic and refreshes its cached metadata if stale. @returns null if the topic does not exist */
  async describeTopic(
    topic: string,
  ): Promise<{ readonly topicId: string; readonly partitions: number } | null> {
    const { cluster } = this.host
    const scope = cluster.scope({ signal: this.signal })
    this.signal.throwIfAborted()
    try {
      const { topicId, partitions } = (await describeTopics(cluster, [topic], scope))[0]!
      const cached = cluster.metadata.topic(topic)
      if (cached?.topicId !== topicId || cached.partitions.length !== partitions.length)
        await cluster.retrying(`look up ${topic}`, scope, () => cluster.refresh([topic]))
      await cluster.topic(topic, scope)
      return { topicId, partitions: partitions.length }
    } catch (error) {
      if (error instanceof BrokerError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return null
      throw error
    }
  }

  /** @returns null if the topic does not exist */
  async fetchOffsetRanges(topic: string): Promise<TopicOffsetRanges | null> {
    const described = await this.describeTopic(topic)
    if (described === null) return null
    const { cluster } = this.host
    const offsets = async (at: 'earliest' | 'latest'): Promise<number[]> => {
      const queries = Array.from({ length: described.partitions }, (_, partition) => ({
        topic,
        partition,
        at,
      }))
      const found = await listOffsets(
        cluster,
        queries,
        cluster.scope({ signal: this.signal }),
        'read_committed',
      )
      return found.map(({ offset }) => offset)
    }
    const [starts, ends] = await Promise.all([offsets('earliest'), offsets('latest')])
    return {
      topicId: described.topicId,
      ranges: starts.map((start, at) => [start, Math.max(start, ends[at]!)]),
    }
  }

  /** Reads a range in batches. @param onEnd gets the offset where reading ended, which may be past the last record */
  async *read(
    topic: string,
    partition: number,
    [start, end]: OffsetRange,
    onEnd?: (offset: number) => void,
  ): AsyncGenerator<StoredRecord[], void> {
    if (start >= end) return
    const { signal } = this
    signal.throwIfAborted()
    // Read until 'end', not until an offset, which the reader might never reach after a log truncation.
    const bounds = { partitions: [partition], from: { offset: start }, until: 'end' as const }
    const reader = this.host.read(topic, { ...bounds, signal, tracing: false }, STRICT_READ_OPTIONS)
    try {
      for await (const batch of reader.batches()) {
        yield [...batch].filter(({ offset }) => offset < end)
        if (batch.endOffset >= end) return onEnd?.(end)
      }
      // The loop also ends without an error when the consumer is closed. Don't mistake that for the end of the partition.
      signal.throwIfAborted()
      onEnd?.(Math.min(end, reader.position(partition) ?? start))
    } finally {
      await reader.close()
    }
  }

  /** @returns null if no record has this offset */
  async recordAt(partition: number, offset: number): Promise<StoredRecord | null> {
    for await (const [record] of this.read(this.topic, partition, [offset, offset + 1])) return record ?? null
    return null
  }
}
