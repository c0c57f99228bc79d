/**
 * Serializers and deserializers (serdes) for keys and values. A serde is two pure functions; the same one is used by
 * producers and consumers through a typed topic. The formats are those of Kafka's own serializers of the same name, so
 * that other clients read what these wrote.
 */
import { flag, isBytes, readInt64, writeInt64 } from '@millrace/base'
import { checkOptions } from '../check-options.ts'

/**
 * `Out` is what consumers get, `In` is what producers pass; they differ where a schema has defaults or converts.
 *
 * @example A serde of your own
 * ```ts
 * const date: Serde<Date> = {
 *   encode: (value) => value.toISOString(),
 *   decode: (bytes) => new Date((bytes ?? '').toString()),
 * }
 * ```
 */
export interface Serde<Out, In = Out> {
  /** A string is stored as UTF-8; null is stored as null (a tombstone in a compacted topic). Throws on bad input. */
  encode(value: In): string | Uint8Array | null
  /** Decodes `bytes`, or throws if they are invalid. They are a view of the fetched batch, so copy any that you keep. */
  decode(bytes: Buffer | null): Out
  /** Set if the validator may be asynchronous, as in `json(schema)`. */
  readonly validation?: SerdeValidation<Out, In> | undefined
}

/** A serde's steps as separate functions, so that clients can await its validator. */
export interface SerdeValidation<Out, In = Out> {
  /** Whether validation may be asynchronous. If so, consumers await `decode` for each record before delivering it. */
  mayBeAsync(): boolean
  /** Whether the schema is known to convert values without an inverse, so that it can't write what it has read. */
  isOneWay?(): boolean
  /** Validates `value`, and throws or rejects if it is invalid. @returns null if validation finished synchronously */
  check(value: In): Promise<unknown> | null
  /** Encodes `value` without validating it. */
  encode(value: In): RawInput
  /** Decodes and validates. */
  decode(bytes: Buffer | null): Promise<Out>
}

/**
 * Adds `validation` as a non-enumerable property, so that a spread does not copy it. If `{ ...json(schema), encode,
 * decode }` copied it, clients would call `validation` and ignore the new `encode` and `decode`.
 */
export function withValidation<Out, In>(
  serde: Serde<Out, In>,
  validation: SerdeValidation<Out, In>,
): Serde<Out, In> {
  return Object.defineProperty(serde, 'validation', { value: validation })
}

/** What may be stored without a serde. Strings become UTF-8. */
export type RawInput = string | Uint8Array | null

/** Bytes, text or null, stored as they are. The serde of topics that are given by name only. */
export function raw(): Serde<Buffer | null, RawInput> {
  return rawSerde
}

/** UTF-8 text. It rejects invalid UTF-8, and a string with half of a surrogate pair. */
export function string(): Serde<string> {
  return stringSerde
}

/** Unconverted bytes. A consumer gets a view of the fetched batch, so copy it if you keep it for long. */
export function bytes(): Serde<Buffer, Uint8Array> {
  return bytesSerde
}

/** Signed 32-bit integer, 4 bytes, big-endian. */
export function int32(): Serde<number> {
  return int32Serde
}

/** Signed integer, 8 bytes, big-endian, within ±2^53 (what a JavaScript number holds exactly). */
export function int64(): Serde<number>
/** Signed integer, 8 bytes, big-endian, as a `bigint` of the full range. */
export function int64(options: { readonly bigint: true }): Serde<bigint>
export function int64(options?: { readonly bigint: true }): Serde<number> | Serde<bigint> {
  checkOptions('int64', { bigint: flag() }, options)
  return options?.bigint === true ? bigInt64Serde : int64Serde
}

/** A uuid in its 36-character text form, as Kafka's UUIDSerializer writes it. */
export function uuid(): Serde<string> {
  return uuidSerde
}

export function requireBytes(stored: Buffer | null): Buffer {
  if (stored === null) throw new TypeError('it is null: wrap the serde in nullable(...) to accept nulls')
  return stored
}

export const REPLACEMENT_CHARACTER = '\uFFFD'

/** Whether `text`, which was decoded from `stored`, has no character that stands for invalid bytes. */
export function isUtf8Of(text: string, stored: Buffer, start = 0): boolean {
  return !text.includes(REPLACEMENT_CHARACTER) || Buffer.from(text).equals(stored.subarray(start))
}

const rawSerde: Serde<Buffer | null, RawInput> = {
  encode: (value) => value,
  decode: (stored) => stored,
}

const stringSerde: Serde<string> = {
  encode(value) {
    if (typeof value !== 'string') throw new TypeError(`expected a string, got ${typeof value}`)
    if (!value.isWellFormed())
      throw new TypeError(
        "the string has half of a surrogate pair, which UTF-8 can't encode. If it was cut, call toWellFormed() on it",
      )
    return value
  },
  decode(stored) {
    const text = requireBytes(stored).toString()
    if (!isUtf8Of(text, stored!))
      throw new TypeError(
        'it is not valid UTF-8: read it with bytes(), whose toString() replaces the invalid bytes',
      )
    return text
  },
}

const bytesSerde: Serde<Buffer, Uint8Array> = {
  encode(value) {
    if (!isBytes(value)) throw new TypeError(`expected a Uint8Array, got ${typeof value}`)
    return value
  },
  decode: requireBytes,
}

const int32Serde: Serde<number> = {
  encode(value) {
    if (!Number.isInteger(value) || value < -0x8000_0000 || value > 0x7fff_ffff) {
      throw new TypeError(`expected an integer of 32 bits, got ${value}`)
    }
    const encoded = Buffer.allocUnsafe(4)
    encoded.writeInt32BE(value, 0)
    return encoded
  },
  decode: (stored) => requireLength(stored, 4).readInt32BE(0),
}

const int64Serde: Serde<number> = {
  encode(value) {
    if (!Number.isSafeInteger(value))
      throw new TypeError(
        `expected an integer within ±2^53, got ${value}: for a bigint, use int64({ bigint: true })`,
      )
    const encoded = Buffer.allocUnsafe(8)
    writeInt64(encoded, value, 0)
    return encoded
  },
  decode(stored) {
    const value = readInt64(requireLength(stored, 8), 0)
    if (!Number.isSafeInteger(value))
      throw new TypeError('the integer is beyond ±2^53: read it with int64({ bigint: true })')
    return value
  },
}

const bigInt64Serde: Serde<bigint> = {
  encode(value) {
    if (typeof value !== 'bigint' || BigInt.asIntN(64, value) !== value)
      throw new TypeError(`expected a bigint of 64 bits, got the ${typeof value} ${value}`)
    const encoded = Buffer.allocUnsafe(8)
    encoded.writeBigInt64BE(value)
    return encoded
  },
  decode: (stored) => requireLength(stored, 8).readBigInt64BE(),
}

const UUID_PATTERN = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i

const uuidSerde: Serde<string> = {
  encode: requireUuid,
  decode: (stored) => requireUuid(requireBytes(stored).toString('latin1')),
}

function requireUuid(text: string): string {
  if (!UUID_PATTERN.test(text)) throw new TypeError(`expected a uuid, got ${JSON.stringify(text)}`)
  return text
}

function requireLength(stored: Buffer | null, length: number): Buffer {
  const present = requireBytes(stored)
  if (present.length !== length) throw new TypeError(`expected ${length} bytes, got ${present.length}`)
  return present
}
