/**
 * Reads and prints the JSON of schemas. Unlike `JSON.parse`, it accepts a byte order mark and comments, limits the
 * nesting, names the line and column of an error, and rounds no number.
 */
import { isSameNumber, type JsonPath, readJson } from '@millrace/base'
import { SCHEMA_LIMITS } from '@millrace/registry'
import { InvalidSchemaError } from './schema-format.ts'

export { setOwnValue } from '@millrace/base'

export type JsonValue = null | boolean | number | string | ExactNumber | JsonValue[] | JsonObject

/** An ordinary object, in which `__proto__` can be an own key. Use `ownValue` for keys that a user chose. */
export interface JsonObject {
  [key: string]: JsonValue
}

/** A number kept as its source text, because a double could lose precision. `Number()` gives the nearest double. */
export class ExactNumber {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  toString(): string {
    return this.text
  }
}

export interface JsonParseOptions {
  /** The maximum nesting of arrays and objects. Default: enough for `SCHEMA_LIMITS.depthMax` levels of types. */
  readonly depthMax?: number
  /** Makes the value of a number from its text. Default: a `number` if it is exact, otherwise an `ExactNumber`. */
  readonly number?: (text: string) => number | ExactNumber
  readonly onDuplicateKey?: (path: JsonPath) => void
}

export interface JsonPrintOptions {
  /** Spaces for each level. Default: one line without spaces. */
  readonly indent?: number
  readonly sortKeys?: boolean
}

const DEPTH_MAX = 4 * SCHEMA_LIMITS.depthMax

/** If a key occurs twice, its last value counts. @throws InvalidSchemaError */
export function parseJson(text: string, options: JsonParseOptions = {}): JsonValue {
  const { depthMax = DEPTH_MAX, number = parseExactNumber, onDuplicateKey } = options
  try {
    return readJson(text.startsWith('\uFEFF') ? text.slice(1) : text, {
      depthMax,
      number,
      ...(onDuplicateKey && { onDuplicateKey }),
    }) as JsonValue
  } catch (error) {
    // The registry tells an invalid schema from its own failures by the error's class.
    throw error instanceof SyntaxError ? new InvalidSchemaError(error.message) : error
  }
}

/** Prints JSON with the same layout as `JSON.stringify`. */
export function printJson(root: JsonValue, { indent = 0, sortKeys = false }: JsonPrintOptions = {}): string {
  const step = ' '.repeat(indent)
  const colon = indent > 0 ? ': ' : ':'
  const print = (value: JsonValue, margin: string): string => {
    if (value instanceof ExactNumber) return value.text
    if (value === null || typeof value !== 'object') return JSON.stringify(value)
    const inner = margin + step
    let text = ''
    if (Array.isArray(value)) {
      for (const item of value) text += `${text && ','}${inner}${print(item, inner)}`
      return `[${text}${text && margin}]`
    }
    for (const key of sortKeys ? Object.keys(value).toSorted() : Object.keys(value))
      text += `${text && ','}${inner}${JSON.stringify(key)}${colon}${print(value[key]!, inner)}`
    return `{${text}${text && margin}}`
  }
  return print(root, indent > 0 ? '\n' : '')
}

export function isJsonObject(value: unknown): value is JsonObject {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber)
  )
}

/** Like `object[key]`, but ignores inherited properties. */
export function ownValue<T>(object: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined
}

function parseExactNumber(text: string): number | ExactNumber {
  const value = Number(text)
  const isExact = Math.abs(value) <= Number.MAX_SAFE_INTEGER && isSameNumber(String(value), text)
  return isExact ? value : new ExactNumber(text)
}
