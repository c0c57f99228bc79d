/**
 * The smoke test of every platform: a broker process with real syncs, from its first record to a restart after a crash.
 * Copy this directory into a project that has `millrace` installed, and run this file. It prints each step that passes.
 *
 * It avoids `await using`, which Node 22 can't parse.
 */
import assert from 'node:assert/strict'
import { appendFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin, Consumer, nullable, Producer, string, topic } from 'millrace'
import { BOOTSTRAP, SmokeBroker } from './smoke-broker.ts'

interface Entry {
  readonly partition: number
  readonly offset: number
  readonly key: string
  readonly value: string | null
}

const WAIT_MS = 240_000
const CLIENT = {
  bootstrap: BOOTSTRAP,
  requestTimeoutMs: WAIT_MS / 2,
  connectTimeoutMs: WAIT_MS,
  noBrokerTimeoutMs: WAIT_MS,
  apiTimeoutMs: WAIT_MS,
}
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
const PARTITIONS = 4
const SEGMENT_BYTES = 1024 ** 2
/** Two such values don't fit into one segment. */
const LARGE = 'x'.repeat(SEGMENT_BYTES * 0.6)

const data = mkdtempSync(join(tmpdir(), 'millrace Zoë '))
const broker = new SmokeBroker(data)
const admin = new Admin(CLIENT)
/** The records that each topic must have. */
const expected = new Map<string, Entry[]>()

