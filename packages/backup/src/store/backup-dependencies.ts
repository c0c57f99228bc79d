import type { ObjectStore } from '@millrace/base'
import type { BackupContext, BackupHost } from '../backup-host.ts'
import type { RemoteState } from './remote-state.ts'

/** What the steps of backups and restores share. */
export interface BackupDependencies {
  readonly context: BackupContext
  readonly state: RemoteState
  readonly store: ObjectStore
  readonly brokers: BackupHost['brokers']
}
