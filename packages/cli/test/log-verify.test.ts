/** `log verify` on copies of a real node's directory. */
import {
  cpSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Admin, Producer, startServer } from '../src/index.ts'
import { callCli } from './run-cli.ts'

const PATIENT = { noBrokerTimeoutMs: 60_000 }
const SETTINGS = {
  listeners: '127.0.0.1:0',
  shards: 0,
  'offsets.topic.num.partitions': 1,
  'log.dir.reserve.bytes': 0,
}
const root = mkdtempSync(join(tmpdir(), 'millrace-verify-'))
const [stopped, live] = [join(root, 'stopped'), join(root, 'live')]
let whileRunning: Awaited<ReturnType<typeof callCli>>
let copies = 0

beforeAll(async () => {
  await using server = await startServer({ settings: { ...SETTINGS, 'log.dirs': stopped } })
  await using admin = new Admin({ bootstrap: server.bootstrap, ...PATIENT })
  await using producer = new Producer({ bootstrap: server.bootstrap, ...PATIENT })
  const configs = { 'segment.bytes': '1048576' }
  await admin.createTopics([
    { name: 'orders', partitions: 1, configs },
    { name: 'trimmed', partitions: 1, configs },
    { name: 'table', partitions: 1, configs: { ...configs, 'cleanup.policy': 'compact' } },
  ])
  // Each topic gets three segments of two batches.
  for (const topic of ['orders', 'trimmed', 'table'])
    for (let index = 0; index < 6; index++)
      await producer.send(topic, { key: `k${index}`, value: Buffer.alloc(400_000) })
  await admin.deleteRecords([{ topic: 'trimmed', partition: 0, before: 2 }])
  cpSync(stopped, live, { recursive: true, filter: isStored })
  whileRunning = await callCli(['log', 'verify', stopped])
})
afterAll(() => rmSync(root, { recursive: true }))

/** Leaves out the lock's socket, and temporary files, which may vanish during the copy. */
function isStored(path: string): boolean {
  return !path.endsWith('.tmp') && lstatSync(path, { throwIfNoEntry: false })?.isSocket() === false
}

function copyOf(directory: string): string {
  const copy = join(root, `copy-${copies++}`)
  cpSync(directory, copy, { recursive: true })
  return copy
}

function segment(log: string, baseOffset: number): string {
  return join(log, `${String(baseOffset).padStart(20, '0')}.log`)
}

function removeSegment(log: string, baseOffset: number): void {
  const stem = segment(log, baseOffset).slice(0, -'log'.length)
  for (const name of readdirSync(log)) if (join(log, name).startsWith(stem)) rmSync(join(log, name))
}

/** Flips a bit in the header of a segment's second batch. */
function flip(path: string, byte: number): void {
  const bytes = readFileSync(path)
  bytes[12 + bytes.readInt32BE(8) + byte]! ^= 0x10
  writeFileSync(path, bytes)
}

async function verify(path: string): Promise<{ code: number; ok: boolean; losses: unknown[] }> {
  const { code, stdout } = await callCli(['log', 'verify', path, '--output', 'json'])
  return { code, ...JSON.parse(stdout) }
}

const INTACT = { code: 0, ok: true, losses: [] }
const DAMAGED = { code: 1, ok: false }

test('passes an intact directory, each of its logs, with or without the node, and each segment', async () => {
  for (const node of [stopped, live]) {
    expect(await verify(node)).toMatchObject(INTACT)
    for (const log of ['orders-0', 'trimmed-0', '__cluster_metadata-0'].map((name) => join(node, name))) {
      const segments = readdirSync(log).filter((name) => name.endsWith('.log'))
      for (const path of [log, copyOf(log), ...segments.map((name) => join(log, name))])
        expect(await verify(path), path).toMatchObject(INTACT)
    }
  }
})

test("passes a running node's directory, and says that the check is not complete", () => {
  expect(whileRunning).toMatchObject({ code: 0, stderr: expect.stringContaining('is in use') })
})

test.each<[string, string, (log: string) => void]>([
  ['the first segment is missing', 'orders-0', (log) => removeSegment(log, 0)],
  ['a middle segment is missing', 'orders-0', (log) => removeSegment(log, 2)],
  ['a middle segment is missing', 'table-0', (log) => removeSegment(log, 2)],
  ['the last segment is missing', 'orders-0', (log) => removeSegment(log, 4)],
  ['the last segment is empty', 'orders-0', (log) => truncateSync(segment(log, 4), 0)],
  ["a segment's last offset is wrong", 'orders-0', (log) => flip(segment(log, 2), 6)],
  ["the log's last offset is wrong", 'table-0', (log) => flip(segment(log, 4), 6)],
  ['a leader epoch is wrong', 'orders-0', (log) => flip(segment(log, 4), 15)],
  ['a record is corrupt', 'orders-0', (log) => flip(segment(log, 0), 1000)],
])('fails if %s in %s, also for that partition alone', async (_, name, damage) => {
  const node = copyOf(stopped)
  const log = join(node, name)
  damage(log)
  for (const path of [node, log, copyOf(log)]) expect(await verify(path), path).toMatchObject(DAMAGED)
  expect(await verify(join(node, 'trimmed-0'))).toMatchObject(INTACT)
})

