/** Checks and converts values while avsc writes them. A record type is compiled when its first value arrives. */
import { getOrInsert, isBytes } from '@millrace/base'
import {
  type AvroEnum,
  type AvroField,
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchName,
  describeType,
  formatShortList,
} from '@millrace/schema-formats/avro'
import { describeFloat } from '../float-rounding.ts'
import { findInheritedEntry, unknownPropertyFinder, unknownPropertyRemedy } from '../unknown-properties.ts'
import { avscEncoder, avscPrimitive, avscRecordWriter, type Tap, type ValueWriter } from './avsc-types.ts'
import { rawDefaultValueOf } from './json-input.ts'
import { DATE_MS_MAX, logicalTypeOf } from './logical-type.ts'
import { writeLong } from './long.ts'
import { RecordLimits } from './record-limits.ts'
import type { Scalar } from './scalar-reader.ts'
import { isOrdinaryObject, ValueError } from './value-error.ts'
import {
  categoryOfType,
  categoryOfValue,
  isAmbiguousUnion,
  type RawBranch,
  type ValueStyle,
} from './value-style.ts'

/** The size limit of the reusable buffer. A larger record is encoded twice, the first time to learn its size. */
const SCRATCH_BYTES_MAX = 65_536
const NO_PREFIX = new Uint8Array()

const PRIMITIVE_CHECKS = {
  null: ['null', (value) => value === null],
  boolean: ['a boolean', (value) => typeof value === 'boolean'],
  int: ['an int (32 bits)', (value) => typeof value === 'number' && (value | 0) === value],
  float: [
    describeFloat('float'),
    (value) => typeof value === 'number' && Number.isFinite(Math.fround(value)) === Number.isFinite(value),
  ],
  double: ['a number', (value) => typeof value === 'number'],
} satisfies Record<string, [expected: string, isValid: (value: unknown) => boolean]>

export function avroEncoder(
  type: AvroType,
  style: ValueStyle,
): (value: unknown, prefix?: Uint8Array) => Buffer {
  const limits = new RecordLimits()
  const write = new WriterFactory(limits, style).writerFor(type)
  const encode = avscEncoder((tap, value) => {
    const start = tap.pos
    limits.start(Infinity)
    write(tap, value)
    limits.setSize(tap.pos - start)
  })
  let scratch = Buffer.alloc(0)
  return (value, prefix = NO_PREFIX) => {
    let buffer = scratch
    let end = encode(value, buffer, 0)
    while (end < 0) {
      buffer = Buffer.alloc(buffer.length - end)
      end = encode(value, buffer, 0)
    }
    if (end <= SCRATCH_BYTES_MAX) scratch = buffer
    const result = Buffer.allocUnsafe(prefix.length + end)
    result.set(prefix)
    buffer.copy(result, prefix.length, 0, end)
    return result
  }
}

export function encodeDefault(field: AvroField): Buffer {
  return avroEncoder(field.type, 'raw')(rawDefaultValueOf(field))
}

class WriterFactory {
  readonly #limits: RecordLimits
  /** Raw values were checked when they were made. */
  readonly #isRaw: boolean
  readonly #namedWriters = new Map<AvroType, ValueWriter>()
  /** Writers in the `raw` style, used to encode field defaults. */
  readonly #rawWriters: WriterFactory

  constructor(limits: RecordLimits, style: ValueStyle) {
    this.#limits = limits
    this.#isRaw = style === 'raw'
    this.#rawWriters = style === 'raw' ? this : new WriterFactory(limits, 'raw')
  }

  writerFor(type: AvroType): ValueWriter {
    if (type.kind === 'union') return this.#unionWriter(type)
    if (type.kind === 'record') return getOrInsert(this.#namedWriters, type, () => this.#recordWriter(type))
    if (type.kind === 'enum') return getOrInsert(this.#namedWriters, type, () => enumWriter(type))
    if ('items' in type) return this.#collectionWriter(type.kind === 'map', this.writerFor(type.items))
    const writeRaw = scalarWriter(type)
    if (this.#isRaw) return writeRaw
    const logical = logicalTypeOf(type)
    const { fromValue } = logical
    const write: ValueWriter = fromValue ? (tap, value) => writeRaw(tap, fromValue(value)) : writeRaw
    return logical.output === 'Date' ? withDateCheck(write) : write
  }

  #unionWriter(union: AvroUnion): ValueWriter {
    const writes = union.branches.map((branch) => this.writerFor(branch))
    const branchOf = this.#isRaw ? (value: unknown) => value as RawBranch : createBranchSelector(union)
    return (tap, given) => {
      const { index, value } = branchOf(given)
      tap.writeLong(index)
      writes[index]!(tap, value)
    }
  }

  #recordWriter(record: AvroRecord): ValueWriter {
    const { name, fields } = record
    const names = fields.map((field) => field.name)
    const findUnknown = this.#isRaw ? null : unknownPropertyFinder(names)
    let write: ValueWriter | undefined
    return (tap, value) => {
      if (!isOrdinaryObject(value)) throw ValueError.mismatch(describeType(record), value)
      const unknown = findUnknown?.(value)
      if (unknown !== undefined) {
        const problem = `${name} has no such field; ${unknownPropertyRemedy(unknown, names)}`
        throw ValueError.prependPath(unknown, new ValueError(problem))
      }
      write ??= avscRecordWriter(
        fields.map((field) => ({
          name: field.name,
          write: this.#fieldWriter(field),
        })),
      )
      this.#limits.enter(fields.length)
      write(tap, value)
      this.#limits.leave()
    }
  }

  #fieldWriter(field: AvroField): ValueWriter {
    const write = this.writerFor(field.type)
    let writeDefault: ValueWriter | undefined
    let fallback: unknown
    return (tap, value) => {
      try {
        if (value !== undefined || field.default === undefined) write(tap, value)
        else {
          writeDefault ??= this.#rawWriters.writerFor(field.type)
          writeDefault(tap, (fallback ??= rawDefaultValueOf(field)))
        }
      } catch (error) {
        throw ValueError.prependPath(field.name, error)
      }
    }
  }

