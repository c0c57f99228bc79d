/**
 * The roots of garbage collection: checkpoints, pins and the current metadata, reduced to the fields that it needs.
 *
 * Owns: a cache of the roots, which never change. Roots share equal heads, so an idle partition costs one head in all of them.
 */
import type { ObjectStore } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { type CheckpointName, retryIfObjectLost } from '@millrace/tiering'
import type { Pin, Root, RootHead } from '../core/roots.ts'
import { type Checkpoint, readCheckpoint } from '../store/checkpoint.ts'
import { readPinnedBackup } from '../store/pins.ts'

export class RootCache {
  readonly #store: ObjectStore
  readonly #roots = new Map<string, Root>()
  readonly #usedKeys = new Set<string>()
  #heads = new Map<string, RootHead>()

  constructor(store: ObjectStore) {
    this.#store = store
  }

  /** Returns the checkpoint if it has been read. */
  peek({ key }: CheckpointName): Root | undefined {
    return this.#roots.get(key)
  }

  /** @throws ObjectStoreError */
  checkpoint(name: CheckpointName): Promise<Root> {
    return this.#read(name.key, () => readCheckpoint(this.#store, name))
  }

  /** @throws ObjectStoreError */
  pin(pin: Pin): Promise<Root> {
    return this.#read(pin.key, () => readPinnedBackup(this.#store, pin))
  }

  current(image: MetadataImage): Root {
    return this.#toRoot(null, { image, goneTopics: [] })
  }

  /** Forgets the roots that were not asked for since the last call, and all heads except those of the others and of `current`. */
  evictUnused(current: Root): void {
    for (const key of this.#roots.keys()) if (!this.#usedKeys.has(key)) this.#roots.delete(key)
    this.#usedKeys.clear()
    this.#heads = new Map()
    for (const { heads } of [current, ...this.#roots.values()])
      for (const head of heads) this.#heads.set(head.id, head)
  }

  async #read(key: string, read: () => Promise<Checkpoint>): Promise<Root> {
    const root = this.#roots.get(key) ?? this.#toRoot(key, await retryIfObjectLost(read))
    this.#roots.set(key, root)
    this.#usedKeys.add(key)
    return root
  }

  #toRoot(key: string | null, { image, goneTopics, retention }: Omit<Checkpoint, 'name'>): Root {
    const heads: RootHead[] = []
    for (const topic of image.topics.values()) {
      for (const [index, { head }] of topic.partitions.entries()) {
        if (head === undefined) continue
        const partitionId = `${topic.id}/${index}`
        const id = `${partitionId} ${head.number} ${head.manifestKey} ${head.startOffset} ${head.endOffset}`
        if (!this.#heads.has(id)) this.#heads.set(id, { id, partitionId, head })
        heads.push(this.#heads.get(id)!)
      }
    }
    return { key, heads, remoteStore: image.remoteStore!, goneTopics, retention }
  }
}
