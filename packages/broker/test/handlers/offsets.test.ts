import { leaderEpoch, nodeId, offset, timestampMs } from '@millrace/base'
import { metadataRecord } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { describe, expect, it } from 'vitest'
import { batchOf, ErrorCode, ShardFixture } from '../support/shard-fixture.ts'

async function listOffset(
  fixture: ShardFixture,
  timestamp: number,
  { version = 9, partition = 0, epoch = -1 } = {},
) {
  const partitions = [
    { partitionIndex: partition, timestamp: timestampMs(timestamp), currentLeaderEpoch: leaderEpoch(epoch) },
  ]
  const response = await fixture.send('ListOffsets', { topics: [{ name: 't', partitions }] }, { version })
  return response.topics[0]!.partitions[0]!
}

/** Offsets 0 … 5 with the times 100, 200, 150, 300, 250, 400, in two batches. */
async function filled(): Promise<ShardFixture> {
  const fixture = await ShardFixture.open({ topics: { t: 1 } })
  fixture.broker.time.wallNowMs = 1000
  await produceAt(fixture, [100, 200, 150])
  await produceAt(fixture, [300, 250, 400])
  return fixture
}

/** One batch with a record for each of these times. */
async function produceAt(fixture: ShardFixture, times: readonly number[]): Promise<void> {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  for (const time of times) builder.tryAppend(time, null, 'value')
  await fixture.produce('t', 0, Buffer.from(builder.build()))
}

