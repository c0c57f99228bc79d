import { expect, it } from 'vitest'
import { schemas } from '../src/schemas.ts'

it('schemas reads across versions in both directions, and stops the breaking change', async () => {
  const lines: string[] = []
  await schemas((line) => lines.push(line))
  const steps = lines.join('\n').split(/^\d\. /m)
  expect(steps[2]).toContain('Exit code 0')
  expect(steps[3]).toContain('{ id: 2, cents: 990 }')
  expect(steps[4]).toMatch(/cents: 1250, coupon: 'none'[^]*cents: 990, coupon: 'SPRING'/)
  expect(steps[5]).toMatch(/Order\.cents[^]*Exit code 1/)
})
