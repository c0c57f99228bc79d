// Does the tasks with kafkajs's add-on.
const assert = require('node:assert/strict')
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry')
const { AVRO_ORDER, avroOptions, doTasks, schemasOf, url } = require('./tasks.cjs')

/** The add-on resolves no built-in imports, so it can't use shop/order.proto. */
const PROTO = 'syntax = "proto3"; package shop; import "shop/money.proto"; message Offer { Money price = 1; }'

const newClient = () => new SchemaRegistry({ host: url }, { AVRO: avroOptions() })

async function write({ format: type, topic, json = AVRO_ORDER }) {
  const client = newClient()
  const { money, order, reference } = schemasOf(type)
  await client.register({ type, schema: money }, { subject: reference.subject })
  const schema = { type, schema: type === 'PROTOBUF' ? PROTO : order, references: [reference] }
  const subject = `${topic}-value`
  const { id } = await client.register(schema, { subject })
  // Now the add-on finds the level that it has set.
  assert.equal((await client.register(schema, { subject })).id, id)
  assert.equal(await client.getLatestSchemaId(subject), id)
  return { value: (await client.encode(id, json)).toString('hex'), header: null }
}

async function check({ json = AVRO_ORDER }, { value }) {
  assert.deepEqual(
    structuredClone(await newClient().decode(Buffer.from(value, 'hex'))),
    structuredClone(json),
  )
}

void doTasks(write, check)
