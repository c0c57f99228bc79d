import { expect, it } from 'vitest'
import { usageBilling } from '../src/usage-billing.ts'

it('usage billing counts each event once, at the price of its time, in the month of its time zone', async () => {
  const lines: string[] = []
  await usageBilling((line) => lines.push(line.trim()))
  expect(lines.slice(1).sort()).toEqual([
    'Ada, March 2025: 300 units, €11.00',
    'Grace, April 2025: 70 units, €2.80',
    'Grace, March 2025: 50 units, €2.00',
  ])
})
