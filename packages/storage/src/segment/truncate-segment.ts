/** Truncates a segment's state and indexes to an offset. The caller truncates the file. */
import { BufferPool } from '@millrace/base'
import type { Disk, Logger, Offset } from '@millrace/base'
import type { LogConfig } from '../log/log-config.ts'
import { replaySegment } from './segment-replay.ts'
import type { Segment } from './segment.ts'

/** Size limit of the buffer pool used to rescan the truncated segment. */
const SCAN_POOL_BYTES = 2 * 2 ** 20

export interface TruncateOptions {
  readonly disk: Disk
  readonly logger: Logger
  readonly config: Pick<LogConfig, 'indexIntervalBytes'>
  readonly isDamaged: boolean
}

/** Keeps the batches that end below `offset`. If one is corrupt, the segment ends before that batch. @throws DiskError */
export function truncateSegment(
  segment: Segment,
  offset: Offset,
  { disk, logger, config: { indexIntervalBytes }, isDamaged }: TruncateOptions,
): void {
  if (segment.endOffset <= offset) return
  const { offsetIndex, timeIndex } = segment
  // Indexes that are in memory are up to date, so the replay can trust them and scan only after their last entry. Otherwise the
  // replay must start at the last time index entry. That entry may be far back if a producer's clock ran ahead, because only a
  // new largest timestamp adds an entry.
  const areCurrent = !isDamaged && offsetIndex.file.inMemory && timeIndex.file.inMemory
  if (areCurrent) {
    offsetIndex.truncateTo(offset)
    timeIndex.truncateTo(offset)
  }
  const { problem } = replaySegment(segment, {
    disk,
    pool: new BufferPool({ maxPooledBytes: SCAN_POOL_BYTES }),
    indexIntervalBytes,
    indexes: areCurrent ? 'trust' : 'distrust',
    indexesBelow: offset,
    verifyFrom: Infinity,
    stopOffset: offset,
    gapsAllowed: true,
    fileBytes: segment.writtenBytes,
  })
  if (problem === null) return
  const { logPath, endOffset } = segment
  logger.error(
    { file: logPath, endOffset, problem: problem.reason },
    'damage found while truncating: the log ends before it',
  )
}
