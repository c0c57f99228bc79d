/** The consumer: connections that its readers share, and the options that they have in common. */
import { isRegExp } from 'node:util/types'
import {
  ClosedError,
  Cluster,
  ConfigError,
  MessagingTracer,
  rawTopic,
  warnOfUnknownOptions,
} from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import { CONSUMER_OPTION_NAMES, READ_OPTION_NAMES } from './consumer-options.ts'
import { requireUnfinished } from './delivery/unfinished.ts'
import { requirePosition } from './position.ts'
import { resolveConsumerOptions, waitsForTopics } from './consumer-options.ts'
import type {
  Assignment,
  ConsumerOptions,
  OffsetReset,
  ReadOptions,
  ResolvedConsumerOptions,
} from './consumer-options.ts'
import type { DeadLettersOptions, RedriveOptions, RedriveResult } from './failures/dead-letter-types.ts'
import { DeadLetters } from './failures/dead-letters.ts'
import type { LetterHost } from './failures/letter-call.ts'
import { PartitionCursor } from './fetch/partition-cursor.ts'
import { commitModeOf, GROUP_OPTION_NAMES, requireSubscribeOptions } from './group/group-options.ts'
import { resolveGroupOptions, SUBSCRIBE_OPTION_NAMES } from './group/group-options.ts'
import type { ResolvedGroupOptions, SubscribeOptions } from './group/group-options.ts'
import { GroupReader } from './group/group-reader.ts'
import { MemberDriver } from './group/member-driver.ts'
import { Patience } from './patience.ts'
import { ProcessSpans } from './process-spans.ts'
import type { Processable } from './process-spans.ts'
import { Reader } from './reader.ts'
import type { ReaderPlan } from './reader.ts'
import { Table } from './table.ts'
import type { TableOptions, TableTopic } from './table.ts'
import { startsOf } from './start-offsets.ts'
import type { BatchOf, ConsumedTopic, KeyOf, MessageOf, SeveralTopics, ValueOf } from './topic-types.ts'

type OneOrMore<T> = T | readonly T[]

