/** What each contender of handlers.ts does, in a process of its own. A process loads only the client that it measures. */
import { setTimeout as sleep } from 'node:timers/promises'

export const HANDLER_MS = 10
export const CONCURRENCY = 256

/** Counts finished messages. The clock runs from the first one that is begun until the last one is finished. */
class Meter {
  done = Promise.withResolvers()
  #left
  #before = null

  constructor(count) {
    this.count = this.#left = count
  }

  begin() {
    this.#before ??= { ms: performance.now(), cpu: process.cpuUsage() }
  }

  end() {
    if (--this.#left !== 0) return
    const { user, system } = process.cpuUsage(this.#before.cpu)
    const seconds = (performance.now() - this.#before.ms) / 1000
    this.done.resolve({ 'messages/s': this.count / seconds, 'CPU µs each': (user + system) / this.count })
  }

  empty = async () => {
    this.begin()
    this.end()
  }

  slow = async () => {
    this.begin()
    await sleep(HANDLER_MS)
    this.end()
  }
}

async function ownConsumer({ bootstrap }) {
  const { Consumer } = await import('../../packages/consumer-client/dist/index.js')
  return new Consumer({ bootstrap, group: `bench-${process.pid}` })
}

function run(handler, options) {
  return async (load) => {
    const meter = new Meter(load.count)
    const { done } = (await ownConsumer(load)).run(load.topic, meter[handler], options)
    return await Promise.race([meter.done.promise, done])
  }
}

async function loop(load) {
  const meter = new Meter(load.count)
  let left = load.count
  for await (const message of (await ownConsumer(load)).subscribe(load.topic)) {
    meter.begin(message)
    meter.end()
    if (--left === 0) break
  }
  return await meter.done.promise
}

/** The rate that Node's timers allow: the same handler, with no broker and no client. */
async function timersAlone({ count }) {
  const meter = new Meter(count)
  let left = count
  const work = async () => {
    while (left-- > 0) await meter.slow()
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  return await meter.done.promise
}

async function kafkajs({ bootstrap, topic, count }) {
  const { Kafka, logLevel } = await import('kafkajs')
  const meter = new Meter(count)
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
  const consumer = kafka.consumer({ groupId: `bench-${process.pid}` })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ partitionsConsumedConcurrently: CONCURRENCY, eachMessage: meter.slow })
  return await meter.done.promise
}

async function bullmq({ redisPort, count }) {
  const { Queue, Worker } = await import('bullmq')
  const meter = new Meter(count)
  const connection = { host: '127.0.0.1', port: redisPort }
  const queue = new Queue(`bench-${process.pid}`, { connection })
  const job = { name: 'order', data: 'x'.repeat(100), opts: { removeOnComplete: true } }
  for (let added = 0; added < count; added += 1000)
    await queue.addBulk(Array.from({ length: 1000 }, () => job))
  new Worker(queue.name, meter.empty, { connection, concurrency: CONCURRENCY }).on('error', meter.done.reject)
  return await meter.done.promise
}

/** The first message never finishes. Ends when the run has fetched and handled all that it will. */
async function stuck(load) {
  const handler = ({ offset }) => (offset === 0 ? new Promise(() => {}) : undefined)
  const stalled = (await ownConsumer(load)).run(load.topic, handler, {
    order: 'key',
    concurrency: CONCURRENCY,
  })
  await stalled.ready
  let [status, before] = [stalled.status(), null]
  while (status.running === 0 || status.lag === null || status.waiting !== before?.waiting) {
    await sleep(3000)
    ;[status, before] = [stalled.status(), status]
  }
  return {
    'peak MB': (process.resourceUsage().maxRSS * 1024) / 1e6,
    behind: status.lag,
    fetched: status.waiting,
  }
}

const byKey = { order: 'key', concurrency: CONCURRENCY }

export const LOADS = {
  '10 ms, run by key': { count: 150_000, work: run('slow', byKey) },
  '10 ms, timers alone': { count: 75_000, work: timersAlone },
  '10 ms, kafkajs': { count: 200, work: kafkajs },
  'empty, plain loop': { count: 3_000_000, work: loop },
  'empty, run': { count: 3_000_000, work: run('empty', {}) },
  'empty, run by key': { count: 3_000_000, work: run('empty', byKey) },
  'empty, BullMQ': { count: 30_000, work: bullmq },
  'stuck key': { work: stuck },
  'stuck key, zstd': { topic: 'zstd', work: stuck },
  'stuck key, the only key': { topic: 'one-key', work: stuck },
}
