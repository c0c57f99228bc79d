/** Orders a record's value against the literal of a filter, by the value's type. Pure. */
import { NumberText, printValue, type TypedValue } from './typed-value.ts'

/** A number as 0.digits × 10^exponent. `digits` has no leading or trailing zero, so it is empty for 0. */
interface Decimal {
  readonly sign: number
  readonly digits: string
  readonly exponent: number
}

interface Instant {
  readonly minuteMs: number
  readonly seconds: number
}

const DECIMAL = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i
const INSTANT = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d(?:\.\d+)?))?\s?(Z|[+-]\d\d:?\d\d)?)?$/i
/** Other languages print a double with up to this many digits, such as 0.10000000000000001 for 0.1. */
const DOUBLE_DIGITS = 17

export class Literal {
  /** A string without its quotes, or any other value as JSON. */
  readonly text: string
  readonly #isNumber: boolean
  readonly #decimal: Decimal | null
  readonly #instant: Instant | null
  readonly #secondOfDay: number

  constructor(value: unknown) {
    this.text = textOf(value)
    this.#isNumber = isNumber(value)
    this.#decimal = parseDecimal(this.text)
    this.#instant = this.#isNumber ? instantOfCount(this.text) : parseInstant(this.text)
    this.#secondOfDay = parseTimeOfDay(this.text)
  }

  /** A string equals only the same text, so that "007" is not 7. */
  isEqualTo(typed: TypedValue): boolean {
    return textOf(typed.value) === this.text || (!isPlainText(typed) && this.order(typed) === 0)
  }

  /** Negative if the value is less than this literal, and NaN if they can't be compared. */
  order(typed: TypedValue): number {
    const { value, shape } = typed
    if (typeof value !== 'string' && !isNumber(value)) return Number.NaN
    const text = textOf(value)
    if (shape?.kind === 'integer' && shape.unitsPerSecond !== undefined && this.#decimal === null)
      return compare(Number(text), Math.round(this.#secondOfDay * shape.unitsPerSecond))
    if (isTime(typed)) {
      const instant = parseInstant(text)
      if (instant && this.#instant)
        return instant.minuteMs - this.#instant.minuteMs || instant.seconds - this.#instant.seconds
    } else if (this.#isNumber || !isPlainText(typed)) {
      const round = shape?.kind === 'float' && shape.isSinglePrecision === true ? Math.fround : Number
      const decimal = parseDecimal(text)
      const isDouble = decimal === null ? shape?.kind === 'float' : mayBeDouble(typed, decimal)
      if (isDouble) return compare(round(Number(text)), round(Number(this.text)))
      return decimal && this.#decimal ? compareDecimals(decimal, this.#decimal) : Number.NaN
    }
    return this.#isNumber ? Number.NaN : compare(text, this.text)
  }
}

export function textOf(value: unknown): string {
  return typeof value === 'string' ? value : printValue(value)
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || value instanceof NumberText
}

function isTime({ shape }: TypedValue): boolean {
  return shape?.kind === 'date' || shape?.kind === 'timestamp' || shape?.kind === 'local-timestamp'
}

function isPlainText(typed: TypedValue): boolean {
  const kind = typed.shape?.kind
  const isNumeric = kind === 'integer' || kind === 'decimal' || kind === 'float'
  return typeof typed.value === 'string' && !isNumeric && !isTime(typed)
}

/** Integers and decimals are compared exactly. JSON Schema's "number" can be either of them, or a double. */
function mayBeDouble({ value, shape }: TypedValue, { digits, exponent }: Decimal): boolean {
  if (shape?.kind === 'float' && shape.isSinglePrecision !== undefined) return true
  return isNumber(value) && digits.length > exponent && digits.length <= DOUBLE_DIGITS
}

function parseDecimal(text: string): Decimal | null {
  const match = DECIMAL.exec(text)
  if (match === null) return null
  const [, minus, whole = '', fraction = '', power = '0'] = match
  const all = whole + fraction
  const start = all.search(/[1-9]/)
  if (start < 0) return { sign: 0, digits: '', exponent: 0 }
  let end = all.length
  while (all[end - 1] === '0') end--
  return {
    sign: minus === '-' ? -1 : 1,
    digits: all.slice(start, end),
    exponent: whole.length - start + Number(power),
  }
}

function compareDecimals(one: Decimal, other: Decimal): number {
  return (
    one.sign - other.sign || one.sign * (one.exponent - other.exponent || compare(one.digits, other.digits))
  )
}

/** A time without a zone is in UTC, like the timestamps that are printed. */
function parseInstant(text: string): Instant | null {
  const [, date, minute = '00:00', seconds = '0', zone = 'Z'] = INSTANT.exec(text) ?? []
  const minuteMs = Date.parse(`${date}T${minute}${zone.toUpperCase().replace(/(\d\d)(\d\d)/, '$1:$2')}`)
  return date === undefined || Number.isNaN(minuteMs) ? null : { minuteMs, seconds: Number(seconds) }
}

/** Reads seconds, milliseconds, microseconds or nanoseconds since 1970. From 1973 on, the number of digits tells them apart. */
function instantOfCount(text: string): Instant | null {
  if (!/^\d{9,20}$/.test(text)) return null
  const fractionDigits = 3 * Math.floor((text.length - 9) / 3)
  const whole = Number(text.slice(0, text.length - fractionDigits))
  const seconds = Number(`${whole % 60}.${text.slice(text.length - fractionDigits)}`)
  return { minuteMs: (whole - (whole % 60)) * 1000, seconds }
}

/** NaN for other text. */
function parseTimeOfDay(text: string): number {
  const [, hours, minutes, seconds = 0] = /^(\d\d?):(\d\d)(?::(\d\d(?:\.\d+)?))?$/.exec(text) ?? []
  return Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
}

function compare<T extends number | string>(one: T, other: T): number {
  return one < other ? -1 : one > other ? 1 : one === other ? 0 : Number.NaN
}
