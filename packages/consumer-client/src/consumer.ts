/** The `Consumer` class: the public methods, with their types and docs. */
import {
  CALL_OPTIONS,
  checkOptions,
  ClosedError,
  ConfigError,
  rawTopic,
  rejectListener,
} from '@millrace/client'
import type { CallOptions, SkipOverloadIf, TopicName, TopicPattern, TypedPattern } from '@millrace/client'
import {
  ASSIGN_OPTIONS,
  ASSIGNMENT_OPTIONS,
  commitModeOf,
  createReadPlan,
  FEED_HOST,
  GroupReader,
  LoopWork,
  newCursor,
  OTHER_CONSUMER_NAMES,
  parsePosition,
  parseSubscription,
  parseUntil,
  READ_OPTIONS,
  Reader,
  shouldWaitForTopics,
  SUBSCRIBE_OPTIONS,
} from '@millrace/reader'
import type {
  Assignment,
  BatchOf,
  ConsumedTopic,
  ConsumerOptions,
  FeedHost,
  KeyOf,
  MessageOf,
  OneOrMore,
  Processable,
  ReadBatch,
  ReadKey,
  ReadMessage,
  ReadOptions,
  ReadValue,
  SeveralTopics,
  SubscribeOptions,
  TopicList,
  ValueOf,
} from '@millrace/reader'
import type {
  BatchHandler,
  DeadLettersOptions,
  Handler,
  JobHandler,
  RedriveOptions,
  RedriveResult,
  RunBatchesOptions,
  Run,
  RunOptions,
  WorkOptions,
} from '@millrace/handlers'
import { DeadLetters } from '@millrace/handlers'
import type { AggregateOptions, JoinedMessage, JoinedTopic, JoinOptions } from '@millrace/streams'
import type { PipelineOptions, StateHandler, Stream, TransformOptions } from '@millrace/streams'
import { requireTarget, ScheduledMessages } from '@millrace/streams'
import { ConsumerCore } from './consumer-core.ts'
import { createFeedHost } from './feed-host.ts'
import { Jobs, type JobsOptions } from './jobs.ts'
import type { RunSchedulerOptions } from './schedulers.ts'
import { Table, TABLE_OPTIONS } from './table.ts'
import type { TableOptions, TableTopic } from './table.ts'

type TypedTopics<Key, Value> = ConsumedTopic<Key, Value> | TypedPattern<Key, Value>
/** The topics of `read` and `work`: names, typed topics of one type, or several of different types. */
type NamedTopics<Key, Value, Topics, Named> =
  | (Topics & SeveralTopics)
  | OneOrMore<TopicName<Named>>
  | OneOrMore<ConsumedTopic<Key, Value>>
/** The topics of the calls that also take patterns. */
type SubscribedTopics<Key, Value, Topics, Named> =
  | (Topics & SeveralTopics)
  | OneOrMore<TopicName<Named> | TopicPattern<Named>>
  | OneOrMore<TypedTopics<Key, Value>>
type AnyTopics = OneOrMore<string | RegExp | TypedTopics<unknown, unknown>>

const OTHER_NAMES = { otherNames: OTHER_CONSUMER_NAMES }

/** An item of `assign` may be a copy of a result of `Admin`, and then has these fields. */
const ADMIN_FIELDS = {
  ...OTHER_NAMES,
  ignored:
    'offset leaderEpoch timestamp topicId metadata share skipped leader replicas isr offlineReplicas eligibleLeaderReplicas lastKnownElr'.split(
      ' ',
    ),
}

/**
 * Reads partitions from positions that you choose, with `read` and `assign`. Or reads as a member of a group, with
 * `run` or `subscribe`, which commit the group's progress. Connects on first use.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092' })
 * for await (const { key, value } of consumer.read(flights, { from: 'earliest' })) console.log(key, value.delay)
 * ```
 */
export class Consumer {
  readonly #core: ConsumerCore

  /** @throws ConfigError for invalid options */
  constructor(options: ConsumerOptions) {
    this.#core = new ConsumerCore(options)
    this.#core.cluster.requestGuard?.guardMethods(this, Consumer)
  }

