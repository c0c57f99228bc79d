/**
 * The records of a schedule topic, each of which is one `schedule`, `cancelScheduled` or `sendNow` call.
 * docs/internals/record-layouts.md has the layout. A record never names its destination.
 */
import {
  parseScheduleOwner,
  SCHEDULE_CALL_HEADER as CALL_HEADER,
  SCHEDULE_OWNER_HEADER as OWNER_HEADER,
} from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { RecordData, RecordHeaderInput } from '@millrace/record'
import { CronSchedule } from './cron-schedule.ts'
import { IntervalSchedule } from './interval-schedule.ts'

const KEY_HEADER = 'millrace.schedule.key'
/** Has the options for which a 0.5.0 scheduler would reject the call. That scheduler keeps this header with the message. */
const EXTENSION_HEADER = 'millrace.schedule.extension'
/** The headers that a delivered message gets. */
export const ID_HEADER = 'millrace.schedule.id'
export const DUE_HEADER = 'millrace.schedule.due'
const OWN_HEADERS: ReadonlySet<string> = new Set([
  CALL_HEADER,
  KEY_HEADER,
  EXTENSION_HEADER,
  OWNER_HEADER,
  ID_HEADER,
  DUE_HEADER,
])

export const MISSED_POLICIES = ['latest', 'all', 'skip'] as const
export const DEDUPLICATE_MS_MAX = 366 * 24 * 3_600_000
export const EVERY_MS_MIN = 100
export const EVERY_MS_MAX = 366 * 24 * 3_600_000
/** The end of the year 9999. */
export const TIME_MS_MAX = 253_402_300_799_999
/** Longer than the ids of applications, because a dead letter's id also has the due time. */
const ID_BYTES_MAX = 256
const CALL_BYTES_MAX = 2048
/** The room for the batch header, the record's framing, and the headers that the scheduler adds, apart from the id. */
const DELIVERY_OVERHEAD_BYTES = 160
const HEADER_OVERHEAD_BYTES = 8

interface OnceTiming {
  /** With `delayMs`, the due time by the producer's clock. */
  readonly at: number
  readonly delayMs?: number
  readonly deduplicateMs?: number
  readonly deduplicateBy?: 'id'
}

export interface RecurringTiming {
  readonly cron: string
  readonly timeZone: string
  readonly missed: (typeof MISSED_POLICIES)[number]
  /** If set, `cron` is only the interval's `fallbackCron`. */
  readonly everyMs?: number
}

export type ScheduleTiming = OnceTiming | RecurringTiming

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
  /** Sends the message that the call at this offset has scheduled, if it is still pending. */
  | { readonly sendNow: number }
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
  ['sendNow', isIntegerUpTo(Number.MAX_SAFE_INTEGER)],
  ['at', isIntegerUpTo(TIME_MS_MAX)],
  ['delayMs', isIntegerUpTo(TIME_MS_MAX)],
  ['deduplicateMs', isIntegerUpTo(DEDUPLICATE_MS_MAX)],
  ['cron', (value) => typeof value === 'string'],
  ['timeZone', (value) => typeof value === 'string'],
  ['missed', (value) => MISSED_POLICIES.includes(value as never)],
  ['partition', isIntegerUpTo(2 ** 31 - 1)],
  ['timestamp', Number.isSafeInteger],
])

/**
 * Drops the scheduler's own headers from the message, which has them if a handler passes its headers on.
 * @param user is claimed as the owner, for brokers that don't set one
 */
export function encodeCall(
  timing: ScheduleTiming,
  record: ScheduledRecord,
  user: string | null = null,
): CallFields {
  const { key, value, partition, timestamp } = record
  const { everyMs, deduplicateBy, ...fields }: HeaderFields & Extension = timing
  const headers = [
    ...withoutScheduleHeaders(record.headers),
    { key: CALL_HEADER, value: JSON.stringify({ ...fields, partition, timestamp }) },
    { key: KEY_HEADER, value: key },
  ]
  if ((everyMs ?? deduplicateBy) !== undefined) {
    const extension: Extension = { at: fields.at, cron: fields.cron, everyMs, deduplicateBy }
    headers.push({ key: EXTENSION_HEADER, value: JSON.stringify(extension) })
  }
  if (user !== null) headers.push({ key: OWNER_HEADER, value: JSON.stringify({ principal: `User:${user}` }) })
  return { value, headers }
}

/** @param offset of the call that has scheduled the message */
export function encodeSendNow(offset: number): CallFields {
  return { value: null, headers: [{ key: CALL_HEADER, value: JSON.stringify({ sendNow: offset }) }] }
}

