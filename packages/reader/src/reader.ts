/** Reads whole topics or assigned partitions. It prefetches only while the application is iterating. */
import { ZERO_UUID } from '@millrace/base'
import { abortable, ClosedError, ConfigError, partitionName, rejectListener } from '@millrace/client'
import type { Cluster, TopicPartition } from '@millrace/client'
import type { ResolvedConsumerOptions } from './consumer-options.ts'
import type { Position } from './position.ts'
import { parsePosition } from './position.ts'
import { Delivery } from './delivery/delivery.ts'
import { batchIterator, transferIterator, messageIterator } from './delivery/iterators.ts'
import type { IterationHooks } from './delivery/iterators.ts'
import { InProgressMessages } from './delivery/in-progress-messages.ts'
import type { OpenBatch } from './delivery/open-batch.ts'
import { SchemaWaits } from './delivery/schema-waits.ts'
import { waitForEndOffsets } from './fetch/wait-for-end-offsets.ts'
import { EndOffsetPoller } from './fetch/end-offset-poller.ts'
import { FetchStatus } from './fetch/fetch-status.ts'
import { Fetcher } from './fetch/fetcher.ts'
import { PartitionCursor } from './fetch/partition-cursor.ts'
import { PrefetchQueue } from './fetch/prefetch-queue.ts'
import type { MessageBatch } from './message-batch.ts'
import type { Message, MessageSource } from './message.ts'
import type { PartitionStart, ReaderControls } from './partition-source.ts'
import type { ProcessSpans } from './process-spans.ts'
import { ReaderPartitions } from './reader-partitions.ts'
import { monotonicToWallMs } from './reader-status.ts'
import type { ReaderStatus } from './reader-status.ts'
import type { PartitionOffset } from './start-offsets.ts'
import { requirePartitionRefs } from './partition-refs.ts'
import type { ReaderPlan } from './read-plan.ts'
import { oncePerMicrotask } from './once-per-microtask.ts'
import { PartitionFinder } from './partition-finder.ts'
import type { Sink, SinkFactory } from './stream/open-sink.ts'
import { StreamPipe, type PipeOptions } from './stream/stream-pipe.ts'

/** A member with more partitions polls their end offsets only once the application has asked for the lag. */
const POLLED_PARTITIONS_MAX = 256

/** A partition: its number if the reader has one topic, else topic and number. */
export type PartitionRef = number | TopicPartition

export interface ReaderContext {
  readonly cluster: Cluster
  readonly options: ResolvedConsumerOptions
  readonly lane: string
  readonly spans: ProcessSpans | null
  readonly onClosed: () => void
}

/**
 * Iterate over it for messages, or over `batches()`. Leaving the loop keeps the position. Iteration throws
 * - `ConfigError` if an earlier loop was left at a message, unless `unfinished` says where to continue,
 * - `OffsetOutOfRangeError` when the next record is gone, unless `offsetReset` allows that,
 * - `CorruptBatchError` for a batch with a wrong checksum or structure that the broker does not repair,
 * - `UnreadableBatchError` for a compression or format that this version cannot read,
 * - `BrokerError` when a broker returns a non-retriable error; iterating again retries.
 *
 * A reader without `until` waits out outages and waits for deleted topics. With `until`, or if its consumer was given
 * `apiTimeoutMs`, it throws when a partition cannot be read for that long.
 *
 * @example
 * ```ts
 * const reader = consumer.read(flights, { from: 'earliest', until: 'end' })
 * for await (const { key, value, offset } of reader) console.log(offset, key, value.delay)
 * ```
 */
export class Reader<
  Key,
  Value,
  Item = Message<Key, Value>,
  Batch = MessageBatch<Key, Value>,
