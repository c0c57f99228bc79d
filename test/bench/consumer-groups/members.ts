/** Members of one group on our consumer, over Kafka's wire. read-topic.ts describes the input and output. */
import { createInterface } from 'node:readline'
import { Consumer } from '@millrace/consumer-client'

const [bootstrap, topic] = process.argv.slice(2) as [string, string]
const consumers = new Map<string, Consumer>()
let lines = ''
setInterval(() => {
  process.stdout.write(lines)
  lines = ''
}, 20)

async function read(member: string): Promise<void> {
  const consumer = new Consumer({ bootstrap, group: topic, groupProtocol: 'consumer', wire: 'kafka' })
  consumers.set(member, consumer)
  for await (const { partition } of consumer.subscribe(topic))
    lines += `${member} ${partition} ${Date.now()}\n`
}

for await (const line of createInterface(process.stdin)) {
  const [command, member] = line.split(' ') as [string, string]
  if (command === 'start') void read(member)
  else await consumers.get(member)!.close()
}
process.exit()
