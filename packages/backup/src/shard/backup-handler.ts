/**
 * Backup v0: describes the backups, makes one, restores one, or deletes some. A failure that needs an operator is INVALID_REQUEST, or
 * KAFKA_STORAGE_ERROR if it comes from object storage. REQUEST_TIMED_OUT may be retried.
 */
import { backoffMs, ObjectStoreError, sumField, usesPathStyle } from '@millrace/base'
import { type MetadataImage, targetReplicationFactor, type TopicImage } from '@millrace/metadata'
import { pause } from '@millrace/partition'
import { BackupAction, ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Catalog, isLostObjectError, recoveredEndOffset } from '@millrace/tiering'
import { BackupDeletion } from '../collect/backup-deletion.ts'
import { awaitListings } from '../collect/remote-cleanup.ts'
import { BackupError, isPermanentError } from '../core/backup-error.ts'
import { BackupAttempts, describePartialBackup } from '../core/stale-partitions.ts'
import { AmbiguousBackupError } from '../restore/backup-choice.ts'
import { restoreCluster } from '../restore/restore-cluster.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import { requireClusterBackups } from '../store/bucket-checks.ts'
import { backupStatus, type Checkpoint } from '../store/checkpoint.ts'
import { retentionPolicy } from '../store/retention-policy.ts'
import { BackupRound } from '../take/backup-round.ts'
import { SeenObjects } from '../take/seen-objects.ts'
import type { RemoteStoreMaintenance } from './remote-store-maintenance.ts'

type Request = RequestOf<'Backup'>
type Response = ResponseInputOf<'Backup'>
type NumberByTopic = ReadonlyMap<string, number>

const RETRY = { initialMs: 50, maxMs: 2000 }
/** After this share of its timeout, a request prefers a partial backup to none, but not before an election could have ended. */
const HURRY = { share: 0.7, afterMsMin: 10_000 }

export class BackupHandler {
  readonly #dependencies: BackupDependencies
  readonly #maintenance: RemoteStoreMaintenance
  readonly #catalog: Catalog
  readonly #abortCallbacks = new Set<(why: string) => void>()

  constructor(dependencies: BackupDependencies, maintenance: RemoteStoreMaintenance, catalog: Catalog) {
    this.#catalog = catalog
    this.#dependencies = dependencies
    this.#maintenance = maintenance
  }

