import assert from 'node:assert'
import { expect, test } from 'vitest'
import { type Assignment, assignSimple } from '../src/index.ts'

type Assignments = readonly Assignment<string>[]

function assign(
  memberCount: number,
  counts: Record<string, number>,
  previous: Assignments = [],
): Assignments {
  const members = Array.from({ length: memberCount }, (_, i) => ({
    memberId: `m${i}`,
    instanceId: null,
    topics: Object.keys(counts),
    previous: previous[i] ?? new Map(),
  }))
  return assignSimple(members, new Map(Object.entries(counts)))
}

const namesOf = (assignment: Assignment<string>): string[] =>
  [...assignment].flatMap(([topic, partitions]) => partitions.map((partition) => topic + partition))

test('each partition has as many members as the others, and the loads differ by one at most', () => {
  for (let partitionCount = 1; partitionCount <= 14; partitionCount++) {
    let assignments: Assignments = []
    for (const memberCount of [1, 2, 3, 7, 8, 30, 29, 15, 14, 13, 5, 4, 16, 1]) {
      const counts = { t: Math.ceil(partitionCount / 2), u: Math.floor(partitionCount / 2) }
      assignments = assign(memberCount, counts, assignments.toReversed())
      const loads = assignments.map((one) => new Set(namesOf(one)).size)
      assert(Math.min(...loads) >= Math.max(1, Math.max(...loads) - 1))
      const sharers = Map.groupBy(
        assignments.flatMap((one) => [...new Set(namesOf(one))]),
        (name) => name,
      )
      assert.deepEqual(
        [...sharers.values()].map(({ length }) => length),
        Array(partitionCount).fill(Math.ceil(memberCount / partitionCount)),
      )
      assert.deepEqual(assign(memberCount, counts, assignments), assignments)
    }
  }
})

test('a new member takes partitions from the others, and nothing else moves', () => {
  const before = assign(3, { t: 12 })
  const after = assign(4, { t: 12 }, before)
  for (const [i, old] of before.entries())
    expect(namesOf(old)).toEqual(expect.arrayContaining(namesOf(after[i]!)))
})

test('a member gets only topics that it subscribes to and that exist', () => {
  const previous = new Map([['u', [0, 5]]])
  const members = [
    ['t', 'missing'],
    ['t', 'u'],
  ].map((topics, i) => ({ memberId: `m${i}`, instanceId: null, topics, previous }))
  const counts = new Map(Object.entries({ t: 1, u: 2 }))
  expect(assignSimple(members, counts).map(namesOf)).toEqual([['t0'], ['t0', 'u0', 'u1']])
})
