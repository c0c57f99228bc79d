/** Follows a schema's references. */
import { linkedSourceOf, type SchemaTree } from './linked-source.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistryImage, StoredSchema } from './registry-image.ts'
import type { SchemaContent } from './registry-record.ts'
import { SCHEMA_LIMITS, type SchemaSource } from './schema.ts'

export interface ResolvedSource {
  readonly source: SchemaSource
  /** Identifies the imports, for the cache key of a parser task. */
  readonly key: string
}

/**
 * Resolves references transitively. If two Avro or Protobuf references share a name, the more direct one wins.
 * @throws RegistryError if a reference is missing, or there are too many
 */
export function resolveSource(image: RegistryImage, content: SchemaContent): ResolvedSource {
  const named = collectReferences(image, content)
  if (content.schemaType === 'JSON') return resolveJsonSource(image, content, named)
  const key = [...named.values()].map(({ guid }) => guid).join()
  const imports: SchemaSource['imports'][number][] = []
  const visit = ({ references }: SchemaContent): void => {
    for (const { name } of references) {
      const schema = named.get(name)
      // Deleting the name before recursing breaks reference cycles, which imported or mirrored schemas can contain.
      if (schema === undefined || !named.delete(name)) continue
      visit(schema)
      imports.push({ name, text: schema.schema })
    }
  }
  visit(content)
  return { source: { text: content.schema, imports }, key }
}

function resolveJsonSource(
  image: RegistryImage,
  content: SchemaContent,
  named: ReadonlyMap<string, StoredSchema>,
): ResolvedSource {
  const treeOf = ({ schema }: SchemaContent): { text: string; imports: SchemaTree['imports'][number][] } => ({
    text: schema,
    imports: [],
  })
  const trees = new Map([[content, treeOf(content)]])
  const guids: string[] = []
  let length = 0
  for (const [{ schema, references }, { imports }] of trees) {
    checkSize(trees.size - 1, (length += schema.length))
    for (const { name, subject, version } of references) {
      // A mirrored schema may lack the version. It then uses another schema's reference of the same name.
      const used = image.version(subject, version, true)?.schema ?? named.get(name)
      if (used?.schemaType !== 'JSON') continue
      if (!trees.has(used)) trees.set(used, treeOf(used))
      guids.push(used.guid)
      imports.push({ name, schema: trees.get(used)! })
    }
  }
  return { source: linkedSourceOf(trees.get(content)!), key: guids.join() }
}

function checkSize(count: number, length: number): void {
  const { importsMax, sourceLengthMax } = SCHEMA_LIMITS
  if (count > importsMax || length > sourceLengthMax)
    throw invalidSchemaError(
      `with all its references it has more than ${importsMax} schemas or ${sourceLengthMax} characters`,
    )
}

export function invalidSchemaError(problem: string): RegistryError {
  return new RegistryError('INVALID_SCHEMA', `Invalid schema: ${problem}`)
}

function collectReferences(image: RegistryImage, content: SchemaContent): Map<string, StoredSchema> {
  const named = new Map<string, StoredSchema>()
  const queue = [content]
  let length = 0
  for (const { schema, references } of queue) {
    checkSize(named.size, (length += schema.length))
    for (const { name, subject, version } of references) {
      if (named.has(name)) continue
      const found = image.version(subject, version, true)?.schema
      if (found?.schemaType !== content.schemaType)
        throw invalidSchemaError(
          `the reference '${name}' needs a ${content.schemaType} schema in version ${version} of '${subject}'`,
        )
      named.set(name, found)
      queue.push(found)
    }
  }
  return named
}
