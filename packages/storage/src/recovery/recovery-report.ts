/** What a recovery has found and changed, and how that is logged. */
import type { Logger, Offset } from '@millrace/base'
import type { CompactionState } from '../compaction/compaction-history.ts'
import { type Corruption, REPAIR_ADVICE } from '../files/corruption.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../files/file-name.ts'
import type { EpochEntry } from '../files/leader-epoch-cache.ts'
import type { RecoveredProducers } from '../producer/producer-recovery.ts'
import type { SegmentState } from '../segment/segment.ts'
import type { RecoveryInput } from './recovery-input.ts'

export interface RecoveryReport {
  /** The segments in order; the last is active. If there are none, the caller creates one at `logStartOffset`. */
  readonly segments: readonly SegmentState[]
  readonly logStartOffset: Offset
  readonly logEndOffset: Offset
  readonly epochs: readonly EpochEntry[]
  /** Whether the leader epoch checkpoint matches `epochs`, and is durable or will be once its directory is synced. */
  readonly epochsSaved: boolean
  /** Whether the leader epoch checkpoint was corrupt or stale, so that `epochs` were rebuilt from the batches. */
  readonly hasRebuiltEpochs: boolean
  /** Whether an earlier fsync had failed, so that recovery rewrote all unflushed data and file names. They still need a sync. */
  readonly wasInDoubt: boolean
  /** The recovered producer state. For a corrupt log, it has only the producers with an open transaction. */
  readonly producers: RecoveredProducers
  readonly compactions: CompactionState
  readonly corruption: Corruption | null
  readonly scannedBytes: number
  /** Bytes of torn tail that were truncated. */
  readonly cutBytes: number
  /** Why the tail was truncated; null when it was not. */
  readonly cutReason: string | null
  /** Paths of the files that hold intact batches which were truncated. They may not be synced yet. */
  readonly asideFiles: readonly string[]
  /** Names of leftover files that were removed or renamed. */
  readonly clearedFiles: readonly string[]
  /** Paths of the segment files that were removed. The removal is not synced yet. */
  readonly removedFiles: readonly string[]
  /** Base offsets of the segments that had their indexes rebuilt. */
  readonly rebuiltIndexes: readonly Offset[]
  /** Base offsets of the segments with index files that may not be synced yet. */
  readonly writtenIndexes: readonly Offset[]
}

const CORRUPT_MESSAGE = `the log is damaged below its recovery point, and takes no writes. ${REPAIR_ADVICE}`
const MAY_BE_TORN_MESSAGE =
  'the end of the log is torn or corrupt. It is cut unless another replica has its records'
const SET_ASIDE_MESSAGE =
  'intact batches that no longer fit into the log were set aside. After a power cut they were never flushed; otherwise files are missing or damaged. Read them with `millrace log dump`, and delete them when you no longer need them'
const START_UNKNOWN_MESSAGE =
  'the log has no saved start, and begins at its first segment. Unless its earlier records had been deleted, this replica has lost them: compare it with the others'

export function reportRecovery(logger: Logger, input: RecoveryInput, recovery: RecoveryReport): void {
  const { directory } = input
  const { corruption, cutBytes, cutReason, rebuiltIndexes, clearedFiles, scannedBytes, logEndOffset } =
    recovery
  if (recovery.wasInDoubt)
    logger.warn({ directory }, 'the disk had failed to sync: the log was written again')
  if (corruption?.mayBeTorn === true) logger.warn({ ...corruption }, MAY_BE_TORN_MESSAGE)
  else if (corruption !== null) logger.error({ ...corruption }, CORRUPT_MESSAGE)
  if (input.logStartOffset === null && recovery.logStartOffset > 0)
    logger.warn({ directory, logStartOffset: recovery.logStartOffset }, START_UNKNOWN_MESSAGE)
  if (cutReason !== null) logger.warn({ directory, cutBytes, cutReason, logEndOffset }, 'a torn tail was cut')
  if (recovery.asideFiles.length > 0) logger.warn({ files: recovery.asideFiles }, SET_ASIDE_MESSAGE)
  if (recovery.hasRebuiltEpochs)
    logger.warn({ directory }, `${LEADER_EPOCH_CHECKPOINT} was corrupt or stale, and was rebuilt`)
  if (rebuiltIndexes.length > 0) logger.info({ directory, rebuiltIndexes }, 'indexes were rebuilt')
  if (recovery.producers.hasRebuiltTxnIndexes)
    logger.info({ directory }, 'the indexes of aborted transactions were rebuilt')
  if (clearedFiles.length > 0) logger.info({ directory, clearedFiles }, 'leftover files were cleared')
  if (scannedBytes > 0) logger.debug({ directory, scannedBytes, logEndOffset }, 'log recovered')
}
