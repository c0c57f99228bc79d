/** Converts to and from the stored form of state: Latin-1 strings, which take far less memory than `Buffer`s. */
import { deserialize, serialize } from 'node:v8'
import { asBuffer, stringifyExactJson } from '@millrace/base'
import { isPlainJsonSerde, registrationOf, SerdeError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { Store } from '@millrace/handlers'
import { formatStateJson, isPlainJson, parseStateJson, requireRestored, stateJson } from './state-json.ts'

const NOT_ASCII = /[\u0080-\uffff]/
const NEEDS_CONVERSION = /[%:\u0080-\uffff]/

/** The input of `deserializeField` begins with one of these tags. */
const NULL = '0'
const BYTES = 'b'
const CLONE = 'c'

export function toStored(data: string | Uint8Array): string {
  if (typeof data !== 'string') return asBuffer(data).toString('latin1')
  return NOT_ASCII.test(data) ? Buffer.from(data).toString('latin1') : data
}

/** Converts a stored string to a record key or value with the same bytes. */
export function toRecordBytes(stored: string): string | Buffer {
  return NOT_ASCII.test(stored) ? Buffer.from(stored, 'latin1') : stored
}

export function toText(stored: string): string {
  return NOT_ASCII.test(stored) ? Buffer.from(stored, 'latin1').toString() : stored
}

/** Converts text to the stored form, without the colon that ends an entry key's prefix. */
export function toEntryPrefix(text: string): string {
  return NEEDS_CONVERSION.test(text) ? toStored(text).replaceAll(/[%:]/g, encodeURIComponent) : text
}

/** Converts a stored key to printable ASCII without the separators of a record's id. */
export function toIdPart(stored: string): string {
  return stored.replaceAll(/[^\w.-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

export function storeSerdeOf<Value, Input>({ serde }: Store<Value, Input>): Serde<Value, Input> {
  return isPlainJsonSerde(serde) ? (stateJson as Serde<Value, Input>) : serde
}

/** @param what names the value in errors @returns null if the serde stores null @throws SerdeError */
export function encodeValue<Input>(serde: Serde<unknown, Input>, value: Input, what: string): string | null {
  try {
    if (serde === stateJson) return toStored(formatStateJson(value))
    const encoded = serde.encode(value)
    if (typeof encoded === 'string' && !isPlainJson(value, 0) && isJsonOf(value, encoded))
      requireRestored(value, decodeIfValid(serde, encoded))
    return encoded === null ? null : toStored(encoded)
  } catch (error) {
    throw new SerdeError('encode', what, error)
  }
}

/** Encodes a key as a producer would. @throws SerdeError */
export function encodeKey<Input>(serde: Serde<unknown, Input>, key: Input): string | null {
  try {
    const encoded = serde.encode(key)
    return encoded === null ? null : toStored(encoded)
  } catch (error) {
    throw new SerdeError('encode', 'key of a query', error)
  }
}

/** @throws SerdeError */
export function decodeValue<Value>(serde: Serde<Value, never>, stored: string | null, what: string): Value {
  try {
    if (serde === stateJson) return parseStateJson(toText(stored!)) as Value
    return serde.decode(stored === null ? null : Buffer.from(stored, 'latin1'))
  } catch (error) {
    throw new SerdeError('decode', what, error)
  }
}

/** Whether decoding may await a schema registry or a validator, which synchronous state reads can't do. */
export function mayDecodeAsync(serde: Serde<unknown, never>): boolean {
  return registrationOf(serde) !== undefined || serde.validation?.mayBeAsync() === true
}

export function serializeBytes(bytes: Buffer | null): string {
  return bytes === null ? NULL : BYTES + toStored(bytes)
}

export function serializeClone(decoded: unknown): string {
  return CLONE + toStored(serialize(decoded))
}

export function deserializeField(serialized: string, serde: Serde<unknown, never>, what: string): unknown {
  if (serialized.startsWith(CLONE)) return deserializeClone(serialized.slice(1), what)
  return decodeValue(serde, serialized === NULL ? null : serialized.slice(1), what)
}

function deserializeClone(stored: string, what: string): unknown {
  try {
    return deserialize(Buffer.from(stored, 'latin1'))
  } catch (cause) {
    const remedy =
      'another runtime may have stored it. Run all members of this group on the runtime and version that did'
    throw new SerdeError('decode', what, new Error(remedy, { cause }))
  }
}

function decodeIfValid(serde: Serde<unknown, never>, text: string): unknown {
  try {
    return serde.decode(Buffer.from(text))
  } catch {
    // The caller's error names the field that is not restored.
    return undefined
  }
}

function isJsonOf(value: unknown, text: string): boolean {
  try {
    return stringifyExactJson(value) === text
  } catch {
    // The value has a cycle, so the serde has an encoding of its own.
    return false
  }
}
