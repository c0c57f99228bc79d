/**
 * Derives a segment's size, end offset, largest timestamp and indexes from its batches.
 *
 * Must not know: other segments, what recovery points mean, what to do with a bad tail. It changes no log file. Wrong
 * or incomplete indexes are corrected in memory.
 */
import { NO_TIMESTAMP } from '@millrace/base'
import type { BufferPool, Disk, Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import { type BatchProblem, scanBatches } from './batch-scan.ts'
import type { OffsetPosition } from './offset-index.ts'
import type { Segment } from './segment.ts'
import { isTimeIndexWrong } from './time-index-check.ts'
import type { TimestampOffset } from './time-index.ts'

export interface ReplayOptions {
  readonly disk: Disk
  readonly pool: BufferPool
  readonly indexIntervalBytes: number
  /**
   * `trust`: the indexes were synced or kept in memory; scan only after their last entry. `distrust`: they may have
   * lost a tail; scan after the last entry of the time index. `rebuild`: scan everything.
   */
  readonly indexes: 'trust' | 'distrust' | 'rebuild'
  /** Index entries at or above this offset are dropped before the scan. */
  readonly indexesBelow: number
  /** Batches that end at or above this offset have their checksums compared. */
  readonly verifyFrom: number
  /** The replay stops at the first batch that ends at or above this offset. That is not reported as a problem. */
  readonly stopOffset: number
  /** Whether offsets may be missing between batches, as they are after compaction. */
  readonly gapsAllowed: boolean
  /** Bytes of the file to look at. */
  readonly fileBytes: number
  /** Called when a scan of the segment starts, and again if it restarts because the indexes are wrong. */
  onStart?(): void
  onBatch?(batch: RecordBatchView): BatchProblem | null
}

export interface ReplayResult {
  /** Why the batch at `segment.sizeBytes` is invalid; null if the scan reached the end of the file or `stopOffset`. */
  readonly problem: BatchProblem | null
  readonly scannedBytes: number
  /** The indexes were missing or contradicted the batches, and were rebuilt. */
  readonly indexesRebuilt: boolean
}

/** Sets the segment's state and indexes to match the batches in `[0, segment.sizeBytes)`. */
export function replaySegment(segment: Segment, options: ReplayOptions): ReplayResult {
  if (options.indexes !== 'rebuild' && checkAndTrimIndexes(segment, options)) {
    const replay = replayFrom(segment, options, findScanStart(segment, options))
    if (replay !== null) return replay
  }
  return replayFrom(segment, options, 'beginning')!
}

function checkAndTrimIndexes(segment: Segment, options: ReplayOptions): boolean {
  const { offsetIndex, timeIndex } = segment
  for (const { file } of [offsetIndex, timeIndex]) {
    if (!file.inMemory && (file.hasPartialEntry || file.isMissing)) return false
  }
  if (options.indexes === 'trust') {
    const last = offsetIndex.last()
    if (last !== null && (last.position <= 0 || last.position >= options.fileBytes)) return false
    return timeIndex.file.inMemory || !isTimeIndexWrong(segment, options)
  }
  segment.unseal()
  offsetIndex.keepValidPrefix(options.fileBytes)
  timeIndex.keepValidPrefix()
  offsetIndex.truncateTo(options.indexesBelow as Offset)
  timeIndex.truncateTo(options.indexesBelow as Offset)
  return true
}

interface ScanStart {
  /** The offset index entry of the first batch to scan; null to scan from the segment's beginning. */
  readonly entry: OffsetPosition | null
  /** A time index entry whose batch lies in the scanned range, so that the scan can verify the entry. */
  readonly timeEntry: TimestampOffset | null
}

function findScanStart(segment: Segment, { indexes }: ReplayOptions): ScanStart {
  const timeEntry = segment.timeIndex.last()
  if (indexes === 'trust') return { entry: segment.offsetIndex.last(), timeEntry: null }
  return { entry: timeEntry === null ? null : segment.offsetIndex.floor(timeEntry.offset), timeEntry }
}

/** @returns null when the indexes turned out to be wrong */
function replayFrom(
  segment: Segment,
  options: ReplayOptions,
  start: ScanStart | 'beginning',
): ReplayResult | null {
  const fromBeginning = start === 'beginning'
  const entry = fromBeginning ? null : start.entry
  const timeEntry = fromBeginning ? null : start.timeEntry
  const from = entry?.position ?? 0
  resetSummary(segment, from, fromBeginning, options)
  options.onStart?.()
  let expected: Offset | null = from === 0 ? segment.baseOffset : null
  let isFirst = true
  let timeEntryFound = timeEntry === null

  const { disk, pool, verifyFrom, fileBytes: to } = options
  const scan = scanBatches({ disk, pool, file: segment.file, from, to, verifyFrom }, (batch) => {
    const { lastOffset } = batch
    if (isFirst && entry !== null && lastOffset !== entry.offset) return 'wrong-index'
    if (lastOffset === timeEntry?.offset) {
      if (batch.maxTimestamp !== timeEntry.timestamp) return 'wrong-index'
      timeEntryFound = true
    }
    const reason = checkOffsetOrder(segment, batch, expected, options.gapsAllowed)
    if (reason !== null) return { kind: 'wrong-offset', reason }
    if (lastOffset >= options.stopOffset) return 'stop-offset'
    const rejection = options.onBatch?.(batch) ?? null
    if (rejection !== null) return rejection
    if (isFirst && entry !== null) addIndexedBatch(segment, batch)
    else addBatch(segment, batch, options.indexIntervalBytes)
    isFirst = false
    expected = segment.endOffset
    return null
  })
  // The batch that the index entry names is not there. The index or the log may be wrong, so the caller rescans from
  // the start.
  const hasEndedEarly = scan.problem !== null || scan.stop !== null
  if (scan.stop === 'wrong-index' || (entry !== null && isFirst && hasEndedEarly)) return null
  if (!hasEndedEarly && !timeEntryFound) return null
  segment.onWritten()
  return { problem: scan.problem, scannedBytes: scan.end - from, indexesRebuilt: fromBeginning }
}

function resetSummary(segment: Segment, from: number, fromBeginning: boolean, options: ReplayOptions): void {
  if (fromBeginning || options.indexes !== 'trust') {
    segment.unseal()
    if (from === 0) segment.offsetIndex.file.truncate(0)
    else segment.offsetIndex.truncateToPosition(from + 1)
    if (fromBeginning) segment.timeIndex.file.truncate(0)
  }
  segment.sizeBytes = from
  segment.endOffset = segment.baseOffset
  segment.bytesSinceIndexEntry = 0
  const last = segment.timeIndex.last()
  segment.maxTimestamp = last?.timestamp ?? NO_TIMESTAMP
  segment.maxTimestampOffset = last?.offset ?? segment.baseOffset
}

function checkOffsetOrder(
  segment: Segment,
  batch: RecordBatchView,
  expected: Offset | null,
  gapsAllowed: boolean,
): string | null {
  const { baseOffset, lastOffset } = batch
  if (baseOffset < (expected ?? segment.baseOffset)) return `offset ${baseOffset} goes back`
  if (expected !== null && baseOffset > expected && !gapsAllowed)
    return `offset ${baseOffset} instead of ${expected}`
  return lastOffset - segment.baseOffset > 0x7fffffff
    ? `offset ${lastOffset} too far from the segment's base`
    : null
}

/** Adds a batch that already has an offset index entry, without indexing it again. */
function addIndexedBatch(segment: Segment, batch: RecordBatchView): void {
  addBatch(segment, batch, Infinity)
}

function addBatch(segment: Segment, batch: RecordBatchView, indexIntervalBytes: number): void {
  if (segment.bytesSinceIndexEntry > indexIntervalBytes) segment.unseal()
  segment.addBatch(batch, indexIntervalBytes)
}
