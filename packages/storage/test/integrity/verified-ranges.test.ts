import { expect, it } from 'vitest'
import { VerifiedRanges } from '../../src/index.ts'

const range = (start, end) => ({
  start: { offset: start, position: 10 * start },
  end: { offset: end, position: 10 * end },
})
const startsOf = (ranges, segment, offsets) => offsets.map((at) => ranges.find(segment, at)?.start.offset)

it('a range replaces those that it overlaps, and keeps its neighbours', () => {
  const [ranges, segment] = [new VerifiedRanges(), {}]
  for (const start of [6, 0, 4, 2]) ranges.add(segment, range(start, start + 2))
  ranges.add(segment, range(3, 6))
  expect(startsOf(ranges, segment, [0, 1, 2, 3, 5, 6, 8])).toEqual([0, 0, undefined, 3, 3, 6, undefined])
  expect(ranges.find({}, 0)).toBeNull()
  ranges.forgetFrom(segment, 59)
  expect(startsOf(ranges, segment, [1, 3, 6])).toEqual([0, undefined, undefined])
})

it('a shard keeps its newest 8,192 ranges, of all segments together', () => {
  const [ranges, first, second] = [new VerifiedRanges(), {}, {}]
  for (const start of [0, 1, 0]) ranges.add(first, range(start, start + 1))
  for (let start = 0; start < 8191; start++) ranges.add(second, range(start, start + 1))
  expect(startsOf(ranges, first, [0, 1])).toEqual([0, undefined])
  expect(startsOf(ranges, second, [0, 8190])).toEqual([0, 8190])
})
