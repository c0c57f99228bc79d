// Does the tasks with Confluent's serializers for JavaScript.
const assert = require('node:assert/strict')
const { readFileSync } = require('node:fs')
const { createFileRegistry, fromBinary, fromJson } = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')
const confluent = require('@confluentinc/schemaregistry')
const { AVRO_ORDER, avroOptions, doTasks, schemasOf, url } = require('./tasks.cjs')

const { VALUE } = confluent.SerdeType
const HEADER = confluent.VALUE_SCHEMA_ID_HEADER
const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync('shop.binpb')))
const newClient = () => new confluent.SchemaRegistryClient({ baseURLs: [url] })

function valueOf({ format, name, json }) {
  if (format === 'PROTOBUF') return fromJson(registry.getMessage(name), json)
  return format === 'AVRO' ? AVRO_ORDER : json
}

async function serializerOf({ format: schemaType, topic, idIn }) {
  const client = newClient()
  const conf = idIn === 'header' ? { schemaIdSerializer: confluent.HeaderSchemaIdSerializer } : {}
  if (schemaType === 'PROTOBUF')
    return new confluent.ProtobufSerializer(client, VALUE, { ...conf, registry, autoRegisterSchemas: true })
  const { money, order, reference } = schemasOf(schemaType)
  await client.register(reference.subject, { schemaType, schema: money })
  const id = await client.register(`${topic}-value`, { schemaType, schema: order, references: [reference] })
  return schemaType === 'AVRO'
    ? new confluent.AvroSerializer(client, VALUE, { ...conf, ...avroOptions(), useLatestVersion: true })
    : new confluent.JsonSerializer(client, VALUE, { ...conf, validate: true, useSchemaId: id })
}

async function write(task) {
  const headers = {}
  const value = await (await serializerOf(task)).serialize(task.topic, valueOf(task), headers)
  return { value: value.toString('hex'), header: headers[HEADER]?.toString('hex') ?? null }
}

async function check(task, { value, header }) {
  const [Deserializer, conf] = {
    AVRO: [confluent.AvroDeserializer, avroOptions()],
    JSON: [confluent.JsonDeserializer, { validate: true }],
    PROTOBUF: [confluent.ProtobufDeserializer, {}],
  }[task.format]
  const headers = header === null ? {} : { [HEADER]: Buffer.from(header, 'hex') }
  const read = await new Deserializer(newClient(), VALUE, conf).deserialize(
    task.topic,
    Buffer.from(value, 'hex'),
    headers,
  )
  // The clones have no prototypes of their own.
  assert.deepEqual(structuredClone(read), structuredClone(valueOf(task)))
}

void doTasks(write, check)
