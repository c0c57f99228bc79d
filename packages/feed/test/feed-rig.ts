/** Feeds against a fake broker, in virtual time. Each test also checks for unexpected warnings, timers and connections. */
import { json, string, topic } from '@millrace/consumer-client'
import { Feed } from '@millrace/feed'
import { watched } from '../../reader/test/watched-rig.ts'

export const flights = topic('flights', { key: string(), value: json() })
export const ALL = { filter: () => true }
export const EVENT_SOURCE = { accept: 'text/event-stream' }

export function withFeeds(test, { partitions = 1 } = {}) {
  return watched(
    async (rig) => {
      const open = (options = {}, { topic: typed = flights, ...consumerOptions } = {}) => {
        const consumer = rig.consumer(consumerOptions)
        return clientOf(new Feed(consumer, typed, options), consumer, rig)
      }
      /** Appends one batch of `[key, value]` pairs. */
      const send = (pairs, partition = 0) =>
        rig.put(
          pairs.map(([key, value]) => ({ key, value: JSON.stringify(value) })),
          { partition },
        )
      await test({ ...rig, open, send })
    },
    { partitions },
  )
}

function clientOf(feed, consumer, { until, advance }) {
  const request = (query, selection = ALL, init = {}) =>
    feed.respond(new Request(`http://app.test/feed?${query}`, init), selection)
  /** A new reader's first fetch waits a few milliseconds for metadata. */
  const settled = async (promise) => {
    const result = await until(promise)
    await advance(10)
    return result
  }
  const get = (...parameters) => settled(request(...parameters).then(toResult))
  return {
    feed,
    consumer,
    request,
    get,
    cursor: () => settled(feed.cursor()),
    /** Follows `Stream-Next-Offset` until the feed is up to date or fails. */
    async readAll(offset, selection) {
      const all = { values: [], pages: 0, cursor: offset }
      for (;;) {
        const { status, values, cursor, isUpToDate } = await get(`offset=${all.cursor}`, selection)
        if (status !== 200) return { ...all, status }
        Object.assign(all, { values: [...all.values, ...values], pages: all.pages + 1, cursor })
        if (isUpToDate) return { ...all, status }
      }
    },
    listen: (query, selection, headers = EVENT_SOURCE) =>
      settled(request(query, selection, { headers }).then(follow)),
  }
}

export async function toResult(response) {
  const { status, headers } = response
  const text = await response.text()
  const items = headers.get('content-type') === 'application/json' && text !== '' ? JSON.parse(text) : []
  const [cursor, isUpToDate] = [headers.get('stream-next-offset'), headers.has('stream-up-to-date')]
  return { status, headers, text, items, values: items.map((item) => item?.value), cursor, isUpToDate }
}

/** Collects the events of a response as they arrive. */
export function follow(response) {
  const stream = { response, writes: [], events: [], values: [], lastId: null, end: null }
  const loop = async () => {
    for await (const chunk of response.body) {
      stream.writes.push(Buffer.from(chunk).toString())
      for (const block of stream.writes.at(-1).split('\n\n')) {
        const fields = Object.fromEntries(block.split('\n').map((line) => line.split(/: ?(.*)/s)))
        if (fields.event === undefined) continue
        stream.events.push(fields)
        stream.lastId = fields.id ?? stream.lastId
        if (fields.event === 'data') stream.values.push(...JSON.parse(fields.data).map(({ value }) => value))
      }
    }
  }
  loop().then(
    () => (stream.end = 'ended'),
    () => (stream.end = 'disconnected'),
  )
  return stream
}

export const numbered = (key, count, from = 0) => Array.from({ length: count }, (_, at) => [key, from + at])
