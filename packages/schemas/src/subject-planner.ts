/**
 * Decides which subjects and versions a local schema and its imports correspond to. A local schema names no subjects, so they
 * are found by content. Only `registerImports` writes, and only Confluent's API is used.
 *
 * An import is, in this order: a version that the subject already references; a version of the import's own subject; if it is new
 * to the subject, a version of any other subject; or else a new version of its own subject. Its own subject is the one that earlier
 * versions used for it, and by default its name.
 */
import { posix } from 'node:path'
import { getOrInsert } from '@millrace/base'
import type { SchemaReference, SchemaType } from '@millrace/registry'
import type { SchemaFormat } from '@millrace/schema-formats'
import { declaredNameOf } from './declared-name.ts'
import { flattenImports } from './flatten-imports.ts'
import type { LocalSchema } from './payload-codec.ts'
import type { RegistryApi, SchemaVersion, StoredSchema } from './registry-api.ts'
import { nullIfNotFound, RegistryError } from './registry-error.ts'
import { fingerprintOf } from './schema-fingerprint.ts'
import { StoredSources } from './stored-sources.ts'

export interface PlannedSchema {
  readonly subject: string
  readonly schema: LocalSchema
  /** The version that has this schema. Null if none was found, although a lookup of a root schema may still find one. */
  readonly registered: SchemaVersion | null
  readonly imports: readonly { readonly name: string; readonly planned: PlannedSchema }[]
}

interface PlanOptions {
  readonly normalize: boolean
  readonly signal?: AbortSignal | undefined
}

/** A version that the root's subject references, directly or not. */
interface KnownReference {
  readonly name: string
  /** What identifies the import across versions: an Avro type's name, or a file's path. */
  readonly role: string
  readonly stored: SchemaVersion
}

/** The state of planning one root schema. */
interface Plan extends PlanOptions {
  readonly subject: string
  readonly format: SchemaFormat
  /** The references of newer versions come first. */
  readonly references: KnownReference[]
  readonly imports: Map<LocalSchema, PlannedSchema>
}

/** How many of a subject's newest versions are compared. */
const VERSIONS_MAX = 100
/** How many versions of other subjects are searched for an import, and how many of them one request lists. */
const SEARCHED_VERSIONS_MAX = 20_000
const PAGE_SIZE = 256

/** Use one planner for one command or lookup, because it keeps what it has read. */
export class SubjectPlanner {
  readonly #api: RegistryApi
  readonly #formatOf: (type: SchemaType) => SchemaFormat | Promise<SchemaFormat>
  readonly #signal: AbortSignal | undefined
  readonly #sources: StoredSources
  readonly #fingerprints = new Map<LocalSchema | StoredSchema, string | null>()
  /** The fingerprint of the import that each new subject was planned for. */
  readonly #claims = new Map<string, string | null>()
  #allVersions: Promise<SchemaVersion[]> | undefined

  constructor(
    api: RegistryApi,
    formatOf: (type: SchemaType) => SchemaFormat | Promise<SchemaFormat>,
    signal?: AbortSignal,
  ) {
    this.#api = api
    this.#formatOf = formatOf
    this.#signal = signal
    this.#sources = new StoredSources(api, { signal })
  }

