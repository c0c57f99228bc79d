import { expect, test } from 'vitest'
import { movesBack, stateTotals } from '../../src/admin/group-state.ts'

const commits = (...notes: (string | null)[]) =>
  notes.map((metadata, partition) => ({ topic: 'orders', partition, metadata }))

test('sizes and late records add up, the event time is the lowest, and only an owner restores', () => {
  const notes = commits(
    ';figures:9000,1,70,_timers=1/10,sums=2/20',
    ';state:4;figures:5000,2,,sums=3/30,counts=4/40',
    ';figures:,0,5',
    ';figures:7000,0,1',
    null,
  )
  expect(stateTotals(notes, ({ partition }) => partition < 3)).toEqual({
    stores: [
      { name: 'counts', keys: 4, bytes: 40 },
      { name: 'sums', keys: 5, bytes: 50 },
      { name: '_timers', keys: 1, bytes: 10 },
    ],
    eventTime: 5000,
    late: 3,
    restoring: [
      { topic: 'orders', partition: 2, percent: 5 },
      { topic: 'orders', partition: 0, percent: 70 },
    ],
  })
})

test('a plain group has no totals, and a time that is no date counts as none', () => {
  expect(stateTotals(commits(';brake:breaker', 'mine;figures:1,1,'), () => true)).toBeNull()
  for (const time of ['', '9999999999999999'])
    expect(stateTotals(commits(`;figures:${time},0,`), () => true)).toMatchObject({ eventTime: null })
})

test.each([
  [5, 4, true],
  [5, 5, false],
  [5, 6, false],
  [null, 0, false],
])('a move from %s to %i goes back: %s', (from, to, expected) =>
  expect(
    movesBack([
      { from: 1, to: 2 },
      { from, to },
    ]),
  ).toBe(expected),
)
