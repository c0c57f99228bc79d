/**
 * One broker with a log of N and of 10 N gigabytes: what it costs to write it, to read anywhere in it by offset and by
 * time, and to open it again after SIGTERM (clean mark: nothing is scanned) and after SIGKILL (everything above the
 * recovery point is). Exit code 1: something grows faster than the log.
 *
 *   node --conditions=source test/bench/recovery.ts [--gigabytes 1] [--checkpoints]
 *
 * The recovery point is kept at the log's start by a checkpoint interval longer than the run, so that the whole log
 * lies above it: the worst case. `--checkpoints` writes checkpoints at the normal interval. Files are in the page cache
 * as far as they fit.
 */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Growth } from '../rig/growth.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { compiled, jsonOf, requireLinux } from '../rig/system.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    gigabytes: { type: 'string', default: '1' },
    checkpoints: { type: 'boolean', default: false },
  },
})

const FACTOR = 10
const TOPIC = 'bulk'
const RECORD_BYTES = 1024
const PARTITIONS = 2
const READS = 200
const NEVER_MS = 86_400_000
const growth = new Growth(FACTOR)

function logGigabytes(data: string): number {
  const bytes = readdirSync(data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.log'))
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0)
  return bytes / 1e9
}

async function readAnywhere(bootstrap: string): Promise<void> {
  await using admin = new Admin({ bootstrap })
  await using consumer = new Consumer({ bootstrap, maxBytes: 64 * 1024 })
  const [end] = await admin.listOffsets([{ topic: TOPIC, partition: 0, at: 'latest' }])
  for (let index = 0; index < READS; index++) {
    const offset = Math.floor((Number(end!.offset) * index) / READS)
    for await (const message of consumer.read(TOPIC, { from: { offset }, partitions: [0] })) {
      if (message.offset !== offset) throw new Error(`offset ${message.offset} instead of ${offset}`)
      break
    }
  }
}

async function findAnywhen(bootstrap: string, fromMs: number, toMs: number): Promise<void> {
  await using admin = new Admin({ bootstrap })
  for (let index = 0; index < READS; index++) {
    const timestamp = Math.floor(fromMs + ((toMs - fromMs) * index) / READS)
    const [found] = await admin.listOffsets([{ topic: TOPIC, partition: 0, at: { timestamp } }])
    if (found === undefined) throw new Error(`nothing is found at ${timestamp}`)
  }
}

async function run(gigabytes: number): Promise<void> {
  const load = compiled('load')
  const data = mkdtempSync(join(tmpdir(), 'millrace-recovery-'))
  const held = {
    'log.flush.offset.checkpoint.interval.ms': NEVER_MS,
    'replica.high.watermark.checkpoint.interval.ms': NEVER_MS,
  }
  const config = { 'num.partitions': PARTITIONS, ...(flags.checkpoints ? {} : held) }
  const broker = await BrokerProcess.start({ data, flush: 'os', config, startTimeoutMs: 600_000 })
  try {
    const { bootstrap } = broker
    growth.beginSize()
    const records = String(Math.round((gigabytes * 1e9) / RECORD_BYTES))
    const fromMs = Date.now()
    await growth.measure('write', broker, () =>
      jsonOf([load, 'produce', bootstrap, TOPIC, records, String(RECORD_BYTES), String(PARTITIONS)]),
    )
    const toMs = Date.now()
    const constant = { isConstant: true }
    await growth.measure(`read at ${READS} offsets`, broker, () => readAnywhere(bootstrap), constant)
    await growth.measure(`find ${READS} times`, broker, () => findAnywhen(bootstrap, fromMs, toMs), constant)
    await broker.kill()
    const start = (): Promise<void> => broker.startAgain()
    await growth.measure('start after SIGKILL', broker, start, { isNewProcess: true })
    await broker.stop()
    await growth.measure('start after SIGTERM', broker, start, { isNewProcess: true })
    await broker.stop()
    console.error(`log of ${logGigabytes(data).toFixed(2)} GB in ${PARTITIONS} partitions`)
  } finally {
    if (broker.alive) await broker.kill()
    rmSync(data, { recursive: true, force: true })
  }
}

requireLinux()
const gigabytes = Number(flags.gigabytes)
await run(gigabytes)
await run(gigabytes * FACTOR)
check(growth.print([`${gigabytes} GB`, `${gigabytes * FACTOR} GB`]), 'a cost grows too fast with the log')
