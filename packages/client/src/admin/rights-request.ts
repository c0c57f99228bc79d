/**
 * Sends a change of ACLs, users or quotas with the metadata offset that the broker has just reported. So if this attempt is delayed
 * and arrives after a contrary change, the controller rejects it.
 */
import { clientSoftware, type Offset } from '@millrace/base'
import { NATIVE_CLIENT_NAME, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'

export async function requestRightsChange<
  Name extends 'CreateAcls' | 'DeleteAcls' | 'AlterUserScramCredentials' | 'AlterClientQuotas',
>(cluster: Cluster, api: Name, body: RequestInputOf<Name>, signal: AbortSignal): Promise<ResponseOf<Name>> {
  const software = clientSoftware(NATIVE_CLIENT_NAME, cluster.env)
  const { nativeWire, finalizedFeaturesEpoch } = await cluster.requestController(
    'ApiVersions',
    software,
    signal,
  )
  // Only Millrace has a native protocol.
  const order = nativeWire > 0 ? { knownOffset: finalizedFeaturesEpoch as Offset } : {}
  // The compiler can't tell that each of these requests is an object with that field.
  return await cluster.requestController(
    api,
    { ...(body as object), ...order } as RequestInputOf<Name>,
    signal,
  )
}
