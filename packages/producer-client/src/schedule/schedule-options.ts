/** What applications pass to `Producer.schedule`, and the checks that reject a wrong time at the call. */
import { isDate } from 'node:util/types'
import {
  anything,
  belongsToScheduler,
  changelogTopicOf,
  int,
  oneOf,
  type OptionTable,
  scheduleTopicOf,
  withDefault,
} from '@millrace/base'
import { CALL_OPTIONS, checkOptions, ConfigError } from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import { normalizeCron } from './cron-dialects.ts'
import { CronSchedule } from './cron-schedule.ts'
import { IntervalSchedule } from './interval-schedule.ts'
import {
  DEDUPLICATE_MS_MAX,
  EVERY_MS_MAX,
  EVERY_MS_MIN,
  MISSED_POLICIES,
  TIME_MS_MAX,
} from './schedule-record.ts'
import type { RecurringTiming, ScheduleTiming } from './schedule-record.ts'

/** Options of `producer.schedule`. Give one of `delayMs`, `at`, `cron` and `everyMs`. With `deduplicateBy: 'id'`, the default is now. */
export interface ScheduleOptions extends CallOptions {
  /** Sends the message after this long. */
  readonly delayMs?: number | undefined
  /** Sends the message at this time: a `Date`, milliseconds since 1970, or an ISO 8601 string with an offset. A past time means now. */
  readonly at?: Date | number | string | undefined
  /** Sends the message at each occurrence of this cron expression. It has five fields, or six with seconds first. Needs `id`. */
  readonly cron?: string | undefined
  /** Sends the message at each multiple of this interval since 1970, so 3,600,000 means every full hour in UTC. From 100 ms to 366 days. Needs `id`. */
  readonly everyMs?: number | undefined
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string | undefined
  /**
   * Which occurrences of `cron` or `everyMs` are sent after an outage of more than a minute: only the `latest` (default), `all` up to a
   * limit of 1,000, or none with `skip`.
   */
  readonly missed?: 'latest' | 'all' | 'skip' | undefined
  /** Names the message within its topic, in up to 200 bytes. It replaces an unsent message with this id, but see `deduplicateBy`. Default: a new unique id. */
  readonly id?: string | undefined
  /**
   * Which calls are duplicates, and are ignored. With `content` (default): those that repeat the id, key, value and `delayMs` or `at` of
   * a sent message. With `id`: all whose id is unsent or was sent, so the first call wins.
   */
  readonly deduplicateBy?: 'content' | 'id' | undefined
  /**
   * How long a sent message with an `id` is remembered, to find duplicates. With 0, this call is never the duplicate of a sent message.
   * Default: one day with `at` or `deduplicateBy: 'id'`, and otherwise 0, because a polling loop or an inactivity timer repeats its
   * call on purpose.
   */
  readonly deduplicateMs?: number | undefined
}

/** The result of `producer.schedule`. */
export interface ScheduleResult {
  /** Pass it to `cancelScheduled`. */
  readonly id: string
  /** When the message or the next occurrence is due, in milliseconds since 1970. A duplicate gets its own time, although it is ignored. */
  readonly dueAt: number
}

const SCHEDULE_OPTIONS = {
  ...CALL_OPTIONS,
  delayMs: anything(),
  at: anything(),
  cron: anything(),
  everyMs: int(EVERY_MS_MIN, EVERY_MS_MAX),
  timeZone: withDefault(anything(), 'UTC'),
  missed: oneOf(MISSED_POLICIES, 'latest'),
  id: anything(),
  deduplicateBy: oneOf(['content', 'id'], 'content'),
  deduplicateMs: int(0, DEDUPLICATE_MS_MAX),
} satisfies OptionTable<ScheduleOptions>

const ID_BYTES_MAX = 200
const TOPIC_LENGTH_MAX = 249
const DEDUPLICATE_MS_DEFAULT = 24 * 3_600_000
/** A lower time is before 1974, and so most likely counts seconds. */
const TIME_MS_MIN = 1e11
/** A longer delay is over 31 years, and so most likely is a time. */
const DELAY_MS_MAX = 1e12
const ISO_TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(Z|[+-]\d\d:\d\d)?$/

/** @throws ConfigError with the reason */
export function resolveTiming(options: ScheduleOptions, nowMs: number): ScheduleTiming {
  requireKnownOptions(options)
  const { at, cron, everyMs, id } = options
  const givenCount = [options.delayMs, at, cron, everyMs].filter((given) => given !== undefined).length
  if (givenCount > 1 || (givenCount === 0 && options.deduplicateBy !== 'id'))
    throw new ConfigError(
      'schedule takes exactly one of delayMs, at, cron and everyMs: schedule(topic, record, { delayMs })',
    )
  if (id !== undefined) requireId(id)
  if (cron !== undefined) return resolveCron(normalizeCron(cron), options, nowMs)
  if (options.timeZone !== undefined) throw new ConfigError('timeZone goes only with cron')
  if (everyMs !== undefined) return resolveInterval(everyMs, options)
  if (options.missed !== undefined) throw new ConfigError('missed goes only with cron or everyMs')
  const deduplication = resolveDeduplication(options)
  if (at !== undefined) return { at: toTimeMs(at), ...deduplication }
  const { delayMs = 0 } = options
  if (typeof delayMs !== 'number' || !(delayMs >= 0 && delayMs <= DELAY_MS_MAX))
    throw new ConfigError(
      `delayMs must be a number of milliseconds from 0 to 31 years, not ${describe(delayMs)}. For a point in time, use at`,
    )
  return { at: Math.ceil(nowMs + delayMs), delayMs: Math.ceil(delayMs), ...deduplication }
}

