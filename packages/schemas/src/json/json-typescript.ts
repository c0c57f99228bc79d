/** Generates the TypeScript type of a JSON Schema, omitting what types can't express, such as bounds and `not`. */
import { isObject } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import {
  ALL_KINDS,
  kindOf,
  KINDS,
  buildSchemaGraph,
  type SchemaNode,
  typeNamesOf,
} from '@millrace/schema-formats/json'
import { docComment, stringLiteral } from '../typescript-text.ts'

/** TypeScript expands an intersection of unions into one union of all combinations, and fails at 100,000 members. */
const EXPANDED_MEMBERS_MAX = 1000

/** A TypeScript type as text. Its outermost operator decides whether it needs parentheses. */
interface TypeExpression {
  readonly text: string
  readonly operator?: '|' | '&'
}

export function jsonTypescript(source: SchemaSource, name: string): string {
  const references = source.imports.map(
    (each) => `    [${stringLiteral(each.name)}]: ${stringLiteral(each.text)},`,
  )
  const links = (source.links ?? []).map(
    (link) =>
      `    { from: ${stringLiteral(link.from)}, name: ${stringLiteral(link.name)}, to: ${stringLiteral(link.to)} },`,
  )
  return [
    ...new TypePrinter(name).printDeclarations(buildSchemaGraph(source)),
    `export const ${name}Schema: {`,
    `  readonly '~schema': string`,
    `  readonly '~references'?: { readonly [name: string]: string }`,
    ...(links.length > 0
      ? [`  readonly '~links'?: readonly { from: string; name: string; to: string }[]`]
      : []),
    `  readonly '~type'?: ${name}`,
    '} = {',
    `  '~schema': ${stringLiteral(source.text)},`,
    ...(references.length > 0 ? [`  '~references': {`, ...references, '  },'] : []),
    ...(links.length > 0 ? [`  '~links': [`, ...links, '  ],'] : []),
    '}',
    '',
  ].join('\n')
}

class TypePrinter {
  readonly #name: string
  readonly #aliases = new Map<SchemaNode, string>()
  readonly #usedAliases: Set<string>
  readonly #memberCounts = new Map<SchemaNode, number>()

  constructor(name: string) {
    this.#name = name
    this.#usedAliases = new Set([name, `${name}Schema`])
  }

