import { Log } from '@millrace/storage'
import { describe, expect, it, vi } from 'vitest'
import { readdirSync, rmSync, statSync } from 'node:fs'
import { DiskError, nodeId, offset, randomUuid } from '@millrace/base'
import type { JobRunner } from '@millrace/base'
import { nodeEntropy } from '@millrace/base/node'
import type { MetadataRecord } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import type { RecoveryCheckpoint } from '../../src/context/shard-start.ts'
import { valuesOf } from '../../../partition/test/support/batches.ts'
import { NODE, partitionRecord } from '../support/local-metadata.ts'
import { batchOf, ErrorCode, SharedBroker, ShardFixture } from '../support/shard-fixture.ts'

const STARTING_POINT: RecoveryCheckpoint = {
  topic: 't',
  partition: 0,
  isClaimed: true,
  recoveryPoint: offset(0),
  logStartOffset: null,
  cleanShutdown: true,
  highWatermark: offset(0),
  owedEndOffset: null,
  cleanedEndOffset: offset(0),
}

const values = (records: Buffer | null) => valuesOf(records!).map(([, value]) => value)

describe('a leadership that is lost and comes back', () => {
  it('finds all records, under a new leader epoch that begins at their end', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { metadata } = fixture.broker
    await fixture.produce('t', 0, batchOf(['a', 'b']))
    metadata.fence(NODE)
    expect((await fixture.produce('t', 0, batchOf(['lost']))).errorCode).toBe(
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
    )
    expect((await fixture.fetch('t', 0, 0)).errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)

    metadata.unfence(NODE)
    const { leaderEpoch } = metadata.image.partition('t', 0)!
    expect(leaderEpoch).toBe(2)
    const endOf = async (epoch: number) => {
      const asked = { partition: 0, leaderEpoch: epoch as typeof leaderEpoch }
      const topics = [{ topic: 't', partitions: [asked] }]
      return (await fixture.send('OffsetForLeaderEpoch', { topics })).topics[0]!.partitions[0]!
    }
    // Begun, although nothing was written in it yet.
    expect(await endOf(2)).toMatchObject({ errorCode: 0, leaderEpoch: 2, endOffset: 2 })
    const produced = await fixture.produce('t', 0, batchOf(['c']), { acks: -1 })
    expect(produced).toMatchObject({ errorCode: 0, baseOffset: 2 })
    expect(values((await fixture.fetch('t', 0, 0)).records)).toEqual(['a', 'b', 'c'])
    expect(await endOf(0)).toMatchObject({ errorCode: 0, leaderEpoch: 0, endOffset: 2 })
  })

  it('reads no file again: the log stays open', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { metadata, faulty } = fixture.broker
    await fixture.produce('t', 0, batchOf(['a']))
    const before = faulty.reads
    metadata.fence(NODE)
    metadata.unfence(NODE)
    expect(faulty.reads).toBe(before)
    expect((await fixture.produce('t', 0, batchOf(['b']))).baseOffset).toBe(1)
  })

  it('makes readable under flush policy commit what the leadership before left unflushed', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    const { metadata, faulty } = fixture.broker
    faulty.holdSyncs()
    const produced = fixture.produce('t', 0, batchOf(['a']), { acks: -1 })
    metadata.fence(NODE)
    expect((await produced).errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    metadata.unfence(NODE)
    expect(values((await fixture.fetch('t', 0, 0)).records)).toEqual([])
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 1000 })
    faulty.releaseSyncs()
    expect(values((await waiting).records)).toEqual(['a'])
  })

  it('does not serve a partition to which the log was never opened, before or after', async () => {
    const broker = new SharedBroker()
    broker.metadata.createTopic('t')
    broker.faulty.faults.failWrites = 'EIO'
    broker.metadata.fence(NODE)
    await using fixture = await ShardFixture.open({ broker })
    broker.metadata.unfence(NODE)
    const { errorCode } = await fixture.produce('t', 0, batchOf(['a']))
    expect(errorCode).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    broker.faulty.faults.failWrites = null
    await fixture.stop()
    broker.remove()
  })
})

