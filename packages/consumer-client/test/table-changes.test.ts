/** What a table holds and reports when its records or its log go wrong. */
import { int32, json, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { watched } from '../../reader/test/watched-rig.ts'

const prices = topic('flights', { key: string(), value: json() })
const records = (entries) => Object.entries(entries).map(([key, value]) => ({ key, value }))

function following(table) {
  const seen = []
  const loop = async () => {
    for await (const { key, value, error } of table.changes()) seen.push([key, error?.name ?? value])
    seen.push('end')
  }
  loop().catch((error) => seen.push(error.code))
  return seen
}

it('an undecodable value hides the old one, is reported, and goes with a tombstone', () =>
  watched(async ({ consumer, put, until, advance, expectWarnings }) => {
    put(records({ a: '1', b: '2' }))
    const table = consumer().table(prices)
    await until(table.caughtUp)
    const seen = following(table)
    put(records({ a: '{' }))
    await advance(0)
    expect([[...table], table.errors.length, seen]).toEqual([[['b', 2]], 1, [['a', 'SerdeError']]])
    expectWarnings('leaves a key out.*offset 2')
    put(records({ a: null }))
    await advance(0)
    expect([table.has('a'), table.errors, seen.at(-1)]).toEqual([false, [], ['a', undefined]])
  }))

it('an undecodable key is reported at the start, is no change, and goes with a tombstone', () =>
  watched(async ({ consumer, put, until, advance, expectWarnings }) => {
    put(records({ x: '1' }))
    const table = consumer().table(topic('flights', { key: int32(), value: json() }))
    const seen = following(table)
    await until(table.caughtUp)
    expect([table.size, table.errors.length]).toEqual([0, 1])
    expectWarnings('leaves a key out.*offset 0')
    put(records({ x: null }))
    await advance(0)
    expect([table.errors, seen]).toEqual([[], []])
  }))

it('a table that has lost its position keeps its values until it has read the topic again, and says so each time', () =>
  watched(async ({ consumer, cluster, put, until, advance, expectWarnings, now }) => {
    put(records({ gone: '1', kept: '1' }))
    const table = consumer({ offsetReset: 'latest' }).table(prices)
    await until(table.caughtUp)
    const seen = following(table)
    const loseUpTo = (offset) => {
      const log = cluster.partition('flights')
      log.batches.length = 0
      log.logStartOffset = offset
      put(records({ kept: String(offset) }))
    }
    cluster.intercept('ListOffsets', () => 'drop')
    loseUpTo(3)
    await advance(100)
    expect([table.size, seen]).toEqual([2, []])
    expect(table.status().lastReset).toEqual({
      at: now() - 100,
      topic: 'flights',
      partition: 0,
      offset: 2,
      to: 'earliest',
    })
    cluster.intercept('ListOffsets', () => undefined)
    await advance(2000)
    expect([[...table], seen]).toEqual([
      [['kept', 3]],
      [
        ['gone', undefined],
        ['kept', 3],
      ],
    ])
    loseUpTo(5)
    await advance(100)
    expect(table.status()).toMatchObject({ lag: 0, waiting: [], lastAnswerAt: now() - 100 })
    expectWarnings('has lost offset 2 of partition 0', 'has lost offset 4 of partition 0')
  }))

it('a table serves no value of a deleted topic while it reads the new one', () =>
  watched(async ({ consumer, cluster, put, until, advance, expectWarnings }) => {
    put(records({ old: '1' }))
    const table = consumer().table(prices)
    await until(table.caughtUp)
    cluster.intercept('ListOffsets', () => 'drop')
    cluster.createTopic('flights')
    await advance(2000)
    expect(table.size).toBe(0)
    expectWarnings('deleted and created again')
  }))

it('a slow loop gets the changes in the order of their last update, and one that has left gets no more', () =>
  watched(async ({ consumer, put, until, advance }) => {
    const table = consumer().table(prices)
    await until(table.caughtUp)
    const [slow, left] = [table.changes(), table.changes()]
    put(records({ a: '1', b: '1' }))
    await advance(0)
    expect(await left.return()).toEqual({ done: true })
    put(records({ a: '2' }))
    await advance(0)
    expect(await until(left.next())).toEqual({ done: true })
    await until(table.close())
    expect((await until(Array.fromAsync(slow))).map(({ key }) => key)).toEqual(['b', 'a'])
  }))

it('a signal ends the updates and the loops without an error', () =>
  watched(async ({ consumer, put, until, advance }) => {
    put(records({ a: '1' }))
    const stopping = new AbortController()
    const table = consumer().table(prices, { signal: stopping.signal })
    await until(table.caughtUp)
    const seen = following(table)
    stopping.abort()
    put(records({ a: '2' }))
    await advance(100)
    expect([table.get('a'), seen]).toEqual([1, ['end']])
  }))

it('a table that may not read its topic fails its start and every loop, also a later one', () =>
  watched(async ({ consumer, put, until, advance, refuseFetches, expectWarnings }) => {
    put(records({ a: '1' }))
    refuseFetches('TOPIC_AUTHORIZATION_FAILED')
    const table = consumer().table(prices)
    await expect(until(table.caughtUp)).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED')
    const seen = following(table)
    await advance(0)
    expect(seen).toEqual(['TOPIC_AUTHORIZATION_FAILED'])
    expectWarnings('gets no more updates')
  }))
