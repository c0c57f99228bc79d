/** The `Consumer` class: the public methods, with their types and docs. */
import { ClosedError, ConfigError, rawTopic } from '@millrace/client'
import type { CallOptions, TypedPattern } from '@millrace/client'
import {
  commitModeOf,
  defineForeignMethods,
  FEED_HOST,
  GroupReader,
  LoopWork,
  newCursor,
  createReadPlan,
  READ_OPTION_NAMES,
  Reader,
  requirePosition,
  requireSubscribeOptions,
  checkUnfinishedOption,
  SUBSCRIBE_OPTION_NAMES,
  parseSubscription,
  shouldWaitForTopics,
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
  ReadOptions,
  SeveralTopics,
  SubscribeOptions,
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
import { Table } from './table.ts'
import type { TableOptions, TableTopic } from './table.ts'

type TypedTopics<Key, Value> = ConsumedTopic<Key, Value> | TypedPattern<Key, Value>
type AnyTopics = OneOrMore<string | RegExp | TypedTopics<unknown, unknown>>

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
  readonly #core: ConsumerCore

  static {
    defineForeignMethods(
      this.prototype,
      'a Consumer',
      "use consumer.run('orders', handler), whose done rejects if it fails",
      {
        'pause resume': 'call it on what run, work or subscribe returns',
        'seek commit commitOffsets': 'the reader that subscribe returns has seek and commit',
        'consume process': "use consumer.run('orders', handler), or consumer.work for jobs",
        events: 'use onClientEvent',
        describeGroup: 'use admin.describeGroups',
      },
    )
  }

  /** @throws ConfigError for invalid options */
  constructor(options: ConsumerOptions) {
    this.#core = new ConsumerCore(options)
    this.#core.cluster.requestGuard?.guardMethods(this, Consumer)
  }

  /** @internal For `@millrace/feed`. @unpublished */
  [FEED_HOST](): FeedHost {
    return createFeedHost(this.#core)
  }

  /** Connects to the cluster now instead of at the first message. */
  connect(options: CallOptions = {}): Promise<void> {
    return this.#core.cluster.connect(this.#core.cluster.scope(options))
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
    this.#core.checkOptionNames('read', options, READ_OPTION_NAMES)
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
    const signal = AbortSignal.any([this.#core.closing.signal, ...(options.signal ? [options.signal] : [])])
    this.#core.checkOptionNames('table', options, ['signal'])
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
    this.#core.checkOptionNames('assign', options, ['missingTopic', 'unfinished', 'signal'])
    checkUnfinishedOption(unfinished)
    const cursors = assignments.map(({ topic, partition, from, until }) => {
      requirePosition('from', from)
      if (until !== undefined) requirePosition('until', until)
      return newCursor(topic, partition, { from, until })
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
    const group = this.#core.requireGroup('subscribe')
    requireSubscribeOptions(options)
    this.#core.checkOptionNames('subscribe', options, SUBSCRIBE_OPTION_NAMES)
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
    return this.#core.startRun('run', topics, handler, options)
  }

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
  work(
    topics: OneOrMore<string>,
    handler: JobHandler<Buffer | null, Buffer | null>,
    options?: WorkOptions,
  ): Run
  work<const Topics extends SeveralTopics>(
    topics: Topics,
    handler: JobHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>,
    options?: WorkOptions,
  ): Run
  work<Key, Value>(
    topics: ConsumedTopic<Key, Value> | readonly ConsumedTopic<Key, Value>[],
    handler: NoInfer<JobHandler<Key, Value>>,
    options?: WorkOptions,
  ): Run
  work(topics: AnyTopics, handler: unknown, options: object = {}): Run {
    return this.#core.startRun('work', topics, handler, options)
  }

  /**
   * Like `run`, but the handler gets up to `batchSize` messages at a time. A batch that keeps failing is halved until
   * the bad message is isolated, so the handler sees the other messages more than once.
   *
   * @example consumer.runBatches(clicks, (messages) => insert(messages.map(({ value }) => value)), { batchSize: 1000 })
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
    return this.#core.startRun('runBatches', topics, handler, options)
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
