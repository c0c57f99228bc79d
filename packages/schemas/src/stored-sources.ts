/** Fetches the references of registered schemas, even soft-deleted ones. It keeps what it has fetched, so use one per task. */
import type { CallOptions } from '@millrace/client'
import { linkedSourceOf, SCHEMA_LIMITS } from '@millrace/registry'
import type { SchemaReference, SchemaSource, SchemaTree, SchemaType } from '@millrace/registry'
import { RegistryError } from './registry-error.ts'

export interface StoredSchema {
  readonly schemaType: SchemaType
  readonly schema: string
  readonly references: readonly SchemaReference[]
  readonly metadata?: unknown
  readonly ruleSet?: unknown
}

export interface SchemaVersion extends StoredSchema {
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly guid?: string
}

interface VersionSource {
  version(subject: string, version: number, options: CallOptions & { deleted: true }): Promise<SchemaVersion>
}

export class StoredSources {
  readonly #api: VersionSource
  readonly #options: CallOptions
  readonly #versions = new Map<string, SchemaVersion>()

  constructor(api: VersionSource, options: CallOptions) {
    this.#api = api
    this.#options = options
  }

  async version({ subject, version }: Omit<SchemaReference, 'name'>): Promise<SchemaVersion> {
    const key = `${version} ${subject}`
    const stored =
      this.#versions.get(key) ??
      (await this.#api.version(subject, version, { ...this.#options, deleted: true }))
    this.#versions.set(key, stored)
    return stored
  }

  /** Visits each reference once, so cycles terminate. */
  async sourceOf(root: StoredSchema): Promise<SchemaSource> {
    const { importsMax, sourceLengthMax } = SCHEMA_LIMITS
    const hasRelativeNames = root.schemaType === 'JSON'
    const imports: SchemaSource['imports'][number][] = []
    const trees = new Map<string, SchemaTree>()
    let length = 0
    const visit = async (key: string | null, { schema, references }: StoredSchema): Promise<SchemaTree> => {
      const tree = { text: schema, imports: [] as SchemaTree['imports'][number][] }
      if (key !== null) trees.set(key, tree)
      length += schema.length
      if (length > sourceLengthMax || trees.size > importsMax) {
        const text = `a schema may have ${importsMax} references, and ${sourceLengthMax} characters with them: this one has more`
        throw new RegistryError(text, 422, 42_209)
      }
      for (const reference of references) {
        const { name, subject, version } = reference
        const usedKey = hasRelativeNames ? `${version} ${subject}` : name
        const known = trees.get(usedKey)
        const used = known ?? (await visit(usedKey, await this.version(reference)))
        tree.imports.push({ name, schema: used })
        if (known === undefined) imports.push({ name, text: used.text })
      }
      return tree
    }
    const tree = await visit(null, root)
    return hasRelativeNames ? linkedSourceOf(tree) : { text: root.schema, imports }
  }
}
