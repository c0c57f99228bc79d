/** A cursor gives every record after it, or an error. */
import { describe, expect, it } from 'vitest'
import { range } from '../../reader/test/watched-rig.ts'
import { FakePartition } from '../../client/test/fake/fake-partition.ts'
import { numbered, toResult, withFeeds } from './feed-rig.ts'

/** The fetches of catch-up readers: those that start a session below the offset. */
const readsBelow = (cluster, offset) =>
  cluster
    .requests('Fetch')
    .filter(({ sessionEpoch, topics }) => sessionEpoch <= 0 && topics[0]?.partitions[0].fetchOffset < offset)

function deleteRecords(partition) {
  partition.logStartOffset = partition.endOffset
  partition.batches.length = 0
}

describe('the shared reader', () => {
  it('serves any number of subscribers with one lookup and the same connections', () =>
    withFeeds(async ({ open, send, advance, until, cluster }) => {
      const { request, listen } = open()
      await until(Promise.all(range(20).map(() => request('offset=now'))))
      await advance(100)
      const connections = cluster.connectionsOf(1)
      const streams = []
      for (const at of range(50)) streams.push(await listen('offset=now', { key: `user-${at}` }))
      send(range(50).map((at) => [`user-${at}`, at]))
      await advance(0)
      expect(streams.map(({ values }) => values)).toEqual(range(50).map((at) => [at]))
      expect([cluster.connectionsOf(1), cluster.requests('ListOffsets').length]).toEqual([connections, 2])
    }))

  it('needs no catch-up for a quiet subscriber, however many other records have passed', () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const stream = await open({ bufferBytes: 5000 }).listen('offset=now', { key: 'ada' })
      for (const at of range(100)) send([['bob', at]])
      await advance(0)
      cluster.seen.length = 0
      send([['ada', 'tea']])
      await advance(0)
      expect([stream.values, readsBelow(cluster, 100).length]).toEqual([['tea'], 0])
    }))

  it('delivers a batch that is larger than its buffer', () =>
    withFeeds(async ({ open, send, advance }) => {
      const stream = await open({ bufferBytes: 1 }).listen('offset=now', { key: 'ada' })
      send(numbered('ada', 50))
      await advance(100)
      expect(stream.values).toEqual(range(50))
    }))

  it('keeps its subscribers through an outage', () =>
    withFeeds(async ({ open, send, advance, cluster, warnings }) => {
      const stream = await open().listen('offset=now')
      await cluster.killBroker(1)
      send([['ada', 1]])
      await advance(20_000)
      await cluster.startBroker(1)
      await advance(15_000)
      expect([stream.values, stream.end]).toEqual([[1], null])
      warnings.length = 0
    }))

  it('reads an added partition from its beginning, also for an older cursor at another instance', () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const stream = await open().listen('offset=now')
      const before = stream.lastId
      cluster.topics.get('flights').partitions.push(new FakePartition(), new FakePartition())
      send([['ada', 1]], 2)
      await advance(12_000)
      send([['ada', 2]], 1)
      await advance(1000)
      expect(stream.values).toEqual([1, 2])
      expect((await open().readAll(before)).values.toSorted((a, b) => a - b)).toEqual([1, 2])
    }))

  it('moves cursors past a transaction marker, so that they outlive it', () =>
    withFeeds(async ({ open, put, advance, cluster }) => {
      const stream = await open().listen('offset=now')
      put([{ key: Buffer.of(0, 0, 0, 1), value: Buffer.alloc(6) }], { isControl: true })
      await advance(15_000)
      deleteRecords(cluster.partition('flights'))
      expect(await open().readAll(stream.lastId)).toMatchObject({ status: 200, values: [] })
    }))
})

