import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { SimDisk } from '@millrace/sim'
import { expect, it, onTestFinished } from 'vitest'
import { simulate } from '../../src/index.ts'

const TOPICS = ['orders', 'Orders', 'aux.events', '__CLUSTER_METADATA']

it("topics keep their own records on Windows' disk, whatever their names", async () => {
  const { defaultPlatform } = SimDisk
  onTestFinished(() => void (SimDisk.defaultPlatform = defaultPlatform))
  SimDisk.defaultPlatform = 'windows'
  await simulate({ seed: 1, brokers: 1 }, async (sim) => {
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    const expectOwnRecords = async (topics: string[]): Promise<void> => {
      await sim.kill(1)
      await sim.restart(1)
      for (const topic of topics) expect(await sim.records(topic)).toMatchObject([{ value: topic }])
    }
    for (const topic of TOPICS) await sim.createTopic(topic, { partitions: 1 })
    await Promise.all(TOPICS.map((topic) => producer.send(topic, { value: topic })))
    await expectOwnRecords(TOPICS)

    await admin.deleteTopics(['orders', 'aux.events'])
    for (const topic of ['ORDERS', 'orders', 'aux.events']) {
      await sim.createTopic(topic, { partitions: 1 })
      await producer.send(topic, { value: topic })
    }
    await expectOwnRecords([...TOPICS, 'ORDERS'])
  })
})
