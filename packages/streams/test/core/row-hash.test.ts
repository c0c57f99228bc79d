import { expect, it } from 'vitest'
import { addTotals, rowHash } from '../../src/core/row-hash.ts'

it('hashes as the stored checkpoints expect', () => {
  expect(rowHash('ada', '1200', Infinity)).toBe(503_865_592)
  expect(rowHash('ada', '1200', 1_800_000_000_000)).toBe(707_708_916)
  expect(rowHash('ada', null, 5)).toBe(0)
})

it('adds checksums as signed 32-bit numbers', () => {
  const sum = addTotals({ keys: 1, bytes: 10, checksum: 2 ** 31 - 1 }, { keys: 2, bytes: 20, checksum: 1 })
  expect(sum).toEqual({ keys: 3, bytes: 30, checksum: -(2 ** 31) })
})
