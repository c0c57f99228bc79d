/**
 * The records of a schedule topic, each of which is one `schedule` or `cancelScheduled` call. docs/internals/record-layouts.md
 * has the layout. A record never names its destination.
 */
import { ConfigError } from '@millrace/client'
import type { RecordData, RecordHeaderInput } from '@millrace/record'
import { CronSchedule } from './cron-schedule.ts'

const CALL_HEADER = 'millrace.schedule'
const KEY_HEADER = 'millrace.schedule.key'
/** The headers that a delivered message gets. */
export const ID_HEADER = 'millrace.schedule.id'
export const DUE_HEADER = 'millrace.schedule.due'
const OWN_HEADERS: ReadonlySet<string> = new Set([CALL_HEADER, KEY_HEADER, ID_HEADER, DUE_HEADER])

export const MISSED_POLICIES = ['latest', 'all', 'skip'] as const
export const DEDUPLICATE_MS_MAX = 366 * 24 * 3_600_000
/** The end of the year 9999. */
export const TIME_MS_MAX = 253_402_300_799_999
/** Longer than the ids of applications, because a dead letter's id also has the due time. */
const ID_BYTES_MAX = 256
const CALL_BYTES_MAX = 2048

interface OnceTiming {
  /** With `delayMs`, the due time by the producer's clock. */
  readonly at: number
  readonly delayMs?: number
  readonly deduplicateMs?: number
}

export interface CronTiming {
  readonly cron: string
  readonly timeZone: string
  readonly missed: (typeof MISSED_POLICIES)[number]
}

export type ScheduleTiming = OnceTiming | CronTiming

/** A serialized message, as it will be sent. */
export interface ScheduledRecord<Data extends RecordData = RecordData> {
  readonly key: Data
  readonly value: Data
  readonly headers: readonly { readonly key: string; readonly value: Data }[]
  readonly partition?: number | undefined
  readonly timestamp?: number | undefined
}

export type ScheduleCall =
  | { readonly timing: ScheduleTiming; readonly record: ScheduledRecord<Buffer | null> }
  | 'cancel'

export interface CallFields {
  readonly value: RecordData
  readonly headers: readonly RecordHeaderInput[]
}

export const CANCEL_FIELDS: CallFields = {
  value: null,
  headers: [{ key: CALL_HEADER, value: '{"cancel":true}' }],
}

const isIntegerUpTo =
  (max: number) =>
  (value: unknown): boolean =>
    Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= max

const FIELD_CHECKS: ReadonlyMap<string, (value: unknown) => boolean> = new Map([
  ['cancel', (value: unknown) => value === true],
  ['at', isIntegerUpTo(TIME_MS_MAX)],
  ['delayMs', isIntegerUpTo(TIME_MS_MAX)],
  ['deduplicateMs', isIntegerUpTo(DEDUPLICATE_MS_MAX)],
  ['cron', (value) => typeof value === 'string'],
  ['timeZone', (value) => typeof value === 'string'],
  ['missed', (value) => MISSED_POLICIES.includes(value as never)],
  ['partition', isIntegerUpTo(2 ** 31 - 1)],
  ['timestamp', Number.isSafeInteger],
])

/** Drops the scheduler's own headers from the message, which has them if a handler passes its headers on. */
export function encodeCall(timing: ScheduleTiming, record: ScheduledRecord): CallFields {
  const { key, value, partition, timestamp } = record
  const headers = [
    ...record.headers.filter((header) => !OWN_HEADERS.has(header.key)),
    { key: CALL_HEADER, value: JSON.stringify({ ...timing, partition, timestamp }) },
    { key: KEY_HEADER, value: key },
  ]
  return { value, headers }
}

/** @throws ConfigError for a record that is no valid call, or that has a field of a newer release */
export function decodeCall({ key: id, value, headers }: ScheduledRecord<Buffer | null>): ScheduleCall {
  if (id === null || id.length === 0 || id.length > ID_BYTES_MAX)
    throw createBadCallError(`its key must be an id of 1 to ${ID_BYTES_MAX} bytes`)
  const lastOf = (name: string): Buffer | null => headers.findLast(({ key }) => key === name)?.value ?? null
  const { cancel, partition, timestamp, ...fields } = parseFields(lastOf(CALL_HEADER))
  const { at, cron, timeZone = 'UTC', missed = 'latest' } = fields
  if ([cancel, at, cron].filter((field) => field !== undefined).length !== 1)
    throw createBadCallError(`its header ${CALL_HEADER} must have one of at, cron and cancel`)
  if (cancel !== undefined) return 'cancel'
  if (cron !== undefined) CronSchedule.parse(cron, timeZone)
  const own = headers.filter(({ key }) => !OWN_HEADERS.has(key))
  return {
    timing: cron === undefined ? (fields as OnceTiming) : { cron, timeZone, missed },
    record: { key: lastOf(KEY_HEADER), value, headers: own, partition, timestamp },
  }
}

/**
 * The first due time of a call. A delay counts from the later of the producer's and the broker's time, so that one slow clock
 * can't make a message early.
 * @param storedMs the record's timestamp, which the broker has set
 */
export function firstDueMs(timing: ScheduleTiming, storedMs: number): number {
  if ('cron' in timing) return CronSchedule.parse(timing.cron, timing.timeZone).next(storedMs)
  const { at, delayMs } = timing
  return delayMs === undefined ? at : Math.max(at, Math.min(TIME_MS_MAX, storedMs + delayMs))
}

type HeaderFields = Partial<OnceTiming & CronTiming & { cancel: true; partition: number; timestamp: number }>

function parseFields(header: Buffer | null): HeaderFields {
  let fields: unknown = null
  try {
    if (header !== null && header.length <= CALL_BYTES_MAX) fields = JSON.parse(header.toString())
  } catch {
    // The check below reports it.
  }
  if (typeof fields !== 'object' || fields === null)
    throw createBadCallError(`it needs the header ${CALL_HEADER} with a JSON object`)
  for (const [name, value] of Object.entries(fields))
    if (FIELD_CHECKS.get(name)?.(value) !== true)
      throw createBadCallError(`the field ${JSON.stringify(name)} of ${CALL_HEADER} is unknown or invalid`)
  return fields
}

function createBadCallError(problem: string): ConfigError {
  return new ConfigError(`the record does not come from producer.schedule: ${problem}`)
}
