export { BlockCache } from './block-cache.ts'
export { Catalog, decodeObject, type RequiredObject } from './catalog.ts'
export type { BackupPoint } from './core/backup-point.ts'
export { InterruptedError, isLostObjectError, LOSS_ADVICE } from './core/errors.ts'
export { epochAt, NO_HEAD, recoveredEndOffset, remoteHeadOf } from './core/partition-view.ts'
export { corruptObjectError, decodeEnvelope, encodeEnvelope, retryIfObjectLost } from './envelope.ts'
export {
  checkpointName,
  type CheckpointName,
  checkpointsPrefix,
  type LogKey,
  logKeyPrefixes,
  newestBackupKey,
  newLogKey,
  parseCheckpointKey,
  parseLogKey,
  topicsPrefix,
} from './keys.ts'
export {
  type AbortedRange,
  EMPTY_MANIFEST,
  type Manifest,
  mergeSpans,
  type ObjectEntry,
  OBJECTS_PER_PAGE,
  type PageEntry,
} from './layout.ts'
export { buildGapBatches, buildRestoreBatches } from './log-download.ts'
export { findFirstLostObject } from './lost-objects.ts'
export { RateLimiter } from './rate-limiter.ts'
export { RemoteLogDraft, type UploadSource } from './remote-log-draft.ts'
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
export { computeRetention, type RetentionResult } from './retention.ts'
export { findRemoteTimestamp, remoteMaxTimestamp } from './time-search.ts'
export { WatchedStore } from './watched-store.ts'
