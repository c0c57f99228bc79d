// A member of a group: prints the values that it gets, and leaves when it is asked to end.
import kafkajs from 'kafkajs'

const [bootstrap, groupId, topic] = process.argv.slice(2)
const kafka = new kafkajs.Kafka({
  brokers: bootstrap.split(','),
  logLevel: kafkajs.logLevel.ERROR,
  connectionTimeout: 30_000,
})
const consumer = kafka.consumer({
  groupId,
  sessionTimeout: 10_000,
  heartbeatInterval: 500,
  maxWaitTimeInMs: 500,
})
process.once('SIGTERM', () => void consumer.disconnect().then(() => process.exit(0)))
await consumer.connect()
await consumer.subscribe({ topics: [topic], fromBeginning: true })
await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) })
