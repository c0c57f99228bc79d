/** The number of a queue's unfinished jobs, including stored retries, for a worker's `status()`. */
import type { Admin, Cluster } from '@millrace/client'
import type { QueueTopics } from './queue-topics.ts'

export interface QueueLagOptions {
  readonly cluster: Cluster
  readonly admin: () => Admin
  readonly group: string
  readonly topics: QueueTopics
  readonly countScheduled: (topic: string, signal: AbortSignal) => Promise<number>
}

/** Asking for the lag makes the coordinator contact every leader, so it is done only on request, and at most this often. */
const INTERVAL_MS = 5000
const AGE_MS_MAX = 120_000

export class QueueLag {
  readonly #options: QueueLagOptions
  readonly #closing = new AbortController()
  #last: { readonly count: number | null; readonly atMs: number } = { count: null, atMs: -Infinity }
  #requestedAtMs = -Infinity

  constructor(options: QueueLagOptions) {
    this.#options = options
  }

  /** @returns the result of an earlier update; null if the lag is unknown */
  read(mayUpdate: boolean): number | null {
    const nowMs = this.#options.cluster.env.clock.monoMs()
    if (mayUpdate && nowMs >= this.#requestedAtMs + INTERVAL_MS) {
      this.#requestedAtMs = nowMs
      void this.#update()
    }
    return nowMs - this.#last.atMs > AGE_MS_MAX ? null : this.#last.count
  }

  close(): void {
    this.#closing.abort()
  }

  async #update(): Promise<void> {
    const { cluster, topics, countScheduled } = this.#options
    const retryTopics = topics.subscribed.filter(
      (topic) => !topics.isRequired(topic) && cluster.metadata.topic(topic) !== undefined,
    )
    let count = Number.NaN
    try {
      count = await this.#fetchGroupLag()
      for (const topic of retryTopics) count += await countScheduled(topic, this.#closing.signal)
      // A retry may have become due between the two requests.
      if (count === 0 && retryTopics.length > 0) count = await this.#fetchGroupLag()
    } catch (error) {
      count = Number.NaN
      cluster.env.log.debug({ error }, "the share group's lag can't be read")
    }
    this.#last = { count: Number.isNaN(count) ? null : count, atMs: cluster.env.clock.monoMs() }
  }

  /** @returns NaN if it is unknown */
  async #fetchGroupLag(): Promise<number> {
    const { admin, group, topics } = this.#options
    const { signal } = this.#closing
    const options = { type: 'share', includeNegative: true, timeoutMs: INTERVAL_MS, signal } as const
    const offsets = (await admin().listGroupOffsets(group, options)).filter(({ topic }) =>
      topics.subscribed.includes(topic),
    )
    return offsets.length === 0
      ? Number.NaN
      : offsets.reduce((sum, { share }) => sum + (share?.lag ?? Number.NaN), 0)
  }
}
