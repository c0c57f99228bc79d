/**
 * Pins a backup, and commits its restore under a new store id, so that nothing is ever written under the old cluster's prefix.
 *
 * A pin of a store that never comes to exist would keep its backup for ever. So each attempt first records its store id in the
 * metadata. That fences the earlier attempts, whose pins it then deletes.
 *
 * Invariant: the pin of an attempt is deleted only when that attempt can no longer commit.
 */
import { ObjectStoreError, randomUuid, type Uuid } from '@millrace/base'
import type { RemoteStore } from '@millrace/protocol'
import { isLostObjectError } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import type { Checkpoint } from '../store/checkpoint.ts'
import { listPins, pinBackup } from '../store/pins.ts'
import { NO_BACKUPS } from '../store/remote-state.ts'

type Lineage = Pick<RemoteStore, 'ancestors' | 'takenOver'>

const PENDING_STORES_MAX = 32

/** @param records the metadata to restore. @throws BackupError, ObjectStoreError */
export async function commitRestore(
  dependencies: BackupDependencies,
  backup: Checkpoint,
  lineage: Lineage,
  records: Buffer,
): Promise<void> {
  const { state, context } = dependencies
  const storeId = randomUuid(context.env.entropy)
  const oldStoreId = context.cluster.image.remoteStore!.storeId
  const requireNoOtherRestore = (isOvertaken: boolean): void => {
    if (isOvertaken) throw new BackupError('Another restore of this cluster came first.', true)
  }
  let fenced: readonly Uuid[] = []
  await state.changeStore((present) => {
    requireNoOtherRestore(present!.storeId !== oldStoreId)
    if (present!.pendingStoreIds.includes(storeId)) return null
    fenced = present!.pendingStoreIds
    return { ...present!, pendingStoreIds: [...fenced, storeId].slice(-PENDING_STORES_MAX) }
  })
  try {
    await pin(dependencies, backup, storeId)
    await deletePins(dependencies, fenced)
    await state.changeStore(
      (present) => {
        if (present!.storeId === storeId) return null
        const newest = present!.pendingStoreIds.at(-1)
        requireNoOtherRestore(present!.storeId !== oldStoreId || newest !== storeId)
        return restoredStore({ ...present!, ...lineage, storeId }, context.env.clock.wallMs())
      },
      { restored: records },
    )
  } catch (error) {
    if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
    // The commit may still be on its way. Any change raises the revision, so that the controller rejects it from then on.
    await state.changeStore((present) => (present!.storeId === storeId ? null : present))
    if (context.cluster.image.remoteStore!.storeId === storeId) return
    await deletePins(dependencies, [storeId])
    throw error
  }
}

async function pin(
  { store, context: { env } }: BackupDependencies,
  backup: Checkpoint,
  ownerId: Uuid,
): Promise<void> {
  try {
    await pinBackup(store, backup, { ownerId, reason: 'cluster', atMs: env.clock.wallMs() }, env.entropy)
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    throw new BackupError(
      `The backup ${backup.name.id} has just expired (${error.message}). Choose another from \`millrace backup list\`.`,
      true,
    )
  }
}

/** A failure doesn't stop the restore, because a leftover pin only costs storage. */
async function deletePins({ store, context }: BackupDependencies, ownerIds: readonly Uuid[]): Promise<void> {
  if (ownerIds.length === 0) return
  try {
    const pins = (await listPins(store)).filter(({ ownerId }) => ownerIds.includes(ownerId))
    if (pins.length > 0) await store.delete(pins.map(({ key }) => key))
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    context.env.log.warn(
      { directories: ownerIds, error },
      'the pins of a failed restore could not be deleted. Delete these directories in the bucket',
    )
  }
}

function restoredStore(store: RemoteStore, nowWallMs: number): RemoteStore {
  return {
    ...store,
    backedUpSinceMs: store.backedUpSinceMs < 0 ? -1 : Math.floor(nowWallMs),
    ...NO_BACKUPS,
  }
}
