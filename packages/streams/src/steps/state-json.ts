/**
 * JSON that also holds Date, Set, Map, bigint and bytes. Plain data is stored as ordinary JSON. Other values add one property that
 * lists their paths and types, so that other programs can still read a changelog topic.
 */
import { isDeepStrictEqual } from 'node:util'
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types'
import { asBuffer } from '@millrace/base'
import type { Serde } from '@millrace/client'

type Path = readonly (string | number)[]
type TypeName = keyof typeof REVIVERS
type Container = Record<string | number, unknown>

const TYPES = '$millrace.types'
/** Holds a value that is not a plain object. */
const ROOT = '$millrace.value'
const DEPTH_MAX = 1000
/** Counts and simple strings skip the JSON parser, whose fixed cost is high. */
const WHOLE_NUMBER = /^[1-9]\d*$/
const SIMPLE_STRING = /^"[^"\\]*"$/

const REVIVERS = {
  undefined: (): undefined => undefined,
  bigint: (text: string): bigint => BigInt(text),
  Date: (text: string): Date => new Date(text),
  Set: (items: unknown[]): Set<unknown> => new Set(items),
  Map: (entries: [unknown, unknown][]): Map<unknown, unknown> => new Map(entries),
  Buffer: (text: string): Buffer => Buffer.from(text, 'base64'),
  Uint8Array: (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64')),
}

export const stateJson: Serde<unknown> = {
  encode: formatStateJson,
  decode: (stored) => parseStateJson(String(stored)),
}

/** @throws TypeError that names the field that can't be stored */
export function formatStateJson(value: unknown): string {
  if (typeof value === 'number' && Number.isFinite(value)) return String(value)
  if (value === undefined) throw new TypeError('JSON has no undefined')
  const isOwnRoot = isRecord(value) && !(TYPES in value || ROOT in value)
  if (isPlainJson(value, 0) && (isOwnRoot || !isRecord(value))) return JSON.stringify(value)
  const types: [TypeName, Path][] = []
  const plain = toPlainJson(value, [], types)
  return JSON.stringify({ ...(isOwnRoot ? (plain as object) : { [ROOT]: plain }), [TYPES]: types })
}

export function parseStateJson(text: string): unknown {
  if (WHOLE_NUMBER.test(text)) return Number(text)
  if (SIMPLE_STRING.test(text)) return text.slice(1, -1)
  const parsed = JSON.parse(text) as Container | null
  if (typeof parsed !== 'object' || parsed?.[TYPES] === undefined) return parsed
  const { [TYPES]: types, ...rest } = parsed
  const holder: Container = ROOT in rest ? rest : { [ROOT]: rest }
  // Inner values are listed first, so each path still leads through plain JSON.
  for (const [type, path] of types as [TypeName, Path][]) {
    const [name, ...parents] = [ROOT, ...path].toReversed()
    const parent = parents.reduceRight((outer, each) => ownField(outer, each) as Container, holder)
    parent[name!] = REVIVERS[type](ownField(parent, name!) as never)
  }
  return holder[ROOT]
}

/** Whether `JSON.parse` would give this value back. A property that is undefined counts as absent. */
export function isPlainJson(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value)
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean'
  if (value === null) return true
  if (depth === DEPTH_MAX) return false
  if (Array.isArray(value)) {
    for (const item of value) if (!isPlainJson(item, depth + 1)) return false
    return true
  }
  if (!isRecord(value)) return false
  for (const name in value)
    if (value[name] !== undefined && !isPlainJson(value[name], depth + 1)) return false
  return true
}

/** Checks that a JSON serde with a schema has restored all that JSON changes. @throws TypeError */
export function requireRestored(value: unknown, decoded: unknown, path: Path = []): void {
  if (value === undefined || isPlainJson(value, 0)) return
  if (Array.isArray(value) || isRecord(value)) {
    for (const [name, inner] of Object.entries(value))
      requireRestored(inner, (decoded as Container | null | undefined)?.[name], [...path, name])
  } else if (!isDeepStrictEqual(value, decoded))
    throw createValueError(
      path,
      value,
      'would come back changed. Use json() without a schema, or a schema that restores it',
    )
}

/** Rejects collections and non-finite numbers, of which ordinary JSON keeps nothing. @throws TypeError */
export function requireJsonKeeps(value: unknown, path: Path = []): void {
  if (isSet(value) || isMap(value))
    throw createValueError(path, value, 'JSON would turn into {}. Convert it to an array')
  if (typeof value === 'number' && !Number.isFinite(value)) throw createValueError(path, value, '')
  if (Array.isArray(value) || isRecord(value))
    for (const [name, inner] of Object.entries(value)) requireJsonKeeps(inner, [...path, name])
}

function toPlainJson(value: unknown, path: Path, types: [TypeName, Path][]): unknown {
  const tag = (type: TypeName, plain: unknown): unknown => {
    types.push([type, path])
    return plain
  }
  const convert = (inner: unknown, name: string | number): unknown =>
    toPlainJson(inner, [...path, name], types)
  if (path.length === DEPTH_MAX)
    throw new TypeError(`it contains itself, or is nested more than ${DEPTH_MAX} levels deep`)
  if (value === undefined) return tag('undefined', null)
  if (typeof value === 'bigint') return tag('bigint', String(value))
  if (Array.isArray(value)) return Array.from(value, convert)
  if (isRecord(value))
    return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, convert(inner, name)]))
  if (isPlainJson(value, 0)) return value
  const type = (value as object).constructor.name
  if (type === 'Date' && isDate(value) && !Number.isNaN(value.getTime()))
    return tag(type, value.toISOString())
  if ((type === 'Set' && isSet(value)) || (type === 'Map' && isMap(value)))
    return tag(type, Array.from(value as Iterable<unknown>, convert))
  if ((type === 'Buffer' || type === 'Uint8Array') && isUint8Array(value))
    return tag(type, asBuffer(value).toString('base64'))
  throw createValueError(
    path,
    value,
    "can't be stored. Use plain data, Date, Set, Map, bigint or bytes, or a serde of your own",
  )
}

/** Whether the value is a plain object, or an instance of a class that has only fields. */
function isRecord(value: unknown): value is Container {
  if (typeof value !== 'object' || value === null) return false
  let prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === Object.prototype) return true
  if (Array.isArray(value)) return false
  // The last prototype may be the `Object.prototype` of another realm, as under Jest.
  for (
    ;
    prototype !== null && Object.getPrototypeOf(prototype) !== null;
    prototype = Object.getPrototypeOf(prototype) as object
  )
    if (Reflect.ownKeys(prototype).some((name) => name !== 'constructor')) return false
  return true
}

function ownField(container: Container, name: string | number): unknown {
  if (Object.hasOwn(container, name)) return container[name]
  throw new TypeError(`its ${TYPES} names a field that it lacks`)
}

function createValueError(path: Path, value: unknown, problem: string): TypeError {
  const where = path.length === 0 ? 'it' : `its field ${path.join('.')}`
  if (typeof value === 'number')
    return new TypeError(
      `${where} holds ${value}, which JSON would turn into null. Is a field of the message missing?`,
    )
  const isInvalid = isDate(value) && Number.isNaN(value.getTime())
  const what = isInvalid ? 'an invalid Date' : `a value of type ${(value as object).constructor.name}`
  return new TypeError(`${where} holds ${what}, which ${problem}`)
}
