import { offset, seededRng } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { SimDisk } from '@millrace/sim'
import { DEFAULT_LOG_CONFIG, LogDirectory } from '@millrace/storage'
import { describe, expect, it } from 'vitest'
import type { PartitionCheckpoint } from '../../src/context/supervisor-calls.ts'
import { CheckpointWriter } from '../../src/supervisor/checkpoint-writer.ts'
import { Housekeeping } from '../../src/supervisor/housekeeping.ts'
import type { ShardSlot } from '../../src/supervisor/shard-slot.ts'
import { microtasks, VirtualTime } from '../../../partition/test/support/virtual-time.ts'

const PARTITION = { topic: 'flights', partition: 0 }
const CHECKPOINT: PartitionCheckpoint = {
  ...PARTITION,
  recoveryPoint: offset(1000),
  logStartOffset: offset(500),
}

async function opened() {
  const disk = new SimDisk({ rng: seededRng(1) })
  const time = new VirtualTime()
  const opening = Promise.withResolvers<LogDirectory>()
  LogDirectory.open(
    { disk, clock: time, path: '/data', logger: silentLog, onFailed: () => {} },
    (error, opened) => (error === null ? opening.resolve(opened!) : opening.reject(error)),
  )
  await settled(disk)
  const directory = await opening.promise
  return { disk, time, directory, writer: new CheckpointWriter(directory) }
}

async function settled(disk: SimDisk): Promise<void> {
  for (let round = 0; round < 10; round++) {
    disk.settle()
    await microtasks()
  }
}

describe('a checkpoint that a log waits for', () => {
  it('is on disk when the log goes on, though another has asked for the same before', async () => {
    const { disk, writer } = await opened()
    const done: string[] = []
    void writer.saveCheckpoint(CHECKPOINT).then(() => done.push('first'))
    void writer.saveCheckpoint(CHECKPOINT).then(() => done.push('second'))
    await microtasks()
    expect(done).toEqual([])
    await settled(disk)
    expect(done).toEqual(['first', 'second'])
  })
})

describe('what a shard reported while another was still asked', () => {
  async function reported(meanwhile: (writer: CheckpointWriter) => Promise<void>) {
    const { disk, time, directory, writer } = await opened()
    const late = Promise.withResolvers<PartitionCheckpoint[]>()
    const slots = [
      { callQueued: async () => [CHECKPOINT] },
      { callQueued: () => late.promise },
    ] as unknown as ShardSlot[]
    const cleaner = { isEnabled: true, intervalMs: 300_000, keyMapBytesMax: 0, bytesPerSecondMax: 1 }
    const config = { checkpointIntervalMs: 5000, retentionCheckIntervalMs: 300_000, cleaner }
    new Housekeeping({ timers: time, log: silentLog }, config, slots, writer, { purge: () => {} }).start()
    time.advance(5000)
    const done = meanwhile(writer)
    await settled(disk)
    await done
    late.resolve([])
    await settled(disk)
    const { recoveryPoint, logStartOffset } = directory.recoveryInput(PARTITION, DEFAULT_LOG_CONFIG)
    return [recoveryPoint, logStartOffset]
  }

  it('is not written of a partition that was deleted: a new one may have its name', async () => {
    expect(await reported((writer) => writer.forgetPartition(PARTITION))).toEqual([0, null])
  })

  it('does not take the place of the recovery point of a log that was cut', async () => {
    const cut = { ...CHECKPOINT, recoveryPoint: offset(700) }
    expect(await reported((writer) => writer.saveCheckpoint(cut))).toEqual([700, 500])
  })

  it('is written otherwise', async () => {
    expect(await reported(async () => {})).toEqual([1000, 500])
  })
})
