/**
 * Rejects the records that a reader's message would misread, although the wire types match: an int64 that its int32 would
 * truncate, or a field whose number now belongs to another. The record is decoded with the writer's type for this, but only if
 * the two types differ in such a way.
 */
import { type DescEnum, type DescField, type DescMessage, fromBinary, ScalarType } from '@bufbuild/protobuf'
import { reflect, type ReflectList, type ReflectMap, type ReflectMessage } from '@bufbuild/protobuf/reflect'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'
import { getOrInsert } from '@millrace/base'
import { integerTypeOf } from './message-shape.ts'

type Check<T = unknown> = (value: T) => void

/** A writer's message type, and the reader's type that decodes it. */
interface MessagePair {
  readonly writer: DescMessage
  readonly reader: DescMessage
  readonly checks: Check<ReflectMessage>[]
  readonly parents: { readonly pair: MessagePair; readonly field: DescField }[]
}

/** Returns null if the reader gets every value of the writer right. */
export function readerCheck(writer: DescMessage, reader: DescMessage): Check<Uint8Array> | null {
  const root: MessagePair = { writer, reader, checks: [], parents: [] }
  const pairs = new Map([[`${writer.typeName} ${reader.typeName}`, root]])
  for (const pair of pairs.values()) {
    const byNumber = new Map(pair.reader.fields.map((field) => [field.number, field]))
    pair.checks.push(...numberChecks(pair, byNumber), ...oneofChecks(pair, byNumber))
    for (const field of pair.writer.fields) {
      const other = byNumber.get(field.number)
      if (other === undefined) continue
      pair.checks.push(...fieldChecks(field, other))
      if (field.message === undefined || other.message === undefined || isMap(field) !== isMap(other))
        continue
      const child = { writer: field.message, reader: other.message, checks: [], parents: [] }
      const key = `${child.writer.typeName} ${child.reader.typeName}`
      getOrInsert(pairs, key, () => child).parents.push({ pair, field })
    }
  }
  // The set grows during the loop, until it has all messages that contain a checked one.
  const checked = new Set([...pairs.values()].filter(({ checks }) => checks.length > 0))
  for (const child of checked)
    for (const { pair, field } of child.parents) {
      pair.checks.push(eachValue(field, (message) => runChecks(child, message as ReflectMessage)))
      checked.add(pair)
    }
  return checked.has(root)
    ? (body) => runChecks(root, reflect(writer, fromBinary(writer, body), false))
    : null
}

function runChecks({ checks }: MessagePair, message: ReflectMessage): void {
  for (const check of checks) check(message)
}

/** Renaming a field is harmless, and a new number is the usual way to change a field's type. Shifted numbers are neither. */
function numberChecks(
  { writer, reader }: MessagePair,
  byNumber: ReadonlyMap<number, DescField>,
): Check<ReflectMessage>[] {
  const [written, read] = [writer, reader].map(
    ({ fields }) => new Map(fields.map((field) => [field.name, field])),
  )
  const moved = writer.fields.flatMap((field) => {
    const [other, namesake] = [byNumber.get(field.number), read!.get(field.name)]
    const rival = other && written!.get(other.name)
    if (other === namesake || (namesake ?? rival) === undefined) return []
    const isShifted =
      rival !== undefined && (namesake !== undefined || typeNameOf(rival) === typeNameOf(other!))
    const effect = other === undefined ? 'ignores' : `takes for ${other.name}`
    const problem = `${field.toString()} was written with the number ${field.number}, which the reader's schema ${effect}`
    return [{ field, isShifted, problem }]
  })
  if (!moved.some(({ isShifted }) => isShifted)) return []
  return moved.map(({ field, problem }) => (message) => {
    if (message.isSet(field)) throw new Error(problem)
  })
}

/** A reader keeps only the last field of a oneof. */
function oneofChecks(
  { writer }: MessagePair,
  byNumber: ReadonlyMap<number, DescField>,
): Check<ReflectMessage>[] {
  const joined = new Map<object, DescField[]>()
  for (const field of writer.fields) {
    const oneof = byNumber.get(field.number)?.oneof
    if (oneof !== undefined) getOrInsert(joined, oneof, () => []).push(field)
  }
  return [...joined.values()]
    .filter((fields) => new Set(fields.map((field) => field.oneof ?? field)).size > 1)
    .map((fields) => (message) => {
      const [first, second] = fields.filter((field) => message.isSet(field))
      if (second !== undefined)
        throw new Error(
          `${first!.toString()} and ${second.name} are both set, but the reader's schema has them in one oneof`,
        )
    })
}

