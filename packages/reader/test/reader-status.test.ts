/** What a reader tells a health check and a log while it waits, and how often it asks brokers meanwhile. */
import { expect, it } from 'vitest'
import { FIRST, looping, SECOND, values, watched } from './watched-rig.ts'

const START = { from: 'earliest' }

it('a missing topic shows in the status until it exists, and none of its records is skipped', () =>
  watched(async ({ consumer, cluster, put, advance, now, expectWarnings }) => {
    const reader = consumer({ unknownTopicTimeoutMs: 500, retryBackoffMs: 100 }).read('trips', {
      from: 'latest',
    })
    const [seen, since] = [looping(reader), now()]
    await advance(7000)
    const wait = { for: 'topic', topic: 'trips', since, message: 'topic trips does not exist' }
    expect(reader.status()).toEqual({ lastAnswerAt: null, lag: null, waiting: [wait], lastReset: null })
    expectWarnings('topic trips does not exist')
    cluster.createTopic('trips')
    put(values(2), { topic: 'trips' })
    await advance(500)
    expect([seen, reader.status().waiting]).toEqual([[0, 1], []])
  }))

it("a topic that one broker does not know yet keeps its old records from a reader from 'latest'", () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    put(values(2))
    const known = cluster.topics.get('flights')
    cluster.topics.delete('flights')
    let asked = 0
    cluster.intercept('Metadata', () => void (++asked === 2 && cluster.topics.set('flights', known)))
    const seen = looping(consumer().read('flights', { from: 'latest' }))
    await advance(1000)
    put(['new'])
    await advance(0)
    expect(seen).toEqual([2])
  }))

it('a failing leader shows in the status at once, makes the lag unknown, and is logged after five seconds, each time', () =>
  watched(async ({ consumer, put, advance, now, refuseFetches, expectWarnings }) => {
    const reader = consumer().read('flights', START)
    looping(reader)
    await advance(100)
    for (let round = 0; round < 2; round++) {
      refuseFetches('KAFKA_STORAGE_ERROR')
      put(['x'])
      const waiting = [{ for: 'leader', ...FIRST, since: now() }]
      await advance(900)
      expect(reader.status()).toMatchObject({ lag: 0, waiting })
      await advance(4000)
      expect(reader.status()).toMatchObject({ lag: null, waiting })
      expectWarnings()
      await advance(2000)
      expectWarnings('is waiting.*KAFKA_STORAGE_ERROR')
      refuseFetches(null)
      await advance(2000)
      expect(reader.status()).toMatchObject({ lag: 0, waiting: [] })
    }
  }))

it('a paused or closed reader waits for nothing, and a seek tries again at once', () =>
  watched(async ({ consumer, put, advance, until, refuseFetches }) => {
    put(values(2))
    refuseFetches('KAFKA_STORAGE_ERROR')
    const reader = consumer().read('flights', START)
    const seen = looping(reader)
    await advance(100)
    reader.pause()
    expect([reader.isPaused(0), reader.status().waiting]).toEqual([true, []])
    reader.resume()
    refuseFetches(null)
    reader.seek(0, { offset: 1 })
    expect(reader.status().waiting).toEqual([])
    await advance(0)
    expect(seen).toEqual([1])
    refuseFetches('KAFKA_STORAGE_ERROR')
    await advance(600)
    await until(reader.close())
    expect(reader.status().waiting).toEqual([])
  }))

it('the pauses between failed fetches grow, but stay short while a partition has no leader', () =>
  watched(async ({ consumer, advance, events, refuseFetches }) => {
    refuseFetches('KAFKA_STORAGE_ERROR')
    looping(consumer({ retryBackoffMs: 50 }).read('flights', START))
    await advance(1000)
    expect(events('retry').at(-1).delayMs).toBeGreaterThan(200)
    refuseFetches('LEADER_NOT_AVAILABLE')
    await advance(1500)
    expect(events('retry').at(-1).delayMs).toBeLessThan(100)
  }))

it("a reader follows the leader that a refusal names, although the brokers' metadata is behind", () =>
  watched(async ({ consumer, cluster, put, advance, refuseFetches }) => {
    await cluster.startBroker(2)
    looping(consumer().read('flights', START))
    await advance(0)
    cluster.intercept('Metadata', () => 'ignore')
    refuseFetches('NOT_LEADER_OR_FOLLOWER', { currentLeader: { leaderId: 2, leaderEpoch: 1 } })
    put(['x'])
    await advance(0)
    expect(cluster.seen.findLast(({ request }) => request.api === 'Fetch').brokerId).toBe(2)
  }))

