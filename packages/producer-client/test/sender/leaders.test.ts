import { expect, it } from 'vitest'
import { LeaderStates } from '../../src/sender/leaders.ts'

const OLD_SHARD = { host: 'broker', port: 1 }
const NEW_SHARD = { host: 'broker', port: 2 }

function sentToOldShard(isAcksZero: boolean) {
  const leaders = new LeaderStates()
  const queue = { leaderEpoch: 1, hasInFlight: !isAcksZero }
  const link = { isOpen: true }
  const old = leaders.getOrCreate(OLD_SHARD)
  if (isAcksZero) old.acksZeroLink = link
  leaders.onSent(queue, old, isAcksZero)
  return { queue, link, next: () => leaders.choose(queue, NEW_SHARD)?.endpoint }
}

it("sends to a partition's new shard only when the old one has answered", () => {
  const { queue, next } = sentToOldShard(false)
  expect(next()).toBeUndefined()
  queue.hasInFlight = false
  expect(next()).toEqual(NEW_SHARD)
})

it('stays with the old shard while its connection may hold batches with acks: 0', () => {
  const { link, next } = sentToOldShard(true)
  expect(next()).toEqual(OLD_SHARD)
  link.isOpen = false
  expect(next()).toEqual(NEW_SHARD)
})

it.each([false, true])('goes to a new leader at once (acks: 0 is %s)', (isAcksZero) => {
  const { queue, next } = sentToOldShard(isAcksZero)
  queue.leaderEpoch++
  expect(next()).toEqual(NEW_SHARD)
})
