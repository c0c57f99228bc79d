/**
 * Copies a backup to another bucket, under the same keys. The source is only read.
 *
 * The empty object `restores/copy-STORE-NUMBER` marks a backup as a copy. A cluster may delete the objects of copies, but the same
 * keys can also belong to a live cluster: the target may be the source under another address, or its replica.
 *
 * Invariants: the checkpoint is written last, so an unfinished copy is not listed as a backup. A backup that the target already
 * had is never marked. All functions throw `ObjectStoreError`.
 */
import { mapConcurrent, type ObjectStore, type ObjectStoreError, Semaphore } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import {
  Catalog,
  type CheckpointName,
  decodeEnvelope,
  decodeObject,
  isLostObjectError,
  type RequiredObject,
  retryIfObjectLost,
} from '@millrace/tiering'
import { type Checkpoint, listCheckpoints, readCheckpoint, writeCheckpoint } from '../store/checkpoint.ts'
import { copySchemaIdReservation } from './restored-schema-ids.ts'

export interface CopyOptions {
  /** Called with the record bytes of each object that the target has now, also if it had the object before. */
  onProgress?(bytes: number): void
  /** Called once for each object that is missing or corrupt in the source. Without it, such an object fails the copy. */
  readonly onLost?: ((error: ObjectStoreError) => void) | undefined
}

export interface CopyResult {
  /** The number of objects that were written, without the checkpoint. */
  readonly objects: number
  /** Whether no other cluster uses the copy, so that the restored cluster may take it over. */
  readonly isExclusive: boolean
}

const PARTITIONS_AT_ONCE = 4
const OBJECTS_AT_ONCE = 8
/** Memory holds at most this many large objects, besides the small ones. */
const LARGE_OBJECTS_AT_ONCE = 4
const SMALL_OBJECT_BYTES_MAX = 2 ** 20
const CACHE_BYTES = 8 * 2 ** 20

/** Skips the objects that the target has, so a repeated call resumes the copy. */
export async function copyBackup(
  source: ObjectStore,
  target: ObjectStore,
  backup: Checkpoint,
  options: CopyOptions = {},
): Promise<CopyResult> {
  const { name } = backup
  const marker = markerKey(name)
  const hasCheckpoint = await hasIntactCheckpoint(target, name)
  // If both have the backup and its marker, they may be one place.
  const maybeSource = hasCheckpoint && (await exists(source, marker))
  if (!(await exists(target, name.key)) && !(await exists(target, marker))) await target.put(marker, [])
  const copy = new ObjectCopy(source, target, options.onLost)
  await copy.run(backup, (bytes) => options.onProgress?.(bytes))
  await copySchemaIdReservation(source, target)
  if (!hasCheckpoint) await writeCheckpoint(target, backup)
  const isExclusive = !maybeSource && (await isExclusiveCopy(target, backup))
  // Until the checkpoint was there, another cluster's garbage collection took the copied objects for orphans.
  if (!isExclusive && !hasCheckpoint) await copy.run(backup, () => {})
  return { objects: copy.objects, isExclusive }
}

/** Whether the stores that the backup descends from hold only copies here, and no other cluster descends from them. */
export async function isExclusiveCopy(store: ObjectStore, { name, image }: Checkpoint): Promise<boolean> {
  const lineage = new Set<string>([...image.remoteStore!.ancestors, name.storeId])
  if (!(await exists(store, markerKey(name)))) return false
  for (const storeId of await store.folders('')) {
    const names = await listCheckpoints(store, storeId)
    if (lineage.has(storeId)) {
      for (const other of names) if (!(await exists(store, markerKey(other)))) return false
    } else if (names.length > 0 && (await mayDescendFrom(store, names.at(-1)!, lineage))) return false
  }
  return true
}

class ObjectCopy {
  objects = 0
  readonly #source: Catalog
  readonly #target: Catalog
  readonly #onLost: CopyOptions['onLost']
  readonly #reportedLosses = new Set<string>()
  readonly #largeObjects = new Semaphore(LARGE_OBJECTS_AT_ONCE)

