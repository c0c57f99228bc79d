/** Tells the requests of this cluster's nodes, which no quota may slow down, from those of clients. */
import { isNodeClientId, type NodeSecurity, type Requester } from '@millrace/net'

/** On a secured cluster the client id is not enough, because any client can choose it. */
export function isNodeRequester(requester: Requester, security: NodeSecurity | undefined): boolean {
  if (requester.wire !== 'native' || !isNodeClientId(requester.clientId)) return false
  if (security?.isSecured !== true || requester.isTransitional === true) return true
  return security.ownPrincipals.includes(requester.principal)
}
