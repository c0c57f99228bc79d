/** Large aggregates stay decoded between records. Results and failures must be the same as for small ones. */
import { json } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { failingAt, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const TUMBLING = { sizeMs: 1000, graceMs: 0 }
const PADDING = 'x'.repeat(3000)
const records = (count, more = () => ({})) => range(count).map((at) => ['a', { at, ...more(at) }])
/** These come first, because aggregates only stay decoded after 100 records. They change nothing. */
const TRIALS = records(101, () => ({ at: 0, isTrial: true }))

/** `change` changes the field `data` of a large aggregate in place. */
const large = (data, change) => ({
  initial: () => ({ padding: PADDING, data: data() }),
  add: (sum, { value }) => (value.isTrial || change(sum.data, value, sum), sum),
})
const listing = large(Array, (list, { at }) => list.push(at))
const dataOf = ({ value }) => (value.value ?? value).data

sampledTests(1, [
  ['a tumbling window', TUMBLING],
  ['a session', { gapMs: 1000, graceMs: 0 }],
])('encodes the large aggregate of %s for each commit, and not for each record', (_name, window) =>
  withPipeline(async ({ put, drain, advance, values }) => {
    let count = 0
    const serde = { encode: (sum) => (count++, JSON.stringify(sum)), decode: (bytes) => JSON.parse(bytes) }
    const lists = source()
      .aggregate('list', { ...listing, window, serde, merge: (one) => one })
      .map(dataOf)
      .to(results)
    await put([...TRIALS, ...records(500)])
    await drain(lists)
    await advance()
    await drain(lists)
    expect(await values(1)).toEqual([range(500)])
    expect(count).toBeLessThan(TRIALS.length + 10)
  }),
)

sampledTests(1, [
  ['once', 1, (input, slowly, count) => count(slowly(input))],
  ['at most twice, if its attempt is running then', 2, (input, slowly, count) => slowly(count(input))],
])('adds each record %s, while records keep coming during commits', (_name, callsMax, connect) =>
  withPipeline(async ({ sim, put, start, values }) => {
    let callCount = 0
    const counting = large(Array, (list) => list.push(callCount++))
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

it('undoes an add that changes the aggregate and then throws', () =>
  withPipeline(async ({ put, consumer, advance, values, failures }) => {
    const failing = large(Array, (list, { at }) => {
      list.push(at)
      if (at % 10 === 5) throw new Error('no tariff')
    })
    await put([...TRIALS, ...records(30)])
    await advance()
    const options = { window: TUMBLING, time, to: results, onFailure: 'dead-letter', retry: { attempts: 2 } }
    consumer().aggregate(events, { ...failing, ...options })
    expect((await values(1))[0].value.data).toEqual(range(30).filter((at) => at % 10 !== 5))
    expect(await failures()).toHaveLength(3)
  }))

it('undoes an add if a later step fails, and gives that step a copy', () =>
  withPipeline(async ({ put, start, values }) => {
    await put([...TRIALS, ...records(8)])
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
  withPipeline(async ({ put, start, advance, values, warnings }) => {
    const summing = large(Object, (byItem, value) => {
      if (value.at === 195) throw new Error('no tariff')
      if (value.item in byItem) byItem[value.item].count += value.count
      else byItem[value.item] = value
    })
    await put(records(200, (at) => ({ item: Math.floor(at / 10), count: 1 })))
    await advance()
    const sums = source().aggregate('sum', { ...summing, window: { ...TUMBLING, advanceMs: 500 } })
    start(sums.map((each) => Object.values(dataOf(each)).map(({ count }) => count)).to(results), {
      onFailure: 'skip',
    })
    const counts = range(20).map((item) => (item < 19 ? 10 : 9))
    expect(await values(2)).toEqual([counts, counts])
    expect(warnings.join()).not.toContain('structuredClone')
  }))

sampledTests(1, [
  ['always', 0],
  ['rarely', 10],
])('gives add an instance back as plain data, if the aggregate has one %s', (_name, from) =>
  withPipeline(async ({ put, start, advance, values }) => {
    const noting = large(Array, (types, { at }, sum) => {
      types.push(typeof sum.link)
      sum.link = at >= from ? new URL('http://shop.test/') : ''
    })
    await put([...(from > 0 ? TRIALS : []), ...records(20)])
    await advance()
    start(
      source()
        .aggregate('types', { ...noting, window: TUMBLING })
        .map(dataOf)
        .to(results),
    )
    expect(await values(1)).toEqual([['undefined', ...range(19).map(() => 'string')]])
  }),
)

sampledTests(1, [
  ["can't be stored", NaN, 'NaN', 5000],
  ["can't be stored, in a window that closes before the next commit", NaN, 'NaN', 0],
  ['is too large', 'x'.repeat(1_100_000), 'max.message.bytes', 5000],
])('fails only the record after which the aggregate %s', (_name, bad, text, waitMs) =>
  withPipeline(async ({ sim, put, start, advance, values, failures }) => {
    const spoiling = large(Array, (list, { at }) => list.push(at === 10 ? bad : at))
    await put([...TRIALS, ...records(20)])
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
    await put([...TRIALS, ...records(20)])
    await expect(start(lists(10), { compression: 'none' }).done).rejects.toThrow(
      `offset ${TRIALS.length + 10}`,
    )
    await advance()
    await drain(lists(-1))
    expect(await values(1)).toEqual([range(20)])
  }))

const tallying = (first) =>
  large(Object, (byItem, { item }) => {
    if (item === undefined) return
    if (item in byItem) byItem[item].count++
    else byItem[item] = first
  })

it('never changes a constant that add puts into the aggregate', () =>
  withPipeline(async ({ put, start, advance, values, warnings }) => {
    const first = { count: 1 }
    await put(records(600, (at) => ({ item: Math.floor(at / 3) })))
    await advance()
    const tallies = source().aggregate('tally', { ...tallying(first), window: TUMBLING })
    start(tallies.map((each) => Object.values(dataOf(each))).to(results))
    expect(await values(1)).toEqual([range(200).map(() => ({ count: 3 }))])
    expect(first).toEqual({ count: 1 })
    expect(warnings).toEqual([expect.stringMatching(/tally.*structuredClone/)])
  }))

it('warns of a constant that add first uses while the aggregate stays decoded', () =>
  withPipeline(async ({ sim, put, start, advance, values, warnings }) => {
    const tallies = source().aggregate('tally', { ...tallying({ count: 1 }), window: TUMBLING })
    start(tallies.map(dataOf).to(results))
    await put(TRIALS)
    for (const item of ['tea', 'jam']) {
      await put(records(3, (at) => (at === 0 ? { item } : {})))
      await sim.sleep(5000)
    }
    await advance()
    expect(await values(1)).toEqual([{ tea: { count: 1 }, jam: { count: 1 } }])
    expect(warnings).toContainEqual(expect.stringMatching(/tally.*may be wrong/))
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
