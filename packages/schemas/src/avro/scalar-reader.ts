/** Reads primitives and fixed types, with promotions and logical types. */
import { type AvroFixed, type AvroPrimitive, compareLogicalTypes } from '@millrace/schema-formats/avro'
import { avscPrimitive, type ValueReader, type Tap } from './avsc-types.ts'
import { type LogicalType, logicalTypeOf } from './logical-type.ts'
import { readLong, readLongAsNumber } from './long.ts'
import { readString } from './string-reader.ts'
import { ValueError } from './value-error.ts'
import type { ValueStyle } from './value-style.ts'

export type Scalar = AvroPrimitive | AvroFixed

export const SCHEMA_LABELS = { reader: "the reader's schema", writer: "the writer's schema" }

export function scalarReader(reader: Scalar, writer: Scalar, style: ValueStyle): ValueReader {
  let read = rawReader(reader, writer)
  if (style === 'raw') return read
  const change = compareLogicalTypes(reader, writer, SCHEMA_LABELS)
  if (change?.effect === 'misread')
    return () => {
      throw new ValueError(change.problem)
    }
  const wanted = logicalTypeOf(reader)
  const written = logicalTypeOf(writer)
  // Registries let the writer use another time unit or decimal scale.
  if (wanted.unitNs && written.unitNs && wanted.unitNs !== written.unitNs)
    read = withUnitConversion(read, written.unitNs, wanted.unitNs)
  else if (wanted.output === 'Date') read = readLongAsNumber
  if (change?.effect === 'relabeled' && wanted.output && wanted.doubtAbout) read = withTimeCheck(read, wanted)
  const { toValue } = wanted.isDecimal && written.isDecimal ? written : wanted
  return toValue ? (tap) => toValue(read(tap)) : read
}

export function truncatedError(): ValueError {
  return new ValueError('the record is truncated, or was not written with this schema')
}

function rawReader(reader: Scalar, writer: Scalar): ValueReader {
  if (writer.kind === 'fixed') return (tap) => readBytes(tap, writer.size)
  if (reader.kind === 'bytes') return (tap) => readBytes(tap, tap.readLong())
  if (reader.kind === 'long') return readLong
  if (writer.kind === 'long') return readLongAsNumber
  if (writer.kind === 'int') return readInt
  return reader.kind === 'string' ? readString : avscPrimitive(writer.kind).read
}

/** The writer's plain number may have any unit. */
function withTimeCheck(read: ValueReader, { doubtAbout }: LogicalType): ValueReader {
  return (tap) => {
    const count = read(tap) as number
    const doubt = doubtAbout!(count)
    if (doubt?.isCertain !== true) return count
    throw new ValueError(
      `${count} was written without a logical type; for ${SCHEMA_LABELS.reader}, ${doubt.problem}`,
    )
  }
}

function readInt(tap: Tap): number {
  const value = tap.readLong()
  if ((value | 0) !== value) throw new ValueError('an int has more than 32 bits')
  return value
}

/** Validates `size` first, because passing NaN to avsc would corrupt the buffer pool that later records use. */
function readBytes(tap: Tap, size: number): Buffer {
  if (size >= 0 && size <= tap.buf.length - tap.pos) return tap.readFixed(size)
  throw truncatedError()
}

function withUnitConversion(read: ValueReader, fromNs: bigint, toNs: bigint): ValueReader {
  return (tap) => {
    const raw = read(tap) as bigint | number
    const ns = BigInt(raw) * fromNs
    if (ns % toNs !== 0n)
      throw new ValueError(
        `the time ${raw} would lose precision in the reader's unit: use the writer's logical type`,
      )
    return typeof raw === 'number' ? Number(ns / toNs) : ns / toNs
  }
}
