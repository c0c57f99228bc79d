/** Writes a value as JSON, and rejects it if `JSON.stringify` would lose or change the content of any part. */
import { isSameNumber, type JsonPath, stringifyExactJson } from '@millrace/base'
import { fieldName } from './json-path.ts'

/** What a consumer gets for a `T` that was sent as JSON: a `Date` is a string, and an object with `toJSON` is that method's result. */
export type JsonOf<T> = [T] extends [Converted<T>] ? T : Converted<T>

type Converted<T> = T extends string | number | boolean | bigint | ((...args: never) => unknown)
  ? T
  : T extends { toJSON(key: string): infer Json }
    ? Json
    : T extends readonly (infer Item)[]
      ? Item[] extends T
        ? T extends unknown[]
          ? Converted<Item>[]
          : readonly Converted<Item>[]
        : { [At in keyof T]: Converted<T[At]> }
      : T extends object
        ? { [Name in keyof T]: Converted<T[Name]> }
        : T

export interface JsonEncoderOptions {
  /** Whether a `bigint` is accepted even if consumers without a schema read it as a number. */
  readonly allowsBigint: boolean
  readonly allowsNaN: boolean
  /** Whether the schema removes this part, so that no consumer gets it. */
  readonly isIgnored: (value: unknown, path: JsonPath, part: unknown) => boolean
}

interface Walk {
  readonly root: unknown
  readonly path: (string | number)[]
  readonly parents: object[]
  hasBigint: boolean
}

const QUICK_DEPTH_MAX = 64
const USE_TO_JSON = 'Give its class a toJSON method, or send plain data'
const REMEDIES: Readonly<Record<string, string>> = {
  Map: 'Convert it with Object.fromEntries(map) or [...map]',
  Set: 'Convert it with [...set]',
  Error: 'Send its fields, such as { name, message }',
  Promise: 'Is an await missing?',
  Uint8Array: 'Send it as a base64 string',
}
/** The use or the declaration of a private field, and what TypeScript, Babel, SWC and esbuild make of one for older targets. */
const PRIVATE_FIELD =
  /\bthis\.#[\w$]+(?![\w$(])|[{;}\n]\s*#[\w$]+\s*[=;}]|_class_?private_?field|__private(?:Get|Set)/i

export class JsonEncoder {
  readonly #options: JsonEncoderOptions

  constructor(options: JsonEncoderOptions) {
    this.#options = options
  }

  /** @throws TypeError that names the field */
  stringify(value: unknown): string {
    if (value === undefined || typeof value === 'function' || typeof value === 'symbol')
      throw new TypeError(`JSON has no ${typeof value}`)
    if (typeof value === 'object' && value !== null && isPlainData(value, 0)) return JSON.stringify(value)
    const walk: Walk = { root: value, path: [], parents: [], hasBigint: false }
    this.#check(value, walk)
    // Despite its type, `JSON.stringify` returns undefined if `toJSON` does.
    const text: string | undefined = walk.hasBigint ? stringifyExactJson(value) : JSON.stringify(value)
    if (text === undefined) throw new TypeError('JSON has no undefined')
    return text
  }

  #check(given: unknown, walk: Walk): void {
    if (isPlainScalar(given)) return
    const { path, parents } = walk
    const value = convert(given, path)
    const problem = this.#findProblem(value, path)
    if (problem !== null && !this.#options.isIgnored(walk.root, path, value))
      throw new TypeError(`${fieldName(path)}: ${problem}`)
    if (typeof value === 'bigint') walk.hasBigint = true
    if (typeof value !== 'object' || value === null) return
    if (parents.includes(value)) throw new TypeError(`${fieldName(path)}: it contains itself`)
    parents.push(value)
    for (const step of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      path.push(step)
      this.#check((value as Record<string, unknown>)[step], walk)
      path.pop()
    }
    parents.pop()
  }

  #findProblem(value: unknown, path: JsonPath): string | null {
    const { allowsBigint, allowsNaN } = this.#options
    if (isPlainScalar(value) || Array.isArray(value)) return null
    if (value === undefined)
      return typeof path.at(-1) === 'number' ? 'JSON would turn undefined into null. Send null' : null
    // Any other bigint is accepted, because consumers get it as one, and may forward it.
    if (typeof value === 'bigint')
      return allowsBigint || !isSameNumber(String(Number(value)), String(value))
        ? null
        : "this bigint would come back as a number. Give the serde { bigNumbers: 'bigint' }, or a schema with z.bigint()"
    if (typeof value === 'number' || isInvalidDate(value))
      return allowsNaN
        ? null
        : `JSON would turn ${typeof value === 'number' ? value : 'an invalid Date'} into null. Send null or a string, or give the serde { allowNaN: true }`
    return typeof value === 'object' ? findLoss(value!) : `JSON has no ${typeof value}. Leave it out`
  }
}

