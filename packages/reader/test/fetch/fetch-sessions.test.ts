/** Readers with fetch sessions (KIP-227), against fake brokers that keep them as Apache Kafka does. */
import { ErrorCode, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { FakeSessions } from '../../../client/test/fake/fake-sessions.ts'
import { PartitionCursor } from '../../src/fetch/partition-cursor.ts'
import { looping, range, watched } from '../watched-rig.ts'

const START = { from: 'earliest' }
const THREE = { partitions: 3 }

afterEach(() => void vi.restoreAllMocks())

/** The fetches since the last call. Each is `full` or `next`, with `+partition@offset` and `-partition`. Empty ones are left out. */
function takeFetches(cluster) {
  const fetches = cluster.requests('Fetch')
  cluster.seen.length = 0
  return fetches
    .map(({ sessionEpoch, topics, forgottenTopicsData }) =>
      [
        sessionEpoch > 0 ? 'next' : 'full',
        ...topics
          .flatMap(({ partitions }) => partitions.map((one) => `+${one.partition}@${one.fetchOffset}`))
          .sort(),
        ...forgottenTopicsData.flatMap(({ partitions }) => partitions.map((index) => `-${index}`)).sort(),
      ].join(' '),
    )
    .filter((text) => text !== 'next')
}

/** A reader of all partitions, whose session is open. */
async function reading({ consumer, cluster, advance }, options = {}) {
  const reader = consumer({ maxWaitMs: 100, ...options }).read('flights', START)
  const seen = []
  looping(reader, ({ partition, offset }) => void seen.push(`${partition}@${offset}`))
  await advance(350)
  cluster.seen.length = 0
  return { reader, seen }
}

describe.each(['kafka', 'native'])('on the %s wire', (wire) => {
  const onWire = (test, options = THREE) =>
    watched((rig) => {
      rig.cluster.nativeWire = wire === 'native' ? NATIVE_WIRE_VERSION : 0
      return test(rig)
    }, options)

  it.each(['read', 'run'])('%s spends nothing on idle partitions for a record in a busy one', (kind) =>
    onWire(
      async ({ consumer, cluster, put, advance }) => {
        const seen = []
        const onMessage = ({ offset }) => void seen.push(offset)
        if (kind === 'run') consumer({ maxWaitMs: 100 }).run('flights', onMessage)
        else looping(consumer({ maxWaitMs: 100 }).read('flights', START), onMessage)
        await advance(500)
        cluster.seen.length = 0
        const changes = vi.spyOn(PartitionCursor.prototype, 'markChanged')
        for (let count = 0; count < 5; count++) {
          put(['x'], { partition: 7 })
          await advance(30)
        }
        expect(seen).toEqual(range(5))
        expect([...new Set(takeFetches(cluster))]).toEqual(range(5).map((at) => `next +7@${at + 1}`))
        expect(new Set(changes.mock.contexts.map(({ partition }) => partition))).toEqual(new Set([7]))
      },
      { partitions: 300 },
    ),
  )

  it('a paused partition leaves the session, and returns with the records that it got meanwhile', () =>
    onWire(async (rig) => {
      const { reader, seen } = await reading(rig)
      reader.pause([1])
      await rig.advance(150)
      rig.put(['x'], { partition: 1 })
      await rig.advance(150)
      expect([seen, takeFetches(rig.cluster)]).toEqual([[], ['next -1']])
      reader.resume()
      await rig.advance(150)
      expect(seen).toEqual(['1@0'])
    }))

  it('records that a pause has discarded come again, although the fetch offset is unchanged', () =>
    onWire(async (rig) => {
      const { reader, seen } = await reading(rig)
      reader.pause([1])
      reader.resume()
      rig.put(['x'], { partition: 1 })
      await rig.advance(10)
      expect(seen).toEqual(['1@0'])
    }))

  it('a seek in an idle partition reaches the broker', () =>
    onWire(async (rig) => {
      rig.put(['x', 'y'], { partition: 2 })
      const { reader, seen } = await reading(rig)
      reader.seek(2, { offset: 1 })
      await rig.advance(250)
      expect(seen).toEqual(['2@0', '2@1', '2@1'])
    }))

  it('idle partitions move to their new leader, and get a new leader epoch', () =>
    onWire(async (rig) => {
      const { cluster, advance, put } = rig
      await cluster.startBroker(2)
      const { seen } = await reading(rig)
      cluster.moveLeader('flights', 0, 1)
      cluster.moveLeader('flights', 1, 2)
      await advance(300)
      const [{ partitions }] = cluster.sessionsOf(1).byId.values()
      const epochs = [...partitions.values()].map(
        ({ wanted }) => `${wanted.partition}:${wanted.currentLeaderEpoch}`,
      )
      expect(epochs.sort()).toEqual(['0:1', '2:0'])
      put(['x'], { partition: 1 })
      await advance(10)
      expect(seen).toEqual(['1@0'])
    }))

  it('a recreated topic is read from its beginning', () =>
    onWire(async (rig) => {
      rig.put(['old'])
      const { seen } = await reading(rig, { offsetReset: 'earliest' })
      rig.cluster.createTopic('flights', 3)
      for (const partition of range(3)) rig.put(['new'], { partition })
      await rig.advance(1000)
      expect(seen.toSorted((a, b) => a.localeCompare(b))).toEqual(['0@0', '0@0', '1@0', '2@0'])
      rig.expectWarnings(...range(3).map(() => /created again/))
    }))

  it.each(['FETCH_SESSION_ID_NOT_FOUND', 'INVALID_FETCH_SESSION_EPOCH', 'FETCH_SESSION_TOPIC_ID_ERROR'])(
    '%s causes a full fetch at once, and no retry',
    (code) =>
      onWire(async (rig) => {
        const { seen } = await reading(rig, { retryBackoffMs: 1000 })
        const rejectOnce = vi.fn().mockReturnValueOnce({ errorCode: ErrorCode[code], responses: [] })
        rig.cluster.intercept('Fetch', rejectOnce)
        rig.put(['x'])
        await rig.advance(10)
        expect(takeFetches(rig.cluster)).toEqual(['next +0@1', 'full +0@1 +1@0 +2@0'])
        rig.put(['x'], { partition: 2 })
        await rig.advance(10)
        expect([seen, rig.events('retry')]).toEqual([['0@0', '2@0'], []])
      }),
  )

  it.each(['drop', 'ignore'])('after a lost response (%s), the end offsets in it are not lost', (fault) =>
    onWire(async (rig) => {
      const { reader, seen } = await reading(rig, { requestTimeoutMs: 200 })
      rig.cluster.intercept('Fetch', vi.fn().mockReturnValueOnce(fault))
      await rig.advance(100)
      rig.put(['x'], { partition: 2 })
      await rig.advance(600)
      expect(takeFetches(rig.cluster)).toEqual(['full +0@0 +1@0 +2@0', 'next +2@1'])
      expect([seen, reader.lag()]).toEqual([['2@0'], 0])
    }),
  )

  it('an omitted partition keeps a current end offset, without a look-up', () =>
    onWire(async (rig) => {
      const { reader } = await reading(rig)
      reader.lag()
      await rig.advance(8000)
      expect([reader.lag(), rig.cluster.requests('ListOffsets'), takeFetches(rig.cluster)]).toEqual([
        0,
        [],
        [],
      ])
    }))

  it('a broker without sessions gets full fetches', () =>
    onWire(async (rig) => {
      rig.cluster.hasFetchSessions = false
      const { seen } = await reading(rig)
      rig.put(['x'])
      await rig.advance(10)
      expect([seen, takeFetches(rig.cluster)]).toEqual([['0@0'], ['full +0@1 +1@0 +2@0']])
    }))
})

describe('an omission confirms no end offset', () => {
  const respondWith = ({ cluster, sleep }, respond) => {
    cluster.intercept('ListOffsets', () => 'ignore')
    cluster.intercept('Fetch', (request) => sleep(100).then(() => respond(request)))
  }

  it('if the broker is throttling the client', () =>
    watched(async (rig) => {
      const { reader } = await reading(rig)
      respondWith(rig, () => ({ throttleTimeMs: 50, responses: [] }))
      await rig.advance(7000)
      expect([reader.lag(), takeFetches(rig.cluster), rig.events('retry')]).toEqual([null, [], []])
      rig.cluster.intercept('Fetch', () => undefined)
      await rig.advance(400)
      expect(reader.lag()).toBe(0)
    }, THREE))

  it('if the leader last said that it does not know the end', () =>
    watched(async (rig) => {
      const { reader } = await reading(rig)
      respondWith(rig, ({ topics: [{ topicId, partitions }] }) => {
        const ends = partitions.map(({ partition }) => ({
          partitionIndex: partition,
          errorCode: 0,
          highWatermark: partition === 1 ? -1 : 0,
          records: null,
        }))
        return { responses: [{ topicId, partitions: ends }] }
      })
      await rig.advance(7000)
      expect(range(3).map((partition) => reader.lag(partition))).toEqual([0, null, 0])
    }, THREE))
})

it('a broker that omits a newly added partition gets a full fetch', () =>
  watched(async (rig) => {
    const { reader } = await reading(rig)
    reader.pause([1])
    await rig.advance(100)
    reader.resume()
    rig.cluster.intercept('Fetch', vi.fn().mockReturnValueOnce({ responses: [] }))
    await rig.advance(100)
    expect(takeFetches(rig.cluster)).toEqual(['next -1', 'next +1@0', 'full +0@0 +1@0 +2@0'])
  }, THREE))

it('a session that a broker opens unasked is ignored', () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    const begin = FakeSessions.prototype.begin
    vi.spyOn(FakeSessions.prototype, 'begin').mockImplementation(function (request) {
      return begin.call(this, { ...request, sessionEpoch: Math.max(0, request.sessionEpoch) }, true)
    })
    const seen = looping(consumer({ maxWaitMs: 100 }).read('flights', { ...START, partitions: [0] }))
    await advance(350)
    put(['x'], { partition: 0 })
    await advance(10)
    const sessions = cluster
      .requests('Fetch')
      .map(({ sessionId, sessionEpoch }) => `${sessionId} ${sessionEpoch}`)
    expect([seen, new Set(sessions)]).toEqual([[0], new Set(['0 -1'])])
  }, THREE))

