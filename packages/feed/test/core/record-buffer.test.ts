import assert from 'node:assert'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { RecordBuffer } from '../../src/core/record-buffer.ts'

const anyKey = fc.constantFrom('a', 'b', '', null)
const anyStep = fc.oneof(
  fc.record({ partition: fc.nat(2), keys: fc.array(anyKey, { maxLength: 6 }), gap: fc.nat(2) }),
  fc.record({ from: fc.tuple(fc.nat(30), fc.nat(30), fc.nat(30)), key: anyKey, limit: fc.nat(8) }),
)

it('a read returns exactly the selected records that it moves past, in their order of arrival', () =>
  fc.assert(
    fc.property(
      fc.array(anyStep, { maxLength: 60, size: 'max' }),
      fc.integer({ min: 1, max: 400 }),
      (steps, bytesMax) => {
        const buffer = new RecordBuffer([0, 0, 0], bytesMax)
        const log = []
        for (const { partition, keys, gap, from, key, limit } of steps) {
          if (keys !== undefined) {
            const first = buffer.endOffsets[partition]
            const records = keys.map((comparableKey, at) => ({
              partition,
              offset: first + at * 2,
              comparableKey,
              sizeBytes: 10,
            }))
            log.push(...records)
            buffer.append(partition, records, first + keys.length * 2 + gap)
            const kept = log.filter((record) => record.offset >= buffer.startOffsets[record.partition])
            assert.equal(buffer.sizeBytes, kept.length * 10)
            assert(
              buffer.sizeBytes <= bytesMax &&
                kept.length * 10 >= Math.min(log.length * 10, bytesMax * 0.75 - 10),
            )
            continue
          }
          const taken = []
          const next = buffer.read(from, key, (record) => taken.length < limit && taken.push(record) > 0)
          const isPassed = (record) =>
            record.offset >= from[record.partition] && record.offset < next[record.partition]
          assert.deepEqual(
            taken,
            log.filter((record) => isPassed(record) && (key === null || record.comparableKey === key)),
          )
          const isCovered = from.map(
            (offset, at) => offset >= buffer.startOffsets[at] && offset < buffer.endOffsets[at],
          )
          assert.equal(buffer.canAdvance(from), isCovered.includes(true))
          if (taken.length < limit)
            assert.deepEqual(
              next,
              from.map((offset, at) => (isCovered[at] ? buffer.endOffsets[at] : offset)),
            )
        }
      },
    ),
  ))

it('its end never moves back, and an end that a caller has kept never changes', () => {
  const buffer = new RecordBuffer([5], 100)
  const kept = buffer.endOffsets
  buffer.append(0, [], 7)
  buffer.append(0, [], 6)
  buffer.addPartition()
  expect([kept, buffer.startOffsets, buffer.endOffsets]).toEqual([[5], [5, 0], [7, 0]])
})

it('an added partition is read from offset 0', () => {
  const buffer = new RecordBuffer([5], 100)
  buffer.addPartition()
  buffer.append(1, [{ partition: 1, offset: 0, comparableKey: 'a', sizeBytes: 1 }], 1)
  expect([false, true].map((takes) => buffer.read([5], 'a', () => takes))).toEqual([
    [5, 0],
    [5, 1],
  ])
})
