/**
 * Chooses the head that a backup has for each partition, and checks that its objects are in this broker's bucket.
 *
 * Invariants: a head that names a lost object belongs to a stale partition. No head is older than in an earlier checkpoint.
 */
import { mapConcurrent, NO_OFFSET, type ObjectStore, ObjectStoreError } from '@millrace/base'
import { MetadataDelta, type MetadataImage, topicConfigTable, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import {
  type MetadataRecord,
  metadataRecord,
  type RemoteHead,
  RepairOutcome,
  type StalePartition,
} from '@millrace/protocol'
import { isLostObjectError, LOSS_ADVICE, NO_HEAD, recoveredEndOffset } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import { type BackupAttempts, type Blocker, nameOf, type StalePartitions } from '../core/stale-partitions.ts'
import type { Checkpoint } from '../store/checkpoint.ts'
import type { RemoteState } from '../store/remote-state.ts'
import { listHeads, type PartitionHead } from '../verify/verification-pass.ts'
import type { Loss } from '../verify/verification.ts'
import { type BackupCut, findBlockers, type UploadedCut } from './backup-cut.ts'
import type { SeenObjects } from './seen-objects.ts'
import { abortOpenTransactions, toStaleHead } from './stale-head.ts'

interface BackupHeadsOptions {
  readonly store: ObjectStore
  readonly state: RemoteState
  readonly seen: SeenObjects
  readonly attempts: BackupAttempts
  readonly stale: StalePartitions
  readonly cut: Pick<BackupCut, 'repair'>
  /** The metadata before the cut. Its heads are as new as any earlier checkpoint's, and have nothing from after the cut. */
  readonly before: MetadataImage
  /** Reads the cluster's newest backup; null if this bucket lacks it. */
  readonly readPrevious: () => Promise<Checkpoint | null>
}

type LostPartition = PartitionHead & { readonly loss: Loss }

const CHECKS_AT_ONCE = 16
/** If more checks than this fail, the bucket is at fault, and not single objects. */
const FAILED_CHECKS_MAX = 8

export class BackupHeads {
  readonly #options: BackupHeadsOptions
  /** The offsets at which verification has found losses, by `TOPIC ID/PARTITION`. */
  readonly #lostOffsets: ReadonlyMap<string, number>
  #failedChecks = 0

  constructor(options: BackupHeadsOptions) {
    const lost = options.before.remoteStore!.verification?.lost ?? []
    this.#options = options
    this.#lostOffsets = new Map(
      lost.map(({ topicId, partition, offset }) => [`${topicId}/${partition}`, offset]),
    )
  }

  /** @param present the current metadata. @throws BackupError, ObjectStoreError */
  async build(
    uploaded: UploadedCut,
    present: MetadataImage,
  ): Promise<{ readonly image: MetadataImage; readonly stale: StalePartition[] }> {
    const { stale, seen, readPrevious } = this.#options
    // `__transaction_state` is omitted, since no transaction survives a restore.
    const removed = [...uploaded.image.topics.values()].filter(
      ({ name, id }) => name === TRANSACTIONS_TOPIC || present.topics.byId(id) === undefined,
    )
    const image = apply(
      uploaded.image,
      removed.map(({ id: topicId }) => metadataRecord('RemoveTopicRecord', { topicId })),
    )
    stale.giveUpOrRetry(
      findBlockers(image, (_, id) =>
        uploaded.heads.has(id) ? null : 'it changed its leader, or had a full disk, during the backup',
      ),
    )
    const all = listHeads(withHeads(image, (id) => uploaded.heads.get(id) ?? NO_HEAD))
    const ids = new Set(all.map(({ id }) => id))
    seen.retain((id) => ids.has(id))
    const uncut = all.filter((one) => stale.has(one))
    await this.#checkAndRepair(all.filter((one) => !stale.has(one)))
    const heads = new Map(
      all.map((one) => [one.id, stale.has(one) ? toStaleHead(one.head) : toFreshHead(one.head)]),
    )
    const listed = stale.all.filter(({ topic }) => topic === TRANSACTIONS_TOPIC || image.topics.byName(topic))
    const previous = listed.length > 0 ? await readPrevious() : null
    const remarks = new Map<string, string>()
    await mapConcurrent(uncut, CHECKS_AT_ONCE, async (one) => {
      const { head, loss } = await this.#chooseEarlierHead(one, previous)
      heads.set(one.id, toStaleHead(head))
      if (loss !== null) remarks.set(nameOf(one), `, and ${loss}`)
    })
    const timeOf = staleTimes(image, previous)
    return {
      image: withHeads(image, (id) => heads.get(id)!),
      stale: listed.map((one) => ({
        ...one,
        atMs: timeOf(one),
        reason: one.reason + (remarks.get(nameOf(one)) ?? ''),
      })),
    }
  }

  async #checkAndRepair(partitions: readonly PartitionHead[]): Promise<void> {
    const { stale, attempts, state, before, cut } = this.#options
    const found = await mapConcurrent(partitions, CHECKS_AT_ONCE, async (one): Promise<LostPartition[]> => {
      const loss = await this.#findLoss(one.id, one.head).catch((error: unknown) => {
        stale.giveUpOrRetry([blockerOf(one, this.#describeFailedCheck(error))])
        return null
      })
      return loss === null ? [] : [{ ...one, loss }]
    })
    const lost = found.flat()
    if (lost.length === 0) return
    // Garbage collection may have deleted the objects, if a concurrent backup has made them unnecessary.
    if (
      (await state.awaitLatestImage()).remoteStore!.checkpointNumber !== before.remoteStore!.checkpointNumber
    )
      throw new BackupError('another backup came first')
    const outcomes = await cut.repair(lost.filter(({ id }) => attempts.mayRepair(id)).map(toRepairRequest))
    const elsewhere = lost.find(({ id }) => outcomes.get(id) === RepairOutcome.found)
    if (elsewhere !== undefined)
      throw new BackupError(
        `the leader of ${nameOf(elsewhere)} finds ${elsewhere.loss.key}, but the broker that makes the backup does not. ` +
          'Check that remote.storage.url is the same place for all brokers',
        true,
      )
    const uploading = lost.filter(({ id }) => outcomes.get(id) === RepairOutcome.uploading)
    for (const { id } of uploading) attempts.onRepair(id)
    if (uploading.length > 0)
      throw new BackupError(
        `${nameOf(uploading[0]!)} is uploaded again, because ${uploading[0]!.loss.error.message}`,
      )
    for (const one of lost) this.#giveUpOnLoss(one, outcomes.has(one.id))
  }

  #giveUpOnLoss(one: LostPartition, isNotOnDisk: boolean): void {
    const { stale, attempts } = this.#options
    const { message, failure } = one.loss.error
    const reason = isNotOnDisk
      ? `it has records that are not on its leader's disk, and ${message}. If remote.storage.url has changed, copy the old objects there. ${LOSS_ADVICE}`
      : `${message}. Run \`millrace backup now --full\``
    // The bytes may have been corrupted in transit, and the leader may have changed before it was asked.
    const isLasting = isNotOnDisk
      ? failure === 'missing' || this.#lostOffsets.has(one.id)
      : !attempts.mayRepair(one.id)
    if (isLasting || !stale.areAllowed) stale.giveUp([blockerOf(one, reason)], failure === 'missing')
    else stale.giveUpOrRetry([blockerOf(one, reason)])
  }

  /** Prefers the last uploaded state, but takes the previous backup's if only that is intact. */
  async #chooseEarlierHead(
    { id, topic, topicId, partition }: PartitionHead,
    previous: Checkpoint | null,
  ): Promise<{ readonly head: RemoteHead; readonly loss: string | null }> {
    const { before, store } = this.#options
    const last = before.topics.byId(topicId)?.partitions[partition]?.head ?? NO_HEAD
    // If a number was reserved since, a checkpoint with newer heads may exist, or may still arrive.
    const isLatest = previous?.name.number === before.remoteStore!.checkpointNumber
    const backedUp = isLatest ? previous.image.topics.byId(topicId)?.partitions[partition]?.head : undefined
    const candidates = backedUp === undefined ? [last] : [last, backedUp]
    // Compaction pauses only for a cut. So an upload that ends elsewhere may lack a key whose newer value comes after its end.
    const isCompacted = topicConfigTable
      .resolve(before.configs.forTopic(topic))
      ['cleanup.policy'].includes('compact')
    const isUnchanged =
      last.manifestKey === backedUp?.manifestKey && last.startOffset === backedUp.startOffset
    if (isCompacted || isUnchanged || last.endOffset < (backedUp?.endOffset ?? 0)) candidates.reverse()
    let fallback: { readonly head: RemoteHead; readonly loss: string } | undefined
    for (let head of candidates) {
      try {
        if (head !== backedUp) head = await abortOpenTransactions(store, head)
        const loss = await this.#findLoss(id, head)
        if (loss === null) return { head, loss }
        fallback ??= { head, loss: loss.error.message }
      } catch (error) {
        const loss = isLostObjectError(error) ? error.message : this.#describeFailedCheck(error)
        if (head === backedUp || backedUp === undefined) fallback ??= { head, loss }
      }
    }
    return fallback!
  }

  #findLoss(id: string, head: RemoteHead): Promise<Loss | null> {
    return this.#options.seen.findLoss(id, head, this.#lostOffsets.get(id))
  }

  #describeFailedCheck(error: unknown): string {
    if (!(error instanceof ObjectStoreError) || ++this.#failedChecks > FAILED_CHECKS_MAX) throw error
    return `its objects can't be checked: ${error.message}`
  }
}