describe('a broker that starts fenced', () => {
  it('opens its partitions before it leads them', async () => {
    const broker = new SharedBroker()
    await using first = await ShardFixture.open({ broker, topics: { t: 1 } })
    await first.produce('t', 0, batchOf(['a']))
    await first.stop()
    broker.metadata.fence(NODE)
    await using second = await ShardFixture.open({ broker })
    expect((await second.fetch('t', 0, 0)).errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const opened = broker.faulty.reads
    broker.metadata.unfence(NODE)
    expect(broker.faulty.reads).toBe(opened)
    const fetched = await second.fetch('t', 0, 0, { maxWaitMs: 1000 })
    expect(values(fetched.records)).toEqual(['a'])
    await second.stop()
    broker.remove()
  })

  it('removes the folder of a topic that is deleted meanwhile', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { metadata } = fixture.broker
    metadata.fence(NODE)
    metadata.deleteTopic('t')
    await new Promise(setImmediate)
    expect(fixture.removedFolders).toHaveLength(1)
    metadata.unfence(NODE)
    metadata.createTopic('t')
    await new Promise(setImmediate)
    expect(await fixture.produce('t', 0, batchOf(['new']))).toMatchObject({ errorCode: 0, baseOffset: 0 })
  })
})

it('does not count as cleanly closed with a log that could not be opened: nobody has looked for its end', async () => {
  const broker = new SharedBroker()
  broker.metadata.createTopic('t')
  broker.faulty.faults.failWrites = 'EIO'
  const { shard } = await ShardFixture.open({ broker })
  broker.faulty.faults.failWrites = null
  await shard.drain()
  expect((await shard.close()).clean).toBe(false)
  broker.remove()
})

const isOver = async (promise: Promise<unknown>) => {
  let over = false
  void promise.then(() => (over = true))
  for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate)
  return over
}

/** A log that could not be opened is being recovered. */
async function openingAgain() {
  const broker = new SharedBroker()
  const first = await ShardFixture.open({ broker, topics: { t: 1 } })
  await first.stop()
  broker.startingPoints = [{ ...STARTING_POINT, cleanShutdown: false }]
  const recovered = Promise.withResolvers<void>()
  let runs = 0
  const jobs: JobRunner = {
    run: async (job, input) => {
      if (runs++ === 0) throw new DiskError('ENOSPC', broker.directory, 'write')
      await recovered.promise
      return job.run(input)
    },
  }
  const config = { jobThreads: { codec: 0, maintenance: 1 } }
  const fixture = await ShardFixture.open({ broker, jobs, config })
  broker.time.advance(1000)
  expect(runs).toBe(2)
  return { broker, fixture, recovered }
}

describe('a shard that is closed', () => {
  it('has given the folder of a topic that was deleted just before another name', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { promise, resolve } = Promise.withResolvers<void>()
    fixture.forgetting = promise
    fixture.broker.metadata.deleteTopic('t')
    const stopped = fixture.stop()
    expect(await isOver(stopped)).toBe(false)
    resolve()
    await stopped
    expect(readdirSync(fixture.broker.directory)).toEqual([expect.stringMatching(/^t-0\..*-delete$/)])
  })

  it('opens no log later', async () => {
    const { broker, fixture, recovered } = await openingAgain()
    const stopped = fixture.stop()
    expect(await isOver(stopped)).toBe(false)
    recovered.resolve()
    await stopped
    broker.remove()
  })
})

it('applies metadata while the log of a deleted topic whose name is used again is being recovered', async () => {
  const { broker, fixture, recovered } = await openingAgain()
  const publish = vi.spyOn(fixture.shard, 'publish')
  broker.metadata.deleteTopic('t')
  broker.metadata.createTopic('t')
  expect(await isOver(Promise.all(publish.mock.results.map(({ value }) => value)))).toBe(true)
  recovered.resolve()
  await vi.waitFor(async () => {
    expect(await fixture.produce('t', 0, batchOf(['new']))).toMatchObject({ errorCode: 0, baseOffset: 0 })
  }, WAIT_MS)
  await fixture.stop()
  broker.remove()
})

