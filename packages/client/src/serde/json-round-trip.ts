/** Compares a value that is sent with the value that a consumer gets for it. Pure. */
import { isSameNumber, type JsonPath } from '@millrace/base'
import type { SchemaTraits } from './schema-traits.ts'

type Properties = Record<string, unknown>

/** Deeper values may be cycles, which the encoder reports. */
const DEPTH_MAX = 64

/** Whether the schema is sure to judge the value's JSON as it judges the value, so that nothing needs to be read back. */
export function isJsonData(value: unknown, traits: SchemaTraits, depth = 0): boolean {
  if (typeof value !== 'object')
    return typeof value === 'string' || typeof value === 'boolean' || isPlainNumber(value)
  if (value === null) return true
  if (depth === DEPTH_MAX) return false
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index += 1)
      if (!isJsonData(value[index], traits, depth + 1)) return false
    return true
  }
  if (value.constructor !== Object) return traits.restoresDates && value.constructor === Date
  for (const name in value) {
    // In a `for...in` loop, V8 optimizes this call away, but not `Object.hasOwn`.
    if (!Object.prototype.hasOwnProperty.call(value, name)) return false
    const item = (value as Properties)[name]
    if (typeof item === 'string' || (item === undefined && !traits.mayConvert)) continue
    if (typeof item === 'number' ? !isPlainNumber(item) : !isJsonData(item, traits, depth + 1)) return false
  }
  return true
}

function isPlainNumber(value: unknown): boolean {
  return value === 0 ? 1 / value > 0 : Number.isFinite(value)
}

/**
 * Finds the first part that doesn't come back. A schema may add defaults, strip properties, and normalize a part without changing
 * its meaning, because forwarding the result then changes nothing.
 */
export function findChange(sent: unknown, read: unknown, traits: SchemaTraits): JsonPath | undefined {
  if (sent === read || sent === undefined) return undefined
  if (read instanceof Date)
    return sent !== null && new Date(sent as Date).getTime() === read.getTime() ? undefined : []
  const before = contentOf(sent)
  const after = contentOf(read)
  if (!isObject(before) || !isObject(after)) return isSameScalar(before, after) ? undefined : []
  if (Array.isArray(before) && before.length !== after['length']) return []
  for (const name in before) {
    if (before[name] === after[name] || (!traits.reshapes && !Object.hasOwn(after, name))) continue
    const rest = findChange(before[name], after[name], traits)
    if (rest !== undefined) return [name, ...rest]
  }
  return undefined
}

/** A codec may give a `Map`, bytes, or an instance that shows its content only through `toJSON`. */
function contentOf(value: unknown): unknown {
  if (!isObject(value) || Array.isArray(value)) return value
  if (typeof value['toJSON'] === 'function' && !ArrayBuffer.isView(value))
    return (value as unknown as Date).toJSON()
  return Symbol.iterator in value ? [...(value as Iterable<unknown>)] : value
}

function isSameScalar(sent: unknown, read: unknown): boolean {
  // The encoder has accepted this only with `allowNaN`.
  if (typeof sent === 'number' && !Number.isFinite(sent)) return read === null || Object.is(sent, read)
  if (sent === null || read === null || read === undefined) return (sent ?? null) === (read ?? null)
  if (isObject(sent) || isObject(read)) return false
  const [before, after] = [sent as string, read as string].map(String) as [string, string]
  if (typeof read === 'number' && Number(sent) === read) return isSameNumber(after, before)
  return normalize(before) === normalize(after)
}

function normalize(text: string): string {
  return text.normalize('NFKC').trim().toUpperCase()
}

function isObject(value: unknown): value is Properties {
  return typeof value === 'object' && value !== null
}
