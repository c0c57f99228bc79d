/**
 * Turns an application's cron expression into the one that is stored, and rejects those that another scheduler reads differently.
 *
 * Only a new call passes through here. So a stored schedule keeps running, and a 0.5.0 scheduler gets only syntax that it knows.
 * Invariant: an accepted expression that croner knows is stored unchanged, so registering it again can't shift it.
 */
import { ConfigError } from '@millrace/client'
import { CronSchedule, requireExpression } from './cron-schedule.ts'

/** The values of seconds, minutes, hours, day of month, month, day of week and year. */
const RANGES = [
  [0, 59],
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
  [1, 9999],
] as const
const [DAY, WEEKDAY] = [3, 5]
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']
/** A number in the day-of-week field that is neither a step nor the count after `#`. */
const WEEKDAY_NUMBER = /(?<![#/\d])(\d)(?!\d)(L?)/gi
const EVERY_DAY = /^(?:1-31|\*)(?:\/1)?$/
const EVERY_WEEKDAY = /^(?:0-[67]|1-7|SUN-SAT|MON-SUN|\*|\w+(?:,\w+){6,})(?:\/1)?$/i
const JENKINS_HASH = /(?<![A-Z])H(?:\((\d+)-(\d+)\))?(\/\d+)?(?![A-Z])/g

/** @throws ConfigError with the equivalent expression */
export function normalizeCron(expression: string): string {
  requireExpression(expression)
  const name = `cron ${JSON.stringify(expression)}`
  const wrapped = /^\s*cron\((.*)\)\s*$/i.exec(expression)?.[1]
  const fields = (wrapped ?? expression).trim().split(/\s+/)
  const reject = (problem: string, equivalent: readonly string[]): ConfigError =>
    new ConfigError(`${name} ${problem}${suggest('Write', equivalent)}`)
  if (/^(rate\(|@every$)/i.test(fields[0]!)) throw new ConfigError(`${name} is an interval: use everyMs`)
  if (/^(CRON_)?TZ=/.test(fields[0]!)) throw new ConfigError(`${name} names a time zone: use timeZone`)
  if (fields.length < 5 || fields.length > 7) return expression
  if (fields.length === 6 && (wrapped !== undefined || fields[2] === '?' || fields[4] === '?'))
    throw reject(
      "is in AWS EventBridge's syntax, whose six fields end with the year. Here, six fields begin with seconds",
      fromEventBridge(fields),
    )
  const unhashed = mapFields(fields, withoutHash)
  if (unhashed.join() !== fields.join())
    throw reject("has Jenkins's H, which is not supported, so choose a time", unhashed)
  const timeCount = fields.length === 5 ? DAY - 1 : DAY
  if (fields.slice(0, timeCount).includes('?'))
    throw reject(
      'has ? in place of a time, which means the time of the start in some schedulers, so choose a number, or * for every value',
      fields.map((field, at) => (at < timeCount && field === '?' ? '*' : field)),
    )
  if (mayHaveQuartzWeekdays(fields)) {
    const quartz = fields.with(WEEKDAY, nameWeekdays(fields[WEEKDAY]!, 1))
    const problem = 'has ? and a weekday number. In Quartz, 1 is Sunday; in Spring, it is Monday'
    const spring = fields.with(WEEKDAY, nameWeekdays(fields[WEEKDAY]!, 0))
    throw new ConfigError(
      `${name} ${problem}${suggest("For Quartz's meaning, write", quartz)}${suggest('Otherwise write', spring)}`,
    )
  }
  const weekdayAt = fields.length === 5 ? WEEKDAY - 1 : WEEKDAY
  const listed = fields[weekdayAt]!.split(',').map(listStepToSunday).join()
  if (listed !== fields[weekdayAt])
    throw reject(
      'has a step of weekdays that includes Sunday in some schedulers only, so list the days, with or without SUN',
      fields.with(weekdayAt, listed),
    )
  const expanded = mapFields(fields, withStepRanges)
  checkDayFields(name, expanded, weekdayAt)
  return expanded.join() === fields.join() ? expression : expanded.join(' ')
}

/** Other schedulers take a day field for unrestricted if it has every value, or begins with `*`. @throws ConfigError */
function checkDayFields(name: string, fields: readonly string[], weekdayAt: number): void {
  const dayAt = weekdayAt - (WEEKDAY - DAY)
  const [day, weekday] = [fields[dayAt]!, fields[weekdayAt]!]
  const isRestricted = (field: string): boolean => field !== '*' && field !== '?'
  // With a plus sign, a day must match both fields.
  if (!isRestricted(day) || !isRestricted(weekday) || weekday.startsWith('+')) return
  const [isEveryDay, isEveryWeekday] = [EVERY_DAY.test(day), EVERY_WEEKDAY.test(weekday)]
  if (isEveryDay && isEveryWeekday) return
  const hasAll = isEveryDay || isEveryWeekday
  if (!hasAll && !day.startsWith('*') && !weekday.startsWith('*')) return
  const both = hasAll
    ? fields.with(isEveryDay ? dayAt : weekdayAt, '*')
    : fields.with(weekdayAt, `+${weekday}`)
  const either = fields
    .with(dayAt, hasAll ? '*' : day.replace(/^\*/, '1-31'))
    .with(weekdayAt, hasAll ? '*' : weekday.replace(/^\*/, '0-6'))
  throw new ConfigError(
    `${name} restricts both day fields, and schedulers disagree on whether a day must match both${suggest('For both, write', both)}${suggest('For either, write', either)}`,
  )
}

/** @returns the days of `N/M`, if they reach 7; otherwise the part itself */
function listStepToSunday(part: string): string {
  const [, start = '', step = ''] = /^([1-6]|[a-z]{3})\/([1-6])$/i.exec(part) ?? []
  const first = /\d/.test(start) ? Number(start) : WEEKDAYS.indexOf(start.toUpperCase())
  const steps = (7 - first) / Number(step)
  if (first < 1 || !Number.isInteger(steps)) return part
  return Array.from({ length: steps + 1 }, (_, at) => WEEKDAYS[(first + at * Number(step)) % 7]).join()
}

/** Quartz requires the `?`, and has no weekday 0. */
function mayHaveQuartzWeekdays(fields: readonly string[]): boolean {
  if (fields.length === 5 || fields[DAY] !== '?' || fields[WEEKDAY] === '1-7') return false
  const numbers = [...fields[WEEKDAY]!.matchAll(WEEKDAY_NUMBER)].map(([, digit]) => Number(digit))
  return numbers.length > 0 && numbers.every((number) => number >= 1 && number <= 7)
}

function fromEventBridge(fields: readonly string[]): string[] {
  const [minute, hour, day, month, weekday, year] = fields.map((field) => (field === '?' ? '*' : field))
  const times = [minute!, hour!, day!, month!, weekday === 'L' ? 'SAT' : nameWeekdays(weekday!, 1)]
  return year === '*' ? times : ['0', ...times, year!]
}

/** @param sunday its number in `field` */
function nameWeekdays(field: string, sunday: 0 | 1): string {
  return field.replace(WEEKDAY_NUMBER, (whole, digit: string, last: string) => {
    const name = WEEKDAYS[(Number(digit) - sunday) % 7]
    return name === undefined ? whole : name + (last === '' ? '' : '#L')
  })
}

function mapFields(
  fields: readonly string[],
  map: (field: string, first: number, last: number) => string,
): string[] {
  return fields.map((field, index) => {
    const [first, last] = RANGES[fields.length === 5 ? index + 1 : index]!
    return map(field, first, last)
  })
}

function withoutHash(field: string, first: number): string {
  return field.replace(JENKINS_HASH, (_, from?: string, to?: string, step?: string) => {
    if (step === undefined) return from ?? String(first)
    return from === undefined ? `*${step}` : `${from}-${to}${step}`
  })
}

/** Rewrites `N/M`, which means every Mth value from N on, because croner takes a step only after `*` or a range. */
function withStepRanges(field: string, first: number, last: number): string {
  // Only a bare `*` in one day field leaves the choice of days to the other.
  if (field === `${first}/1`) return '*'
  return field.replace(/(?<=^|,)(\d*|[a-z]{3})(?=\/\d+(?:,|$))/gi, (start) =>
    start === '' || Number(start) === first ? '*' : `${start}-${Number(start) > last ? start : last}`,
  )
}

/** @returns a sentence with the expression; empty if that is not valid either */
function suggest(lead: string, fields: readonly string[]): string {
  try {
    CronSchedule.parse(mapFields(fields, withStepRanges).join(' '), 'UTC')
    return `. ${lead} '${fields.join(' ')}'`
  } catch (error) {
    if (error instanceof ConfigError) return ''
    throw error
  }
}