const STEPS = {
  async start(): Promise<void> {
    await broker.start()
  },

  async produce(): Promise<void> {
    await create('orders', PARTITIONS)
    for (const codec of CODECS) await send('orders', orders(codec), codec)
  },

  async 'consume in a group'(): Promise<void> {
    await assertGroupReads(expected.get('orders')!)
  },

  async 'names that differ in case'(): Promise<void> {
    await create('Orders', PARTITIONS)
    await send('Orders', orders('upper case'))
    await assertAllTopics()
  },

  async retention(): Promise<void> {
    await create('clicks', 1)
    for (const key of ['a', 'b', 'c']) await send('clicks', [{ partition: 0, key, value: LARGE }])
    await assertTopic('clicks')
    assert.equal(segments('clicks-0').length, 3)
    await admin.alterConfigs([
      { type: 'topic', name: 'clicks', set: { 'retention.bytes': `${LARGE.length}` } },
    ])
    expected.get('clicks')!.splice(0, 2)
    await eventually(() => assert.equal(segments('clicks-0').length, 1))
    await assertTopic('clicks')
  },

  async compaction(): Promise<void> {
    await create('prices', 1, { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' })
    const replaced = { tea: LARGE, milk: '2' }
    const kept = { rice: '5', tea: `${LARGE}4`, milk: null, salt: LARGE }
    for (const [key, value] of [...Object.entries(replaced), ...Object.entries(kept)])
      await send('prices', [{ partition: 0, key, value }])
    expected.get('prices')!.splice(0, 2)
    await eventually(() => assertTopic('prices'))
  },

  async 'topic deletion'(): Promise<void> {
    await create('drafts', PARTITIONS)
    await send('drafts', orders('deleted'))
    await assertTopic('drafts')
    await admin.deleteTopics(['drafts'])
    await create('drafts', 1)
    await send('drafts', [{ partition: 0, key: 'new', value: 'kept' }])
    await assertTopic('drafts')
    const directories = (): string[] => readdirSync(data).filter((name) => name.startsWith('drafts'))
    await eventually(() => assert.deepEqual(directories(), ['drafts-0']))
  },

  async 'kill, a damaged tail and a restart'(): Promise<void> {
    const unread = await send('orders', orders('before the kill'))
    await broker.kill()
    const segment = segments('orders-0').at(-1)!
    const intact = readFileSync(segment)
    // A torn write: the header of a batch, and only a part of its records.
    appendFileSync(segment, intact.subarray(0, 100))
    await broker.start()
    await assertAllTopics()
    assert.ok(readFileSync(segment).equals(intact), 'recovery removes the torn write, and nothing else')
    await assertGroupReads([...unread, ...(await send('orders', orders('after the restart')))])
  },

  'no error in the log'(): void {
    // These levels are info and warn. A runtime's own warnings have no level, so they count too.
    const unexpected = broker.log.split('\n').filter((line) => !/^(\{"level":[34]0,|$)/.test(line))
    assert.deepEqual(unexpected, [])
  },
}

try {
  for (const [name, step] of Object.entries(STEPS)) {
    await step()
    console.log(`ok: ${name}`)
  }
  const { bun, deno, node } = process.versions
  const runtime = bun ? `Bun ${bun}` : deno ? `Deno ${deno}` : `Node ${node}`
  const disk = existsSync(join(data, 'PRICES-0')) ? 'case-insensitive' : 'case-sensitive'
  console.log(`passed: ${runtime}, ${process.platform}-${process.arch}, ${disk}`)
} catch (error) {
  // The broker's log explains most failures.
  console.error(broker.log, error)
  process.exitCode = 1
} finally {
  await admin.close()
  await broker.kill()
  rmSync(data, { recursive: true, maxRetries: 10 })
}

function typed(name: string) {
  return topic(name, { key: string(), value: nullable(string()) })
}

function orders(label: string): Omit<Entry, 'offset'>[] {
  return Array.from({ length: 40 }, (_, index) => ({
    partition: index % PARTITIONS,
    key: `${label} ${index}`,
    value: `Zoë pays ${index} €\r\n`.repeat(20),
  }))
}

async function create(name: string, partitions: number, configs: Record<string, string> = {}): Promise<void> {
  const created = { name, partitions, configs: { 'segment.bytes': `${SEGMENT_BYTES}`, ...configs } }
  // Under emulation the response can be so late that the request is sent again.
  await admin.createTopics([created], { ifNotExists: true })
  expected.set(name, [])
}

/** @returns the records, with the offsets that they must have got */
async function send(
  name: string,
  records: readonly Omit<Entry, 'offset'>[],
  compression: (typeof CODECS)[number] = 'none',
): Promise<Entry[]> {
  const producer = new Producer({ ...CLIENT, deliveryTimeoutMs: WAIT_MS, compression })
  try {
    await Promise.all(records.map((record) => producer.send(typed(name), record)))
  } finally {
    await producer.close()
  }
  const entries = expected.get(name)!
  for (const record of records) {
    const last = entries.findLast(({ partition }) => partition === record.partition)
    entries.push({ ...record, offset: (last?.offset ?? -1) + 1 })
  }
  return entries.slice(-records.length)
}

async function assertAllTopics(): Promise<void> {
  for (const name of expected.keys()) await assertTopic(name)
}

async function assertTopic(name: string): Promise<void> {
  const consumer = new Consumer(CLIENT)
  try {
    const reader = consumer.read(typed(name), { from: 'earliest', until: 'end' })
    assert.deepEqual(comparable(await Array.fromAsync(reader)), comparable(expected.get(name)!))
  } finally {
    await consumer.close()
  }
}

/** A new member of the group must get exactly `entries`, and commits them. */
async function assertGroupReads(entries: readonly Entry[]): Promise<void> {
  const consumer = new Consumer({ ...CLIENT, group: 'billing' })
  try {
    const reader = consumer.subscribe(typed('orders'), {
      commit: 'manual',
      signal: AbortSignal.timeout(WAIT_MS),
    })
    const read: Entry[] = []
    for await (const message of reader) if (read.push(message) === entries.length) break
    assert.deepEqual(comparable(read), comparable(entries))
    await reader.commit()
  } finally {
    await consumer.close()
  }
}

/** Keeps the order within each partition, and abbreviates large values for the message of a failure. */
function comparable(entries: readonly Entry[]): unknown[] {
  return entries
    .toSorted((a, b) => a.partition - b.partition)
    .map(({ partition, offset, key, value }) => [partition, offset, key, value?.replace(LARGE, '<large>')])
}

/** Includes segments that were renamed for deletion. */
function segments(partition: string): string[] {
  const names = readdirSync(join(data, partition)).filter((name) => name.includes('.log'))
  return names.sort().map((name) => join(data, partition, name))
}

async function eventually(check: () => void | Promise<void>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS
  while (performance.now() < deadlineMs) {
    try {
      return await check()
    } catch (error) {
      // A failed assertion only means that the broker's background work has not ended.
      if (!(error instanceof assert.AssertionError)) throw error
    }
    await delay(1000)
  }
  await check()
}
