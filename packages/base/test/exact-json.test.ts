import fc from 'fast-check'
import { expect, it } from 'vitest'
import { parseExactJson, stringifyExactJson } from '../src/exact-json.ts'

it('integers beyond 2^53 are read as bigint, and other numbers as JSON.parse reads them', () => {
  expect(parseExactJson('{"a":[9007199254740993, -9007199254740992.0,9007199254740991,1e21,0.5]}')).toEqual({
    a: [9_007_199_254_740_993n, -9_007_199_254_740_992n, 9_007_199_254_740_991, 1e21, 0.5],
  })
  expect(parseExactJson('1234567890123456789')).toBe(1_234_567_890_123_456_789n)
  expect(() => parseExactJson('[1234567890123456789] // no comments')).toThrow(SyntaxError)
})

it('a value with bigints comes back as it was written, whatever its strings are', () => {
  const id = fc.bigInt({ min: 2n ** 53n, max: 2n ** 70n })
  const text = fc.oneof(
    fc.string(),
    fc.constantFrom('bigint:1', 'bigint:bigint:-2', '"bigint:3', '__proto__'),
  )
  const leaf = fc.oneof(
    id,
    id.map((each) => -each),
    text,
    fc.integer(),
    fc.constant(null),
  )
  fc.assert(
    fc.property(fc.array(fc.oneof(leaf, fc.dictionary(text, leaf))), (value) => {
      expect(parseExactJson(stringifyExactJson(value))).toEqual(value)
    }),
  )
})
