/** Finds the leaders of the partitions that a share consumer fetches from, and leaves out partitions that have just failed. */
import { backoffMs, getOrInsert } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import { sharePartitionKey } from '@millrace/member'
import type { SharePartition } from '@millrace/member'

const PARTITION_BACKOFF = { initialMs: 50, maxMs: 1000 }
/** How often metadata is fetched while a topic or a leader is missing. */
const REFRESH_INTERVAL_MS = 500
/** Heartbeats come several times a second after a change of the group, but cause refreshes no more often than this. */
const HEARTBEAT_REFRESH_MS_MIN = 900

/** The topics of a share consumer. */
export interface ShareTopics {
  /** The topics to fetch from. */
  readonly subscribed: readonly string[]
  /** Further topics to look up with each refresh, so that the cached metadata shows when they appear. */
  readonly watched: readonly string[]
  /** Whether the consumer waits for a subscribed topic that does not exist, which is then reported and looked for often. It subscribes to the others once they exist. */
  isRequired(topic: string): boolean
  /** The priority level, of which 0 is the highest. It must not change. */
  levelOf(topic: string): number
  isPaused(topic: string): boolean
}

export class ShareLeaders {
  /** The partitions of all topics that exist, by key. */
  partitions: ReadonlyMap<string, SharePartition> = new Map()
  /** Names a topic that does not exist, or else a partition without a leader; null if nothing is missing. */
  missing: { readonly topic: string; readonly partition?: number } | null = null
  readonly #cluster: Cluster
  readonly #topics: ShareTopics
  readonly #onRefreshed: () => void
  readonly #backoffs = new Map<string, { readonly failures: number; readonly untilMs: number }>()
  #metadataVersion = -1
  #backoffEndMs = Infinity
  #refreshAtMs = -Infinity
  #refreshedAtMs = -Infinity
  #isRefreshing = false

  constructor(cluster: Cluster, topics: ShareTopics, onRefreshed: () => void) {
    this.#cluster = cluster
    this.#topics = topics
    this.#onRefreshed = onRefreshed
  }

  /** When to call `takeChanges` again. */
  get wakeAtMs(): number {
    return Math.min(this.#backoffEndMs, this.#isRefreshing ? Infinity : this.#refreshAtMs)
  }

  refreshSoon(): void {
    this.#refreshAtMs = -Infinity
  }

  onHeartbeat(): void {
    if (this.#cluster.env.clock.monoMs() - this.#refreshedAtMs >= HEARTBEAT_REFRESH_MS_MIN) this.refreshSoon()
  }

  onPausesChanged(): void {
    this.#metadataVersion = -1
  }

  /** Leaves the partition out for a while. Otherwise its error would end every fetch from its broker at once. */
  onFetchFailed(key: string, nowMs: number): void {
    const failures = (this.#backoffs.get(key)?.failures ?? 0) + 1
    this.#backoffs.set(key, { failures, untilMs: nowMs + backoffMs(PARTITION_BACKOFF, failures) })
    this.#metadataVersion = -1
    this.refreshSoon()
  }

  onFetched(key: string): void {
    this.#backoffs.delete(key)
  }

  /** @returns the partitions to fetch from by their leader's node id; null if they have not changed */
  takeChanges(nowMs: number): Map<number, SharePartition[]> | null {
    const { metadata } = this.#cluster
    if (nowMs >= this.#refreshAtMs && !this.#isRefreshing) void this.#refresh()
    if (metadata.version === this.#metadataVersion && nowMs < this.#backoffEndMs) return null
    this.#metadataVersion = metadata.version
    this.#backoffEndMs = Infinity
    this.missing = null
    const byLeader = new Map<number, SharePartition[]>()
    const partitions = new Map<string, SharePartition>()
    for (const topic of this.#topics.subscribed) {
      const known = metadata.topic(topic)
      const level = this.#topics.levelOf(topic)
      if (known === undefined && this.#topics.isRequired(topic)) this.missing = { topic }
      for (const { partition, leader } of known?.partitions ?? []) {
        const key = sharePartitionKey(known!.topicId, partition)
        const each = { key, topicId: known!.topicId, topic, partition, level }
        const untilMs = this.#backoffs.get(key)?.untilMs ?? -Infinity
        partitions.set(key, each)
        if (metadata.broker(leader) === undefined) this.missing ??= { topic, partition }
        else if (nowMs < untilMs) this.#backoffEndMs = Math.min(this.#backoffEndMs, untilMs)
        else if (!this.#topics.isPaused(topic)) getOrInsert(byLeader, leader, () => []).push(each)
      }
    }
    for (const key of this.#backoffs.keys()) if (!partitions.has(key)) this.#backoffs.delete(key)
    this.partitions = partitions
    if (this.missing !== null) this.#refreshAtMs = Math.min(this.#refreshAtMs, nowMs + REFRESH_INTERVAL_MS)
    return byLeader
  }

  async #refresh(): Promise<void> {
    this.#refreshAtMs = Infinity
    this.#refreshedAtMs = this.#cluster.env.clock.monoMs()
    this.#isRefreshing = true
    await this.#cluster.refreshSoon([...this.#topics.subscribed, ...this.#topics.watched])
    this.#isRefreshing = false
    this.#metadataVersion = -1
    this.#onRefreshed()
  }
}
