/** Names the owner of a scheduled message, and tells a scheduler what the owner of a recurring one may write now. */
import { parseScheduleOwner, type ScheduleOwner, scheduleTopicOf } from '@millrace/base'
import { SCRAM_TYPES } from '@millrace/login'
import { credentialKey, type SecurityImage } from '@millrace/metadata'
import { ANONYMOUS, type Permissions, type RequestContext, type Requester } from '@millrace/net'
import { ErrorCode, type Handler } from '@millrace/protocol'
import { listOtherHosts } from '../context/on-behalf.ts'
import type { ClientQuotas } from '../quotas/client-quotas.ts'
import type { ScheduleHolds } from '../quotas/schedule-holds.ts'
import type { ClusterView } from '../view/cluster-view.ts'

const CLIENT_ID_LENGTH_MAX = 200
/** A shorter wait for the quota only spreads occurrences that are due together. */
const COUNTED_WAIT_MS_MIN = 1000

/** The value of the owner header for this client's calls. */
export function ownerHeaderOf(requester: Requester, clusterId: string): string {
  const { principal, clientId, remote, isOwn, isTransitional, isStoredUser: isStored } = requester
  // Securing a cluster must not pause the schedules from the time before.
  const isRevocable = principal !== ANONYMOUS && isOwn !== true && isTransitional !== true
  return JSON.stringify({
    principal,
    clientId: clientId?.slice(0, CLIENT_ID_LENGTH_MAX),
    ...(isRevocable && { host: remote.host, isStored, clusterId }),
  } satisfies ScheduleOwner)
}

interface ReserveDependencies {
  readonly cluster: Pick<ClusterView, 'image'>
  readonly permissions: Permissions
  readonly clientQuotas: Pick<ClientQuotas, 'reserveScheduled'>
  readonly scheduleHolds: Pick<ScheduleHolds, 'add'>
}

export function reserveScheduleBytesHandler({
  cluster,
  permissions,
  clientQuotas,
  scheduleHolds,
}: ReserveDependencies): Handler<'ReserveScheduleBytes', RequestContext> {
  return ({ topic, owner: header, bytes }, { requester }) => {
    if (header === null) return clientQuotas.reserveScheduled(requester, [], 0)
    const owner = parseScheduleOwner(header)
    if (owner === null || bytes < 0) return { errorCode: ErrorCode.INVALID_REQUEST }
    const { principal, clientId = null, host, isStored, clusterId } = owner
    const { apiVersion, listener, wire, local } = requester
    const { security } = cluster.image
    const topics = [topic, scheduleTopicOf(topic)]
    const mayWriteFrom = (address: string): boolean => {
      const remote = { host: address, port: 0 }
      // With its own client id, the owner could pass for a node on the scheduler's listener.
      const asOwner: Requester = { apiVersion, listener, wire, local, remote, principal, clientId: null }
      const authorizer = permissions.authorizerFor(asOwner)
      return topics.every((name) => authorizer.allows({ operation: 'Write', type: 'topic', name }))
    }
    if (host !== undefined && clusterId === cluster.image.clusterId) {
      if (!mayWriteFrom(host) && !listOtherHosts(security, { principal, host }, topics).some(mayWriteFrom)) {
        scheduleHolds.add(topic, 'not-authorized')
        return { isRevoked: true }
      }
      if (isStored === true && !isStoredUser(principal, security)) {
        scheduleHolds.add(topic, 'user-deleted')
        return { isDeleted: true }
      }
    }
    // No budget spans the topics of different schedulers, or any tenant's scheduler could use up another tenant's.
    const scopes = [`topic ${topic}`, `scheduler ${requester.principal}`]
    const reservation = clientQuotas.reserveScheduled({ principal, clientId }, scopes, bytes)
    if ((reservation.waitMs ?? 0) >= COUNTED_WAIT_MS_MIN) scheduleHolds.add(topic, 'quota')
    return reservation
  }
}

function isStoredUser(principal: string, { credentials }: SecurityImage): boolean {
  const name = principal.slice(principal.indexOf(':') + 1)
  return Object.values(SCRAM_TYPES).some(
    (mechanism) => credentials.get(credentialKey({ name, mechanism })) !== undefined,
  )
}
