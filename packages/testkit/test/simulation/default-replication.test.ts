import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { simulate } from '../../src/index.ts'

async function minimumOf(admin: Admin, name: string): Promise<string | null> {
  const [{ configs }] = await admin.describeConfigs([{ type: 'topic', name }], {
    names: ['min.insync.replicas'],
  })
  return configs[0].value
}

it('topics that are created on one broker gain replicas, and then need two of them in sync', () =>
  simulate({ seed: 1, brokers: 3 }, async (sim) => {
    await Promise.all([sim.kill(2), sim.kill(3)])
    await sim.sleep(3000)
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    await using producer = new Producer({ bootstrap: sim.bootstrap, deliveryTimeoutMs: 35_000 })
    await using consumer = new Consumer({ bootstrap: sim.bootstrap, group: 'billing' })
    await producer.send('orders', { value: 'a' })
    const run = consumer.run('orders', () => {}, { retry: { attempts: 1 }, onFailure: 'dead-letter' })
    await run.ready
    await run.close()
    expect(await minimumOf(admin, 'orders')).toBe('1')

    await Promise.all([sim.restart(2), sim.restart(3)])
    const names = ['orders', 'dlq.billing', '__consumer_offsets']
    await sim.waitFor(async () =>
      (await admin.describeTopics(names)).every(({ partitions }) => partitions[0].isr.length === 3),
    )
    await sim.sleep(500)
    for (const name of names) expect(await minimumOf(admin, name)).toBe('2')

    await sim.kill(1)
    await producer.send('orders', { value: 'b' })
    await sim.kill(2)
    await sim.sleep(3000)
    await expect(producer.send('orders', { value: 'c' })).rejects.toThrow(/NOT_ENOUGH_REPLICAS|in sync/)
  }))

it('two brokers accept records and commits while either is down', () =>
  simulate({ seed: 1, brokers: 2 }, async (sim) => {
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    const write = async (): Promise<void> => {
      const { offset } = await producer.send('orders', { value: 'a' })
      await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset }])
    }
    await write()
    for (const id of [1, 2]) {
      await sim.kill(id)
      await write()
      await sim.restart(id)
      await sim.sleep(3000)
    }
    expect(await sim.records('orders')).toHaveLength(3)
    const [{ configs }] = await admin.describeConfigs([{ type: 'broker', name: '1' }], {
      names: ['default.replication.factor', 'min.insync.replicas'],
    })
    expect(Object.fromEntries(configs.map(({ name, value }) => [name, value]))).toEqual({
      'default.replication.factor': '2',
      'min.insync.replicas': '1',
    })
  }))
