/**
 * First pass of a compaction: finds the last offset of each key among the records written since the last compaction.
 */
import { BufferPool, type Disk, type Offset } from '@millrace/base'
import { openRecords } from '@millrace/record'
import { DamagedSourceError } from './cleaning-error.ts'
import { KeyMap } from './key-map.ts'
import { eachBatch, type SourceSegment } from './segment-source.ts'
import { findTransactionEnds, type TransactionEnd, TransactionOutcomes } from './transaction-ends.ts'

export interface MapKeysTask {
  readonly kind: 'map-keys'
  readonly directory: string
  /** The segments with uncleaned records, in order. */
  readonly segments: readonly SourceSegment[]
  /** The remaining segments up to the log's end. They may hold markers for transactions in `segments`. */
  readonly later: readonly SourceSegment[]
  /** Records below this offset were cleaned by an earlier run. */
  readonly from: Offset
  /** Memory of an empty `KeyMap`. */
  readonly memory: SharedArrayBuffer
}

export interface MappedKeys {
  /** Records from this offset on are not in the map, because it was full or the segments end here. */
  readonly endOffset: Offset
  /** The transaction markers; null if there was no transaction. */
  readonly transactions: readonly TransactionEnd[] | null
}

const POOLED_BYTES_MAX = 8 * 2 ** 20
/** Limit on a batch's decompressed size. It is far above the size of any batch that the broker accepted. */
export const DECOMPRESSED_BYTES_MAX = 2 ** 30

/** @throws DiskError, DamagedSourceError */
export function* mapKeys(disk: Disk, task: MapKeysTask): Generator<number, MappedKeys> {
  const { directory, segments, from } = task
  const map = new KeyMap(task.memory)
  const pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  let transactions: readonly TransactionEnd[] | null = null
  let outcomes: TransactionOutcomes | null = null
  let fullAt: Offset | null = null
  for (const segment of segments) {
    let needsOutcomes = false
    let next = from
    do {
      if (needsOutcomes) {
        transactions = yield* findTransactionEnds(disk, pool, directory, [...segments, ...task.later])
        outcomes = new TransactionOutcomes(transactions)
        needsOutcomes = false
      }
      const start = next
      yield* eachBatch({ disk, pool, directory, segment }, (batch) => {
        if (batch.lastOffset < start || batch.isControl || batch.recordCount === 0) return false
        if (batch.isTransactional && outcomes === null) {
          needsOutcomes = true
          next = batch.baseOffset
          return true
        }
        if (batch.isTransactional && outcomes!.of(batch) !== 'committed') return false
        const records = openRecords(batch, DECOMPRESSED_BYTES_MAX)
        if ('kind' in records) throw new DamagedSourceError(`offset ${batch.baseOffset}: ${records.message}`)
        const { bytes } = records
        const { baseOffset } = batch
        while (records.next()) {
          const offset = (baseOffset + records.offsetDelta) as Offset
          if (records.keyLength < 0 || offset < from) continue
          if (map.put(bytes, records.keyStart, records.keyLength, offset)) continue
          // The map is full. The next run continues at this record, even in the middle of a batch, because one batch
          // may have more keys than the map holds.
          fullAt = offset
          return true
        }
        if (records.error !== null)
          throw new DamagedSourceError(`offset ${baseOffset}: ${records.error.message}`)
        return false
      })
    } while (needsOutcomes)
    if (fullAt !== null) break
  }
  return { endOffset: fullAt ?? segments.at(-1)!.endOffset, transactions }
}
