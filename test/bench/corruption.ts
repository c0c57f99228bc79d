/**
 * What the repair of one batch copies, and what the scrubber costs producers. The nodes are processes: 3 brokers and a
 * controller, acks=all, RF 3, flush.policy=commit, records of 1 KB. The scrubber runs only on request, at its default rate.
 *
 *   node --conditions=source test/bench/corruption.ts [--gigabytes 5] [--pairs 15]
 *
 * --pairs: how often a producer at full speed is measured while all brokers scrub, and as long again while none does.
 */
import assert from 'node:assert/strict'
import { closeSync, openSync, readdirSync, readSync, statSync, writeSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Cluster } from '../rig/cluster.ts'
import { scriptArguments } from '../rig/script-arguments.ts'

const VALUE = Buffer.alloc(1000, 'x')
const MEGABYTE = Array.from({ length: 1000 }, () => ({ value: VALUE }))
const SENDERS = 4
/** The scrubber needs four seconds for this. */
const SCRUBBED_MEGABYTES = 16
const POLL_MS = 200

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { gigabytes: { type: 'string', default: '5' }, pairs: { type: 'string', default: '15' } },
})

/** @returns megabytes a second */
async function writeWhile(
  producer: Producer,
  topic: string,
  goesOn: (megabytes: number) => boolean,
): Promise<number> {
  const startMs = performance.now()
  let megabytes = 0
  const send = async (): Promise<void> => {
    while (goesOn(megabytes)) {
      megabytes++
      await producer.sendMany(topic, MEGABYTE)
    }
  }
  await Promise.all(Array.from({ length: SENDERS }, send))
  return (1000 * megabytes) / (performance.now() - startMs)
}

async function measureRepair(
  cluster: Cluster,
  admin: Admin,
  producer: Producer,
  gigabytes: number,
): Promise<void> {
  await writeWhile(producer, 'large', (megabytes) => megabytes < 1000 * gigabytes)
  await delay(3000)
  const directory = join(cluster.node(1).data, 'large-0')
  const paths = readdirSync(directory)
    .filter((name) => name.endsWith('.log'))
    .toSorted()
    .map((name) => join(directory, name))
  const sizeBytes = paths.reduce((sum, path) => sum + statSync(path).size, 0)
  const file = openSync(paths[0]!, 'r+')
  writeSync(file, 'y', 500)
  const startMs = performance.now()
  await using consumer = new Consumer({ bootstrap: cluster.bootstrap })
  for await (const { offset, value } of consumer.read('large', { from: 'earliest' })) {
    assert.ok(offset === 0 && VALUE.equals(value!), 'the first record has changed')
    break
  }
  const readMs = performance.now() - startMs
  // The open file shows the repair only if the segment was not copied.
  const byte = Buffer.alloc(1)
  readSync(file, byte, 0, 1, 500)
  closeSync(file)
  assert.equal(byte.toString(), 'x')
  const { copiedBytes } = (await admin.describeScrub({ nodeId: 1 })).nodes[0]!.partitions
  const percent = ((100 * copiedBytes) / sizeBytes).toFixed(4)
  console.log(
    `repair: ${copiedBytes} of ${sizeBytes} bytes copied (${percent} %); the reader waited ${readMs.toFixed(0)} ms`,
  )
}

async function measureScrub(admin: Admin, producer: Producer, pairs: number): Promise<void> {
  await writeWhile(producer, 'scrubbed', (megabytes) => megabytes < SCRUBBED_MEGABYTES)
  // Both halves of a pair ask for the status, so that only the scrub differs.
  const rateUntil = async (isOver: (isScrubbing: boolean) => boolean): Promise<number> => {
    const state = { isOver: false }
    const rate = writeWhile(producer, 'load', () => !state.isOver)
    while (!state.isOver) {
      await delay(POLL_MS)
      const { nodes } = await admin.describeScrub()
      state.isOver = isOver(nodes.some(({ requestedTopics }) => requestedTopics.length > 0))
    }
    return rate
  }
  const ratios: number[] = []
  for (let pair = 0; pair < pairs; pair++) {
    await admin.startScrub({ topic: 'scrubbed' })
    const startMs = performance.now()
    const scrubbing = await rateUntil((isScrubbing) => !isScrubbing)
    const endMs = 2 * performance.now() - startMs
    const idle = await rateUntil(() => performance.now() + POLL_MS / 2 >= endMs)
    console.log(`  ${scrubbing.toFixed(0)} MB/s with the scrubber, ${idle.toFixed(0)} MB/s without`)
    ratios.push(scrubbing / idle)
  }
  ratios.sort((a, b) => a - b)
  const [low, median, high] = [0.25, 0.5, 0.75].map((rank) => ratios[Math.floor(rank * pairs)]!.toFixed(3))
  console.log(
    `scrub: ${median}× the write rate without it (median of ${pairs} pairs; quartiles ${low} and ${high})`,
  )
}

const [gigabytes, pairs] = [Number(flags.gigabytes), Number(flags.pairs)]
if (!(gigabytes >= 0 && Number.isInteger(pairs) && pairs >= 0))
  throw new Error('--gigabytes and --pairs take numbers; 0 leaves that part out')
const settings = { 'log.scrub.enable': false, 'log.retention.check.interval.ms': 500 }
await using cluster = await Cluster.start({ controllers: 1, settings })
await using admin = cluster.admin()
await using producer = new Producer({ bootstrap: cluster.bootstrap })
const assignments = [[1, 2, 3]]
const bounded = {
  'segment.bytes': String(2 ** 26),
  'retention.bytes': String(2 ** 27),
  'file.delete.delay.ms': '0',
}
await admin.createTopics([
  { name: 'large', assignments },
  { name: 'scrubbed', assignments },
  { name: 'load', assignments, configs: bounded },
])
console.log(
  `acks=all, RF 3, flush.policy=commit, records of 1 KB, sends of 1 MB, ${availableParallelism()} cores`,
)
if (pairs > 0) await measureScrub(admin, producer, pairs)
if (gigabytes > 0) await measureRepair(cluster, admin, producer, gigabytes)
