/**
 * Writes a value as JSON, after checking what `JSON.stringify` would change. It rejects a part whose content would be lost, and
 * warns of one that only comes back as another type.
 */
import { type JsonPath, stringifyExactJson } from '@millrace/base'
import { fieldName, fieldPattern } from './json-path.ts'
import type { Warn } from './serde-warnings.ts'

export interface JsonEncoderOptions {
  readonly warn: Warn
  /** Whether a schema tells consumers how to restore a `Date` or bytes. */
  readonly hasTypes: boolean
  /** Whether a `bigint` is accepted even if consumers without a schema read it as a number. */
  readonly allowsBigint: boolean
  readonly allowsNaN: boolean
  /** Whether the schema removes this part, so that no consumer gets it. */
  readonly isIgnored: (value: unknown, path: JsonPath, part: unknown) => boolean
}

type IsKnown = (value: object, key: string, depth: number) => boolean

interface Walk {
  readonly root: unknown
  readonly path: (string | number)[]
  hasBigint: boolean
}

/** Deeper values take the slow check, which finds cycles. */
const QUICK_DEPTH_MAX = 64
const DATE_KEYS_MAX = 1000
const REMEDIES: Readonly<Record<string, string>> = {
  Map: 'Convert it with Object.fromEntries(map) or [...map]',
  Set: 'Convert it with [...set]',
  Error: 'Send its fields, such as { name, message }',
  Promise: 'Is an await missing?',
}

export class JsonEncoder {
  readonly #options: JsonEncoderOptions
  /** What the slow check has learned, so that later values with such dates or class instances pass the quick check. */
  readonly #warnedDateKeys = new Set<string>()
  readonly #plainClasses = new WeakSet<object>()

  constructor(options: JsonEncoderOptions) {
    this.#options = options
  }

  /** @throws TypeError that names the field */
  stringify(value: unknown): string {
    if (typeof value === 'object' && value !== null && isPlainData(value, '', 0, this.#isKnown))
      return JSON.stringify(value)
    if (value === undefined || typeof value === 'function' || typeof value === 'symbol')
      throw new TypeError(`JSON has no ${typeof value}`)
    const walk: Walk = { root: value, path: [], hasBigint: false }
    this.#check(value, walk, [])
    // Despite its type, `JSON.stringify` returns undefined if `toJSON` does.
    const text: string | undefined = walk.hasBigint ? stringifyExactJson(value) : JSON.stringify(value)
    if (text === undefined) throw new TypeError('JSON has no undefined')
    return text
  }

  /** Whether an object that is no plain object or array needs neither an error nor a new warning. */
  readonly #isKnown = (value: object, key: string, depth: number): boolean => {
    if (this.#plainClasses.has(value.constructor)) return hasPlainFields(value, depth, this.#isKnown)
    return (
      value instanceof Date &&
      !Number.isNaN(value.getTime()) &&
      (this.#options.hasTypes || this.#warnedDateKeys.has(key))
    )
  }

  #check(given: unknown, walk: Walk, parents: object[]): void {
    if (typeof given === 'string' || typeof given === 'boolean' || given === null) return
    const value = this.#convert(given, walk)
    if (typeof value === 'number') return this.#checkNumber(value, walk)
    if (typeof value === 'bigint') return this.#checkBigint(value, walk)
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return
    const { path } = walk
    if (typeof value !== 'object') {
      if (typeof path.at(-1) === 'number') this.#warn(walk, `is ${typeof value}, and is stored as null`)
      else if (value !== undefined) this.#warn(walk, `is a ${typeof value}, and is not stored`)
      return
    }
    if (parents.includes(value)) throw new TypeError(`${fieldName(path)}: it contains itself`)
    if (!this.#checkKind(value, walk)) return
    parents.push(value)
    for (const step of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      path.push(step)
      this.#check((value as Record<string, unknown>)[step], walk, parents)
      path.pop()
    }
    parents.pop()
  }

  /** Applies `toJSON` and unwraps a boxed primitive, as `JSON.stringify` does. Returns null for a part that needs no more checks. */
  #convert(given: unknown, walk: Walk): unknown {
    if (typeof given !== 'object' && typeof given !== 'bigint') return given
    const { toJSON } = given as { toJSON?: unknown }
    const kind = kindOf(given)
    if (kind === 'Date' && Number.isNaN((given as Date).getTime()))
      this.#rejectNull(walk, given, 'an invalid Date')
    else if (kind === 'Date') {
      if (!this.#options.hasTypes) this.#warnOfDate(walk)
    } else if (ArrayBuffer.isView(given) && kind !== 'DataView') {
      this.#warn(walk, 'is binary, and comes back as an object of numbers. Send it as a base64 string')
      // The elements of other typed arrays may be NaN or bigints.
      if (kind !== 'Uint8Array') return { ...given }
    } else if (typeof toJSON === 'function') return toJSON.call(given, String(walk.path.at(-1) ?? ''))
    else return kind === 'Number' || kind === 'String' || kind === 'Boolean' ? given!.valueOf() : given
    return null
  }

  #checkNumber(value: number, walk: Walk): void {
    if (!Number.isFinite(value)) this.#rejectNull(walk, value, String(value))
    else if (Object.is(value, -0)) this.#warn(walk, 'is -0, and is stored as 0')
  }

  #checkBigint(value: bigint, walk: Walk): void {
    walk.hasBigint = true
    if (this.#options.allowsBigint) return
    const remedy = "Give the serde { bigNumbers: 'bigint' }, or a schema with z.bigint()"
    // A large one is accepted, because consumers get large integers as bigints, and may forward them.
    if (Number.isSafeInteger(Number(value)))
      throw new TypeError(`${fieldName(walk.path)}: a small bigint would come back as a number. ${remedy}`)
    if (String(Number(value)) === String(value))
      this.#warn(walk, `is a bigint that comes back as a number with the same digits. ${remedy}`)
  }

  /** Checks that an object's content is in its properties. @returns whether these need a check */
  #checkKind(value: object, walk: Walk): boolean {
    if (Array.isArray(value)) return true
    const kind = kindOf(value)
    const hasFields = Object.keys(value).length > 0
    if (kind === 'Object' || (hasFields && !(kind in REMEDIES))) {
      const hidden = hiddenStateOf(value)
      if (hidden === null) {
        this.#checkInherited(value, walk)
        const { constructor } = (Object.getPrototypeOf(value) ?? {}) as object
        if (kind === 'Object' && typeof constructor === 'function' && !('toJSON' in value))
          this.#plainClasses.add(constructor)
        return true
      }
      const name = value.constructor.name
      if (hasFields)
        this.#warn(
          walk,
          `is a ${name}, whose private fields and getters are not stored${hidden && `, such as ${hidden}`}`,
        )
      else this.#reject(walk, value, `JSON would turn this ${name} into {}. Give its class a toJSON method`)
    } else if (kind === 'Map' && (value as Map<unknown, unknown>).size === 0)
      this.#warn(walk, `is a Map, which will be rejected once it has entries. ${REMEDIES[kind]}`)
    else {
      const remedy = REMEDIES[kind] ?? 'Convert it to a string, an array or a plain object'
      this.#reject(walk, value, `JSON would lose the content of this ${kind}. ${remedy}`)
    }
    return hasFields
  }

