import { json, stream, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { at, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const tagged = (tag, input) => input.map(({ value }) => [tag, value]).to(results)
const sameKey = ({ key }) => key
const combine = (left, right) => [left, right]

it('runs the steps before a branch once for each record, and every branch', () =>
  withPipeline(async ({ put, drain, values }) => {
    const seen = []
    const shared = source().map(({ value }) => (seen.push(value), value))
    await put(at(1, 2))
    await drain([
      tagged('one', shared),
      tagged(
        'other',
        shared.map(async ({ value }) => -Number(value)),
      ),
      tagged('again', source()),
    ])
    expect(seen).toEqual([1, 2])
    expect((await values()).join(' ')).toBe('one,1 other,-1 again,1 one,2 other,-2 again,2')
  }))

it('repartitions each branch by its own key', () =>
  withPipeline(
    async ({ put, start, advance, written }) => {
      const input = source()
      const counted = (name, keyOf) =>
        input
          .keyBy(name, keyOf)
          .aggregate(`${name}-list`, listing(undefined, { order: 'event-time' }))
          .to(results)
      await put([
        ['a', 1],
        ['b', 2],
        ['c', 3],
      ])
      await advance()
      start([counted('all', () => 'all'), counted('parity', ({ value }) => String(value % 2))])
      const lists = (await written(3)).map(([key, { value }]) => [key, value])
      expect(Object.fromEntries(lists)).toEqual({ all: [1, 2, 3], 0: [2], 1: [1, 3] })
    },
    { partitions: 3 },
  ))

sampledTests(1, [
  ['no keyBy', (input) => [input, input]],
  ['a keyBy on each side', (input) => [input.keyBy('l', sameKey), input.keyBy('r', sameKey)]],
])('branches meet again after %s', (_name, split) =>
  withPipeline(async ({ put, start, advance, values }) => {
    const [left, right] = split(source())
    const describe = ({ value, id }) => ({ value, id })
    await put(at(1, 2))
    await advance()
    start([
      left.join('pairs', right, { withinMs: 5, combine }).map(describe).to(results),
      left
        .merge(right)
        .process('sorted', { onRecord: (record, { emit }) => emit(describe(record)) })
        .to(results),
    ])
    const all = await values(8)
    expect(all.map(({ value }) => String(value)).sort()).toEqual('1 1 1,1 1,2 2 2 2,1 2,2'.split(' '))
    expect(new Set(all.map(({ id }) => id)).size).toBe(8)
  }),
)

sampledTests(1, [
  ['first', (input) => [input.keyBy('k', sameKey), input]],
  ['second', (input) => [input, input.keyBy('k', sameKey)]],
])('joins a stream with itself if only the %s side has a keyBy', (_name, split) =>
  withPipeline(
    async ({ put, start, values }) => {
      const [left, right] = split(source())
      await put([...at(1, 2), ['b', 3]])
      start(left.join('pairs', right, { withinMs: 5, combine }).to(results))
      expect((await values(5)).map(String).sort()).toEqual('1,1 1,2 2,1 2,2 3,3'.split(' '))
    },
    { partitions: 3 },
  ),
)

it('looks up one table before and after a keyBy, each time as of the record', () =>
  withPipeline(
    async ({ producer, put, start, advance, values }) => {
      const lookUp = { time, kind: 'left', combine: (value, row) => [value, row?.name ?? 'none'] }
      await producer.sendMany(prices, [
        { key: 'a', value: { at: 0, name: 'Ada' } },
        { key: 'b', value: { at: 0, name: 'Bob' } },
        { key: 'b', value: { at: 2, name: 'Robert' } },
      ])
      await put(at(1, 2))
      await advance()
      start(
        source()
          .joinTable('from', prices, lookUp)
          .keyBy('payee', () => 'b')
          .joinTable('to', prices, lookUp)
          .to(results),
      )
      expect((await values(2)).map(String)).toEqual(['1,Ada,Bob', '2,Ada,Robert'])
    },
    { partitions: 3 },
  ))

it('lets two lookups share a table', () =>
  withPipeline(async ({ producer, put, start, advance, values }) => {
    const lookUp = (name) =>
      source()
        .keyBy(`by-${name}`, () => name)
        .joinTable(name, prices, { time, combine })
        .to(results)
    await producer.sendMany(
      prices,
      ['x', 'y'].map((key) => ({ key, value: { at: 0, key } })),
    )
    await put(at(1))
    await advance()
    start([lookUp('x'), lookUp('y')])
    expect((await values(2)).map(([value, { key }]) => key + value).sort()).toEqual(['x1', 'y1'])
  }))

sampledTests(1, [
  ['decoded', (input) => input],
  ['mapped', (input) => input.map(({ value }) => value)],
])('a branch that changes a %s value changes it for no other', (_name, prepare) =>
  withPipeline(async ({ put, start, advance, values }) => {
    const shared = prepare(source())
    const changing = shared.filter(({ value }) => value.items.push('changed') === 0)
    await put(at({ at: 1, items: [] }))
    await advance()
    start([changing.to(results), shared.to(results), shared.process('p', passOn).to(results)])
    expect((await values(2)).map(({ items }) => items)).toEqual([[], []])
  }),
)

it('copies collections, dates, bytes and cycles for each branch', () =>
  withPipeline(async ({ put, drain }) => {
    const create = () => {
      const value = {
        set: new Set([[1]]),
        map: new Map([['k', {}]]),
        date: new Date(1),
        bytes: Buffer.of(1),
        url: new URL('a:b'),
      }
      return Object.assign(value, { self: value })
    }
    const shared = source().map(create)
    const seen = []
    const change = ({ value }) => {
      for (const list of value.self.set) list.pop()
      value.map.get('k').isChanged = true
      value.date.setTime(2)
      value.bytes.fill(2)
    }
    await put(at(1))
    await drain(
      [change, ({ value }) => seen.push(value)].map((onRecord, at) =>
        shared.process(`p${at}`, { onRecord, order: 'arrival' }),
      ),
    )
    expect(seen).toEqual([create()])
  }))

it('reports a record without a key in the branch that needs one, and passes it to the others', () =>
  withPipeline(async ({ producer, start, values, late }) => {
    const input = stream(topic(events.name, { value: json() }), { time })
    await producer.send(topic(events.name, { value: json() }), { value: 1 })
    start([
      input
        .map(async ({ value }) => value)
        .aggregate('w', listing())
        .to('results'),
      input.keyBy('k', () => 'a').to(results),
    ])
    expect(await values(1)).toEqual([1])
    expect(await late(1)).toMatchObject([{ step: 'w', reason: 'failed', value: '1' }])
  }))

const DAY_MS = 86_400_000
const sessions = (input) => input.aggregate('sessions', listing({ gapMs: DAY_MS }))

it("does not delay the windows after a keyBy by a sibling's sessions", () =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(at(1, 2))
    await advance(10)
    start([
      sessions(source()).to('prices'),
      source().keyBy('k', sameKey).aggregate('w', listing()).to(results),
    ])
    expect(await values(1)).toEqual([{ start: 0, end: 10, value: [1, 2] }])
  }))

