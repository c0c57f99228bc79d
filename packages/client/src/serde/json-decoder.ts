/**
 * Parses a record's JSON, and finds what `JSON.parse` would change. A quick scan decides whether a text may have such a number. If so,
 * each such number is replaced by a placeholder before the text is parsed. Knows nothing of schemas.
 */
import { isPrintedDouble, isSameNumber, type JsonPath, setOwnValue, unsafeIntegerOf } from '@millrace/base'
import { fieldName, findPart, partAt } from './json-path.ts'
import { isUtf8Of, REPLACEMENT_CHARACTER, requireBytes } from './serde.ts'

/** What a JSON serde makes of a number that a double can't hold. */
export type BigNumbers = 'bigint' | 'string' | 'round'

/** An integer beyond 2^53. */
export interface LargeInteger {
  readonly path: JsonPath
  readonly exact: bigint
  /** True if the value has it as a number, because JavaScript prints that number with the same digits. */
  readonly isNumber: boolean
}

export const UNREADABLE_NUMBER =
  "a double can't hold this number. Give the serde { bigNumbers: 'string' } to read its text, or { bigNumbers: 'round' } for the nearest double"

/** A parsed value with parts that need a decision. They are an error only if the consumer would get them. */
export class FlaggedJson {
  value: unknown
  readonly integers: LargeInteger[] = []
  /** The numbers that can't be read. The value has NaN in their place, which a schema's arithmetic can't hide. */
  readonly unreadable: JsonPath[] = []
  /** Whether invalid UTF-8 has become U+FFFD. */
  hasInvalidText = false

  /** @param output the value, or a validator's output for it @throws RangeError for a changed number, TypeError for changed text */
  deliver(output: unknown): unknown {
    if (this.unreadable.length > 0) {
      const path =
        this.unreadable.find((each) => partAt(output, each) !== undefined) ?? findPart(output, Number.isNaN)
      if (path !== undefined) throw new RangeError(`${fieldName(path)}: ${UNREADABLE_NUMBER}`)
    }
    // A schema such as `z.coerce.number()` accepts a `bigint`, and rounds it.
    for (const { path, exact, isNumber } of this.integers)
      if (!isNumber && partAt(output, path) === Number(exact) && !isDouble(exact))
        throw new RangeError(
          `${fieldName(path)}: the schema rounds this integer. Use z.bigint(), or give the serde { bigNumbers: 'round' }`,
        )
    const invalid = this.hasInvalidText ? findPart(output, hasReplacement) : undefined
    if (invalid !== undefined)
      throw new TypeError(`${fieldName(invalid)}: the text is not valid UTF-8. Read the record with bytes()`)
    return output
  }
}

/** A double keeps all numbers of up to 15 digits, and 17 digits identify any double. */
const DIGITS_SAFE = 15
const DIGITS_OF_DOUBLE = 17
/** Converting digits to a `bigint` takes more than linear time. */
const INTEGER_LENGTH_MAX = 1000
/** Finds what may be a large exponent or invalid UTF-8. It has no quantifier, which lets V8 skip most characters. */
const HINT = /\d[eE][-+\d]\d\d|\uFFFD/
/** Unlike the hint, this rarely matches a hexadecimal id. */
const LARGE_EXPONENT = /(?:^|[\s,:[-])[\d.]+[eE][-+]?\d{3,}(?:$|[\s,\]}])/
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const NINE = 0x39
const COLON = 0x3a
const UPPER_E = 0x45
const OPENING_BRACKET = 0x5b
const BACKSLASH = 0x5c
const LOWER_E = 0x65

/** `toString` calls this undocumented method after checks that cost 5 % of the time to decode a small record. */
type SlicingBuffer = Buffer & { utf8Slice?(start: number, end: number): string }

/** The JSON from `start` on. With it, registry serdes skip the schema id without allocating a Buffer for each record. */
interface JsonPayload {
  readonly bytes: Buffer
  readonly start: number
}

/** @returns the value, or a `FlaggedJson` that holds it */
export function decodeJson(stored: Buffer | JsonPayload | null, mode: BigNumbers | undefined): unknown {
  const isWhole = stored === null || ArrayBuffer.isView(stored)
  const bytes = isWhole ? requireBytes(stored) : stored.bytes
  const start = isWhole ? 0 : stored.start
  const text = (bytes as SlicingBuffer).utf8Slice?.(start, bytes.length) ?? bytes.toString('utf8', start)
  const hasHint = HINT.test(text)
  const hasInvalidText = hasHint && !isUtf8Of(text, bytes, start)
  const isSuspect =
    mode !== 'round' && (hasLongNumber(bytes, start, mode) || (hasHint && LARGE_EXPONENT.test(text)))
  if (!isSuspect && !hasInvalidText) return JSON.parse(text)
  const flagged = new FlaggedJson()
  flagged.hasInvalidText = hasInvalidText
  flagged.value = isSuspect ? parseExactly(text, mode, flagged) : JSON.parse(text)
  return flagged
}

/** Whether a double has this value, or prints these digits. */
export function isDouble(integer: bigint): boolean {
  const nearest = Number(integer)
  return Number.isFinite(nearest) && (BigInt(nearest) === integer || String(nearest) === String(integer))
}

function hasReplacement(part: unknown): boolean {
  return typeof part === 'string' && part.includes(REPLACEMENT_CHARACTER)
}

