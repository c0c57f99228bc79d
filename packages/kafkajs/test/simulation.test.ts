/** A service as teams write it for kafkajs, with its clients in a module's variables, under faults. */
import { simulate } from '@millrace/testkit'
import { expect, it } from 'vitest'
import { Kafka, logLevel } from '../src/index.ts'

const ORDERS = 30

let brokers: string[] = []
const kafka = new Kafka({
  brokers: () => brokers,
  logLevel: logLevel.NOTHING,
  retry: { retries: 30, maxRetryTime: 2000 },
})
const producer = kafka.producer({ idempotent: true })
const consumer = kafka.consumer({ groupId: 'billing', sessionTimeout: 10_000 })

async function runBilling(charge: (order: number, place: string) => void): Promise<void> {
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) =>
      charge(Number(message.value), `${partition}@${message.offset}`),
  })
}

/** @returns what was charged, and when */
async function run(seed: number): Promise<string[]> {
  const history: string[] = []
  await simulate({ seed, brokers: 3 }, async (sim) => {
    brokers = sim.bootstrap.split(',')
    await sim.createTopic('orders', { partitions: 3 })
    const [stored, charged] = [new Map<number, string>(), new Map<number, string>()]
    const charge = (order: number, place: string): void => {
      history.push(`${Date.now()} ${order} ${place}`)
      // A record that was stored twice would have a second place.
      expect(charged.get(order) ?? place).toBe(place)
      charged.set(order, place)
    }
    sim.start('billing', () => runBilling(charge), { restartOnError: true })
    await producer.connect()
    const chaos = sim.chaos({ durationMs: ORDERS * 400 })
    for (let order = 0; order < ORDERS; order += 1) {
      const [result] = await producer.send({ topic: 'orders', messages: [{ value: String(order) }] })
      stored.set(order, `${result!.partition}@${result!.baseOffset}`)
      await sim.sleep(400)
    }
    await chaos
    await sim.waitFor(() => charged.size === ORDERS, { timeoutMs: 200_000 })
    await sim.restart('billing')
    await producer.send({ topic: 'orders', messages: [{ value: String(ORDERS) }] })
    await sim.waitFor(() => charged.has(ORDERS), { timeoutMs: 200_000 })
    charged.delete(ORDERS)
    expect(charged).toEqual(stored)
  })
  return history
}

it('every order is stored once and charged, and the seed replays the run', async () => {
  expect(await run(1)).toEqual(await run(1))
  // As an `afterEach` would.
  await Promise.all([producer.disconnect(), consumer.disconnect()])
})
