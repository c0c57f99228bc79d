/**
 * The transactional ids of one partition of `__transaction_state`, as its log has them.
 *
 * Invariant: only `replay` changes the store. Each record holds a whole state, so a compacted log gives the same store.
 */
import { getOrInsert, type Offset, PrincipalUsage } from '@millrace/base'
import type { TransactionRecord } from '@millrace/protocol'
import { isOpen, type TopicPartitions, type TransactionState } from './transaction-state.ts'

export interface StoredTransaction {
  readonly transactionalId: string
  readonly state: TransactionState
  /** The offset after the id's last record. A response that reveals `state` waits until this is committed. */
  readonly endOffset: Offset
}

/** Estimated memory per transactional id. A rough value is enough, because the limits only prevent unbounded growth. */
const ID_BYTES = 400
/** Estimated extra memory of an open transaction, for its timeout entry or the task that sends its markers. */
const OPEN_TXN_BYTES = 800
const TOPIC_BYTES = 120
/** Estimated memory per partition of a transaction, including its entry in the marker queue. */
const PARTITION_BYTES = 24

export class TransactionStore {
  /** Estimated memory, by owner. */
  readonly usage = new PrincipalUsage()
  /** The part of `usage` that is in ids without an open transaction. */
  readonly idleUsage = new PrincipalUsage()
  readonly #byId = new Map<string, StoredTransaction>()
  /** Each owner's transactional ids without an open transaction, least recently written first. */
  readonly #idle = new Map<string, Set<StoredTransaction>>()

  get size(): number {
    return this.#byId.size
  }

  /** Estimated memory. */
  get bytes(): number {
    return this.usage.total
  }

  get(transactionalId: string): StoredTransaction | undefined {
    return this.#byId.get(transactionalId)
  }

  /** The iterator stays valid while the store changes. */
  all(): MapIterator<StoredTransaction> {
    return this.#byId.values()
  }

  /** Iterates over the owner's transactional ids without an open transaction, least recently used first. */
  idleIds(owner: string): Iterator<StoredTransaction, undefined> {
    return (this.#idle.get(owner) ?? []).values()
  }

  replay(offset: Offset, { transactionalId, value }: TransactionRecord): void {
    const before = this.#byId.get(transactionalId)
    if (before !== undefined) this.#uncount(before)
    if (value === null) {
      this.#byId.delete(transactionalId)
      return
    }
    // Reuse the id string that is already the map's key. Keeping this record's copy too would double the id's memory.
    const stored = {
      transactionalId: before?.transactionalId ?? transactionalId,
      state: value,
      endOffset: (offset + 1) as Offset,
    }
    this.#byId.set(transactionalId, stored)
    this.usage.add(value.owner, storedBytes(stored))
    if (isOpen(value)) return
    getOrInsert(this.#idle, value.owner, () => new Set()).add(stored)
    this.idleUsage.add(value.owner, storedBytes(stored))
  }

  #uncount(stored: StoredTransaction): void {
    const { owner } = stored.state
    this.usage.add(owner, -storedBytes(stored))
    const idle = this.#idle.get(owner)
    if (idle?.delete(stored) !== true) return
    if (idle.size === 0) this.#idle.delete(owner)
    this.idleUsage.add(owner, -storedBytes(stored))
  }
}

export function storedBytes({ transactionalId, state }: StoredTransaction): number {
  return idBytes(transactionalId) + transactionBytes(state)
}

export function idBytes(transactionalId: string): number {
  return ID_BYTES + 2 * transactionalId.length
}

export function transactionBytes(state: TransactionState): number {
  return (isOpen(state) ? OPEN_TXN_BYTES : 0) + partitionsBytes(state.transactionPartitions ?? [])
}

export function partitionsBytes(partitions: readonly TopicPartitions[]): number {
  let bytes = 0
  for (const { topic, partitionIds } of partitions)
    bytes += TOPIC_BYTES + 2 * topic.length + PARTITION_BYTES * partitionIds.length
  return bytes
}
