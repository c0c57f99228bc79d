/** The rights of a principal for whom something is written later, such as the owner of a schedule. */
import type { SecurityImage } from '@millrace/metadata'
import { localRequester, type Requester } from '@millrace/net'
import { AclIndex, AclOperationCode, AclPermissionCode, AclResourceCode } from '@millrace/protocol'
import { coversHost } from '@millrace/protocol'

interface Delegator {
  readonly principal: string
  /** The address from which it has asked. */
  readonly host: string
}

/** A requester with the rights and quotas of a client, and none of this node's. */
export function onBehalfOf({
  principal,
  host,
  clientId = '',
}: Delegator & { readonly clientId?: string }): Requester {
  const { apiVersion, listener, wire, local } = localRequester(null, 0)
  const remote = { host, port: 0 }
  return { apiVersion, listener, wire, local, clientId, principal, remote, isForwarded: true }
}

/**
 * The addresses and ranges to which a writer may have moved: those of its own ACLs that allow writing to one of these topics.
 * A range that contains its former address is no move.
 */
export function listOtherHosts(
  { acls }: SecurityImage,
  { principal, host }: Delegator,
  topics: readonly string[],
): string[] {
  const index = new AclIndex()
  for (const acl of acls.values()) {
    const isForWrites = acl.operation === AclOperationCode.Write || acl.operation === AclOperationCode.All
    if (acl.principal === principal && isForWrites && acl.permissionType === AclPermissionCode.Allow)
      index.add(acl)
  }
  const hosts = topics
    .flatMap((topic) => index.matchingPatterns(AclResourceCode.topic, topic))
    .flatMap((byPrincipal) => [...byPrincipal.values()].flatMap((own) => [...own].map((acl) => acl.host)))
  return [...new Set(hosts)].filter((other) => !coversHost(other, host))
}
