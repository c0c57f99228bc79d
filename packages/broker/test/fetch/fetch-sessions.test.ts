import { setImmediate as turn } from 'node:timers/promises'
import { MessageChannel } from 'node:worker_threads'
import { offset } from '@millrace/base'
import { Permissions } from '@millrace/net'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ProducerBudget } from '../../src/context/producer-budget.ts'
import { LocalSource } from '../../src/fetch/local-source.ts'
import { threadPort } from '../../src/node/thread-port.ts'
import { ClientQuotas } from '../../src/quotas/client-quotas.ts'
import { UnsentRecords } from '../../src/unsent-records.ts'
import { batchOf, ErrorCode, ShardFixture, TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

afterEach(() => vi.restoreAllMocks())

async function crossing(): Promise<void> {
  for (let round = 0; round < 20; round++) await turn()
}

/** A consumer of topic `t` on one connection. */
class Client {
  readonly connection = new TestConnection()
  sessionId = 0
  sessionEpoch = 0
  readonly #fixture: ShardFixture

  constructor(fixture: ShardFixture) {
    this.#fixture = fixture
  }

  /** @param offsets by partition. @returns the error code, or each partition as `index:high watermark:record bytes` or `index:error` */
  async fetch(offsets: Record<number, number> = {}, { forget = [] as number[], version = 12, ...more } = {}) {
    const topic = { topic: 't', topicId: this.#fixture.broker.metadata.image.topics.byName('t')?.id }
    const partitions = Object.entries(offsets).map(([partition, at]) => ({
      partition: Number(partition),
      fetchOffset: offset(at),
      partitionMaxBytes: 1 << 20,
    }))
    const { sessionId, sessionEpoch, connection } = this
    const body = {
      maxWaitMs: 0,
      minBytes: 1,
      sessionId,
      sessionEpoch,
      topics: partitions.length === 0 ? [] : [{ ...topic, partitions }],
      forgottenTopicsData: forget.length === 0 ? [] : [{ ...topic, partitions: forget }],
      ...more,
    }
    const response = await this.#fixture.send('Fetch', body, { version, connection })
    if (response.errorCode !== ErrorCode.NONE) return response.errorCode
    this.sessionId = response.sessionId
    if (sessionEpoch >= 0) this.sessionEpoch = response.sessionId === 0 ? 0 : sessionEpoch + 1
    return response.responses
      .flatMap(({ partitions: all }) => all)
      .map(({ partitionIndex, errorCode, highWatermark, records }) =>
        errorCode === 0
          ? `${partitionIndex}:${highWatermark}:${records!.length}`
          : `${partitionIndex}:error ${errorCode}`,
      )
      .toSorted()
  }
}

const SIZE = batchOf(['a']).length
const LONG = 'x'.repeat(30_000)

/** Counts the partitions that any shard reads. */
function countReads(): () => number {
  const read = vi.spyOn(LocalSource.prototype, 'read')
  return () => read.mock.calls.splice(0).reduce((sum, [{ positions }]) => sum + positions.length, 0)
}

describe('a fetch session', () => {
  it.for([12, 17])('reports only what has changed, on both shards (version %s)', async (version) => {
    await using two = await TwoShards.open()
    const client = new Client(two.first)
    expect(await client.fetch({ 0: 0, 1: 0 }, { version })).toEqual(['0:0:0', '1:0:0'])
    expect(client.sessionId).toBeGreaterThan(0)
    expect(await client.fetch({}, { version })).toEqual([])
    for (const partition of [0, 1]) {
      await two.second.produce('t', partition, batchOf(['a']))
      const news = [`${partition}:1:${SIZE}`]
      expect(await client.fetch({}, { version })).toEqual(news)
      // The client has not moved on, so it gets the records again.
      expect(await client.fetch({}, { version })).toEqual(news)
      expect(await client.fetch({ [partition]: 1 }, { version })).toEqual([])
    }
    expect(await client.fetch({ 1: 0 }, { version })).toEqual([`1:1:${SIZE}`])
  })

  it("names an idle partition's other shard after a wait, and again if that shard's port changes", async () => {
    await using two = await TwoShards.open()
    const announce = (port: number) =>
      two.first.shard.announce({ brokerPort: 7000, clientPorts: [], shardPorts: [7001, port] })
    const connection = Object.assign(new TestConnection(), { wire: 'native' as const })
    const topicId = two.broker.metadata.image.topics.byName('t')!.id
    const partitions = [{ partition: 1, fetchOffset: offset(0), partitionMaxBytes: 1000 }]
    const poll = async (fields: object) => {
      const body = { maxWaitMs: 31_000, minBytes: 1, topics: [], ...fields }
      const waiting = two.first.send('Fetch', body, { connection, version: 17, wire: 'native' })
      await crossing()
      two.broker.time.advance(31_000)
      const { sessionId, responses } = await waiting
      return { sessionId, ports: responses.flatMap((topic) => topic.partitions.map((one) => one.shardPort)) }
    }
    await announce(7002)
    const { sessionId, ports } = await poll({ sessionEpoch: 0, topics: [{ topicId, partitions }] })
    expect(ports).toEqual([7002])
    expect((await poll({ sessionId, sessionEpoch: 1 })).ports).toEqual([])
    await announce(7003)
    expect((await poll({ sessionId, sessionEpoch: 2 })).ports).toEqual([7003])
  })

  it('adds and forgets partitions, and ends with the last one', async () => {
    await using two = await TwoShards.open()
    const client = new Client(two.first)
    await client.fetch({ 0: 0 })
    expect(await client.fetch({ 1: 0 }, { forget: [0] })).toEqual(['1:0:0'])
    await two.first.produce('t', 0, batchOf(['a']))
    expect(await client.fetch()).toEqual([])
    const { sessionId, sessionEpoch } = client
    expect(await client.fetch({}, { forget: [1], maxWaitMs: 60_000 })).toEqual([])
    expect(client.sessionId).toBe(0)
    expect(await client.fetch({}, { sessionId, sessionEpoch: sessionEpoch + 1 })).toBe(
      ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
    )
  })

  it('repeats an error until it is gone, and then reports the partition again', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const client = new Client(fixture)
    await client.fetch({ 0: 0 })
    fixture.broker.metadata.deleteTopic('t')
    const unknown = [`0:error ${ErrorCode.UNKNOWN_TOPIC_OR_PARTITION}`]
    expect([await client.fetch(), await client.fetch()]).toEqual([unknown, unknown])
    fixture.broker.metadata.createTopic('t', 1)
    await expect.poll(() => client.fetch()).toEqual(['0:0:0'])
  })

  it('reports a new log start offset', async () => {
    await using two = await TwoShards.open()
    await two.second.produce('t', 1, batchOf(['a', 'b']))
    const client = new Client(two.first)
    await client.fetch({ 1: 2 })
    const topics = [{ name: 't', partitions: [{ partitionIndex: 1, offset: offset(1) }] }]
    await two.second.send('DeleteRecords', { timeoutMs: 1000, topics })
    expect(await client.fetch()).toEqual(['1:2:0'])
  })

  it('rejects a wrong epoch, another way to name topics, another connection, and a request beside a waiting one', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const client = new Client(fixture)
    await client.fetch({ 0: 0 })
    const { sessionId } = client
    expect(await client.fetch({}, { sessionEpoch: 2 })).toBe(ErrorCode.INVALID_FETCH_SESSION_EPOCH)
    expect(await client.fetch({}, { version: 13 })).toBe(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR)
    const other = new Client(fixture)
    expect(await other.fetch({}, { sessionId, sessionEpoch: 1 })).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
    await other.fetch({}, { sessionId, sessionEpoch: -1 })
    const waiting = client.fetch({}, { maxWaitMs: 60_000 })
    expect(await client.fetch({}, { sessionEpoch: 2 })).toBe(ErrorCode.INVALID_FETCH_SESSION_EPOCH)
    await fixture.produce('t', 0, batchOf(['a']))
    expect(await waiting).toEqual([`0:1:${SIZE}`])
    await client.fetch({}, { sessionEpoch: -1 })
    expect(await client.fetch({}, { sessionId, sessionEpoch: 2 })).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
  })

  it('is refused while memory is short, until another one closes or has been idle for two minutes', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 }, config: { shardHeapBytes: 64 << 20 } })
    const many = Object.fromEntries(Array.from({ length: 5000 }, (_, partition) => [partition, 0]))
    const [first, second, third] = [new Client(fixture), new Client(fixture), new Client(fixture)]
    const opens = async (client: Client): Promise<boolean> => {
      expect(await client.fetch(many)).toHaveLength(5000)
      return client.sessionId !== 0
    }
    expect([await opens(first), await opens(second)]).toEqual([true, false])
    first.connection.close('gone')
    expect([await opens(second), await opens(third)]).toEqual([true, false])
    fixture.broker.time.advance(120_000)
    expect(await opens(third)).toBe(true)
    expect(await second.fetch()).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
  })

  it.for([0, 1])(
    'is granted only to as many consumers as the setting allows: %i',
    async (fetchSessionsMax) => {
      await using fixture = await ShardFixture.open({ topics: { t: 1 }, config: { fetchSessionsMax } })
      const clients = [new Client(fixture), new Client(fixture)]
      for (const client of [...clients, ...clients]) await client.fetch({ 0: 0 })
      expect(clients.filter(({ sessionId }) => sessionId !== 0)).toHaveLength(fetchSessionsMax)
      await fixture.produce('t', 0, batchOf(['a']))
      for (const client of clients) expect(await client.fetch({ 0: 0 })).toEqual([`0:1:${SIZE}`])
    },
  )

  it.for([
    ['topic name', { topics: [{ topic: LONG, partitions: [{ partition: 0, fetchOffset: offset(0) }] }] }],
    ['rack', { rackId: LONG }],
  ] as const)('is not kept with a long %s, whose memory its limit would not count', async ([, fields]) => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const client = new Client(fixture)
    expect(await client.fetch({ 0: 0 }, fields)).toHaveLength(1)
    expect(client.sessionId).toBe(0)
    await client.fetch({ 0: 0 })
    expect(await client.fetch({}, fields)).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
    expect(await client.fetch()).toBe(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
  })

  it('reads its many partitions once for a burst of small requests that each make them stale', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const client = new Client(fixture)
    await client.fetch(Object.fromEntries(Array.from({ length: 500 }, (_, partition) => [partition, 0])))
    const reads = countReads()
    await Promise.all(
      [1, 2, 3, 4].map((count) => client.fetch({}, { sessionEpoch: count, minBytes: 1 + count })),
    )
    expect(reads()).toBe(500)
  })

  it('replaces the least recently used of eight on its connection', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const client = new Client(fixture)
    const ids: number[] = []
    for (let count = 0; count < 9; count++) {
      fixture.broker.time.advance(1)
      await client.fetch({ 0: 0 }, { sessionId: 0, sessionEpoch: 0 })
      ids.push(client.sessionId)
    }
    expect(await client.fetch({}, { sessionId: ids[0], sessionEpoch: 1 })).toBe(
      ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
    )
    expect(await client.fetch({}, { sessionId: ids[1], sessionEpoch: 1 })).toEqual([])
  })

  it('keeps the changes of a request that a quota has answered', async () => {
    let isThrottled = false
    vi.spyOn(ClientQuotas.prototype, 'createDispatchStep').mockReturnValue(
      (next) => (request, context) => (isThrottled ? { responses: [] } : next(request, context)),
    )
    await using fixture = await ShardFixture.open({ topics: { t: 2 } })
    await fixture.produce('t', 1, batchOf(['a']))
    const client = new Client(fixture)
    await client.fetch({ 0: 0 })
    isThrottled = true
    expect(await client.fetch({ 1: 0 })).toEqual([])
    isThrottled = false
    expect(await client.fetch()).toEqual([`1:1:${SIZE}`])
  })

  it('follows the ACLs for partitions that its requests no longer list', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    let errorCode: number = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    vi.spyOn(Permissions.prototype, 'cacheKey').mockImplementation(function () {
      this.hasAuthorizer = true
      return String(errorCode)
    })
    vi.spyOn(Permissions.prototype, 'authorizerFor').mockReturnValue({
      allows: () => false,
      errorFor: () => errorCode,
    })
    const client = new Client(fixture)
    const denied = [`0:error ${errorCode}`]
    expect([await client.fetch({ 0: 0 }), await client.fetch()]).toEqual([denied, denied])
    errorCode = ErrorCode.NONE
    expect([await client.fetch(), await client.fetch()]).toEqual([['0:0:0'], []])
    errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    expect(await client.fetch({}, { maxWaitMs: 60_000 })).toEqual(denied)
  })
})

