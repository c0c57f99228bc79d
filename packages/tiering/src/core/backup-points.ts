/** One leader's pending backup points, the remote log that they need, and how many of its uploaded bytes the newest backup lacks. */
import type { Offset } from '@millrace/base'
import { type RemoteHead, trimRemoteHead } from '@millrace/protocol'
import type { BackupPoint } from './backup-point.ts'
import { NO_HEAD, type ShardView } from './partition-view.ts'

/** How many completed backup points are remembered, because any of them may still become the newest backup. */
const COMPLETED_POINTS_MAX = 4

export class BackupPoints {
  readonly #shard: ShardView
  /** In the order of their start offsets. */
  #points: BackupPoint[] = []
  /** The head when the first of the pending points began, with this leader's uploads since then, and without its deletions. */
  #keptHead = NO_HEAD
  /**
   * The total bytes of new records that this leader has uploaded. `#completed` and `#backedUpBytes` store the values that this
   * counter had when backups were completed.
   */
  #uploadedBytes = 0
  #completed: { readonly cutId: string; readonly bytes: number }[] = []
  #backedUpBytes = 0
  /** `#uploadedBytes` after the last lost object was replaced. */
  #bytesAtRepair = 0

  constructor(shard: ShardView) {
    this.#shard = shard
  }

  /** The lowest end offset of the pending backup points that are cut; null if there is none. */
  get nextEndOffset(): Offset | null {
    let next = Infinity
    for (const { isPending, endOffset } of this.#points) if (isPending) next = Math.min(next, endOffset)
    return next === Infinity ? null : (next as Offset)
  }

  get awaitsCut(): boolean {
    return this.#points.some(({ isPending, endOffset }) => isPending && endOffset === Infinity)
  }

  /** The head that the partition would have if nothing had been deleted since the pending points began; null if none is pending. */
  get keptHead(): RemoteHead | null {
    const first = this.#points.find(({ isPending }) => isPending)
    return first === undefined ? null : trimRemoteHead(this.#keptHead, first.startOffset)
  }

  /** Bytes uploaded since the newest backup, not counting uploads by earlier leaders. */
  get uploadedSinceBackupBytes(): number {
    this.#updateBackedUpBytes()
    return this.#uploadedBytes - this.#backedUpBytes
  }

  /** Whether a lost object was replaced after the newest backup was taken. That backup may still refer to the lost object. */
  get isRepairedSinceBackup(): boolean {
    this.#updateBackedUpBytes()
    return this.#backedUpBytes < this.#bytesAtRepair
  }

  add(point: BackupPoint, head: RemoteHead): void {
    this.#keptHead = this.keptHead ?? head
    this.#points = [...this.#points.filter(({ isPending }) => isPending), point]
  }

  /** Completes the backup points that the uploads have reached. */
  completeUpTo(head: RemoteHead): void {
    for (const point of this.#points) {
      if (!point.isPending || point.endOffset > head.endOffset) continue
      point.complete(head)
      this.#updateBackedUpBytes()
      const completed = { cutId: point.id, bytes: this.#uploadedBytes }
      this.#completed = [...this.#completed, completed].slice(-COMPLETED_POINTS_MAX)
    }
  }

  /** Gives up the pending backup points. */
  voidAll(): void {
    for (const point of this.#points) if (point.isPending) point.isVoid = true
  }

  /** @param changeOf returns how the upload changes a head */
  onUploaded(bytes: number, changeOf: (head: RemoteHead) => Partial<RemoteHead>): void {
    this.#keptHead = { ...this.#keptHead, ...changeOf(this.#keptHead) }
    this.#uploadedBytes += bytes
  }

  onRepaired(bytes: number): void {
    this.#bytesAtRepair = this.#uploadedBytes += bytes
  }

  #updateBackedUpBytes(): void {
    const backupKey = this.#shard.store()?.backupKey ?? ''
    this.#backedUpBytes =
      this.#completed.find(({ cutId }) => backupKey.includes(cutId))?.bytes ?? this.#backedUpBytes
  }
}
