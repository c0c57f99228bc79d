import { Consumer, json, store, stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { range } from '../../handlers/test/run/run-rig.ts'
import { at, listing, passOn, prices, source, withPipeline } from './pipeline-rig.ts'
import { events, results, sums } from './state-rig.ts'

const orders = stream(events)
const id = ({ key }) => key
const combine = (left, right) => [left, right]
const windowed = (window, options) => orders.aggregate('w', listing(window, options))
const counting = { initial: () => 0, add: (count) => count + 1 }
const storing = (prefix, count) => ({
  ...passOn,
  order: 'arrival',
  stores: range(count).map((i) => store(prefix + i, json())),
})
const fullOfStores = orders.process('p', storing('p', 16)).process('q', storing('q', 16))

function expectConfigError(call, text) {
  const consumer = new Consumer({ bootstrap: '127.0.0.1:1', group: 'billing' })
  expect(() => call(consumer)).toThrow(
    expect.objectContaining({ name: 'ConfigError', message: expect.stringContaining(text) }),
  )
}

it.each([
  ['stream takes one topic', () => stream(['a', 'b'])],
  ['stream takes one topic', () => stream(/a/)],
  ['stream has no option idleMs', () => stream(events, { idleMs: 1 })],
  ['stream takes an object', () => stream(events, 5)],
  ['time must be a function', () => stream(events, { time: 'at' })],
  ['filter must be a function', () => orders.filter(true)],
  ['map must be a function', () => orders.map()],
  ['flatMap must be a function', () => orders.flatMap([])],
  ["keyBy takes the step's name first", () => orders.keyBy(id)],
  ...['', '_a', 'a.b', 'a/b', 'a'.repeat(49), 7].map((name) => [
    "process takes the step's name first",
    () => orders.process(name, passOn),
  ]),
  ['second argument of keyBy', () => orders.keyBy('k', 'customer')],
  ['two steps have the name k', () => orders.keyBy('k', id).process('k', passOn)],
  ['merge takes a stream', () => orders.merge(prices)],
  ['needs the same time function', () => orders.merge(source())],
  ['needs the same serdes', () => orders.merge(stream('orders'))],
  ['both a stream and a table', () => orders.joinTable('t', events, { combine })],
  ['to the first stream', () => orders.merge(orders.keyBy('k', id))],
  ['to the second stream', () => orders.keyBy('k', id).keyBy('l', id).merge(orders)],
  [
    'the step merge would wait for itself',
    () => orders.merge(stream(prices).keyBy('k', id)).keyBy('l', id).merge(stream(prices)),
  ],
  ['id must be a function', () => orders.deduplicate('d')],
  ['id must be a function', () => orders.deduplicate('d', { withinMs: 1 })],
  ['withinMs', () => orders.deduplicate('d', { id })],
  ['graceMs', () => orders.deduplicate('d', { id, withinMs: 1, graceMs: -1 })],
  ['order must be', () => orders.deduplicate('d', { id, withinMs: 1, order: 'key' })],
  ['aggregate has no option to', () => windowed(undefined, { to: results })],
  ['window has no option timezone', () => windowed({ calendar: 'day', timezone: 'UTC' })],
  ['window must be', () => windowed({ sizeMs: 10, timeZone: 'UTC' })],
  ['window must be', () => windowed({ advanceMs: 10 })],
  ['window.sizeMs', () => windowed({ sizeMs: 0 })],
  ['window.gapMs', () => windowed({ gapMs: 0 })],
  ['window.advanceMs must', () => windowed({ sizeMs: 10, advanceMs: 0 })],
  ['window.calendar', () => windowed({ calendar: 'year' })],
  ['window.weekStart', () => windowed({ calendar: 'week', weekStart: 1 })],
  ['weekStart needs', () => windowed({ calendar: 'day', weekStart: 'sunday' })],
  ['window.allowedLatenessMs', () => windowed({ sizeMs: 10, allowedLatenessMs: -1 })],
  ['initial must be a function', () => windowed(undefined, { initial: 0 })],
  ["can't hold what initial returns", () => windowed(undefined, { initial: () => /a/ })],
  ['add must be a function', () => windowed(undefined, { add: undefined })],
  ['needs a serde', () => windowed(undefined, { serde: { encode: String } })],
  ['correction of w again', () => windowed(undefined, { emit: 'updates' }).aggregate('x', listing())],
  [
    'correction of w again',
    () =>
      stream(prices)
        .merge(windowed({ sizeMs: 10, allowedLatenessMs: 1 }))
        .keyBy('k', id)
        .aggregate('x', listing()),
  ],
  ['correction of w again', () => windowed(undefined, { emit: 'updates' }).aggregate('x', counting)],
  ['correction of t again', () => orders.aggregate('t', counting).aggregate('x', listing())],
  ['without a window has no option emit', () => orders.aggregate('t', { ...counting, emit: 'final' })],
  ['initial must be a function', () => orders.aggregate('t')],
  ['join takes a stream', () => orders.join('j', prices, { withinMs: 1, combine })],
  ['join has no option within', () => orders.join('j', stream(prices), { within: 1, combine })],
  ['combine must be a function', () => orders.join('j', stream(prices), { withinMs: 1 })],
  ['joinTable takes one topic', () => orders.joinTable('t', /a/, { combine })],
  ['joinTable has no option withinMs', () => orders.joinTable('t', prices, { combine, withinMs: 1 })],
  ['combine must be a function', () => orders.joinTable('t', prices, {})],
  ['kind must be', () => orders.joinTable('t', prices, { combine, kind: 'outer' })],
  ['historyMs', () => orders.joinTable('t', prices, { combine, historyMs: -1 })],
  ['process has no option store', () => orders.process('p', { ...passOn, store: sums })],
  ['onRecord must be a function', () => orders.process('p', {})],
  ['onTimer must be a function', () => orders.process('p', { ...passOn, onTimer: 1 })],
  ['16 stores, not 17', () => orders.process('p', storing('p', 17))],
  [
    'two steps have a store named s0',
    () => orders.process('p', storing('s', 1)).keyBy('k', id).process('q', storing('s', 1)),
  ],
  ['may have 32 stores, and need 33', () => fullOfStores.aggregate('w', listing())],
  ['to must be', () => orders.to({ name: 'results' })],
  ['orders is both read and written', () => orders.keyBy('k', id).to(events)],
])('rejects a step that cannot work: %s', (text, build) =>
  expectConfigError((consumer) => consumer.pipeline(build().to(results)), text),
)

it.each([
  ['pipeline takes a stream', events, {}],
  ['must end with to or process', orders.to(results).map(id), {}],
  ['must end with to or process', [orders.to(results), orders.map(id)], {}],
  ['must end with to or process', [], {}],
  ['pipeline takes a stream', [orders.to(results), events], {}],
  ['its own event time', orders.to(results), { time: id }],
  ['onLate must be a function', orders.to(results), { onLate: 'skip' }],
  ['removedSteps must be', orders.to(results), { removedSteps: 'w' }],
  ['leave out order', orders.to(results), { order: 'key' }],
  ["delaysMs can't be used", orders.to(results), { retry: { delaysMs: [1000] } }],
  ['stateBytesMax', orders.to(results), { stateBytesMax: -1 }],
  ['stateDirectory', orders.to(results), { stateDirectory: '' }],
  ['stateDirectory', orders.to(results), { stateDirectory: 1 }],
])('rejects a pipeline that cannot work: %s', (text, pipeline, options) =>
  expectConfigError((consumer) => consumer.pipeline(pipeline, options), text),
)

it('runs a pipeline with the most stores, and the longest names', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(1))
    start(
      orders
        .process('p'.repeat(48), storing('p'.repeat(62), 16))
        .process('q', storing('q'.repeat(62), 16))
        .to(results),
    )
    expect(await values(1)).toEqual([1])
  }))

