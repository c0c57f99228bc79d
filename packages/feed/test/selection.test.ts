/** Which records a subscriber gets, and in which form. */
import { int64, json, nullable, string, topic } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { expect, it } from 'vitest'
import { toItemJson } from '../src/feed-record.ts'
import { ALL, flights, withFeeds } from './feed-rig.ts'

const MIXED = [
  ['ada', 1],
  ['bob', 2],
  ['ada', 3],
  ['adam', 4],
  ['', 5],
]

it.each(['buffer', 'log'])('a subscriber gets only what its key and filter select, from the %s', (source) =>
  withFeeds(async ({ open, send, put, advance }) => {
    const { readAll, cursor } = open(
      {},
      { topic: topic('flights', { key: nullable(string()), value: json() }) },
    )
    if (source === 'buffer') await cursor()
    send(MIXED)
    put([{ key: null, value: '6' }])
    await advance(0)
    const read = async (selection) => (await readAll('-1', selection)).values
    expect(await read({ key: 'ada' })).toEqual([1, 3])
    expect(await read({ key: '' })).toEqual([5])
    expect(await read({ filter: ({ value }) => value % 2 === 0 })).toEqual([2, 4, 6])
    expect(await read({ key: 'ada', filter: ({ value }) => value > 1 })).toEqual([3])
    expect(await read({ filter: ({ value }) => value.isPublic })).toEqual([])
  }),
)

it.each([
  [null, 'say which records'],
  [{}, 'say which records'],
  [{ map: (message) => message }, 'say which records'],
  [{ filter: undefined }, 'say which records'],
  [Promise.resolve({ key: 'ada' }), 'say which records'],
  [{ key: undefined, ...ALL }, "key is undefined: check the user's session"],
  [{ key: null }, 'key is null'],
  [{ key: 7 }, "does not fit the topic's key serde: expected a string"],
  [{ keys: ['ada'], ...ALL }, 'has no option keys'],
  [{ filter: true }, 'filter must be a function'],
  [{ filter: async () => false }, "can't be asynchronous"],
  [{ filter: () => Promise.reject(new Error('no database')) }, "can't be asynchronous"],
  [{ filter: () => [] }, 'must return true or false'],
  [{ key: 'ada', map: async () => 1 }, "can't be asynchronous"],
  [{ key: 'ada', map: () => undefined }, 'use filter'],
])('the mistake %o exposes and skips nothing, and the log has the remedy', (selection, remedy) =>
  withFeeds(async ({ open, send, expectWarnings }) => {
    send(MIXED)
    const { status, text } = await open({ onFailure: 'skip' }).get('', selection)
    expect([status, text]).toEqual([500, expect.stringMatching(/^[^{]*see the application's log\n$/)])
    expectWarnings(remedy)
  }),
)

it('headers appear only through map', () =>
  withFeeds(async ({ open, put }) => {
    put([{ key: 'ada', value: '1', headers: [{ key: 'token', value: 'secret' }] }])
    const { get } = open()
    expect((await get('')).text).not.toContain('token')
    expect((await get('', { ...ALL, map: (message) => [message.header('token')] })).items).toEqual([
      ['secret'],
    ])
  }))

it('a record is decoded once for all subscribers, and not at all if nobody has its key', () =>
  withFeeds(async ({ open, send, advance }) => {
    const decoded = []
    const value = { decode: (bytes) => (decoded.push(String(bytes)), String(bytes)) }
    const { listen } = open({}, { topic: { ...flights, value } })
    for (const more of [{}, {}, ALL]) await listen('offset=now', { key: 'ada', ...more })
    send(MIXED)
    await advance(0)
    expect(decoded).toEqual(['1', '3'])
  }))

it("one subscriber's map can't change what another gets", () =>
  withFeeds(async ({ open, send, expectWarnings }) => {
    send([['ada', { viewers: [] }]])
    const { get } = open()
    expect((await get('', { ...ALL, map: ({ value }) => value.viewers.push('bob') })).status).toBe(500)
    expectWarnings('not extensible')
    expect((await get('')).values).toEqual([{ viewers: [] }])
  }))

it('a subscriber stays before a record that fails, and the others go on', () =>
  withFeeds(async ({ open, put, advance, expectWarnings }) => {
    const { listen, readAll } = open()
    const [ada, bob] = [
      await listen('offset=now', { key: 'ada' }),
      await listen('offset=now', { key: 'bob' }),
    ]
    put([
      { key: 'ada', value: '1' },
      { key: 'ada', value: '{' },
      { key: 'ada', value: '3' },
      { key: 'bob', value: '4' },
    ])
    await advance(0)
    expect([ada.values, ada.events.at(-1).event, ada.end]).toEqual([[1], 'unavailable', 'ended'])
    expect([bob.values, bob.end]).toEqual([[4], null])
    expect(await readAll(ada.lastId, { key: 'ada' })).toMatchObject({ status: 500, values: [] })
    expectWarnings("stops a subscriber at offset 1 of partition 0: .*onFailure: 'skip'")
    expect((await readAll(ada.lastId, { filter: ({ offset }) => offset !== 1 })).values).toEqual([3, 4])
  }))

it("onFailure: 'skip' leaves out a record that fails, with a warning", () =>
  withFeeds(async ({ open, put, expectWarnings }) => {
    put([
      { key: 'ada', value: '{' },
      { key: 'ada', value: '2' },
    ])
    expect((await open({ onFailure: 'skip' }).readAll('-1')).values).toEqual([2])
    expectWarnings('skips offset 0 of partition 0')
  }))

it('keys are compared as they are stored, for any serde', () =>
  withFeeds(async ({ open, put }) => {
    const key = int64({ bigint: true })
    put([
      { key: key.encode(2n ** 60n), value: 'one' },
      { key: 'adé', value: 'two' },
    ])
    const { items } = await open({}, { topic: topic('flights', { key }) }).get('', { key: 2n ** 60n })
    expect(items).toMatchObject([{ key: '1152921504606846976', value: 'one' }])
    expect((await open({}, { topic: 'flights' }).get('', { key: 'adé' })).values).toEqual(['two'])
  }))

it('an item keeps what JSON.stringify would lose', () => {
  const item = [
    2n ** 60n,
    new Date(0),
    Buffer.from('é'),
    Uint8Array.of(255),
    NaN,
    new Map([[1n, 2]]),
    new Set([1]),
    null,
  ]
  expect(toItemJson(item)).toBe(
    '["1152921504606846976","1970-01-01T00:00:00.000Z","é",{"base64":"/w=="},"NaN",[["1",2]],[1],null]',
  )
})

it('the constructor rejects wrong arguments and unknown options', () =>
  withFeeds(async ({ consumer, until }) => {
    const client = consumer()
    expect(() => new Feed({ bootstrap: 'here' }, flights)).toThrow('needs a Consumer')
    expect(() => new Feed(client, [flights])).toThrow('takes one topic')
    for (const options of [
      { bufferBytes: 0 },
      { lagMax: '9' },
      { responseMs: 60 },
      { subscribersMax: 0 },
      { onFailure: 'retry' },
    ])
      expect(() => new Feed(client, flights, options)).toThrow(`${Object.keys(options)[0]} must be`)
    expect(() => new Feed(client, flights, { bufferByte: 1 })).toThrow('did you mean bufferBytes')
    await until(client.close())
    expect(() => new Feed(client, flights)).toThrow('the consumer is closed')
  }))
