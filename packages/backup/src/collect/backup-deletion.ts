/**
 * Deletes the cluster's oldest backups on request, and at once every object that nothing else needs. Garbage collection can't free
 * a full bucket, because its base must be a checkpoint. Here the base is the metadata at a *fence*, so nothing must be written.
 *
 * 1. Reserve a checkpoint number, which is the fence. A backup that began earlier can no longer get a number, or be recorded.
 *    A later one, like any later head, names an older object only if the base or a pin names it too.
 * 2. Remove the backups from the metadata, and then delete their checkpoints.
 * 3. Wait, and list again, as garbage collection does. Mark from all that remains, and delete the unmarked objects.
 *
 * Invariant: a backup's objects go only after its checkpoint. So a deletion may be cut off anywhere, and a repetition finishes it.
 */
import { type Clock, type Entropy, expiryMs, ObjectStoreError, randomUuid, type Uuid } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { ResponseInputOf } from '@millrace/protocol'
import { type Catalog, checkpointName, type CheckpointName, topicsPrefix } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import { isComplete, type RetentionPolicy } from '../core/backup-retention.ts'
import { type DeletionPlan, hasOtherCollector, planDeletion, withoutDeleted } from '../core/deletion-plan.ts'
import type { Pin, Root } from '../core/roots.ts'
import { type BucketListing, deletableNumbers, keepsBackup } from '../core/sweep-plan.ts'
import { readBackupIfIntact } from '../store/bucket-checks.ts'
import { type Checkpoint, writeCheckpoint } from '../store/checkpoint.ts'
import type { RemoteState } from '../store/remote-state.ts'
import { measureFreedSpace } from './freed-space.ts'
import { Deletions } from './sweep-deletions.ts'
import { Marks } from './sweep-marks.ts'
import { RootCache } from './sweep-roots.ts'
import { findReaders, listBucket, putBackPinned, readRoots, sweepStore } from './sweep-steps.ts'

type Response = ResponseInputOf<'Backup'>

export interface DeletionOptions {
  readonly catalog: Catalog
  readonly env: { readonly clock: Clock; readonly entropy: Entropy }
  readonly state: Pick<RemoteState, 'awaitLatestImage' | 'changeStore'>
  /** The image whose store `state.changeStore` changes. */
  readonly cluster: { readonly image: MetadataImage }
  readonly policy: RetentionPolicy
  /** Waits until listings show everything that was written before the call. */
  awaitListings(): Promise<void>
}

/** Serves one request. Its methods take the id of the last backup to delete, or null for all. They throw `BackupError` or `ObjectStoreError`. */
export class BackupDeletion {
  readonly #options: DeletionOptions
  readonly #roots: RootCache
  readonly #marks: Marks
  readonly #warnings: string[] = []

  constructor(options: DeletionOptions) {
    this.#options = options
    this.#roots = new RootCache(options.catalog.store)
    this.#marks = new Marks(options.catalog)
  }

