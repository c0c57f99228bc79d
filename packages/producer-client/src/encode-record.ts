/** Encodes the application's keys, values and headers for storage. Errors name the field that failed. */
import { isBytes } from '@millrace/base'
import { SerdeError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { RecordData, RecordHeaderInput } from '@millrace/record'
import type { HeaderEntry, HeadersInput, HeaderValue } from './producer-record.ts'

const HALF_SURROGATE =
  "the string has half of a surrogate pair, which UTF-8 can't encode. If it was cut, call toWellFormed() on it"

/** Serializes a key or value, leaving validation to `validateRecord`. @throws SerdeError naming the field and topic */
export function encodeField<Input>(
  serde: Serde<unknown, Input>,
  value: Input,
  field: 'key' | 'value',
  topic: string,
): RecordData {
  let encoded: RecordData
  try {
    encoded = (serde.validation ?? serde).encode(value)
  } catch (error) {
    throw createEncodeError(error, value, field, topic)
  }
  if (typeof encoded === 'string' && !encoded.isWellFormed())
    throw createEncodeError(new TypeError(HALF_SURROGATE), value, field, topic)
  if (isRecordData(encoded)) return encoded
  const advice =
    encoded === undefined
      ? ''
      : `. Convert it, as with JSON.stringify, or send to a typed topic: topic('${topic}', { ${field}: json() })`
  throw createEncodeError(createDataTypeError(encoded, advice), value, field, topic)
}

/** @param given the application's key or value */
export function createEncodeError(
  cause: unknown,
  given: unknown,
  field: 'key' | 'value',
  topic: string,
): SerdeError {
  const error = new SerdeError('encode', `${field} for topic ${topic}`, cause)
  if (given === undefined)
    error.message +=
      '. The record has no value: a record is { key, value }, as in send(topic, { value: data })'
  return error
}

/** @throws SerdeError naming header and topic, because an invalid value would corrupt the whole batch */
export function encodeHeaders(headers: HeadersInput, topic: string): readonly RecordHeaderInput[] {
  // Headers are a plain object, or any iterable of entries such as an array, a `Map` or the Fetch API's `Headers`.
  const entries = isIterable(headers) ? headers : Object.entries(headers)
  // `Array.from` with a callback is several times slower than `map`.
  return [...entries].map((entry: HeaderEntry) => {
    const { key, value } = isPair(entry) ? { key: entry[0], value: entry[1] } : entry
    if (typeof key === 'string' && isRecordData(value)) {
      if (!key.isWellFormed() || (typeof value === 'string' && !value.isWellFormed()))
        throw new SerdeError('encode', `header ${key} for topic ${topic}`, new TypeError(HALF_SURROGATE))
      return { key, value }
    }
    const reason =
      typeof key === 'string' ? createDataTypeError(value) : new TypeError('its name must be a string')
    throw new SerdeError('encode', `header ${String(key)} for topic ${topic}`, reason)
  })
}

interface EncodedFields {
  readonly key: RecordData
  readonly value: RecordData
  readonly headers: readonly RecordHeaderInput[] | undefined
}

/** Copies a waiting record's bytes, because the caller may reuse its buffers as soon as `send` has returned. */
export function copyRecordBytes<Fields extends EncodedFields>(record: Fields): Fields {
  const copy = (data: RecordData): RecordData => (isBytes(data) ? new Uint8Array(data) : data)
  const headers = record.headers?.map(({ key, value }) => ({ key, value: copy(value) }))
  return { ...record, key: copy(record.key), value: copy(record.value), headers }
}

function isRecordData(data: unknown): data is RecordData {
  return data === null || typeof data === 'string' || isBytes(data)
}

function createDataTypeError(data: unknown, advice = ''): TypeError {
  return new TypeError(`expected a string, bytes or null, got ${typeof data}${advice}`)
}

function isIterable(headers: HeadersInput): headers is Iterable<HeaderEntry> {
  return Symbol.iterator in headers
}

function isPair(entry: HeaderEntry): entry is readonly [string, HeaderValue] {
  return Array.isArray(entry)
}
