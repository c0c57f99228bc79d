/**
 * Converts the logical types of Kafka Connect and Debezium to what Avro's logical types give. The other times, such as
 * `io.debezium.time.MicroTimestamp`, stay exact counts of their unit.
 */
import { asBuffer, isBytes } from '@millrace/base'
import { decodeDecimal } from '../avro/decimal.ts'
import { formatDate } from '../avro/iso-time.ts'

export type Convert = (value: unknown) => unknown

const CONNECT = 'org.apache.kafka.connect.data'

/**
 * Returns undefined for a name that needs no conversion. A conversion leaves a value of an unexpected type as it is.
 * @param parameters the schema's `connect.parameters`
 */
export function connectConverterOf(name: unknown, parameters: unknown): Convert | undefined {
  switch (name) {
    case `${CONNECT}.Decimal`: {
      const { scale } = Object(parameters) as { scale?: unknown }
      return (value) => (isBytes(value) ? formatDecimal(value, Number(scale)) : value)
    }
    case 'io.debezium.data.VariableScaleDecimal':
      return (struct) => {
        const { scale, value } = Object(struct) as { scale?: unknown; value?: unknown }
        return isBytes(value) ? formatDecimal(value, Number(scale)) : struct
      }
    case `${CONNECT}.Date`:
    case 'io.debezium.time.Date':
      return (days) => (Number.isInteger(days) ? formatDate(days as number) : days)
    case `${CONNECT}.Timestamp`:
      return (ms) => (typeof ms === 'bigint' ? dateOrCount(ms) : ms)
    default:
      return undefined
  }
}

export function formatDecimal(unscaled: Uint8Array, scale: number): string {
  if (!Number.isInteger(scale)) throw new TypeError('a decimal has no scale')
  return decodeDecimal(asBuffer(unscaled), { precision: Infinity, scale, sizeBytes: null })
}

/** A time that a `Date` can't hold, such as a database's "infinity", stays a count of milliseconds. */
export function dateOrCount(ms: bigint): Date | bigint {
  const date = new Date(Number(ms))
  return Number.isNaN(date.getTime()) ? ms : date
}
