/**
 * Decides whether recovery may use a log's `leader-epoch-checkpoint`. A wrong entry would make this replica, or its followers,
 * truncate committed records.
 *
 * A checkpoint with a matching checksum is trusted over the batches, because a batch's CRC doesn't cover the leader epoch in its
 * header. A checkpoint without a matching checksum must agree with the first and the last batch of each epoch. Epochs never
 * decrease, so the batches in between need no check. This module writes no files.
 */
import { NO_LEADER_EPOCH } from '@millrace/base'
import type { BufferPool, Disk, Offset } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import { hasEpochChecksum } from '../files/epoch-checksum.ts'
import { FileSuffix, LEADER_EPOCH_CHECKPOINT, segmentFileName } from '../files/file-name.ts'
import { type EpochEntry, LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { fileSize, readRedundantFile, withFile } from '../files/transfer.ts'
import { scanBatches } from '../segment/batch-scan.ts'
import { OffsetIndex, type OffsetPosition } from '../segment/offset-index.ts'
import type { CleanupResult } from './leftover-file.ts'

interface ClosedLog extends Pick<CleanupResult, 'names' | 'segments'> {
  readonly disk: Disk
  readonly pool: BufferPool
  readonly directory: string
  readonly cleanShutdown: boolean
  readonly recoveryPoint: Offset
  readonly logStartOffset: Offset | null
}

export interface SavedEpochs {
  /** Null if the checkpoint is missing, corrupt or stale. */
  readonly entries: readonly EpochEntry[] | null
  /**
   * Whether the checkpoint's checksum matched. If not, only the epochs with flushed batches are verified, and the checkpoint must
   * be saved again.
   */
  readonly hasChecksum: boolean
}

interface FoundBatch extends OffsetPosition {
  readonly epoch: number
}

/**
 * The size of each read. It can be small, because the wanted batch is usually within 4 KiB of the position that
 * the index gives.
 */
const WINDOW_BYTES = 16 * 1024

/** @throws DiskError */
export function readSavedEpochs(log: ClosedLog): SavedEpochs {
  const { disk, directory, names } = log
  const bytes = names.has(LEADER_EPOCH_CHECKPOINT)
    ? readRedundantFile(disk, `${directory}/${LEADER_EPOCH_CHECKPOINT}`)
    : null
  const entries = bytes === null ? null : LeaderEpochCache.parse(bytes)
  if (bytes === null || entries === null) return { entries: null, hasChecksum: false }
  if (hasEpochChecksum(names, bytes)) return { entries, hasChecksum: true }
  return { entries: matchesBatches(entries, log) ? entries : null, hasChecksum: false }
}

function matchesBatches(entries: readonly EpochEntry[], log: ClosedLog): boolean {
  const bases = log.segments.filter(
    (base) => fileSize(log.disk, segmentFilePath(log, base, FileSuffix.log)) > 0,
  )
  const first = Math.max(bases[0] ?? Infinity, log.logStartOffset ?? 0)
  const last = log.cleanShutdown ? Number.MAX_SAFE_INTEGER : log.recoveryPoint - 1
  const boundaries = [first, ...entries.flatMap(({ startOffset }) => [startOffset - 1, startOffset]), last]
  const bySegment = Map.groupBy(
    boundaries.filter((offset) => offset >= first && offset <= last) as Offset[],
    (offset) => bases.findLast((base) => base <= offset)!,
  )
  for (const [base, offsets] of bySegment) {
    let batch: FoundBatch | null = null
    for (const offset of offsets) {
      batch = findBatch(log, base, offset, batch)
      if (batch === null || batch.offset < first || batch.epoch === NO_LEADER_EPOCH) continue
      const within = Math.min(offset, batch.offset)
      if (entries.findLast(({ startOffset }) => startOffset <= within)?.epoch !== batch.epoch) return false
    }
  }
  return true
}

/**
 * @param earlier a batch to continue from, so that a segment without an index is scanned only once
 * @returns the last readable batch that begins at or before `offset`
 */
function findBatch(
  log: ClosedLog,
  base: Offset,
  offset: Offset,
  earlier: FoundBatch | null,
): FoundBatch | null {
  const { disk, pool } = log
  let found: FoundBatch | null = null
  const scanFrom = (start: OffsetPosition | null): void =>
    withFile(disk, segmentFilePath(log, base, FileSuffix.log), 'read', (file) => {
      const range = { from: start?.position ?? 0, to: disk.size(file), windowBytes: WINDOW_BYTES }
      scanBatches({ disk, pool, file, ...range, verifyFrom: Infinity }, (batch, position) => {
        const isIndexWrong = position === start?.position && batch.lastOffset !== start.offset
        if (isIndexWrong || batch.baseOffset > offset) return 'stop'
        found = { offset: batch.lastOffset, position, epoch: batch.partitionLeaderEpoch }
        return null
      })
    })
  const error = catchDiskError(() => {
    const entry = OffsetIndex.floorInFile(
      disk,
      segmentFilePath(log, base, FileSuffix.offsetIndex),
      base,
      offset,
    )
    if (entry !== null && entry.position > (earlier?.position ?? 0)) scanFrom(entry)
    if (found === null) scanFrom(earlier)
  })
  // Ignore EIO: an unreadable segment doesn't make the checkpoint wrong, and later reads of the segment report the error.
  if (error !== null && error.code !== 'EIO') throw error
  return found
}

function segmentFilePath({ directory }: ClosedLog, base: Offset, suffix: string): string {
  return `${directory}/${segmentFileName(base, suffix)}`
}
