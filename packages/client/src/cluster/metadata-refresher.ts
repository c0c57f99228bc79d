/**
 * Keeps the metadata cache current. It requests all topics of interest at once, shares one request among concurrent
 * callers, and rate-limits repeated requests for the same topics.
 *
 * Invariants: at most one request in flight; a caller is answered by a request that was sent after it asked.
 */
import { belongsToScheduler } from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import { delay } from '../retry/call-scope.ts'
import type { MetadataCache, MetadataResponse } from './metadata-cache.ts'

export interface MetadataRefresherOptions {
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly cache: MetadataCache
  /** Aborts when the client is closed. */
  readonly signal?: AbortSignal
  /** Minimum time between two requests for the same topics. */
  readonly minIntervalMs: number
  readonly maxAgeMs: number
  /** Requests metadata from any broker, without retries. */
  readonly fetch: (topics: readonly string[]) => Promise<MetadataResponse>
  /** Like `fetch`, but creates missing topics; null if this client never creates topics. */
  readonly create: ((topics: readonly string[]) => Promise<MetadataResponse>) | null
}

export class MetadataRefresher {
  readonly #options: MetadataRefresherOptions
  /** The topics that every refresh requests, each with the last time it was wanted or seen to exist. */
  readonly #topics = new Map<string, number>()
  /** The topics that callers have named since the last request. */
  readonly #newlyRequested = new Set<string>()
  #running: Promise<void> | null = null
  #next: Promise<void> | null = null
  #lastStartMs = -Infinity
  #lastTopicCount = 0

  constructor(options: MetadataRefresherOptions) {
    this.#options = options
  }

  /** @param topics the topics that the caller needs now; missing ones are created if the client allows that */
  refresh(topics: readonly string[] = []): Promise<void> {
    const nowMs = this.#options.env.clock.monoMs()
    for (const topic of topics) {
      this.#topics.set(topic, nowMs)
      this.#newlyRequested.add(topic)
    }
    if (this.#running === null) return this.#start()
    // The request in flight may miss the change that the caller is looking for, so the caller waits for the next
    // request.
    this.#next ??= this.#running.then(
      () => this.#startNext(),
      () => this.#startNext(),
    )
    return this.#next
  }

  removeTopic(topic: string): void {
    this.#topics.delete(topic)
  }

  isStale(): boolean {
    return this.#options.env.clock.monoMs() - this.#lastStartMs > this.#options.maxAgeMs
  }

  #startNext(): Promise<void> {
    this.#next = null
    return this.#start()
  }

  #start(): Promise<void> {
    this.#running = this.#fetchAndUpdate().finally(() => (this.#running = null))
    return this.#running
  }

  async #fetchAndUpdate(): Promise<void> {
    const { env, cache, minIntervalMs, fetch, create, signal } = this.#options
    const waitMs = this.#lastStartMs + minIntervalMs - env.clock.monoMs()
    // Rate-limit only repeated requests for the same topics. A request with new topics is sent immediately.
    if (waitMs > 0 && this.#topics.size === this.#lastTopicCount) await delay(env.timers, waitMs, signal)
    this.#lastStartMs = env.clock.monoMs()
    this.#lastTopicCount = this.#topics.size
    const wanted = [...this.#newlyRequested]
    this.#newlyRequested.clear()
    cache.update(await fetch([...this.#topics.keys()]))
    this.#forgetDeletedTopics()
    if (create === null) return
    // Create missing topics in a separate request. The first request also names topics that were used earlier, so allowing
    // auto-creation there would recreate any of them that have been deleted. A scheduler's topics are left out, because the default
    // retention would lose their records.
    const missing = wanted.filter((topic) => cache.topic(topic) === undefined && !belongsToScheduler(topic))
    if (missing.length > 0) cache.update(await create(missing))
  }

  /** Keeps Metadata requests from growing forever in an application that creates a temporary topic for each task. */
  #forgetDeletedTopics(): void {
    const { env, cache, maxAgeMs } = this.#options
    const nowMs = env.clock.monoMs()
    for (const [topic, lastMs] of this.#topics) {
      if (cache.topic(topic) !== undefined) this.#topics.set(topic, nowMs)
      else if (nowMs - lastMs > maxAgeMs) {
        this.#topics.delete(topic)
        cache.forgetError(topic)
      }
    }
  }
}
