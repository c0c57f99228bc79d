/**
 * One pass of the background verification over one backup. It downloads the objects that the previously checked backup lacks.
 * Each partition's other objects are checked for existence once per `recheckMs`, and downloaded once per `rereadMs`. Hashes and the
 * backups' times decide whose turn it is, so the schedule needs no state, and spreads the load.
 *
 * Invariant: the partitions before `progress.partitions` are checked, and so is the next one below `progress.offset`.
 */
import { crc32c, mapConcurrent, type ObjectStore, type Offset, type Uuid } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteHead, Verification } from '@millrace/protocol'
import { Catalog, type ObjectEntry } from '@millrace/tiering'
import type { Checkpoint } from '../store/checkpoint.ts'
import { findFirstLoss } from './verification.ts'

export type VerificationProgress = Pick<Verification, 'partitions' | 'offset' | 'lost' | 'loss'>

export interface VerificationPassOptions {
  readonly store: ObjectStore
  readonly backup: Checkpoint
  /** The backup of the last finished pass; null to download everything. */
  readonly base: Checkpoint | null
  /** Where an interrupted pass has ended, and the losses that were known then. */
  readonly progress: VerificationProgress
  readonly recheckMs: number
  readonly rereadMs: number
  /** Awaited before each download, and with 0 before each partition. It may throw to end the pass. */
  admit(bytes: number): Promise<void>
}

export interface PartitionHead {
  /** `TOPIC ID/PARTITION` */
  readonly id: string
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
  readonly head: RemoteHead
}

const PARTITIONS_AT_ONCE = 4

/** The partitions that have a head, in an order that is the same in every process. */
export function listHeads({ topics }: MetadataImage): PartitionHead[] {
  return [...topics.values()]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .flatMap(({ name: topic, id: topicId, partitions }) =>
      partitions.flatMap(({ head }, partition) =>
        head === undefined ? [] : { id: `${topicId}/${partition}`, topic, topicId, partition, head },
      ),
    )
}

export class VerificationPass {
  readonly #options: VerificationPassOptions
  readonly #heads: readonly PartitionHead[]
  /** For each partition, the offset below which it is checked; Infinity once it is finished. */
  readonly #checkedEnds: number[]
  readonly #lost: Map<string, Verification['lost'][number]>
  #loss: string
  #isFailed = false
  /** The first object that could not be checked. */
  #failure: (PartitionHead & { readonly key: string }) | null = null

  constructor(options: VerificationPassOptions) {
    const { partitions, offset, lost, loss } = options.progress
    this.#options = options
    this.#heads = listHeads(options.backup.image)
    this.#checkedEnds = this.#heads.map((_, at) =>
      at < partitions ? Infinity : at === partitions ? offset : 0,
    )
    const ids = new Set(this.#heads.map(({ id }) => id))
    const entries = lost.map((one) => [`${one.topicId}/${one.partition}`, one] as const)
    this.#lost = new Map(entries.filter(([id]) => ids.has(id)))
    this.#loss = loss
  }

  get progress(): VerificationProgress {
    const unfinished = this.#checkedEnds.findIndex((end) => end < Infinity)
    return {
      partitions: unfinished < 0 ? this.#heads.length : unfinished,
      offset: (this.#checkedEnds[unfinished] ?? 0) as Offset,
      lost: [...this.#lost.values()],
      loss: this.#lost.size === 0 ? '' : this.#loss,
    }
  }

  /** @throws ObjectStoreError, or what `admit` throws */
  async run(): Promise<void> {
    try {
      await mapConcurrent([...this.#heads.keys()], PARTITIONS_AT_ONCE, (at) => this.#verifyPartition(at))
    } catch (error) {
      this.#isFailed = true
      throw error
    }
  }

  /** Whether the pass has failed at an object that the other backup does not need. @throws ObjectStoreError */
  async hasFailedOutside({ image }: Checkpoint): Promise<boolean> {
    if (this.#failure === null) return false
    const { topicId, partition, key } = this.#failure
    const head = image.topics.byId(topicId)?.partitions[partition]?.head
    if (head === undefined) return true
    for await (const needed of new Catalog(this.#options.store, 0).listRequiredObjects(head))
      if (needed.key === key) return false
    return true
  }

  async #verifyPartition(at: number): Promise<void> {
    const from = this.#checkedEnds[at]!
    if (from === Infinity) return
    const { store, base, admit } = this.#options
    const { id, topic, topicId, partition, head } = this.#heads[at]!
    await admit(0)
    // The check of a partition ends at its first loss, so nothing from there on was ever read.
    const unreadOffset = this.#lost.get(id)?.offset ?? Infinity
    const isRereadDue = this.#scheduleOf(id)
    const scope = {
      base: base?.image.topics.byId(topicId)?.partitions[partition]?.head,
      includesOld: isRereadDue !== null || this.#lost.has(id),
      from,
      shouldRead: ({ key, endOffset }: ObjectEntry, isNew: boolean) =>
        isNew || endOffset > unreadOffset || isRereadDue?.(key) === true,
      admit: ({ bytes }: ObjectEntry) =>
        this.#isFailed
          ? Promise.reject(new Error('the verification of another partition has failed'))
          : admit(bytes),
      onFailure: (key: string) => void (this.#failure ??= { ...this.#heads[at]!, key }),
    }
    const loss = await findFirstLoss(
      store,
      head,
      scope,
      ({ endOffset }) => (this.#checkedEnds[at] = endOffset),
    )
    this.#checkedEnds[at] = Infinity
    if (loss === null) return void this.#lost.delete(id)
    this.#lost.set(id, { topicId, partition, offset: loss.offset })
    this.#loss = `${topic}-${partition}: ${loss.error.message}`
  }

  /** @returns null if it is not the partition's turn. Otherwise a function that says whether it is also an object's turn. */
  #scheduleOf(id: string): ((key: string) => boolean) | null {
    const { backup, base, recheckMs, rereadMs } = this.#options
    const turnOf = ({ name }: Checkpoint): number => Math.floor(name.atMs / recheckMs + hashOf(id) / 2 ** 32)
    const turn = turnOf(backup)
    // The difference is negative if a clock was wrong.
    const turns = Math.abs(turn - turnOf(base ?? backup))
    const cycle = Math.ceil(rereadMs / recheckMs)
    return turns === 0 ? null : (key) => (turn + hashOf(key)) % cycle < turns
  }
}

function hashOf(text: string): number {
  const bytes = Buffer.from(text)
  return crc32c(bytes, 0, bytes.length) >>> 0
}
