/**
 * What a consumer gets when only empty batches lie between its offset and the end of the log. The cleaner keeps a log's
 * last record, but a log that was compacted by an earlier release may end in empty batches until the next append.
 *
 * Clients of Fetch v12 and later get one empty batch, like the one that Kafka leaves after compaction. Older clients
 * can't handle that, and get a batch that is extended to the log end: see `hideEmptyBatches` in `client-workarounds.ts`.
 */
import type { BufferPool, Offset } from '@millrace/base'
import type { Partition } from '@millrace/partition'
import { checkBatch, isBatchError, RecordBatchView, extendBatchToOffset } from '@millrace/record'
import { clientWorkarounds, TAIL_GAP_OFFSETS_MAX } from '../client-workarounds.ts'

export interface EmptyTail {
  readonly partition: Pick<Partition, 'read' | 'log'>
  readonly fetchOffset: Offset
  readonly endOffset: Offset
  readonly apiVersion: number
  readonly pool: BufferPool
}

const PROBE_BYTES = 16 * 1024
const OFFSET_DELTA_MAX = 0x7fffffff
const DECOMPRESSED_BYTES_MAX = 64 * 2 ** 20

/** Whether `records` starts with an empty batch, and clients of this Fetch version may not handle empty batches. */
export function mustHideEmptyBatch(records: Buffer, apiVersion: number): boolean {
  return (
    clientWorkarounds.hideEmptyBatches.appliesTo({ apiVersion }) &&
    records.length > 0 &&
    isEmptyBatch(records)
  )
}

/** A batch that advances the consumer to the log end; null if the consumer must stay at its offset. */
export function extendLastBatchToEnd(tail: EmptyTail): Buffer | null {
  const { partition, fetchOffset, endOffset } = tail
  if (clientWorkarounds.stopBeforeWideGap.appliesTo(tail) && endOffset - fetchOffset > TAIL_GAP_OFFSETS_MAX)
    return null
  const bytes = lastBatchWithRecords(tail)
  // Verify the batch first, because the new checksum computed below would hide any corruption.
  if (bytes === null || checkBatch(bytes, 0, bytes.length) !== null) return null
  const batch = new RecordBatchView(bytes)
  if (batch.isTransactional || endOffset - batch.baseOffset > OFFSET_DELTA_MAX) return null
  const stretched = extendBatchToOffset(batch, (endOffset - 1) as Offset, DECOMPRESSED_BYTES_MAX)
  return isBatchError(stretched) || stretched.recordOffset < partition.log.logStartOffset
    ? null
    : stretched.bytes
}

/** Uses a binary search, because a log can only be read forwards. @returns a copy of the batch */
function lastBatchWithRecords({ partition, fetchOffset, endOffset, pool }: EmptyTail): Buffer | null {
  let found: Buffer | null = null
  let low: number = partition.log.logStartOffset
  let high: number = fetchOffset
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const read = partition.read(middle as Offset, PROBE_BYTES, endOffset, true, pool)
    if (read.kind === 'failed') return null
    if (read.records.length === 0 || isEmptyBatch(read.records)) high = middle
    else {
      const batch = new RecordBatchView(read.records)
      found = Buffer.from(read.records.subarray(0, batch.end))
      low = batch.lastOffset + 1
    }
    read.release()
  }
  return found
}

function isEmptyBatch(records: Buffer): boolean {
  return new RecordBatchView(records).recordCount === 0
}
