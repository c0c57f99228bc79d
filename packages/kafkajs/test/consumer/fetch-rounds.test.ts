/** Programs read a topic to its end by waiting for two `FETCH_START` events with no batch between them. */
import { expect, test } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation } from './consumer-rig.ts'

sampledTests(1, [
  ['START_BATCH_PROCESS', 1],
  ['END_BATCH_PROCESS', 1],
  ['START_BATCH_PROCESS', 3],
])('a fetch follows a fetch without %s only when all is handled, with %i brokers', (event, brokers) =>
  inSimulation(
    async ({ sim, send, consumer }) => {
      for (let from = 0; from < 30; from += 6) await send(6, from)
      const member = await consumer({ maxBytesPerPartition: 100, maxWaitTimeInMs: 500 })
      const quietNodes = new Set()
      let handled = 0
      let handledWhenIdle = null
      member.on(member.events[event], () => quietNodes.clear())
      member.on(member.events.FETCH_START, ({ payload: { nodeId } }) => {
        if (quietNodes.has(nodeId)) handledWhenIdle ??= handled
        quietNodes.add(nodeId)
      })
      await member.run({ eachMessage: () => sim.sleep(700).then(() => void handled++) })
      await sim.waitFor(() => handledWhenIdle !== null)
      expect(handledWhenIdle).toBe(30)
    },
    { partitions: 3, brokers },
  ),
)

test('a fetch lasts for maxWaitTimeInMs, or until records come', () =>
  inSimulation(async ({ sim, send, consumer }) => {
    const member = await consumer({ maxWaitTimeInMs: 3000 })
    const events = []
    member.on(member.events.FETCH_START, () => events.push('start'))
    member.on(member.events.FETCH, ({ payload }) => events.push(Math.round(payload.duration / 1000)))
    await member.run({ eachMessage: async () => void events.push('message') })
    await sim.sleep(4000)
    await send(1)
    await sim.sleep(1000)
    expect(events).toEqual(['start', 3, 'start', 1, 'message', 'start'])
  }))