function parseExactly(text: string, mode: BigNumbers | undefined, flagged: FlaggedJson): unknown {
  // A placeholder is `[marker, digits]`. JSON has only one way to write NUL, so no string of the text equals the marker.
  let escaped = '\\u0000'
  while (text.includes(escaped)) escaped += escaped
  const marker: unknown = JSON.parse(`"${escaped}"`)
  let marked = ''
  let copiedEnd = 0
  let countLeft = 0
  forEachLongNumber(text, (source, at) => {
    if (isReadByParse(source, mode)) return
    marked += `${text.slice(copiedEnd, at)}["${escaped}","${source}"]`
    copiedEnd = at + source.length
    countLeft += 1
  })
  const path: (string | number)[] = []
  const restore = (part: object): unknown => {
    if (Array.isArray(part) && part[0] === marker) {
      countLeft -= 1
      return numberOf(part[1] as string, [...path], mode, flagged)
    }
    for (const step of Array.isArray(part) ? part.keys() : Object.keys(part)) {
      const inner = (part as Record<string, unknown>)[step]
      if (countLeft === 0) break
      if (typeof inner !== 'object' || inner === null) continue
      path.push(step)
      const restored = restore(inner)
      path.pop()
      if (restored !== inner) setOwnValue(part as Record<string, unknown>, String(step), restored)
    }
    return part
  }
  if (countLeft === 0) return JSON.parse(text)
  let value: object
  try {
    value = JSON.parse(marked + text.slice(copiedEnd)) as object
  } catch {
    // The text is invalid. This throws again, with the record's own position.
    return JSON.parse(text)
  }
  return restore(value)
}

/** Visits each number outside the strings that has an exponent, or more than 15 characters. */
function forEachLongNumber(text: string, visit: (source: string, at: number) => void): void {
  const { length } = text
  for (let at = 0; at < length; at += 1) {
    let code = text.charCodeAt(at)
    if (code === QUOTE) {
      while (++at < length && (code = text.charCodeAt(at)) !== QUOTE) if (code === BACKSLASH) at += 1
    } else if (code === MINUS || isDigitOrPoint(code)) {
      const start = at
      while (at + 1 < length && isDigitOrPoint((code = text.charCodeAt(at + 1)))) at += 1
      if (at - start < DIGITS_SAFE && code !== LOWER_E && code !== UPPER_E) continue
      NUMBER.lastIndex = start
      const source = NUMBER.exec(text)?.[0]
      if (source === undefined) return
      visit(source, start)
      at = Math.max(at, start + source.length - 1)
    }
  }
}

function isReadByParse(source: string, mode: BigNumbers | undefined): boolean {
  if (source.length > INTEGER_LENGTH_MAX || unsafeIntegerOf(source) !== undefined) return false
  return mode === 'string' ? isSameNumber(String(Number(source)), source) : isPrintedDouble(source)
}

function numberOf(
  source: string,
  path: JsonPath,
  mode: BigNumbers | undefined,
  flagged: FlaggedJson,
): unknown {
  const exact = source.length > INTEGER_LENGTH_MAX ? undefined : unsafeIntegerOf(source)
  if (mode === 'string') return String(exact ?? source)
  if (exact === undefined) {
    flagged.unreadable.push(path)
    return NaN
  }
  const isNumber = mode === undefined && isSameNumber(String(Number(source)), source)
  flagged.integers.push({ path, exact, isNumber })
  return isNumber ? Number(source) : exact
}

/** Looks at every 16th byte, which meets each number that is long enough to lose a digit. */
function hasLongNumber(bytes: Buffer, from: number, mode: BigNumbers | undefined): boolean {
  const { length } = bytes
  for (let at = from + DIGITS_SAFE; at < length; at += DIGITS_SAFE + 1) {
    let start = at
    while (start >= from && isDigitOrPoint(bytes[start]!)) start -= 1
    if (start === at) continue
    // Only a number that goes on to the 16th byte after its start matters, so the next look is there.
    if (at - start <= DIGITS_SAFE) {
      at = start
      continue
    }
    while (at < length && isDigitOrPoint(bytes[at]!)) at += 1
    const before = bytes[bytes[start] === MINUS ? start - 1 : start] ?? 0
    const isNumber = before === COLON || before === COMMA || before === OPENING_BRACKET || before <= SPACE
    if ((isNumber || start <= from) && mayLoseDigits(bytes, start + 1, at, mode)) return true
  }
  return false
}

function isDigitOrPoint(byte: number): boolean {
  return byte <= NINE && (byte >= ZERO || byte === POINT)
}

function mayLoseDigits(bytes: Buffer, start: number, end: number, mode: BigNumbers | undefined): boolean {
  let point = start
  while (point < end && bytes[point] !== POINT) point += 1
  // Integers below 9e15, such as times in microseconds, are safe.
  if (point - start > DIGITS_SAFE + 1 || (point - start > DIGITS_SAFE && bytes[start] === NINE)) return true
  if (mode === 'string') return point < end || bytes[end] === LOWER_E || bytes[end] === UPPER_E
  let first = start
  while (first < end && bytes[first]! <= ZERO) first += 1
  // Hundreds of leading zeros make a number too small for a double.
  return end - first - (first < point ? 1 : 0) > DIGITS_OF_DOUBLE || first - start > DIGITS_OF_DOUBLE
}
