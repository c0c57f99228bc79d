/** A topic as a table: the current value of every key, in memory, kept up to date. */
import { abortSignal, type OptionTable } from '@millrace/base'
import type { Clock } from '@millrace/base'
import { MillraceError, registeredSerde, registrationOf, SerdeError } from '@millrace/client'
import type { Cluster, Serde, Topic } from '@millrace/client'
import { comparableKeyOf, OffsetOutOfRangeError, Reader, toComparableKey } from '@millrace/reader'
import type { Message, ReaderReset, ReaderStatus, ReaderWait, ReadOptions } from '@millrace/reader'
import { TableChanges } from './table-changes.ts'
import type { TableChange } from './table-changes.ts'

/** A topic for a table. The key's input type is needed for lookups; the value's is not. */
export type TableTopic<Key, Value, KeyInput> = Topic<Key, Value, KeyInput, never>

/** Options of `consumer.table`. */
export interface TableOptions {
  /** Aborting ends the table's updates, as `close` does. The table keeps its current contents. */
  readonly signal?: AbortSignal | undefined
}

export const TABLE_OPTIONS = { signal: abortSignal() } satisfies OptionTable<TableOptions>

interface Entry<Key, Value> {
  readonly key: Key
  readonly value: Value
}

/** A topic's current contents, by the stored bytes of each key. A key is in at most one of the maps. */
class TableContents<Key, Value> {
  readonly entries = new Map<string, Entry<Key, Value>>()
  /** Errors of the keys with an undecodable last record. */
  readonly errors = new Map<string, SerdeError>()
}

export interface TableContext {
  readonly open: <Key, Value>(
    topic: Topic<Key, Value, never, never>,
    options: ReadOptions,
  ) => Reader<Key, Value>
  readonly warnings: Cluster['warnings']
  readonly clock: Clock
}

/**
 * Made for compacted topics, but works for all: a key's last record is its value, and a null value deletes the key.
 * During an outage the table keeps serving its last values. If its topic is recreated, it empties. After a permanent
 * error, such as a missing permission, updates stop and every lookup throws that error.
 *
 * @example
 * ```ts
 * await using prices = consumer.table(pricesTopic)
 * await prices.caughtUp
 * console.log(prices.get('BTC'), prices.size)
 * for await (const { key, value } of prices.changes()) console.log(key, value ?? 'deleted')
 * ```
 */
export class Table<Key, Value, KeyInput = Key> implements Iterable<[Key, Value]>, AsyncDisposable {
  /** Resolves once the table holds everything that the topic had at the start; rejects if the topic can't be read. */
  readonly caughtUp: Promise<void>
  readonly #topic: TableTopic<Key, Value, KeyInput>
  readonly #context: TableContext
  readonly #changes = new TableChanges<Key, Value>()
  readonly #closing = new AbortController()
  readonly #running: Promise<void>
  #contents = new TableContents<Key, Value>()
  #reader: Reader<unknown, unknown> | null = null
  #lastReset: ReaderReset | null = null
  #failure: Error | null = null
  #failureStatus: ReaderWait | null = null

