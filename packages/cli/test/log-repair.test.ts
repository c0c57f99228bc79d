/** Folders with files from different moments, as in a copy of a running node. */
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { PATIENT as PATIENT_NODES } from '../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { sampledTests } from '../../../test/rig/volume.ts'
import { Admin, Consumer, Producer, startCluster, startServer } from '../src/index.ts'
import { callCli } from './run-cli.ts'

const PATIENT = { noBrokerTimeoutMs: 60_000 }
const ORDERS = { topic: 'orders', partition: 0 }
const SEGMENT = '00000000000000000000.log'
const root = mkdtempSync(join(tmpdir(), 'millrace-repair-'))
/** The folder after 3 records, and after 6 records and a group's commit of offset 5. */
const [early, late] = [join(root, 'early'), join(root, 'late')]
let copies = 0

function start(folder: string): ReturnType<typeof startServer> {
  const settings = {
    'log.dirs': folder,
    listeners: '127.0.0.1:0',
    shards: 0,
    'offsets.topic.num.partitions': 1,
    'log.dir.reserve.bytes': 0,
  }
  return startServer({ settings })
}

async function send(
  bootstrap: string,
  values: readonly string[],
  deliveryTimeoutMs = 60_000,
): Promise<number[]> {
  await using producer = new Producer({ bootstrap, deliveryTimeoutMs, ...PATIENT })
  const offsets: number[] = []
  for (const value of values) offsets.push((await producer.send('orders', { partition: 0, value })).offset)
  return offsets
}

async function readOrders(bootstrap: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrap, ...PATIENT })
  const read: string[] = []
  for await (const { offset, value } of consumer.read('orders', { from: 'earliest', until: 'end' }))
    read.push(`${offset}${String(value)}`)
  return read
}

/** A copy of `late` that has these paths from `early`. */
function mixed(...paths: string[]): string {
  const folder = join(root, `copy-${copies++}`)
  cpSync(late, folder, { recursive: true })
  for (const path of paths.flatMap((each) =>
    each.endsWith('-offset-checkpoint') ? [each, `${each}.copy`] : each,
  )) {
    rmSync(join(folder, path), { recursive: true })
    cpSync(join(early, path), join(folder, path), { recursive: true })
  }
  return folder
}

function contentsOf(folder: string): unknown {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
  return paths.map((path) => [path, statSync(path).isFile() ? readFileSync(path, 'base64') : null])
}

async function repair(folder: string, ...flags: string[]): Promise<unknown> {
  const { code, stdout, stderr } = await callCli(['log', 'repair', folder, '--output', 'json', ...flags])
  expect(code, stderr).toBe(0)
  return JSON.parse(stdout)
}

beforeAll(async () => {
  const first = await start(late)
  await send(first.bootstrap, ['a', 'b', 'c'])
  await first.close()
  cpSync(late, early, { recursive: true })
  await using second = await start(late)
  await send(second.bootstrap, ['d', 'e', 'f'])
  await using admin = new Admin({ bootstrap: second.bootstrap, ...PATIENT })
  await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset: 5 }])
})
afterAll(() => rmSync(root, { recursive: true }))

test('a log that ends too early names the command, which shows the loss and accepts it', async () => {
  const folder = mixed('orders-0')
  const damaged = await start(folder)
  await expect(send(damaged.bootstrap, ['x'], 3000)).rejects.toThrow('millrace log repair')
  expect((await callCli(['log', 'repair', folder, '--execute'])).stderr).toContain('is in use')
  await damaged.close()

  const before = contentsOf(folder)
  const { stdout, stderr } = await callCli(['log', 'repair', folder])
  expect(stdout).toContain('orders-0 lacks offsets 3 to 5')
  expect(stdout).toContain('The group billing has committed offset 5')
  expect(stderr).toContain('--execute')
  expect(contentsOf(folder)).toEqual(before)

  const partitions = [{ ...ORDERS, lost: [{ firstOffset: 3, lastOffset: 5 }] }]
  expect(await repair(folder, '--execute')).toMatchObject({ executed: true, partitions })
  expect(await repair(folder)).toMatchObject({ executed: false, partitions: [], metadata: null })
  await using server = await start(folder)
  expect(await readOrders(server.bootstrap)).toEqual(['0a', '1b', '2c'])
  await send(server.bootstrap, ['g'])
  expect(await readOrders(server.bootstrap)).toEqual(['0a', '1b', '2c', '6g'])
})

