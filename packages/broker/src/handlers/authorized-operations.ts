/** The operations that a caller may perform on a resource (KIP-430). Bit n stands for Kafka's operation number n. */
import type { Permissions, RequestContext } from '@millrace/net'
import { AclOperationCode, CLUSTER_NAME, clusterAction, ErrorCode } from '@millrace/protocol'
import type { Handler, Operation, RequestAuthorizer, RequestOf, ResponseInputOf } from '@millrace/protocol'
import { toResponsePromise } from '../context/response-promise.ts'

const CONFIG_OPERATIONS = ['DescribeConfigs', 'AlterConfigs'] as const
const OPERATIONS: Readonly<Record<'topic' | 'group' | 'cluster', readonly Operation[]>> = {
  topic: ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', ...CONFIG_OPERATIONS],
  group: ['Read', 'Delete', 'Describe', ...CONFIG_OPERATIONS],
  cluster: ['Create', 'Alter', 'Describe', 'ClusterAction', 'IdempotentWrite', ...CONFIG_OPERATIONS],
}

export function authorizedOperations(
  permit: RequestAuthorizer,
  type: keyof typeof OPERATIONS,
  name: string,
): number {
  let bits = 0
  for (const operation of OPERATIONS[type])
    if (permit.allows({ operation, type, name })) bits |= 1 << AclOperationCode[operation]
  return bits
}

/** Without Describe on the cluster, the caller gets no operations, as in Kafka. */
export function clusterOperations(permit: RequestAuthorizer): number {
  return permit.allows(clusterAction('Describe')) ? authorizedOperations(permit, 'cluster', CLUSTER_NAME) : 0
}

type DescribingApi = 'DescribeGroups' | 'ConsumerGroupDescribe' | 'ShareGroupDescribe'

/** Adds each group's authorized operations to a describe response, because coordinators know nothing about ACLs. */
export function withGroupOperations<N extends DescribingApi>(
  describe: Handler<N, RequestContext>,
  permissions: Permissions,
): Handler<N, RequestContext> {
  return (request, context) => {
    const pending = describe(request, context)
    // The compiler can't see through `N` that all these APIs have these fields.
    if (!(request as RequestOf<DescribingApi>).includeAuthorizedOperations) return pending
    return toResponsePromise<N>(pending).then((resolved) => {
      const response = resolved as ResponseInputOf<DescribingApi>
      const permit = permissions.authorizerFor(context.requester)
      const groups = response.groups.map((group) =>
        group.errorCode === ErrorCode.NONE
          ? { ...group, authorizedOperations: authorizedOperations(permit, 'group', group.groupId) }
          : group,
      )
      return { ...response, groups } as ResponseInputOf<N>
    })
  }
}
