/**
 * DeleteRecords v0–2 (KIP-107): moves the log start offset.
 *
 * - −1 stands for the high watermark; nothing beyond it can be deleted. The request first waits until the high watermark
 *   covers all records that were acknowledged before it arrived.
 * - A topic that is only compacted keeps its records, and so does an internal topic, whatever its policy.
 * - Moving the start back, or to where it is, changes nothing.
 * - Answered once the new start is durable, here and in every in-sync replica's log. For a tiered topic, and for records
 *   that a running backup has yet to upload, the metadata log holds it instead.
 * - If a partition is named several times, the last offset wins, as in Kafka. The earlier entries are skipped, because
 *   each deletion writes a checkpoint and a request could hold hundreds of thousands of entries.
 */
import { NO_OFFSET, type Offset } from '@millrace/base'
import { isInternalTopic } from '@millrace/metadata'
import type { RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { Partition } from '@millrace/partition'
import { leaderPartitionOrError } from '../view/topic-table.ts'
import type { TopicTable } from '../view/topic-table.ts'

type TopicRequest = RequestOf<'DeleteRecords'>['topics'][number]
type PartitionRequest = TopicRequest['partitions'][number]
type TopicResponse = ResponseInputOf<'DeleteRecords'>['topics'][number]
type PartitionResponse = TopicResponse['partitions'][number]

interface Dependencies {
  readonly topics: TopicTable
}

const HIGH_WATERMARK = -1

export function deleteRecordsHandler({ topics }: Dependencies): Handler<'DeleteRecords', RequestContext> {
  return async (request) => {
    // To save memory, only partitions that this shard leads get a promise. A request may list tens of thousands of partitions.
    const deletions: Promise<unknown>[] = []
    const results: TopicResponse[] = []
    for (const [name, named] of partitionsByTopic(request.topics)) {
      const partitions = dedupePartitions(named).map((requested, at): PartitionResponse => {
        const findPartition = (): Partition | number =>
          leaderPartitionOrError(topics.byName(name), requested.partitionIndex)
        const known = findPartition()
        if (typeof known === 'number') return errorResponse(requested, known)
        const deletion = deleteWhenReadable(known, findPartition, requested, request.timeoutMs)
        deletions.push(deletion.then((result) => (partitions[at] = result)))
        // A placeholder until the deletion finishes.
        return errorResponse(requested, ErrorCode.REQUEST_TIMED_OUT)
      })
      results.push({ name, partitions })
    }
    await Promise.all(deletions)
    return { topics: results }
  }
}

function partitionsByTopic(topics: readonly TopicRequest[]): Map<string, PartitionRequest[]> {
  const byName = new Map<string, PartitionRequest[]>()
  for (const { name, partitions } of topics) {
    const known = byName.get(name)
    if (known === undefined) byName.set(name, partitions.slice())
    else for (const requested of partitions) known.push(requested)
  }
  return byName
}

/** Keeps only the last entry for each partition index. */
function dedupePartitions(partitions: PartitionRequest[]): PartitionRequest[] {
  if (partitions.length < 2) return partitions
  const byIndex = new Map<number, PartitionRequest>()
  for (const requested of partitions) byIndex.set(requested.partitionIndex, requested)
  return [...byIndex.values()]
}

/** @param findPartition looks the partition up again, because its leader may change during the wait */
async function deleteWhenReadable(
  known: Partition,
  findPartition: () => Partition | number,
  requested: PartitionRequest,
  timeoutMs: number,
): Promise<PartitionResponse> {
  const wait = known.whenReadable()
  if (wait !== null) await wait
  const partition = wait === null ? known : findPartition()
  if (typeof partition === 'number') return errorResponse(requested, partition)
  const target = requested.offset === HIGH_WATERMARK ? partition.highWatermark : requested.offset
  return deleteInPartition(partition, requested, target, timeoutMs)
}

/** @returns an error code */
function validate({ log, topic, highWatermark }: Partition, target: Offset): number {
  const { cleanupPolicy } = log.config
  const isOnlyCompacted = cleanupPolicy.includes('compact') && !cleanupPolicy.includes('delete')
  if (isOnlyCompacted || isInternalTopic(topic)) return ErrorCode.POLICY_VIOLATION
  return target < 0 || target > highWatermark ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.NONE
}

async function deleteInPartition(
  partition: Partition,
  requested: PartitionRequest,
  target: Offset,
  timeoutMs: number,
): Promise<PartitionResponse> {
  const rejection = validate(partition, target)
  if (rejection !== ErrorCode.NONE) return errorResponse(requested, rejection)
  const { logStartOffset } = partition
  // Wait even if our log start is already past the target: the other replicas may not have moved theirs yet.
  const lowWatermark = target > logStartOffset ? target : logStartOffset
  const errorCode = await partition.deleteRecords(lowWatermark, timeoutMs)
  if (errorCode !== ErrorCode.NONE) return errorResponse(requested, errorCode)
  return { partitionIndex: requested.partitionIndex, lowWatermark, errorCode }
}

function errorResponse({ partitionIndex }: PartitionRequest, errorCode: number): PartitionResponse {
  return { partitionIndex, lowWatermark: NO_OFFSET, errorCode }
}