test("passes the gaps that Kafka's compaction leaves, but not in Millrace's logs, nor Kafka's corrupt batches", async () => {
  const log = copyOf(join(stopped, 'table-0'))
  for (const [baseOffset, kept] of [
    [0, 0],
    [2, 1],
  ] as const) {
    const bytes = readFileSync(segment(log, baseOffset))
    const size = bytes.length / 2
    writeFileSync(segment(log, baseOffset), bytes.subarray(kept * size, (kept + 1) * size))
  }
  const metadata = join(log, 'partition.metadata')
  const asKafkaWrites = readFileSync(metadata, 'utf8').split('\ncrc32c')[0]!
  // A file that an operator has restored by hand has no checksum either.
  writeFileSync(metadata, `${asKafkaWrites}\n`)
  expect(await verify(log)).toMatchObject(DAMAGED)
  writeFileSync(metadata, asKafkaWrites)
  for (const path of [log, segment(log, 0), segment(log, 2)])
    expect(await verify(path), path).toMatchObject(INTACT)
  flip(segment(log, 4), 1000)
  expect(await verify(log)).toMatchObject(DAMAGED)
})

test("only warns of a group's offset beyond the end of a log that was closed cleanly", async () => {
  const node = copyOf(stopped)
  {
    await using server = await startServer({ settings: { ...SETTINGS, 'log.dirs': node } })
    await using admin = new Admin({ bootstrap: server.bootstrap, ...PATIENT })
    await admin.alterGroupOffsets('early', [{ topic: 'orders', partition: 0, offset: 100 }])
  }
  const warned = { code: 0, stderr: expect.stringContaining('Group early') }
  expect(await callCli(['log', 'verify', node])).toMatchObject(warned)
  rmSync(join(node, '.kafka_cleanshutdown'))
  expect(await verify(node)).toMatchObject({ ...DAMAGED, losses: [{ directory: 'orders-0' }] })
})

test('lists the offsets that log repair finds to be lost, and changes nothing', async () => {
  const node = copyOf(stopped)
  removeSegment(join(node, 'trimmed-0'), 2)
  rmSync(join(node, 'orders-0'), { recursive: true })
  const names = readdirSync(node, { recursive: true })
  const { losses } = await verify(node)
  expect(losses).toMatchObject([
    { directory: 'trimmed-0', lost: [{ firstOffset: 2, lastOffset: 3 }] },
    { directory: 'orders-0', lost: [{ firstOffset: 0, lastOffset: 5 }] },
  ])
  const repair = await callCli(['log', 'repair', node, '--output', 'json'])
  expect(JSON.parse(repair.stdout).partitions).toHaveLength(2)
  expect(readdirSync(node, { recursive: true })).toEqual(names)
})

test('fails for a copy of a running node that lacks a segment', async () => {
  for (const baseOffset of [0, 2]) {
    const node = copyOf(live)
    removeSegment(join(node, 'orders-0'), baseOffset)
    expect(await verify(node)).toMatchObject(DAMAGED)
  }
})

test.each<[string, (log: string) => void]>([
  ['is missing', (log) => rmSync(log, { recursive: true })],
  ['has no segment', (log) => removeSegment(log, 0)],
  ['is empty', (log) => truncateSync(segment(log, 0), 0)],
])('fails if the metadata log %s', async (_, damage) => {
  const node = copyOf(stopped)
  damage(join(node, '__cluster_metadata-0'))
  expect(await verify(node)).toMatchObject({ ...DAMAGED, losses: [{ directory: '__cluster_metadata-0' }] })
})

test('fails if meta.properties and its copy are missing, but not for a partition alone', async () => {
  const node = copyOf(stopped)
  rmSync(join(node, 'meta.properties'))
  expect(await verify(node)).toMatchObject(INTACT)
  rmSync(join(node, 'meta.properties.copy'))
  expect(await verify(node)).toMatchObject({ ...DAMAGED, losses: [{ directory: '.' }] })
  for (const name of ['orders-0', '__cluster_metadata-0'])
    expect(await verify(join(node, name)), name).toMatchObject(INTACT)
})

test("notices a missing last segment without the node's checkpoints", async () => {
  const node = copyOf(stopped)
  for (const name of readdirSync(node)) if (name.includes('-checkpoint')) rmSync(join(node, name))
  expect(await verify(node)).toMatchObject(INTACT)
  const log = join(node, 'orders-0')
  removeSegment(log, 4)
  for (const path of [node, log]) expect(await verify(path), path).toMatchObject(DAMAGED)
})

test.each([
  ['offset', 6],
  ['leader epoch', 15],
  ['record', 1000],
])('fails for a single segment with a wrong %s, but not for its neighbours', async (_, byte) => {
  const log = join(copyOf(stopped), 'orders-0')
  flip(segment(log, 2), byte)
  const results = []
  for (const baseOffset of [0, 2, 4]) results.push(await verify(segment(log, baseOffset)))
  expect(results).toMatchObject([INTACT, DAMAGED, INTACT])
})
