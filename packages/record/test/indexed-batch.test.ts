import { describe, expect, it } from 'vitest'
import {
  checkBatch,
  CompressionType,
  IndexedBatch,
  readRecords,
  RecordBatchBuilder,
  RecordBatchView,
} from '../src/index.ts'

function batchAt100(compression: CompressionType = CompressionType.none): RecordBatchView {
  const builder = new RecordBatchBuilder({ maxBytes: 2 ** 20 })
  for (let index = 0; index < 10; index++) builder.tryAppend(1000 + index, null, `v${index}`)
  const batch = new RecordBatchView(Buffer.from(builder.build({ compression })))
  batch.stampBaseOffset(100)
  return batch
}

function recordsIn(bytes: Buffer): string[] {
  expect(checkBatch(bytes, 0, bytes.length)).toBeNull()
  const reader = readRecords(bytes, { position: 0, maxDecompressedBytes: 2 ** 20 })
  if ('kind' in reader) throw new Error(reader.message)
  return Array.from(
    reader,
    ({ offset, timestamp, value }) => `${offset} ${timestamp} ${Buffer.from(value!).toString()}`,
  )
}

describe('a cut batch', () => {
  it.each(['none', 'gzip', 'lz4'] as const)(
    'keeps the offsets and timestamps of a batch with compression %s',
    (name) => {
      const cut = IndexedBatch.from(batchAt100(CompressionType[name]), 2 ** 20)!.cut([
        { firstOffset: 90, lastOffset: 100 },
        { firstOffset: 108, lastOffset: 120 },
      ])
      expect(recordsIn(cut)).toEqual(['100 1000 v0', '108 1008 v8', '109 1009 v9'])
    },
  )

  it('is never empty', () => {
    const sparse = IndexedBatch.from(batchAt100(), 2 ** 20)!.cut([{ firstOffset: 105, lastOffset: 105 }])
    const cut = IndexedBatch.from(new RecordBatchView(sparse), 2 ** 20)!.cut([
      { firstOffset: 101, lastOffset: 102 },
    ])
    expect(recordsIn(cut)).toEqual(['105 1005 v5'])
  })

  it('is not made from a corrupt batch, or from one that decompresses to too much', () => {
    const corrupt = batchAt100()
    corrupt.bytes[corrupt.end - 2]! ^= 1
    expect(IndexedBatch.from(corrupt, 2 ** 20)).toBeNull()
    expect(IndexedBatch.from(batchAt100(CompressionType.gzip), 10)).toBeNull()
  })
})
