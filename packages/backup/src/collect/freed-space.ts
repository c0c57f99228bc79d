/** Adds up the objects that only some backups need. Listings have no sizes, so objects that no manifest names are left out. */
import { type Catalog, isLostObjectError } from '@millrace/tiering'
import type { Root, RootHead } from '../core/roots.ts'
import { indexOf, type Marks, partitionIdOf } from './sweep-marks.ts'

export interface FreedSpace {
  /** For each backup, the bytes of which it is the last user. */
  readonly byBackup: readonly number[]
  /** By topic id. */
  readonly byTopic: ReadonlyMap<string, number>
}

interface Use {
  readonly at: number
  readonly topicId: string
  readonly bytes: number
}

/**
 * @param backups oldest first
 * @param marks has the roots that stay
 * @throws ObjectStoreError
 */
export async function measureFreedSpace(
  catalog: Catalog,
  marks: Marks,
  storeId: string,
  backups: readonly Root[],
): Promise<FreedSpace> {
  const freed = { byBackup: backups.map(() => 0), byTopic: new Map<string, number>() }
  const lastUsers = new Map(backups.flatMap(({ heads }, at) => heads.map((head) => [head, at] as const)))
  // Only partitions of the same index share objects, so the keys of one index are in memory at a time.
  for (const heads of Map.groupBy(lastUsers, ([head]) => indexOf(head.partitionId)).values()) {
    const uses = await readLastUses(catalog, storeId, heads)
    for (const [partitionId, keys] of Map.groupBy(uses.keys(), (key) => partitionIdOf(key)!)) {
      for (const key of await marks.findUnused(storeId, partitionId, keys)) {
        const { at, topicId, bytes } = uses.get(key)!
        freed.byBackup[at]! += bytes
        freed.byTopic.set(topicId, (freed.byTopic.get(topicId) ?? 0) + bytes)
      }
    }
  }
  return freed
}

async function readLastUses(
  catalog: Catalog,
  storeId: string,
  heads: readonly (readonly [RootHead, number])[],
): Promise<Map<string, Use>> {
  const uses = new Map<string, Use>()
  for (const [{ head, partitionId }, at] of heads.toSorted((a, b) => a[1] - b[1])) {
    const topicId = partitionId.split('/')[0]!
    try {
      for await (const { key, sizeBytes: bytes } of catalog.listRequiredObjects(head))
        if (bytes !== undefined && key.startsWith(storeId)) uses.set(key, { at, topicId, bytes })
    } catch (error) {
      // A backup with a lost manifest can be deleted, too. The sum is then lower than what it frees.
      if (!isLostObjectError(error)) throw error
    }
  }
  return uses
}
