/** Advances the log start offset of partitions, which deletes the records before it. */
import { offset } from '@millrace/base'
import type { Offset } from '@millrace/base'
import { brokerTimeoutMs, requireBetween } from '../client-options.ts'
import { requestByLeader } from '../cluster/by-leader.ts'
import { partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { resultOrError } from '../cluster/batch-operation.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireArray } from './require-list.ts'

export interface DeleteRecordsTarget extends TopicPartition {
  /** Records below this offset are deleted. `end` or `latest` deletes all current records. */
  readonly before: number | 'end' | 'latest'
  /** If the name now belongs to a topic with another id, nothing is deleted. @unpublished */
  readonly topicId?: string | null | undefined
}

export interface DeletedRecords extends TopicPartition {
  /** The partition's first offset after the deletion. */
  readonly logStartOffset: Offset
}

const HIGH_WATERMARK = -1

export async function deleteRecords(
  cluster: Cluster,
  targets: readonly DeleteRecordsTarget[],
  scope: CallScope,
): Promise<DeletedRecords[]> {
  requireArray('deleteRecords', targets, { topic: 'orders', partition: 0, before: 42 })
  // Reject negative offsets: on the wire −1 means the end, so an off-by-one mistake would delete all records.
  for (const { before } of targets)
    if (!isLogEnd(before)) requireBetween('before', before, 0, Number.MAX_SAFE_INTEGER)
  const merged = [...Map.groupBy(targets, partitionName).values()].map((same) => same.reduce(furtherTarget))
  return await requestByLeader(cluster, 'delete records', scope, merged, async (leader, asked, signal) => {
    const replaced = asked.some(({ topicId }) => topicId) ? await findReplaced(cluster, asked) : []
    const current = asked.filter((target) => !replaced.includes(target))
    const request = {
      topics: [...Map.groupBy(current, (target) => target.topic)].map(([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partition, before }) => ({
          partitionIndex: partition,
          offset: offset(isLogEnd(before) ? HIGH_WATERMARK : before),
        })),
      })),
      timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs),
    }
    const response = await cluster.request(leader, 'DeleteRecords', request, { signal })
    const outcomes = new Map(
      response.topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partitionIndex: partition, lowWatermark, errorCode }) => {
          const name = partitionName({ topic, partition })
          const deleted = { topic, partition, logStartOffset: lowWatermark }
          return [
            name,
            resultOrError(
              errorCode,
              `delete records of ${name}`,
              null,
              () => deleted,
              cluster.needs('delete', { topic }),
            ),
          ] as const
        }),
      ),
    )
    for (const { topic, partition } of replaced)
      outcomes.set(partitionName({ topic, partition }), { topic, partition, logStartOffset: offset(0) })
    return outcomes
  })
}

/** The request names its topics, and has no field for their ids. So each attempt checks them first. */
async function findReplaced(
  cluster: Cluster,
  targets: readonly DeleteRecordsTarget[],
): Promise<DeleteRecordsTarget[]> {
  const checked = targets.filter(({ topicId }) => typeof topicId === 'string')
  await cluster.refresh(checked.map(({ topic }) => topic))
  return checked.filter(({ topic, topicId }) => cluster.metadata.topic(topic)?.topicId !== topicId)
}

/** Of two targets in one partition, returns the one that also deletes the other's records. */
function furtherTarget(first: DeleteRecordsTarget, second: DeleteRecordsTarget): DeleteRecordsTarget {
  return isLogEnd(first.before) || (!isLogEnd(second.before) && first.before > second.before) ? first : second
}

function isLogEnd(before: DeleteRecordsTarget['before']): before is 'end' | 'latest' {
  return before === 'end' || before === 'latest'
}
