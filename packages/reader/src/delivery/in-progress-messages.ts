/**
 * Tracks what the application has received and not finished. A "loop" is one of the application's `for await` loops. A message or
 * batch is in progress until its loop asks for the next one. If the loop exits, the message stays unfinished until it is
 * redelivered, committed, or passed under `unfinished: 'done'`.
 */
import type { Clock } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { Unfinished } from './unfinished.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { OpenBatch } from './open-batch.ts'

type AnyBatch = OpenBatch<unknown, unknown>

/** The message or batch that one `for await` loop is processing. Plain fields keep the per-message update cheap. */
export interface LoopState {
  /** The batch of the message that the loop is working on; null if it has none. */
  batch: AnyBatch | null
  /** The first unfinished offset. A manual commit advances it. */
  offset: number
  endOffset: number
  /** The number of times that the loop has called the iterator's `next`. */
  polls: number
  /** The value of `polls` at the last `busyMs` call, and the time when that value was first seen. */
  seenPolls: number
  seenAtMs: number
}

/** Messages that stay unfinished although their loop has moved on, such as those in a stream's buffer. */
export interface MessageHold {
  /** The lowest held offset of the partition; undefined if there is none. */
  firstOffset(cursor: PartitionCursor): number | undefined
  /** Called when a partition with held messages is stopped. Its handover waits for them. */
  readonly onStopped: () => void
}

export interface InProgressOptions {
  readonly clock: Clock
  readonly unfinished: Unfinished | undefined
  /**
   * If true, when a `for await` loop exits while processing a message, that message is redelivered to another running loop, even
   * with `unfinished: 'done'`.
   */
  readonly isShared: boolean
  /** Delivers this part of a batch again. */
  readonly repeat: (batch: AnyBatch, offset: number, endOffset: number) => void
  /** The first offset of each range that awaits redelivery. */
  readonly repeatsOf: (cursor: PartitionCursor) => number[]
  /** Called when a loop finishes or abandons a message of a stopped partition. */
  readonly onDrained: () => void
}

export class InProgressMessages {
  readonly holds = new Set<MessageHold>()
  readonly #options: InProgressOptions
  readonly #loops = new Set<LoopState>()
  /** The messages or batches that loops were working on when they exited. */
  #exitedLoops: LoopState[] = []
  #hasLoopStarted = false
  /**
   * The number of `next` calls by all loops. `#seenPolls` is the value that `busyMs` last saw here, and `#seenAtMs` is the time
   * from which it counts the application as busy.
   */
  #polls = 0
  #seenPolls = -1
  #seenAtMs = 0

  constructor(options: InProgressOptions) {
    this.#options = options
  }

  /** Whether at least one loop has started, and all loops have exited. */
  get haveAllLoopsExited(): boolean {
    return this.#loops.size === 0 && this.#hasLoopStarted
  }

  get hasExitedLoops(): boolean {
    return this.#exitedLoops.length > 0
  }

  get loopCount(): number {
    return this.#loops.size
  }

  /** The position of the message or batch being processed; null if there is none, or if several loops are running. */
  get soleLoopPosition():
    | (TopicPartition & { readonly endOffset: number; readonly signal: AbortSignal | undefined })
    | null {
    const [loop, other] = this.#loops
    if (other !== undefined || loop === undefined || loop.batch === null) return null
    const { topic, partition, lost: signal } = loop.batch.source
    return { topic, partition, endOffset: loop.endOffset, signal }
  }

  openLoop(): LoopState {
    const loop: LoopState = { batch: null, offset: -1, endOffset: -1, polls: 0, seenPolls: -1, seenAtMs: 0 }
    this.#loops.add(loop)
    this.#hasLoopStarted = true
    return loop
  }

  /** Called when a loop requests its next item, which marks its previous message or batch as finished. */
  onNext(loop: LoopState): void {
    const { batch } = loop
    loop.batch = null
    loop.polls++
    this.#polls++
    if (batch !== null && (batch.leftAtOffset >= 0 || batch.cursor.isStopped)) this.#onCompleted(batch, loop)
  }

