/** A journal is replayed or kept, and whatever is missing or damaged around it is reported. */
import { describe, expect, test, vi } from 'vitest'
import type { Uuid } from '@millrace/base'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { readFile, writeFile } from '../../src/files/transfer.ts'
import type { Log } from '../../src/index.ts'
import { planReplay } from '../../src/journal/replay-plan.ts'
import { listJournals } from '../../src/journal/journal-files.ts'
import { BLOCK_BYTES, parseJournal } from '../../src/journal/journal-format.ts'
import { batch, offset, openLog, readAll, simDisk, write } from '../rig.ts'
import { DATA, TestShard } from './journal-rig.ts'

/** After this many small flushes, a log has its ticket. */
const SYNCED = 5
const END = SYNCED + 3
const SEGMENT = `${DATA}/a-0/00000000000000000000.log`
const OTHER_TOPIC = 'AAAAAAAAAAAAAAAAAAAAAg' as Uuid

async function journaled(): Promise<{ shard: TestShard; a: Log; b: Log }> {
  const shard = new TestShard(simDisk())
  const [a, b] = [shard.open('a-0'), shard.open('b-0')]
  await shard.produce([a, b], END)
  return { shard, a, b }
}

/** After a power cut, the last three records of `a-0` and `b-0` are only in the journal. */
async function crashed(): Promise<TestShard> {
  const { shard } = await journaled()
  shard.crash('none')
  return shard
}

/** @returns a function that puts the files back */
function takeAway({ disk }: TestShard, paths: RegExp): () => void {
  const files = disk.files().filter((path) => paths.test(path))
  expect(files).not.toEqual([])
  const contents = files.map((path) => readFile(disk, path)!)
  for (const path of files) disk.unlink(path)
  return () => files.forEach((path, index) => writeFile(disk, path, contents[index]!))
}

function journals({ disk }: TestShard): string[] {
  return listJournals(disk, DATA).map(({ isKept }) => (isKept ? 'kept' : 'not kept'))
}

function expectLines({ logger }: TestShard, ...parts: string[]): void {
  expect(logger.lines.splice(0)).toEqual(parts.map((part) => expect.stringContaining(part)))
}

test('no file of a running log or of its journal is named like a temporary file', async () => {
  const { shard } = await journaled()
  expect(shard.disk.files().filter((path) => path.includes('journal'))).toHaveLength(3)
  expect(shard.disk.files().filter((path) => path.endsWith('.tmp'))).toEqual([])
})

describe('without a ticket', () => {
  test('records that continue their log are replayed, with a warning', async () => {
    const shard = await crashed()
    takeAway(shard, /a-0\/journal-/)
    await shard.replay()
    expect([shard.open('a-0').logEndOffset, shard.open('b-0').logEndOffset]).toEqual([END, END])
    expectLines(shard, 'tickets of the flush journal were missing')
    expect(journals(shard)).toEqual([])
  })

  test('records of a deleted topic stay out of a new topic that ends where they begin', async () => {
    const { shard, a } = await journaled()
    // Otherwise the journal would note the removal.
    shard.journal.close()
    shard.remove(a)
    const again = shard.open('a-0', {}, OTHER_TOPIC)
    for (let count = 0; count < SYNCED; count++) write(again)
    await shard.flush([again])
    shard.crash('none')
    await shard.replay()
    expect(shard.open('a-0', {}, OTHER_TOPIC).logEndOffset).toBe(SYNCED)
    expectLines(shard)
  })

  test.each([
    [1000, 3],
    [2000, 0],
  ])('and without a topic id, %i ms in the log lets %i records of 1000 ms in', async (timestamp, count) => {
    const { disk } = await crashed()
    const { path, id } = listJournals(disk, DATA)[0]!
    const entries = parseJournal(readFile(disk, path)!, id).entries.filter(({ folder }) => folder === 'a-0')
    const log = openLog(disk, { directory: `${DATA}/new-0`, config: { segmentBytes: 2 ** 30 } })
    for (let written = 0; written < SYNCED; written++) write(log, batch({ timestamp }))
    const old = entries.map((entry) => ({ ...entry, topicId: null }))
    expect(planReplay(disk, log.directory, old, false).writable).toHaveLength(count)
  })
})

