/** Looks up and caches one client's id for a local schema in one subject. */
import { asBuffer } from '@millrace/base'
import type { SchemaWait } from '@millrace/client'
import { reviewAutoRegistration } from './auto-register-review.ts'
import { readPrefixId } from './framing.ts'
import type { RegistryApi, SchemaVersion } from './registry-api.ts'
import { nullIfNotFound, RegistryError } from './registry-error.ts'
import type { RegistrySession } from './registry-session.ts'
import { requireNoWriterRules } from './rule-set.ts'
import { SCHEMA_FORMATS } from './schema-formats.ts'
import type { SubjectSchema } from './subject-options.ts'
import { registerImports, storedSchemaOf, SubjectPlanner } from './subject-planner.ts'
import { fetchWriteTarget, type WriteTarget } from './write-target.ts'

/** How long sends fail with the registry's cached rejection before the lookup is tried again. */
const REJECTION_CACHE_MS = 1000
/** How often an active producer checks that its schema id still exists, or is still the latest. */
const ID_CHECK_INTERVAL_MS = 60_000
/** The `error_code` for a registration while the registry is in IMPORT or READONLY mode. */
const NOT_PERMITTED = 42_205

export class CachedSchemaId {
  readonly #session: RegistrySession
  readonly #subjectSchema: SubjectSchema
  readonly #fallback: SubjectSchema | null
  #cached: {
    readonly outcome: WriteTarget | Error
    readonly cacheKey: object
    readonly atMs: number
  } | null = null
  #checkedAtMs = 0
  /** Whether the id may be that of another schema than the serde's. */
  readonly #converts: boolean

  /** @param fallback if set, the wanted subject is only read, and a schema that it lacks is registered in this one */
  constructor(session: RegistrySession, wanted: SubjectSchema, fallback: SubjectSchema | null = null) {
    this.#fallback = fallback
    this.#session = session
    this.#subjectSchema = wanted
    this.#converts = wanted.useLatestVersion === true || wanted.useSchemaId !== undefined
  }

  /**
   * Writes the cached schema id into the prefix of the encoded key or value.
   * @returns true on success; false if the id must be looked up first; the lookup's error if a lookup failed recently; or the
   * bytes that replace `encoded`
   */
  writeId(encoded: Uint8Array): boolean | Error | Uint8Array {
    // A record that waits for its other field, or for memory, comes here again. It must not be converted twice.
    if (this.#converts && readPrefixId(encoded) > 0) return true
    if (this.#cached?.cacheKey !== this.#session.cacheKey) return false
    const { outcome, atMs } = this.#cached
    if (outcome instanceof Error) return this.#session.nowMs - atMs < REJECTION_CACHE_MS && outcome
    if (this.#session.nowMs - this.#checkedAtMs >= ID_CHECK_INTERVAL_MS) void this.#verify(outcome)
    const { id, convert } = outcome
    if (convert !== undefined)
      try {
        return convert(asBuffer(encoded))
      } catch (error) {
        // Only this record is rejected.
        return error as Error
      }
    encoded[1] = id >>> 24
    encoded[2] = id >>> 16
    encoded[3] = id >>> 8
    encoded[4] = id
    return true
  }

  /** Fetches and caches the schema id, registering the schema if `autoRegister` is set. */
  lookUp(wait: SchemaWait): Promise<void> {
    const what = `get the schema id of ${this.#subjectSchema.subject}`
    return this.#session.lookUp(
      { key: this, what, attempt: (api, signal) => this.#fetchAndCacheId(api, signal) },
      wait,
    )
  }

  /** Caches the result even if no send is waiting any more. @throws only retriable errors */
  async #fetchAndCacheId(api: RegistryApi, signal: AbortSignal): Promise<void> {
    const target = this.#converts
      ? fetchWriteTarget(api, this.#subjectSchema, signal)
      : this.#fetchIdWithFallback(api, signal)
    const outcome = await target.catch((error: unknown) => {
      if (!(error instanceof RegistryError)) return error as Error
      // The registry's mode caused this rejection, not the schema, so a later attempt may succeed. Rethrow the error without its
      // code, which makes it retriable.
      if (error.errorCode === NOT_PERMITTED) throw new RegistryError(error.message, error.status, null, error)
      if (error.retriable) throw error
      return this.#withRegisterHint(error)
    })
    // If the cluster was replaced, as in a restore, records that were already queued have carried the earlier id into it.
    const earlier = this.#cached?.outcome
    if (earlier !== undefined && 'id' in earlier && (outcome instanceof Error || outcome.id !== earlier.id))
      void this.#session.isSchemaDeleted(earlier.id, this.#subjectSchema.subject)
    this.#cached = { outcome, cacheKey: this.#session.cacheKey, atMs: this.#session.nowMs }
    this.#checkedAtMs = this.#cached.atMs
  }

  /**
   * Checks the id in the background. Records with a permanently deleted schema can't be read. If the id is outdated, it is
   * forgotten, and the next send looks it up again.
   */
  async #verify(target: WriteTarget): Promise<void> {
    const { subject, field, useLatestVersion, useSchemaId } = this.#subjectSchema
    this.#checkedAtMs = this.#session.nowMs
    // A key keeps its id, which is part of its bytes.
    const isOutdated = await (useLatestVersion === true && useSchemaId === undefined && field === 'value'
      ? this.#session.hasOtherLatestVersion(target.id, subject)
      : this.#session.isSchemaDeleted(target.id, subject))
    if (isOutdated && this.#cached?.outcome === target) this.#cached = null
  }

  async #fetchIdWithFallback(api: RegistryApi, signal: AbortSignal): Promise<WriteTarget> {
    const wanted = this.#subjectSchema
    if (this.#fallback === null || !wanted.autoRegister) return await this.#fetchId(api, wanted, signal)
    const found = await nullIfNotFound(this.#fetchId(api, { ...wanted, autoRegister: false }, signal))
    return found ?? (await this.#fetchId(api, this.#fallback, signal))
  }

  async #fetchId(api: RegistryApi, wanted: SubjectSchema, signal: AbortSignal): Promise<WriteTarget> {
    const { subject, schema, normalize, autoRegister } = wanted
    const options = { normalize, signal }
    // Fail before registering if the latest version has write rules. Our new version could lack the tags that tell other
    // producers which fields to encrypt.
    const latest = await nullIfNotFound(api.version(subject, 'latest', { signal }))
    if (latest !== null) requireNoWriterRules(latest.id, latest.ruleSet)
    const planner = new SubjectPlanner(api, (type) => SCHEMA_FORMATS[type], signal)
    const planned = await planner.plan(subject, schema, normalize).catch(rethrowWithImportHint)
    const register = async (): Promise<Pick<SchemaVersion, 'id' | 'ruleSet'>> => {
      const warnings = await reviewAutoRegistration(api, wanted, { planned, latest }, signal)
      const stored = await registerImports(api, planned, options).catch(rethrowWithImportHint)
      const registered = await api.registerWithDetails(subject, stored, options)
      for (const text of warnings) this.#session.warn(text)
      return registered
    }
    const lookUp = (): Promise<SchemaVersion> => {
      const stored = storedSchemaOf(planned)
      if (stored === null) throw new RegistryError('an import of the schema is not registered', 404, 40_403)
      return api.lookUp(subject, stored, options)
    }
    const { id, ruleSet } = planned.registered ?? (await (autoRegister ? register() : lookUp()))
    requireNoWriterRules(id, ruleSet)
    return { id }
  }

  #withRegisterHint(error: RegistryError): Error {
    const { subject, autoRegister } = this.#subjectSchema
    if (autoRegister || this.#converts || error.status !== 404) return error
    const text = `the subject ${subject} does not have this schema, and autoRegister is off. Register it with: millrace schema register FILE, where FILE is the module that exports the topic`
    return new RegistryError(text, error.status, error.errorCode, error)
  }
}

/**
 * Adds advice to the error if the registry returns 403 for an imported schema. Each imported schema has its own subject, and
 * permissions on the topic don't cover that subject.
 */
function rethrowWithImportHint(error: unknown): never {
  if (!(error instanceof RegistryError) || error.status !== 403) throw error
  const text = `${error.message}. That subject is an import of the schema: an administrator can register both first, with millrace schema register FILE`
  throw new RegistryError(text, error.status, error.errorCode, error)
}
