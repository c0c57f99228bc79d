import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { startCluster } from '@millrace/testkit'
import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka'

test('a producer goes on after its broker was killed', async () => {
  await using cluster = await startCluster()
  await cluster.createTopic('orders')
  const bootstrapBrokers = [cluster.bootstrap]
  // By default, these clients give up when the broker is away for three seconds.
  const retries = 50
  const producer = new Producer({
    clientId: 'shop',
    bootstrapBrokers,
    retries,
    serializers: stringSerializers,
  })
  const consumer = new Consumer({
    clientId: 'billing',
    groupId: 'billing',
    bootstrapBrokers,
    retries,
    deserializers: stringDeserializers,
  })
  const orders = await consumer.consume({ topics: ['orders'], mode: 'latest' })
  const firstOrder = once(orders, 'data')
  orders.resume()
  await cluster.consumerReady('billing', { timeoutMs: 300_000 })

  await producer.send({ messages: [{ topic: 'orders', key: 'ada', value: 'tea' }] })
  assert.equal((await firstOrder)[0].value, 'tea')
  await cluster.kill(1)
  await cluster.restart(1)
  await producer.send({ messages: [{ topic: 'orders', key: 'ada', value: 'milk' }] })
  const records = await cluster.records('orders')
  assert.deepEqual(
    records.map(({ value }) => value),
    ['tea', 'milk'],
  )
  await orders.close()
  await consumer.close()
  await producer.close()
})
