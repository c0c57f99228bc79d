// Sends and reads a value in each format. Arguments: `import` or `require`, the broker, and the registry's URL.
const [way, bootstrap, url] = process.argv.slice(2)
const imports = way === 'import'

async function main() {
  const { Producer, topic } = imports
    ? await import('@millrace/producer-client')
    : require('@millrace/producer-client')
  const { Consumer } = imports
    ? await import('@millrace/consumer-client')
    : require('@millrace/consumer-client')
  const { SchemaRegistry } = imports ? await import('@millrace/schemas') : require('@millrace/schemas')
  const { StringValueSchema } = imports
    ? await import('@bufbuild/protobuf/wkt')
    : require('@bufbuild/protobuf/wkt')
  const registry = new SchemaRegistry({ url })
  const serdes = {
    avro: registry.avro({ type: 'record', name: 'Text', fields: [{ name: 'value', type: 'string' }] }),
    json: registry.json({ type: 'object', required: ['value'] }),
    protobuf: registry.protobuf(StringValueSchema),
  }
  const [producer, consumer] = [new Producer({ bootstrap }), new Consumer({ bootstrap })]
  const read = []
  for (const [format, serde] of Object.entries(serdes)) {
    const typed = topic(`${way}-${format}`, { value: serde })
    await producer.send(typed, { value: { value: format } })
    for await (const { value } of consumer.read(typed, { from: 'earliest', until: 'end' }))
      read.push(value.value)
  }
  await Promise.all([producer.close(), consumer.close()])
  console.log(JSON.stringify(read))
}
void main()