/** Applies `toJSON` and unwraps a boxed primitive, as `JSON.stringify` does. An invalid `Date` stays, to be reported. */
function convert(given: unknown, path: JsonPath): unknown {
  if ((typeof given !== 'object' && typeof given !== 'bigint') || isInvalidDate(given)) return given
  const { toJSON } = given as { toJSON?: unknown }
  // The JSON of these two is slow to make, and needs no check.
  if (toJSON === Date.prototype.toJSON || Buffer.isBuffer(given)) return null
  if (typeof toJSON === 'function') return toJSON.call(given, String(path.at(-1) ?? ''))
  return ['Number', 'String', 'Boolean'].includes(kindOf(given)) ? given!.valueOf() : given
}

/** @returns null if all of the object's content is in its own enumerable properties */
function findLoss(value: object): string | null {
  const kind = kindOf(value)
  const isEmpty = Object.keys(value).length === 0
  if (kind !== 'Object' && (isEmpty || kind in REMEDIES || ArrayBuffer.isView(value)))
    return `JSON would lose the content of this ${kind}. ${REMEDIES[kind] ?? 'Convert it to a string, an array or a plain object'}`
  const hidden = hiddenStateOf(value)
  if (hidden !== null) return `JSON would lose ${hidden}. ${USE_TO_JSON}`
  for (const name in value)
    if (!Object.hasOwn(value, name) && !['undefined', 'function'].includes(typeof value[name as never]))
      return `JSON would lose its inherited property ${name}. ${USE_TO_JSON}`
  return null
}

/** The quick check, which needs no path. What it doesn't accept gets the full check, which also finds cycles. */
function isPlainData(value: object, depth: number): boolean {
  if (depth === QUICK_DEPTH_MAX) return false
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index += 1) {
      const item: unknown = value[index]
      if (!isPlainScalar(item) && !(typeof item === 'object' && isPlainData(item!, depth + 1))) return false
    }
    return true
  }
  if (value.constructor !== Object) {
    if (value instanceof Date) return !Number.isNaN(value.getTime())
    if ('toJSON' in value || hiddenStateOf(value) !== null || !isOrdinary(value)) return false
  }
  for (const name in value) {
    // In a `for...in` loop, V8 optimizes this call away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(value, name)) return false
    const item = (value as Record<string, unknown>)[name]
    if (isPlainScalar(item) || item === undefined) continue
    if (typeof item !== 'object' || !isPlainData(item!, depth + 1)) return false
  }
  return true
}

function isPlainScalar(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value)
  return typeof value === 'string' || typeof value === 'boolean' || value === null
}

function isInvalidDate(value: unknown): boolean {
  return kindOf(value) === 'Date' && Number.isNaN((value as Date).getTime())
}

function isOrdinary(value: object): boolean {
  return Object.prototype.toString.call(value) === '[object Object]'
}

/** The name of a built-in type, such as `Map`. Unlike `instanceof`, it also works across realms, as under Jest. */
function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

const hiddenStates = new WeakMap<object, string | null>()

/**
 * Finds the getters and private fields of the object's class. Only the class's source text shows the latter.
 * @returns a description of what the object's properties lack, or null
 */
export function hiddenStateOf(value: object): string | null {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === null || prototype === Object.prototype) return null
  let hidden = hiddenStates.get(prototype)
  if (hidden === undefined) {
    const [getter] =
      Object.entries(Object.getOwnPropertyDescriptors(prototype)).find(
        ([name, each]) => 'get' in each && name !== '__proto__',
      ) ?? []
    const type = prototype.constructor as (() => unknown) | undefined
    if (getter !== undefined) hidden = `the getter ${getter} of this ${type?.name ?? 'object'}`
    else if (PRIVATE_FIELD.test(String(type))) hidden = `the private fields of this ${type!.name}`
    else hidden = hiddenStateOf(prototype)
    hiddenStates.set(prototype, hidden)
  }
  return hidden
}
