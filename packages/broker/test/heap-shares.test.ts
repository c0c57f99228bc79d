import { expect, it } from 'vitest'
import { stateBytesMax, type StateKind } from '../src/heap-shares.ts'

it.each<StateKind[]>([
  ['groups', 'producers', 'transactions'],
  ['producers', 'transactions', 'groups'],
  ['transactions', 'groups', 'producers'],
])('if %s fill the heap first, %s and %s keep their part, and all stay within the budget', (...kinds) => {
  const used: Partial<Record<StateKind, number>> = {}
  for (const kind of kinds) used[kind] = stateBytesMax(1000, kind, used)
  expect(used.groups! + used.producers! + used.transactions!).toBe(550)
  expect(Math.min(used.groups!, used.producers!, 2 * used.transactions!)).toBe(100)
})
