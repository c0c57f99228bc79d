/**
 * CutBackup v0: one shard's part in each step of a backup. `backup-cut.ts` explains why the result is consistent.
 *
 * Invariant: if the requesting broker dies, transaction markers resume and the backup points are void after a timeout.
 */
import { mapConcurrent, ObjectStoreError, type Uuid } from '@millrace/base'
import { GROUPS_TOPIC, SCHEMAS_TOPIC, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import type { BackupPoint, Deadline, Partition, Uploader } from '@millrace/partition'
import { CutStep, RepairOutcome, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { remoteHeadOf } from '@millrace/tiering'
import type { BackupContext, BackupHost } from '../backup-host.ts'
import { objectExists } from '../store/bucket-checks.ts'
import { idOf } from './backup-cut.ts'

type Request = RequestOf<'CutBackup'>
type Response = ResponseInputOf<'CutBackup'>
type UploadBlocker = NonNullable<Response['obstacles']>[number]

interface ShardCut {
  /** The points that have begun, whether they are cut or not. */
  readonly begun: Map<Uploader, BackupPoint>
  readonly cuts: Map<Uploader, BackupPoint>
  readonly expiry: Deadline
}

const EXPIRY_MS = 15_000
/** An open transaction counts as hanging once it has blocked backups for this much longer than any transaction may last. */
const HANGING_PADDING_MS = 60_000
const OBSTACLES_MAX = 1000
const LOOK_UPS_AT_ONCE = 32
/** One shard looks up at most this many missing objects for one request, so that it responds in time. */
const LOOK_UPS_MAX = 64

export class ShardCuts {
  readonly #context: BackupContext
  readonly #remoteStorage: BackupHost['remoteStorage']
  readonly #markerHold: BackupHost['markerHold']
  readonly #cutsById = new Map<Uuid, ShardCut>()

  constructor(
    context: BackupContext,
    remoteStorage: BackupHost['remoteStorage'],
    hold: BackupHost['markerHold'],
  ) {
    this.#context = context
    this.#remoteStorage = remoteStorage
    this.#markerHold = hold
  }

  handle({ cutId, step, isFull, listsUnmarked, omitted, lost }: Request): Response | Promise<Response> {
    if (step === CutStep.prepare) return this.#recordStartOffsets(cutId)
    if (step === CutStep.hold) {
      this.#createOrRenewCut(cutId)
      return this.#markerHold
        .begin(cutId, listsUnmarked)
        .then(({ paused, unmarked }) => ({ ...leaderEpochsResponse(paused), unmarked }))
    }
    if (step === CutStep.release) return leaderEpochsResponse(this.#markerHold.end(cutId))
    if (step === CutStep.collect) return this.#reportUploadProgress(cutId, new Set(omitted.map(idOf)))
    if (step === CutStep.repair) return this.#repair(lost)
    if (step !== CutStep.cancel) return this.#recordEndOffsets(cutId, step, isFull)
    this.#markerHold.end(cutId)
    this.#discardCut(cutId)
    return {}
  }

  #recordStartOffsets(cutId: Uuid): Response {
    const { begun } = this.#createOrRenewCut(cutId)
    for (const uploader of this.#remoteStorage.uploaders())
      if (uploader.isUploadEnabled) begun.set(uploader, uploader.addBackupPoint(cutId))
    return {}
  }

  #recordEndOffsets(cutId: Uuid, step: number, isFull: boolean): Response {
    const { begun, cuts } = this.#createOrRenewCut(cutId)
    const uploaders: Uploader[] = []
    for (const uploader of this.#remoteStorage.uploaders()) {
      const { partition, isUploadEnabled } = uploader
      if (!isUploadEnabled || cutStepForTopic(partition.topic) !== step) continue
      // A partition that has come since `prepare` may have deleted records meanwhile. If so, the backup must begin again.
      if (!begun.has(uploader) && partition.logStartOffset === 0)
        begun.set(uploader, uploader.addBackupPoint(cutId))
      const point = begun.get(uploader)
      if (point === undefined) continue
      uploader.cutBackup(point, isFull)
      cuts.set(uploader, point)
      uploaders.push(uploader)
    }
    if (isFull) this.#remoteStorage.guard.fullCuts.add(cutId)
    this.#remoteStorage.uploads.cancelBackoffs(uploaders)
    return { partitions: uploaders.map((uploader) => toPartitionReport(uploader, cuts.get(uploader)!)) }
  }

  #reportUploadProgress(cutId: Uuid, omitted: ReadonlySet<string>): Response {
    const all = [...this.#createOrRenewCut(cutId).cuts]
    for (const [uploader, cut] of all) if (omitted.has(idOf(partitionOf(uploader)))) cut.isVoid = true
    const cuts = all.filter(([, { isVoid }]) => !isVoid)
    this.#remoteStorage.uploads.startDueSteps(
      cuts.flatMap(([uploader, { isPending }]) => (isPending ? [uploader] : [])),
    )
    const pending = cuts.filter(([, { isPending }]) => isPending)
    if (pending.length === 0)
      return { partitions: cuts.map(([uploader, cut]) => toPartitionReport(uploader, cut)) }
    const obstacles = pending.flatMap(([uploader, cut]) => this.#findBlocker(uploader, cut) ?? [])
    return {
      pending: pending.length,
      obstacles: obstacles.sort((a, b) => a.patienceMs - b.patienceMs).slice(0, OBSTACLES_MAX),
    }
  }

  #findBlocker(uploader: Uploader, { endOffset }: BackupPoint): UploadBlocker | null {
    const { config } = this.#context
    const { topic, index, lastStableOffset, highWatermark } = uploader.partition
    const blocker = (text: string): UploadBlocker => ({
      message: `${topic}-${index}${text}`,
      patienceMs: config.remote.partitionWaitMs,
      partition: partitionOf(uploader),
    })
    const { failure: own } = uploader
    if (own instanceof ObjectStoreError && ['refused', 'missing'].includes(own.failure))
      return { ...blocker(`: ${own.message}`), patienceMs: 0 }
    const failure = own ?? this.#remoteStorage.uploads.failure
    if (failure !== null) return blocker(`: ${failure.message}`)
    if (lastStableOffset >= endOffset) return null
    if (highWatermark < endOffset) return blocker(' has too few replicas in sync')
    const patienceMs = Math.min(
      2 ** 31 - 1,
      config.transactions.coordinator.maxTimeoutMs + HANGING_PADDING_MS,
    )
    return uploader.sampleStableOffsetAgeMs() >= patienceMs
      ? blocker(` has a hanging transaction at offset ${lastStableOffset}`)
      : { ...blocker(' has an open transaction'), patienceMs, isTransaction: true }
  }

  /** Uploads nothing if this broker finds an object that the sender lacks, because the new objects would go to the same place. */
  async #repair(lost: Request['lost']): Promise<Response> {
    const { dependencies, uploads } = this.#remoteStorage
    const uploaders = new Map(
      [...this.#remoteStorage.uploaders()].map((one) => [idOf(partitionOf(one)), one]),
    )
    const own = lost.filter((one) => uploaders.has(idOf(one)))
    const missing = own.filter(({ missingKey }) => missingKey !== null).slice(0, LOOK_UPS_MAX)
    const found = await mapConcurrent(missing, LOOK_UPS_AT_ONCE, ({ missingKey }) =>
      objectExists(dependencies.catalog.store, missingKey!),
    ).catch((error: unknown) => {
      // The sender learns that nothing is repaired, and `publishRequestProblems` reports the cause if it lasts.
      if (!(error instanceof ObjectStoreError)) throw error
      return null
    })
    if (found === null) return {}
    const repairs = (found.includes(true) ? missing.filter((_, at) => found[at]) : own).map((one) => {
      const uploader = uploaders.get(idOf(one))!
      const outcome = found.includes(true) ? RepairOutcome.found : requestReupload(uploader, one)
      return { ...partitionOf(uploader), outcome }
    })
    uploads.startDueSteps(own.map((one) => uploaders.get(idOf(one))!))
    return { repairs }
  }

  #createOrRenewCut(cutId: Uuid): ShardCut {
    const { deadlines } = this.#context
    const known = this.#cutsById.get(cutId)
    if (known !== undefined) deadlines.cancel(known.expiry)
    const renewed = {
      cuts: known?.cuts ?? new Map(),
      begun: known?.begun ?? new Map(),
      expiry: deadlines.after(EXPIRY_MS, () => this.#discardCut(cutId)),
    }
    this.#cutsById.set(cutId, renewed)
    return renewed
  }

  #discardCut(cutId: Uuid): void {
    const known = this.#cutsById.get(cutId)
    if (known === undefined) return
    this.#cutsById.delete(cutId)
    this.#remoteStorage.guard.fullCuts.delete(cutId)
    this.#context.deadlines.cancel(known.expiry)
    for (const point of known.begun.values()) point.isVoid = true
  }
}

