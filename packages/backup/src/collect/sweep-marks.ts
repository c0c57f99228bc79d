/**
 * The mark phase of garbage collection: finds the objects that the roots need, by their keys.
 *
 * Owns: for each partition, a summary of what its heads need. A partition's manifests are read again only when its heads or its
 * objects have changed, and only one partition's keys are in memory at a time.
 * Invariant: an object is reported as unused only if every manifest that could name it was read.
 */
import type { ObjectStoreError, Offset } from '@millrace/base'
import { type Catalog, isLostObjectError, parseLogKey, retryIfObjectLost } from '@millrace/tiering'
import type { Root, RootHead } from '../core/roots.ts'

interface PartitionHeads {
  /** The heads of this cluster's roots, and then those that only other clusters have. */
  readonly heads: RootHead[]
  ownCount: number
}

interface PartitionSummary extends PartitionHeads {
  /** The keys that the heads need in the directories of other partitions, as after the restore of a topic. */
  readonly borrowed: readonly string[]
  readonly needsOtherStore: boolean
  /** For each store whose directory had no unused object: how many objects were checked there. */
  readonly cleanCounts: Map<string, number>
}

interface UnreadableRoot {
  readonly root: Root
  readonly error: ObjectStoreError
}

export class Marks {
  /** The first root with a manifest or a page that could not be read since the last `update`. */
  #unreadable: UnreadableRoot | null = null
  readonly #catalog: Catalog
  readonly #summaries = new Map<string, PartitionSummary>()
  #roots: readonly Root[] = []
  #borrowed = new Set<string>()
  /** The partition indexes in which nothing may be deleted. A restored topic keeps the indexes of the topic that it borrows from. */
  #blockedIndexes = new Set<string>()

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  /** Whether this cluster's roots may need an object in the store of another cluster. */
  get needsOtherStore(): boolean {
    return this.#unreadable !== null || [...this.#summaries.values()].some((one) => one.needsOtherStore)
  }

  /** Why some unused objects can't be found, in words for an operator; null if all can. */
  get problem(): string | null {
    if (this.#unreadable === null) return null
    const { root, error } = this.#unreadable
    const remedy = root.key === null ? '' : `. Put it back, or delete ${root.key}, which needs it`
    return `some old records stay in the bucket, because ${error.message}${remedy}`
  }

  /** Sets the roots. @param own the roots of the cluster with the store `storeId`. @throws ObjectStoreError */
  async update(storeId: string, own: readonly Root[], others: readonly Root[]): Promise<void> {
    this.#roots = [...own, ...others]
    this.#unreadable = null
    this.#blockedIndexes = new Set()
    const partitions = groupHeads(own, others)
    for (const [partitionId, summary] of this.#summaries)
      if (!isSame(summary, partitions.get(partitionId))) this.#summaries.delete(partitionId)
    for (const [partitionId, partition] of partitions) {
      if (this.#summaries.has(partitionId)) continue
      const needed = await this.#readNeededKeys(partition)
      if (needed === null) continue
      const keys = [...needed.keys]
      this.#summaries.set(partitionId, {
        ...partition,
        borrowed: keys.filter((key) => partitionIdOf(key) !== partitionId),
        needsOtherStore: keys.slice(0, needed.ownCount).some((key) => !key.startsWith(storeId)),
        cleanCounts: new Map(),
      })
    }
    this.#borrowed = new Set([...this.#summaries.values()].flatMap(({ borrowed }) => borrowed))
  }

  /** @param keys objects in the directory of one partition in one store. @throws ObjectStoreError */
  async findUnused(storeId: string, partitionId: string, keys: readonly string[]): Promise<string[]> {
    if (this.#blockedIndexes.has(indexOf(partitionId))) return []
    const summary = this.#summaries.get(partitionId)
    if (keys.length === (summary?.cleanCounts.get(storeId) ?? 0)) return []
    const needed = await this.#readNeededKeys(summary ?? { heads: [], ownCount: 0 })
    if (needed === null) return []
    const unused = keys.filter((key) => !needed.keys.has(key))
    summary?.cleanCounts.set(storeId, keys.length - unused.length)
    return unused.filter((key) => !this.#borrowed.has(key))
  }

  /** @returns the keys, beginning with the `ownCount` that this cluster's heads need; null if they can't all be known */
  async #readNeededKeys({
    heads,
    ownCount,
  }: PartitionHeads): Promise<{ keys: Set<string>; ownCount: number } | null> {
    const needed = { keys: new Set<string>(), ownCount: 0 }
    const markedPages = new Map<string, Offset>()
    for (const [at, head] of heads.entries()) {
      try {
        await retryIfObjectLost(() => this.#mark(head, needed.keys, markedPages))
      } catch (error) {
        if (!isLostObjectError(error)) throw error
        // A summary may hold an equal head of an earlier sweep.
        const hasHead = (root: Root): boolean => root.heads.some(({ id }) => id === head.id)
        this.#unreadable ??= { root: this.#roots.find(hasHead)!, error }
        this.#blockedIndexes.add(indexOf(head.partitionId))
        return null
      }
      if (at < ownCount) needed.ownCount = needed.keys.size
    }
    return needed
  }

  /** @param markedPages for each page, the offset from which its objects are marked. A long log's heads share most pages. */
  async #mark({ head }: RootHead, keys: Set<string>, markedPages: Map<string, Offset>): Promise<void> {
    const { pages } = await this.#catalog.readManifest(head)
    let from = head.startOffset
    for (const { key, endOffset } of pages) {
      if (endOffset <= from) continue
      if ((markedPages.get(key) ?? Infinity) > from) break
      from = endOffset
    }
    for await (const { key } of this.#catalog.listRequiredObjects(head, from)) keys.add(key)
    for (const { key, endOffset } of pages)
      if (endOffset > from && endOffset <= head.endOffset) markedPages.set(key, from)
  }
}

/** @returns `TOPIC ID/PARTITION`; null for a key that is not a partition's object */
export function partitionIdOf(key: string): string | null {
  const parsed = parseLogKey(key)
  return parsed && `${parsed.topicId}/${parsed.partition}`
}

export function indexOf(partitionId: string): string {
  return partitionId.split('/')[1]!
}

function groupHeads(own: readonly Root[], others: readonly Root[]): Map<string, PartitionHeads> {
  const partitions = new Map<string, PartitionHeads>()
  const seen = new Set<RootHead>()
  for (const [at, { heads }] of [...own, ...others].entries()) {
    for (const head of heads) {
      if (seen.has(head)) continue
      seen.add(head)
      const partition = partitions.get(head.partitionId) ?? { heads: [], ownCount: 0 }
      partitions.set(head.partitionId, partition)
      partition.heads.push(head)
      if (at < own.length) partition.ownCount++
    }
  }
  return partitions
}

function isSame(one: PartitionHeads, other: PartitionHeads | undefined): boolean {
  return (
    one.ownCount === other?.ownCount &&
    one.heads.length === other.heads.length &&
    one.heads.every(({ id }, at) => id === other.heads[at]!.id)
  )
}
