/**
 * Tells the watchers of a partition that a fetch would now get another result, and how many bytes have become readable.
 * Readers of committed records wait for the last stable offset, and all others for the high watermark.
 *
 * Owns: the watches, and the bytes between these two offsets. Must not know: what moves them, which fetches wait.
 * Invariant: the first change after `watch` is always reported. A watch ends by itself, so nobody has to cancel it.
 */
import type { Offset } from '@millrace/base'
import { WrittenBytes } from './written-bytes.ts'

interface WatchedPartition {
  readonly topic: string
  readonly index: number
}

/** One watcher stands for all fetches of a shard that have the same isolation level. */
export interface FetchWatcher {
  readonly isCommittedOnly: boolean
  /** True once its shard is gone. */
  readonly isClosed?: boolean
  /**
   * Must not read the partition during the call.
   * @param bytes the bytes that have become readable; Infinity if waiting fetches must read again anyway
   */
  onChange(partition: WatchedPartition, bytes: number): void
}

interface Watch {
  /** The watch ends when this many more bytes have been reported. */
  bytesLeft: number
  /** Whether a change was reported since the last `watch`. Further changes then matter only if they bring bytes. */
  hasReported: boolean
  /** An ended watch stays until the next change. Most are renewed by then, and each deletion would rebuild the map. */
  hasEnded: boolean
}

export class FetchNotifier {
  readonly #partition: WatchedPartition
  /** Allocated at first use, because most replicas have no consumers. */
  #watches: Map<FetchWatcher, Watch> | null = null
  /** The bytes between the last stable offset and the high watermark; null while the two are equal. */
  #unstable: WrittenBytes | null = null
  #lastStableOffset = 0 as Offset

  constructor(partition: WatchedPartition) {
    this.#partition = partition
  }

  /** Reports the next change, and then all newly readable bytes until there have been `bytes` of them. */
  watch(watcher: FetchWatcher, bytes: number): void {
    const watches = (this.#watches ??= new Map<FetchWatcher, Watch>())
    const watch = watches.get(watcher)
    if (watch === undefined) {
      for (const other of watches.keys()) if (other.isClosed === true) watches.delete(other)
      return void watches.set(watcher, { bytesLeft: bytes, hasReported: false, hasEnded: false })
    }
    watch.bytesLeft = Math.max(watch.bytesLeft, bytes)
    watch.hasReported = false
    watch.hasEnded = false
  }

  /** @param bytes the size of the records that the high watermark has just passed; 0 if it has not moved */
  onOffsetsMoved(highWatermark: Offset, lastStableOffset: Offset, bytes: number): void {
    const hasMoved = lastStableOffset !== this.#lastStableOffset
    this.#lastStableOffset = lastStableOffset
    let stableBytes = bytes
    if (this.#unstable !== null || lastStableOffset < highWatermark) {
      const unstable = (this.#unstable ??= new WrittenBytes())
      unstable.add(highWatermark, bytes)
      stableBytes = hasMoved ? unstable.takeBelow(lastStableOffset) : 0
      if (lastStableOffset === highWatermark) this.#unstable = null
    } else if (hasMoved) stableBytes ||= 1
    this.#report(bytes, stableBytes)
  }

  /** Reports a change that makes nothing readable. */
  invalidate(): void {
    this.#report(0, 0)
  }

  /** Makes the waiting fetches read the partition again. */
  wake(): void {
    this.#report(Infinity, Infinity)
  }

  #report(bytes: number, stableBytes: number): void {
    if (this.#watches === null || this.#watches.size === 0) return
    for (const [watcher, watch] of this.#watches) {
      if (watch.hasEnded) {
        this.#watches.delete(watcher)
        continue
      }
      const readable = watcher.isCommittedOnly ? stableBytes : bytes
      if (readable === 0 && watch.hasReported) continue
      watch.hasReported = true
      watch.bytesLeft -= readable
      watch.hasEnded = watch.bytesLeft <= 0 && readable > 0
      watcher.onChange(this.#partition, readable)
    }
  }
}
