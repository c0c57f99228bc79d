// A member of a group: prints the values that it gets, and leaves when it is asked to end.
import { Consumer } from '@platformatic/kafka'

const [bootstrap, groupId, topic] = process.argv.slice(2)
const consumer = new Consumer({
  groupId,
  clientId: 'member',
  bootstrapBrokers: bootstrap.split(','),
  connectTimeout: 30_000,
  autocommit: 200,
  sessionTimeout: 10_000,
  heartbeatInterval: 500,
  maxWaitTime: 500,
})
const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' })
process.once('SIGTERM', () => void leave())
async function leave() {
  await stream.close()
  await consumer.close(true)
  process.exit(0)
}
for await (const message of stream) console.log(String(message.value ?? null))
