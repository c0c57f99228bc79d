import { DiskError, offset, seededRng } from '@millrace/base'
import type { JobRunner, LeaderEpoch, Uuid } from '@millrace/base'
import { nodeClock, nodeEnv, silentLog } from '@millrace/base/node'
import { SimDisk } from '@millrace/sim'
import { DEFAULT_LOG_CONFIG, LogDirectory } from '@millrace/storage'
import type { Log } from '@millrace/storage'
import { describe, expect, it, vi } from 'vitest'
import { LogOpener } from '../../src/shard/log-opener.ts'
import type { PartitionCheckpoint } from '../../src/context/supervisor-calls.ts'
import type { RecoveryCheckpoint } from '../../src/context/shard-start.ts'
import { CheckpointWriter } from '../../src/supervisor/checkpoint-writer.ts'
import { RemoteError } from '../../src/thread/rpc-channel.ts'
import { batchOf } from '../../../partition/test/support/batches.ts'
import { ShardFixture } from '../support/shard-fixture.ts'
import { microtasks } from '../../../partition/test/support/virtual-time.ts'

const IDENTITY = { topic: 't', partition: 0, topicId: 'bWlsbHJhY2UtYnJva2VyMQ' as Uuid }

describe('a log of this broker', () => {
  it('forgets a producer that sends nothing for producer.id.expiration.ms, whatever the wall clock says', async () => {
    await using fixture = await ShardFixture.open({
      topics: { t: 1 },
      config: { producerIdExpirationMs: 60_000 },
    })
    const send = async () => {
      const batch = batchOf(['a'], { producerId: 4000, producerEpoch: 0, baseSequence: 0 })
      const { errorCode, baseOffset } = await fixture.produce('t', 0, batch, { acks: -1 })
      return [errorCode, baseOffset]
    }
    const later = async (ms: number) => {
      fixture.broker.time.advance(ms)
      await fixture.shard.applyRetention()
    }
    expect(await send()).toEqual([0, 0])
    fixture.broker.time.wallNowMs += 86_400_000
    await later(59_999)
    expect(await send()).toEqual([0, 0])
    await later(1)
    expect(await send()).toEqual([0, 1])
  })

  it('that begins anew is found as it was or empty after a crash, never damaged', async () => {
    for (let steps = 0, isDone = false; !isDone; steps++) {
      const disk = new SimDisk({ rng: seededRng(steps) })
      const directory = await directoryOn(disk)
      const checkpoints = new CheckpointWriter(directory)
      const saveCheckpoint = (checkpoint: PartitionCheckpoint) => checkpoints.saveCheckpoint(checkpoint)
      const log = openerOn(disk, saveCheckpoint).create(IDENTITY, DEFAULT_LOG_CONFIG)
      log.append(batchOf(['a']), 0 as LeaderEpoch)
      log.writeStaged()
      expect(await flushed(log, disk)).toBeNull()
      log.truncateFullyAndStartAt(offset(300))
      log.flush(() => (isDone = true))
      for (let step = 0; step < steps; step++) {
        disk.completeNext()
        await microtasks()
      }
      disk.crash({ mode: 'all' })
      const again = (await directoryOn(disk)).openLog({ ...IDENTITY, config: DEFAULT_LOG_CONFIG })
      expect([again.corruption, [1, 300].includes(again.logEndOffset)]).toEqual([null, true])
    }
  })

  it.each([
    ['on this thread', new DiskError('ENOSPC', '/data', 'write')],
    ['on another', new RemoteError('no space', 'ENOSPC')],
  ])('that is cut waits for room for its checkpoint, which is written %s', async (_, full) => {
    const disk = new SimDisk({ rng: seededRng(1) })
    disk.mkdir('/data')
    let isFull = false
    const opener = openerOn(disk, () => (isFull ? Promise.reject(full) : Promise.resolve()))
    const log = opener.create(IDENTITY, DEFAULT_LOG_CONFIG)
    log.append(batchOf(['a']), 0 as LeaderEpoch)
    log.writeStaged()
    expect(await flushed(log, disk)).toBeNull()
    isFull = true
    log.truncateTo(offset(0))
    expect(await flushed(log, disk)).toMatchObject({ code: 'ENOSPC' })
    isFull = false
    expect(await flushed(log, disk)).toBeNull()
  })
})

