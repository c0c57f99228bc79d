/**
 * Implements `send` and `sendMany` for the producer and its transactions: validates and encodes each record, passes it to a
 * `SendPipeline`, and applies the call's timeout.
 *
 * Must not know: brokers, the state of a transaction.
 */
import { findOptionProblem, readingAhead } from '@millrace/base'
import {
  abortable,
  CALL_OPTIONS,
  checkOptions,
  ClosedError,
  Cluster,
  ConfigError,
  LoopTurn,
  MessagingTracer,
  rawTopic,
  schemaWaits,
  withinScope,
} from '@millrace/client'
import type { CallOptions, RawInput, SchemaWait, Topic } from '@millrace/client'
import { Accumulator } from './accumulator/accumulator.ts'
import type { DeliverySink } from './accumulator/delivery-sink.ts'
import { ProducerBatch } from './accumulator/producer-batch.ts'
import type { PendingRecord } from './admission-queue.ts'
import { BulkDelivery } from './delivery/bulk-delivery.ts'
import { SendPromises } from './delivery/send-promises.ts'
import { encodeField, encodeHeaders, copyRecordBytes } from './encode-record.ts'
import { withJobRetry } from './job-retry.ts'
import type { SendPipeline } from './send-pipeline.ts'
import type { ResolvedProducerOptions } from './producer-options.ts'
import type { BulkRecords, ProducerRecord, RecordResult, SendManyResult } from './producer-record.ts'
import { tracedSend, tracedSendMany } from './send-spans.ts'
import { RecordClock } from './record-clock.ts'
import { checkRecordFields } from './record-fields.ts'
import { validateRecord } from './record-validation.ts'
import { SchemaIds } from './schema-ids.ts'

/** A topic to send to. The output types of its serdes don't matter here. */
export type ProducedTopic<Key, Value> = Topic<unknown, unknown, Key, Value>

type WaitingRecord = Omit<PendingRecord, 'sink' | 'onLeft'>

export interface EncodedRecord {
  readonly topic: string
  readonly record: ProducerRecord<RawInput, RawInput>
  /** The record's approximate size in memory. */
  readonly bytes: number
  /** Resolves with the error of an asynchronous validator, if there is one. */
  readonly check: Promise<Error | null> | null
  /** Set if the record still lacks a schema id. Await it before sending; it writes the id, and may replace the key and value. */
  readonly complete: ((wait: SchemaWait) => Promise<void>) | undefined
}

/** The approximate memory overhead of the objects that wrap an encoded record. */
const OBJECT_OVERHEAD_BYTES = 200

const SEND_MANY_CALL = "sendMany('orders', [{ key, value }])"
const SEND_USAGE = `send takes a topic and a record: send('orders', { key, value }). For several messages, use ${SEND_MANY_CALL}`

export class SendHandler {
  readonly #cluster: Cluster
  readonly #options: ResolvedProducerOptions
  readonly #clock: RecordClock
  readonly #tracer: MessagingTracer | null
  /** The `sendMany` calls that are still reading their input. */
  readonly #activeBulkSends = new Set<BulkDelivery>()
  #closedPipeline: SendPipeline | null = null

  constructor(cluster: Cluster, options: ResolvedProducerOptions, tracer: MessagingTracer | null) {
    this.#cluster = cluster
    this.#options = options
    this.#clock = new RecordClock(cluster.env.clock)
    this.#tracer = tracer
  }

  send<Key, Value>(
    pipeline: SendPipeline,
    topic: string | ProducedTopic<Key, Value>,
    record: ProducerRecord<Key, Value>,
    options: CallOptions | undefined,
  ): Promise<RecordResult> {
    if (lacksTopicOrRecord(topic, record)) return Promise.reject(new ConfigError(SEND_USAGE))
    if (typeof options === 'function')
      return Promise.reject(new ConfigError('send never calls a callback: await the promise that it returns'))
    if (Array.isArray(record))
      return Promise.reject(
        new ConfigError('send takes one record: for a list, use sendMany(topic, records)'),
      )
    // In BullMQ's `add(name, data)` the data would pass for options, but the error about the record is the clearer one.
    const hasOptions = options !== undefined && typeof record === 'object'
    const problem = hasOptions ? findOptionProblem('send', CALL_OPTIONS, options) : null
    if (problem !== null) return Promise.reject(new ConfigError(problem))
    return this.#tracer === null
      ? this.#send(pipeline, topic, record, options)
      : this.#sendTraced(pipeline, this.#tracer, resolveTopic(topic), record, options)
  }

