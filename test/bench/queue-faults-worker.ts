/**
 * A worker process of queue-faults.ts. It loads its modules, and connects when it reads a line. It prints a line of JSON for each
 * event, synchronously, so that a kill loses none.
 */
import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

const { system, queue, address, concurrency, retry } = JSON.parse(process.argv[2])
const report = (kind, id = null) => writeSync(1, `${JSON.stringify({ kind, id, atMs: Date.now() })}\n`)

async function handle({ id, lengthMs, outage }) {
  if (Date.now() >= outage.startMs && Date.now() < outage.endMs) {
    report('rejected', id)
    throw new Error('the provider is down')
  }
  report('started', id)
  await delay(lengthMs)
  report('done', id)
}

async function standBy() {
  report('loaded')
  await once(process.stdin, 'data')
}

const WORKERS = {
  async Millrace() {
    const { Consumer, json, topic } = await import('@millrace/consumer-client')
    await standBy()
    const consumer = new Consumer({ bootstrap: address, group: queue })
    const run = consumer.work(topic(queue, { value: json() }), ({ value }) => handle(value), {
      concurrency,
      retry,
    })
    await run.ready
    return consumer
  },

  async BullMQ() {
    const { Worker } = await import('bullmq')
    await standBy()
    const worker = new Worker(queue, ({ data }) => handle(data), { connection: address, concurrency })
    await worker.waitUntilReady()
    return worker
  },
}

const worker = await WORKERS[system]()
process.once('SIGTERM', () => void worker.close().then(() => process.exit(0)))
report('ready')
