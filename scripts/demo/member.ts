/** A member of the demo's group, to be killed: member.ts BOOTSTRAP GROUP TOPIC. Prints partition and offset of what it has processed. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer } from '@millrace/consumer-client'

const [bootstrap, group, topic] = process.argv.slice(2)
const consumer = new Consumer({ bootstrap: bootstrap!, group: group!, commitIntervalMs: 100 })
// All members join together. On a busy machine, one could otherwise start after the others have processed everything.
process.send!('ready')
await once(process, 'message')
for await (const batch of consumer.subscribe(topic!).batches()) {
  const { partition } = batch
  process.stdout.write([...batch].map(({ offset }) => `${partition} ${offset}\n`).join(''))
  // A service has something to do for each of them.
  await delay(2)
}
