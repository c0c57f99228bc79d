/**
 * Looks up records' schemas, for tools that don't know whether a topic uses schemas at all.
 *
 * Any data that begins with a zero byte looks as if it had a schema id, so failed lookups are rate-limited per subject.
 *
 * A value of exactly 8 bytes may be a plain int64. Its apparent schema id is therefore trusted in only two cases: the id is
 * registered under the topic's subject, or a value of a different length has had the same id.
 */
import { messageOf } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { SchemaSource, SchemaType } from '@millrace/registry'
import { loadFormatTools } from './format-tools.ts'
import type { SchemaId } from './framing.ts'
import type { PayloadDecoder } from './payload-codec.ts'
import type { RegistryApi } from './registry-api.ts'
import { REGISTRY_NOT_OFFERED } from './registry-calls.ts'
import { isNotFound, RegistryError } from './registry-error.ts'
import type { SchemaShapes } from './value-shape.ts'

export interface WriterSchema {
  readonly schemaType: SchemaType
  readonly source: SchemaSource
  readonly ruleSet: unknown
  readonly decode: PayloadDecoder<string>
  readonly shapes: SchemaShapes
}

export interface MissingSchema {
  readonly problem: string
  /** True if the schema was not found. The bytes that looked like a schema id may then just be the start of ordinary data. */
  readonly isUnknown: boolean
}

/** The lookup state for either the keys or the values of one topic. */
interface SubjectState {
  readonly subject: string
  /** The schema ids that the topic's keys or values are known to use. */
  readonly ids: Set<SchemaId>
  period: RateLimitPeriod
}

interface RateLimitPeriod {
  readonly endMs: number
  readonly misses: Map<SchemaId, MissingSchema>
  readonly listedVersions: Set<number>
  listings: number
  listingFailure: MissingSchema | null
}

interface Outage {
  /** No request is made before this time. */
  readonly endMs: number
  /** The result that lookups return during the outage. Null if the cluster has no registry. */
  readonly failure: MissingSchema | null
}

/** The length of a rate limit period, and how long a failed lookup is cached. */
const PERIOD_MS = 15_000
const MISSES_PER_PERIOD_MAX = 16
const LISTINGS_PER_PERIOD_MAX = 4
const LISTED_VERSIONS_MAX = 100
const SUBJECTS_MAX = 1000
const SCHEMAS_MAX = 1000
const SOURCES_LENGTH_MAX = 16_000_000

const TOO_MANY_MISSES: MissingSchema = {
  problem: 'too many records name schemas that are not found',
  isUnknown: true,
}

export class WriterSchemas {
  readonly #api: RegistryApi
  readonly #nowMs: () => number
  readonly #subjects = new Map<string, SubjectState>()
  readonly #schemas = new Map<SchemaId, WriterSchema>()
  #sourcesLength = 0
  #outage: Outage = { endMs: -Infinity, failure: null }
  #lastLookupError: Error | null = null

  constructor(api: RegistryApi, nowMs: () => number) {
    this.#api = api
    this.#nowMs = nowMs
  }

