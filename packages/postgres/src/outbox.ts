/** The application's side of an outbox: serializes a message, and inserts it in the application's own SQL transaction. */
import {
  anything,
  custom,
  int,
  type OptionTable,
  randomUuid,
  required,
  SCHEDULE_PARTITIONS,
  scheduleTopicOf,
} from '@millrace/base'
import {
  BaseCluster,
  checkClientOptions,
  CLIENT_OPTIONS,
  ConfigError,
  MessagingTracer,
  MillraceError,
  resolveOptions,
  TimeoutError,
  withinScope,
} from '@millrace/client'
import type { CallOptions, ClientOptions, RawInput, Topic, TopicName, TracingOptions } from '@millrace/client'
import { requireTopicName } from '@millrace/handlers'
import { hashPartition, Producer } from '@millrace/producer-client'
import type { ProducerRecord, RecordFor, ScheduleOptions, ScheduleResult } from '@millrace/producer-client'
import {
  CANCEL_FIELDS,
  deliveryBytesOf,
  encodeCall,
  firstDueMs,
  requireId,
  requireTarget,
  resolveTiming,
  tracedSend,
} from '@millrace/producer-client/scheduling'
import type { CallFields, ScheduledRecord } from '@millrace/producer-client/scheduling'
import { isPool, requireDatabase } from './database.ts'
import type { Sql } from './database.ts'
import { toRow } from './outbox-row.ts'
import type { OutboxRow } from './outbox-row.ts'
import { ddlOf, insertRow, PostgresTable, tableNamesOf } from './outbox-table.ts'
import type { TableNames } from './outbox-table.ts'
import { CHECKPOINT_TOPIC_PREFIX } from './relay/checkpoint-topic.ts'
import { MESSAGE_BYTES_LIMIT } from './relay/relay-options.ts'
import type { RelayOptions } from './relay/relay-options.ts'
import { Relay } from './relay/relay.ts'

/** Options of `Outbox`. */
export interface OutboxOptions extends TracingOptions {
  /**
   * Up to 40 letters, digits, `_` and `-`. The table is `NAME_outbox`. The relay's topic, group and transactional id are
   * `millrace-outbox.NAME`, so databases that share a cluster need different names.
   */
  readonly name: string
  /** The PostgreSQL schema of the tables. Default: that of the connection's `search_path`. */
  readonly schema?: string | undefined
  /** `send` rejects larger messages. Keep it at most the topics' `max.message.bytes`. Default 1,048,576. */
  readonly messageBytesMax?: number | undefined
  /** Where serdes of a `SchemaRegistry` without a `url` look up their schema ids. Nothing else in `send` needs a broker. */
  readonly cluster?: ClientOptions | undefined
}

const OUTBOX_OPTIONS = {
  name: required(
    custom(
      "up to 40 letters, digits, _ and -: new Outbox({ name: 'shop' })",
      (name) => typeof name === 'string' && /^[\w-]{1,40}$/.test(name),
    ),
  ),
  schema: anything(),
  messageBytesMax: int(1, MESSAGE_BYTES_LIMIT, 1024 * 1024),
  cluster: anything(),
  tracing: anything(),
} satisfies OptionTable<OutboxOptions>

type RawRecord = ProducerRecord<RawInput, RawInput>
type AnyTopic = string | Topic<unknown, unknown, RawInput, RawInput>
type Timing = Omit<ScheduleOptions, keyof CallOptions>

/** Stands for the header with the row's id in the estimate of a message's size. */
const ID_HEADER_ROOM = ' '.repeat(64)

/**
 * A transactional outbox. A message that is stored in a SQL transaction reaches its topic exactly once for `read_committed` readers
 * if that transaction commits, and never if it does not. A relay publishes the rows.
 */
export class Outbox {
  readonly #name: string
  readonly #tables: TableNames
  readonly #messageBytesMax: number
  /** Connects only to look up a schema id. */
  readonly #cluster: BaseCluster
  readonly #tracer: MessagingTracer | null
  #lookupCount = 0