it('leads a topic that was deleted and made again, whatever the checkpoints said of the one before', async () => {
  const broker = new SharedBroker()
  await using first = await ShardFixture.open({ broker, topics: { t: 1 }, flushPolicy: 'commit' })
  await first.produce('t', 0, batchOf(['a', 'b']), { acks: -1 })
  broker.startingPoints = (await first.shard.checkpoints()).map((checkpoint) => ({
    ...STARTING_POINT,
    ...checkpoint,
  }))
  await first.stop()
  await using second = await ShardFixture.open({ broker, flushPolicy: 'commit' })
  broker.metadata.deleteTopic('t')
  await new Promise(setImmediate)
  broker.metadata.createTopic('t')
  const produced = await second.produce('t', 0, batchOf(['new']), { acks: -1 })
  expect(produced).toMatchObject({ errorCode: 0, baseOffset: 0 })
  await second.stop()
  broker.remove()
})

it('tells no reader that it is at the end while recovered records wait for their flush', async () => {
  const broker = new SharedBroker()
  await using first = await ShardFixture.open({ broker, topics: { t: 1 }, flushPolicy: 'commit' })
  await first.produce('t', 0, batchOf(['a', 'b']), { acks: -1 })
  await first.stop()
  broker.startingPoints = [{ ...STARTING_POINT, cleanShutdown: false }]
  broker.metadata.fence(NODE)
  broker.metadata.unfence(NODE)
  broker.faulty.holdSyncs()
  await using second = await ShardFixture.open({ broker, flushPolicy: 'commit' })
  const early = await second.fetch('t', 0, 0)
  broker.faulty.releaseSyncs()
  expect(early).toMatchObject({ errorCode: 0, highWatermark: -1, lastStableOffset: -1 })
  const ends = { errorCode: 0, highWatermark: 2, lastStableOffset: 2 }
  expect(await second.fetch('t', 0, 0, { maxWaitMs: 1000 })).toMatchObject(ends)
  expect(await second.fetch('t', 0, 2)).toMatchObject(ends)
  await second.stop()
  broker.remove()
})

it('opens a partition when the disk has room again, with what it had', async () => {
  const broker = new SharedBroker()
  await using first = await ShardFixture.open({ broker, topics: { t: 1 }, flushPolicy: 'commit' })
  await first.produce('t', 0, batchOf(['a']), { acks: -1 })
  await first.stop()
  broker.faulty.faults.failWrites = 'ENOSPC'
  broker.metadata.fence(NODE)
  // Recovery can do without its indexes, so failing writes alone would not keep `t` from opening.
  broker.startingPoints = [{ ...STARTING_POINT, cleanShutdown: false }]
  const jobs: JobRunner = {
    run: async (job, input) => {
      if (broker.faulty.faults.failWrites !== null) throw new DiskError('ENOSPC', broker.directory, 'write')
      return job.run(input)
    },
  }
  const config = { jobThreads: { codec: 0, maintenance: 1 } }
  await using second = await ShardFixture.open({ broker, flushPolicy: 'commit', jobs, config })
  broker.metadata.unfence(NODE)
  broker.metadata.createTopic('new')
  const errors = async () => {
    const produced = ['t', 'new'].map((topic) => second.produce(topic, 0, batchOf(['b'])))
    return (await Promise.all(produced)).map(({ errorCode }) => errorCode)
  }
  const later = async (ms: number) => {
    broker.time.advance(ms)
    await new Promise(setImmediate)
  }
  await later(1000)
  expect(await errors()).toEqual([ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.KAFKA_STORAGE_ERROR])
  broker.faulty.faults.failWrites = null
  await later(2000)
  expect(await errors()).toEqual([0, 0])
  expect(await second.produce('t', 0, batchOf(['c']), { acks: -1 })).toMatchObject({ baseOffset: 2 })
  expect(values((await second.fetch('t', 0, 0)).records)).toEqual(['a', 'b', 'c'])
  await second.stop()
  broker.remove()
})