function blockerOf({ topic, partition }: PartitionHead, reason: string): Blocker {
  return { topic, partition, reason }
}

function toRepairRequest({
  topicId,
  partition,
  head,
  loss,
}: LostPartition): Parameters<BackupCut['repair']>[0][number] {
  const isMissing = loss.error.failure === 'missing' && !loss.error.isArchived
  const missingKey = isMissing ? loss.key : null
  return { topicId, partitionIndex: partition, headNumber: head.number, offset: loss.offset, missingKey }
}

/** A restored cluster's groups may not be rewound yet, so the mark stays until the partition has new records. */
function toFreshHead(head: RemoteHead): RemoteHead {
  return head.staleEndOffset === recoveredEndOffset(head) ? head : { ...head, staleEndOffset: NO_OFFSET }
}

/** @returns a function that gives the time of the last backup in which a partition was up to date, or −1 */
function staleTimes(image: MetadataImage, previous: Checkpoint | null): (partition: Blocker) => number {
  const earlier = new Map(previous?.stale?.map((one) => [nameOf(one), one.atMs]))
  return (one) => {
    const topicId = image.topics.byName(one.topic)?.id
    const wasBackedUp =
      topicId !== undefined && previous?.image.topics.byId(topicId)?.partitions[one.partition]
    return wasBackedUp ? (earlier.get(nameOf(one)) ?? previous.name.atMs) : -1
  }
}

function withHeads(image: MetadataImage, headOf: (id: string) => RemoteHead): MetadataImage {
  const records = [...image.topics.values()].flatMap(({ name, id: topicId, partitions }) => {
    const config = topicConfigTable.resolve(image.configs.forTopic(name))
    return partitions.map((_, partitionId) => {
      const head = headOf(`${topicId}/${partitionId}`)
      // Ignore tiering that was enabled during the backup. The backed-up config says that the topic is not tiered, so a restore
      // must download all its records.
      const isTiered = head.isTiered && config['remote.storage.enable']
      return metadataRecord('RemoteLogRecord', { topicId, partitionId, head: { ...head, isTiered } })
    })
  })
  return apply(image, records)
}

function apply(image: MetadataImage, records: readonly MetadataRecord[]): MetadataImage {
  return new MetadataDelta(image).replayAll(records).apply(image.position)
}
