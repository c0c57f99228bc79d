/** Converts dates and times, as people and spreadsheets write them, to ISO 8601. Pure. */
import { parseDateTime } from '../records/date-time.ts'
import { AmbiguousCellError, CellError } from './cell-error.ts'
import { choiceHint, type DateOrder } from './csv-options.ts'

export interface DateStyle {
  /** The order of dates with the year last, by their separator. It is missing if neither the file nor an option tells it. */
  readonly dateOrders: ReadonlyMap<string, DateOrder>
  readonly twoDigitYearStart: number | null
}

/** How dates with the year last are written, as far as their cells show it. */
export interface DateFormat {
  readonly separator: string
  readonly yearDigits: number
  /** Whether a day or month below 10 has a leading zero. */
  readonly isPadded: boolean | null
  /** The order that a cell proves, as 31/01/2024 does. */
  readonly order: DateOrder | null
}

interface DateTime {
  readonly date: string
  readonly time: string | null
  readonly zone: string | null
}

const MONTHS = 'january february march april may june july august september october november december'.split(
  ' ',
)
const YEAR_FIRST = /^(\d{4})([-/.])(\d\d?)\2(\d\d?)(?!\d)|^((?:19|20)\d\d)(\d\d)(\d\d)(?!\d)/
const YEAR_LAST = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)(?!\d)/
const DAY_AND_NAME = /^(?<day>\d\d?)\.?[- ](?<name>[a-z]{3,9})\.?[- ](?<year>\d{4}|\d\d)(?!\d)/i
const NAME_AND_DAY = /^(?<name>[a-z]{3,9})\.? (?<day>\d\d?),? (?<year>\d{4})(?!\d)/i
const TIME = /^(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9}))?)?(?:\s?([ap])m)?$/i
const ZONE = /\s?(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?)$/i
/** Seconds, milliseconds, microseconds or nanoseconds since 1970. The length tells the unit for the years 2001 to 2033. */
const EPOCH_TIME = /^(1\d{9})((?:\d{3}){0,3})$/
const ORDER_HINT = choiceHint('--date-order', ['dmy', 'mdy'])

export function looksLikeDate(cell: string): boolean {
  return [YEAR_FIRST, YEAR_LAST, DAY_AND_NAME, NAME_AND_DAY].some((pattern) => pattern.test(cell))
}

/** @returns null unless the cell is a date with the year last */
export function dateFormatOf(cell: string): DateFormat | null {
  const [, first, separator, second, year] = YEAR_LAST.exec(cell) ?? []
  if (year === undefined) return null
  const small = [first!, second!].find((part) => Number(part) < 10)
  return {
    separator: separator!,
    yearDigits: year.length,
    isPadded: small === undefined ? null : small.length === 2,
    order: provenOrder(Number(first), Number(second)),
  }
}

function provenOrder(first: number, second: number): DateOrder | null {
  return first > 12 ? 'dmy' : second > 12 ? 'mdy' : null
}

/** @throws CellError */
export function readDate(cell: string, style: DateStyle): string {
  const { date, time } = readDateTime(cell, style)
  if (time === null || !/[1-9]/.test(time)) return date
  throw new CellError('has a time of day, but the field is a date', 'Remove the time.')
}

/** A time without a zone is UTC, unless the field is a local timestamp. @throws CellError */
export function readTimestamp(cell: string, style: DateStyle, isLocal: boolean): string {
  const [, seconds, fraction] = (isLocal ? null : EPOCH_TIME.exec(cell)) ?? []
  if (seconds !== undefined)
    return `${new Date(Number(seconds) * 1000).toISOString().slice(0, 19)}${fraction ? `.${fraction}` : ''}Z`
  const { date, time, zone } = readDateTime(cell, style)
  if (isLocal && zone !== null)
    throw new CellError('has a time zone, but the field is a local timestamp', 'Remove the zone.')
  return `${date}T${time ?? '00:00:00'}${isLocal ? '' : (zone ?? 'Z')}`
}

/** @throws CellError */
export function readTime(cell: string): string {
  const [, hours, minutes, seconds = '00', fraction, half] = TIME.exec(cell) ?? []
  if (hours === undefined || Number(hours) > (half === undefined ? 23 : 12))
    throw new CellError('has no valid time of day', 'Write times as 17:30:00, and zones as Z or +01:00.')
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0)
  return `${twoDigits(hour)}:${minutes}:${seconds}${fraction === undefined ? '' : `.${fraction}`}`
}

function readDateTime(cell: string, style: DateStyle): DateTime {
  const { length, year, month, day, order } = splitDate(cell, style)
  const date = `${fullYear(year, style)}-${twoDigits(month)}-${twoDigits(day)}`
  if (parseDateTime(date) === null) {
    const reading = order === undefined ? '' : ` with the ${order === 'mdy' ? 'month' : 'day'} first`
    throw new CellError(`is not a day of the calendar${reading}`, 'Write dates as 2024-12-31.')
  }
  if (length === cell.length) return { date, time: null, zone: null }
  const rest = cell.slice(length).replace(/^(?:T|,? +)/i, '')
  const zone = ZONE.exec(rest)
  return {
    date,
    time: readTime(rest.slice(0, zone?.index)),
    zone: zone === null ? null : zone[1] === undefined ? 'Z' : `${zone[1]}:${zone[2] ?? '00'}`,
  }
}

function splitDate(
  cell: string,
  { dateOrders }: DateStyle,
): { length: number; year: string; month: number; day: number; order?: DateOrder } {
  const iso = YEAR_FIRST.exec(cell)
  if (iso !== null) {
    const [text, year = iso[5]!, , month = iso[6], day = iso[7]] = iso
    return { length: text.length, year, month: Number(month), day: Number(day) }
  }
  const [text, first, separator, second, year] = YEAR_LAST.exec(cell) ?? []
  if (text !== undefined) {
    const order =
      dateOrders.get(separator!) ??
      provenOrder(Number(first), Number(second)) ??
      (Number(first) === Number(second) ? 'dmy' : null)
    if (order === null) throw new AmbiguousCellError('can have the day or the month first', ORDER_HINT)
    const [day, month] = order === 'dmy' ? [first, second] : [second, first]
    return { length: text.length, year: year!, month: Number(month), day: Number(day), order }
  }
  const named = DAY_AND_NAME.exec(cell) ?? NAME_AND_DAY.exec(cell)
  const { name, day, year: namedYear } = named?.groups ?? {}
  const month = name === undefined ? 0 : MONTHS.findIndex((full) => full.startsWith(name.toLowerCase())) + 1
  if (named !== null && month > 0)
    return { length: named[0].length, year: namedYear!, month, day: Number(day) }
  throw new CellError(
    /^[\d.,]+$/.test(cell) ? "is a number, not a date; it may be a spreadsheet's day count" : 'is not a date',
    'Write dates as 2024-12-31, and times as 2024-12-31T17:30:00Z. In a spreadsheet, give the column that format.',
  )
}

function fullYear(year: string, { twoDigitYearStart: start }: DateStyle): string {
  if (year.length === 4) return year
  if (start !== null) return String(start + ((Number(year) - (start % 100) + 100) % 100))
  throw new CellError(
    'has a year without its century',
    'Write four digits. If the year comes last, you can add --two-digit-year-start 1950 for the years 1950 to 2049.',
  )
}

function twoDigits(number: number): string {
  return String(number).padStart(2, '0')
}
