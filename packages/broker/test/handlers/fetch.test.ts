import { setImmediate as turn } from 'node:timers/promises'
import { leaderEpoch, offset, randomUuid } from '@millrace/base'
import { nodeEntropy } from '@millrace/base/node'
import { decodeKafkaRequest, encodeKafkaRequest, DeferredResponse } from '@millrace/protocol'
import type { DecodedRequest } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Partition } from '@millrace/partition'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { batchOf, ErrorCode, ShardFixture, TestConnection } from '../support/shard-fixture.ts'

function countBatches(records: Buffer): number {
  let count = 0
  for (let position = 0; position < records.length; position = new RecordBatchView(records, position).end)
    count++
  return count
}

async function isPending(promise: Promise<unknown>): Promise<boolean> {
  await turn()
  const pending = Symbol('pending')
  return (await Promise.race([promise, Promise.resolve(pending)])) === pending
}

describe('Fetch', () => {
  it('returns the batches as they were produced, whole ones, from any offset inside one', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const batch = batchOf(['a', 'b', 'c'])
    await fixture.produce('t', 0, Buffer.from(batch))
    await fixture.produce('t', 0, batchOf(['d']))
    const all = await fixture.fetch('t', 0, 1)
    expect(all).toMatchObject({ errorCode: 0, highWatermark: 4, lastStableOffset: 4, logStartOffset: 0 })
    expect(all.records!.subarray(12 + 9, batch.length)).toEqual(batch.subarray(12 + 9))
    expect(countBatches(all.records!)).toBe(2)
    expect((await fixture.fetch('t', 0, 3)).records!.length).toBeLessThan(all.records!.length)
  })

  it('returns the first batch whole however large, and no second one beyond the limit', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['x'.repeat(5000)]))
    await fixture.produce('t', 0, batchOf(['y']))
    const { records } = await fixture.fetch('t', 0, 0, { partitionMaxBytes: 1 })
    expect(countBatches(records!)).toBe(1)
    expect(records!.length).toBeGreaterThan(5000)
  })

  it.runIf(process.platform === 'linux')(
    'reads only headers of the partitions whose batch does not fit into its rest',
    async () => {
      await using fixture = await ShardFixture.open({ topics: { t: 4 } })
      for (const index of [0, 1, 2]) await fixture.produce('t', index, batchOf(['x'.repeat(100_000)]))
      await fixture.produce('t', 3, batchOf(['small']))
      const reads = vi.spyOn(Partition.prototype, 'read')
      onTestFinished(() => reads.mockRestore())
      const partitions = [0, 1, 2, 3].map((partition) => ({
        partition,
        fetchOffset: offset(0),
        partitionMaxBytes: 1 << 20,
      }))
      const body = { maxWaitMs: 0, minBytes: 1, maxBytes: 190_000, topics: [{ topic: 't', partitions }] }
      const { responses } = await fixture.send('Fetch', body, { version: 12 })
      expect(responses[0]!.partitions.map(({ records }) => countBatches(records!))).toEqual([1, 0, 0, 1])
      expect(reads.mock.contexts.map((partition) => (partition as Partition).index)).toEqual([0, 3])
    },
  )

  it('reads a partition once, however often it is named', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['once']))
    const asked = { partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1 << 20 }
    const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions: [asked, asked, asked] }] }
    const { responses } = await fixture.send('Fetch', body, { version: 12 })
    const answered = responses[0]!.partitions
    expect(answered.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0])
    expect(answered.filter(({ records }) => records!.length > 0).length).toBe(1)
  })

  it('returns less the more others leave unread, but one batch to everybody', async () => {
    await using fixture = await ShardFixture.open({
      topics: { t: 1 },
      config: { fetchResponseBytesMax: 10_000 },
    })
    for (let i = 0; i < 9; i++) await fixture.produce('t', 0, batchOf(['x'.repeat(1000)]))
    const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1 << 20 }]
    const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] }
    const counts: number[] = []
    for (let client = 0; client < 20; client++) {
      const { responses } = await fixture.send('Fetch', body, { version: 12, unread: true })
      counts.push(countBatches(responses[0]!.partitions[0]!.records!))
    }
    expect(counts.slice(0, 3)).toEqual([9, 7, 5])
    expect(counts.slice(10)).toEqual(Array(10).fill(1))
  })

  describe('of batches larger than there is memory for', () => {
    const config = { fetchResponseBytesMax: 1000 }
    const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1 << 20 }]
    const body = { maxWaitMs: 500, minBytes: 1, topics: [{ topic: 't', partitions }] }

    async function full(): Promise<{
      fixture: ShardFixture
      taken: (() => void)[]
      fetch(connection?: TestConnection): Promise<number>
    }> {
      const fixture = await ShardFixture.open({ topics: { t: 1 }, config })
      await fixture.produce('t', 0, batchOf(['x'.repeat(3000)]))
      const taken: (() => void)[] = []
      const fetch = async (connection = new TestConnection()): Promise<number> => {
        const { responses } = await fixture.send('Fetch', body, { version: 12, taken, connection })
        return countBatches(responses[0]!.partitions[0]!.records!)
      }
      // Together they have more than four answers of full size.
      expect([await fetch(), await fetch()]).toEqual([1, 1])
      return { fixture, taken, fetch }
    }

    it('waits until others have taken theirs, and is answered in the order of the requests', async () => {
      const { fixture, taken, fetch } = await full()
      const gone = new TestConnection()
      const [abandoned, third, fourth] = [fetch(gone), fetch(), fetch()]
      fixture.broker.time.advance(1000)
      expect(await Promise.all([third, fourth].map(isPending))).toEqual([true, true])
      gone.close('gone')
      taken.shift()!()
      expect(await third).toBe(1)
      expect(await isPending(fourth)).toBe(true)
      taken.shift()!()
      expect(await fourth).toBe(1)
      expect(await isPending(abandoned)).toBe(true)
      await fixture[Symbol.asyncDispose]()
    })

    it('is answered without records when that takes too long, or the broker stops', async () => {
      const { fixture, fetch } = await full()
      const late = fetch()
      fixture.broker.time.advance(15_000)
      expect(await late).toBe(0)
      const hurried = fetch()
      await fixture[Symbol.asyncDispose]()
      expect(await hurried).toBe(0)
    })
  })

  it('gives a turn to each partition when one alone fills the response', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 3 } })
    for (const index of [0, 1, 2]) await fixture.produce('t', index, batchOf(['z'.repeat(1000)]))
    const served = new Set<number>()
    for (let round = 0; round < 3; round++) {
      const partitions = [0, 1, 2].map((partition) => ({
        partition,
        fetchOffset: offset(0),
        partitionMaxBytes: 1 << 20,
      }))
      const body = { maxWaitMs: 0, minBytes: 1, maxBytes: 1, topics: [{ topic: 't', partitions }] }
      const { responses } = await fixture.send('Fetch', body, { version: 12 })
      for (const { partitionIndex, records } of responses[0]!.partitions)
        if (records!.length > 0) served.add(partitionIndex)
    }
    expect([...served].toSorted((a, b) => a - b)).toEqual([0, 1, 2])
  })

  it.each([1, 2, 3])(
    'does so in all of several topics, also where %s clients take turns',
    async (clients) => {
      await using fixture = await ShardFixture.open({ topics: { a: 2, b: 2 } })
      const names = ['a', 'b'] as const
      const served = new Set<string>()
      for (const name of names)
        for (const index of [0, 1]) await fixture.produce(name, index, batchOf(['z'.repeat(1000)]))
      const asked = { fetchOffset: offset(0), partitionMaxBytes: 1 << 20 }
      const partitions = [0, 1].map((partition) => ({ partition, ...asked }))
      const topics = names.map((topic) => ({ topic, partitions }))
      for (let request = 0; request < 10 * clients; request++) {
        const body = { maxWaitMs: 0, minBytes: 1, maxBytes: 1, topics }
        const { responses } = await fixture.send('Fetch', body, { version: 12 })
        if (request % clients > 0) continue
        for (const { topic, partitions: read } of responses)
          for (const { partitionIndex, records } of read)
            if (records!.length > 0) served.add(`${topic}-${partitionIndex}`)
      }
      expect([...served].toSorted()).toEqual(['a-0', 'a-1', 'b-0', 'b-1'])
    },
  )

  it('waits for its minimum of bytes, and is completed by the append that reaches it', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const size = batchOf(['a']).length
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 10_000, minBytes: 2 * size })
    expect(await isPending(waiting)).toBe(true)
    await fixture.produce('t', 0, batchOf(['a']))
    expect(await isPending(waiting)).toBe(true)
    await fixture.produce('t', 0, batchOf(['b']))
    expect(countBatches((await waiting).records!)).toBe(2)
  })

  it('does not wait for more than a MiB, or than it may have', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['x'.repeat(600_000)]))
    const patient = { maxWaitMs: 1000, minBytes: 2 ** 31 - 1, partitionMaxBytes: 2 ** 31 - 1 }
    const waiting = fixture.fetch('t', 0, 0, patient)
    expect(await isPending(waiting)).toBe(true)
    await fixture.produce('t', 0, batchOf(['y'.repeat(600_000)]))
    expect(countBatches((await waiting).records!)).toBe(2)
    expect(countBatches((await fixture.fetch('t', 0, 0, patient)).records!)).toBe(2)
    const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1000 }]
    const small = { maxWaitMs: 1000, minBytes: 5000, maxBytes: 1000, topics: [{ topic: 't', partitions }] }
    const { responses } = await fixture.send('Fetch', small, { version: 12 })
    expect(countBatches(responses[0]!.partitions[0]!.records!)).toBe(1)
  })

  it('does not wait while there is more than fits into its answer', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    for (let i = 0; i < 3; i++) await fixture.produce('t', 0, batchOf(['x'.repeat(1000)]))
    const fetching = fixture.fetch('t', 0, 0, { maxWaitMs: 1000, minBytes: 2500, partitionMaxBytes: 2500 })
    expect(await isPending(fetching)).toBe(false)
    expect(countBatches((await fetching).records!)).toBe(2)
  })

  it('does not wait at the end of a segment that is not the last', async () => {
    await using fixture = await ShardFixture.open()
    fixture.broker.metadata.createTopic('t', 1, { 'segment.bytes': String(1 << 20) })
    for (let i = 0; i < 3; i++) await fixture.produce('t', 0, batchOf(['x'.repeat(600_000)]))
    const fetching = fixture.fetch('t', 0, 0, {
      maxWaitMs: 1000,
      minBytes: 1_000_000,
      partitionMaxBytes: 1 << 22,
    })
    expect(await isPending(fetching)).toBe(false)
    expect(countBatches((await fetching).records!)).toBe(1)
  })

  it('is answered with what there is when its time is up', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a']))
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 500, minBytes: 1 << 20 })
    fixture.broker.time.advance(499)
    expect(await isPending(waiting)).toBe(true)
    fixture.broker.time.advance(1)
    expect(countBatches((await waiting).records!)).toBe(1)
  })

  it('waits for the flush under the policy commit, for consumers see only what is safe', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    await fixture.produce('t', 0, batchOf(['a']), { acks: 1 })
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 10_000 })
    expect(await isPending(waiting)).toBe(true)
    fixture.broker.faulty.releaseSyncs()
    expect(await waiting).toMatchObject({ errorCode: 0, highWatermark: 1 })
  })

  it('brings what a producer was told is stored, also to a client that does not want to wait', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    for (const { maxWaitMs, minBytes } of [
      { maxWaitMs: 0, minBytes: 1 },
      { maxWaitMs: 0, minBytes: 0 },
      { maxWaitMs: 1, minBytes: 1 },
    ]) {
      fixture.broker.faulty.holdSyncs()
      const { baseOffset } = await fixture.produce('t', 0, batchOf(['a']), { acks: 1 })
      const fetched = fixture.fetch('t', 0, baseOffset, { maxWaitMs, minBytes })
      fixture.broker.time.advance(maxWaitMs)
      expect(await isPending(fetched)).toBe(true)
      fixture.broker.faulty.releaseSyncs()
      expect(countBatches((await fetched).records!)).toBe(1)
    }
  })

  it('brings all that producers were told is stored, not only what was flushed already', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, flushPolicy: 'commit' })
    await fixture.produce('t', 0, batchOf(['a']), { acks: -1 })
    fixture.broker.faulty.holdSyncs()
    await fixture.produce('t', 0, batchOf(['b']), { acks: 1 })
    const fetched = fixture.fetch('t', 0, 0)
    fixture.broker.faulty.releaseSyncs()
    const { highWatermark, records } = await fetched
    expect([highWatermark, countBatches(records!)]).toEqual([2, 2])
  })

  volumeTest(
    'does not wait while those that do name a million partitions, until they have gone',
    async () => {
      await using fixture = await ShardFixture.open({ topics: { t: 1 } })
      const partition = { partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1 }
      const body = { maxWaitMs: 1000, minBytes: 1, topics: [{ topic: 't', partitions: [partition] }] }
      const frame = Buffer.concat(encodeKafkaRequest('Fetch', 12, { correlationId: 1, clientId: null }, body))
      const request = decodeKafkaRequest(frame.subarray(4)) as DecodedRequest & { readonly api: 'Fetch' }
      const [topic] = request.body.topics
      const partitions = Array.from({ length: 400_000 }, () => topic!.partitions[0]!)
      const large = { ...request, body: { ...request.body, topics: [{ ...topic!, partitions }] } }
      const isParked = (sent: DecodedRequest, connection = new TestConnection()): boolean => {
        const onClosed = (callback: () => void): void => void connection.onClosed.push(callback)
        const context = {
          connection,
          requester: connection.requester(null, 12),
          receivedAtMs: 0,
          afterWritten() {},
          onClosed,
        }
        return fixture.shard.dispatch(sent, context) instanceof DeferredResponse
      }
      const first = new TestConnection()
      expect([isParked(large, first), isParked(large), isParked(large)]).toEqual([true, true, false])
      expect(isParked(request)).toBe(true)
      first.close('reset by peer')
      expect([isParked(large), isParked(large)]).toEqual([true, false])
    },
  )

  it('is forgotten when its connection dies, and the next append is none the worse', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const connection = new TestConnection()
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 10_000, connection })
    connection.close('reset by peer')
    expect(await fixture.produce('t', 0, batchOf(['a']))).toMatchObject({ errorCode: 0 })
    expect(await isPending(waiting)).toBe(true)
    // The shard's deadlines and its reports to the controller have one timer each.
    expect(fixture.broker.time.pendingTimers).toBeLessThanOrEqual(2)
  })

  it('is completed with an error when its topic is deleted', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 10_000 })
    fixture.broker.metadata.deleteTopic('t')
    expect(await waiting).toMatchObject({
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      highWatermark: -1,
    })
  })

  it('takes the log end for an empty answer and anything beyond for out of range', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a', 'b']))
    expect(await fixture.fetch('t', 0, 2)).toMatchObject({ errorCode: 0, records: Buffer.alloc(0) })
    expect(await fixture.fetch('t', 0, 3)).toMatchObject({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE })
    expect(await fixture.fetch('t', 0, -1)).toMatchObject({
      errorCode: ErrorCode.OFFSET_OUT_OF_RANGE,
      logStartOffset: 0,
    })
  })

  it('answers at once when a partition has an error, though others have nothing', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const partitions = [0, 9].map((partition) => ({
      partition,
      fetchOffset: offset(0),
      partitionMaxBytes: 100,
    }))
    const response = await fixture.send(
      'Fetch',
      { maxWaitMs: 60_000, minBytes: 1, topics: [{ topic: 't', partitions }] },
      { version: 12 },
    )
    const codes = response.responses[0]!.partitions.map(({ errorCode }) => errorCode)
    expect(codes).toEqual([0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION])
  })

  it('compares leader epochs', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    fixture.broker.metadata.electAgain('t')
    for (const [epoch, code] of [
      [-1, 0],
      [0, ErrorCode.FENCED_LEADER_EPOCH],
      [1, 0],
      [2, ErrorCode.UNKNOWN_LEADER_EPOCH],
    ] as const) {
      const partitions = [
        {
          partition: 0,
          fetchOffset: offset(0),
          partitionMaxBytes: 1,
          currentLeaderEpoch: leaderEpoch(epoch),
        },
      ]
      const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] }
      const { responses } = await fixture.send('Fetch', body, { version: 12 })
      expect(responses[0]!.partitions[0]!.errorCode).toBe(code)
    }
  })

  it('tells a reader of another history where they parted', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a', 'b']))
    const fetchAfter = async (lastFetchedEpoch: number, fetchOffset: number) => {
      const partitions = [
        {
          partition: 0,
          fetchOffset: offset(fetchOffset),
          partitionMaxBytes: 1000,
          lastFetchedEpoch: leaderEpoch(lastFetchedEpoch),
        },
      ]
      const body = { maxWaitMs: 60_000, minBytes: 1, topics: [{ topic: 't', partitions }] }
      return (await fixture.send('Fetch', body, { version: 12 })).responses[0]!.partitions[0]!
    }
    const agreed = { epoch: -1, endOffset: -1 }
    expect((await fetchAfter(0, 1)).divergingEpoch).toEqual(agreed)
    fixture.broker.metadata.electAgain('t')
    await fixture.produce('t', 0, batchOf(['c']))
    expect((await fetchAfter(0, 2)).divergingEpoch).toEqual(agreed)
    expect((await fetchAfter(1, 2)).divergingEpoch).toEqual(agreed)
    const parted = await fetchAfter(0, 3)
    expect(parted).toMatchObject({
      errorCode: 0,
      divergingEpoch: { epoch: 0, endOffset: 2 },
      records: Buffer.alloc(0),
    })
    expect(await fetchAfter(0, 9)).toMatchObject({ errorCode: 0, divergingEpoch: { epoch: 0, endOffset: 2 } })
    expect((await fetchAfter(9, 1)).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
  })

  it('sends a reader that is ahead of the log elsewhere if another broker may lead by now', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a', 'b']))
    const errors = async () => {
      const places = [{ fetchOffset: 0 }, { fetchOffset: 3 }, { fetchOffset: 3, lastFetchedEpoch: 1 }]
      const partitions = places.map((place) => ({ partition: 0, partitionMaxBytes: 1000, ...place }))
      const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] }
      const { responses } = await fixture.send('Fetch', body, { version: 12 })
      return responses[0]!.partitions.map(({ errorCode }) => errorCode)
    }
    const { NONE, NOT_LEADER_OR_FOLLOWER, OFFSET_OUT_OF_RANGE } = ErrorCode
    await fixture.shard.setSessionState('session-over')
    expect(await errors()).toEqual([NONE, NOT_LEADER_OR_FOLLOWER, NOT_LEADER_OR_FOLLOWER])
    await fixture.shard.setSessionState('in-session')
    expect(await errors()).toEqual([NONE, OFFSET_OUT_OF_RANGE, OFFSET_OUT_OF_RANGE])
  })

  it('names topics by id from version 13 on', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a']))
    const { id } = fixture.broker.metadata.image.topics.byName('t')!
    const fetchById = async (topicId: typeof id) => {
      const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1000 }]
      const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topicId, partitions }] }
      return (await fixture.send('Fetch', body, { version: 17 })).responses[0]!
    }
    expect(await fetchById(id)).toMatchObject({
      topicId: id,
      partitions: [{ errorCode: 0, highWatermark: 1 }],
    })
    const unknown = await fetchById(randomUuid(nodeEntropy))
    expect(unknown.partitions[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_ID)
  })

  it('has null aborted transactions for plain readers and an empty list for committed ones', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf(['a']))
    const fetchWith = async (isolationLevel: number) => {
      const partitions = [{ partition: 0, fetchOffset: offset(0), partitionMaxBytes: 1000 }]
      const body = { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic: 't', partitions }] }
      return (await fixture.send('Fetch', body, { version: 12 })).responses[0]!.partitions[0]!
    }
    expect((await fetchWith(0)).abortedTransactions).toBeNull()
    expect(await fetchWith(1)).toMatchObject({ abortedTransactions: [], preferredReadReplica: -1 })
  })

  it('parks nothing once the shard drains', async () => {
    const fixture = await ShardFixture.open({ topics: { t: 1 } })
    const waiting = fixture.fetch('t', 0, 0, { maxWaitMs: 60_000 })
    await fixture[Symbol.asyncDispose]()
    expect(await waiting).toMatchObject({ errorCode: 0, records: Buffer.alloc(0) })
  })
})
