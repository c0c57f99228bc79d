/**
 * Reserves schema ids for a restored cluster. A backup can't know the clusters that were restored from it, or from a later backup.
 * So each restore leaves an empty object in the bucket, whose key holds its count of skipped ids. These objects are never deleted.
 * All functions throw `ObjectStoreError`.
 */
import type { ObjectStore } from '@millrace/base'
import { type MetadataImage, skippedSchemaIds, skipSchemaIds } from '@millrace/metadata'
import { listAllKeys } from '../store/checkpoint.ts'

const PREFIX = 'restores/schema-ids-'

/** @returns a count of skipped ids above that of the images, and of every earlier restore */
export async function reserveSchemaIds(
  store: ObjectStore,
  images: readonly MetadataImage[],
): Promise<number> {
  const highest = Math.max(await readReservation(store), ...images.map(skippedSchemaIds))
  const skipped = skipSchemaIds(highest, 'restore')
  await writeReservation(store, skipped)
  return skipped
}

/** Makes the restores from `target` skip the ids of all earlier restores from `source`. */
export async function copySchemaIdReservation(source: ObjectStore, target: ObjectStore): Promise<void> {
  const skipped = await readReservation(source)
  if (skipped > (await readReservation(target))) await writeReservation(target, skipped)
}

async function readReservation(store: ObjectStore): Promise<number> {
  let highest = 0
  for await (const keys of listAllKeys(store, PREFIX))
    for (const digits of keys.map((key) => key.slice(PREFIX.length)))
      if (/^\d{10}$/.test(digits) && Number(digits) < 2 ** 31) highest = Math.max(highest, Number(digits))
  return highest
}

function writeReservation(store: ObjectStore, skipped: number): Promise<void> {
  return store.put(PREFIX + String(skipped).padStart(10, '0'), [])
}
