/**
 * Decides the uploads of one partition during one leadership. An object step writes an object, then a manifest, then the head (the
 * metadata's pointer to the manifest).
 *
 * Owns: the running plan, pending backup points. Must not know: scheduling, other partitions, the bytes of objects.
 * Invariants: one step runs at a time. Only records below the last stable offset are uploaded. No object spans a pending backup
 * point. A draft is committed only onto the head that it was planned from.
 *
 * A deletion takes effect in the metadata at once, even if a pending backup needs the records. Uploads then continue the head as it
 * would be without the deletion (`head`). Each is still committed, so both heads have the same number and objects. The controller
 * trims the one in the metadata to its start offset, and the backup gets the other.
 */
import { assert, ObjectStoreError, type Offset, unreachable } from '@millrace/base'
import { TRANSACTIONS_TOPIC } from '@millrace/metadata'
import { type RemoteHead, trimRemoteHead } from '@millrace/protocol'
import { BackupPoint } from './backup-point.ts'
import { BackupPoints } from './backup-points.ts'
import { InterruptedError, StaleUploadError } from './errors.ts'
import { changeHead, isHeadOutdated } from './head-changes.ts'
import { hasBackups, NO_HEAD, type PartitionView, remoteHeadOf, type ShardView } from './partition-view.ts'
import { canReuploadAll, canReuploadSome, hasMissedTombstones } from './reupload.ts'
import type { DraftedHead, PlanView, UploadEffect, UploadEvent, UploadStep } from './upload-events.ts'
import { UploadLag } from './upload-lag.ts'

interface Uploading<Plan> {
  readonly name: 'uploading'
  readonly plan: Plan
  readonly limitOffset: Offset
  /** The draft's end offset and size before this object. */
  readonly from: Offset
  readonly bytesBefore: number
}

interface Committing<Plan> {
  readonly name: 'committing'
  readonly plan: Plan
  readonly drafted: DraftedHead
  /** The size of the records that no earlier head had. */
  readonly newBytes: number
}

type UploadState<Plan> =
  | { readonly name: 'idle' }
  // The states of an object step.
  | { readonly name: 'planning' }
  | { readonly name: 'flushing'; readonly plan: Plan; readonly limitOffset: Offset }
  | Uploading<Plan>
  | { readonly name: 'writing-manifest'; readonly plan: Plan; readonly newBytes: number }
  | Committing<Plan>
  // The states of a head step. The head may be dropped only while it starts at `dropAtOffset`.
  | { readonly name: 'deleting-records'; readonly dropAtOffset: Offset }
  | { readonly name: 'updating-head'; readonly dropAtOffset: Offset | null }
  | { readonly name: 'backing-off' }

interface StableOffset {
  readonly offset: Offset
  readonly sinceMs: number
}

/** If downloads are still corrupt after this long, the object itself is treated as corrupt. */
const CORRUPTION_RETRY_MS = 20_000
const DROP_RETRY_MS = 5000
/** A full upload pauses compaction, but stops doing so once it has made no progress for this long. */
const DRAFT_STALL_MS = 5 * 60_000
const HEAD_STATES: readonly string[] = ['deleting-records', 'updating-head', 'backing-off']

export class UploadMachine<Plan extends PlanView> {
  readonly backupPoints: BackupPoints
  readonly #partition: PartitionView
  readonly #shard: ShardView
  readonly #lag = new UploadLag()
  /** Since when backups have found the last stable offset where it is. */
  #stableOffset: StableOffset | null = null
  #state: UploadState<Plan> = { name: 'idle' }
  /** It outlasts a step if the upload takes several objects. */
  #plan: Plan | null = null
  /** When a corrupt download first made an upload fail. Reset to Infinity when an upload is committed. */
  #corruptSinceMs = Infinity
  /** When the current upload began, or last wrote an object. */
  #progressAtMs = 0
  #isFullUploadRequested = false
  /** Whether the next full upload replaces a lost object. */
  #isRepairing = false
  /** The `RemoteHead.number` that this leader's last full upload produced. */
  #fullUploadHeadNumber = 0
  #isStopped = false

