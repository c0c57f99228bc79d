/** Prints the virtual time at which a seeded simulation ends. */
import { simulate } from '@millrace/testkit'
import { Consumer, Producer } from 'millrace'

await simulate({ seed: 7, brokers: 3 }, async (sim) => {
  const { bootstrap } = sim
  await sim.createTopic('orders')
  await sim.createTopic('bills')
  sim.start('billing', async () => {
    const consumer = new Consumer({ bootstrap, group: 'billing' })
    await consumer.transform('orders', ({ value }, output) => output.send('bills', { value })).done
  })
  await sim.kill(1)
  await new Producer({ bootstrap }).send('orders', { value: 'tea' })
  await sim.restart(1)
  const [{ value }] = await sim.waitForRecords('bills', 1)
  console.log(value, Date.now())
})
