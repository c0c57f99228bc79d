/**
 * Adapts a payload to another version of its schema. Fields are numbered, so only the message indexes change. But every field that
 * is set must mean the same in that version, or its readers would skip or misread the field.
 */
import { type DescField, type DescMessage, fromBinary, ScalarType } from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'
import {
  isReflectList,
  isReflectMap,
  isReflectMessage,
  reflect,
  type ReflectMessage,
} from '@bufbuild/protobuf/reflect'
import { getOrInsert } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import { loadProto } from '@millrace/schema-formats/protobuf'
import type { PayloadConverter } from '../payload-codec.ts'
import { MessageIndexes } from './message-indexes.ts'

/** The other types that read all values of a type unchanged. */
const WIDER_TYPES = new Map<ScalarType | undefined, readonly (ScalarType | undefined)[]>([
  [ScalarType.INT32, [ScalarType.INT64]],
  [ScalarType.UINT32, [ScalarType.INT64, ScalarType.UINT64]],
  [ScalarType.SINT32, [ScalarType.SINT64]],
  [ScalarType.STRING, [ScalarType.BYTES]],
])

const fieldsByNumber = new WeakMap<DescMessage, Map<number, DescField>>()

/** @param typeName the serde's message @throws if the target's own file lacks that message */
export function protobufConverter(
  local: SchemaSource,
  target: SchemaSource,
  typeName: string,
): PayloadConverter {
  const from = loadProto(local).registry.getMessage(typeName)!
  const { desc: file, registry } = loadProto(target)
  const to = registry.getMessage(typeName)
  if (to?.file !== file) throw new Error(`it has no message ${typeName}`)
  const skipBytes = new MessageIndexes(from.file).indexesToWrite(from).length
  const indexes = new MessageIndexes(file).indexesToWrite(to)
  return (bytes, start, prefix) => {
    const body = bytes.subarray(start + skipBytes)
    checkMessage(reflect(from, fromBinary(from, body)), to, '')
    return Buffer.concat([prefix, indexes, body])
  }
}

function checkMessage(message: ReflectMessage, target: DescMessage, path: string): void {
  const targets = getOrInsert(
    fieldsByNumber,
    target,
    () => new Map(target.fields.map((field) => [field.number, field])),
  )
  const present = new Set<DescField>()
  for (const field of message.fields) {
    if (!message.isSet(field)) continue
    const at = path + field.localName
    const other = targets.get(field.number)
    if (other === undefined) reject(at, `has no field ${field.number}, so the value would be lost`)
    if (
      other.name !== field.name &&
      (target.fields.some(({ name }) => name === field.name) ||
        message.fields.some(({ name }) => name === other.name))
    )
      reject(at, `uses the number ${field.number} for ${other.name}`)
    if (!hasSameMeaning(field, other)) reject(at, 'has another type for this field')
    const rival = other.oneof?.fields.find((each) => present.has(each))
    if (rival !== undefined)
      reject(at, `has this field in a oneof with ${rival.name}, so only one of them may be set`)
    present.add(other)
    const value = message.get(field)
    for (const item of isReflectList(value) || isReflectMap(value) ? value.values() : [value]) {
      if (isReflectMessage(item)) checkMessage(item, other.message!, `${at}.`)
      else if (other.enum !== undefined) checkEnumValue(item as number, field, other, at)
    }
  }
  for (const field of target.fields)
    if (field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED && !present.has(field))
      reject(path + field.localName, 'requires this field')
}

function hasSameMeaning(field: DescField, target: DescField): boolean {
  const shapeOf = (each: DescField): string =>
    [
      each.fieldKind,
      'mapKey' in each && each.mapKey,
      'delimitedEncoding' in each && each.delimitedEncoding,
      each.enum === undefined,
    ].join()
  if (shapeOf(field) !== shapeOf(target)) return false
  return field.scalar === target.scalar || WIDER_TYPES.get(field.scalar)?.includes(target.scalar) === true
}

function checkEnumValue(number: number, field: DescField, target: DescField, at: string): void {
  const name = field.enum!.value[number]?.name
  const { value, values, open } = target.enum!
  // An open enum keeps a number that neither schema names.
  if (value[number] === undefined && (name !== undefined || !open))
    reject(at, `has no enum value ${name ?? number}`)
  if (values.some((each) => each.name === name && each.number !== number))
    reject(at, `has another number for ${name}`)
}

function reject(path: string, problem: string): never {
  throw new TypeError(`${path}: the registered schema ${problem}`)
}
