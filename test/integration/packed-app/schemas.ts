// The serdes of @millrace/schemas in the topics of other packages, each of which has its own copy of the types.
// Arguments: the broker.
import { create } from '@bufbuild/protobuf'
import { TimestampSchema } from '@bufbuild/protobuf/wkt'
import { Consumer } from '@millrace/consumer-client'
import { Producer, topic } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import * as millrace from 'millrace'
import { z } from 'zod'

const bootstrap = process.argv[2]!
const registry = new SchemaRegistry()
const orders = topic('orders', {
  key: registry.json(z.object({ shop: z.string() })),
  value: registry.avro({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] }),
})
const ticks = millrace.topic('ticks', { value: registry.protobuf(TimestampSchema) })

await using producer = new Producer({ bootstrap })
await producer.send(orders, { key: { shop: 'east' }, value: { id: 2n ** 53n } })
await producer.send(ticks, { value: create(TimestampSchema, { seconds: 6n }) })
// @ts-expect-error The id is a long.
const wrong = async () => await producer.send(orders, { key: { shop: 'east' }, value: { id: true } })
console.log(await wrong().catch((error) => error instanceof millrace.SerdeError))

const all = { from: 'earliest', until: 'end' } as const
await using first = new millrace.Consumer({ bootstrap })
for await (const { key, value } of first.read(orders, all)) console.log(key.shop, value.id + 1n)
await using second = new Consumer({ bootstrap })
for await (const { value } of second.read(ticks, all)) console.log(value.seconds + 1n)
