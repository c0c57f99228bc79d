import { expect, it } from 'vitest'
import { loadTimers, storeTimers, withoutTimer, withTimer } from '../../src/core/timer-list.ts'
import { TestStore } from './core-rig.ts'

it('orders timers by time and then by when they were set, with one for each name', () => {
  const timers = Object.entries({ a: 5, b: 9, c: 5, d: 1 }).reduce((all, timer) => withTimer(all, timer), [])
  expect(timers.join(' ')).toBe('d,1 a,5 c,5 b,9')
  expect(withTimer(timers, ['a', 5]).join(' ')).toBe('d,1 c,5 a,5 b,9')
  expect(withoutTimer(timers, 'c').join(' ')).toBe('d,1 a,5 b,9')
})

it('stores a list as ASCII that is due with its first timer, and deletes an empty list', () => {
  const store = new TestStore()
  const save = (list) => store.attempt('k', ({ draft, table }) => storeTimers(draft, table, 'k', list))
  const load = () => store.attempt('k', ({ draft, table }) => loadTimers(draft, table, 'k'))
  const list = {
    timers: [
      ['é€', 5, 'id'],
      ['b', 9],
    ],
  }
  save(list)
  expect(store.entries).toEqual({ k: ['{"timers":[["\\u00e9\\u20ac",5,"id"],["b",9]]}', 5] })
  expect(load()).toEqual(list)
  save({ timers: [] })
  expect([store.entries, load()]).toEqual([{}, { timers: [] }])
})
