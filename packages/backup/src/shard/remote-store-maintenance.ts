/**
 * Periodic maintenance of the cluster's remote store. It keeps the store's settings equal to this broker's, makes and verifies
 * backups, and deletes what is no longer needed. The first shard of the live broker with the lowest id runs it.
 *
 * Two concurrent instances are safe, because every change is conditional on the store's revision.
 */
import { backoffMs, ObjectStoreError, randomUuid } from '@millrace/base'
import { isAvailable } from '@millrace/metadata'
import { pause } from '@millrace/partition'
import type { RemoteStore } from '@millrace/protocol'
import { newestBackupKey, parseCheckpointKey } from '@millrace/tiering'
import type { BackupHost } from '../backup-host.ts'
import { runCleanupLoop } from '../collect/remote-cleanup.ts'
import { BackupError, PROBLEM_LENGTH_MAX } from '../core/backup-error.ts'
import { cleanupIntervalMs } from '../core/backup-retention.ts'
import { BackupAttempts } from '../core/stale-partitions.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import { listBackups } from '../store/checkpoint.ts'
import { NO_BACKUPS } from '../store/remote-state.ts'
import { isOfAbsentBroker, withoutProblems } from '../store/request-problems.ts'
import { BackupRound } from '../take/backup-round.ts'
import { SeenObjects } from '../take/seen-objects.ts'
import { BackupVerifier } from '../verify/backup-verifier.ts'
import { runSettingsCheckLoop } from '../verify/bucket-settings-check.ts'

const CHECK_INTERVAL_MS = 1000
const RETRY = { initialMs: 250, maxMs: 30_000 }
/** Transient backup failures, such as those during an election, are reported only once they have lasted this long. */
const FAILURE_GRACE_MS = 10_000

export class RemoteStoreMaintenance {
  readonly #dependencies: BackupDependencies
  readonly #remoteStorage: BackupHost['remoteStorage']
  readonly #seen: SeenObjects
  /** Null unless the last round has failed. */
  #attempts: BackupAttempts | null = null
  /** Whether verification has found a loss that no backup has dealt with. */
  #needsRepair = false
  #isStarted = false
  #hasCheckedForBackups = false
  #lastCheckpointMs = -Infinity
  #failingSinceMs = 0

  constructor(dependencies: BackupDependencies, bucket: BackupHost['remoteStorage']) {
    this.#dependencies = dependencies
    this.#remoteStorage = bucket
    this.#seen = new SeenObjects(dependencies.store)
  }

