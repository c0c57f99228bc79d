/** A bucket that refuses, or has lost an object: the error names the cause, nothing is skipped or dropped, and a repair ends it. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Catalog } from '../../../packages/tiering/src/index.ts'
import { chooseBackup } from '../../../packages/backup/src/restore/backup-choice.ts'
import type { S3Server } from '../../rig/s3-server.ts'
import { findKcat } from '../../rig/tool.ts'
import { BucketCluster, TIERED, WAIT } from './bucket-cluster.ts'

const TOPIC = 'events'
/** More than a segment. */
const RECORDS = 1500
const WRONG_SECRET = 'a-wrong-secret-that-no-log-may-show'
/** Each poll starts a process. */
const COMMAND_POLL = { interval: 1000 }
const READ_FAILED = 'records could not be read from object storage'

const valueAt = (offset: number): string => String(offset).padEnd(1000, '.')
const valuesBelow = (endOffset: number): number[] => Array.from({ length: endOffset }, (_, offset) => offset)

async function create(rig: BucketCluster, name: string, configs: Record<string, string>): Promise<void> {
  await using admin = rig.cluster.admin()
  await admin.createTopics([{ name, partitions: 1, configs }])
}

async function write(rig: BucketCluster, topic: string, from: number, endOffset: number): Promise<void> {
  await using producer = new Producer({
    bootstrap: rig.cluster.bootstrap,
    batchBytes: 20_000,
    batchBytesMax: 20_000,
  })
  await producer.sendMany(
    topic,
    valuesBelow(endOffset)
      .slice(from)
      .map((offset) => ({ value: valueAt(offset) })),
  )
}

/** Our consumer and kcat, which read the topic from its start until the test ends. */
function startReaders({ cluster: { bootstrap } }: BucketCluster): {
  haveRead(endOffset: number): Promise<void>
} {
  const ours: number[] = []
  const lists = [ours]
  const consumer = new Consumer({ bootstrap })
  const reading = (async () => {
    for await (const { value } of consumer.read(TOPIC, { from: 'earliest' }))
      ours.push(Number.parseInt(String(value)))
  })()
  onTestFinished(() => consumer.close().then(() => reading))
  const kcat = findKcat()
  if (kcat !== null) {
    const values: number[] = []
    lists.push(values)
    const args = [
      '-CuE',
      '-b',
      bootstrap,
      '-t',
      TOPIC,
      '-o',
      'beginning',
      '-X',
      'reconnect.backoff.max.ms=200',
    ]
    const child = spawn(kcat, args, { stdio: ['ignore', 'pipe', 'ignore'] })
    createInterface(child.stdout).on('line', (line) => values.push(Number.parseInt(line)))
    onTestFinished(() => void child.kill('SIGKILL'))
  }
  return {
    async haveRead(endOffset) {
      await Promise.race([
        reading,
        vi.waitUntil(() => lists.every(({ length }) => length >= endOffset), WAIT),
      ])
      expect(lists).toEqual(lists.map(() => valuesBelow(endOffset)))
    },
  }
}

async function offload(rig: BucketCluster): Promise<void> {
  await rig.succeeds('backup now')
  await awaitTiering(rig)
}

async function awaitTiering(rig: BucketCluster): Promise<void> {
  await expect.poll(() => rig.offset(TOPIC, 'localStart'), WAIT).toBeGreaterThan(RECORDS / 2)
}

/** A new topic on broker 1 shows that retention has had its turn there. */
async function awaitRetention(rig: BucketCluster, name: string): Promise<void> {
  await using admin = rig.cluster.admin()
  const configs = { 'segment.bytes': TIERED['segment.bytes'], 'retention.bytes': '1' }
  await admin.createTopics([{ name, assignments: [[1]], configs }])
  await write(rig, name, 0, RECORDS)
  await expect.poll(() => rig.offset(name, 'start'), WAIT).toBeGreaterThan(0)
}

async function logs(rig: BucketCluster, ...parts: string[]): Promise<void> {
  const isLogged = (): boolean =>
    rig.log.split('\n').some((line) => parts.every((part) => line.includes(part)))
  await vi.waitFor(() => expect(isLogged(), `${parts.join(' and ')} in:\n${rig.log}`).toBe(true), WAIT)
}

interface Mistake {
  readonly name: string
  readonly args: readonly string[]
  readonly secret?: string
  /** What the operator has to change. */
  readonly key: string
}

const MISTAKES: readonly Mistake[] = [
  { name: 'a wrong secret', args: [], secret: WRONG_SECRET, key: 'AWS_SECRET_ACCESS_KEY' },
  {
    name: 'a missing bucket',
    args: ['--set', 'remote.storage.url=s3://absent/cluster'],
    key: 'remote.storage.url',
  },
]

async function restartBroker(
  { cluster }: BucketCluster,
  server: S3Server,
  mistake?: Pick<Mistake, 'args' | 'secret'>,
  id = 1,
): Promise<void> {
  const broker = cluster.node(id)
  await broker.stop()
  broker.moreArgs = mistake?.args ?? []
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', mistake?.secret ?? server.env.AWS_SECRET_ACCESS_KEY)
  try {
    await cluster.startAll()
  } finally {
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', server.env.AWS_SECRET_ACCESS_KEY)
  }
}

