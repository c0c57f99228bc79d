import { nodeId } from '@millrace/base'
import { expect, test } from 'vitest'
import { NodeClocks } from '../../src/controller/node-clocks.ts'

function controller() {
  const now = { monoMs: 0, wallMs: 5000 }
  const brokers = new Map([1, 2].map((id) => [id, { id, fenced: id === 2 }]))
  const quorum = { image: { clusterId: 'ours', brokers }, voters: { voters: [{ id: 101 }, { id: 102 }] } }
  const clocks = new NodeClocks(
    { monoMs: () => now.monoMs, wallMs: () => now.wallMs },
    nodeId(101),
    quorum as never,
  )
  return {
    now,
    fetch: (replicaId: number, wallClockMs: number, clusterId = 'ours') =>
      clocks.onFetch({ clusterId, replicaId: -1, replicaState: { replicaId }, wallClockMs } as never),
    list: () => Object.fromEntries(clocks.list().map((clock) => [clock.nodeId, clock.wallMs])),
  }
}

test("members' clocks run on by monotonic time for a minute, whatever the controller's clock does", () => {
  const { now, fetch, list } = controller()
  for (const id of [1, 2, 3]) fetch(id, 5000)
  fetch(102, 5000, 'theirs')
  Object.assign(now, { monoMs: 100, wallMs: 7 })
  expect(list()).toEqual({ 1: 5100, 2: 5100, 101: 7, 102: -1 })
  now.monoMs = 61_000
  expect(list()).toEqual({ 1: -1, 101: 7, 102: -1 })
})

test('a clock counts as behind only after two fetches, because one may have been delayed', () => {
  const { now, fetch, list } = controller()
  fetch(1, 5000)
  now.monoMs = 90_000
  fetch(1, 5001)
  expect(list()[1]).toBe(95_000)
  fetch(1, 5002)
  expect(list()[1]).toBe(5002)
})
