/**
 * Decodes Protobuf to plain objects that look like Avro's: fields have their names from the .proto file, an absent field is null,
 * an enum is its name, and the types that Kafka Connect writes for decimals and dates are converted.
 */
import { type DescField, type DescMessage, type MessageShape, ScalarType, toJson } from '@bufbuild/protobuf'
import {
  isReflectList,
  isReflectMap,
  isReflectMessage,
  reflect,
  type ReflectMessage,
} from '@bufbuild/protobuf/reflect'
import { FeatureSet_FieldPresence, isWrapperDesc } from '@bufbuild/protobuf/wkt'
import { asBuffer, getOrInsert, setOwnValue } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import { loadProto } from '@millrace/schema-formats/protobuf'
import type { PayloadDecoder } from '../payload-codec.ts'
import { MessageIndexes } from '../protobuf/message-indexes.ts'
import { protobufCodec } from '../protobuf/protobuf-codec.ts'
import { formatDecimal } from './connect-types.ts'

type Fields = Record<string, unknown>

const JSON_MESSAGES = new Set(['Struct', 'Value', 'ListValue'].map((name) => `google.protobuf.${name}`))

export function genericProtobufDecoder(writer: SchemaSource): PayloadDecoder<unknown> {
  const indexes = new MessageIndexes(loadProto(writer).desc)
  const decoders = new Map<DescMessage, PayloadDecoder<MessageShape<DescMessage>>>()
  return (bytes, start) => {
    const { message } = indexes.read(bytes.subarray(start))
    const decode = getOrInsert(decoders, message, () => protobufCodec(message).decoderFor(writer))
    return toValue(reflect(message, decode(bytes, start)))
  }
}

function toValue(message: ReflectMessage): unknown {
  const { desc } = message
  const [unknown] = message.getUnknown() ?? []
  if (unknown !== undefined)
    throw new TypeError(
      `a ${desc.typeName} has the field ${unknown.no}, which the writer's schema does not define`,
    )
  if (JSON_MESSAGES.has(desc.typeName)) return toJson(desc, message.message)
  const fields: Fields = {}
  for (const field of desc.fields) setOwnValue(fields, field.name, fieldValueOf(message, field))
  if (isWrapperDesc(desc)) return fields['value']
  if (isDecimal(desc))
    return formatDecimal((fields['value'] ?? Buffer.of()) as Buffer, Number(fields['scale']))
  if (desc.typeName === 'google.type.Date') return formatCalendarDate(fields)
  // The name tells apart the messages of a topic that has several.
  return Object.defineProperty(fields, '$typeName', { value: desc.typeName })
}

function fieldValueOf(message: ReflectMessage, field: DescField): unknown {
  const value = message.get(field)
  if (isReflectList(value)) return Array.from(value, (item) => itemOf(item, field))
  if (isReflectMap(value))
    return Object.fromEntries(Array.from(value, ([key, item]) => [String(key), itemOf(item, field)]))
  const hasDefault = field.presence === FeatureSet_FieldPresence.IMPLICIT || field.proto.defaultValue !== ''
  return message.isSet(field) || (hasDefault && field.oneof === undefined) ? itemOf(value, field) : null
}

function itemOf(item: unknown, field: DescField): unknown {
  if (isReflectMessage(item)) return toValue(item)
  if (field.enum !== undefined) return field.enum.value[item as number]?.name ?? item
  return field.scalar === ScalarType.BYTES ? asBuffer(item as Uint8Array) : item
}

/** Connect's converter nests Debezium's struct in each table's message, so only the last part of its name is known. */
function isDecimal({ typeName, name, field, fields }: DescMessage): boolean {
  if (typeName === 'confluent.type.Decimal') return true
  return (
    /^VariableScaleDecimal\d*$/.test(name) &&
    fields.length === 2 &&
    field['scale']?.scalar === ScalarType.INT32 &&
    field['value']?.scalar === ScalarType.BYTES
  )
}

function formatCalendarDate({ year, month, day }: Fields): string {
  return [year, month, day].map((part, index) => String(part).padStart(index === 0 ? 4 : 2, '0')).join('-')
}
