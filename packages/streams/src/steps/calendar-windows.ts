/** Days, weeks and months in a time zone. A period starts at the first instant of its first local day, even if that has no midnight. */
import { ConfigError } from '@millrace/client'
import type { WindowAssigner } from '../core/fixed-windows.ts'

export const CALENDAR_UNITS = ['day', 'week', 'month'] as const

export const WEEKDAYS = [
  'monday',
  'tuesday',
  'wednesday',
  'thursday',
  'friday',
  'saturday',
  'sunday',
] as const

const DAY_MS = 86_400_000
/** 5 January 1970 was a Monday. */
const FIRST_MONDAY = 4
const CACHED_STARTS_MAX = 10_000

export class CalendarWindows implements WindowAssigner {
  readonly #unit: (typeof CALENDAR_UNITS)[number]
  readonly #firstWeekStart: number
  readonly #format: Intl.DateTimeFormat
  /** Periods are numbered from 1970. Their starts are cached, because each takes about 30 calls of `Intl`. */
  readonly #starts = new Map<number, number>()
  #lastPeriod = 0

  /** @param weekStart an index of `WEEKDAYS` @throws ConfigError */
  constructor(unit: (typeof CALENDAR_UNITS)[number], timeZone: string, weekStart: number) {
    this.#unit = unit
    this.#firstWeekStart = FIRST_MONDAY + weekStart
    try {
      this.#format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
    } catch {
      throw new ConfigError(
        `window.timeZone must be an IANA time zone, such as 'Europe/Berlin', not ${JSON.stringify(timeZone)}`,
      )
    }
  }

  firstStart(timeMs: number): number {
    return this.#startOf(this.#periodOf(timeMs))
  }

  nextStart(startMs: number): number {
    return this.endOf(startMs)
  }

  endOf(startMs: number): number {
    return this.#startOf(this.#periodOf(startMs) + 1)
  }

  #periodOf(timeMs: number): number {
    let period = this.#lastPeriod
    if (this.#startOf(period) <= timeMs && timeMs < this.#startOf(period + 1)) return period
    period = Math.floor(timeMs / DAY_MS / { day: 1, week: 7, month: 365.2425 / 12 }[this.#unit])
    while (this.#startOf(period) > timeMs) period--
    while (this.#startOf(period + 1) <= timeMs) period++
    return (this.#lastPeriod = period)
  }

  #startOf(period: number): number {
    const known = this.#starts.get(period)
    if (known !== undefined) return known
    const day = this.#unit === 'week' ? 7 * period + this.#firstWeekStart : period
    const midnightMs = this.#unit === 'month' ? Date.UTC(1970, period) : day * DAY_MS
    if (Number.isNaN(midnightMs)) throw new RangeError('the event time is beyond the calendar')
    let [before, after] = [midnightMs - DAY_MS, midnightMs + DAY_MS]
    while (after - before > 1) {
      const middle = before + Math.floor((after - before) / 2)
      if (middle + this.#offsetAt(middle) >= midnightMs) after = middle
      else before = middle
    }
    if (this.#starts.size === CACHED_STARTS_MAX) this.#starts.clear()
    this.#starts.set(period, after)
    return after
  }

  #offsetAt(timeMs: number): number {
    const [, sign, hours = 0, minutes = 0, seconds = 0] =
      /GMT(.)(\d+):(\d+)(?::(\d+))?/.exec(this.#format.format(timeMs)) ?? []
    return (sign === '+' ? 1000 : -1000) * (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds))
  }
}
