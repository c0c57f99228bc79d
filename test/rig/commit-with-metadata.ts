/** Commits an offset for a group without members, with metadata as another program might write it. */
import { NO_LEADER_EPOCH, type Offset } from '@millrace/base'
import { Cluster, MillraceError, type ClientOptions, type TopicPartition } from '@millrace/client'
import { findCoordinator } from '../../packages/client/src/cluster/find-coordinator.ts'

export async function commitWithMetadata(
  options: ClientOptions,
  groupId: string,
  { topic, partition, offset, metadata }: TopicPartition & { offset: number; metadata: string },
): Promise<void> {
  const cluster = new Cluster({ ...options, kind: 'admin' })
  try {
    const { topicId } = await cluster.topic(topic, cluster.scope())
    const partitions = [
      {
        partitionIndex: partition,
        committedOffset: offset as Offset,
        committedLeaderEpoch: NO_LEADER_EPOCH,
        committedMetadata: metadata,
      },
    ]
    const request = { groupId, topics: [{ name: topic, topicId, partitions }] }
    await cluster.retrying('commit', cluster.scope(), async (signal) => {
      const coordinator = await findCoordinator(cluster, groupId, signal)
      const { topics } = await cluster.request(coordinator, 'OffsetCommit', request, { signal })
      const { errorCode } = topics[0]!.partitions[0]!
      if (errorCode !== 0) throw new MillraceError('TIMEOUT', `the commit got error ${errorCode}`, true)
    })
  } finally {
    cluster.close()
  }
}
