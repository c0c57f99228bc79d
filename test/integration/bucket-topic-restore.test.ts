/** Three mistakes under load, each undone by one `topic restore`, with real processes against Garage. */
import { Admin } from '@millrace/client'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { type S3Server, startS3Server } from '../rig/s3-server.ts'
import { BucketCluster, WAIT } from './bucket/bucket-cluster.ts'
import { Load, Readers, readAll, readTable } from './bucket/topic-load.ts'

const PARTITIONS = [0, 1]
const STEP = 60

let server: S3Server
let rig: BucketCluster
let admin: Admin
let bootstrap: string

beforeAll(async () => {
  server = await startS3Server('garage')
  for (const [name, value] of Object.entries(server.env)) vi.stubEnv(name, value)
  vi.stubEnv('AWS_SESSION_TOKEN', undefined)
  const settings = {
    'remote.log.storage.system.enable': false,
    'auto.create.topics.enable': true,
    'num.partitions': 2,
  }
  rig = await BucketCluster.start(server, { brokers: 2, settings })
  bootstrap = rig.cluster.bootstrap
  admin = new Admin({ bootstrap })
})

afterAll(async () => {
  await admin.close()
  await rig[Symbol.asyncDispose]()
  await server.stop()
})

async function create(name: string, configs: Record<string, string>): Promise<void> {
  await admin.createTopics([{ name, partitions: PARTITIONS.length, replicationFactor: 2, configs }])
}

/** @returns a time that selects the new backup */
async function backUp(): Promise<string> {
  await rig.succeeds('backup now')
  return new Date().toISOString()
}

/** Runs the command that a user would, after its dry run. @returns its JSON */
async function restore(line: string, plan: RegExp) {
  expect(await rig.succeeds(`topic restore ${line} --dry-run`)).toMatch(plan)
  const output = await rig.succeeds(`topic restore ${line} --output json`)
  return JSON.parse(output.split('\n').find((one) => one.startsWith('{"topic"'))!)
}

async function configsOf(name: string): Promise<string> {
  return rig.succeeds(`topic describe ${name}`)
}

it('undoes the deletion of a topic that its producer has created again', async () => {
  await create('orders', { 'retention.ms': '86400123' })
  await using load = new Load(bootstrap, 'orders')
  await using readers = await Readers.start(bootstrap, 'orders')
  await load.more(STEP)
  await admin.alterGroupOffsets('stopped', [{ topic: 'orders', partition: 0, offset: 7 }])
  const saved = load.acknowledged.slice()
  const at = await backUp()
  await load.more(STEP)
  await admin.deleteTopics(['orders'])
  // Only the records that were sent from here on are certain to be in the new topic.
  const firstAfter = load.sentCount
  await load.more(STEP)

  const result = await restore(
    `orders --at ${at}`,
    /Another topic has the name[^]*Lost: \d+ offsets[^]*stopped +0:7/,
  )
  expect(result).toMatchObject({
    method: 'replace',
    undoCommand: expect.stringContaining('topic restore orders'),
  })
  await load.more(STEP)
  await load.stop()

  const stored = await readAll(bootstrap, 'orders')
  expect(stored).toEqual(expect.arrayContaining(saved))
  const values = stored.map(({ value }) => value)
  const later = load.acknowledged.filter(({ value }) => value >= firstAfter).map(({ value }) => value)
  expect(values.filter((value) => value >= firstAfter).sort((a, b) => a - b)).toEqual(
    later.sort((a, b) => a - b),
  )
  // No record has the offset that another had in the deleted topic.
  const deleted = load.inFirstTopic()
  const reused = stored.filter(({ partition, offset, value }) =>
    deleted.some((one) => one.partition === partition && one.offset === offset && one.value !== value),
  )
  expect(reused).toEqual([])
  await readers.awaitValues(values)
  expect(await admin.listGroupOffsets('stopped')).toMatchObject([{ partition: 0, offset: 7 }])
  expect(await configsOf('orders')).toContain('86400123')
  expect(await rig.succeeds(`topic restore orders --at ${at}`)).toContain('nothing to restore')
})

