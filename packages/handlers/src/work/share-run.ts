/** The share group's part of a run of `consumer.work`: its setup, its feed, and its status. */
import { abortable } from '@millrace/client'
import type { Admin } from '@millrace/client'
import type { GroupReaderStatus, ShareConsumerOptions } from '@millrace/reader'
import type { RunSubscription, RunTopics } from '../run/run-topics.ts'
import type { ShareFeed } from './share-feed.ts'
import { configureShareGroup, requireShareGroups } from './share-group-setup.ts'

export interface SharePlan extends ShareConsumerOptions {
  readonly from: 'beginning' | 'end'
}

/** Asking for the lag makes the coordinator contact every leader, so it is done only for `status`, and at most this often. */
const LAG_INTERVAL_MS = 5000
const LAG_AGE_MS_MAX = 120_000

export class ShareRun {
  readonly feed: ShareFeed
  readonly #plan: SharePlan
  readonly #topics: RunTopics
  #lag: { readonly count: number | null; readonly atMs: number } = { count: null, atMs: -Infinity }
  #lagRequestedAtMs = -Infinity

  constructor(plan: SharePlan, topics: RunTopics, feed: ShareFeed) {
    this.#plan = plan
    this.#topics = topics
    this.feed = feed
  }

  /** Prepares the group and its topics, and joins. @returns the retry topics, which an ordinary group member reads */
  async start(signal: AbortSignal): Promise<RunSubscription> {
    const { cluster, group, topics, from, fetch } = this.#plan
    const { admin } = this.#topics
    const setup = { cluster, admin, group, topics, from, isolationLevel: fetch.isolationLevel, signal }
    const isNew = await this.#topics.withRetries('find its coordinator', signal, () =>
      requireShareGroups(setup),
    )
    this.feed.configuredDeliveryLimit = await this.#topics.withRetries(
      "set its group's configs",
      signal,
      () => configureShareGroup(setup, isNew),
    )
    const subscription = await this.#topics.prepare(signal)
    signal.throwIfAborted()
    await abortable(this.feed.consumer.join(), signal)
    return { ...subscription, topics: subscription.topics.filter((topic) => !topics.includes(topic)) }
  }

  /**
   * Combines the status of the share group's member with that of the retry topics' member, and starts to update the lag.
   * @param signal aborts when the run closes
   */
  status(ofRetries: GroupReaderStatus | null, signal: AbortSignal): GroupReaderStatus {
    const status = this.feed.consumer.status()
    const nowMs = this.#plan.cluster.env.clock.monoMs()
    if (status.joined && !signal.aborted && nowMs >= this.#lagRequestedAtMs + LAG_INTERVAL_MS) {
      this.#lagRequestedAtMs = nowMs
      void this.#updateLag(this.#topics.admin, signal)
    }
    const { count, atMs } = this.#lag
    const resets = [status.lastReset ?? [], ofRetries?.lastReset ?? []].flat()
    return {
      ...status,
      lag: count === null || nowMs - atMs > LAG_AGE_MS_MAX ? null : count + (ofRetries?.lag ?? 0),
      waiting: [...status.waiting, ...this.feed.waits, ...(ofRetries?.waiting ?? [])],
      lastReset: resets.toSorted((one, other) => one.at - other.at).at(-1) ?? null,
    }
  }

  async #updateLag(admin: Admin, signal: AbortSignal): Promise<void> {
    const { cluster, group, topics } = this.#plan
    let count: number | null = null
    try {
      const options = { type: 'share', includeNegative: true, timeoutMs: LAG_INTERVAL_MS, signal } as const
      const offsets = (await admin.listGroupOffsets(group, options)).filter(({ topic }) =>
        topics.includes(topic),
      )
      const sum = offsets.reduce((total, { share }) => total + (share?.lag ?? Number.NaN), 0)
      if (offsets.length > 0 && !Number.isNaN(sum)) count = sum
    } catch (error) {
      // The status then reports the lag as unknown.
      cluster.env.log.debug({ error }, "the share group's lag can't be read")
    }
    this.#lag = { count, atMs: cluster.env.clock.monoMs() }
  }
}
