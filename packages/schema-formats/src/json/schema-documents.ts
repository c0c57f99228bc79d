/** A schema and its imports, validated against their drafts. Resolves `$ref` among them, and never fetches a URL. */
import { isObject } from '@millrace/base'
import { SCHEMA_LIMITS, type SchemaSource } from '@millrace/registry'
import { InvalidSchemaError } from '../schema-format.ts'
import { checkSourceSize } from '../source-limits.ts'
import { validateAgainstDraft, detectAndCheckDraft, type Draft } from './drafts.ts'
import { type PlainObject, quoteValue } from './plain-value.ts'
import { SCHEMA_MAP_KEYWORDS, parsePlainSchema, SUBSCHEMA_KEYWORDS } from './schema-text.ts'

/** A document, or a part of one that has its own `$id`. */
interface SchemaResource {
  /** The name of the import; empty for the schema itself. */
  readonly document: string
  readonly uri: string
  /** Whether this is only a part of its document. */
  readonly isNested: boolean
  readonly draft: Draft
  readonly schema: unknown
  readonly anchors: Map<string, PlainObject>
  /** The resources of the same document. They are searched first, because two documents may have the same `$id`. */
  readonly neighbours: Map<string, SchemaResource>
}

const DEFAULT_BASE_URI = 'schema://local/'
const URI_LENGTH_MAX = 2000
const SUBSCHEMAS_MAX = 100_000
const FIRST_DRAFT_BY_KEYWORD = new Map<string, Draft>([
  ['dependentSchemas', 2019],
  ['dependentRequired', 2019],
  ['unevaluatedProperties', 2019],
  ['unevaluatedItems', 2019],
  ['minContains', 2019],
  ['maxContains', 2019],
  ['$recursiveRef', 2019],
  ['$dynamicRef', 2020],
  ['prefixItems', 2020],
])

export class SchemaDocuments {
  readonly #main: SchemaResource
  /** Imports by their names, and all resources by their URIs. */
  readonly #resources = new Map<string, SchemaResource>()
  /** Each document's own references, by their names and URIs. They are searched before the references of other documents. */
  readonly #ownReferences = new Map<string, Map<string, SchemaResource>>()
  readonly #resourceBySchema = new Map<PlainObject, SchemaResource>()
  readonly #dynamicAnchorCounts = new Map<string, number>()