it('undoes a wrong retention, and keeps the records that were written since', async () => {
  await create('events', { 'retention.ms': '86400123', 'segment.ms': '100', 'file.delete.delay.ms': '0' })
  await using load = new Load(bootstrap, 'events')
  await using readers = await Readers.start(bootstrap, 'events')
  await load.more(STEP)
  const at = await backUp()
  await load.more(STEP)
  const saved = load.acknowledged.slice()
  await backUp()
  await readers.awaitValues(saved.map(({ value }) => value))
  await admin.alterConfigs([{ type: 'topic', name: 'events', set: { 'retention.ms': '3000' } }])
  const starts = async (): Promise<number[]> =>
    (
      await admin.listOffsets(PARTITIONS.map((partition) => ({ topic: 'events', partition, at: 'earliest' })))
    ).map(({ offset }) => Number(offset))
  await vi.waitFor(async () => expect(Math.min(...(await starts()))).toBeGreaterThan(saved.length), WAIT)

  const result = await restore(
    `events --at ${at}`,
    /gets its deleted records back[^]*retention.ms +3000 +86400123/,
  )
  await load.more(STEP)
  await load.stop()

  // Only the records that were written and deleted between two backups are missing, and the command has counted them.
  const stored = await readAll(bootstrap, 'events')
  expect(stored).toEqual(expect.arrayContaining(saved))
  expect(load.acknowledged).toEqual(expect.arrayContaining(stored))
  const lost = result.partitions.reduce((sum, { lostOffsets }) => sum + lostOffsets, 0)
  expect(stored.length).toBe(load.acknowledged.length - lost)
  await readers.awaitValues(load.acknowledged.slice(-STEP).map(({ value }) => value))
  expect(await configsOf('events')).toContain('86400123')
  await backUp()
  await rig.succeeds('backup verify')
})

it("undoes a bad deploy's writes to a table, and then its own restore", async () => {
  await create('prices', {
    'cleanup.policy': 'compact',
    'segment.ms': '100',
    'min.cleanable.dirty.ratio': '0',
  })
  await using table = readTable(bootstrap, 'prices')
  const good = { tea: 1, milk: 2, rice: 3, salt: 4 }
  await table.write({ ...good, gone: 5 })
  await table.write({ gone: null })
  const at = await backUp()
  const bad = { tea: -1, rice: 3, salt: 4, gone: -5, junk: -6 }
  await table.write({ ...bad, milk: null })
  await vi.waitFor(() => expect(table.entries()).toEqual(bad), WAIT)
  // A counter that changes throughout. Its writes after the restore's own backup must stay.
  await using load = new Load(bootstrap, 'prices', 'counter')
  await load.more(STEP)

  const result = await restore(`prices --at ${at}`, /take back ALL writes/)
  await load.more(1)
  await load.stop()
  const counter = load.acknowledged.at(-1)!.value
  await vi.waitFor(() => expect(table.entries()).toEqual({ ...good, counter }), WAIT)
  await using fresh = readTable(bootstrap, 'prices')
  await vi.waitFor(() => expect(fresh.entries()).toEqual({ ...good, counter }), WAIT)

  await rig.succeeds(result.undoCommand.replace('millrace ', ''))
  await vi.waitFor(() => expect(table.entries()).toEqual({ ...bad, counter: expect.any(Number) }), WAIT)
  await rig.succeeds(`topic restore prices --at ${at} --as prices-before`)
  await using copy = readTable(bootstrap, 'prices-before')
  await vi.waitFor(() => expect(copy.entries()).toEqual(good), WAIT)
})

it('names the remedy for what it cannot restore', async () => {
  await create('taken', {})
  const at = await backUp()
  expect(await rig.fails('topic restore __consumer_offsets --at now')).toContain('cluster restore')
  expect(await rig.fails('topic restore never --at now')).toContain('backup list')
  expect(await rig.fails('topic restore taken --at 2001-01-01T00:00Z')).toMatch(
    /but the backup \S+ of \S+ does/,
  )
  expect(await rig.fails(`topic restore taken --at ${at} --newer revert`)).toContain('--as')
  await create('other', {})
  expect(await rig.fails(`topic restore taken --at ${at} --as other`)).toContain('already exists')
})
