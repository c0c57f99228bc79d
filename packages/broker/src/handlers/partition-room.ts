/**
 * Refuses new topics and partitions for which the shards' heap has no room. They would end a shard at each of its starts.
 *
 * The controller doesn't know the brokers' heaps, so the broker that forwards the request decides. It assumes that all
 * shards are like this one.
 */
import { isInternalTopic } from '@millrace/metadata'
import type { MetadataImage } from '@millrace/metadata'
import { ErrorCode, refuse } from '@millrace/protocol'
import type { RequestOf } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { ControllerChannel, ForwardedApi } from '../controller-channel.ts'
import { replicasMax } from '../heap-shares.ts'

interface PartitionRoom {
  readonly config: Pick<ShardConfig, 'shards' | 'shardHeapBytes' | 'staticEntries'>
  readonly image: () => MetadataImage
  /** The replicas on this shard. */
  readonly replicaCount: () => number
}

export function withPartitionRoom(
  controller: ControllerChannel<ForwardedApi>,
  room: PartitionRoom,
): ControllerChannel<ForwardedApi> {
  const { shards, shardHeapBytes = Infinity } = room.config
  return {
    request(api, request, requester) {
      const added =
        api === 'CreateTopics'
          ? replicasOfTopics(request as RequestOf<'CreateTopics'>, room)
          : api === 'CreatePartitions'
            ? replicasOfPartitions(request as RequestOf<'CreatePartitions'>, room.image())
            : 0
      if (added === 0) return controller.request(api, request, requester)
      const shardCount = Math.max(1, room.image().brokers.size) * Math.max(1, shards)
      const needed = room.replicaCount() + Math.ceil(added / shardCount)
      const max = replicasMax(shardHeapBytes)
      if (needed <= max) return controller.request(api, request, requester)
      const errorMessage = `Each shard would have about ${needed} replicas, but has room for ${max}. Create fewer partitions, or raise shard.heap.max.bytes.`
      return Promise.resolve(refuse(api, request, { errorCode: ErrorCode.POLICY_VIOLATION, errorMessage }))
    },
  }
}

function replicasOfTopics({ topics }: RequestOf<'CreateTopics'>, room: PartitionRoom): number {
  const { brokers, topics: known } = room.image()
  const orDefault = (value: number, key: string): number =>
    value === -1 ? Number(room.config.staticEntries.get(key) ?? 1) : Math.max(0, value)
  let count = 0
  for (const { name, numPartitions, replicationFactor, assignments } of topics) {
    if (isInternalTopic(name) || known.byName(name) !== undefined) continue
    const partitions = assignments.length || orDefault(numPartitions, 'num.partitions')
    const replicas =
      assignments[0]?.brokerIds.length ?? orDefault(replicationFactor, 'default.replication.factor')
    count += partitions * Math.min(replicas, brokers.size)
  }
  return count
}

function replicasOfPartitions({ topics }: RequestOf<'CreatePartitions'>, image: MetadataImage): number {
  let count = 0
  for (const topic of topics) {
    const partitions = image.topics.byName(topic.name)?.partitions ?? []
    count += Math.max(0, topic.count - partitions.length) * (partitions[0]?.replicas.length ?? 0)
  }
  return count
}