const HARMS = {
  damaged({ store }: BucketCluster, key: string, bytes: Buffer): Promise<void> {
    const changed = Buffer.from(bytes)
    changed[500]! ^= 1
    return store.put(key, [changed])
  },
  missing: ({ store }: BucketCluster, key: string): Promise<void> => store.delete([key]),
}
const HARM_NAMES = ['damaged', 'missing'] as const

/** Harms the topic's third object. */
async function harm(
  rig: BucketCluster,
  kind: keyof typeof HARMS,
): Promise<{ key: string; startOffset: number; undo(): Promise<void> }> {
  const { store } = rig
  const { image } = await chooseBackup(store, null)
  const { head } = [...image.topics.values()].find(({ name }) => name === TOPIC)!.partitions[0]!
  const { key, startOffset } = (await Array.fromAsync(new Catalog(store, 2 ** 20).listObjects(head!)))[2]!
  const bytes = await store.get(key)
  await HARMS[kind](rig, key, bytes)
  return { key, startOffset, undo: () => store.put(key, [bytes]) }
}

/** Background verification could find and replace a harmed object before the test does. */
const UNVERIFIED = { settings: { 'remote.backup.verify.enable': false } }

export function faults(server: () => S3Server): void {
  describe('a bucket with a fault', () => {
    it.for(MISTAKES)(
      '$name is named, and records wait on disk and in the bucket until it is corrected',
      async (mistake) => {
        await using rig = await BucketCluster.start(server())
        rig.secrets.push(WRONG_SECRET)
        await restartBroker(rig, server(), mistake)
        await create(rig, TOPIC, { ...TIERED, 'local.retention.bytes': '1' })
        await write(rig, TOPIC, 0, RECORDS)
        expect(await rig.fails('backup now --timeout 60s')).toContain(mistake.key)
        expect(await rig.fails('backup status')).toContain(mistake.key)
        await logs(rig, mistake.key)
        await awaitRetention(rig, 'witness')
        expect(await rig.offset(TOPIC, 'localStart')).toBe(0)

        await restartBroker(rig, server())
        await offload(rig)

        await restartBroker(rig, server(), mistake)
        const readers = startReaders(rig)
        await logs(rig, READ_FAILED, mistake.key)
        await write(rig, TOPIC, RECORDS, RECORDS + 10)
        await readers.haveRead(0)

        await restartBroker(rig, server())
        await readers.haveRead(RECORDS + 10)
        await rig.succeeds('backup now')
        await rig.succeeds('backup status')
      },
    )

    it('records that a full backup has sent to a wrong place stay on disk', async () => {
      await using rig = await BucketCluster.start(server(), { brokers: 2 })
      await using admin = rig.cluster.admin()
      const configs = { ...TIERED, 'local.retention.bytes': '1' }
      await admin.createTopics([{ name: 'first', assignments: [[2]] }])
      await rig.succeeds('backup now')
      const args = ['--set', `remote.storage.url=${rig.url}-wrong`]
      await restartBroker(rig, server(), { args })
      await admin.createTopics([{ name: TOPIC, assignments: [[1]], configs }])
      await write(rig, TOPIC, 0, RECORDS)
      await write(rig, 'first', 0, 1)
      expect(await rig.fails('backup now --full')).toContain('remote.storage.url')
      await awaitRetention(rig, 'witness')
      expect(await rig.offset(TOPIC, 'localStart')).toBe(0)

      await restartBroker(rig, server())
      await awaitTiering(rig)
      await startReaders(rig).haveRead(RECORDS)
    })

    it('records that went to a wrong place stay on disk, although backups are off', async () => {
      const settings = { 'remote.backup.enable': false, 'remote.storage.upload.interval.ms': 100 }
      await using rig = await BucketCluster.start(server(), { brokers: 2, settings })
      await using admin = rig.cluster.admin()
      const args = ['--set', `remote.storage.url=${rig.url}-wrong`]
      await restartBroker(rig, server(), { args }, 2)
      await admin.createTopics([
        { name: TOPIC, assignments: [[2, 1]], configs: { ...TIERED, 'local.retention.bytes': '1' } },
      ])
      await write(rig, TOPIC, 0, RECORDS)
      await logs(rig, 'records stay on disk', 'remote.storage.url')

      await rig.cluster.node(2).stop()
      await awaitTiering(rig)
      await startReaders(rig).haveRead(RECORDS)
    })

    it('a topic that goes on without its disk and its bucket serves every new record', async () => {
      await using rig = await BucketCluster.start(server())
      await using admin = rig.cluster.admin()
      await create(rig, TOPIC, {})
      await write(rig, TOPIC, 0, 20)
      await admin.deleteRecords([{ topic: TOPIC, partition: 0, before: 10 }])
      await rig.succeeds('backup now')
      const broker = rig.cluster.node(1)
      await broker.stop()
      broker.wipe()
      await rig.store.delete(await rig.store.list('', ''))
      broker.moreArgs = ['--set', 'remote.backup.enable=false']
      await rig.cluster.startAll()
      await write(rig, TOPIC, 0, 15)
      await startReaders(rig).haveRead(15)
    })

    it('a leader that needs the bucket and is refused is listed where readers are told to look', async () => {
      await using rig = await BucketCluster.start(server())
      await create(rig, TOPIC, TIERED)
      await write(rig, TOPIC, 0, 10)
      await rig.succeeds('backup now')
      const broker = rig.cluster.node(1)
      await broker.stop()
      broker.wipe()
      broker.moreArgs = ['--set', `remote.storage.url=${rig.url}-wrong`]
      await rig.cluster.startAll()
      await expect
        .poll(() => rig.succeeds('partition list --leaderless'), COMMAND_POLL)
        .toMatch(/events-0: the replica waits.*Reads and writes wait for this replica/)
    })

    it('a follower that needs the bucket and is refused shows in the status, and so does its move', async () => {
      await using rig = await BucketCluster.start(server(), { brokers: 2 })
      await using admin = rig.cluster.admin()
      await admin.createTopics([
        { name: TOPIC, assignments: [[1]], configs: { ...TIERED, 'local.retention.bytes': '1' } },
      ])
      await write(rig, TOPIC, 0, RECORDS)
      await offload(rig)
      await restartBroker(rig, server(), MISTAKES[1], 2)
      const reason = /broker 2: the replica waits for its records from object storage.*remote.storage.url/s
      await admin.alterPartitionReassignments([{ topic: TOPIC, partition: 0, replicas: [1, 2] }])
      await expect.poll(async () => (await rig.run('backup status')).output, COMMAND_POLL).toMatch(reason)
      expect(await rig.succeeds('partition list --moving')).toMatch(reason)
      const stalled = await rig.fails('cluster rebalance --wait-timeout 2s')
      expect(stalled).toMatch(reason)
      expect(stalled).toContain('Replicas wait for the bucket')
    })

    it.for(HARM_NAMES)('a %s object is named, and readers wait before it until it is back', async (kind) => {
      await using rig = await BucketCluster.start(server(), UNVERIFIED)
      await create(rig, TOPIC, { ...TIERED, 'local.retention.bytes': '1' })
      await write(rig, TOPIC, 0, RECORDS)
      await offload(rig)
      const { key, startOffset, undo } = await harm(rig, kind)
      const readers = startReaders(rig)
      await readers.haveRead(startOffset)
      await logs(rig, READ_FAILED, key, kind)
      expect(await rig.fails('backup status')).toContain(key)
      expect(await rig.fails('backup verify')).toContain(key)
      await write(rig, TOPIC, RECORDS, RECORDS + 10)
      await readers.haveRead(startOffset)

      await undo()
      await readers.haveRead(RECORDS + 10)
      await rig.succeeds('backup verify')
      await rig.succeeds('backup status')
    })

    it.for(HARM_NAMES)('a %s object is replaced before its records leave the disk', async (kind) => {
      await using rig = await BucketCluster.start(server(), UNVERIFIED)
      await create(rig, TOPIC, TIERED)
      await write(rig, TOPIC, 0, RECORDS)
      await rig.succeeds('backup now')
      const { key } = await harm(rig, kind)
      await rig.succeeds(`topic alter ${TOPIC} --set local.retention.bytes=1`)
      await logs(rig, 'records stay on disk', key, kind)
      await awaitTiering(rig)
      await startReaders(rig).haveRead(RECORDS)
    })

    it.for(HARM_NAMES)('a full backup replaces a %s object whose records are on disk', async (kind) => {
      await using rig = await BucketCluster.start(server(), UNVERIFIED)
      await create(rig, TOPIC, {})
      await write(rig, TOPIC, 0, RECORDS)
      await rig.succeeds('backup now')
      const { key } = await harm(rig, kind)
      expect(await rig.fails('backup verify')).toContain(key)

      await rig.succeeds('backup now --full')
      await rig.succeeds('backup verify')
      await rig.loseDisks()
      await rig.succeeds('cluster restore')
      await startReaders(rig).haveRead(RECORDS)
    })

    it('a restore names a damaged object, and serves the partition only once it is back', async () => {
      await using rig = await BucketCluster.start(server(), UNVERIFIED)
      await create(rig, TOPIC, {})
      await write(rig, TOPIC, 0, RECORDS)
      await rig.succeeds('backup now')
      const { key, undo } = await harm(rig, 'damaged')
      await rig.loseDisks()
      await rig.succeeds('cluster restore --no-wait')
      const readers = startReaders(rig)
      await logs(rig, key, 'damaged')
      expect(await rig.fails('backup status')).toContain(key)
      expect(await rig.succeeds(`topic describe ${TOPIC}`)).toContain('waits for the bucket')
      await readers.haveRead(0)

      await undo()
      await readers.haveRead(RECORDS)
    })
  })
}
