/**
 * Parses a record's JSON, and finds what `JSON.parse` would change. A quick scan of each text decides whether the slow, exact
 * reader is needed. Knows nothing of schemas.
 */
import { isSameNumber, type JsonPath, messageOf, readJson, unsafeIntegerOf } from '@millrace/base'
import { fieldName, fieldPattern, findPart } from './json-path.ts'
import type { Warn } from './serde-warnings.ts'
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

/** A parsed value with parts that its consumer must be told about. */
export class FlaggedJson {
  value: unknown
  readonly integers: LargeInteger[] = []
  /** Whether a number has become an infinity. */
  hasOverflow = false
  /** Whether invalid UTF-8 has become U+FFFD. */
  hasInvalidText = false

  /** @param delivered the value, or a validator's output for it @throws TypeError if it has the infinity */
  requireFinite(delivered: unknown): void {
    const path = this.hasOverflow ? findPart(delivered, isInfinite) : undefined
    if (path !== undefined)
      throw new TypeError(
        `${fieldName(path)}: the number is too large for a double. Give the serde { bigNumbers: 'string' } to read its text, or { bigNumbers: 'round' } for an infinity`,
      )
  }

  /** @param delivered the value, or a validator's output for it */
  findInvalidText(delivered: unknown): JsonPath | undefined {
    if (!this.hasInvalidText) return undefined
    return findPart(delivered, (part) => typeof part === 'string' && part.includes(REPLACEMENT_CHARACTER))
  }
}

/**
 * Finding a duplicate key, or one wrong digit in a short decimal, costs more than parsing. Both are only warned of, and are a
 * habit of the producer, so they are looked for in the first records and in a sample of the rest.
 */
const FIRST_RECORDS = 100
const SAMPLE_INTERVAL = 4099
/** A double keeps all numbers of up to 15 digits, and 17 digits identify any double. */
const DIGITS_SAFE = 15
const DIGITS_OF_DOUBLE = 17
/** A decimal with this many integer digits may be an amount whose cents a double changes, so it is always checked. */
const AMOUNT_DIGITS_MIN = 11
/** Finds what may be a large exponent or invalid UTF-8. It has no quantifier, which lets V8 skip most characters. */
const HINT = /\d[eE][-+\d]\d\d|\uFFFD/
/** Unlike the hint, this rarely matches a hexadecimal id. */
const LARGE_EXPONENT = /(?:^|[\s,:[-])[\d.]+[eE][-+]?\d{3,}(?:$|[\s,\]}])/
const SPACE = 0x20
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const NINE = 0x39
const COLON = 0x3a
const OPENING_BRACKET = 0x5b

/** `toString` calls this undocumented method after checks that cost 5 % of the time to decode a small record. */
type SlicingBuffer = Buffer & { utf8Slice?(start: number, end: number): string }

/** The JSON from `start` on. With it, registry serdes skip the schema id without allocating a Buffer for each record. */
interface JsonPayload {
  readonly bytes: Buffer
  readonly start: number
}

export class JsonDecoder {
  readonly #bigNumbers: BigNumbers | undefined
  readonly #warn: Warn
  #count = 0

  constructor(bigNumbers: BigNumbers | undefined, warn: Warn) {
    this.#bigNumbers = bigNumbers
    this.#warn = warn
  }

  /** @returns the value, or a `FlaggedJson` that holds it */
  parse(stored: Buffer | JsonPayload | null): unknown {
    if (stored === null || ArrayBuffer.isView(stored)) return this.#parse(requireBytes(stored), 0)
    return this.#parse(stored.bytes, stored.start)
  }