> implements AsyncIterable<Item> {
  readonly #cluster: Cluster
  readonly #plan: ReaderPlan<Key, Value>
  readonly #spans: ProcessSpans | null
  readonly #onClosed: () => void
  readonly #cursors = new ReaderPartitions()
  readonly #finder: PartitionFinder
  readonly #messageSources = new Map<PartitionCursor, MessageSource<Key, Value>>()
  readonly #queue = new PrefetchQueue()
  readonly #fetchStatus: FetchStatus
  readonly #fetcher: Fetcher
  readonly #endOffsetPoller: EndOffsetPoller
  readonly #schemas: SchemaWaits<Key, Value>
  readonly #delivery: Delivery<Key, Value>
  readonly #inProgress: InProgressMessages
  readonly #onAbort = (): void => this.#delivery.wake()
  #starting: Promise<void> | null = null
  readonly #closing = new AbortController()
  #isReady = false
  #wasAskedForLag = false
  /** An error of the whole reader, not of one partition. If `isFinal`, every loop throws it; otherwise only one does. */
  #failure: { readonly error: Error; readonly isFinal: boolean } | null = null

  /** @internal Use `Consumer.read` or `Consumer.assign`. @unpublished */
  constructor(plan: ReaderPlan<Key, Value>, { cluster, options, lane, spans, onClosed }: ReaderContext) {
    const { source } = plan
    this.#cluster = cluster
    this.#plan = plan
    this.#spans = spans
    this.#onClosed = onClosed
    this.#finder = new PartitionFinder(cluster, plan, this.#cursors)
    for (const cursor of plan.cursors) this.#cursors.add(cursor)
    this.#fetchStatus = new FetchStatus(cluster, source !== undefined)
    this.#fetcher = new Fetcher({
      cluster,
      options,
      queue: this.#queue,
      lane,
      partitions: this.#cursors,
      discoverPartitions: () => this.#finder.discoverPartitions(),
      onArrival: () => this.#delivery.wake(),
      onStartFound: () => source?.onProgress(),
      fetchStatus: this.#fetchStatus,
      giveUpMs: plan.waitTimeout.giveUpMs,
      waitsForTopics: plan.waitsForTopics,
      onFetch: plan.onFetch,
      source,
    })
    this.#endOffsetPoller = new EndOffsetPoller({
      cluster,
      isolationLevel: options.isolationLevel,
      isBackground: options.isBackground,
      cursors: () => this.#cursors.values(),
      // Poll the end offsets only while the reader is in use. Otherwise the timer would keep the process running for a reader
      // that the application dropped without closing.
      isNeeded: () =>
        source === undefined
          ? this.#fetcher.isActive && (this.#wasAskedForLag || this.#delivery.hasWaitingIterator)
          : this.#cursors.size > 0 && (this.#wasAskedForLag || this.#cursors.size <= POLLED_PARTITIONS_MAX),
    })
    this.#schemas = new SchemaWaits({
      cluster,
      giveUpMs: plan.waitTimeout.giveUpMs,
      onChanged: () => this.#onPartitionsChanged(),
    })
    this.#delivery = new Delivery({
      schemas: this.#schemas,
      env: cluster.env,
      queue: this.#queue,
      checkCrc: options.checkCrc,
      decompressedBytesMax: options.decompressedBytesMax,
      shares: plan.shares,
      sourceOf: (cursor) => this.#messageSourceOf(cursor),
      onDelivered: () => this.#fetcher.sendFetches(),
      awaitRepair: (cursor) => this.#fetcher.retryCorruptBatch(cursor),
      onSliceEnd: () => this.#fetcher.fetchStarvedPartitions(),
      isFinished: () => this.#isFinished(),
      onTurn: () => source?.beforeDelivery(),
    })
    this.#inProgress = new InProgressMessages({
      clock: cluster.env.clock,
      unfinished: plan.unfinished,
      isShared: source !== undefined,
      repeat: (batch, offset, endOffset) =>
        this.#delivery.redeliver(batch as OpenBatch<Key, Value>, offset, endOffset),
      repeatsOf: (cursor) => this.#delivery.redeliveryOffsets(cursor),
      onDrained: () => source?.onProgress(),
    })
    source?.attach(this.#createControls())
  }

  /** @internal @unpublished */
  on(): never {
    return rejectListener(
      'a reader',
      'iterate over it, as in for await (const message of reader), and the loop throws its errors',
    )
  }

  /**
   * @internal Removes the stop position of a reader of whole topics, so that it keeps reading after it has reached its `until`.
   * @unpublished
   */
  static readOn(reader: Reader<unknown, unknown>): void {
    reader.#finder.clearStopPosition()
    reader.#onPartitionsChanged()
  }

  /** @internal Passes whole batches to a `GroupWork` that tracks their messages itself. @unpublished */
  static handBatches(
    reader: Reader<unknown, unknown>,
    take: (batch: OpenBatch<unknown, unknown>) => void,
    wholeResponses: boolean,
  ): AsyncIterator<unknown> {
    return transferIterator(reader.#delivery, reader.#createIterationHooks(), take, wholeResponses)
  }

  /** Partitions as known so far: all of them after `connect` or the first message. */
  get partitions(): readonly TopicPartition[] {
    return [...this.#cursors.values()].map(({ topic, partition }) => ({ topic, partition }))
  }

  /** Bytes that were fetched and not delivered yet. */
  get prefetchedBytes(): number {
    return this.#queue.bytes
  }

  /**
   * Finds the partitions now instead of at the first message. With `from: 'latest'`, the reader then misses no later record.
   *
   * @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION for a missing topic that is not waited for, ConfigError for a
   * missing partition
   */
  async connect(): Promise<void> {
    await this.#connect()
    const lookUp = (): void => this.#fetcher.resolveSeekOffsets()
    await waitForEndOffsets(this.#cluster, () => this.#cursors.values(), lookUp, this.#closing.signal)
  }

  async #connect(): Promise<void> {
    this.#requireOpen()
    this.#starting ??= this.#start().finally(() => (this.#starting = null))
    await abortable(this.#starting, this.#closing.signal)
  }

  /** The same as iterating over the reader. */
  messages(): AsyncIterableIterator<Item> {
    const messages = messageIterator(this.#delivery, this.#createWatchedHooks())
    return (this.#spans?.traceIterator(messages) ?? messages) as AsyncIterableIterator<Item>
  }

  /** Iterates over whole record batches, which is faster than iterating over messages. */
  batches(): AsyncIterableIterator<Batch> {
    const batches = batchIterator(this.#delivery, this.#createWatchedHooks())
    return (this.#spans?.traceIterator(batches) ?? batches) as AsyncIterableIterator<Batch>
  }

  [Symbol.asyncIterator](): AsyncIterator<Item> {
    return this.messages()
  }

  /**
   * Writes the messages to a Node `Writable` or a web `WritableStream`, with backpressure. A message counts as processed only
   * when its write has succeeded. For transforms such as gzip, and for a sink that stores its data only when it ends, pass a
   * function that opens the streams. Their messages count when the last stream has finished. They are ended after `rotateMs` and
   * before a partition is revoked, and opened again for the next message.
   *
   * Resolves when the reader has ended and the sink has finished. Rejects if the reader, `map` or a stream fails. The reader then
   * continues at the first message that was not written.
   *
   * @example await reader.pipeTo(createWriteStream('orders.log', { flags: 'a' }), { map: ({ value }) => value + '\n' })
   */
  async pipeTo(sink: Sink | SinkFactory, options: PipeOptions<Item> = {}): Promise<void> {
    const pipe = new StreamPipe(sink, options)
    const hooks = this.#createIterationHooks()
    const messages = messageIterator(this.#delivery, hooks)
    await pipe.run({
      messages: (this.#spans?.traceIterator(messages) ?? messages) as AsyncIterableIterator<Item>,
      loop: hooks.loop,
      inProgress: this.#inProgress,
      timers: this.#cluster.env.timers,
      rewind: (cursors) => this.#rewind(cursors),
    })
  }

  /** Continues from another position, and drops the partition's prefetched records. */
  seek(partition: PartitionRef, to: Position): void {
    const position = parsePosition('to', to)
    const isInGroup = this.#plan.source !== undefined
    if (!isInGroup) this.#requireOpen()
    const topicPartition = this.#resolvePartition(partition)
    if (!this.#cursors.seek(topicPartition, position) && !this.#isClosed)
      this.#onSeekDropped(partitionName(topicPartition))
    this.#onPartitionsChanged()
    if (isInGroup) this.#fetcher.resolveSeekOffsets()
  }

  /** Stops delivering these partitions (default: all) until `resume`. */
  pause(partitions?: readonly PartitionRef[]): void {
    this.#setPaused(partitions, true)
  }

  /** Undoes `pause` for these partitions, or for all. */
  resume(partitions?: readonly PartitionRef[]): void {
    this.#setPaused(partitions, false)
  }

  /** Whether this partition is paused. */
  isPaused(partition: PartitionRef): boolean {
    return this.#cursors.isPaused(this.#resolvePartition(partition))
  }

  /** Offset of the next message of a partition; null until it was looked up. @throws ConfigError as `positions` does */
  position(partition: PartitionRef): number | null {
    // A group continues at its commits, so nothing is skipped if its member reports a position after the message.
    if (this.#plan.source === undefined) this.#inProgress.requireKnownPosition()
    const cursor = this.#cursors.get(this.#resolvePartition(partition))
    const position = cursor === undefined ? -1 : this.#inProgress.nextOffset(cursor)
    return position < 0 ? null : position
  }

  /**
   * The next offset of each partition. Save it, as JSON if you like, and pass it to `read` as `from`. Partitions
   * without a known position yet are left out.
   *
   * @throws ConfigError if a loop was left at a message, unless `unfinished` says where to continue
   */
  get positions(): Required<PartitionOffset>[] {
    this.#inProgress.requireKnownPosition()
    return [...this.#cursors.values()].flatMap((cursor) => {
      const offset = this.#inProgress.nextOffset(cursor)
      return offset < 0 ? [] : [{ topic: cursor.topic, partition: cursor.partition, offset }]
    })
  }

  /**
   * The number of messages left to read in the given partition, or in all partitions. Null unless the brokers have reported the
   * end offsets in the last few seconds.
   */
  lag(partition?: PartitionRef): number | null {
    this.#wasAskedForLag = true
    if (this.#fetcher.isActive || (this.#plan.source !== undefined && this.#cursors.size > 0))
      this.#endOffsetPoller.start()
    const nowMs = this.#cluster.env.clock.monoMs()
    const cursors =
      partition === undefined
        ? this.#cursors.values()
        : [this.#cursors.get(this.#resolvePartition(partition))]
    let total = 0
    for (const cursor of cursors) {
      const lag = cursor?.lagFrom(this.#inProgress.nextOffset(cursor), nowMs) ?? null
      if (lag === null) return null
      total += lag
    }
    return this.#isReady ? total : null
  }

  /** The reader's state, for a health check. Sends no request. */
  status(): ReaderStatus {
    const { clock } = this.#cluster.env
    const { answeredAtMs, lastReset } = this.#fetchStatus
    const waiting = this.#isClosed
      ? []
      : [...this.#fetchStatus.listWaits(this.#cursors.values()), ...this.#schemas.waits]
    if (this.#plan.waitTimeout.wait !== null) {
      const { sinceMs, ...wait } = this.#plan.waitTimeout.wait
      waiting.push({ ...wait, since: monotonicToWallMs(clock, sinceMs) })
    }
    const lastAnswerAt = answeredAtMs === null ? null : monotonicToWallMs(clock, answeredAtMs)
    return { lastAnswerAt, lag: this.lag(), waiting, lastReset }
  }

  /** Ends iteration and drops what was fetched ahead. */
  close(): Promise<void> {
    if (this.#isClosed) return Promise.resolve()
    this.#closing.abort(new ClosedError('reader'))
    this.#plan.signal?.removeEventListener('abort', this.#onAbort)
    const stopped = this.#fetcher.stop()
    this.#endOffsetPoller.stop()
    this.#queue.clear()
    this.#schemas.suspend()
    this.#delivery.stop()
    this.#onClosed()
    return stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The hooks for an iterator that the application gets, and might pass to a stream. */
  #createWatchedHooks(): IterationHooks {
    const { source } = this.#plan
    return { ...this.#createIterationHooks(), onReadAhead: source && (() => source.onReadAhead()) }
  }

  #rewind(cursors: Iterable<PartitionCursor>): void {
    for (const cursor of cursors) this.#inProgress.rewind(cursor)
    this.#onPartitionsChanged()
  }

  #createIterationHooks(): IterationHooks {
    const loop = this.#inProgress.openLoop()
    return {
      loop,
      prepare: () => {
        this.#plan.signal?.addEventListener('abort', this.#onAbort)
        if (this.#isReady && this.#failure === null) this.#endOffsetPoller.start()
        return this.#isReady || this.#isClosed ? null : this.#connectUnlessClosed()
      },
      onNext: () => {
        this.#inProgress.onNext(loop)
        this.#plan.signal?.throwIfAborted()
        if (this.#failure !== null) throw this.#takeFailure(this.#failure)
        if (this.#inProgress.hasExitedLoops && !this.#isClosed) this.#inProgress.redeliverExited()
        if (this.#isReady) this.#fetcher.resume()
      },
      onEnd: () => {
        this.#inProgress.closeLoop(loop)
        this.#plan.signal?.removeEventListener('abort', this.#onAbort)
        this.#fetcher.suspend()
        this.#schemas.suspend()
        if (this.#plan.source === undefined) this.#endOffsetPoller.suspend()
        // Wakes other waiting loops, so that they resume the fetcher.
        this.#delivery.wake()
      },
    }
  }

  #takeFailure({ error, isFinal }: { readonly error: Error; readonly isFinal: boolean }): Error {
    if (!isFinal) this.#failure = null
    return error
  }

  /** Connects, but ignores the error if the reader was closed meanwhile. A close ends iteration without an error. */
  async #connectUnlessClosed(): Promise<void> {
    try {
      await this.#connect()
    } catch (error) {
      // If the group member is closing, mark the reader ready: the loop then waits, and ends once the member has left.
      if (error instanceof ClosedError && this.#plan.source !== undefined) this.#isReady = true
      else if (!this.#isClosed) throw error
    }
  }

  async #start(): Promise<void> {
    const { source } = this.#plan
    await (source === undefined ? this.#finder.findAll(this.#closing.signal) : source.join())
    this.#isReady = true
  }

  /* ------------------------------------------------ in a group */

  #createControls(): ReaderControls {
    const fail = (error: Error, isFinal: boolean): void => {
      if (this.#failure?.isFinal !== true && (isFinal || this.#isReady)) this.#failure = { error, isFinal }
      this.#delivery.wake()
    }
    // A rebalance changes many partitions at once. Handle them in one microtask, so that they share fetch requests.
    const scheduleUpdate = oncePerMicrotask(() => this.#onPartitionsChanged())
    // With `from: 'latest'`, the start offsets are committed even if the application is not iterating yet.
    const lookUpStarts = oncePerMicrotask(() => this.#fetcher.resolveSeekOffsets())
    return {
      inProgress: this.#inProgress,
      addPartition: (partition, start) => this.#addAssignedPartition(partition, start),
      startDelivery: (cursor) => {
        cursor.startDelivery()
        if (cursor.startsNearEnd && cursor.position < 0) lookUpStarts()
        scheduleUpdate()
      },
      stopDelivery: (cursor) => {
        cursor.stopDelivery()
        // Use a microtask, because a hold may run the application's code, and the member is in the middle of a step.
        if (this.#inProgress.holds.size > 0) queueMicrotask(() => this.#inProgress.onStopped(cursor))
        scheduleUpdate()
      },
      removePartition: (cursor) => {
        this.#cursors.remove(cursor)
        this.#messageSources.delete(cursor)
        if (this.#cursors.size === 0) this.#endOffsetPoller.suspend()
        scheduleUpdate()
      },
      fetchMore: oncePerMicrotask(() => this.#fetcher.sendFetches()),
      onFirstAssignment: () => {
        for (const name of this.#cursors.endEarlySeeks()) this.#onSeekDropped(name)
        if ([...this.#cursors.values()].some(({ seekCount }) => seekCount > 0))
          this.#fetcher.resolveSeekOffsets()
      },
      fail: (error) => fail(error, true),
      interrupt: (error) => fail(error, false),
      busyMs: () => this.#inProgress.busyMs(this.#delivery.hasWaitingIterator || this.#starting !== null),
    }
  }

  #addAssignedPartition(
    { topic, partition }: TopicPartition,
    { start, topicId, lost }: PartitionStart,
  ): PartitionCursor {
    const cursor = new PartitionCursor(topic, partition, start, undefined)
    if (typeof start === 'object' && 'leaderEpoch' in start) cursor.resumeAt(start.offset, start.leaderEpoch)
    if (topicId !== ZERO_UUID) cursor.topicId = topicId
    cursor.stopDelivery()
    this.#messageSources.set(cursor, { ...this.#createMessageSource(cursor), lost })
    this.#endOffsetPoller.start()
    return this.#cursors.add(cursor)
  }

  #onSeekDropped(name: string): void {
    this.#cluster.warnings.warn(
      `seek:${name}`,
      `a seek of ${name} is ignored: this member does not have the partition`,
    )
  }

  /* ------------------------------------------------ partitions */

  #messageSourceOf(cursor: PartitionCursor): MessageSource<Key, Value> {
    let source = this.#messageSources.get(cursor)
    if (source === undefined) this.#messageSources.set(cursor, (source = this.#createMessageSource(cursor)))
    return source
  }

  #createMessageSource({ topic, partition }: PartitionCursor): MessageSource<Key, Value> {
    const { key, value } = this.#plan.serdesOf?.(topic) ?? this.#plan
    return { topic, partition, key, value }
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  #isFinished(): boolean {
    if (this.#isClosed) return true
    if (this.#plan.source !== undefined) return false
    return this.#isReady && this.#cursors.areAllFinished
  }

  #setPaused(partitions: readonly PartitionRef[] | undefined, isPaused: boolean): void {
    const refs = partitions && requirePartitionRefs(partitions)
    this.#cursors.setPaused(
      refs?.map((ref) => this.#resolvePartition(ref)),
      isPaused,
    )
    this.#onPartitionsChanged()
  }

  /** Drops obsolete records and resumes fetching. Call it once after changing several partitions, so that they share fetches. */
  #onPartitionsChanged(): void {
    if (this.#isClosed) return
    this.#queue.prune()
    if (this.#isReady) this.#fetcher.sendFetches()
    this.#delivery.wake()
  }

  /** @throws ConfigError for a partition that this reader can never have */
  #resolvePartition(ref: PartitionRef): TopicPartition {
    const topicPartition =
      typeof ref === 'number' ? { topic: this.#requireSingleTopic(), partition: ref } : ref
    const { topic, partition } = topicPartition
    const { wholeTopics, source } = this.#plan
    if (this.#cursors.get(topicPartition) !== undefined || source?.includesTopic(topic) === true)
      return topicPartition
    if (this.#isReady || wholeTopics?.names.includes(topic) !== true)
      throw new ConfigError(`this reader does not read ${partitionName(topicPartition)}`)
    // The reader has not connected yet, so accept the partition. Connecting checks that it exists.
    this.#finder.addCursor(topic, partition, wholeTopics.starts.of(topic, partition))
    return topicPartition
  }

  #requireSingleTopic(): string {
    const topics = this.#finder.topics
    const [topic] = topics
    if (topic !== undefined && topics.size === 1) return topic
    throw new ConfigError('this reader has several topics: name a partition as { topic, partition }')
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new ClosedError('reader')
  }
}
