/** The decisions of `backup delete`: which checkpoints and pins go, and what the metadata says afterwards. */
import { assert, type Offset } from '@millrace/base'
import type { RemoteStore } from '@millrace/protocol'
import type { CheckpointName } from '@millrace/tiering'
import { isComplete, type RetentionPolicy } from './backup-retention.ts'
import type { Pin } from './roots.ts'
import { type BucketListing, isSettled, keepsBackup, rejectForeignCheckpoints } from './sweep-plan.ts'

export interface DeletionInput extends BucketListing {
  readonly current: RemoteStore
  /** The highest number of the checkpoints to delete. */
  readonly upToNumber: number
  readonly policy: RetentionPolicy
  readonly nowMs: number
}

export interface DeletionPlan {
  /** Of the cluster's own checkpoints, oldest first. */
  readonly deleted: readonly CheckpointName[]
  readonly kept: readonly CheckpointName[]
  /** The pins of this cluster's ended restores of topics. Garbage collection would release them after the next backups. */
  readonly released: readonly Pin[]
  /** The other pins that keep a whole backup. */
  readonly holding: readonly Pin[]
}

/** @throws ObjectStoreError if another cluster writes to this store */
export function planDeletion(input: DeletionInput): DeletionPlan {
  const { checkpoints, pins, current, upToNumber, policy, nowMs } = input
  const own = checkpoints.get(current.storeId) ?? []
  rejectForeignCheckpoints(own, current)
  const chosen = new Set(own.filter(({ number }) => number <= upToNumber).map(({ id }) => id))
  const base = { atMs: nowMs - policy.deleteDelayMs }
  const released = pins.filter(
    (pin) =>
      pin.reason === 'topic' &&
      pin.ownerId === current.storeId &&
      chosen.has(pin.backupId) &&
      isSettled(pin, base, policy),
  )
  const holding = pins.filter((pin) => !released.includes(pin) && keepsBackup(pin, input))
  const pinned = new Set(holding.map(({ backupId }) => backupId))
  const deleted = own.filter(({ id }) => chosen.has(id) && !pinned.has(id))
  for (const { storeId } of deleted) assert(storeId === current.storeId, 'a foreign backup is deleted')
  return { deleted, kept: own.filter((name) => !deleted.includes(name)), released, holding }
}

/** Whether the bucket has a cluster that may still collect its garbage, and that learns from checkpoints what this one reads. */
export function hasOtherCollector(
  { checkpoints }: BucketListing,
  { storeId, takenOver }: RemoteStore,
): boolean {
  const silent: readonly string[] = [storeId, ...takenOver]
  return [...checkpoints].some(([id, names]) => names.length > 0 && !silent.includes(id))
}

/** The store without any mention of the deleted checkpoints; null if it has none. */
export function withoutDeleted(
  store: RemoteStore,
  { deleted, kept }: Pick<DeletionPlan, 'deleted' | 'kept'>,
): RemoteStore | null {
  const { backupKey, verifiedKey, partial, verification } = store
  const isGone = (key: string | undefined): boolean => deleted.some((name) => name.key === key)
  const keys = [backupKey, verifiedKey, partial?.key, verification?.checkedKey, verification?.checkingKey]
  if (!keys.some(isGone)) return null
  // A later checkpoint was never recorded, so its backup may not have finished its checks in time.
  const earlier = kept.findLast((name) => isComplete(name) && name.key < backupKey)
  return {
    ...store,
    backupKey: isGone(backupKey) ? (earlier?.key ?? '') : backupKey,
    verifiedKey: isGone(verifiedKey) ? '' : verifiedKey,
    partial: isGone(partial?.key) ? null : partial,
    verification: verification && {
      ...verification,
      ...(isGone(verification.checkedKey) && { checkedKey: '' }),
      ...(isGone(verification.checkingKey) && { checkingKey: '', partitions: 0, offset: 0 as Offset }),
    },
  }
}
