import { startCluster } from '@millrace/testkit'
import { Kafka } from 'kafkajs'
import { expect, test } from 'vitest'
import { startBilling } from './billing.ts'

test('every order gets an invoice', async () => {
  await using cluster = await startCluster()
  await cluster.createTopic('orders', { partitions: 3 })
  const kafka = new Kafka({ brokers: [cluster.bootstrap], connectionTimeout: 30_000 })

  const billing = await startBilling(kafka)
  await cluster.consumerReady('billing', { timeoutMs: 300_000 })

  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic: 'orders', messages: [{ key: 'ada', value: '{"price":10}' }] })
  const invoices = await cluster.waitForRecords('invoices', 1, { timeoutMs: 300_000 })
  expect(invoices).toMatchObject([{ key: 'ada', value: '{"total":12}' }])

  await Promise.all([billing.disconnect(), producer.disconnect()])
})
