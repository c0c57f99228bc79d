/** Describes classic, KIP-848 and share groups. Each type has its own API, which reports groups of other types as missing. */
import type { Endpoint } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { findCoordinator } from '../cluster/find-coordinator.ts'
import { withVersionFallback } from '../cluster/older-brokers.ts'
import { type ItemOutcome, resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import { BrokerError, MillraceError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { describeClassicGroup, describeConsumerGroup, describeShareGroup } from './group-description.ts'
import type { GroupDescription } from './group-description.ts'
import { requireList } from './require-list.ts'

/** A group's description or error. Null if no group of the queried type has that id. */
type GroupLookupResult = ItemOutcome<GroupDescription> | null

/**
 * Errors which show that a group is not of the queried type, `consumer` or `share`. UNSUPPORTED_VERSION means that the type is
 * disabled. INVALID_GROUP_ID means that the id is empty, which only classic groups allow.
 */
export const OTHER_GROUP_TYPE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INVALID_GROUP_ID,
])

/** @throws BrokerError GROUP_ID_NOT_FOUND */
export async function describeGroups(
  cluster: Cluster,
  groups: readonly string[],
  includeRaw: boolean,
  scope: CallScope,
): Promise<GroupDescription[]> {
  requireList('describeGroups', groups, 'billing')
  return await runBatchOperation(
    cluster,
    { what: 'describe groups', keys: groups },
    scope,
    async (pending, signal) => {
      const outcomes = await Promise.all(
        pending.map((group) => describeGroup(cluster, group, includeRaw, signal)),
      )
      return new Map(pending.map((group, at) => [group, outcomes[at]!]))
    },
  )
}

async function describeGroup(
  cluster: Cluster,
  group: string,
  includeRaw: boolean,
  signal: AbortSignal,
): Promise<ItemOutcome<GroupDescription>> {
  const what = `describe group ${group}`
  const needs = cluster.needs('describe', { group })
  const coordinator = await findCoordinator(cluster, group, signal)
  const describeClassic = async (): Promise<GroupLookupResult> => {
    const found = requireFirstGroup(
      what,
      await cluster.request(coordinator, 'DescribeGroups', { groups: [group] }, { signal }),
    )
    // Older brokers describe an unknown group as dead.
    const isDead = found.errorCode === ErrorCode.NONE && found.groupState === 'Dead'
    if (isDead || found.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return null
    return resultOrError(found.errorCode, what, null, () => describeClassicGroup(found, includeRaw), needs)
  }
  const describeConsumer = async (): Promise<GroupLookupResult> => {
    const request = { groupIds: [group] }
    const found = requireFirstGroup(
      what,
      await cluster.request(coordinator, 'ConsumerGroupDescribe', request, { signal }),
    )
    // The group may have become classic between the two requests.
    if (OTHER_GROUP_TYPE_ERRORS.has(found.errorCode)) return await describeClassic()
    return resultOrError(
      found.errorCode,
      what,
      found.errorMessage,
      () => describeConsumerGroup(found, includeRaw),
      needs,
    )
  }
  return (
    (await describeClassic()) ??
    (await withVersionFallback(describeConsumer, () => Promise.resolve(null))) ??
    (await lookUpShareGroup(cluster, coordinator, group, includeRaw, signal)) ??
    new BrokerError(ErrorCode.GROUP_ID_NOT_FOUND, what)
  )
}

export function isShareGroup(cluster: Cluster, group: string, scope: CallScope): Promise<boolean> {
  return cluster.retrying(`describe group ${group}`, scope, async (signal) => {
    const coordinator = await findCoordinator(cluster, group, signal)
    const found = await lookUpShareGroup(cluster, coordinator, group, false, signal)
    if (found instanceof BrokerError) throw found
    return found !== null
  })
}

function lookUpShareGroup(
  cluster: Cluster,
  coordinator: Endpoint,
  group: string,
  includeRaw: boolean,
  signal: AbortSignal,
): Promise<GroupLookupResult> {
  const what = `describe group ${group}`
  const describe = async (): Promise<GroupLookupResult> => {
    const response = await cluster.request(
      coordinator,
      'ShareGroupDescribe',
      { groupIds: [group] },
      { signal },
    )
    const found = requireFirstGroup(what, response)
    if (OTHER_GROUP_TYPE_ERRORS.has(found.errorCode)) return null
    const needs = cluster.needs('describe', { group })
    return resultOrError(
      found.errorCode,
      what,
      found.errorMessage,
      () => describeShareGroup(found, includeRaw),
      needs,
    )
  }
  return withVersionFallback(describe, () => Promise.resolve(null))
}

export function requireFirstGroup<Group>(
  what: string,
  { groups: [found] }: { readonly groups: readonly Group[] },
): Group {
  if (found === undefined) throw new MillraceError('BAD_ANSWER', `${what}: the broker's response lacks it`)
  return found
}