it.each(['has no log yet', 'waits for the folder of another'])(
  'does not refuse any more to lead a partition that is open by now, and %s before',
  async (reason) => {
    const broker = new SharedBroker()
    const { metadata, faulty } = broker
    const OTHER = nodeId(2)
    metadata.register(OTHER)
    await using fixture = await ShardFixture.open({ broker, topics: { t: 1 } })
    const later = async (ms: number) => {
      broker.time.advance(ms)
      await new Promise(setImmediate)
    }
    if (reason === 'has no log yet') faulty.faults.failWrites = 'ENOSPC'
    else fixture.forgetting = Promise.reject(new DiskError('ENOSPC', broker.directory, 'write'))
    metadata.deleteTopic('t')
    await later(0)
    const topicId = randomUuid(nodeEntropy)
    const replicas = [NODE, OTHER]
    metadata.commit([
      metadataRecord('TopicRecord', { name: 't', topicId }),
      { ...partitionRecord(topicId, 0, NODE), replicas, isr: replicas } as MetadataRecord,
    ])
    await later(0)
    for (let tries = 1; tries <= 3; tries++) {
      await later(100)
      expect(fixture.alterations).toBeGreaterThanOrEqual(tries)
    }
    faulty.faults.failWrites = null
    fixture.forgetting = Promise.resolve()
    await later(1000)
    const { alterations } = fixture
    expect((await fixture.produce('t', 0, batchOf(['a']))).errorCode).toBe(0)
    for (let round = 0; round < 3; round++) await later(100)
    expect(fixture.alterations).toBe(alterations)
    await fixture.stop()
    broker.remove()
  },
)

it('leads a topic that was deleted and made again, though the log of the one before could not be opened', async () => {
  const broker = new SharedBroker()
  await using first = await ShardFixture.open({ broker, topics: { t: 1 }, flushPolicy: 'commit' })
  await first.produce('t', 0, batchOf(['a']), { acks: -1 })
  await first.stop()
  // Opening the log writes only if there is something to repair.
  rmSync(`${broker.directory}/t-0/00000000000000000000.timeindex`)
  broker.faulty.faults.failWrites = 'EIO'
  await using second = await ShardFixture.open({ broker })
  broker.faulty.faults.failWrites = null
  expect((await second.produce('t', 0, batchOf(['b']))).errorCode).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
  broker.metadata.deleteTopic('t')
  broker.metadata.createTopic('t')
  await new Promise(setImmediate)
  expect(second.removedFolders).toHaveLength(1)
  expect(await second.produce('t', 0, batchOf(['new']))).toMatchObject({ errorCode: 0, baseOffset: 0 })
  await second.stop()
  broker.remove()
})

/** On Windows, a running flush keeps the directory busy, and the removal is tried again each second. */
async function expectRemoval(fixture: ShardFixture): Promise<void> {
  const afterOneSecond = () => {
    fixture.broker.time.advance(1000)
    return fixture.removedFolders
  }
  await expect.poll(afterOneSecond).toHaveLength(1)
}

it('gives the space of a deleted topic back where a full disk has no other', async () => {
  await using fixture = await ShardFixture.open({ topics: { t: 1 } })
  const { broker } = fixture
  await fixture.produce('t', 0, batchOf(['a']))
  fixture.forgetting = Promise.reject(new DiskError('ENOSPC', broker.directory, 'write'))
  broker.metadata.deleteTopic('t')
  await new Promise(setImmediate)
  expect(statSync(`${broker.directory}/t-0/00000000000000000000.log`).size).toBe(0)
  fixture.forgetting = Promise.resolve()
  await expectRemoval(fixture)
})

