/**
 * Makes one attempt at a backup. It can run on any shard of any broker.
 *
 * 1. The leaders record a consistent cut, upload their logs up to it, and report their heads (`backup-cut.ts`).
 * 2. This broker checks that the heads' objects are in its bucket, and has lost ones uploaded again (`backup-heads.ts`).
 * 3. The controller assigns the backup's number. It refuses if another backup has received a number since this one began. So a
 * backup with a higher number never has older heads, which garbage collection relies on.
 * 4. The backup is written to the bucket, and reported to the controller.
 *
 * If a partition keeps failing in step 1 or 2, the backup is partial (`stale-partitions.ts`).
 */
import { randomUuid, type Uuid } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteStore, StalePartition } from '@millrace/protocol'
import { checkpointName, newestBackupKey, topicsPrefix } from '@millrace/tiering'
import { BackupError, PROBLEM_LENGTH_MAX } from '../core/backup-error.ts'
import { type BackupAttempts, describePartialBackup, StalePartitions } from '../core/stale-partitions.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import {
  findClusterBackups,
  noBackupsError,
  nullIfRefused,
  readBackupIfIntact,
  requireSharedBucket,
} from '../store/bucket-checks.ts'
import { type Checkpoint, writeCheckpoint } from '../store/checkpoint.ts'
import { retentionPolicy } from '../store/retention-policy.ts'
import { BackupCut, type CutOptions } from './backup-cut.ts'
import { BackupHeads } from './backup-heads.ts'
import type { SeenObjects } from './seen-objects.ts'

export interface BackupRoundOptions extends CutOptions {
  /** Whether the bucket may be a new one without the earlier backups. True if an operator has asked for a full backup. */
  readonly mayMove: boolean
  /** A scheduled backup doesn't wait again for the partitions that were stale in the last one, and trusts most of `seen`. */
  readonly isScheduled: boolean
  readonly seen: SeenObjects
  readonly attempts: BackupAttempts
}

interface Contents {
  readonly image: MetadataImage
  readonly cutImage: MetadataImage
  readonly stale: readonly StalePartition[]
}

/** Limits the size of the metadata record. The backup itself lists all. */
const STALE_IN_STATUS_MAX = 20

export class BackupRound {
  readonly #dependencies: BackupDependencies
  readonly #options: BackupRoundOptions
  readonly #cutId: Uuid
  #hasUploaded = false

  constructor(dependencies: BackupDependencies, options: BackupRoundOptions) {
    this.#dependencies = dependencies
    this.#options = options
    this.#cutId = randomUuid(dependencies.context.env.entropy)
  }

  /** Whether every partition is uploaded, even if the round has failed since. */
  get hasUploaded(): boolean {
    return this.#hasUploaded
  }

  /** Makes a backup. With backups off, it only checkpoints the remote log metadata. @throws BackupError, ObjectStoreError */
  async run(): Promise<Checkpoint> {
    const { context, state, store } = this.#dependencies
    const atMs = context.env.clock.wallMs()
    const before = await state.awaitLatestImage()
    const initialStore = before.remoteStore
    if (initialStore === null) throw new BackupError('the cluster has not opened its bucket yet')
    const { storeId, checkpointNumber } = initialStore
    const isBackup = initialStore.backedUpSinceMs >= 0
    // List the prefixes before taking the image. A listed prefix without a topic in the image then belongs to a deleted topic.
    const topicPrefixes = await store.folders(topicsPrefix(storeId))
    const { image, cutImage, stale } = isBackup ? await this.#cutAndCheck(before) : await this.#currentHeads()
    const goneTopics = topicPrefixes.filter((id) => cutImage.topics.byId(id as Uuid) === undefined)
    const number = checkpointNumber + 1
    await this.#reserveBackupNumber(initialStore)
    const writtenAtMs = context.env.clock.wallMs()
    const isPartial = stale.length > 0
    const name = checkpointName({
      storeId,
      number,
      atMs,
      writtenAtMs,
      cutId: this.#cutId,
      isBackup,
      isPartial,
    })
    const checkpoint = {
      name,
      image,
      goneTopics,
      retention: retentionPolicy(context),
      ...(isPartial && { stale }),
    }
    await writeCheckpoint(store, checkpoint)
    let isOvertaken = false
    await state.changeStore((present) => {
      if (present?.storeId !== storeId) return null
      const isRecorded = name.key === present.backupKey || name.key === present.partial?.key
      isOvertaken = present.deletionNumber > number && !isRecorded
      return isOvertaken ? null : withCheckpoint(present, checkpoint)
    })
    if (!isOvertaken) return checkpoint
    // The deletion may not have seen this checkpoint, and may delete its objects.
    await store.delete([name.key])
    throw new BackupError('a deletion of backups came first')
  }

