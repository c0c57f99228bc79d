/**
 * The producer: takes a record from the application to its partition's batch, and brings the result back.
 *
 * Invariant: records of one topic and partition are stored in the order of the calls, whatever waits or is retried.
 */
import { BufferPool } from '@millrace/base'
import {
  BaseCluster,
  CALL_OPTIONS,
  checkOptions,
  ClosedError,
  ConfigError,
  MessagingTracer,
  rejectListener,
  withinScope,
} from '@millrace/client'
import type { CallOptions, Cluster, RawInput, TopicName } from '@millrace/client'
import { checkCompressionSupport, CompressionType } from '@millrace/record'
import { trackOpenProducer } from './open-producers.ts'
import { SendPipeline } from './send-pipeline.ts'
import type { SendPipelineOptions } from './send-pipeline.ts'
import { resolveProducerOptions } from './producer-options.ts'
import type { ProducerOptions, ResolvedProducerOptions } from './producer-options.ts'
import type {
  ProducerRecord,
  RecordFor,
  RecordResult,
  RecordsFor,
  SendManyResult,
} from './producer-record.ts'
import { ScheduleHandler } from './schedule/schedule-handler.ts'
import type { ScheduleOptions, ScheduleResult } from './schedule/schedule-options.ts'
import type { Transaction } from './transaction/transaction.ts'
import { TransactionRunner } from './transaction/transaction-runner.ts'
import type { TransactionOptions } from './transaction/transaction-runner.ts'
import { type EncodedRecord, encodeForLater, type ProducedTopic, SendHandler } from './send-handler.ts'

/** The fraction of `bufferBytes` that the pool keeps for reuse. */
const POOLED_BUFFER_FRACTION = 0.5

let unnamedUserCount = 0

/**
 * Sends records in batches. Connects on first use. With `enableIdempotence`, each record is stored once, however often
 * it is resent, and a partition's records keep their order through retries. If `send` fails for lack of a response, the
 * record may still have been stored, once.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await using producer = new Producer({ bootstrap: '127.0.0.1:9092' })
 * const { partition, offset } = await producer.send(flights, { key: 'SFO', value: { origin: 'SFO', delay: 12 } })
 * ```
 */
export class Producer {
  readonly #cluster: Cluster
  readonly #options: ResolvedProducerOptions
  readonly #pipeline: SendPipeline
  readonly #sendHandler: SendHandler
  readonly #tracer: MessagingTracer | null
  readonly #pipelineOptions: SendPipelineOptions
  readonly #transactionOptions: TransactionOptions
  readonly #onClosed: (() => void) | undefined
  #transactions: TransactionRunner | null = null
  #scheduleHandler: ScheduleHandler | null = null
  #closing: Promise<void> | null = null
  #isClosed = false

