/** One leader's pending backup points, and how many of its uploaded bytes the newest backup lacks. */
import type { Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { BackupPoint } from './backup-point.ts'
import type { ShardView } from './partition-view.ts'

/** How many completed backup points are remembered, because any of them may still become the newest backup. */
const COMPLETED_POINTS_MAX = 4

export class BackupPoints {
  readonly #shard: ShardView
  /** In the order of their end offsets. */
  #points: BackupPoint[] = []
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

  /** The end offset of the first pending backup point; null if none is pending. */
  get nextEndOffset(): Offset | null {
    return this.#points.find(({ isPending }) => isPending)?.endOffset ?? null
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

  add(point: BackupPoint): void {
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

  onUploaded(bytes: number): void {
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
