import { expect, it } from 'vitest'
import { summarize } from './summary.ts'

const outcomes = (run, count, checked) =>
  Array.from({ length: count }, (_, at) => ({ run, violation: null, isChecked: at < checked, counts: {} }))
const seeds = (workload, count, checked) => outcomes({ type: 'seed', workload, seed: 1 }, count, checked)

it('a batch fails if one workload has checked less than 80 % of its runs, however well the others do', () => {
  const withoutRecords = seeds('queues', 30, 0).map((outcome) => ({ ...outcome, isChecked: null }))
  const { lines, hasPassed } = summarize([
    ...seeds('state', 100, 100),
    ...seeds('queues', 20, 15),
    ...withoutRecords,
  ])
  expect(lines).toEqual([
    'state: 100 runs, 100 % of 100 with records checked; 0 violations',
    'queues: 50 runs, 75 % of 20 with records checked; 0 violations',
    expect.stringMatching(/^FAILED: .* of queues\./),
  ])
  expect(hasPassed).toBe(false)
})

it.each([
  ['80 % are checked', seeds('queues', 20, 16)],
  ['it has too few runs for a share', seeds('queues', 19, 0)],
  ['saved scenarios are unchecked', outcomes({ type: 'replay', path: 'lost.json' }, 40, 0)],
])('a batch passes if %s', (_, batch) => expect(summarize(batch).hasPassed).toBe(true))

it('one violation fails a batch', () => {
  const [first, second] = seeds('queues', 2, 2)
  const violation = { invariant: 'one-holder', message: '' }
  expect(summarize([first, { ...second, violation }])).toEqual({
    lines: ['queues: 2 runs, 100 % of 2 with records checked; 1 violations'],
    hasPassed: false,
  })
})
