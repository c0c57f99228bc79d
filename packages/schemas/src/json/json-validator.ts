/**
 * Validates values with ajv. It gets the schema's graph as documents of draft 2020-12, so it understands drafts and
 * references exactly as the registry does, and never sees its own extensions, such as `$async`.
 */
import { messageOf } from '@millrace/base'
import { InvalidSchemaError } from '@millrace/schema-formats'
import {
  ALL_KINDS,
  clipped,
  isMultiple,
  keyOf,
  LIST_KEYWORDS,
  MAP_KEYWORDS,
  SCALAR_KEYWORDS,
  type SchemaNode,
  SINGLE_KEYWORDS,
  typeNamesOf,
} from '@millrace/schema-formats/json'
import { Ajv2020, type ErrorObject, type KeywordDefinition, type ValidateFunction } from 'ajv/dist/2020.js'

export interface JsonIssue {
  readonly message: string
  readonly path: readonly string[]
}

/** Says whether a required property may be missing. */
type Exemption = (node: SchemaNode, name: string) => boolean

export class JsonValidator {
  readonly #ajv = createAjv()
  readonly #keys = new Map<SchemaNode, string>()
  readonly #compiled = new Map<SchemaNode, ValidateFunction>()
  readonly #isExempt: Exemption

  /** @param entries the nodes that values will be checked against @throws InvalidSchemaError */
  constructor(entries: readonly SchemaNode[], isExempt: Exemption = () => false) {
    this.#isExempt = isExempt
    for (const node of entries) this.#keyOf(node)
    // The map grows during the loop.
    for (const [node, key] of this.#keys) this.#ajv.addSchema(this.#schemaOf(node), key)
    try {
      // Backwards, most references are compiled before they are used, which keeps ajv's stack low.
      for (const [node, key] of [...this.#keys].reverse()) this.#compiled.set(node, this.#ajv.getSchema(key)!)
    } catch (error) {
      // A pattern is not valid in JavaScript, or the schema is too large for ajv.
      throw new InvalidSchemaError(`the schema can't be compiled: ${clipped(messageOf(error))}`)
    }
  }

  accepts(entry: SchemaNode, value: unknown): boolean {
    return this.#compiled.get(entry)!(value)
  }

  /** Returns null for a valid value. */
  issueOf(entry: SchemaNode, value: unknown): JsonIssue | null {
    const validate = this.#compiled.get(entry)!
    try {
      if (validate(value)) return null
    } catch (error) {
      if ((error as Error).name !== 'RangeError') throw error
      return { message: 'is nested too deeply', path: [] }
    }
    // Each member of a union has an error. The deepest one that is not about a tag is from the member that was meant.
    const rank = (error: ErrorObject): number => pathOf(error).length - (error.keyword === 'enum' ? 0.5 : 0)
    return issueOf(validate.errors!.reduce((best, next) => (rank(next) > rank(best) ? next : best)))
  }

  #keyOf(node: SchemaNode): string {
    if (!this.#keys.has(node)) this.#keys.set(node, `node${this.#keys.size}`)
    return this.#keys.get(node)!
  }

  #schemaOf(node: SchemaNode): Record<string, unknown> | false {
    if (node.kinds === 0) return false
    const use = (child: SchemaNode): unknown =>
      child.name !== undefined || (this.#keys.has(child) && child.kinds !== 0)
        ? { $ref: this.#keyOf(child) }
        : this.#schemaOf(child)
    const schema: Record<string, unknown> = {}
    if (node.kinds !== ALL_KINDS) schema['type'] = typeNamesOf(node.kinds)
    if (node.values) schema['enum'] = [...node.values.values()]
    for (const keyword of SCALAR_KEYWORDS) if (keyword in node) schema[keyword] = node[keyword]
    for (const keyword of SINGLE_KEYWORDS) if (node[keyword]) schema[keyword] = use(node[keyword])
    for (const keyword of LIST_KEYWORDS) if (node[keyword]) schema[keyword] = node[keyword].map(use)
    for (const keyword of MAP_KEYWORDS)
      if (node[keyword])
        schema[keyword] = Object.fromEntries([...node[keyword]].map(([name, child]) => [name, use(child)]))
    if (node.required) schema['required'] = [...node.required].filter((name) => !this.#isExempt(node, name))
    // ajv skips a property of this name.
    const { properties, patternProperties } = schema as Record<string, Record<string, unknown>>
    if (node.properties?.has('__proto__'))
      schema['patternProperties'] = { ...patternProperties, '^(?:__proto__)$': properties!['__proto__'] }
    return schema
  }
}

export function regExpOf(pattern: string): RegExp {
  try {
    return new RegExp(pattern, 'u')
  } catch {
    // Other languages allow escapes, such as `\-`, that JavaScript allows only without the flag.
    return new RegExp(pattern)
  }
}

function createAjv(): Ajv2020 {
  const regExp = Object.assign((pattern: string) => regExpOf(pattern), { code: 'regExpOf' })
  const ajv = new Ajv2020({
    meta: false,
    logger: false,
    strict: false,
    strictNumbers: true,
    validateSchema: false,
    validateFormats: false,
    ownProperties: true,
    inlineRefs: false,
    code: { optimize: false, regExp },
  })
  // ajv's own versions divide in binary, and compare all pairs of items.
  ajv.removeKeyword('multipleOf').addKeyword({
    keyword: 'multipleOf',
    type: 'number',
    errors: false,
    error: { message: ({ schema }) => `must be a multiple of ${schema as number}` },
    validate: (divisor: number, value: number) => isMultiple(value, divisor),
  })
  ajv.removeKeyword('uniqueItems').addKeyword({
    keyword: 'uniqueItems',
    type: 'array',
    before: 'prefixItems',
    errors: false,
    error: { message: 'must not have duplicate items' },
    validate: (unique: boolean, items: unknown[]) =>
      !unique || new Set(items.map(keyOf)).size === items.length,
  })
  // `required` comes last, so that the wrong members of a union fail at their tags.
  reorder(ajv, 'required', {})
  // ajv skips the keywords that follow `prefixItems` if the array is shorter than the tuple.
  reorder(ajv, 'contains', { before: 'prefixItems' })
  return ajv
}

function reorder(ajv: Ajv2020, keyword: string, position: { before?: string }): void {
  const definition = ajv.getKeyword(keyword) as KeywordDefinition
  ajv.removeKeyword(keyword).addKeyword({ ...definition, ...position })
}

function pathOf({ instancePath, params }: ErrorObject): string[] {
  const path = instancePath
    .split('/')
    .slice(1)
    .map((token) => token.replaceAll('~1', '/').replaceAll('~0', '~'))
  const name: unknown =
    params['missingProperty'] ?? params['additionalProperty'] ?? params['unevaluatedProperty']
  return typeof name === 'string' ? [...path, name] : path
}

function issueOf(error: ErrorObject): JsonIssue {
  const path = pathOf(error)
  switch (error.keyword) {
    case 'required':
      return { path, message: 'is required' }
    case 'additionalProperties':
    case 'unevaluatedProperties':
    case 'false schema':
      return { path, message: 'is not allowed' }
    case 'enum':
      return { path, message: clipped(`must be one of ${JSON.stringify(error.params['allowedValues'])}`) }
    default:
      return { path, message: clipped(error.message!) }
  }
}
