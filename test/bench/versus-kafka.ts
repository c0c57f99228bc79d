/**
 * Millrace and Apache Kafka under the same load, interleaved in one run on this machine.
 *
 *   node --conditions=source test/bench/versus-kafka.ts [--rounds 3] [--systems kafka,millrace] [--scale 1] [--client librdkafka|light]
 *     [--parts loads,idle,reading]
 *
 * `--systems millrace@COMMIT,millrace` compares this checkout with an older one, and exits with 1 if it clearly takes
 * more CPU (test/bench/regression.ts). Load: librdkafka (test/bench/load.c), or a client that costs next to nothing, so
 * that the rates are the broker's (test/bench/light.c); acks=1, linger 5 ms, 2 partitions, RF 1, no flush to disk on
 * either side (`--flush os`), every process free to use every core. Prints medians with their range, then ratios.
 *
 * `loads` writes to a fresh broker in each round, and reads each topic four times. `idle` measures a start and the rest after
 * it. `reading` reads cached records of 1 KB from brokers that are warmed until their rounds stop improving. Its first group
 * reads records that nobody has used for `BACKLOG_AGE_MS` (backlog.ts), and its second group reads them again at once.
 * That takes 4 GB of page cache for each system, times `--scale`. All dirty pages are written between turns.
 *
 * `--save` stores the results, from which `pnpm docs:generate` makes the manual's table and chart.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { cpus } from 'node:os'
import { Backlog } from './backlog.ts'
import { BROKER_PARTITIONS as partitions, firstAcknowledgedMs, measureBroker } from './broker-load.ts'
import { SINGLE_BROKER } from './results/comparisons.ts'
import { requireStoredArguments, saveResults } from './results/stored-results.ts'
import { Samples, short } from './samples.ts'
import { warmUp } from './warm-up.ts'
import {
  compiled,
  jsonOf,
  requireLinux,
  syncDisks,
  systemsNamed,
  touchFreeMemory,
  usageOf,
  used,
  type RunningSystem,
  type System,
} from '../rig/system.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'

interface Workload {
  readonly bytes: number
  readonly records: number
}

/** The system counts user CPU in ticks of 10 ms, and one reading of a topic costs a broker only a few of them. */
const READINGS = 4
const BACKLOG_TOPICS = 4
const [FIRST_GROUP, SECOND_GROUP] = ['first group 1024 B', 'second group 1024 B']
const PARTS = ['loads', 'idle', 'reading']
const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    save: { type: 'boolean', default: false },
    systems: { type: 'string', default: 'kafka,millrace' },
    scale: { type: 'string', default: '1' },
    client: { type: 'string', default: 'librdkafka' },
    parts: { type: 'string', default: PARTS.join() },
  },
})

const parts = flags.parts.split(',')

function workloads(scale: number): Workload[] {
  return [
    { bytes: 100, records: Math.round(2_000_000 * scale) },
    { bytes: 1024, records: Math.round(500_000 * scale) },
  ]
}

async function measureLoads(
  system: System,
  client: string,
  loads: readonly Workload[],
  samples: Samples,
): Promise<void> {
  const running = await system.start()
  try {
    await syncDisks()
    await measurePaced(running, samples)
    for (const workload of loads) {
      const load = { ...workload, client, topic: `bench-${workload.bytes}` }
      await running.createTopic(load.topic, partitions)
      await syncDisks()
      await touchFreeMemory(3 * load.records * load.bytes)
      samples.add(`produce ${load.bytes} B, ${system.name}`, await measureBroker(running, 'produce', load))
      const read = await measureBroker(running, 'consume', load, READINGS)
      samples.add(`consume ${load.bytes} B, ${system.name}`, read)
    }
  } finally {
    await running.stop()
  }
}

async function measureReading(
  systems: readonly System[],
  client: string,
  { records, bytes }: Workload,
  samples: Samples,
): Promise<void> {
  await using started = new AsyncDisposableStack()
  const backlogs: [string, Backlog][] = []
  for (const system of systems) {
    const running = started.adopt(await system.start(), (each) => each.stop())
    const backlog = await Backlog.write(running, BACKLOG_TOPICS, { client, records: 2 * records, bytes })
    await warmUp(system.name, ['with system'], async () => {
      for (let reading = 1; reading < READINGS; reading++) await backlog.readAgain()
      return await backlog.readAgain()
    })
    backlogs.push([system.name, backlog])
  }
  // Round 0 is not counted: it warms up the code that only a first group runs.
  for (let round = 0; round <= Number(flags.rounds); round++) {
    await delay(Math.max(...backlogs.map(([, backlog]) => backlog.waitMs)))
    for (const [name, backlog] of round % 2 === 0 ? backlogs : backlogs.toReversed()) {
      await syncDisks()
      const [first, second] = [await backlog.readFirst(), await backlog.readAgain()]
      if (round === 0) continue
      samples.add(`${FIRST_GROUP}, ${name}`, first)
      samples.add(`${SECOND_GROUP}, ${name}`, second)
    }
  }
}

