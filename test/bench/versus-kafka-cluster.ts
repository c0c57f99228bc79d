/**
 * A replicated cluster of Millrace (3 controllers + 3 brokers) and one of Apache Kafka (3 combined nodes) under the
 * same load, interleaved in one run on this machine.
 *
 *   node --conditions=source test/bench/versus-kafka-cluster.ts [--rounds 3] [--systems kafka,millrace,millrace-commit] [--scale 1] [--seconds 20]
 *     [--warm-up-seconds 60]
 *
 * RF 3, min.insync.replicas 2, acks=all, 3 partitions. Unpaced load comes from librdkafka with linger 5 ms
 * (test/bench/load.c) and from a very light client (light.c). Paced load is 1,000 and 10,000 records/s of 1 KB with a
 * consumer at the end (paced.c). `kafka` and `millrace` leave the flush to the system, as Kafka does; `millrace-commit`
 * acknowledges what is on the disks of all in-sync replicas; `millrace@COMMIT` is an older commit. Every cluster first
 * takes 10,000 records/s for a minute: Kafka's code is slow until it is compiled, and so is ours. All stay up and take
 * turns. Prints medians with their range, then ratios to the first system.
 */
import { cpus } from 'node:os'
import { compiled, jsonOf, requireLinux, touchFreeMemory, usageOf } from '../rig/system.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { newTopic, startTarget, type Target, usedSince } from './cluster-target.ts'
import { Samples, short } from './samples.ts'

const PARTITIONS = 3
const CLIENTS = { librdkafka: 'load', light: 'light' } as const
const LOADS = [
  { bytes: 1024, records: 400_000 },
  { bytes: 100, records: 2_000_000 },
]
const RATES = [1000, 10_000]

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    systems: { type: 'string', default: 'kafka,millrace,millrace-commit' },
    scale: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '20' },
    'warm-up-seconds': { type: 'string', default: '60' },
  },
})

interface LoadResult {
  readonly records: number
  readonly seconds: number
}

interface PacedResult {
  readonly p50Ms: number
  readonly p99Ms: number
}

interface Measurement {
  readonly name: string
  readonly target: Target
  readonly samples: Samples
  readonly round: number
}

async function measureUnpaced(
  { name, target, samples, round }: Measurement,
  client: keyof typeof CLIENTS,
  bytes: number,
  records: number,
) {
  const topic = `${client}-${bytes}-${round}`
  await using made = new AsyncDisposableStack()
  made.use(await newTopic(target, topic))
  // The light client tries nothing twice: all replicas have to be at work before it begins.
  await jsonOf([compiled('load'), 'produce', target.client.bootstrap, topic, '3', '1', '3', 'acks', 'all'])
  const program = compiled(CLIENTS[client])
  await touchFreeMemory(3 * records * bytes)
  const before = target.pids.map(usageOf)
  const args = [target.client.bootstrap, topic, String(records), String(bytes), String(PARTITIONS)]
  const result = await jsonOf<LoadResult>([program, 'produce', ...args, 'acks', 'all'])
  const { userSeconds, cpuSeconds, rssMb } = usedSince(before, target.pids)
  const gigabytes = (records * bytes) / 1e9
  samples.add(`${client} ${bytes} B, ${name}`, {
    'records/s': result.records / result.seconds,
    'MB/s': (result.records * bytes) / 1e6 / result.seconds,
    'nodes CPU s/GB': cpuSeconds / gigabytes,
    'of it user': userSeconds / gigabytes,
    'largest RSS MB': rssMb,
  })
}

/** Sends and reads records of 1 KB through a new topic. */
async function pace(target: Target, topic: string, rate: number, seconds: number): Promise<PacedResult> {
  await using made = new AsyncDisposableStack()
  made.use(await newTopic(target, topic))
  const numbers = [rate * seconds, 1024, PARTITIONS, rate].map(String)
  return await jsonOf<PacedResult>([compiled('paced'), target.client.bootstrap, topic, ...numbers])
}

async function measurePaced({ name, target, samples, round }: Measurement, rate: number) {
  const before = target.pids.map(usageOf)
  const startedMs = performance.now()
  const { p50Ms, p99Ms } = await pace(target, `paced-${rate}-${round}`, rate, Number(flags.seconds))
  const elapsedSeconds = (performance.now() - startedMs) / 1000
  const { cpuSeconds } = usedSince(before, target.pids)
  samples.add(`paced ${rate}/s, ${name}`, {
    'p50 ms': p50Ms,
    'p99 ms': p99Ms,
    'nodes cores': cpuSeconds / elapsedSeconds,
  })
}

function printRatios(samples: Samples, [first, ...others]: readonly string[]): void {
  for (const name of others) {
    const ratio = (row: string, column: string): string =>
      short(samples.median(`${row}, ${name}`, column) / samples.median(`${row}, ${first}`, column))
    console.log(`\n${name} ÷ ${first}`)
    for (const row of Object.keys(CLIENTS).flatMap((client) =>
      LOADS.map(({ bytes }) => `${client} ${bytes} B`),
    )) {
      const cpu = `CPU per GB ${ratio(row, 'nodes CPU s/GB')}×, user CPU ${ratio(row, 'of it user')}×`
      console.log(`  ${row}: records/s ${ratio(row, 'records/s')}×, ${cpu}`)
    }
    for (const rate of RATES) {
      const row = `paced ${rate}/s`
      console.log(`  ${row}: p99 end to end ${ratio(row, 'p99 ms')}×, CPU ${ratio(row, 'nodes cores')}×`)
    }
  }
}

async function main(): Promise<void> {
  requireLinux()
  const samples = new Samples()
  const names = flags.systems.split(',')
  const scale = Number(flags.scale)
  await using running = new AsyncDisposableStack()
  const targets = new Map<string, Target>()
  for (const name of names) {
    const target = running.use(await startTarget(name))
    targets.set(name, target)
    await pace(target, 'warm-up', Math.max(...RATES), Number(flags['warm-up-seconds']))
  }
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const [name, target] of targets) {
      const measurement = { name, target, samples, round }
      for (const rate of RATES) await measurePaced(measurement, rate)
      for (const client of ['librdkafka', 'light'] as const)
        for (const { bytes, records } of LOADS)
          await measureUnpaced(measurement, client, bytes, Math.round(records * scale))
    }
  }
  samples.print(`acks=all, RF 3, ${PARTITIONS} partitions, ${cpus().length} cores shared with the client`)
  printRatios(samples, names)
}

await main()
