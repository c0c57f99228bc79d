/**
 * JSON that also holds Date, Set, Map, bigint and bytes. Plain data is stored as ordinary JSON. Other values add one property that
 * lists their paths and types, so that other programs can still read a changelog topic.
 *
 * A value with a part of any other type, such as a class with methods, is stored as `JSON.stringify` writes it. It keeps only
 * the types whose content JSON would lose: Set, Map, bigint and Uint8Array.
 */
import { isDeepStrictEqual } from 'node:util'
import { isBoxedPrimitive, isDate, isMap, isNativeError, isSet, isUint8Array } from 'node:util/types'
import { asBuffer } from '@millrace/base'
import type { Serde } from '@millrace/client'

type Path = readonly (string | number)[]
type TypeName = keyof typeof REVIVERS
type Container = Record<string | number, unknown>

/**
 * Gets the first part of a value that will come back as something else, and the first of each type that loses its content. `kind`
 * tells these reports apart.
 */
export type OnChanged = (kind: string, problem: string) => void

const TYPES = '$millrace.types'
/** Holds a value that is not a plain object. */
const ROOT = '$millrace.value'
const DEPTH_MAX = 1000
const UNSUPPORTED =
  'is stored as its public fields or its toJSON(). It comes back as plain data, and any Date in the same value as a string. ' +
  'Convert it to plain data first, or use a serde of your own'
const LOST =
  'loses its content, because only its public fields are stored. Convert it to plain data first, or give its class a toJSON method'
const NOT_SAME = 'would come back changed. Return its JSON form instead, or give the option serde'
const NOT_RESTORED =
  'comes back changed. Convert it to plain data first, or use json() without a schema, or a schema that restores it'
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

/** Stands for this format among the serdes of stores. `encodeValue` bypasses `encode`, so that it can warn. */
export const stateJson: Serde<unknown> = {
  encode: (value) => formatStateJson(value, () => undefined),
  decode: (stored) => parseStateJson(String(stored)),
}

