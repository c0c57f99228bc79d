/** Derives the fields of a Fetch request from a reader's options and cursors, and reads those of a response. Does no I/O. */
import { NO_LEADER_EPOCH, offset, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch, Offset, Uuid } from '@millrace/base'
import type { MetadataCache } from '@millrace/client'
import type { ResponseOf } from '@millrace/protocol'
import {
  batchSizeAt,
  isLegacyMessage,
  LEGACY_MESSAGE_BYTES_MIN,
  RECORD_BATCH_HEADER_BYTES,
  RecordBatchView,
} from '@millrace/record'
import type { ResolvedConsumerOptions } from '../consumer-options.ts'
import type { PartitionCursor } from './partition-cursor.ts'

export type FetchLimits = Pick<
  ResolvedConsumerOptions,
  'minBytes' | 'maxBytes' | 'maxWaitMs' | 'partitionMaxBytes' | 'isolationLevel' | 'rack'
>
export type FetchedPartition = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

/** A partition in a request, with its cursor's `generation` at the time of the request. */
export interface FetchTarget {
  readonly cursor: PartitionCursor
  readonly generation: number
  /** The id of the topic that the cursor's offsets belonged to at that time; zero if the cluster reports no ids. */
  readonly topicId: Uuid
}

/** What to fetch from one partition. */
export interface PartitionFetch {
  readonly partition: number
  readonly currentLeaderEpoch: LeaderEpoch
  readonly fetchOffset: Offset
  readonly lastFetchedEpoch: LeaderEpoch
  readonly partitionMaxBytes: number
}

/** What a response says about each partition, in the response's order. Undefined if a partition is missing without a reason. */
export type FetchResult = ReadonlyMap<FetchTarget, FetchedPartition | undefined>

/** How long an idle background reader lets the broker wait for records. A partition's lag is unknown after 6 s without news. */
export const IDLE_WAIT_MS = 5000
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
  { isAtFollower, avoidsFollower }: { readonly isAtFollower: boolean; readonly avoidsFollower: boolean },
  blocked: Iterable<PartitionCursor>,
  nowMs: number,
): FetchLimits {
  let { maxWaitMs } = options
  for (const { fetchBytesMax, blockedSinceMs } of blocked)
    if (fetchBytesMax === 0)
      maxWaitMs = Math.min(maxWaitMs, Math.max(BLOCKED_WAIT_MS_MIN, Math.floor(nowMs - blockedSinceMs)))
  // If a follower has recently failed, omit the rack so that the leader doesn't redirect the consumer to that follower again.
  // Keep the rack if this fetch goes to a follower, because followers require it.
  return { ...options, maxWaitMs, rack: avoidsFollower && !isAtFollower ? '' : options.rack }
}

export function partitionFetchOf(
  { topic, partition, fetchOffset, lastFetchedEpoch, fetchBytesMax }: PartitionCursor,
  metadata: MetadataCache,
  { partitionMaxBytes, maxBytes }: FetchLimits,
): PartitionFetch {
  return {
    partition,
    currentLeaderEpoch: metadata.partition(topic, partition)?.leaderEpoch ?? NO_LEADER_EPOCH,
    fetchOffset: offset(fetchOffset),
    lastFetchedEpoch,
    // The limit of the one response is left out, because each change of this field has to be sent to a fetch session.
    partitionMaxBytes: Math.min(partitionMaxBytes, fetchBytesMax, maxBytes),
  }
}

export function fetchTargetOf(cursor: PartitionCursor, metadata: MetadataCache): FetchTarget {
  const currentId = metadata.topic(cursor.topic)?.topicId ?? ZERO_UUID
  const topicId = currentId === ZERO_UUID ? currentId : (cursor.topicId ?? currentId)
  return { cursor, generation: cursor.generation, topicId }
}

/** The first partition with records. Its first batch is always whole, however large. */
export function firstWithRecords(result: FetchResult): FetchedPartition | undefined {
  for (const partitionData of result.values()) if (partitionData?.records?.length) return partitionData
  return undefined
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
