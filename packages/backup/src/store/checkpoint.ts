/**
 * A checkpoint is a copy of the cluster's metadata, including each partition's head (the pointer to its remote log). In a backup,
 * the heads form a consistent snapshot. All functions throw `ObjectStoreError`.
 *
 * Invariant: no head is older than the same partition's head in a checkpoint with a lower number.
 */
import { type ObjectStore, ObjectStoreError, plural } from '@millrace/base'
import { imageRecords, MetadataDelta, MetadataImage } from '@millrace/metadata'
import {
  decodeMetadataRecords,
  encodeMetadataRecords,
  type RemoteStore,
  type ResponseOf,
  type StalePartition,
} from '@millrace/protocol'
import {
  type CheckpointName,
  checkpointsPrefix,
  decodeEnvelope,
  encodeEnvelope,
  parseCheckpointKey,
} from '@millrace/tiering'
import type { RetentionPolicy } from '../core/backup-retention.ts'

export interface Checkpoint {
  readonly name: CheckpointName
  readonly image: MetadataImage
  /** The topics that had a directory in the store, and were deleted before this checkpoint. */
  readonly goneTopics: readonly string[]
  /** The cluster's policy at that time. Old checkpoints have none. */
  readonly retention?: RetentionPolicy
  /** The partitions that could not be brought up to date. Present exactly if `name.isPartial`. */
  readonly stale?: readonly StalePartition[]
}

/** `ageMs` is the age of the newest complete backup. A restore of it would lose the writes of this period. */
export type BackupStatus = Pick<
  ResponseOf<'Backup'>,
  'isBackedUp' | 'backupId' | 'backupAtMs' | 'ageMs' | 'problem' | 'partial' | 'verification' | 'taskProblems'
>

export async function writeCheckpoint(
  store: ObjectStore,
  { name, image, ...fields }: Checkpoint,
): Promise<void> {
  await store.put(name.key, [encodeEnvelope(name.key, fields, encodeImage(image))])
}

export async function readCheckpoint(store: ObjectStore, name: CheckpointName): Promise<Checkpoint> {
  const { fields, payload } = decodeEnvelope<Omit<Checkpoint, 'name' | 'image'>>(
    name.key,
    await store.get(name.key),
  )
  return { ...fields, name, image: decodeImage(name.key, payload) }
}

export function encodeImage(image: MetadataImage): Buffer {
  return encodeMetadataRecords(imageRecords(image.with({ brokers: new Map(), deletedTopicIds: new Set() })))
}

export function decodeImage(key: string, bytes: Buffer): MetadataImage {
  const records = decodeMetadataRecords(bytes)
  if ('kind' in records)
    throw new ObjectStoreError('refused', `${key} needs a newer Millrace: ${records.reason}`)
  const empty = MetadataImage.empty('')
  return new MetadataDelta(empty).replayAll(records).apply(empty.position)
}

/** Every key with this prefix that sorts after `after`, in pages. */
export async function* listAllKeys(store: ObjectStore, prefix: string, after = ''): AsyncGenerator<string[]> {
  for (
    let keys = await store.list(prefix, after);
    keys.length > 0;
    keys = await store.list(prefix, keys.at(-1)!)
  )
    yield keys
}

/** Lists a store's checkpoints in ascending order of number. */
export async function listCheckpoints(store: ObjectStore, storeId: string): Promise<CheckpointName[]> {
  const names: CheckpointName[] = []
  for await (const keys of listAllKeys(store, checkpointsPrefix(storeId)))
    names.push(...keys.flatMap((key) => parseCheckpointKey(key) ?? []))
  return names
}

/** Lists all backups in the bucket, grouped by store id. The store with the newest backup comes last. */
export async function listBackups(store: ObjectStore): Promise<CheckpointName[]> {
  const stores: CheckpointName[][] = []
  for (const storeId of await store.folders('')) {
    const backups = (await listCheckpoints(store, storeId)).filter(({ isBackup }) => isBackup)
    if (backups.length > 0) stores.push(backups)
  }
  return stores.sort((a, b) => a.at(-1)!.atMs - b.at(-1)!.atMs).flat()
}

export function backupStatus(image: MetadataImage, nowWallMs: number): BackupStatus {
  const { remoteStore, topics } = image
  const newest = parseCheckpointKey(remoteStore?.backupKey ?? '')
  const sinceMs = remoteStore?.backedUpSinceMs ?? -1
  const isBackedUp = sinceMs >= 0
  const isEmpty = newest === null && topics.size === 0
  const ageOf = (atMs: number): number =>
    isBackedUp && !isEmpty ? Math.max(0, Math.round(nowWallMs - atMs)) : 0
  const { partial = null, verification = null, taskProblems = [] } = remoteStore ?? {}
  const partialName = isBackedUp ? parseCheckpointKey(partial?.key ?? '') : null
  const verified = parseCheckpointKey(remoteStore?.verifiedKey ?? '')
  return {
    isBackedUp,
    backupId: newest?.id ?? null,
    backupAtMs: newest?.atMs ?? -1,
    ageMs: ageOf(newest?.atMs ?? sinceMs),
    problem: remoteStore?.problem ?? null,
    partial: partialName && {
      backupId: partialName.id,
      backupAtMs: partialName.atMs,
      staleCount: partial!.staleCount,
      stale: partial!.stale,
    },
    verification: verification && {
      backupId: verified?.id ?? null,
      backupAtMs: verified?.atMs ?? -1,
      ageMs: ageOf(verified?.atMs ?? Math.max(sinceMs, verification.sinceMs)),
      lostCount: verification.lost.length,
    },
    taskProblems: [...taskProblems, ...describeLosses(verification)],
  }
}

function describeLosses(verification: RemoteStore['verification']): RemoteStore['taskProblems'] {
  const count = verification?.lost.length ?? 0
  if (count === 0) return []
  const message = `a backup has lost objects in ${plural(count, 'partition')}, such as ${verification!.loss}`
  return [{ task: 'verification', message }]
}
