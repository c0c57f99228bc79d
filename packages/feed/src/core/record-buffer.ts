/**
 * A range of each partition's records in memory, indexed by key.
 *
 * Must not know: subscribers, serdes, where the records come from.
 * Invariants: it holds every record from `startOffsets` up to `endOffsets`, and both only increase. After each call,
 * `sizeBytes` is within its limit.
 */
import type { Offsets } from './cursor.ts'

export interface BufferedRecord {
  readonly partition: number
  readonly offset: number
  /** Null for a record without a key. */
  readonly comparableKey: string | null
  readonly sizeBytes: number
}

interface Slot<Record> {
  /** The order of arrival, over all partitions. */
  readonly sequence: number
  readonly record: Record
}

/** A partition's records by key, oldest first. The key null has all of them. */
type Index<Record> = Map<string | null, Slot<Record>[]>

/** An eviction frees this share of the buffer, so that it is rare. */
const EVICTED_SHARE = 0.25

export class RecordBuffer<Record extends BufferedRecord> {
  readonly #bytesMax: number
  readonly #startOffsets: number[]
  readonly #indexes: Index<Record>[]
  readonly #arrivals: Record[] = []
  #endOffsets: Offsets
  #sizeBytes = 0
  #nextSequence = 0

  constructor(offsets: Offsets, bytesMax: number) {
    this.#bytesMax = bytesMax
    this.#startOffsets = [...offsets]
    this.#endOffsets = offsets
    this.#indexes = offsets.map(() => new Map())
  }

  get startOffsets(): Offsets {
    return this.#startOffsets
  }

  /** The array never changes, so callers can keep it. */
  get endOffsets(): Offsets {
    return this.#endOffsets
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Adds an empty partition that starts at offset 0. */
  addPartition(): void {
    this.#startOffsets.push(0)
    this.#indexes.push(new Map())
    this.#endOffsets = [...this.#endOffsets, 0]
  }

  /** @param records all of the partition's records from its current end up to `endOffset`; there may be none */
  append(partition: number, records: readonly Record[], endOffset: number): void {
    if (endOffset <= this.#endOffsets[partition]!) return
    const index = this.#indexes[partition]!
    for (const record of records) {
      const slot = { sequence: this.#nextSequence++, record }
      addSlot(index, null, slot)
      if (record.comparableKey !== null) addSlot(index, record.comparableKey, slot)
      this.#arrivals.push(record)
      this.#sizeBytes += record.sizeBytes
    }
    this.#endOffsets = this.#endOffsets.with(partition, endOffset)
    if (this.#sizeBytes > this.#bytesMax) this.#evict()
  }

  /** Whether `read` can advance any of these offsets. */
  canAdvance(offsets: Offsets): boolean {
    return this.#indexes.some((_, partition) => this.#covers(partition, offsets[partition] ?? 0))
  }

  /**
   * Passes the records after `offsets` to `take`, in their order of arrival. A partition whose offset is outside the buffer
   * is left out.
   * @param key only the records of this key; null for all
   * @param take returns false to stop before the record
   * @returns the offsets from which to continue. They have moved past the records of other keys
   */
  read(offsets: Offsets, key: string | null, take: (record: Record) => boolean): Offsets {
    const next = [...offsets]
    const heads: { readonly slots: Slot<Record>[]; at: number }[] = []
    for (const [partition, index] of this.#indexes.entries()) {
      const offset = (next[partition] ??= 0)
      if (!this.#covers(partition, offset)) continue
      next[partition] = this.#endOffsets[partition]!
      const slots = index.get(key) ?? []
      const at = countBefore(slots, offset)
      if (at < slots.length) heads.push({ slots, at })
    }
    while (heads.length > 0) {
      const head = heads.reduce((a, b) => (a.slots[a.at]!.sequence < b.slots[b.at]!.sequence ? a : b))
      if (!take(head.slots[head.at]!.record)) break
      if (++head.at === head.slots.length) heads.splice(heads.indexOf(head), 1)
    }
    for (const { record } of heads.map(({ slots, at }) => slots[at]!)) next[record.partition] = record.offset
    return next
  }

  #covers(partition: number, offset: number): boolean {
    return offset >= this.#startOffsets[partition]! && offset < this.#endOffsets[partition]!
  }

  #evict(): void {
    let count = 0
    while (this.#sizeBytes > this.#bytesMax * (1 - EVICTED_SHARE)) {
      const { partition, offset, sizeBytes } = this.#arrivals[count++]!
      this.#startOffsets[partition] = offset + 1
      this.#sizeBytes -= sizeBytes
    }
    this.#arrivals.splice(0, count)
    for (const [partition, index] of this.#indexes.entries()) {
      for (const [key, slots] of index) {
        slots.splice(0, countBefore(slots, this.#startOffsets[partition]!))
        if (slots.length === 0) index.delete(key)
      }
    }
  }
}

function addSlot<Record>(index: Index<Record>, key: string | null, slot: Slot<Record>): void {
  const slots = index.get(key)
  if (slots === undefined) index.set(key, [slot])
  else slots.push(slot)
}

function countBefore(slots: readonly Slot<BufferedRecord>[], offset: number): number {
  let [low, high] = [0, slots.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (slots[middle]!.record.offset < offset) low = middle + 1
    else high = middle
  }
  return low
}
