import { expect, it } from 'vitest'
import { fetchLimit } from '../../src/run/fetch-limit.ts'

it.each([
  [0, null, false, 65_536],
  [249_999, 0.5, false, 250_000],
  [250_000, 0.5, false, 0],
  [0, 0.5, true, 65_536],
  [1, 0.5, true, 0],
])(
  'a backlog of %i bytes, packed to %s, with full memory %s, may fetch %i',
  (bytes, packedShare, isFull, limit) =>
    expect(fetchLimit({ bytes, packedShare }, { bytesMax: 1_000_000, isFull })).toBe(limit),
)
