/**
 * Compares the replicas of a compacted topic. Each compacts on its own, so their bytes differ. But a record that
 * several replicas have must be the same, and reading any replica to its end must give the same value for each key.
 */
import { assert } from '@millrace/base'
import { readRecords } from '@millrace/record'
import { loggedTransactions } from './logged-transactions.ts'

export interface ReplicaRecords {
  readonly node: number
  /** Bytes of each batch by base offset. */
  readonly batches: ReadonlyMap<number, Buffer>
}

interface Found {
  readonly key: string
  /** Null: a tombstone. */
  readonly value: string | null
}

const DECOMPRESSED_BYTES_MAX = 2 ** 26

/** @returns a description of the first difference between two replicas; null if there is none */
export function compactedDivergence(name: string, replicas: readonly ReplicaRecords[]): string | null {
  const seen = new Map<number, Found & { readonly node: number }>()
  const states = new Map<number, { readonly node: number; readonly text: string }>()
  for (const { node, batches } of replicas) {
    const { records, endOffset } = recordsOf(batches)
    const live = new Map<string, string>()
    for (const [offset, record] of records) {
      const other = seen.get(offset)
      if (other === undefined) seen.set(offset, { ...record, node })
      else if (other.key !== record.key || other.value !== record.value)
        return `${name}: the record at ${offset} differs between nodes ${other.node} and ${node}`
      if (record.value === null) live.delete(record.key)
      else live.set(record.key, record.value)
    }
    const text = JSON.stringify([...live].toSorted(([a], [b]) => (a < b ? -1 : 1)))
    // Compare only replicas with the same end offset, because a lagging one lacks the latest values.
    const other = states.get(endOffset)
    if (other === undefined) states.set(endOffset, { node, text })
    else if (other.text !== text)
      return `${name}: up to ${endOffset} the keys' values differ between nodes ${other.node} and ${node}`
  }
  return null
}

function recordsOf(batches: ReadonlyMap<number, Buffer>): {
  readonly records: ReadonlyMap<number, Found>
  readonly endOffset: number
} {
  const records = new Map<number, Found>()
  let endOffset = 0
  const uncommitted = new Set(
    loggedTransactions(batches)
      .filter(({ isAborted, markerOffset }) => isAborted || markerOffset === Infinity)
      .flatMap(({ batchOffsets }) => batchOffsets),
  )
  for (const [baseOffset, bytes] of [...batches].toSorted(([a], [b]) => a - b)) {
    const reader = readRecords(bytes, { maxDecompressedBytes: DECOMPRESSED_BYTES_MAX })
    assert(!('kind' in reader), 'a batch on the disk of a sound replica can be read')
    endOffset = reader.batch.lastOffset + 1
    if (reader.batch.isControl || uncommitted.has(baseOffset)) continue
    for (const record of reader)
      records.set(record.offset, { key: record.keyText() ?? '', value: record.valueText() })
  }
  return { records, endOffset }
}
