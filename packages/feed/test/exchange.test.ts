/** What a client sees of the protocol. */
import { describe, expect, it } from 'vitest'
import { range } from '../../reader/test/watched-rig.ts'
import { ALL, EVENT_SOURCE, follow, numbered, toResult, withFeeds } from './feed-rig.ts'

describe('a catch-up read', () => {
  it('starts at the beginning by default, and continues from the offset that it returns', () =>
    withFeeds(async ({ open, send, advance }) => {
      send([['ada', 'tea']])
      const { get } = open()
      const first = await get('')
      expect(first.items).toEqual([{ key: 'ada', value: 'tea', partition: 0, offset: 0, timestamp: 0 }])
      expect([first.isUpToDate, first.headers.get('cache-control')]).toEqual([
        true,
        'private, no-store, no-transform',
      ])
      expect(await get(`offset=${first.cursor}`)).toMatchObject({
        status: 200,
        text: '[]',
        cursor: first.cursor,
      })
      send([['bob', 'milk']])
      await advance(0)
      expect((await get(`offset=${first.cursor}`)).values).toEqual(['milk'])
    }))

  it('gets only the cursor for offset=now, as HEAD and cursor() do', () =>
    withFeeds(async ({ open, send }) => {
      send([['ada', 'tea']])
      const { get, cursor } = open()
      const now = await cursor()
      expect(await get('offset=now')).toMatchObject({ text: '[]', cursor: now, isUpToDate: true })
      expect(await get('', ALL, { method: 'HEAD', headers: EVENT_SOURCE })).toMatchObject({
        status: 200,
        text: '',
        cursor: now,
      })
    }))

  it.each([
    ['offset=7', 'GET', 400, 'must be earliest, latest, or a cursor'],
    ['offset=', 'GET', 400, 'must be earliest, latest, or a cursor'],
    ['offset=%3Cscript%3E%0A', 'GET', 400, /^[^<]*$/],
    ['offset=-1&offset=now', 'GET', 400, 'only once'],
    ['live=websocket', 'GET', 400, 'sse or long-poll'],
    ['', 'POST', 405, 'read-only'],
  ])('rejects ?%s with %s before it asks a broker', (query, method, status, text) =>
    withFeeds(async ({ open, cluster }) => {
      const result = await open().get(query, ALL, { method, headers: EVENT_SOURCE })
      expect([result.status, result.headers.get('allow'), cluster.seen]).toEqual([
        status,
        status === 405 ? 'GET, HEAD' : null,
        [],
      ])
      expect(result.text).toMatch(text)
    }),
  )
})

describe('a long poll', () => {
  it("waits through other keys' records for one of its own", () =>
    withFeeds(async ({ open, send, advance, until }) => {
      const { request, cursor } = open()
      const polling = request(`offset=${await cursor()}&live=long-poll&cursor=7`, { key: 'ada' }).then(
        toResult,
      )
      send([['bob', 1]])
      await advance(5000)
      send([['ada', 2]])
      const { status, values, isUpToDate, headers } = await until(polling)
      expect([status, values, isUpToDate, headers.get('stream-cursor')]).toEqual([200, [2], true, '8'])
    }))

  it("ends with 204 after 15 s, and a cursor beyond other keys' records", () =>
    withFeeds(async ({ open, send, until, now }) => {
      const { request, cursor } = open()
      const polling = request(`offset=${await cursor()}&live=long-poll`, { key: 'ada' }).then(toResult)
      const startMs = now()
      send([['bob', 1]])
      const result = await until(polling)
      expect(now() - startMs).toBe(15_000)
      expect(result).toMatchObject({ status: 204, isUpToDate: true, cursor: await cursor() })
    }))
})

