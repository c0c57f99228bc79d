import { ConfigError } from '@millrace/client'
import { ExactNumber, InvalidSchemaError, type JsonValue, printJson } from '@millrace/schema-formats'
import { avroFormat, collectAvroNames, isNamed, parseAvro } from '@millrace/schema-formats/avro'
import type { LocalSchema, PayloadCodec, PayloadDecoder } from '../payload-codec.ts'
import { flattenImports } from '../flatten-imports.ts'
import { payloadDecoder, payloadEncoder } from './avro-payload.ts'
import type { AvroDocument, AvroInput, AvroOptions, AvroOutput, AvroSchema } from './avro-inference.ts'

/** @throws ConfigError if the schema is invalid, or a reference is missing */
export function avroCodec<const S extends AvroSchema, const R extends readonly AvroSchema[] = []>(
  schema: S,
  options: AvroOptions<R> = {},
): PayloadCodec<AvroOutput<S, R>, AvroInput<S, R>> {
  try {
    const [text, ...references] = [schema, ...(options.references ?? [])].flatMap(toSchemaTexts)
    const local = linkReferences(text!, references)
    const { root } = parseAvro(flattenImports(local))
    // All consumers share this decoder. Separate decoders would create objects with different V8 hidden classes, which slows
    // property access.
    let own: PayloadDecoder<unknown> | undefined
    return {
      schema: local,
      recordName: isNamed(root) ? root.fullName : null,
      encode: payloadEncoder(root, 'program'),
      decoderFor: (writer) => {
        const isOwn = writer.text === local.text && writer.imports.length === 0
        const decoder = isOwn
          ? (own ??= payloadDecoder(root, root, 'program'))
          : payloadDecoder(root, parseAvro(writer).root, 'program')
        return decoder as PayloadDecoder<never>
      },
    }
  } catch (error) {
    throw error instanceof InvalidSchemaError
      ? new ConfigError(`invalid Avro schema: ${error.message}`)
      : error
  }
}

/** Returns the schema's JSON text, followed by the texts of its embedded references. */
function toSchemaTexts(schema: AvroSchema): string[] {
  if (typeof schema === 'string') return [/^[\w.]+$/.test(schema) ? `"${schema}"` : schema]
  if (Object(schema) !== schema) throw new InvalidSchemaError('expected an object, an array or a string')
  const { '~schema': documentText, '~references': references = [] } = schema as Partial<AvroDocument>
  if (documentText !== undefined) return [documentText, ...references]
  // Node 20 has no `JSON.rawJSON` for printing bigints. So pass them through JSON as strings prefixed with `n`, and prefix real
  // strings with `s` to tell the two apart.
  const prefixed = JSON.stringify(schema, (_, value: unknown) =>
    typeof value === 'bigint' ? `n${value}` : typeof value === 'string' ? `s${value}` : value,
  )
  const stripTypePrefix = (_: string, value: unknown): unknown => {
    if (typeof value !== 'string') return value
    return value.startsWith('n') ? new ExactNumber(value.slice(1)) : value.slice(1)
  }
  return [printJson(JSON.parse(prefixed, stripTypePrefix) as JsonValue)]
}

/** Builds the tree of imports from the type names that each schema uses. An import is named after its top-level type. */
function linkReferences(rootText: string, references: readonly string[]): LocalSchema {
  const owners = new Map<string, { name: string; text: string }>()
  for (const text of references) {
    const { defined } = collectAvroNames(text)
    const owner = { name: defined[0]!, text }
    for (const name of defined) if (name === owner.name || !owners.has(name)) owners.set(name, owner)
  }
  const schemas = new Map<string, LocalSchema | 'linking'>()
  const link = (name: string, text: string): LocalSchema => {
    const known = schemas.get(text)
    if (known === 'linking') throw new InvalidSchemaError(`the references form a cycle through ${name}`)
    if (known) return known
    schemas.set(text, 'linking')
    const used = collectAvroNames(text).needed.flatMap(
      (needed) => owners.get(needed) ?? owners.get(needed.split('.').at(-1)!) ?? [],
    )
    const imports = [...new Set(used)].map((owner) => ({
      name: owner.name,
      schema: link(owner.name, owner.text),
    }))
    const written: LocalSchema = { type: 'AVRO', text, imports }
    const schema = { ...written, text: avroFormat.canonical(flattenImports(written), false) }
    schemas.set(text, schema)
    return schema
  }
  return link('the schema', rootText)
}
