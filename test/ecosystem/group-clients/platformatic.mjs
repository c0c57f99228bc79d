// See ../group-client.ts.
import { Consumer } from '@platformatic/kafka'

const [bootstrap, groupId, groupProtocol, topic] = process.argv.slice(2)
const consumer = new Consumer({
  groupId,
  groupProtocol,
  clientId: 'member',
  bootstrapBrokers: bootstrap.split(','),
  autocommit: 500,
  maxWaitTime: 500,
  retries: 30,
  ...(groupProtocol === 'classic' && { heartbeatInterval: 500 }),
})
consumer.on('consumer:heartbeat:start', () => console.log('heartbeat'))
const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' })
process.once('SIGTERM', () => void leave())
async function leave() {
  await stream.close()
  await consumer.close(true)
  process.exit(0)
}
for await (const message of stream) console.log(String(message.value))
