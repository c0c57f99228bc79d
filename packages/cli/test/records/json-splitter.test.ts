import fc from 'fast-check'
import { expect, test } from 'vitest'
import { JsonSplitter } from '../../src/records/json-splitter.ts'
import { readInput } from '../csv/read-csv.ts'

const PRETTY = '[\r\n  {"id": 1234567890123456789,\r\n   "a": "]é"},\r\n  {"id": "b"}\r\n]\r\n'

test.each(['required', 'whole'] as const)('JSON is split wherever its chunks end (arrays: %s)', (arrays) => {
  fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.integer({ min: 1, max: 9 }), (values, size) => {
      const texts = (arrays === 'whole' ? values : [values]).map((value) =>
        JSON.stringify(value, null, size % 3),
      )
      const bytes = Buffer.from(texts.join(size % 2 === 0 ? ' ' : '\r\n'))
      const splitter = new JsonSplitter(arrays, Infinity)
      const found = []
      for (let at = 0; at < bytes.length; at += size)
        found.push(...splitter.push(bytes.subarray(at, at + size)))
      found.push(...splitter.end())
      expect(JSON.stringify(found.map(({ text }) => JSON.parse(String(text))))).toBe(JSON.stringify(values))
    }),
  )
})

test('a value that is cut off ends at the next one, without waiting for more input', () => {
  const [first] = new JsonSplitter('split', Infinity).push(Buffer.from('{"value":1\n{"value":2}\n'))
  expect(String(first!.text)).toBe('{"value":1\n{')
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

test.each(['\n[{"key":"k",\n"value":{"a": 1}}]', '{\n"key":"k",\n"value":{"a": 1}}'])(
  'with --json, %j is a record',
  async (content) => {
    expect((await readInput(content, { json: true })).records).toMatchObject([{ key: 'k', value: '{"a":1}' }])
  },
)

test.each<[string | Buffer, RegExp]>([
  ['[\n1,\n]', /line 3 .*comma/],
  ['[\n1,\n{"a":', /line 3 .*not closed/],
  ['[\n{"a":1}\n{"a":2}]', /line 3 is not JSON/],
  ['[1]\nx', /line 2 .*outside of a JSON array/],
  ['{"a":1}\n', /--json-values/],
  [Buffer.from('[\n{\n"a":"é"}]', 'latin1'), /line 3 is not UTF-8/],
])('%j is rejected with its line', async (content, message) => {
  await expect(readInput(content, { jsonArray: true })).rejects.toThrow(message)
})

const READING = { sensor: 's1', value: 21.5, tags: ['}'] }
const [COMPACT, INDENTED] = [JSON.stringify(READING), JSON.stringify(READING, null, 2)]

test.each([
  [`${INDENTED}\n`, 1, 1],
  [`${INDENTED}\r\n\ufeff${INDENTED}`, 1, 2],
  [`${COMPACT}${COMPACT} ${COMPACT}`, 1, 3],
  [`${COMPACT.replace(',', ',\n ')}\n`, 1, 1],
  [`${`${COMPACT}\n`.repeat(2000)}${INDENTED}`, 2001, 2001],
])(
  'objects that are not one per line need an option, and then arrive whole (%#)',
  async (content, line, count) => {
    await expect(readInput(content, {})).rejects.toThrow(new RegExp(`line ${line} .*--json-values.*--lines`))
    await expect(readInput(content, { json: true })).rejects.toThrow(/"sensor".*--json-values/)
    expect((await readInput(content, { jsonValues: true })).values).toEqual(Array(count).fill(COMPACT))
  },
)

test.each([PRETTY, '[{"a":1},{"a":2}]\n\n', '[{"a":1},\n{"a":2}]', '[1,\n2]', '{"a":1},\n{"a":2}'])(
  '%j becomes lines only with --lines',
  async (content) => {
    await expect(readInput(content, {})).rejects.toThrow(/line 1 .*--json-array.*--lines/)
    expect((await readInput(content, { lines: true })).values[0]).toBe(content.split(/\r?\n/)[0])
  },
)

test.each([
  'id;name\n1;Ann\n',
  '{"a":1,"b":"{"}\n{"a":3,"b":4}\n',
  '[1,2]\n[3,4]\n',
  '[INFO] [main] up\n[12:00] [main] down\n[1] {"a":1}\n',
  '{not json\n{"cut off\n',
])('without an option, %j stays lines', async (content) => {
  expect(await readInput(content, {})).toMatchObject({ values: content.trimEnd().split('\n'), remarks: '' })
})
