import { expect, test } from 'vitest'
import { defaultShardHeapBytes } from '../../src/config/shard-heap.ts'

test('shards share half of the memory, with 512 MiB each at least', () => {
  expect(defaultShardHeapBytes(4, 2 ** 34)).toBe(2 ** 31)
  expect(defaultShardHeapBytes(4, 2 ** 30)).toBe(2 ** 29)
})
