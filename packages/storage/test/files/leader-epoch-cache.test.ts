import { expect, test } from 'vitest'
import { LeaderEpochCache } from '../../src/files/leader-epoch-cache.ts'

test.each([
  ['assign', [4, 30], null],
  ['assign', [5, 20], '2@10 5@20'],
  ['assign', [5, 21], '2@10 4@20 5@21'],
  ['truncateFromEnd', [21], null],
  ['truncateFromEnd', [20], '2@10'],
  ['truncateFromStart', [9], null],
  ['truncateFromStart', [10], null],
  ['truncateFromStart', [19], '2@19 4@20'],
  ['truncateFromStart', [20], '4@20'],
])('the version rises only if the epochs change: %s %j', (method, values, changed) => {
  const cache = new LeaderEpochCache(LeaderEpochCache.parse(Buffer.from('0\n2\n2 10\n4 20\n')))
  cache[method](...values)
  const text = cache.entries.map(({ epoch, startOffset }) => `${epoch}@${startOffset}`).join(' ')
  expect([text, cache.version]).toEqual(changed === null ? ['2@10 4@20', 0] : [changed, 1])
})
