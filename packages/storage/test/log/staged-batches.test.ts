import { expect, it } from 'vitest'
import { StagedBatches } from '../../src/log/staged-batches.ts'

it('writes more batches than a function call takes arguments, in order, through short writes', () => {
  const expected = Buffer.from(Array.from({ length: 600_000 }, (_, i) => i % 251))
  const file = Buffer.alloc(expected.length)
  const pwritev = (_file, chunks, position) => Buffer.concat(chunks).subarray(0, 2999).copy(file, position)
  const staged = new StagedBatches({ pwritev })
  for (let at = 0; at < expected.length; at += 3) staged.add(expected.subarray(at, at + 3))
  staged.write({ file: 1, writtenBytes: 0, onWritten() {} })
  expect(file.equals(expected)).toBe(true)
})