/** The backup step that records the end offsets of this topic's partitions. */
function cutStepForTopic(topic: string): number {
  if (topic === TRANSACTIONS_TOPIC) return CutStep.release
  if (topic === GROUPS_TOPIC) return CutStep.offsets
  return topic === SCHEMAS_TOPIC ? CutStep.schemas : CutStep.topics
}

/** @returns a `RepairOutcome` */
function requestReupload(uploader: Uploader, { headNumber, offset }: Request['lost'][number]): number {
  const head = remoteHeadOf(uploader.partition)
  // An untiered log lacks only the records that retention has just removed, and the next round no longer needs those.
  const isOnDisk =
    !head.isTiered || Math.max(offset, head.startOffset) >= uploader.partition.log.logStartOffset
  if (isOnDisk) uploader.requestReupload({ ...head, number: headNumber })
  return isOnDisk ? RepairOutcome.uploading : RepairOutcome.notOnDisk
}

function partitionOf({ partition }: Uploader): Request['omitted'][number] {
  return { topicId: partition.topicId, partitionIndex: partition.index }
}

function toPartitionReport(
  { partition }: Uploader,
  { leaderEpoch, head }: BackupPoint,
): NonNullable<Response['partitions']>[number] {
  return { topicId: partition.topicId, partitionIndex: partition.index, leaderEpoch, head }
}

function leaderEpochsResponse(partitions: readonly Partition[]): Response {
  return {
    partitions: partitions.map(({ topicId, index, leaderEpoch }) => ({
      topicId,
      partitionIndex: index,
      leaderEpoch,
    })),
  }
}