  /**
   * Decides what to redeliver from the loops that exited. Call it only when a later loop asks for more, because the
   * application may still read a batch after its loop exited.
   * @throws as `requireKnownPosition`
   */
  redeliverExited(): void {
    this.requireKnownPosition()
    for (const loop of this.#exitedLoops.splice(0))
      this.#options.repeat(loop.batch!, this.#redeliveryOffset(loop), loop.endOffset)
  }

  /** @throws ConfigError if a loop has exited on a message, and the application has not said whether that message is finished */
  requireKnownPosition(): void {
    if (this.#options.unfinished !== undefined) return
    const left = this.#exitedLoops.find(
      (loop) => !loop.batch!.isSuperseded && this.#redeliveryOffset(loop) > loop.offset,
    )
    if (left === undefined) return
    const orCommit = this.#options.isShared ? ', or commit the message' : ''
    throw new ConfigError(
      `a loop was left at offset ${left.offset} of ${left.batch!.cursor.name}, and the reader can't tell an error from a break. To get that message again, open the reader with unfinished: 'again'. To continue after it, use unfinished: 'done'${orCommit}`,
    )
  }

  /** Called when a loop exits, by `break` or by an error: an iterator cannot tell the two apart. */
  closeLoop(loop: LoopState): void {
    if (!this.#loops.delete(loop) || loop.batch === null) return
    const { isShared, repeat, onDrained } = this.#options
    const hasOthers = isShared && [...this.#loops].some(({ polls }) => polls > 0)
    if (hasOthers) repeat(loop.batch, loop.offset, loop.endOffset)
    else this.#exitedLoops.push(loop)
    if (loop.batch.cursor.isStopped) onDrained()
  }

  /** Returns the first offset of each range of this partition's messages that the application has received but not finished. */
  unfinishedOffsets(cursor: PartitionCursor): number[] {
    const offsets = this.#options.repeatsOf(cursor)
    for (const loop of this.#loops) if (hasUnfinishedIn(loop, cursor)) offsets.push(loop.offset)
    for (const loop of this.#exitedLoops)
      if (hasUnfinishedIn(loop, cursor) && !loop.batch!.isSuperseded) offsets.push(loop.offset)
    for (const hold of this.holds) {
      const offset = hold.firstOffset(cursor)
      if (offset !== undefined) offsets.push(offset)
    }
    return offsets
  }

  /** Called when the group member stops a partition. */
  onStopped(cursor: PartitionCursor): void {
    for (const hold of this.holds) if (hold.firstOffset(cursor) !== undefined) hold.onStopped()
  }

  /** Called when held messages are finished, because a handover may be waiting for them. */
  onHoldReleased(): void {
    this.#options.onDrained()
  }

  /** Moves a partition back to its first unfinished message, so that a commit stops there and the next loop starts there. */
  rewind(cursor: PartitionCursor): void {
    const offset = Math.min(...this.unfinishedOffsets(cursor))
    if (offset < cursor.position && !cursor.isRemoved) cursor.seek({ offset })
  }

  /** The offset of the next message that a loop will get from a partition; −1 if unknown. */
  nextOffset(cursor: PartitionCursor): number {
    let next = Math.min(cursor.position, ...this.#options.repeatsOf(cursor))
    for (const loop of this.#exitedLoops) {
      const offset = loop.batch!.cursor === cursor ? this.#redeliveryOffset(loop) : Infinity
      if (offset < loop.endOffset && !loop.batch!.isSuperseded) next = Math.min(next, offset)
    }
    return next
  }

  /**
   * Like `nextOffset`, except while the application is iterating over a batch. Only the messages that it has read from that batch
   * so far then count as delivered.
   */
  deliveredEndOffset(cursor: PartitionCursor): number {
    let endOffset = this.nextOffset(cursor)
    for (const { batch } of this.#loops)
      if (batch?.cursor === cursor && !batch.isSuperseded && batch.nextOffset > batch.firstOffset)
        endOffset = Math.min(endOffset, batch.nextOffset)
    return endOffset
  }

  /**
   * Marks the messages before `endOffset` as finished, when the application commits the message that ends there. If there are
   * several `for await` loops, only the loop that received that message is updated, because the others may still be processing
   * earlier messages.
   * @param isCurrent false for a message from an earlier assignment of the partition
   */
  confirm(cursor: PartitionCursor, endOffset: number, isCurrent: boolean): void {
    const loops = [...this.#loops, ...this.#exitedLoops]
    for (const loop of loops) {
      if (!hasUnfinishedIn(loop, cursor) || endOffset <= loop.offset) continue
      if (loops.length === 1 || (isCurrent && endOffset <= loop.endOffset))
        loop.offset = Math.min(endOffset, loop.endOffset)
    }
  }

  /**
   * Marks all delivered messages as finished. Does nothing if there are several `for await` loops, because there is no way to
   * tell which of them is committing.
   */
  confirmAll(): void {
    const [loop, other] = [...this.#loops, ...this.#exitedLoops]
    if (loop === undefined || loop.batch === null || other !== undefined) return
    // If the application has begun to iterate over the batch, or its loop has exited, only the messages that it has read from the
    // batch count as finished.
    const isPartial = this.#exitedLoops.length > 0 || loop.batch.nextOffset > loop.batch.firstOffset
    loop.offset = Math.max(
      loop.offset,
      isPartial ? Math.min(loop.endOffset, loop.batch.nextOffset) : loop.endOffset,
    )
  }

  isProcessing(cursor: PartitionCursor): boolean {
    for (const loop of this.#loops) if (loop.batch?.cursor === cursor) return true
    for (const hold of this.holds) if (hold.firstOffset(cursor) !== undefined) return true
    return false
  }

  /**
   * How long the application has been busy. This is the time since any `for await` loop last asked for a message, or the time
   * that one loop has spent on its current message, whichever is longer. Progress is only sampled when this method is called, so
   * the result is only as precise as the interval between calls.
   */
  busyMs(isWaitingForMessages: boolean): number {
    const nowMs = this.#options.clock.monoMs()
    if (isWaitingForMessages || this.#polls !== this.#seenPolls) {
      this.#seenPolls = this.#polls
      this.#seenAtMs = nowMs
    }
    let sinceMs = this.#seenAtMs
    for (const loop of this.#loops) {
      if (loop.batch === null || loop.polls !== loop.seenPolls) {
        loop.seenPolls = loop.batch === null ? -1 : loop.polls
        loop.seenAtMs = nowMs
      } else if (!loop.batch.cursor.isRemoved) sinceMs = Math.min(sinceMs, loop.seenAtMs)
    }
    return nowMs - sinceMs
  }

  /** The rare cases of `onNext`, kept separate so that `onNext` stays small enough to be inlined. */
  #onCompleted(batch: AnyBatch, loop: LoopState): void {
    if (batch.leftAtOffset >= 0) this.#onBatchAbandoned(batch, loop)
    if (batch.cursor.isStopped) this.#options.onDrained()
  }

  /** An exit from the inner loop over a batch counts like any other, so that the rest of the batch is not passed. */
  #onBatchAbandoned(batch: AnyBatch, loop: LoopState): void {
    if (!this.#options.isShared && this.#options.unfinished === 'done') return
    this.#exitedLoops.push({ ...loop, batch, offset: Math.max(loop.offset, batch.leftAtOffset) })
  }

  /** Where redelivery starts after a loop exits. Except with `again`, that is after the messages that the loop received. */
  #redeliveryOffset({ batch, offset, endOffset }: LoopState): number {
    if (this.#options.unfinished === 'again') return offset
    return Math.max(offset, Math.min(endOffset, batch!.nextOffset))
  }
}

function hasUnfinishedIn({ batch, offset, endOffset }: LoopState, cursor: PartitionCursor): boolean {
  return batch?.cursor === cursor && offset < endOffset
}
