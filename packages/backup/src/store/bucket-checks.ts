/** Checks that this broker's bucket is the cluster's. */
import { type NodeId, type ObjectStore, ObjectStoreError } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteStore } from '@millrace/protocol'
import { isLostObjectError, newestBackupKey, parseCheckpointKey, retryIfObjectLost } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import { type Checkpoint, listCheckpoints, readCheckpoint } from './checkpoint.ts'

/** How many manifests are checked per leader. With only one, a single lost object would stop garbage collection. */
const SAMPLES_PER_LEADER = 3

/**
 * Rejects a bucket that lacks the cluster's backups. Otherwise records could go to the wrong bucket, and then be deleted locally.
 * @throws ObjectStoreError
 */
export async function requireClusterBackups(
  store: ObjectStore,
  remoteStore: RemoteStore,
  self: NodeId,
): Promise<void> {
  if ((await findClusterBackups(store, remoteStore)) === 'none') throw noBackupsError(self)
}

/**
 * Which of the cluster's backups the bucket has. `older` means an incomplete copy, or a bucket that was rolled back.
 * @returns `newest` also if the cluster has made no backup. @throws ObjectStoreError
 */
export async function findClusterBackups(
  store: ObjectStore,
  remoteStore: RemoteStore,
): Promise<'newest' | 'older' | 'none'> {
  const key = newestBackupKey(remoteStore)
  if (key === '' || (await objectExists(store, key))) return 'newest'
  return (await listCheckpoints(store, remoteStore.storeId)).length > 0 ? 'older' : 'none'
}

export function noBackupsError(self: NodeId): ObjectStoreError {
  return new ObjectStoreError(
    'refused',
    `broker ${self} finds none of this cluster's backups in its bucket. Check that remote.storage.url is the same place ` +
      'for all brokers. If the bucket is new or was emptied, run `millrace backup now --full`',
  )
}

/**
 * Like `requireClusterBackups`, but for a cluster that makes no backups. The bucket must contain at least one of this cluster's
 * checkpoints. A new bucket passes this check once the cluster has written its next checkpoint there.
 * @throws ObjectStoreError
 */
export async function requireClusterCheckpoint(
  store: ObjectStore,
  { storeId }: RemoteStore,
  self: NodeId,
): Promise<void> {
  if ((await listCheckpoints(store, storeId)).length > 0) return
  throw new ObjectStoreError(
    'refused',
    `broker ${self} finds nothing under ${storeId}/backups in its bucket. Check that remote.storage.url is the same place for all brokers`,
  )
}

/**
 * Checks that all brokers of a cluster without backups use the same bucket. For every other broker that leads partitions, this
 * broker looks in its own bucket for a few manifests of those partitions. A backup checks all objects instead.
 * @throws BackupError, ObjectStoreError
 */
export async function requireSharedBucket(
  store: ObjectStore,
  { topics, remoteStore }: MetadataImage,
  self: NodeId,
): Promise<void> {
  const keys = new Map<NodeId, string[]>()
  for (const { partitions } of topics.values()) {
    for (const { leader, head } of partitions) {
      const known = keys.get(leader) ?? []
      const isOwn = head?.manifestKey.startsWith(remoteStore!.storeId) === true
      if (leader !== self && isOwn && known.length < SAMPLES_PER_LEADER)
        keys.set(leader, [...known, head.manifestKey])
    }
  }
  for (const [leader, manifestKeys] of keys) {
    if ((await Promise.all(manifestKeys.map((key) => objectExists(store, key)))).includes(true)) continue
    throw new BackupError(
      `broker ${self} can't find ${manifestKeys[0]}, which belongs to a partition of broker ${leader}. ` +
        'Check that remote.storage.url is the same place for all brokers',
      true,
    )
  }
}

/** @returns null if `key` is empty, or the backup is missing or corrupt. @throws ObjectStoreError */
export async function readBackupIfIntact(store: ObjectStore, key: string): Promise<Checkpoint | null> {
  const name = parseCheckpointKey(key)
  try {
    return name && (await retryIfObjectLost(() => readCheckpoint(store, name)))
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    return null
  }
}

/** For a read of an object that may be unreadable for good, as after the loss of its encryption key. */
export function nullIfRefused(error: unknown): null {
  if (error instanceof ObjectStoreError && error.failure === 'refused') return null
  throw error
}

/** @throws ObjectStoreError */
export async function objectExists(store: ObjectStore, key: string): Promise<boolean> {
  try {
    await store.get(key, { position: 0, length: 1 })
    return true
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    return error.failure !== 'missing'
  }
}
