/**
 * Parses a record filter. Its forms:
 *
 *   late                    text anywhere in key, value or headers, ignoring case
 *   key:SFO  key:SF*        the whole key, or its start
 *   header:trace=ab12       a header's whole value; without `=`, records that have the header
 *   $.to.city = BOS         a field of a JSON value; also != < <= > >= and ~ for "contains"
 *   $.items[0]  $.items[*]  records that have this field
 *
 * Anything in double quotes is plain text. A decoded key or value is matched by its JSON, and a field is compared by its
 * type in the schema. Pure.
 */
import { type JsonCondition, jsonConditionOf } from './json-condition.ts'
import type { RawRecord } from './record-decoding.ts'

type FilterableRecord = Pick<RawRecord, 'key' | 'value' | 'headers' | 'decoded' | 'meetsCondition'>

export type Filter = (record: FilterableRecord) => boolean

/** @returns null for an empty filter, which matches everything. @throws FilterError */
export function parseFilter(typed: string): Filter | null {
  const text = typed.trim()
  if (text === '') return null
  const quoted = /^"(.*)"$/s.exec(text)?.[1]
  if (quoted !== undefined) return createTextFilter(quoted)
  const key = /^key:\s*(.*)$/s.exec(text)?.[1]
  if (key !== undefined) return createKeyFilter(key)
  const [, header, value] = /^header:\s*([^=]+?)\s*(?:=\s*(.*))?$/s.exec(text) ?? []
  if (header !== undefined) return createHeaderFilter(header, value)
  const condition = jsonConditionOf(text)
  return condition === null ? createTextFilter(text) : createJsonFilter(condition)
}

function createTextFilter(text: string): Filter {
  const wanted = text.toLowerCase()
  const isIn = (field: Buffer | string | null): boolean =>
    field !== null && field.toString().toLowerCase().includes(wanted)
  return ({ key, value, headers, decoded }) =>
    isIn(decoded?.value?.json ?? value) ||
    isIn(decoded?.key?.json ?? key) ||
    headers.some((header) => header.key.toLowerCase().includes(wanted) || isIn(header.value))
}

function createKeyFilter(text: string): Filter {
  if (text.endsWith('*')) {
    const start = Buffer.from(text.slice(0, -1))
    return (record) => keyOf(record)?.subarray(0, start.length).equals(start) === true
  }
  const wanted = Buffer.from(text)
  return (record) => keyOf(record)?.equals(wanted) === true
}

/** A key that decodes to a string is compared without its quotes. */
function keyOf({ key, decoded }: FilterableRecord): Buffer | null {
  const json = decoded?.key?.json ?? null
  if (json === null) return key
  return Buffer.from(json.startsWith('"') ? (JSON.parse(json) as string) : json)
}

function createHeaderFilter(name: string, text: string | undefined): Filter {
  return ({ headers }) =>
    headers.some(({ key, value }) => key === name && (text === undefined || value?.toString() === text))
}

function createJsonFilter(test: JsonCondition): Filter {
  return ({ value, meetsCondition }) => meetsCondition ?? (value !== null && test(value.toString()))
}
