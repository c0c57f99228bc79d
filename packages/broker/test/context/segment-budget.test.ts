import { expect, it } from 'vitest'
import { SegmentBudget } from '../../src/context/segment-budget.ts'

/** A shard with room for 1,000 closed segments. `admin` may create topics by an ACL for `*`, and `deployer` by one for the cluster. */
function shard(creators: Record<string, string>) {
  const [warnings, clock] = [[], { nowMs: 0, monoMs: () => clock.nowMs }]
  const logs = new Map(Object.keys(creators).map((topic) => [topic, { topic, log: { segmentCount: 1 } }]))
  const budget = new SegmentBudget({
    heapBytes: 30_000_000,
    clock,
    logger: { warn: (fields) => warnings.push(fields) },
    permissions: {
      authorizerFor: ({ principal }) => ({
        allows: ({ type }) => principal === (type === 'cluster' ? 'User:deployer' : 'User:admin'),
      }),
    },
    image: () => ({
      configs: { forResource: (_, topic) => new Map([['owner', `User:${creators[topic]}`]]) },
    }),
    partitions: () => logs.values(),
  })
  const fill = (topic: string): number => {
    let count = 0
    for (; budget.admit(topic); count++) logs.get(topic).log.segmentCount++
    return count
  }
  return { logs, clock, warnings, fill }
}

it("a user's topics share one part of the budget, and others get a part of the reserve", () => {
  const { fill, warnings } = shard({ blog1: 'blog', blog2: 'blog', shop: 'shop', mail: 'mail' })
  expect(['blog1', 'blog2', 'shop', 'mail'].map(fill)).toEqual([1000, 0, 125, 62])
  expect(warnings).toMatchObject([{ topic: 'blog1', segments: 1000, largestHolder: 'User:blog' }])
})

it.each(['admin', 'deployer'])('each topic that %s has created for others counts alone', (creator) => {
  const { fill, warnings } = shard({ blog: creator, shop: creator })
  expect(['blog', 'shop'].map(fill)).toEqual([1000, 125])
  expect(warnings).toMatchObject([{ largestHolder: 'the topic blog' }])
})

it('a log far beyond the limit leaves the reserve alone, and its deleted segments make room', () => {
  const { fill, logs, clock } = shard({ blog: 'blog', shop: 'shop' })
  logs.get('blog').log.segmentCount = 50_001
  expect(['blog', 'shop'].map(fill)).toEqual([0, 125])
  logs.get('blog').log.segmentCount = 1
  clock.nowMs += 1000
  expect(fill('blog')).toBe(875)
})
