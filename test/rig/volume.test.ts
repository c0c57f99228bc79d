import { expect, test } from 'vitest'
import { runs, sample, stride } from './volume.ts'

test('a test without the tag gets no number, because no tier would run its full volume', () => {
  for (const take of [() => runs(9, 1), () => sample([1, 2], 1), () => stride(7)])
    expect(take).toThrow("needs the tag 'volume'")
})