it.each([
  [0, (slow) => slow.process('p', { onRecord() {}, order: 'arrival' })],
  [0, (slow) => slow.to(prices)],
  [1, (slow) => slow.to('sessions')],
])("a run that reads a branch's output waits only for the branches that may write it (%#)", (count, end) =>
  withPipeline(async ({ sim, consumer, put, start, advance, values }) => {
    await sim.createTopic('sessions')
    await put(at(1, 2))
    await advance(10, [events])
    start([end(sessions(source())), source().to(prices)])
    start(
      stream(prices).aggregate('w', listing()).to(results),
      { idleMs: 10_000 },
      consumer({ group: 'reader' }),
    )
    await sim.sleep(5000)
    expect(await values()).toHaveLength(count)
    await advance(DAY_MS + 10, [events])
    expect((await values(1))[0]).toMatchObject({ start: 0, end: 10 })
  }),
)

it('closes no window early while a deploy adds a slow branch', () =>
  withPipeline(
    async ({ sim, put, start, advance, values, late }) => {
      const fast = source()
        .keyBy('k', sameKey)
        .aggregate('w', listing({ sizeMs: 100 }, { order: 'event-time' }))
        .to(results)
      start(fast)
      start([fast, sessions(source()).to('prices')])
      for (const value of [10, 20, 30]) {
        await put(['a', 'b', 'c', 'd'].map((key) => [key, value]))
        await advance(value)
        await sim.sleep(3000)
      }
      expect(await values()).toEqual([])
      await advance(100)
      expect((await values(4)).map(({ value }) => String(value))).toEqual(Array(4).fill('10,20,30'))
      expect(await late()).toEqual([])
    },
    { partitions: 2 },
  ))

const total = (name, input) =>
  input.aggregate(name, { initial: () => 0, add: (sum, { value }) => sum + value }).to(results)

it('keeps the state of a branch while others are added, reordered and removed', () =>
  withPipeline(async ({ put, drain, written }) => {
    const kept = total('kept', source())
    const added = total(
      'added',
      source().keyBy('k', () => 'added'),
    )
    const copy = source().to(prices)
    for (const ends of [[kept], [copy, added, kept], [kept, added]]) {
      await put(at(1))
      await drain(ends)
    }
    expect((await written()).map(String).sort()).toEqual(['a,1', 'a,2', 'a,3', 'added,1', 'added,2'])
  }))

it('stops if a new branch connects two inputs that have state of their own', () =>
  withPipeline(async ({ producer, put, drain, start }) => {
    const ends = [total('one', source()), total('other', source(prices))]
    await put(at(1))
    await producer.send(prices, { key: 'a', value: 1 })
    await drain(ends)
    const run = start([...ends, source().merge(source(prices)).to(results)])
    await expect(run.done).rejects.toMatchObject({ code: 'STATE_MISMATCH' })
  }))
