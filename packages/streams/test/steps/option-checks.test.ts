import { expect, it } from 'vitest'
import { GRACE_OPTION, requireFunction, requireSync, toTimestampMs } from '../../src/steps/option-checks.ts'

const THOUSAND_YEARS_MS = 31_622_400_000_000

it('requires a function, and shows an example', () => {
  expect(() => requireFunction('add', Number, '() => 0')).not.toThrow()
  expect(() => requireFunction('add', 0, '() => 0')).toThrow('add must be a function, such as () => 0')
})

it('accepts whole durations up to a thousand years, and defaults the grace period to a second', () => {
  expect([GRACE_OPTION.default, ...[0, THOUSAND_YEARS_MS].map(GRACE_OPTION.accepts)]).toEqual([
    1000,
    true,
    true,
  ])
  expect([-1, 0.5, NaN, '5', null, THOUSAND_YEARS_MS + 1].filter(GRACE_OPTION.accepts)).toEqual([])
})

it('rejects a promise, without leaving its rejection unhandled', () => {
  expect(requireSync('add', null)).toBeNull()
  expect(() => requireSync('add', Promise.reject(new Error('failed')))).toThrow('add must not be async')
})

it('accepts numbers and dates in the range of a Date as times, rounded down', () => {
  expect([1.9, -0.5, new Date(7), 8.64e15, -8.64e15].map(toTimestampMs)).toEqual([
    1, -1, 7, 8.64e15, -8.64e15,
  ])
  for (const given of [8.64e15 + 1, -Infinity, NaN, new Date(NaN), '7', 7n, null, undefined])
    expect(toTimestampMs(given)).toBeNull()
})
