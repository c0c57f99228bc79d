export { backupExpiries, type BackupExpiry } from './collect/backup-expiry.ts'
export { findDependentCheckpoints } from './collect/dependent-checkpoints.ts'
export type { Pin } from './core/roots.ts'
export { remoteArea } from './remote-keys.ts'
export { AmbiguousBackupError, chooseBackup, chooseBackupToRestore } from './restore/backup-choice.ts'
export { copyBackup } from './restore/backup-copy.ts'
export {
  backupStatus,
  type Checkpoint,
  encodeImage,
  listBackups,
  listCheckpoints,
  readCheckpoint,
} from './store/checkpoint.ts'
export { listPins, pinBackup } from './store/pins.ts'
export { verifyBackup } from './verify/verification.ts'