sampledTests(1, [
  ['the high watermark', ['recovery-point-offset-checkpoint'], 6],
  ["a group's offset", ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint'], 5],
])('a loss that only %s shows is found, and its offsets are not used again', async (_, checkpoints, end) => {
  const folder = mixed('orders-0', ...checkpoints)
  await repair(folder, '--execute')
  await using server = await start(folder)
  expect(await send(server.bootstrap, ['g'])).toEqual([end])
})

test("a partition's missing folder is a loss of all its records", async () => {
  const folder = mixed()
  rmSync(join(folder, 'orders-0'), { recursive: true })
  expect(await repair(folder, '--execute')).toMatchObject({
    partitions: [{ lost: [{ firstOffset: 0, lastOffset: 5 }] }],
  })
  expect(await repair(folder)).toMatchObject({ partitions: [] })
})

test('the only controller starts again after the end of its metadata log is given up', async () => {
  const folder = mixed(`__cluster_metadata-0/${SEGMENT}`)
  await expect(start(folder)).rejects.toMatchObject({ hint: expect.stringContaining('millrace log repair') })
  expect(await repair(folder, '--execute')).toMatchObject({
    metadata: { isAcceptable: true },
    partitions: [],
  })
  await using server = await start(folder)
  await send(server.bootstrap, ['g'])
  expect(await readOrders(server.bootstrap)).toEqual(['0a', '1b', '2c', '3d', '4e', '5f', '6g'])
})

test('metadata that is older than the logs gives no producer id out again', async () => {
  const folder = mixed('__cluster_metadata-0')
  expect(await repair(folder, '--execute')).toMatchObject({ metadata: null, hasLostProducerIds: true })
  expect(await repair(folder)).toMatchObject({ hasLostProducerIds: false })
  await using server = await start(folder)
  expect(await send(server.bootstrap, ['g'])).toEqual([6])
})

test('a log stays as it is if the metadata does not say whether it has other replicas', async () => {
  const folder = mixed('orders-0')
  rmSync(join(folder, '__cluster_metadata-0'), { recursive: true })
  const before = contentsOf(folder)
  const { code, stderr } = await callCli(['log', 'repair', folder, '--execute'])
  expect([code, stderr]).toEqual([1, expect.stringContaining('metadata is incomplete')])
  expect(contentsOf(folder)).toEqual(before)
})

test('a damaged checkpoint names its own remedy, and not the command that stops at it too', async () => {
  const folder = mixed()
  rmSync(join(folder, 'recovery-point-offset-checkpoint.copy'))
  writeFileSync(join(folder, 'recovery-point-offset-checkpoint'), Buffer.alloc(50))
  await expect(start(folder)).rejects.toMatchObject({ hint: expect.not.stringContaining('log repair') })
  const { code, stderr } = await callCli(['log', 'repair', folder])
  expect([code, stderr]).toEqual([1, expect.stringContaining('Restore it, or delete it.')])
  expect(stderr).not.toContain('millrace log repair')
})

test('log verify refuses a damaged checkpoint of the metadata log, which stops the start', async () => {
  const folder = mixed()
  const checkpoint = join(folder, '__cluster_metadata-0', 'recovery-point-offset-checkpoint')
  rmSync(`${checkpoint}.copy`)
  writeFileSync(checkpoint, Buffer.alloc(50))
  const message = /__cluster_metadata-0[/\\]recovery-point-offset-checkpoint is damaged/
  await expect(start(folder)).rejects.toThrow(message)
  const { code, stdout } = await callCli(['log', 'verify', folder])
  expect([code, stdout]).toEqual([1, expect.stringMatching(message)])
})

test('a folder that is not a node’s is refused', async () => {
  expect(await callCli(['log', 'repair', root])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('is not the data directory of a node'),
  })
})

test('a repaired replica does not lead, so the records on another broker stay', async () => {
  await using cluster = await startCluster({
    controllers: 1,
    brokers: 2,
    settings: { ...PATIENT_NODES, 'flush.policy': 'commit' },
  })
  await using admin = new Admin({ bootstrap: cluster.bootstrap, ...PATIENT })
  await admin.createTopics([
    { name: 'orders', partitions: 1, replicationFactor: 2, configs: { 'min.insync.replicas': '1' } },
  ])
  await send(cluster.bootstrap, ['a', 'b', 'c'])
  // Broker 1 stops last, so it is the only replica that may be elected.
  for (const id of [2, 1]) await cluster.stop(id)
  const { data } = cluster.nodes.find(({ id }) => id === 1)!
  const segment = join(data, 'orders-0', SEGMENT)
  truncateSync(segment, statSync(segment).size / 3)
  expect(await repair(data, '--execute')).toMatchObject({
    partitions: [{ lost: [{ firstOffset: 1, lastOffset: 2 }], otherReplicas: [2] }],
  })

  await cluster.restart(1)
  const partition = async () => (await admin.describeTopics(['orders']))[0]!.partitions[0]!
  expect((await partition()).leader).toBe(-1)
  await cluster.restart(2)
  await vi.waitFor(async () => expect((await partition()).isr).toHaveLength(2), WAIT_MS)
  expect(
    await callCli(['partition', 'elect', '--unclean', '--all', '--yes', '--bootstrap', cluster.bootstrap]),
  ).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('no partition needs an unclean election'),
  })
  await cluster.stop(2)
  expect(await readOrders(cluster.bootstrap)).toEqual(['0a', '1b', '2c'])
})

