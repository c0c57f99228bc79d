/**
 * Checks that a leader appends a marker only after the transaction's Prepare record is committed. Otherwise a later
 * coordinator could decide differently. Clients would see that only after a very rare series of faults.
 */
import { decodeTransactionRecord } from '@millrace/protocol'
import { readRecords } from '@millrace/record'
import type { Partition, TransactionMarker } from '../../../packages/partition/src/index.ts'
import { TRANSACTIONS_TOPIC } from './topics.ts'

const PREPARED: ReadonlyMap<number, TransactionMarker['type']> = new Map([
  [2, 'commit'],
  [3, 'abort'],
])

export class DecisionWatch {
  /** Every replica of the coordinators' topic that has ever run. */
  readonly #replicas: Partition[] = []
  /** Where each decision was first written. In the old protocol, the transactions of one epoch share an entry. */
  readonly #decisions = new Map<string, { readonly index: number; readonly endOffset: number }>()
  /** By producer id: the partition of the coordinators' topic that has its records. */
  readonly coordinators = new Map<number, number>()

  onStarted(partition: Partition): void {
    if (partition.topic === TRANSACTIONS_TOPIC) this.#replicas.push(partition)
  }

  /** A coordinator is about to append this batch. */
  onBatch({ topic, index, log }: Partition, batch: Buffer): void {
    if (topic !== TRANSACTIONS_TOPIC) return
    const records = readRecords(batch, { maxDecompressedBytes: batch.length })
    if ('kind' in records) throw new Error(`a coordinator's batch can't be read: ${records.message}`)
    let endOffset = log.logEndOffset
    for (const record of records) {
      endOffset += 1
      const state = decodeTransactionRecord(record.key!, record.value)?.value
      if (state) this.coordinators.set(state.producerId, index)
      const type = PREPARED.get(state?.transactionStatus ?? -1)
      if (type === undefined) continue
      const name = nameOf({ ...state!, type })
      if (endOffset < (this.#decisions.get(name)?.endOffset ?? Infinity))
        this.#decisions.set(name, { index, endOffset })
    }
  }

  /** @returns why the marker comes too early; null if it does not */
  problemOf(marker: TransactionMarker): string | null {
    const decision = this.#decisions.get(nameOf(marker))
    const isCommitted = this.#replicas.some(
      ({ index, highWatermark }) => index === decision?.index && highWatermark >= decision.endOffset,
    )
    return isCommitted ? null : `the ${nameOf(marker)} has no committed Prepare record`
  }
}

function nameOf(decision: Pick<TransactionMarker, 'type' | 'producerId' | 'producerEpoch'>): string {
  return `${decision.type} of producer ${decision.producerId} in epoch ${decision.producerEpoch}`
}