  constructor(source: ObjectStore, target: ObjectStore, onLost: CopyOptions['onLost']) {
    this.#source = new Catalog(source, CACHE_BYTES)
    this.#target = new Catalog(target, 0)
    this.#onLost = onLost
  }

  async run({ image }: Checkpoint, onProgress: (bytes: number) => void): Promise<void> {
    const partitions = [...image.topics.values()].flatMap((topic) => topic.partitions)
    const heads = partitions.flatMap(({ head }) => head ?? [])
    await mapConcurrent(heads, PARTITIONS_AT_ONCE, async (head) => {
      await mapConcurrent(await this.#listObjects(head), OBJECTS_AT_ONCE, async (needed) => {
        await this.#copyIfAbsent(needed)
        onProgress(needed.object?.bytes ?? 0)
      })
    })
  }

  /** Continues after a lost page of the manifest, so that only the objects of that page are left out. */
  async #listObjects(head: RemoteHead): Promise<RequiredObject[]> {
    const found = new Map<string, RequiredObject>()
    let from = head.startOffset
    const manifest = await this.#unlessLost(() => this.#source.readManifest(head))
    if (manifest === null) return []
    const ends = manifest.pages
      .map(({ endOffset }) => endOffset)
      .filter((end) => end > from && end < head.endOffset)
    for (const end of [...ends, head.endOffset]) {
      await this.#unlessLost(async () => {
        for await (const needed of this.#source.listRequiredObjects(head, from, end))
          found.set(needed.key, needed)
      })
      from = end
    }
    return [...found.values()]
  }

  async #copyIfAbsent(needed: RequiredObject): Promise<void> {
    const { key, sizeBytes = 1 } = needed
    if (await succeeds(this.#target.requireObject(key, sizeBytes))) return
    const copy = async (): Promise<void> => {
      const bytes = await this.#unlessLost(async () => verified(needed, await this.#source.store.get(key)))
      if (bytes === null) return
      await this.#target.store.put(key, [bytes])
      this.objects++
    }
    await (sizeBytes > SMALL_OBJECT_BYTES_MAX ? this.#largeObjects.run(copy) : copy())
  }

  async #unlessLost<Value>(read: () => Promise<Value>): Promise<Value | null> {
    try {
      return await retryIfObjectLost(read)
    } catch (error) {
      if (!isLostObjectError(error) || this.#onLost === undefined) throw error
      if (!this.#reportedLosses.has(error.message)) this.#onLost(error)
      this.#reportedLosses.add(error.message)
      return null
    }
  }
}

/** @returns `bytes`, if all their checksums are right */
function verified({ key, object }: RequiredObject, bytes: Buffer): Buffer {
  if (object === undefined) decodeEnvelope(key, bytes)
  else decodeObject(object, bytes)
  return bytes
}

function markerKey({ storeId, number }: CheckpointName): string {
  return `restores/copy-${storeId}-${number}`
}

async function mayDescendFrom(
  store: ObjectStore,
  name: CheckpointName,
  lineage: ReadonlySet<string>,
): Promise<boolean> {
  try {
    const { image } = await readCheckpoint(store, name)
    return image.remoteStore!.ancestors.some((id) => lineage.has(id))
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    return true
  }
}

function hasIntactCheckpoint(store: ObjectStore, name: CheckpointName): Promise<boolean> {
  return succeeds(retryIfObjectLost(() => readCheckpoint(store, name)))
}

/** Reads the object instead of listing it, because a listing may be stale. */
function exists(store: ObjectStore, key: string): Promise<boolean> {
  return succeeds(store.get(key))
}

/** @returns false if the read finds its object missing or corrupt */
async function succeeds(read: Promise<unknown>): Promise<boolean> {
  try {
    await read
    return true
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    return false
  }
}