it("an idle partition's watch keeps nothing of a shard that has stopped", async () => {
  await using two = await TwoShards.open()
  const connect = (): WeakRef<object> => {
    const { port1, port2 } = new MessageChannel()
    const port = threadPort(port2)
    two.first.shard.connectPeer(1, threadPort(port1))
    two.second.shard.connectPeer(0, port)
    return new WeakRef(port)
  }
  const port = connect()
  await new Client(two.first).fetch({ 1: 0 })
  connect()
  await crossing()
  gc!()
  expect(port.deref()).toBeUndefined()
})

describe.for([
  { client: 'with a session', sessionEpoch: 0 },
  { client: 'without a session', sessionEpoch: -1 },
])('a consumer $client', ({ sessionEpoch }) => {
  async function caughtUp(two: TwoShards, partitions: number) {
    const client = Object.assign(new Client(two.first), { sessionEpoch })
    const offsets = Object.fromEntries(Array.from({ length: partitions }, (_, partition) => [partition, 0]))
    await client.fetch(offsets)
    return (moved: Record<number, number> = {}, more = {}) => {
      Object.assign(offsets, moved)
      return client.fetch(sessionEpoch === 0 ? moved : offsets, more)
    }
  }

  it('makes the shards read only the partition that changed', async () => {
    await using two = await TwoShards.open()
    two.broker.metadata.deleteTopic('t')
    two.broker.metadata.createTopic('t', 20)
    await expect.poll(async () => (await two.first.fetch('t', 1, 0)).errorCode).toBe(0)
    await expect.poll(async () => (await two.first.fetch('t', 0, 0)).errorCode).toBe(0)
    const fetch = await caughtUp(two, 20)
    const reads = countReads()
    const idle = fetch({}, { maxWaitMs: 500 })
    await crossing()
    two.broker.time.advance(500)
    expect(await idle).toHaveLength(sessionEpoch === 0 ? 0 : 20)
    expect(reads()).toBe(0)
    for (const partition of [6, 7]) {
      const waiting = fetch({}, { maxWaitMs: 60_000 })
      await two.second.produce('t', partition, batchOf(['a']))
      expect(await waiting).toContain(`${partition}:1:${SIZE}`)
      await fetch({ [partition]: 1 })
      expect(reads()).toBe(2)
    }
  })

  it('gets a record that another shard has acknowledged, although no message about it has arrived', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    const produced = two.second.produce('t', 1, batchOf(['a']))
    expect(await fetch()).toContain(`1:1:${SIZE}`)
    await produced
  })

  it('waits for the flush of a record that was acknowledged', async () => {
    await using two = await TwoShards.open('commit')
    const fetch = await caughtUp(two, 2)
    two.broker.faulty.holdSyncs()
    await two.second.produce('t', 1, batchOf(['a']), { acks: 1 })
    const fetched = fetch()
    await crossing()
    two.broker.faulty.releaseSyncs()
    expect(await fetched).toContain(`1:1:${SIZE}`)
  })

  it('adds up the bytes of both shards for its minimum', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    let isAnswered = false
    const waiting = fetch({}, { maxWaitMs: 60_000, minBytes: 3 * SIZE }).finally(() => (isAnswered = true))
    for (const partition of [1, 0, 1]) {
      await crossing()
      expect(isAnswered).toBe(false)
      await two.second.produce('t', partition, batchOf(['a']))
    }
    expect(await waiting).toEqual([`0:1:${SIZE}`, `1:2:${2 * SIZE}`])
  })

  it('gets no more than its limit from both shards together', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    for (const partition of [0, 0, 0, 1, 1, 1]) await two.second.produce('t', partition, batchOf(['a']))
    expect(await fetch({}, { maxBytes: 4 * SIZE })).toEqual([`0:3:${3 * SIZE}`, `1:3:${SIZE}`])
  })

  it('makes the shards read no more of a backlog than it gets, and ask each other once', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    for (let count = 0; count < 24; count++) await two.second.produce('t', count % 2, batchOf(['a']))
    const offsets: Record<number, number> = { 0: 0, 1: 0 }
    const fetchNext = async (): Promise<void> => {
      for (const result of (await fetch(offsets, { maxBytes: 2 * SIZE })) as string[]) {
        const [partition, , bytes] = result.split(':').map(Number)
        offsets[partition!]! += bytes! / SIZE
      }
    }
    await fetchNext()
    const reads = countReads()
    const added = vi.spyOn(UnsentRecords.prototype, 'add')
    for (let count = 0; count < 5; count++) await fetchNext()
    expect(offsets[0]! + offsets[1]!).toBe(12)
    expect(Math.min(...Object.values(offsets))).toBeGreaterThan(2)
    expect(added.mock.calls.reduce((sum, [, bytes]) => sum + bytes, 0)).toBe(10 * SIZE)
    expect(reads()).toBe(10)
  })

  it('gets no cached end offset from a broker that may have been replaced', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    const reads = countReads()
    await two.first.shard.setSessionState('session-over')
    await fetch()
    expect(reads()).toBe(2)
  })

  it('is woken by a shard that has restarted', async () => {
    await using two = await TwoShards.open()
    const fetch = await caughtUp(two, 2)
    const waiting = fetch({}, { maxWaitMs: 60_000 })
    two.join()
    await crossing()
    await two.second.produce('t', 1, batchOf(['a']))
    expect(await waiting).toContain(`1:1:${SIZE}`)
  })

  /** Has another client take all memory for responses. `taken` releases it. */
  async function withoutMemory(two: TwoShards) {
    const fetch = await caughtUp(two, 2)
    const batch = batchOf(['x'.repeat(3000)])
    await two.second.produce('t', 1, Buffer.from(batch))
    const partitions = [{ partition: 1, fetchOffset: offset(0), partitionMaxBytes: 1 << 20 }]
    const body = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 't', partitions }] }
    const taken: (() => void)[] = []
    for (let count = 0; count < 2; count++) await two.first.send('Fetch', body, { version: 12, taken })
    return { fetch, taken, expected: `1:1:${batch.length}` }
  }

  it('waits until the other shard has memory for its batch', async () => {
    await using two = await TwoShards.open('os', { fetchResponseBytesMax: 1000 })
    const { fetch, taken, expected } = await withoutMemory(two)
    const waiting = fetch()
    await crossing()
    taken.shift()!()
    expect(await waiting).toContain(expected)
  })

  it('does not wait for memory that was freed while the result of its read was on its way', async () => {
    await using two = await TwoShards.open('os', { fetchResponseBytesMax: 1000 })
    const { fetch, taken, expected } = await withoutMemory(two)
    const waiting = fetch()
    for (const release of taken) release()
    expect(await waiting).toContain(expected)
  })
})

it('waiting fetches return early when other state needs their part of the heap', async () => {
  await using fixture = await ShardFixture.open({ topics: { t: 1 }, config: { shardHeapBytes: 64 << 20 } })
  const partitions = Array.from({ length: 1000 }, () => ({ partition: 0, fetchOffset: offset(0) }))
  const request = { maxWaitMs: 600_000, minBytes: 1, topics: [{ topic: 't', partitions }] }
  let waiting = 20
  for (let count = 0; count < 20; count++)
    void fixture.send('Fetch', request, { version: 11 }).then(() => waiting--)
  const waitingBeside = async (heapShare: number): Promise<number> => {
    vi.spyOn(ProducerBudget.prototype, 'usedBytes', 'get').mockReturnValue(heapShare * (64 << 20))
    fixture.broker.time.advance(1000)
    await crossing()
    return waiting
  }
  expect([await waitingBeside(0.5), await waitingBeside(0.7), await waitingBeside(0.9)]).toEqual([20, 8, 5])
})
