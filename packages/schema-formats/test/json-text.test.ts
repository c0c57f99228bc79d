import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ExactNumber, parseJson, printJson } from '../src/json-text.ts'

test('plain JSON is printed as JSON.stringify prints it', () => {
  fc.assert(
    fc.property(fc.jsonValue({ stringUnit: 'binary' }), fc.nat(2), (value, indent) => {
      expect(printJson(parseJson(JSON.stringify(value)), { indent })).toBe(
        JSON.stringify(value, null, indent),
      )
    }),
  )
})

test('a byte order mark, CRLF and comments are skipped, but not inside strings', () => {
  expect(parseJson('\uFEFF// a\r\n{ /* b */ "a": "/* c */ // d" }\r\n// e')).toEqual({ a: '/* c */ // d' })
})

test('no number is rounded', () => {
  expect(parseJson('[1.0, 1e2, 0.10, 0e5]')).toEqual([1, 100, 0.1, 0])
  for (const text of ['9007199254740993', '1e999', '1e-999', '0.10000000000000000001'])
    expect(parseJson(text)).toStrictEqual(new ExactNumber(text))
})

test('__proto__ is an ordinary key', () => {
  expect(printJson(parseJson('{"b":1,"__proto__":{"a":1}}'), { sortKeys: true })).toBe(
    '{"__proto__":{"a":1},"b":1}',
  )
})

test.each([
  ['line 2, column 7: expected a key', '{\r\n"a":1,}'],
  ['column 1: expected a value, found the end', ''],
  ['column 2: expected the end', '01'],
  ['closing quote', '"a\n"'],
  ['escape', String.raw`"\x"`],
  ['not closed', '/*/'],
  ['more than 400 levels', '['.repeat(1e6)],
  ['more than 1000 characters', '1'.repeat(1e6)],
])('a refusal says: %s', (message, text) => {
  expect(() => parseJson(text)).toThrow(message)
})
