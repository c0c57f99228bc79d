/** The recovery report for a new log. It avoids scanning thousands of empty directories when partitions are created. */
import type { Offset } from '@millrace/base'
import { NEVER_COMPACTED } from '../compaction/compaction-history.ts'
import { NO_PRODUCERS } from '../producer/producer-recovery.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'

export const NEW_LOG_RECOVERY: RecoveryReport = {
  segments: [],
  logStartOffset: 0 as Offset,
  logEndOffset: 0 as Offset,
  epochs: [],
  // This makes the first flush write the leader epoch checkpoint. That file tells later recoveries that the log was
  // flushed.
  epochsSaved: false,
  hasRebuiltEpochs: false,
  producers: NO_PRODUCERS,
  compactions: NEVER_COMPACTED,
  corruption: null,
  scannedBytes: 0,
  cutBytes: 0,
  cutReason: null,
  asideFiles: [],
  clearedFiles: [],
  wasInDoubt: false,
  removedFiles: [],
  rebuiltIndexes: [],
  writtenIndexes: [],
}
