/**
 * FindCoordinator v0–6: the broker that leads the key's partition of `__consumer_offsets` (groups) or of
 * `__transaction_state` (transactional ids). The first request for each kind creates its topic.
 *
 * COORDINATOR_NOT_AVAILABLE while the partition has no leader. Clients retry.
 */
import { NO_NODE } from '@millrace/base'
import type { RequestContext, Requester } from '@millrace/net'
import { ErrorCode, createErrorResponse } from '@millrace/protocol'
import type { Handler } from '@millrace/protocol'
import type { CoordinatorTopic } from '../coordinator/runtime/coordinator-topic.ts'
import type { ClusterView } from '../view/cluster-view.ts'

const NO_COORDINATOR = { nodeId: NO_NODE, host: '', port: -1 } as const

const GROUP_KEY_TYPE = 0
const TRANSACTION_KEY_TYPE = 1

const INVALID_KEY_TYPE_ERROR = {
  errorCode: ErrorCode.INVALID_REQUEST,
  errorMessage: 'only groups (key type 0) and transactional ids (key type 1) have coordinators',
}

export interface FindCoordinatorDependencies {
  readonly cluster: ClusterView
  readonly groupsTopic: CoordinatorTopic
  readonly transactionsTopic: CoordinatorTopic
}

export function findCoordinatorHandler({
  cluster,
  groupsTopic,
  transactionsTopic,
}: FindCoordinatorDependencies): Handler<'FindCoordinator', RequestContext> {
  const coordinatorOf = (topic: CoordinatorTopic, key: string, requester: Requester) => {
    const partitions = cluster.image.topics.byName(topic.name)?.partitions ?? []
    const leader = partitions[topic.partitionOf(key)]?.leader ?? NO_NODE
    const address = cluster.addressOf(leader, requester)
    if (address === null) {
      const errorMessage = 'the coordinator is not available'
      return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, errorMessage, ...NO_COORDINATOR }
    }
    const { nodeId, host, port } = address
    return { errorCode: ErrorCode.NONE, nodeId, host, port }
  }
  return async (request, { requester }) => {
    const { key, keyType, coordinatorKeys } = request
    if (keyType !== GROUP_KEY_TYPE && keyType !== TRANSACTION_KEY_TYPE)
      return createErrorResponse('FindCoordinator', request, INVALID_KEY_TYPE_ERROR)
    const topic = keyType === GROUP_KEY_TYPE ? groupsTopic : transactionsTopic
    if (!topic.exists) await topic.create(requester)
    return {
      ...coordinatorOf(topic, key, requester),
      coordinators: coordinatorKeys.map((each) => ({ key: each, ...coordinatorOf(topic, each, requester) })),
    }
  }
}
