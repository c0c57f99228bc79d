import { randomUuid } from '@millrace/base'
import { nodeEntropy } from '@millrace/base/node'
import { describe, expect, it } from 'vitest'
import { ErrorCode, TestConnection } from '../support/shard-fixture.ts'
import { ACCEPT, type Ack, offsetsIn, rangesOf, REJECT, RELEASE, RENEW, ShareRig } from './share-rig.ts'

const RENEWAL = { isRenewAck: true, maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 }

describe.each([0, 1])('a member whose connection is on shard 0, with partition %i', (partition) => {
  const on = (ranges: string): string => (partition === 0 ? ranges : ranges.replaceAll(/\S+/g, '1:$&'))

  it('acquires nothing with MaxBytes 0, and one batch with MaxBytes 1', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([3, 3], partition)
    const a = rig.member('a', [partition])
    expect(await a.fetch({ maxBytes: 0 })).toBe('')
    expect(await a.fetch({ maxBytes: 1 })).toBe(on('0-2x1'))
  })

  it('gets each record once, and its acknowledgements move the stored start offset', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([3, 3, 3], partition)
    const [a, b] = [rig.member('a', [partition]), rig.member('b', [partition])]
    const first = await a.request({ maxRecords: 4 })
    expect(rangesOf(first)).toBe(on('0-5x1'))
    expect(offsetsIn(first)).toEqual([0, 1, 2, 3, 4, 5])
    expect(first.acquisitionLockTimeoutMs).toBe(30_000)
    expect(await b.fetch({ maxRecords: 2, shareAcquireMode: 1 })).toBe(on('6-7x1'))
    expect(await b.acknowledge([[6, 7, ACCEPT, REJECT]])).toBe(ErrorCode.NONE)
    expect(await rig.describe(partition)).toMatchObject({
      startOffset: 0,
      lag: 7,
      acquiredCount: 6,
      discardedCount: 1,
    })
    expect(
      await a.fetch({
        acks: [
          [0, 4, ACCEPT],
          [5, 5, RELEASE],
        ],
      }),
    ).toBe(on('5-5x2 8-8x1'))
    expect(await rig.describe(partition)).toMatchObject({ startOffset: 5, lag: 2, acquiredCount: 2 })
  })

  it('has its in-flight records described on request, with a limit for each state', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([8, 2], partition)
    const a = rig.member('a', [partition])
    await a.fetch({ maxRecords: 8 })
    await a.acknowledge([[1, 5, ACCEPT, RELEASE, ACCEPT, RELEASE, REJECT]])
    const describeRanges = async (query: object): Promise<string> => {
      const { inFlightEndOffset, availableCount, ranges } = await rig.describe(partition, query)
      const listed = ranges.map(
        (each) => `${each.firstOffset}-${each.endOffset}${each.isAcquired ? '!' : ''}`,
      )
      return [`end ${inFlightEndOffset}, ${availableCount} available:`, ...listed].join(' ')
    }
    expect(await describeRanges({})).toBe('end -1, 0 available:')
    expect(await describeRanges({ rangesMax: 0 })).toBe('end 8, 2 available:')
    expect(await describeRanges({ rangesMax: 1 })).toBe('end 8, 2 available: 0-1! 2-3')
    expect(await describeRanges({ rangesMax: 2 ** 31 - 1 })).toBe('end 8, 2 available: 0-1! 2-3 4-5 6-8!')
    expect(await describeRanges({ rangesMax: 1, rangesFrom: 7 })).toBe('end 8, 0 available: 7-8!')
  })

  it('is woken by an append, by a release and by an expired lock', async () => {
    await using rig = await ShareRig.open()
    const [a, b] = [rig.member('a', [partition]), rig.member('b', [partition])]
    const waiting = a.fetch({ maxWaitMs: 60_000 })
    await rig.advance(1000)
    await rig.produce([2], partition)
    expect(await waiting).toBe(on('0-1x1'))
    const released = b.fetch({ maxWaitMs: 60_000 })
    await rig.settle()
    await a.acknowledge([[1, 1, RELEASE]])
    expect(await released).toBe(on('1-1x2'))
    await b.acknowledge([[1, 1, ACCEPT]])
    const expired = b.fetch({ maxWaitMs: 60_000 })
    await rig.advance(30_000)
    expect(await expired).toBe(on('0-0x2'))
    expect(await a.acknowledge([[0, 0, ACCEPT]])).toBe(ErrorCode.INVALID_RECORD_STATE)
  })

  it('releases the records of a forgotten partition with its connection too', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2], partition)
    const a = rig.member('a', [partition])
    await a.fetch()
    await a.fetch({ forgottenTopicsData: [{ topicId: rig.topicId, partitions: [partition] }] })
    a.connection.close('test')
    await rig.settle()
    expect(await rig.member('b', [partition]).fetch()).toBe(on('0-1x2'))
  })

  it('releases its records with its connection, and leaves nothing behind', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2], partition)
    const [a, b] = [rig.member('a', [partition]), rig.member('b', [partition])]
    await a.fetch()
    const waiting = b.fetch({ maxWaitMs: 60_000 })
    a.connection.close('test')
    expect(await waiting).toBe(on('0-1x2'))
    expect(await b.close([[0, 0, ACCEPT]])).toBe(ErrorCode.NONE)
    await rig.settle()
    const idle = { sessions: 0, sharePartitions: 0, acquiredRecords: 0 }
    expect(await rig.metrics()).toMatchObject([idle, idle])
    expect(await rig.member('c', [partition]).fetch()).toBe(on('1-1x3'))
  })
})

