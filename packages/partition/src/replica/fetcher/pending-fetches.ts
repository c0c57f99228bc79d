/**
 * The fetches that wait for one leader shard, and which of them are still unsent. A request carries only the changes since
 * the previous one.
 *
 * Owns: at most one fetch and one flush report per partition. Must not know: connections, the contents of responses.
 * Invariant: every fetch that the leader holds is either still wanted, or listed as forgotten in the next request.
 */
import type { Uuid } from '@millrace/base'
import type { RequestInputOf } from '@millrace/protocol'
import type { FollowerFetch } from '@millrace/replication'
import type { FetchingReplica } from '../replica-fetch.ts'

/** The fetch size of an out-of-sync replica. It is small because a throttle can only hold back whole fetches. */
export const CATCH_UP_BYTES_MAX = 1024 * 1024

export interface SentFetch {
  readonly replica: FetchingReplica
  readonly fetch: FollowerFetch
  /** Another shard of the leader redirected the fetch here. */
  readonly isRedirected: boolean
}

type FetchRequest = RequestInputOf<'Fetch'>
type TopicRequest = FetchRequest['topics'][number]
type ForgottenTopic = NonNullable<FetchRequest['forgottenTopicsData']>[number]
type ReportRequest = NonNullable<FetchRequest['flushReports']>[number]

/** The content of one request. All of its fetches and reports have the same broker epoch. */
export interface FetchNews {
  readonly brokerEpoch: number
  readonly topics: TopicRequest[]
  readonly forgottenTopicsData: ForgottenTopic[]
  readonly flushReports: ReportRequest[]
}

/** An empty request, which only parks at the leader. */
export const NO_NEWS: FetchNews = { brokerEpoch: -1, topics: [], forgottenTopicsData: [], flushReports: [] }

export class PendingFetches {
  readonly #fetches = new Map<string, SentFetch>()
  readonly #unsent = new Set<string>()
  /** Partitions for which the leader holds a fetch, perhaps an outdated one. */
  readonly #atLeader = new Set<string>()
  readonly #forgotten = new Map<string, FetchingReplica>()
  /** Unsent reports about fetches that were sent. */
  readonly #reports = new Map<string, Omit<SentFetch, 'isRedirected'>>()

  get isEmpty(): boolean {
    return this.#fetches.size === 0
  }

  get hasUnsent(): boolean {
    return this.#unsent.size > 0
  }

  /** Replaces any earlier fetch of the same partition. */
  add(sent: SentFetch): void {
    const key = keyOf(sent.replica.topicId, sent.replica.index)
    this.#fetches.set(key, sent)
    this.#unsent.add(key)
    this.#reports.delete(key)
    if (this.#forgotten.delete(key)) this.#atLeader.add(key)
  }

  /** @param fetch the newest fetch with a higher `fetchOffset` */
  reportFlush(replica: FetchingReplica, fetch: FollowerFetch): void {
    const key = keyOf(replica.topicId, replica.index)
    const sent = this.#fetches.get(key)
    // Also amend a fetch that was sent, because a redirect sends it again.
    if (sent?.fetch.fetchId === fetch.fetchId) this.#fetches.set(key, { ...sent, fetch })
    if (!this.#unsent.has(key)) this.#reports.set(key, { replica, fetch })
  }

  remove(replica: FetchingReplica): void {
    const key = keyOf(replica.topicId, replica.index)
    this.#reports.delete(key)
    this.#fetches.delete(key)
    this.#unsent.delete(key)
    if (this.#atLeader.delete(key)) this.#forgotten.set(key, replica)
  }

  /** Takes all unsent changes, and marks them as sent. */
  takeNews(partitionMaxBytes: number): FetchNews[] {
    const byEpoch = new Map<number, Map<Uuid, TopicRequest['partitions'][number][]>>()
    for (const key of this.#unsent) {
      const { replica, fetch } = this.#fetches.get(key)!
      const { leaderEpoch: currentLeaderEpoch, fetchOffset, lastFetchedEpoch, fetchId } = fetch
      const { writtenEndOffset, logStartOffset, highWatermark } = fetch
      const position = { fetchOffset, writtenEndOffset, lastFetchedEpoch, logStartOffset, highWatermark }
      const bytesMax = Math.min(partitionMaxBytes, replica.isInSync ? Infinity : CATCH_UP_BYTES_MAX)
      const asked = {
        partition: replica.index,
        currentLeaderEpoch,
        ...position,
        // Asking for no bytes is how a follower says that its disk is full.
        partitionMaxBytes: fetch.isDiskFull === true ? 0 : bytesMax,
        fetchId,
        hasReaders: replica.hasReaders,
      }
      listIn(mapIn(byEpoch, fetch.brokerEpoch), replica.topicId).push(asked)
      this.#atLeader.add(key)
    }
    this.#unsent.clear()
    const reports = this.#takeReports()
    for (const brokerEpoch of reports.keys()) mapIn(byEpoch, brokerEpoch)
    const forgottenTopicsData = this.#takeForgotten()
    if (byEpoch.size === 0)
      return forgottenTopicsData.length === 0 ? [] : [{ ...NO_NEWS, forgottenTopicsData }]
    return [...byEpoch].map(([brokerEpoch, topics], position) => ({
      brokerEpoch,
      topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
      forgottenTopicsData: position === 0 ? forgottenTopicsData : [],
      flushReports: reports.get(brokerEpoch) ?? [],
    }))
  }

  /** Takes the fetch that a response answers; null if it was cancelled or replaced. */
  takeAnswered(topicId: Uuid, index: number, fetchId: number): SentFetch | null {
    const key = keyOf(topicId, index)
    const sent = this.#fetches.get(key)
    if (sent?.fetch.fetchId !== fetchId) {
      // The leader now holds no fetch for this partition, unless a newer one was sent while this response was on its way.
      if (sent === undefined || this.#unsent.has(key)) this.#atLeader.delete(key)
      return null
    }
    this.#fetches.delete(key)
    this.#atLeader.delete(key)
    return sent
  }

  /** Takes all fetches, because the leader has lost them. */
  takeAll(): SentFetch[] {
    const all = [...this.#fetches.values()]
    this.clear()
    return all
  }

  clear(): void {
    this.#fetches.clear()
    this.#unsent.clear()
    this.#atLeader.clear()
    this.#forgotten.clear()
    this.#reports.clear()
  }

  /** @returns the reports by broker epoch */
  #takeReports(): Map<number, ReportRequest[]> {
    const byEpoch = new Map<number, ReportRequest[]>()
    for (const { replica, fetch } of this.#reports.values()) {
      const { topicId, index: partition } = replica
      const { leaderEpoch, fetchId, fetchOffset } = fetch
      listIn(byEpoch, fetch.brokerEpoch).push({ topicId, partition, leaderEpoch, fetchId, fetchOffset })
    }
    this.#reports.clear()
    return byEpoch
  }

  #takeForgotten(): ForgottenTopic[] {
    const topics = new Map<Uuid, number[]>()
    for (const { topicId, index } of this.#forgotten.values()) listIn(topics, topicId).push(index)
    this.#forgotten.clear()
    return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }))
  }
}

function keyOf(topicId: Uuid, index: number): string {
  return `${topicId}-${index}`
}

function listIn<K, V>(lists: Map<K, V[]>, key: K): V[] {
  const list = lists.get(key) ?? []
  lists.set(key, list)
  return list
}

function mapIn<K, L, V>(maps: Map<K, Map<L, V>>, key: K): Map<L, V> {
  const map = maps.get(key) ?? new Map<L, V>()
  maps.set(key, map)
  return map
}
