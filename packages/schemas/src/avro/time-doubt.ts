/** Recognizes numbers that are given as a date or a timestamp, but have another unit or are a date's digits. */
import { looksLikeSeconds } from '@millrace/base'

export interface TimeDoubt {
  /** A sentence that does not quote the number. */
  readonly problem: string
  /** False if the number may also be meant as it is. */
  readonly isCertain: boolean
}

/** 4713 BC, where the dates of databases begin, and the first day after 9999-12-31. */
const DAYS_MIN = -2_440_588
const DAYS_MAX = 2_932_897
const DAY_SECONDS = 86_400
/** Databases write "infinity" as a number at or near the limit of its type. */
const INFINITE_DAYS = 2_147_400_000
const INFINITE_TICKS = 9.22e18
/** The years 1973 to 2286 in seconds. */
const RECENT_SECONDS_MIN = 1e8
const RECENT_SECONDS_MAX = 1e10
const MONTH = '(?:0[1-9]|1[0-2])'
const DAY = String.raw`(?:0[1-9]|[12]\d|3[01])`
const YEAR = String.raw`(?:19|20)\d\d`
/** 241231, 202412 and 2024366. As day counts, these are all after the year 2240. */
const SHORT_DATE = new RegExp(String.raw`^(?:\d\d${MONTH}${DAY}|${YEAR}${MONTH}|${YEAR}[0-3]\d\d)$`)
/** 20241231 and 20241231235959. */
const LONG_DATE = new RegExp(String.raw`^${YEAR}${MONTH}${DAY}(?:[0-2]\d[0-5]\d[0-5]\d)?$`)
const UNITS = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds']
const CONNECT_DATES = new Set<unknown>(['org.apache.kafka.connect.data.Date', 'io.debezium.time.Date'])
/** The digits of a second that each timestamp has. */
const CONNECT_TIMESTAMPS = new Map<unknown, number>([
  ['org.apache.kafka.connect.data.Timestamp', 3],
  ['io.debezium.time.Timestamp', 3],
  ['io.debezium.time.MicroTimestamp', 6],
  ['io.debezium.time.NanoTimestamp', 9],
])

/** @param name the type's `connect.name` */
export function doubtAboutConnectTime(name: unknown, count: number): TimeDoubt | undefined {
  if (CONNECT_DATES.has(name)) return doubtAboutDays(count)
  const digits = CONNECT_TIMESTAMPS.get(name)
  const doubt = digits === undefined ? undefined : doubtAboutTimestamp(count, digits)
  // A time early in 1970 has no other form in this type, so its count must stay possible.
  return doubt && { ...doubt, isCertain: false }
}

export function doubtAboutDays(days: number): TimeDoubt | undefined {
  if (Math.abs(days) < 100_000 || Math.abs(days) >= INFINITE_DAYS) return undefined
  if (days >= DAYS_MIN && days <= DAYS_MAX && !SHORT_DATE.test(String(days))) return undefined
  return { problem: 'a number counts the days since 1970, and this one is centuries away', isCertain: true }
}

/** @param digits 3 if `ticks` are milliseconds, 6 for microseconds, 9 for nanoseconds */
export function doubtAboutTimestamp(ticks: number, digits: number): TimeDoubt | undefined {
  const seconds = ticks / 10 ** digits
  if (isRecent(seconds) || Math.abs(ticks) >= INFINITE_TICKS) return undefined
  const doubt = (finding: string, isCertain: boolean): TimeDoubt => ({
    problem: `a number counts the ${UNITS[digits / 3]} since 1970, and this one ${finding}`,
    isCertain,
  })
  if (LONG_DATE.test(String(ticks))) return doubt('looks like the digits of a date', true)
  if (seconds < DAYS_MIN * DAY_SECONDS || seconds > DAYS_MAX * DAY_SECONDS)
    return doubt('is thousands of years away', true)
  for (let coarser = 0; coarser < digits; coarser += 3) {
    const meantSeconds = ticks / 10 ** coarser
    // A midnight in early 1970 can be a date of birth.
    const isCertain = looksLikeSeconds(meantSeconds) && seconds % DAY_SECONDS !== 0
    if (isRecent(meantSeconds)) return doubt(`looks like ${UNITS[coarser / 3]}`, isCertain)
  }
  return undefined
}

function isRecent(seconds: number): boolean {
  return Math.abs(seconds) >= RECENT_SECONDS_MIN && Math.abs(seconds) < RECENT_SECONDS_MAX
}
