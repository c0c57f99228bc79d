/** The id of a program's schema in one subject, as one client knows it. */
import type { SchemaWait } from '@millrace/client'
import type { LocalSchema } from './payload-codec.ts'
import type { RegistryApi } from './registry-api.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistrySession } from './registry-session.ts'

/** A schema that a producer writes, and where it belongs. */
export interface SubjectSchema {
  readonly subject: string
  readonly schema: LocalSchema
  readonly normalize: boolean
  readonly autoRegister: boolean
}

/** Sends fail at once for this long after a refusal. Then the registry is asked again, because it may have changed. */
const REFUSAL_MS = 1000

export class SubjectId {
  readonly #session: RegistrySession
  readonly #wanted: SubjectSchema
  #answer: { readonly outcome: number | Error; readonly era: object; readonly atMs: number } | null = null

  constructor(session: RegistrySession, wanted: SubjectSchema) {
    this.#session = session
    this.#wanted = wanted
  }

  /** See `SchemaWriter`. */
  stamp(encoded: Uint8Array): boolean | Error {
    if (this.#answer?.era !== this.#session.era) return false
    const { outcome, atMs } = this.#answer
    if (typeof outcome !== 'number') return this.#session.nowMs - atMs < REFUSAL_MS && outcome
    encoded[1] = outcome >>> 24
    encoded[2] = outcome >>> 16
    encoded[3] = outcome >>> 8
    encoded[4] = outcome
    return true
  }

  /** See `SchemaWriter`. */
  async lookUp(wait: SchemaWait): Promise<void> {
    const session = this.#session
    const what = `get the schema id of ${this.#wanted.subject}`
    const outcome = await session
      .lookUp({ key: this, what, attempt: (api, signal) => this.#ask(api, signal) }, wait)
      .catch((error: unknown) => {
        wait.signal.throwIfAborted()
        return this.#explained(error as Error)
      })
    this.#answer = { outcome, era: session.era, atMs: session.nowMs }
  }

  async #ask(api: RegistryApi, signal: AbortSignal): Promise<number> {
    const { subject, schema, normalize, autoRegister } = this.#wanted
    const options = { normalize, signal }
    const stored = await api.withReferences(schema, { ...options, register: autoRegister })
    return autoRegister
      ? await api.register(subject, stored, options)
      : (await api.lookUp(subject, stored, options)).id
  }

  #explained(error: Error): Error {
    const { subject, autoRegister } = this.#wanted
    if (autoRegister || !(error instanceof RegistryError) || error.status !== 404) return error
    const text = `the subject ${subject} does not have this schema, and autoRegister is off. Register it with: millrace schema register FILE, where FILE is the module that exports the topic`
    return new RegistryError(text, error.status, error.errorCode, error)
  }
}
