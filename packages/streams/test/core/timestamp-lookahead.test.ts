import { expect, it } from 'vitest'
import { TimestampLookahead } from '../../src/core/timestamp-lookahead.ts'

function lookingAt(timestamps, judgedMs = 9000) {
  const lookahead = new TimestampLookahead()
  lookahead.advanceTo(0, judgedMs)
  for (const [at, timestampMs] of timestamps.entries()) lookahead.add(at + 1, timestampMs)
  return lookahead
}

it.each([
  [[], false],
  [[2000, 2000], false],
  [[2000, 9500, 2000, 2000], true],
  [[2000, 2000, 1500], true],
  [[2000, 2000, 1499], false],
  [[2000, 2000, 8499], true],
  [[2000, 2000, 8500], false],
])('the timestamps %j contradict a jump from 2000 to 9000: %s', (timestamps, expected) => {
  expect(lookingAt(timestamps).contradicts(2000, 9000)).toBe(expected)
})

it('counts only records that are out of order', () => {
  expect(lookingAt([2000, 2000, 2000, 3000], 2000).contradicts(2000, 9000)).toBe(false)
  expect(lookingAt([9000, 3000, 3000, 3000], 2000).contradicts(2000, 9000)).toBe(true)
})

it.each([
  [1, true],
  [2, false],
  [4, false],
])('counts only the records after the one at offset %i', (offset, expected) => {
  const lookahead = lookingAt([2000, 2000, 2000, 2000])
  lookahead.advanceTo(offset, 2000)
  expect(lookahead.contradicts(2000, 9000)).toBe(expected)
})
