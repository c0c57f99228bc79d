/**
 * Partitions serialized records and appends them to the accumulator, from which the sender takes them. Queues records while
 * memory is full, metadata or a schema id is missing, or a validator is running.
 */
import { NO_NODE, TopicMap } from '@millrace/base'
import type { BufferPool, TimerId } from '@millrace/base'
import { BrokerError, ConfigError, MillraceError, schemaWaits, TimeoutError } from '@millrace/client'
import type { Cluster, Wait } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { CompressionType, RecordData, RecordHeaderInput } from '@millrace/record'
import { Accumulator } from './accumulator/accumulator.ts'
import type { DeliverySink } from './accumulator/delivery-sink.ts'
import type { ProducerBatch } from './accumulator/producer-batch.ts'
import type { AtomicWrite } from './accumulator/atomic-write.ts'
import { AdmissionQueue } from './admission-queue.ts'
import type { PendingRecord } from './admission-queue.ts'
import { createPartitioner } from './partitioner/partitioner.ts'
import type { Partitioner } from './partitioner/partitioner.ts'
import { createBatchEventPublisher } from './batch-events.ts'
import { copyRecordBytes } from './encode-record.ts'
import type { ResolvedProducerOptions } from './producer-options.ts'
import { SchemaLookups } from './schema-ids.ts'
import { Sender } from './sender/sender.ts'
import type { TransactionHooks } from './transaction/transaction-hooks.ts'

export interface SendPipelineOptions {
  readonly cluster: Cluster
  readonly options: ResolvedProducerOptions
  readonly compression: CompressionType
  readonly pool: BufferPool
  /**
   * Whether to stop waiting for `lingerMs` when the wait adds no records to the batches. That happens when the
   * application awaits each `send`.
   */
  readonly adaptsLinger?: boolean
  /** Whether the records are the application's own. A transaction or a consumer that gives up on a record loses nothing. */
  readonly warnsOfLoss?: boolean
  /** Set if all records belong to transactions. */
  readonly transactions?: TransactionHooks | undefined
}

interface FlushWaiter {
  /** The flush waits for all records in `AdmissionQueue` with a lower sequence number than this. */
  readonly sequence: number
  readonly resolve: () => void
}

/** Up to this many topics are kept without checking whether they still exist. */
const TOPIC_CLEANUP_THRESHOLD = 32

export class SendPipeline {
  readonly #cluster: Cluster
  readonly #options: ResolvedProducerOptions
  readonly #accumulator: Accumulator
  readonly #admission = new AdmissionQueue()
  readonly #sender: Sender
  readonly #partitioners = new TopicMap<Partitioner>()
  /** When the producer knows this many topics, it forgets those that were deleted. */
  #nextCleanupTopicCount = TOPIC_CLEANUP_THRESHOLD
  readonly #warnsOfLoss: boolean | undefined
  readonly #topicsBeingLookedUp = new Set<string>()
  /** The error of each topic's last lookup, if it timed out. */
  readonly #lookupErrors = new Map<string, Error>()
  readonly #schemaLookups = new SchemaLookups(() => this.#admitAndWakeSender())
  #flushWaiters: FlushWaiter[] = []
  #activeFlushCount = 0
  /** Once set, every record is rejected with this error. */
  #fatalError: Error | null = null
  /** Whether a record is waiting for memory. Smaller records must not overtake it. */
  #isFull = false
  #isAdmissionScheduled = false
  #timer: TimerId | null = null
  #timerAtMs = Infinity