it('keeps no checkpoint of a log that is deleted', async () => {
  using recoveries = vi.spyOn(LogOpener.prototype, 'recover')
  await using fixture = await ShardFixture.open({ topics: { t: 1 } })
  const opener = recoveries.mock.contexts[0] as LogOpener
  const log = (await recoveries.mock.results[0]!.value) as Log
  opener.onClosed({ topic: 't', index: 0, log, highWatermark: offset(1), owedEndOffset: null }, true)
  expect(opener.checkpointOf(IDENTITY).highWatermark).toBe(1)
  fixture.broker.metadata.deleteTopic('t')
  await expect.poll(() => opener.checkpointOf(IDENTITY).highWatermark).toBe(0)
})

it('recovers only the large ones of many logs in the maintenance pool', async () => {
  const disk = new SimDisk({ rng: seededRng(1) })
  const opener = openerOn(disk, () => Promise.resolve())
  for (const [partition, value] of ['small', 'x'.repeat(300_000)].entries()) {
    const log = opener.create({ ...IDENTITY, partition }, DEFAULT_LOG_CONFIG)
    log.append(batchOf([value]), 0 as LeaderEpoch)
    log.writeStaged()
  }
  const recovered: unknown[] = []
  const jobs: JobRunner = {
    run: async (_job, input) => {
      recovered.push(input)
      throw new Error('sent to the pool')
    },
  }
  const start = { ...opener.checkpointOf(IDENTITY), topic: 't' } as RecoveryCheckpoint
  const again = new LogOpener({
    env: { ...nodeEnv({ log: silentLog }), disk, jobs },
    config: {
      dataDirectory: '/data',
      producerIdExpirationMs: 60_000,
      jobThreads: { codec: 0, maintenance: 1 },
    },
    startingPoints: Array.from({ length: 100 }, (_, partition) => ({ ...start, partition })),
    saveCheckpoint: () => Promise.resolve(),
    onFailed: () => {},
  })
  expect((await again.recover(IDENTITY, DEFAULT_LOG_CONFIG)).logEndOffset).toBe(1)
  await expect(again.recover({ ...IDENTITY, partition: 1 }, DEFAULT_LOG_CONFIG)).rejects.toThrow('pool')
  expect(recovered).toMatchObject([{ directory: '/data/t-1' }])
})

function openerOn(disk: SimDisk, saveCheckpoint: (checkpoint: PartitionCheckpoint) => Promise<void>) {
  return new LogOpener({
    env: { ...nodeEnv({ log: silentLog }), disk },
    config: {
      dataDirectory: '/data',
      producerIdExpirationMs: 60_000,
      jobThreads: { codec: 0, maintenance: 0 },
    },
    startingPoints: [],
    saveCheckpoint,
    onFailed: () => {},
  })
}

async function directoryOn(disk: SimDisk): Promise<LogDirectory> {
  const opened = Promise.withResolvers<LogDirectory>()
  const options = { disk, clock: nodeClock, path: '/data', logger: silentLog, onFailed: () => {} }
  LogDirectory.open(options, (error, directory) =>
    error === null ? opened.resolve(directory!) : opened.reject(error),
  )
  await settled(disk)
  return opened.promise
}

async function flushed(log: Log, disk: SimDisk): Promise<DiskError | null | undefined> {
  let answer: DiskError | null | undefined
  log.flush((error) => (answer = error))
  await settled(disk)
  return answer
}

async function settled(disk: SimDisk): Promise<void> {
  for (let round = 0; round < 20; round++) {
    disk.settle()
    await microtasks()
  }
}