describe('catching up', () => {
  it('gives each record once and in order, in pages, while more arrive', () =>
    withFeeds(
      async ({ open, send, advance }) => {
        const sendRound = (round) =>
          range(3).forEach((at) => send(numbered('ada', 50, at * 1e6 + round * 50), at))
        range(20).forEach(sendRound)
        const stream = await open({ bufferBytes: 200_000 }).listen('offset=-1')
        range(20, 20).forEach(sendRound)
        await advance(5000)
        for (const at of range(3))
          expect(stream.values.filter((value) => Math.floor(value / 1e6) === at)).toEqual(
            range(2000, at * 1e6),
          )
        const ids = stream.events.filter(({ event }) => event === 'control').map(({ id }) => id)
        expect([ids.length > 5, ids.slice(1).every((id, at) => id > ids[at])]).toEqual([true, true])
      },
      { partitions: 3 },
    ))

  it('scans a quarter of bufferBytes at a time', () =>
    withFeeds(async ({ open, send, cluster }) => {
      for (const at of range(40)) send([['bob', at]])
      send([['ada', 'tea']])
      expect((await open({ bufferBytes: 16_000 }).get('', { key: 'ada' })).values).toEqual(['tea'])
      expect(readsBelow(cluster, 41).map(({ topics }) => topics[0].partitions[0].fetchOffset)).toEqual([
        0, 10, 20, 30, 40,
      ])
    }))

  it('after a restart, two readers serve all subscribers that have missed the same records', () =>
    withFeeds(async ({ open, send, until, cluster }) => {
      send([['bob', 'old']])
      const cursor = await open().cursor()
      send(range(100).map((at) => [`user-${at}`, at]))
      const { request } = open()
      const before = readsBelow(cluster, 101).length
      const all = range(100).map((at) => request(`offset=${cursor}`, { key: `user-${at}` }).then(toResult))
      expect((await until(Promise.all(all))).flatMap(({ values }) => values)).toEqual(range(100))
      expect(readsBelow(cluster, 101).length - before).toBeLessThanOrEqual(3)
    }))

  it('a cursor from an instance that has read further repeats nothing', () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const behind = open()
      cluster.intercept('Fetch', () => 'drop')
      await behind.cursor()
      send([['ada', 1]])
      const stream = await behind.listen(`offset=${await open().cursor()}`)
      cluster.intercept('Fetch', () => undefined)
      send([['ada', 2]])
      await advance(3000)
      expect(stream.values).toEqual([2])
    }))

  it('a read that gets no response is an error, and the cursor works afterwards', () =>
    withFeeds(async ({ open, send, cluster, warnings }) => {
      send([['ada', 1]])
      const { readAll } = open()
      cluster.intercept('Fetch', () => 'ignore')
      expect((await readAll('-1')).status).toBe(503)
      expect(warnings.splice(0).join()).toContain('a catch-up read got nothing')
      cluster.intercept('Fetch', () => undefined)
      expect((await readAll('-1')).values).toEqual([1])
    }))

  it('stops before a corrupt batch', () =>
    withFeeds(async ({ open, send, cluster, warnings }) => {
      for (const at of range(3)) send([['ada', at]])
      const { bytes } = cluster.partition('flights').batches[1]
      bytes[bytes.length - 2] ^= 1
      expect(await open().readAll('-1')).toMatchObject({ status: 503, values: [0] })
      warnings.length = 0
    }))
})

describe('a cursor has expired', () => {
  it("if its next record was deleted, whatever the consumer's offsetReset", () =>
    withFeeds(async ({ open, send, cluster }) => {
      const cursor = await open().cursor()
      send([['ada', 1]])
      deleteRecords(cluster.partition('flights'))
      send([['ada', 2]])
      const { get } = open({}, { offsetReset: 'earliest' })
      expect(await get(`offset=${cursor}&live=sse`)).toMatchObject({
        status: 410,
        text: expect.stringContaining('offset=now'),
      })
      expect((await get('offset=-1')).values).toEqual([2])
    }))

  it('if the records are deleted before the shared reader gets them', () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const { listen, readAll } = open({}, { offsetReset: 'latest' })
      const stream = await listen('offset=now')
      const cursor = stream.lastId
      cluster.partition('flights').logStartOffset = 5
      send([['ada', 1]])
      await advance(2000)
      expect([stream.values, stream.events.at(-1).event]).toEqual([[], 'expired'])
      expect([(await readAll(cursor)).status, (await readAll('-1')).values]).toEqual([410, [1]])
    }))

  it("if an added partition's first records are deleted before the shared reader finds it", () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const stream = await open().listen('offset=now')
      cluster.topics.get('flights').partitions.push(Object.assign(new FakePartition(), { logStartOffset: 5 }))
      send([['ada', 1]], 1)
      await advance(12_000)
      expect([stream.values, stream.events.at(-1).event]).toEqual([[], 'expired'])
    }))

  it('if it is beyond the end of the log', () =>
    withFeeds(async ({ open, send, cluster, until }) => {
      send([['ada', 1]])
      const first = open()
      const cursor = await first.cursor()
      await until(first.feed.close())
      cluster.partition('flights').truncateTo(0)
      expect(await open().get(`offset=${cursor}`)).toMatchObject({
        status: 410,
        text: expect.stringContaining('beyond the end'),
      })
    }))

  it('if the topic was recreated, and the feed then serves the new topic', () =>
    withFeeds(async ({ open, send, advance, cluster }) => {
      const { listen, readAll } = open()
      const stream = await listen('offset=now')
      const cursor = stream.lastId
      cluster.createTopic('flights')
      send([['ada', 'new']])
      await advance(12_000)
      expect([stream.values, stream.events.at(-1).event]).toEqual([[], 'expired'])
      expect([(await readAll(cursor)).status, (await readAll('-1')).values]).toEqual([410, ['new']])
    }))

  it('if it is more than lagMax behind', () =>
    withFeeds(async ({ open, send }) => {
      send(numbered('ada', 11))
      expect(await open({ lagMax: 10 }).get('')).toMatchObject({
        status: 410,
        text: expect.stringContaining('lagMax'),
      })
      expect((await open({ lagMax: 11 }).get('')).values).toEqual(range(11))
    }))
})

describe("a topic that can't be served", () => {
  it('is an error with its cause only in the log, until it exists', () =>
    withFeeds(
      async ({ open, send, cluster, expectWarnings }) => {
        const { get } = open()
        expect(await get('')).toMatchObject({ status: 503, text: expect.not.stringContaining('flights') })
        expectWarnings('the feed of flights rejects requests: .*flights')
        cluster.createTopic('flights')
        send([['ada', 1]])
        expect((await get('')).values).toEqual([1])
      },
      { partitions: 0 },
    ))

  it('may not have more than 256 partitions', () =>
    withFeeds(
      async ({ open, expectWarnings }) => {
        expect((await open().get('')).status).toBe(500)
        expectWarnings('257 partitions, and a cursor holds 256')
      },
      { partitions: 257 },
    ))
})
