/**
 * DescribeCluster v0–2 (KIP-700, KIP-1073): the cluster id, the brokers, and one broker that stands in for the controller.
 * Fenced brokers are listed last, and only on request, because clients should not use them. The native protocol adds the
 * node's security report.
 */
import type { Permissions, RequestContext } from '@millrace/net'
import { describeBrokerFault, EndpointType, ErrorCode } from '@millrace/protocol'
import type { Handler, NodeSecurityReport } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import { clusterOperations } from './authorized-operations.ts'

export function describeClusterHandler({
  config,
  cluster,
  permissions,
  describeSecurity,
}: {
  readonly config: Pick<ShardConfig, 'clusterId'>
  readonly cluster: ClusterView
  readonly permissions: Permissions
  readonly describeSecurity: () => Promise<NodeSecurityReport | null>
}): Handler<'DescribeCluster', RequestContext> {
  return (request, context) => {
    const { clusterId } = config
    const { endpointType } = request
    if (endpointType !== EndpointType.BROKERS) {
      return {
        errorCode:
          endpointType === EndpointType.CONTROLLERS
            ? ErrorCode.MISMATCHED_ENDPOINT_TYPE
            : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
        errorMessage: 'this endpoint is a broker: ask for endpoint type 1',
        clusterId,
        brokers: [],
      }
    }
    const brokers = cluster.brokers(context.requester)
    const hidden = request.includeFencedBrokers ? cluster.fencedBrokers(context.requester) : []
    const shownIds = new Set(brokers.map(({ nodeId }) => nodeId))
    const listed = [...brokers, ...hidden.filter(({ nodeId }) => !shownIds.has(nodeId))]
    const response = {
      clusterId,
      controllerId: cluster.controllerId(brokers),
      brokers: listed.map(({ nodeId: brokerId, host, port, rack }) => {
        const isFenced = !cluster.isAlive(brokerId)
        const isDiskFull = !isFenced && cluster.image.brokers.get(brokerId)!.isDiskFull
        const fault = cluster.demoted.get(brokerId)
        const demotion = fault === undefined ? '' : describeBrokerFault(fault)
        return { brokerId, host, port, rack, isFenced, isDiskFull, demotion }
      }),
      ...(request.includeClusterAuthorizedOperations && {
        clusterAuthorizedOperations: clusterOperations(permissions.authorizerFor(context.requester)),
      }),
    }
    return request.includeSecurity
      ? describeSecurity().then((security) => ({ ...response, security }))
      : response
  }
}
