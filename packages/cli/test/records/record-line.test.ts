import { describe, expect, test } from 'vitest'
import { toPrintedRecord } from '../../src/records/record-format.ts'
import { createLineParser, type LineRecord } from '../../src/records/record-line.ts'

const plain = { keySeparator: null, nullText: null, json: false }
const json = createLineParser({ ...plain, json: true })

function split(line: string): LineRecord | null {
  return createLineParser({ ...plain, keySeparator: ':' })(Buffer.from(line), 1)
}

function text(bytes: Uint8Array | string | null): string | null {
  return bytes === null ? null : Buffer.from(bytes).toString()
}

describe('a plain line', () => {
  test('is the value, separators and all', () => {
    const { key, value } = createLineParser(plain)(Buffer.from('a:b'), 1)!
    expect([key, text(value)]).toEqual([null, 'a:b'])
  })

  test('is split at the first separator', () => {
    const { key, value } = createLineParser({ ...plain, keySeparator: '::' })(Buffer.from('k::v::w'), 1)!
    expect([text(key), text(value)]).toEqual(['k', 'v::w'])
  })

  test('without the separator is refused with its number', () => {
    expect(() => createLineParser({ ...plain, keySeparator: ':' })(Buffer.from('kv'), 7)).toThrow(
      'line 7 has no key separator ":"',
    )
  })

  test('that is empty is no record where a record has a key', () => {
    expect([split(''), split('  '), createLineParser(plain)(Buffer.from(''), 1)?.value?.length]).toEqual([
      null,
      null,
      0,
    ])
  })

  test('can say null', () => {
    const { key, value } = createLineParser({ ...plain, keySeparator: ':', nullText: 'NULL' })(
      Buffer.from('k:NULL'),
      1,
    )!
    expect([text(key), value]).toEqual(['k', null])
  })
})

describe('a line of JSON', () => {
  test('is what consume prints', () => {
    const bytes = Uint8Array.from([0xff, 0xfe])
    const record = { offset: 3, timestamp: 5, key: bytes, value: null, headers: [{ key: 'h', value: bytes }] }
    const parsed = json(Buffer.from(JSON.stringify(toPrintedRecord(record))), 1)!
    expect(parsed.key).toEqual(Buffer.from(bytes))
    expect(parsed.value).toBe(null)
    expect(parsed.timestamp).toBe(5)
    expect(parsed.headers).toEqual([['h', Buffer.from(bytes)]])
  })

  test('may be of a record without a timestamp, which gets one', () => {
    expect(json(Buffer.from('{"value":"x","timestamp":-1}'), 1)).not.toHaveProperty('timestamp')
  })

  test('may have any JSON as value, and headers as an object', () => {
    const parsed = json(Buffer.from('{"value":{"a":1},"headers":{"h":"x"},"partition":2}'), 1)
    expect(parsed).toEqual({ key: null, value: '{"a":1}', headers: [['h', 'x']], partition: 2 })
  })

  test('keeps numbers that are too large or too exact for JavaScript', () => {
    const value = '{"id":12345678901234567890,"rate":0.12345678901234567891,"far":1e400,"near":[1.5,-0.25]}'
    expect(json(Buffer.from(`{"value":${value},"partition":2}`), 1)).toMatchObject({ value, partition: 2 })
  })

  test('keeps numbers as they are written, and names in their order', () => {
    const value = '{"price":12.50,"share":1.0,"10":"b","2":"a","cents":90071992547409.93}'
    expect(json(Buffer.from(`{"value": ${value.replaceAll(',', ' , ')}}`), 1)).toMatchObject({ value })
    expect(json(Buffer.from('{"key":7.0,"value":1.10,"headers":{"a":2.0}}'), 1)).toEqual({
      key: '7.0',
      value: '1.10',
      headers: [['a', '2.0']],
    })
  })

  test('may have its timestamp as a time, UTC where it names no zone', () => {
    const timestamp = Date.UTC(2026, 10, 23, 8)
    for (const time of ['2026-11-23T08:00', '2026-11-23T09:00+01:00', timestamp])
      expect(json(Buffer.from(JSON.stringify({ value: 'x', timestamp: time })), 1)).toMatchObject({
        timestamp,
      })
  })

  test.each([
    '"topic":"t","offset":3,"partition":0',
    '"topic":"t","headers":[]',
    '"type":"record","offset":3,"key":null',
  ])('may have the fields %s, which commands print', (fields) =>
    expect(json(Buffer.from(`{${fields},"value":1}`), 1)).toMatchObject({ value: '1' }),
  )

  test.each([
    ['{"Key":"a","value":1}', 'line 4 has a field "Key": is it "key"?'],
    ['{"value":1,"header":{}}', 'line 4 has a field "header": is it "headers"?'],
    ['{"value":1,"unit":"C","headers":[]}', 'line 4 has a field "unit", which a record does not have'],
    ['{"value":1,"type":"heat","partition":0}', 'line 4 has a field "type"'],
    ['{"value":1,"topic":"hall/1"}', 'line 4 has a field "topic"'],
    ['{"value":1,"offset":2}', 'line 4 has a field "offset"'],
    ['{"value":1,"decoded":true}', 'line 4 has a field "decoded"'],
    ['{"value":1,"headers":[{"key":"a","text":"b"}]}', 'line 4 has a header with other fields'],
    ['{"value":1,"value":2}', 'line 4 has "value" twice'],
    ['{"value":{"base64":"this is no base64!"}}', 'line 4 has a value whose "base64" is not valid base64'],
    ['{"value":"cut \\ud83d"}', 'line 4 has a value with half a character'],
    ['{"value":1,"timestamp":1797998655}', /^line 4 has the timestamp 1797998655, .* looks like seconds/],
    ['{"value":1,"timestamp":"2026-02-31"}', 'line 4 has a timestamp that is'],
    ['[{"value":1}]', 'line 4 is not an object with a "value"'],
    ['{', /line 4 is not JSON/],
    ['[]', /line 4 is not an object with a "value"/],
    ['{"value":1,"headers":[{}]}', /line 4 has a header without "key"/],
    ['{"value":1,"headers":3}', /line 4 has "headers" that are not an object/],
    ['{"value":1,"partition":-1}', /line 4 has a partition that is not a whole number/],
  ])('%s is refused', (line, message) => {
    expect(() => json(Buffer.from(line), 4)).toThrow(message)
  })
})
