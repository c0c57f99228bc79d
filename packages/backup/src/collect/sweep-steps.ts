/** The steps that garbage collection shares with `backup delete`. All functions throw `ObjectStoreError`. */
import type { ObjectStore, Uuid } from '@millrace/base'
import { type CheckpointName, parseLogKey, topicsPrefix } from '@millrace/tiering'
import type { Pin, Root } from '../core/roots.ts'
import { type BucketListing, selectRoots } from '../core/sweep-plan.ts'
import { listAllKeys, listCheckpoints, writeCheckpoint } from '../store/checkpoint.ts'
import { listPins, listStoreIds, readPinnedBackup } from '../store/pins.ts'
import type { Deletions } from './sweep-deletions.ts'
import { type Marks, partitionIdOf } from './sweep-marks.ts'
import type { RootCache } from './sweep-roots.ts'

export async function listBucket(store: ObjectStore): Promise<BucketListing> {
  const storeIds = await listStoreIds(store)
  // Pins come first, because a cluster releases a pin only after it has written the checkpoint that replaces it.
  const pins = await listPins(store, storeIds)
  const checkpoints = new Map<string, CheckpointName[]>()
  for (const storeId of storeIds) checkpoints.set(storeId, await listCheckpoints(store, storeId))
  return { checkpoints, pins }
}

/** Lists the checkpoints of the other clusters that may need objects in the swept stores. */
export async function findReaders(
  roots: RootCache,
  { checkpoints, pins }: BucketListing,
  swept: readonly string[],
  nowMs: number,
): Promise<CheckpointName[]> {
  const readers: CheckpointName[] = []
  for (const [storeId, names] of checkpoints) {
    if (swept.includes(storeId) || names.length === 0) continue
    const hasPin = pins.some(({ ownerId, reason }) => ownerId === storeId && reason !== 'user')
    // A restored cluster's stored checkpoints may name ancestors without having a pin.
    const { remoteStore, retention } = await roots.checkpoint(names.at(-1)!)
    // That cluster chooses its base by its own clock, which may be ahead.
    const itsNowMs = Math.max(nowMs, names.at(-1)!.writtenAtMs)
    if (hasPin || remoteStore.ancestors.some((id) => swept.includes(id)))
      readers.push(...selectRoots(names, retention?.deleteDelayMs ?? 0, itsNowMs))
  }
  return readers
}

export async function readRoots(
  cache: RootCache,
  names: readonly CheckpointName[],
  pins: readonly Pin[],
): Promise<Root[]> {
  const roots: Root[] = []
  for (const name of names) roots.push(await cache.checkpoint(name))
  for (const pin of pins) roots.push(await cache.pin(pin))
  return roots
}

/** Writes the checkpoints again that were pinned while this sweep deleted them, so that they are listed and can be restored. */
export async function putBackPinned(
  store: ObjectStore,
  pins: readonly Pin[],
  expired: readonly CheckpointName[],
  deleted: ReadonlySet<string>,
  ownId: string,
): Promise<void> {
  for (const { id, key, storeId } of expired) {
    const pin = pins.find(({ backupId }) => backupId === id)
    if (pin !== undefined && storeId === ownId && deleted.has(key))
      await writeCheckpoint(store, await readPinnedBackup(store, pin))
  }
}

/** @param numberMax returns the highest number of the objects that may be deleted in a partition's directory */
export async function sweepStore(
  {
    store,
    marks,
    deletions,
  }: { readonly store: ObjectStore; readonly marks: Marks; readonly deletions: Deletions },
  storeId: string,
  numberMax: (partitionId: string) => number,
): Promise<void> {
  let directory = { partitionId: '', keys: [] as string[] }
  const sweepDirectory = async (): Promise<void> => {
    if (directory.keys.length === 0) return
    await deletions.enqueue(await marks.findUnused(storeId, directory.partitionId, directory.keys))
  }
  for await (const keys of listAllKeys(store, topicsPrefix(storeId as Uuid))) {
    for (const key of keys) {
      const partitionId = partitionIdOf(key)
      if (partitionId === null) continue
      if (partitionId !== directory.partitionId) {
        await sweepDirectory()
        directory = { partitionId, keys: [] }
      }
      if (parseLogKey(key)!.number <= numberMax(partitionId)) directory.keys.push(key)
    }
  }
  await sweepDirectory()
  await deletions.flush()
}
