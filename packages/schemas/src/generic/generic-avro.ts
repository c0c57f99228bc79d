/** Decodes Avro as `registry.avro` would with the writer's schema, and then converts Kafka Connect's logical types. */
import { getOrInsert, setOwnValue } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import { type AvroType, type AvroUnion, branchName, parseAvro } from '@millrace/schema-formats/avro'
import { payloadDecoder } from '../avro/avro-payload.ts'
import { logicalTypeOf } from '../avro/logical-type.ts'
import { ValueError } from '../avro/value-error.ts'
import { isAmbiguousUnion, type RawBranch } from '../avro/value-style.ts'
import type { PayloadDecoder } from '../payload-codec.ts'
import { connectConverterOf, type Convert, dateOrCount } from './connect-types.ts'

export function genericAvroDecoder(writer: SchemaSource): PayloadDecoder<unknown> {
  const { root } = parseAvro(writer)
  if (![writer, ...writer.imports].some(({ text }) => text.includes('"connect.name"')))
    return payloadDecoder(root, root, 'program')
  const decode = payloadDecoder(root, root, 'raw')
  const convert = converterFor(root, new Map())
  return (bytes, start) => convert(decode(bytes, start))
}

/** Converts a value of the `raw` style. Compiles on first use, so that recursive types terminate. */
function converterFor(type: AvroType, known: Map<AvroType, Convert>): Convert {
  let convert: Convert | undefined
  return getOrInsert(known, type, () => (value) => (convert ??= compile(type, known))(value))
}

function compile(type: AvroType, known: Map<AvroType, Convert>): Convert {
  if (type.kind === 'union') return compileUnion(type, known)
  const { output, toValue } = logicalTypeOf(type)
  if (output === 'Date') return (ms) => dateOrCount(ms as bigint)
  if (toValue !== undefined) return toValue
  const connect = connectConverterOf(type.properties['connect.name'], type.properties['connect.parameters'])
  if (connect !== undefined) return connect
  if (type.kind === 'record') {
    const fields = type.fields.map(({ name, type: field }) => ({ name, convert: converterFor(field, known) }))
    return (raw) => {
      const record: Record<string, unknown> = {}
      for (const { name, convert } of fields)
        try {
          setOwnValue(record, name, convert((raw as Record<string, unknown>)[name]))
        } catch (error) {
          throw ValueError.prependPath(name, error)
        }
      return record
    }
  }
  if (!('items' in type)) return (value) => value
  const item = converterFor(type.items, known)
  return type.kind === 'array'
    ? (items) => (items as unknown[]).map(item)
    : (map) => Object.fromEntries(Object.entries(map as object).map(([key, value]) => [key, item(value)]))
}

function compileUnion(union: AvroUnion, known: Map<AvroType, Convert>): Convert {
  const converted = union.branches.filter(
    (branch) =>
      branch.kind !== 'union' && connectConverterOf(branch.properties['connect.name'], null) !== undefined,
  )
  // A converted value could look like that of another branch.
  const isWrapped =
    isAmbiguousUnion(union) ||
    (converted.length > 0 && union.branches.filter(({ kind }) => kind !== 'null').length > 1)
  const branches = union.branches.map((branch): Convert => {
    const [name, convert] = [branchName(branch), converterFor(branch, known)]
    return isWrapped && name !== 'null' ? (value) => ({ [name]: convert(value) }) : convert
  })
  return (branch) => branches[(branch as RawBranch).index]!((branch as RawBranch).value)
}