  /** If the root is registered, the result lists only the imports that it references. */
  async plan(subject: string, schema: LocalSchema, normalize: boolean): Promise<PlannedSchema> {
    const signal = this.#signal
    const hasImports = schema.imports.length > 0
    if (!hasImports) {
      const alone = { subject, schema, registered: null, imports: [] }
      if (schema.type !== 'PROTOBUF') return alone
      // A Protobuf schema may still be registered with references, to files such as google/type/money.proto that are built in here.
      const registered = await nullIfNotFound(
        this.#api.lookUp(subject, storedSchemaOf(alone)!, { normalize, signal }),
      )
      if (registered !== null) return { ...alone, registered }
    }
    const format = await this.#formatOf(schema.type)
    const plan: Plan = { subject, format, normalize, signal, references: [], imports: new Map() }
    const versions = (await nullIfNotFound(this.#api.versions(subject, { signal }))) ?? []
    const visited = new Set<SchemaVersion>()
    for (const version of versions.slice(-VERSIONS_MAX).toReversed()) {
      const stored = await this.#sources.version({ subject, version })
      if (stored.schemaType !== schema.type || (!hasImports && stored.references.length === 0)) continue
      if (await this.#isSame(plan, schema, stored)) {
        const own: Plan = { ...plan, references: [] }
        await this.#collectReferences(own, stored, '', new Set())
        return await this.#planRegistered(own, schema, stored)
      }
      await this.#collectReferences(plan, stored, '', visited)
    }
    return { subject, schema, registered: null, imports: await this.#planImports(plan, schema, '') }
  }

  async #collectReferences(
    plan: Plan,
    importer: SchemaVersion,
    importerRole: string,
    visited: Set<SchemaVersion>,
  ): Promise<void> {
    for (const reference of importer.references) {
      const stored = await this.#sources.version(reference)
      if (visited.has(stored)) continue
      visited.add(stored)
      const { name } = reference
      const role = roleOf(stored.schemaType, stored.schema, name, importerRole)
      plan.references.push({ name, role, stored })
      await this.#collectReferences(plan, stored, role, visited)
    }
  }

  async #planRegistered(plan: Plan, schema: LocalSchema, registered: SchemaVersion): Promise<PlannedSchema> {
    const imports: PlannedSchema['imports'][number][] = []
    for (const { name, schema: used } of schema.imports) {
      const known = await this.#findReference(plan, used, name)
      if (known === undefined) continue
      const planned = plan.imports.get(used) ?? (await this.#planRegistered(plan, used, known.stored))
      plan.imports.set(used, planned)
      // An Avro type must keep its reference's name, or a schema that imports it along two paths would define it twice.
      imports.push({ name: used.type === 'AVRO' ? known.name : name, planned })
    }
    return { subject: registered.subject, schema, registered, imports }
  }

  async #planImports(
    plan: Plan,
    importer: LocalSchema,
    importerRole: string,
  ): Promise<PlannedSchema['imports']> {
    const imports: PlannedSchema['imports'][number][] = []
    for (const { name, schema } of importer.imports) {
      const role = roleOf(schema.type, schema.text, name, importerRole)
      const known = await this.#findReference(plan, schema, role)
      const planned =
        plan.imports.get(schema) ??
        (await (known === undefined
          ? this.#planImport(plan, schema, name, role)
          : this.#planRegistered(plan, schema, known.stored)))
      plan.imports.set(schema, planned)
      imports.push({ name: schema.type === 'AVRO' ? (known?.name ?? name) : name, planned })
    }
    return imports
  }

  /** Prefers a reference with the same role, because two JSON Schema files may have the same content. */
  async #findReference(plan: Plan, schema: LocalSchema, role: string): Promise<KnownReference | undefined> {
    const rank = (each: KnownReference): number => Number(each.role !== role)
    for (const each of plan.references.toSorted((a, b) => rank(a) - rank(b)))
      if (await this.#isSame(plan, schema, each.stored)) return each
    return undefined
  }

  async #planImport(plan: Plan, schema: LocalSchema, name: string, role: string): Promise<PlannedSchema> {
    const imports = await this.#planImports(plan, schema, role)
    const earlier = plan.references.find((each) => each.role === role)?.stored.subject
    // A relative name such as `id.json` may belong to another directory's file, whose subject this one must not join.
    const mayBeTaken = earlier === undefined && schema.type === 'JSON' && !URL.canParse(name)
    const subjects = new Set(mayBeTaken ? [name, role, `${plan.subject}/${role}`] : [earlier ?? name])
    const own = await this.#lookUpImport(plan, { schema, imports }, subjects).catch((error: unknown) => {
      // The caller may lack permissions on a subject that it doesn't need, because another subject has the import.
      if (error instanceof RegistryError && error.status === 403) return error
      throw error
    })
    if (own !== null && !(own instanceof Error))
      return { subject: own.subject, schema, registered: own, imports }
    const found = earlier === undefined ? await this.#searchRegistry(plan, schema, name) : undefined
    if (found !== undefined) {
      await this.#collectReferences(plan, found, role, new Set())
      return await this.#planRegistered(plan, schema, found)
    }
    if (own !== null) throw own
    const fingerprint = this.#fingerprintOfLocal(plan, schema)
    let subject = ''
    for (subject of subjects)
      if (
        !mayBeTaken ||
        ((this.#claims.get(subject) ?? fingerprint) === fingerprint && !(await this.#exists(subject)))
      )
        break
    this.#claims.set(subject, fingerprint)
    return { subject, schema, registered: null, imports }
  }

  async #lookUpImport(
    { normalize, signal }: Plan,
    { schema, imports }: Pick<PlannedSchema, 'schema' | 'imports'>,
    subjects: Iterable<string>,
  ): Promise<SchemaVersion | null> {
    const stored = storedSchemaOf({ schema, imports })
    if (stored === null) return null
    for (const subject of subjects) {
      const found = await nullIfNotFound(this.#api.lookUp(subject, stored, { normalize, signal }))
      if (found !== null) return { ...found, subject }
    }
    return null
  }

  async #exists(subject: string): Promise<boolean> {
    return (await nullIfNotFound(this.#api.versions(subject, { signal: this.#signal }))) !== null
  }

  /** Finds the schema in any subject. Prefers `preferred`, then the subjects that belong to no topic, and then newer versions. */
  async #searchRegistry(
    plan: Plan,
    schema: LocalSchema,
    preferred: string,
  ): Promise<SchemaVersion | undefined> {
    const text = plan.format.canonical(flattenImports(schema), false)
    // Testing for the first name in the schema is much cheaper than parsing every schema of the registry.
    const word = /(?:"name":"|"properties":\{"|^message |^enum )(\w+)/m.exec(text)?.[1] ?? ''
    // Many topics have a JSON Schema such as `{"type":"string"}` by chance, and a reference would keep it from being deleted.
    const mayUseTopics = schema.type !== 'JSON' || /"(?:\$id|title|properties)":/.test(text)
    const rank = ({ subject }: SchemaVersion): number =>
      subject === preferred ? 0 : /-(?:key|value)$/.test(subject) ? 2 : 1
    const candidates = (await (this.#allVersions ??= this.#listAllVersions()))
      .filter((each) => each.subject !== plan.subject && each.schema.includes(word))
      .filter((each) => mayUseTopics || rank(each) < 2)
      .toSorted((a, b) => rank(a) - rank(b) || b.version - a.version)
    for (const each of candidates) if (await this.#isSame(plan, schema, each)) return each
    return undefined
  }

  async #listAllVersions(): Promise<SchemaVersion[]> {
    const all: SchemaVersion[] = []
    for (let limit = PAGE_SIZE; all.length < SEARCHED_VERSIONS_MAX;) {
      try {
        const page = await this.#api.listSchemas(all.length, limit, { signal: this.#signal })
        for (const each of page) all.push(each)
        // A longer page comes from a registry that ignores the limit, and has sent everything.
        if (page.length !== limit) break
      } catch (error) {
        if (!(error instanceof RegistryError)) throw error
        if (error.status === 413 && limit > 1) limit /= 4
        // Some registries lack this route, or forbid it. The import then gets its own subject.
        else if ([400, 403, 404, 405, 413, 422, 501].includes(error.status)) break
        else throw error
      }
    }
    return all
  }

  async #isSame(plan: Plan, schema: LocalSchema, stored: StoredSchema): Promise<boolean> {
    if (stored.schemaType !== schema.type) return false
    if (!this.#fingerprints.has(stored)) {
      // A mirrored version may lack its references.
      const source = await nullIfNotFound(this.#sources.sourceOf(stored))
      this.#fingerprints.set(stored, source && fingerprintOf(plan.format, source))
    }
    const fingerprint = this.#fingerprintOfLocal(plan, schema)
    return fingerprint !== null && fingerprint === this.#fingerprints.get(stored)
  }

  #fingerprintOfLocal({ format }: Plan, schema: LocalSchema): string | null {
    return getOrInsert(this.#fingerprints, schema, () => fingerprintOf(format, flattenImports(schema)))
  }
}

/** Returns the schema as a request has it; null if an import is not registered yet. */
export function storedSchemaOf({
  schema,
  imports,
}: Pick<PlannedSchema, 'schema' | 'imports'>): StoredSchema | null {
  const references = referencesOf(imports)
  return references && { schemaType: schema.type, schema: schema.text, references }
}

/** Registers the imports that are missing, and returns the schema as a request has it. */
export function registerImports(
  api: RegistryApi,
  root: PlannedSchema,
  options: PlanOptions,
): Promise<StoredSchema> {
  const versions = new Map<PlannedSchema, number>()
  const visit = async ({ schema, imports }: PlannedSchema): Promise<StoredSchema> => {
    const references: SchemaReference[] = []
    for (const { name, planned } of imports) {
      const { subject, registered } = planned
      let version = registered?.version ?? versions.get(planned)
      if (version === undefined) {
        const stored = await visit(planned)
        await api.register(subject, stored, options)
        versions.set(planned, (version = (await api.lookUp(subject, stored, options)).version))
      }
      references.push({ name, subject, version })
    }
    return { schemaType: schema.type, schema: schema.text, references }
  }
  return visit(root)
}

function referencesOf(imports: PlannedSchema['imports']): SchemaReference[] | null {
  const references = imports.flatMap(({ name, planned: { subject, registered } }) =>
    registered === null ? [] : { name, subject, version: registered.version },
  )
  return references.length === imports.length ? references : null
}

function roleOf(type: SchemaType, text: string, name: string, importerRole: string): string {
  if (type === 'AVRO') return declaredNameOf('AVRO', text) ?? name
  if (type === 'PROTOBUF' || URL.canParse(name)) return name
  return URL.canParse(name, importerRole)
    ? new URL(name, importerRole).href
    : posix.join(posix.dirname(importerRole), name)
}
