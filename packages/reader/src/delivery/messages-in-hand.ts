/**
 * Tracks what the application has received and not finished. A message or batch is in hand until its loop asks for the
 * next one. If the loop exits, it stays unfinished until it is redelivered or a later loop continues after it.
 */
import type { Clock } from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import type { Unfinished } from './unfinished.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { OpenBatch } from './open-batch.ts'

const PASSED_ON_MAX = 1_000

type AnyBatch = OpenBatch<unknown, unknown>

/**
 * The message or batch that one loop is working on. It is updated for each message, so it has plain fields and no
 * methods.
 */
export interface Hand {
  /** The batch of the message that the loop is working on; null if it has none. */
  batch: AnyBatch | null
  /** The first unfinished offset. A manual commit advances it. */
  offset: number
  endOffset: number
  /** How often the loop has asked for more. */
  asked: number
  /** The value of `asked` at the last `busyMs` call, and the time when that value was first seen. */
  seen: number
  seenAtMs: number
}

export interface InHandOptions {
  readonly clock: Clock
  readonly unfinished: Unfinished
  /** Whether an exiting loop's message goes to another running loop, even with `unfinished: 'done'`. */
  readonly isShared: boolean
  /** Delivers this part of a batch again. */
  readonly repeat: (batch: AnyBatch, offset: number, endOffset: number) => void
  /** The first offset of each range that awaits redelivery. */
  readonly repeatsOf: (cursor: PartitionCursor) => number[]
  /** Called when a later loop skips an unfinished message and continues after it. */
  readonly onPassed: (cursor: PartitionCursor, offset: number, wasLeftTwice: boolean) => void
  /** Called when a loop finishes or abandons a message of a stopped partition. */
  readonly onDrained: () => void
}

export class MessagesInHand {
  readonly #options: InHandOptions
  readonly #hands = new Set<Hand>()
  /** The messages or batches that loops were working on when they exited. */
  #left: Hand[] = []
  /** Offsets of the messages that an exiting loop has passed on to another loop. */
  readonly #passedOn = new WeakMap<PartitionCursor, Set<number>>()
  readonly #leftTwice = new WeakSet<Hand>()
  #wasOpened = false
  /** How often the loops have asked for more, and since when that count has not changed. */
  #asked = 0
  #seen = -1
  #seenAtMs = 0

  constructor(options: InHandOptions) {
    this.#options = options
  }

  /** Whether at least one loop has started, and all loops have exited. */
  get isLeft(): boolean {
    return this.#hands.size === 0 && this.#wasOpened
  }

  get loopCount(): number {
    return this.#hands.size
  }

  /**
   * The position of the message or batch that the only loop is working on; null if it has none, or if there are several
   * loops.
   */
  get only():
    | (TopicPartition & { readonly endOffset: number; readonly signal: AbortSignal | undefined })
    | null {
    const [hand, other] = this.#hands
    if (other !== undefined || hand === undefined || hand.batch === null) return null
    const { topic, partition, lost: signal } = hand.batch.source
    return { topic, partition, endOffset: hand.endOffset, signal }
  }

  /** A loop begins. */
  open(): Hand {
    const hand: Hand = { batch: null, offset: -1, endOffset: -1, asked: 0, seen: -1, seenAtMs: 0 }
    this.#hands.add(hand)
    this.#wasOpened = true
    return hand
  }