/** @throws TypeError for undefined, a cycle, or a number that is not finite */
export function formatStateJson(value: unknown, onChanged: OnChanged): string {
  if (typeof value === 'number' && Number.isFinite(value)) return String(value)
  if (value === undefined) throw new TypeError('JSON has no undefined')
  if (isPlainJson(value, 0) && !(isRecord(value) && hasReservedName(value))) return JSON.stringify(value)
  let conversion = new Conversion(true)
  let plain = conversion.toPlainJson(value, [])
  const { unsupported } = conversion
  if (unsupported !== null) {
    conversion = new Conversion(false)
    plain = conversion.toPlainJson(value, [])
    if (plain === undefined) throw new TypeError('JSON has no undefined')
    const { lost } = conversion
    if (!lost.has(kindOf(unsupported[1]))) reportChanged(onChanged, ...unsupported, UNSUPPORTED)
    for (const [kind, [path, part]] of lost) onChanged(`${kind}:lost`, describePart(path, part, LOST))
  }
  const { types } = conversion
  const isObject = isRecord(plain)
  const isOwnRoot = isObject && !hasReservedName(plain as Container)
  if (unsupported !== null && types.length === 0 && isOwnRoot === isObject) return JSON.stringify(plain)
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

/** Checks that a JSON serde with a schema has restored all that JSON changes. @throws TypeError for a number that is not finite */
export function checkRestored(value: unknown, decoded: unknown, onChanged: OnChanged, path: Path = []): void {
  if (value === undefined || isPlainJson(value, 0)) return
  if (Array.isArray(value) || (isRecord(value) && !hasToJson(value))) {
    for (const [name, inner] of Object.entries(value))
      checkRestored(inner, (decoded as Container | null | undefined)?.[name], onChanged, [...path, name])
  } else if (isDeepStrictEqual(value, decoded)) return
  else if (typeof value === 'number') throw createValueError(path, value, '')
  else reportChanged(onChanged, path, value, NOT_RESTORED)
}

/** Accepts a value that comes back with all its data, even if without its methods. @throws TypeError */
export function requireSameData(value: unknown): void {
  const restored = parseStateJson(formatStateJson(value, () => undefined))
  const conversion = new Conversion(true)
  conversion.toPlainJson(value, [])
  if (conversion.unsupported !== null && !hasSameData(restored, value))
    throw createValueError(...conversion.unsupported, NOT_SAME)
}

/** Rejects collections and non-finite numbers, of which ordinary JSON keeps nothing. @throws TypeError */
export function requireJsonKeeps(value: unknown, path: Path = []): void {
  if (isSet(value) || isMap(value))
    throw createValueError(path, value, 'JSON would turn into {}. Convert it to an array')
  if (typeof value === 'number' && !Number.isFinite(value)) throw createValueError(path, value, '')
  if (Array.isArray(value) || isRecord(value))
    for (const [name, inner] of Object.entries(value)) requireJsonKeeps(inner, [...path, name])
}

/** Converts one value to plain JSON, and lists the types that `parseStateJson` must restore. */
class Conversion {
  readonly types: [TypeName, Path][] = []
  /** The first part that this format has no type for. If there is one, the result of an exact conversion is incomplete. */
  unsupported: [path: Path, part: unknown] | null = null
  /** The first part of each type that was reduced to its own fields, and whose content is not in them. */
  readonly lost = new Map<string, [path: Path, part: unknown]>()
  /** If false, `toJSON` methods apply, also those of Date and Buffer, and other objects are reduced to their own fields. */
  readonly #isExact: boolean

  constructor(isExact: boolean) {
    this.#isExact = isExact
  }

  /**
   * @param path is changed during the call, because a copy for each part would be slow
   * @param allowsNaN true inside the result of a `toJSON` method, whose class has chosen that form
   */
  toPlainJson(given: unknown, path: Path[number][], allowsNaN = false): unknown {
    if (path.length === DEPTH_MAX)
      throw new TypeError(`it contains itself, or is nested more than ${DEPTH_MAX} levels deep`)
    const usesToJson = !this.#isExact && typeof given !== 'bigint' && hasToJson(given)
    const value = usesToJson ? given.toJSON(String(path.at(-1) ?? '')) : given
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value
    if (typeof value === 'number') {
      if (Number.isFinite(value) || allowsNaN || usesToJson) return value
      throw createValueError(path, value, '')
    }
    const convert = (inner: unknown, name: string | number): unknown => {
      if (this.unsupported !== null) return null
      if (typeof inner === 'string' || Number.isFinite(inner)) return inner
      path.push(name)
      const plain = this.toPlainJson(inner, path, allowsNaN || usesToJson)
      path.pop()
      return plain
    }
    const convertFields = (): unknown =>
      Object.fromEntries(Object.entries(value as object).map(([name, inner]) => [name, convert(inner, name)]))
    if (Array.isArray(value)) return [...(value as unknown[])].map(convert)
    if (isRecord(value) && !hasToJson(value)) return convertFields()
    const type = typeNameOf(value)
    if (type !== null && (this.#isExact || type !== 'undefined')) {
      const plain = FLATTENERS[type](value as never, convert)
      this.types.push([type, [...path]])
      return plain
    }
    if (this.#isExact) this.unsupported = [[...path], value]
    else if (isBoxedPrimitive(value)) return value
    else if (typeof value === 'object') {
      if (hasHiddenContent(value) && !this.lost.has(kindOf(value)))
        this.lost.set(kindOf(value), [[...path], value])
      return convertFields()
    }
    return undefined
  }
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

/** An instance without public fields is taken to have private ones. */
function hasHiddenContent(value: object): boolean {
  if (isSet(value) || isMap(value)) return value.size > 0
  return isNativeError(value) || Object.keys(value).length === 0
}

function hasSameData(one: unknown, other: unknown): boolean {
  try {
    return isDeepStrictEqual(structuredClone(one), structuredClone(other))
  } catch {
    // A field holds a function or a symbol, as in the instances of decimal.js.
    return false
  }
}

function kindOf(value: unknown): string {
  return (Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? 'Object'
}

function hasToJson(value: unknown): value is { toJSON(key: string): unknown } {
  return typeof (value as { toJSON?: unknown } | null)?.toJSON === 'function'
}

function hasReservedName(value: Container): boolean {
  return TYPES in value || ROOT in value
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

function reportChanged(onChanged: OnChanged, path: Path, value: unknown, problem: string): void {
  onChanged(kindOf(value), describePart(path, value, problem))
}

function createValueError(path: Path, value: unknown, problem: string): TypeError {
  return new TypeError(describePart(path, value, problem))
}

function describePart(path: Path, value: unknown, problem: string): string {
  const where = path.length === 0 ? 'it' : `its field ${path.join('.')}`
  if (typeof value === 'number')
    return `${where} holds ${value}, which JSON would turn into null. Is a field of the message missing?`
  const isInvalid = isDate(value) && Number.isNaN(value.getTime())
  return `${where} holds ${isInvalid ? 'an invalid Date' : `a value of type ${kindOf(value)}`}, which ${problem}`
}
