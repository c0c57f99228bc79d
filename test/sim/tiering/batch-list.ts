/** Decoded batches in the order of their offsets, and what readers must get from them. */
import { batchSizeAt, isBatchError, readRecords } from '@millrace/record'

export interface PlainRecord {
  readonly offset: number
  readonly timestamp: number
  /** Both are Latin-1, which keeps every byte. */
  readonly key: string | null
  readonly value: string | null
}

export interface Batch {
  readonly bytes: Buffer
  readonly baseOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly producerId: number
  readonly producerEpoch: number
  readonly maxTimestamp: number
  /** `pending` is a batch of a transaction. A marker that compaction has emptied is `plain`. */
  readonly kind: 'plain' | 'pending' | 'commit' | 'abort'
  /** Empty for a marker. */
  readonly records: readonly PlainRecord[]
  /** The name that the writer gave its transaction. */
  readonly transaction: string | undefined
}

const TRANSACTION_NAME = /tx\d+;/
const COMMIT_KEY = '\0\0\0\x01'

/** Writers put this into every value and committed offset of a transaction. */
export function transactionName(number: number): string {
  return `tx${number};`
}

/** @param bytes must stay as they are. @returns the batches, or a description of the first damaged one */
export function decodeBatches(bytes: Buffer): Batch[] | string {
  const batches: Batch[] = []
  for (let position = 0; position < bytes.length;) {
    const size = batchSizeAt(bytes, position, bytes.length)
    if (size === null) return `the batch at byte ${position} is cut`
    const own = bytes.subarray(position, position + size)
    const reader = readRecords(own, { maxDecompressedBytes: 2 ** 20 })
    if (isBatchError(reader)) return `the batch at byte ${position} is damaged: ${reader.message}`
    const { baseOffset, lastOffset, producerId, producerEpoch, maxTimestamp, isControl } = reader.batch
    const records = Array.from(reader, ({ offset, timestamp, key, value }) => ({
      offset,
      timestamp,
      key: latin1(key),
      value: latin1(value),
    }))
    const marker = records[0]?.key === COMMIT_KEY ? 'commit' : 'abort'
    const isPlain = !reader.batch.isTransactional || records.length === 0
    batches.push({
      bytes: own,
      baseOffset,
      lastOffset,
      leaderEpoch: reader.batch.partitionLeaderEpoch,
      producerId,
      producerEpoch,
      maxTimestamp,
      kind: isPlain ? 'plain' : isControl ? marker : 'pending',
      records: isControl ? [] : records,
      transaction: TRANSACTION_NAME.exec(own.toString('latin1'))?.[0],
    })
    position += size
  }
  return batches
}

export class BatchList {
  readonly batches: Batch[] = []
  readonly #markers = new Map<Batch, Batch>()
  /** The batches of each producer's open transaction. */
  readonly #open = new Map<number, Batch[]>()

  add(batch: Batch): void {
    const { kind, producerId } = batch
    this.batches.push(batch)
    if (kind === 'plain') return
    const open = this.#open.get(producerId) ?? []
    if (kind === 'pending') return void this.#open.set(producerId, [...open, batch])
    for (const ended of open) this.#markers.set(ended, batch)
    this.#open.delete(producerId)
  }

  /** The marker that ends the batch's transaction; undefined if there is none yet. */
  markerOf(batch: Batch): Batch | undefined {
    return this.#markers.get(batch)
  }

  /** The index of the first batch that ends at or after the offset. */
  indexOf(offset: number): number {
    let [low, high] = [0, this.batches.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.batches[middle]!.lastOffset < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  at(offset: number): Batch | undefined {
    return this.batches[this.indexOf(offset)]
  }

  /** The batches that overlap the range. */
  between(startOffset: number, endOffset: number): Batch[] {
    if (endOffset <= startOffset) return []
    return this.batches.slice(this.indexOf(startOffset)).filter(({ baseOffset }) => baseOffset < endOffset)
  }

  /** Whether `read_committed` shows the batch in a log that ends at `endOffset`. */
  isCommitted(batch: Batch, endOffset: number): boolean {
    if (batch.kind !== 'pending') return true
    const marker = this.markerOf(batch)
    return marker?.kind === 'commit' && marker.baseOffset < endOffset
  }

  /** Whether a log that ends at `endOffset` has a batch without its marker. */
  hasOpenTransaction(endOffset: number): boolean {
    return this.between(0, endOffset).some(
      (batch) => batch.kind === 'pending' && (this.markerOf(batch)?.baseOffset ?? Infinity) >= endOffset,
    )
  }

  records(startOffset: number, endOffset: number, isCommittedOnly: boolean): PlainRecord[] {
    return this.between(startOffset, endOffset)
      .filter((batch) => !isCommittedOnly || this.isCommitted(batch, endOffset))
      .flatMap(({ records }) => records)
      .filter(({ offset }) => offset >= startOffset && offset < endOffset)
  }
}

/** The last value of each key that is not deleted. */
export function tableOf(records: readonly Pick<PlainRecord, 'key' | 'value'>[]): Map<string, string> {
  const table = new Map<string, string>()
  for (const { key, value } of records) {
    if (value === null) table.delete(key ?? '')
    else table.set(key ?? '', value)
  }
  return table
}

/** @returns a description of the first key with different values; null if there is none */
export function tableDifference(
  found: ReadonlyMap<string, string>,
  expected: ReadonlyMap<string, string>,
): string | null {
  const text = (value: string | undefined): string => JSON.stringify(value?.slice(0, 24) ?? null)
  for (const key of new Set([...found.keys(), ...expected.keys()])) {
    if (found.get(key) !== expected.get(key))
      return `the key ${text(key)} has ${text(found.get(key))} instead of ${text(expected.get(key))}`
  }
  return null
}

export function latin1(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')
}
