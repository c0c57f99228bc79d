/**
 * A worker of work-kills.systems.test.ts. It appends what it does to a file at once, so that a kill loses no line, with the machine's
 * monotonic time. Arguments: the bootstrap addresses, the file, and the file whose appearance ends the slow job.
 */
import { existsSync, openSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Consumer, string, topic } from '@millrace/consumer-client'

const [bootstrap, path, slowEndPath] = process.argv.slice(2)
const file = openSync(path, 'a')
const write = (what, offset) =>
  writeSync(file, `${what} ${offset} ${process.hrtime.bigint() / 1000n} ${process.pid}\n`)

function onEvent(event) {
  if (event.name === 'lock-lost') write('lost', event.offset)
  if (event.name === 'acknowledged' && event.type === 'accept') write('confirmed', event.offset)
}

async function handle({ offset, value }, { signal }) {
  write('started', offset)
  if (value === 'bad') throw new Error('a bad job')
  if (value === 'slow') while (!existsSync(slowEndPath)) await sleep(100, null, { signal })
  else await sleep(100, null, { signal })
  write('done', offset)
}

const log = { debug() {}, info() {}, warn() {}, error() {} }
const consumer = new Consumer({ bootstrap, group: 'queue', noBrokerTimeoutMs: 300_000, onEvent, log })
const run = consumer.work(topic('jobs', { value: string() }), handle, {
  concurrency: 2,
  retry: { backoffMs: 10 },
})
await run.ready
write('ready', -1)
await run.done