  constructor(partition: PartitionView, shard: ShardView) {
    this.#partition = partition
    this.#shard = shard
    this.backupPoints = new BackupPoints(shard)
  }

  get state(): UploadState<Plan>['name'] {
    return this.#state.name
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  get isBackedUp(): boolean {
    return hasBackups(this.#shard) && this.#partition.topic !== TRANSACTIONS_TOPIC
  }

  get isUploadEnabled(): boolean {
    const { settings } = this.#partition
    return this.isBackedUp || (settings.isTiered && !settings.isCopyDisabled)
  }

  /** The head that uploads continue. It starts below the one in the metadata if a pending backup needs deleted records. */
  get head(): RemoteHead {
    const committed = this.#committedHead
    const kept = this.backupPoints.keptHead
    return kept === null || kept.startOffset >= committed.startOffset
      ? committed
      : { ...kept, isTiered: committed.isTiered }
  }

  /** The records from this offset on must stay on disk, because a pending backup may upload them. Infinity if none is pending. */
  get keptOffset(): number {
    const kept = this.backupPoints.keptHead
    if (kept === null || !this.isBackedUp) return Infinity
    const mayUploadAll =
      this.backupPoints.awaitsCut ||
      this.#isFullUploadRequested ||
      this.#plan?.isFullUpload === true ||
      hasMissedTombstones(this.#partition, kept.endOffset, 0 as Offset)
    return mayUploadAll ? kept.startOffset : kept.endOffset
  }

  /** Compaction must wait if it could remove records that a pending backup needs, or tombstones that a full upload needs. */
  pausesCompaction(nowMs: number): boolean {
    const isDrafting = this.#plan?.isFullUpload === true && nowMs - this.#progressAtMs <= DRAFT_STALL_MS
    return this.backupPoints.nextEndOffset !== null || isDrafting
  }

  /** @throws DiskError */
  sampleLag(nowMs: number): { readonly lagBytes: number; readonly lagMs: number } {
    if (!this.isUploadEnabled) return { lagBytes: 0, lagMs: 0 }
    const { log } = this.#partition
    const endOffset = Math.max(this.head.endOffset, log.logStartOffset) as Offset
    const lagMs = this.#lag.sampleLagMs(nowMs, endOffset, log.logEndOffset)
    return { lagBytes: log.bytesFrom(endOffset), lagMs: Math.round(lagMs) }
  }

  /** The time since the first call that found the last stable offset where it is now. */
  sampleStableOffsetAgeMs(nowMs: number): number {
    const { lastStableOffset: offset } = this.#partition
    if (this.#stableOffset?.offset !== offset) this.#stableOffset = { offset, sinceMs: nowMs }
    return nowMs - this.#stableOffset.sinceMs
  }

  /** Whether a full upload has replaced the given head's objects or is doing so, which makes checking them pointless. */
  isReplacing({ number }: RemoteHead): boolean {
    return this.#plan?.isFullUpload === true || number < this.#fullUploadHeadNumber
  }

  /** Begins a backup of the records from the log start offset on. They stay on disk until they are uploaded, or the point is void. */
  addBackupPoint(cutId: string): BackupPoint {
    const { startOffset } = changeHead(this.#partition, {})
    const backupPoint = new BackupPoint(cutId, this.#partition.replica.leaderEpoch, startOffset)
    this.backupPoints.add(backupPoint, this.#committedHead)
    return backupPoint
  }

  /** Marks the log end offset as the end of the backup. @param isFull whether to upload the records on disk again */
  cutBackup(backupPoint: BackupPoint, isFull: boolean): void {
    backupPoint.cut(this.#partition.log)
    this.#isFullUploadRequested ||= isFull
  }

  /** Requests that the local records be uploaded again, unless a full upload has already replaced the given head's objects. */
  requestReupload({ number }: RemoteHead): void {
    if (number >= this.#fullUploadHeadNumber) this.#isFullUploadRequested = this.#isRepairing = true
  }

  /** The leadership has ended. A running step still gets its completions, but uploads no further object. */
  stop(): void {
    this.#isStopped = true
    this.backupPoints.voidAll()
  }

  /** Completes the backup points that the head has reached. @returns the step that is due, if any. @throws DiskError */
  nextStep(nowMs: number): UploadStep | null {
    assert(this.#state.name === 'idle', 'an upload step is already running')
    const committed = this.#committedHead
    const { objectBytes, uploadIntervalMs } = this.#shard.config
    const keepsHead = this.isUploadEnabled || this.#isTiered(committed)
    if (this.#shouldDropHead(committed) || (keepsHead && isHeadOutdated(this.#partition)))
      return { kind: 'head' }
    if (!this.isUploadEnabled) return (this.#plan = null)
    if (!hasSameObjects(this.head, committed)) this.backupPoints.voidAll()
    const { head } = this
    if (head.manifestKey === '') this.#plan = null
    const isFullUpload = this.#needsFullUpload(head) || this.#plan !== null
    if (!isFullUpload) this.backupPoints.completeUpTo(head)
    const { lagBytes, lagMs } = this.sampleLag(nowMs)
    const limitOffset = this.#uploadEndOffset
    if (isFullUpload) return limitOffset >= head.endOffset ? { kind: 'object', bytes: objectBytes } : null
    if (limitOffset <= head.endOffset) return null
    const { log, highWatermark } = this.#partition
    const { nextEndOffset } = this.backupPoints
    const isDue = nextEndOffset !== null || lagBytes >= objectBytes || lagMs >= uploadIntervalMs
    // Uploads stop at an open transaction. To avoid tiny objects, wait until a full object is ready, the transaction ends, or the
    // upload interval has passed.
    const isHeldBack = limitOffset < (nextEndOffset ?? highWatermark)
    const isWorth =
      !isHeldBack || lagMs >= uploadIntervalMs || lagBytes - log.bytesFrom(limitOffset) >= objectBytes
    return isDue && isWorth ? { kind: 'object', bytes: Math.min(lagBytes, objectBytes) } : null
  }

  handle(event: UploadEvent<Plan>, nowMs: number): UploadEffect<Plan> {
    const state = this.#state
    switch (event.kind) {
      case 'start':
        assert(state.name === 'idle', 'an upload step is already running')
        return event.step.kind === 'head' ? this.#startHeadStep() : this.#startObjectStep(nowMs)
      case 'planned':
        assert(state.name === 'planning', 'no plan was requested')
        return this.#onPlanned(event.plan, nowMs)
      case 'manifest-written':
        assert(state.name === 'writing-manifest', 'no manifest was requested')
        assert(event.drafted.number === state.plan.base.number + 1, 'a draft must follow its base')
        this.#state = { ...state, name: 'committing', drafted: event.drafted }
        return { kind: 'commit', plan: state.plan, drafted: event.drafted }
      case 'records-deleted':
        assert(state.name === 'deleting-records', 'no deletion was requested')
        return event.isDeleted ? this.#updateHead(state.dropAtOffset) : this.#backOff()
      case 'done':
        if (state.name === 'flushing') return this.#uploadObject(state.plan, state.limitOffset)
        if (state.name === 'uploading') return this.#onObjectUploaded(state, nowMs)
        if (state.name === 'committing') return this.#onCommitted(state)
        assert(state.name === 'updating-head' || state.name === 'backing-off', 'a result is missing')
        return this.#end()
      case 'failed':
        assert(state.name !== 'idle', 'no upload step is running')
        return HEAD_STATES.includes(state.name) ? this.#fail(event.error) : this.#onFailed(event.error, nowMs)
      default:
        return unreachable(event)
    }
  }

  /** The change that the running step proposes; null if none is needed any more. The driver asks again before each attempt. */
  headChange(): Partial<RemoteHead> | null {
    const state = this.#state
    const head = this.#committedHead
    if (state.name === 'committing')
      return head.number === state.plan.base.number ? changeOf(head, state) : null
    assert(state.name === 'updating-head', 'no change of the head was requested')
    if (!this.#shouldDropHead(head)) return isHeadOutdated(this.#partition) ? {} : null
    return head.startOffset === state.dropAtOffset ? { ...NO_HEAD, number: head.number + 1 } : null
  }

  #startHeadStep(): UploadEffect<Plan> {
    const head = this.#committedHead
    if (!this.#shouldDropHead(head)) return this.#updateHead(null)
    const { startOffset } = head
    if (startOffset === 0) return this.#updateHead(startOffset)
    if (startOffset > this.#partition.highWatermark) return this.#backOff()
    // Every replica's log must start at the head's start first. Otherwise deleted records would reappear without the head.
    this.#state = { name: 'deleting-records', dropAtOffset: startOffset }
    return { kind: 'delete-records', beforeOffset: startOffset, timeoutMs: DROP_RETRY_MS }
  }

  #updateHead(dropAtOffset: Offset | null): UploadEffect<Plan> {
    this.#state = { name: 'updating-head', dropAtOffset }
    return { kind: 'update-head' }
  }

  #backOff(): UploadEffect<Plan> {
    this.#state = { name: 'backing-off' }
    return { kind: 'wait', delayMs: DROP_RETRY_MS }
  }

  #startObjectStep(nowMs: number): UploadEffect<Plan> {
    const { head } = this
    const running = this.#plan
    if (running?.base.number === head.number && running.draft.endOffset >= head.startOffset)
      return this.#onPlanned(running, nowMs)
    this.#state = { name: 'planning' }
    this.#progressAtMs = nowMs
    const retriesCorruption = nowMs - this.#corruptSinceMs < CORRUPTION_RETRY_MS
    return { kind: 'plan', needsFullUpload: this.#needsFullUpload(head), retriesCorruption }
  }

  #onPlanned(plan: Plan | null, nowMs: number): UploadEffect<Plan> {
    this.#plan = plan
    if (plan === null) {
      this.#isFullUploadRequested = false
      return this.#end()
    }
    if (this.#isStopped) return this.#onFailed(new InterruptedError(), nowMs)
    const { draft } = plan
    // An earlier attempt at this full upload has already uploaded all objects, so only writing the manifest is retried.
    if (plan.isFullUpload && draft.bytes > 0 && draft.endOffset >= this.head.endOffset)
      return this.#writeManifest(plan, 0)
    const limitOffset = this.#uploadEndOffset
    if (draft.endOffset >= limitOffset) return this.#onFailed(new StaleUploadError(), nowMs)
    const { isOnlyReplica, log } = this.#partition
    if (!isOnlyReplica || log.recoveryPoint >= limitOffset) return this.#uploadObject(plan, limitOffset)
    // Flush first. Otherwise a power loss could leave the local log behind the remote one, and writes would wait for a download.
    this.#state = { name: 'flushing', plan, limitOffset }
    return { kind: 'flush' }
  }

  #uploadObject(plan: Plan, limitOffset: Offset): UploadEffect<Plan> {
    const { endOffset: from, bytes: bytesBefore } = plan.draft
    this.#state = { name: 'uploading', plan, limitOffset, from, bytesBefore }
    return { kind: 'upload-object', plan, limitOffset }
  }

  #onObjectUploaded(state: Uploading<Plan>, nowMs: number): UploadEffect<Plan> {
    const { plan, limitOffset, from, bytesBefore } = state
    const { draft } = plan
    if (this.#isStopped) return this.#onFailed(new InterruptedError(), nowMs)
    assert(draft.endOffset <= limitOffset, 'an object ends above the last stable offset or a backup point')
    this.#progressAtMs = nowMs
    const isReplaceable = canReuploadAll(this.#partition, this.head) || plan.isFullUpload
    if (isReplaceable && hasMissedTombstones(this.#partition, from, plan.droppedTombstonesEnd)) {
      this.#plan = null
      return this.#end()
    }
    if (draft.endOffset < this.head.endOffset) return this.#end()
    return this.#writeManifest(plan, from >= plan.base.endOffset ? draft.bytes - bytesBefore : 0)
  }

  #writeManifest(plan: Plan, newBytes: number): UploadEffect<Plan> {
    assert(plan.draft.endOffset >= this.head.endOffset, 'a draft must not shorten the remote log')
    this.#state = { name: 'writing-manifest', plan, newBytes }
    return { kind: 'write-manifest', plan, startOffset: this.head.startOffset }
  }

  #onCommitted(state: Committing<Plan>): UploadEffect<Plan> {
    const { plan, drafted, newBytes } = state
    this.#plan = null
    this.#corruptSinceMs = Infinity
    if (plan.isFullUpload) {
      this.#isFullUploadRequested = false
      this.#fullUploadHeadNumber = drafted.number
      if (this.#isRepairing) this.backupPoints.onRepaired(plan.draft.addedBytes)
      this.#isRepairing = false
    }
    this.backupPoints.onUploaded(newBytes, (head) => changeOf(head, state))
    return this.#end()
  }

  #onFailed(error: unknown, nowMs: number): UploadEffect<Plan> {
    const plan = this.#plan
    this.#plan = null
    if (error instanceof ObjectStoreError) {
      if (plan !== null && error.failure === 'missing') return { ...this.#end(), restartCause: error }
      // Keep a full upload's progress after an object store error, because it may be hours of work.
      if (plan?.isFullUpload === true) this.#plan = plan
      if (error.failure === 'damaged') this.#corruptSinceMs = Math.min(this.#corruptSinceMs, nowMs)
    }
    if (!(error instanceof StaleUploadError)) return this.#fail(error)
    // An upload can become stale because the log start offset has moved. If it has not moved, compaction has merged batches
    // across a pending backup's end offset. No upload can end at that offset any more, so give up the pending backup points.
    if (!isHeadOutdated(this.#partition)) this.backupPoints.voidAll()
    return this.#end()
  }

  #end(): { readonly kind: 'end' } {
    this.#state = { name: 'idle' }
    return { kind: 'end' }
  }

  #fail(error: unknown): UploadEffect<Plan> {
    this.#state = { name: 'idle' }
    return { kind: 'fail', error }
  }

  get #committedHead(): RemoteHead {
    return remoteHeadOf(this.#partition)
  }

  get #uploadEndOffset(): Offset {
    return Math.min(this.#partition.lastStableOffset, this.backupPoints.nextEndOffset ?? Infinity) as Offset
  }

  #isTiered(head: RemoteHead): boolean {
    return head.isTiered || this.#partition.settings.isTiered
  }

  #shouldDropHead(head: RemoteHead): boolean {
    return !this.isBackedUp && !this.#isTiered(head) && (head.endOffset > 0 || head.isRestored)
  }

  /**
   * Whether the local records must be uploaded again to replace the existing objects. This happens on request. It also happens
   * after a restore, so that an untiered log's backup stops depending on the old cluster's objects.
   */
  #needsFullUpload(head: RemoteHead): boolean {
    const isBorrowed = !head.isTiered && !head.manifestKey.startsWith(this.#shard.store()!.storeId)
    this.#isFullUploadRequested &&= canReuploadSome(this.#partition, head)
    return this.#isFullUploadRequested || (isBorrowed && canReuploadAll(this.#partition, head))
  }
}

function changeOf(head: RemoteHead, { plan, drafted }: Committing<PlanView>): Partial<RemoteHead> {
  // The new objects' indexes list the transactions that a restore aborted, so the head need not list them any more.
  const aborted = head.aborted.filter(
    ({ firstOffset, markerOffset }) => firstOffset < plan.keptEndOffset || markerOffset >= drafted.endOffset,
  )
  return { ...drafted, aborted }
}

/** False if the committed head has dropped its objects, as when tiering is enabled on a log that was compacted. */
function hasSameObjects(head: RemoteHead, committed: RemoteHead): boolean {
  if (head === committed) return true
  const { number, manifestKey } = trimRemoteHead(head, committed.startOffset)
  return number === committed.number && manifestKey === committed.manifestKey
}
