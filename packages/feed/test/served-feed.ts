/** A feed in a `node:http` server, and a scenario for it that runs against Millrace and against Apache Kafka. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { stream } from '@durable-streams/client'
import { Admin } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { freePort } from '../../../test/rig/free-port.ts'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'

const sorted = (values: string[]) => values.toSorted()
const serveAda = (feed, request, response) => feed.serve(request, response, { key: 'ada' })

export async function serveFeed(bootstrap, served, handle = serveAda, options = {}) {
  const client = { bootstrap, ...PATIENT_CLIENT }
  // The feed must override both.
  const consumer = new Consumer({ ...client, isolationLevel: 'read_uncommitted', offsetReset: 'earliest' })
  const [feed, producer] = [new Feed(consumer, served, options), new Producer(client)]
  const server = createServer((request, response) => void handle(feed, request, response))
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return {
    feed,
    producer,
    url: `http://127.0.0.1:${port}/`,
    async [Symbol.asyncDispose]() {
      await Promise.all([feed.close(), producer.close()])
      server.close().closeAllConnections()
      await Promise.all([consumer.close(), once(server, 'close')])
    },
  }
}

export async function checkFeed(bootstrap) {
  const orders = topic('feed-orders', { key: string(), value: json() })
  await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
  await admin.createTopics([{ name: orders.name, partitions: 3 }])
  await using app = await serveFeed(bootstrap, orders)
  await using producer = new Producer({ bootstrap, ...PATIENT_CLIENT, transactionalId: 'feed' })
  const start = await app.feed.cursor()
  const send = (sender, value) =>
    Promise.all(
      ['ada', 'bob'].map((key) =>
        sender.send(orders, { key, value: `${key} ${value}`, partition: value % 3 }),
      ),
    )

  const live = { sse: [], 'long-poll': [] }
  const responses = []
  for (const [mode, values] of Object.entries(live)) {
    responses.push(await stream({ url: app.url, offset: 'now', live: mode }))
    responses.at(-1).subscribeJson(({ items }) => void values.push(...items.map(({ value }) => value)))
  }
  await send(app.producer, 0)
  const aborted = producer.transaction(async (tx) => {
    await send(tx, 1)
    throw new Error('aborted')
  })
  await expect(aborted).rejects.toThrow('aborted')
  await producer.transaction((tx) => Promise.all([send(tx, 2), send(tx, 4)]))
  const expected = ['ada 0', 'ada 2', 'ada 4']
  for (const values of Object.values(live)) await expect.poll(() => sorted(values)).toEqual(expected)
  for (const response of responses) response.cancel()

  const readFromNewInstance = async (offset) => {
    await using other = await serveFeed(bootstrap, orders)
    const items = await (await stream({ url: other.url, offset, live: false })).json()
    return sorted(items.map(({ value }) => value))
  }
  expect(await readFromNewInstance(start)).toEqual(expected)
  await admin.deleteRecords([{ topic: orders.name, partition: 0, before: 2 }])
  await expect(readFromNewInstance(start)).rejects.toMatchObject({ status: 410 })
  expect(await readFromNewInstance('-1')).toEqual(expected.slice(1))
}
