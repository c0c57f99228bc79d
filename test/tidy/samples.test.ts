import { expect, test } from 'vitest'
import { Samples } from '../bench/samples.ts'

test.each([
  ['every round costs clearly more', [1.4, 1.5, 2], true],
  ['one round is within a tenth of the worst of the baseline', [1.3, 2, 2], false],
  ['it costs less', [0.5, 0.5, 0.5], false],
  ['it has too few rounds to show its noise', [2, 2], false],
  ['it was not measured', [], false],
])('a load is judged beside its baseline when %s', (_, costs, isAbove) => {
  const samples = new Samples()
  for (const cpu of [1, 1.2, 1.1]) samples.add('baseline', { cpu })
  for (const cpu of costs) samples.add('now', { cpu })
  expect(samples.isClearlyAbove('now', 'baseline', 'cpu')).toBe(isAbove)
  expect(samples.isClearlyAbove('now', 'missing', 'cpu')).toBe(false)
})
