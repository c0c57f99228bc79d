/**
 * Reserves schema ids for a restored cluster. A backup can't know the clusters that were restored from it, or from a later backup.
 * So each restore leaves an empty object in the bucket, whose key holds its count of skipped ids. These objects are never deleted.
 */
import type { ObjectStore } from '@millrace/base'
import { type MetadataImage, skippedSchemaIds, skipSchemaIds } from '@millrace/metadata'
import { listAllKeys } from '@millrace/tiering'

const PREFIX = 'restores/schema-ids-'

/** @returns a count of skipped ids above that of the images, and of every earlier restore. @throws ObjectStoreError */
export async function reserveSchemaIds(
  store: ObjectStore,
  images: readonly MetadataImage[],
): Promise<number> {
  let highest = Math.max(...images.map(skippedSchemaIds))
  for await (const keys of listAllKeys(store, PREFIX))
    for (const digits of keys.map((key) => key.slice(PREFIX.length)))
      if (/^\d{10}$/.test(digits) && Number(digits) < 2 ** 31) highest = Math.max(highest, Number(digits))
  const skipped = skipSchemaIds(highest, 'restore')
  await store.put(PREFIX + String(skipped).padStart(10, '0'), [])
  return skipped
}
