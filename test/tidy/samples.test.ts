import { expect, onTestFinished, test, vi } from 'vitest'
import { Samples } from '../bench/samples.ts'

test.each([
  ['checkCost', [1.4, 2.8, 5.7], ['FAILED']],
  ['checkCost', [0.7, 1.4, 2.9], []],
  ['checkRate', [0.7, 1.4, 2.9], ['FAILED']],
  ['checkRate', [1.4, 2.8, 5.7], []],
  ['checkCost', [2, 4], ['UNDECIDED']],
  ['checkCost', [], []],
] as const)(
  '%s compares %j round by round with a drifting baseline, and reports %j',
  (method, values, reports) => {
    const log = vi.spyOn(console, 'log').mockReturnValue()
    const before = process.exitCode
    onTestFinished(() => {
      process.exitCode = before
      log.mockRestore()
    })
    const samples = new Samples()
    for (const figure of [1, 2, 4]) samples.add('baseline', { figure })
    for (const figure of values) samples.add('now', { figure })
    samples[method]('now', 'baseline', 'figure')
    samples[method]('now', 'missing', 'figure')
    expect(log.mock.calls.map(([line]) => /[A-Z]+/.exec(String(line))![0])).toEqual(reports)
    expect(process.exitCode).toBe(reports[0] === 'FAILED' ? 1 : before)
  },
)
