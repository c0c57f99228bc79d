/**
 * The client's side of an incremental fetch session (KIP-227). The broker remembers the partitions of a session, so a request
 * names only those that have changed, and a response omits those without news. Without a session, each request names them all.
 *
 * Owns: the session's id and epoch, what the broker knows of each partition, and what it last reported.
 * Must not know: cursors, connections, time.
 * Invariants: at most one request is in flight, and the partitions don't change meanwhile. No request both adds and forgets a
 * partition, because Apache Kafka would forget it. After any doubt about the broker's state, the next request is a full one.
 */
import { assert, NO_LEADER_EPOCH, NO_NODE, NO_OFFSET, ZERO_UUID } from '@millrace/base'
import type { Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { FetchedPartition, PartitionFetch } from './fetch-request.ts'

export interface SessionRequest {
  /** Undefined selects the highest version that both sides support. */
  readonly version: number | undefined
  readonly fields: Pick<
    RequestInputOf<'Fetch'>,
    'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'
  >
}

export type SessionResponse<Owner> =
  /** The response is about the partitions that it lists. If it is `incremental`, the others are unchanged. */
  | { readonly kind: 'full' | 'incremental'; readonly listed: ReadonlyMap<Owner, FetchedPartition> }
  /** The response says nothing about any partition: the broker has lost the session, or is throttling the client. */
  | { readonly kind: 'void' }

interface SessionTopic<Owner> {
  readonly topic: string
  topicId: Uuid
  readonly partitions: Map<number, SessionPartition<Owner>>
}

interface SessionPartition<Owner> {
  readonly topic: SessionTopic<Owner>
  fetch: PartitionFetch
  /** Null if the partition is no longer wanted. */
  owner: Owner | null
  /** The partition as the broker has it; null if the broker doesn't. */
  sent: PartitionFetch | null
  /** What the broker means by omitting the partition; null before its first response without an error. */
  unchanged: FetchedPartition | null
}

const SESSION_VERSION = 7
/** The first version that has `lastFetchedEpoch`. */
const DIVERGING_EPOCH_VERSION = 12
/** The last version that identifies topics by name. */
const TOPIC_NAME_VERSION_MAX = 12

const NO_SESSION = 0
/** The epoch of a full fetch that asks for a new session, and closes the one that it names. */
const INITIAL_EPOCH = 0
/** The epoch of a full fetch that wants no session, and closes the one that it names. */
const FINAL_EPOCH = -1
const EPOCH_MAX = 2 ** 31 - 1

const NO_DIVERGING_EPOCH = { epoch: NO_LEADER_EPOCH, endOffset: NO_OFFSET }

const SESSION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
  ErrorCode.INVALID_FETCH_SESSION_EPOCH,
  ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR,
])

export class FetchSession<Owner> {
  #id = NO_SESSION
  /** The epoch of the next request, or of the one in flight. */
  #epoch = INITIAL_EPOCH
  #isInFlight = false
  /** Whether the last request asked for a session, or used one. */
  #wantsSession = false
  /** Whether the session was opened with topic ids. A session can't switch between ids and names. */
  #hasTopicIds = false
  readonly #topics = new Map<string, SessionTopic<Owner>>()
  readonly #topicsById = new Map<Uuid, SessionTopic<Owner>>()
  /** The partitions that were set or removed since the last request. */
  readonly #touched = new Set<SessionPartition<Owner>>()
  #size = 0

  /** Whether the broker is believed to have the session, so that the next request can be incremental. */
  get isOpen(): boolean {
    return this.#epoch !== INITIAL_EPOCH
  }

  /** The number of partitions, including the removed ones that the broker still has. */
  get size(): number {
    return this.#size
  }

