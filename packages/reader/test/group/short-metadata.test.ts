/** Brokers whose limit for commit metadata has room only for the topic's tag. */
import { expect, it } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders } from '../../../handlers/test/run/run-rig.ts'
import { Kafka, logLevel } from '../../../kafkajs/src/index.ts'

const OPTIONS = { config: { 'offset.metadata.max.bytes': 40 } }
const ONLY_TAG = { offset: 1, metadata: expect.stringMatching(/^topic:[^;]*$/) }

it("a member with from: 'latest' commits without its summary of topics, and warns", () =>
  inSimulation(async ({ sim, send, consumer, committed, warnings }) => {
    const reader = consumer().subscribe(orders, { from: 'latest', commit: 'manual' })
    const first = reader[Symbol.asyncIterator]().next()
    await sim.sleep(5000)
    await send(1)
    await first
    await reader.commit()
    expect(await committed()).toMatchObject(ONLY_TAG)
    expect(warnings.at(-1)).toContain('offset.metadata.max.bytes')
  }, OPTIONS))

it('a commit of explicit offsets leaves the summary out too', () =>
  inSimulation(async ({ sim, send, committed }) => {
    await send(2)
    const kafka = new Kafka({ brokers: [sim.bootstrap], logLevel: logLevel.NOTHING })
    const consumer = kafka.consumer({ groupId: 'billing' })
    await consumer.subscribe({ topic: 'orders' })
    await consumer.run({ autoCommit: false, eachMessage: async () => {} })
    await sim.sleep(5000)
    await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
    expect(await committed()).toMatchObject(ONLY_TAG)
    await consumer.disconnect()
  }, OPTIONS))

volumeTest(
  'the progress of single messages goes before the summary, because its loss only repeats messages',
  () =>
    inSimulation(
      async ({ sim, send, consumer, committed, warnings }) => {
        const handler = ({ offset }) => (offset % 2 === 1 ? sim.sleep(600_000) : undefined)
        consumer().run(orders, handler, { from: 'latest', concurrency: 500, order: 'none' })
        await sim.sleep(5000)
        await send(800)
        await sim.sleep(20_000)
        expect(warnings).toEqual([expect.stringContaining("can't store its finished messages")])
        expect((await committed()).metadata).toContain(';known:')
      },
      { config: { 'offset.metadata.max.bytes': 100 } },
    ),
)
