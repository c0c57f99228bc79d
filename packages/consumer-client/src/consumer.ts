/** The `Consumer` class. It owns the connections and options that its readers share. */
import {
  ClosedError,
  Cluster,
  ConfigError,
  MessagingTracer,
  rawTopic,
  warnOfUnknownOptions,
} from '@millrace/client'
import type { CallOptions, ClientOptions, TypedPattern } from '@millrace/client'
import {
  commitModeOf,
  CONSUMER_OPTION_NAMES,
  GROUP_OPTION_NAMES,
  GroupMember,
  GroupReader,
  LoopWork,
  newCursor,
  WaitTimeout,
  createReadPlan,
  ProcessSpans,
  READ_OPTION_NAMES,
  Reader,
  requirePosition,
  requireSubscribeOptions,
  checkUnfinishedOption,
  resolveConsumerOptions,
  resolveGroupOptions,
  SUBSCRIBE_OPTION_NAMES,
  parseSubscription,
  type ReaderPlan,
  shouldWaitForTopics,
} from '@millrace/reader'
import type {
  Assignment,
  BatchOf,
  ConsumedTopic,
  ConsumerOptions,
  GroupMemberOptions,
  KeyOf,
  MessageOf,
  OffsetReset,
  OneOrMore,
  Processable,
  ReadOptions,
  ResolvedConsumerOptions,
  ResolvedGroupOptions,
  SeveralTopics,
  SubscribeOptions,
  ValueOf,
} from '@millrace/reader'
import type {
  BatchHandler,
  DeadLettersOptions,
  Handler,
  DeadLetterHost,
  RedriveOptions,
  RedriveResult,
  Route,
  RunBatchesOptions,
  RunArguments,
  RunOptions,
  RunPlan,
} from '@millrace/handlers'
import { DeadLetters, handlesTopic, requireCompatibleRuns, Run, RunTopics } from '@millrace/handlers'
import { planRun } from '@millrace/streams'
import type { AggregateOptions, JoinedMessage, JoinedTopic, JoinOptions } from '@millrace/streams'
import type { PipelineOptions, StateHandler, Stream, TransformOptions } from '@millrace/streams'
import { Table } from './table.ts'
import type { TableOptions, TableTopic } from './table.ts'

type TypedTopics<Key, Value> = ConsumedTopic<Key, Value> | TypedPattern<Key, Value>
type AnyTopics = OneOrMore<string | RegExp | TypedTopics<unknown, unknown>>

type MemberPlan = Omit<GroupMemberOptions, 'cluster' | 'waitTimeout' | 'lane' | 'rack' | 'open'>

const STATE_RESTORE_OPTIONS = {
  offsetReset: 'earliest',
  isolationLevel: 'read_committed',
  minBytes: 1,
  prefetchBytes: 2 * 1024 * 1024,
} as const

/**
 * Reads partitions from positions that you choose, with `read` and `assign`. Or reads as a member of a group, with
 * `run` or `subscribe`, which commit the group's progress. Connects on first use.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092' })
 * for await (const { key, value } of consumer.read(flights, { from: 'beginning' })) console.log(key, value.delay)
 * ```
 */
