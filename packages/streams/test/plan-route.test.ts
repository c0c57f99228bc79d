import { Consumer, json, store } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { addUp, sums, withState } from './state-rig.ts'

const stores = [sums]
const windows = { window: { sizeMs: 10 }, initial: () => 0, add: (n) => n + 1, to: 'results' }
const aggregate = (options) => (consumer) => consumer.aggregate('orders', { ...windows, ...options })
const transform = (options) => (consumer) => consumer.transform('orders', addUp, { stores, ...options })
const join =
  (options, right = 'b') =>
  (consumer) =>
    consumer.join('a', right, { withinMs: 1, combine: () => 1, to: 'c', ...options })

it.each([
  [() => store('a.b', json()), /a store's name/],
  [() => store('_timers', json()), /a store's name/],
  [() => store('a'), /needs a serde/],
  [() => store('a', json(), { ttlMs: 0 }), /ttlMs/],
  [transform({ stores: sums }), /a list of stores/],
  [transform({ stores: [sums, store('sums', json())] }), /two stores have the name sums/],
  [transform({ order: 'none' }), /order must be 'partition' or 'key'/],
  [transform({ retry: { delaysMs: [1000] } }), /delaysMs can't be used/],
  [transform({ stores: undefined, stateBytesMax: 5 }), /stateBytesMax is for a transform with state/],
  [transform({ time: 'createdAt' }), /time must be a function/],
  [(consumer) => consumer.transform(/orders/, addUp, { stores }), /takes no pattern/],
  [(consumer) => consumer.aggregate('orders'), /an object of options/],
  [aggregate({ window: undefined }), /window must be/],
  [aggregate({ window: { sizeMs: 10, gapMs: 1 } }), /window must be/],
  [aggregate({ window: { sizeMs: 10, advanceMs: 11 } }), /advanceMs/],
  [aggregate({ window: { sizeMs: 86_400_000, advanceMs: 1000 } }), /86400 windows/],
  [aggregate({ window: { gapMs: 10 } }), /merge/],
  [aggregate({ initial: () => new Set() }), /JSON.*this Set/],
  [aggregate({ initial: () => ({ least: Infinity }) }), /JSON.*holds Infinity/],
  [aggregate({ to: 'orders' }), /both read and written/],
  [aggregate({ to: undefined }), /to must be/],
  [aggregate({ emit: 'all' }), /emit must be/],
  [aggregate({ order: 'key' }), /leave out order/],
  [join({}, 'a'), /two different topics|twice/],
  [join({ withinMs: undefined }), /withinMs/],
  [join({ kind: 'outer' }), /kind must be/],
])('refuses arguments that cannot work: %#', (call, text) => {
  const consumer = new Consumer({ bootstrap: '127.0.0.1:1', group: 'billing' })
  expect(() => call(consumer)).toThrow(
    expect.objectContaining({ name: 'ConfigError', message: expect.stringMatching(text) }),
  )
})

it('gives a run with state its group alone', () =>
  withState(async ({ consumer }) => {
    const shared = consumer()
    transform({})(shared)
    expect(() => shared.run('other', () => undefined)).toThrow(/a group of its own/)
    await shared.close()
  }))