  /**
   * Reserves the next backup number. If the controller's response is lost, the number stays unused, because this backup can't
   * tell whether it or a concurrent backup got the number.
   */
  #reserveBackupNumber({ storeId, checkpointNumber, backedUpSinceMs }: RemoteStore): Promise<void> {
    return this.#dependencies.state.changeStore((present) => {
      const isSame = present?.storeId === storeId && present.backedUpSinceMs === backedUpSinceMs
      if (!isSame || present.checkpointNumber !== checkpointNumber)
        throw new BackupError('another backup came first')
      return { ...present, checkpointNumber: checkpointNumber + 1 }
    })
  }

  async #currentHeads(): Promise<Contents> {
    const { context, state, store } = this.#dependencies
    const image = await state.awaitLatestImage()
    await requireSharedBucket(store, image, context.config.nodeId)
    return { image, cutImage: image, stale: [] }
  }

  async #cutAndCheck(before: MetadataImage): Promise<Contents> {
    const { context, state, store } = this.#dependencies
    const { mayMove, isScheduled, seen, attempts } = this.#options
    const remoteStore = before.remoteStore!
    const finding = findClusterBackups(store, remoteStore)
    const found = (await (mayMove ? finding.catch(nullIfRefused) : finding)) ?? 'none'
    if (found === 'none' && !mayMove) throw noBackupsError(context.config.nodeId)
    let previous: Promise<Checkpoint | null> | undefined
    const readPrevious = (): Promise<Checkpoint | null> =>
      (previous ??= readBackupIfIntact(store, newestBackupKey(remoteStore)))
    const known = isScheduled && remoteStore.partial !== null ? ((await readPrevious())?.stale ?? []) : []
    // A checkpoint tells every broker that this is the cluster's bucket. So the first one in a new bucket must be complete.
    const mayBePartial = found !== 'none'
    const stale = new StalePartitions(attempts, mayBePartial, known)
    const cut = new BackupCut(this.#dependencies, this.#options, this.#cutId, stale)
    const uploaded = await cut.run()
    this.#hasUploaded = true
    if (isScheduled) {
      // Another broker may have found a loss in the partitions that were stale.
      const suspects = new Set(known.map((one) => `${before.topics.byName(one.topic)?.id}/${one.partition}`))
      seen.retain((id) => found === 'newest' && !suspects.has(id))
      await seen.forgetVanished(remoteStore.storeId)
    }
    const heads = new BackupHeads({ store, state, seen, attempts, stale, cut, before, readPrevious })
    return { ...(await heads.build(uploaded, context.cluster.image)), cutImage: uploaded.image }
  }
}

/** Records a stored checkpoint. Within one store, keys sort by number. @returns null if nothing changes */
function withCheckpoint(store: RemoteStore, { name, stale = [] }: Checkpoint): RemoteStore | null {
  const { key, id, isBackup, isPartial } = name
  if (!isBackup) return store.problem === null ? null : { ...store, problem: null }
  const isNewest = key > newestBackupKey(store)
  if (!isPartial && isNewest) return { ...store, backupKey: key, partial: null, problem: null }
  if (!isPartial) return key > store.backupKey ? { ...store, backupKey: key } : null
  if (!isNewest) return null
  const listed = stale
    .slice(0, STALE_IN_STATUS_MAX)
    .map((one) => ({ ...one, reason: one.reason.slice(0, PROBLEM_LENGTH_MAX) }))
  const problem = describePartialBackup(id, stale).slice(0, PROBLEM_LENGTH_MAX)
  return { ...store, partial: { key, staleCount: stale.length, stale: listed }, problem }
}
