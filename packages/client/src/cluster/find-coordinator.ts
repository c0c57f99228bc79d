/** Which broker coordinates a consumer group. */
import type { Endpoint } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { BrokerError, MillraceError } from '../errors.ts'
import type { Cluster } from './cluster.ts'

const GROUP_KEY_TYPE = 0

/**
 * Asks any broker for the group's coordinator, without retries.
 * @throws BrokerError such as GROUP_AUTHORIZATION_FAILED, or COORDINATOR_NOT_AVAILABLE while the group has none
 */
export async function findCoordinator(
  cluster: Cluster,
  group: string,
  signal: AbortSignal | undefined,
): Promise<Endpoint> {
  const request = { key: group, keyType: GROUP_KEY_TYPE, coordinatorKeys: [group] }
  const response = await cluster.requestAny('FindCoordinator', request, { signal })
  // From version 4 on, the answer is a list.
  const found = response.coordinators[0] ?? response
  const what = `find the coordinator of group ${group}`
  if (found.errorCode !== ErrorCode.NONE) throw new BrokerError(found.errorCode, what, found.errorMessage)
  if (found.host === '') throw new MillraceError('BAD_ANSWER', `${what}: the answer names no address`, true)
  return { host: found.host, port: found.port }
}
