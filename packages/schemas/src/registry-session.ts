/**
 * One client's use of one registry. It shares each look-up among all that wait for it, retries it for as long as any of them
 * waits, and reports its failures. Serdes cache ids under `era`, so no id passes from one client or cluster to another.
 */
import { backoffMs } from '@millrace/base'
import { abortable, delay } from '@millrace/client'
import type { Cluster, SchemaWait } from '@millrace/client'
import type { RegistryApi } from './registry-api.ts'
import { BACKOFF } from './registry-calls.ts'
import { RegistryError } from './registry-error.ts'

export interface LookUp<T> {
  /** Look-ups with the same key are one. */
  readonly key: unknown
  /** The operation, such as `look up schema 7`. */
  readonly what: string
  readonly attempt: (api: RegistryApi, signal: AbortSignal) => Promise<T>
}

/** Each has its own promise. A shared one would keep every waiter that has left, for as long as the outage lasts. */
type Waiter = SchemaWait & PromiseWithResolvers<unknown>

interface Running {
  readonly waiters: Set<Waiter>
  readonly abort: AbortController
}

/** A shorter outage, such as an election, causes only events. */
const WARN_AFTER_MS = 3000
/** After a refusal, look-ups start this far apart. Bytes of another format may look like thousands of ids. */
const PACE_MS = 10

export class RegistrySession {
  readonly #cluster: Cluster
  readonly #api: RegistryApi
  readonly #running = new Map<unknown, Running>()
  #era: { clusterId: string | null } = { clusterId: null }
  #pausedUntilMs = -Infinity

  constructor(cluster: Cluster, api: RegistryApi) {
    this.#cluster = cluster
    this.#api = api
  }

  /** It becomes another object when a new cluster has taken the old one's address. */
  get era(): object {
    const { clusterId } = this.#cluster.metadata
    if (clusterId !== null && (this.#era.clusterId ??= clusterId) !== clusterId) this.#era = { clusterId }
    return this.#era
  }

  get nowMs(): number {
    return this.#cluster.env.clock.monoMs()
  }

  /** @throws the signal's reason, or an error that another attempt would meet again */
  async lookUp<T>(lookUp: LookUp<T>, wait: SchemaWait): Promise<T> {
    wait.signal.throwIfAborted()
    const running = this.#running.get(lookUp.key) ?? this.#start(lookUp)
    const waiter = { ...wait, ...Promise.withResolvers<unknown>() }
    running.waiters.add(waiter)
    try {
      return (await abortable(waiter.promise, wait.signal)) as T
    } finally {
      running.waiters.delete(waiter)
      if (running.waiters.size === 0 && this.#forget(lookUp, running)) running.abort.abort()
    }
  }

  #start(lookUp: LookUp<unknown>): Running {
    const running = { waiters: new Set<Waiter>(), abort: new AbortController() }
    this.#running.set(lookUp.key, running)
    const settle = (how: 'resolve' | 'reject') => (outcome: unknown) => {
      this.#forget(lookUp, running)
      for (const waiter of running.waiters) waiter[how](outcome)
    }
    this.#persist(lookUp, running).then(settle('resolve'), settle('reject'))
    return running
  }

  /** @returns false if it had ended already */
  #forget({ key }: LookUp<unknown>, running: Running): boolean {
    return this.#running.get(key) === running && this.#running.delete(key)
  }

  async #persist<T>({ what, attempt }: LookUp<T>, { waiters, abort: { signal } }: Running): Promise<T> {
    const { env, events, warnings, kind } = this.#cluster
    const sinceMs = this.nowMs
    if (sinceMs < this.#pausedUntilMs) await delay(env.timers, this.#pausedUntilMs - sinceMs, signal)
    for (let attempts = 1; ; attempts++) {
      try {
        const answer = await attempt(this.#api, signal)
        warnings.clear(`registry:${what}`)
        return answer
      } catch (error) {
        signal.throwIfAborted()
        if (!(error instanceof RegistryError && error.retriable)) {
          this.#pausedUntilMs = Math.max(this.#pausedUntilMs, this.nowMs) + PACE_MS
          throw error
        }
        const delayMs = backoffMs(BACKOFF, attempts, env.rng.u32())
        events.publish('retry', { operation: what, attempts, delayMs, error })
        if (this.nowMs - sinceMs >= WARN_AFTER_MS)
          warnings.warn(`registry:${what}`, `the ${kind} is waiting to ${what}: ${error.message}`, { error })
        for (const waiter of waiters) waiter.onFailure(error)
        await delay(env.timers, delayMs, signal)
      }
    }
  }
}
