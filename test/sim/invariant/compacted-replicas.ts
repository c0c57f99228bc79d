/**
 * Replicas of a compacted topic. Each is cleaned on its own, so that their bytes differ: what several have of a record is the same,
 * and whoever reads all of one ends with the same states.
 */
import { assert } from '@millrace/base'
import { readRecords } from '@millrace/record'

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

/** @returns where two replicas part, in words; null: nowhere */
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
        return `${name}: the record at ${offset} is one on node ${other.node} and another on node ${node}`
      if (record.value === null) live.delete(record.key)
      else live.set(record.key, record.value)
    }
    const text = JSON.stringify([...live].toSorted(([a], [b]) => (a < b ? -1 : 1)))
    // One that is behind has yet to hear of some.
    const other = states.get(endOffset)
    if (other === undefined) states.set(endOffset, { node, text })
    else if (other.text !== text)
      return `${name}: up to ${endOffset} there are other states on node ${other.node} than on node ${node}`
  }
  return null
}

function recordsOf(batches: ReadonlyMap<number, Buffer>): {
  readonly records: ReadonlyMap<number, Found>
  readonly endOffset: number
} {
  const records = new Map<number, Found>()
  let endOffset = 0
  for (const [, bytes] of [...batches].toSorted(([a], [b]) => a - b)) {
    const reader = readRecords(bytes, { maxDecompressedBytes: DECOMPRESSED_BYTES_MAX })
    assert(!('kind' in reader), 'a batch on the disk of a sound replica can be read')
    endOffset = reader.batch.lastOffset + 1
    if (reader.batch.isControl) continue
    for (const record of reader)
      records.set(record.offset, { key: record.keyText() ?? '', value: record.valueText() })
  }
  return { records, endOffset }
}