  printDeclarations(root: SchemaNode): string[] {
    const declarations: string[] = []
    // Printing a type adds the types that it references to `#aliases`, so the loop prints those too.
    for (const [node, alias] of this.#aliases.set(root, this.#name))
      declarations.push(
        `${docComment(node.description, '')}export type ${alias} = ${this.#typeDefinition(node, '').text}\n`,
      )
    return declarations
  }

  #typeReference(node: SchemaNode | undefined, margin: string): TypeExpression {
    if (node === undefined) return { text: 'unknown' }
    if (node.name === undefined) return this.#typeDefinition(node, margin)
    if (!this.#aliases.has(node)) {
      const words =
        node.name
          .slice(0, 60)
          .replace(/\.json#?$/, '')
          .match(/[a-z\d]+/gi) ?? []
      const alias = this.#name + words.map((word) => word[0]!.toUpperCase() + word.slice(1)).join('')
      this.#aliases.set(node, this.#usedAliases.has(alias) ? `${alias}_${this.#aliases.size}` : alias)
      this.#usedAliases.add(alias)
    }
    return { text: this.#aliases.get(node)! }
  }

  #typeDefinition(node: SchemaNode, margin: string): TypeExpression {
    const unions = this.#selectUnionsToIntersect(node).map((members) =>
      joinTypes(
        members.map((member) => this.#typeReference(member, margin)),
        '|',
      ),
    )
    return joinTypes([this.#typeWithoutCombinators(node, margin, unions.length > 0), ...unions], '&')
  }

  /**
   * Returns the unions to include in the node's intersection type. TypeScript expands an intersection of unions into one union of
   * all combinations. So a union is left out if it would raise the number of combinations above `EXPANDED_MEMBERS_MAX`. Stores
   * the resulting number in `#memberCounts`.
   */
  #selectUnionsToIntersect(node: SchemaNode): (readonly SchemaNode[])[] {
    const all = [...(node.allOf ?? []).map((part) => [part]), node.anyOf ?? [], node.oneOf ?? []]
    let width = node.values?.size ?? (node.kinds === ALL_KINDS ? 1 : typeNamesOf(node.kinds).length)
    const kept = all.filter((members) => {
      for (const member of members) if (!this.#memberCounts.has(member)) this.#selectUnionsToIntersect(member)
      const product = width * members.reduce((sum, member) => sum + this.#memberCounts.get(member)!, 0)
      if (members.length === 0 || (width > 1 && product > Math.max(width, EXPANDED_MEMBERS_MAX))) return false
      width = product
      return true
    })
    this.#memberCounts.set(node, width)
    return kept
  }

  #typeWithoutCombinators(node: SchemaNode, margin: string, hasOperands: boolean): TypeExpression {
    if (node.values) {
      const values = [...node.values.values()].filter((value) => node.kinds & kindOf(value))
      return joinTypes(
        values.map((value) => ({ text: literalType(value) })),
        '|',
      )
    }
    // Treat a schema with `properties` but no `type` as an object, although it technically allows other values too.
    const kinds = node.kinds === ALL_KINDS && node.properties ? KINDS.object : node.kinds
    if (kinds === ALL_KINDS) return { text: 'unknown' }
    const texts = typeNamesOf(kinds).map((type) => {
      if (type === 'array') return this.#arrayType(node, margin)
      if (type === 'object') return this.#objectType(node, margin, hasOperands)
      return type === 'integer' ? 'number' : type
    })
    return joinTypes(
      texts.map((text) => ({ text })),
      '|',
    )
  }

  #arrayType(node: SchemaNode, margin: string): string {
    const { prefixItems, items, minItems = 0, maxItems = Infinity } = node
    const list = `${parenthesize(this.#typeReference(items, margin))}[]`
    if (prefixItems === undefined) return list
    const fixed = prefixItems.map(
      (item, index) => parenthesize(this.#typeReference(item, margin)) + (index < minItems ? '' : '?'),
    )
    const closed = items?.kinds === 0 || maxItems <= prefixItems.length
    return `[${fixed.concat(closed ? [] : `...${list}`).join(', ')}]`
  }

  #objectType(node: SchemaNode, margin: string, hasOperands: boolean): string {
    const inner = `${margin}  `
    const lines = [...(node.properties ?? [])].map(([name, property]) => {
      const key =
        (/^[a-z_$][\w$]*$/i.test(name) ? name : stringLiteral(name)) + (node.required?.has(name) ? '' : '?')
      return `${docComment(property.description, inner)}${inner}${key}: ${this.#typeReference(property, inner).text}\n`
    })
    const others = [node.additionalProperties, ...(node.patternProperties?.values() ?? [])]
    const hasOthers = others.some((other) => other !== undefined && other.kinds !== 0)
    if (lines.length > 0) {
      // The index signature is `unknown`, because TypeScript applies it to the declared properties too.
      return `{\n${lines.join('')}${hasOthers ? `${inner}[key: string]: unknown\n` : ''}${margin}}`
    }
    if (hasOperands && !hasOthers) return 'object'
    return `{ [key: string]: ${
      joinTypes(
        others.map((other) => this.#typeReference(other, margin)),
        '|',
      ).text
    } }`
  }
}

function joinTypes(types: readonly TypeExpression[], operator: '|' | '&'): TypeExpression {
  const [neutral, absorbing] = operator === '|' ? ['never', 'unknown'] : ['unknown', 'never']
  if (types.some(({ text }) => text === absorbing)) return { text: absorbing }
  const kept = types.filter(({ text }) => text !== neutral)
  if (kept.length < 2) return kept[0] ?? { text: neutral }
  return {
    text: kept
      .map((type) => (type.operator === operator ? type.text : parenthesize(type)))
      .join(` ${operator} `),
    operator,
  }
}

function parenthesize({ text, operator }: TypeExpression): string {
  return operator === undefined ? text : `(${text})`
}

function literalType(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literalType).join(', ')}]`
  if (isObject(value))
    return `{ ${Object.entries(value)
      .map(([name, item]) => `${stringLiteral(name)}: ${literalType(item)}`)
      .join('; ')} }`
  if (typeof value === 'number' && !Number.isFinite(value)) return 'number'
  return typeof value === 'string' ? stringLiteral(value) : String(value)
}
