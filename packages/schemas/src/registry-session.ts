/**
 * One client's session with one registry. It merges concurrent lookups, retries while any caller waits, and reports failures.
 * Serdes cache schema ids under `cacheKey`, so ids never leak between clients or clusters.
 *
 * An attempt in flight is not aborted when its last waiter leaves. Otherwise callers with short timeouts would never get a
 * response from a slow registry, or fail over from an unresponsive address.
 */
import { backoffMs } from '@millrace/base'
import { abortable, delay } from '@millrace/client'
import type { Cluster, SchemaWait } from '@millrace/client'
import type { RegistryApi } from './registry-api.ts'
import { BACKOFF } from './registry-calls.ts'
import { isNotFound, RegistryError } from './registry-error.ts'

export interface LookupRequest<T> {
  /** Concurrent lookups with the same key are merged. */
  readonly key: unknown
  /** The operation, such as `look up schema 7`. */
  readonly what: string
  readonly attempt: (api: RegistryApi, signal: AbortSignal) => Promise<T>
}

/**
 * Each waiter has its own promise. With a shared promise, waiters that have aborted could not be garbage collected for as long as
 * the registry is unavailable.
 */
type Waiter = SchemaWait & PromiseWithResolvers<unknown>

interface ActiveLookup {
  readonly waiters: Set<Waiter>
  /** Aborts the backoff between two attempts. */
  readonly abort: AbortController
  isAsking: boolean
}

/** How long a lookup must fail before a warning. Shorter outages, such as a leader election, only publish events. */
const WARN_AFTER_MS = 3000
/**
 * Each lookup that fails permanently delays later lookups by this long. This protects the registry, because the first bytes of
 * records that were written without a registry can look like thousands of different schema ids.
 */
const LOOKUP_INTERVAL_MS = 10
/** How long a third-party registry's replica may take to learn of a new schema. Millrace's brokers need no such wait. */
const REPLICA_LAG_MS = 1000
/** The minimum time between two waits of `REPLICA_LAG_MS`, so that invalid schema ids don't stall a consumer. */
const LAG_WAIT_INTERVAL_MS = 10_000

export class RegistrySession {
  readonly #cluster: Cluster
  readonly #api: RegistryApi
  readonly #activeLookups = new Map<unknown, ActiveLookup>()
  #cacheKey: { clusterId: string | null } = { clusterId: null }
  #pausedUntilMs = -Infinity
  #lagWaitEndMs = -Infinity

  constructor(cluster: Cluster, api: RegistryApi) {
    this.#cluster = cluster
    this.#api = api
  }

