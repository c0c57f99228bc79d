/** Checks that the objects of a backup are where its readers will look for them. */
import { type NodeId, type ObjectStore, ObjectStoreError } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteHead, RemoteStore } from '@millrace/protocol'
import { Catalog, isLost, listCheckpoints } from '@millrace/tiering'
import { BackupError } from './remote-state.ts'

/** One lost object must not stop all backups. */
const SAMPLES = 3

/**
 * Refuses a bucket that lacks the cluster's backups. Records that go to a wrong place may then leave the disks.
 * @throws ObjectStoreError
 */
export async function requireHome(
  store: ObjectStore,
  { storeId, backupKey, backedUpSinceMs }: RemoteStore,
  self: NodeId,
): Promise<void> {
  if (backedUpSinceMs < 0 || backupKey === '' || (await exists(store, backupKey))) return
  if ((await listCheckpoints(store, storeId)).length > 0) return
  throw new ObjectStoreError(
    'refused',
    `broker ${self} finds none of this cluster's backups in its bucket. Check that remote.storage.url is the same place ` +
      'for all brokers. If the bucket is new or was emptied, run `millrace backup now --full`',
  )
}

/**
 * After a change of the bucket, tiered records may be only in the old one.
 * @throws BackupError, ObjectStoreError
 */
export async function requireTieredRecords(store: ObjectStore, { topics }: MetadataImage): Promise<void> {
  for (const { name, partitions } of topics.values()) {
    for (const [index, { head }] of partitions.entries()) {
      const problem = head?.isTiered === true ? await firstObjectProblem(store, head) : null
      if (problem === null) continue
      throw new BackupError(
        `${name}-${index} has records that are not on disk, and ${problem}. ` +
          'If remote.storage.url has changed, copy the old objects there. Otherwise delete those records',
        true,
      )
    }
  }
}

/**
 * Looks for a few manifests of each other leader. With a folder that is not shared, or with different prefixes, every upload
 * succeeds and no backup can be restored.
 * @throws BackupError, ObjectStoreError
 */
export async function requireOneBucket(
  store: ObjectStore,
  { topics, remoteStore }: MetadataImage,
  self: NodeId,
): Promise<void> {
  const keys = new Map<NodeId, string[]>()
  for (const { partitions } of topics.values()) {
    for (const { leader, head } of partitions) {
      const known = keys.get(leader) ?? []
      const isOwn = head?.manifestKey.startsWith(remoteStore!.storeId) === true
      if (leader !== self && isOwn && known.length < SAMPLES) keys.set(leader, [...known, head.manifestKey])
    }
  }
  for (const [leader, ofLeader] of keys) {
    if ((await Promise.all(ofLeader.map((key) => exists(store, key)))).includes(true)) continue
    throw new BackupError(
      `broker ${self} can't find ${ofLeader[0]}, which belongs to a partition of broker ${leader}. ` +
        'Check that remote.storage.url is the same place for all brokers, then run `millrace backup now --full`',
      true,
    )
  }
}

async function firstObjectProblem(store: ObjectStore, head: RemoteHead): Promise<string | null> {
  try {
    const first = await new Catalog(store, 0).objects(head).next()
    if (first.done !== true) await store.get(first.value.key, { position: 0, length: 1 })
    return null
  } catch (error) {
    if (!isLost(error)) throw error
    return error.failure === 'missing' ? error.message : null
  }
}

async function exists(store: ObjectStore, key: string): Promise<boolean> {
  try {
    await store.get(key, { position: 0, length: 1 })
    return true
  } catch (error) {
    if (!isLost(error)) throw error
    return error.failure !== 'missing'
  }
}
