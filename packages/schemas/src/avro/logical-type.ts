/** Converts between Avro's logical types and raw values of their underlying types. Must match avro-inference.ts. */
import {
  type AvroType,
  doubtAboutDays,
  doubtAboutTimestamp,
  type TimeDoubt,
} from '@millrace/schema-formats/avro'
import { encodeDecimal, decodeDecimal, type DecimalType } from './decimal.ts'
import { formatDate, parseEpochDays, parseTimeOfDay, parseTimestamp, formatTimestamp } from './iso-time.ts'
import { builtInTypeOf, ValueError } from './value-error.ts'

/** A logical type's conversions. An omitted member behaves as in the underlying type. */
export interface LogicalType {
  /** The TypeScript types that programs read and write. */
  readonly output?: 'string' | 'Date'
  readonly input?: string
  readonly toValue?: (raw: unknown) => unknown
  readonly fromValue?: (value: unknown) => unknown
  /** Converts a raw value to and from its string form in JSON. */
  readonly text?: { readonly print: (raw: unknown) => string; readonly parse: (text: string) => unknown }
  /** Parses a time of day. JSON input may have this form, but JSON output has the number. */
  readonly parseTime?: (text: string) => number
  /** Checks a number that is given for a date or a timestamp. */
  readonly doubtAbout?: (count: number) => TimeDoubt | undefined
  readonly unitNs?: bigint
  readonly isDecimal?: true
}

export const DATE_MS_MAX = 8.64e15

/** Keyed by "<underlying type> <logical type>". */
const LOGICAL_TYPES = new Map<string, LogicalType>([
  [
    'int date',
    {
      ...stringLogicalType((days) => formatDate(days as number), parseEpochDays),
      doubtAbout: doubtAboutDays,
      unitNs: 86_400_000_000_000n,
    },
  ],
  ['int time-millis', { unitNs: 1_000_000n, parseTime: (text) => parseTimeOfDay(text, 3) }],
  ['long time-micros', { unitNs: 1000n, parseTime: (text) => parseTimeOfDay(text, 6) }],
  ['long timestamp-millis', { ...utcTimestampType(3), output: 'Date', toValue: toDate }],
  ['long timestamp-micros', utcTimestampType(6)],
  ['long timestamp-nanos', utcTimestampType(9)],
  ['long local-timestamp-millis', timestampType(3, true)],
  ['long local-timestamp-micros', timestampType(6, true)],
  ['long local-timestamp-nanos', timestampType(9, true)],
  ['string uuid', { fromValue: validateUuid }],
  [
    'fixed uuid',
    stringLogicalType(formatUuid, (text) => Buffer.from(validateUuid(text).replaceAll('-', ''), 'hex')),
  ],
])

/** The result is empty for an unknown or misplaced logical type, which the specification says to ignore. */
export function logicalTypeOf(type: AvroType): LogicalType {
  if (type.kind === 'union') return {}
  const { logicalType, precision, scale = 0 } = type.properties
  if (typeof logicalType !== 'string') return {}
  const sizeBytes = type.kind === 'fixed' ? type.size : null
  if (logicalType === 'decimal' && (type.kind === 'bytes' || type.kind === 'fixed'))
    return typeof precision === 'number' && typeof scale === 'number'
      ? decimalType({ precision, scale, sizeBytes })
      : {}
  if (logicalType === 'uuid' && (sizeBytes ?? 16) !== 16) return {}
  return LOGICAL_TYPES.get(`${type.kind} ${logicalType}`) ?? {}
}

function stringLogicalType(print: (raw: unknown) => string, parse: (text: unknown) => unknown): LogicalType {
  return { output: 'string', input: 'string', toValue: print, fromValue: parse, text: { print, parse } }
}

function decimalType(type: DecimalType): LogicalType {
  const print = (raw: unknown): string => decodeDecimal(raw as Buffer, type)
  return { ...stringLogicalType(print, (text) => encodeDecimal(text, type)), isDecimal: true }
}

function timestampType(digits: number, isLocal: boolean): LogicalType {
  return {
    unitNs: 10n ** BigInt(9 - digits),
    doubtAbout: (ticks) => doubtAboutTimestamp(ticks, digits),
    text: {
      print: (raw) => formatTimestamp(raw as bigint, digits, isLocal),
      parse: (text) => parseTimestamp(text, digits, isLocal),
    },
  }
}

function utcTimestampType(digits: number): LogicalType {
  const ticksPerMs = 10n ** BigInt(digits - 3)
  const fromValue = (value: unknown): unknown => {
    if (typeof value === 'bigint' || typeof value === 'number') return value
    if (builtInTypeOf(value) !== 'Date') throw ValueError.mismatch('a Date, a bigint or a number', value)
    const ms = (value as Date).getTime()
    if (Number.isNaN(ms)) throw new ValueError('the Date is invalid')
    return BigInt(ms) * ticksPerMs
  }
  return { ...timestampType(digits, false), input: 'Date | bigint | number', fromValue }
}

function toDate(raw: unknown): Date {
  const ms = Number(raw)
  if (Math.abs(ms) <= DATE_MS_MAX) return new Date(ms)
  throw new ValueError(`a Date cannot hold the timestamp ${ms}: read it as a long without a logical type`)
}

function formatUuid(raw: unknown): string {
  return (raw as Buffer).toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

function validateUuid(text: unknown): string {
  if (typeof text === 'string' && /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text)) return text
  throw ValueError.mismatch('a UUID', text)
}
