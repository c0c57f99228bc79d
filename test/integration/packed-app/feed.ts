/** Prints what feeds return for a key, and their status for a cursor whose records were deleted. */
import { createRequire } from 'node:module'
import * as alone from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { Admin, Consumer, json, Producer, string, topic } from 'millrace'

const bootstrap = process.argv[2]!
const orders = topic('orders', { key: string(), value: json<{ cents: number }>() })
const required = createRequire(import.meta.url)('@millrace/feed') as { Feed: typeof Feed }

await using admin = new Admin({ bootstrap })
await using producer = new Producer({ bootstrap })
await using consumer = new Consumer({ bootstrap })
await using other = new alone.Consumer({ bootstrap })
await admin.createTopics([{ name: 'orders', partitions: 1 }])
const expired = await new Feed(consumer, orders).cursor()
await producer.send(orders, { key: 'ada', value: { cents: 1 } })
await producer.send(orders, { key: 'ada', value: { cents: 7 } })
await producer.send(orders, { key: 'bob', value: { cents: 9 } })
await admin.deleteRecords([{ topic: 'orders', partition: 0, before: 1 }])

for (const feed of [new Feed(consumer, orders), new Feed(other, orders), new required.Feed(other, orders)]) {
  const read = (offset: string): Promise<Response> =>
    feed.respond(new Request(`http://shop.test/?offset=${offset}`), {
      key: 'ada',
      map: ({ value }) => value.cents,
    })
  console.log(await (await read('-1')).text(), (await read(expired)).status)
}
