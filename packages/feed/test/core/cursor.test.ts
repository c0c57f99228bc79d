import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  distance,
  formatCursor,
  isBeyond,
  latest,
  parseCursor,
  PARTITIONS_MAX,
} from '../../src/core/cursor.ts'

const topicTag = 'a_b-C012'
const anyOffsets = fc.array(
  fc.maxSafeNat().map((offset) => offset % 2 ** 44),
  { minLength: 1, maxLength: 20 },
)

it('a cursor survives its text, which needs no escaping in a URL', () =>
  fc.assert(
    fc.property(anyOffsets, (offsets) => {
      const text = formatCursor({ topicTag, offsets })
      expect(parseCursor(text)).toEqual({ topicTag, offsets })
      expect(encodeURIComponent(text)).toBe(text)
    }),
  ))

it('a cursor sorts after every earlier one', () =>
  fc.assert(
    fc.property(anyOffsets, fc.nat(), fc.integer({ min: 1, max: 1e9 }), (offsets, at, step) => {
      const later = offsets.with(at % offsets.length, offsets[at % offsets.length] + step)
      return formatCursor({ topicTag, offsets: later }) > formatCursor({ topicTag, offsets })
    }),
  ))

it('the text that clients have stored keeps its meaning', () => {
  expect(parseCursor('0000000000000046_a_b-C012_a.0.10')).toEqual({ topicTag, offsets: [10, 0, 36] })
})

it("the longest cursor fits into nginx's 4 KiB for headers", () => {
  const text = formatCursor({ topicTag, offsets: Array(PARTITIONS_MAX).fill(2 ** 44) })
  expect(text.length).toBeLessThan(3000)
  expect(parseCursor(text)).not.toBeNull()
})

it.each([
  '',
  '12',
  '0000000000000047_a_b-C012_a.0.10',
  '0000000000000046_a_b-C012_a..10',
  '0000000000000046_a_b-C012_0a.0.10',
  '0000000000000046_a_b-C012_a.0.10\n',
  '0000000000000000_a_b-C012_zzzzzzzzzzzzzzzz',
  `0000000000000000_a_b-C012_${'0.'.repeat(PARTITIONS_MAX)}0`,
])('%j is no cursor', (text) => expect(parseCursor(text)).toBeNull())

it('a partition that a cursor lacks is at offset 0', () => {
  expect(distance([5, 9], [7, 3, 4])).toBe(6)
  expect(latest([5, 9], [7, 3, 4])).toEqual([7, 9, 4])
  expect([[7], [7, 3], [7, 4], [0, 0, 0]].map((offsets) => isBeyond(offsets, [7, 3]))).toEqual([
    false,
    false,
    true,
    true,
  ])
})
