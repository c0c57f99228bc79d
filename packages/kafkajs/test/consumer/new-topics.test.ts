/** Without `fromBeginning`, a restarted group reads what was created while it was stopped, or warns that it doesn't. */
import { expect, test } from 'vitest'
import { sampledSuites, sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation } from './consumer-rig.ts'

sampledSuites(1, [
  ['automatically', true, undefined],
  ['with commitOffsets', false, undefined],
  ['with its own metadata', false, 'mine'],
])('a group that commits %s', (_, autoCommit, metadata) => {
  async function runOnce({ sim, consumer, send }, topic) {
    const seen = []
    const one = await consumer({ topic, fromBeginning: false })
    await one.run({
      autoCommit,
      async eachMessage({ topic: name, partition, message }) {
        seen.push(String(message.value))
        const offset = String(Number(message.offset) + 1)
        if (!autoCommit) await one.commitOffsets([{ topic: name, partition, offset, metadata }])
      },
    })
    await send(1)
    await sim.sleep(2000)
    await one.disconnect()
    return seen
  }

  if (metadata === undefined)
    test('reads a partition that was added while it was stopped', () =>
      inSimulation(async (rig) => {
        await runOnce(rig, 'orders')
        await rig.admin.createPartitions([{ name: 'orders', totalPartitions: 2 }])
        await rig.sim.sleep(1000)
        await rig.producer.send('orders', { value: 'first', partition: 1, timestamp: 1 })
        expect(await runOnce(rig, 'orders')).toContain('first')
        expect(rig.logged).toEqual([])
      }))

  test('warns if it starts at the end of a topic that it did not have before', () =>
    inSimulation(async (rig) => {
      await runOnce(rig, /^ord/)
      await runOnce(rig, /^ord/)
      expect(rig.logged).toEqual([])
      await rig.admin.createTopics([{ name: 'orders-eu' }])
      await rig.producer.send('orders-eu', { value: 'first' })
      expect(await runOnce(rig, /^ord/)).toEqual(['0'])
      expect(rig.logged).toEqual([expect.stringMatching(/none for topic orders-eu.*reset its offsets/)])
    }))
})

test('a group that adds a topic with fromBeginning is not warned', () =>
  inSimulation(async ({ sim, admin, consumer, logged }) => {
    await admin.createTopics([{ name: 'refunds' }])
    for (const subscription of [{ fromBeginning: false }, { topic: 'refunds' }]) {
      const one = await consumer(subscription)
      await one.run({ eachMessage: async () => {} })
      await sim.sleep(2000)
      await one.disconnect()
    }
    expect(logged).toEqual([])
  }))

sampledTests(1, [1, 2])(
  'a handler that outlives its topic commits nothing for the next one (concurrency %i)',
  (limit) =>
    inSimulation(async ({ sim, admin, consumer, send, committed }) => {
      const one = await consumer({ sessionTimeout: 30_000 })
      const recreated = Promise.withResolvers()
      const outcomes = []
      await send(50)
      await one.run({
        autoCommit: false,
        partitionsConsumedConcurrently: limit,
        async eachBatch({ batch: { topic, partition, messages } }) {
          if (messages.length === 50) await recreated.promise
          const offset = String(messages.length)
          await one.commitOffsets([{ topic, partition, offset }]).then(
            () => outcomes.push(offset),
            (error) => outcomes.push(error.type),
          )
        },
      })
      await sim.sleep(1000)
      await admin.deleteTopics(['orders'])
      await admin.createTopics([{ name: 'orders', partitions: 1 }])
      await sim.sleep(15_000)
      recreated.resolve()
      await sim.sleep(2000)
      expect(await committed()).not.toBe(50)
      await send(3)
      await sim.sleep(5000)
      expect([outcomes, await committed()]).toEqual([['UNKNOWN_MEMBER_ID', '3'], 3])
    }),
)
