/** Recognizes numbers that are given as a date or a timestamp, but have another unit or are a date's digits. */
import { looksLikeSeconds } from '@millrace/base'
import type { AvroType } from './avro-type.ts'
import { timeOf } from './logical-type-change.ts'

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
const DIGITS_OF_UNITS: Readonly<Record<string, number>> = { ms: 3, us: 6, ns: 9 }

/** Checks a count for a type that its logical type or its `connect.name` makes a date or a timestamp. */
export function doubtAboutTime(type: AvroType, count: number): TimeDoubt | undefined {
  const time = timeOf(type)
  if (time?.unit === 'days') return doubtAboutDays(count)
  if (time?.kind.endsWith('timestamp') !== true) return undefined
  const doubt = doubtAboutTimestamp(count, DIGITS_OF_UNITS[time.unit]!)
  // Without a logical type, a time early in 1970 has no form as text, so its count must stay possible.
  return doubt && { ...doubt, isCertain: doubt.isCertain && time.isStandard }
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