it('commits the watermarks of a stage with the most stores, and dozens of branches', () =>
  withPipeline(async ({ sim, put, start, advance, values }) => {
    const input = source()
    const slow = input
      .aggregate('s'.repeat(48), listing({ gapMs: 86_400_000 }))
      .process('p', storing('p'.repeat(62), 16))
      .process('q', storing('q'.repeat(62), 15))
    const fast = range(24).map((i) => input.keyBy(`k${i}`, id).aggregate(`w${i}`, listing()).to(results))
    for (const i of range(24)) await sim.createTopic(`out-${i}`)
    await put(at(1))
    await advance(10)
    start([...fast, ...range(24).map((i) => slow.to(`out-${i}`))])
    expect(await values(24)).toHaveLength(24)
  }))

sampledTests(2, [
  ['a window', 7, (input) => input.aggregate('first', listing({ sizeMs: 5, graceMs: 7 }))],
  [
    'a sorted window',
    7,
    (input) => input.aggregate('first', listing({ sizeMs: 5, graceMs: 7 }, { order: 'event-time' })),
  ],
  ['a session', 27, (input) => input.aggregate('first', listing({ gapMs: 20, graceMs: 7 }))],
  [
    'a left join',
    27,
    (input) => input.join('first', source(prices), { withinMs: 20, graceMs: 7, kind: 'left', combine }),
  ],
  ['a deduplication', 0, (input) => input.deduplicate('first', { id, withinMs: 20, graceMs: 7 })],
  ['a buffer and a keyBy', 7, (input) => input.process('first', { ...passOn, graceMs: 7 }).keyBy('k', id)],
])('a window after %s waits %i ms longer, for the results of that step', (_name, lagMs, first) =>
  withPipeline(async ({ sim, put, start, advance, finished, values, late }) => {
    await put([['b', 0], ...at(9)])
    await advance(9 + lagMs)
    await finished(start(first(source()).aggregate('second', listing()).to(results)))
    await sim.sleep(1000)
    expect(await values()).toEqual([])
    await advance(10 + lagMs)
    expect(await values(2)).toMatchObject([{ start: 0 }, { start: 0 }])
    expect(await late()).toEqual([])
  }),
)
