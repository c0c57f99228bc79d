/**
 * Remembers which remote logs were found whole in this broker's bucket, so that a backup checks only the objects that are new.
 *
 * Invariant: every object of a remembered head has existed in this bucket since this process started.
 */
import type { ObjectStore, Uuid } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { topicsPrefix } from '@millrace/tiering'
import { findFirstLoss, type Loss } from '../verify/verification.ts'

interface SeenLog {
  readonly head: RemoteHead
  /** Some of the head's keys, which `forgetVanished` looks for. */
  readonly keys: readonly string[]
}

const KEYS_MAX = 20_000
const LISTINGS_PER_CALL = 2

export class SeenObjects {
  readonly #store: ObjectStore
  readonly #logs = new Map<string, SeenLog>()
  /** The last key that `forgetVanished` has listed. */
  #listedKey = ''

  constructor(store: ObjectStore) {
    this.#store = store
  }

  /**
   * @param id names the partition
   * @param lostOffset where verification has found a loss. That object is downloaded, because it may exist and be corrupt.
   * @throws ObjectStoreError
   */
  async findLoss(id: string, head: RemoteHead, lostOffset?: number): Promise<Loss | null> {
    const seen = lostOffset === undefined ? this.#logs.get(id) : undefined
    if (seen?.head.manifestKey === head.manifestKey) return null
    const suspect = Math.max(lostOffset ?? Infinity, head.startOffset)
    const keysMax = Math.ceil(KEYS_MAX / (this.#logs.size + 1))
    const keys = [head.manifestKey, ...(seen?.keys.slice(1) ?? [])]
    const loss = await findFirstLoss(
      this.#store,
      head,
      {
        base: seen?.head,
        shouldRead: ({ startOffset, endOffset }) => startOffset <= suspect && suspect < endOffset,
      },
      ({ key }) => keys.push(key),
    )
    if (loss === null) this.#logs.set(id, { head, keys: keys.slice(0, keysMax) })
    else this.#logs.delete(id)
    return loss
  }

  /** Forgets the partitions for which `isKept` returns false. */
  retain(isKept: (id: string) => boolean): void {
    for (const id of this.#logs.keys()) if (!isKept(id)) this.#logs.delete(id)
  }

  /**
   * Lists the next part of the store, and forgets the partitions that lack an object there. At a fixed cost, this notices a bucket
   * that is partly emptied: at once if it is small. A key that was rightly deleted only causes one needless check.
   * @throws ObjectStoreError
   */
  async forgetVanished(storeId: Uuid): Promise<void> {
    if (this.#logs.size === 0) return
    const prefix = topicsPrefix(storeId)
    const after = this.#listedKey
    const listed = new Set<string>()
    let last = after
    for (let listings = 0; listings < LISTINGS_PER_CALL; listings++) {
      const keys = await this.#store.list(prefix, last)
      for (const key of keys) listed.add(key)
      last = keys.at(-1) ?? ''
      if (last === '') break
    }
    this.#listedKey = last
    const hasVanished = (key: string): boolean =>
      key.startsWith(prefix) && key > after && (last === '' || key < last) && !listed.has(key)
    this.retain((id) => !this.#logs.get(id)!.keys.some(hasVanished))
  }
}
