import { startCluster, type TestCluster } from '@millrace/testkit'
import { Consumer, Producer } from 'millrace'

let cluster: TestCluster
beforeAll(async () => {
  cluster = await startCluster()
})
afterAll(() => cluster.close())

/** The application: reads orders as a member of a group, writes invoices. */
async function bill(consumer: Consumer, producer: Producer): Promise<void> {
  for await (const { key, value } of consumer.subscribe('orders', { from: 'latest' }))
    await producer.send('invoices', { key, value: `1 ${String(value)}` })
}

test('two members share the work', async () => {
  const { bootstrap } = cluster
  await cluster.createTopic('orders', { partitions: 2 })
  const producer = new Producer({ bootstrap })
  const members = [1, 2].map(() => new Consumer({ bootstrap, group: 'billing' }))
  const billing = members.map((member) => bill(member, producer))
  await cluster.consumerReady('billing', { members: 2, timeoutMs: 300_000 })

  await producer.send('orders', { partition: 0, key: 'ada', value: 'tea' })
  await producer.send('orders', { partition: 1, key: 'bob', value: 'milk' })
  const invoices = await cluster.waitForRecords('invoices', 2, { timeoutMs: 300_000 })
  expect(invoices.map(({ value }) => value).sort()).toEqual(['1 milk', '1 tea'])

  await Promise.all(members.map((member) => member.close()))
  await Promise.all(billing)
  await producer.close()
})
