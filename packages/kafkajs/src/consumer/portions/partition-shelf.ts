/**
 * A held partition that hands its batches to the application in portions.
 *
 * Invariants: at most one portion is in hand. Every record below `finishedOffset` was finished, or passed by a seek. What a
 * portion leaves unfinished is fetched again.
 */
import { type AnyBatch, HeldPartition, type HeldStart, type Position } from '@millrace/reader'

/** Consecutive batches of one partition. */
export interface Portion {
  readonly shelf: PartitionShelf
  /** Their memory is never reused, so the application may keep the records' bytes. */
  readonly batches: readonly AnyBatch[]
  readonly firstOffset: number
  /** The offset after the portion, including the transaction markers that follow its last record. */
  readonly endOffset: number
  readonly highWatermark: number
  /** The application moves it past each record that it has finished. Reading goes on here after `putDown`. */
  nextOffset: number
  /** The application raises it to show that it is not stuck, although `nextOffset` stands still. */
  beats: number
  /** The shelf's `era` when the portion was taken. */
  readonly era: number
}

export interface ShelfHost {
  /** A portion has at most this many stored bytes, unless it is a single batch. */
  readonly portionBytes: number
  seek(shelf: PartitionShelf, to: Position): void
  setPaused(shelf: PartitionShelf, isPaused: boolean): void
  /** The shelf has got or lost batches. */
  onChanged(shelf: PartitionShelf): void
}

export class PartitionShelf extends HeldPartition {
  /** Rises with each `seek`, and when the partition is dropped. A portion of an earlier era is stale. */
  era = 0
  readonly #host: ShelfHost
  #inHand: Portion | null = null
  #isPaused = false
  /** True from a pause until a whole portion is finished. */
  #isSparing = false
  #startOffset: number | null = null

  constructor(start: HeldStart, host: ShelfHost) {
    super(start)
    this.#host = host
  }

  /** The offset to commit; −1 while the position is looked up. */
  get finishedOffset(): number {
    if (this.#inHand?.era === this.era) return this.#inHand.nextOffset
    return this.first?.firstOffset ?? this.cursor.position
  }

  /** The offset at which reading began; −1 while it is looked up, and after a seek. */
  get startOffset(): number {
    return this.#startOffset ?? this.cursor.position
  }

  /** Null if brokers report no topic ids. */
  get topicId(): string | null {
    return this.cursor.topicId
  }

  get highWatermark(): number {
    return this.cursor.readableEnd + Math.max(0, this.cursor.heldBack.count)
  }

  /** Rises whenever the position is set, for whatever reason. */
  get seekCount(): number {
    return this.cursor.seekCount
  }

  get isInHand(): boolean {
    return this.#inHand !== null
  }

  /** True also until a fetch has shown where the partition ends. While it is paused, only a portion in hand counts. */
  get isBehind(): boolean {
    if (this.#inHand !== null) return true
    const { readableEnd } = this.cursor
    return !this.#isPaused && (readableEnd < 0 || this.finishedOffset < readableEnd)
  }

  get isHalfFull(): boolean {
    return 2 * this.storedBytes >= this.#host.portionBytes
  }

  /** False while the partition is paused or being handed over, and while the member's session is in doubt. */
  get mayRun(): boolean {
    return !this.cursor.isPaused
  }

  /** Whether the member has stopped the partition, whatever the application's pauses say. */
  get isStopped(): boolean {
    return this.cursor.isStopped
  }

  get isDropped(): boolean {
    return this.cursor.isRemoved
  }

  seek(to: Position): void {
    if (this.isDropped) return
    this.era++
    this.#startOffset = -1
    this.#restart(to)
  }

  /** Finishes the records before `offset`, for work that went on after its portion was put down. Never goes back. */
  finishLate(offset: number): void {
    const { finishedOffset } = this
    if (this.isDropped || offset <= finishedOffset) return
    if (this.#inHand === null) this.#restart({ offset })
    else this.#inHand.nextOffset = offset
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused
    this.#isSparing ||= isPaused
    this.limitFetch()
    this.#host.setPaused(this, isPaused)
    this.#maybeFree()
  }

  /* ------------------------------------------------ for the member */

  override push(batch: AnyBatch): void {
    this.#startOffset ??= batch.firstOffset
    super.push(batch)
  }

  /** The shelf must have batches, and no portion in hand. */
  take(): Portion {
    const { cursor } = this
    const batches = this.takeBatches(this.#host.portionBytes)
    const { firstOffset, isSuperseded } = batches[0]!
    const reachesPosition = this.isEmpty && !isSuperseded
    const endOffset = reachesPosition ? cursor.position : batches.at(-1)!.endOffset
    const highWatermark = Math.max(endOffset, this.highWatermark)
    const range = { firstOffset, endOffset, highWatermark, nextOffset: firstOffset }
    this.#inHand = { shelf: this, batches, ...range, beats: 0, era: this.era }
    this.limitFetch()
    return this.#inHand
  }

  putDown({ nextOffset, endOffset, era }: Portion): void {
    this.#inHand = null
    if (era === this.era && nextOffset > endOffset) this.#restart({ offset: nextOffset })
    else if (era === this.era && nextOffset < endOffset) this.#goBack(nextOffset)
    else this.#isSparing &&= this.#isPaused
    this.#maybeFree()
    this.limitFetch()
  }

  override release(): void {
    this.era++
    super.release()
  }

  /** A partition with a whole portion on its shelf is not fetched, so that it can't fill the memory of the others. */
  protected override fetchLimit(): number {
    const { portionBytes } = this.#host
    if (this.storedBytes >= portionBytes) return 0
    // A handler that paces itself with pauses would drop whatever is fetched ahead.
    if (this.#isSparing) return this.isEmpty && this.#inHand === null ? portionBytes : 0
    // With more than its share, one partition's backlog would keep the others waiting for longer.
    const share = this.packedShare === null ? 0 : Math.floor(this.all.bytesMax / Math.max(1, this.all.size))
    return Math.max(portionBytes, share)
  }

  protected override resize(bytes: number, storedBytes: number): void {
    super.resize(bytes, storedBytes)
    this.#host.onChanged(this)
  }

  /** A paused partition holds no memory. */
  #maybeFree(): void {
    if (this.#isPaused && this.#inHand === null && !this.isEmpty) this.#goBack(this.finishedOffset)
  }

  /** If the log was truncated meanwhile, later batches have lower offsets, and those must not be passed. */
  #goBack(offset: number): void {
    const { position } = this.cursor
    this.#restart({ offset: Math.min(offset, position < 0 ? offset : position, this.lowestOffset) })
  }

  #restart(to: Position): void {
    this.#host.seek(this, to)
    this.clear()
  }
}
