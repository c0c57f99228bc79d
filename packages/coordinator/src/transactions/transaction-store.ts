/**
 * The transactional ids of one partition of `__transaction_state`, as its log has them.
 *
 * Invariant: only `replay` changes the store. Each record holds a whole state, so every remainder that compaction leaves
 * gives the same store.
 */
import type { Offset } from '@millrace/base'
import type { TransactionRecord } from '@millrace/protocol'
import type { TopicPartitions, TransactionState } from './transaction-state.ts'

export interface StoredTransaction {
  readonly transactionalId: string
  readonly state: TransactionState
  /** The offset after the id's last record. An answer that tells of `state` waits until this is committed. */
  readonly endOffset: Offset
}

/** Rough sizes in memory: the limits only have to stop unbounded growth. */
const ID_BYTES = 400
const TOPIC_BYTES = 120
const PARTITION_BYTES = 8

export class TransactionStore {
  readonly #byId = new Map<string, StoredTransaction>()
  #bytes = 0
  #endOffset = 0 as Offset

  get size(): number {
    return this.#byId.size
  }

  /** Estimated memory. */
  get bytes(): number {
    return this.#bytes
  }

  /** The offset after the last record. */
  get endOffset(): Offset {
    return this.#endOffset
  }

  get(transactionalId: string): StoredTransaction | undefined {
    return this.#byId.get(transactionalId)
  }

  /** The iterator stays valid while the store changes. */
  all(): MapIterator<StoredTransaction> {
    return this.#byId.values()
  }

  replay(offset: Offset, { transactionalId, value }: TransactionRecord): void {
    this.#endOffset = (offset + 1) as Offset
    const before = this.#byId.get(transactionalId)
    if (before !== undefined) this.#bytes -= storedBytes(transactionalId, before.state)
    if (value === null) {
      this.#byId.delete(transactionalId)
      return
    }
    this.#byId.set(transactionalId, { transactionalId, state: value, endOffset: this.#endOffset })
    this.#bytes += storedBytes(transactionalId, value)
  }
}

function storedBytes(transactionalId: string, { transactionPartitions }: TransactionState): number {
  return ID_BYTES + 2 * transactionalId.length + partitionsBytes(transactionPartitions ?? [])
}

export function partitionsBytes(partitions: readonly TopicPartitions[]): number {
  let bytes = 0
  for (const { topic, partitionIds } of partitions)
    bytes += TOPIC_BYTES + 2 * topic.length + PARTITION_BYTES * partitionIds.length
  return bytes
}
