/**
 * Compares what the values of two Avro types mean. Schema resolution looks only at the underlying types, so it accepts a reader that
 * takes the text "12.30" for a decimal's bytes, or milliseconds for microseconds.
 */
import { isJsonObject } from '../json-text.ts'
import type { SchemaLabels } from './avro-incompatibilities.ts'
import { type AvroType, describeType } from './avro-type.ts'

export interface LogicalTypeChange {
  /**
   * - `misread`: the reader gets another value than the writer meant. A decoder must fail.
   * - `convertible`: both have Avro's logical types, with another unit, scale or precision. A decoder can convert the value, but most
   *   libraries don't.
   * - `undecoded`: the reader gets the exact bytes of an encoded value, such as a decimal, without the means to interpret them.
   * - `relabeled`: the value stays the same, and only the application knows whether it still has its meaning.
   */
  readonly effect: 'misread' | 'convertible' | 'undecoded' | 'relabeled'
  /** A sentence without a full stop. */
  readonly problem: string
}

/** `isStandard` is false for a meaning that only `connect.name` gives, which Avro libraries ignore. */
type Meaning = { readonly label: string; readonly isStandard: boolean } & (
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  | { readonly kind: TimeKind; readonly unit: string }
  | { readonly kind: 'encoded' | 'label' }
)

/** Debezium's timestamps are `any-timestamp`: they stand for both UTC and local times. */
type TimeKind = 'date' | 'time' | 'interval' | 'utc-timestamp' | 'local-timestamp' | 'any-timestamp'

const CONNECT = 'org.apache.kafka.connect.data'
const DEBEZIUM = 'io.debezium.time'

/** Keyed by "<underlying type> <logical type or connect.name>". */
const TIMES = new Map<string, readonly [kind: TimeKind, unit: string]>([
  ['int date', ['date', 'days']],
  ['int time-millis', ['time', 'ms']],
  ['long time-micros', ['time', 'us']],
  ['long timestamp-millis', ['utc-timestamp', 'ms']],
  ['long timestamp-micros', ['utc-timestamp', 'us']],
  ['long timestamp-nanos', ['utc-timestamp', 'ns']],
  ['long local-timestamp-millis', ['local-timestamp', 'ms']],
  ['long local-timestamp-micros', ['local-timestamp', 'us']],
  ['long local-timestamp-nanos', ['local-timestamp', 'ns']],
  [`int ${CONNECT}.Date`, ['date', 'days']],
  [`int ${CONNECT}.Time`, ['time', 'ms']],
  [`long ${CONNECT}.Timestamp`, ['utc-timestamp', 'ms']],
  [`int ${DEBEZIUM}.Date`, ['date', 'days']],
  [`int ${DEBEZIUM}.Year`, ['date', 'years']],
  [`int ${DEBEZIUM}.Time`, ['time', 'ms']],
  [`long ${DEBEZIUM}.MicroTime`, ['time', 'us']],
  [`long ${DEBEZIUM}.NanoTime`, ['time', 'ns']],
  [`long ${DEBEZIUM}.Timestamp`, ['any-timestamp', 'ms']],
  [`long ${DEBEZIUM}.MicroTimestamp`, ['any-timestamp', 'us']],
  [`long ${DEBEZIUM}.NanoTimestamp`, ['any-timestamp', 'ns']],
  [`long ${DEBEZIUM}.MicroDuration`, ['interval', 'us']],
  [`long ${DEBEZIUM}.NanoDuration`, ['interval', 'ns']],
])

/** The types whose bytes mean nothing without the annotation. */
const ENCODED = new Set(['bytes big-decimal', 'fixed(12) duration', 'fixed(16) uuid'])

/**
 * Says why the reader's logical type or `connect.name` changes the meaning of the writer's values. Returns null if it doesn't, and
 * for any pair that is not two primitive or fixed types. The underlying types must resolve.
 */
export function compareLogicalTypes(
  reader: AvroType,
  writer: AvroType,
  labels: SchemaLabels,
): LogicalTypeChange | null {
  if (reader === writer || !isScalar(reader) || !isScalar(writer)) return null
  const [wanted, written] = [meaningOf(reader), meaningOf(writer)]
  const effect =
    wanted && written ? effectBetween(wanted, written) : effectOfOne(reader, writer, wanted, written)
  if (effect === null) return null
  const [from, to] = [written?.label ?? describeType(writer), wanted?.label ?? describeType(reader)]
  const verb = effect === 'relabeled' ? 'reads' : 'would misread'
  return { effect, problem: `${labels.writer} writes ${from}, which ${labels.reader} ${verb} as ${to}` }
}

