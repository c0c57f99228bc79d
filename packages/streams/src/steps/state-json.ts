/**
 * JSON that also holds Date, Set, Map, bigint and bytes. Plain data is stored as ordinary JSON. Other values add one property that
 * lists their paths and types, so that other programs can still read a changelog topic.
 */
import { isDeepStrictEqual } from 'node:util'
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types'
import { asBuffer } from '@millrace/base'
import { hiddenStateOf } from '@millrace/client'
import type { Serde } from '@millrace/client'

type Path = readonly (string | number)[]
type TypeName = keyof typeof REVIVERS
type Container = Record<string | number, unknown>

const TYPES = '$millrace.types'
/** Holds a value that is not a plain object. */
const ROOT = '$millrace.value'
const DEPTH_MAX = 1000
const UNSUPPORTED =
  'would not come back as it is. Store plain data, such as the result of its toJSON(), or use a serde of your own'
const NOT_RESTORED =
  'would not come back as it is. Store plain data, or use json() without a schema, or a schema that restores it'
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

const FLATTENERS: Record<
  TypeName,
  (value: never, convert: (item: unknown, index: number) => unknown) => unknown
> = {
  undefined: () => null,
  bigint: String,
  Date: (date: Date) => date.toISOString(),
  Set: (items: Set<unknown>, convert) => [...items].map(convert),
  Map: (entries: Map<unknown, unknown>, convert) => [...entries].map(convert),
  Buffer: (bytes: Buffer) => bytes.toString('base64'),
  Uint8Array: (bytes: Uint8Array) => asBuffer(bytes).toString('base64'),
}

/** Stands for this format among the serdes of stores. */
export const stateJson: Serde<unknown> = {
  encode: formatStateJson,
  decode: (stored) => parseStateJson(String(stored)),
}

/** @throws TypeError for a value that would not come back equal */
export function formatStateJson(value: unknown): string {
  if (typeof value === 'number' && Number.isFinite(value)) return String(value)
  if (value === undefined) throw new TypeError('JSON has no undefined')
  if (isPlainJson(value, 0) && !(isRecord(value) && hasReservedName(value))) return JSON.stringify(value)
  const types: [TypeName, Path][] = []
  const plain = toPlainJson(value, [], types)
  const isOwnRoot = isRecord(plain) && !hasReservedName(plain)
  return JSON.stringify({ ...(isOwnRoot ? plain : { [ROOT]: plain }), [TYPES]: types })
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
  if (isList(value)) {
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
  if (isPlainJson(value, 0) || isDeepStrictEqual(value, decoded)) return
  if (!isList(value) && !isRecord(value)) throw createValueError(path, value, NOT_RESTORED)
  for (const [name, inner] of Array.isArray(value) ? value.entries() : Object.entries(value))
    if (inner !== undefined || typeof name === 'number')
      requireRestored(inner, (decoded as Container | null | undefined)?.[name], [...path, name])
}

/**
 * @param path is changed during the call, because a copy for each part would be slow
 * @param types gets the types that `parseStateJson` must restore
 */
function toPlainJson(value: unknown, path: Path[number][], types: [TypeName, Path][]): unknown {
  if (path.length === DEPTH_MAX)
    throw new TypeError(`it contains itself, or is nested more than ${DEPTH_MAX} levels deep`)
  const convert = (inner: unknown, name: string | number): unknown => {
    if (inner === null || typeof inner === 'string' || typeof inner === 'boolean' || Number.isFinite(inner))
      return inner
    path.push(name)
    const plain = toPlainJson(inner, path, types)
    path.pop()
    return plain
  }
  if (isList(value)) return [...value].map(convert)
  if (isRecord(value))
    return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, convert(inner, name)]))
  const type = typeNameOf(value)
  if (type === null) throw createValueError(path, value, UNSUPPORTED)
  const plain = FLATTENERS[type](value as never, convert)
  types.push([type, [...path]])
  return plain
}

/** Returns null for a subclass, which would come back without its own methods and fields. */
function typeNameOf(value: unknown): TypeName | null {
  if (value === undefined) return 'undefined'
  if (typeof value === 'bigint') return 'bigint'
  const type = kindOf(value)
  if (type === 'Date' && isDate(value) && !Number.isNaN(value.getTime())) return type
  if ((type === 'Set' && isSet(value)) || (type === 'Map' && isMap(value))) return type
  return (type === 'Buffer' || type === 'Uint8Array') && isUint8Array(value) ? type : null
}

function kindOf(value: unknown): string {
  return (Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? 'Object'
}

function hasReservedName(value: Container): boolean {
  return TYPES in value || ROOT in value
}

/** Whether the value is an array of any realm, and not of a subclass. `Array.prototype` is itself an array. */
function isList(value: unknown): value is unknown[] {
  return Array.isArray(value) && Array.isArray(Object.getPrototypeOf(value))
}

/** Whether the value is a plain object, or an instance of a class that has only public fields. */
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
  return hiddenStateOf(value) === null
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
  const what = isInvalid
    ? 'an invalid Date'
    : `a value of type ${value === undefined ? value : kindOf(value)}`
  return new TypeError(`${where} holds ${what}, which ${problem}`)
}