/** @throws ConfigError for a record that is no valid call, or that has a field of a newer release */
export function decodeCall({ key: id, value, headers }: ScheduledRecord<Buffer | null>): ScheduleCall {
  if (id === null || id.length === 0 || id.length > ID_BYTES_MAX)
    throw createBadCallError(`its key must be an id of 1 to ${ID_BYTES_MAX} bytes`)
  const { cancel, sendNow, partition, timestamp, ...fields } = parseFields(lastOf(headers, CALL_HEADER))
  const { at, cron, timeZone = 'UTC', missed = 'latest' } = fields
  if ([cancel, sendNow, at, cron].filter((field) => field !== undefined).length !== 1)
    throw createBadCallError(`its header ${CALL_HEADER} must have one of at, cron, cancel and sendNow`)
  if (cancel !== undefined) return 'cancel'
  if (sendNow !== undefined) return { sendNow }
  if (cron !== undefined) CronSchedule.parse(cron, timeZone)
  // The owner is stored among the message's headers, where a 0.5.0 scheduler leaves it too.
  const owner = lastOf(headers, OWNER_HEADER)
  const own = withoutScheduleHeaders(headers)
  if (owner !== null) own.push({ key: OWNER_HEADER, value: owner })
  return {
    timing: extendTiming(cron === undefined ? (fields as OnceTiming) : { cron, timeZone, missed }, headers),
    record: { key: lastOf(headers, KEY_HEADER), value, headers: own, partition, timestamp },
  }
}

/**
 * Adds the options of the extension header. That header names its call's `at` or `cron`, and counts only for that call, because a
 * 0.5.0 scheduler delivers it, and a 0.5.0 handler may pass it on to another call.
 */
export function extendTiming<Timing extends ScheduleTiming>(timing: Timing, headers: StoredHeaders): Timing {
  const {
    at,
    cron,
    everyMs = 0,
    deduplicateBy,
  }: Extension = parseObject(lastOf(headers, EXTENSION_HEADER)) ?? {}
  if ('at' in timing)
    return at === timing.at && deduplicateBy === 'id' ? { ...timing, deduplicateBy } : timing
  const isInterval = isIntegerUpTo(EVERY_MS_MAX)(everyMs) && everyMs >= EVERY_MS_MIN
  return cron === timing.cron && isInterval ? { ...timing, everyMs } : timing
}

export function withoutScheduleHeaders<Header extends { readonly key: string }>(
  headers: readonly Header[],
): Header[] {
  return headers.filter(({ key }) => !OWN_HEADERS.has(key))
}

/** The text of a call's or a stored message's owner header; null if it has no valid one. */
export function ownerHeaderOf(headers: StoredHeaders): string | null {
  const header = lastOf(headers, OWNER_HEADER)?.toString() ?? null
  return parseScheduleOwner(header) === null ? null : header
}

/** An upper estimate of what one delivery adds to the topic, before compression. */
export function deliveryBytesOf(id: RecordData, { key, value, headers }: ScheduledRecord): number {
  const sizeOf = (data: RecordData): number => (data === null ? 0 : Buffer.byteLength(data))
  let bytes = DELIVERY_OVERHEAD_BYTES + sizeOf(id) + sizeOf(key) + sizeOf(value)
  for (const header of withoutScheduleHeaders(headers))
    bytes += HEADER_OVERHEAD_BYTES + sizeOf(header.key) + sizeOf(header.value)
  return bytes
}

/** @throws ConfigError if this runtime lacks the time zone */
export function occurrencesOf({ cron, timeZone, everyMs }: RecurringTiming): CronSchedule | IntervalSchedule {
  return everyMs === undefined ? CronSchedule.parse(cron, timeZone) : new IntervalSchedule(everyMs)
}

/**
 * The first due time of a call. A delay counts from the later of the producer's and the broker's time, so that one slow clock
 * can't make a message early.
 * @param storedMs the record's timestamp, which the broker has set
 */
export function firstDueMs(timing: ScheduleTiming, storedMs: number): number {
  if ('cron' in timing) return occurrencesOf(timing).next(storedMs)
  const { at, delayMs } = timing
  return delayMs === undefined ? at : Math.max(at, Math.min(TIME_MS_MAX, storedMs + delayMs))
}

type StoredHeaders = ScheduledRecord<Buffer | null>['headers']

type HeaderFields = Partial<
  Omit<OnceTiming & RecurringTiming, 'everyMs' | 'deduplicateBy'> & {
    cancel: true
    sendNow: number
    partition: number
    timestamp: number
  }
>

interface Extension {
  readonly at?: number | undefined
  readonly cron?: string | undefined
  readonly everyMs?: number | undefined
  readonly deduplicateBy?: 'id' | undefined
}

function lastOf(headers: StoredHeaders, name: string): Buffer | null {
  return headers.findLast(({ key }) => key === name)?.value ?? null
}

function parseObject(header: Buffer | null): object | null {
  if (header === null || header.length > CALL_BYTES_MAX) return null
  try {
    const parsed: unknown = JSON.parse(header.toString())
    return typeof parsed === 'object' ? parsed : null
  } catch {
    // Invalid JSON counts as a missing header.
    return null
  }
}

function parseFields(header: Buffer | null): HeaderFields {
  const fields = parseObject(header)
  if (fields === null) throw createBadCallError(`it needs the header ${CALL_HEADER} with a JSON object`)
  for (const [name, value] of Object.entries(fields))
    if (FIELD_CHECKS.get(name)?.(value) !== true)
      throw createBadCallError(`the field ${JSON.stringify(name)} of ${CALL_HEADER} is unknown or invalid`)
  return fields
}

function createBadCallError(problem: string): ConfigError {
  return new ConfigError(`the record does not come from producer.schedule: ${problem}`)
}
