/**
 * Chooses between the offset APIs of consumer groups and those of share groups. If the caller does not give the group's type,
 * the consumer groups' API goes first, so that those groups need no further request.
 */
import { PartialFailureError } from '../cluster/batch-operation.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { CallOptions, CallScope } from '../retry/call-scope.ts'
import { isShareGroup } from './describe-groups.ts'
import { alterGroupOffsets, deleteGroupOffsets, listGroupOffsets } from './group-operations.ts'
import type { CommittedOffset } from './group-operations.ts'
import type { OffsetTarget } from './offset-target.ts'
import { alterShareOffsets, deleteShareOffsets, listShareOffsets } from './share-offsets.ts'
import type { ShareOffsetFilter } from './share-offsets.ts'
import { requireArray } from './require-list.ts'

/** Options of the calls that read or change a group's offsets. */
export interface GroupOffsetOptions extends CallOptions {
  /** The group's `type`, as in `listGroups`. By default the client finds it out, which can take more requests. */
  readonly type?: string | undefined
}

/** `Admin.listGroupOffsets`, for a client that has a `Cluster`. Unlike `listGroupOffsets`, it also serves share groups. */
export async function listOffsetsOfGroup(
  cluster: Cluster,
  group: string,
  options: GroupOffsetOptions & ShareOffsetFilter & { readonly includeExpired?: boolean | undefined },
  scope = cluster.scope(options),
): Promise<CommittedOffset[]> {
  if (typeof group !== 'string')
    throw new ConfigError("listGroupOffsets takes a group's name, such as 'billing'")
  const { type, includeNegative = false, includeExpired = false } = options
  // OffsetFetch reports no error for a share group, only no offsets.
  const listed = type === 'share' ? [] : await listGroupOffsets(cluster, group, includeNegative, scope)
  const committed = listed.filter(({ isExpired }) => includeExpired || isExpired !== true)
  if (committed.length > 0 || (type !== undefined && type !== 'share')) return committed
  return await listShareOffsets(cluster, group, options, scope)
}

export function alterOffsetsOfGroup(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetTarget[],
  options: GroupOffsetOptions & {
    readonly allowNegative?: boolean | undefined
    readonly metadata?: string | undefined
  },
  scope: CallScope,
): Promise<void> {
  const { type, allowNegative = false, metadata = '' } = options
  return changeByType(cluster, group, type, scope, {
    consumer: () => alterGroupOffsets(cluster, group, offsets, { allowNegative, metadata }, scope),
    share: () => alterShareOffsets(cluster, group, offsets, scope),
  })
}

export async function deleteOffsetsOfGroup(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  options: GroupOffsetOptions,
  scope: CallScope,
): Promise<void> {
  requireArray('deleteGroupOffsets', partitions, { topic: 'orders', partition: 0 })
  await changeByType(cluster, group, options.type, scope, {
    consumer: () => deleteGroupOffsets(cluster, group, partitions, scope),
    share: () => deleteShareOffsets(cluster, group, partitions, scope),
  })
}

async function changeByType(
  cluster: Cluster,
  group: string,
  type: string | undefined,
  scope: CallScope,
  change: Record<'consumer' | 'share', () => Promise<void>>,
): Promise<void> {
  if (type !== undefined) return await change[type === 'share' ? 'share' : 'consumer']()
  try {
    await change.consumer()
  } catch (error) {
    const errors = error instanceof PartialFailureError ? [...error.failures.values()] : [error]
    const isNotFound = errors.some(
      (each) => each instanceof BrokerError && each.code === 'GROUP_ID_NOT_FOUND',
    )
    if (!isNotFound || !(await isShareGroup(cluster, group, scope))) throw error
    await change.share()
  }
}
