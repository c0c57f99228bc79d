/**
 * Parses a record filter. Its forms:
 *
 *   late                    text anywhere in key, value or headers, ignoring case
 *   key:SFO  key:SF*        the whole key, or its start
 *   header:trace=ab12       a header's whole value; without `=`, records that have the header
 *   $.to.city = BOS         a field of a JSON value; also != < <= > >= and ~ for "contains"
 *   $.items[0]  $.items[*]  records that have this field
 *
 * Anything in double quotes is plain text. Pure.
 */
import { parseExactJson } from './exact-json.ts'
import { type JsonTest, parseJsonTest } from './json-test.ts'

interface Fields {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
}

export type Filter = (record: Fields) => boolean

/** @returns null for an empty filter, which matches everything. @throws FilterError */
export function parseFilter(typed: string): Filter | null {
  const text = typed.trim()
  if (text === '') return null
  const quoted = /^"(.*)"$/s.exec(text)?.[1]
  if (quoted !== undefined) return anywhere(quoted)
  const key = /^key:\s*(.*)$/s.exec(text)?.[1]
  if (key !== undefined) return keyIs(key)
  const [, header, value] = /^header:\s*([^=]+?)\s*(?:=\s*(.*))?$/s.exec(text) ?? []
  if (header !== undefined) return hasHeader(header, value)
  return /^\$[.[]/.test(text) ? matchesJson(parseJsonTest(text)) : anywhere(text)
}

function anywhere(text: string): Filter {
  const wanted = text.toLowerCase()
  const isIn = (bytes: Buffer | null): boolean =>
    bytes !== null && bytes.toString().toLowerCase().includes(wanted)
  return ({ key, value, headers }) =>
    isIn(value) ||
    isIn(key) ||
    headers.some((header) => header.key.toLowerCase().includes(wanted) || isIn(header.value))
}

function keyIs(text: string): Filter {
  if (text.endsWith('*')) {
    const start = Buffer.from(text.slice(0, -1))
    return ({ key }) => key !== null && key.subarray(0, start.length).equals(start)
  }
  const wanted = Buffer.from(text)
  return ({ key }) => key !== null && key.equals(wanted)
}

function hasHeader(name: string, text: string | undefined): Filter {
  return ({ headers }) =>
    headers.some(({ key, value }) => key === name && (text === undefined || value?.toString() === text))
}

function matchesJson(test: JsonTest): Filter {
  return ({ value }) => {
    if (value === null) return false
    try {
      return test(parseExactJson(value.toString()))
    } catch {
      // A value that is not JSON matches no JSON path.
      return false
    }
  }
}
