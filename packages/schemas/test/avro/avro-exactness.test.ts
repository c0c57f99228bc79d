import { describe, expect, test, vi } from 'vitest'
import { avroCodec } from '../../src/avro/avro-codec.ts'
import { avroTools } from '../../src/avro/avro-tools.ts'
import { record, source } from './schemas.ts'

const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const decimal = (scale: number): object => ({ ...logical('bytes', 'decimal'), precision: 10, scale })
const DATE = logical('int', 'date')
const MILLIS = logical('long', 'timestamp-millis')
const MICROS = logical('long', 'timestamp-micros')
const connect = (type: string, name: string): object => ({ type, 'connect.name': name })
const CONNECT_DECIMAL = {
  ...connect('bytes', 'org.apache.kafka.connect.data.Decimal'),
  'connect.parameters': { scale: '2' },
}
const withDefault = (type: unknown, fallback: unknown): object => ({
  ...record({}),
  fields: [{ name: 'a', type, default: fallback }],
})

function roundTrip(writer: unknown, value: unknown, reader = writer): unknown {
  const stored = avroCodec(JSON.stringify(writer)).encode(value, Buffer.of())
  return avroCodec(JSON.stringify(reader)).decoderFor(source(writer))(Buffer.from(stored), 0)
}

describe('the serde', () => {
  const fields = [
    { name: 'orderId', type: 'int', default: 0, aliases: ['number'] },
    { name: 'address1', type: 'string', default: '' },
    { name: 'quantity', type: 'int', default: 1 },
  ]
  const lines = record({ lines: { type: 'array', items: { ...record({}, 'Line'), fields } } })

  test.each([
    ['order_id', 'did you mean orderId?'],
    ['qauntity', 'did you mean quantity?'],
    ['number', 'remove it, or add it to the schema'],
  ])('rejects the unknown property %s, unless it is undefined', (key, remedy) => {
    const write = (held: unknown): unknown => roundTrip(lines, { lines: [{ orderId: 1, [key]: held }] })
    for (const held of [5, null])
      expect(() => write(held)).toThrow(`lines[0].${key}: Line has no such field; ${remedy}`)
    expect(write(undefined)).toEqual({ lines: [{ orderId: 1, address1: '', quantity: 1 }] })
  })

  test('rejects a number that a float would turn into an infinity', () => {
    expect(() => roundTrip(record({ a: 'float' }), { a: 1e39 })).toThrow(/^a: .*float can hold/)
  })

  test('rounds an integer to a float, unless the union has a long', () => {
    expect(roundTrip('float', 2 ** 24 + 1)).toBe(2 ** 24)
    expect(roundTrip(['float', 'long'], 2 ** 24 + 1)).toBe(2n ** 24n + 1n)
  })
})

describe('a reader with another type', () => {
  const read = (writer: unknown, a: unknown, reader: unknown): unknown =>
    (roundTrip(record({ a: writer }), { a }, record({ a: ['null', reader] })) as { a: unknown }).a

  test.each([
    ['string', '12.30', decimal(2)],
    [decimal(2), '0.65', 'string'],
    [MICROS, 5001n, MILLIS],
    [MILLIS, 5, logical('long', 'local-timestamp-millis')],
    [logical('int', 'time-millis'), 86_400_000, DATE],
    [{ type: 'long', 'connect.name': 'io.debezium.time.MicroTimestamp' }, 5n, MILLIS],
    ['int', 20_241_231, DATE],
    ['long', 1_735_603_200, MILLIS],
    ['bytes', Buffer.of(0xff), 'string'],
  ])('fails with the field instead of misreading %j (%#)', (writer, value, reader) => {
    expect(() => read(writer, value, reader)).toThrow(/^a: /)
  })

  test.each([
    [DATE, '2024-12-31', MILLIS, new Date('2024-12-31')],
    ['long', 1_735_603_200_000, MILLIS, new Date('2024-12-31')],
    ['int', 20_088, DATE, '2024-12-31'],
    ['long', 2n ** 60n, 'double', 2 ** 60],
    ['long', 2n ** 53n + 1n, 'double', 2 ** 53],
    ['int', 2 ** 24 + 1, 'float', 2 ** 24 + 1],
    ['bytes', Buffer.from('\uFFFD'), 'string', '\uFFFD'],
  ])('gets the value of %j (%#)', (writer, value, reader, expected) => {
    expect(read(writer, value, reader)).toEqual(expected)
  })

  test.each([
    [decimal(2), '0.00'],
    [DATE, 20_241_231],
    [DATE, '2024-12-31'],
  ])('never uses the misread default of %j', (type, fallback) => {
    const schema = withDefault(type, fallback)
    expect(() => roundTrip(record({}), {}, schema)).toThrow(/^a: .*default is invalid/)
    expect(() => roundTrip(schema, {})).toThrow(/^a: .*default is invalid/)
  })

  test("uses a decimal's default whose byte happens to be a digit", () => {
    expect(roundTrip(record({}), {}, withDefault(decimal(2), '2'))).toEqual({ a: '0.50' })
  })
})

