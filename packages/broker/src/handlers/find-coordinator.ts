/**
 * FindCoordinator v0–6: the broker that leads the group's partition of `__consumer_offsets`. The first request creates that
 * topic.
 *
 * - COORDINATOR_NOT_AVAILABLE while the partition has no leader. Clients retry.
 * - Transactions are not supported yet, and get an error that clients don't retry. With COORDINATOR_NOT_AVAILABLE, clients
 *   would wait for ever.
 */
import { NO_NODE } from '@millrace/base'
import type { RequestContext, Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler } from '@millrace/protocol'
import type { CoordinatorTopic } from '../coordinator/runtime/coordinator-topic.ts'
import type { ClusterView } from '../view/cluster-view.ts'

const NOBODY = { nodeId: NO_NODE, host: '', port: -1 } as const
const NOT_SUPPORTED = {
  errorCode: ErrorCode.UNSUPPORTED_VERSION,
  errorMessage: 'transactions are not supported yet',
  ...NOBODY,
} as const

const GROUP = 0

export interface FindCoordinatorDependencies {
  readonly cluster: ClusterView
  readonly groupsTopic: CoordinatorTopic
}

export function findCoordinatorHandler({
  cluster,
  groupsTopic,
}: FindCoordinatorDependencies): Handler<'FindCoordinator', RequestContext> {
  const coordinatorOf = (groupId: string, requester: Requester) => {
    const partitions = cluster.image.topics.byName(groupsTopic.name)?.partitions ?? []
    const leader = partitions[groupsTopic.partitionOf(groupId)]?.leader ?? NO_NODE
    const address = cluster.addressOf(leader, requester)
    if (address === null) {
      const errorMessage = 'the coordinator is not available'
      return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, errorMessage, ...NOBODY }
    }
    const { nodeId, host, port } = address
    return { errorCode: ErrorCode.NONE, nodeId, host, port }
  }
  return async ({ key, keyType, coordinatorKeys }, { requester }) => {
    if (keyType !== GROUP) {
      return {
        ...NOT_SUPPORTED,
        // librdkafka sends a single key, and keeps retrying after any other error.
        errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
        coordinators: coordinatorKeys.map((each) => ({ key: each, ...NOT_SUPPORTED })),
      }
    }
    if (cluster.image.topics.byName(groupsTopic.name) === undefined) await groupsTopic.create(requester)
    return {
      ...coordinatorOf(key, requester),
      coordinators: coordinatorKeys.map((each) => ({ key: each, ...coordinatorOf(each, requester) })),
    }
  }
}