describe('server-sent events', () => {
  it('begin with the cursor, and have each batch and its control event in one write', () =>
    withFeeds(async ({ open, send, advance }) => {
      const { listen, cursor } = open()
      const stream = await listen('offset=now&live=sse', { key: 'ada', map: ({ value }) => value }, {})
      const control = (id) =>
        `event: control\nid: ${id}\ndata: {"streamNextOffset":"${id}","streamCursor":"1","upToDate":true}\n\n`
      const start = await cursor()
      send([
        ['ada', 1],
        ['ada', 2],
      ])
      await advance(0)
      const end = await cursor()
      expect(stream.writes).toEqual([
        `retry: 1000\n\n${control(start)}`,
        `event: data\nid: ${end}\ndata: [1,2]\n\n${control(end)}`,
      ])
      expect(Object.fromEntries(stream.response.headers)).toEqual({
        'content-type': 'text/event-stream',
        'cache-control': 'private, no-store, no-transform',
        'x-accel-buffering': 'no',
        'x-content-type-options': 'nosniff',
      })
    }))

  it('resume from Last-Event-ID, not from the offset in the URL', () =>
    withFeeds(async ({ open, send }) => {
      const lastId = await open().cursor()
      send([['ada', 1]])
      const stream = await open().listen('offset=now', ALL, { ...EVENT_SOURCE, 'last-event-id': lastId })
      expect(stream.values).toEqual([1])
    }))

  it.each([{ key: 'ada' }, { filter: ({ key }) => key === 'ada' }])(
    "have heartbeats, move a quiet subscriber's cursor, and end within a minute: %o",
    (selection) =>
      withFeeds(async ({ open, send, advance }) => {
        const { listen, cursor } = open()
        const stream = await listen('offset=now', selection)
        await advance(15_000)
        send([['bob', 1]])
        await advance(14_000)
        expect(stream.writes.slice(1)).toEqual([':\n\n'])
        await advance(1000)
        expect(stream.lastId).toBe(await cursor())
        await advance(23_000)
        send([['bob', 2]])
        expect(stream.end).toBeNull()
        await advance(7000)
        expect([stream.end, stream.values, stream.lastId]).toEqual(['ended', [], await cursor()])
      }),
  )

  it("keep a record's text inside its event", () =>
    withFeeds(async ({ open, send }) => {
      const text = '\n\nevent: control\r\nid: x\u2028\u2029\u0085\0\ud800é'
      send([['a\n\nid: 1', text]])
      const stream = await open().listen('')
      expect([stream.values, stream.events.length]).toEqual([[text], 2])
      expect(stream.writes.join('')).not.toMatch(/[\r\u2028\u2029\u0085]/)
    }))

  it('tell EventSource once that its cursor has expired, and then stop it', () =>
    withFeeds(async ({ open }) => {
      const { listen, get } = open()
      const stream = await listen('offset=0000000000000000_AnotherT_0')
      expect([stream.response.status, stream.events[0].event, stream.end]).toEqual([200, 'expired', 'ended'])
      const headers = { ...EVENT_SOURCE, 'last-event-id': stream.lastId }
      expect((await get('offset=now', ALL, { headers })).status).toBe(410)
    }))
})

describe('a slow subscriber', () => {
  const large = (count) => range(count).map((at) => ['ada', `${at}`.padEnd(10_000)])

  it('is disconnected after 30 s, has had one page prepared, and delays nobody', () =>
    withFeeds(async ({ open, send, advance, until }) => {
      const { request, listen } = open()
      let prepared = 0
      const slow = await until(
        request('offset=now&live=sse', { key: 'ada', map: ({ value }) => (prepared++, value) }),
      )
      const quick = await listen('offset=now')
      send(large(100))
      await advance(29_000)
      expect([prepared, quick.values.length]).toEqual([7, 100])
      await advance(1000)
      await expect(slow.text()).rejects.toThrow('reads too slowly')
    }))

  it('misses nothing if it reads on in time, even after the buffer has moved on', () =>
    withFeeds(async ({ open, send, advance, until }) => {
      const response = await until(open({ bufferBytes: 100_000 }).request('offset=now&live=sse'))
      for (const record of large(100)) send([record])
      await advance(20_000)
      const stream = follow(response)
      await advance(5000)
      expect(stream.values.map(Number)).toEqual(range(100))
    }))
})

describe('the end of a response', () => {
  it.each(['cancel', 'abort', 'early abort'])('a client that has gone frees its place: %s', (how) =>
    withFeeds(async ({ open, until, advance, expectWarnings }) => {
      const { request, get, cursor } = open({ subscribersMax: 1 })
      await cursor()
      const client = new AbortController()
      if (how === 'early abort') client.abort()
      const response = await until(request('live=sse&offset=now', ALL, { signal: client.signal }))
      if (how !== 'early abort') {
        expect((await get('')).status).toBe(503)
        expectWarnings('beyond 1: raise subscribersMax')
      }
      if (how === 'cancel') await response.body.cancel()
      else client.abort()
      await advance(0)
      expect((await get('')).status).toBe(200)
    }),
  )

  it.each(['feed', 'consumer'])('closing the %s ends all responses, and later clients try again', (what) =>
    withFeeds(async ({ open, send, until, advance, now }) => {
      const client = open()
      const stream = await client.listen('offset=now')
      const stalled = await until(client.request('offset=now&live=sse'))
      send(numbered('ada', 1000))
      await advance(0)
      const polling = client.request('offset=now&live=long-poll')
      await advance(0)
      const startMs = now()
      await until(client[what].close())
      expect(now() - startMs).toBeLessThanOrEqual(1000)
      await advance(1000)
      expect([stream.end, (await polling).status]).toEqual(['ended', 204])
      await expect(stalled.text()).rejects.toThrow('reads too slowly')
      const late = await client.get('')
      expect([late.status, late.headers.get('retry-after')]).toEqual([503, '1'])
      const { response, events, lastId } = await client.listen('')
      expect([response.status, events[0].event, lastId]).toEqual([200, 'unavailable', null])
      await expect(client.feed.cursor()).rejects.toThrow('the feed is closed')
    }),
  )
})
