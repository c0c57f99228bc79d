/**
 * Garbage collection of expired backups, and of the objects that retention, a deleted topic or a failed upload has left behind.
 * `sweep-plan.ts` makes the decisions, and this file orders the requests:
 *
 * 1. List the checkpoints and pins of all stores, and delete the expired checkpoints.
 * 2. Wait, and list again. Whoever pinned one of those checkpoints in time is now visible, even in a stale listing.
 * 3. Mark from the remaining checkpoints, the pins, the current metadata, and the checkpoints of the clusters that may read
 *    this store. Delete the unmarked objects.
 *
 * Owns: only caches. A sweep may be cut off anywhere, and may run beside another one.
 */
import { type Clock, type Entropy, expiryMs, ObjectStoreError, type Uuid } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteStore } from '@millrace/protocol'
import { type Catalog, type CheckpointName, isLostObjectError } from '@millrace/tiering'
import type { RetentionPolicy } from '../core/backup-retention.ts'
import type { Pin } from '../core/roots.ts'
import {
  type BucketListing,
  deletableNumbers,
  hasEnded,
  isPinAbandoned,
  isPinReplaced,
  keepsBackup,
  planSweep,
  selectRoots,
  type SweepPlan,
} from '../core/sweep-plan.ts'
import { checkpointIntervalsMs } from './source-activity.ts'
import { SourceWatch } from './source-watch.ts'
import { Deletions } from './sweep-deletions.ts'
import { Marks } from './sweep-marks.ts'
import { RootCache } from './sweep-roots.ts'
import { findReaders, listBucket, putBackPinned, readRoots, sweepStore } from './sweep-steps.ts'

export interface SweeperOptions {
  readonly catalog: Catalog
  readonly env: { readonly clock: Clock; readonly entropy: Entropy }
  /** Fetches the current metadata from the controller. It must have a remote store. */
  latestImage(): Promise<MetadataImage>
  /** Waits until listings show everything that was written before the call. */
  awaitListings(): Promise<void>
}

export interface SweepResult {
  readonly deletedCount: number
  /** Why some objects were left alone, in words for an operator. */
  readonly problems: readonly string[]
}

interface Sweep {
  readonly current: RemoteStore
  readonly policy: RetentionPolicy
  readonly nowMs: number
  readonly deletions: Deletions
  readonly problems: string[]
  /** For each silent source: the highest object number of each partition. */
  readonly silent: Map<string, ReadonlyMap<string, number>>
}

export class Sweeper {
  readonly #options: SweeperOptions
  readonly #roots: RootCache
  readonly #watches = new Map<string, SourceWatch>()
  readonly #marks: Marks

  constructor(options: SweeperOptions) {
    this.#options = options
    this.#roots = new RootCache(options.catalog.store)
    this.#marks = new Marks(options.catalog)
  }

