/** Consumers of the group `billing` against a real broker in virtual time. */
import { Admin } from '@millrace/client'
import { Kafka, logLevel } from '@millrace/kafkajs'
import { Producer } from '@millrace/producer-client'
import { simulate } from '../../../testkit/src/index.ts'

export function inSimulation(test, { partitions = 1, brokers = 1 } = {}) {
  const config = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }
  return simulate({ seed: 1, brokers, config }, async (sim) => {
    await sim.createTopic('orders', { partitions })
    const rig = rigOf(sim, partitions)
    await test(rig)
    await Promise.all(rig.consumers.map((consumer) => consumer.disconnect()))
  })
}

function rigOf(sim, partitions) {
  const { bootstrap } = sim
  const producer = new Producer({ bootstrap })
  const admin = new Admin({ bootstrap })
  const logged = []
  const consumers = []
  const kafka = new Kafka({
    brokers: bootstrap.split(','),
    logLevel: logLevel.WARN,
    logCreator: () => (entry) => logged.push(entry.log.message),
  })
  return {
    sim,
    kafka,
    admin,
    producer,
    logged,
    consumers,
    /** A subscribed consumer. Its `crashes` has the payloads of that event. */
    async consumer({ fromBeginning = true, topic = 'orders', ...config } = {}) {
      const consumer = kafka.consumer({
        groupId: 'billing',
        sessionTimeout: 6000,
        heartbeatInterval: 500,
        ...config,
      })
      const crashes = []
      consumers.push(consumer)
      consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload))
      await consumer.subscribe({ topic, fromBeginning })
      return Object.assign(consumer, { crashes })
    },
    /** The value of each record is its number, and the partitions take turns. */
    send: (count, from = 0, padding = '') =>
      producer.sendMany(
        'orders',
        range(count, from).map((number) => ({
          value: `${number}${padding}`,
          partition: number % partitions,
        })),
      ),
    async committed(partition = 0) {
      const offsets = await admin.listGroupOffsets('billing')
      return offsets.find((each) => each.topic === 'orders' && each.partition === partition)?.offset
    },
  }
}

export const numberOf = (message) => Number(message.value.toString())
export const range = (count, from = 0) => Array.from({ length: count }, (_, i) => from + i)
export const sorted = (numbers) => numbers.toSorted((one, other) => one - other)