  /** Adds a partition, or updates it. @param topicId zero if the cluster has no topic ids */
  set(name: string, topicId: Uuid, fetch: PartitionFetch, owner: Owner): void {
    assert(!this.#isInFlight, 'a fetch session changes only between requests')
    const topic = this.#getOrCreateTopic(name, topicId)
    let partition = topic.partitions.get(fetch.partition)
    if (partition === undefined) {
      topic.partitions.set(
        fetch.partition,
        (partition = { topic, fetch, owner, sent: null, unchanged: null }),
      )
      this.#size++
    }
    partition.fetch = fetch
    partition.owner = owner
    if (this.isOpen) this.#touched.add(partition)
  }

  /** Removes a partition. If it is set again before the next request, the broker never learns of the removal. */
  remove(name: string, index: number): void {
    assert(!this.#isInFlight, 'a fetch session changes only between requests')
    const partition = this.#topics.get(name)?.partitions.get(index)
    if (partition === undefined) return
    partition.owner = null
    if (this.isOpen) this.#touched.add(partition)
    else this.#delete(partition)
  }

  /** @param versionMax the broker's highest Fetch version @param mayOpen whether to ask for a session if none is open */
  nextRequest(versionMax: number, mayOpen: boolean): SessionRequest {
    assert(!this.#isInFlight, 'a fetch session has one request in flight')
    // Kafka 3.1 to 3.9 accept Fetch versions with topic ids. But their topics have no ids while
    // inter.broker.protocol.version is old.
    const hasTopicIds = versionMax > TOPIC_NAME_VERSION_MAX && this.#topicsById.size === this.#topics.size
    if (hasTopicIds !== this.#hasTopicIds) this.restart()
    this.#hasTopicIds = hasTopicIds
    this.#isInFlight = true
    const { changed, forgotten } = this.isOpen ? this.#takeChanges() : this.#listAll()
    for (const partition of changed) partition.sent = partition.fetch
    this.#wantsSession = this.isOpen || (mayOpen && versionMax >= SESSION_VERSION)
    const toWire = versionMax >= DIVERGING_EPOCH_VERSION ? withLastFetchedEpoch : withoutLastFetchedEpoch
    return {
      version: hasTopicIds ? undefined : Math.min(versionMax, TOPIC_NAME_VERSION_MAX),
      fields: {
        sessionId: this.#id,
        sessionEpoch: this.#wantsSession ? this.#epoch : FINAL_EPOCH,
        topics: groupByTopic(changed, toWire),
        forgottenTopicsData: groupByTopic(forgotten, ({ partition }) => partition),
      },
    }
  }

  onResponse(response: ResponseOf<'Fetch'>): SessionResponse<Owner> {
    assert(this.#isInFlight, 'a response follows a request')
    this.#isInFlight = false
    const { errorCode, sessionId, responses, throttleTimeMs } = response
    const wasIncremental = this.isOpen
    if (errorCode !== ErrorCode.NONE) {
      if (errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND) this.#id = NO_SESSION
      this.restart()
      return wasIncremental && SESSION_ERRORS.has(errorCode)
        ? { kind: 'void' }
        : { kind: 'full', listed: new Map() }
    }
    if (!wasIncremental) {
      // A slot that is used for one fetch only would keep its cursors forever in a session that a broker opened unasked.
      this.#id = this.#wantsSession ? sessionId : NO_SESSION
      if (this.#id !== NO_SESSION) this.#epoch = 1
      return { kind: 'full', listed: this.#match(responses).listed }
    }
    this.#epoch = this.#epoch === EPOCH_MAX ? 1 : this.#epoch + 1
    const { listed, hasUnknown } = this.#match(responses)
    if (sessionId !== this.#id || hasUnknown) {
      this.restart()
      return { kind: 'void' }
    }
    // A client over its quota gets a response without partitions, whatever has changed (KIP-219).
    return responses.length === 0 && throttleTimeMs > 0 ? { kind: 'void' } : { kind: 'incremental', listed }
  }

  /** The response that a partition would have had, if the last response had not omitted it; null if that is unknown. */
  unchangedResponse(name: string, index: number): FetchedPartition | null {
    return this.#topics.get(name)?.partitions.get(index)?.unchanged ?? null
  }

  /** Makes the next request a full one, which replaces the broker's session. Call it if a request gets no response. */
  restart(): void {
    this.#isInFlight = false
    this.#epoch = INITIAL_EPOCH
    for (const partition of this.#touched) if (partition.owner === null) this.#delete(partition)
    this.#touched.clear()
  }

  /** Restarts without naming the old session, which has ended with its connection. */
  discard(): void {
    this.#id = NO_SESSION
    this.restart()
  }

  /** The fields of a request that frees the session at the broker; null if none is open. It may overtake a request in flight. */
  closingRequest(): SessionRequest['fields'] | null {
    return this.isOpen ? { sessionId: this.#id, sessionEpoch: FINAL_EPOCH, topics: [] } : null
  }

  #getOrCreateTopic(name: string, topicId: Uuid): SessionTopic<Owner> {
    // The topic was recreated, or the cluster has begun to use topic ids.
    if ((this.#topics.get(name)?.topicId ?? topicId) !== topicId) this.restart()
    let topic = this.#topics.get(name)
    if (topic?.topicId === topicId) return topic
    if (topic === undefined) this.#topics.set(name, (topic = { topic: name, topicId, partitions: new Map() }))
    else this.#topicsById.delete(topic.topicId)
    topic.topicId = topicId
    if (topicId !== ZERO_UUID) this.#topicsById.set(topicId, topic)
    return topic
  }

  #delete({ topic, fetch }: SessionPartition<Owner>): void {
    topic.partitions.delete(fetch.partition)
    this.#size--
    if (topic.partitions.size > 0) return
    this.#topics.delete(topic.topic)
    this.#topicsById.delete(topic.topicId)
  }

  #listAll(): Changes<Owner> {
    const changed = []
    for (const { partitions } of this.#topics.values()) {
      for (const partition of partitions.values()) {
        partition.unchanged = null
        changed.push(partition)
      }
    }
    return { changed, forgotten: [] }
  }

  #takeChanges(): Changes<Owner> {
    const changed = []
    const forgotten = []
    for (const partition of this.#touched) {
      if (partition.owner === null) {
        this.#delete(partition)
        if (partition.sent !== null) forgotten.push(partition)
      } else if (!isSameFetch(partition.fetch, partition.sent)) changed.push(partition)
    }
    this.#touched.clear()
    return { changed, forgotten }
  }

  /** Finds the owners of a response's partitions, in the response's order. */
  #match(responses: ResponseOf<'Fetch'>['responses']) {
    const listed = new Map<Owner, FetchedPartition>()
    let hasUnknown = false
    for (const { topic: name, topicId, partitions } of responses) {
      const topic = this.#hasTopicIds ? this.#topicsById.get(topicId) : this.#topics.get(name)
      for (const partitionData of partitions) {
        const partition = topic?.partitions.get(partitionData.partitionIndex)
        hasUnknown ||= partition === undefined
        if (partition === undefined) continue
        listed.set(partition.owner!, partitionData)
        if (this.isOpen) partition.unchanged = offsetsOnly(partitionData)
      }
    }
    return { listed, hasUnknown }
  }
}

interface Changes<Owner> {
  readonly changed: readonly SessionPartition<Owner>[]
  readonly forgotten: readonly SessionPartition<Owner>[]
}

function groupByTopic<Owner, Item>(
  partitions: readonly SessionPartition<Owner>[],
  toItem: (fetch: PartitionFetch) => Item,
): { topic: string; topicId: Uuid; partitions: Item[] }[] {
  if (partitions.length === 0) return []
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(([{ topic, topicId }, ofTopic]) => ({
    topic,
    topicId,
    partitions: ofTopic.map(({ fetch }) => toItem(fetch)),
  }))
}

function withLastFetchedEpoch(fetch: PartitionFetch): PartitionFetch {
  return fetch
}

function withoutLastFetchedEpoch(fetch: PartitionFetch): PartitionFetch {
  return { ...fetch, lastFetchedEpoch: NO_LEADER_EPOCH }
}

function isSameFetch(one: PartitionFetch, other: PartitionFetch | null): boolean {
  return (
    one.fetchOffset === other?.fetchOffset &&
    one.currentLeaderEpoch === other.currentLeaderEpoch &&
    one.lastFetchedEpoch === other.lastFetchedEpoch &&
    one.partitionMaxBytes === other.partitionMaxBytes
  )
}

/** Strips everything that makes a broker list a partition even though its offsets are unchanged. */
function offsetsOnly(partitionData: FetchedPartition): FetchedPartition | null {
  if (partitionData.errorCode !== ErrorCode.NONE) return null
  return {
    ...partitionData,
    records: null,
    abortedTransactions: null,
    divergingEpoch: NO_DIVERGING_EPOCH,
    preferredReadReplica: NO_NODE,
    shardPort: 0,
  }
}
