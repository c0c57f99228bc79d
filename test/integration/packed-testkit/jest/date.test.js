/** @jest-environment jsdom */
const { Producer } = require('millrace')
const { startCluster } = require('@millrace/testkit')

let cluster
beforeAll(async () => {
  jest.useFakeTimers({ now: new Date('2030-01-01') })
  cluster = await startCluster()
})
afterAll(() => cluster.close())

test('a record has the date that the test has set', async () => {
  const producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.send('orders', { key: 'ada', value: 'tea' })
  await producer.close()
  const [order] = await cluster.waitForRecords('orders', 1, { timeoutMs: 300_000 })
  expect(order).toMatchObject({ key: 'ada', value: 'tea' })
  expect(new Date(order.timestamp).getFullYear()).toBe(2030)
})
