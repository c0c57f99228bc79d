import { expect, test } from 'vitest'
import { keyPartition } from '../src/key-partition.ts'

test('a group is where Kafka looks for it: by the absolute value of its Java hash', () => {
  // Printed by Java. The last one's hash is the smallest int32.
  expect(keyPartition('hello', 50)).toBe(22)
  expect(keyPartition('grüße 🐘', 50)).toBe(46)
  expect(keyPartition('console-consumer-1234', 50)).toBe(9)
  expect(keyPartition('polygenelubricants', 50)).toBe(0)
})