  /**
   * The key under which serdes cache schema ids. If a different cluster appears at the same address, the key changes, so that the
   * old cluster's ids are no longer used.
   */
  get cacheKey(): object {
    const { clusterId } = this.#cluster.metadata
    if (clusterId !== null && (this.#cacheKey.clusterId ??= clusterId) !== clusterId)
      this.#cacheKey = { clusterId }
    return this.#cacheKey
  }

  get nowMs(): number {
    return this.#cluster.env.clock.monoMs()
  }

  /** @throws the signal's reason, or a non-retriable error */
  async lookUp<T>(lookUp: LookupRequest<T>, wait: SchemaWait): Promise<T> {
    wait.signal.throwIfAborted()
    const running = this.#activeLookups.get(lookUp.key) ?? this.#startLookup(lookUp)
    const waiter = { ...wait, ...Promise.withResolvers<unknown>() }
    running.waiters.add(waiter)
    try {
      return (await abortable(waiter.promise, wait.signal)) as T
    } finally {
      running.waiters.delete(waiter)
      this.#abortIfNoWaiters(lookUp, running)
    }
  }

  warn(message: string): void {
    this.#cluster.warnings.warn(`registry:${message}`, message)
  }

  /** Checks, without retries, whether a schema in use was permanently deleted, and warns if so. Never rejects. */
  async isSchemaDeleted(id: number, subject: string): Promise<boolean> {
    const { env, warnings, closing } = this.#cluster
    try {
      await this.#api.schema(id, { signal: closing })
      return false
    } catch (error) {
      const isGone = error instanceof RegistryError && error.errorCode === 40_403
      const text = `schema ${id} of ${subject} was deleted permanently, or lost in a restore, while in use: new consumers can't decode its records`
      if (isGone) warnings.warn(`registry:gone:${id}`, text)
      else env.log.debug({ error, id }, 'a schema id could not be checked')
      return isGone
    }
  }

  /** Checks, without retries, whether the subject's latest version has changed or is gone. Never rejects. */
  async hasOtherLatestVersion(id: number, subject: string): Promise<boolean> {
    const { env, closing } = this.#cluster
    try {
      return (await this.#api.version(subject, 'latest', { signal: closing })).id !== id
    } catch (error) {
      env.log.debug({ error, subject }, 'the latest version could not be checked')
      return isNotFound(error)
    }
  }

  #startLookup(lookUp: LookupRequest<unknown>): ActiveLookup {
    const running = { waiters: new Set<Waiter>(), abort: new AbortController(), isAsking: false }
    this.#activeLookups.set(lookUp.key, running)
    const settle = (how: 'resolve' | 'reject') => (outcome: unknown) => {
      this.#removeLookup(lookUp, running)
      for (const waiter of running.waiters) waiter[how](outcome)
    }
    this.#retryUntilDone(lookUp, running).then(settle('resolve'), settle('reject'))
    return running
  }

  #abortIfNoWaiters(lookUp: LookupRequest<unknown>, running: ActiveLookup): void {
    if (running.waiters.size === 0 && !running.isAsking && this.#removeLookup(lookUp, running))
      running.abort.abort()
  }

  /**
   * Returns true if the caller should wait until `#lagWaitEndMs` and retry, because a "schema not found" error may come from a
   * lagging registry replica.
   */
  #maybeStartLagWait(error: unknown, sentAtMs: number): boolean {
    if (!this.#api.isOverHttp || !(error instanceof RegistryError) || error.errorCode !== 40_403) return false
    if (sentAtMs >= this.#lagWaitEndMs + LAG_WAIT_INTERVAL_MS)
      this.#lagWaitEndMs = this.nowMs + REPLICA_LAG_MS
    return sentAtMs < this.#lagWaitEndMs
  }

  /** @returns false if the lookup was already removed */
  #removeLookup({ key }: LookupRequest<unknown>, running: ActiveLookup): boolean {
    return this.#activeLookups.get(key) === running && this.#activeLookups.delete(key)
  }

  async #retryUntilDone<T>(lookUp: LookupRequest<T>, running: ActiveLookup): Promise<T> {
    const { env, events, warnings, kind, closing } = this.#cluster
    const { what, attempt } = lookUp
    const { signal } = running.abort
    const sinceMs = this.nowMs
    if (sinceMs < this.#pausedUntilMs) await delay(env.timers, this.#pausedUntilMs - sinceMs, signal)
    for (let attempts = 1; ; attempts++) {
      const sentAtMs = this.nowMs
      running.isAsking = true
      try {
        const response = await attempt(this.#api, closing)
        warnings.clear(`registry:${what}`)
        return response
      } catch (error) {
        running.isAsking = false
        this.#abortIfNoWaiters(lookUp, running)
        signal.throwIfAborted()
        if (this.#maybeStartLagWait(error, sentAtMs)) {
          await delay(env.timers, Math.max(1, Math.ceil(this.#lagWaitEndMs - this.nowMs)), signal)
          continue
        }
        if (!(error instanceof RegistryError && error.retriable)) {
          this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.nowMs) + LOOKUP_INTERVAL_MS
          throw error
        }
        const delayMs = backoffMs(BACKOFF, attempts, env.rng.u32())
        events.publish('retry', { operation: what, attempts, delayMs, error })
        if (this.nowMs - sinceMs >= WARN_AFTER_MS)
          warnings.warn(`registry:${what}`, `the ${kind} is waiting to ${what}: ${error.message}`, { error })
        for (const waiter of running.waiters) waiter.onFailure(error)
        await delay(env.timers, delayMs, signal)
      }
    }
  }
}
