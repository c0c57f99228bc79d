/**
 * Counts what the brokers do for each megabyte of replicated writes, by the number of partitions and shards.
 *
 *   node --conditions=source test/bench/partition-costs.ts [--systems shards=1,shards=7] [--clients librdkafka,java,millrace]
 *     [--partitions 3,48] [--megabytes 200]
 *
 * Three controllers and three brokers; RF 3, acks=all, the default flush policy, records of 1 KB, linger 5 ms, at full speed.
 * Each figure is the sum over the brokers, from one round after one that is not counted. Needs `perf`, and root to use it.
 */
import { execFile } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { PATIENT } from '../rig/patient-settings.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { metricAt, requireLinux, syncDisks } from '../rig/system.ts'
import { newTopic, settled, startTarget, type Target } from './cluster-target.ts'
import { type Figures, Samples } from './samples.ts'
import { CLIENTS } from './shards/clients.ts'

const BYTES = 1024
const EVENTS = {
  flushes: 'syscalls:sys_enter_fdatasync',
  'system calls': 'raw_syscalls:sys_enter',
  'context switches': 'context-switches',
}
const REQUESTS = { 'produce requests': 'Produce', 'replica fetches': 'FetchFollower' }
const PERF_START_MS = 500

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    systems: { type: 'string', default: 'shards=1,shards=7' },
    clients: { type: 'string', default: 'librdkafka,java,millrace' },
    partitions: { type: 'string', default: '3,48' },
    megabytes: { type: 'string', default: '200' },
  },
})

async function requestCount({ httpAddresses }: Target, api: string): Promise<number> {
  const name = `kafka_network_requestmetrics_requests_total{request="${api}"}`
  const counts = await Promise.all(httpAddresses!.map((address) => metricAt(address, name)))
  return counts.reduce((sum, count) => sum + count, 0)
}

/** @returns what the brokers did during `work` */
async function counted(target: Target, work: () => Promise<unknown>): Promise<Figures> {
  const countRequests = () => Promise.all(Object.values(REQUESTS).map((api) => requestCount(target, api)))
  const before = await countRequests()
  const args = ['stat', '-x', ',', '-e', Object.values(EVENTS).join(), '-p', target.brokerPids.join()]
  const ended = Promise.withResolvers<string>()
  const perf = execFile('perf', args, (error, _stdout, stderr) =>
    ended.resolve(stderr || (error?.message ?? '')),
  )
  try {
    await delay(PERF_START_MS)
    await work()
  } finally {
    perf.kill('SIGINT')
  }
  const [report, after] = [await ended.promise, await countRequests()]
  const events = Object.entries(EVENTS).map(([name, event]) => {
    const count = new RegExp(`^(\\d+),,${event},`, 'm').exec(report)?.[1]
    if (count === undefined) throw new Error(`perf did not count ${event}; it needs root: ${report}`)
    return [name, Number(count)]
  })
  const requests = Object.keys(REQUESTS).map((name, index) => [name, after[index]! - before[index]!])
  return Object.fromEntries([...requests, ...events]) as Figures
}

requireLinux()
const samples = new Samples()
const megabytes = Number(flags.megabytes)
let topicCount = 0
await using running = new AsyncDisposableStack()
const clients = flags.clients.split(',').map((name) => {
  const start = CLIENTS.get(name) ?? refuseArguments(import.meta.filename, `there is no client '${name}'`)
  return [name, running.use(start())] as const
})
for (const system of flags.systems.split(',')) {
  await using target = await startTarget(system, { metrics: true, settings: PATIENT })
  for (const [clientName, client] of clients)
    for (const partitions of flags.partitions.split(',').map(Number)) {
      const name = `load-${topicCount++}`
      await using made = new AsyncDisposableStack()
      made.use(await newTopic(target, name, partitions))
      const load = {
        records: Math.round((megabytes * 1e6) / BYTES),
        bytes: BYTES,
        partitions,
        connections: 1,
      }
      await client.write({ target, name }, { ...load, records: Math.ceil(load.records / 4) })
      await syncDisks()
      await settled(target)
      const counts = Object.entries(await counted(target, () => client.write({ target, name }, load)))
      const row = `${system}, ${clientName}, ${partitions} partitions`
      samples.add(row, Object.fromEntries(counts.map(([column, count]) => [column, count / megabytes])))
    }
}
samples.print('for each MB; RF 3, acks=all, default flush, 1 KB, linger 5 ms')
