/** The deletions of one sweep. An object that the bucket refuses to delete, such as a locked one, doesn't stop the others. */
import { type ObjectStore, ObjectStoreError } from '@millrace/base'

const KEYS_PER_DELETE_MAX = 1000
/** Limits the requests that are spent on finding the refused keys, because the bucket may refuse all of them. */
const SPLITS_MAX = 100

export class Deletions {
  count = 0
  /** The first refusal. */
  refusal: ObjectStoreError | null = null
  readonly #store: ObjectStore
  #splits = 0
  #queue: string[] = []

  constructor(store: ObjectStore) {
    this.#store = store
  }

  /** @returns the keys that are certainly deleted. @throws ObjectStoreError if the bucket is unavailable */
  async delete(keys: readonly string[]): Promise<Set<string>> {
    const deleted = new Set<string>()
    for (let first = 0; first < keys.length; first += KEYS_PER_DELETE_MAX)
      await this.#deleteBatch(keys.slice(first, first + KEYS_PER_DELETE_MAX), deleted)
    this.count += deleted.size
    return deleted
  }

  /** Deletes the keys once they fill a request, or at the next `flush`. */
  async enqueue(keys: readonly string[]): Promise<void> {
    this.#queue = this.#queue.concat(keys)
    if (this.#queue.length >= KEYS_PER_DELETE_MAX) await this.flush()
  }

  async flush(): Promise<void> {
    await this.delete(this.#queue.splice(0))
  }

  async #deleteBatch(keys: readonly string[], deleted: Set<string>): Promise<void> {
    try {
      await this.#store.delete(keys)
      for (const key of keys) deleted.add(key)
    } catch (error) {
      if (!(error instanceof ObjectStoreError && error.failure === 'refused')) throw error
      this.refusal ??= error
      const kept = new Set(error.protectedKeys)
      // A store that names the refused keys has deleted the others.
      if (kept.size > 0) {
        for (const key of keys) if (!kept.has(key)) deleted.add(key)
        return
      }
      if (keys.length === 1 || this.#splits++ >= SPLITS_MAX) return
      const half = Math.ceil(keys.length / 2)
      // The newer half comes first: the refused keys of earlier sweeps pile up at the front.
      for (const part of [keys.slice(half), keys.slice(0, half)]) await this.#deleteBatch(part, deleted)
    }
  }
}