  /** @throws ConfigError for invalid options */
  constructor(options: OutboxOptions) {
    const { messageBytesMax } = resolveOptions('Outbox', OUTBOX_OPTIONS, options)
    const { name, schema, cluster } = options
    checkClientOptions("an outbox's cluster", CLIENT_OPTIONS, cluster)
    this.#name = name
    this.#tables = tableNamesOf(name, schema)
    this.#messageBytesMax = messageBytesMax
    const connection = cluster ?? { bootstrap: [], findBrokers: rejectLookup }
    this.#cluster = new BaseCluster({ ...connection, kind: 'producer', allowAutoTopicCreation: false })
    this.#tracer = MessagingTracer.of(options, this.#cluster.options.clientId)
  }

  /** The SQL statements that create the outbox's tables, for your migration tool. They may run more than once. */
  ddl(): string {
    return ddlOf(this.#tables)
  }

  /**
   * Stores a message in the transaction that is open on `sql`. Messages with one key keep their order if each transaction locks that
   * key's own row, for example with an `UPDATE`, before it calls `send`.
   *
   * @throws SerdeError; MillraceError `MESSAGE_TOO_LARGE`; ConfigError for a pool or a missing table; the driver's errors
   */
  send<Key, Value, Named = never>(
    sql: Sql,
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
  ): Promise<void>
  async send(sql: Sql, topic: AnyTopic, record: RawRecord): Promise<void> {
    requireConnection(sql)
    await this.#encode(topic, record, (name, encoded) => insertRow(sql, this.#tables, toRow(name, encoded)))
  }

  /**
   * Like `Producer.schedule`, in the transaction that is open on `sql`. `delayMs` counts from when the relay publishes the row, so
   * `dueAt` is the earliest time.
   *
   * @throws ConfigError for an invalid time; the errors of `send`
   */
  schedule<Key, Value, Named = never>(
    sql: Sql,
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
    options: Omit<ScheduleOptions, keyof CallOptions>,
  ): Promise<ScheduleResult>
  async schedule(sql: Sql, topic: AnyTopic, record: RawRecord, options: Timing): Promise<ScheduleResult> {
    requireConnection(sql)
    const target = requireTarget(topic)
    const { env } = this.#cluster
    const nowMs = env.clock.wallMs()
    const timing = resolveTiming(options, nowMs)
    // Generated ids begin with the time, because the scheduler's state file inserts ascending keys fastest.
    const id = options.id ?? `${Math.floor(nowMs).toString(36)}-${randomUuid(env.entropy)}`
    await this.#encode(topic, record, (_, encoded) =>
      insertRow(sql, this.#tables, toCallRow(target, id, encodeCall(timing, encoded))),
    )
    return { id, dueAt: firstDueMs(timing, nowMs) }
  }

  /** Like `Producer.cancelScheduled`, in the transaction that is open on `sql`. It takes effect when the relay has published the row. */
  async cancelScheduled(sql: Sql, topic: string | { readonly name: string }, id: string): Promise<void> {
    requireConnection(sql)
    requireId(id)
    await insertRow(sql, this.#tables, toCallRow(requireTarget(topic), id, CANCEL_FIELDS))
  }

  /** The column values that `send` would insert, for an ORM's own insert into `NAME_outbox`. @throws SerdeError; MillraceError `MESSAGE_TOO_LARGE` */
  row<Key, Value, Named = never>(
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
  ): Promise<OutboxRow>
  async row(topic: AnyTopic, record: RawRecord): Promise<OutboxRow> {
    return await this.#encode(topic, record, async (name, encoded) => toRow(name, encoded))
  }

  /**
   * Starts a relay, which publishes the committed rows and deletes them. Any number of instances may run one: one relay is active, and
   * the others stand by.
   *
   * @throws ConfigError for invalid options
   */
  relay(options: RelayOptions): Relay {
    requireDatabase("the relay's option pool", (options as RelayOptions | undefined)?.pool)
    return new Relay(this.#name, new PostgresTable(options.pool, this.#tables), options)
  }

  /** Calls `use` synchronously unless a serde must wait, so that even a call that is not awaited precedes the `COMMIT`. */
  async #encode<Result>(
    topic: AnyTopic,
    record: RawRecord,
    use: (topic: string, encoded: ScheduledRecord) => Promise<Result>,
  ): Promise<Result> {
    const name = requireTopic(topic)
    if (typeof record !== 'object' || (record as unknown) === null || Array.isArray(record))
      throw new ConfigError("an outbox takes one record at a time: send(sql, 'orders', { key, value })")
    const encodeAndUse = async (traced: RawRecord): Promise<{ result: Result; topic: string }> => {
      const { record: fields, check, complete } = Producer.encode(topic, traced, this.#cluster)
      const invalid = check && (await check)
      if (invalid !== null) throw invalid
      if (complete !== undefined) await this.#lookUpSchemaIds(name, complete)
      // The cast is safe: an encoded record has serialized fields, a list of headers and a numeric timestamp.
      const encoded = { ...fields, headers: fields.headers ?? [] } as ScheduledRecord
      this.#requireFits(name, encoded)
      return { result: await use(name, encoded), topic: name }
    }
    const tracer = this.#tracer
    return (await (tracer === null ? encodeAndUse(record) : tracedSend(tracer, name, record, encodeAndUse)))
      .result
  }

  async #lookUpSchemaIds(
    topic: string,
    complete: NonNullable<ReturnType<typeof Producer.encode>['complete']>,
  ): Promise<void> {
    const cluster = this.#cluster
    let cause: Error | undefined
    const createError = (): Error =>
      new TimeoutError(
        `outbox message for topic ${topic}: ${cause?.message ?? 'the schema registry has not responded'}`,
        cause,
      )
    this.#lookupCount++
    try {
      await withinScope(cluster.env, cluster.scope(), createError, (signal) =>
        complete({ signal, onFailure: (error) => void (cause = error) }),
      )
    } finally {
      // An outbox has no `close`, so it must leave no connection that keeps the process alive.
      if (--this.#lookupCount === 0) cluster.disconnect()
    }
  }

  #requireFits(topic: string, record: ScheduledRecord): void {
    const bytes = deliveryBytesOf(ID_HEADER_ROOM, record)
    if (bytes <= this.#messageBytesMax) return
    const text = `the outbox message for topic ${topic} has about ${bytes} bytes, and messageBytesMax is ${this.#messageBytesMax}. Raise the topic's max.message.bytes first, and then that option`
    throw new MillraceError('MESSAGE_TOO_LARGE', text)
  }
}

function toCallRow(target: string, id: string, call: CallFields): OutboxRow {
  return toRow(scheduleTopicOf(target), {
    ...call,
    key: id,
    partition: hashPartition(id, SCHEDULE_PARTITIONS),
  })
}

function requireConnection(sql: Sql): void {
  if (typeof (sql as Partial<Sql> | null)?.query !== 'function')
    throw new ConfigError(
      "the first argument must be the connection of your transaction: send(sql, 'orders', { key, value })",
    )
  if (isPool(sql))
    throw new ConfigError(
      'an outbox takes no pool, because that would insert the row outside your transaction: pass the client of pool.connect() that ran BEGIN',
    )
}

function requireTopic(topic: AnyTopic): string {
  const name: unknown = typeof topic === 'string' ? topic : (topic as { name?: unknown } | undefined)?.name
  if (typeof name !== 'string' || name.startsWith(CHECKPOINT_TOPIC_PREFIX))
    throw new ConfigError(
      "an outbox message needs a topic of your own: a name such as 'orders', or one from topic()",
    )
  requireTopicName('the topic', name, 'Choose another name')
  return name
}

function rejectLookup(): never {
  throw new ConfigError(
    "this topic's serde needs the cluster's schema registry: new Outbox({ name, cluster: { bootstrap } })",
  )
}
