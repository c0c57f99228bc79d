/**
 * A full disk: stored records can still be read, new ones are refused, and writing resumes once deleting a topic has
 * made room.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const mountPoint = mkdtempSync(join(tmpdir(), 'millrace-small-disk-'))
const data = join(mountPoint, 'data')
const ballast = join(mountPoint, 'ballast')
const topic = 'full'
const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', mountPoint]).status === 0
if (!mounted) console.warn('NOT TESTED: a full disk; mounting a small tmpfs needs root')

beforeAll(() => {
  if (!mounted) return
  mkdirSync(data)
  writeFileSync(ballast, Buffer.alloc(8 << 20))
})
afterAll(() => {
  if (mounted) execFileSync('umount', [mountPoint])
  rmSync(mountPoint, { recursive: true, force: true })
})

function emptyDisk(): void {
  for (const path of [data, ballast]) rmSync(path, { recursive: true, force: true })
  mkdirSync(data)
}

function fillDisk(): void {
  expect(() => writeFileSync(ballast, Buffer.alloc(17 << 20))).toThrow('ENOSPC')
}

function batch(bytes: number): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 1 << 20 })
  builder.tryAppend(Date.now(), null, Buffer.alloc(bytes, 'x'))
  return builder.build()
}

async function produce(
  connection: RawConnection,
  bytes = 200_000,
): Promise<{ errorCode: number; baseOffset: number }> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: batch(bytes) }] }]
  const response = await connection.request('Produce', 9, { acks: -1, timeoutMs: 60_000, topicData })
  return response.responses[0]!.partitionResponses[0]!
}

async function fetchedBytes(connection: RawConnection, fetchOffset: number): Promise<number> {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }]
  // After a kill, recovered records can be read only once they are flushed.
  const body = { maxWaitMs: 20_000, minBytes: 1, maxBytes: 1 << 20, topics: [{ topic, partitions }] }
  const response = await connection.request('Fetch', 12, body as never)
  const { errorCode, records } = response.responses[0]!.partitions[0]!
  expect(errorCode).toBe(ErrorCode.NONE)
  return records?.length ?? 0
}

it.runIf(mounted)(
  'refuses with KAFKA_STORAGE_ERROR, keeps serving reads, and takes records again when there is room',
  async () => {
    await using broker = await BrokerProcess.start({ data })
    using connection = await RawConnection.open(broker.port, 'kafka')
    const topics = [{ name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
    await connection.request('CreateTopics', 7, { topics, timeoutMs: 60_000 })

    let stored = 0
    let refused = ErrorCode.NONE as number
    while (refused === ErrorCode.NONE && stored < 100) {
      const { errorCode, baseOffset } = await produce(connection)
      if (errorCode === ErrorCode.NONE) expect(baseOffset).toBe(stored++)
      else refused = errorCode
    }
    expect(refused).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(stored).toBeGreaterThan(10)
    expect(await fetchedBytes(connection, stored - 1)).toBeGreaterThan(200_000)

    rmSync(ballast)
    expect(await produce(connection)).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: stored })
    expect(await fetchedBytes(connection, stored)).toBeGreaterThan(200_000)
    expect(await broker.stop()).toBe(0)
  },
)

it.runIf(mounted)(
  'is free again when a topic is deleted, though not a block is left to write that down',
  async () => {
    await using broker = await BrokerProcess.start({ data })
    using connection = await RawConnection.open(broker.port, 'kafka')
    for (const bytes of [200_000, 4000, 10]) {
      while ((await produce(connection, bytes)).errorCode === ErrorCode.NONE);
    }
    // The broker frees a few blocks of its reserve whenever it has to write something down.
    await vi.waitFor(() => {
      fillDisk()
      expect(statfsSync(mountPoint).bfree).toBe(0)
    }, WAIT_MS)
    await connection.request('DeleteTopics', 5, { topicNames: [topic], timeoutMs: 60_000 })
    await expect.poll(() => statfsSync(mountPoint).bfree).toBeGreaterThan(1000)
    const topics = [{ name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }]
    await connection.request('CreateTopics', 7, { topics, timeoutMs: 60_000 })
    await expect.poll(() => produce(connection)).toMatchObject({ errorCode: 0, baseOffset: 0 })
  },
)

it.runIf(mounted)('starts on it after a kill, serves reads, and deletes', async () => {
  {
    await using broker = await BrokerProcess.start({ data })
    using connection = await RawConnection.open(broker.port, 'kafka')
    while ((await produce(connection)).errorCode === ErrorCode.NONE);
    await broker.kill()
  }
  fillDisk()
  await using broker = await BrokerProcess.start({ data })
  using connection = await RawConnection.open(broker.port, 'kafka')
  expect(await fetchedBytes(connection, 0)).toBeGreaterThan(200_000)
  await connection.request('DeleteTopics', 5, { topicNames: [topic], timeoutMs: 60_000 })
  await expect.poll(() => broker.output).toContain('the disk has room again')
})

it.runIf(mounted).each(['stop', 'kill'] as const)(
  'starts on it without a reserve, as older releases left their folders after a %s',
  async (end) => {
    emptyDisk()
    {
      await using broker = await BrokerProcess.start({ data, config: { 'log.dir.reserve.bytes': 0 } })
      using connection = await RawConnection.open(broker.port, 'kafka')
      const configs = [{ name: 'segment.bytes', value: '1048576' }]
      const topics = [{ name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs }]
      await connection.request('CreateTopics', 7, { topics, timeoutMs: 60_000 })
      for (let sent = 0; sent < 40; sent += 1)
        expect((await produce(connection)).errorCode).toBe(ErrorCode.NONE)
      await broker[end]()
    }
    fillDisk()
    await using broker = await BrokerProcess.start({ data })
    using connection = await RawConnection.open(broker.port, 'kafka')
    for (const offset of [0, 22, 39]) expect(await fetchedBytes(connection, offset)).toBeGreaterThan(200_000)
    const described = async () => (await connection.request('DescribeCluster', 2, {})).brokers
    await expect.poll(described).toMatchObject([{ isFenced: false, isDiskFull: true }])
    await connection.request('DeleteTopics', 5, { topicNames: [topic], timeoutMs: 60_000 })
    await expect.poll(() => broker.output).toContain('the disk has room again')
  },
)

it.runIf(mounted)('says what to free when the folder has nothing to spare', async () => {
  emptyDisk()
  fillDisk()
  await expect(BrokerProcess.start({ data })).rejects.toThrow(`Free 1 MiB on the disk of ${data}`)
})