describe('share sessions', () => {
  it('reject wrong epochs, and stay usable', async () => {
    await using rig = await ShareRig.open()
    const a = rig.member('a')
    expect(await a.acknowledge([])).toBe(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    expect(await a.acknowledge([])).toBe(ErrorCode.SHARE_SESSION_NOT_FOUND)
    a.epoch = 0
    expect(await a.fetch({ acks: [[0, 0, ACCEPT]] })).toBe(`error ${ErrorCode.INVALID_REQUEST}`)
    a.epoch = 0
    await a.fetch()
    expect(await a.fetch({ shareSessionEpoch: 5 })).toBe(`error ${ErrorCode.INVALID_SHARE_SESSION_EPOCH}`)
    await rig.produce([1])
    expect(await a.fetch({ shareSessionEpoch: 1 })).toBe('0-0x1')
  })

  it.each([
    { memberId: '' },
    { memberId: 'm'.repeat(37) },
    { groupId: null },
    { shareAcquireMode: 2 },
    { ...RENEWAL, maxRecords: 1 },
  ])('are not opened by a request with %j', async (changes) => {
    await using rig = await ShareRig.open()
    expect(await rig.member('a').fetch(changes)).toBe(`error ${ErrorCode.INVALID_REQUEST}`)
  })

  it('serve requests that arrive on a connection of another shard, also while a fetch waits', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2])
    const a = rig.member('a')
    await a.fetch()
    const waiting = a.fetch({ maxWaitMs: 60_000 })
    Object.assign(a, { shard: rig.shards.second, connection: new TestConnection() })
    expect(await a.acknowledge([[0, 1, ACCEPT, RELEASE]])).toBe(ErrorCode.NONE)
    expect(await waiting).toBe('1-1x2')
    await rig.produce([1])
    expect(offsetsIn(await a.request())).toEqual([2])
  })

  it.each(['first', 'second'] as const)(
    'keep their locks when they are opened again on the %s shard, and the old connection closes',
    async (shard) => {
      await using rig = await ShareRig.open()
      await rig.produce([2])
      const [old, next] = [rig.member('a'), rig.member('a', [0], shard)]
      await old.fetch()
      expect(await next.fetch()).toBe('')
      old.connection.close('test')
      await rig.settle()
      expect(await next.acknowledge([[0, 1, ACCEPT]])).toBe(ErrorCode.NONE)
      expect((await rig.metrics()).reduce((sum, { sessions }) => sum + sessions, 0)).toBe(1)
    },
  )

  it('are limited for the whole broker, but one can always be opened again', async () => {
    await using rig = await ShareRig.open({}, { shareSessionsMax: 1 })
    await rig.member('a').fetch()
    await rig.settle()
    const rejected = rig.member('b', [0], 'second').fetch({ maxWaitMs: 500 })
    await rig.advance(500)
    expect(await rejected).toBe(`error ${ErrorCode.SHARE_SESSION_LIMIT_REACHED}`)
    expect(await rig.member('a', [0], 'second').fetch()).toBe('')
  })

  it('of one connection leave a reserve to other connections, even without authentication', async () => {
    await using rig = await ShareRig.open({}, { shareSessionsMax: 10 })
    const { connection } = rig.member('first')
    const results: string[] = []
    for (let count = 0; count < 11; count++)
      results.push(await Object.assign(rig.member(`m${count}`), { connection }).fetch())
    expect(results.indexOf(`error ${ErrorCode.SHARE_SESSION_LIMIT_REACHED}`)).toBe(10)
    expect(await rig.member('other', [0], 'second').fetch()).toBe('')
  })

  it('stop fetching from a forgotten partition, whose records can still be acknowledged', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([1, 1])
    const a = rig.member('a')
    await a.fetch({ maxRecords: 1 })
    expect(await a.fetch({ forgottenTopicsData: [{ topicId: rig.topicId, partitions: [0] }] })).toBe('')
    expect(await a.acknowledge([[0, 0, ACCEPT]])).toBe(ErrorCode.NONE)
  })

  it('report an unknown topic at once, and then wait for their other partitions', async () => {
    await using rig = await ShareRig.open()
    const a = rig.member('a', [1])
    await a.fetch()
    const topics = [
      { topicId: randomUuid(nodeEntropy), partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] },
    ]
    expect(await a.fetch({ topics, maxWaitMs: 60_000 })).toBe(`error ${ErrorCode.UNKNOWN_TOPIC_ID}`)
    const waiting = a.fetch({ maxWaitMs: 60_000 })
    await rig.settle()
    await rig.produce([1], 1)
    expect(await waiting).toContain('1:0-0x1')
  })
})

