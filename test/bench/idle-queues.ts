/**
 * What idle job queues cost: topics, connections, and the CPU of the worker process and of the broker.
 *
 *   node --conditions=source test/bench/idle-queues.ts [--queues 20] [--seconds 30] [--baseline COMMIT] [--only REGEXP]
 *
 * One broker and one worker process. Each queue has a topic, a `work` call with two retry delays, and a job that is due in an hour.
 * The queues have a Consumer and a group each, or all use one Consumer. Each variant is measured while no job has been due, after
 * each queue's scheduler has sent one, and after another has waited for the first retry delay.
 * A measurement starts 40 s after the last activity.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { compiledCheckout } from '../rig/installed-main.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { cpuNanosecondsOf, millrace, requireLinux } from '../rig/system.ts'
import { Samples } from './samples.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    queues: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '30' },
    baseline: { type: 'string' },
    only: { type: 'string', default: '' },
    /** A load as JSON: runs the worker process; how this program calls itself. */
    run: { type: 'string' },
  },
})

const HOUR_MS = 3_600_000
const ATTEMPTS = 3
/** Heartbeats are more frequent for 30 s after a group has changed. */
const SETTLE_MS = 40_000

function importPackage(checkout: string, name: string) {
  return import(pathToFileURL(join(checkout, 'packages', name, 'dist/index.js')).href)
}

async function runWorkers({ checkout, bootstrap, topics, hasOneConsumer }): Promise<void> {
  const { Consumer } = await importPackage(checkout, 'consumer-client')
  const common = hasOneConsumer ? new Consumer({ bootstrap, group: 'workers' }) : null
  let handled = 0
  const handler = ({ value }, { number }) => {
    if (String(value) === 'failing' && number <= ATTEMPTS) throw new Error('not yet')
    if (++handled % topics.length === 0) process.send!('handled')
  }
  const options = { retry: { attempts: ATTEMPTS, delaysMs: [60_000, HOUR_MS] } }
  process.once('disconnect', () => process.exit(0))
  await Promise.all(
    topics.map(
      (topic) => (common ?? new Consumer({ bootstrap, group: topic })).work(topic, handler, options).done,
    ),
  )
}

function countTcpConnections(pid: number): number {
  const links = readdirSync(`/proc/${pid}/fd`).map((fd) => readlinkSync(`/proc/${pid}/fd/${fd}`))
  const sockets = readFileSync(`/proc/${pid}/net/tcp`, 'utf8').trim().split('\n').slice(1)
  return sockets.filter((line) => links.includes(`socket:[${line.trim().split(/\s+/)[9]}]`)).length
}

async function measure(admin, workerPid: number, brokerPid: number) {
  await delay(SETTLE_MS)
  const before = {
    ms: performance.now(),
    worker: cpuNanosecondsOf(workerPid),
    broker: cpuNanosecondsOf(brokerPid),
  }
  await delay(1000 * Number(flags.seconds))
  const percentOf = (pid: number, beforeNs: number): number =>
    (cpuNanosecondsOf(pid) - beforeNs) / 1e4 / (performance.now() - before.ms)
  const cpu = {
    'worker % CPU': percentOf(workerPid, before.worker),
    'broker % CPU': percentOf(brokerPid, before.broker),
  }
  return { topics: (await admin.listTopics()).length, connections: countTcpConnections(workerPid), ...cpu }
}

async function measureVariant(samples: Samples, name: string, hasOneConsumer: boolean, commit?: string) {
  const checkout = compiledCheckout(commit)
  const { Admin } = await importPackage(checkout, 'client')
  const { Producer } = await importPackage(checkout, 'producer-client')
  const topics = Array.from({ length: Number(flags.queues) }, (_, index) => `queue-${index}`)
  await using stack = new AsyncDisposableStack()
  const { bootstrap, pid } = stack.adopt(await millrace('os', [], commit).start(), (broker) => broker.stop())
  const admin = stack.use(new Admin({ bootstrap }))
  const producer = stack.use(new Producer({ bootstrap }))
  for (const topic of topics) {
    await admin.createTopics([{ name: topic, partitions: 1 }])
    await producer.schedule(topic, { value: 'later' }, { delayMs: HOUR_MS })
  }
  const load = JSON.stringify({ checkout, bootstrap, topics, hasOneConsumer })
  const worker = stack.adopt(
    fork(import.meta.filename, ['--run', load], { execArgv: [] }),
    (each) => void each.kill(),
  )
  samples.add(`${name}, no job was due`, await measure(admin, worker.pid!, pid))
  for (const [value, state] of [
    ['now', 'after a job'],
    ['failing', 'after a retry'],
  ]) {
    const handled = once(worker, 'message', { signal: AbortSignal.timeout(120_000) })
    for (const topic of topics) await producer.schedule(topic, { value }, { delayMs: 100 })
    await handled
    samples.add(`${name}, ${state}`, await measure(admin, worker.pid!, pid))
  }
}

async function main(): Promise<void> {
  requireLinux()
  const samples = new Samples()
  for (const commit of flags.baseline === undefined ? [undefined] : [undefined, flags.baseline])
    for (const hasOneConsumer of [false, true]) {
      const name = `${hasOneConsumer ? 'one Consumer' : 'a Consumer each'}${commit ? ` @${commit}` : ''}`
      if (new RegExp(flags.only).test(name)) await measureVariant(samples, name, hasOneConsumer, commit)
    }
  samples.print(`${flags.queues} idle queues in one process, one broker, percent of one core`)
}

await (flags.run === undefined ? main() : runWorkers(JSON.parse(flags.run)))