it('tries again to remove a folder that Windows keeps busy', async () => {
  await using fixture = await ShardFixture.open({ topics: { t: 1 } })
  const { broker } = fixture
  using remove = vi.spyOn(Log.prototype, 'remove')
  remove.mockImplementationOnce(() => {
    throw new DiskError('EBUSY', broker.directory, 'rename')
  })
  broker.metadata.deleteTopic('t')
  await new Promise(setImmediate)
  expect(fixture.removedFolders).toHaveLength(0)
  broker.time.advance(1000)
  await new Promise(setImmediate)
  expect(fixture.removedFolders).toHaveLength(1)
})

it('removes the folder of a replica that went to another broker', async () => {
  await using fixture = await ShardFixture.open({ topics: { t: 1 } })
  const { metadata, directory } = fixture.broker
  const OTHER = nodeId(2)
  await fixture.produce('t', 0, batchOf(['a']))
  const { id: topicId } = metadata.image.topics.byName('t')!
  metadata.commit([
    metadataRecord('PartitionChangeRecord', {
      topicId,
      partitionId: 0,
      leader: OTHER,
      replicas: [OTHER],
      isr: [OTHER],
    }),
    partitionRecord(topicId, 1, OTHER),
  ])
  expect((await fixture.produce('t', 0, batchOf(['b']))).errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  expect(await fixture.shard.checkpoints()).toEqual([])
  await expectRemoval(fixture)
  expect(readdirSync(directory)).toEqual([expect.stringMatching(/^t-0\..*-delete$/)])
})

describe('the configuration of a topic that has none of its own', () => {
  const setMaxBytes = ({ metadata }: SharedBroker, value: string) =>
    metadata.commit([
      metadataRecord('ConfigRecord', { resourceType: 4, resourceName: '', name: 'message.max.bytes', value }),
    ])
  const errorOf = async (fixture: ShardFixture, topic: string) =>
    (await fixture.produce(topic, 0, batchOf(['x'.repeat(2000)]))).errorCode

  it('is what the brokers have at its creation, and changes with that', async () => {
    await using fixture = await ShardFixture.open({ topics: { before: 1 } })
    const { broker } = fixture
    expect(await errorOf(fixture, 'before')).toBe(0)
    setMaxBytes(broker, '1000')
    broker.metadata.createTopic('after')
    expect(await errorOf(fixture, 'before')).toBe(ErrorCode.MESSAGE_TOO_LARGE)
    expect(await errorOf(fixture, 'after')).toBe(ErrorCode.MESSAGE_TOO_LARGE)
  })

  it('is not that of a topic which has one', async () => {
    await using fixture = await ShardFixture.open({ topics: {} })
    const { metadata } = fixture.broker
    metadata.createTopic('small', 1, { 'max.message.bytes': '1000' })
    metadata.createTopic('plain')
    expect(await errorOf(fixture, 'small')).toBe(ErrorCode.MESSAGE_TOO_LARGE)
    expect(await errorOf(fixture, 'plain')).toBe(0)
  })
})

describe('a topic with many partitions', () => {
  it('is opened over several turns, so that clients of others are answered in between', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { metadata, time } = fixture.broker
    metadata.createTopic('many', 60)
    const isOpen = async (partition: number): Promise<boolean> =>
      (await fixture.fetch('many', partition, 0)).errorCode === ErrorCode.NONE
    expect([await isOpen(0), await isOpen(59)]).toEqual([true, false])
    expect(await fixture.produce('t', 0, batchOf(['in between']))).toMatchObject({ errorCode: 0 })
    await vi.waitFor(async () => {
      time.advance(1)
      expect(await isOpen(59)).toBe(true)
    }, WAIT_MS)
    for (let partition = 0; partition < 60; partition += 1) expect(await isOpen(partition)).toBe(true)
  })

  it('that is deleted meanwhile leaves nothing behind', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const { metadata, time } = fixture.broker
    metadata.createTopic('many', 60)
    metadata.deleteTopic('many')
    for (let turn = 0; turn < 5; turn += 1) {
      time.advance(1)
      await Promise.resolve()
    }
    expect((await fixture.fetch('many', 59, 0)).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(readdirSync(fixture.broker.directory).filter((name) => name === 'many-59')).toEqual([])
  })
})
