/**
 * Finds the times that a parsed cron expression matches, on a clock without offsets. croner's own search gives the same times,
 * but it would add its job runner and its time zones to every producer's bundle.
 */
import type { CronPattern } from 'croner'

const YEAR_MAX = 9999
/** In an entry of `dayOfWeek`, the lower bits stand for the first to the fifth such day of a month, and this one for the last. */
const LAST_OF_MONTH = 32
const [SUNDAY, SATURDAY] = [0, 6]

/** @returns the first whole second after `afterMs` that matches; Infinity if there is none */
export function nextMatch(pattern: CronPattern, afterMs: number): number {
  const fromMs = Math.floor(afterMs / 1000) * 1000 + 1000
  // There are only 14 calendars, and searching each once limits the time that an expression without a match takes.
  const searched = new Set<number>()
  for (let year = new Date(fromMs).getUTCFullYear(); year <= YEAR_MAX; year++) {
    const [startMs, endMs] = [Date.UTC(year), Date.UTC(year + 1)]
    const calendar = endMs - startMs + new Date(startMs).getUTCDay()
    if (pattern.year[year] === 0 || searched.has(calendar)) continue
    for (const date = new Date(Math.max(fromMs, startMs)); date.getTime() < endMs;) {
      const candidateMs = skipMismatch(pattern, date)
      if (candidateMs === date.getTime()) return candidateMs
      date.setTime(candidateMs)
    }
    if (startMs >= fromMs) searched.add(calendar)
  }
  return Infinity
}

/** Advances the largest field that doesn't match, and resets the smaller ones. @returns the date's own time if it matches */
function skipMismatch(pattern: CronPattern, date: Date): number {
  const [year, month, day] = [date.getUTCFullYear(), date.getUTCMonth(), date.getUTCDate()]
  const [hour, minute, second] = [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()]
  if (pattern.month[month] === 0) return Date.UTC(year, nextValue(pattern.month, month))
  if (!matchesDay(pattern, year, month, day)) return Date.UTC(year, month, day + 1)
  if (pattern.hour[hour] === 0) return Date.UTC(year, month, day, nextValue(pattern.hour, hour))
  if (pattern.minute[minute] === 0) return Date.UTC(year, month, day, hour, nextValue(pattern.minute, minute))
  return Date.UTC(year, month, day, hour, minute, nextValue(pattern.second, second))
}

/** @returns the field's length if no value is left, which `Date.UTC` carries into the next larger field */
function nextValue(field: readonly number[], from: number): number {
  let value = from
  while (field[value] === 0) value += 1
  return value
}

function matchesDay(pattern: CronPattern, year: number, month: number, day: number): boolean {
  const lastDay = new Date(Date.UTC(year, month + 1, 0)).getUTCDate()
  const weekdayOf = (of: number): number => new Date(Date.UTC(year, month, of)).getUTCDay()
  // `W` stays within the month.
  const nearestWorkday = (to: number): number => {
    if (weekdayOf(to) === SATURDAY) return to === 1 ? 3 : to - 1
    if (weekdayOf(to) === SUNDAY) return to === lastDay ? to - 2 : to + 1
    return to
  }
  const isDayOfMonth =
    pattern.day[day - 1] !== 0 ||
    (pattern.lastDayOfMonth && day === lastDay) ||
    (pattern.lastWeekday && day === nearestWorkday(lastDay)) ||
    pattern.nearestWeekdays.some((isSet, at) => isSet !== 0 && at < lastDay && day === nearestWorkday(at + 1))
  if (pattern.starDOW) return isDayOfMonth
  const weeks = (1 << Math.floor((day - 1) / 7)) | (day + 7 > lastDay ? LAST_OF_MONTH : 0)
  const isDayOfWeek = (pattern.dayOfWeek[weekdayOf(day)]! & weeks) !== 0
  return pattern.useAndLogic || pattern.starDOM ? isDayOfMonth && isDayOfWeek : isDayOfMonth || isDayOfWeek
}
