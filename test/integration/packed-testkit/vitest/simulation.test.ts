import { simulate } from '@millrace/testkit'
import { Consumer, Producer } from 'millrace'
import { expect, test } from 'vitest'

test('every order is charged once, whatever breaks', async () => {
  await simulate({ seed: 1, runs: 3, brokers: 3 }, async (sim) => {
    const { bootstrap } = sim
    const database = { charged: new Set<string>(), total: 0 }
    await sim.createTopic('orders', { partitions: 3 })
    sim.start(
      'billing',
      async () => {
        await using consumer = new Consumer({ bootstrap, group: 'billing' })
        for await (const { key, value } of consumer.subscribe('orders')) {
          // Without this line, a crash charges some orders twice.
          if (database.charged.has(String(key))) continue
          database.charged.add(String(key))
          database.total += Number(value)
        }
      },
      { restartOnError: true },
    )
    await sim.consumerReady('billing')

    const chaos = sim.chaos({ durationMs: 20_000 })
    await using producer = new Producer({ bootstrap })
    for (let i = 0; i < 40; i += 1) {
      await producer.send('orders', { key: crypto.randomUUID(), value: '10' })
      await sim.sleep(500)
    }
    await chaos
    await sim.waitFor(() => database.charged.size === 40)
    console.log(`seed ${sim.seed} ends at ${new Date().toISOString()}`)
    expect(database.total).toBe(400)
  })
})
