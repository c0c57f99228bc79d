import type { ObjectStore } from '@millrace/base'
import { Catalog, type CheckpointName } from '@millrace/tiering'
import { Marks } from './sweep-marks.ts'
import { RootCache } from './sweep-roots.ts'

const CACHE_BYTES = 64 * 2 ** 20

/**
 * Finds the checkpoints that need objects in the store of another cluster, or whose manifests are lost. They keep those objects
 * from garbage collection, just as a pin does.
 * @param names the checkpoints of one store
 * @throws ObjectStoreError
 */
export async function findDependentCheckpoints(
  store: ObjectStore,
  names: readonly CheckpointName[],
): Promise<CheckpointName[]> {
  const roots = new RootCache(store)
  const marks = new Marks(new Catalog(store, CACHE_BYTES))
  const dependent: CheckpointName[] = []
  for (const name of names) {
    await marks.update(name.storeId, [await roots.checkpoint(name)], [])
    if (marks.needsOtherStore) dependent.push(name)
  }
  return dependent
}
