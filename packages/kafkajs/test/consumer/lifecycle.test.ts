import { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test, vi } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { tapRequests } from '../../../producer-client/test/transaction/request-tap.ts'
import { inSimulation, numberOf } from './consumer-rig.ts'

const failing = { eachMessage: () => Promise.reject(new Error('no stock')) }
const retry = { retries: 0, initialRetryTime: 2000 }

function eventsOf(consumer, ...names) {
  const seen = []
  for (const name of names) consumer.on(consumer.events[name], () => seen.push(name))
  return seen
}

test('stop keeps the connections, and disconnect closes them unless a new run needs them', () =>
  inSimulation(async ({ consumer }) => {
    const one = await consumer()
    const events = eventsOf(one, 'GROUP_JOIN', 'STOP')
    using close = vi.spyOn(Cluster.prototype, 'close')
    await one.run(failing)
    await Promise.all([one.stop(), one.run(failing), one.disconnect()])
    expect(close).not.toHaveBeenCalled()
    await one.disconnect()
    expect(close).toHaveBeenCalledOnce()
    await one.run(failing)
    expect(events).toEqual(['GROUP_JOIN', 'STOP', 'GROUP_JOIN', 'STOP', 'GROUP_JOIN'])
  }))

sampledTests(1, [
  ['stop', []],
  ['run', ['CONNECT', 'GROUP_JOIN']],
])('%s during the pause after a crash takes the place of the restart', (method, expected) =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(1)
    const one = await consumer({ retry })
    await one.run(failing)
    await sim.waitFor(() => one.crashes.length > 0)
    const events = eventsOf(one, 'CONNECT', 'GROUP_JOIN', 'STOP', 'CRASH')
    await one[method]({ eachMessage: async () => {} })
    await sim.sleep(5000)
    expect(events).toEqual(expected)
  }),
)

test('a restartOnFailure that throws allows the restart', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(1)
    const one = await consumer({ retry: { ...retry, restartOnFailure: failing.eachMessage } })
    await one.run(failing)
    await sim.waitFor(() => one.crashes.length === 2)
    expect(one.crashes[0].restart).toBe(true)
  }))

test('a commit that the group refuses for good is a crash', () => {
  const tap = tapRequests()
  return inSimulation(async ({ sim, consumer, send }) => {
    const errorCode = ErrorCode.GROUP_AUTHORIZATION_FAILED
    tap.rules.set('OffsetCommit', (_, { topics }) => ({
      topics: topics.map((topic) => ({ ...topic, partitions: [{ partitionIndex: 0, errorCode }] })),
    }))
    await send(1)
    const one = await consumer()
    await one.run({ eachMessage: async () => {} })
    await sim.waitFor(() => one.crashes.length > 0)
    expect(one.crashes).toMatchObject([{ restart: false, error: { type: 'GROUP_AUTHORIZATION_FAILED' } }])
  })
})

test('a partition can be paused and resumed by itself, also in a paused topic', () =>
  inSimulation(
    async ({ sim, consumer, send }) => {
      const seen = []
      const one = await consumer()
      await one.run({ eachMessage: async ({ message }) => void seen.push(numberOf(message)) })
      one.pause([{ topic: 'orders' }])
      one.resume([{ topic: 'orders', partitions: [0, 1] }])
      one.pause([{ topic: 'orders', partitions: [0] }])
      await send(3)
      await sim.sleep(1000)
      expect([seen, one.paused()]).toEqual([[1], [{ topic: 'orders', partitions: [0, 2] }]])
    },
    { partitions: 3 },
  ))

test('a seek during a rebalance counts for a partition that the member then gains', () =>
  inSimulation(
    async ({ sim, consumer, send }) => {
      const seen = []
      const [one, other] = [await consumer(), await consumer()]
      await one.run({ eachMessage: async ({ message }) => void seen.push(numberOf(message)) })
      await other.run({})
      one.pause([{ topic: 'orders' }])
      await send(4)
      one.on(one.events.REBALANCING, () => {
        for (const partition of [0, 1]) one.seek({ topic: 'orders', partition, offset: '1' })
        one.resume([{ topic: 'orders' }])
      })
      await other.stop()
      await sim.waitFor(() => seen.includes(2) && seen.includes(3))
      expect(seen).toHaveLength(2)
    },
    { partitions: 2 },
  ))
