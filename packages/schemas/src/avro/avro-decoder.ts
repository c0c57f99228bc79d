/**
 * Builds a decoder from an Avro schema resolution. Unions, enums and blocks are handled here, because avsc rejects schema pairs
 * that registries accept, and doesn't validate item counts.
 *
 * Record types are compiled on first use, so recursive types terminate and unused types cost nothing.
 */
import { setOwnValue } from '@millrace/schema-formats'
import {
  type AvroEnum,
  type AvroField,
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchName,
  describeMismatch,
  type Resolution,
  resolveAvro,
} from '@millrace/schema-formats/avro'
import type { PayloadDecoder } from '../payload-codec.ts'
import { encodeDefault } from './avro-encoder.ts'
import { avscPrimitive, avscRecordReader, AvscTap, type ValueReader, type Tap } from './avsc-types.ts'
import { DEPTH_MAX, RecordLimits } from './record-limits.ts'
import { SCHEMA_LABELS, type Scalar, scalarReader, truncatedError } from './scalar-reader.ts'
import { readString } from './string-reader.ts'
import { ValueError } from './value-error.ts'
import { isAmbiguousUnion, type RawBranch, type ValueStyle } from './value-style.ts'

/**
 * With the `raw` style, `reader` and `writer` must be the same type.
 * @throws if the reader's schema can't read any value of the writer's schema
 */
export function avroDecoder(reader: AvroType, writer: AvroType, style: ValueStyle): PayloadDecoder<unknown> {
  const resolution = resolveAvro(reader, writer)
  const problem = findFatalMismatch(resolution, new Map(), 0)
  if (problem !== undefined) throw new ValueError(problem)
  const limits = new RecordLimits()
  const read = new ReaderFactory(limits, style, false).readerFor(resolution)
  let readWithPaths: ValueReader | undefined
  return (bytes, start) => {
    const tap = new AvscTap(bytes, start)
    const end = bytes.length
    limits.start(end - start)
    let value: unknown
    try {
      value = read(tap)
    } catch (error) {
      if (!(tap.pos <= end)) throw truncatedError()
      // Read the record again to learn the field, so that valid records don't pay for tracking it.
      limits.start(end - start)
      readWithPaths ??= new ReaderFactory(limits, style, true).readerFor(resolution)
      if (error instanceof ValueError) readWithPaths(new AvscTap(bytes, start))
      throw error
    }
    const leftBytes = end - tap.pos
    if (leftBytes === 0) return value
    throw leftBytes > 0 ? new ValueError(`the record has trailing bytes: ${leftBytes}`) : truncatedError()
  }
}

class ReaderFactory {
  readonly #limits: RecordLimits
  readonly #style: ValueStyle
  /** Whether errors name their field. */
  readonly #tracksPaths: boolean
  readonly #readers = new Map<Resolution, ValueReader>()
  readonly #skippers = new Map<AvroType, ValueReader>()

  constructor(limits: RecordLimits, style: ValueStyle, tracksPaths: boolean) {
    this.#limits = limits
    this.#tracksPaths = tracksPaths
    this.#style = style
  }

  readerFor(pair: Resolution): ValueReader {
    if (!this.#readers.has(pair)) this.#readers.set(pair, this.#createReader(pair))
    return this.#readers.get(pair)!
  }

  #createReader(pair: Resolution): ValueReader {
    const { reader, writer, parts } = pair
    const problem = findDirectMismatch(pair)
    if (problem !== undefined)
      return () => {
        throw new ValueError(problem)
      }
    if (writer.kind === 'union') {
      const reads = parts.map(({ resolution }) => this.readerFor(resolution))
      return unionReader(this.#style === 'raw' ? reads.map(rawBranchReader) : reads)
    }
    if (reader.kind === 'union') return this.#createBranchReader(reader, pair)
    if (reader.kind === 'record') return this.#createRecordReader(reader, writer as AvroRecord, pair)
    if (reader.kind === 'enum') return enumReader(reader, writer as AvroEnum)
    if (!('items' in reader)) return scalarReader(reader, writer as Scalar, this.#style)
    return COLLECTION_READERS[reader.kind](this.readerFor(parts[0]!.resolution), this.#limits)
  }

  /**
   * Chooses the branch of the reader's union that decodes the writer's type. As in Java, a branch with the same full name as the
   * writer's type is chosen, even if it is not fully compatible and another branch is.
   */
  #createBranchReader(union: AvroUnion, { writer, parts }: Resolution): ValueReader {
    const closest = parts[0]!
    const isOwn = branchName(closest.resolution.reader) === branchName(writer)
    const { resolution } = isOwn ? closest : (parts.find((part) => part.resolution.isCompatible) ?? closest)
    const read = this.readerFor(resolution)
    const name = branchName(resolution.reader)
    return this.#style === 'raw' || name === 'null' || !isAmbiguousUnion(union)
      ? read
      : (tap) => ({ [name]: read(tap) })
  }

  #createRecordReader(reader: AvroRecord, writer: AvroRecord, { parts }: Resolution): ValueReader {
    return this.#compileLazily(writer, () => {
      const sources = new Map(writer.fields.map((field, index) => [field, index]))
      const matches = new Map(parts.map((part) => [part.fields!.reader, part]))
      const fields = reader.fields.map((field) => {
        const { name } = field
        const match = matches.get(field)
        if (match === undefined) return { name, source: null, read: defaultReader(field) }
        const read = this.readerFor(match.resolution)
        const source = sources.get(match.fields!.writer)!
        return { name, source, read: this.#tracksPaths ? withErrorPath(name, read) : read }
      })
      return avscRecordReader(fields, this.#fieldSkippers(writer))
    })
  }

  #compileLazily(writer: AvroRecord, compile: () => ValueReader): ValueReader {
    const limits = this.#limits
    const count = writer.fields.length
    let read: ValueReader | undefined
    return (tap) => {
      limits.enter(count)
      const record = (read ??= compile())(tap)
      limits.leave()
      return record
    }
  }

