import fc from 'fast-check'
import { expect, test } from 'vitest'
import { JsonArraySplitter } from '../../src/records/json-array.ts'
import { readInput } from '../csv/read-csv.ts'

const PRETTY = '[\r\n  {"id": 1234567890123456789,\r\n   "a": "]é"},\r\n  {"id": "b"}\r\n]\r\n'

test('an array is split into its elements wherever its chunks end', () => {
  fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.integer({ min: 1, max: 9 }), (values, size) => {
      const bytes = Buffer.from(JSON.stringify(values, null, size % 3))
      const splitter = new JsonArraySplitter()
      const elements = []
      for (let at = 0; at < bytes.length; at += size)
        elements.push(...splitter.push(bytes.subarray(at, at + size)))
      splitter.end()
      expect(JSON.stringify(elements.map(({ text }) => JSON.parse(String(text))))).toBe(
        JSON.stringify(values),
      )
    }),
  )
})

test.each([PRETTY, `\ufeff${PRETTY}`, Buffer.from(`\ufeff${PRETTY}`, 'utf16le')])(
  'each element is a value with its digits: %#',
  async (content) => {
    expect((await readInput(content, { jsonArray: true, keyColumn: ['id'] })).records).toMatchObject([
      { key: '1234567890123456789', value: '{"id":1234567890123456789,"a":"]é"}' },
      { key: 'b', value: '{"id":"b"}' },
    ])
  },
)

test('with --json, each element is a record', async () => {
  const { records } = await readInput('\n[{"key":"k",\n"value":{"a": 1}}]', { json: true })
  expect(records).toMatchObject([{ key: 'k', value: '{"a":1}' }])
})

test.each<[string | Buffer, RegExp]>([
  ['[\n1,\n]', /line 3 .*comma/],
  ['[\n1,\n{"a":', /line 3 .*not closed/],
  ['[\n{"a":1}\n{"a":2}]', /line 2 is not JSON/],
  ['[1]\n[2]', /line 2 .*after the end/],
  ['{"a":1}\n', /leave --json-array out/],
  [Buffer.from('[\n{\n"a":"é"}]', 'latin1'), /line 3 is not UTF-8/],
])('%j is rejected with its line', async (content, message) => {
  await expect(readInput(content, { jsonArray: true })).rejects.toThrow(message)
})

test.each([
  [PRETTY, /--json-array/],
  ['[{"a":1},{"a":2}]', /--json-array/],
  ['id;name\n1;Ann\n', /--csv/],
  ['{"a":1,"b":2}\n{"a":3,"b":4}\n', /^$/],
  ['[1,2]\n[3,4]\n', /^$/],
  ['[INFO] up\n[INFO] down\n', /^$/],
])('without an option, %j stays lines, with a hint if it has another format', async (content, hint) => {
  const { values, remarks } = await readInput(content, {})
  expect(values).toEqual(content.trimEnd().split(/\r?\n/))
  expect(remarks).toMatch(hint)
})
