import fc from 'fast-check'
import { expect, test } from 'vitest'
import { OffsetSet } from '../../src/failures/offset-set.ts'

test.each([0, 32_700, 2 ** 40 - 70])('it agrees with a plain set, from offset %i on', (base) => {
  const range = fc.tuple(fc.nat(140), fc.nat(30)).map(([at, size]) => [base + at, base + at + size] as const)
  const offsets = ([start, end]: readonly [number, number]): number[] =>
    Array.from({ length: end - start }, (_, at) => start + at)
  fc.assert(
    fc.property(fc.array(range, { maxLength: 8 }), range, (added, asked) => {
      const set = new OffsetSet()
      for (const each of added) set.add(each)
      const plain = new Set(added.flatMap(offsets))
      const missing = offsets(asked).filter((offset) => !plain.has(offset))
      expect(offsets(asked).filter((offset) => !set.has(offset))).toEqual(missing)
      expect(set.countIn(asked)).toBe(offsets(asked).length - missing.length)
      const trimmed = offsets(set.trim(asked))
      expect([trimmed[0], trimmed.at(-1)]).toEqual([missing[0], missing.at(-1)])
    }),
  )
})
