/** The files beside a log's segments stay few, however long it runs and however often it is reopened. */
import { expect, test } from 'vitest'
import { writeFile } from '../../src/files/transfer.ts'
import type { Log } from '../../src/index.ts'
import { offset, readAll, simDisk, write } from '../rig.ts'
import { marker, transactional } from '../transaction/transaction-rig.ts'
import { DATA, TestShard } from './journal-rig.ts'

/** After this many small flushes, a log has its ticket. */
const WARM_UP = 6
const FOLDERS = ['a-0', 'b-0']
const FAST_RETENTION = { segmentBytes: 2048, retentionBytes: 2048, fileDeleteDelayMs: 0 }

function filesOfA({ disk }: TestShard, pattern: RegExp): string[] {
  return disk.files().filter((path) => path.startsWith(`${DATA}/a-0/`) && pattern.test(path))
}

async function closeAll(shard: TestShard, logs: readonly Log[]): Promise<void> {
  const closed = logs.map((log) => new Promise((resolve) => log.close(resolve)))
  await shard.settle()
  expect(await Promise.all(closed)).toEqual([null, null])
  for (const log of logs) shard.checkpoint(log)
}

test('a log that is reopened in two journals has one ticket file for each journal, and loses nothing in a power cut', async () => {
  const shard = new TestShard(simDisk())
  const journals = [shard.journal, shard.newJournal()]
  let logs: Log[] = []
  for (let round = 0; round < 10; round++) {
    if (round > 0) await closeAll(shard, logs)
    shard.journal = journals[round % 2]!
    logs = FOLDERS.map((folder) => shard.open(folder))
    await shard.produce(logs, WARM_UP)
  }
  expect([filesOfA(shard, /\.ended$/).length, filesOfA(shard, /\.ticket$/).length]).toEqual([1, 1])
  const written = readAll(logs[0]!)
  shard.crash('none')
  expect(await shard.replay()).toEqual([])
  expect(readAll(shard.open('a-0'))).toEqual(written)
  expect(filesOfA(shard, /journal-/)).toEqual([])
})

test('a startup deletes the ended tickets of journals that are gone, also after a clean shutdown', async () => {
  const shard = new TestShard(simDisk())
  await closeAll(
    shard,
    FOLDERS.map((folder) => shard.open(folder)),
  )
  for (const ticket of [3, 8])
    writeFile(shard.disk, `${DATA}/a-0/journal-0123456789abcdef-${ticket}.ended`, Buffer.alloc(0))
  await shard.replay(true)
  expect(filesOfA(shard, /journal-/)).toEqual([])
})

test('new producers, aborted transactions, fast retention and reopenings leave no files behind', async () => {
  const shard = new TestShard(simDisk())
  const counts: number[] = []
  for (let round = 0; round < 30; round++) {
    const logs = FOLDERS.map((folder) => shard.open(folder, FAST_RETENTION))
    for (let producer = 4 * round; producer < 4 * round + 4; producer++) {
      write(logs[0]!, transactional(producer, [{ key: 'k', value: 'v' }]))
      write(logs[0]!, marker(producer, 'abort', 1))
      await shard.produce(logs, WARM_UP)
      logs[0]!.applyRetention(0, offset(logs[0]!.logEndOffset))
      await shard.settle()
    }
    await closeAll(shard, logs)
    counts.push(filesOfA(shard, /./).length)
  }
  expect(Math.max(...counts.slice(15))).toBeLessThanOrEqual(Math.max(...counts.slice(0, 15)))
})