export class Consumer {
  readonly #cluster: Cluster
  readonly #options: ResolvedConsumerOptions
  /** Weak references, because most readers are never closed. An abandoned reader's prefetched records can then be freed. */
  readonly #readers = new Set<WeakRef<Reader<unknown, unknown>>>()
  /** Aborts when the consumer is closed, which closes its tables. */
  readonly #closing = new AbortController()
  /** Members of groups, which leave when the consumer is closed. */
  readonly #members = new Map<{ close(): Promise<void> }, LoopWork>()
  readonly #runs = new Map<Run, Route>()
  /** The options for the internal producer and admin client that `run` creates. */
  readonly #clientOptions: ClientOptions
  readonly #group: ResolvedGroupOptions | null
  readonly #spans: ProcessSpans | null
  /** The values that the application passed, if any. Their defaults depend on the kind of reader, so they apply later. */
  readonly #explicitOptions: {
    readonly apiTimeoutMs: number | undefined
    readonly offsetReset: OffsetReset | undefined
  }
  readonly #deadLetterHost: DeadLetterHost
  #nextLane = 1

  /** @throws ConfigError for invalid options */
  constructor(options: ConsumerOptions) {
    this.#options = resolveConsumerOptions(options)
    this.#group = options.group === undefined ? null : resolveGroupOptions(options)
    this.#cluster = new Cluster({ ...options, kind: 'consumer', allowAutoTopicCreation: false })
    this.#clientOptions = { ...options }
    this.#explicitOptions = { apiTimeoutMs: options.apiTimeoutMs, offsetReset: options.offsetReset }
    this.#checkOptionNames('Consumer', options, [...CONSUMER_OPTION_NAMES, ...GROUP_OPTION_NAMES])
    const tracer = MessagingTracer.of(options, this.#cluster.options.clientId)
    this.#spans = tracer && new ProcessSpans(tracer, options.group)
    this.#deadLetterHost = {
      cluster: this.#cluster,
      options,
      closing: this.#closing.signal,
      read: (topic, read, own) =>
        this.#openReader(createReadPlan(topic, read, this.#createWaitTimeout(false)), own),
    }
  }

  /** Connects to the cluster now instead of at the first message. */
  connect(options: CallOptions = {}): Promise<void> {
    return this.#cluster.connect(this.#cluster.scope(options))
  }

  /**
   * Reads all or some partitions of topics. Records are ordered within a partition, but not across partitions.
   *
   * @param topics one or several: typed topics, or names for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * const reader = consumer.read(flights, { from: new Map([[0, 4711], [1, 815]]) }) // offset by partition
   * await save(JSON.stringify(reader.positions))
   * consumer.read([flights, trips], { from: JSON.parse(await load()) })
   * ```
   */
  read(topics: string | readonly string[], options: ReadOptions): Reader<Buffer | null, Buffer | null>
  read<const Topics extends SeveralTopics>(
    topics: Topics,
    options: ReadOptions,
  ): Reader<
    KeyOf<Topics[number]>,
    ValueOf<Topics[number]>,
    MessageOf<Topics[number]>,
    BatchOf<Topics[number]>
  >
  read<Key, Value>(
    topics: ConsumedTopic<Key, Value> | readonly ConsumedTopic<Key, Value>[],
    options: ReadOptions,
  ): Reader<Key, Value>
  read<Key, Value>(
    topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
    options: ReadOptions | undefined,
  ): Reader<Key, Value> {
    if (options === undefined)
      throw new ConfigError("read needs a start: read('orders', { from: 'beginning' })")
    this.#checkOptionNames('read', options, READ_OPTION_NAMES)
    const plan = createReadPlan(topics, options, this.#createWaitTimeout(options.until === undefined))
    return this.#openReader({ ...plan, shares: 'batches' })
  }

  /**
   * A topic as a table: the current value of every key, in memory, kept up to date until the table is closed.
   *
   * @example
   * ```ts
   * await using prices = consumer.table(pricesTopic)
   * await prices.caughtUp
   * console.log(prices.get('BTC'))
   * ```
   */
  table<Key, Value, KeyInput>(
    topic: TableTopic<Key, Value, KeyInput>,
    options: TableOptions = {},
  ): Table<Key, Value, KeyInput> {
    const signal = AbortSignal.any([this.#closing.signal, ...(options.signal ? [options.signal] : [])])
    this.#checkOptionNames('table', options, ['signal'])
    const open = <K, V>(stored: ConsumedTopic<K, V>, read: ReadOptions): Reader<K, V> =>
      this.#openWithoutTimeout(stored, read, { offsetReset: 'error' })
    return new Table(
      topic,
      { open, warnings: this.#cluster.warnings, clock: this.#cluster.env.clock },
      { signal },
    )
  }

  /**
   * Reads partitions of any topics, each from its own position.
   *
   * @example
   * ```ts
   * const reader = consumer.assign([{ topic: 'flights', partition: 0, from: { offset: 4711 } }])
   * ```
   */
  assign(
    assignments: readonly Assignment[],
    options: Pick<ReadOptions, 'missingTopic' | 'unfinished' | 'signal'> = {},
  ): Reader<Buffer | null, Buffer | null> {
    const { missingTopic, unfinished, signal } = options
    this.#checkOptionNames('assign', options, ['missingTopic', 'unfinished', 'signal'])
    checkUnfinishedOption(unfinished)
    const cursors = assignments.map(({ topic, partition, from, until }) => {
      requirePosition('from', from)
      if (until !== undefined) requirePosition('until', until)
      return newCursor(topic, partition, { from, until })
    })
    const { key, value } = rawTopic('')
    const isEndless = assignments.some(({ until }) => until === undefined)
    return this.#openReader({
      key,
      value,
      cursors,
      wholeTopics: null,
      shares: 'batches',
      waitsForTopics: shouldWaitForTopics(missingTopic, isEndless),
      waitTimeout: this.#createWaitTimeout(isEndless),
      unfinished,
      signal,
    })
  }

  /**
   * Reads topics as a member of the consumer's `group`, sharing the partitions with the other members. Resumes at the
   * group's committed offsets, and commits what was processed. Waits for topics that don't exist yet.
   *
   * @param topics one or several: typed topics, or names and patterns for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'billing' })
   * for await (const { key, value } of consumer.subscribe(flights)) await bill(key, value)
   * ```
   */
  subscribe(
    topics: OneOrMore<string | RegExp>,
    options?: SubscribeOptions,
  ): GroupReader<Buffer | null, Buffer | null>
  subscribe<const Topics extends SeveralTopics>(
    topics: Topics,
    options?: SubscribeOptions,
  ): GroupReader<
    KeyOf<Topics[number]>,
    ValueOf<Topics[number]>,
    MessageOf<Topics[number]>,
    BatchOf<Topics[number]>
  >
  subscribe<Key, Value>(
    topics: TypedTopics<Key, Value> | readonly TypedTopics<Key, Value>[],
    options?: SubscribeOptions,
  ): GroupReader<Key, Value>
  subscribe<Key, Value>(
    topics: OneOrMore<string | RegExp | TypedTopics<Key, Value>>,
    options: SubscribeOptions = {},
  ): GroupReader<Key, Value> {
    const group = this.#requireGroup('subscribe')
    requireSubscribeOptions(options)
    this.#checkOptionNames('subscribe', options, SUBSCRIBE_OPTION_NAMES)
    const { serdes, pattern, patternSerdesOf } = parseSubscription('subscribe', topics)
    const untyped = rawTopic('')
    const subscription = { topics: [...serdes.keys()], pattern, commit: commitModeOf(group, options) }
    const work = new LoopWork()
    const onClosed = (): void => void this.#members.delete(member)
    const plan = { group, subscription, subscribe: options, work, signal: options.signal, onClosed }
    const groupMember = this.#createGroupMember(
      plan,
      (topic) => serdes.get(topic) ?? patternSerdesOf?.(topic) ?? untyped,
    )
    const member = new GroupReader<Key, Value>(groupMember, work)
    this.#members.set(member, work)
    return member
  }

  /**
   * Calls a handler for each message, as a member of the consumer's `group`. A message is committed when its handler has
   * returned and all earlier ones of its partition are finished. A handler that throws is retried, and after that
   * `onFailure` applies.
   *
   * @param topics as for `subscribe`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using billing = consumer.run(orders, ({ value }, { signal }) => charge(value, { signal }), {
   *   concurrency: 64,
   *   order: 'key',
   *   retry: { attempts: 5, delaysMs: [60_000, 3_600_000] },
   *   onFailure: 'dead-letter',
   * })
   * await billing.done
   * ```
   */
  run(
    topics: OneOrMore<string | RegExp>,
    handler: Handler<Buffer | null, Buffer | null>,
    options?: RunOptions<Buffer | null, Buffer | null>,
  ): Run
  run<const Topics extends SeveralTopics>(
    topics: Topics,
    handler: Handler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
    options?: RunOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
  ): Run
  run<Key, Value>(
    topics: TypedTopics<Key, Value> | readonly TypedTopics<Key, Value>[],
    handler: NoInfer<Handler<Key, Value>>,
    options?: NoInfer<RunOptions<Key, Value>>,
  ): Run
  run(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#startRun('run', topics, handler, options)
  }

  /**
   * Like `run`, but the handler gets up to `batchSize` messages at a time. A batch that keeps failing is halved until
   * the bad message is isolated, so the handler sees the other messages more than once.
   *
   * @example `consumer.runBatches(clicks, (messages) => insert(messages.map(({ value }) => value)), { batchSize: 1000 })`
   */
  runBatches(
    topics: OneOrMore<string | RegExp>,
    handler: BatchHandler<Buffer | null, Buffer | null>,
    options?: RunBatchesOptions<Buffer | null, Buffer | null>,
  ): Run
  runBatches<const Topics extends SeveralTopics>(
    topics: Topics,
    handler: BatchHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
    options?: RunBatchesOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
  ): Run
  runBatches<Key, Value>(
    topics: TypedTopics<Key, Value> | readonly TypedTopics<Key, Value>[],
    handler: NoInfer<BatchHandler<Key, Value>>,
    options?: NoInfer<RunBatchesOptions<Key, Value>>,
  ): Run
  runBatches(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#startRun('runBatches', topics, handler, options)
  }

  /**
   * Like `run`, but the handler sends records to `output`, and they are stored exactly once. Transactions commit each
   * message's output together with its offset. A failed attempt's output is dropped. The handler itself may be called more
   * than once for a message, so its other effects can repeat. Reads only committed records. With `stores` or `onTimer`, each
   * key has state and timers, which commit together with the output.
   *
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using billing = consumer.transform(orders, ({ key, value }, output) => {
   *   output.send(invoices, { key, value: invoiceFor(value) })
   * })
   * await billing.done
   * ```
   */
  transform(
    topics: OneOrMore<string | RegExp>,
    handler: StateHandler<Buffer | null, Buffer | null>,
    options?: TransformOptions<Buffer | null, Buffer | null>,
  ): Run
  transform<const Topics extends SeveralTopics>(
    topics: Topics,
    handler: StateHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
    options?: TransformOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
  ): Run
  transform<Key, Value>(
    topics: TypedTopics<Key, Value> | readonly TypedTopics<Key, Value>[],
    handler: NoInfer<StateHandler<Key, Value>>,
    options?: NoInfer<TransformOptions<Key, Value>>,
  ): Run
  transform(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#startRun('transform', topics, handler, options)
  }

  /**
   * Aggregates a topic's records by key in tumbling, hopping or session windows of event time, and writes each result
   * exactly once.
   *
   * @throws ConfigError for invalid options
   * @example `consumer.aggregate(clicks, { window: { sizeMs: 60_000 }, initial: () => 0, add: (count) => count + 1, to: counts })`
   */
  aggregate<Sum, Key = Buffer | null, Value = Buffer | null>(
    topic: string | ConsumedTopic<Key, Value>,
    options: AggregateOptions<NoInfer<Key>, NoInfer<Value>, Sum>,
  ): Run {
    return this.#startRun('aggregate', topic, null, options)
  }

  /**
   * A windowed stream-stream join: pairs the records of two topics that have the same key and are close in event time,
   * and writes each result exactly once. The topics need the same number of partitions, and the same partitioner.
   *
   * @throws ConfigError for invalid options
   * @example `consumer.join(orders, payments, { withinMs: 900_000, combine: (order, payment) => ({ order, payment }), to: paid })`
   */
  join<Left extends JoinedTopic, Right extends JoinedTopic, Result, Kind extends 'inner' | 'left' = 'inner'>(
    left: Left,
    right: Right,
    options: JoinOptions<JoinedMessage<Left>, JoinedMessage<Right>, Result, Kind>,
  ): Run {
    return this.#startRun('join', [left, right], null, options)
  }

  /**
   * Runs all steps of a `stream` in the consumer's `group`, and writes their results exactly once.
   *
   * @throws ConfigError for invalid steps or options
   * @example `consumer.pipeline(stream(orders).filter(({ value }) => value.isPaid).to(paid))`
   */
  pipeline<Key, Value>(steps: Stream<Key, Value>, options: PipelineOptions = {}): Run {
    return this.#startRun('pipeline', steps, null, options)
  }

  /**
   * Runs `work` inside the span of a message or batch: spans that `work` starts become its children, and what `work` throws
   * marks it as failed. Without `tracing`, it only runs `work`.
   *
   * @example `for await (const message of reader) await consumer.traced(message, () => bill(message.value))`
   */
  async traced<Result>(message: Processable, work: () => Result): Promise<Awaited<Result>> {
    return await (this.#spans === null ? work() : this.#spans.runInSpan(message, work))
  }

  /** A group's dead-letter queue, to count, list, read and redrive. Default: `dlq.<group>` of the consumer's `group`. */
  deadLetters(options: DeadLettersOptions = {}): DeadLetters {
    return new DeadLetters(this.#deadLetterHost, options)
  }

  /** Sends the group's dead letters back for reprocessing. Short for `deadLetters({ topic }).redrive(options)`. */
  async redrive({
    topic,
    ...options
  }: RedriveOptions & Pick<DeadLettersOptions, 'topic'> = {}): Promise<RedriveResult> {
    return await this.deadLetters({ topic }).redrive(options)
  }

  /**
   * Ends all readers and runs, leaves groups, and closes the connections. If called from a rebalance callback, it starts closing
   * and returns at once.
   */
  close(): Promise<void> {
    const isInCallback =
      [...this.#members.values()].some(({ member }) => member.callback.isInsideCallback) ||
      [...this.#runs.keys()].some((run) => Run.isInCallback(run))
    const closing = this.#close()
    if (!isInCallback) return closing
    // Ignore the rejection: if a callback fails, the reader's loop throws that error.
    closing.catch(() => undefined)
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    this.#closing.abort()
    const leaving = [...this.#members].map(async ([reader, { member }]) => {
      await reader.close()
      await member.closed
    })
    await Promise.allSettled([...leaving, ...[...this.#runs.keys()].map((run) => Run.end(run))])
    await Promise.all([...this.#readers].map(async (reader) => await reader.deref()?.close()))
    this.#cluster.close()
    // Now that everything is closed, rethrow any error from the application's rebalance callbacks.
    await Promise.all(leaving)
  }

  #requireGroup(method: string): ResolvedGroupOptions {
    if (this.#group !== null) return this.#group
    throw new ConfigError(`${method} needs a group: new Consumer({ bootstrap, group: 'billing' })`)
  }

  #createGroupMember(plan: MemberPlan, serdesOf: ReaderPlan<unknown, unknown>['serdesOf']): GroupMember {
    const offsetReset =
      this.#explicitOptions.offsetReset ?? (plan.subscribe.from === 'end' ? 'latest' : 'earliest')
    const isolationLevel = plan.work.commitSink ? 'read_committed' : this.#options.isolationLevel
    const shares = plan.work instanceof LoopWork ? 'batches' : undefined
    const groupMember = new GroupMember({
      ...plan,
      cluster: this.#cluster,
      waitTimeout: this.#createWaitTimeout(true),
      lane: `group-${this.#nextLane++}`,
      rack: this.#options.rack,
      open: (readerPlan) =>
        this.#openReader({ ...readerPlan, serdesOf, shares }, { offsetReset, isolationLevel }),
    })
    for (const [member, earlier] of this.#members) {
      // Ignore the rejection: a callback's error is already logged, and ends the earlier member's loop.
      if (earlier.maybeSupersede(groupMember.driver)) member.close().catch(() => undefined)
    }
    return groupMember
  }

  #startRun(
    method: RunArguments['method'],
    topics: unknown,
    handler: unknown,
    options: RunArguments['options'],
  ): Run {
    const cluster = this.#cluster
    const { route, group } = planRun(
      { method, topics, handler, options },
      this.#requireGroup(method),
      cluster,
    )
    requireCompatibleRuns(route, [...this.#runs.values()])
    if (this.#closing.signal.aborted) throw new ClosedError('consumer')
    if (route.isTransform && this.#options.isolationLevel !== 'read_committed') {
      const text =
        "a transform reads only committed records, so it ignores isolationLevel: 'read_uncommitted'. Leave that option out, or use run"
      cluster.warnings.warn('transform:isolation', text)
    }
    const join: RunPlan['join'] = (work, read, signal) => {
      const subscription = { ...read, commit: 'processed' as const }
      return this.#createGroupMember(
        { group, subscription, subscribe: options, work, signal },
        route.serdesOf,
      )
    }
    const isOfSameKind = ({ isTransform }: Route): boolean => isTransform === route.isTransform
    const run = new Run({
      cluster,
      clientOptions: this.#clientOptions,
      group,
      route,
      findRoute: (topic) =>
        [route, ...this.#runs.values()].find((each) => isOfSameKind(each) && handlesTopic(each, topic)),
      topics: new RunTopics(cluster, this.#clientOptions, group.group, route, () => [...this.#runs.values()]),
      spans: this.#spans,
      prefetchBytes: this.#options.prefetchBytes,
      maxWaitMs: this.#options.maxWaitMs,
      hasOffsetReset: this.#explicitOptions.offsetReset !== undefined,
      read: (topic, read) => this.#openWithoutTimeout(topic, read, STATE_RESTORE_OPTIONS),
      waitTimeout: this.#createWaitTimeout(true),
      signal: options.signal,
      join,
      onClosed: () => this.#onRunClosed(run),
    })
    this.#runs.set(run, route)
    return run
  }

  /** Disconnects once no run or reader is left, so that open connections don't keep the process from exiting. */
  #onRunClosed(run: Run): void {
    this.#runs.delete(run)
    if (this.#runs.size === 0 && this.#readers.size === 0) this.#cluster.disconnect()
  }

  #createWaitTimeout(isEndless: boolean): WaitTimeout {
    return new WaitTimeout(
      this.#explicitOptions.apiTimeoutMs ?? (isEndless ? Infinity : this.#cluster.options.apiTimeoutMs),
    )
  }

  #checkOptionNames(what: string, options: object, known: readonly string[]): void {
    warnOfUnknownOptions(this.#cluster.warnings, what, options, known)
  }

  /** Opens a reader for a table or state store. These update in the background, where nobody could handle a timeout. */
  #openWithoutTimeout<Key, Value>(
    topic: string | ConsumedTopic<Key, Value>,
    read: ReadOptions,
    options: Partial<ResolvedConsumerOptions>,
  ): Reader<Key, Value> {
    return this.#openReader(
      createReadPlan(topic, { ...read, tracing: false }, new WaitTimeout(Infinity)),
      options,
    )
  }

  #openReader<Key, Value>(
    plan: ReaderPlan<Key, Value>,
    options: Partial<ResolvedConsumerOptions> = {},
  ): Reader<Key, Value> {
    if (this.#closing.signal.aborted) throw new ClosedError('consumer')
    for (const other of this.#readers) if (other.deref() === undefined) this.#readers.delete(other)
    const reader = new Reader(plan, {
      cluster: this.#cluster,
      options: { ...this.#options, ...options },
      lane: `fetch-${this.#nextLane++}`,
      spans: plan.tracing === false ? null : this.#spans,
      onClosed: () => this.#readers.delete(known),
    })
    const known = new WeakRef<Reader<unknown, unknown>>(reader)
    this.#readers.add(known)
    return reader
  }
}
