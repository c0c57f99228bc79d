import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { runProgram } from '../../src/program/program.ts'
import { fetchReadableRanges, readLastRecords } from '../../src/records/last-records.ts'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer({ settings: { ...PATIENT, 'log.cleaner.backoff.ms': 50 } })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
const producer = new Producer({ bootstrap })
afterAll(async () => {
  for (const each of [producer, admin, server]) await each.close()
})

const START_MS = Date.now() - 600_000
const numbers = (from: number, end: number): number[] =>
  Array.from({ length: end - from }, (_, at) => from + at)
/** Its value is its age rank. */
const record = (rank: number, partition: number) => ({
  value: String(rank),
  partition,
  timestamp: START_MS + rank,
})

async function consume(line: string): Promise<number[]> {
  const { code, stdout, stderr } = await callCli(['consume', ...line.split(' '), '-b', bootstrap])
  expect(code, stderr).toBe(0)
  return stdout.split('\n').slice(0, -1).map(Number)
}

test('--last prints the newest records of all chosen partitions, oldest first', async () => {
  await admin.createTopics([{ name: 'skewed', partitions: 4 }])
  expect(await consume('skewed --last 3')).toEqual([])
  await producer.sendMany(
    'skewed',
    numbers(0, 100).map((rank) => record(rank, rank < 10 ? 2 : Number(rank % 7 === 0))),
  )
  expect(await consume('skewed --last 20')).toEqual(numbers(80, 100))
  expect(await consume('skewed --last 1000')).toEqual(numbers(0, 100))
  expect(await consume('skewed --last 15 -p 1,2,3')).toEqual([
    8,
    9,
    ...numbers(2, 15).map((each) => each * 7),
  ])
  expect(await consume('skewed --last 20 --max 2')).toEqual([80, 81])
  expect((await callCli(['consume', 'skewed', '--last', '1', '-p', '4', '-b', bootstrap])).stderr).toContain(
    'has no partition 4',
  )
})

test('a partition stays in offset order if its timestamps are not', async () => {
  await admin.createTopics([{ name: 'unordered', partitions: 1 }])
  await producer.sendMany(
    'unordered',
    [9, 5, 7, 1].map((rank) => record(rank, 0)),
  )
  expect(await consume('unordered --last 3')).toEqual([5, 7, 1])
})

test('markers, aborted records and an open transaction do not count', async () => {
  await admin.createTopics([{ name: 'paid', partitions: 2 }])
  await using writer = new Producer({ bootstrap, transactionalId: 'payer' })
  await writer.transaction((each) =>
    each.sendMany(
      'paid',
      numbers(0, 400).map((rank) => record(rank, rank % 2)),
    ),
  )
  const aborted = writer.transaction(async (each) => {
    await each.sendMany(
      'paid',
      numbers(400, 900).map((rank) => record(rank, 0)),
    )
    throw new Error('undone')
  })
  await expect(aborted).rejects.toThrow('undone')
  await writer.transaction(async (each) => {
    await each.send('paid', record(900, 1))
    await expect.poll(() => consume('paid --last 5')).toEqual(numbers(395, 400))
    expect(await consume('paid --last 2 --isolation-level read_uncommitted')).toEqual([899, 900])
  })
})

test('the gaps of compaction do not count', async () => {
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0' }
  await admin.createTopics([{ name: 'table', partitions: 1, configs }])
  const keyed = (rank: number) => ({ ...record(rank, 0), key: rank < 5 ? `once-${rank}` : 'often' })
  await producer.sendMany('table', numbers(0, 500).map(keyed))
  await producer.send('table', { key: 'last', value: '500' })
  await expect.poll(() => consume('table --last 4')).toEqual([3, 4, 499, 500])
})

test('more records than fit a page are read page by page, in order', async () => {
  await admin.createTopics([{ name: 'large', partitions: 3 }])
  const value = Buffer.alloc(500_000)
  await producer.sendMany(
    'large',
    numbers(0, 50).map((rank) => ({ ...record(rank, rank % 3), value })),
  )
  await using consumer = new Consumer({ bootstrap })
  const ranges = await fetchReadableRanges(admin, 'large', { isolationLevel: 'read_committed' })
  const source = { consumer, topic: 'large', signal: new AbortController().signal }
  const pages = await Array.fromAsync(readLastRecords(source, ranges, 45), (page) =>
    page.map(({ timestamp }) => timestamp - START_MS),
  )
  expect(pages).toHaveLength(2)
  expect(pages.flat()).toEqual(numbers(5, 50))
})

test('--follow continues after the last records, without a gap or a repeat', async () => {
  await admin.createTopics([{ name: 'live', partitions: 2 }])
  await producer.sendMany(
    'live',
    numbers(0, 5).map((rank) => record(rank, 0)),
  )
  using stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  using stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const printed = (): string => stdout.mock.calls.map(([chunk]) => String(chunk)).join('')
  const ended = runProgram(['consume', 'live', '--last', '2', '--follow', '-n', '3', '-b', bootstrap])
  await expect.poll(printed).toBe('3\n4\n')
  await producer.send('live', record(5, 1))
  expect(await ended).toBe(0)
  expect(printed()).toBe('3\n4\n5\n')
  expect(stderr).toHaveBeenCalledWith('3 records\n')
})
