export { backupExpiries, type BackupExpiry } from './backup-expiry.ts'
export { cleanupIntervalMs, type RetentionPolicy } from './backup-retention.ts'
export { AmbiguousBackupError, chooseBackup, chooseBackupToRestore } from './backup-choice.ts'
export { copyBackup, isExclusiveCopy } from './backup-copy.ts'
export { findDependentCheckpoints } from './dependent-checkpoints.ts'
export { BlockCache } from './block-cache.ts'
export { Catalog } from './catalog.ts'
export {
  backupStatus,
  type Checkpoint,
  decodeImage,
  encodeImage,
  listAllKeys,
  listBackups,
  listCheckpoints,
  readCheckpoint,
  writeCheckpoint,
} from './checkpoint.ts'
export type { BackupPoint } from './core/backup-point.ts'
export { InterruptedError } from './core/errors.ts'
export { epochAt, NO_HEAD, recoveredEndOffset, remoteHeadOf } from './core/partition-view.ts'
export { RemoteLogDraft } from './remote-log-draft.ts'
export { findFirstLostObject } from './lost-objects.ts'
export {
  type CheckpointName,
  checkpointName,
  newestBackupKey,
  parseCheckpointKey,
  topicsPrefix,
} from './keys.ts'
export { EMPTY_MANIFEST, type Manifest, OBJECTS_PER_PAGE } from './layout.ts'
export { buildGapBatches, buildRestoreBatches } from './log-download.ts'
export { checkPinLevel, listPins, type Pin, pinBackup, readPinnedBackup } from './pins.ts'
export { RateLimiter } from './rate-limiter.ts'
export { type RemoteRead, type RemoteReadRequest, RemoteReads } from './remote-reads.ts'
export { LocalRetention } from './replica/local-retention.ts'
export {
  logFieldsOf,
  pause,
  type RemoteDependencies,
  type RemotePartition,
} from './replica/remote-dependencies.ts'
export { RemoteEpochs } from './replica/remote-epochs.ts'
export { RemoteLogRecovery } from './replica/remote-log-recovery.ts'
export { UploadQueue } from './replica/upload-queue.ts'
export { Uploader } from './replica/uploader.ts'
export { countExpiredOffsets } from './expired-offsets.ts'
export { reserveSchemaIds } from './restored-schema-ids.ts'
export { findSourceActivity } from './source-activity.ts'
export { computeRetention } from './retention.ts'
export { isLostObjectError, LOSS_ADVICE, retryIfObjectLost } from './envelope.ts'
export { appendToRemoteLog, coverOffsets, prependToRemoteLog } from './splice.ts'
export { Sweeper } from './sweep.ts'
export { findRemoteTimestamp, remoteMaxTimestamp } from './time-search.ts'
export { SeenObjects } from './seen-objects.ts'
export { abortOpenTransactions, toStaleHead } from './stale-head.ts'
export { type Loss, verifyBackup } from './verification.ts'
export { listHeads, type PartitionHead, VerificationPass } from './verification-pass.ts'
export { WatchedStore } from './watched-store.ts'