  /** @internal Use `Consumer.table`. @unpublished */
  constructor(topic: TableTopic<Key, Value, KeyInput>, context: TableContext, { signal }: TableOptions) {
    this.#context = context
    this.#topic = topic
    const filled = Promise.withResolvers<void>()
    this.caughtUp = filled.promise
    // Avoid an unhandled rejection if nobody awaits `caughtUp`. Lookups and `changes` throw the same error.
    filled.promise.catch(() => undefined)
    const ended =
      signal === undefined ? this.#closing.signal : AbortSignal.any([signal, this.#closing.signal])
    this.#running = this.#run(ended, filled.resolve).catch((error: unknown) => {
      const reason = ended.aborted ? null : (error as Error)
      if (reason !== null) this.#onFailed(reason)
      filled.reject(reason ?? new MillraceError('CLOSED', 'the table was closed before it had caught up'))
      this.#changes.end(reason)
    })
  }

  /** Number of keys that have a value. */
  get size(): number {
    return this.#currentEntries.size
  }

  /** Errors of the keys with an undecodable last record. Iteration and `size` leave these keys out. */
  get errors(): readonly SerdeError[] {
    return [...this.#contents.errors.values()]
  }

  /** @throws SerdeError as `get` does */
  has(key: KeyInput): boolean {
    return this.#entryOf(key) !== undefined
  }

  /** The key's current value; undefined if it has none. @throws SerdeError while the key's last record can't be decoded */
  get(key: KeyInput): Value | undefined {
    return this.#entryOf(key)?.value
  }

  /** The state of the table's updates, for a health check. Sends no request. */
  status(): ReaderStatus {
    const status = this.#reader?.status() ?? { lastAnswerAt: null, lag: null, waiting: [] }
    return {
      ...status,
      waiting: this.#failureStatus === null ? status.waiting : [this.#failureStatus],
      lastReset: this.#lastReset,
    }
  }

  /** The keys that have a value. */
  *keys(): IterableIterator<Key> {
    for (const { key } of this.#currentEntries.values()) yield key
  }

  /** The current value of each key. */
  *values(): IterableIterator<Value> {
    for (const { value } of this.#currentEntries.values()) yield value
  }

  *[Symbol.iterator](): IterableIterator<[Key, Value]> {
    for (const { key, value } of this.#currentEntries.values()) yield [key, value]
  }

  /**
   * Iterates over changes from now on. A slow loop gets only the latest value of each key that changed meanwhile. Ends
   * when the table is closed, and throws if the topic can no longer be read.
   */
  changes(): AsyncIterableIterator<TableChange<Key, Value>> {
    return this.#changes.subscribe()
  }

  /** Stops updating the table. Its contents can still be read. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#running
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @throws the error that stopped the table's updates, rather than return stale values */
  get #currentEntries(): ReadonlyMap<string, Entry<Key, Value>> {
    if (this.#failure !== null) throw this.#failure
    return this.#contents.entries
  }

  #entryOf(key: KeyInput): Entry<Key, Value> | undefined {
    const bytes = toComparableKey(key, this.#topic.key)
    const entry = this.#currentEntries.get(bytes)
    const error = entry === undefined ? this.#contents.errors.get(bytes) : undefined
    if (error !== undefined) throw error
    return entry
  }

  async #run(signal: AbortSignal, onCaughtUp: () => void): Promise<void> {
    for (let filling = this.#contents; ; filling = new TableContents()) {
      try {
        return await this.#consumeTopic(filling, signal, onCaughtUp)
      } catch (error) {
        if (signal.aborted) throw error
        this.#onPositionLost(error)
      }
    }
  }

  /** @param filling receives the records. On a reload it is a new object, which replaces `#contents` once caught up */
  async #consumeTopic(
    filling: TableContents<Key, Value>,
    signal: AbortSignal,
    onCaughtUp: () => void,
  ): Promise<void> {
    const options = { from: 'earliest', until: 'end', missingTopic: 'wait', signal } as const
    await using reader = this.#context.open(withTableSerdes(this.#topic), options)
    this.#reader = reader
    for await (const message of reader) this.#applyRecord(message, filling)
    signal.throwIfAborted()
    if (filling !== this.#contents) this.#replaceContents(filling)
    const [error] = filling.errors.values()
    if (error !== undefined) this.#warnOfDecodeError(error)
    onCaughtUp()
    Reader.readOn(reader)
    for await (const message of reader) {
      const failure = this.#applyRecord(message, filling)
      if (failure !== null) this.#warnOfDecodeError(failure)
    }
    this.#changes.end(null)
  }

  /** Prepares a reload if the topic was recreated or the offset is out of range. Rethrows any other error. */
  #onPositionLost(error: unknown): void {
    const isNewTopic = error instanceof MillraceError && error.code === 'INCONSISTENT_TOPIC_ID'
    if (!isNewTopic && !(error instanceof OffsetOutOfRangeError)) throw error
    const { warnings, clock } = this.#context
    const topic = this.#topic.name
    const { partition, offset } =
      error instanceof OffsetOutOfRangeError ? error : { partition: 0, offset: -1 }
    this.#lastReset = { at: clock.wallMs(), topic, partition, offset, to: 'earliest' }
    const reason = isNewTopic
      ? 'was deleted and created again'
      : `has lost offset ${offset} of partition ${partition}`
    warnings.clear(`table-reset:${topic}`)
    warnings.warn(
      `table-reset:${topic}`,
      `topic ${topic} ${reason}: its table is read again`,
      this.#lastReset,
    )
    if (isNewTopic) this.#replaceContents(new TableContents())
  }

  #onFailed(error: Error): void {
    const topic = this.#topic.name
    const message = `the table of ${topic} gets no more updates: ${error.message}`
    this.#failure = error
    this.#failureStatus = { for: 'topic', topic, since: this.#context.clock.wallMs(), message }
    this.#context.warnings.warn(`table-ended:${topic}`, message, { topic, error })
  }

  #replaceContents(next: TableContents<Key, Value>): void {
    const before = this.#contents
    this.#contents = next
    for (const [bytes, { key }] of before.entries)
      if (!next.entries.has(bytes)) this.#changes.add(bytes, { key, value: undefined })
    for (const [bytes, entry] of next.entries) this.#changes.add(bytes, entry)
  }

  /** Applies a record to `contents`. @returns the error if the record can't be decoded, else null */
  #applyRecord(
    message: Message<Key | null, Value | null>,
    contents: TableContents<Key, Value>,
  ): SerdeError | null {
    const { topic, partition, offset } = message
    const stored = message.raw.key
    if (stored === null) {
      // Even a compacted topic can have a record without a key, because compaction keeps a log's last record.
      const text = `${topic}-${partition} has a record without a key at offset ${offset}: its table leaves such records out`
      this.#context.warnings.warn(`table-key:${topic}`, text, { topic, partition, offset })
      return null
    }
    const bytes = comparableKeyOf(message, stored, this.#topic.key)
    const changes = contents === this.#contents ? this.#changes : null
    let decoded: { readonly key: Key } | null = null
    try {
      const { key } = (decoded = { key: message.key as Key })
      const { value } = message
      contents.errors.delete(bytes)
      if (value === null) contents.entries.delete(bytes)
      else contents.entries.set(bytes, { key, value })
      changes?.add(bytes, { key, value: value ?? undefined })
      return null
    } catch (error) {
      if (!(error instanceof SerdeError)) throw error
      contents.entries.delete(bytes)
      // If the record is a tombstone, it was the key that could not be decoded. The tombstone still deletes that key, so clear
      // its error.
      if (message.raw.value === null) contents.errors.delete(bytes)
      else contents.errors.set(bytes, error)
      if (decoded !== null) changes?.add(bytes, { key: decoded.key, value: undefined, error })
      return contents.errors.get(bytes) ?? null
    }
  }

  #warnOfDecodeError(error: SerdeError): void {
    const topic = this.#topic.name
    const message = `the table of ${topic} leaves a key out until a later record replaces it: ${error.message}`
    this.#context.warnings.warn(`table-value:${topic}`, message, { topic, error })
  }
}

/** Wraps the topic's serdes so that they decode null as null, and copy all other bytes before decoding. */
function withTableSerdes<Key, Value, KeyInput>({ name, key, value }: TableTopic<Key, Value, KeyInput>) {
  return { name, key: createCopyingSerde(key), value: createCopyingSerde(value) }
}

/** Decodes a copy of the bytes: a view would keep the whole batch in memory for as long as the key has this value. */
function createCopyingSerde<T>(serde: Serde<T, never>): Serde<T | null, never> {
  const registration = registrationOf(serde)
  if (registration !== undefined) return registeredSerde(registration.wrapped(createCopyingSerde))
  const { validation } = serde
  return {
    encode: throwReadOnly,
    decode: (bytes) => (bytes === null ? null : serde.decode(Buffer.from(bytes))),
    validation: validation && {
      mayBeAsync: () => validation.mayBeAsync(),
      check: throwReadOnly,
      encode: throwReadOnly,
      decode: async (bytes) => (bytes === null ? null : await validation.decode(Buffer.from(bytes))),
    },
  }
}

function throwReadOnly(): never {
  throw new MillraceError('READ_ONLY', 'a table sends nothing')
}
