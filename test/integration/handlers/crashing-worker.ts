/** A worker whose job 3 kills the process. It prints each job that it has finished. Arguments: the bootstrap address and the topic. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Consumer } from '@millrace/consumer-client'

const [bootstrap, name] = process.argv.slice(2)
const onEvent = (event) => event.name === 'dead-letter' && console.log(`dead letter ${event.offset}`)
const log = { debug() {}, info() {}, warn() {}, error() {} }
const consumer = new Consumer({ bootstrap, group: name, sessionTimeoutMs: 6000, onEvent, log })

async function handle({ offset }) {
  if (offset === 3) process.kill(process.pid, 'SIGKILL')
  await sleep(50)
  console.log(String(offset))
}

await consumer.work(name, handle, { concurrency: 8 }).done
