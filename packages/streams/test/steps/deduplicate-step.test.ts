import { expect, it } from 'vitest'
import { at, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const options = { id: ({ value }) => value.id, withinMs: 10, graceMs: 5 }
const distinct = (input, more) =>
  input
    .deduplicate('seen', { ...options, ...more })
    .map(time)
    .to(results)
const withId = (id, ...times) => at(...times.map((ms) => ({ id, at: ms })))

it('drops a record with the same key and id within withinMs, also after a restart', () =>
  withPipeline(async ({ put, drain, values }) => {
    await put([...withId('x', 0, 1), ...withId('x:b', 2), ['b:a', { id: 'x', at: 3 }]])
    await drain(distinct(source()))
    await put(withId('x', 10, 11, 12))
    await drain(distinct(source()))
    expect(await values()).toEqual([0, 2, 3, 11])
  }))

it('reports a record that is more than withinMs plus graceMs behind', () =>
  withPipeline(async ({ put, start, values, late }) => {
    await put([...withId('x', 100), ...withId('y', 85), ...withId('z', 84)])
    start(distinct(source()))
    expect(await values(2)).toEqual([100, 85])
    expect(await late()).toMatchObject([{ time: 84, step: 'seen', reason: 'late' }])
  }))

it('forgets old ids, and does not let their duplicates through after graceMs was raised', () =>
  withPipeline(async ({ put, start, drain, advance, values, late }) => {
    await put(withId('x', 0))
    await advance(100)
    await drain(distinct(source()))
    await put(withId('x', 1))
    const run = start(distinct(source(), { graceMs: 1000 }))
    expect(await late(1)).toMatchObject([{ time: 1 }])
    expect(await values()).toEqual([0])
    expect(run.status().keyedState.stores).toEqual([{ name: '_seen', keys: 0, bytes: 0 }])
  }))

it.each([
  ['the first to arrive from one topic', source(), undefined, 3],
  ['the earliest, if asked to', source(), 'event-time', 1],
  ['the earliest after keyBy', source().keyBy('k', () => 'b'), undefined, 1],
  ['the earliest after merge', source().merge(source(prices)), undefined, 1],
])('keeps %s', (_name, input, order, kept) =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(withId('x', 3, 1))
    await advance()
    start(distinct(input, { order }))
    expect(await values(1)).toEqual([kept])
  }),
)

it('rejects ids that would make different records equal', () =>
  withPipeline(async ({ put, start, values, failures }) => {
    const ids = [0, 2n ** 60n, 'é', '', undefined, {}, 2 ** 53, Promise.resolve('x')]
    await put(at(...ids.keys()))
    start(distinct(source(), { id: ({ value }) => ids[value] }), { onFailure: 'dead-letter' })
    expect(await values(3)).toEqual([0, 1, 2])
    expect((await failures()).map(({ message }) => message)).toEqual([
      ...Array(4).fill(expect.stringContaining('the id of the step seen must be')),
      expect.stringContaining('id must not be async'),
    ])
  }))
