import { simulate } from '@millrace/testkit'
import kafkajs, { Kafka } from 'kafkajs'

test('code that was written for kafkajs runs in a simulation, through a crash', async () => {
  await simulate({ seed: 3, brokers: 3 }, async (sim) => {
    await sim.createTopic('orders', { partitions: 2 })
    const kafka = new Kafka({ brokers: sim.bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING })
    const seen = new Set()
    sim.start('billing', async () => {
      const consumer = kafka.consumer({ groupId: 'billing' })
      await consumer.connect()
      await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
      await consumer.run({ eachMessage: async ({ message }) => void seen.add(String(message.value)) })
    })
    const producer = kafka.producer({ retry: { retries: 10 } })
    await producer.connect()
    for (let order = 0; order < 6; order += 1) {
      if (order === 3) await sim.kill(sim.brokers[0])
      await producer.send({ topic: 'orders', messages: [{ value: Buffer.from(`order ${order}`) }] })
    }
    await sim.waitFor(() => seen.size === 6)
  })
})

test('Jest mocks the package as it mocks kafkajs', () => {
  const mocked = jest.createMockFromModule('kafkajs')
  mocked.Kafka.prototype.producer.mockReturnValue('a mock')
  expect(new mocked.Kafka().producer()).toBe('a mock')
  const spy = jest.spyOn(require('kafkajs'), 'Kafka').mockImplementation(() => ({}))
  expect(new (require('kafkajs').Kafka)()).toEqual({})
  spy.mockRestore()
})
