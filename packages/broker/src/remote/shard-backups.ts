/** The parts of a shard that make and restore backups. */
import type { RequestContext } from '@millrace/net'
import { BackupAction, ErrorCode, type HandlersOf, withDefaults } from '@millrace/protocol'
import type { ShardContext } from '../context/shard-context.ts'
import type { BrokerRequests } from '../context/broker-requests.ts'
import type { MarkerHold } from '../transactions/marker-hold.ts'
import { BackupHandler } from './backup-handler.ts'
import { ShardCuts } from './cut-backup.ts'
import type { ShardRemoteStorage } from './shard-remote-storage.ts'
import { RemoteStoreMaintenance } from './remote-store-maintenance.ts'
import { BackupError } from './remote-state.ts'
import { PartitionJobs } from './topic-restore/partition-jobs.ts'
import { handleRestoreTopic } from './topic-restore/restore-topic-handler.ts'
import { UnfinishedRestores } from './topic-restore/unfinished-restores.ts'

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
  readonly #cuts: ShardCuts

  constructor(
    context: ShardContext,
    remoteStorage: ShardRemoteStorage,
    brokers: BrokerRequests,
    hold: MarkerHold,
  ) {
    const dependencies = {
      context,
      state: remoteStorage.state,
      store: remoteStorage.dependencies.catalog.store,
      brokers,
    }
    this.#cuts = new ShardCuts(context, remoteStorage, hold)
    this.#maintenance = new RemoteStoreMaintenance(dependencies, remoteStorage)
    this.#backups = new BackupHandler(dependencies, this.#maintenance)
    const remote = remoteStorage.dependencies
    const backUp = (): Promise<string> => this.#backUp(context)
    this.restoreJobs = new PartitionJobs(context, remote)
    this.#unfinishedRestores = new UnfinishedRestores(dependencies)
    this.handlers = {
      Backup: (request) => this.#backups.handle(request),
      CutBackup: (request) => this.#cuts.handle(request),
      RestoreTopic: (request) => handleRestoreTopic({ ...dependencies, remote, backUp }, request),
      RestorePartitions: (request) => this.restoreJobs.handle(request),
    }
  }

  /** Whether a backup or a restore relies on this shard's partitions. */
  get isBusy(): boolean {
    return this.#cuts.isBusy || this.restoreJobs.isBusy
  }

  onImage(): void {
    this.#maintenance.onImage()
    this.#unfinishedRestores.onImage()
  }

  drain(): void {
    this.#backups.drain()
  }

  async #backUp({ cluster }: ShardContext): Promise<string> {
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
