import { expect, it } from 'vitest'
import { inSimulation, orders } from '../../../handlers/test/run/run-rig.ts'

it.each(['subscribe', 'read'])("after connect, %s from 'latest' misses no later record", (method) =>
  inSimulation(
    async ({ consumer, send }) => {
      await send(3)
      const reader = consumer()[method](orders, { from: 'latest' })
      await reader.connect()
      await send(1, { from: 3 })
      const first = reader.messages().next()
      await expect(first).resolves.toMatchObject({ value: { offset: 3 } })
    },
    { timeLimitMs: 30_000 },
  ),
)

it('connect waits only briefly for the end of a partition without a leader, and warns', () =>
  inSimulation(
    async ({ sim, consumer, warnings }) => {
      await sim.createTopic('single', { partitions: 3, replicationFactor: 1 })
      await sim.kill(2)
      await consumer().read('single', { from: 'latest' }).connect()
      expect(warnings).toContainEqual(expect.stringMatching(/the end of single-\d is not known yet/))
    },
    { brokers: 3 },
  ))
