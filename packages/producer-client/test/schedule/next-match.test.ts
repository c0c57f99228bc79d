// @module-tag volume
import assert from 'node:assert'
import { seededRng } from '@millrace/base'
import { Cron, CronPattern } from 'croner'
import { it } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { nextMatch } from '../../src/schedule/next-match.ts'

/** Samples of each field's syntax. An expression takes one or two of each. */
const FIELDS = [
  ['*', '0', '59', '*/7', '10-20', '5-50/15'],
  ['*', '0', '59', '*/25', '30-31', '?'],
  ['*', '0', '23', '*/5', '9-17'],
  ['*', '*', '?', '1', '29', '30', '31', '*/10', '8-14', 'L', 'LW', '1W', '2W', '15W', '29W', '30W', '31W'],
  ['*', '*', '2', '12', 'FEB', '*/5', 'APR-JUN'],
  [
    '*',
    '*',
    '?',
    '0',
    '7',
    '5-7',
    'MON-FRI',
    '*/2',
    '1#1',
    'SUN#2',
    '7#5',
    '5L',
    'SAT#L',
    '1-3#2',
    '+MON',
    '+5#3',
  ],
  ['*', '*', '*', '*', '2020', '2028', '2030-2040/3', '2100', '9999'],
]
const STARTS = ['2027-01-31T23:59:59', '2028-02-28T12:00:00', '2099-12-31T23:59:58', '9999-12-30T00:00:00']

it("finds the same times as croner's own search, which schedulers of 0.5.0 use", () => {
  const rng = seededRng(1)
  const pick = (list: readonly string[]): string => list[rng.below(list.length)]!
  const second = (list: readonly string[]): string =>
    rng.below(4) === 0 ? `,${pick(list.filter((each) => !each.startsWith('+')))}` : ''
  for (let left = runs(2000, 100); left > 0; left--) {
    const expression = FIELDS.map((field) => pick(field) + second(field)).join(' ')
    const [pattern, cron] = [new CronPattern(expression), new Cron(expression, { utcOffset: 0 })]
    let afterMs = Date.parse(`${pick(STARTS)}Z`) + rng.below(2000)
    for (let step = 0; step < 6 && afterMs < Infinity; step++) {
      const expectedMs = cron.nextRun(new Date(afterMs))?.getTime() ?? Infinity
      assert.equal(nextMatch(pattern, afterMs), expectedMs, `${expression} after ${afterMs}`)
      afterMs = expectedMs + (step % 2) * rng.below(40 * 86_400) * 1000
    }
  }
})

it('looks at the days of only 15 years if an expression never matches', () => {
  const pattern = new CronPattern('0 0 0 1 * +1#2 1-9999')
  const { day } = pattern
  let dayCount = 0
  Object.defineProperty(pattern, 'day', { get: () => (dayCount++, day) })
  assert.equal(nextMatch(pattern, Date.UTC(2027, 5)), Infinity)
  assert.ok(dayCount <= 15 * 366, `${dayCount} days`)
})
