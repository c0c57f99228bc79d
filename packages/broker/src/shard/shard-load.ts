/** Measures how close a shard is to its limits, and which partitions cause its work, for `supervisor/scaling-policy.ts`. */
import { stateBytesMax } from '../heap-shares.ts'
import type { ShardContext } from '../context/shard-context.ts'
import type { PartitionWork, ShardLoad } from './shard-control.ts'
import type { ShardRequests } from './shard-requests.ts'
import type { ShardStorage } from './shard-storage.ts'

/** Restarts the partitions' work counters. */
export function measureLoad(
  { env, config }: ShardContext,
  { host, producerBudget }: ShardStorage,
  { coordinators, server, shareGroups }: ShardRequests,
  wantsWork: boolean,
): ShardLoad {
  const work: PartitionWork[] | null = wantsWork ? [] : null
  for (const partition of host.partitions()) {
    const { topicId, index, workBytes: bytes } = partition
    if (bytes > 0) work?.push({ topicId, partition: index, bytes })
    partition.workBytes = 0
  }
  const stateBytes = producerBudget.usedBytes + coordinators.failoverStateBytes
  // Transactional ids have the lowest limit of all kinds of state.
  const stateShare = stateBytes / stateBytesMax(config.shardHeapBytes ?? Infinity, 'transactions')
  const { connectionsMax = Infinity, connectionsPerIpMax = Infinity } = config.limits
  const connectionShare = server.connectionCount / Math.min(connectionsMax, connectionsPerIpMax)
  const { clock } = env
  return {
    atMs: clock.monoMs(),
    cpuMs: clock.threadCpuMs?.() ?? 0,
    memoryShare: Math.max(stateShare, connectionShare, shareGroups.memoryShare),
    work,
  }
}
