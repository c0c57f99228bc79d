import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { simulate } from '../../src/index.ts'

const value = 'x'.repeat(50_000)

it('a default quota slows producers and consumers but not replication, and the consumer stays in its group', () =>
  simulate({ seed: 1, brokers: 2, config: { 'quota.window.num': 2 } }, async (sim) => {
    const { bootstrap } = sim
    await sim.createTopic('large', { partitions: 1, replicationFactor: 2 })
    await using admin = new Admin({ bootstrap })
    const quotas = { producer_byte_rate: 25_000, consumer_byte_rate: 2500 }
    await admin.alterClientQuotas([{ entity: { user: null }, quotas }])
    expect(await admin.describeClientQuotas()).toEqual([{ entity: { user: null }, quotas }])

    await using producer = new Producer({ bootstrap, compression: 'none' })
    const startedAtMs = Date.now()
    for (let sent = 0; sent < 6; sent++) await producer.send('large', { value })
    // Each of the first five takes 2 s to pay off, and one second was saved up.
    expect((Date.now() - startedAtMs) / 9000).toBeCloseTo(1, 1)

    await using consumer = new Consumer({
      bootstrap,
      group: 'slow',
      sessionTimeoutMs: 6000,
      heartbeatIntervalMs: 2000,
    })
    const arrivals: number[] = []
    const members = new Set<string>()
    for await (const { offset } of consumer.subscribe('large')) {
      expect(offset).toBe(arrivals.length)
      arrivals.push(Date.now())
      const [group] = await admin.describeGroups(['slow'])
      members.add(group!.members[0]!.memberId)
      if (arrivals.length === 3)
        await admin.alterClientQuotas([{ entity: { user: null }, quotas: { consumer_byte_rate: null } }])
      if (arrivals.length === 6) break
    }
    expect((arrivals[2]! - arrivals[1]!) / 20_000).toBeCloseTo(1, 1)
    expect(arrivals[5]! - arrivals[2]!).toBeLessThan(2000)
    expect(members.size).toBe(1)
  }))

it('a new producer for each record keeps to the quota without an error, also if it waits longer than a request may', () =>
  simulate({ seed: 1, brokers: 1, config: { 'quota.window.num': 2 } }, async (sim) => {
    const { bootstrap } = sim
    await sim.createTopic('large', { partitions: 1, replicationFactor: 1 })
    await using admin = new Admin({ bootstrap })
    let offset = 0
    for (const rate of [1000, 10_000]) {
      await admin.alterClientQuotas([
        { entity: { clientId: `${rate}` }, quotas: { producer_byte_rate: rate } },
      ])
      const startedAtMs = Date.now()
      for (let sent = 0; sent < 3; sent++) {
        await using producer = new Producer({ bootstrap, clientId: `${rate}`, compression: 'none' })
        expect(await producer.send('large', { value })).toMatchObject({ offset: offset++ })
      }
      const paidMs = (2000 * value.length) / rate - 1000
      expect((Date.now() - startedAtMs) / paidMs).toBeCloseTo(1, 1)
    }
  }))