  /** @throws ConfigError for invalid options */
  constructor(options: ProducerOptions) {
    this.#options = resolveProducerOptions(options)
    const compression = CompressionType[this.#options.compression]
    const problem = checkCompressionSupport(compression)
    if (problem !== null) throw new ConfigError(`compression ${this.#options.compression}: ${problem}`)
    const { allowAutoTopicCreation } = this.#options
    this.#cluster = new BaseCluster({ ...options, kind: 'producer', allowAutoTopicCreation })
    this.#tracer = MessagingTracer.of(options, this.#cluster.options.clientId)
    this.#sendHandler = new SendHandler(this.#cluster, this.#options, this.#tracer)
    const pool = new BufferPool({ maxPooledBytes: this.#options.bufferBytes * POOLED_BUFFER_FRACTION })
    this.#pipelineOptions = { cluster: this.#cluster, options: this.#options, compression, pool }
    const { transactionalId, lingerMs } = options
    this.#transactionOptions = { transactionalId, lingerMs }
    this.#pipeline = new SendPipeline({
      ...this.#pipelineOptions,
      adaptsLinger: typeof lingerMs !== 'number',
      warnsOfLoss: options.sharing === undefined,
    })
    // Leave out the producers that a consumer owns.
    if (this.#cluster.isInNodeProcess && options.sharing === undefined) {
      const { bootstrap, clientId } = options
      const identity = JSON.stringify([
        bootstrap,
        clientId,
        transactionalId,
        // Tokens and client certificates tell users apart without naming them.
        this.#cluster.needs('write').user ??
          (options.sasl || typeof options.tls === 'object' ? ++unnamedUserCount : null),
      ])
      this.#onClosed = trackOpenProducer(this.#pipeline, identity, this.#cluster.warnings)
    }
    this.#cluster.requestGuard?.guardAsyncMethods(this, Producer)
  }

  /** @internal Serializes and copies a record now, to be sent later as raw bytes. Throws if the record is invalid. */
  static encode(
    topic: string | ProducedTopic<RawInput, RawInput>,
    record: ProducerRecord<RawInput, RawInput>,
    cluster?: Cluster,
  ): EncodedRecord {
    return encodeForLater(topic, record, cluster)
  }

  /** @internal Flushes, and closes the connections so that the process can end. A later call connects again. */
  static async disconnect(producer: Producer): Promise<void> {
    try {
      await producer.flush()
    } finally {
      producer.#pipeline.cancelIdleTimers()
      producer.#scheduleHandler?.unreadCalls.clear()
      producer.#cluster.disconnect()
    }
  }

  /** @internal @unpublished */
  on(): never {
    return rejectListener('a Producer', 'each call rejects with its own error')
  }

  /** Bytes of records that are accepted and not acknowledged yet. */
  get bufferedBytes(): number {
    return this.#pipeline.bufferedBytes + (this.#transactions?.bufferedBytes ?? 0)
  }

  /** Connects to the cluster now instead of at the first record. */
  async connect(options: CallOptions = {}): Promise<void> {
    checkOptions('connect', CALL_OPTIONS, options)
    await this.#cluster.connect(this.#cluster.scope(options))
  }

  /**
   * Sends one record. Calls need not be awaited one by one: awaiting many at once is what fills batches. Key and value are
   * copied before it returns. Calls without `options` for one partition resolve in the order of their offsets.
   *
   * @returns where it was stored, once as many replicas have it as `acks` requires
   * @throws SerdeError; BrokerError when it was rejected; TimeoutError after `deliveryTimeoutMs`, or after `maxBlockMs`
   * without buffer space or metadata; the signal's reason. After an abort the record may still be stored.
   */
  send<Key, Value, Named = never>(
    topic: TopicName<Named> | ProducedTopic<Key, Value>,
    record: RecordFor<Named, Key, Value>,
    options?: CallOptions,
  ): Promise<RecordResult> {
    // The casts here and below are safe, because the signature has checked the record against the topic.
    return this.#sendHandler.send(this.#pipeline, topic as string, record as never, options)
  }

  /**
   * Sends many records as fast as possible, without a promise for each: for imports and streams. Reads from `records`
   * only as much as fits into memory.
   *
   * @returns the stored offset ranges, once all records are acknowledged
   * @throws SendManyError, after the first failure, with what had been stored until then
   *
   * @example
   * ```ts
   * await producer.sendMany(flights, rows.map((row) => ({ key: row.origin, value: row })))
   * ```
   */
  async sendMany<Key, Value, Named = never>(
    topic: TopicName<Named> | ProducedTopic<Key, Value>,
    records: RecordsFor<Named, Key, Value>,
    options: Pick<CallOptions, 'signal'> = {},
  ): Promise<SendManyResult> {
    return await this.#sendHandler.sendMany(this.#pipeline, topic as string, records as never, options)
  }

  /**
   * Sends a record later: after `delayMs`, `at` a time, on a `cron` schedule, or `everyMs`. The record is serialized now. Any consumer
   * that has `run` or `work` on the topic sends it when it is due, exactly once for `read_committed` readers.
   *
   * @returns the message's id and due time, once the call is stored
   * @throws ConfigError for an invalid time, cron expression or time zone; BrokerError `MESSAGE_TOO_LARGE`; the errors of `send`
   * @example
   * ```ts
   * await producer.schedule(reminders, { key: 'ada', value }, { delayMs: 3 * 86_400_000, id: 'trial-ada' })
   * await producer.schedule(reports, { value }, { cron: '0 9 * * MON', timeZone: 'Europe/Berlin', id: 'weekly' })
   * await producer.schedule(reports, { value }, { id: 'report-2031', deduplicateBy: 'id' }) // now, and only once
   * ```
   */
  schedule<Key, Value, Named = never>(
    topic: TopicName<Named> | ProducedTopic<Key, Value>,
    record: RecordFor<Named, Key, Value>,
    options: ScheduleOptions,
  ): Promise<ScheduleResult> {
    return this.#schedules().schedule(this.#pipeline, topic as string, record as never, options)
  }

  /**
   * Cancels the scheduled message or recurring schedule with this id, if there is one. If this call resolves before the due time, the
   * message is never sent, even if no worker is running.
   *
   * @throws ConfigError; the errors of `send`
   */
  cancelScheduled(
    topic: string | { readonly name: string },
    id: string,
    options?: CallOptions,
  ): Promise<void> {
    return this.#schedules().cancel(this.#pipeline, topic, id, options)
  }

  #schedules(): ScheduleHandler {
    this.#scheduleHandler ??= new ScheduleHandler(
      this.#cluster,
      this.#options,
      this.#sendHandler,
      this.#tracer,
    )
    return this.#scheduleHandler
  }

  /**
   * Stores all records and offsets of `body`, or none. Commits when `body` has resolved and all its sends are stored;
   * otherwise aborts, and rethrows. Needs `transactionalId`. Calls run one after another, so a call inside
   * `body` fails with `TRANSACTION_NESTED`. `send` and `sendMany` of the producer itself are not part of a transaction.
   *
   * @param options for the whole call, including its wait for earlier calls
   * @returns what `body` has returned
   * @throws MillraceError `TRANSACTION_UNKNOWN` if the commit was sent but not confirmed. After any other error, nothing
   * is committed: `TRANSACTION_TIMED_OUT`, `TRANSACTION_ABORTED`, `PRODUCER_FENCED`, or the error of `body` or of a
   * send. Only `PRODUCER_FENCED` keeps the producer from further transactions.
   * @example
   * ```ts
   * await producer.transaction((tx) => {
   *   tx.send(entries, { key: 'ada', value: -100 })
   *   tx.send(entries, { key: 'grace', value: 100 })
   * })
   * ```
   */
  async transaction<Result>(
    body: (tx: Transaction) => Result,
    options: CallOptions = {},
  ): Promise<Awaited<Result>> {
    if (this.#closing !== null) throw new ClosedError('producer')
    checkOptions('transaction', CALL_OPTIONS, options)
    // The casts are safe: `Transaction` has the same signatures as the producer.
    this.#transactions ??= new TransactionRunner(this.#pipelineOptions, this.#transactionOptions, {
      send: (pipeline, topic, record, limits) =>
        this.#sendHandler.send(pipeline, topic as string, record as never, limits),
      sendMany: (pipeline, topic, records, limits) =>
        this.#sendHandler.sendMany(pipeline, topic as string, records as never, limits),
      schedules: () => this.#schedules(),
    })
    return (await this.#transactions.run(body, options)) as Awaited<Result>
  }

  /**
   * Sends all accepted records without lingering, and resolves when they are delivered or have failed. Failures go to
   * the calls that sent the records, not to `flush`.
   */
  async flush(options: CallOptions = {}): Promise<void> {
    checkOptions('flush', CALL_OPTIONS, options)
    await this.#flush(options, () => this.#transactions?.drain())
  }

  async #flush(
    { timeoutMs, signal }: CallOptions,
    transactions: () => Promise<void> | undefined,
  ): Promise<void> {
    const { maxBlockMs, deliveryTimeoutMs } = this.#options
    const longestMs = maxBlockMs + deliveryTimeoutMs + this.#cluster.options.requestTimeoutMs
    const scope = this.#cluster.scope({ timeoutMs: timeoutMs ?? longestMs, signal })
    const error = (): Error =>
      this.#cluster.waits.createTimeoutError(
        `flush: ${this.bufferedBytes} bytes are not acknowledged in time`,
        this.#pipeline.findCause() ?? this.#transactions?.findCause(),
      )
    await withinScope(this.#cluster.env, scope, error, () =>
      Promise.all([this.#pipeline.drain(), transactions()]),
    )
  }

  /**
   * Flushes, waits for running transactions, and then closes the connections. Records that are not delivered by then fail with a
   * `ClosedError`. A `sendMany` that has not yet read all of its input fails in the same way, so await `sendMany` before you call
   * `close`.
   *
   * @throws TimeoutError if the flush did not succeed in time; the producer is closed anyway
   */
  async close(options: CallOptions = {}): Promise<void> {
    checkOptions('close', CALL_OPTIONS, options)
    this.#closing ??= this.#close(options)
    this.#sendHandler.close(this.#pipeline)
    await this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    // Throwing the error of an earlier `close` again would hide it in a `SuppressedError`.
    return this.#isClosed ? Promise.resolve() : this.close()
  }

  async #close(options: CallOptions): Promise<void> {
    try {
      await this.#flush(options, () => this.#transactions?.whenIdle())
    } finally {
      this.#isClosed = true
      const error = new ClosedError('producer')
      error.message += '. A record that it had not finished sending may be stored all the same'
      this.#pipeline.stop(error)
      this.#transactions?.stop(error)
      this.#sendHandler.stop(error)
      this.#cluster.close()
      this.#onClosed?.()
    }
  }
}
