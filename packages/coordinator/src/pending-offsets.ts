/**
 * The offsets that open transactions have committed. They take effect when the transaction's commit marker is replayed.
 * This is a part of `GroupStore`, and only the store changes it.
 *
 * Invariant: the offsets of a partition are listed in log order, with at most one for each producer.
 */
import { getOrInsert, type ProducerId } from '@millrace/base'
import { pendingOffsetBytes } from './state-bytes.ts'
import type { CommittedOffset, OffsetKey } from './stored-group.ts'

export interface PendingOffset {
  readonly key: OffsetKey
  readonly producerId: ProducerId
  readonly value: CommittedOffset
  /**
   * True if a later offset commit for the same partition has taken effect. This pending offset must then be ignored, even if its
   * transaction commits. Compaction may remove this offset's record, and a replay must give the same state with or without it.
   */
  readonly isSuperseded: boolean
}

interface Entry extends PendingOffset {
  isSuperseded: boolean
}

export type ReadonlyPendingOffsets = Pick<
  PendingOffsets,
  'forPartition' | 'hasGroup' | 'countOf' | 'keysOf' | 'all'
>

const NO_ENTRIES: readonly Entry[] = []

export class PendingOffsets {
  /** Keyed by group id, then by `partitionKey`. Empty maps and lists are removed. */
  readonly #byGroup = new Map<string, Map<string, readonly Entry[]>>()
  readonly #byProducer = new Map<ProducerId, Set<Entry>>()
  readonly #countBytes: (groupId: string, change: number) => void

  constructor(countBytes: (groupId: string, change: number) => void) {
    this.#countBytes = countBytes
  }

  forPartition(key: OffsetKey): readonly PendingOffset[] {
    return this.#getEntries(key)
  }

  hasGroup(groupId: string): boolean {
    return this.#byGroup.has(groupId)
  }

  /** For how many partitions the group has pending offsets. */
  countOf(groupId: string): number {
    return this.#byGroup.get(groupId)?.size ?? 0
  }

  /** The partitions for which the group has pending offsets. */
  *keysOf(groupId: string): Generator<OffsetKey> {
    for (const entries of this.#byGroup.get(groupId)?.values() ?? []) yield entries[0]!.key
  }

  *all(): Generator<PendingOffset> {
    for (const entries of this.#byProducer.values()) yield* entries
  }

  /** Replaces the producer's earlier offset for the partition. */
  add(producerId: ProducerId, key: OffsetKey, value: CommittedOffset): void {
    const earlier = this.#getEntries(key).find((entry) => entry.producerId === producerId)
    if (earlier !== undefined) this.#remove(earlier)
    const entry = { key, producerId, value, isSuperseded: false }
    this.#setEntries(key, [...this.#getEntries(key), entry])
    getOrInsert(this.#byProducer, producerId, () => new Set()).add(entry)
    this.#countBytes(key.group, pendingOffsetBytes(key, value))
  }

  /** Marks the partition's pending offsets as superseded by a later non-transactional commit. */
  supersede(key: OffsetKey): void {
    for (const entry of this.#getEntries(key)) entry.isSuperseded = true
  }

  /** Deletes all pending offsets of the partition. Called when a tombstone is replayed. */
  delete(key: OffsetKey): void {
    for (const entry of this.#getEntries(key)) this.#remove(entry)
  }

  /** Removes the offsets of a transaction that has ended, and returns them. */
  endTransaction(producerId: ProducerId, isCommit: boolean): readonly PendingOffset[] {
    const ended = [...(this.#byProducer.get(producerId) ?? NO_ENTRIES)]
    for (const entry of ended) {
      if (isCommit) {
        const entries = this.#getEntries(entry.key)
        for (const earlier of entries.slice(0, entries.indexOf(entry))) earlier.isSuperseded = true
      }
      this.#remove(entry)
    }
    return ended
  }

  #getEntries(key: OffsetKey): readonly Entry[] {
    return this.#byGroup.get(key.group)?.get(partitionKey(key)) ?? NO_ENTRIES
  }

  #remove(entry: Entry): void {
    const { key, producerId, value } = entry
    const others = this.#getEntries(key).filter((other) => other !== entry)
    this.#setEntries(key, others)
    const ofProducer = this.#byProducer.get(producerId)!
    ofProducer.delete(entry)
    if (ofProducer.size === 0) this.#byProducer.delete(producerId)
    this.#countBytes(key.group, -pendingOffsetBytes(key, value))
  }

  #setEntries(key: OffsetKey, entries: readonly Entry[]): void {
    const byPartition = this.#byGroup.get(key.group) ?? new Map<string, readonly Entry[]>()
    if (entries.length > 0) byPartition.set(partitionKey(key), entries)
    else byPartition.delete(partitionKey(key))
    if (byPartition.size > 0) this.#byGroup.set(key.group, byPartition)
    else this.#byGroup.delete(key.group)
  }
}

export function partitionKey({ topic, partition }: OffsetKey): string {
  return `${partition} ${topic}`
}
