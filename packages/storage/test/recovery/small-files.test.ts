// @module-tag volume
/** Every flipped bit, truncation and older version of each small file, and zeros and EIO, and then a start. */
import assert from 'node:assert'
import type { NodeId, Uuid } from '@millrace/base'
import type { SimDisk } from '@millrace/sim'
import { describe, expect, test } from 'vitest'
import { sample, stride } from '../../../../test/rig/volume.ts'
import { type DiskCallback, awaitDiskStep } from '../../src/files/disk-step.ts'
import { writeFile } from '../../src/files/transfer.ts'
import { type Log, LogDirectory } from '../../src/index.ts'
import {
  batch,
  DIRECTORY,
  epoch,
  flush,
  offset,
  readAll,
  simDisk,
  SMALL,
  TestClock,
  TestLogger,
  TOPIC_ID,
  write,
} from '../rig.ts'
import { marker, readCommitted, transactional } from '../transaction/transaction-rig.ts'

type Files = ReadonlyMap<string, Buffer>
type Damage = (disk: SimDisk) => void

const IDENTITY = { clusterId: 'flights', nodeId: 3 as NodeId, directoryId: 'bWlsbHJhY2UtdGVzdC0xMw' as Uuid }
const CONFIG = { ...SMALL, segmentBytes: 800, indexIntervalBytes: 150 }
const EPOCHS = [2, 5, 8, 14]
const EPOCH_FILE = `${DIRECTORY}/leader-epoch-checkpoint`

async function complete(disk: SimDisk, run: (done: DiskCallback) => void): Promise<void> {
  let isDone = false
  const running = awaitDiskStep(run).finally(() => (isDone = true))
  const pump = (): void => {
    disk.settle()
    if (!isDone) queueMicrotask(pump)
  }
  pump()
  await running
}

async function start(disk: SimDisk): Promise<{ directory: LogDirectory; log: Log; logger: TestLogger }> {
  const logger = new TestLogger()
  const options = { disk, clock: new TestClock(), path: '/data', logger, onFailed: assert.fail }
  let directory!: LogDirectory
  await complete(disk, (done) =>
    LogDirectory.open(options, (error, opened) => {
      directory = opened!
      done(error as never)
    }),
  )
  for (const { topicId, isUnclaimed } of directory.listPartitions())
    assert(topicId === TOPIC_ID && !isUnclaimed)
  const log = directory.openLog({ topic: 'flights', partition: 0, topicId: TOPIC_ID, config: CONFIG })
  return { directory, log, logger }
}

/** @returns the files after each epoch, and at the end. Transactions span epochs and segments, and one stays open */
async function history(end: string): Promise<Files[]> {
  const disk = simDisk()
  const { directory, log } = await start(disk)
  const files = (): Files => new Map(disk.files().map((path) => [path, Buffer.from(disk.contentOf(path))]))
  const versions: Files[] = []
  await complete(disk, (done) => directory.format(IDENTITY, done))
  for (const [round, leaderEpoch] of EPOCHS.entries()) {
    await complete(disk, (done) => directory.checkpoint(done))
    for (const bytes of [
      batch({ records: 3 }),
      marker(1, round === 2 ? 'commit' : 'abort'),
      transactional(2, [{ key: 'a', value: 'aborted' }], round),
      marker(2, 'abort'),
      transactional(1, [{ key: 'b', value: `round ${round}` }], round),
      batch({ records: 4 }),
    ])
      write(log, bytes, leaderEpoch)
    flush(log, disk)
    versions.push(files())
  }
  log.assignEpochStart(epoch(15))
  await complete(disk, (done) => (end === 'stop' ? directory.close(1, done) : log.flush(done)))
  return [...versions, files()]
}

function diskWith(files: Files): SimDisk {
  const disk = simDisk()
  disk.mkdir(DIRECTORY)
  for (const [path, bytes] of files) writeFile(disk, path, bytes)
  return disk
}

/** A CRC covers the binary files, so one bit of each byte is enough there. */
function* damagesOf(path: string, kind: string, versions: readonly Files[]): Generator<[string, Damage]> {
  const bytes = versions.at(-1)!.get(path)!
  const put = (content: Uint8Array) => (disk: SimDisk) => writeFile(disk, path, content)
  const isBinary = kind.startsWith('.')
  for (let at = 0; at < bytes.length; at += (kind === '.snapshot' ? 7 : 1) * stride(37)) {
    yield [`cut at ${at}`, put(bytes.subarray(0, at))]
    for (const bit of isBinary ? [at % 8] : [0, 1, 2, 3, 4, 5, 6, 7])
      yield [`bit ${bit} of ${at}`, put(bytes.with(at, bytes[at]! ^ (1 << bit)))]
  }
  for (const [age, files] of sample([...versions.entries()], 2))
    for (const [other, content] of files) if (other.endsWith(kind)) yield [`${other} of ${age}`, put(content)]
  yield ['zeros', put(Buffer.alloc(bytes.length))]
  yield ['lost', (disk) => disk.unlink(path)]
  const fault = { operation: 'pread', path: new RegExp(`${path}$`), code: 'EIO', times: Infinity } as const
  yield ['EIO', (disk) => disk.injectFault(fault)]
}

