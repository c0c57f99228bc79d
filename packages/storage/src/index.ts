export { type Corruption, CorruptLogError, REPAIR_ADVICE } from './files/corruption.ts'
export {
  FileSuffix,
  isDeletedDirName,
  isPartitionFile,
  LEADER_EPOCH_CHECKPOINT,
  parseSegmentFileName,
  segmentFileName,
  parsePartitionDirName,
  parseStrayTopicId,
  retiredDirectoryPath,
} from './files/file-name.ts'
export { directoryBytes } from './space/directory-bytes.ts'
export { partitionName, type TopicPartition } from '@millrace/base'
export { IDENTITY_FILES } from './directory/meta-properties.ts'
export { findPartitionDirectory, makePartitionDirectory } from './directory/partition-directory.ts'
export { truncateSegmentFiles } from './directory/deleted-directories.ts'
export {
  catchDiskError,
  runInParallel,
  awaitDiskStep,
  runDiskStep,
  type DiskCallback,
} from './files/disk-step.ts'
export { type EpochEndOffset, type EpochEntry, LeaderEpochCache } from './files/leader-epoch-cache.ts'
export { type AppendInfo } from './log/log-appender.ts'
export { DEFAULT_LOG_CONFIG, type LogConfig } from './log/log-config.ts'
export * from './directory/log-directory.ts'
export type { RangeReadOptions, RangeRead } from './log/file-range-reader.ts'
export { type LogRead } from './log/log-reader.ts'
export { type LogCheckpoints, type LogOptions } from './log/log-options.ts'
export type { CleanableRange } from './compaction/cleanable-range.ts'
export { runCleaning, cleanSegments, type CleaningTask } from './compaction/clean-segments.job.ts'
export { AbandonedCleaningError } from './compaction/cleaning-error.ts'
export type { CleaningLimits, CleaningReport } from './compaction/log-compaction.ts'
export { syncFailureCounter, syncDirectory } from './flush/failed-sync.ts'
export { FollowerPageEvictor, newEvictorMemory } from './flush/follower-page-evictor.ts'
export { Journal } from './journal/journal.ts'
export { parseJournal } from './journal/journal-format.ts'
export {
  JOURNAL_DIR,
  type JournalFile,
  parseJournalFileName,
  parseTicketFileName,
} from './journal/journal-files.ts'
export { replayJournalInto } from './journal/journal-replay.ts'
export { LeftoverJournals } from './journal/leftover-journals.ts'
export { Log } from './log/log.ts'
export { isIdentityWritten, type MetaProperties, readMetaProperties } from './directory/meta-properties.ts'
export { DamagedFileError } from './files/damaged-file.ts'
export { CLEAN_SHUTDOWN_FILE } from './directory/clean-shutdown-marker.ts'
export { ClockCheckpoint, type SavedClock } from './directory/clock-checkpoint.ts'
export { OffsetCheckpoint } from './directory/offset-checkpoint.ts'
export { NEW_LOG_RECOVERY } from './log/new-log.ts'
export { isDiskFull, isOutOfDescriptors, isOutOfSpace } from './files/out-of-space.ts'
export { shrinkReserve } from './space/reserve-file.ts'
export { withSpaceReserve } from './space/reserved-disk.ts'
export { SpaceWatch } from './space/space-watch.ts'
export { ensureStartReserve } from './space/start-reserve.ts'
export { rewriteDirEntry, restoreOriginalNames } from './recovery/renewal.ts'
export { copyAside, scanIntactBatches, moveAside } from './recovery/set-aside.ts'
export { replaceFile } from './flush/replace-file.ts'
export { readFile, readFully, readRedundantFile, withFile, writeFully } from './files/transfer.ts'
export { type ProducerEntry } from './producer/producer-entry.ts'
export {
  type FirstSequencePolicy,
  type ProducerRejection,
  type SequenceCheckResult,
} from './producer/producer-table.ts'
export {
  readPartitionMetadata,
  requireTopicIdFile,
  TopicIdMismatchError,
} from './files/partition-metadata.ts'
export type { OpenTransaction } from './transaction/transaction-table.ts'
export type { AbortedTransaction } from './transaction/txn-index.ts'
export { recoverSegments } from './recovery/recover-segments.job.ts'
export { isSmallLog } from './recovery/small-log.ts'
export { recoverLog } from './recovery/recovery.ts'
export type { RecoveryInput, RepairPolicy } from './recovery/recovery-input.ts'
export type { RecoveryReport } from './recovery/recovery-report.ts'
export {
  findTimestampInBatch,
  latestTimestampInBatch,
  type OffsetAndTimestamp,
} from './log/timestamp-search.ts'
export type { EarlierProducer } from './producer/producer-entry.ts'
export { ProducerTracker } from './producer/producer-tracker.ts'
export { EndedProducers } from './transaction/ended-producers.ts'
export { TxnIndexCache } from './transaction/txn-index-cache.ts'
export { readStoredBatches } from './log/log-verification.ts'
export { acceptLoss, findLoss, type LogLoss } from './repair/log-repair.ts'
export { checkStoredLog, type SegmentCheck } from './repair/stored-log-check.ts'
export { createDryRunDisk } from './repair/dry-run-disk.ts'
export { VerifiedRanges } from './integrity/verified-ranges.ts'
export { RecentWrites } from './segment/recent-writes.ts'
export { isPastRetention, type RetentionConfig } from './log/retention.ts'
export { FlushMonitor, type FlushSample } from './flush/flush-monitor.ts'
export type { CorruptRange } from './integrity/log-integrity.ts'
export { LogChangedError, LogScanner } from './integrity/log-scanner.ts'
export { type CopiedBatches, RangeRepair, type RangeRepairResult } from './integrity/range-repair.ts'
export { verifyBatches } from './integrity/segment-verifier.ts'
export { removeIndexes } from './integrity/segment-rewrite.ts'