describe('the journal is kept, also over a stop and a start', () => {
  async function expectKept(shard: TestShard): Promise<void> {
    await shard.removeJournals()
    await shard.replay()
    expectLines(shard, 'is kept')
    expect(journals(shard)).toEqual(['kept'])
  }

  test.each([
    ['segment', (shard: TestShard) => void takeAway(shard, /a-0\/\d+\.log$/)],
    ['end of the segment', ({ disk }: TestShard) => writeFile(disk, SEGMENT, batch())],
  ])('if the %s before its records is missing', async (_, damage) => {
    const shard = await crashed()
    damage(shard)
    await shard.replay()
    expectLines(shard, "can't be written into their partition")
    expect(shard.open('b-0').logEndOffset).toBe(END)
    await expectKept(shard)
  })

  test("if a partition's folder is missing, and is replayed when the folder is back", async () => {
    const shard = await crashed()
    const putBack = takeAway(shard, /\/a-0\//)
    shard.disk.rmdir(`${DATA}/a-0`)
    await shard.replay()
    expectLines(shard, "can't be written into their partition")
    expect([...shard.expectedEnds]).toEqual([['a-0', { endOffset: END, isCertain: true }]])
    await expectKept(shard)
    shard.disk.mkdir(`${DATA}/a-0`)
    putBack()
    await shard.replay()
    expect(shard.open('a-0').logEndOffset).toBe(END)
  })

  test.each([
    ['batches of the same size', 2 ** 30, batch({ text: 'w' })],
    ['the same batches in a new epoch', 2 ** 30, batch()],
    ['larger batches', 2 ** 30, batch({ valueBytes: 500 })],
    ['a new segment', 1, batch()],
  ])('if a release that ignores it has written %s, which stay', async (_, segmentBytes, bytes) => {
    const shard = await crashed()
    const older = openLog(shard.disk, { directory: `${DATA}/a-0`, config: { segmentBytes } })
    write(older, Buffer.from(bytes), 1)
    await shard.flush([older])
    shard.checkpoint(older)
    const written = readAll(older)
    shard.crash('none')
    await shard.replay()
    expect(readAll(shard.open('a-0'))).toEqual(written)
    expectLines(shard, "can't be written into their partition")
    await expectKept(shard)
  })

  test('if a release that ignores it has compacted the segment to the size that it had before the entries', async () => {
    const { shard } = await journaled()
    shard.crash('all')
    const compacted = readFile(shard.disk, SEGMENT)!.subarray((END - SYNCED) * batch().length)
    const older = openLog(shard.disk, { directory: `${DATA}/a-0`, config: { segmentBytes: 1 } })
    write(older)
    await shard.flush([older])
    writeFile(shard.disk, SEGMENT, compacted)
    await shard.replay()
    expect(readFile(shard.disk, SEGMENT)).toEqual(compacted)
    expectLines(shard, "can't be written into their partition")
    await expectKept(shard)
  })

  test('if a commit is damaged, and only the logs that may lack records wait for other replicas', async () => {
    const { shard, a, b } = await journaled()
    const c = shard.open('c-0')
    await shard.produce([c], SYNCED)
    const { path } = listJournals(shard.disk, DATA)[0]!
    const damagedAt = shard.disk.contentOf(path).length + 100
    await shard.produce([a, c])
    await shard.produce([a, b])
    shard.crash('none')
    shard.disk.flipBit(path, damagedAt, 3)
    await shard.replay()
    expectLines(shard, "can't be written into their partition", 'the flush journal is damaged')
    expect(Object.fromEntries(shard.expectedEnds)).toEqual({
      'a-0': { endOffset: END + 2, isCertain: true },
      'c-0': { endOffset: SYNCED + 1, isCertain: false },
    })
    expect(shard.open('b-0').logEndOffset).toBe(END + 1)
    await expectKept(shard)
  })

  test('if the disk cannot read a block: the rest is replayed, and all logs wait for other replicas', async () => {
    const shard = await crashed()
    const fault = { operation: 'pread', path: /\.journal$/, code: 'EIO' } as const
    const blocks = shard.disk.contentOf(listJournals(shard.disk, DATA)[0]!.path).length / BLOCK_BYTES
    // Both reads of the whole file fail, and then the read of its last block.
    shard.disk.injectFault({ ...fault, times: 2 })
    shard.disk.injectFault({ ...fault, after: blocks - 1 })
    await shard.replay()
    expectLines(shard, 'the flush journal is damaged')
    expect([...shard.expectedEnds.keys()]).toEqual(['a-0', 'b-0'])
    expect(shard.disk.contentOf(SEGMENT)).toHaveLength((END - 1) * batch().length)
    await expectKept(shard)
  })

  test.each([
    ['cut off', (bytes: Buffer) => bytes.subarray(0, -4000)],
    ['all zeros', (bytes: Buffer) => bytes.fill(0)],
  ])('if it is %s', async (_, damage) => {
    const shard = await crashed()
    const { path } = listJournals(shard.disk, DATA)[0]!
    writeFile(shard.disk, path, damage(readFile(shard.disk, path)!))
    await shard.replay()
    expectLines(shard, "the last commit of the flush journal can't be read")
    await expectKept(shard)
  })
})

sampledTests(1, [
  ['a flipped bit', (bytes: Buffer, at: number) => bytes.with(at, bytes[at]! ^ (1 << (at % 8)))],
  ['zeros', (bytes: Buffer, at: number) => bytes.fill(0, at, Math.min(bytes.length, at + BLOCK_BYTES))],
  ['a truncation', (bytes: Buffer, at: number) => bytes.subarray(0, at)],
])('after a kill, %s in any commit of the journal changes no log', async (_, damage) => {
  for (let step = 0; step < 90; step++) {
    const { shard, a, b } = await journaled()
    const written = [readAll(a), readAll(b)]
    shard.crash('all')
    const { path } = listJournals(shard.disk, DATA)[0]!
    const bytes = readFile(shard.disk, path)!
    writeFile(shard.disk, path, damage(bytes, ((step * BLOCK_BYTES) % bytes.length) + step))
    await shard.replay()
    expect([readAll(shard.open('a-0')), readAll(shard.open('b-0'))]).toEqual(written)
  }
})

test('a missing journal is reported once, and its logs wait for other replicas', async () => {
  const shard = await crashed()
  takeAway(shard, /\.journal$/)
  await shard.replay()
  await shard.replay()
  expectLines(shard, 'the flush journal is missing')
  const owed = { endOffset: SYNCED + 1, isCertain: false }
  expect(Object.fromEntries(shard.expectedEnds)).toEqual({ 'a-0': owed, 'b-0': owed })
})

test('truncations, removed logs and tickets without entries raise no alarm', async () => {
  const { shard, a, b } = await journaled()
  await shard.produce([shard.open('c-0')], SYNCED)
  a.truncateTo(offset(2))
  shard.remove(b)
  await shard.flush([a])
  shard.crash('all')
  await shard.replay()
  await shard.replay()
  expectLines(shard)
  expect(shard.disk.files().filter((path) => /-0\/journal|flush-journal/.test(path))).toEqual([])
})

test.each([
  ['has no folder yet', null],
  ['has fetched less than it had', 2],
  ['ends where its old entries begin', SYNCED],
])(
  'a replica that was moved away and back, and %s, raises no alarm and gets no old entry',
  async (_, end) => {
    const { shard, a } = await journaled()
    shard.remove(a)
    shard.checkpointsOf('a-0')
    const again = end === null ? [] : [shard.open('a-0')]
    for (const log of again) while (log.logEndOffset < end!) write(log)
    await shard.flush(again)
    shard.crash('all')
    await shard.replay()
    expectLines(shard)
    expect([journals(shard), shard.expectedEnds.size, shard.open('a-0').logEndOffset]).toEqual([
      [],
      0,
      end ?? 0,
    ])
  },
)

test.each([
  [
    'a missing segment',
    (shard) => takeAway(shard, /a-0\/\d+\.log$/),
    'error',
    { partition: 'a-0', firstOffset: SYNCED, endOffset: END, reason: 'their segment is missing' },
  ],
  [
    'a corrupt commit',
    ({ disk }, path) => disk.flipBit(path, 40, 0),
    'error',
    { damagedCommits: 1, partitions: ['a-0', 'b-0'] },
  ],
  [
    'a torn commit',
    ({ disk }, path) => disk.flipBit(path, 2 * BLOCK_BYTES + 40, 0),
    'warn',
    { partitions: ['a-0', 'b-0'] },
  ],
])(
  'a replay that meets %s names the kept file and what is affected, and closes its files',
  async (_, harm, level, fields) => {
    const shard = await crashed()
    const { path } = listJournals(shard.disk, DATA)[0]!
    harm(shard, path)
    const [logged, open, close] = [
      vi.spyOn(shard.logger, level),
      vi.spyOn(shard.disk, 'open'),
      vi.spyOn(shard.disk, 'close'),
    ]
    await shard.replay()
    expect(logged.mock.lastCall[0]).toEqual({ path: `${path}.kept`, ...fields })
    expect(close).toHaveBeenCalledTimes(open.mock.calls.length)
  },
)
