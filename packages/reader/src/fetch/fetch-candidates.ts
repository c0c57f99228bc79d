/**
 * Sorts a reader's partitions by what they need next: an offset lookup, a fetch from a certain broker, or the end of a backoff.
 * A cursor reports its own changes, and only those cursors are sorted again. So the work for a batch or a response does not grow
 * with the number of partitions. All cursors are sorted again only when the metadata has changed.
 *
 * Invariant: after `update`, a cursor that can be fetched is in the set of exactly one broker, unless a `FetchSlot` holds it.
 */
import { DueHeap, getOrInsert, NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import type { Endpoint } from '@millrace/base'
import { formatEndpoint } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { FetchOutcomes } from './fetch-outcomes.ts'
import type { FetcherOptions } from './fetcher-options.ts'
import type { PartitionCursor } from './partition-cursor.ts'
import type { PrefetchQueue } from './prefetch-queue.ts'

/** The partitions that can be fetched from one address now. */
export interface FetchableSet {
  readonly endpoint: Endpoint
  readonly cursors: Set<PartitionCursor>
  /** The subset of `cursors` that has just been assigned. */
  readonly newcomers: Set<PartitionCursor>
  /** The subset of `cursors` for which the broker has reported more records than were fetched. */
  readonly behind: Set<PartitionCursor>
}

interface Backoff {
  readonly cursor: PartitionCursor
  readonly dueMs: number
  position: number
}

const UNKNOWN_LEADER = { leader: NO_NODE, leaderEpoch: NO_LEADER_EPOCH, shardPort: 0 }
const PORT_COUNT = 65_536

export function createFetchableSet(endpoint: Endpoint): FetchableSet {
  return { endpoint, cursors: new Set(), newcomers: new Set(), behind: new Set() }
}

export class FetchCandidates {
  /** By address. A broker without candidates is removed by `update`. */
  readonly byBroker = new Map<string, FetchableSet>()
  /** The partitions that are left out of fetches, because their backlog is too large. */
  readonly #blocked = new Set<PartitionCursor>()
  readonly #cluster: Cluster
  readonly #queue: PrefetchQueue
  readonly #partitions: FetcherOptions['partitions']
  readonly #outcomes: FetchOutcomes
  readonly #brokerOf = new Map<PartitionCursor, FetchableSet>()
  /** Remembers each leader's candidates during one `update`, by node id and direct port. */
  readonly #routes = new Map<number, FetchableSet | undefined>()
  readonly #backoffs = new DueHeap<Backoff>()
  readonly #backoffOf = new Map<PartitionCursor, Backoff>()
  #metadataVersion = -1

  constructor({ cluster, queue, partitions }: FetcherOptions, outcomes: FetchOutcomes) {
    this.#cluster = cluster
    this.#queue = queue
    this.#partitions = partitions
    this.#outcomes = outcomes
  }

  /** The time at which the next backoff ends; Infinity if there is none. */
  get nextRetryAtMs(): number {
    return this.#backoffs.first?.dueMs ?? Infinity
  }

  /** The partitions that may be left out of fetches because of their backlog, including changes since the last `update`. */
  get maybeBlocked(): PartitionCursor[] {
    return [...this.#blocked, ...this.#partitions.changed].filter(({ isRemoved }) => !isRemoved)
  }

  /** Sorts the cursors that have changed. @returns those that need an offset lookup, which the caller must start */
  update(nowMs: number): PartitionCursor[] {
    const { changed } = this.#partitions
    this.#markDueCursors(nowMs)
    if (changed.size === 0) return []
    const lookups = []
    // A cursor that changes while it is sorted is added again, and this loop then visits it a second time.
    for (const cursor of changed) {
      cursor.holder?.onChanged(cursor)
      changed.delete(cursor)
      this.take(cursor)
      if (!cursor.isRemoved) this.#addIfFetchable(cursor, nowMs)
      if (changed.has(cursor)) continue
      if (!cursor.isRemoved && cursor.needsOffsetLookup(nowMs)) lookups.push(cursor)
      if (cursor.fetchBytesMax === 0 && !cursor.isRemoved) this.#blocked.add(cursor)
      else this.#blocked.delete(cursor)
      this.#updateBackoff(cursor, nowMs)
    }
    this.#routes.clear()
    for (const [key, { cursors }] of this.byBroker) if (cursors.size === 0) this.byBroker.delete(key)
    return lookups
  }

  /** The cursors that need an offset lookup. Unlike `update`, it prepares no fetch, so it suits a reader that is not iterating. */
  listLookups(nowMs: number): PartitionCursor[] {
    this.#markDueCursors(nowMs)
    return [...this.#partitions.changed].filter(
      (cursor) => !cursor.isRemoved && cursor.needsOffsetLookup(nowMs),
    )
  }

  /** Removes the cursor from its broker's candidates, until it reports its next change. */
  take(cursor: PartitionCursor): void {
    const broker = this.#brokerOf.get(cursor)
    if (broker === undefined) return
    this.#brokerOf.delete(cursor)
    broker.cursors.delete(cursor)
    broker.newcomers.delete(cursor)
    broker.behind.delete(cursor)
  }

  #markDueCursors(nowMs: number): void {
    const { changed } = this.#partitions
    const { version } = this.#cluster.metadata
    if (version !== this.#metadataVersion) for (const cursor of this.#partitions.values()) changed.add(cursor)
    this.#metadataVersion = version
    for (
      let due = this.#backoffs.first;
      due !== undefined && due.dueMs <= nowMs;
      due = this.#backoffs.first
    ) {
      this.#backoffs.remove(due)
      this.#backoffOf.delete(due.cursor)
      changed.add(due.cursor)
    }
  }

  #addIfFetchable(cursor: PartitionCursor, nowMs: number): void {
    const { metadata } = this.#cluster
    const { leader, leaderEpoch, shardPort } =
      metadata.partition(cursor.topic, cursor.partition) ?? UNKNOWN_LEADER
    cursor.onLeader(leader, leaderEpoch, nowMs)
    if (!cursor.canFetch(nowMs) || this.#outcomes.handleIfTopicRecreated(cursor)) return
    if (cursor.isSparing && this.#queue.hasEntriesFor(cursor)) return
    cursor.leader = leader
    cursor.leaderEpoch = leaderEpoch
    cursor.onRetry(nowMs)
    const follower = cursor.readReplica.selectFollower(cursor, metadata, nowMs)
    const broker =
      follower === undefined ? this.#route(cursor, leader * PORT_COUNT + shardPort) : this.#brokerAt(follower)
    if (broker === undefined) return this.#outcomes.onNoLeader(cursor)
    this.#brokerOf.set(cursor, broker)
    broker.cursors.add(cursor)
    if (cursor.isNewcomer) broker.newcomers.add(cursor)
    if (cursor.fetchOffset < cursor.readableEnd) broker.behind.add(cursor)
  }

  #route({ topic, partition }: PartitionCursor, routeKey: number): FetchableSet | undefined {
    if (!this.#routes.has(routeKey)) {
      const endpoint = this.#cluster.route(topic, partition)
      this.#routes.set(routeKey, endpoint && this.#brokerAt(endpoint))
    }
    return this.#routes.get(routeKey)
  }

  #brokerAt(endpoint: Endpoint): FetchableSet {
    return getOrInsert(this.byBroker, formatEndpoint(endpoint), () => createFetchableSet(endpoint))
  }

  #updateBackoff(cursor: PartitionCursor, nowMs: number): void {
    const known = this.#backoffOf.get(cursor)
    if (known !== undefined) {
      this.#backoffs.remove(known)
      this.#backoffOf.delete(cursor)
    }
    if (cursor.retryAtMs <= nowMs || cursor.isRemoved) return
    const backoff = { cursor, dueMs: cursor.retryAtMs, position: -1 }
    this.#backoffs.add(backoff)
    this.#backoffOf.set(cursor, backoff)
  }
}