it('partitions that return during a long poll get a second session on the native wire', () =>
  watched(
    async (rig) => {
      rig.cluster.nativeWire = NATIVE_WIRE_VERSION
      const { reader, seen } = await reading(rig)
      reader.pause([0, 1])
      await rig.advance(120)
      reader.resume()
      await rig.advance(250)
      expect(takeFetches(rig.cluster)).toEqual(['next -0 -1', 'full +0@0 +1@0'])
      expect(rig.cluster.sessionsOf(1).byId.size).toBe(2)
      for (const partition of [0, 3]) rig.put(['x'], { partition })
      await rig.advance(10)
      expect(seen).toEqual(['0@0', '3@0'])
    },
    { partitions: 4 },
  ))

it('idle partitions at a follower return to the leader when its choice expires', () =>
  watched(async (rig) => {
    const { cluster } = rig
    await cluster.startBroker(2)
    for (const partition of range(3)) cluster.partition('flights', partition).followers = [2]
    const redirect = ({ topics: [{ topicId, partitions }] }) => {
      const redirected = { errorCode: 0, highWatermark: 0, records: null, preferredReadReplica: 2 }
      const all = partitions.map(({ partition }) => ({ partitionIndex: partition, ...redirected }))
      return { responses: [{ topicId, partitions: all }] }
    }
    cluster.intercept('Fetch', vi.fn().mockImplementationOnce(redirect))
    await reading(rig, { rack: 'a', metadataMaxAgeMs: 1000 })
    const brokers = () =>
      new Set(
        cluster.seen
          .splice(0)
          .filter(({ request }) => request.api === 'Fetch')
          .map(({ brokerId }) => brokerId),
      )
    await rig.advance(500)
    expect(brokers()).toEqual(new Set([2]))
    await rig.advance(400)
    brokers()
    await rig.advance(200)
    expect(brokers()).toEqual(new Set([1]))
  }, THREE))