  /** The loop asks for more, so it has finished its previous message or batch. */
  onNext(hand: Hand): void {
    const { batch } = hand
    hand.batch = null
    hand.asked++
    this.#asked++
    if (batch !== null && (batch.leftAtOffset >= 0 || batch.cursor.isStopped)) this.#onPutDown(batch, hand)
    if (this.#left.length > 0) this.#goOn()
  }

  /** The loop exited. An iterator can't tell whether by `break` or by an error. */
  close(hand: Hand): void {
    if (!this.#hands.delete(hand) || hand.batch === null) return
    const { isShared, repeat, onDrained } = this.#options
    const hasOthers = isShared && [...this.#hands].some(({ asked }) => asked > 0)
    if (hasOthers && !this.#isLeftTwice(hand)) repeat(hand.batch, hand.offset, hand.endOffset)
    else this.#left.push(hand)
    if (hand.batch.cursor.isStopped) onDrained()
  }

  /** The first offset of each range of a partition that was handed out and is not finished. */
  unfinished(cursor: PartitionCursor): number[] {
    const offsets = this.#options.repeatsOf(cursor)
    for (const hand of this.#hands) if (isOpenIn(hand, cursor)) offsets.push(hand.offset)
    for (const hand of this.#left)
      if (isOpenIn(hand, cursor) && !hand.batch!.isSuperseded) offsets.push(hand.offset)
    return offsets
  }

  /** The offset of the next message that a loop will get from a partition; −1 if unknown. */
  nextOffset(cursor: PartitionCursor): number {
    let next = Math.min(cursor.position, ...this.#options.repeatsOf(cursor))
    for (const hand of this.#left) {
      const offset = hand.batch!.cursor === cursor ? this.#repeatFrom(hand) : Infinity
      if (offset < hand.endOffset && !hand.batch!.isSuperseded) next = Math.min(next, offset)
    }
    return next
  }

  /** Like `nextOffset`, but a batch that is being read counts only up to the last message that was taken out of it. */
  handedOutEnd(cursor: PartitionCursor): number {
    let endOffset = this.nextOffset(cursor)
    for (const { batch } of this.#hands)
      if (batch?.cursor === cursor && !batch.isSuperseded && batch.nextOffset > batch.firstOffset)
        endOffset = Math.min(endOffset, batch.nextOffset)
    return endOffset
  }

  /**
   * The application confirms the message before `endOffset`. This affects only the loop that had that message.
   * @param isCurrent false for a message from an earlier ownership of the partition
   */
  confirm(cursor: PartitionCursor, endOffset: number, isCurrent: boolean): void {
    const hands = [...this.#hands, ...this.#left]
    for (const hand of hands) {
      if (!isOpenIn(hand, cursor) || endOffset <= hand.offset) continue
      if (hands.length === 1 || (isCurrent && endOffset <= hand.endOffset))
        hand.offset = Math.min(endOffset, hand.endOffset)
    }
  }

  /** The application confirms all that it was given. Does nothing with several loops, because the caller's loop is unknown. */
  confirmAll(): void {
    const [hand, other] = [...this.#hands, ...this.#left]
    if (hand === undefined || hand.batch === null || other !== undefined) return
    // If a loop has begun or abandoned the batch, confirm only the messages that were taken out of it.
    const isPartial = this.#left.length > 0 || hand.batch.nextOffset > hand.batch.firstOffset
    hand.offset = Math.max(
      hand.offset,
      isPartial ? Math.min(hand.endOffset, hand.batch.nextOffset) : hand.endOffset,
    )
  }

  /** Whether a loop is working on a message of the partition. */
  isHolding(cursor: PartitionCursor): boolean {
    for (const hand of this.#hands) if (hand.batch?.cursor === cursor) return true
    return false
  }

  /**
   * How long the application has been busy: the time since any loop asked for more, or the longest that one loop has
   * held the same message. It is only as precise as the interval between calls.
   */
  busyMs(isAwaited: boolean): number {
    const nowMs = this.#options.clock.monoMs()
    if (isAwaited || this.#asked !== this.#seen) {
      this.#seen = this.#asked
      this.#seenAtMs = nowMs
    }
    let sinceMs = this.#seenAtMs
    for (const hand of this.#hands) {
      if (hand.batch === null || hand.asked !== hand.seen) {
        hand.seen = hand.batch === null ? -1 : hand.asked
        hand.seenAtMs = nowMs
      } else if (!hand.batch.cursor.isRemoved) sinceMs = Math.min(sinceMs, hand.seenAtMs)
    }
    return nowMs - sinceMs
  }

  /** The rare cases of `onNext`, kept separate so that `onNext` stays small enough to be inlined. */
  #onPutDown(batch: AnyBatch, hand: Hand): void {
    if (batch.leftAtOffset >= 0) this.#onBatchLeft(batch, hand)
    if (batch.cursor.isStopped) this.#options.onDrained()
  }

  /**
   * The inner loop over a batch's messages exited early, and the outer loop asks for the next batch. A group must not
   * commit the batch's unread messages.
   */
  #onBatchLeft(batch: AnyBatch, { offset, endOffset }: Hand): void {
    const { isShared, unfinished, repeat, onPassed } = this.#options
    const { leftAtOffset } = batch
    if (!isShared && unfinished !== 'again') return
    const from = Math.max(offset, unfinished === 'again' ? leftAtOffset : leftAtOffset + 1)
    if (from > offset && from > leftAtOffset && from < endOffset) onPassed(batch.cursor, leftAtOffset, false)
    repeat(batch, from, endOffset)
  }

  /**
   * Whether this is the second loop to exit on this message. With `unfinished: 'done'`, the message then goes to no
   * third loop. Otherwise one bad message would end all loops in turn.
   */
  #isLeftTwice(hand: Hand): boolean {
    const { batch, offset } = hand
    if (this.#options.unfinished === 'again') return false
    const offsets = this.#passedOn.get(batch!.cursor) ?? new Set()
    if (offsets.delete(offset)) {
      this.#leftTwice.add(hand)
      return true
    }
    if (offsets.size >= PASSED_ON_MAX) offsets.clear()
    this.#passedOn.set(batch!.cursor, offsets.add(offset))
    return false
  }

  /**
   * Decides what to redeliver from the loops that exited. It runs only when a later loop asks for more, because the
   * application may still read a batch after its loop exited.
   */
  #goOn(): void {
    for (const hand of this.#left.splice(0)) {
      const batch = hand.batch!
      if (batch.isSuperseded) continue
      const offset = this.#repeatFrom(hand)
      if (offset > hand.offset) this.#options.onPassed(batch.cursor, offset - 1, this.#leftTwice.has(hand))
      this.#options.repeat(batch, offset, hand.endOffset)
    }
  }

  /** With `done`, only the messages that were never taken out of the batch are redelivered. */
  #repeatFrom({ batch, offset, endOffset }: Hand): number {
    if (this.#options.unfinished === 'again') return offset
    return Math.max(offset, Math.min(endOffset, batch!.nextOffset))
  }
}

function isOpenIn({ batch, offset, endOffset }: Hand, cursor: PartitionCursor): boolean {
  return batch?.cursor === cursor && offset < endOffset
}