describe('ListOffsets', () => {
  it('finds the ends of the log', async () => {
    await using fixture = await filled()
    expect(await listOffset(fixture, -1)).toMatchObject({
      errorCode: 0,
      offset: 6,
      timestamp: -1,
      leaderEpoch: 0,
    })
    expect(await listOffset(fixture, -2)).toMatchObject({
      errorCode: 0,
      offset: 0,
      timestamp: -1,
      leaderEpoch: 0,
    })
    expect(await listOffset(fixture, -4)).toMatchObject({ errorCode: 0, offset: 0 })
    expect(await listOffset(fixture, -5)).toMatchObject({ errorCode: 0, offset: -1 })
  })

  it('refuses partitions that are asked for twice, once, also under two entries of their topic', async () => {
    await using fixture = await filled()
    const asked = { partitionIndex: 0, timestamp: timestampMs(0) }
    const topics = [
      { name: 't', partitions: [asked, { partitionIndex: 1, timestamp: timestampMs(0) }] },
      { name: 't', partitions: [asked] },
    ]
    const response = await fixture.send('ListOffsets', { topics })
    const errors = response.topics.map(({ partitions }) => partitions.map(({ errorCode }) => errorCode))
    expect(errors).toEqual([[ErrorCode.INVALID_REQUEST, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]])
  })

  it('finds the first record that is not before a time, at its own offset', async () => {
    await using fixture = await filled()
    expect(await listOffset(fixture, 0)).toMatchObject({ offset: 0, timestamp: 100 })
    expect(await listOffset(fixture, 160)).toMatchObject({ offset: 1, timestamp: 200 })
    expect(await listOffset(fixture, 201)).toMatchObject({ offset: 3, timestamp: 300 })
    expect(await listOffset(fixture, 301)).toMatchObject({ offset: 5, timestamp: 400 })
    expect(await listOffset(fixture, 401)).toMatchObject({ errorCode: 0, offset: -1, timestamp: -1 })
  })

  it('finds the record with the greatest time', async () => {
    await using fixture = await filled()
    expect(await listOffset(fixture, -3)).toMatchObject({ offset: 5, timestamp: 400 })
  })

  it('finds the greatest time that is left when the youngest record was deleted', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await produceAt(fixture, [900, 200, 300, 300])
    await produceAt(fixture, [250, 150])
    await deleteBelow(fixture, 1)
    expect(await listOffset(fixture, -3)).toMatchObject({ offset: 2, timestamp: 300 })
    await deleteBelow(fixture, 4)
    expect(await listOffset(fixture, -3)).toMatchObject({ offset: 4, timestamp: 250 })
    await deleteBelow(fixture, 6)
    expect(await listOffset(fixture, -3)).toMatchObject({ errorCode: 0, offset: -1, timestamp: -1 })
  })

  it('refuses special times that the version does not have', async () => {
    await using fixture = await filled()
    expect((await listOffset(fixture, -3, { version: 6 })).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION)
    expect((await listOffset(fixture, -9)).errorCode).toBe(ErrorCode.UNSUPPORTED_VERSION)
  })

  it('refuses unknown partitions and epochs', async () => {
    await using fixture = await filled()
    expect((await listOffset(fixture, -1, { partition: 3 })).errorCode).toBe(
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    )
    expect((await listOffset(fixture, -1, { epoch: 4 })).errorCode).toBe(ErrorCode.UNKNOWN_LEADER_EPOCH)
  })

  it('sees nothing beyond the high watermark', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    const produced = fixture.produce('t', 0, batchOf(['unflushed']), { acks: -1 })
    expect(await listOffset(fixture, -1)).toMatchObject({ offset: 0 })
    expect(await listOffset(fixture, 0)).toMatchObject({ offset: -1 })
    expect(await listOffset(fixture, -3)).toMatchObject({ offset: -1 })
    fixture.broker.faulty.releaseSyncs()
    await produced
    expect(await listOffset(fixture, -1)).toMatchObject({ offset: 1 })
  })

  it('has below the end what a producer was told is stored, under the policy commit, too', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    for (const timestamp of [-1, -3, 0]) {
      fixture.broker.faulty.holdSyncs()
      const { baseOffset } = await fixture.produce('t', 0, batchOf(['a']), { acks: 1 })
      const asked = listOffset(fixture, timestamp)
      const beginning = await listOffset(fixture, -2)
      expect(beginning, 'the beginning waits for nobody').toMatchObject({ offset: 0 })
      fixture.broker.faulty.releaseSyncs()
      const { offset: found } = await asked
      if (timestamp === -1) expect(found).toBe(baseOffset + 1)
      else expect(found).toBeGreaterThanOrEqual(0)
    }
  })

  it('has what the same packet of a client appends before it', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    const produced = fixture.produce('t', 0, batchOf(['a']), { acks: 1, moreToCome: true })
    const asked = listOffset(fixture, -1)
    expect(await produced).toMatchObject({ baseOffset: 0 })
    expect(await asked).toMatchObject({ offset: 1 })
  })

  it('waits for a disk that takes seconds', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    await fixture.produce('t', 0, batchOf(['unflushed']), { acks: 1 })
    const asked = listOffset(fixture, -1)
    fixture.broker.time.advance(4999)
    await new Promise(setImmediate)
    fixture.broker.faulty.releaseSyncs()
    expect(await asked).toMatchObject({ errorCode: 0, offset: 1 })
  })

  it('tells the end that there is when the disk takes too long', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    await fixture.produce('t', 0, batchOf(['unflushed']), { acks: 1 })
    const asked = listOffset(fixture, -1)
    fixture.broker.time.advance(5000)
    expect(await asked).toMatchObject({ errorCode: 0, offset: 0 })
    fixture.broker.faulty.releaseSyncs()
  })
})

async function deleteBelow(fixture: ShardFixture, target: number, topic = 't') {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, offset: offset(target) }] }]
  const response = await fixture.send('DeleteRecords', { topics, timeoutMs: 1000 })
  return response.topics[0]!.partitions[0]!
}

