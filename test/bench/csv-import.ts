/**
 * Measures the peak memory and CPU time of `millrace produce --csv` for a file and for one of a tenth of its size. Exits with 1
 * if a record is missing, if memory grows with the file, or if CPU time grows faster than it. Needs `tsc -b`.
 *
 *   node --conditions=source test/bench/csv-import.ts [--megabytes 1000]
 */
import { execFile } from 'node:child_process'
import { appendFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { scriptArguments } from '../rig/script-arguments.ts'
import { millrace, requireLinux } from '../rig/system.ts'
import { check, checkGrowth } from './verdict.ts'

const MAIN = join(import.meta.dirname, '../../packages/cli/dist/main.js')
const TOPIC = 'orders'
const PARTITIONS = 2
const NOTE = 'Leave it at the door, and ring twice. '.repeat(3)
const REPORT_USAGE =
  'data:text/javascript,process.on("exit", () => console.log(JSON.stringify(process.resourceUsage())))'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { megabytes: { type: 'string', default: '1000' } },
})

interface Load {
  readonly peakMebibytes: number
  readonly cpuSeconds: number
}

/** Returns the number of rows. */
function writeOrders(path: string, megabytes: number): number {
  writeFileSync(path, 'id;customer;price;paid;day;note\n')
  let rows = 0
  for (let bytes = 0; bytes < megabytes * 1e6;) {
    let text = ''
    for (let left = 1000; left > 0; left--, rows++)
      text += `${rows};Customer ${rows % 9973};${rows % 1000},50;true;2024-12-31;"${NOTE}${rows % 50 === 0 ? '\nThanks' : ''}"\n`
    appendFileSync(path, text)
    bytes += text.length
  }
  return rows
}

async function load(bootstrap: string, megabytes: number): Promise<Load> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-csv-import-'))
  const file = join(directory.path, 'orders.csv')
  const rows = writeOrders(file, megabytes)
  const produce = ['produce', TOPIC, '--csv', '--key-column', 'id', '--file', file, '--output', 'json']
  const args = ['--import', REPORT_USAGE, MAIN, ...produce, '--bootstrap', bootstrap]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  const [result = '', usage = ''] = stdout.split('\n')
  const { records } = JSON.parse(result) as { records: number }
  check(records === rows, `${rows} rows became ${records} records`)
  const { maxRSS, userCPUTime, systemCPUTime } = JSON.parse(usage) as NodeJS.ResourceUsage
  const [peakMebibytes, cpuSeconds] = [maxRSS / 1024, (userCPUTime + systemCPUTime) / 1e6]
  console.log(
    `${megabytes} MB, ${rows} rows: peak ${peakMebibytes.toFixed(0)} MiB, CPU ${cpuSeconds.toFixed(1)} s`,
  )
  return { peakMebibytes, cpuSeconds }
}

requireLinux()
const system = await millrace('os').start()
try {
  await system.createTopic(TOPIC, PARTITIONS)
  console.log(
    `produce --csv without a schema: acks=all, one broker, flush.policy=os, ${PARTITIONS} partitions, ${availableParallelism()} cores`,
  )
  const small = await load(system.bootstrap, Number(flags.megabytes) / 10)
  const large = await load(system.bootstrap, Number(flags.megabytes))
  const [memory, cpu] = [large.peakMebibytes / small.peakMebibytes, large.cpuSeconds / small.cpuSeconds]
  console.log(`ten times the file: ${memory.toFixed(2)}× the memory, ${cpu.toFixed(1)}× the CPU time`)
  checkGrowth('memory', memory, 1)
  checkGrowth('CPU', cpu, 10)
} finally {
  await system.stop()
}
