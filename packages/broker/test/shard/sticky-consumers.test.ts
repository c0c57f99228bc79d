import { expect, it, vi } from 'vitest'
import { StickyConsumers } from '../../src/shard/sticky-consumers.ts'

it('ends the leader epoch when a follower with redirected consumers leaves the ISR', () => {
  const bumpLeaderEpoch = vi.fn()
  const consumers = new StickyConsumers({ bumpLeaderEpoch })
  const image = { leaderEpoch: 4, isr: [1], replicas: [1, 2] }
  consumers.onRedirected({ replica: 'leader', index: 0, image, settings: { minInsyncReplicas: 1 } }, 2)
  consumers.onImage({ topics: { byId: () => ({ partitions: [image] }) } })
  expect(bumpLeaderEpoch.mock.calls).toEqual([['leader', 4]])
})