it('an answer that leaves a partition out is an error, and no reason to ask again at once', () =>
  watched(async ({ consumer, cluster, advance }) => {
    cluster.intercept('Fetch', () => ({ responses: [] }))
    const seen = looping(consumer().read('flights', START))
    await advance(0)
    expect(seen).toEqual(['UNKNOWN_SERVER_ERROR'])
  }))

it('a reader with an end gives up when its start cannot be looked up, and one without goes on trying', () =>
  watched(async ({ consumer, cluster, put, advance, expectWarnings }) => {
    put(values(2))
    cluster.intercept('ListOffsets', () => 'drop')
    const limited = looping(
      consumer({ apiTimeoutMs: 1000, retryBackoffMs: 100 }).read('flights', { ...START, until: 'end' }),
    )
    const reader = consumer({ retryBackoffMs: 100 }).read('flights', START)
    const endless = looping(reader)
    await advance(11_000)
    expect([limited, endless, reader.status().waiting.length]).toEqual([['TIMEOUT'], [], 1])
    cluster.intercept('ListOffsets', () => undefined)
    await advance(2000)
    expect(endless).toEqual([0, 1])
    expectWarnings('is waiting')
  }))

it('a reset shows in the status, as an event and in the log', () =>
  watched(async ({ consumer, cluster, put, advance, now, events, expectWarnings }) => {
    put(values(5))
    cluster.partition('flights').logStartOffset = 3
    const reader = consumer({ offsetReset: 'earliest' }).read('flights', { from: { offset: 1 } })
    const seen = looping(reader)
    await advance(0)
    const reset = { ...FIRST, offset: 1, to: 'earliest' }
    expect([seen, reader.status().lastReset]).toEqual([[3, 4], { ...reset, at: now() }])
    expect(events('offset-reset')).toMatchObject([reset])
    expectWarnings('flights-0 has no offset 1.*at the earliest offset.*raise the topic.s retention')
  }))

it('a reader with an offsetReset reads a topic that was created again from its beginning', () =>
  watched(async ({ consumer, cluster, put, advance, expectWarnings }) => {
    put(values(2))
    const seen = looping(consumer({ offsetReset: 'latest' }).read('flights', START))
    await advance(100)
    cluster.createTopic('flights')
    put(values(3))
    await advance(2000)
    expect(seen).toEqual([0, 1, 0, 1, 2])
    expectWarnings('deleted and created again')
  }))

it('the pause or resume of one partition is an exception to that of all, until the next one of all', () =>
  watched(
    async ({ consumer, put, advance }) => {
      const reader = consumer().read('flights', START)
      const partitions = []
      looping(reader, ({ partition }) => partitions.push(partition))
      await advance(0)
      const paused = () => [FIRST, SECOND].map((place) => reader.isPaused(place))
      reader.pause()
      reader.resume([1])
      for (const partition of [0, 1]) put(['x'], { partition })
      await advance(1000)
      expect([paused(), partitions]).toEqual([[true, false], [1]])
      reader.pause([1])
      expect(paused()).toEqual([true, true])
      reader.resume([0])
      reader.pause()
      expect(paused()).toEqual([true, true])
    },
    { partitions: 2 },
  ))

it('a busy reader finds a new partition within seconds, and shows no wait when it is idle', () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    const reader = consumer({ maxWaitMs: 2500 }).read('flights', START)
    looping(reader)
    await advance(0)
    cluster.topics.get('flights').partitions.push(cluster.createTopic('spare').partitions[0])
    cluster.seen.length = 0
    for (let step = 0; step < 7; step++) {
      put(['x'])
      await advance(2000)
    }
    expect([reader.partitions, cluster.requests('Metadata').length]).toEqual([[FIRST, SECOND], 1])
    await advance(5100)
    expect(reader.status()).toMatchObject({ lag: 0, waiting: [] })
  }))

it('a reader that nobody iterates keeps no timer, although its lag was asked for', () =>
  watched(async ({ consumer, put, until, advance, timers }) => {
    put(values(3))
    const reader = consumer({ maxWaitMs: 10 }).read('flights', START)
    const loop = reader.messages()
    await until(loop.next())
    expect(reader.lag()).toBe(2)
    await loop.return()
    reader.lag()
    await advance(100)
    // These belong to the open connection for metadata: one for timeouts, and one for silence.
    expect(timers.size).toBe(2)
    await advance(7000)
    expect(reader.lag()).toBeNull()
  }))
