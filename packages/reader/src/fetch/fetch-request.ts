/** Builds the Fetch request for one leader's partitions, and indexes the response by partition. Does no I/O. */
import { getOrInsert, NO_LEADER_EPOCH, offset, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import { isolationLevelId } from '@millrace/client'
import type { MetadataCache } from '@millrace/client'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import {
  batchSizeAt,
  isLegacyMessage,
  LEGACY_MESSAGE_BYTES_MIN,
  RECORD_BATCH_HEADER_BYTES,
  RecordBatchView,
} from '@millrace/record'
import type { ResolvedConsumerOptions } from '../consumer-options.ts'
import type { PartitionCursor } from './partition-cursor.ts'

type FetchLimits = Pick<
  ResolvedConsumerOptions,
  'minBytes' | 'maxWaitMs' | 'partitionMaxBytes' | 'isolationLevel' | 'rack'
>
export type FetchedPartition = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

/** A partition in a request, with its cursor's `generation` at the time of the request. */
export interface FetchTarget {
  readonly cursor: PartitionCursor
  readonly generation: number
}

/** The last version that identifies topics by name. */
const TOPIC_NAME_VERSION_MAX = 12
/** The first version in which the response has `divergingEpoch`. */
const DIVERGING_EPOCH_VERSION = 12

export interface VersionedFetch {
  /** Undefined selects the highest version that both sides support. */
  readonly version: number | undefined
  readonly body: RequestInputOf<'Fetch'>
}

const BLOCKED_WAIT_MS_MIN = 5

/**
 * Adapts `maxWaitMs` and `rack` to the state of the reader's partitions.
 *
 * A partition whose backlog is too large is left out of fetches. It may need fetching again soon, but a long poll for other
 * partitions would be occupying the connection. So `maxWaitMs` is capped at the time for which that partition has been left out
 * so far. During a wait of that length, handlers consume at most half of the partition's backlog.
 */
export function currentFetchLimits(
  options: FetchLimits,
  targets: readonly FetchTarget[],
  blocked: Iterable<PartitionCursor>,
  nowMs: number,
): FetchLimits {
  let { maxWaitMs } = options
  for (const { fetchBytesMax, blockedSinceMs } of blocked)
    if (fetchBytesMax === 0)
      maxWaitMs = Math.min(maxWaitMs, Math.max(BLOCKED_WAIT_MS_MIN, Math.floor(nowMs - blockedSinceMs)))
  // If a follower has recently failed, omit the rack so that the leader doesn't redirect the consumer to that follower again.
  // Keep the rack if this fetch goes to a follower, because followers require it.
  const needsLeader =
    targets.some(({ cursor }) => cursor.readReplica.isAvoided(nowMs)) &&
    !targets.some(({ cursor }) => cursor.readReplica.isFollower)
  return { ...options, maxWaitMs, rack: needsLeader ? '' : options.rack }
}

/** @param maxBytes limits the whole response @param versionMax the broker's highest Fetch version */
export function buildFetchRequest(
  targets: readonly FetchTarget[],
  metadata: MetadataCache,
  limits: FetchLimits,
  maxBytes: number,
  versionMax: number,
): VersionedFetch {
  const byTopic = Map.groupBy(targets, ({ cursor }) => cursor.topic)
  // Kafka 3.1 to 3.9 accept Fetch versions with topic ids. But their topics have no ids while
  // inter.broker.protocol.version is old.
  const haveIds = [...byTopic.keys()].every(
    (topic) => (metadata.topic(topic)?.topicId ?? ZERO_UUID) !== ZERO_UUID,
  )
  const version = haveIds ? undefined : Math.min(versionMax, TOPIC_NAME_VERSION_MAX)
  const supportsDivergingEpoch = versionMax >= DIVERGING_EPOCH_VERSION
  const body = {
    maxWaitMs: limits.maxWaitMs,
    minBytes: limits.minBytes,
    maxBytes,
    isolationLevel: isolationLevelId(limits.isolationLevel),
    rackId: limits.rack,
    topics: [...byTopic].map(([topic, ofTopic]) => ({
      topic,
      // Prefer the cursor's id, because the topic may have been recreated since these partitions were chosen.
      topicId: ofTopic[0]!.cursor.topicId ?? metadata.topic(topic)?.topicId,
      partitions: ofTopic.map(({ cursor }) => ({
        partition: cursor.partition,
        currentLeaderEpoch: metadata.partition(topic, cursor.partition)?.leaderEpoch ?? NO_LEADER_EPOCH,
        fetchOffset: offset(cursor.fetchOffset),
        lastFetchedEpoch: supportsDivergingEpoch ? cursor.lastFetchedEpoch : NO_LEADER_EPOCH,
        partitionMaxBytes: Math.min(limits.partitionMaxBytes, cursor.fetchBytesMax, maxBytes),
      })),
    })),
  }
  return { version, body }
}

/** Looks up responses by topic and partition, whether the version identifies topics by name or by id. */
export class FetchResponseIndex {
  readonly #responses = new Map<string | undefined, Map<number, FetchedPartition>>()
  /** The first partition with records. Its first batch is always whole, however large. */
  readonly firstWithRecords: FetchedPartition | undefined

  /** @param request maps topic ids to names, even if the metadata has changed since */
  constructor(request: RequestInputOf<'Fetch'>, response: ResponseOf<'Fetch'>) {
    const names = new Map(request.topics.map(({ topic, topicId }) => [topicId, topic]))
    for (const { topic, topicId, partitions } of response.responses) {
      const name = topic === '' ? names.get(topicId) : topic
      const ofTopic = getOrInsert(this.#responses, name, () => new Map())
      for (const partitionData of partitions) ofTopic.set(partitionData.partitionIndex, partitionData)
      this.firstWithRecords ??= partitions.find(({ records }) => (records?.length ?? 0) > 0)
    }
  }

  responseFor({ topic, partition }: PartitionCursor): FetchedPartition | undefined {
    return this.#responses.get(topic)?.get(partition)
  }
}

/** The offset after the last record that a reader may see. */
export function readableEnd(
  { highWatermark, lastStableOffset }: FetchedPartition,
  { isolationLevel }: FetchLimits,
): number {
  return isolationLevel === 'read_committed' && lastStableOffset >= 0 ? lastStableOffset : highWatermark
}

function isValidSizeLegacyMessage(records: Buffer, at: number, size: number): boolean {
  return size >= LEGACY_MESSAGE_BYTES_MIN && isLegacyMessage(records, at)
}

/** The extent of the whole batches at the start of a buffer. */
export interface WholeBatches {
  /** The byte position after the last whole batch. */
  readonly end: number
  /** The offset after the last record of the last whole batch. */
  readonly nextOffset: number
  readonly lastEpoch: LeaderEpoch
  /** Whether any of the batches is a marker or a part of a transaction. */
  readonly hasTransactions: boolean
}

/** Finds where the whole batches end, because a broker may truncate the last one. @returns null if no batch is whole */
export function scanWholeBatches(records: Buffer): WholeBatches | null {
  const view = new RecordBatchView(records)
  let last = 0
  let at = 0
  let hasTransactions = false
  for (;;) {
    const size = batchSizeAt(records, at)
    // Stop at a truncated batch or an invalid size. Corruption is reported later, when reading reaches it.
    if (size === null || (size < RECORD_BATCH_HEADER_BYTES && !isValidSizeLegacyMessage(records, at, size)))
      break
    hasTransactions ||= !isLegacyMessage(records, at) && view.at(records, at).isTransactional
    last = at
    at += size
  }
  if (at === 0) return null
  // In a legacy message, the field that we read as `baseOffset` holds the last offset. There is no leader epoch.
  if (isLegacyMessage(records, last))
    return {
      end: at,
      nextOffset: view.at(records, last).baseOffset + 1,
      lastEpoch: NO_LEADER_EPOCH,
      hasTransactions,
    }
  const { lastOffset, partitionLeaderEpoch } = view.at(records, last)
  return { end: at, nextOffset: lastOffset + 1, lastEpoch: partitionLeaderEpoch, hasTransactions }
}
