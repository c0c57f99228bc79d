/** Finds the transaction markers and aborted records just below a new log start. A reader that is among them has missed nothing. */
import { BufferPool, type Offset } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import type { DeletedTail } from '../compaction/compaction-history.ts'
import type { LogComponents } from './log-components.ts'

/** The search blocks the shard, so it ends after this many bytes. A reader further back gets OFFSET_OUT_OF_RANGE. */
const SEARCH_BYTES_MAX = 64 * 2 ** 20
/** What a read costs, even of a small batch. */
const READ_BYTES_MIN = 4096

/**
 * Call it before the start moves to `endOffset`.
 * @returns null if the last deleted batch has messages. @throws DiskError
 */
export function findDeletedTail(
  { log, segments, reader, producers, compactions }: LogComponents,
  endOffset: Offset,
): DeletedTail | null {
  const { logStartOffset, logEndOffset, config } = log
  const range = { logStartOffset, logEndOffset, gapsAllowed: config.cleanupPolicy.includes('compact') }
  const pool = new BufferPool({ maxPooledBytes: 2 ** 20 })
  const limits = { endOffset: segments.active.writtenEndOffset, maxBytes: 1, atLeastOneBatch: true, pool }
  let [startOffset, markersStartOffset] = [endOffset, endOffset]
  for (let bytes = 0; startOffset > logStartOffset && bytes < SEARCH_BYTES_MAX;) {
    const offset = (startOffset - 1) as Offset
    const read = reader.read({ ...limits, offset }, range)
    if (read.kind !== 'ok' || read.records.length === 0) break
    const { baseOffset, producerId, isTransactional, isControl } = new RecordBatchView(read.records)
    bytes += Math.max(READ_BYTES_MIN, read.records.length)
    read.release()
    if (!isTransactional || baseOffset > offset) break
    const isAborted = (): boolean =>
      producers.transactions.aborted
        .findOverlapping(offset, startOffset)
        .some((aborted) => aborted.producerId === producerId)
    if (!isControl && !isAborted()) break
    if (isControl && markersStartOffset === startOffset) markersStartOffset = baseOffset
    startOffset = baseOffset
  }
  if (startOffset === endOffset) return null
  const earlier = compactions.deletedTail
  if (earlier?.endOffset === logStartOffset) {
    if (startOffset <= logStartOffset) startOffset = earlier.startOffset
    if (markersStartOffset === logStartOffset) markersStartOffset = earlier.markersStartOffset
  }
  return { startOffset, markersStartOffset, endOffset }
}
