/**
 * `consumer.work` beside BullMQ, with both servers flushing to disk before they confirm anything.
 *
 *   node --conditions=source test/bench/queues.ts [--rounds 3] [--concurrency 1,16,256] [--scale 1] [--against COMMIT]
 *
 * One Millrace broker with `flush.policy=commit`, and `redis-server` with `appendfsync always`, both in the temporary directory. One
 * worker process drains a backlog of 100 B jobs with an empty handler. The jobs were added 1,000 at a time. The clock runs from the
 * first handler call until the server has confirmed the last job. `--scale` multiplies the number of jobs. With
 * `--against`, that commit's worker and broker run too.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compiledCheckout } from '../rig/installed-main.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { cpuNanosecondsOf, jsonOf, millrace, requireLinux } from '../rig/system.ts'
import { startRedis } from './redis.ts'
import { Samples, short } from './samples.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    concurrency: { type: 'string', default: '1,16,256' },
    scale: { type: 'string', default: '1' },
    against: { type: 'string' },
    /** A load as JSON: does one run and prints its result; how this program calls itself. */
    run: { type: 'string' },
  },
})

const PAYLOAD = 'x'.repeat(100)
const ADDED_AT_ONCE = 1000

function createMeter({ count, serverPid }) {
  const { promise, resolve, reject } = Promise.withResolvers()
  let [before, handled, confirmed] = [null, 0, 0]
  const handler = async () => {
    before ??= { ms: performance.now(), cpu: process.cpuUsage(), serverNs: cpuNanosecondsOf(serverPid) }
    handled++
  }
  const onConfirmed = () => {
    if (++confirmed !== count) return
    const { user, system } = process.cpuUsage(before.cpu)
    resolve({
      'jobs/s': (1000 * count) / (performance.now() - before.ms),
      'worker µs': (user + system) / count,
      'server µs': (cpuNanosecondsOf(serverPid) - before.serverNs) / 1000 / count,
      handled,
    })
  }
  return { handler, onConfirmed, result: promise, reject }
}

const WORKERS = {
  async work(load) {
    const { Consumer, onClientEvent, Producer } = await import(
      join(load.checkout, 'packages/cli/dist/index.js')
    )
    const { bootstrap, queue, count, concurrency } = load
    await using producer = new Producer({ bootstrap })
    const jobs = Array.from({ length: ADDED_AT_ONCE }, () => ({ value: PAYLOAD }))
    for (let added = 0; added < count; added += ADDED_AT_ONCE) await producer.sendMany(queue, jobs)
    const meter = createMeter(load)
    onClientEvent('acknowledged', meter.onConfirmed)
    const { done } = new Consumer({ bootstrap, group: queue }).work(queue, meter.handler, { concurrency })
    return await Promise.race([meter.result, done])
  },

  async BullMQ(load) {
    const { Queue, Worker } = await import('bullmq')
    const { redisPort, count, concurrency } = load
    const connection = { host: '127.0.0.1', port: redisPort }
    const queue = new Queue(load.queue, { connection })
    const jobs = Array.from({ length: ADDED_AT_ONCE }, () => ({
      name: 'job',
      data: PAYLOAD,
      opts: { removeOnComplete: true },
    }))
    for (let added = 0; added < count; added += ADDED_AT_ONCE) await queue.addBulk(jobs)
    const meter = createMeter(load)
    new Worker(queue.name, meter.handler, { connection, concurrency })
      .on('completed', meter.onConfirmed)
      .on('error', meter.reject)
    return await meter.result
  },
}

async function measure(samples: Samples, systems, concurrency: number, round: number): Promise<void> {
  const jobs = Math.min(100_000, 10_000 * concurrency) * Number(flags.scale)
  const count = Math.ceil(jobs / ADDED_AT_ONCE) * ADDED_AT_ONCE
  const queue = `jobs-${concurrency}-${round}`
  for (const { name, server, ...own } of systems) {
    await server.createTopic?.(queue, 1)
    const load = { ...own, queue, count, concurrency, serverPid: server.pid, bootstrap: server.bootstrap }
    const { handled, ...figures } = await jsonOf([
      process.execPath,
      import.meta.filename,
      '--run',
      JSON.stringify(load),
    ])
    check(handled === count, `${name} has handled ${handled} of ${count} jobs`)
    samples.add(`${name}, concurrency ${concurrency}`, figures)
  }
}

async function main() {
  requireLinux()
  const concurrencies = flags.concurrency.split(',').map(Number)
  const samples = new Samples()
  const data = mkdtempSync(join(tmpdir(), 'redis-bench-'))
  const redis = await startRedis(['--dir', data, '--appendonly', 'yes', '--appendfsync', 'always'])
  const systems = []
  try {
    for (const commit of [undefined, ...(flags.against === undefined ? [] : [flags.against])]) {
      const [name, checkout] = [commit === undefined ? 'work' : `work@${commit}`, compiledCheckout(commit)]
      systems.push({ name, worker: 'work', checkout, server: await millrace('commit', [], commit).start() })
    }
    const all = [...systems, { name: 'BullMQ', worker: 'BullMQ', server: redis, redisPort: redis.port }]
    for (let round = 0; round < Number(flags.rounds); round++)
      for (const concurrency of concurrencies) await measure(samples, all, concurrency, round)
  } finally {
    redis.stop()
    for (const { server } of systems) await server.stop()
    rmSync(data, { recursive: true, force: true, maxRetries: 3 })
  }
  samples.print(
    `Queues: one worker, one partition, 100 B, RF 1, flush before each confirmation, CPU for each job`,
  )
  console.log()
  for (const other of ['BullMQ', ...systems.slice(1).map(({ name }) => name)])
    for (const concurrency of concurrencies) {
      const ratio = samples.medianRatio(
        `work, concurrency ${concurrency}`,
        `${other}, concurrency ${concurrency}`,
        'jobs/s',
      )
      console.log(`  concurrency ${concurrency}, work ÷ ${other}: ${short(ratio)}`)
    }
}

if (flags.run === undefined) await main()
else {
  const load = JSON.parse(flags.run)
  console.log(JSON.stringify(await WORKERS[load.worker](load)))
  // Closing a client is not what is measured.
  process.exit(0)
}
