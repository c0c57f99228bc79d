import { linkedSourceOf, type SchemaSource } from '@millrace/registry'
import { InvalidSchemaError } from '@millrace/schema-formats'
import type { LocalSchema } from './payload-codec.ts'

/** Lists all transitive imports of a local schema, dependencies first. */
export function flattenImports(root: Pick<LocalSchema, 'text' | 'imports'>): SchemaSource {
  if (root.imports[0]?.schema.type === 'JSON') return linkedSourceOf(root)
  const texts = new Map<string, string>()
  const visit = ({ imports }: typeof root): void => {
    for (const { name, schema } of imports) {
      if (!texts.has(name)) visit(schema)
      if ((texts.get(name) ?? schema.text) !== schema.text)
        throw new InvalidSchemaError(`two different schemas are imported as ${name}`)
      texts.set(name, schema.text)
    }
  }
  visit(root)
  return { text: root.text, imports: Array.from(texts, ([name, text]) => ({ name, text })) }
}
