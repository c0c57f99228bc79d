import { expect, test } from 'vitest'
import { splitAcquiredRecords } from '../../src/share/acquired-records.ts'
import { batchOf, numbers } from '../reader-rig.ts'

const PARTITION = { key: 'id:0', topicId: 'id', topic: 'jobs', partition: 0 }

/** A batch whose values are its offsets. */
function batchAt(from, to, shape) {
  const batch = batchOf(numbers(from, to), shape)
  batch.writeBigInt64BE(BigInt(from))
  return batch
}

function split(batches, ...ranges) {
  const acquiredRecords = ranges.map(([firstOffset, lastOffset], at) => ({
    firstOffset,
    lastOffset,
    deliveryCount: at + 1,
  }))
  const response = { records: Buffer.concat(batches), acquiredRecords }
  const results = splitAcquiredRecords(1, PARTITION, response, { checkCrc: true, decompressedBytesMax: 1e6 })
  response.records.fill(0)
  return results.map(({ lock, content }) => {
    const text = content instanceof Error ? 'unreadable' : (content?.valueBuffer().toString() ?? 'gap')
    return `${lock.offset}-${lock.lastOffset} #${lock.deliveryCount} ${text}`
  })
}

test.each(['none', 'gzip'])(
  'only acquired records are taken, with bytes of their own (%s)',
  (compression) => {
    const batches = [batchAt(0, 5, { compression }), batchAt(5, 10, { compression })]
    expect(split(batches, [1, 1], [4, 5])).toEqual(['1-1 #1 1', '4-4 #2 4', '5-5 #2 5'])
  },
)

test('markers and compacted offsets are gaps, and a long gap takes one lock', () => {
  const batches = [batchAt(0, 1), batchAt(1, 2, { isControl: true }), batchAt(1e9, 1e9 + 1)]
  expect(split(batches, [0, 1e9])).toEqual([
    '0-0 #1 0',
    '1-1 #1 gap',
    '2-999999999 #1 gap',
    '1000000000-1000000000 #1 1000000000',
  ])
})

test('records that are corrupt, cut off or missing never count as gaps', () => {
  const corrupt = batchAt(1, 3)
  corrupt[corrupt.length - 2] ^= 1
  for (const rest of [[corrupt], [batchAt(1, 3).subarray(0, 70)], []])
    expect(split([batchAt(0, 1), ...rest], [0, 2])).toEqual(['0-0 #1 0', '1-2 #1 unreadable'])
})
