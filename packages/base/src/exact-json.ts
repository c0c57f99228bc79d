/** JSON in which integers beyond 2^53, such as 64-bit ids, keep their digits: they are read as `bigint`. Pure. */
import { readJson } from './json-reader.ts'

/**
 * Like `JSON.parse`, but an integer beyond 2^53 that has no exponent becomes a `bigint`. Other numbers become the nearest double;
 * use `readJson` to keep their text. @throws SyntaxError
 */
export function parseExactJson(text: string): unknown {
  const value: unknown = JSON.parse(text)
  // Skip the much slower reader unless the text could contain an unsafe integer, which has at least 16 digits.
  if (!/(?:^|[\s,:[-])\d{16}/.test(text)) return value
  return readJson(text, { number: (number) => unsafeIntegerOf(number) ?? Number(number) })
}

/** Like `JSON.stringify`, but writes a `bigint` as a number with all its digits. */
export function stringifyExactJson(value: unknown): string {
  // Node 20 lacks `JSON.rawJSON`, so each bigint is first written as a string that starts with a marker.
  for (let marker = 'bigint:'; ; marker += marker) {
    let count = 0
    const marked: string | undefined = JSON.stringify(value, (_key, part: unknown) => {
      if (typeof part !== 'bigint') return part
      count++
      return `${marker}${part}`
    })
    if (count === 0) return marked
    const text = marked.replaceAll(new RegExp(`"${marker}(-?\\d+)"`, 'g'), (_match, digits: string) => {
      count--
      return digits
    })
    // A negative count means that one of the value's own strings starts with the marker.
    if (count === 0) return text
  }
}

/** The value of a JSON number that is an integer beyond 2^53 and has no exponent; undefined for other numbers. */
export function unsafeIntegerOf(number: string): bigint | undefined {
  if (number.length < 16 || Number.isSafeInteger(Number(number))) return undefined
  const digits = /^(-?\d+)(?:\.0+)?$/.exec(number)?.[1]
  return digits === undefined ? undefined : BigInt(digits)
}

/** Whether a double, as `String` prints it, has the same digits as the JSON number that it was parsed from. */
export function isSameNumber(printed: string, source: string): boolean {
  return printed === source || significantDigits(printed) === significantDigits(source)
}

/**
 * Whether a JSON number may be a double as some language prints it: with up to 17 digits, or with more that are the double's own,
 * as C's `%.22g` prints 0.1 as 0.1000000000000000055511.
 */
export function isPrintedDouble(source: string): boolean {
  const value = Number(source)
  const { length } = significantDigits(source) ?? ''
  if (value === 0 || !Number.isFinite(value)) return length === 0
  return length <= 17 || (length <= 100 && isSameNumber(value.toPrecision(length), source))
}

function significantDigits(text: string): string | undefined {
  return /[1-9](?:\d*[1-9])?/.exec(text.replaceAll(/\.|e.*/gi, ''))?.[0]
}