/**
 * Reads partitions from positions that you choose, with `read` and `assign`. Or reads as a member of a group, with
 * `subscribe`, which commits the group's progress. Connects on first use.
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
  /** Weak, because most readers are never closed. A reader's prefetched records are freed once the application drops it. */
  readonly #readers = new Set<WeakRef<Reader<unknown, unknown>>>()
  /** Aborts when the consumer is closed, which closes its tables. */
  readonly #closing = new AbortController()
  /** Members of groups, which leave when the consumer is closed. */
  readonly #members = new Map<{ close(): Promise<void> }, MemberDriver>()
  readonly #group: ResolvedGroupOptions | null
  readonly #spans: ProcessSpans | null
  /**
   * These options as the application gave them. They are kept because an omitted option behaves differently from an
   * explicit value.
   */
  readonly #given: {
    readonly apiTimeoutMs: number | undefined
    readonly offsetReset: OffsetReset | undefined
  }
  readonly #letterHost: LetterHost
  #nextLane = 1

  /** @throws ConfigError for options that cannot work */
  constructor(options: ConsumerOptions) {
    this.#options = resolveConsumerOptions(options)
    this.#group = options.group === undefined ? null : resolveGroupOptions(options)
    this.#cluster = new Cluster({ ...options, kind: 'consumer', allowAutoTopicCreation: false })
    this.#given = { apiTimeoutMs: options.apiTimeoutMs, offsetReset: options.offsetReset }
    this.#checkNames('Consumer', options, [...CONSUMER_OPTION_NAMES, ...GROUP_OPTION_NAMES])
    const tracer = MessagingTracer.of(options, this.#cluster.options.clientId)
    this.#spans = tracer && new ProcessSpans(tracer, options.group)
    this.#letterHost = {
      cluster: this.#cluster,
      options,
      closing: this.#closing.signal,
      read: (topic, read, own) => this.#open(planOfRead(topic, read, this.#patience(false)), own),
    }
  }

  /** Reaches the cluster now instead of at the first message. */
  connect(options: CallOptions = {}): Promise<void> {
    return this.#cluster.connect(this.#cluster.scope(options))
  }

  /**
   * Reads all or some partitions of topics. Records are ordered within a partition, but not across partitions.
   *
   * @param topics one or several: typed topics, or names for keys and values of `Buffer | null`
   * @throws ConfigError for options that cannot work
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
    this.#checkNames('read', options, READ_OPTION_NAMES)
    return this.#open(planOfRead(topics, options, this.#patience(options.until === undefined)))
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
    this.#checkNames('table', options, ['signal'])
    // A table waits forever for brokers. The application does not await its updates, so it could not react to a
    // timeout.
    const open = <K, V>(stored: ConsumedTopic<K, V>, readOptions: ReadOptions): Reader<K, V> =>
      this.#open(planOfRead(stored, { ...readOptions, tracing: false }, new Patience(Infinity)), {
        offsetReset: 'error',
      })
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
    this.#checkNames('assign', options, ['missingTopic', 'unfinished', 'signal'])
    requireUnfinished(unfinished)
    const cursors = assignments.map(({ topic, partition, from, until }) => {
      requirePosition('from', from)
      if (until !== undefined) requirePosition('until', until)
      return newCursor(topic, partition, { from, until })
    })
    const { key, value } = rawTopic('')
    const isEndless = assignments.some(({ until }) => until === undefined)
    return this.#open({
      key,
      value,
      cursors,
      wholeTopics: null,
      waitsForTopics: waitsForTopics(missingTopic, isEndless),
      patience: this.#patience(isEndless),
      unfinished,
      signal,
    })
  }

  /**
   * Reads topics as a member of the consumer's `group`, sharing the partitions with the other members. Resumes at the
   * group's committed offsets, and commits what was processed. Waits for topics that don't exist yet.
   *
   * @param topics one or several: typed topics, or names and patterns for keys and values of `Buffer | null`
   * @throws ConfigError for options that cannot work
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
    topics: ConsumedTopic<Key, Value> | readonly ConsumedTopic<Key, Value>[],
    options?: SubscribeOptions,
  ): GroupReader<Key, Value>
  subscribe<Key, Value>(
    topics: OneOrMore<string | RegExp | ConsumedTopic<Key, Value>>,
    options: SubscribeOptions = {},
  ): GroupReader<Key, Value> {
    const group = this.#group
    if (group === null)
      throw new ConfigError("subscribe needs a group: new Consumer({ bootstrap, group: 'billing' })")
    requireSubscribeOptions(options)
    this.#checkNames('subscribe', options, SUBSCRIBE_OPTION_NAMES)
    const { serdes, pattern } = subscriptionOf(topics)
    const { rack } = this.#options
    const patience = this.#patience(true)
    const driver = new MemberDriver({
      cluster: this.#cluster,
      group,
      subscription: {
        topics: [...serdes.keys()],
        pattern,
        rack: rack === '' ? null : rack,
        commit: commitModeOf(group, options),
      },
      subscribe: options,
      patience,
      lane: `group-${this.#nextLane++}`,
    })
    const untyped = rawTopic('') as unknown as ConsumedTopic<Key, Value>
    const plan = {
      ...untyped,
      serdesOf: (topic: string) => serdes.get(topic) ?? untyped,
      cursors: [],
      wholeTopics: null,
      waitsForTopics: true,
      patience,
      unfinished: options.unfinished,
      source: driver,
      signal: undefined,
    }
    const offsetReset = this.#given.offsetReset ?? (options.from === 'end' ? 'latest' : 'earliest')
    const reader = this.#open(plan, { offsetReset })
    for (const [member, earlier] of this.#members) {
      // Ignore the rejection: a callback's error is already logged, and ends the earlier member's loop.
      if (earlier.giveWay(driver)) member.close().catch(() => undefined)
    }
    const member = new GroupReader(reader, driver, {
      clock: this.#cluster.env.clock,
      signal: options.signal,
      onClosed: () => this.#members.delete(member),
    })
    this.#members.set(member, driver)
    return member
  }

  /**
   * Runs `work` inside the span of a message or batch: spans that `work` starts become its children, and what `work` throws
   * marks it as failed. Without `tracing`, it only runs `work`.
   *
   * @example `for await (const message of reader) await consumer.traced(message, () => bill(message.value))`
   */
  async traced<Result>(message: Processable, work: () => Result): Promise<Awaited<Result>> {
    return await (this.#spans === null ? work() : this.#spans.run(message, work))
  }

  /** A group's dead letters, to count, list, read and send back. Default: those of the consumer's `group`, in `dlq.<group>`. */
  deadLetters(options: DeadLettersOptions = {}): DeadLetters {
    return new DeadLetters(this.#letterHost, options)
  }

  /** Sends the group's dead letters back. Short for `deadLetters({ topic }).redrive(options)`. */
  async redrive({
    topic,
    ...options
  }: RedriveOptions & Pick<DeadLettersOptions, 'topic'> = {}): Promise<RedriveResult> {
    return await this.deadLetters({ topic }).redrive(options)
  }

  /**
   * Ends all readers, leaves groups, and closes the connections. Called from a group's callback, it starts the close
   * and returns at once.
   */
  close(): Promise<void> {
    const isInCallback = [...this.#members.values()].some(({ callback }) => callback.isCaller)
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
    const leaving = [...this.#members].map(async ([member, driver]) => {
      await member.close()
      await driver.closed
    })
    await Promise.allSettled(leaving)
    for (const reader of this.#readers) await reader.deref()?.close()
    this.#cluster.close()
    // Throws what a callback of the application has thrown.
    await Promise.all(leaving)
  }

  #patience(isEndless: boolean): Patience {
    return new Patience(
      this.#given.apiTimeoutMs ?? (isEndless ? Infinity : this.#cluster.options.apiTimeoutMs),
    )
  }

  #checkNames(what: string, options: object, known: readonly string[]): void {
    warnOfUnknownOptions(this.#cluster.warnings, what, options, known)
  }

  #open<Key, Value>(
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

/** Serdes by topic name, in the order of `topics`, without duplicates. @throws ConfigError if there is no topic */
function serdesByTopic<Key, Value>(
  method: string,
  topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
): ReadonlyMap<string, ConsumedTopic<Key, Value>> {
  const given = (Array.isArray(topics) ? topics : [topics]) as readonly (string | ConsumedTopic<Key, Value>)[]
  if (given.length === 0) throw new ConfigError(`${method} needs a topic`)
  const typed = given.map((topic) =>
    typeof topic === 'string' ? (rawTopic(topic) as unknown as ConsumedTopic<Key, Value>) : topic,
  )
  if (typed.some((topic) => typeof topic?.name !== 'string'))
    throw new ConfigError(
      `${method} takes topics by name, such as 'orders' or ['orders', 'bills'], or as topic() declares them`,
    )
  return new Map(typed.map((topic) => [topic.name, topic]))
}

/** Splits a subscription into the named topics and a predicate for the topics that match its patterns. */
function subscriptionOf<Key, Value>(
  topics: OneOrMore<string | RegExp | ConsumedTopic<Key, Value>>,
): {
  readonly serdes: ReadonlyMap<string, ConsumedTopic<Key, Value>>
  readonly pattern: ((topic: string) => boolean) | null
} {
  const given = [topics].flat() as (string | RegExp | ConsumedTopic<Key, Value>)[]
  const patterns = given.filter((topic) => isRegExp(topic))
  const named = given.filter((topic): topic is string | ConsumedTopic<Key, Value> => !isRegExp(topic))
  if (patterns.length === 0) return { serdes: serdesByTopic('subscribe', named), pattern: null }
  return {
    serdes: named.length === 0 ? new Map() : serdesByTopic('subscribe', named),
    // Unlike `test`, `search` keeps no state in a pattern with the flag g.
    pattern: (topic) => patterns.some((pattern) => topic.search(pattern) >= 0),
  }
}

function newCursor(
  topic: string,
  partition: number,
  { from, until }: Pick<Assignment, 'from' | 'until'>,
): PartitionCursor {
  if (Number.isInteger(partition) && partition >= 0) return new PartitionCursor(topic, partition, from, until)
  throw new ConfigError(`the partition must be 0 or greater, not ${String(partition)}`)
}

/** @throws ConfigError for options that cannot work */
function planOfRead<Key, Value>(
  topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
  { from, until, partitions, missingTopic, unfinished, signal, tracing }: ReadOptions,
  patience: Patience,
): ReaderPlan<Key, Value> {
  requireUnfinished(unfinished)
  const serdes = serdesByTopic('read', topics)
  const names = [...serdes.keys()]
  if (until !== undefined) requirePosition('until', until)
  const starts = startsOf(from, names)
  if (partitions !== undefined && names.length > 1)
    throw new ConfigError('the option partitions needs a single topic: use assign for partitions of several')
  const places = partitions?.map((partition) => ({ topic: names[0]!, partition })) ?? starts.named
  return {
    ...serdes.get(names[0]!)!,
    serdesOf: (topic) => serdes.get(topic)!,
    cursors: places.map(({ topic, partition }) =>
      newCursor(topic, partition, { from: starts.of(topic, partition), until }),
    ),
    wholeTopics: partitions === undefined ? { names, starts, until } : null,
    waitsForTopics: waitsForTopics(missingTopic, until === undefined),
    patience,
    unfinished,
    signal,
    tracing,
  }
}