  /** @throws ObjectStoreError, or what `latestImage` throws */
  async sweep(policy: RetentionPolicy): Promise<SweepResult> {
    const { catalog, env } = this.#options
    const listing = await listBucket(catalog.store)
    // Read the metadata after the listing. Otherwise a checkpoint that this cluster wrote meanwhile would seem to be another's.
    const image = await this.#options.latestImage()
    const current = image.remoteStore!
    const nowMs = expiryMs(env.clock)
    const deletions = new Deletions(catalog.store)
    const sweep: Sweep = { current, policy, nowMs, deletions, problems: [], silent: new Map() }
    await this.#readCheckpoints(sweep, listing)
    await this.#watchSources(sweep, listing)
    const plan = planSweep({
      ...listing,
      current,
      policy,
      nowMs,
      silentSources: [...sweep.silent.keys()],
      peek: (name) => this.#roots.peek(name),
    })
    if (plan !== null) {
      const deleted = await deletions.delete(plan.expired.map(({ key }) => key))
      await this.#options.awaitListings()
      await this.#sweepObjects(sweep, plan, listing, deleted).catch((error: unknown) => {
        if (!isLostObjectError(error)) throw error
        sweep.problems.push(
          `no records are deleted from the bucket, because ${error.message}. Put that object back, or delete it`,
        )
      })
    }
    this.#roots.evictUnused(this.#roots.current(image))
    if (deletions.refusal !== null) sweep.problems.push(deletions.refusal.message)
    return { deletedCount: deletions.count, problems: sweep.problems }
  }

  /** Reads what the plan peeks at. An unreadable checkpoint is reported later, unless it has expired by then. */
  async #readCheckpoints(sweep: Sweep, { checkpoints }: BucketListing): Promise<void> {
    const { current, policy, nowMs, problems } = sweep
    for (const [storeId, names] of checkpoints) {
      const isOwn = storeId === current.storeId
      for (const name of isOwn ? selectRoots(names, policy.deleteDelayMs, nowMs) : names.slice(-1)) {
        const root = await this.#roots.checkpoint(name).catch((error: unknown) => {
          if (!(error instanceof ObjectStoreError) || error.failure === 'unavailable') throw error
          return null
        })
        if (root?.remoteStore.takenOver.includes(current.storeId) === true)
          problems.push(
            `this cluster was taken over by the cluster ${storeId}, which may have deleted old records and backups. ` +
              `Run \`millrace backup verify\`. Then stop one of the two. If it is the other, delete ${storeId}/ in the bucket`,
          )
      }
    }
  }

  async #watchSources(sweep: Sweep, listing: BucketListing): Promise<void> {
    const { catalog, env } = this.#options
    const { current, policy, nowMs } = sweep
    for (const sourceId of current.takenOver) {
      const checkpoints = listing.checkpoints.get(sourceId) ?? []
      const watch = this.#watches.get(sourceId) ?? new SourceWatch(catalog.store, env, sourceId)
      this.#watches.set(sourceId, watch)
      const recorded = checkpoints[0] && this.#roots.peek(checkpoints.at(-1)!)?.retention
      const intervalMs = Math.max(...checkpointIntervalsMs(checkpoints, recorded, policy.intervalMs))
      const look = { ownId: current.storeId, checkpoints, policy, intervalMs, nowMs }
      const { numbers, problem } = await watch.look(look).catch((error: unknown) => {
        if (!isLostObjectError(error)) throw error
        return {
          numbers: null,
          problem: `nothing of the cluster ${sourceId} is deleted, because ${error.message}`,
        }
      })
      if (numbers !== null) sweep.silent.set(sourceId, numbers)
      if (problem !== null) sweep.problems.push(problem)
    }
  }

  /** @param before the listing that the plan was made from. @param deleted the keys of the checkpoints that are now deleted */
  async #sweepObjects(
    sweep: Sweep,
    plan: SweepPlan,
    before: BucketListing,
    deleted: ReadonlySet<string>,
  ): Promise<void> {
    const { current, policy, nowMs, deletions } = sweep
    const { store } = this.#options.catalog
    const target = { store, marks: this.#marks, deletions }
    const listing = await listBucket(store)
    const image = await this.#options.latestImage()
    if (image.remoteStore!.storeId !== current.storeId) return
    // Use the first listing for these stores. A checkpoint that has vanished since then may have a pin that is not visible yet.
    const keptIn = (storeId: string): CheckpointName[] =>
      (before.checkpoints.get(storeId) ?? []).filter(({ key }) => !deleted.has(key))
    const newestNumber = ({ checkpoints }: BucketListing, storeId: string): number =>
      checkpoints.get(storeId)?.at(-1)?.number ?? 0
    const sources = plan.sources.filter((id) => newestNumber(listing, id) <= newestNumber(before, id))
    const endedIds = sources.filter((id) => hasEnded(keptIn(id), listing.pins))
    const abandoned = listing.pins.filter((pin) => isPinAbandoned(pin, image, endedIds, plan.base, policy))
    const pins = listing.pins.filter((pin) => !abandoned.includes(pin) && keepsBackup(pin, before))
    await putBackPinned(store, pins, plan.expired, deleted, current.storeId)
    const isOwn = ({ backupId }: Pin): boolean => backupId.startsWith(current.storeId)
    const ownNames = selectRoots(keptIn(current.storeId), policy.deleteDelayMs, nowMs)
    const own = await readRoots(this.#roots, ownNames, pins.filter(isOwn))
    const readers = await findReaders(this.#roots, listing, [current.storeId, ...sources], nowMs)
    const otherNames = [...sources.flatMap(keptIn), ...readers]
    const others = await readRoots(
      this.#roots,
      otherNames,
      pins.filter((pin) => !isOwn(pin)),
    )
    await this.#marks.update(current.storeId, [...own, this.#roots.current(image)], others)
    const hasTopic = (topicId: string): boolean => image.topics.byId(topicId as Uuid) !== undefined
    const base = await this.#roots.checkpoint(plan.base)
    await sweepStore(target, current.storeId, deletableNumbers(base, hasTopic))
    for (const sourceId of sources) {
      // While the source's last checkpoint stays, so do its later uploads. The source would need both if it returned.
      const last = before.checkpoints.get(sourceId)?.at(-1)
      const isKept = last !== undefined && !deleted.has(last.key)
      const limit = isKept ? deletableNumbers(await this.#roots.checkpoint(last), () => false) : null
      const numbers = sweep.silent.get(sourceId)!
      await sweepStore(target, sourceId, (id) => Math.min(numbers.get(id) ?? -1, limit?.(id) ?? Infinity))
    }
    const { needsOtherStore, problem } = this.#marks
    const input = { ...before, current, policy }
    const replaced = listing.pins.filter((pin) => isPinReplaced(pin, input, plan.base, needsOtherStore))
    await deletions.delete([...abandoned, ...replaced].map(({ key }) => key))
    if (problem !== null) sweep.problems.push(problem)
  }
}
