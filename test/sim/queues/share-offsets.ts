/** Bare requests for a share group's offsets, without retries, so that each has one outcome in the history. */
import type { Offset } from '@millrace/base'
import { type Cluster, findCoordinator, type TopicPartition } from '@millrace/client'
import { ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'

type Described =
  ResponseOf<'DescribeShareGroupOffsets'>['groups'][number]['topics'][number]['partitions'][number]

/** @returns the partitions without an error. @throws MillraceError */
export async function describeOffsets(
  cluster: Cluster,
  groupId: string,
): Promise<(TopicPartition & Described)[]> {
  const coordinator = await findCoordinator(cluster, groupId, undefined)
  const { groups } = await cluster.request(coordinator, 'DescribeShareGroupOffsets', {
    groups: [{ groupId, topics: null }],
  })
  return groups[0]!.topics
    .flatMap(({ topicName: topic, partitions }) =>
      partitions.map((each) => ({ ...each, topic, partition: each.partitionIndex })),
    )
    .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
}

/** @param startOffset null deletes the offsets of the whole topic. @returns whether it is done. @throws MillraceError */
export async function resetOffset(
  cluster: Cluster,
  groupId: string,
  { topic: topicName, partition: partitionIndex }: TopicPartition,
  startOffset: number | null,
): Promise<boolean> {
  const coordinator = await findCoordinator(cluster, groupId, undefined)
  const { errorCode } =
    startOffset === null
      ? await cluster.request(coordinator, 'DeleteShareGroupOffsets', { groupId, topics: [{ topicName }] })
      : await cluster.request(coordinator, 'AlterShareGroupOffsets', {
          groupId,
          topics: [{ topicName, partitions: [{ partitionIndex, startOffset: startOffset as Offset }] }],
        })
  return errorCode === ErrorCode.NONE
}

/** Sends a leader's earlier write again, like an attempt that timed out and was held up in the network. @throws MillraceError */
export async function repeatWrite(cluster: Cluster, write: RequestInputOf<'WriteShareState'>): Promise<void> {
  await cluster.request(await findCoordinator(cluster, write.groupId, undefined), 'WriteShareState', write)
}