  /**
   * Looks up the schemas of `ids`. Calls must not overlap.
   * @param ids maps each id to true if it occurs only in 8-byte values, which may be plain int64s without a schema
   * @returns the lookup results by id. An id is left out if its bytes are judged to be ordinary data and not a schema id.
   * @throws the signal's reason
   */
  async find(
    subject: string,
    ids: ReadonlyMap<SchemaId, boolean>,
    signal: AbortSignal | undefined,
  ): Promise<Map<SchemaId, WriterSchema | MissingSchema>> {
    const state = this.#getOrCreateState(subject)
    const { period } = state
    const found = new Map<SchemaId, WriterSchema | MissingSchema>()
    let isListed = false
    for (const [id, mayBeInt64] of ids) {
      const mustBeInSubject =
        mayBeInt64 || (period.misses.size >= MISSES_PER_PERIOD_MAX && !this.#schemas.has(id))
      if (mustBeInSubject && !state.ids.has(id) && !isListed) {
        isListed = true
        await this.#loadSubjectIds(state, signal)
      }
      const schema =
        mustBeInSubject && !state.ids.has(id)
          ? (period.listingFailure ?? (mayBeInt64 ? null : (period.misses.get(id) ?? TOO_MANY_MISSES)))
          : (this.#schemas.get(id) ?? period.misses.get(id) ?? (await this.#fetchSchema(id, period, signal)))
      if (schema === null) continue
      found.set(id, schema)
      if ('decode' in schema) state.ids.add(id)
    }
    return found
  }

  /** @throws the last error of a lookup that could not determine whether its schema exists */
  requireNoOutage(): void {
    if (this.#lastLookupError !== null) throw this.#lastLookupError
  }

  #getOrCreateState(subject: string): SubjectState {
    const nowMs = this.#nowMs()
    const state = this.#subjects.get(subject) ?? { subject, ids: new Set(), period: startPeriod(nowMs) }
    if (nowMs >= state.period.endMs) {
      state.period = startPeriod(nowMs)
      if (state.ids.size > SCHEMAS_MAX) state.ids.clear()
    }
    this.#subjects.set(subject, state)
    if (this.#subjects.size > SUBJECTS_MAX) this.#subjects.delete(this.#subjects.keys().next().value!)
    return state
  }

  async #loadSubjectIds(
    { subject, ids, period }: SubjectState,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    if (this.#isUnavailable()) period.listingFailure = this.#outage.failure
    if (this.#isUnavailable() || period.listings >= LISTINGS_PER_PERIOD_MAX) return
    period.listings += 1
    period.listingFailure = null
    const options = { deleted: true, acceptsDoubt: true, signal }
    try {
      for (const version of (await this.#api.versions(subject, options)).slice(-LISTED_VERSIONS_MAX)) {
        if (period.listedVersions.has(version)) continue
        ids.add((await this.#api.version(subject, version, options)).id)
        period.listedVersions.add(version)
      }
    } catch (error) {
      signal?.throwIfAborted()
      if (!isNotFound(error)) period.listingFailure = this.#onFailure(error, `subject ${subject}`)
    }
  }

  async #fetchSchema(
    id: SchemaId,
    period: RateLimitPeriod,
    signal: AbortSignal | undefined,
  ): Promise<WriterSchema | MissingSchema | null> {
    if (this.#isUnavailable()) return this.#outage.failure
    try {
      const stored = await this.#api.schema(id, { acceptsDoubt: true, signal })
      const { schemaType, ruleSet } = stored
      const source = await this.#api.fetchSource(stored, { signal })
      const tools = await loadFormatTools(schemaType)
      return this.#cacheSchema(id, {
        schemaType,
        source,
        ruleSet,
        decode: tools.jsonDecoder(source),
        shapes: tools.shapes(source),
      })
    } catch (error) {
      signal?.throwIfAborted()
      const failure = this.#onFailure(error, `schema ${id}`)
      if (failure !== null) period.misses.set(id, failure)
      return failure
    }
  }

  #cacheSchema(id: SchemaId, schema: WriterSchema): WriterSchema {
    this.#schemas.set(id, schema)
    this.#sourcesLength += totalTextLength(schema.source)
    for (const [oldest, { source }] of this.#schemas) {
      if (this.#schemas.size <= SCHEMAS_MAX && this.#sourcesLength <= SOURCES_LENGTH_MAX) break
      this.#schemas.delete(oldest)
      this.#sourcesLength -= totalTextLength(source)
    }
    return schema
  }

  #isUnavailable(): boolean {
    return this.#nowMs() < this.#outage.endMs
  }

  #onFailure(error: unknown, what: string): MissingSchema | null {
    if (error instanceof ConfigError || (error instanceof RegistryError && error.retriable))
      this.#lastLookupError = error
    const isOutage =
      error instanceof RegistryError ? error.retriable && error.status !== 403 : error instanceof ConfigError
    if (!isOutage) return { problem: `${what}: ${messageOf(error)}`, isUnknown: isNotFound(error) }
    const failure = lacksRegistry(this.#api, error) ? null : { problem: messageOf(error), isUnknown: false }
    this.#outage = { endMs: this.#nowMs() + PERIOD_MS, failure }
    return failure
  }
}

/**
 * Whether `error` shows that the cluster has no registry, or has never used it. Over a broker connection, a `ConfigError` means
 * that there is no registry. Over HTTP it means that the TLS options are invalid, so it does not count.
 */
export function lacksRegistry(api: RegistryApi, error: unknown): boolean {
  if (error instanceof RegistryError) return error.errorCode === REGISTRY_NOT_OFFERED
  return error instanceof ConfigError && !api.isOverHttp
}

function startPeriod(nowMs: number): RateLimitPeriod {
  return {
    endMs: nowMs + PERIOD_MS,
    misses: new Map(),
    listedVersions: new Set(),
    listings: 0,
    listingFailure: null,
  }
}

function totalTextLength({ text, imports }: SchemaSource): number {
  return imports.reduce((sum, each) => sum + each.text.length, text.length)
}
