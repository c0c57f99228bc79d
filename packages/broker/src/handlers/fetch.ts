/**
 * Fetch v4–18: record batches as they are stored in the log, up to the high watermark; whole batches only.
 *
 * - With `read_committed`, only up to the last stable offset. The response lists the aborted transactions among its
 *   batches, and the client drops them. For some clients the broker does: see `aborted-batches.ts`.
 * - Waits until `minBytes` (1 MiB at most) can be read, `maxWaitMs` has passed, or a partition has an error. It does not
 *   wait if a partition has more records than fit, because no append would make the response larger.
 * - If records were acknowledged before the request arrived and only need a flush, the response waits for them. Only an
 *   otherwise empty response also waits for acknowledged records that followers still lack (acks=1).
 * - The limits are soft (KIP-74): the first batch of the first partition that has one is returned however large. They apply
 *   once to the whole response, on any number of shards: see `fetch/response-plan.ts`.
 * - Empty batches, which compaction leaves, are not sent to consumers; `empty-tail.ts` has the one exception.
 * - Large reads are sent from their files (`file-range-reader.ts` of storage). If they are not in the page cache, the fetch first
 *   waits until another thread has loaded them.
 * - Records below the local log start come from tiered storage. The fetch waits for their download as for an append, so it never
 *   holds up other partitions. A failure is KAFKA_STORAGE_ERROR: OFFSET_OUT_OF_RANGE would make consumers skip.
 * - A consumer may open a session (KIP-227), and then names only the partitions that have changed: see `fetch/session-cache.ts`.
 * - A consumer that names its rack may be sent to a follower (KIP-392): see `replica-selector.ts`.
 * - Followers use the same API: see `replica-fetch/replica-serving.ts`.
 * - From version 13 on topics are named by id; an unknown one is UNKNOWN_TOPIC_ID.
 */
import type { RequestContext } from '@millrace/net'
import type { Handler } from '@millrace/protocol'
import type { ConsumerFetches } from '../fetch/consumer-fetches.ts'
import type { ShardPeers } from '../forwarding/shard-peers.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicTable } from '../view/topic-table.ts'
import { ReplicaServing } from '../replica-fetch/replica-serving.ts'

interface FetchDependencies {
  readonly consumerFetches: ConsumerFetches
  readonly replicaServing: ReplicaServing
  readonly cluster: Pick<ClusterView, 'ports'>
  readonly topics: TopicTable
  readonly peers: () => Pick<ShardPeers, 'forwardFollowerFetch'>
}

export function fetchHandler({
  consumerFetches,
  replicaServing,
  cluster,
  topics,
  peers,
}: FetchDependencies): Handler<'Fetch', RequestContext> {
  return (request, context) => {
    if (!ReplicaServing.isFromFollower(request, context)) return consumerFetches.handle(request, context)
    // A follower's fetch is never split. For another shard's partition, the response names that shard's port.
    const shard =
      request.shardPort === 0 ? topics.ownShard : cluster.ports.shardPorts.indexOf(request.shardPort)
    return shard === topics.ownShard
      ? replicaServing.handle(request, context)
      : peers().forwardFollowerFetch(shard, request, context)
  }
}
