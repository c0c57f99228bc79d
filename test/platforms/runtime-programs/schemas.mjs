/** Sends and reads a value in each schema format. */
import { StringValueSchema } from '@bufbuild/protobuf/wkt'
import { SchemaRegistry } from '@millrace/schemas'
import { Consumer, Producer, startEmbeddedServer, topic } from 'millrace'

const server = await startEmbeddedServer({ schemaRegistry: true })
const { bootstrap } = server
const registry = new SchemaRegistry({ url: server.schemaRegistryUrl })
const [producer, consumer] = [new Producer({ bootstrap }), new Consumer({ bootstrap })]
for (const typed of [
  topic('avro', {
    value: registry.avro({ type: 'record', name: 'Note', fields: [{ name: 'value', type: 'string' }] }),
  }),
  topic('json', { value: registry.json({ type: 'object' }) }),
  topic('protobuf', { value: registry.protobuf(StringValueSchema) }),
]) {
  await producer.send(typed, { value: { value: typed.name } })
  for await (const { value } of consumer.read(typed, { from: 'earliest', until: 'end' }))
    console.log(value.value)
}
await Promise.all([producer.close(), consumer.close()])
await server.close()
