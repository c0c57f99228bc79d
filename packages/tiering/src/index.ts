export { BlockCache } from './block-cache.ts'
export { Catalog } from './catalog.ts'
export {
  backupStatus,
  type Checkpoint,
  chooseBackup,
  listAll,
  listBackups,
  listCheckpoints,
  writeCheckpoint,
} from './checkpoint.ts'
export { Draft, type UploadSource } from './draft.ts'
export { firstLost, type Lost, type OffsetRange, type ReadBack, type SoundEnds } from './first-lost.ts'
export { type CheckpointName, checkpointName, parseCheckpointKey, topicsFolder } from './keys.ts'
export { EMPTY_MANIFEST, filledEndOffset, type Manifest, PAGE_OBJECTS } from './layout.ts'
export { epochAt, fillLog, salvageLog } from './log-filling.ts'
export { Pace } from './pace.ts'
export { type RemoteRead, type RemoteReadRequest, RemoteReads } from './remote-reads.ts'
export { retained } from './retention.ts'
export { isLost, LOSS_ADVICE } from './sealed.ts'
export { sweep } from './sweep.ts'
export { findRemoteTimestamp, remoteMaxTimestamp } from './time-search.ts'
export { Turns } from './turns.ts'
export { verifyBackup } from './verification.ts'
