// See ../rack-client.ts.
const [library, bootstrap, topic, rack] = process.argv.slice(2)

if (library === '@platformatic/kafka') {
  const { Consumer } = await import('@platformatic/kafka')
  const consumer = new Consumer({
    groupId: topic,
    clientId: 'reader',
    bootstrapBrokers: [bootstrap],
    clientRack: rack,
    retries: 30,
  })
  const stream = await consumer.consume({ topics: [topic], mode: 'earliest', autocommit: false })
  for await (const { value } of stream) console.log(String(value))
} else {
  const { Kafka, logLevel } =
    library === 'kafkajs' ? (await import('kafkajs')).default : await import('@millrace/kafkajs')
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, connectionTimeout: 30_000 })
  const consumer = kafka.consumer({ groupId: topic, rackId: rack, maxWaitTimeInMs: 500 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => Promise.resolve(console.log(String(message.value))) })
}
