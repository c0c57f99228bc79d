/**
 * Measures a long-running consumer's time, CPU and peak memory for one million and for ten million records, read with
 * `for await`. Exits with 1 if memory grows with the work, or CPU faster than it. `--megabytes-max` adds your own limit.
 *
 *   node --conditions=source test/bench/consumer-memory.ts [--bytes 100] [--megabytes-max N]
 */
import { execFileSync } from 'node:child_process'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { scriptArguments } from '../rig/script-arguments.ts'
import { millrace, requireLinux } from '../rig/system.ts'
import { check, checkGrowth } from './verdict.ts'

const TOPIC = 'memory'
const PARTITIONS = 2
const RECORDS = [1_000_000, 10_000_000]

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    bytes: { type: 'string', default: '100' },
    'megabytes-max': { type: 'string' },
    /** `BOOTSTRAP,RECORDS`: reads and prints its own figures; how this program calls itself. */
    run: { type: 'string' },
  },
})

interface Reading {
  readonly records: number
  readonly seconds: number
  readonly cpuSeconds: number
  readonly peakMegabytes: number
}

async function read(bootstrap: string, records: number): Promise<Reading> {
  await using consumer = new Consumer({ bootstrap })
  const startedMs = performance.now()
  const before = process.cpuUsage()
  let [count, bytes] = [0, 0]
  for await (const { value } of consumer.read(TOPIC, { from: 'earliest' })) {
    bytes += value!.length
    if (++count === records) break
  }
  if (bytes === 0) throw new Error('nothing was read')
  const { user, system } = process.cpuUsage(before)
  return {
    records,
    seconds: (performance.now() - startedMs) / 1000,
    cpuSeconds: (user + system) / 1e6,
    peakMegabytes: process.resourceUsage().maxRSS / 1024,
  }
}

function* all(value: string): Generator<{ readonly value: string }> {
  for (let index = 0; index < Math.max(...RECORDS); index++) yield { value }
}

async function main(): Promise<void> {
  requireLinux()
  const system = await millrace('os').start()
  const readings: Reading[] = []
  try {
    await system.createTopic(TOPIC, PARTITIONS)
    await using producer = new Producer({ bootstrap: system.bootstrap })
    const value = 'x'.repeat(Number(flags.bytes))
    await producer.sendMany(TOPIC, all(value))
    for (const records of RECORDS) {
      const args = [...process.execArgv, import.meta.filename, '--run', `${system.bootstrap},${records}`]
      readings.push(JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Reading)
    }
  } finally {
    await system.stop()
  }
  console.log(`for await over records of ${flags.bytes} B, ${PARTITIONS} partitions, the client's process:`)
  for (const { records, seconds, cpuSeconds, peakMegabytes } of readings) {
    const cpu = `CPU ${cpuSeconds.toFixed(2)} s`
    console.log(`${records} records: ${seconds.toFixed(2)} s, ${cpu}, peak ${peakMegabytes.toFixed(0)} MiB`)
  }
  checkReadings(readings)
}

/** Time and CPU may grow as the work does, memory may not. */
function checkReadings(readings: readonly Reading[]): void {
  const [few, many] = readings as [Reading, Reading]
  checkGrowth('CPU', many.cpuSeconds / few.cpuSeconds, many.records / few.records)
  checkGrowth('memory', many.peakMegabytes / few.peakMegabytes, 1)
  const limit = flags['megabytes-max']
  if (limit !== undefined) check(many.peakMegabytes <= Number(limit), `more than ${limit} MiB`)
}

if (flags.run === undefined) await main()
else {
  const [bootstrap, records] = flags.run.split(',') as [string, string]
  console.log(JSON.stringify(await read(bootstrap, Number(records))))
}