describe("Apache Kafka's limited sessions", () => {
  it('are replaced after a broken connection, and freed when the reader closes', () =>
    watched(async (rig) => {
      const { reader } = await reading(rig)
      const sessions = rig.cluster.sessionsOf(1).byId
      rig.cluster.intercept('Fetch', vi.fn().mockReturnValueOnce('drop'))
      await rig.advance(500)
      expect([...sessions.keys()]).toEqual([2])
      await rig.until(reader.close())
      expect(sessions.size).toBe(0)
    }, THREE))

  it('delay a close by half a second at most', () =>
    watched(async (rig) => {
      const { reader } = await reading(rig)
      rig.cluster.intercept('Fetch', () => 'ignore')
      const onClosed = vi.fn()
      void reader.close().then(onClosed)
      await rig.advance(510)
      expect(onClosed).toHaveBeenCalled()
    }, THREE))

  it.each([
    ['one partition', { partitions: [0] }],
    ['up to an end', { until: 'end' }],
  ])('are not used for reading %s', (_, options) =>
    watched(async ({ consumer, cluster, put, advance }) => {
      for (const partition of range(3)) put(['x'], { partition })
      looping(consumer().read('flights', { ...START, ...options }))
      await advance(100)
      expect(new Set(cluster.requests('Fetch').map(({ sessionEpoch }) => sessionEpoch))).toEqual(
        new Set([-1]),
      )
    }, THREE),
  )
})