describe('DeleteRecords', () => {
  it('moves the log start offset forward, never back', async () => {
    await using fixture = await filled()
    expect(await deleteBelow(fixture, 4)).toMatchObject({ errorCode: 0, lowWatermark: 4 })
    expect((await fixture.fetch('t', 0, 3)).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    expect(await fixture.fetch('t', 0, 4)).toMatchObject({ errorCode: 0, logStartOffset: 4 })
    expect(await deleteBelow(fixture, 2)).toMatchObject({ errorCode: 0, lowWatermark: 4 })
    expect(await listOffset(fixture, -2)).toMatchObject({ offset: 4 })
  })

  it('takes −1 for the high watermark and refuses anything beyond', async () => {
    await using fixture = await filled()
    expect(await deleteBelow(fixture, 7)).toMatchObject({
      errorCode: ErrorCode.OFFSET_OUT_OF_RANGE,
      lowWatermark: -1,
    })
    expect(await deleteBelow(fixture, -1)).toMatchObject({ errorCode: 0, lowWatermark: 6 })
  })

  it('deletes all that a producer was told is stored, under the policy commit, too', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    for (const target of [-1, 2]) {
      fixture.broker.faulty.holdSyncs()
      const { baseOffset } = await fixture.produce('t', 0, batchOf(['a']), { acks: 1 })
      const deleted = deleteBelow(fixture, target)
      fixture.broker.faulty.releaseSyncs()
      expect(await deleted).toMatchObject({ errorCode: 0, lowWatermark: baseOffset + 1 })
    }
  })

  it('looks once at a partition that is named many times, and takes the last offset', async () => {
    await using fixture = await filled()
    const asked = (target: number) => ({ partitionIndex: 0, offset: offset(target) })
    const topics = [
      { name: 't', partitions: [asked(5), asked(99)] },
      { name: 't', partitions: [asked(2)] },
    ]
    const response = await fixture.send('DeleteRecords', { topics, timeoutMs: 1000 })
    const answered = response.topics.flatMap(({ partitions }) => partitions)
    expect(answered).toEqual([{ partitionIndex: 0, errorCode: 0, lowWatermark: 2 }])
  })

  it('refuses an internal topic, whatever its policy', async () => {
    await using fixture = await ShardFixture.open()
    fixture.broker.metadata.createTopic('__consumer_offsets', 1, { 'cleanup.policy': 'delete' })
    expect((await deleteBelow(fixture, 0, '__consumer_offsets')).errorCode).toBe(ErrorCode.POLICY_VIOLATION)
  })

  it('refuses topics that keep their records for compaction', async () => {
    await using fixture = await ShardFixture.open()
    fixture.broker.metadata.createTopic('compacted', 1, { 'cleanup.policy': 'compact' })
    expect((await deleteBelow(fixture, 0, 'compacted')).errorCode).toBe(ErrorCode.POLICY_VIOLATION)
  })
})

it('a follower, too, tells who names another epoch which of them is behind (KIP-320)', async () => {
  await using fixture = await ShardFixture.open({ topics: { t: 1 } })
  const { metadata } = fixture.broker
  metadata.register(nodeId(2), { port: 7002 })
  const topicId = metadata.image.topics.byName('t')!.id
  const replicas = [2, 1].map(nodeId)
  metadata.commit([
    metadataRecord('PartitionChangeRecord', { topicId, partitionId: 0, replicas, leader: nodeId(2) }),
  ])
  const current = metadata.image.topics.byName('t')!.partitions[0]!.leaderEpoch
  const errors = []
  for (const epoch of [-1, current - 1, current, current + 1]) {
    errors.push((await listOffset(fixture, -1, { epoch })).errorCode)
  }
  expect(errors).toEqual([
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    current === 0 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.FENCED_LEADER_EPOCH,
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    ErrorCode.UNKNOWN_LEADER_EPOCH,
  ])
})

describe('OffsetForLeaderEpoch', () => {
  it('tells where an epoch ended', async () => {
    await using fixture = await filled()
    const ask = async (epoch: number, currentLeaderEpoch = -1, partition = 0) => {
      const partitions = [
        { partition, leaderEpoch: leaderEpoch(epoch), currentLeaderEpoch: leaderEpoch(currentLeaderEpoch) },
      ]
      const response = await fixture.send('OffsetForLeaderEpoch', { topics: [{ topic: 't', partitions }] })
      return response.topics[0]!.partitions[0]!
    }
    expect(await ask(0)).toMatchObject({ errorCode: 0, leaderEpoch: 0, endOffset: 6 })
    expect((await ask(0, 3)).errorCode).toBe(ErrorCode.UNKNOWN_LEADER_EPOCH)
    expect((await ask(0, -1, 8)).errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  })
})
