/** The consumer's calls before it runs. */
import { expect, test } from 'vitest'
import { parseOffsetToCommit, parseSeekPosition } from '../../src/consumer/arguments.ts'
import { createConsumer } from '../../src/consumer/consumer.ts'
import { fakeContext } from '../fake-context.ts'

test('0 is an offset, and −2 and −1 stand for the ends', () => {
  expect(['0', '-2', -1n].map(parseSeekPosition)).toEqual([{ offset: 0 }, 'earliest', 'latest'])
  expect(parseOffsetToCommit({ topic: 'a', partition: '1', offset: '0', metadata: 'mine' })).toEqual({
    topic: 'a',
    partition: 1,
    offset: 0,
    metadata: 'mine',
  })
})

test('connect is announced once a broker has answered, and disconnect closes the connections', async () => {
  const { cluster, context } = await fakeContext()
  const consumer = createConsumer(context, { groupId: 'g' })
  const answered = []
  consumer.on(consumer.events.CONNECT, () => answered.push(cluster.requests('Metadata').length))
  await cluster.until(consumer.connect().then(consumer.disconnect))
  expect([answered, cluster.connectionsOf(1)]).toEqual([[1], 0])
})

test('subscribe creates a missing topic by default, also beside a pattern', async () => {
  const { cluster, context } = await fakeContext()
  cluster.autoCreatePartitions = 1
  await cluster.until(createConsumer(context, { groupId: 'g' }).subscribe({ topics: ['new', /^ord/] }))
  expect([...cluster.topics.keys()]).toEqual(['orders', 'new'])
})

test('a subscription that has failed is dropped, and earlier ones stay', async () => {
  const { cluster, context } = await fakeContext()
  const offered = []
  const protocol = ({ topics }) => {
    offered.push(topics)
    throw new Error('enough')
  }
  const partitionAssigners = [() => ({ name: 'Own', protocol })]
  const consumer = createConsumer(context, { groupId: 'g', partitionAssigners })
  cluster.intercept('FindCoordinator', () => ({
    coordinators: [{ key: 'g', errorCode: 0, ...cluster.brokers[0] }],
  }))
  await cluster.until(consumer.subscribe({ topics: ['orders'] }))
  await expect(cluster.until(consumer.subscribe({ topics: ['orders', 'missing'] }))).rejects.toThrow()
  await cluster.until(consumer.run({}))
  expect(offered).toEqual([['orders']])
})

test.each([
  ['connect', 2],
  ['subscribe', 2],
  ['disconnect', 1],
])('%s drops the connections of a simulated process that has died', async (name, connectionCount) => {
  const { cluster, context, diesAfter } = await fakeContext()
  const consumer = createConsumer(context, { groupId: 'g' })
  await diesAfter(consumer.connect)
  await cluster.until(consumer[name]({ topic: 'orders' }))
  expect(cluster.connectionsOf(1)).toBe(connectionCount)
})

test('a run that reaches no broker resolves after its crash is announced', async () => {
  const { cluster, context } = await fakeContext()
  const retry = {
    retries: 0,
    restartOnFailure: () => new Promise((resolve) => cluster.env.timers.after(500, () => resolve(false))),
  }
  const consumer = createConsumer(context, { groupId: 'g', retry })
  const crashes = []
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload))
  await cluster.killBroker(1)
  await cluster.until(consumer.run({}))
  expect(crashes).toMatchObject([{ restart: false, error: { name: 'KafkaJSNumberOfRetriesExceeded' } }])
})
