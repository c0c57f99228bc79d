/**
 * One pass over this shard's partitions of a fetch: what can be read now, within the request's limits.
 *
 * Owns: the pooled memory and the file ranges of the records read, until `release`. Must not know: waiting, connections.
 * Invariant: a partition without enough records is watched from the moment of its read.
 */
import { FileRange, NO_NODE, NO_OFFSET, ZERO_UUID } from '@millrace/base'
import type { BufferPool, Offset } from '@millrace/base'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import type { Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import { Partition } from '@millrace/partition'
import type { FetchWatcher, PartitionRead } from '@millrace/partition'
import type { AbortedTransaction as IndexedAbort, RangeReadOptions, RangeRead } from '@millrace/storage'
import { clientWorkarounds } from '../client-workarounds.ts'
import { leaderPartitionOrError } from '../view/topic-table.ts'
import type { BrokerAddress } from '../view/cluster-view.ts'
import type { TopicEntry, TopicTable } from '../view/topic-table.ts'
import { withoutAbortedBatches } from './aborted-batches.ts'
import { extendLastBatchToEnd, mustHideEmptyBatch } from './empty-tail.ts'
import { LeaderHints } from './leader-hints.ts'
import { ReplicaSelector, type ReplicaSelectorDependencies } from './replica-selector.ts'
import type { UnsentRecords } from '../unsent-records.ts'
import { partitionError } from './failed-read.ts'
import { chargedBytes, NO_RECORDS } from './fetch-source.ts'
import type { FetchPosition, FetchSlice, PartitionResponse, ReadExtent, SliceRead } from './fetch-source.ts'

type AbortedTransaction = Pick<IndexedAbort, 'producerId' | 'firstOffset'>

export interface FetchReadDependencies extends ReplicaSelectorDependencies {
  readonly topics: TopicTable
  readonly pool: BufferPool
  /** Limits the record bytes of one response, whatever the client asks for. */
  readonly unsentRecords: UnsentRecords
  readonly config: ReplicaSelectorDependencies['config'] & {
    readonly rangeBytesMin: number
    readonly verifiesRanges: boolean
  }
}

export type PartitionFilter = Pick<ReadonlySet<Partition>, 'has'>

interface FetchReadOptions {
  /** The partitions that are read even if their records are not in the page cache, so that the read blocks on the disk. */
  readonly mayBlock: PartitionFilter
  readonly watcher: FetchWatcher
}

const NONE_ABORTED: readonly AbortedTransaction[] = []
const NOT_READ = partitionError(-1, ErrorCode.UNKNOWN_SERVER_ERROR)
/** The replica id of tools such as `kafka-replica-verification`. They read this replica even if it is not the leader. */
const DEBUGGING_CONSUMER = -2
/** Before this version, Kafka's followers serve no consumers (KIP-392). */
const FOLLOWER_FETCH_MIN_VERSION = 11
/**
 * The first Fetch version that gets leader hints (KIP-951). Earlier versions have no field for the leader's address,
 * and the leader's id alone is useless to a client.
 */
const LEADER_HINT_MIN_VERSION = 16

export class FetchRead implements SliceRead {
  readonly responses: PartitionResponse[]
  readonly isCacheable: boolean[]
  readonly extents: (ReadExtent | null)[]
  /** The partitions read so far. A repeated partition is read only once. */
  readonly partitions = new Set<Partition>()
  /** The reads that were left out, because their bytes are not in the page cache. */
  readonly cold = new Map<Partition, RangeReadOptions>()
  bytes = 0
  mustAnswer = false
  /** A limit or the end of a segment stopped a read before the partition's end. */
  hasMoreRecords = false

  readonly #slice: FetchSlice
  readonly #isCommittedOnly: boolean
  readonly #dependencies: FetchReadDependencies
  readonly #requester: Requester
  readonly #apiVersion: number
  readonly #mayBlock: PartitionFilter
  /** The minimum size of a read that is sent directly from its file. Null if the connection can't send files. */
  readonly #rangeBytesMin: number | null
  readonly #isReplica: boolean
  readonly #isDebuggingConsumer: boolean
  /** The client wants a response even without records, to learn the end offset. The schema registry does this. */
  readonly #wantsEndOffset: boolean
  readonly #sendsLeaderHints: boolean
  readonly #replicaSelector: ReplicaSelector | null
  /** By the index of the position. */
  readonly #reads = new Map<number, SuccessfulRead>()
  #hints: LeaderHints | null = null
  /** The index of the position that is being read. */
  #at = 0
  /** The part of the response's limit that the positions before it have used up. */
  #chargedBytes = 0
  #memoryBytesLeft: number
  /** A partition's first batch does not fit into the memory that is free now. */
  #lacksMemory = false
  /** The last response that `#endOfLogResponse` found to be cacheable. */
  #cacheable: PartitionResponse | null = null

  constructor(
    slice: FetchSlice,
    { mayBlock, watcher }: FetchReadOptions,
    dependencies: FetchReadDependencies,
  ) {
    const { requester, replicaId, positions } = slice
    const { apiVersion } = requester
    this.#dependencies = dependencies
    this.#requester = requester
    this.#apiVersion = apiVersion
    this.#mayBlock = mayBlock
    this.#rangeBytesMin = slice.sendsFiles ? dependencies.config.rangeBytesMin : null
    this.#isCommittedOnly = slice.isCommittedOnly
    this.#isReplica = replicaId >= 0
    this.#wantsEndOffset = slice.minBytes === 0
    this.#isDebuggingConsumer = replicaId === DEBUGGING_CONSUMER && apiVersion >= FOLLOWER_FETCH_MIN_VERSION
    this.#sendsLeaderHints = apiVersion >= LEADER_HINT_MIN_VERSION
    const isConsumer = !this.#isReplica && !this.#isDebuggingConsumer
    this.#replicaSelector = isConsumer
      ? ReplicaSelector.forConsumer(slice.rackId, requester, dependencies)
      : null
    this.#slice = slice
    this.#memoryBytesLeft = dependencies.unsentRecords.responseBytesMax(requester.principal)
    this.extents = positions.map(() => null)
    this.responses = positions.map(() => NOT_READ)
    this.isCacheable = positions.map(() => false)
    this.#readPositions(slice, watcher)
    dependencies.unsentRecords.add(requester.principal, this.bytes)
  }

  get isBlockedOnMemory(): boolean {
    return this.#lacksMemory && this.bytes === 0 && !this.mustAnswer
  }

  get nodeEndpoints(): BrokerAddress[] {
    return this.#hints?.endpoints ?? []
  }

  onSent(indexes: readonly number[]): void {
    for (const at of indexes) {
      const { partition, bytes } = this.#reads.get(at)!
      partition.traffic.bytesOut += bytes
      if (this.#isFollowerRead(partition)) partition.traffic.followerBytesOut += bytes
    }
  }

  release(isMemoryTransferred = false): void {
    if (this.#reads.size === 0) return
    for (const { read } of this.#reads.values())
      if (!isMemoryTransferred || read.records instanceof FileRange) read.release()
    this.#reads.clear()
    this.#dependencies.unsentRecords.remove(this.#requester.principal, this.bytes)
  }

  #readPositions({ positions, minBytes }: FetchSlice, watcher: FetchWatcher): void {
    for (const [at, request] of positions.entries()) {
      this.#at = at
      const topic = this.#dependencies.topics.find(request.topic, request.topicId)
      if (topic === undefined) {
        const isNamed = request.topicId === ZERO_UUID
        const errorCode = isNamed ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.UNKNOWN_TOPIC_ID
        this.responses[at] = this.#errorResponse(request, errorCode)
        continue
      }
      const partition = this.#readablePartitionOrError(topic, request)
      const isReadable = typeof partition !== 'number'
      const response = isReadable
        ? this.#readPartition(partition, request)
        : this.#errorResponse(request, partition)
      const isError = response.errorCode !== ErrorCode.NONE
      if (isReadable && !isError && response.records!.length < Math.max(1, minBytes))
        partition.watch(watcher, minBytes)
      this.responses[at] = isError ? this.#withLeaderHint(topic, request, response) : response
      this.isCacheable[at] = response === this.#cacheable
    }
  }

  #withLeaderHint(topic: TopicEntry, request: FetchPosition, response: PartitionResponse): PartitionResponse {
    if (this.#replicaSelector !== null && response.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) {
      const leader = this.#replicaSelector.leaderToRedirectTo(
        topic,
        request.partition,
        request.currentLeaderEpoch,
        this.#slice.chance,
      )
      if (leader !== NO_NODE) return { ...response, errorCode: ErrorCode.NONE, preferredReadReplica: leader }
    }
    if (!this.#sendsLeaderHints) return response
    const { name, id } = topic
    this.#hints ??= new LeaderHints(this.#dependencies.cluster, this.#requester.listener)
    return { ...response, ...this.#hints.hintFor(response.errorCode, name, id, response.partitionIndex) }
  }

  #readablePartitionOrError(
    topic: TopicEntry,
    { partition, currentLeaderEpoch }: FetchPosition,
  ): Partition | number {
    // Reject a request that claims to come from a replica. Millrace's own followers use the native protocol and never get
    // here.
    if (this.#isReplica) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const slot = topic.slots[partition]
    if (this.#isDebuggingConsumer && slot instanceof Partition) return slot
    const led = leaderPartitionOrError(topic, partition, currentLeaderEpoch)
    const isFollower = led === ErrorCode.NOT_LEADER_OR_FOLLOWER && slot instanceof Partition
    return isFollower && this.#replicaSelector?.canFollowerServe(slot) === true ? slot : led
  }

  #isFollowerRead(partition: Partition): boolean {
    return this.#replicaSelector !== null && !partition.isLed
  }

  #readPartition(partition: Partition, request: FetchPosition): PartitionResponse {
    const positionError = this.#checkPosition(partition, request)
    if (this.#isFollowerRead(partition)) {
      // Only the leader may make a consumer reset its offset.
      if (positionError !== null || request.fetchOffset < partition.log.logStartOffset)
        return this.#errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
      partition.replica.onFollowerRead()
      return this.#readLog(partition, request)
    }
    if (positionError !== null) return positionError
    if (this.#replicaSelector === null) return this.#readLog(partition, request)
    const { fetchOffset, currentLeaderEpoch } = request
    const position = { fetchOffset, hasRecords: fetchOffset < this.#readableEndOffset(partition) }
    const follower = this.#replicaSelector.preferredFollower(partition, position, currentLeaderEpoch)
    if (follower === 'stale-metadata') return this.#errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    if (follower === NO_NODE) return this.#readLog(partition, request)
    this.mustAnswer = true
    return { ...this.#successResponse(partition, request, NO_RECORDS), preferredReadReplica: follower }
  }

  /** Validates the fetch offset and last fetched epoch. @returns null if the read may proceed, or else the response to send */
  #checkPosition(partition: Partition, request: FetchPosition): PartitionResponse | null {
    const { fetchOffset, lastFetchedEpoch } = request
    const { log, logStartOffset } = partition
    // Unlike Kafka, include the log start offset in the error response. Otherwise the client has to ask for that offset
    // separately, and might then reach a new leader whose log starts earlier.
    if (fetchOffset < logStartOffset) {
      const response = { ...this.#errorResponse(request, ErrorCode.OFFSET_OUT_OF_RANGE), logStartOffset }
      const isHarmless = log.compaction.hasDeletedNoMessages(
        fetchOffset,
        logStartOffset,
        this.#isCommittedOnly,
      )
      return isHarmless ? { ...response, hasMissedNothing: true } : response
    }
    if (lastFetchedEpoch >= 0) {
      const end =
        partition.remote?.epochs?.endOffsetFor(lastFetchedEpoch) ?? log.endOffsetForEpoch(lastFetchedEpoch)
      if (end === 'failed') return this.#errorResponse(request, ErrorCode.KAFKA_STORAGE_ERROR)
      if (end === 'pending') {
        this.partitions.add(partition)
        // The lookup of the epoch's end offset is still running, and its result may make the consumer rewind. Until then, omit
        // the high watermark, so that the consumer does not conclude that it has reached the end of the log.
        return {
          ...this.#successResponse(partition, request, NO_RECORDS),
          highWatermark: NO_OFFSET,
          lastStableOffset: NO_OFFSET,
        }
      }
      const { leaderEpoch: epoch, endOffset } = end
      // The reader's epoch is newer than any that this leader knows.
      if (endOffset === NO_OFFSET) return this.#beyondLogEndResponse(request)
      if (epoch !== lastFetchedEpoch || endOffset < fetchOffset) {
        if (this.#mayBeStaleLeader(partition))
          return this.#errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
        this.mustAnswer = true
        // Tell the reader where its log diverges from this one (KIP-595).
        return {
          ...this.#successResponse(partition, request, NO_RECORDS),
          divergingEpoch: { epoch, endOffset },
        }
      }
    }
    // This check comes after the epoch check. A reader that is ahead of a truncated log then gets the diverging epoch,
    // which tells it where to continue.
    if (fetchOffset > log.logEndOffset) return this.#beyondLogEndResponse(request)
    return null
  }

  /**
   * Returns OFFSET_OUT_OF_RANGE, unless this broker may be fenced. In that case the fetch offset may be valid on a new leader,
   * and the consumer must not reset it.
   */
  #beyondLogEndResponse(request: FetchPosition): PartitionResponse {
    const isUnfenced = !this.#dependencies.cluster.mayBeFenced
    return this.#errorResponse(
      request,
      isUnfenced ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NOT_LEADER_OR_FOLLOWER,
    )
  }

  #readableEndOffset(partition: Partition): Offset {
    return this.#isCommittedOnly ? partition.lastStableOffset : partition.highWatermark
  }

  #readLog(partition: Partition, request: FetchPosition): PartitionResponse {
    const endOffset = this.#readableEndOffset(partition)
    if (this.partitions.has(partition)) return this.#successResponse(partition, request, NO_RECORDS)
    this.partitions.add(partition)
    if (request.fetchOffset >= endOffset) return this.#endOfLogResponse(partition, request)
    const limitBytes = this.#limitBytes(request)
    const maxBytes = Math.min(limitBytes, this.#memoryBytesLeft)
    // Every later partition tries what is left of a nearly full response, and reading that much from each would cost many responses.
    const isNearlyFull = maxBytes < request.partitionMaxBytes && !this.#mayExceed
    const hasNoRoom =
      maxBytes === 0 || (isNearlyFull && partition.log.ranges.isBatchLarger(request.fetchOffset, maxBytes))
    if (hasNoRoom && !this.#mayExceed) {
      this.#onRead(partition, request, 0, request.fetchOffset)
      return this.#successResponse(partition, request, NO_RECORDS)
    }
    const spareBytes = this.#slice.shareBytes - this.#chargedBytes
    if (limitBytes > spareBytes && estimateBytes(partition, request.fetchOffset, endOffset) > spareBytes)
      return this.#postpone(partition, request)
    if (request.fetchOffset < partition.log.logStartOffset)
      return this.#readRemote(partition, request, maxBytes, endOffset)
    const minBytes = this.#rangeBytesMin
    const inFile =
      minBytes === null
        ? null
        : this.#readFileRange(partition, request, {
            offset: request.fetchOffset,
            endOffset,
            maxBytes,
            minBytes,
          })
    return inFile ?? this.#readIntoMemory(partition, request, maxBytes, endOffset)
  }

  #limitBytes({ partitionMaxBytes }: FetchPosition): number {
    const { maxBytes, reservedBytes } = this.#slice
    return Math.max(0, Math.min(partitionMaxBytes, maxBytes - reservedBytes[this.#at]! - this.#chargedBytes))
  }

  /** Whether the next batch is probably the response's first, which may exceed the limits. */
  get #mayExceed(): boolean {
    return this.#slice.mayExceed && this.bytes === 0 && this.#slice.reservedBytes[this.#at] === 0
  }

  /** Leaves the partition's records to a later read, and keeps room for them. */
  #postpone(partition: Partition, request: FetchPosition): PartitionResponse {
    const unreadBytes = estimateBytes(partition, request.fetchOffset, this.#readableEndOffset(partition))
    this.#chargedBytes += Math.min(this.#limitBytes(request), unreadBytes)
    this.hasMoreRecords = true
    this.extents[this.#at] = { limitBytes: 0, mayExceed: false, bytes: 0, unreadBytes }
    return this.#successResponse(partition, request, NO_RECORDS)
  }

  /** Counts a read against the limits. Call it before its records are added to `bytes`. */
  #onRead(partition: Partition, request: FetchPosition, bytes: number, nextOffset: Offset): void {
    const unreadOffset = bytes === 0 ? request.fetchOffset : nextOffset
    const unreadBytes = estimateBytes(partition, unreadOffset, this.#readableEndOffset(partition))
    const extent = { limitBytes: this.#limitBytes(request), mayExceed: this.#mayExceed, bytes, unreadBytes }
    this.extents[this.#at] = extent
    this.hasMoreRecords ||= unreadBytes > 0
    this.#chargedBytes += chargedBytes(extent, extent.limitBytes)
    this.#memoryBytesLeft = Math.max(0, this.#memoryBytesLeft - bytes)
  }

  /** While remote records are being downloaded, the partition's response is empty and has no error. */
  #readRemote(
    partition: Partition,
    request: FetchPosition,
    maxBytes: number,
    endOffset: Offset,
  ): PartitionResponse {
    const { pool } = this.#dependencies
    const { principal } = this.#requester
    const offset = request.fetchOffset
    const firstBatchBytesMax = this.#firstBatchBytesMax()
    if (partition.remote === null || !partition.isLed)
      return this.#errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const read = partition.remote.read({ offset, endOffset, maxBytes, firstBatchBytesMax, pool, principal })
    switch (read.kind) {
      case 'pending':
        return this.#successResponse(partition, request, NO_RECORDS)
      case 'failed':
        return this.#errorResponse(request, ErrorCode.KAFKA_STORAGE_ERROR)
      case 'gap':
        this.partitions.delete(partition)
        return this.#readLog(partition, { ...request, fetchOffset: read.nextOffset })
      case 'ok': {
        const aborted = this.#isCommittedOnly && read.records.length > 0 ? read.aborted : NONE_ABORTED
        return this.#buildRecordsResponse(
          partition,
          request,
          { read, records: read.records, aborted },
          read.nextOffset,
        )
      }
    }
  }

  /** @returns null if the records have to be read into memory */
  #readFileRange(
    partition: Partition,
    request: FetchPosition,
    options: RangeReadOptions,
  ): PartitionResponse | null {
    const { ranges } = partition.log
    if (!this.#mayBlock.has(partition) && ranges.needsPrefetch(options)) {
      this.cold.set(partition, options)
      return this.#postpone(partition, request)
    }
    const mayExceed = this.#firstBatchBytesMax() === Infinity
    const read = ranges.read(options, mayExceed, this.#dependencies.config.verifiesRanges)
    if (read === null) return null
    const { records, nextOffset } = read
    const aborted = this.#isCommittedOnly
      ? partition.abortedTransactions(options.offset, nextOffset)
      : NONE_ABORTED
    if (
      aborted === null ||
      (aborted.length > 0 && clientWorkarounds.removeAbortedBatches.appliesTo(this.#requester))
    ) {
      read.release()
      return aborted === null ? this.#errorResponse(request, ErrorCode.KAFKA_STORAGE_ERROR) : null
    }
    this.#onRead(partition, request, records.length, nextOffset)
    this.#reads.set(this.#at, { read, partition, bytes: records.length })
    this.bytes += records.length
    return this.#successResponse(partition, request, records, aborted)
  }

  #readIntoMemory(
    partition: Partition,
    request: FetchPosition,
    maxBytes: number,
    endOffset: Offset,
  ): PartitionResponse {
    const stored = this.#readBatches(partition, request.fetchOffset, maxBytes, endOffset)
    if (stored.kind === 'failed')
      return {
        ...this.#errorResponse(request, stored.errorCode),
        corruptEndOffset: stored.corruptEndOffset ?? NO_OFFSET,
      }
    let read: PooledRecords = stored
    let { records } = stored
    const { nextOffset } = stored
    if (mustHideEmptyBatch(records, this.#apiVersion)) {
      const { fetchOffset } = request
      const { pool } = this.#dependencies
      const extended = extendLastBatchToEnd({
        partition,
        fetchOffset,
        endOffset,
        apiVersion: this.#apiVersion,
        pool,
      })
      if (extended === null) {
        read.release()
        return this.#endOfLogResponse(partition, request, fetchOffset)
      }
      const fits = this.#mayExceed || extended.length <= maxBytes
      if (fits) read = this.#replaceRecords(read, [extended])
      records = fits ? read.records : NO_RECORDS
    }
    const isListed = this.#isCommittedOnly && records.length > 0
    const aborted = isListed ? partition.abortedTransactions(request.fetchOffset, nextOffset) : NONE_ABORTED
    if (aborted === null) {
      read.release()
      return this.#errorResponse(request, ErrorCode.KAFKA_STORAGE_ERROR)
    }
    return this.#buildRecordsResponse(partition, request, { read, records, aborted }, nextOffset)
  }

  #buildRecordsResponse(
    partition: Partition,
    request: FetchPosition,
    { read, records, aborted }: ReadRecords,
    nextOffset: Offset,
  ): PartitionResponse {
    this.#onRead(partition, request, records.length, nextOffset)
    if (aborted.length > 0 && clientWorkarounds.removeAbortedBatches.appliesTo(this.#requester)) {
      const kept = withoutAbortedBatches(records, aborted)
      if (kept !== null) read = this.#replaceRecords(read, kept)
      records = read.records
      aborted = NONE_ABORTED
    }
    if (this.#mayExceed && records.length === 0) this.#lacksMemory = true
    if (records.length > 0) this.#reads.set(this.#at, { read, partition, bytes: records.length })
    else read.release()
    this.bytes += records.length
    return this.#successResponse(partition, request, records, aborted)
  }

  /** Concatenates `runs` and releases `read`. The result is pooled memory, because it may move to another shard and back. */
  #replaceRecords(read: PooledRecords, runs: readonly Buffer[]): PooledRecords {
    const { pool } = this.#dependencies
    const buffer = pool.take(runs.reduce((bytes, run) => bytes + run.length, 0))
    let end = 0
    for (const run of runs) end += run.copy(buffer, end)
    read.release()
    return { records: buffer.subarray(0, end), release: () => pool.give(buffer) }
  }

  #firstBatchBytesMax(): number {
    return this.#mayExceed
      ? this.#dependencies.unsentRecords.firstBatchBytesMax(this.#requester.principal)
      : 0
  }

  /** The first batch of the response may exceed `maxBytes`, if memory allows. */
  #readBatches(partition: Partition, offset: Offset, maxBytes: number, endOffset: Offset): PartitionRead {
    const { pool } = this.#dependencies
    const isFirst = this.#mayExceed
    const firstBatchBytesMax = this.#firstBatchBytesMax()
    if (isFirst && firstBatchBytesMax < Infinity) {
      const bytesMax = Math.max(maxBytes, firstBatchBytesMax)
      const trial = partition.read(offset, bytesMax, endOffset, false, pool)
      if (trial.kind === 'failed' || trial.records.length === 0) return trial
      trial.release()
    }
    return partition.read(offset, maxBytes, endOffset, isFirst, pool)
  }

  /**
   * Builds the response for a consumer that has caught up. A stale end offset would stop `kcat -e` too early, so:
   * - a new leader reports no end offset until its high watermark is current;
   * - a leader that may have been replaced returns NOT_LEADER_OR_FOLLOWER;
   * - a follower reports no end offset while it has records above its high watermark that may be committed.
   * @param reportedEnd replaces the partition's high watermark and last stable offset
   */
  #endOfLogResponse(partition: Partition, request: FetchPosition, reportedEnd?: Offset): PartitionResponse {
    if (this.#mayBeStaleLeader(partition))
      return this.#errorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const response = this.#successResponse(partition, request, NO_RECORDS)
    const isCurrent = this.#isFollowerRead(partition)
      ? !partition.replica.awaitsHighWatermark
      : partition.isHighWatermarkCurrent
    const end = isCurrent || this.#isDebuggingConsumer ? reportedEnd : NO_OFFSET
    if (end !== undefined) return { ...response, highWatermark: end, lastStableOffset: end }
    // Which replica serves a consumer depends on other brokers and on time, and the partition reports neither.
    const isServedHere = partition.isLed && this.#replicaSelector?.mayRedirect(partition) !== true
    if (isServedHere && !partition.hasUncommittedAcks && !this.#dependencies.cluster.mayBeFenced)
      this.#cacheable = response
    return response
  }

  #mayBeStaleLeader(partition: Partition): boolean {
    // The schema registry's fetches require a leader lease. With a stale end offset, the registry would report a schema as
    // missing, and valid records would be dead-lettered.
    const proof = this.#wantsEndOffset && partition.topic === SCHEMAS_TOPIC ? 'lease' : 'followers'
    return !this.#isDebuggingConsumer && this.#dependencies.cluster.mayHaveNewLeader(partition, proof)
  }

  /** A leader that may have been replaced still serves committed records, but does not report the end offset. */
  #successResponse(
    partition: Partition,
    request: FetchPosition,
    records: Buffer | FileRange,
    aborted = NONE_ABORTED,
  ): PartitionResponse {
    const mayBeStaleLeader = this.#mayBeStaleLeader(partition)
    const { config, compaction } = partition.log
    return {
      partitionIndex: request.partition,
      errorCode: ErrorCode.NONE,
      highWatermark: mayBeStaleLeader ? NO_OFFSET : partition.highWatermark,
      lastStableOffset: mayBeStaleLeader ? NO_OFFSET : partition.lastStableOffset,
      logStartOffset: partition.logStartOffset,
      abortedTransactions: this.#isCommittedOnly
        ? aborted.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))
        : null,
      records,
      tombstonesStartOffset: config.cleanupPolicy.includes('compact') ? compaction.deletedKeysEnd : NO_OFFSET,
    }
  }

  #errorResponse(request: FetchPosition, errorCode: number): PartitionResponse {
    this.mustAnswer = true
    return partitionError(request.partition, errorCode)
  }
}

/** Estimates the size of these offsets from the log's average, without a read. @returns 0 only if there are none */
function estimateBytes({ log }: Partition, offset: Offset, endOffset: Offset): number {
  if (offset >= endOffset) return 0
  if (offset < log.logStartOffset) return Infinity
  return Math.ceil(((endOffset - offset) * log.sizeBytes) / (log.logEndOffset - log.logStartOffset)) || 1
}

interface PooledRecords {
  readonly records: Buffer
  release(): void
}

interface ReadRecords {
  read: PooledRecords
  records: Buffer
  aborted: readonly AbortedTransaction[]
}

interface SuccessfulRead {
  readonly read: PooledRecords | RangeRead
  readonly partition: Partition
  readonly bytes: number
}