  #parse(bytes: Buffer, start: number): unknown {
    const text = (bytes as SlicingBuffer).utf8Slice?.(start, bytes.length) ?? bytes.toString('utf8', start)
    const value: unknown = JSON.parse(text)
    const hasHint = HINT.test(text)
    const hasInvalidText = hasHint && !isUtf8Of(text, bytes, start)
    const isSuspect =
      hasInvalidText ||
      (this.#bigNumbers !== 'round' &&
        (hasLongNumber(bytes, start) || (hasHint && LARGE_EXPONENT.test(text))))
    const isSample = ++this.#count <= FIRST_RECORDS || this.#count % SAMPLE_INTERVAL === 0
    if (!isSuspect && !isSample) return value
    try {
      return this.#read(text, hasInvalidText)
    } catch (error) {
      // The text is valid, so it is only past the exact reader's limits. That fails only a serde that has asked for exact numbers.
      if (!isSuspect) return value
      if (this.#bigNumbers === 'bigint' || this.#bigNumbers === 'string')
        throw new RangeError(`its numbers can't be checked: ${messageOf(error)}`)
      this.#warn(
        'a JSON record is too deep to check, or has too long a number, so it is read as JSON.parse reads it, and its numbers may be rounded',
      )
      return value
    }
  }

  #read(text: string, hasInvalidText: boolean): FlaggedJson {
    const flagged = new FlaggedJson()
    flagged.hasInvalidText = hasInvalidText
    if (text.startsWith('{"$millrace.value":'))
      this.#warn(
        "a JSON record is a state store's value that is wrapped with its types, such as a Date. Read value['$millrace.value']",
      )
    flagged.value = readJson(text, {
      number: (source, path) => this.#numberOf(source, path, flagged),
      onDuplicateKey: (path) =>
        this.#warn(`a JSON record has the key ${fieldPattern(path)} twice, and only its last value is read`),
    })
    return flagged
  }

  #numberOf(source: string, path: JsonPath, flagged: FlaggedJson): number | bigint | string {
    const value = Number(source)
    const mode = this.#bigNumbers
    if (mode === 'round') return value
    const exact = unsafeIntegerOf(source)
    if (exact !== undefined) {
      if (mode === 'string') return String(exact)
      const isNumber = mode === undefined && isSameNumber(String(value), source)
      flagged.integers.push({ path: [...path], exact, isNumber })
      return isNumber ? value : exact
    }
    if (isSameNumber(String(value), source)) return value
    if (mode === 'string') return source
    if (!Number.isFinite(value)) flagged.hasOverflow = true
    else if (!isLongFormOf(value, source))
      this.#warn(
        `${fieldPattern(path)} of a JSON record has more digits than a double holds, and is rounded. ` +
          "Give the serde { bigNumbers: 'string' } to read its text, or { bigNumbers: 'round' } to accept this",
      )
    return value
  }
}

/** Whether the text is the double, printed with 17 digits or more, as C's `%.17g` prints 0.1 as 0.10000000000000001. */
function isLongFormOf(value: number, source: string): boolean {
  const digits = source.replaceAll(/^[-0.]+|\.|e.*/gi, '').length
  return digits >= DIGITS_OF_DOUBLE && digits <= 100 && isSameNumber(value.toPrecision(digits), source)
}

function isInfinite(part: unknown): boolean {
  return part === Infinity || part === -Infinity
}

/** Looks at every 16th byte, which meets each number that is long enough to lose a digit. */
function hasLongNumber(bytes: Buffer, from: number): boolean {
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
    if ((isNumber || start <= from) && mayLoseDigits(bytes, start + 1, at)) return true
  }
  return false
}

function isDigitOrPoint(byte: number): boolean {
  return byte <= NINE && (byte >= ZERO || byte === POINT)
}

function mayLoseDigits(bytes: Buffer, start: number, end: number): boolean {
  let point = start
  while (point < end && bytes[point] !== POINT) point += 1
  // Integers below 9e15, such as times in microseconds, are safe.
  if (point === end) return end - start > DIGITS_SAFE + 1 || bytes[start] === NINE
  if (point - start >= AMOUNT_DIGITS_MIN) {
    const source = bytes.toString('latin1', start, end)
    return String(Number(source)) !== source
  }
  let first = start
  while (first < end && bytes[first]! <= ZERO) first += 1
  return end - first - (first < point ? 1 : 0) > DIGITS_OF_DOUBLE
}
