const { StringValueSchema } = require('@bufbuild/protobuf/wkt')
const { SchemaRegistry } = require('@millrace/schemas')
const { simulate, startCluster } = require('@millrace/testkit')
const { Producer, topic } = require('millrace')

async function roundTrips(cluster, registry) {
  const serdes = {
    avro: registry.avro({ type: 'record', name: 'Text', fields: [{ name: 'value', type: 'string' }] }),
    json: registry.json({ type: 'object', required: ['value'] }),
    protobuf: registry.protobuf(StringValueSchema),
  }
  const producer = new Producer({ bootstrap: cluster.bootstrap })
  for (const [format, serde] of Object.entries(serdes)) {
    const typed = topic(format, { value: serde })
    await producer.send(typed, { value: { value: format } })
    expect(await cluster.waitForRecords(typed, 1, { timeoutMs: 300_000 })).toMatchObject([
      { value: { value: format } },
    ])
  }
  await producer.close()
}

// This test is first, so nothing else has loaded the registry.
test('each format works in a simulation', () =>
  simulate({ seed: 7, schemaRegistry: true }, (sim) => roundTrips(sim, new SchemaRegistry())))

test('each format works over HTTP', async () => {
  const cluster = await startCluster({ schemaRegistry: true })
  await roundTrips(cluster, new SchemaRegistry({ url: cluster.schemaRegistryUrl })).finally(() =>
    cluster.close(),
  )
})