/** @throws ConfigError */
export function requireId(id: unknown): void {
  if (typeof id === 'string' && id !== '' && id.isWellFormed() && Buffer.byteLength(id) <= ID_BYTES_MAX)
    return
  throw new ConfigError(
    `the id of a scheduled message must be a string of 1 to ${ID_BYTES_MAX} bytes, not ${describe(id)}`,
  )
}

/** @returns the name of the topic @throws ConfigError if it can't have scheduled messages */
export function requireTarget(topic: string | { readonly name: string }): string {
  const name: unknown = typeof topic === 'string' ? topic : (topic as { name?: unknown } | undefined)?.name
  if (typeof name !== 'string' || name === '')
    throw new ConfigError("scheduled messages need a topic: a name such as 'orders', or one from topic()")
  if (belongsToScheduler(name))
    throw new ConfigError(`${name} belongs to a scheduler: name the topic that the messages are for`)
  const lengthMax = TOPIC_LENGTH_MAX - changelogTopicOf(scheduleTopicOf(''), '_checkpoint').length
  if (name.length > lengthMax)
    throw new ConfigError(`the name of a topic with scheduled messages may have ${lengthMax} characters`)
  return name
}

function requireKnownOptions(options: ScheduleOptions): void {
  if (typeof options !== 'object' || (options as unknown) === null || isDate(options))
    throw new ConfigError('schedule takes a topic, a record and a time: schedule(topic, record, { delayMs })')
  checkOptions('schedule', SCHEDULE_OPTIONS, options)
}

function resolveDeduplication(options: ScheduleOptions): { deduplicateMs?: number; deduplicateBy?: 'id' } {
  const { id, at, deduplicateBy } = options
  const isById = deduplicateBy === 'id'
  if (id === undefined && isById) throw new ConfigError("deduplicateBy: 'id' needs an id")
  const { deduplicateMs = isById || (id !== undefined && at !== undefined) ? DEDUPLICATE_MS_DEFAULT : 0 } =
    options
  if (id === undefined && deduplicateMs > 0) throw new ConfigError('deduplicateMs needs an id')
  return { ...(deduplicateMs > 0 && { deduplicateMs }), ...(isById && { deduplicateBy }) }
}

function resolveCron(cron: string, options: ScheduleOptions, nowMs: number): ScheduleTiming {
  const { timeZone = SCHEDULE_OPTIONS.timeZone.default } = options
  if (CronSchedule.parse(cron, timeZone).next(nowMs) === Infinity)
    throw new ConfigError(`cron ${JSON.stringify(cron)} never matches a future date`)
  return { cron, timeZone, ...resolveRecurrence('cron', options) }
}

function resolveInterval(everyMs: number, options: ScheduleOptions): ScheduleTiming {
  const cron = new IntervalSchedule(everyMs).fallbackCron
  return { cron, timeZone: 'UTC', ...resolveRecurrence('everyMs', options), everyMs }
}

/** Checks the options that `cron` and `everyMs` share. */
function resolveRecurrence(
  kind: 'cron' | 'everyMs',
  options: ScheduleOptions,
): Pick<RecurringTiming, 'missed'> {
  const { missed = SCHEDULE_OPTIONS.missed.default } = options
  if (options.id === undefined)
    throw new ConfigError(`${kind} needs an id, or each start of the application would add another schedule`)
  const misplaced = (['deduplicateMs', 'deduplicateBy'] as const).find((name) => options[name] !== undefined)
  if (misplaced !== undefined) throw new ConfigError(`${misplaced} goes only with delayMs or at`)
  return { missed }
}

function toTimeMs(at: unknown): number {
  const timeMs = typeof at === 'string' ? parseIsoTime(at) : isDate(at) ? at.getTime() : at
  if (typeof timeMs !== 'number' || !Number.isFinite(timeMs))
    throw new ConfigError(
      `at must be a valid Date, milliseconds since 1970 or an ISO 8601 string, not ${describe(at)}`,
    )
  if (timeMs < TIME_MS_MIN)
    throw new ConfigError(
      `at is ${describe(at)}, which is before 1974. Give milliseconds since 1970, not seconds. For a delay, use delayMs`,
    )
  if (timeMs > TIME_MS_MAX)
    throw new ConfigError(`at is ${describe(at)}, which is after the year 9999. Give milliseconds since 1970`)
  return Math.ceil(timeMs)
}

function parseIsoTime(text: string): number {
  const [, date, offset] = ISO_TIME.exec(text) ?? []
  if (offset === undefined)
    throw new ConfigError(
      `at must have a date, a time and an offset, as in '2030-05-01T09:00:00+02:00' or with Z for UTC, not ${describe(text)}`,
    )
  // `Date.parse` would turn February 30 into a day of March.
  return new Date(date!).toJSON()?.startsWith(date!) ? Date.parse(text) : NaN
}

function describe(value: unknown): string {
  if (isDate(value)) return value.toJSON() ?? 'an Invalid Date'
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 60))
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}
