/** State shares no object with the program, and `inPlace` changes no result or failure of a program that keeps its promise. */
import { json, nullable } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { failingAt, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const TUMBLING = { sizeMs: 1000, graceMs: 0 }
const PADDING = 'x'.repeat(3000)
const records = (count, more = () => ({})) => range(count).map((at) => ['a', { at, ...more(at) }])

/** `change` changes the field `data` of a large aggregate in place. */
const large = (data, change, inPlace = false) => ({
  inPlace,
  initial: () => ({ padding: PADDING, data: data() }),
  add: (sum, { value }) => (change(sum.data, value, sum), sum),
})
const push = (list, { at }) => list.push(at)
const dataOf = ({ value }) => (value.value ?? value).data

sampledTests(1, [
  ['a tumbling window', TUMBLING],
  ['a session', { gapMs: 1000, graceMs: 0 }],
])('with inPlace, encodes the aggregate of %s for each commit, and not for each record', (_name, window) =>
  withPipeline(async ({ put, drain, advance, values }) => {
    let count = 0
    const serde = { encode: (sum) => (count++, JSON.stringify(sum)), decode: (bytes) => JSON.parse(bytes) }
    const lists = source()
      .aggregate('list', { ...large(Array, push, true), window, serde, merge: (one) => one })
      .map(dataOf)
      .to(results)
    await put(records(500))
    await drain(lists)
    await advance()
    await drain(lists)
    expect(await values(1)).toEqual([range(500)])
    expect(count).toBeLessThan(10)
  }),
)

sampledTests(1, [
  ['once', 1, (input, slowly, count) => count(slowly(input))],
  ['at most twice, if its attempt is running then', 2, (input, slowly, count) => slowly(count(input))],
])('adds each record %s, while records keep coming during commits', (_name, callsMax, connect) =>
  withPipeline(async ({ sim, put, start, values }) => {
    let callCount = 0
    const counting = large(Array, (list) => list.push(callCount++), true)
    const steps = connect(
      source(),
      (input) => input.map(async ({ value }) => (await sim.sleep(2), value)),
      (input) => input.aggregate('list', counting).map(({ value }) => value.data.length),
    )
    await put(records(300))
    start(steps.to(results))
    expect(await values(300)).toEqual(range(300, 1))
    expect(callCount).toBeLessThanOrEqual(300 * callsMax)
  }),
)

describe.each([false, true])('with inPlace: %s', (inPlace) => {
  const listing = large(Array, push, inPlace)

  it('undoes an add that changes the aggregate and then throws', () =>
    withPipeline(async ({ put, consumer, advance, values, failures }) => {
      const failing = large(
        Array,
        (list, { at }) => {
          list.push(at)
          if (at % 10 === 5) throw new Error('no tariff')
        },
        inPlace,
      )
      await put(records(30))
      await advance()
      const options = {
        window: TUMBLING,
        time,
        to: results,
        onFailure: 'dead-letter',
        retry: { attempts: 2 },
      }
      consumer().aggregate(events, { ...failing, ...options })
      expect((await values(1))[0].value.data).toEqual(range(30).filter((at) => at % 10 !== 5))
      expect(await failures()).toHaveLength(3)
    }))

  it('undoes an add if a later step fails, and gives that step a copy', () =>
    withPipeline(async ({ put, start, values }) => {
      await put(records(8))
      const totals = source()
        .aggregate('list', listing)
        .filter(({ value }) => value.data.length > 0)
        .map(failingAt(5))
      const run = start(totals.map(({ value }) => value.data.splice(0)).to(results), { onFailure: 'skip' })
      const expected = [0, 1, 2, 3, 4, 6, 7]
      expect(await values(7)).toEqual(expected.map((_, at) => expected.slice(0, at + 1)))
      expect((await run.query('list', 'a')).value.data).toEqual(expected)
    }))

  it("lets add keep and change a record's value, in several windows and despite a failure", () =>
    withPipeline(async ({ put, start, advance, values }) => {
      const summing = large(
        Object,
        (byItem, value) => {
          if (value.at === 195) throw new Error('no tariff')
          if (value.item in byItem) byItem[value.item].count += value.count
          else byItem[value.item] = value
        },
        inPlace,
      )
      await put(records(200, (at) => ({ item: Math.floor(at / 10), count: 1 })))
      await advance()
      const sums = source().aggregate('sum', { ...summing, window: { ...TUMBLING, advanceMs: 500 } })
      start(sums.map((each) => Object.values(dataOf(each)).map(({ count }) => count)).to(results), {
        onFailure: 'skip',
      })
      const counts = range(20).map((item) => (item < 19 ? 10 : 9))
      expect(await values(2)).toEqual([counts, counts])
    }))

  sampledTests(1, [
    ["can't be stored", NaN, 'NaN', 5000],
    ["can't be stored, in a window that closes before the next commit", NaN, 'NaN', 0],
    ['has an instance of a class', new URL('http://shop.test/'), 'type URL', 5000],
    ['is too large', 'x'.repeat(1_100_000), 'max.message.bytes', 5000],
  ])('fails only the record after which the aggregate %s', (_name, bad, text, waitMs) =>
    withPipeline(async ({ sim, put, start, advance, values, failures }) => {
      const spoiling = large(Array, (list, { at }) => list.push(at === 10 ? bad : at), inPlace)
      await put(records(20))
      const lists = source().aggregate('list', { ...spoiling, window: TUMBLING })
      start(lists.map(dataOf).to(results), { onFailure: 'dead-letter' })
      await sim.sleep(waitMs)
      await advance()
      expect(await values(1)).toEqual([range(20).filter((at) => at !== 10)])
      expect((await failures()).map((failure) => JSON.stringify(failure))).toEqual([
        expect.stringContaining(text),
      ])
    }),
  )

  it('commits the aggregate as of the last record whose output is accepted', () =>
    withPipeline(async ({ sim, put, start, drain, advance, values }) => {
      await sim.createTopic('small', { partitions: 1, configs: { 'max.message.bytes': '1000' } })
      const lists = (bad) => [
        source()
          .map(({ value }) => (value.at === bad ? PADDING : ''))
          .to('small'),
        source()
          .aggregate('list', { ...listing, window: TUMBLING, serde: json() })
          .map(dataOf)
          .to(results),
      ]
      await put(records(20))
      await expect(start(lists(10), { compression: 'none' }).done).rejects.toThrow('offset 10')
      await advance()
      await drain(lists(-1))
      expect(await values(1)).toEqual([range(20)])
    }))

  it('deletes a null total, so that the next record starts from initial', () =>
    withPipeline(async ({ sim, put, start }) => {
      const add = (list, { value }) => (value === 3 ? null : (list.push(value), list))
      const run = start(
        source()
          .aggregate('list', { initial: () => [0], add, inPlace })
          .to(results),
      )
      await put([
        ['a', 1],
        ['a', 2],
        ['a', 3],
        ['b', 3],
        ['b', 4],
      ])
      const found = await sim.waitForRecords('results', 5)
      expect(found.map(({ value }) => value)).toEqual(['[0,1]', '[0,1,2]', null, null, '[0,4]'])
      await sim.sleep(1000)
      expect(await run.query('list', 'a')).toEqual({ isLocal: true, value: undefined })
      expect(run.status().keyedState.stores).toMatchObject([{ keys: 1 }])
    }))

  class Tally {
    count = 0

    raise() {
      this.count++
    }
  }

  const tallySerde = {
    encode: ({ count }) => String(count),
    decode: (bytes) => Object.assign(new Tally(), { count: Number(bytes) }),
  }

  it.each([
    ['plain data', { count: 0 }, undefined],
    ['data that JSON lacks', { count: 0, least: Infinity }, nullable(json())],
    ['an instance of a class', new Tally(), tallySerde],
  ])('gives each key its own copy of a constant from initial: %s', (_name, constant, serde) =>
    withPipeline(async ({ put, start, values }) => {
      const add = (sum) => Object.assign(sum, { count: sum.count + 1, least: 0 })
      await put(['a', 'b', 'a', 'a', 'c'].map((key) => [key, 1]))
      const totals = source().aggregate('count', { initial: () => constant, add, serde, inPlace })
      start(totals.map(({ value }) => value.count).to(results))
      expect([await values(5), constant.count]).toEqual([[1, 1, 2, 3, 1], 0])
    }),
  )
})

it.each([
  ['small', ''],
  ['large', PADDING],
  ['almost too large', 'x'.repeat(200_000)],
])('never changes a constant that add puts into a %s aggregate, however late', (_name, padding) =>
  withPipeline(async ({ put, start, advance, values, warnings }) => {
    const first = { count: 1 }
    const add = (sum, { value: { item } }) => {
      if (item in sum.data) sum.data[item].count++
      else if (item !== undefined) sum.data[item] = first
      return sum
    }
    await put([...records(110), ...records(6, (at) => ({ item: at % 2 }))])
    await advance()
    const tallies = source().aggregate('tally', {
      initial: () => ({ padding, data: {} }),
      add,
      window: TUMBLING,
    })
    start(tallies.map(dataOf).to(results))
    expect(await values(1)).toEqual([{ 0: { count: 3 }, 1: { count: 3 } }])
    expect([first, warnings]).toEqual([{ count: 1 }, []])
  }),
)

it('keeps an aggregate as add has returned it, whatever the program does with it later', () =>
  withPipeline(async ({ put, start, values }) => {
    let kept = []
    const add = (list, { value }) => (kept.push('late'), (kept = list).push(value), list)
    await put([1, 2, 3].map((value) => ['a', value]))
    start(
      source()
        .aggregate('list', { initial: () => [], add })
        .to(results),
    )
    expect(await values(3)).toEqual([[1], [1, 2], [1, 2, 3]])
  }))

const PAID = { name: 'paid' }

sampledTests(2, [
  ['a match with groups', () => /(?<digit>\d)/.exec('n1'), (match) => match.groups.digit === '1'],
  ['a match with an index', () => /\d/.exec('n1'), (match) => match.index === 1],
  ['a hidden property', () => Object.defineProperty({}, 'id', { value: 1 }), ({ id }) => id === 1],
  ['a constant of the program', () => ({ kind: PAID }), ({ kind }) => kind === PAID],
])("gives add the record's own value if it has %s, which a copy would lose", (_name, make, isIntact) =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(records(200))
    await advance()
    const checking = large(Array, (checks, value) => checks.push(isIntact(value)))
    const checks = source()
      .map(make)
      .aggregate('checks', { ...checking, window: TUMBLING })
    start(checks.map(dataOf).to(results))
    expect(await values(1)).toEqual([range(200).map(() => true)])
  }),
)
