/**
 * Encodes a payload again for another version of its schema. Unlike Avro's schema resolution, it never drops a field's value,
 * rounds a number, or replaces an enum's symbol.
 */
import { isUtf8 } from 'node:buffer'
import { isDeepStrictEqual } from 'node:util'
import { getOrInsert } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import {
  type AvroField,
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchName,
  compareLogicalTypes,
  describeMismatch,
  parseAvro,
  type Resolution,
  resolveAvro,
} from '@millrace/schema-formats/avro'
import type { PayloadConverter } from '../payload-codec.ts'
import { avroDecoder } from './avro-decoder.ts'
import { encodeDefault } from './avro-encoder.ts'
import { payloadDecoder, payloadEncoder } from './avro-payload.ts'
import { logicalTypeOf } from './logical-type.ts'
import { ValueError } from './value-error.ts'
import type { RawBranch } from './value-style.ts'

/** Converts a value in the `raw` style. */
type Convert = (value: unknown) => unknown

const LABELS = { reader: 'the registered schema', writer: "the serde's schema" }

export function avroConverter(local: SchemaSource, target: SchemaSource): PayloadConverter {
  const [from, to] = [parseAvro(local).root, parseAvro(target).root]
  const decode = payloadDecoder(from, from, 'raw')
  const convert = new ConverterFactory().converterFor(resolveAvro(to, from))
  const encode = payloadEncoder(to, 'raw')
  return (bytes, start, prefix) => encode(convert(decode(bytes, start)), prefix)
}

class ConverterFactory {
  readonly #converters = new Map<Resolution, Convert>()

  /** Compiles on first use, so that recursive types terminate. */
  converterFor(pair: Resolution): Convert {
    let convert: Convert | undefined
    return getOrInsert(this.#converters, pair, () => (value) => (convert ??= this.#compile(pair))(value))
  }

  #compile(pair: Resolution): Convert {
    const { reader, writer, parts } = pair
    const mismatch = pair.mismatches.find(({ rule }) => rule !== 'MISSING_ENUM_SYMBOLS')
    if (mismatch !== undefined) throw new ValueError(describeMismatch(pair, mismatch, LABELS))
    if (writer.kind === 'union') {
      const branches = parts.map(({ resolution }) => this.converterFor(resolution))
      return (branch) => branches[(branch as RawBranch).index]!((branch as RawBranch).value)
    }
    if (reader.kind === 'union') return this.#compileBranch(reader, pair)
    if (reader.kind === 'record') return this.#compileRecord(writer as AvroRecord, pair)
    if (reader.kind === 'enum')
      return (symbol) =>
        reader.symbols.has(symbol as string)
          ? symbol
          : reject(`${LABELS.reader} has no symbol ${symbol as string}`)
    if (!('items' in reader)) return scalarConverter(reader, writer)
    const item = this.converterFor(parts[0]!.resolution)
    return reader.kind === 'array'
      ? (items) => (items as unknown[]).map(item)
      : (map) => Object.fromEntries(Object.entries(map as object).map(([key, value]) => [key, item(value)]))
  }

  #compileBranch({ branches }: AvroUnion, { writer, parts }: Resolution): Convert {
    const { resolution } =
      parts.find((part) => branchName(part.resolution.reader) === branchName(writer)) ??
      parts.find((part) => part.resolution.isCompatible) ??
      parts[0]!
    const [index, convert] = [branches.indexOf(resolution.reader), this.converterFor(resolution)]
    return (value) => ({ index, value: convert(value) })
  }

  /** The encoder fills in the defaults of the fields that only the target has. */
  #compileRecord(writer: AvroRecord, { parts }: Resolution): Convert {
    const matches = new Map(parts.map((part) => [part.fields!.writer, part]))
    const fields = writer.fields.map((field) => {
      const match = matches.get(field)
      const convert = match === undefined ? emptyFieldCheck(field) : this.converterFor(match.resolution)
      return { from: field.name, to: match?.fields!.reader.name, convert }
    })
    return (record) => {
      const result = Object.create(null) as Record<string, unknown>
      for (const { from, to, convert } of fields)
        try {
          const value = convert((record as Record<string, unknown>)[from])
          if (to !== undefined) result[to] = value
        } catch (error) {
          throw ValueError.prependPath(from, error)
        }
      return result
    }
  }
}

/** A field that the target lacks may be left out only if it has its default, which is what readers with that field then get. */
function emptyFieldCheck(field: AvroField): Convert {
  const { type } = field
  const empty =
    field.default === undefined ? undefined : avroDecoder(type, type, 'raw')(encodeDefault(field), 0)
  return (value) =>
    isDeepStrictEqual(value, empty) ||
    reject(`${LABELS.reader} has no such field, so its value would be lost`)
}

function scalarConverter(target: AvroType, local: AvroType): Convert {
  const change = compareLogicalTypes(target, local, LABELS)
  const [wanted, given] = [logicalTypeOf(target), logicalTypeOf(local)]
  if (wanted.isDecimal && given.isDecimal) return (raw) => wanted.fromValue!(given.toValue!(raw))
  if (change !== null && change.effect !== 'relabeled') throw new ValueError(change.problem)
  if (target.kind === 'string')
    return (raw) => {
      if (typeof raw !== 'string' && !isUtf8(raw as Buffer))
        reject(`${LABELS.reader} has a string, and these bytes are not UTF-8`)
      const text = (raw as Buffer | string).toString()
      return wanted.fromValue?.(text) ?? text
    }
  if (target.kind === local.kind) return (raw) => raw
  if (target.kind === 'bytes') return (text) => Buffer.from(text as string)
  if (target.kind === 'long') return (raw) => BigInt(raw as number)
  if (local.kind === 'float') return (raw) => raw
  return (raw) => {
    const integer = BigInt(raw as number | bigint)
    const nearest = target.kind === 'float' ? Math.fround(Number(integer)) : Number(integer)
    return BigInt(nearest) === integer
      ? nearest
      : reject(`${LABELS.reader} has a ${target.kind}, which would round ${integer}`)
  }
}

function reject(problem: string): never {
  throw new ValueError(problem)
}