sampledTests(0, [
  ['is the last in the ISR', 1],
  ['has left the ISR', 2],
])(
  'a batch that is corrupt on all replicas costs no other batch, if the kept replica %s',
  async (_, kept) => {
    await using cluster = await startCluster({
      controllers: 1,
      brokers: 2,
      settings: { ...PATIENT_NODES, 'flush.policy': 'commit' },
    })
    const { bootstrap } = cluster
    const cli = (line: string) => callCli([...line.split(' '), '--topic', 'orders', '--bootstrap', bootstrap])
    const dataOf = (id: number): string => cluster.nodes.find((node) => node.id === id)!.data
    await using admin = new Admin({ bootstrap, ...PATIENT })
    await admin.createTopics([
      { name: 'orders', partitions: 1, replicationFactor: 2, configs: { 'min.insync.replicas': '1' } },
    ])
    await send(bootstrap, ['a', 'b', 'c', 'd', 'e', 'f'])
    for (const id of [2, 1]) {
      await cluster.stop(id)
      const path = join(dataOf(id), 'orders-0', SEGMENT)
      const bytes = readFileSync(path)
      for (const offset of [1, 2 * id + 1]) bytes[(offset * bytes.length) / 6 + 65]! ^= 1
      writeFileSync(path, bytes)
    }
    // Without a reassignment, the option changes nothing.
    expect(await repair(dataOf(kept), '--last-replica')).toMatchObject({
      partitions: [{ isOnlyReplica: false }],
    })
    for (const id of [1, 2]) await cluster.restart(id)
    expect(await cli('scrub start --wait')).toMatchObject({ code: 1 })
    expect(await cli(`partition reassign --replicas ${kept}`)).toMatchObject({ code: 0 })
    await cluster.stop(kept)
    expect(await repair(dataOf(kept), '--last-replica', '--execute')).toMatchObject({
      partitions: [{ lost: [{ firstOffset: 1, lastOffset: 1 }] }],
    })
    await cluster.restart(kept)
    expect(await cli('partition elect --unclean --yes')).toMatchObject({ code: 0 })
    await send(bootstrap, ['g'])
    expect(await cli('partition reassign --replicas 1,2 --wait')).toMatchObject({ code: 0 })
    await cluster.stop(kept)
    expect(await readOrders(bootstrap)).toEqual(['0a', '2c', '3d', '4e', '5f', '6g'])
  },
)

test('a controller that is one of several keeps its damaged metadata log', async () => {
  await using cluster = await startCluster({ controllers: 3, brokers: 1, settings: PATIENT_NODES })
  const { id, data } = cluster.nodes[0]!
  // A start saves the recovery point.
  await cluster.restart(id)
  await cluster.stop(id)
  const segment = join(data, '__cluster_metadata-0', SEGMENT)
  truncateSync(segment, statSync(segment).size >> 1)
  const before = contentsOf(join(data, '__cluster_metadata-0'))
  const { code, stderr } = await callCli(['log', 'repair', data, '--execute'])
  expect([code, stderr]).toEqual([1, expect.stringContaining('fetches the records')])
  expect(contentsOf(join(data, '__cluster_metadata-0'))).toEqual(before)
})

sampledTests(0, [
  ['', []],
  ['', ['orders-0', '__cluster_metadata-0']],
  ['orders-0', []],
  ['__cluster_metadata-0', []],
])(
  'a loss is shown and accepted after a failed sync of "%s", with %j still renamed',
  async (marked, renamed) => {
    const folder = mixed('orders-0')
    writeFileSync(join(folder, marked, 'sync-failed'), 'x\n')
    for (const name of renamed) renameSync(join(folder, name), join(folder, `${name}.renamed`))
    const before = contentsOf(folder)
    const found = { partitions: [{ ...ORDERS, lost: [{ firstOffset: 3, lastOffset: 5 }] }], metadata: null }
    expect(await repair(folder)).toMatchObject(found)
    expect(contentsOf(folder)).toEqual(before)
    expect(await repair(folder, '--execute')).toMatchObject(found)
    await using server = await start(folder)
    await send(server.bootstrap, ['g'])
    expect(await readOrders(server.bootstrap)).toEqual(['0a', '1b', '2c', '6g'])
  },
)

/** Removes the second batch, as Kafka's compaction would. */
function withGap(folder: string): string {
  const path = join(folder, 'orders-0', SEGMENT)
  const bytes = readFileSync(path)
  const size = bytes.length / 6
  writeFileSync(path, Buffer.concat([bytes.subarray(0, size), bytes.subarray(2 * size)]))
  return folder
}

test("a gap is no loss if the broker's own configuration compacts the topic", async () => {
  const folder = withGap(mixed())
  expect(await repair(folder)).toMatchObject({ partitions: [ORDERS] })
  expect(await repair(folder, '--set', 'log.cleanup.policy=compact')).toMatchObject({ partitions: [] })
})

test("a gap is no loss if the cluster's default compacts the topic", async () => {
  const folder = mixed()
  {
    await using server = await start(folder)
    await using admin = new Admin({ bootstrap: server.bootstrap, ...PATIENT })
    await admin.alterConfigs([{ type: 'broker', name: '', set: { 'log.cleanup.policy': 'compact' } }])
  }
  expect(await repair(withGap(folder))).toMatchObject({ partitions: [] })
})