  async sendMany<Key, Value>(
    pipeline: SendPipeline,
    topic: string | ProducedTopic<Key, Value>,
    records: BulkRecords<Key, Value>,
    options: Pick<CallOptions, 'signal'>,
  ): Promise<SendManyResult> {
    if (!isIterable(records))
      throw new ConfigError(`sendMany takes a topic and a list of records: ${SEND_MANY_CALL}`)
    checkOptions('sendMany', { signal: CALL_OPTIONS.signal }, options)
    const typed = resolveTopic(topic)
    const send = (all: BulkRecords<Key, Value>): Promise<SendManyResult> =>
      this.#sendMany(pipeline, typed, all, options.signal)
    return await (this.#tracer === null
      ? send(records)
      : tracedSendMany(this.#tracer, typed.name, records, send))
  }

  /** Rejects further non-transactional sends. A transaction that was requested earlier may still send. */
  close(pipeline: SendPipeline): void {
    this.#closedPipeline = pipeline
  }

  /** Fails each `sendMany` that is still reading its input. */
  stop(error: Error): void {
    for (const bulk of this.#activeBulkSends) bulk.stop(error)
  }

  requireOpen(pipeline: SendPipeline): void {
    if (pipeline === this.#closedPipeline) throw new ClosedError('producer')
  }

  /** This is a separate method, because a closure inside `send` would cost every call an allocation. */
  #sendTraced<Key, Value>(
    pipeline: SendPipeline,
    tracer: MessagingTracer,
    topic: ProducedTopic<Key, Value>,
    record: ProducerRecord<Key, Value>,
    options: CallOptions | undefined,
  ): Promise<RecordResult> {
    return tracedSend<Key, Value>(tracer, topic.name, record, (stamped) =>
      this.#send(pipeline, topic, stamped, options),
    )
  }

  #send<Key, Value>(
    pipeline: SendPipeline,
    topic: string | ProducedTopic<Key, Value>,
    record: ProducerRecord<Key, Value>,
    options: CallOptions | undefined,
  ): Promise<RecordResult> {
    const signal = options?.signal
    if (signal?.aborted === true) return Promise.reject(signal.reason as Error)
    const typed = resolveTopic(topic)
    try {
      const timestamp = parseTimestamp(record) ?? this.#clock.nowMs()
      const taken = this.#encodeAndTryAppend(pipeline, typed, record, timestamp)
      if (!(taken instanceof ProducerBatch)) return this.enqueue(pipeline, typed.name, taken, options)
      const result = createSendPromise(taken, timestamp)
      return options === undefined
        ? result
        : this.#awaitWithTimeout(pipeline, result, typed.name, null, options)
    } catch (error) {
      return Promise.reject(error as Error)
    }
  }

  /** Sends a serialized record. */
  enqueue(
    pipeline: SendPipeline,
    topic: string,
    record: WaitingRecord,
    options: CallOptions | undefined,
  ): Promise<RecordResult> {
    const promises = new SendPromises(record.timestamp)
    pipeline.accept(topic, { ...record, sink: promises, onLeft: null })
    return options === undefined
      ? promises.first
      : this.#awaitWithTimeout(pipeline, promises.first, topic, promises, options)
  }

  async #sendMany<Key, Value>(
    pipeline: SendPipeline,
    typed: ProducedTopic<Key, Value>,
    records: BulkRecords<Key, Value>,
    signal: AbortSignal | undefined,
  ): Promise<SendManyResult> {
    const bulk = new BulkDelivery(typed.name)
    this.#activeBulkSends.add(bulk)
    try {
      signal?.throwIfAborted()
      this.requireOpen(pipeline)
      const accepting = this.#acceptAll(pipeline, typed, records, bulk, signal)
      // The input may never yield another record, so a stop or an abort must interrupt the wait.
      await abortable(abortable(accepting, bulk.stopSignal), signal)
    } catch (error) {
      bulk.stop(error as Error)
      // On abort, drop the record that is still queued, as `send` does.
      if (signal?.aborted === true) pipeline.cancelQueuedRecord(typed.name, bulk)
    } finally {
      this.#activeBulkSends.delete(bulk)
    }
    try {
      return await abortable(bulk.finish(), signal)
    } catch (reason) {
      // After an abort, no caller is left to get a record's failure.
      if (reason === signal?.reason)
        void bulk.failure.promise.then((failure) => pipeline.onUnreportedFailure(typed.name, failure))
      throw reason
    }
  }

  /** @returns the batch that the record was appended to, or the encoded record if it must be queued */
  #encodeAndTryAppend<Key, Value>(
    pipeline: SendPipeline,
    given: ProducedTopic<Key, Value>,
    record: ProducerRecord<Key, Value>,
    timestamp: number,
  ): ProducerBatch | WaitingRecord {
    this.requireOpen(pipeline)
    checkRecordFields(given.name, record)
    const ids = SchemaIds.forTopic(this.#cluster, given)
    const topic = ids?.topic ?? given
    const { name } = topic
    const partition = record.partition === undefined ? -1 : validatePartition(record.partition)
    // A missing key becomes null. The cast is safe: a record may omit its key only if the topic accepts null keys.
    const givenKey = (record.key ?? null) as Key
    let check = validateRecord(topic, givenKey, record.value)
    let key = encodeField(topic.key, givenKey, 'key', name)
    let value = encodeField(topic.value, record.value, 'value', name)
    const givenHeaders = record.headers ?? null
    let headers = givenHeaders === null ? undefined : encodeHeaders(givenHeaders, name)
    if (record.retry !== undefined) headers = withJobRetry(headers, record.retry)
    if (ids !== undefined) {
      headers &&= ids.stripSchemaHeaders(headers)
      const fields = { key, value }
      if (ids.writeIds(fields) !== true) return { check, ...fields, headers, partition, timestamp, ids }
      key = fields.key
      value = fields.value
    }
    try {
      const batch =
        check === null ? pipeline.tryAppend(name, partition, timestamp, key, value, headers) : null
      if (batch !== null) return batch
    } catch (error) {
      // The partitioner threw. Store the error in the pending record instead of throwing it, so that the send fails in the same
      // way as for a record that had to be queued.
      check = { verdict: error as Error, settled: Promise.resolve() }
    }
    return { check, key, value, headers, partition, timestamp }
  }

  async #acceptAll<Key, Value>(
    pipeline: SendPipeline,
    topic: ProducedTopic<Key, Value>,
    records: BulkRecords<Key, Value>,
    bulk: BulkDelivery,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { clock, timers } = this.#cluster.env
    const turn = new LoopTurn(clock)
    // Besides yielding to the event loop at time intervals, yield after every `batchBytesMax` bytes. A Produce response may have
    // arrived, and the broker stays idle until we read it and send the next request.
    let turnEndBytes = pipeline.bufferedBytes + this.#options.batchBytesMax
    const nextTurn = (): Promise<void> =>
      new Promise((resolve) =>
        timers.endOfTurn(() => {
          turn.begin()
          turnEndBytes = pipeline.bufferedBytes + this.#options.batchBytesMax
          resolve()
        }),
      )
    // At most one record of this call is queued at a time, so all share one callback.
    let resume: () => void = noop
    const onLeft = (): void => resume()
    const whenDequeued = (): Promise<void> => new Promise((resolve) => (resume = resolve))
    const acceptOne = (record: ProducerRecord<Key, Value>, nowMs?: number): Promise<void> | null => {
      if (bulk.error !== null) throw bulk.error
      const taken = this.#encodeAndTryAppend(
        pipeline,
        topic,
        record,
        parseTimestamp(record) ?? nowMs ?? clock.wallMs(),
      )
      bulk.onAccepted()
      if (taken instanceof ProducerBatch) taken.setSink(bulk)
      else if (!pipeline.accept(topic.name, { ...taken, sink: bulk, onLeft }))
        return abortable(whenDequeued().then(nextTurn), signal)
      return turn.isOverAfterItem() || pipeline.bufferedBytes > turnEndBytes
        ? abortable(nextTurn(), signal)
        : null
    }
    // Both loops await only when necessary, which is three times faster than awaiting every record.
    if (Symbol.asyncIterator in records) {
      const iterator = records[Symbol.asyncIterator]()
      // If `sendMany` is stopped, close the input iterator at once. Otherwise the pending read would take one more record from
      // it, and that record would never be sent.
      const close = (): void =>
        void Promise.resolve()
          .then(() => iterator.return?.())
          .catch(noop)
      bulk.stopSignal.addEventListener('abort', close)
      try {
        for await (const record of readingAhead(iterator)) {
          const wait = acceptOne(record)
          if (wait !== null) await wait
        }
      } finally {
        bulk.stopSignal.removeEventListener('abort', close)
      }
    } else {
      // Read the clock once for several records, because they are accepted within microseconds of each other.
      let nowMs: number | undefined
      for (const record of records) {
        const wait = acceptOne(record, (nowMs ??= clock.wallMs()))
        if (wait !== null) await wait
        if (wait !== null || turn.willLook) nowMs = undefined
      }
    }
  }

  async #awaitWithTimeout(
    pipeline: SendPipeline,
    promise: Promise<RecordResult>,
    topic: string,
    waiting: DeliverySink | null,
    options: CallOptions,
  ): Promise<RecordResult> {
    const { deliveryTimeoutMs, maxBlockMs } = this.#options
    const timeoutMs = options.timeoutMs ?? deliveryTimeoutMs + maxBlockMs
    const scope = this.#cluster.scope({ timeoutMs, signal: options.signal })
    const error = (): Error =>
      this.#cluster.waits.createTimeoutError(
        `send to topic ${topic} was not acknowledged in ${timeoutMs} ms; it may still be`,
        pipeline.findCause(topic),
      )
    try {
      return await withinScope(this.#cluster.env, scope, error, () => promise)
    } catch (reason) {
      // Dequeue a record that timed out or was aborted. The search is linear, so it is skipped on success.
      if (waiting !== null) pipeline.cancelQueuedRecord(topic, waiting)
      // If only the wait has ended, no caller is left to get the record's failure.
      promise.catch((failure: Error) => failure === reason || pipeline.onUnreportedFailure(topic, failure))
      throw reason
    }
  }
}

