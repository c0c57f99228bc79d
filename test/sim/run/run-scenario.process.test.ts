import { expect, it } from 'vitest'
import { sim, traceOf } from './sim-process.ts'

// `pnpm sim --check` shows that a seed always gives the same trace.
it('two seeds end without a violation, and give different traces', async () => {
  const [first, second] = await Promise.all(['3', '10'].map((seed) => sim('--seed', seed, '--no-shrink')))
  expect(first.output).toMatch(/0 violations$/m)
  expect([first.code, second.code]).toEqual([0, 0])
  expect(traceOf(second)).not.toBe(traceOf(first))
})