  /** Only warns, because a prototype often holds defaults. It names one property, because the keys may be data. */
  #checkInherited(value: object, { path, ...walk }: Walk): void {
    for (const key in value) {
      if (Object.hasOwn(value, key)) continue
      const item = (value as Record<string, unknown>)[key]
      if (item !== undefined && typeof item !== 'function')
        return this.#warn(
          { ...walk, path: [...path, key] },
          'is inherited, and only own properties are stored',
        )
    }
  }

  #warnOfDate(walk: Walk): void {
    if (this.#warnedDateKeys.size < DATE_KEYS_MAX)
      this.#warnedDateKeys.add(walk.path.findLast((step) => typeof step === 'string') ?? '')
    this.#warn(walk, 'is a Date, and comes back as a string. Send toISOString(), or use z.coerce.date()')
  }

  #rejectNull(walk: Walk, part: unknown, what: string): void {
    if (this.#options.allowsNaN) this.#warn(walk, `is ${what}, and is stored as null`)
    else
      this.#reject(
        walk,
        part,
        `JSON would turn ${what} into null. Send null or a string, or give the serde { allowNaN: true }`,
      )
  }

  #reject(walk: Walk, part: unknown, problem: string): void {
    if (!this.#options.isIgnored(walk.root, walk.path, part))
      throw new TypeError(`${fieldName(walk.path)}: ${problem}`)
    this.#warn(walk, `is not in the schema, and is not stored as it is: ${problem}`)
  }

  #warn({ path }: Walk, problem: string): void {
    this.#options.warn(`${fieldPattern(path)} of a JSON record ${problem}`)
  }
}

/** The quick check, which accepts only what needs neither an error nor a new warning. */
function isPlainData(value: object, key: string, depth: number, isKnown: IsKnown): boolean {
  if (depth === QUICK_DEPTH_MAX) return false
  if (Array.isArray(value)) return hasPlainItems(value, key, depth + 1, isKnown)
  return value.constructor === Object
    ? hasPlainFields(value, depth + 1, isKnown)
    : isKnown(value, key, depth + 1)
}

function hasPlainFields(value: object, depth: number, isKnown: IsKnown): boolean {
  for (const name in value) {
    // In a `for...in` loop, V8 optimizes this call away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(value, name)) return false
    const item = (value as Record<string, unknown>)[name]
    if (typeof item === 'string') continue
    if (typeof item === 'number') {
      if (!isPlainNumber(item)) return false
    } else if (typeof item === 'object') {
      if (item !== null && !isPlainData(item, name, depth, isKnown)) return false
    } else if (typeof item !== 'boolean' && item !== undefined) return false
  }
  return true
}

function hasPlainItems(items: readonly unknown[], key: string, depth: number, isKnown: IsKnown): boolean {
  for (let index = 0; index < items.length; index += 1) {
    const item = items[index]
    if (typeof item === 'object') {
      if (item !== null && !isPlainData(item, key, depth, isKnown)) return false
    } else if (typeof item === 'number') {
      if (!isPlainNumber(item)) return false
    } else if (typeof item !== 'string' && typeof item !== 'boolean') return false
  }
  return true
}

function isPlainNumber(value: number): boolean {
  return value === 0 ? 1 / value > 0 : Number.isFinite(value)
}

/** The name of a built-in type, such as `Map`. Unlike `instanceof`, it also works across realms, as under Jest. */
function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1)
}

const hiddenStates = new WeakMap<object, string | null>()

/**
 * Finds the getters and private fields of the object's class. Only the class's source text shows the latter.
 * @returns a getter's name, an empty string for a private field, or null if there is neither
 */
function hiddenStateOf(value: object): string | null {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return null
  let hidden = hiddenStates.get(prototype)
  if (hidden === undefined) {
    hidden =
      Object.entries(Object.getOwnPropertyDescriptors(prototype)).find(([, each]) => 'get' in each)?.[0] ??
      hiddenStateOf(prototype) ??
      (/\bthis\.#/.test(String(prototype.constructor)) ? '' : null)
    hiddenStates.set(prototype, hidden)
  }
  return hidden
}
