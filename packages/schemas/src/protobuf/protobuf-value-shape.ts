/** Describes a Protobuf schema's values in Protobuf's standard JSON mapping. */
import { type DescEnum, type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence, isWrapperDesc } from '@bufbuild/protobuf/wkt'
import type { SchemaSource } from '@millrace/registry'
import { loadProto } from '@millrace/schema-formats/protobuf'
import {
  ANY_SHAPE,
  cachedShapes,
  lazyField,
  once,
  type SchemaShapes,
  type ValueShape,
} from '../value-shape.ts'
import { MessageIndexes } from './message-indexes.ts'
import { findMessage } from './protobuf-json.ts'

/** The well-known types that have their own JSON form, except for the wrappers. */
const WELL_KNOWN_SHAPES = new Map<string, ValueShape>([
  ['google.protobuf.Timestamp', { kind: 'timestamp' }],
  ['google.protobuf.Duration', { kind: 'string' }],
  ['google.protobuf.FieldMask', { kind: 'string' }],
  ['google.protobuf.Struct', { kind: 'map', values: ANY_SHAPE }],
  ['google.protobuf.Any', { kind: 'map', values: ANY_SHAPE }],
  ['google.protobuf.ListValue', { kind: 'array', items: ANY_SHAPE }],
  ['google.protobuf.Value', ANY_SHAPE],
])

export function protobufShapes(writer: SchemaSource): SchemaShapes {
  const load = once(() => loadProto(writer))
  const indexes = once(() => new MessageIndexes(load().desc))
  const messageShapeOf = cachedShapes((message: DescMessage): ValueShape => {
    if (isWrapperDesc(message)) return scalarShapeOf(message.fields[0].scalar)
    const wellKnown = WELL_KNOWN_SHAPES.get(message.typeName)
    if (wellKnown) return wellKnown
    const fields = message.fields.map((field) => {
      const rest = {
        isRequired: field.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED,
        aliases: field.name === field.jsonName ? [] : [field.name],
        implicitJson: implicitJsonOf(field),
      }
      return [field.jsonName, lazyField(() => fieldShapeOf(field), rest)] as const
    })
    const isDecimal = message.typeName === 'confluent.type.Decimal'
    return { kind: 'record', fields: new Map(fields), otherFields: null, omitsNull: true, isDecimal }
  })
  const fieldShapeOf = (field: DescField): ValueShape => {
    const element = field.message
      ? messageShapeOf(field.message)
      : field.enum
        ? enumShapeOf(field.enum)
        : scalarShapeOf(field.scalar)
    if (field.fieldKind === 'list') return { kind: 'array', items: element }
    return field.fieldKind === 'map' ? { kind: 'map', values: element } : element
  }
  return {
    ofMessage: (name) => messageShapeOf(findMessage(load(), name)),
    ofPayload: (bytes, start) => messageShapeOf(indexes().read(bytes.subarray(start)).message),
  }
}

function enumShapeOf({ values }: DescEnum): ValueShape {
  return { kind: 'enum', symbols: values.map(({ name }) => name) }
}

function scalarShapeOf(scalar: ScalarType): ValueShape {
  if (scalar === ScalarType.BOOL) return { kind: 'boolean' }
  if (scalar === ScalarType.STRING) return { kind: 'string' }
  if (scalar === ScalarType.BYTES) return { kind: 'bytes' }
  if (scalar !== ScalarType.FLOAT && scalar !== ScalarType.DOUBLE) return { kind: 'integer' }
  return { kind: 'float', isSinglePrecision: scalar === ScalarType.FLOAT }
}

/** A field that tracks presence has a value while it is unset only if the schema declares a default. */
function implicitJsonOf(field: DescField): string | null {
  if (field.fieldKind === 'list') return '[]'
  if (field.fieldKind === 'map') return '{}'
  if (field.fieldKind === 'message' || field.oneof !== undefined) return null
  const declared = field.getDefaultValue()
  if (declared === undefined && field.presence !== FeatureSet_FieldPresence.IMPLICIT) return null
  if (field.fieldKind === 'enum') return JSON.stringify(field.enum.value[Number(declared ?? 0)]?.name ?? 0)
  if (declared instanceof Uint8Array) return JSON.stringify(Buffer.from(declared).toString('base64'))
  if (typeof declared === 'number' && !Number.isFinite(declared)) return `"${declared}"`
  if (declared !== undefined)
    return typeof declared === 'string' ? JSON.stringify(declared) : String(declared)
  const { kind } = scalarShapeOf(field.scalar)
  return kind === 'boolean' ? 'false' : kind === 'string' || kind === 'bytes' ? '""' : '0'
}