describe('JSON input', () => {
  function show(type: unknown, json: string, warn = vi.fn()): string {
    const schema = source(record({ a: type }))
    const encode = avroTools.jsonEncoder(schema, undefined, warn)
    encode(`{"a":${json}}`)
    return avroTools
      .jsonDecoder(schema)(Buffer.from(encode(`{"a":${json}}`)), 0)
      .slice(5, -1)
  }

  test.each([
    [DATE, '20241231'],
    [DATE, '241231'],
    [DATE, '1735603200'],
    [DATE, '"2024-12-31T10:00:00Z"'],
    [MILLIS, '1735603200'],
    [MILLIS, '20241231235959'],
    [MILLIS, '1735603200000000'],
    [MILLIS, '"2024-12-31T10:00:00"'],
    [MICROS, '1735603200000'],
    [['null', connect('int', 'io.debezium.time.Date')], '20241231'],
    [connect('int', 'org.apache.kafka.connect.data.Date'), '20241231'],
    [logical('int', 'time-millis'), '"24:30"'],
    ['float', '1e39'],
    ['double', '1e309'],
    ['string', String.raw`"\ud83d"`],
    ['int', '1, "a": 2'],
  ])('for %j rejects %s', (type, json) => {
    expect(() => show(type, json)).toThrow(/^a: /)
  })

  test.each([
    ['float', '16777217', '16777216'],
    ['double', '9007199254740993', '9007199254740992'],
  ])('for %j rounds %s without a warning', (type, json, rounded) => {
    const warn = vi.fn()
    expect(show(type, json, warn)).toContain(rounded)
    expect(warn).not.toHaveBeenCalled()
  })

  test('an object that fits two records must name its branch', () => {
    const union = [record({ id: 'int' }, 'Made'), record({ id: 'int' }, 'Gone')]
    expect(() => show(union, '{"id":1}')).toThrow('R.a fits both Made and Gone: name the branch')
    expect(show(union, '{"Gone":{"id":1}}')).toBe('{"Gone":{"id":1}}')
  })

  const [FLOAT, LONG] = [record({ v: 'float' }, 'A'), record({ v: 'long' }, 'B')]
  const NESTED = record({ v: ['null', 'float', 'double'] }, 'A')

  test.each([
    [['float', 'double'], '9007199254740994', '{"double":9007199254740994}'],
    [[FLOAT, LONG], '{"v":16777217}', '{"B":{"v":16777217}}'],
    [[NESTED, LONG], '{"v":9007199254740993}', '{"B":{"v":9007199254740993}}'],
    [[{ type: 'map', values: 'float' }, LONG], '{"v":16777217}', '{"B":{"v":16777217}}'],
  ])('for %j takes the branch that keeps the integer in %s', (type, json, shown) => {
    const warn = vi.fn()
    expect([show(type, json, warn), warn.mock.calls]).toEqual([shown, []])
  })

  test.each([
    [['null', 'float'], '16777217', '16777216'],
    [['float', 'double'], '9007199254740993', '{"float":'],
    [[FLOAT, record({ w: 'long' }, 'B')], '{"v":16777217}', '16777216'],
  ])('for %j rounds %s in the first branch that fits', (type, json, rounded) => {
    expect(show(type, json)).toContain(rounded)
  })

  test.each([
    [DATE, '2932896', '"9999-12-31"'],
    [connect('int', 'io.debezium.time.Date'), '20088', '20088'],
    [connect('long', 'io.debezium.time.NanoTimestamp'), '1735603200000000001', '1735603200000000001'],
    [CONNECT_DECIMAL, '"2"', '"2"'],
    [MILLIS, '0', '"1970-01-01T00:00:00.000Z"'],
    [['null', logical('int', 'time-millis')], '"00:01:00.5"', '60500'],
    [[logical('int', 'time-millis'), 'string'], '"00:01"', '"00:01"'],
    [['float', 'double'], '0.1', '{"double":0.1}'],
    [['float', 'double'], '1e300', '{"double":1e+300}'],
    [['double', 'long'], '9007199254740993', '{"long":9007199254740993}'],
    [[DATE, 'long'], '20241231', '{"long":20241231}'],
    [[decimal(2), 'string'], '"007"', '{"string":"007"}'],
    [['bytes', 'string'], '"é"', '{"string":"é"}'],
    [['double', 'string'], '"NaN"', '{"string":"NaN"}'],
    ['double', '0.10000000000000001', '0.1'],
    ['float', '3.14159265358979', '3.1415927'],
  ])('for %j takes %s without a warning', (type, json, shown) => {
    const warn = vi.fn()
    expect(show(type, json, warn)).toBe(shown)
    expect(warn).not.toHaveBeenCalled()
  })

  test.each([
    [CONNECT_DECIMAL, '"12.30"', '"12.30"'],
    [connect('long', 'io.debezium.time.Timestamp'), '1735603200', '1735603200'],
    [connect('long', 'io.debezium.time.MicroTimestamp'), '1735603200000', '1735603200000'],
    [MILLIS, '2678400000', '"1970-02-01T00:00:00.000Z"'],
  ])('for %j takes %s with one warning', (type, json, shown) => {
    const warn = vi.fn()
    expect(show(type, json, warn)).toBe(shown)
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/^R\.a\b/)]])
  })
})