  /** @internal @unpublished */
  on(): never {
    return rejectListener('a Consumer', "use consumer.run('orders', handler), whose done rejects if it fails")
  }

  /** @internal For `@millrace/feed`. @unpublished */
  [FEED_HOST](): FeedHost {
    return createFeedHost(this.#core)
  }

  /** Connects to the cluster now instead of at the first message. */
  async connect(options: CallOptions = {}): Promise<void> {
    checkOptions('connect', CALL_OPTIONS, options)
    await this.#core.cluster.connect(this.#core.cluster.scope(options))
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  read<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    options: ReadOptions,
    ...skip: SkipOverloadIf<Topics, never>
  ): Reader<
    KeyOf<Topics[number]>,
    ValueOf<Topics[number]>,
    MessageOf<Topics[number]>,
    BatchOf<Topics[number]>
  >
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
  read<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: NamedTopics<Key, Value, Topics, Named>,
    options: ReadOptions,
  ): Reader<
    ReadKey<Topics, Named, Key>,
    ReadValue<Topics, Named, Value>,
    ReadMessage<Topics, Named, Key, Value>,
    ReadBatch<Topics, Named, Key, Value>
  >
  read<Key, Value>(
    topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
    options: ReadOptions | undefined,
  ): Reader<Key, Value> {
    if (options === undefined)
      throw new ConfigError("read needs a start: read('orders', { from: 'earliest' })")
    checkOptions('read', READ_OPTIONS, options, OTHER_NAMES)
    const plan = createReadPlan(topics, options, this.#core.createWaitTimeout(options.until === undefined))
    return this.#core.openReader({ ...plan, shares: 'batches' })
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
    if (typeof topic !== 'object')
      throw new ConfigError(
        "table takes a typed topic: table(topic('prices', { key: string(), value: json() }))",
      )
    checkOptions('table', TABLE_OPTIONS, options)
    const signal = AbortSignal.any([this.#core.closing.signal, ...(options.signal ? [options.signal] : [])])
    const open = <K, V>(stored: ConsumedTopic<K, V>, read: ReadOptions): Reader<K, V> =>
      this.#core.openWithoutTimeout(stored, read, { offsetReset: 'error' })
    return new Table(
      topic,
      { open, warnings: this.#core.cluster.warnings, clock: this.#core.cluster.env.clock },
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
    checkOptions('assign', ASSIGN_OPTIONS, options, OTHER_NAMES)
    const cursors = assignments.map((assignment) => {
      const isCopy = 'leaderEpoch' in assignment || 'offset' in assignment
      checkOptions('an item of assign', ASSIGNMENT_OPTIONS, assignment, isCopy ? ADMIN_FIELDS : OTHER_NAMES)
      const { topic, partition, from, until } = assignment
      return newCursor(topic, partition, {
        from: parsePosition('from', from),
        until: parseUntil(until),
      })
    })
    const { key, value } = rawTopic('')
    const isEndless = assignments.some(({ until }) => until === undefined)
    return this.#core.openReader({
      key,
      value,
      cursors,
      wholeTopics: null,
      shares: 'batches',
      waitsForTopics: shouldWaitForTopics(missingTopic, isEndless),
      waitTimeout: this.#core.createWaitTimeout(isEndless),
      unfinished,
      signal,
    })
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  subscribe<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    options?: SubscribeOptions,
    ...skip: SkipOverloadIf<Topics, never>
  ): GroupReader<
    KeyOf<Topics[number]>,
    ValueOf<Topics[number]>,
    MessageOf<Topics[number]>,
    BatchOf<Topics[number]>
  >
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
  subscribe<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: SubscribedTopics<Key, Value, Topics, Named>,
    options?: SubscribeOptions,
  ): GroupReader<
    ReadKey<Topics, Named, Key>,
    ReadValue<Topics, Named, Value>,
    ReadMessage<Topics, Named, Key, Value>,
    ReadBatch<Topics, Named, Key, Value>
  >
  subscribe<Key, Value>(
    topics: OneOrMore<string | RegExp | TypedTopics<Key, Value>>,
    options: SubscribeOptions = {},
  ): GroupReader<Key, Value> {
    const group = this.#core.requireGroup('subscribe')
    if (typeof options === 'function')
      throw new ConfigError(
        "a handler is the second argument of run: consumer.run('orders', handler, options)",
      )
    checkOptions('subscribe', SUBSCRIBE_OPTIONS, options, OTHER_NAMES)
    const { serdes, pattern, patternSerdesOf } = parseSubscription('subscribe', topics)
    const untyped = rawTopic('')
    const subscription = { topics: [...serdes.keys()], pattern, commit: commitModeOf(group, options) }
    const work = new LoopWork()
    const onClosed = (): void => void this.#core.members.delete(member)
    const includesTopic = (topic: string): boolean => groupMember.driver.includesTopic(topic)
    const observer = this.#core.createWatch({
      group: group.group,
      method: 'subscribe',
      route: null,
      includesTopic,
    })
    const plan = { group, subscription, subscribe: options, work, signal: options.signal, onClosed, observer }
    const groupMember = this.#core.createGroupMember(
      plan,
      (topic) => serdes.get(topic) ?? patternSerdesOf?.(topic) ?? untyped,
    )
    const member = new GroupReader<Key, Value>(groupMember, work)
    this.#core.members.set(member, work)
    return member
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  run<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    handler: NoInfer<Handler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>,
    options?: NoInfer<RunOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>,
    ...skip: SkipOverloadIf<Topics, never>
  ): Run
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
  run<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: SubscribedTopics<Key, Value, Topics, Named>,
    handler: Handler<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
    options?: RunOptions<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
  ): Run
  run(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#core.startRun('run', topics, handler, options)
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  work<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    handler: NoInfer<JobHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>,
    options?: WorkOptions,
    ...skip: SkipOverloadIf<Topics, never>
  ): Run
  /**
   * Calls a handler for each message of a job queue. The consumer's `group` is a share group (KIP-932): any number of workers take
   * messages from any partition, in no order, and acknowledge each one on its own. A job that keeps failing becomes a dead letter.
   * Needs Millrace, or Apache Kafka 4.2 or newer.
   *
   * @param topics one or several: typed topics, or names for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using mailer = consumer.work(emails, ({ value }, { signal }) => send(value, { signal }), { concurrency: 20 })
   * await mailer.done
   * ```
   */
  work<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: NamedTopics<Key, Value, Topics, Named>,
    handler: JobHandler<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
    options?: WorkOptions,
  ): Run
  work(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#core.startRun('work', topics, handler, options)
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  runBatches<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    handler: NoInfer<BatchHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>,
    options?: NoInfer<
      RunBatchesOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>
    >,
    ...skip: SkipOverloadIf<Topics, never>
  ): Run
  /**
   * Like `run`, but the handler gets up to `batchSize` messages at a time. A batch that keeps failing is halved until
   * the bad message is isolated, so the handler sees the other messages more than once.
   *
   * @example consumer.runBatches(clicks, (messages) => insert(messages.map(({ value }) => value)), { batchSize: 1000 })
   */
  runBatches<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: SubscribedTopics<Key, Value, Topics, Named>,
    handler: BatchHandler<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
    options?: RunBatchesOptions<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
  ): Run
  runBatches(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#core.startRun('runBatches', topics, handler, options)
  }

  /** Only for a call that gives the tuple of its topics as a type argument. */
  transform<Topics extends SeveralTopics = never>(
    topics: NoInfer<Topics>,
    handler: NoInfer<StateHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>,
    options?: NoInfer<
      TransformOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>
    >,
    ...skip: SkipOverloadIf<Topics, never>
  ): Run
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
  transform<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(
    topics: SubscribedTopics<Key, Value, Topics, Named>,
    handler: StateHandler<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
    options?: TransformOptions<
      ReadKey<Topics, Named, Key>,
      ReadValue<Topics, Named, Value>,
      ReadMessage<Topics, Named, Key, Value>
    >,
  ): Run
  transform(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#core.startRun('transform', topics, handler, options)
  }

  /**
   * Aggregates a topic's records by key in tumbling, hopping or session windows of event time, and writes each result
   * exactly once.
   *
   * @throws ConfigError for invalid options
   * @example consumer.aggregate(clicks, { window: { sizeMs: 60_000 }, initial: () => 0, add: (count) => count + 1, to: counts })
   */
  aggregate<Sum, Key = Buffer | null, Value = Buffer | null>(
    topic: string | ConsumedTopic<Key, Value>,
    options: AggregateOptions<NoInfer<Key>, NoInfer<Value>, Sum>,
  ): Run {
    return this.#core.startRun('aggregate', topic, null, options)
  }

  /**
   * A windowed stream-stream join: pairs the records of two topics that have the same key and are close in event time,
   * and writes each result exactly once. The topics need the same number of partitions, and the same partitioner.
   *
   * @throws ConfigError for invalid options
   * @example consumer.join(orders, payments, { withinMs: 900_000, combine: (order, payment) => ({ order, payment }), to: paid })
   */
  join<Left extends JoinedTopic, Right extends JoinedTopic, Result, Kind extends 'inner' | 'left' = 'inner'>(
    left: Left,
    right: Right,
    options: JoinOptions<JoinedMessage<Left>, JoinedMessage<Right>, Result, Kind>,
  ): Run {
    return this.#core.startRun('join', [left, right], null, options)
  }

  /**
   * Runs all steps of a `stream` in the consumer's `group`, and writes their results exactly once. If the stream branches, pass
   * the end of each branch in a list.
   *
   * @throws ConfigError for invalid steps or options
   * @example consumer.pipeline(stream(orders).filter(({ value }) => value.isPaid).to(paid))
   */
  pipeline<Key, Value>(
    // oxlint-disable-next-line typescript/no-explicit-any -- a stream both takes and returns its types, so `unknown` would match none
    steps: Stream<Key, Value> | readonly Stream<any, any>[],
    options: PipelineOptions = {},
  ): Run {
    return this.#core.startRun('pipeline', steps, null, options)
  }

  /**
   * Sends a topic's scheduled messages when they are due. Runs on that topic do so by themselves, so you need this only for a topic
   * that is read by loops or by other clients. It needs no `group`, and any number of processes may call it.
   *
   * @throws ConfigError for invalid options
   * @example await consumer.runScheduler('reminders').done
   */
  runScheduler(topic: string | { readonly name: string }, options: RunSchedulerOptions = {}): Run {
    if (this.#core.closing.signal.aborted) throw new ClosedError('consumer')
    return this.#core.schedulers.run(requireTarget(topic), options)
  }

  /** A topic's scheduled messages, to count, list, cancel and send early. */
  scheduled(topic: string | { readonly name: string }): ScheduledMessages {
    return new ScheduledMessages(this.#core.deadLetterHost, topic)
  }

  /**
   * The jobs of a queue, to count, list and pause. It needs no worker.
   *
   * @throws ConfigError if neither the options nor the consumer name a group
   * @example const { waiting, active } = await consumer.jobs(emails, { group: 'mailer' }).counts()
   */
  jobs<Key = Buffer | null, Value = Buffer | null>(
    topic: string | ConsumedTopic<Key, Value>,
    options: JobsOptions = {},
  ): Jobs<Key, Value> {
    return new Jobs(this.#core.deadLetterHost, topic, options)
  }

  /**
   * Runs `work` inside the span of a message or batch: spans that `work` starts become its children, and what `work` throws
   * marks it as failed. Without `tracing`, it only runs `work`.
   *
   * @example for await (const message of reader) await consumer.traced(message, () => bill(message.value))
   */
  async traced<Result>(message: Processable, work: () => Result): Promise<Awaited<Result>> {
    return await (this.#core.spans === null ? work() : this.#core.spans.runInSpan(message, work))
  }

  /** A group's dead-letter queue, to count, list, read and redrive. Default: `dlq.<group>` of the consumer's `group`. */
  deadLetters(options: DeadLettersOptions = {}): DeadLetters {
    return new DeadLetters(this.#core.deadLetterHost, options)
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
    return this.#core.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
