/** JSON Schema for the registry: drafts 4, 6, 7, 2019-09 and 2020-12. No `$ref` is fetched, and no `pattern` is run. */
import type { Incompatibility, SchemaChange, SchemaFormat } from '../schema-format.ts'
import { checkFormattedSize } from '../source-limits.ts'
import { checkInclusion } from './inclusion.ts'
import { checkJsonDefaults, findJsonMisreadings } from './json-misreadings.ts'
import { clipText } from './plain-value.ts'
import { SchemaDocuments } from './schema-documents.ts'
import { buildSchemaGraph } from './schema-graph.ts'
import { canonicalTextOf } from './schema-text.ts'

// Exported so that serdes and tools use the same schema graph as the registry.
export { ALL_KINDS, clipText, isMultiple, valueKey, kindOf, KINDS, typeNamesOf } from './plain-value.ts'
export { SchemaDocuments } from './schema-documents.ts'
export { buildSchemaGraph } from './schema-graph.ts'
export { childrenOf, defaultOf, type SchemaNode } from './schema-node.ts'
export { SCHEMA_MAP_KEYWORDS } from './schema-text.ts'

export const jsonFormat: SchemaFormat = {
  canonical(source, normalize) {
    buildSchemaGraph(source)
    const text = canonicalTextOf(source.text, normalize)
    checkFormattedSize(Buffer.byteLength(text))
    return text
  },
  compare,
  findMisreadings({ older, newer, direction }) {
    const [writer, reader] = direction === 'BACKWARD' ? [older, newer] : [newer, older]
    return findJsonMisreadings(buildSchemaGraph(writer), buildSchemaGraph(reader), direction)
  },
  checkDefaults: (source) => checkJsonDefaults(buildSchemaGraph(source)),
  identity(source) {
    const uses = new SchemaDocuments(source).dependencies()
    const texts = new Map(source.imports.map(({ name, text }) => [name, text])).set('', source.text)
    // Equal documents get the same number, so it doesn't matter whether they are one import or two.
    const numbersByContent = new Map<string, number>()
    const numbers = new Map<string, number>()
    const numberOf = (document: string): number => {
      if (numbers.has(document)) return numbers.get(document)!
      // The placeholder ends a cycle of references.
      numbers.set(document, -1)
      const used = Array.from(uses.get(document)?.values() ?? [], numberOf)
      const content = `${canonicalTextOf(texts.get(document) ?? 'null', false)} ${used.join()}`
      if (!numbersByContent.has(content)) numbersByContent.set(content, numbersByContent.size)
      numbers.set(document, numbersByContent.get(content)!)
      return numbers.get(document)!
    }
    numberOf('')
    return [...numbersByContent.keys()]
  },
  importsOf: (text) => [...(new SchemaDocuments({ text, imports: [] }).dependencies().get('')?.keys() ?? [])],
}

function compare({ older, newer, direction, policy }: SchemaChange): Incompatibility[] {
  const [before, after] = [buildSchemaGraph(older), buildSchemaGraph(newer)]
  const backward = direction === 'BACKWARD'
  const [writer, reader] = backward ? [before, after] : [after, before]
  const [writerAge, readerAge] = backward ? ['old', 'new'] : ['new', 'old']
  const findings = checkInclusion(writer, reader, policy)
  const lenientPasses =
    policy === 'STRICT' && findings.length > 0 && checkInclusion(writer, reader, 'LENIENT').length === 0
  const otherwise = lenientPasses ? ', or set compatibilityPolicy to LENIENT, which allows this change' : ''
  return findings.map((finding) => ({
    rule: finding.rule,
    path: clipText(((after.title ?? '') + finding.path).replace(/^\./, '') || '(root)'),
    problem: `the ${readerAge} schema ${finding.reader}, but the ${writerAge} schema ${finding.writer}`,
    remedy: (backward ? finding.widen : finding.narrow) + otherwise,
  }))
}