  constructor({
    cluster,
    options,
    compression,
    pool,
    adaptsLinger,
    warnsOfLoss,
    transactions,
  }: SendPipelineOptions) {
    this.#warnsOfLoss = warnsOfLoss
    this.#cluster = cluster
    this.#options = options
    const { clock } = cluster.env
    // Brokers remember a producer's last five batches, as in Kafka. Without idempotence, the order is safe only with
    // one batch in flight.
    const partitionInFlightMax = options.enableIdempotence ? Math.min(5, options.inFlightMax) : 1
    const onBatchDone = createBatchEventPublisher(cluster)
    this.#accumulator = new Accumulator({
      ...options,
      partitionInFlightMax,
      clock,
      pool,
      compression,
      onBatchDone,
      onFirstRecord: adaptsLinger === true ? () => this.#sender.onFirstRecord() : undefined,
      onChanged: (queue) => {
        cluster.waits.watch(this.#listWaits)
        this.#sender.onQueueChanged(queue)
      },
    })
    this.#sender = new Sender({
      cluster,
      accumulator: this.#accumulator,
      options,
      onProgress: () => this.#admitQueuedRecords(),
      isUrgent: () => this.#isFull || this.#activeFlushCount > 0,
      onFatal: (error) => this.#onFatal(error),
      transactions,
    })
  }

  get bufferedBytes(): number {
    return this.#accumulator.bufferedBytes
  }

  /** Whether some record is neither delivered nor failed. */
  get hasPendingRecords(): boolean {
    return this.#admission.size > 0 || this.#accumulator.activeQueues.size > 0
  }

  /** What delays the records of `topic`, or of any topic; undefined if nothing is known to. */
  findCause(topic?: string): Error | undefined {
    return this.#findFirstCause(this.#listWaits(topic))
  }

  #findFirstCause(waits: readonly Wait[]): Error | undefined {
    for (const wait of waits) {
      const cause = this.#cluster.waits.findCause(wait)
      if (cause !== undefined) return cause
    }
    return undefined
  }

  /** The oldest queued record of each topic, and the oldest batch of each partition. */
  readonly #listWaits = (only?: string): Wait[] => [
    ...this.#admission
      .firstRecords()
      .filter(([topic]) => (only ?? topic) === topic)
      .map(([topic, record]) => ({ item: record, error: this.#findAdmissionCause(topic, record) })),
    ...this.#listBatchWaits(only),
  ]

  #listBatchWaits(only?: string): Wait[] {
    const lingeringSinceMs = this.#cluster.env.clock.monoMs() - this.#options.lingerMs
    return [...this.#accumulator.activeQueues].flatMap(({ topic, batches: [batch] }) => {
      if (batch === undefined || (only ?? topic) !== topic) return []
      const wait = this.#sender.describeWait(batch)
      return batch.attempts === 0 && batch.createdMs > lingeringSinceMs ? { ...wait, isExpected: true } : wait
    })
  }

  wakeSender(): void {
    this.#sender.wake()
  }

  /**
   * The fast path: appends the record straight to a batch. The caller then sets its sink.
   *
   * @returns null, with no effect, if the record has to wait or is rejected; pass it to `accept` then
   * @throws what the partitioner throws
   */
  tryAppend(
    topic: string,
    partition: number,
    timestamp: number,
    key: RecordData,
    value: RecordData,
    headers: readonly RecordHeaderInput[] | undefined,
  ): ProducerBatch | null {
    if (this.#fatalError !== null || this.#admission.hasWaiting(topic)) return null
    return this.#append(topic, partition, timestamp, key, value, headers)
  }

  /**
   * Appends, queues or rejects a record, and reports the outcome to its sink.
   * @returns false if the record was queued; its `onLeft` is called when it leaves the queue
   */
  accept(topic: string, record: PendingRecord): boolean {
    const outcome =
      this.#fatalError ?? (this.#admission.hasWaiting(topic) ? false : this.#tryAdmit(topic, record))
    if (outcome === true) return true
    if (outcome === false) return this.#enqueue(topic, record)
    record.sink.onFailed(outcome, 1)
    return true
  }

  /** The partition must exist. Atomic writes bypass the admission queue, so don't mix them with single records. */
  acceptAtomic(run: AtomicWrite): void {
    if (this.#fatalError !== null) return run.sink.onFailed(this.#fatalError, run.records.length)
    // Create a partitioner anyway, because the cleanup of deleted topics iterates over `#partitioners`.
    if (this.#partitioners.get(run.topic) === undefined) this.#addPartitioner(run.topic)
    this.#accumulator.appendAtomic(run)
  }

  cancelQueuedRecord(topic: string, sink: DeliverySink): void {
    this.#admission.removeRecord(topic, sink)
    this.#scheduleAdmission()
    this.#onAdmissionQueueChanged()
  }

  /** Reports a record that has failed after the timeout or the signal of its call had ended the wait. */
  onUnreportedFailure(topic: string, error: Error): void {
    if (this.#warnsOfLoss)
      this.#cluster.warnings.warn(
        `unreported:${topic}`,
        `a record for topic ${topic} failed after its call had stopped waiting: ${error.message}. Send it again if you need it`,
      )
  }

  /** Turns lingering off until all records accepted so far are delivered or have failed. Never rejects. */
  async drain(): Promise<void> {
    this.#activeFlushCount++
    this.#sender.wake()
    try {
      const sequence = this.#admission.nextSequence
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#flushWaiters.push({ sequence, resolve })
      this.#onAdmissionQueueChanged()
      await promise
      await this.#accumulator.whenDone()
    } finally {
      this.#activeFlushCount--
    }
  }

  /** Fails everything that is not delivered, and all later records. */
  stop(error: Error): void {
    this.#sender.stop()
    this.#cancelTimer()
    this.#onFatal(error)
    this.#cluster.waits.unwatch(this.#listWaits)
  }

  /** Cancels timers whose records are already done, because they would keep the process alive. */
  cancelIdleTimers(): void {
    if (this.#admission.size === 0) this.#cancelTimer()
    if (this.bufferedBytes === 0) this.#sender.cancelTimer()
    if (!this.hasPendingRecords) this.#cluster.waits.unwatch(this.#listWaits)
  }

  #cancelTimer(): void {
    if (this.#timer !== null) this.#cluster.env.timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = Infinity
  }

  /** Fails all current and future records, because the producer can never send again. */
  #onFatal(error: Error): void {
    this.#fatalError = error
    this.#admission.fail(error)
    for (const batch of this.#accumulator.takeAll()) batch.fail(error)
    this.#onAdmissionQueueChanged()
  }

  /**
   * @param hasFreshMetadata whether the topic's metadata was fetched after the record arrived
   * @returns true if the record was appended, false if it must wait, or an error if it is rejected
   */
  #tryAdmit(topic: string, record: PendingRecord, hasFreshMetadata = false): boolean | Error {
    if (record.check !== null && record.check.verdict !== true) return record.check.verdict
    if (record.late !== undefined) Object.assign(record, record.late)
    const stamped = record.ids?.writeIds(record) ?? true
    if (stamped === false) this.#schemaLookups.start(record.ids!, record)
    if (stamped !== true) return stamped
    const { partition, timestamp, key, value, headers } = record
    let batch: ProducerBatch | null
    try {
      batch = this.#append(topic, partition, timestamp, key, value, headers)
    } catch (error) {
      return error as Error
    }
    if (batch === null) return this.#onBlocked(topic, record, hasFreshMetadata)
    batch.setSink(record.sink)
    return true
  }

  /** @returns null if the record can't be appended now (see `#onBlocked`) @throws what the partitioner throws */
  #append(
    topic: string,
    partition: number,
    timestamp: number,
    key: RecordData,
    value: RecordData,
    headers: readonly RecordHeaderInput[] | undefined,
  ): ProducerBatch | null {
    const partitions = this.#cluster.metadata.topic(topic)?.partitions.length
    if (partitions === undefined || partition >= partitions) return null
    const bytes = Accumulator.estimateBytes(key, value, headers)
    if (bytes > this.#options.requestBytesMax || !this.#hasRoom(bytes)) return null
    const partitioner = this.#partitioners.get(topic) ?? this.#addPartitioner(topic)
    const chosen = partition < 0 ? partitioner.partition(key, value, partitions) : partition
    if (partition < 0) partitioner.onAppended(chosen, bytes)
    return this.#accumulator.append(topic, chosen, timestamp, key, value, headers)
  }

  #hasRoom(bytes: number): boolean {
    return !this.#isFull && this.#accumulator.hasRoom(bytes)
  }

  /** Handles a record that could not be appended. @returns false if it must wait, or the error that rejects it */
  #onBlocked(
    topic: string,
    { partition, key, value, headers }: PendingRecord,
    hasFreshMetadata: boolean,
  ): false | Error {
    const partitions = this.#cluster.metadata.topic(topic)?.partitions.length
    if (partitions !== undefined) {
      const bytes = Accumulator.estimateBytes(key, value, headers)
      if (bytes > this.#options.requestBytesMax)
        return createTooLargeError(topic, bytes, this.#options.requestBytesMax)
      if (!this.#hasRoom(bytes)) {
        this.#isFull = true
        return false
      }
      if (hasFreshMetadata) return createNoPartitionError(topic, partition, partitions)
    }
    // The partition may have been added recently, so refresh the metadata. If the producer sends only to that
    // partition, nothing else would trigger a refresh.
    this.#lookUpTopic(topic)
    return false
  }

  #enqueue(topic: string, record: PendingRecord): boolean {
    const { waitingRecordsMax, maxBlockMs } = this.#options
    if (record.ids !== undefined || this.#schemaLookups.getPending(topic) !== undefined) schemaWaits().count++
    if (this.#admission.size >= waitingRecordsMax) {
      const text = `${waitingRecordsMax} records wait already: await the results of send before sending more`
      record.sink.onFailed(new MillraceError('BUFFER_FULL', text, true, this.#schemaLookups.lastError), 1)
      this.#schemaLookups.cancelUnused(this.#admission)
      return true
    }
    const deadlineMs = this.#cluster.env.clock.monoMs() + maxBlockMs
    this.#admission.enqueue(topic, copyRecordBytes(record), deadlineMs)
    this.#scheduleExpiry(deadlineMs)
    this.#cluster.waits.watch(this.#listWaits)
    void record.check?.settled.then(() => this.#scheduleAdmission())
    if (this.#isFull) this.#sender.wake()
    return false
  }

  /** Defers `#admitQueuedRecords` to the end of this event loop iteration, so that several calls share one pass. */
  #scheduleAdmission(): void {
    if (this.#isAdmissionScheduled || this.#admission.size === 0) return
    this.#isAdmissionScheduled = true
    this.#cluster.env.timers.endOfTurn(() => {
      this.#isAdmissionScheduled = false
      this.#admitAndWakeSender()
    })
  }

  #admitAndWakeSender(): void {
    this.#admitQueuedRecords()
    if (this.#isFull) this.#sender.wake()
  }

  /** @param lookedUp a topic with freshly fetched metadata */
  #admitQueuedRecords(lookedUp?: string): void {
    if (lookedUp !== undefined) this.#sender.resetAdaptiveLinger()
    if (this.#admission.size > 0) {
      this.#isFull = false
      this.#admission.admitWaiting((topic, record) => this.#tryAdmit(topic, record, topic === lookedUp))
    } else {
      this.#isFull = false
    }
    this.#onAdmissionQueueChanged()
  }

  #lookUpTopic(topic: string): void {
    if (this.#topicsBeingLookedUp.has(topic)) return
    this.#topicsBeingLookedUp.add(topic)
    const scope = this.#cluster.scope({ timeoutMs: this.#options.maxBlockMs })
    const isKnown = this.#cluster.metadata.topic(topic) !== undefined
    const lookup: Promise<unknown> = isKnown
      ? this.#cluster.retrying(`look up topic ${topic}`, scope, () => this.#cluster.refresh([topic]))
      : this.#cluster.topic(topic, scope)
    void lookup
      .then(
        () => void this.#lookupErrors.delete(topic),
        (error: unknown) => error as Error,
      )
      .then((error) => {
        // After a timeout, don't fail the waiting records: each has its own deadline, and the lookup is retried for
        // those that remain.
        if (error instanceof TimeoutError) this.#lookupErrors.set(topic, error)
        else if (error !== undefined) this.#admission.fail(error, topic)
        this.#topicsBeingLookedUp.delete(topic)
        this.#admitQueuedRecords(error === undefined ? topic : undefined)
      })
  }

  #scheduleExpiry(atMs: number): void {
    if (atMs >= this.#timerAtMs) return
    const { timers, clock } = this.#cluster.env
    if (this.#timer !== null) timers.cancel(this.#timer)
    this.#timerAtMs = atMs
    this.#timer = timers.after(Math.max(0, atMs - clock.monoMs()), () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      this.#admission.failExpired(clock.monoMs(), (topic, first) => this.#createMaxBlockError(topic, first))
      this.#scheduleAdmission()
      const nextMs = this.#admission.nextDeadlineMs()
      if (nextMs !== Infinity) this.#scheduleExpiry(nextMs)
      this.#onAdmissionQueueChanged()
    })
  }

  #onAdmissionQueueChanged(): void {
    this.#schemaLookups.cancelUnused(this.#admission)
    if (this.#flushWaiters.length === 0) return
    const oldest = this.#admission.oldestSequence()
    for (const { sequence, resolve } of this.#flushWaiters) if (oldest >= sequence) resolve()
    this.#flushWaiters = this.#flushWaiters.filter(({ sequence }) => oldest < sequence)
  }

  #addPartitioner(topic: string): Partitioner {
    if (this.#partitioners.size >= this.#nextCleanupTopicCount) this.#forgetDeletedTopics()
    const { partitioner: option, batchBytes: stickyBytes } = this.#options
    const { metadata, env } = this.#cluster
    const hasLeader = (partition: number): boolean => metadata.partition(topic, partition)?.leader !== NO_NODE
    const partitioner = createPartitioner(option, topic, { rng: env.rng.fork(topic), stickyBytes, hasLeader })
    this.#partitioners.set(topic, partitioner)
    return partitioner
  }

  /** Prevents a memory leak in an application that creates a temporary topic for each task. */
  #forgetDeletedTopics(): void {
    const { metadata } = this.#cluster
    for (const topic of this.#partitioners.keys())
      if (metadata.topic(topic) === undefined && this.#sender.removeTopic(topic))
        this.#partitioners.delete(topic)
    this.#nextCleanupTopicCount = Math.max(TOPIC_CLEANUP_THRESHOLD, 2 * this.#partitioners.size)
  }

  #createMaxBlockError(topic: string, first: PendingRecord): TimeoutError {
    const cause = this.#findAdmissionCause(topic, first) ?? this.#cluster.waits.findCause()
    const what = `no record of topic ${topic} was accepted within ${this.#options.maxBlockMs} ms`
    return new TimeoutError(`${what}: ${cause?.message ?? 'its partitions could not be looked up'}`, cause)
  }

  /** Why a queued record can't enter a batch; undefined if it waits for a lookup that has not failed. */
  #findAdmissionCause(topic: string, { check, late }: PendingRecord): Error | undefined {
    // The check of a scheduled message also waits for lookups.
    if (check?.verdict === false)
      return (
        (late && this.#cluster.waits.findCause()) ??
        new Error(`a record for topic ${topic} is queued, and its validator has not returned`)
      )
    const schema = this.#schemaLookups.getPending(topic)
    if (schema !== undefined) return schema.error ?? new Error('the schema registry has not responded')
    if (this.#topicsBeingLookedUp.has(topic)) return this.#lookupErrors.get(topic)
    if (!this.#isFull) return undefined
    const cause = this.#findFirstCause(this.#listBatchWaits())
    const text = `${this.bufferedBytes} of ${this.#options.bufferBytes} buffered bytes wait for acknowledgement`
    return new MillraceError(
      'BUFFER_FULL',
      cause === undefined ? text : `${text}: ${cause.message}`,
      true,
      cause,
    )
  }
}

function createTooLargeError(topic: string, bytes: number, limit: number): BrokerError {
  const detail = `it has about ${bytes} bytes; requestBytesMax is ${limit}`
  return new BrokerError(ErrorCode.MESSAGE_TOO_LARGE, `record for topic ${topic}`, detail)
}

function createNoPartitionError(topic: string, partition: number, partitions: number): ConfigError {
  return new ConfigError(`topic ${topic} has no partition ${partition}: it has 0 to ${partitions - 1}`)
}
