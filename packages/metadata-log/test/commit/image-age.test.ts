import type { Offset } from '@millrace/base'
import { expect, test } from 'vitest'
import { ImageAge } from '../../src/commit/image-age.ts'

type Step = readonly [highWatermark: number, endOffset: number, more?: object]

/** Each step takes a second, and ends with the answer to a fetch. @returns the age after each step */
function ages(...steps: readonly Step[]): number[] {
  let nowMs = 0
  const age = new ImageAge({ monoMs: () => nowMs })
  return steps.map(([highWatermark, endOffset, more]) => {
    nowMs += 1000
    const outcome = { error: 'NONE', snapshotId: null, diverging: null, ...more } as const
    age.onFetched({ ...outcome, highWatermark: highWatermark as Offset }, endOffset as Offset, nowMs)
    return age.ageMs
  })
}

test('an image that stays behind grows old although the leader answers', () => {
  expect(ages([5, 5], [6, 5], [6, 5], [7, 5], [7, 7])).toEqual([0, 1000, 2000, 3000, 0])
})

test('an image that is always one fetch behind stays young', () => {
  expect(ages([2, 1], [3, 2], [4, 3], [5, 4])).toEqual([0, 1000, 1000, 1000])
})

test('a refusal, or the advice to fetch a snapshot, confirms nothing', () => {
  const refused = { error: 'NOT_LEADER_OR_FOLLOWER' }
  const gone = { snapshotId: { epoch: 1, endOffset: 9 } }
  expect(ages([-1, 5, refused], [5, 5], [-1, 5, refused], [-1, 5, gone])).toEqual([0, 0, 1000, 2000])
})

test('a response that has waited confirms only the time of its request', () => {
  const age = new ImageAge({ monoMs: () => 9000 })
  age.onFetched({ error: 'NONE', snapshotId: null, diverging: null, highWatermark: 5 }, 5, 1000)
  expect(age.ageMs).toBe(8000)
})

test("a leader's image is as old as its majority's contact, and a fetch that has waited renews nothing", () => {
  let nowMs = 0
  const age = new ImageAge({ monoMs: () => nowMs })
  const ageAfter = (atMs: number, ...fetchers: number[]): number => {
    nowMs = atMs
    for (const id of fetchers) age.onVoterFetch(id)
    age.onLeading(1, [1, 2, 3, 4, 5])
    return age.ageMs
  }
  ageAfter(0, 2, 3)
  expect([ageAfter(500, 2, 3), ageAfter(9000, 2, 3), ageAfter(9500, 2), ageAfter(9500, 3)]).toEqual([
    500, 8500, 9000, 500,
  ])
})
