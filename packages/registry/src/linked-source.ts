/**
 * Flattens a JSON Schema's references. Their names are relative to the schema that has them, so two schemas may use one name,
 * such as `id.json`, for different things. Avro's and Protobuf's names are global, and need none of this.
 */
import type { SchemaLink, SchemaSource } from './schema.ts'

/** A schema with its direct references. A schema that is referenced twice must be the same object, and cycles are allowed. */
export interface SchemaTree {
  readonly text: string
  readonly imports: readonly { readonly name: string; readonly schema: SchemaTree }[]
}

interface Document {
  readonly name: string
  readonly schema: SchemaTree
  readonly uses: Document[]
}

/** The most direct reference keeps its name. Other schemas with that name get a suffix, as in `id.json~2`. */
export function linkedSourceOf(root: SchemaTree): SchemaSource {
  const main: Document = { name: '', schema: root, uses: [] }
  const byReferenceName = new Map<string, Map<SchemaTree, Document>>()
  const names = new Set([''])
  const links: SchemaLink[] = []
  const queue = [main]
  for (const { name: from, schema: importer, uses } of queue)
    for (const { name, schema } of importer.imports) {
      const namesakes = byReferenceName.get(name) ?? new Map<SchemaTree, Document>()
      byReferenceName.set(name, namesakes)
      let document = namesakes.get(schema)
      if (document === undefined) {
        let unique = name
        for (let count = namesakes.size + 1; names.has(unique); count++)
          unique = name.replace(/#|$/, `~${count}$&`)
        names.add(unique)
        namesakes.set(schema, (document = { name: unique, schema, uses: [] }))
        queue.push(document)
      }
      uses.push(document)
      links.push({ from, name, to: document.name })
    }
  const imports: SchemaSource['imports'][number][] = []
  const visited = new Set<Document>()
  const visit = ({ uses }: Document): void => {
    for (const used of uses) {
      if (visited.has(used)) continue
      visited.add(used)
      visit(used)
      imports.push({ name: used.name, text: used.schema.text })
    }
  }
  visit(main)
  return { text: root.text, imports, ...(links.some(({ from }) => from !== '') && { links }) }
}
