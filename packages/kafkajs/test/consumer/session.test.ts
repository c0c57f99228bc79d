import { expect, test } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation } from './consumer-rig.ts'

test('a commit before the join waits for it, and no message comes before run has resolved', () =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(1)
    const one = await consumer()
    const seen = []
    const running = one.run({ autoCommit: false, eachMessage: async () => void seen.push('message') })
    const commit = one.commitOffsets([{ topic: 'orders', partition: 0, offset: '0', metadata: 'mine' }])
    await running
    seen.push('running')
    await commit
    await sim.waitFor(() => seen.length === 2)
    expect([seen, await committed()]).toEqual([['running', 'message'], 0])
  }))

sampledTests(1, [
  ['a heartbeat, while nothing is fetched', 500, true],
  ['a fetch, between two heartbeats', 5000, false],
])('a seek that no message follows is committed with %s', (_, heartbeatInterval, isPaused) =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(3)
    const one = await consumer({ heartbeatInterval })
    await one.run({})
    if (isPaused) one.pause([{ topic: 'orders' }])
    await sim.sleep(1000)
    one.seek({ topic: 'orders', partition: 0, offset: '3' })
    await sim.sleep(1500)
    expect(await committed()).toBe(3)
  }),
)

test('a seek is over with its first message, so a rebalance goes back to the commit, and says how long it took', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(3)
    await sim.createTopic('other', { partitions: 1 })
    const one = await consumer()
    const [seen, durationsMs] = [[], []]
    one.on(one.events.GROUP_JOIN, ({ payload }) => durationsMs.push(payload.duration))
    await one.run({ autoCommit: false, eachMessage: async ({ message }) => void seen.push(message.offset) })
    one.seek({ topic: 'orders', partition: 0, offset: '2' })
    await one.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
    await sim.sleep(2000)
    await (await consumer({ topic: 'other' })).run({})
    await sim.sleep(1000)
    expect(seen).toEqual(['2', '1', '2'])
    expect(durationsMs[1]).toBeLessThan(1000)
  }))
