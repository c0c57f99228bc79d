/**
 * Compares the last entry of a time index with the batch that it points to. Kafka's index format has no checksum, and retention
 * relies on that entry. With a wrong entry, retention would delete the segment too early, or never.
 *
 * Cost: one search of the offset index, and reading the batch headers between two index entries.
 */
import type { BufferPool, Disk } from '@millrace/base'
import { type BatchScanResult, scanBatches } from './batch-scan.ts'
import type { Segment } from './segment.ts'

interface CheckOptions {
  readonly disk: Disk
  readonly pool: BufferPool
  readonly fileBytes: number
}

/**
 * The size of each read. It is large enough to span the log bytes between two index entries at the default
 * `index.interval.bytes`.
 */
const WINDOW_BYTES = 8192

/**
 * Whether the last entry of the segment's time index disagrees with the log. Returns false if a corrupt batch prevents the check,
 * because the index may still be right.
 * @throws DiskError
 */
export function isTimeIndexWrong(segment: Segment, options: CheckOptions): boolean {
  const { disk, pool, fileBytes: to } = options
  const { offsetIndex, timeIndex, file } = segment
  const entry = timeIndex.last()
  // With both indexes empty, a replay reads all headers anyway.
  if (entry === null && offsetIndex.file.entryCount === 0) return false
  const position = entry === null ? 0 : offsetIndex.lookup(entry.offset)
  const from = position > 0 && position < to ? position : 0
  const compare = (start: number, verifyFrom: number): BatchScanResult<'agrees' | 'differs'> =>
    scanBatches({ disk, pool, file, from: start, to, verifyFrom, windowBytes: WINDOW_BYTES }, (batch) => {
      if (entry === null) return batch.maxTimestamp < 0 ? 'agrees' : 'differs'
      if (batch.lastOffset < entry.offset) return null
      return batch.lastOffset === entry.offset && batch.maxTimestamp === entry.timestamp
        ? 'agrees'
        : 'differs'
    })
  const { problem, stop, end } = compare(from, Infinity)
  return stop === null ? problem === null : stop === 'differs' && compare(end, 0).stop === 'differs'
}
