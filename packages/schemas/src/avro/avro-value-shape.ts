/** Describes the JSON form of an Avro schema's values. */
import type { SchemaSource } from '@millrace/registry'
import { type AvroType, branchName, parseAvro } from '@millrace/schema-formats/avro'
import { cachedShapes, lazyField, type SchemaShapes, singleShape, type ValueShape } from '../value-shape.ts'
import { logicalTypeOf } from './logical-type.ts'

const TEMPORAL_KIND = /^(?:date|timestamp|local-timestamp)/

export function avroShapes(writer: SchemaSource): SchemaShapes {
  const shapeOf = cachedShapes((type: AvroType): ValueShape => {
    if (type.kind === 'union')
      return {
        kind: 'union',
        branches: type.branches.map(shapeOf),
        branchNames: type.branches.map(branchName),
      }
    if (type.kind === 'array') return { kind: 'array', items: shapeOf(type.items) }
    if (type.kind === 'map') return { kind: 'map', values: shapeOf(type.items) }
    if (type.kind === 'enum') return { kind: 'enum', symbols: [...type.symbols] }
    if (type.kind !== 'record') return scalarShapeOf(type)
    const fields = type.fields.map((field) => {
      const rest = { isRequired: field.default === undefined, aliases: field.aliases, implicitJson: null }
      return [field.name, lazyField(() => shapeOf(field.type), rest)] as const
    })
    return { kind: 'record', fields: new Map(fields), otherFields: null }
  })
  return singleShape(() => shapeOf(parseAvro(writer).root))
}

function scalarShapeOf(type: Exclude<AvroType, { kind: 'union' }>): ValueShape {
  const { isDecimal, text, parseTime, unitNs } = logicalTypeOf(type)
  if (isDecimal) return { kind: 'decimal' }
  if (parseTime) return { kind: 'integer', unitsPerSecond: 1e9 / Number(unitNs) }
  if (text) {
    const kind = TEMPORAL_KIND.exec(type.properties['logicalType'] as string)?.[0] ?? 'string'
    return { kind: kind as 'date' | 'timestamp' | 'local-timestamp' | 'string' }
  }
  if (type.kind === 'int' || type.kind === 'long') return { kind: 'integer' }
  if (type.kind === 'float' || type.kind === 'double')
    return { kind: 'float', isSinglePrecision: type.kind === 'float' }
  return {
    kind: type.kind === 'null' || type.kind === 'boolean' || type.kind === 'string' ? type.kind : 'bytes',
  }
}
