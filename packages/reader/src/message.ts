/**
 * One record as applications see it. Key, value and headers are decoded on first access. So a record that cannot be
 * decoded throws where it is used, and reading can continue after it.
 */
import { asBuffer, messageOf, MESSAGE_MARK } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { isUtf8Of, rawTopic, SerdeError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { RecordView } from '@millrace/record'

/** The topic, partition and serdes that all messages of one partition have in common. */
export interface MessageSource<Key, Value> {
  readonly topic: string
  readonly partition: number
  readonly key: Serde<Key, never>
  readonly value: Serde<Value, never>
  /** Aborts when the partition may have been reassigned to another group member. */
  readonly lost?: AbortSignal | undefined
  /** Set if the serdes depend on each record's headers. @unpublished */
  readonly forRecord?: ((record: MessageRecord) => MessageSource<Key, Value>) | undefined
}

/** The parts of a stored record that a message reads. */
export type MessageRecord = Pick<
  RecordView,
  'offset' | 'timestamp' | 'headers' | 'keyBuffer' | 'keyLatin1' | 'valueBuffer'
> &
  Partial<Pick<RecordView, 'lastHeaderText'>>

export const NEVER_ABORTED_SIGNAL: AbortSignal = new AbortController().signal

/** One header of a consumed record. */
export interface MessageHeader {
  readonly key: string
  readonly value: Buffer | null
}

/**
 * Marks a tombstone that a run wrote for a null result. If a serde rejects tombstones, it decodes the header's value instead, which
 * is null in the writer's format. Without a value, the header stands for null itself.
 */
export const NULL_HEADER = 'millrace.null'

/** The header `NULL_HEADER`, if the record is a tombstone. */
export function nullHeaderOf(record: MessageRecord): MessageHeader | undefined {
  const header =
    record.valueBuffer() === null ? record.headers.findLast(({ key }) => key === NULL_HEADER) : undefined
  return header && { key: header.key, value: header.value && asBuffer(header.value) }
}

const NOT_DECODED: unique symbol = Symbol('not decoded')

const NOT_CLONEABLE = Symbol('call message.toJSON() for a plain object, because a message')

/** Key and value as they are stored. */
export interface RawMessage {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

/** A consumed record. Its key and value are decoded when you first read them. */
export class Message<Key, Value, Name extends string = string> {
  readonly #source: MessageSource<Key, Value>
  readonly #record: MessageRecord
  #key: Key | typeof NOT_DECODED = NOT_DECODED
  #value: Value | typeof NOT_DECODED = NOT_DECODED
  /** @internal @unpublished */
  readonly [MESSAGE_MARK]: symbol = NOT_CLONEABLE

  constructor(source: MessageSource<Key, Value>, record: MessageRecord) {
    this.#source = source
    this.#record = record
  }

  /** @internal The key as a string with one character for each byte, to compare keys by; null if there is no key. */
  static keyBytes(message: Message<unknown, unknown>): string | null {
    return message.#record.keyLatin1()
  }

  /** @internal Returns a new message for the same record, without the cached key and value. */
  static fresh(message: Message<unknown, unknown>): Message<unknown, unknown> {
    return new Message(message.#source, message.#record)
  }

  /** @internal Returns a new message for the same record, with a copy of its decoded value. */
  static withCopy(message: Message<unknown, unknown>, copy: unknown): Message<unknown, unknown> {
    const other = Message.fresh(message)
    other.#value = copy
    return other
  }

  /** @internal A placeholder message for this partition, for work that no record has triggered. */
  static standIn({
    topic,
    partition,
  }: {
    readonly topic: string
    readonly partition: number
  }): Message<unknown, unknown> {
    const none = (): null => null
    const record = {
      offset: -1,
      timestamp: -1,
      headers: [],
      keyBuffer: none,
      keyLatin1: none,
      valueBuffer: none,
    }
    return new Message({ ...rawTopic(topic), topic, partition }, record as unknown as MessageRecord)
  }

  /** @internal The text of a fetched message's last header with this key. Null for a message that was restored from elsewhere. */
  static lastHeader(message: Message<unknown, unknown>, key: string): string | null {
    return message.#record.lastHeaderText?.(key) ?? null
  }

  /** @internal Like `raw.value`, without wrapping the key. */
  static valueBytes(message: Message<unknown, unknown>): Buffer | null {
    return message.#record.valueBuffer()
  }

  /** @internal Gives a forwarded message its original position and timestamp, and hides the header that carried them. */
  static forwarded(
    message: Message<unknown, unknown>,
    {
      topic,
      partition,
      offset,
    }: { readonly topic: string; readonly partition: number; readonly offset: number },
    timestamp: number,
    hiddenHeader: string,
  ): Message<unknown, unknown> {
    const { key, value, lost } = message.#source
    const record = new ForwardedRecord(
      message.#record,
      offset as Offset,
      timestamp as TimestampMs,
      hiddenHeader,
    )
    return new Message({ topic, partition, key, value, lost }, record)
  }

  get topic(): Name {
    return this.#source.topic as Name
  }

  get partition(): number {
    return this.#source.partition
  }

  get offset(): Offset {
    return this.#record.offset
  }

  /**
   * Milliseconds since 1970: the producer's time, or the broker's if the topic stores append times. In a transform or pipeline, a
   * record from another run or from a redrive has its event time here.
   */
  get timestamp(): TimestampMs {
    return this.#record.timestamp
  }

  /**
   * Aborts when the member no longer has the message's partition, because it was lost or revoked. Pass it to
   * long-running work. Never aborts outside a group.
   */
  get signal(): AbortSignal {
    return this.#source.lost ?? NEVER_ABORTED_SIGNAL
  }

  /** @throws SerdeError naming topic, partition and offset */
  get key(): Key {
    if (this.#key === NOT_DECODED) this.#key = this.#decode('key', this.#source.key, this.#record.keyBuffer())
    return this.#key
  }

  /** @throws SerdeError naming topic, partition and offset */
  get value(): Value {
    if (this.#value === NOT_DECODED)
      this.#value = this.#decode('value', this.#source.value, this.#record.valueBuffer())
    return this.#value
  }

  /** The bytes of key and value, also when they can't be decoded. */
  get raw(): RawMessage {
    return { key: this.#record.keyBuffer(), value: this.#record.valueBuffer() }
  }

  /** The record's headers, in the producer's order; keys may repeat. */
  get headers(): MessageHeader[] {
    return this.#record.headers.map(({ key, value }) => ({
      key,
      value: value === null ? null : asBuffer(value),
    }))
  }

  /** The value of the first header with this key, as text; undefined if there is none, null if its value is null. @throws SerdeError if it is not UTF-8 */
  header(key: string): string | null | undefined {
    const header = this.#record.headers.find((candidate) => candidate.key === key)
    if (header === undefined || header.value === null) return header && null
    const bytes = asBuffer(header.value)
    const text = bytes.toString('utf8')
    if (!isUtf8Of(text, bytes))
      throw new SerdeError(
        'decode',
        `header ${JSON.stringify(key)} of ${this.topic}-${this.partition} at offset ${this.offset}`,
        new TypeError('it is not valid UTF-8: read its bytes from message.headers'),
      )
    return text
  }

  /**
   * A plain object with everything decoded. Never throws: bigints become strings, and a field that can't be decoded or
   * expressed in JSON becomes `{ error, base64 }`.
   */
  toJSON(): object {
    return this.#toPlainObject((field) => toJsonSafe(this[field]))
  }

  /** What `console.log` shows. */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.#toPlainObject((field) => this[field])
  }

  #toPlainObject(read: (field: keyof RawMessage) => unknown): object {
    const { topic, partition, offset, timestamp } = this
    const [key, value] = (['key', 'value'] as const).map((field) => {
      try {
        return read(field)
      } catch (error) {
        return { error: messageOf(error), base64: this.raw[field]?.toString('base64') ?? null }
      }
    })
    const headers = this.headers.map((header) => [header.key, header.value?.toString('utf8') ?? null])
    return { topic, partition, offset, timestamp, key, value, headers }
  }

  #decode<T>(field: 'key' | 'value', serde: Serde<T, never>, stored: Buffer | null): T {
    try {
      return serde.decode(stored)
    } catch (error) {
      const header = field === 'value' && stored === null ? nullHeaderOf(this.#record) : undefined
      if (header !== undefined)
        return header.value === null ? (null as T) : this.#decode(field, serde, header.value)
      throw new SerdeError(
        'decode',
        `${field} of ${this.topic}-${this.partition} at offset ${this.offset}`,
        error,
      )
    }
  }
}

class ForwardedRecord implements MessageRecord {
  readonly offset: Offset
  readonly timestamp: TimestampMs
  readonly #record: MessageRecord
  readonly #hiddenHeader: string

  constructor(record: MessageRecord, offset: Offset, timestamp: TimestampMs, hiddenHeader: string) {
    this.#hiddenHeader = hiddenHeader
    this.offset = offset
    this.timestamp = timestamp
    this.#record = record
  }

  get headers(): MessageRecord['headers'] {
    return this.#record.headers.filter(({ key }) => key !== this.#hiddenHeader)
  }

  keyBuffer(): Buffer | null {
    return this.#record.keyBuffer()
  }

  keyLatin1(): string | null {
    return this.#record.keyLatin1()
  }

  valueBuffer(): Buffer | null {
    return this.#record.valueBuffer()
  }
}

/** Replaces any bigints in the value with strings. @throws TypeError for a circular value */
function toJsonSafe(decoded: unknown): unknown {
  if (decoded instanceof Uint8Array) return decoded
  let hasBigint = false
  const text = JSON.stringify(decoded, (_name, value: unknown) => {
    if (typeof value !== 'bigint') return value
    hasBigint = true
    return String(value)
  })
  return hasBigint ? JSON.parse(text) : decoded
}
