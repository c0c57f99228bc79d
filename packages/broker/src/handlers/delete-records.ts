/**
 * DeleteRecords v0–2 (KIP-107): moves the log start offset.
 *
 * - −1 stands for the high watermark; nothing beyond it can be deleted. The request first waits until the high watermark
 *   covers all records that were acknowledged before it arrived.
 * - It then waits a while for a running backup to upload the records. Records that arrive meanwhile stay. If the wait
 *   runs out, a deletion with `yieldsToBackups` changes nothing, and reports the present start.
 * - A topic that is only compacted keeps its records, and so does an internal topic, whatever its policy.
 * - Moving the start back, or to where it is, changes nothing.
 * - Answered once the new start is durable, here and in every in-sync replica's log. For a tiered topic, the metadata
 *   log holds it instead.
 * - If a partition is named several times, the last offset wins, as in Kafka. The earlier entries are skipped, because
 *   each deletion writes a checkpoint and a request could hold hundreds of thousands of entries.
 */
import type { ShardBackups } from '@millrace/backup/shard'
import { type Env, NO_OFFSET, type Offset } from '@millrace/base'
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
  readonly env: Pick<Env, 'clock'>
  readonly backups: Pick<ShardBackups, 'whenDeletable'>
}

const HIGH_WATERMARK = -1
/** A slow bucket must not keep anybody from freeing a disk. */
const BACKUP_WAIT_MS_MAX = 10_000

export function deleteRecordsHandler(dependencies: Dependencies): Handler<'DeleteRecords', RequestContext> {
  const { topics } = dependencies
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
        const deletion = deleteAfterWaits(dependencies, known, findPartition, requested, request.timeoutMs)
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

/** @param findPartition looks the partition up again, because its leader may change during a wait */
async function deleteAfterWaits(
  { backups, env: { clock } }: Dependencies,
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
  const removesRecords = target > partition.logStartOffset && validate(partition, target) === ErrorCode.NONE
  const upload = removesRecords
    ? backups.whenDeletable(partition, {
        timeoutMs: Math.min(timeoutMs / 2, BACKUP_WAIT_MS_MAX),
        yieldsToBackups: requested.yieldsToBackups,
      })
    : null
  if (upload === null) return deleteInPartition(partition, requested, target, timeoutMs)
  const endMs = clock.monoMs() + timeoutMs
  const mayDelete = await upload
  const present = findPartition()
  if (typeof present === 'number') return errorResponse(requested, present)
  // If the topic was created again meanwhile, the target is the offset of other records.
  if (present.topicId !== partition.topicId)
    return errorResponse(requested, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  const leftMs = Math.max(0, endMs - clock.monoMs())
  return deleteInPartition(present, requested, mayDelete ? target : present.logStartOffset, leftMs)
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
