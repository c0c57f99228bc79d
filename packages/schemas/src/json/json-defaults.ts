/** Fills in the defaults of missing properties, without changing the caller's value. */
import { isObject, readJson, unsafeIntegerOf } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import { setOwnValue, WorkBudget } from '@millrace/schema-formats'
import { childrenOf, defaultOf, type SchemaNode } from '@millrace/schema-formats/json'
import { compilePattern } from './json-assertions.ts'
import type { JsonValidator } from './json-validator.ts'

const STEPS_MAX = 10_000_000

export class JsonDefaults {
  /** Each node's property defaults, by name. A node is absent if neither it nor any descendant has a default. */
  readonly #defaults = new Map<SchemaNode, Map<string, unknown>>()
  readonly #patterns = new Map<string, RegExp>()
  /** The integers beyond 2^53 in the schema's defaults, by the double that its nodes have instead. */
  readonly #exactIntegers = new Map<unknown, bigint>()

  constructor(root: SchemaNode, source: SchemaSource) {
    for (const { text } of [source, ...source.imports]) this.#findExactIntegers(text)
    const budget = new WorkBudget(STEPS_MAX)
    const parents = new Map<SchemaNode, SchemaNode[]>([[root, []]])
    for (const node of parents.keys()) {
      for (const child of childrenOf(node)) {
        if (!parents.has(child)) parents.set(child, [])
        parents.get(child)!.push(node)
      }
      for (const [name, property] of node.properties ?? []) {
        const value = defaultOf(property, budget)
        if (value !== undefined)
          this.#defaults.set(node, (this.#defaults.get(node) ?? new Map()).set(name, value))
      }
    }
    for (const node of this.#defaults.keys())
      for (const parent of parents.get(node)!)
        if (!this.#defaults.has(parent)) this.#defaults.set(parent, new Map())
  }

  get hasRequiredDefault(): boolean {
    return [...this.#defaults].some(([node, own]) => [...own.keys()].some((name) => node.required?.has(name)))
  }

  hasDefault(node: SchemaNode, name: string): boolean {
    return this.#defaults.get(node)?.has(name) === true
  }

  /** Returns an already validated value with its defaults filled in. Changed objects are copied, not mutated. */
  fill(nodes: readonly (SchemaNode | undefined)[], value: unknown, validator: JsonValidator): unknown {
    if (typeof value !== 'object' || value === null) return value
    const parts = this.#applicableNodes(nodes, value, validator)
    if (parts.length === 0) return value
    if (Array.isArray(value))
      return value.map((item, index) =>
        this.fill(
          parts.map((part) => part.prefixItems?.[index] ?? part.items),
          item,
          validator,
        ),
      )
    const filled: Record<string, unknown> = { ...value }
    for (const [name, item] of Object.entries(filled))
      if (typeof item === 'object')
        filled[name] = this.fill(
          parts.flatMap((part) => this.#propertySchemas(part, name)),
          item,
          validator,
        )
    for (const part of parts)
      for (const [name, fallback] of this.#defaults.get(part)!)
        if (!Object.hasOwn(filled, name) || filled[name] === undefined)
          setOwnValue(filled, name, this.#copyOf(fallback))
    return filled
  }

  #findExactIntegers(schema: string): void {
    readJson(schema, {
      depthMax: Infinity,
      number: (text, path) => {
        const exact = path.includes('default') ? unsafeIntegerOf(text) : undefined
        if (exact !== undefined && String(Number(text)) !== text) this.#exactIntegers.set(Number(text), exact)
      },
    })
  }

  #copyOf(fallback: unknown): unknown {
    if (typeof fallback !== 'object') return this.#exactIntegers.get(fallback) ?? fallback
    return JSON.parse(
      JSON.stringify(fallback),
      (_key, part: unknown) => this.#exactIntegers.get(part) ?? part,
    )
  }

  /** Returns the schema nodes that apply to a value and contain defaults. A union contributes its first matching member. */
  #applicableNodes(
    nodes: readonly (SchemaNode | undefined)[],
    value: object,
    validator: JsonValidator,
  ): SchemaNode[] {
    const accepts = (node: SchemaNode): boolean => validator.accepts(node, value)
    const seen = new Set(nodes)
    const parts: SchemaNode[] = []
    for (const node of seen) {
      if (node === undefined || !this.#defaults.has(node)) continue
      parts.push(node)
      for (const included of node.allOf ?? []) seen.add(included)
      seen.add(node.anyOf?.find(accepts)).add(node.oneOf?.find(accepts))
      if (node.if) seen.add(accepts(node.if) ? node.then : node.else)
      for (const [name, dependent] of node.dependentSchemas ?? [])
        if (isObject(value) && Object.hasOwn(value, name)) seen.add(dependent)
    }
    return parts
  }

  #propertySchemas(node: SchemaNode, name: string): (SchemaNode | undefined)[] {
    const schemas = node.properties?.has(name) ? [node.properties.get(name)] : []
    for (const [pattern, schema] of node.patternProperties ?? []) {
      if (!this.#patterns.has(pattern)) this.#patterns.set(pattern, compilePattern(pattern))
      if (this.#patterns.get(pattern)!.test(name)) schemas.push(schema)
    }
    return schemas.length > 0 ? schemas : [node.additionalProperties]
  }
}