function fieldChecks(writer: DescField, reader: DescField): Check<ReflectMessage>[] {
  const checks: Check<ReflectMessage>[] = []
  const require =
    (fits: (value: unknown) => boolean, from: string, to: string): Check =>
    (value) => {
      if (!fits(value))
        throw new Error(
          `${reader.toString()} was written as ${from}, with a value that the reader's ${to} would change: give it the writer's type`,
        )
    }
  if (isRepeated(writer) && !isRepeated(reader)) {
    const check = require((held) => (held as ReflectList).size <= 1, 'repeated', 'single field')
    checks.push((message) => check(message.get(writer)))
  }
  // A map is a list of entry messages on the wire, and the wire check compares those.
  if (isMap(writer) !== isMap(reader)) return checks
  const keyFits = isMap(writer) && isMap(reader) && scalarFit(writer.mapKey, reader.mapKey)
  if (keyFits) {
    const check = require(keyFits, `a map by ${scalarName(writer.mapKey)}`, `map by ${scalarName(reader.mapKey)}`)
    checks.push((message) => {
      for (const key of (message.get(writer) as ReflectMap).keys()) check(key)
    })
  }
  const fits = writer.enum && reader.enum ? enumFit(writer.enum, reader.enum) : valueFit(writer, reader)
  if (fits) checks.push(eachValue(writer, require(fits, typeNameOf(writer), typeNameOf(reader))))
  return checks
}

/** Returns a test for a value of the writer, or null if all values fit. */
function valueFit(writer: DescField, reader: DescField): ((value: unknown) => boolean) | null {
  if (writer.message === undefined && reader.message === undefined)
    return scalarFit(writer.scalar ?? ScalarType.INT32, reader.scalar ?? ScalarType.INT32)
  // Bytes can hold an encoded message.
  const fits = [writer, reader].every(
    ({ message, scalar }) => message !== undefined || scalar === ScalarType.BYTES,
  )
  return fits ? null : () => false
}

function scalarFit(writer: ScalarType, reader: ScalarType): ((value: unknown) => boolean) | null {
  // The decoder validates UTF-8.
  const isText = [writer, reader].every((type) => type === ScalarType.STRING || type === ScalarType.BYTES)
  if (writer === reader || isText) return null
  const [from, to] = [integerTypeOf(writer), integerTypeOf(reader)]
  if (from === undefined || from.encoding !== to?.encoding) return () => false
  if (from.min >= to.min && from.max <= to.max) return null
  return (value) => BigInt(value as bigint) >= to.min && BigInt(value as bigint) <= to.max
}

/** A value is misread if its name has another number in the reader's enum. */
function enumFit(writer: DescEnum, reader: DescEnum): ((value: unknown) => boolean) | null {
  const numbers = new Map(reader.values.map(({ name, number }) => [name, number]))
  const moved = new Set<unknown>(
    writer.values
      .filter(({ name, number }) => (numbers.get(name) ?? number) !== number)
      .map(({ number }) => number),
  )
  return moved.size === 0 ? null : (value) => !moved.has(value)
}

function eachValue(field: DescField, check: Check): Check<ReflectMessage> {
  // A record leaves out an enum's first value, which the reader may know by another name.
  const isAlwaysSet = field.fieldKind === 'enum' && field.presence === FeatureSet_FieldPresence.IMPLICIT
  return (message) => {
    if (!isAlwaysSet && !message.isSet(field)) return
    const held = message.get(field)
    if (isRepeated(field)) for (const value of (held as ReflectList | ReflectMap).values()) check(value)
    else check(held)
  }
}

function isMap(field: DescField): field is DescField & { fieldKind: 'map' } {
  return field.fieldKind === 'map'
}

function isRepeated({ fieldKind }: DescField): boolean {
  return fieldKind === 'list' || fieldKind === 'map'
}

function typeNameOf(field: DescField): string {
  return (field.message ?? field.enum)?.typeName ?? scalarName(field.scalar!)
}

function scalarName(scalar: ScalarType): string {
  return ScalarType[scalar].toLowerCase()
}
