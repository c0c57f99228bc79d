/**
 * The large batches that share-partitions are delivering a few records at a time. Without the cache, each such fetch would read,
 * verify and decompress the whole batch again.
 *
 * Invariant: the batches take at most the limit plus one batch. The oldest ones are dropped first.
 */
import type { IndexedBatch } from '@millrace/record'

export class BatchCache {
  readonly #bytesMax: number
  /** Each batch with the list in which its reader finds it. */
  readonly #owners = new Map<IndexedBatch, IndexedBatch[]>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Adds the batch to `list`, and removes it from there when it is dropped. */
  add(batch: IndexedBatch, list: IndexedBatch[]): void {
    for (const oldest of this.#owners.keys()) {
      if (this.#bytes + batch.memoryBytes <= this.#bytesMax) break
      this.drop(oldest)
    }
    list.push(batch)
    this.#owners.set(batch, list)
    this.#bytes += batch.memoryBytes
  }

  drop(batch: IndexedBatch): void {
    const list = this.#owners.get(batch)!
    list.splice(list.indexOf(batch), 1)
    this.#owners.delete(batch)
    this.#bytes -= batch.memoryBytes
  }
}