/** 10,000 records/s of 1 KB with linger 1 ms, from the moment a record is due until a consumer has it (test/bench/paced.c). */
async function measurePaced(system: RunningSystem, samples: Samples): Promise<void> {
  await system.createTopic('paced', partitions)
  const load = [70_000, 1024, partitions, 10_000, 'linger.ms', 1].map(String)
  const command = [compiled('paced'), system.bootstrap, 'paced', ...load]
  const { p50Ms, p99Ms } = await jsonOf<{ p50Ms: number; p99Ms: number }>(command)
  samples.add(`paced, ${system.name}`, { 'p50 ms': p50Ms, 'p99 ms': p99Ms })
}

/** Start to first acknowledged record, then memory and CPU of a broker that nobody talks to. */
async function measureIdle(system: System, samples: Samples): Promise<void> {
  await syncDisks()
  const running = await system.start()
  try {
    const firstMs = await firstAcknowledgedMs(running)
    await delay(3000)
    const before = usageOf(running.pid)
    const idleSeconds = 5
    await delay(idleSeconds * 1000)
    const after = usageOf(running.pid)
    const cpu = used(before, after)
    samples.add(`idle, ${system.name}`, {
      'listening ms': running.startMs,
      'first ack ms': firstMs,
      'RSS MB': after.rssMb,
      'of it private': after.privateMb,
      'CPU % of a core': ((cpu.userSeconds + cpu.systemSeconds) / idleSeconds) * 100,
    })
  } finally {
    await running.stop()
  }
}

/** Each of the other systems beside the first one. */
function printRatios(
  samples: Samples,
  [first, ...others]: readonly System[],
  bytes: readonly number[],
): void {
  for (const other of others) {
    console.log(`\n${other.name} ÷ ${first!.name}`)
    const ratio = (row: string, column: string): string =>
      short(
        samples.median(`${row}, ${other.name}`, column) / samples.median(`${row}, ${first!.name}`, column),
      )
    for (const size of bytes) {
      for (const direction of ['produce', 'consume']) {
        const row = `${direction} ${size} B`
        console.log(
          `  ${row.padEnd(15)} records/s ${ratio(row, 'records/s')}×   broker user CPU ${ratio(row, 'broker user s/GB')}×   with system ${ratio(row, 'with system')}×`,
        )
        if (first!.name.startsWith('millrace@'))
          samples.checkCost(`${row}, ${other.name}`, `${row}, ${first!.name}`, 'broker user s/GB')
      }
    }
    if (parts.includes('idle')) {
      const idle = (column: string): string => short(samples.median(`idle, ${other.name}`, column))
      console.log(
        `  start to first acknowledged record ${ratio('idle', 'first ack ms')}×, ${idle('first ack ms')} ms   idle RSS ${ratio('idle', 'RSS MB')}×, ${idle('RSS MB')} MB`,
      )
    }
    if (!parts.includes('reading')) continue
    for (const row of [FIRST_GROUP, SECOND_GROUP])
      console.log(
        `  ${row}: rate ${ratio(row, 'records/s')}×   user and system CPU ${ratio(row, 'with system')}×`,
      )
  }
}

async function main(): Promise<void> {
  requireLinux()
  if (flags.save) requireStoredArguments(SINGLE_BROKER)
  if (flags.client !== 'librdkafka' && flags.client !== 'light')
    refuseArguments(import.meta.filename, `--client takes librdkafka or light, not ${flags.client}`)
  if (parts.some((part) => !PARTS.includes(part)))
    refuseArguments(import.meta.filename, `--parts takes some of ${PARTS.join()}, not ${flags.parts}`)
  const load = compiled('load')
  const client = flags.client === 'light' ? compiled('light') : load
  const systems = systemsNamed(flags.systems)
  const samples = new Samples()
  const loads = workloads(Number(flags.scale))
  for (let round = 0; round < Number(flags.rounds); round++) {
    for (const system of systems) {
      if (parts.includes('loads')) await measureLoads(system, client, loads, samples)
      if (parts.includes('idle')) await measureIdle(system, samples)
    }
  }
  if (parts.includes('reading')) await measureReading(systems, client, loads.at(-1)!, samples)
  samples.print(
    `${flags.client}, acks=1, linger 5 ms, ${partitions} partitions, RF 1, ${cpus().length} cores shared with the client`,
  )
  if (systems.length > 1)
    printRatios(samples, systems, parts.includes('loads') ? loads.map(({ bytes }) => bytes) : [])
  if (flags.save) saveResults(SINGLE_BROKER, samples)
}

await main()
