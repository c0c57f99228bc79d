/**
 * Tracks which clients have begun to fetch which partitions. An assignment alone doesn't show that a group member is ready. A
 * member that starts at the log end must first look up the end offset, and it misses any record that is sent before that lookup.
 *
 * Owns: the data collected from the requests to one cluster in this process. Must not know: a group's assignment.
 */
import { getOrInsert } from '@millrace/base'
import { formatEndpoint, type TopicPartition } from '@millrace/client'
import { requestChannel, type ServedRequest } from '@millrace/net'

export interface TopicIdPartition extends TopicPartition {
  /** Needed because newer Fetch versions identify topics by id. */
  readonly topicId: string
}

type Heartbeat = Extract<ServedRequest['request'], { api: 'ConsumerGroupHeartbeat' }>['body']
type Fetch = Extract<ServedRequest['request'], { api: 'Fetch' }>['body']

export class FetchTracker {
  readonly #addresses: ReadonlySet<string>
  #requestCount = 0
  /** For each group, the value of `#requestCount` at its last rebalance. */
  readonly #lastRebalance = new Map<string, number>()
  /** The partitions that each KIP-848 member last reported. Some clients resend them unchanged in every heartbeat. */
  readonly #ownedByMember = new Map<string, string>()
  /** For each client and partition, the value of `#requestCount` at the last Fetch request. */
  readonly #lastFetch = new Map<string, number>()
  /** The partitions for which each connection has asked for a fetch session, as keys of `#lastFetch`. */
  readonly #requested = new Map<string, Set<string>>()
  /** The partitions in each fetch session, by connection and session id. */
  readonly #sessions = new Map<string, Set<string>>()

  /** @param bootstrap the addresses of all brokers */
  constructor(bootstrap: string) {
    this.#addresses = new Set(bootstrap.split(','))
    requestChannel.subscribe(this.#onRequest)
  }

  /** Whether this client has fetched from the partition since the group's last rebalance. */
  hasFetched(group: string, clientId: string, { topic, topicId, partition }: TopicIdPartition): boolean {
    const syncedAt = this.#lastRebalance.get(group) ?? 0
    return [topic, topicId].some(
      (name) => (this.#lastFetch.get(keyOf(clientId, name, partition)) ?? -1) > syncedAt,
    )
  }

  close(): void {
    requestChannel.unsubscribe(this.#onRequest)
  }

  readonly #onRequest = (message: unknown): void => {
    const { request, requester } = message as ServedRequest
    if (!this.#addresses.has(formatEndpoint(requester.local))) return
    this.#requestCount += 1
    if (request.api === 'SyncGroup') this.#lastRebalance.set(request.body.groupId, this.#requestCount)
    if (request.api === 'ConsumerGroupHeartbeat' && this.#updateAssignment(request.body))
      this.#lastRebalance.set(request.body.groupId, this.#requestCount)
    if (request.api === 'Fetch') this.#onFetch(request.body, requester)
  }

  /**
   * An incremental request (KIP-227) also fetches the partitions of its session's earlier requests. The request that opens a session
   * doesn't know its id yet, and a native connection may open several at once. So a session starts with the partitions of them all.
   */
  #onFetch(
    { sessionId, sessionEpoch, topics, forgottenTopicsData }: Fetch,
    requester: ServedRequest['requester'],
  ): void {
    const clientId = requester.clientId ?? ''
    const connection = `${formatEndpoint(requester.local)} ${formatEndpoint(requester.remote)}`
    if (sessionEpoch === 0 && requester.wire !== 'native') this.#requested.delete(connection)
    const requested = getOrInsert(this.#requested, connection, () => new Set())
    const fetched =
      sessionEpoch > 0
        ? getOrInsert(this.#sessions, `${connection} ${sessionId}`, () => new Set(requested))
        : new Set<string>()
    for (const { topic, topicId, partitions } of topics)
      for (const { partition } of partitions) fetched.add(keyOf(clientId, topic || topicId, partition))
    for (const { topic, topicId, partitions } of forgottenTopicsData)
      for (const partition of partitions) fetched.delete(keyOf(clientId, topic || topicId, partition))
    for (const key of fetched) {
      this.#lastFetch.set(key, this.#requestCount)
      if (sessionEpoch === 0) requested.add(key)
    }
  }

  /** @returns whether the member joins, leaves, or reports other partitions than before */
  #updateAssignment({ memberId, memberEpoch, topicPartitions }: Heartbeat): boolean {
    if (memberEpoch <= 0) {
      this.#ownedByMember.delete(memberId)
      return true
    }
    if (topicPartitions === null) return false
    const before = this.#ownedByMember.get(memberId)
    const names = topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((index) => `${topicId}-${index}`),
    )
    const owned = names.sort().join()
    this.#ownedByMember.set(memberId, owned)
    return owned !== before
  }
}

function keyOf(clientId: string, topic: string, partition: number): string {
  return `${clientId} ${topic}-${partition}`
}
