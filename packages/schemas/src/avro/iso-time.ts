/** Converts dates and timestamps to and from ISO 8601 text, without losing precision. */
import { parseScaledInteger } from './decimal.ts'
import { ValueError } from './value-error.ts'

const DAY_MS = 86_400_000
/** Days in the calendar's 400-year cycle. Used for dates beyond the range of `Date`, such as a database's "infinity". */
const CYCLE_DAYS = 146_097
const TIME = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d{1,9})?))?$/
/** Also matches what SQL databases print, such as `2024-12-31 10:00:00+01`. */
const TIMESTAMP = /^([\d+-]{10,16})[T ]([\d:.]{5,18})(Z|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)?$/

export function formatDate(days: number): string {
  const cycles = Math.floor(days / CYCLE_DAYS)
  const date = new Date((days - cycles * CYCLE_DAYS) * DAY_MS)
  const year = date.getUTCFullYear() + 400 * cycles
  const sign = year < 0 ? '-' : year > 9999 ? '+' : ''
  return `${sign}${zeroPad(Math.abs(year), sign ? 6 : 4)}-${zeroPad(date.getUTCMonth() + 1, 2)}-${zeroPad(date.getUTCDate(), 2)}`
}

export function parseEpochDays(text: unknown): number {
  const match = typeof text === 'string' ? /^([+-]?\d{4,9})-(\d\d)-(\d\d)$/.exec(text) : null
  if (match !== null) {
    const year = Number(match[1])
    const cycles = Math.floor((year - 2000) / 400)
    const days =
      Date.UTC(year - 400 * cycles, Number(match[2]) - 1, Number(match[3])) / DAY_MS + cycles * CYCLE_DAYS
    if (formatDate(days) === text) return days
  }
  throw ValueError.mismatch('a date such as "2024-12-31"', text)
}

/** @param digits 3 if `ticks` are milliseconds, 6 for microseconds, 9 for nanoseconds */
export function formatTimestamp(ticks: bigint, digits: number, isLocal: boolean): string {
  const perSecond = 10n ** BigInt(digits)
  const perDay = 86_400n * perSecond
  const inDay = ((ticks % perDay) + perDay) % perDay
  const clock = new Date(Number(inDay / perSecond) * 1000).toISOString().slice(11, 19)
  return `${formatDate(Number((ticks - inDay) / perDay))}T${clock}.${zeroPad(inDay % perSecond, digits)}${isLocal ? '' : 'Z'}`
}

export function parseTimestamp(text: string, digits: number, isLocal: boolean): bigint {
  const [, date, time = '', zone, sign, zoneHours = '0', zoneMinutes = '0'] = TIMESTAMP.exec(text) ?? []
  const inDay = ticksInDay(time, digits)
  if (inDay === undefined || isLocal !== (zone === undefined)) {
    const example = formatTimestamp(0n, digits, isLocal)
    throw ValueError.mismatch(
      `a timestamp with${isLocal ? 'out' : ''} a time zone, such as "${example}"`,
      text,
    )
  }
  const offsetMinutes = (sign === '-' ? -1 : 1) * (Number(zoneHours) * 60 + Number(zoneMinutes))
  const minutes = parseEpochDays(date) * 24 * 60 - offsetMinutes
  return BigInt(minutes) * 60n * 10n ** BigInt(digits) + inDay
}

export function parseTimeOfDay(text: string, digits: number): number {
  const ticks = ticksInDay(text, digits)
  if (ticks === undefined) throw ValueError.mismatch(`a time such as "23:59:59.${'9'.repeat(digits)}"`, text)
  return Number(ticks)
}

function ticksInDay(text: string, digits: number): bigint | undefined {
  const [match, hour, minute, seconds = '0'] = TIME.exec(text) ?? []
  const inMinute = match === undefined ? undefined : parseScaledInteger(seconds, digits)
  if (inMinute === undefined) return undefined
  return BigInt(Number(hour) * 60 + Number(minute)) * 60n * 10n ** BigInt(digits) + inMinute
}

function zeroPad(value: number | bigint, length: number): string {
  return String(value).padStart(length, '0')
}