  async handle(request: Request): Promise<Response> {
    const { action } = request
    if (action === BackupAction.describe) return { ...this.#statusResponse(), knowsDeletion: true }
    try {
      const { bucket } = this.#dependencies.context.config.remote
      if (bucket === null)
        throw new BackupError('The cluster has no bucket. Set remote.storage.url on all brokers.', true)
      if (action === BackupAction.restore) return await this.#restore(request)
      if (action === BackupAction.create) return await this.#backUpWithTimeout(request)
      if (action === BackupAction.delete) return await this.#delete(request)
      throw new BackupError(`The action ${action} is unknown.`, true)
    } catch (error) {
      if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
      const final = error instanceof BackupError ? ErrorCode.INVALID_REQUEST : ErrorCode.KAFKA_STORAGE_ERROR
      const errorCode = isPermanentError(error) ? final : ErrorCode.REQUEST_TIMED_OUT
      const candidates = error instanceof AmbiguousBackupError ? error.candidates : []
      return { ...this.#statusResponse(), errorCode, errorMessage: error.message, candidates }
    }
  }

  /** Fails all pending backup requests, because the shard is about to stop. */
  drain(): void {
    for (const abort of this.#abortCallbacks) abort('the broker is stopping')
  }

  #statusResponse(): Response {
    const { cluster, env, config } = this.#dependencies.context
    const { bucket, backupIntervalMs: intervalMs } = config.remote
    return {
      ...backupStatus(cluster.image, env.clock.wallMs()),
      bucket: bucket && { ...bucket, isPathStyle: usesPathStyle(bucket) },
      storageClass: bucket?.storageClass ?? null,
      encryption: bucket?.encryption ?? null,
      kmsKeyId: bucket?.kmsKeyId ?? null,
      storeId: cluster.image.remoteStore?.storeId ?? '',
      intervalMs,
      retention: {
        ...retentionPolicy(this.#dependencies.context),
        verifiedKey: cluster.image.remoteStore?.verifiedKey ?? '',
      },
    }
  }

  async #backUpWithTimeout({ timeoutMs, isFull, checksStale }: Request): Promise<Response> {
    const { deadlines, env, config } = this.#dependencies.context
    const hurryAtMs = env.clock.monoMs() + Math.max(HURRY.afterMsMin, HURRY.share * timeoutMs)
    const attempts = new BackupAttempts(env.clock, config.remote.partitionWaitMs, hurryAtMs)
    const progress = { waitsFor: 'object storage has not responded yet', isOver: false }
    const { promise: aborted, reject } = Promise.withResolvers<never>()
    const abort = (why: string): void => reject(new BackupError(`The backup is not finished: ${why}`))
    const deadline = deadlines.after(timeoutMs, () => abort(progress.waitsFor))
    this.#abortCallbacks.add(abort)
    try {
      const backup = await Promise.race([this.#backUpWithRetries(isFull, attempts, progress), aborted])
      if (backup.stale !== undefined && !checksStale)
        throw new BackupError(describePartialBackup(backup.name.id, backup.stale), true)
      return this.#statusWithContents(backup)
    } finally {
      progress.isOver = true
      deadlines.cancel(deadline)
      this.#abortCallbacks.delete(abort)
    }
  }

  async #backUpWithRetries(
    isFull: boolean,
    attempts: BackupAttempts,
    progress: { waitsFor: string; readonly isOver: boolean },
  ): Promise<Checkpoint> {
    const { context } = this.#dependencies
    const onWaiting = (what: string): void => void (progress.waitsFor = what)
    const isUnwanted = (): boolean => progress.isOver
    // An operator may be about to rely on this backup, so every object is looked for again.
    const seen = new SeenObjects(this.#dependencies.store)
    const options = { mayMove: isFull, isScheduled: false, seen, attempts, isUnwanted, onWaiting }
    let round: BackupRound | null = null
    for (let failures = 1; ; failures++) {
      try {
        if (context.cluster.image.remoteStore === null) await this.#maintenance.configure()
        await this.#checkCanBackUp()
        isFull &&= round?.hasUploaded !== true
        round = new BackupRound(this.#dependencies, { ...options, isFull })
        return await round.run()
      } catch (error) {
        const isKnown = error instanceof BackupError || error instanceof ObjectStoreError
        if (!isKnown || isPermanentError(error) || progress.isOver) throw error
        onWaiting(error.message)
      }
      await pause(context, backoffMs(RETRY, failures, context.env.rng.u32()))
    }
  }

  async #checkCanBackUp(): Promise<void> {
    const { remoteStore, topics } = await this.#dependencies.state.awaitLatestImage()
    if (remoteStore === null || remoteStore.backedUpSinceMs < 0)
      throw new BackupError('Backups are off. Set remote.backup.enable=true on all brokers.', true)
    if (remoteStore.checkpointNumber === 0 && topics.size === 0)
      throw new BackupError('The cluster has no topics, so there is nothing to back up.', true)
  }

  async #restore(request: Request): Promise<Response> {
    if (this.#dependencies.context.cluster.image.remoteStore === null) await this.#maintenance.configure()
    const { backup, retentions, warnings = [] } = await restoreCluster(this.#dependencies, request)
    return { ...this.#statusWithContents(backup, retentions), warnings }
  }

  async #delete({ backupId, validateOnly }: Request): Promise<Response> {
    const { context, state, store } = this.#dependencies
    const { remoteStore } = await state.awaitLatestImage()
    if (remoteStore === null) throw new BackupError('The cluster has not used its bucket yet.', true)
    await requireClusterBackups(store, remoteStore, context.config.nodeId)
    const deletion = new BackupDeletion({
      catalog: this.#catalog,
      env: context.env,
      state,
      cluster: context.cluster,
      policy: retentionPolicy(context),
      awaitListings: () => awaitListings(context),
    })
    const { promise: aborted, reject } = Promise.withResolvers<never>()
    const abort = (why: string): void => reject(new BackupError(`The deletion is not finished: ${why}`))
    this.#abortCallbacks.add(abort)
    try {
      const result = await Promise.race([
        validateOnly ? deletion.describe(backupId) : deletion.run(backupId),
        aborted,
      ])
      if ('deleted' in result) context.env.log.info({ ...result.deleted }, 'backups were deleted on request')
      return { ...this.#statusResponse(), ...result }
    } catch (error) {
      // Garbage collection may have deleted an expired checkpoint since it was listed, so another attempt is worthwhile.
      throw isLostObjectError(error)
        ? new BackupError(`The deletion is not finished: ${error.message}`)
        : error
    } finally {
      this.#abortCallbacks.delete(abort)
    }
  }

  #statusWithContents({ name, image, stale = [] }: Checkpoint, retentions?: NumberByTopic): Response {
    const { cluster } = this.#dependencies.context
    const { credentials, acls } = image.security
    return {
      ...this.#statusResponse(),
      backupId: name.id,
      backupAtMs: name.atMs,
      topics: [...image.topics.values()].map((topic) => ({
        ...describeTopic(topic, cluster.image),
        retentionMs: retentions?.get(topic.name) ?? -1,
        expiredOffsets: -1,
      })),
      users: new Set([...credentials.values()].map((credential) => credential.name)).size,
      acls: acls.size,
      stale: [...stale],
    }
  }
}

function describeTopic(
  { name, id, partitions }: TopicImage,
  cluster: MetadataImage,
): Omit<NonNullable<Response['topics']>[number], 'retentionMs' | 'expiredOffsets'> {
  const heads = partitions.map(({ head }) => head!)
  const replicationFactor = targetReplicationFactor(partitions)
  const here = cluster.topics.byId(id)?.partitions
  return {
    name,
    isTiered: heads.some(({ isTiered }) => isTiered),
    replicationFactor,
    replicas:
      here === undefined ? Math.min(replicationFactor, cluster.brokers.size) : targetReplicationFactor(here),
    bytes: sumField(heads, 'bytes'),
    abortedTransactions: heads.reduce((sum, head) => sum + recoveredEndOffset(head) - head.endOffset, 0),
    partitions: heads.map((head) => ({ startOffset: head.startOffset, endOffset: recoveredEndOffset(head) })),
  }
}