/** Serializes and copies a record now, so that it can be sent later. Implements `Producer.encode`. */
export function encodeForLater(
  topic: string | ProducedTopic<RawInput, RawInput>,
  record: ProducerRecord<RawInput, RawInput>,
  cluster: Cluster | undefined,
): EncodedRecord {
  if (lacksTopicOrRecord(topic, record)) throw new ConfigError(SEND_USAGE)
  if (Array.isArray(record))
    throw new ConfigError('output.send takes one record, not a list: call it once for each')
  const ids = cluster && SchemaIds.forTopic(cluster, resolveTopic(topic))
  const typed = ids?.topic ?? resolveTopic(topic)
  const { name } = typed
  checkRecordFields(name, record)
  const givenKey = record.key ?? null
  const check = validateRecord(typed, givenKey, record.value)
  const ownHeaders = record.headers ? encodeHeaders(record.headers, name) : undefined
  const { key, value, headers } = copyRecordBytes({
    key: encodeField(typed.key, givenKey, 'key', name),
    value: encodeField(typed.value, record.value, 'value', name),
    headers: record.retry === undefined ? ownHeaders : withJobRetry(ownHeaders, record.retry),
  })
  const partition = record.partition === undefined ? undefined : validatePartition(record.partition)
  const encoded = {
    key,
    value,
    headers: headers && (ids?.stripSchemaHeaders(headers) ?? headers),
    partition,
    timestamp: parseTimestamp(record) ?? undefined,
  }
  return {
    topic: name,
    record: encoded,
    bytes: OBJECT_OVERHEAD_BYTES + Accumulator.estimateBytes(key, value, headers),
    check: check && check.settled.then(() => (check.verdict instanceof Error ? check.verdict : null)),
    complete: ids && createSchemaIdResolver(ids, encoded),
  }
}

