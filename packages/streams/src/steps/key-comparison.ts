/**
 * Decides from two stored keys and their serdes whether equal keys would have equal bytes. The keys need not be equal: each is an
 * example of how its side stores keys. Pure.
 */
import { isBytes } from '@millrace/base'
import { bytes, int32, int64, isPlainJsonSerde, raw, registrationOf, string, uuid } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { toStored, toText } from './stored-form.ts'

type AnySerde = Serde<unknown, never>

export interface KeySample {
  readonly serde: AnySerde
  /** In the stored form. */
  readonly key: string
}

export interface KeyConflict {
  /** `layout` is the order of a JSON object's properties, or its whitespace. */
  readonly kind: 'schema' | 'layout' | 'format'
  /** Whether the serdes disagree as well, so that the keys are not just the old or odd ones of their topic. */
  readonly isCertain: boolean
}

const PREFIX_LENGTH = 5
const [SPACE, QUOTE, COLON, BRACKET, BACKSLASH, BRACE] = [0x20, 0x22, 0x3a, 0x5b, 0x5c, 0x7b]
const JSON_STRING = /"(?:[^"\\]|\\.)*"(\s*:)?/g
/** Stands in for a JSON serde, whose validator may be asynchronous, and may reject keys that merely have no partner. */
const JSON_CODEC: AnySerde = {
  encode: (key) => JSON.stringify(key),
  decode: (key) => JSON.parse(String(key)) as unknown,
}

/** Whether keys of these serdes are equal exactly if their bytes are. */
export function areCanonical(serdes: readonly AnySerde[]): boolean {
  const scalars: AnySerde[] = [int32(), int64(), int64({ bigint: true })]
  return (
    serdes.every((serde) => isUndecoded(serde) || serde === string() || serde === uuid()) ||
    serdes.every((serde) => serde === serdes[0] && scalars.includes(serde))
  )
}

export function isUndecoded(serde: AnySerde): boolean {
  return serde === raw() || serde === bytes()
}

/** Whether no key has the same bytes in both. Only records can tell that of a string, which may hold any format. */
export function areIncompatible(...serdes: readonly [AnySerde, AnySerde]): boolean {
  const [one, other] = serdes.map((serde) => {
    if (isPlainJsonSerde(serde)) return 'JSON'
    if (serde === int32()) return 'int32'
    if (serde === int64() || serde === int64({ bigint: true })) return 'int64'
    // A JSON Schema's key is plain text if its id is in a header.
    return registrationOf(serde)?.schema?.type
  })
  return one !== undefined && other !== undefined && one !== other
}

/** A number that is equal for keys that are stored alike, so that only one of them needs comparing. It allocates nothing. */
export function formOf(key: string, hasSchemas: boolean): number {
  const id = hasSchemas ? schemaIdOf(key) : 0
  const start = id === 0 ? 0 : PREFIX_LENGTH
  const first = key.charCodeAt(start)
  if (first !== BRACE && first !== BRACKET)
    return id > 0 ? id : first === QUOTE ? -1 : first >= 0x2d && first <= 0x39 ? -2 : -3
  let form = id
  let name = 0
  let isSpaced = false
  for (let at = start + 1; at < key.length; at++) {
    const code = key.charCodeAt(at)
    if (code === COLON) form = (Math.imul(form, 33) + name) | 0
    else if (code <= SPACE) isSpaced = true
    else if (code === QUOTE)
      for (name = 1; ++at < key.length && key.charCodeAt(at) !== QUOTE;) {
        if (key.charCodeAt(at) === BACKSLASH) at++
        name = (Math.imul(name, 31) + key.charCodeAt(at)) | 0
      }
  }
  return ((form << 2) | (isSpaced ? 2 : 0)) >> 1
}

/** @returns 0 without Confluent's prefix. Avro without a prefix may begin with a zero too, so ids of 2^24 and more don't count. */
export function schemaIdOf(key: string): number {
  if (key.length < PREFIX_LENGTH || key.charCodeAt(0) !== 0 || key.charCodeAt(1) !== 0) return 0
  return (key.charCodeAt(2) << 16) | (key.charCodeAt(3) << 8) | key.charCodeAt(4)
}

