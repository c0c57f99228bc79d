import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { at, describeRecord, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const DAY_MS = 86_400_000
const combine = (value, row) => `${value} at ${row}`
const priced = (options) => source().joinTable('priced', prices, { time, combine, graceMs: 0, ...options })

it('waits for the table, and uses the row that was valid at the time of each record', () =>
  withPipeline(async ({ put, start, advance, finished, values }) => {
    await put(at(10), prices)
    await put(at(10, 19, 20))
    await advance(100, [events])
    await finished(start(priced().map(describeRecord).to(results)))
    expect(await values()).toEqual([])
    await put(at(20, 21), prices)
    expect(await values(3)).toEqual([
      ['10 at 10', 10, 'orders/0/0'],
      ['19 at 10', 19, 'orders/0/1'],
      ['20 at 20', 20, 'orders/0/2'],
    ])
  }))

it.each([
  [undefined, ['15 at 10'], [5, 25]],
  ['left', ['5 at null', '15 at 10', '25 at null'], []],
])('with the kind %s, loses no record before the first row or after a tombstone', (kind, joined, reported) =>
  withPipeline(async ({ producer, put, start, advance, values, late }) => {
    await put(at(10), prices)
    await producer.send('prices', { key: 'a', value: null, timestamp: 20 })
    await put(at(5, 15, 25))
    await advance()
    start(priced({ kind }).to(results))
    expect(await values(joined.length)).toEqual(joined)
    expect(await late()).toMatchObject(reported.map((ms) => ({ time: ms, step: 'priced', reason: 'no-row' })))
  }),
)

sampledTests(1, [
  [50, 50],
  [undefined, 35 * DAY_MS],
])('with historyMs %s, keeps a replaced row for %i ms', (historyMs, keptMs) =>
  withPipeline(async ({ put, start, advance, finished, values, late }) => {
    await put([...at(10, 20), ['other', 99 * DAY_MS]], prices)
    await advance(19 + keptMs)
    const run = await finished(start(priced({ historyMs, kind: 'left' }).to(results)))
    await put(at(18))
    await advance(20 + keptMs)
    await finished(run)
    await put([...at(19, 21), ['b', 20]])
    expect(await values(3)).toEqual(['18 at 10', '21 at 20', '20 at null'])
    expect(await late()).toMatchObject([{ time: 19, reason: 'late' }])
  }),
)

it('reports a row that comes after records that needed it, and uses it from then on', () =>
  withPipeline(async ({ put, start, advance, values, late }) => {
    await put(at(10), prices)
    await put(at(30))
    await advance()
    start(priced().to(results))
    await values(1)
    await put([...at(30, 31), ['b', 5]], prices)
    await late(1)
    await put(at(30))
    expect(await values(2)).toEqual(['30 at 10', '30 at 30'])
    expect(await late()).toMatchObject([{ id: 'prices/0/2', reason: 'late' }])
  }))

it.each([
  ['covers a record that was joined with null', ['a', 30], 1],
  ['is newer than that record', ['a', 31], 0],
  ['has another key', ['b', 5], 0],
])('in a left join, warns only of a first row that was needed: the row %s', (_title, row, count) =>
  withPipeline(async ({ put, start, advance, finished, values, late, warnings }) => {
    await put([...at(30), ['c', 40]])
    await advance()
    const run = start(priced({ kind: 'left' }).to(results))
    await values(2)
    await put([row], prices)
    await finished(run)
    const warning = /offset 1 of prices-0 .* the step priced .* with null.*graceMs/
    expect(warnings).toEqual(Array.from({ length: count }, () => expect.stringMatching(warning)))
    expect([await values(), await late()]).toEqual([['30 at null', '40 at null'], []])
  }),
)

it('reads a quiet table from its beginning, and puts an invalid row aside', () =>
  withPipeline(async ({ producer, put, start, advance, finished, values, failures }) => {
    await put(
      [
        ['a', 'old', 1],
        ['a', 'announced', Date.now() + 60_000],
      ],
      prices,
    )
    await producer.send('prices', { key: 'a', value: '{', timestamp: 2 })
    await put(at(5))
    await finished(
      start(priced({ time: undefined }).to(results), {
        from: 'latest',
        onFailure: 'dead-letter',
        idleMs: 1000,
        futureMaxMs: 1000,
      }),
    )
    await put(at(6))
    await advance(100, [events])
    expect(await values(1)).toEqual(['6 at old'])
    expect(await failures()).toMatchObject([{ origin: { topic: 'prices', offset: 2 } }])
  }))

sampledTests(0, [
  [undefined, 10_000, 13_000],
  [200, 0, 2500],
])('waits for a quiet table as long as its idleMs of %s says', (idleMs, fromMs, toMs) =>
  withPipeline(async ({ sim, producer, put, start }) => {
    await producer.send(prices, { key: 'a', value: 2, timestamp: 0 })
    const steps = stream(events).joinTable('t', prices, { idleMs, combine: (units, price) => units * price })
    start(steps.to(results), { idleMs: undefined })
    await sim.sleep(20_000)
    const startMs = Date.now()
    while ((await sim.records(results)).length === 0) await Promise.all([put([['a', 1]]), sim.sleep(200)])
    expect(Date.now() - startMs).toBeGreaterThan(fromMs)
    expect(Date.now() - startMs).toBeLessThan(toMs)
  }),
)
