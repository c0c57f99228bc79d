/** The transactions in a replica's log, recomputed from its batches without any of the broker's code for them. */
import { RecordBatchView, readRecords } from '@millrace/record'

export interface LoggedTransaction {
  readonly producerId: number
  /** Base offsets of its batches that still have records. */
  readonly batchOffsets: number[]
  /** Infinity while it is open. */
  markerOffset: number
  isAborted: boolean
}

const ABORT_TYPE = 0

/** @param batches by base offset. @returns the transactions by their first batch or marker */
export function loggedTransactions(batches: ReadonlyMap<number, Buffer>): LoggedTransaction[] {
  const all: LoggedTransaction[] = []
  const open = new Map<number, LoggedTransaction>()
  for (const [baseOffset, bytes] of [...batches].toSorted(([a], [b]) => a - b)) {
    const { producerId, isTransactional, isControl, recordCount } = new RecordBatchView(bytes).at(bytes, 0)
    if (!isTransactional || recordCount === 0) continue
    let transaction = open.get(producerId)
    if (transaction === undefined) {
      transaction = { producerId, batchOffsets: [], markerOffset: Infinity, isAborted: false }
      open.set(producerId, transaction)
      all.push(transaction)
    }
    if (isControl) {
      transaction.markerOffset = baseOffset
      transaction.isAborted = markerTypeOf(bytes) === ABORT_TYPE
      open.delete(producerId)
    } else transaction.batchOffsets.push(baseOffset)
  }
  return all
}

/** A control record's key is a version and a type, of 16 bits each. */
function markerTypeOf(bytes: Buffer): number {
  const reader = readRecords(bytes, { maxDecompressedBytes: bytes.length })
  if (!('kind' in reader)) for (const record of reader) return record.keyBuffer()!.readInt16BE(2)
  throw new Error('a marker on the disk of a sound replica must be readable')
}