  #collectionWriter(isMap: boolean, write: ValueWriter): ValueWriter {
    return (tap, value) => {
      // Reject a JavaScript `Map`: `Object.keys` doesn't see its entries, so it would be encoded as empty.
      if (isMap ? !isOrdinaryObject(value) : !Array.isArray(value))
        throw ValueError.mismatch(isMap ? 'a plain object' : 'an array', value)
      const inherited = isMap ? findInheritedEntry(value as object) : undefined
      if (inherited !== undefined) throw new ValueError(inherited)
      const keys = isMap ? Object.keys(value as object) : null
      const count = (keys ?? (value as unknown[])).length
      this.#limits.enter(0)
      this.#limits.countItems(count)
      if (count > 0) tap.writeLong(count)
      for (let index = 0; index < count; index++) {
        const key = keys?.[index] ?? index
        try {
          if (isMap) writeString(tap, key)
          write(tap, (value as Record<string, unknown>)[key])
        } catch (error) {
          throw ValueError.prependPath(key, error)
        }
      }
      tap.writeLong(0)
      this.#limits.leave()
    }
  }
}

function createBranchSelector(union: AvroUnion): (value: unknown) => RawBranch {
  if (isAmbiguousUnion(union)) {
    const byName = indexByKey(union.branches.map(branchName))
    return (given) => {
      const entries: [string, unknown][] =
        typeof given === 'object' ? Object.entries(given ?? { null: null }) : []
      const index = entries.length === 1 ? byName.get(entries[0]![0]) : undefined
      if (index === undefined)
        throw ValueError.mismatch(`{ branch: value } with a branch of ${describeType(union)}`, given)
      return { index, value: entries[0]![1] }
    }
  }
  const byCategory = indexByKey(union.branches.map(categoryOfType))
  const long = byCategory.get('bigint')
  const int = union.branches.findIndex(({ kind }) => kind === 'int')
  const float = union.branches.findIndex(({ kind }) => kind === 'float')
  return (value) => {
    let index = byCategory.get(categoryOfValue(value))
    if (typeof value === 'number' && long !== undefined) {
      const isTooLarge =
        index === int
          ? (value | 0) !== value
          : index === float && Number.isSafeInteger(value) && Math.fround(value) !== value
      if (index === undefined || isTooLarge) index = long
    }
    if (index === undefined) throw ValueError.mismatch(`one of ${describeType(union)}`, value)
    return { index, value }
  }
}

function enumWriter({ symbols }: AvroEnum): ValueWriter {
  const indexes = indexByKey([...symbols])
  return (tap, value) => {
    const index = indexes.get(value)
    if (index === undefined) throw ValueError.mismatch(`one of ${formatShortList(symbols)}`, value)
    tap.writeLong(index)
  }
}

function scalarWriter(type: Scalar): ValueWriter {
  if (type.kind === 'fixed') return bytesWriter(type.size)
  if (type.kind === 'bytes') return bytesWriter(null)
  if (type.kind === 'long') return writeLong
  if (type.kind === 'string') return writeString
  const [expected, isValid] = PRIMITIVE_CHECKS[type.kind]
  const { write } = avscPrimitive(type.kind)
  return (tap, value) => {
    if (!isValid(value)) throw ValueError.mismatch(expected, value)
    write(tap, value)
  }
}

/** A producer may pass a count of milliseconds, but consumers get a `Date`. */
function withDateCheck(write: ValueWriter): ValueWriter {
  return (tap, value) => {
    if ((typeof value === 'number' || typeof value === 'bigint') && Math.abs(Number(value)) > DATE_MS_MAX)
      throw ValueError.mismatch('a timestamp that a Date can hold', value)
    write(tap, value)
  }
}

function bytesWriter(size: number | null): ValueWriter {
  return (tap, value) => {
    if (!isBytes(value) || value.length !== (size ?? value.length))
      throw ValueError.mismatch(size === null ? 'a Uint8Array' : `a Uint8Array of ${size} bytes`, value)
    if (size === null) tap.writeLong(value.length)
    tap.writeFixed(Buffer.from(value.buffer, value.byteOffset, value.length))
  }
}

function writeString(tap: Tap, value: unknown): void {
  if (typeof value !== 'string') throw ValueError.mismatch('a string', value)
  if (!value.isWellFormed())
    throw ValueError.mismatch('a string without a lone surrogate, which UTF-8 lacks', value)
  tap.writeString(value)
}

function indexByKey(keys: readonly string[]): Map<unknown, number> {
  return new Map(keys.map((key, index) => [key, index]))
}