function createSchemaIdResolver(
  ids: SchemaIds,
  fields: Pick<PendingRecord, 'key' | 'value'>,
): EncodedRecord['complete'] {
  if (ids.writeIds(fields) === true) return undefined
  schemaWaits().count++
  return async (wait) => {
    let outcome: boolean | Error
    while ((outcome = ids.writeIds(fields)) === false) await ids.lookUp(fields, wait)
    if (outcome !== true) throw outcome
  }
}

/** kafkajs's `{ topic, messages }` is no topic either. */
function lacksTopicOrRecord(topic: string | { readonly name: string } | undefined, record: unknown): boolean {
  return record === undefined || record === null || (typeof topic !== 'string' && topic?.name === undefined)
}

function isIterable(records: unknown): boolean {
  return (
    typeof records === 'object' &&
    records !== null &&
    (Symbol.iterator in records || Symbol.asyncIterator in records)
  )
}

function parseTimestamp({ timestamp }: { readonly timestamp?: number | Date | undefined }): number | null {
  if (timestamp === undefined || timestamp === null) return null
  const time = Number(timestamp)
  if (Number.isSafeInteger(time)) return time
  throw new ConfigError(
    `the timestamp must be milliseconds since 1970 or a valid Date, not ${String(timestamp)}`,
  )
}

function resolveTopic<Key, Value>(topic: string | ProducedTopic<Key, Value>): ProducedTopic<Key, Value> {
  // The cast is safe: with a topic name, the public signatures accept only raw records, which the raw topic takes.
  return typeof topic === 'string' ? (rawTopic(topic) as unknown as ProducedTopic<Key, Value>) : topic
}

/** Returns the `send` promise for the record that was just appended to `batch`. */
function createSendPromise(batch: ProducerBatch, timestamp: number): Promise<RecordResult> {
  const { sink } = batch
  if (sink instanceof SendPromises) return sink.add(timestamp)
  const promises = new SendPromises(timestamp)
  batch.setSink(promises)
  return promises.first
}

function validatePartition(partition: number): number {
  if (Number.isInteger(partition) && partition >= 0) return partition
  throw new ConfigError(`the partition must be 0 or greater, not ${String(partition)}`)
}

function noop(): void {}