  constructor({ text, imports, links }: SchemaSource) {
    checkSourceSize({ text, imports })
    this.#main = this.#addDocument('', text)
    const documents = new Map([['', this.#main]])
    for (const each of imports) {
      const resource = this.#addDocument(each.name, each.text)
      if (each.name !== '') documents.set(each.name, resource)
      const [address] = splitFragment(each.name)
      for (const key of [address, resolveUri(address, DEFAULT_BASE_URI), resolveUri(address, this.#main.uri)])
        this.#resources.set(key, resource)
    }
    const allLinks = links ?? imports.map(({ name }) => ({ from: '', name, to: name }))
    for (const [from, own] of Map.groupBy(allLinks, (link) => link.from)) {
      const base = documents.get(from)?.uri ?? DEFAULT_BASE_URI
      const targets = own.flatMap(({ name, to }) =>
        documents.has(to) ? { address: splitFragment(name)[0], resource: documents.get(to)! } : [],
      )
      // Later entries win: a name as it is written, then the URI that the name resolves to, then the target's `$id`.
      const entries = [
        ...targets
          .filter(({ resource }) => resource.neighbours.get(resource.uri) === resource)
          .map(({ resource }) => [resource.uri, resource] as const),
        ...targets.map(({ address, resource }) => [resolveUri(address, base), resource] as const),
        ...targets.map(({ address, resource }) => [address, resource] as const),
      ]
      this.#ownReferences.set(from, new Map(entries))
    }
  }

  get root(): unknown {
    return this.#main.schema
  }

  /** Returns a subschema's keywords, omitting keywords that were introduced after its draft. */
  keywordsOf(schema: PlainObject): Map<string, unknown> {
    const { draft } = this.#resourceBySchema.get(schema)!
    return new Map(
      Object.entries(schema).filter(([keyword]) => (FIRST_DRAFT_BY_KEYWORD.get(keyword) ?? 4) <= draft),
    )
  }

  /**
   * Maps each document's name (empty for the root schema) to the documents that it references, by their addresses in its
   * `$ref`s. A missing document is named by that address.
   */
  dependencies(): Map<string, Map<string, string>> {
    const uses = new Map<string, Map<string, string>>()
    for (const [{ $ref }, owner] of this.#resourceBySchema) {
      if (typeof $ref !== 'string') continue
      const [address] = splitFragment($ref)
      const name = this.#findResource(address, owner)?.document ?? address
      if (name !== owner.document)
        uses.set(owner.document, (uses.get(owner.document) ?? new Map<string, string>()).set(address, name))
    }
    return uses
  }

  resolve(ref: string, from: PlainObject): unknown {
    const [address, fragment] = splitFragment(ref)
    let owner = this.#findResource(address, this.#resourceBySchema.get(from)!)
    if (owner === undefined) {
      const remedy = `register that schema, and add a reference with the name ${quoteValue(address)}`
      throw new InvalidSchemaError(
        `$ref ${quoteValue(ref)} is not among the references, and is never fetched: ${remedy}`,
      )
    }
    let target = fragment === '' || fragment === '/' ? owner.schema : owner.anchors.get(fragment)
    if (fragment.startsWith('/') && fragment !== '/') {
      const anchored = target
      target = owner.schema
      for (const token of fragment.slice(1).split('/')) {
        target = resolvePointerToken(target, token)
        owner = this.#resourceBySchema.get(target as PlainObject) ?? owner
      }
      target ??= anchored
    }
    if (typeof target === 'boolean') return target
    if (!isObject(target)) throw new InvalidSchemaError(`$ref ${quoteValue(ref)} points to no schema`)
    if (!this.#resourceBySchema.has(target)) {
      // The target has not been validated or indexed yet, because it is under an unknown keyword such as `components`.
      validateAgainstDraft(owner.draft, target, ref)
      this.#indexSubschemas(target, owner, 0)
    }
    return target
  }

  /** Resolves `$dynamicRef` and `$recursiveRef`. Throws if the target depends on the evaluation path. */
  resolveDynamic(ref: string, from: PlainObject): unknown {
    const target = this.resolve(ref, from)
    const [, anchor] = splitFragment(ref)
    if (dynamicAnchorOf(target) !== anchor || this.#dynamicAnchorCounts.get(anchor) === 1) return target
    const outermost = this.#main.anchors.get(anchor)
    if (dynamicAnchorOf(outermost) === anchor) return outermost
    throw new InvalidSchemaError(`the dynamic reference ${quoteValue(ref)} has several targets: use $ref`)
  }

  #findResource(address: string, owner: SchemaResource): SchemaResource | undefined {
    if (address === '') return owner
    const uri = resolveUri(address, owner.uri)
    const own = this.#ownReferences.get(owner.document)
    // Below a nested `$id`, an address means something else than the same name does for the whole document.
    const named = owner.isNested ? undefined : own?.get(address)
    return (
      owner.neighbours.get(uri) ??
      named ??
      own?.get(uri) ??
      this.#resources.get(uri) ??
      own?.get(address) ??
      this.#resources.get(address)
    )
  }

  #addDocument(name: string, text: string): SchemaResource {
    const schema = parsePlainSchema(text)
    const draft = detectAndCheckDraft(schema, `${name}#`)
    const resource = {
      document: name,
      uri: resolveUri(name, DEFAULT_BASE_URI),
      isNested: false,
      draft,
      schema,
      anchors: new Map(),
      neighbours: new Map(),
    }
    this.#indexSubschemas(schema, resource, 0)
    return this.#resourceBySchema.get(schema as PlainObject) ?? resource
  }

  #indexSubschemas(schema: unknown, outer: SchemaResource, depth: number): void {
    if (!isObject(schema) || this.#resourceBySchema.has(schema)) return
    if (depth > SCHEMA_LIMITS.depthMax)
      throw new InvalidSchemaError(`the schema is nested more than ${SCHEMA_LIMITS.depthMax} levels deep`)
    if (this.#resourceBySchema.size === SUBSCHEMAS_MAX)
      throw new InvalidSchemaError(`the schema has more than ${SUBSCHEMAS_MAX} subschemas`)
    const owner = this.#registerIds(schema, outer)
    this.#resourceBySchema.set(schema, owner)
    for (const [keyword, value] of this.keywordsOf(schema)) {
      if (SCHEMA_MAP_KEYWORDS.has(keyword))
        for (const child of Object.values(value as PlainObject))
          this.#indexSubschemas(child, owner, depth + 1)
      else if (SUBSCHEMA_KEYWORDS.has(keyword)) {
        // Validate `additionalItems` separately, because the meta-schema of draft 2020-12 no longer covers it.
        if (keyword === 'additionalItems' && owner.draft === 2020) validateAgainstDraft(2020, value, keyword)
        for (const child of Array.isArray(value) ? value : [value])
          this.#indexSubschemas(child, owner, depth + 1)
      }
    }
  }

  /** Records the `$id` and the anchors of a subschema, and returns its resource. */
  #registerIds(schema: PlainObject, outer: SchemaResource): SchemaResource {
    const id = schema[outer.draft === 4 ? 'id' : '$id']
    const [address, fragment] = splitFragment(typeof id === 'string' ? id : '')
    let owner = outer
    if (address !== '') {
      const hasOwnDraft = schema !== outer.schema && '$schema' in schema
      const draft = hasOwnDraft ? detectAndCheckDraft(schema, `${address}#`) : outer.draft
      owner = {
        ...outer,
        uri: resolveUri(address, outer.uri),
        isNested: schema !== outer.schema,
        draft,
        schema,
        anchors: new Map(),
      }
      if (!owner.neighbours.has(owner.uri)) owner.neighbours.set(owner.uri, owner)
      if (!this.#resources.has(owner.uri)) this.#resources.set(owner.uri, owner)
    }
    const dynamic = dynamicAnchorOf(schema)
    if (dynamic !== undefined)
      this.#dynamicAnchorCounts.set(dynamic, (this.#dynamicAnchorCounts.get(dynamic) ?? 0) + 1)
    for (const anchor of [fragment || undefined, schema['$anchor'], dynamic])
      if (typeof anchor === 'string' && !owner.anchors.has(anchor)) owner.anchors.set(anchor, schema)
    return owner
  }
}

function dynamicAnchorOf(schema: unknown): string | undefined {
  if (!isObject(schema)) return undefined
  if (schema['$recursiveAnchor'] === true) return ''
  return typeof schema['$dynamicAnchor'] === 'string' ? schema['$dynamicAnchor'] : undefined
}

function splitFragment(uri: string): [address: string, fragment: string] {
  const at = uri.indexOf('#')
  return at < 0 ? [uri, ''] : [uri.slice(0, at), uri.slice(at + 1)]
}

function resolveUri(address: string, base: string): string {
  const uri = URL.canParse(address, base) ? new URL(address, base).href : address
  if (uri.length <= URI_LENGTH_MAX) return uri
  throw new InvalidSchemaError(`the URI ${quoteValue(address)} has more than ${URI_LENGTH_MAX} characters`)
}

function resolvePointerToken(parent: unknown, token: string): unknown {
  const key = token
    .replace(/(?:%[\da-f]{2})+/gi, (escaped) => Buffer.from(escaped.replaceAll('%', ''), 'hex').toString())
    .replaceAll('~1', '/')
    .replaceAll('~0', '~')
  const has = typeof parent === 'object' && parent !== null && Object.hasOwn(parent, key)
  return has ? (parent as PlainObject)[key] : undefined
}