/** The precision and scale of a decimal, as Avro or Kafka Connect declares it. */
export function decimalOf(type: AvroType): { readonly precision: number; readonly scale: number } | null {
  const meaning = meaningOf(type)
  return meaning?.kind === 'decimal' ? meaning : null
}

/** The kind and unit of a time, as Avro or Kafka Connect declares it. */
export function timeOf(type: AvroType): Extract<Meaning, { unit: string }> | null {
  const meaning = meaningOf(type)
  return meaning !== undefined && 'unit' in meaning ? meaning : null
}

type Effect = LogicalTypeChange['effect'] | null

function effectBetween(wanted: Meaning, written: Meaning): Effect {
  const conversion = wanted.isStandard && written.isStandard ? 'convertible' : 'misread'
  if (wanted.kind === 'decimal' && written.kind === 'decimal') {
    if (wanted.scale !== written.scale) return conversion
    return wanted.precision < written.precision && written.precision < Infinity ? 'convertible' : null
  }
  if ('unit' in wanted && 'unit' in written) {
    if (areSameTimeKind(wanted.kind, written.kind)) return wanted.unit === written.unit ? null : conversion
    return written.kind === 'date' && wanted.kind.endsWith('timestamp') ? conversion : 'misread'
  }
  if (wanted.label === written.label && wanted.kind === written.kind) return null
  return isEncoded(wanted) || isEncoded(written) ? 'misread' : 'relabeled'
}

/** At most one of the two types has a meaning. */
function effectOfOne(reader: AvroType, writer: AvroType, wanted?: Meaning, written?: Meaning): Effect {
  if (written && isEncoded(written)) return reader.kind === 'string' ? 'misread' : 'undecoded'
  if (wanted && isEncoded(wanted)) return wanted.label === 'uuid' ? 'relabeled' : 'misread'
  // An int of milliseconds ends in January 1970, so the writer used another unit.
  if (wanted?.kind.endsWith('timestamp') && writer.kind === 'int') return 'misread'
  return wanted || written ? 'relabeled' : null
}

function areSameTimeKind(one: TimeKind, other: TimeKind): boolean {
  const both = [one, other]
  return one === other || (both.includes('any-timestamp') && both.every((kind) => kind.endsWith('timestamp')))
}

function isEncoded({ kind }: Meaning): boolean {
  return kind === 'decimal' || kind === 'encoded'
}

function isScalar(type: AvroType): boolean {
  return type.kind !== 'union' && type.kind !== 'record' && type.kind !== 'enum' && !('items' in type)
}

/** An annotation that is unknown, or is on the wrong underlying type, is only a label. */
function meaningOf(type: AvroType): Meaning | undefined {
  if (type.kind === 'union') return undefined
  const { logicalType, 'connect.name': connectName } = type.properties
  const meanings = [logicalType, connectName].flatMap((name, index) =>
    typeof name === 'string' ? [namedMeaning(type, name, index === 0)] : [],
  )
  return meanings.find(({ kind }) => kind !== 'label') ?? meanings[0]
}

function namedMeaning(
  type: Exclude<AvroType, { kind: 'union' }>,
  name: string,
  isStandard: boolean,
): Meaning {
  const time = TIMES.get(`${type.kind} ${name}`)
  if (time) return { kind: time[0], unit: time[1], label: name, isStandard }
  if (ENCODED.has(`${type.kind === 'fixed' ? `fixed(${type.size})` : type.kind} ${name}`))
    return { kind: 'encoded', label: name, isStandard }
  if (type.kind === 'bytes' || type.kind === 'fixed') {
    const { precision, scale = 0, 'connect.parameters': parameters } = type.properties
    if (name === 'decimal' && typeof precision === 'number' && typeof scale === 'number')
      return { kind: 'decimal', precision, scale, label: `decimal(${precision}, ${scale})`, isStandard }
    if (name === `${CONNECT}.Decimal` && isJsonObject(parameters)) {
      const digits = Number(parameters['connect.decimal.precision'] ?? Infinity)
      const places = Number(parameters['scale'] ?? 0)
      const label = `${name} with scale ${places}${digits < Infinity ? ` and precision ${digits}` : ''}`
      if (Number.isInteger(places))
        return { kind: 'decimal', precision: digits, scale: places, label, isStandard }
    }
  }
  return { kind: 'label', label: name === 'io.debezium.data.Uuid' ? 'uuid' : name.slice(0, 200), isStandard }
}