/** @returns null if equal keys may meet, or if that is unknown */
export function compareKeys(one: KeySample, other: KeySample): KeyConflict | null {
  const samples = [one, other]
  const hasSchemas = samples.some(({ serde }) => registrationOf(serde))
  if (hasSchemas && schemaIdOf(one.key) !== schemaIdOf(other.key)) {
    const [first, second] = samples.map(declaredSchemaOf)
    return { kind: 'schema', isCertain: first !== undefined && second !== undefined && first !== second }
  }
  const [first, second] = samples.map(({ key }) => layoutOf(key, hasSchemas))
  const hasObjects = hasSchemas || samples.some((each) => typeOf(decode(each.serde, each.key)) === 'object')
  if (hasObjects && first && second) {
    const hasSameNames = first.names.toSorted().join() === second.names.toSorted().join()
    const isAlike = first.isSpaced === second.isSpaced && first.names.join() === second.names.join()
    return hasSameNames && !isAlike ? { kind: 'layout', isCertain: false } : null
  }
  if (hasSchemas || samples.some(({ serde, key }) => decode(serde, key) === undefined)) return null
  const verdicts = new Set([lookAcross(one, other), lookAcross(other, one)])
  if (verdicts.has('never')) return { kind: 'format', isCertain: true }
  return verdicts.has('unlikely') || !verdicts.has('possible') ? { kind: 'format', isCertain: false } : null
}

/** Whether the serde can't have written the key. */
export function isForeign({ serde, key }: KeySample): boolean {
  if (registrationOf(serde)) return !key.startsWith('\0') || key.length < PREFIX_LENGTH
  return (
    decode(serde, key) === undefined && attempt(() => serde.decode(Buffer.from(key, 'latin1'))) === undefined
  )
}

/** @returns null unless the key is a JSON object or array */
export function layoutOf(
  key: string,
  hasSchemas: boolean,
): { value: object; names: string[]; isSpaced: boolean } | null {
  const text = toText(key.slice(hasSchemas && schemaIdOf(key) > 0 ? PREFIX_LENGTH : 0))
  const value = attempt(() => JSON.parse(text) as unknown)
  if (typeof value !== 'object' || value === null) return null
  const names = [...text.matchAll(JSON_STRING)].flatMap(([name, colon]) =>
    colon ? name.slice(0, -colon.length) : [],
  )
  return { value, names, isSpaced: /\s/.test(text.replaceAll(JSON_STRING, '$1')) }
}

/** Whether the other side may have the key's bytes. `foreign`: it can hold neither these bytes nor their value. */
function lookAcross(
  { serde, key }: KeySample,
  other: KeySample,
): 'possible' | 'unlikely' | 'never' | 'foreign' {
  const value = decode(serde, key)
  const written = isBytes(value) && !isUndecoded(other.serde) ? undefined : encode(other.serde, value)
  if (written === key) return 'possible'
  const [read, otherValue] = [decode(other.serde, key), decode(other.serde, other.key)]
  // A serde of the application's may decode anything, without being able to write it.
  const mustRoundTrip =
    typeOf(read) !== 'object' &&
    codecOf(other.serde) !== JSON_CODEC &&
    encode(other.serde, otherValue) === other.key
  if (typeOf(read) === typeOf(otherValue) && (!mustRoundTrip || encode(other.serde, read) === key))
    return 'possible'
  if (written === undefined && !isBytes(value)) return 'foreign'
  return read === undefined && typeOf(value) === typeOf(otherValue) ? 'never' : 'unlikely'
}

/** The schema that a side says its keys have: null for none, and undefined if they may have any. */
function declaredSchemaOf({ serde, key }: KeySample): string | null | undefined {
  const registration = registrationOf(serde)
  if (registration !== undefined) return schemaIdOf(key) > 0 ? registration.schema?.text : undefined
  return isUndecoded(serde) ? undefined : null
}

function codecOf(serde: AnySerde): AnySerde {
  return isPlainJsonSerde(serde) || serde.validation !== undefined ? JSON_CODEC : serde
}

function decode(serde: AnySerde, key: string): unknown {
  return attempt(() => codecOf(serde).decode(Buffer.from(key, 'latin1')))
}

function encode(serde: AnySerde, value: unknown): string | undefined {
  return attempt(() => toStored(codecOf(serde).encode(value as never)!))
}

function typeOf(value: unknown): string {
  return isBytes(value) ? 'bytes' : typeof value === 'bigint' ? 'number' : typeof value
}

function attempt<Result>(convert: () => Result): Result | undefined {
  try {
    return convert()
  } catch {
    // That a serde rejects the key is the result.
    return undefined
  }
}
