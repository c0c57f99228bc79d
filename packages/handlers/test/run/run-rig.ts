/** Runs of the group `billing` against a real broker in virtual time. */
import { Admin } from '@millrace/client'
import { Consumer, readFailure, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { simulate } from '../../../testkit/src/index.ts'

export const orders = topic('orders', { key: string(), value: string() })

/** A single node sends its heartbeats only to itself, and they would cost a fifth of the simulated idle time. */
const RARE_HEARTBEATS = { 'broker.heartbeat.interval.ms': 3000, 'broker.session.timeout.ms': 6000 }

export function inSimulation(test, { partitions = 1, brokers = 1, ...options } = {}) {
  const config = { ...(brokers === 1 && RARE_HEARTBEATS), ...options.config }
  return simulate({ seed: 1, brokers, ...options, config }, async (sim) => {
    await sim.createTopic('orders', { partitions })
    await test(rigOf(sim))
  })
}

function rigOf(sim) {
  const { bootstrap } = sim
  const producer = new Producer({ bootstrap })
  const admin = new Admin({ bootstrap })
  const warnings = []
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  return {
    sim,
    admin,
    producer,
    warnings,
    newProducer: (options) => new Producer({ bootstrap, ...options }),
    consumer: (options) =>
      new Consumer({ bootstrap, group: 'billing', sessionTimeoutMs: 6000, log, ...options }),
    /** The value of each record is its number, and keys repeat after `keys` records. */
    send: (count, { keys = count, from = 0 } = {}) =>
      producer.sendMany(
        orders,
        Array.from({ length: count }, (_, i) => ({ key: `k${(from + i) % keys}`, value: String(from + i) })),
      ),
    async committed(name = 'orders', partition = 0) {
      const offsets = await admin.listGroupOffsets('billing')
      return offsets.find((each) => each.topic === name && each.partition === partition)
    },
    async letters(name = 'dlq.billing') {
      await using reader = new Consumer({ bootstrap })
      const messages = await Array.fromAsync(reader.read(name, { from: 'earliest', until: 'end' }))
      return messages.map(({ raw, headers }) => ({ ...raw, ...readFailure(headers) }))
    },
  }
}

export const range = (count, from = 0) => Array.from({ length: count }, (_, i) => from + i)
export const sorted = (numbers) => numbers.toSorted((one, other) => one - other)