  onImage(): void {
    const { config, cluster, start } = this.#dependencies.context
    const hasWork = config.remote.bucket !== null || cluster.image.remoteStore !== null
    if (this.#isStarted || start.shard !== 0 || !hasWork) return
    this.#isStarted = true
    void this.#runBackupLoop()
    void runSettingsCheckLoop({ ...this.#dependencies, isResponsible: () => this.#isMaintenanceBroker })
    void new BackupVerifier({
      ...this.#dependencies,
      isResponsible: () => this.#isMaintenanceBroker,
      onLoss: () => void (this.#needsRepair = true),
    }).run()
    void runCleanupLoop({
      ...this.#dependencies,
      remote: this.#remoteStorage.dependencies,
      isResponsible: () => this.#isMaintenanceBroker && !this.#isStorageDisabled,
    })
  }

  /** Creates the remote store, or updates it to this broker's settings. @throws BackupError */
  configure(): Promise<void> {
    const { state, context } = this.#dependencies
    const { env, config } = context
    const { bucket, isBackedUp, allowsTiering } = config.remote
    return state.changeStore((present) => {
      // `remote.storage.url` may have been left out by mistake. So when it is missing, backups are disabled only if
      // `remote.backup.enable` is also false.
      if (bucket === null && (present === null || isBackedUp)) return null
      const store = present ?? { ...NEW_STORE, storeId: randomUuid(env.entropy) }
      const isSame = store.backedUpSinceMs >= 0 === isBackedUp
      if (isSame && store.allowsTiering === allowsTiering && present !== null) return null
      const sinceMs = isBackedUp ? Math.floor(env.clock.wallMs()) : -1
      return {
        ...store,
        allowsTiering,
        backedUpSinceMs: isSame ? store.backedUpSinceMs : sinceMs,
        problem: null,
      }
    })
  }

  get #isMaintenanceBroker(): boolean {
    const { cluster, config, isDraining } = this.#dependencies.context
    const live = [...cluster.image.brokers.values()].filter(isAvailable).map(({ id }) => id)
    return !isDraining && Math.min(...live) === config.nodeId
  }

  /** Whether the operator has deliberately disabled object storage. */
  get #isStorageDisabled(): boolean {
    const { bucket, isBackedUp } = this.#dependencies.context.config.remote
    return bucket === null && !isBackedUp
  }

  async #runBackupLoop(): Promise<void> {
    const { context } = this.#dependencies
    const { backupIntervalMs, partitionWaitMs } = context.config.remote
    let retryMsMax = Infinity
    for (let failures = 0; ;) {
      const retryMs = failures === 0 ? CHECK_INTERVAL_MS / 4 : backoffMs(RETRY, failures)
      await pause(context, Math.min(retryMs, retryMsMax, backupIntervalMs))
      try {
        if (this.#isMaintenanceBroker) await this.#maybeBackUp()
        failures = 0
        this.#attempts = null
      } catch (error) {
        if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
        // Don't let the backoff prolong the wait for a partition much.
        retryMsMax = error instanceof BackupError && !error.needsOperator ? partitionWaitMs / 6 : Infinity
        if (failures++ === 0) this.#failingSinceMs = context.env.clock.monoMs()
        await this.#reportFailure(error)
      }
    }
  }

  async #maybeBackUp(): Promise<void> {
    const { cluster, env, config } = this.#dependencies.context
    await this.configure()
    await this.#dependencies.state.changeStore(
      (present) =>
        present &&
        withoutProblems(present, (task) => this.#isStorageDisabled || isOfAbsentBroker(cluster.image, task)),
    )
    const store = cluster.image.remoteStore
    if (this.#isStorageDisabled) return
    if (store?.checkpointNumber === 0 && store.ancestors.length === 0) await this.#warnOfExistingBackups()
    if (store === null || !(this.#needsRepair || this.#isBackupDue(store))) return
    const { lost } = store.verification ?? {}
    const startMs = env.clock.monoMs()
    const options = {
      isFull: false,
      mayMove: false,
      isScheduled: true,
      seen: this.#seen,
      attempts: (this.#attempts ??= new BackupAttempts(env.clock, config.remote.partitionWaitMs)),
      isUnwanted: () => !this.#isMaintenanceBroker,
      onWaiting: () => {},
    }
    const { name, stale } = await new BackupRound(this.#dependencies, options).run()
    // A loss that was found during the round needs another one.
    this.#needsRepair &&= (cluster.image.remoteStore!.verification?.lost.length ?? 0) > (lost?.length ?? 0)
    this.#lastCheckpointMs = env.clock.monoMs()
    const tookMs = Math.round(this.#lastCheckpointMs - startMs)
    if (stale !== undefined)
      env.log.error(
        { backup: name.id, tookMs, staleCount: stale.length, ...stale[0] },
        'the backup is partial',
      )
    else if (name.isBackup) env.log.info({ backup: name.id, tookMs }, 'the cluster is backed up')
  }

  /**
   * Warns once if this cluster is new but its bucket already has backups. Listing the backups also reveals a misconfigured bucket
   * before the first topic is created.
   */
  async #warnOfExistingBackups(): Promise<void> {
    if (this.#hasCheckedForBackups) return
    const { store, state, context } = this.#dependencies
    const newest = (await listBackups(store)).at(-1)
    await state.changeStore((present) =>
      present === null || present.problem === null ? null : { ...present, problem: null },
    )
    this.#hasCheckedForBackups = true
    if (newest === undefined) return
    context.env.log.warn(
      { backup: newest.id },
      'the bucket has a backup of another cluster. To restore it, run `millrace cluster restore` before any client writes',
    )
  }

  #isBackupDue(store: RemoteStore): boolean {
    const { backedUpSinceMs, checkpointNumber } = store
    const { cluster, env, config } = this.#dependencies.context
    const { backupIntervalMs } = config.remote
    // Don't back up a new, empty cluster. It may be about to restore one of the backups already in the bucket.
    if (checkpointNumber === 0 && cluster.image.topics.size === 0) return false
    if (backedUpSinceMs < 0)
      return env.clock.monoMs() - this.#lastCheckpointMs >= cleanupIntervalMs(config.remote)
    const ageMs = env.clock.wallMs() - (parseCheckpointKey(newestBackupKey(store))?.atMs ?? -Infinity)
    // Use the absolute age, because a wrong clock may have dated the last backup in the future.
    return Math.abs(ageMs) >= backupIntervalMs
  }

  async #reportFailure(error: BackupError | ObjectStoreError): Promise<void> {
    const { context, state } = this.#dependencies
    const needsOperator = error instanceof BackupError ? error.needsOperator : error.failure === 'refused'
    const isLasting = context.env.clock.monoMs() - this.#failingSinceMs >= FAILURE_GRACE_MS
    if (!this.#isMaintenanceBroker || (!needsOperator && !isLasting)) return
    this.#remoteStorage.dependencies.report({}, error, 'the backup failed')
    const problem = error.message.slice(0, PROBLEM_LENGTH_MAX)
    await state
      .changeStore((store) => (store === null || store.problem === problem ? null : { ...store, problem }))
      .catch((reason: unknown) => {
        // Ignore a failure to store the problem in the metadata. It is already logged, and the next failed backup stores it
        // again.
        if (!(reason instanceof BackupError)) throw reason
      })
  }
}

const NEW_STORE: Omit<RemoteStore, 'storeId'> = {
  revision: 0,
  allowsTiering: false,
  backedUpSinceMs: -1,
  ancestors: [],
  takenOver: [],
  ...NO_BACKUPS,
  topicRestores: [],
}