  /** Changes nothing. */
  async describe(upToId: string | null): Promise<Pick<Response, 'deletionPlan' | 'warnings'>> {
    const { catalog, state } = this.#options
    const listing = await listBucket(catalog.store)
    const image = await state.awaitLatestImage()
    const { storeId, checkpointNumber } = image.remoteStore!
    const own = listing.checkpoints.get(storeId) ?? []
    const upToNumber = upToId === null ? (own.at(-1)?.number ?? 0) : numberOf(upToId, storeId)
    const backups = own.filter(({ isBackup, number }) => isBackup && number <= upToNumber)
    // A lower number need not exist, because an interrupted deletion may have removed that backup.
    if (upToId !== null && upToNumber > checkpointNumber)
      throw new BackupError(`The bucket has no backup ${upToId}. See \`millrace backup list\`.`, true)
    const plan = this.#plan(listing, image, upToNumber)
    await this.#mark([image], plan.kept, plan.holding, listing)
    const names = new Map<string, string>()
    const roots: Root[] = []
    for (const name of backups) {
      const backup = plan.deleted.includes(name) ? await readBackupIfIntact(catalog.store, name.key) : null
      for (const topic of backup?.image.topics.values() ?? []) names.set(topic.id, topic.name)
      roots.push(
        backup === null ? { ...this.#roots.current(image), heads: [] } : this.#roots.current(backup.image),
      )
    }
    const { byBackup, byTopic } = await measureFreedSpace(catalog, this.#marks, storeId, roots)
    let freedBytes = 0
    const deletionPlan = {
      upToId: `${storeId}/${upToNumber}`,
      backups: backups.map(({ id, atMs, isPartial }, at) => ({
        backupId: id,
        atMs,
        isPartial,
        freedBytes: (freedBytes += byBackup[at]!),
        pins: plan.holding
          .filter(({ backupId }) => backupId === id)
          .map(({ reason, ownerId }) => ({ reason, ownerId })),
      })),
      topics: [...byTopic].map(([id, bytes]) => ({
        name: names.get(id)!,
        isDeleted: image.topics.byId(id as Uuid) === undefined,
        bytes,
      })),
      remainingId: plan.kept.findLast(isComplete)?.id ?? null,
    }
    return { deletionPlan, warnings: [this.#marks.problem ?? []].flat() }
  }

  async run(upToId: string | null): Promise<Pick<Response, 'deleted' | 'warnings'>> {
    const { catalog, state, cluster } = this.#options
    const { store } = catalog
    const { storeId, checkpointNumber } = cluster.image.remoteStore!
    const upToNumber = upToId === null ? checkpointNumber : numberOf(upToId, storeId)
    const base = await this.#fence(storeId)
    const before = await listBucket(store)
    const planned = this.#plan(before, await state.awaitLatestImage(), Math.min(upToNumber, base.name.number))
    const plan = await this.#keepForeignObjects(planned, before, base)
    await state.changeStore((present) => withoutDeleted(present!, plan))
    const deletions = new Deletions(store)
    const gone = await deletions.delete([...plan.released, ...plan.deleted].map(({ key }) => key))
    await this.#options.awaitListings()

    const listing = await listBucket(store)
    const image = await state.awaitLatestImage()
    const names = [before, listing].flatMap(({ checkpoints }) => checkpoints.get(storeId) ?? [])
    const pins = listing.pins.filter((pin) => !gone.has(pin.key) && keepsBackup(pin, before))
    const kept = names.filter(({ key }) => !gone.has(key))
    await this.#mark([base.image, image], kept, pins, listing)
    const limits = deletableNumbers(
      { ...this.#roots.current(base.image), goneTopics: base.goneTopics },
      () => false,
    )
    await sweepStore({ store, marks: this.#marks, deletions }, storeId, limits)
    // This comes last, because it needs free space.
    await putBackPinned(store, pins, plan.deleted, gone, storeId)
    const isDeleted = ({ id, key, isBackup }: CheckpointName): boolean =>
      isBackup && gone.has(key) && !pins.some(({ backupId }) => backupId === id)
    return {
      deleted: { backupIds: plan.deleted.filter(isDeleted).map(({ id }) => id), objects: deletions.count },
      warnings: [...this.#warnings, deletions.refusal?.message ?? [], this.#marks.problem ?? []].flat(),
    }
  }

  #plan(listing: BucketListing, { remoteStore }: MetadataImage, upToNumber: number): DeletionPlan {
    const { env, policy } = this.#options
    return planDeletion({ ...listing, current: remoteStore!, upToNumber, policy, nowMs: expiryMs(env.clock) })
  }

  /** @returns the base, as a checkpoint that is not written */
  async #fence(storeId: Uuid): Promise<Checkpoint> {
    const { catalog, state, cluster, env, policy } = this.#options
    // List the prefixes before taking the image. A listed prefix without a topic in the image then belongs to a deleted topic.
    const topicIds = await catalog.store.folders(topicsPrefix(storeId))
    let image = await state.awaitLatestImage()
    await state.changeStore((present) => {
      if (present?.storeId !== storeId) throw new BackupError('The cluster was restored meanwhile.', true)
      // Every restore changes the store. So none can commit between this image and the fence.
      image = cluster.image
      const number = present.checkpointNumber + 1
      return { ...present, checkpointNumber: number, deletionNumber: number }
    })
    const atMs = env.clock.wallMs()
    const number = image.remoteStore!.checkpointNumber + 1
    const cutId = randomUuid(env.entropy)
    return {
      name: checkpointName({ storeId, number, atMs, writtenAtMs: atMs, cutId, isBackup: false }),
      image,
      goneTopics: topicIds.filter((id) => image.topics.byId(id as Uuid) === undefined),
      retention: policy,
    }
  }

  /**
   * Another cluster keeps the objects that this one reads in its store only while a checkpoint names them. So the newest
   * checkpoint is replaced by the base, or stays if that can't be written.
   */
  async #keepForeignObjects(
    plan: DeletionPlan,
    listing: BucketListing,
    base: Checkpoint,
  ): Promise<DeletionPlan> {
    const { storeId } = base.name
    const newest = listing.checkpoints.get(storeId)?.at(-1)
    if (newest === undefined || !plan.deleted.includes(newest)) return plan
    if (!hasOtherCollector(listing, base.image.remoteStore!)) return plan
    await this.#marks.update(storeId, [this.#roots.current(base.image)], [])
    if (!this.#marks.needsOtherStore) return plan
    try {
      await writeCheckpoint(this.#options.catalog.store, base)
      return plan
    } catch (error) {
      if (!(error instanceof ObjectStoreError && error.failure === 'refused')) throw error
      this.#warnings.push(
        `${newest.id} stays. It protects the objects that this cluster reads in the directory of another, and the bucket ` +
          'has rejected the small object that would replace it. Repeat the command once anything has been freed',
      )
      return { ...plan, deleted: plan.deleted.slice(0, -1), kept: [...plan.kept, newest] }
    }
  }

  async #mark(
    images: readonly MetadataImage[],
    kept: readonly CheckpointName[],
    pins: readonly Pin[],
    listing: BucketListing,
  ): Promise<void> {
    const { storeId } = images[0]!.remoteStore!
    const readers = await findReaders(this.#roots, listing, [storeId], expiryMs(this.#options.env.clock))
    // The backup that this cluster was restored from is older than its store, and may lack objects by now.
    const relevant = pins.filter(({ ownerId, reason }) => ownerId !== storeId || reason !== 'cluster')
    const roots = await readRoots(this.#roots, [...kept, ...readers], relevant)
    await this.#marks.update(storeId, [...images.map((image) => this.#roots.current(image)), ...roots], [])
  }
}

function numberOf(backupId: string, storeId: string): number {
  const [, ownerId, number] = /^([\w-]{22})\/(\d{1,9})$/.exec(backupId) ?? []
  if (ownerId === storeId) return Number(number)
  throw new BackupError(
    ownerId === undefined
      ? `${backupId} is not the id of a backup. See \`millrace backup list\`.`
      : `The backup ${backupId} belongs to another cluster, and only that cluster can delete it.`,
    true,
  )
}
