import { expect, it, vi } from 'vitest'
import { StickyConsumers } from '../../src/shard/sticky-consumers.ts'

it("ends the leader epoch from the partition's next shard when a follower with redirected consumers leaves the ISR", () => {
  const bumpLeaderEpoch = vi.fn()
  const [source, target] = [
    new StickyConsumers({ bumpLeaderEpoch }),
    new StickyConsumers({ bumpLeaderEpoch }),
  ]
  const image = { leaderEpoch: 4, isr: [1], replicas: [1, 2] }
  const [closed, opened] = ['closed', 'opened'].map((replica) => ({
    replica,
    index: 0,
    image,
    settings: { minInsyncReplicas: 1 },
  }))
  source.onRedirected(closed, 2)
  target.adopt(opened, structuredClone(source.release(closed)))
  for (const shard of [source, target]) shard.onImage({ topics: { byId: () => ({ partitions: [image] }) } })
  expect(bumpLeaderEpoch.mock.calls).toEqual([['opened', 4]])
})
