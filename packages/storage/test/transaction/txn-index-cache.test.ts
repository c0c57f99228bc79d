import { expect, test } from 'vitest'
import { TxnIndexCache } from '../../src/transaction/txn-index-cache.ts'

test('the least recently used indexes leave until the rest fits, unless they must stay', () => {
  // Each index counts 300 bytes besides its entries.
  const cache = new TxnIndexCache(3 * 400)
  const indexes = Array.from({ length: 6 }, () => ({}))
  const asked: number[] = []
  const use = (id: number) => {
    const release = () => {
      asked.push(id)
      return id !== 2
    }
    cache.onUsed(indexes[id]!, { bytes: 100, release })
    return asked.splice(0)
  }
  expect([0, 1, 2, 0, 3, 4].map(use)).toEqual([[], [], [], [], [1], [2, 0]])
  cache.remove(indexes[3]!)
  expect(use(5)).toEqual([])
})