/** What clients and other replicas can learn, after the next leader has aborted the open transaction. */
function observe({ directory, log }: { directory: LogDirectory; log: Log }): object {
  write(log, marker(1, 'abort'), 16)
  return {
    identity: directory.metaProperties,
    batches: readAll(log),
    committed: readCommitted(log, log.logEndOffset),
    aborted: log.abortedTransactions(offset(0), log.logEndOffset),
    epochs: log.leaderEpochs,
    producers: log.producers.toSorted((a, b) => a.producerId - b.producerId),
  }
}

async function expectNoEffect(
  versions: Files[],
  kind: string,
  run: (disk: SimDisk, damage: Damage) => Promise<object>,
): Promise<void> {
  const files = versions.at(-1)!
  const expected = await run(diskWith(files), () => {})
  const paths = [...files.keys()].filter((path) => path.endsWith(kind))
  expect(paths).not.toEqual([])
  for (const path of paths)
    for (const [name, damage] of damagesOf(path, kind, versions))
      assert.deepStrictEqual(await run(diskWith(files), damage).catch(String), expected, `${path}: ${name}`)
}

async function damageAndStart(disk: SimDisk, damage: Damage): Promise<object> {
  damage(disk)
  return observe(await start(disk))
}

function withoutChecksum(files: Files): Files {
  return new Map([...files].filter(([path]) => !path.endsWith('.crc')))
}

test.each(['meta.properties', 'meta.properties.copy', 'partition.metadata', 'topic-id-checkpoint'])(
  'no damage to %s changes the identity of a node or of its log',
  async (kind) => expectNoEffect(await history('kill'), kind, damageAndStart),
)

describe.each(['stop', 'kill'])('after a %s', (end) => {
  test.each(['leader-epoch-checkpoint', '.crc', '.snapshot', '.txnindex'])(
    'no damage to %s changes a log',
    async (kind) => expectNoEffect(await history(end), kind, damageAndStart),
  )

  test('an intact leader epoch checkpoint of an older release is kept, and gets its checksum', async () => {
    const disk = diskWith(withoutChecksum((await history(end)).at(-1)!))
    const { log, logger } = await start(disk)
    flush(log, disk)
    expect(logger.lines).toEqual([])
    expect(log.leaderEpochs.map((entry) => entry.epoch)).toEqual(EPOCHS)
    expect(disk.files().filter((path) => path.endsWith('.crc'))).toHaveLength(1)
  })

  test('a stale leader epoch checkpoint is reported and replaced, even if its checksum came back with it', async () => {
    const versions = await history(end)
    const stale = [...versions[0]!].filter(([path]) => path.includes('leader-epoch'))
    const disk = diskWith(new Map([...versions.at(-1)!, ...stale]))
    const { log, logger } = await start(disk)
    flush(log, disk)
    expect(logger.lines).toEqual([expect.stringContaining('corrupt or stale')])
    expect(disk.contentOf(EPOCH_FILE)).toEqual(versions.at(-2)!.get(EPOCH_FILE))
    expect(disk.files().filter((path) => path.endsWith('.crc'))).toHaveLength(1)
  })

  test('a corrupt epoch in the header of a durable batch does not reach the epoch cache', async () => {
    const disk = diskWith((await history(end)).at(-1)!)
    disk.flipBit(`${DIRECTORY}/00000000000000000000.log`, 15, 0)
    const { log } = await start(disk)
    expect(log.leaderEpochs.map((entry) => entry.epoch)).toEqual([...EPOCHS, 15])
  })
})

describe.each(['.snapshot', '.txnindex'])('damage to %s while the log is open', (kind) => {
  test.each([0, 3, 17])('changes nothing if %i offsets are truncated', async (count) =>
    expectNoEffect(await history('stop'), kind, async (disk, damage) => {
      const started = await start(disk)
      const { log } = started
      damage(disk)
      log.truncateTo(offset(log.logEndOffset - count))
      await complete(disk, (done) => log.flush(done))
      return observe(started)
    }),
  )
})
