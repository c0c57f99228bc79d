import { expect, it } from 'vitest'
import { groupPositions, planOffsetChanges, type ResetTarget } from '../../src/admin/offset-plan.ts'
import type { Admin, CommittedOffset, OffsetQuery } from '../../src/index.ts'

/** Topic `a` has offsets 10 to 19, and `b` has 0 to 4. A record's timestamp is 1000 times its offset. */
function offsetOf({ topic, at }: OffsetQuery): number {
  const [start, end] = topic === 'a' ? [10, 20] : [0, 5]
  if (typeof at === 'string') return at === 'earliest' ? start : end
  const offset = Math.max(start, at.timestamp / 1000)
  return offset < end ? offset : -1
}

const admin = {
  listOffsets: async (queries: readonly OffsetQuery[]) =>
    queries.map((query) => ({ offset: offsetOf(query) })),
} as Admin
const [a, b] = [
  { topic: 'a', partition: 0 },
  { topic: 'b', partition: 0 },
]

async function plan(target: ResetTarget) {
  const positions = await groupPositions(admin, [b, a], [{ ...a, offset: 15 } as CommittedOffset])
  return await planOffsetChanges(admin, positions, target)
}

it.for<[ResetTarget, number, number]>([
  ['earliest', 10, 0],
  ['latest', 20, 5],
  [{ offset: 3 }, 10, 3],
  [{ offset: 12 }, 12, 5],
  [{ timestamp: 0 }, 10, 0],
  [{ timestamp: 12_000 }, 12, 5],
])('a reset to %j stays within each log', async ([target, inA, inB]) => {
  expect(await plan(target)).toEqual([
    { ...b, from: null, to: inB },
    { ...a, from: 15, to: inA },
  ])
})

it.for([
  [-2, 13],
  [-100, 10],
  [100, 20],
] as const)('a shift by %i moves only committed offsets', async ([shiftBy, to]) => {
  expect(await plan({ shiftBy })).toEqual([{ ...a, from: 15, to }])
})
