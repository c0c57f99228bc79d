/**
 * ListOffsets v1–11.
 *
 * - A lookup by time returns the exact offset of the first record at or after that time, not the offset of its batch. If
 *   there is none, offset and timestamp are −1, without an error.
 * - Consumers see nothing beyond the high watermark, or with `read_committed` beyond the last stable offset. The
 *   response waits until the high watermark covers all acknowledged records. A leader that may have been replaced
 *   doesn't know the end, and returns an error.
 * - A lookup by time in a tiered partition first searches tiered storage, if a record there is recent enough.
 * - A partition that is named twice gets one error, as in Kafka. Otherwise one request could hold millions of lookups by
 *   time, each of which reads the log.
 */
import { DiskError, getOrInsert } from '@millrace/base'
import type { BufferPool, TimestampMs } from '@millrace/base'
import type { RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { Partition } from '@millrace/partition'
import { READ_COMMITTED } from '../fetch/fetch-source.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import { leaderPartitionOrError } from '../view/topic-table.ts'
import type { TopicTable } from '../view/topic-table.ts'
import {
  findOffset,
  needsRemoteSearch,
  type RemoteSearch,
  searchRemote,
  SpecialTimestamp,
} from './find-offset.ts'
import { SkippedOffsets } from './skipped-offsets.ts'

type Request = RequestOf<'ListOffsets'>
type PartitionRequest = Request['topics'][number]['partitions'][number]
type PartitionResponse = ResponseInputOf<'ListOffsets'>['topics'][number]['partitions'][number]

/** The first ListOffsets version that supports each special timestamp. */
const MIN_VERSION_BY_TIMESTAMP: ReadonlyMap<number, number> = new Map([
  [SpecialTimestamp.latest, 1],
  [SpecialTimestamp.earliest, 1],
  [SpecialTimestamp.maxTimestamp, 7],
  [SpecialTimestamp.earliestLocal, 8],
  [SpecialTimestamp.latestTiered, 9],
  [SpecialTimestamp.earliestPendingUpload, 11],
])

export function listOffsetsHandler({
  topics,
  cluster,
  pool,
}: {
  readonly topics: TopicTable
  readonly cluster: ClusterView
  readonly pool: BufferPool
}): Handler<'ListOffsets', RequestContext> {
  return (request, { requester: { apiVersion } }) => {
    const committedOnly = request.isolationLevel === READ_COMMITTED
    const wanted = distinctPartitions(request)
    const skipped = new SkippedOffsets(pool)
    const searches = new Map<PartitionRequest, RemoteSearch>()
    const buildResponse = (): ResponseInputOf<'ListOffsets'> => ({
      topics: [...wanted].map(([name, partitions]) => ({
        name,
        partitions: [...partitions].map(([partitionIndex, requested]) => {
          if (requested === null) return { partitionIndex, errorCode: ErrorCode.INVALID_REQUEST }
          const partition = leaderPartitionOrError(
            topics.byName(name),
            partitionIndex,
            requested.currentLeaderEpoch,
          )
          if (typeof partition === 'number') return errorResponse(requested, partition)
          if (isBoundByHighWatermark(requested.timestamp) && cluster.mayHaveNewLeader(partition))
            return errorResponse(requested, ErrorCode.NOT_LEADER_OR_FOLLOWER)
          return listOffset(partition, requested, {
            committedOnly,
            apiVersion,
            skipped,
            search: searches.get(requested),
          })
        }),
      })),
    })
    const waits = startPrerequisites(topics, wanted, searches)
    return waits.length === 0 ? buildResponse() : Promise.all(waits).then(buildResponse)
  }
}

/** The requested partitions by topic and index; null for a partition that is named more than once. */
type RequestedPartitions = ReadonlyMap<string, ReadonlyMap<number, PartitionRequest | null>>

function distinctPartitions({ topics }: Request): RequestedPartitions {
  const distinct = new Map<string, Map<number, PartitionRequest | null>>()
  for (const { name, partitions } of topics) {
    const byIndex = getOrInsert(distinct, name, () => new Map<number, PartitionRequest | null>())
    for (const requested of partitions)
      byIndex.set(requested.partitionIndex, byIndex.has(requested.partitionIndex) ? null : requested)
  }
  return distinct
}

/**
 * Returns the promises that the response must wait for. Some are searches in tiered storage, which this function starts. The
 * others resolve when a partition's high watermark covers all acknowledged records.
 * @param searches receives the results from tiered storage
 */
function startPrerequisites(
  topics: TopicTable,
  wanted: RequestedPartitions,
  searches: Map<PartitionRequest, RemoteSearch>,
): Promise<unknown>[] {
  const waits: Promise<unknown>[] = []
  for (const [name, partitions] of wanted) {
    for (const requested of partitions.values()) {
      if (requested === null || !isBoundByHighWatermark(requested.timestamp)) continue
      const partition = leaderPartitionOrError(topics.byName(name), requested.partitionIndex)
      if (typeof partition === 'number') continue
      const wait = partition.whenReadable()
      if (wait !== null) waits.push(wait)
      const search = searchRemote(partition, requested.timestamp)
      if (search !== null) waits.push(search.then((done) => searches.set(requested, done)))
    }
  }
  return waits
}

interface OffsetLookupContext {
  readonly committedOnly: boolean
  readonly apiVersion: number
  readonly skipped: SkippedOffsets
  readonly search: RemoteSearch | undefined
}

function listOffset(
  partition: Partition,
  requested: PartitionRequest,
  { committedOnly, apiVersion, skipped: skippedOffsets, search }: OffsetLookupContext,
): PartitionResponse {
  const { timestamp, partitionIndex } = requested
  if (timestamp < 0 && apiVersion < (MIN_VERSION_BY_TIMESTAMP.get(timestamp) ?? Infinity)) {
    return errorResponse(requested, ErrorCode.UNSUPPORTED_VERSION)
  }
  const remote = search?.found ?? null
  if (typeof remote === 'number') return errorResponse(requested, remote)
  const isOutdated = isSearchOutdated(partition, timestamp, search)
  if (isOutdated || (!partition.isHighWatermarkCurrent && isBoundByHighWatermark(timestamp))) {
    // OFFSET_NOT_AVAILABLE exists only from version 5 on (KIP-207).
    return errorResponse(
      requested,
      apiVersion < 5 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.OFFSET_NOT_AVAILABLE,
    )
  }
  const endOffset = committedOnly ? partition.lastStableOffset : partition.highWatermark
  try {
    const found = findOffset(partition, timestamp, endOffset, remote)
    const skipped = skippedOffsets.countUpTo(
      partition,
      found.offset < 0 ? endOffset : found.offset,
      requested.skippedFrom,
    )
    return { partitionIndex, errorCode: ErrorCode.NONE, ...found, skipped }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    return errorResponse(requested, ErrorCode.KAFKA_STORAGE_ERROR)
  }
}

/** Whether the tiered storage search is stale, because the local or the overall log start offset moved while it ran. */
function isSearchOutdated(
  partition: Partition,
  timestamp: TimestampMs,
  search: RemoteSearch | undefined,
): boolean {
  const found = typeof search?.found === 'object' ? search.found : null
  if (found !== null && found.offset < partition.logStartOffset) return true
  if (found !== null && timestamp >= 0) return false
  return needsRemoteSearch(partition, timestamp) && search?.localStartOffset !== partition.log.logStartOffset
}

function isBoundByHighWatermark(timestamp: TimestampMs): boolean {
  return (
    timestamp >= 0 || timestamp === SpecialTimestamp.latest || timestamp === SpecialTimestamp.maxTimestamp
  )
}

function errorResponse({ partitionIndex }: PartitionRequest, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode }
}