describe('acknowledgements', () => {
  it.each<[string, Ack[], number]>([
    [
      'descend',
      [
        [2, 2, ACCEPT],
        [0, 0, ACCEPT],
      ],
      ErrorCode.INVALID_REQUEST,
    ],
    ['have too few types', [[0, 2, ACCEPT, ACCEPT]], ErrorCode.INVALID_REQUEST],
    [
      'have an unknown type',
      [
        [0, 0, ACCEPT],
        [1, 1, 5],
      ],
      ErrorCode.INVALID_REQUEST,
    ],
    ['renew without the flag', [[0, 1, ACCEPT, RENEW]], ErrorCode.INVALID_REQUEST],
    [
      'reach beyond the in-flight records',
      [
        [0, 0, ACCEPT],
        [6, 6, ACCEPT],
      ],
      ErrorCode.INVALID_REQUEST,
    ],
    ["include another member's record", [[0, 3, ACCEPT]], ErrorCode.INVALID_RECORD_STATE],
  ])('that %s change nothing', async (_, acks, errorCode) => {
    await using rig = await ShareRig.open()
    await rig.produce([3, 3])
    const a = rig.member('a')
    await a.fetch({ maxRecords: 1 })
    await rig.member('b').fetch()
    expect(await a.acknowledge(acks)).toBe(errorCode)
    expect(await rig.describe()).toMatchObject({ startOffset: 0, acquiredCount: 6 })
  })

  it('renew a lock for its whole duration, unless the group forbids it', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2])
    const [a, b] = [rig.member('a'), rig.member('b')]
    await a.fetch()
    await rig.advance(20_000)
    expect(await a.fetch({ ...RENEWAL, acks: [[0, 0, RENEW]] })).toBe('')
    await rig.advance(29_999)
    expect(await b.fetch()).toBe('1-1x2')
    rig.configure({ 'share.renew.acknowledge.enable': 'false' })
    expect(await a.acknowledge([[0, 0, RENEW]], { isRenewAck: true })).toBe(ErrorCode.INVALID_RECORD_STATE)
    await rig.advance(1)
    expect(await b.fetch()).toBe('0-0x2')
    expect((await rig.metrics())[0].counts).toMatchObject({ lockTimeouts: 2, acknowledged: [0, 0, 0, 0, 1] })
  })
})
