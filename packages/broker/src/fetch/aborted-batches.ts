/**
 * Removes aborted batches from a Fetch response, for clients that can't be trusted to drop them.
 *
 * Two clients misread the response's list of aborted transactions. kafkajs 2.2 takes at most one entry from the list per record,
 * in list order. @platformatic/kafka 2.12 keeps only one entry per producer, and ignores that entry if the abort marker is not in
 * the same response. No list works for both clients, so the broker removes the aborted batches itself and sends an empty list.
 *
 * Invariant: the result ends at the same offset as the input, and its last batch contains a record. This is because kafkajs
 * advances its position only when it sees a record.
 */
import {
  type AbortedTransaction,
  AbortedTransactions,
  buildEndTxnBatch,
  RecordBatchView,
} from '@millrace/record'

const NO_COORDINATOR_EPOCH = -1

/**
 * If the last batch is aborted, it is replaced by an abort marker at its last offset, so that the client moves past it. The
 * marker has no other effect, because the response lists no aborted transactions. It can be up to 10 bytes longer than the batch.
 *
 * @returns the byte ranges to send, which share memory with `records`; null if no batch is aborted
 */
export function withoutAbortedBatches(
  records: Buffer,
  transactions: readonly AbortedTransaction[],
): Buffer[] | null {
  const aborted = new AbortedTransactions(transactions)
  const batch = new RecordBatchView(records)
  const kept: Buffer[] = []
  let keptFrom = 0
  for (let at = 0; at < records.length; at = batch.end) {
    if (!aborted.isBatchAborted(batch.at(records, at))) continue
    if (keptFrom < at) kept.push(records.subarray(keptFrom, at))
    keptFrom = batch.end
  }
  if (keptFrom === 0) return null
  kept.push(keptFrom < records.length ? records.subarray(keptFrom) : buildPlaceholderMarker(batch))
  return kept
}

function buildPlaceholderMarker(batch: RecordBatchView): Buffer {
  const { producerId, producerEpoch, partitionLeaderEpoch, maxTimestamp, lastOffset } = batch
  const marker = buildEndTxnBatch({
    type: 'abort',
    coordinatorEpoch: NO_COORDINATOR_EPOCH,
    producerId,
    producerEpoch,
    partitionLeaderEpoch,
    timestamp: maxTimestamp,
  })
  // The base offset is a batch's first field, and the checksum does not cover it.
  marker.writeBigInt64BE(BigInt(lastOffset))
  return marker
}