  #fieldSkippers({ fields }: AvroRecord): ValueReader[] {
    return fields.map(({ type }) => this.#skipperFor(type))
  }

  #skipperFor(type: AvroType): ValueReader {
    if (!this.#skippers.has(type)) this.#skippers.set(type, this.#createSkipper(type))
    return this.#skippers.get(type)!
  }

  #createSkipper(type: AvroType): ValueReader {
    if (type.kind === 'union') return unionReader(type.branches.map((branch) => this.#skipperFor(branch)))
    if (type.kind === 'record')
      return this.#compileLazily(type, () => avscRecordReader([], this.#fieldSkippers(type)))
    if (type.kind === 'fixed') return (tap) => (tap.pos += type.size)
    if ('items' in type) return COLLECTION_READERS[type.kind](this.#skipperFor(type.items), this.#limits)
    return avscPrimitive(type.kind === 'enum' ? 'int' : type.kind).skip
  }
}

const COLLECTION_READERS = { array: arrayReader, map: mapReader }

function arrayReader(read: ValueReader, limits: RecordLimits): ValueReader {
  return (tap) => {
    limits.enter(0)
    let count = readBlockCount(tap, limits)
    const items = Array<unknown>(count)
    for (let index = 0; count > 0; count = readBlockCount(tap, limits))
      while (count-- > 0) items[index++] = read(tap)
    limits.leave()
    return items
  }
}

function mapReader(read: ValueReader, limits: RecordLimits): ValueReader {
  return (tap) => {
    limits.enter(0)
    const map: Record<string, unknown> = {}
    for (let count = readBlockCount(tap, limits); count > 0; count = readBlockCount(tap, limits)) {
      if (count > tap.buf.length - tap.pos) throw truncatedError()
      while (count-- > 0) setOwnValue(map, readString(tap), read(tap))
    }
    limits.leave()
    return map
  }
}

/**
 * Reads the item count of an array or map block. A negative count is followed by the block's size in bytes. That size is never
 * used to skip the block, because a corrupt size could move the read position backwards.
 */
function readBlockCount(tap: Tap, limits: RecordLimits): number {
  const count = tap.readLong()
  if (count < 0) tap.readLong()
  limits.countItems(Math.abs(count))
  return Math.abs(count)
}

function unionReader(branches: readonly ValueReader[]): ValueReader {
  return (tap) => {
    const index = tap.readLong()
    const read = branches[index]
    if (read === undefined) throw new ValueError(`the union has no branch ${index}`)
    return read(tap)
  }
}

function rawBranchReader(read: ValueReader, index: number): ValueReader<RawBranch> {
  return (tap) => ({ index, value: read(tap) })
}

function enumReader(reader: AvroEnum, writer: AvroEnum): ValueReader {
  const written = [...writer.symbols]
  const symbols = written.map((symbol) => (reader.symbols.has(symbol) ? symbol : reader.default))
  return (tap) => {
    const index = tap.readLong()
    const symbol = symbols[index]
    if (symbol !== undefined) return symbol
    throw new ValueError(
      `the enum ${reader.name} of ${SCHEMA_LABELS.reader} has no symbol ${written[index] ?? index}`,
    )
  }
}

/** Each record gets a fresh copy of an object default, because the application may mutate it. */
function defaultReader(field: AvroField): ValueReader {
  try {
    const bytes = encodeDefault(field)
    const decode = avroDecoder(field.type, field.type, 'program')
    const value = decode(bytes, 0)
    return Object(value) === value ? () => decode(bytes, 0) : () => value
  } catch (error) {
    throw ValueError.prependPath(field.name, error)
  }
}

function withErrorPath(name: string, read: ValueReader): ValueReader {
  return (tap) => {
    try {
      return read(tap)
    } catch (error) {
      throw ValueError.prependPath(name, error)
    }
  }
}

function findDirectMismatch(pair: Resolution): string | undefined {
  const mismatch = pair.mismatches.find(({ rule }) => rule !== 'MISSING_ENUM_SYMBOLS')
  return mismatch && describeMismatch(pair, mismatch, SCHEMA_LABELS)
}

/**
 * Finds a mismatch that makes every value unreadable. Mismatched array or map items don't count, as the collection may be empty.
 * A union counts only if all its branches are unreadable.
 */
function findFatalMismatch(
  pair: Resolution,
  known: Map<Resolution, string | undefined>,
  depth: number,
): string | undefined {
  if (pair.isCompatible || known.has(pair) || depth > DEPTH_MAX) return known.get(pair)
  known.set(pair, findDirectMismatch(pair))
  if (pair.mismatches.length > 0 || ('items' in pair.reader && 'items' in pair.writer)) return known.get(pair)
  const problems = pair.parts.flatMap(({ resolution, fields }) => {
    const problem = findFatalMismatch(resolution, known, depth + 1)
    return problem === undefined ? [] : [fields ? `${fields.reader.name}: ${problem}` : problem]
  })
  const hasUnion = pair.reader.kind === 'union' || pair.writer.kind === 'union'
  if (!hasUnion || problems.length === pair.parts.length) known.set(pair, problems[0])
  return known.get(pair)
}
