/**
 * A producer from `connect` to `disconnect`: its `RecordWriter`, and the calls that wait for the metadata of their topics.
 *
 * Invariant: the calls for one topic reach the writer in the order in which they were made.
 */
import { getOrInsert, INT_MAX } from '@millrace/base'
import { BrokerError, type TopicMetadata } from '@millrace/client'
import { RecordWriter } from '@millrace/producer-client/record-writer'
import { type KafkaContext, parseTimeoutMs } from '../context.ts'
import { KafkaJSNumberOfRetriesExceeded } from '../errors/error-classes.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import type { Instrumentation } from '../instrumentation.ts'
import { positiveOr } from '../number-or.ts'
import { totalBackoffMs, resolveRetry, type Retry, retryTimeMs } from '../retry.ts'
import type { ProducerConfig, RecordMetadata } from '../types/producer.ts'
import type { CheckedBatch } from './checked-batch.ts'
import {
  type Partitioner,
  partitionMessages,
  type PartitionRecords,
  type WriteTarget,
  writeAll,
} from './send-call.ts'

/** The minimum wait for an unknown topic, even with retries disabled, as a new topic takes time to reach all brokers. */
const UNKNOWN_TOPIC_WAIT_MS = 1000
const IN_FLIGHT_DEFAULT = 5

export class ProducerSession {
  readonly writer: RecordWriter
  readonly #retry: Retry
  readonly #partitioner: Partitioner
  /** For each topic with sends waiting for metadata: resolves when they have all reached the writer or failed. */
  readonly #sendQueueTails = new Map<string, Promise<unknown>>()
  readonly #lookups = new Map<string, Promise<TopicMetadata>>()

  constructor(
    context: KafkaContext,
    config: ProducerConfig,
    instrumentation: Instrumentation,
    partitioner: Partitioner,
  ) {
    const { retry, metadataMaxAge, maxInFlightRequests } = config
    const options = context.clientOptions({ retry, metadataMaxAge, instrumentation })
    this.#retry = resolveRetry(context.retry, retry)
    this.#partitioner = partitioner
    this.writer = new RecordWriter({
      ...options,
      enableIdempotence: Boolean(config.idempotent),
      allowAutoTopicCreation: Boolean(config.allowAutoTopicCreation ?? true),
      inFlightMax: Math.min(1000, positiveOr(maxInFlightRequests, IN_FLIGHT_DEFAULT)),
      // Even without lingering, sends are batched within an event loop iteration and while a request is in flight.
      lingerMs: 0,
      deliveryTimeoutMs: options.apiTimeoutMs,
      unknownTopicTimeoutMs: Math.max(UNKNOWN_TOPIC_WAIT_MS, totalBackoffMs(this.#retry)),
      transactionalId: typeof config.transactionalId === 'string' ? config.transactionalId : undefined,
      transactionTimeoutMs: Math.min(INT_MAX - 1, parseTimeoutMs(config.transactionTimeout, 60_000)),
    })
  }

  connect(): Promise<void> {
    const { cluster } = this.writer
    return cluster.connect(cluster.scope())
  }

  /** @throws what the partitioner throws; TypeError */
  send(batch: CheckedBatch, target: WriteTarget = this.writer): Promise<RecordMetadata[]> {
    const { metadata } = this.writer.cluster
    const topics: TopicMetadata[] = []
    for (const { topic } of batch.topicMessages) {
      const known = metadata.topic(topic)
      if (known === undefined || this.#sendQueueTails.has(topic))
        return this.#sendAfterLookup(batch, target, false)
      topics.push(known)
    }
    const placements = this.#partitionMessages(batch, topics)
    return Array.isArray(placements)
      ? writeAll(target, placements, batch)
      : this.#sendAfterLookup(batch, target, true)
  }

  async close(): Promise<void> {
    await Promise.all(this.#sendQueueTails.values())
    await this.writer.close()
  }

  #partitionMessages(batch: CheckedBatch, topics: readonly TopicMetadata[]): PartitionRecords[] | Error {
    return partitionMessages(batch, topics, this.#partitioner, this.writer.cluster.env.clock.wallMs())
  }

  /** @param lacksPartition whether the partitioner chose a partition that is missing from the cached metadata */
  async #sendAfterLookup(
    given: CheckedBatch,
    target: WriteTarget,
    lacksPartition: boolean,
  ): Promise<RecordMetadata[]> {
    // Copy the message arrays, because the application may reuse them as soon as `send` returns.
    const topicMessages = given.topicMessages.map(({ topic, messages }) => ({
      topic,
      messages: [...messages],
    }))
    const batch = { ...given, topicMessages }
    const names = topicMessages.map(({ topic }) => topic)
    const earlier = Promise.all(names.map((name) => this.#sendQueueTails.get(name) ?? Promise.resolve()))
    const { promise: thisSend, resolve: leaveQueue } = Promise.withResolvers<void>()
    // Chain on the earlier sends, so that later sends keep their order even if this send fails early.
    const queueTail = earlier.then(() => thisSend)
    for (const name of names) this.#sendQueueTails.set(name, queueTail)
    try {
      const [topics] = await Promise.all([Promise.all(names.map((name) => this.#lookUpTopic(name))), earlier])
      let placements = lacksPartition ? null : this.#partitionMessages(batch, topics)
      if (!Array.isArray(placements))
        placements = this.#partitionMessages(batch, await this.#refreshTopics(names))
      if (!Array.isArray(placements)) throw placements
      return writeAll(target, placements, batch)
    } catch (error) {
      throw this.#toSendError(error)
    } finally {
      leaveQueue()
      void queueTail.then(() => {
        for (const name of names)
          if (this.#sendQueueTails.get(name) === queueTail) this.#sendQueueTails.delete(name)
      })
    }
  }

  #lookUpTopic(name: string): Promise<TopicMetadata> {
    const { cluster } = this.writer
    return getOrInsert(this.#lookups, name, () =>
      cluster.topic(name, cluster.scope()).finally(() => this.#lookups.delete(name)),
    )
  }

  /** Refetches the topics' metadata, because partitions may have been added since it was cached. */
  async #refreshTopics(names: readonly string[]): Promise<TopicMetadata[]> {
    const { cluster } = this.writer
    await cluster.retrying(`look up ${names.join(', ')}`, cluster.scope(), () => cluster.refresh(names))
    return await Promise.all(names.map((name) => this.#lookUpTopic(name)))
  }

  /**
   * Reports a retriable broker error, such as an unknown topic, as `KafkaJSNumberOfRetriesExceeded`. The metadata lookup has
   * already waited for as long as all of kafkajs's retries would have taken.
   */
  #toSendError(error: unknown): Error {
    const failure = toKafkaJSError(error)
    if (!(error instanceof BrokerError && error.retriable)) return failure
    const retryCount = this.#retry.retries
    const retryTime = retryTimeMs(this.#retry, retryCount, this.writer.cluster.env.rng.u32())
    return new KafkaJSNumberOfRetriesExceeded(failure, { retryCount, retryTime })
  }
}
