/**
 * The partitions that a consumer fetches, with the last result for each. Only the stale ones are read again: those whose
 * position or state has changed. A client without KIP-227 gets a session too, which is compared with each of its requests.
 *
 * Owns: the cached partitions, and their places in the shard's `PartitionWatches`. Must not know: logs, time, connections.
 * Invariant: a partition that is not stale is being read, or has a response that a new read would repeat.
 */
import { getOrInsert, NO_NODE, NO_OFFSET, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch, Offset, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type {
  FetchedTopic,
  FetchPosition,
  FetchRequest,
  FetchResponse,
  PartitionRequest,
  PartitionResponse,
} from './fetch-source.ts'
import type { PartitionWatches, WatchSet } from './partition-watches.ts'

type TopicResponse = FetchResponse['responses'][number]

export class CachedPartition implements FetchPosition {
  readonly session: FetchSession
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
  currentLeaderEpoch!: LeaderEpoch
  fetchOffset!: Offset
  lastFetchedEpoch!: LeaderEpoch
  partitionMaxBytes!: number
  /** The result of the last read. Null before the first read, and after its records were released. */
  response: PartitionResponse | null = null
  /** The last response that the client got, if it need not be repeated. */
  reported: ReportedOffsets | null = null
  watch: WatchSet | null = null
  /** The number of the last full request that listed this partition. */
  listedIn = 0
  /** Partitions are read in the order of their turns. */
  turn = 0
  /** See `PlannedPartition`. */
  expectedBytes = 0

  constructor(session: FetchSession, { topic, topicId }: FetchedTopic, request: PartitionRequest) {
    this.session = session
    this.topic = topic
    this.topicId = topicId
    this.partition = request.partition
    this.moveTo(request)
  }

  onChange(bytes: number): void {
    this.session.onChange(this, bytes)
  }

  /** @returns whether the position has changed */
  moveTo(request: PartitionRequest): boolean {
    const isSame =
      this.fetchOffset === request.fetchOffset &&
      this.currentLeaderEpoch === request.currentLeaderEpoch &&
      this.lastFetchedEpoch === request.lastFetchedEpoch
    this.currentLeaderEpoch = request.currentLeaderEpoch
    this.fetchOffset = request.fetchOffset
    this.lastFetchedEpoch = request.lastFetchedEpoch
    this.partitionMaxBytes = request.partitionMaxBytes
    return !isSame
  }
}

type ReportedOffsets = Pick<
  PartitionResponse,
  'highWatermark' | 'lastStableOffset' | 'logStartOffset' | 'shardPort'
>

/** The partitions of a full request, in its order. */
export type ListedPartitions = readonly (readonly CachedPartition[])[]

export class FetchSession {
  /** The shards that have had a partition of this session since all were last read. */
  readonly shards = new Set<number>()
  /** Whether the session's reads stop at the last stable offset. */
  isCommittedOnly = false
  /** Gets the newly readable bytes while a fetch of this session is in progress. */
  onReadable: ((bytes: number) => void) | null = null
  readonly #watches: PartitionWatches
  /** By topic id, or by name if the client uses names. */
  readonly #topics = new Map<string, Map<number, CachedPartition>>()
  /** The extra entries of a request that lists a partition more than once. */
  #repeated: CachedPartition[] = []
  #stale = new Set<CachedPartition>()
  #size = 0
  #fullRequests = 0
  #turns = 0

  constructor(watches: PartitionWatches) {
    this.#watches = watches
  }

  get size(): number {
    return this.#size + this.#repeated.length
  }

  /** Makes the session's partitions those of a full request. */
  replaceAll(topics: FetchRequest['topics']): ListedPartitions {
    const number = ++this.#fullRequests
    this.#dropRepeated()
    let distinct = 0
    const listed = topics.map((topic) =>
      topic.partitions.map((request) => {
        const known = this.#topics.get(keyOf(topic))?.get(request.partition)
        if (known?.listedIn === number) return this.#addRepeated(topic, request)
        const cached = this.#put(topic, request, known)
        cached.listedIn = number
        this.moveToEnd(cached)
        distinct++
        return cached
      }),
    )
    if (distinct < this.#size)
      for (const cached of this.#partitions()) if (cached.listedIn !== number) this.#remove(cached)
    return listed
  }

  /** Applies an incremental request. */
  update({ topics, forgottenTopicsData }: Pick<FetchRequest, 'topics' | 'forgottenTopicsData'>): void {
    this.#dropRepeated()
    for (const topic of topics) {
      for (const request of topic.partitions)
        this.#put(topic, request, this.#topics.get(keyOf(topic))?.get(request.partition))
    }
    for (const topic of forgottenTopicsData) {
      for (const index of topic.partitions) {
        const cached = this.#topics.get(keyOf(topic))?.get(index)
        if (cached !== undefined) this.#remove(cached)
      }
    }
  }

  /** @param bytes as in `FetchWatcher.onChange` */
  onChange(cached: CachedPartition, bytes: number): void {
    this.#stale.add(cached)
    if (bytes > 0) this.onReadable?.(bytes)
  }

  invalidateAll(): void {
    this.shards.clear()
    for (const cached of this.#partitions()) this.#stale.add(cached)
    for (const cached of this.#repeated) this.#stale.add(cached)
  }

  get stale(): ReadonlySet<CachedPartition> {
    return this.#stale
  }

  /** Lets all other partitions be read before this one. As in Kafka, that happens when it has returned records (KIP-227). */
  moveToEnd(cached: CachedPartition): void {
    cached.turn = this.#turns++
  }

  /** Returns the partitions to read, in their order. A change from now on makes them stale again, even if it overtakes their result. */
  takeStale(): CachedPartition[] {
    if (this.#stale.size === 0) return []
    const stale = [...this.#stale].sort((a, b) => a.turn - b.turn)
    this.#stale = new Set()
    return stale
  }

  onRead(cached: CachedPartition, response: PartitionResponse, isCacheable: boolean): void {
    cached.response = response
    // A partition is not watched if it was unknown when its read began.
    if (!isCacheable || cached.watch === null) this.#stale.add(cached)
  }

  close(): void {
    this.#dropRepeated()
    for (const cached of this.#partitions()) this.#remove(cached)
  }

  *#partitions(): Generator<CachedPartition> {
    for (const partitions of this.#topics.values()) yield* partitions.values()
  }

  #put(topic: FetchedTopic, request: PartitionRequest, known: CachedPartition | undefined): CachedPartition {
    if (known !== undefined) {
      if (known.moveTo(request)) this.#stale.add(known)
      return known
    }
    const cached = new CachedPartition(this, topic, request)
    getOrInsert(this.#topics, keyOf(topic), () => new Map()).set(request.partition, cached)
    this.#stale.add(cached)
    this.moveToEnd(cached)
    this.#size++
    return cached
  }

  #remove(cached: CachedPartition): void {
    const partitions = this.#topics.get(keyOf(cached))!
    partitions.delete(cached.partition)
    if (partitions.size === 0) this.#topics.delete(keyOf(cached))
    this.#size--
    this.#forget(cached)
  }

  #addRepeated(topic: FetchedTopic, request: PartitionRequest): CachedPartition {
    const cached = new CachedPartition(this, topic, request)
    this.#repeated.push(cached)
    this.moveToEnd(cached)
    this.#stale.add(cached)
    return cached
  }

  #dropRepeated(): void {
    if (this.#repeated.length === 0) return
    for (const cached of this.#repeated) this.#forget(cached)
    this.#repeated = []
  }

  #forget(cached: CachedPartition): void {
    this.#stale.delete(cached)
    this.#watches.remove(cached)
  }
}

function keyOf({ topic, topicId }: FetchedTopic): string {
  return topicId === ZERO_UUID ? topic : topicId
}

/** The topics of the response to a full request. */
export function fullResponses(topics: FetchRequest['topics'], listed: ListedPartitions): TopicResponse[] {
  return topics.map(({ topic, topicId }, at) => ({
    topic,
    topicId,
    partitions: listed[at]!.map(({ response }) => response!),
  }))
}

/** The topics of an incremental response. @param changed the partitions that `recordReport` has selected */
export function incrementalResponses(changed: readonly CachedPartition[]): TopicResponse[] {
  return [...Map.groupBy(changed, keyOf).values()].map((partitions) => ({
    topic: partitions[0]!.topic,
    topicId: partitions[0]!.topicId,
    partitions: partitions.map(({ response }) => response!),
  }))
}

/** Records that the client gets the partition's response. @returns whether that response tells it anything new */
export function recordReport(cached: CachedPartition): boolean {
  const { reported } = cached
  const { errorCode, highWatermark, lastStableOffset, logStartOffset, shardPort, ...rest } = cached.response!
  const isPlain =
    errorCode === ErrorCode.NONE &&
    highWatermark !== NO_OFFSET &&
    rest.divergingEpoch === undefined &&
    (rest.preferredReadReplica ?? NO_NODE) === NO_NODE
  const isSame =
    isPlain &&
    reported?.highWatermark === highWatermark &&
    reported.lastStableOffset === lastStableOffset &&
    reported.logStartOffset === logStartOffset &&
    reported.shardPort === shardPort
  if (!isSame)
    cached.reported = isPlain ? { highWatermark, lastStableOffset, logStartOffset, shardPort } : null
  return !isSame || (rest.records?.length ?? 0) > 0
}
