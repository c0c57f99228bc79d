/** The parts of a shard that make and restore backups. */
import type { RequestContext } from '@millrace/net'
import { BackupAction, ErrorCode, type HandlersOf, withDefaults } from '@millrace/protocol'
import type { BackupContext, BackupHost } from '../backup-host.ts'
import { BackupError } from '../core/backup-error.ts'
import { PartitionJobs } from '../restore/topic/partition-jobs.ts'
import { handleRestoreTopic } from '../restore/topic/restore-topic-handler.ts'
import { UnfinishedRestores } from '../restore/topic/unfinished-restores.ts'
import { RemoteState } from '../store/remote-state.ts'
import { ShardCuts } from '../take/cut-backup.ts'
import { BackupHandler } from './backup-handler.ts'
import { RemoteStoreMaintenance } from './remote-store-maintenance.ts'

/** A topic's restore is retried after this long, which lets its user see what the backup is waiting for. */
const BACKUP_TIMEOUT_MS = 60_000
/** A backup checks the objects of every partition, and a retry begins anew. */
const BACKUP_TIMEOUT_MS_PER_PARTITION = 100

export class ShardBackups {
  readonly handlers: HandlersOf<'Backup' | 'CutBackup' | 'RestoreTopic' | 'RestorePartitions', RequestContext>
  readonly restoreJobs: PartitionJobs
  readonly #unfinishedRestores: UnfinishedRestores
  readonly #maintenance: RemoteStoreMaintenance
  readonly #backups: BackupHandler

  constructor({ context, brokers, markerHold, remoteStorage }: BackupHost) {
    const remote = remoteStorage.dependencies
    const dependencies = { context, state: new RemoteState(context), store: remote.catalog.store, brokers }
    const cuts = new ShardCuts(context, remoteStorage, markerHold)
    this.#maintenance = new RemoteStoreMaintenance(dependencies, remoteStorage)
    this.#backups = new BackupHandler(dependencies, this.#maintenance, remote.catalog)
    const backUp = (): Promise<string> => this.#backUp(context)
    this.restoreJobs = new PartitionJobs(context, remote)
    this.#unfinishedRestores = new UnfinishedRestores(dependencies)
    this.handlers = {
      Backup: (request) => this.#backups.handle(request),
      CutBackup: (request) => cuts.handle(request),
      RestoreTopic: (request) => handleRestoreTopic({ ...dependencies, remote, backUp }, request),
      RestorePartitions: (request) => this.restoreJobs.handle(request),
    }
  }

  onImage(): void {
    this.#maintenance.onImage()
    this.#unfinishedRestores.onImage()
  }

  drain(): void {
    this.#backups.drain()
  }

  async #backUp({ cluster }: BackupContext): Promise<string> {
    const count = [...cluster.image.topics.values()].reduce(
      (sum, { partitions }) => sum + partitions.length,
      0,
    )
    const request = withDefaults('Backup', {
      action: BackupAction.create,
      timeoutMs: BACKUP_TIMEOUT_MS + count * BACKUP_TIMEOUT_MS_PER_PARTITION,
      checksStale: true,
    })
    const { errorCode = ErrorCode.NONE, errorMessage, backupId } = await this.#backups.handle(request)
    if (errorCode === ErrorCode.NONE) return backupId!
    throw new BackupError(
      `the restore needs a new backup. ${errorMessage}`,
      errorCode !== ErrorCode.REQUEST_TIMED_OUT,
    )
  }
}
