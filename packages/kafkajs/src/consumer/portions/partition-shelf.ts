/**
 * The fetched batches of one partition that wait for the application, and the portion of them that it has in hand.
 *
 * Invariants: at most one portion is in hand. Every record below `finishedOffset` was finished, or passed by a seek. What a
 * portion leaves unfinished is fetched again.
 */
import type { RecordBatchView, RecordView } from '@millrace/record'
import type { OpenBatch, PartitionCursor, Position } from '@millrace/reader'

/** One batch as it was stored. Its memory is never reused, so the application may keep the records' bytes. */
interface PortionBatch {
  readonly header: RecordBatchView
  /** @returns null after the last record @throws CorruptBatchError */
  nextRecord(): RecordView | null
}

/** Consecutive batches of one partition. */
export interface Portion {
  readonly shelf: PartitionShelf
  readonly batches: readonly PortionBatch[]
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
  /** How much one fetch may bring for a shelf. At least `portionBytes`. */
  fetchBytes(): number
  seek(shelf: PartitionShelf, to: Position): void
  setPaused(shelf: PartitionShelf, isPaused: boolean): void
  /** @param unpackedBytes how much the shelf's memory has grown; negative if it has shrunk */
  onChanged(shelf: PartitionShelf, unpackedBytes: number): void
  fetchMore(): void
  nowMs(): number
}

interface Shelved {
  readonly batch: OpenBatch<unknown, unknown>
  /** Differs between two batches if the position was reset between them. */
  readonly seekCount: number
}

export class PartitionShelf {
  readonly topic: string
  readonly partition: number
  /** The group's offset when the member got the partition; −1 if it had none. */
  readonly storedOffset: number
  readonly startsAtEnd: boolean
  /** Rises with each `seek`, and when the partition is dropped. A portion of an earlier era is stale. */
  era = 0
  readonly #cursor: PartitionCursor
  readonly #host: ShelfHost
  readonly #shelved: Shelved[] = []
  #storedBytes = 0
  #inHand: Portion | null = null
  #isPaused = false
  #startOffset: number | null = null

  constructor(
    cursor: PartitionCursor,
    start: { storedOffset: number; startsAtEnd: boolean },
    host: ShelfHost,
  ) {
    this.topic = cursor.topic
    this.partition = cursor.partition
    this.storedOffset = start.storedOffset
    this.startsAtEnd = start.startsAtEnd
    this.#cursor = cursor
    this.#host = host
    cursor.fetchBytesMax = host.portionBytes
  }

  /** The offset to commit; −1 while the position is looked up. */
  get finishedOffset(): number {
    if (this.#inHand?.era === this.era) return this.#inHand.nextOffset
    return this.#shelved[0]?.batch.firstOffset ?? this.#cursor.position
  }

  /** The offset at which reading began; −1 while it is looked up, and after a seek. */
  get startOffset(): number {
    return this.#startOffset ?? this.#cursor.position
  }

  /** Null if brokers report no topic ids. */
  get topicId(): string | null {
    return this.#cursor.topicId
  }

  get highWatermark(): number {
    return this.#cursor.readableEnd + Math.max(0, this.#cursor.heldBack.count)
  }

  /** Rises whenever the position is set, for whatever reason. */
  get seekCount(): number {
    return this.#cursor.seekCount
  }

  get isInHand(): boolean {
    return this.#inHand !== null
  }

  get isEmpty(): boolean {
    return this.#shelved.length === 0
  }

  /** True also until a fetch has shown where the partition ends. While it is paused, only a portion in hand counts. */
  get isBehind(): boolean {
    if (this.#inHand !== null) return true
    const { readableEnd } = this.#cursor
    return !this.#isPaused && (readableEnd < 0 || this.finishedOffset < readableEnd)
  }

  get isHalfFull(): boolean {
    return 2 * this.#storedBytes >= this.#host.portionBytes
  }

  /** False while the partition is paused or being handed over, and while the member's session is in doubt. */
  get mayRun(): boolean {
    return !this.#cursor.isPaused
  }

  /** Whether the member has stopped the partition, whatever the application's pauses say. */
  get isStopped(): boolean {
    return this.#cursor.isStopped
  }

  get isDropped(): boolean {
    return this.#cursor.isRemoved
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
    this.#host.setPaused(this, isPaused)
    this.#maybeFree()
  }

  /* ------------------------------------------------ for the member */

  add(batch: OpenBatch<unknown, unknown>): void {
    this.#startOffset ??= batch.firstOffset
    this.#shelved.push({ batch, seekCount: this.#cursor.seekCount })
    this.#count([batch], 1)
  }

  /** The shelf must have batches, and no portion in hand. */
  take(): Portion {
    const cursor = this.#cursor
    const { seekCount } = this.#shelved[0]!
    let bytes = 0
    const count = this.#shelved.findIndex((each, index) => {
      bytes += each.batch.sizeInBytes
      return index > 0 && (each.seekCount !== seekCount || bytes > this.#host.portionBytes)
    })
    const batches = this.#shelved.splice(0, count < 0 ? Infinity : count).map(({ batch }) => batch)
    const { firstOffset } = batches[0]!
    const reachesPosition = this.isEmpty && cursor.seekCount === seekCount
    const endOffset = reachesPosition ? cursor.position : batches.at(-1)!.endOffset
    const highWatermark = Math.max(endOffset, this.highWatermark)
    const range = { firstOffset, endOffset, highWatermark, nextOffset: firstOffset }
    const portion = (this.#inHand = { shelf: this, batches, ...range, beats: 0, era: this.era })
    this.#count(batches, -1)
    return portion
  }

  putDown({ nextOffset, endOffset, era }: Portion): void {
    this.#inHand = null
    if (era === this.era && nextOffset > endOffset) this.#restart({ offset: nextOffset })
    else if (era === this.era && nextOffset < endOffset) this.#goBack(nextOffset)
    this.#maybeFree()
  }

  drop(): void {
    this.era++
    this.#clear()
  }

  /** A paused partition holds no memory. */
  #maybeFree(): void {
    if (this.#isPaused && this.#inHand === null && !this.isEmpty) this.#goBack(this.finishedOffset)
  }

  /** If the log was truncated meanwhile, later batches have lower offsets, and those must not be passed. */
  #goBack(offset: number): void {
    const { position } = this.#cursor
    let lowest = position < 0 ? offset : Math.min(offset, position)
    for (const { batch } of this.#shelved) lowest = Math.min(lowest, batch.firstOffset)
    this.#restart({ offset: lowest })
  }

  #restart(to: Position): void {
    this.#host.seek(this, to)
    this.#clear()
  }

  #clear(): void {
    this.#count(
      this.#shelved.splice(0).map(({ batch }) => batch),
      -1,
    )
  }

  /** A partition with a whole portion on its shelf is not fetched, so that it can't fill the memory of the others. */
  #count(batches: readonly OpenBatch<unknown, unknown>[], sign: 1 | -1): void {
    const cursor = this.#cursor
    let unpackedBytes = 0
    for (const batch of batches) {
      this.#storedBytes += sign * batch.sizeInBytes
      unpackedBytes += sign * batch.unpackedBytes
    }
    const wasHeld = cursor.fetchBytesMax === 0
    const isHeld = this.#storedBytes >= this.#host.portionBytes
    cursor.fetchBytesMax = isHeld ? 0 : this.#host.fetchBytes()
    if (isHeld && !wasHeld) cursor.heldSinceMs = this.#host.nowMs()
    if (wasHeld && !isHeld) this.#host.fetchMore()
    this.#host.onChanged(this, unpackedBytes)
  }
}
