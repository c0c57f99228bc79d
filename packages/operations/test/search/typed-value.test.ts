import { loadFormatTools } from '@millrace/schemas/tools'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { jsonConditionOf } from '../../src/search/json-condition.ts'

/** Encodes the JSON, and returns a function that filters the record as a search does. */
async function record(type, schema, json) {
  const tools = await loadFormatTools(type)
  const source = { text: typeof schema === 'string' ? schema : JSON.stringify(schema), imports: [] }
  const payload = Buffer.from(tools.jsonEncoder(source)(json))
  const [decoded, shape] = [tools.jsonDecoder(source)(payload, 0), tools.shapes(source).ofPayload(payload, 0)]
  return (filter) => jsonConditionOf(filter)(decoded, shape)
}

const avroRecord = (name, fields) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})
const avro = await record(
  'AVRO',
  avroRecord('Order', {
    cents: 'long',
    id: 'long',
    paid: 'boolean',
    code: 'string',
    note: 'string',
    weight: 'float',
    tip: ['null', 'long'],
    at: { type: 'long', logicalType: 'timestamp-micros' },
    parts: { type: 'array', items: avroRecord('Part', { count: 'long' }) },
    price: ['null', { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }],
    day: { type: 'int', logicalType: 'date' },
    opens: { type: 'int', logicalType: 'time-millis' },
    either: ['int', 'long'],
    way: [avroRecord('Card', { fee: 'int' }), avroRecord('Cash', { fee: 'int' })],
  }),
  `{"cents":1250,"id":9007199254740993,"paid":false,"code":"007","note":"","weight":0.1,"tip":null,
    "at":"2024-12-31T23:00:00.000001Z","parts":[{"count":0},{"count":10}],"price":"12345678901234567890.30",
    "day":"2024-12-31","opens":"09:30:00.5","either":{"long":7},"way":{"Cash":{"fee":3}}}`,
)
const protobuf = await record(
  'PROTOBUF',
  `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "confluent/type/decimal.proto";
  message Order {
    message Part { int64 count = 1; }
    enum State { NEW = 0; PAID = 1; }
    int64 cents = 1; uint64 id = 2; bool paid = 3; string code = 4; string note = 5; float weight = 6; optional int64 tip = 7;
    google.protobuf.Timestamp at = 8; repeated Part parts = 9; State state = 10; sint64 order_total = 11; Part main = 12;
    map<string, int64> stock = 13; double ratio = 14; confluent.type.Decimal price = 15;
  }`,
  `{"cents":1250,"id":9007199254740993,"code":"007","weight":0.1,"at":"2024-12-31T23:00:00.000001Z",
    "parts":[{},{"count":10}],"orderTotal":-20,"stock":{"pens":100},"ratio":"Infinity","price":{"value":"+zI=","scale":2}}`,
)

describe('a JSON condition', () => {
  it.each([
    ['$.cents > 900', true],
    ['$.cents < 900', false],
    ['$.cents > "900"', true],
    ['$.cents = 1250.0', true],
    ['$.cents > abc', false],
    ['$.id = 9007199254740993', true],
    ['$.id = 9007199254740992', false],
    ['$.id > 9007199254740992', true],
    ['$.paid = false', true],
    ['$.paid != true', true],
    ['$.cents', true],
    ['$.code = 007', true],
    ['$.code = 7', false],
    ['$.note = ""', true],
    ['$.weight = 0.1', true],
    ['$.weight > 0.1', false],
    ['$.tip = null', true],
    ['$.tip = 0', false],
    ['$.tip != 5', true],
    ['$.tip < 5', false],
    ['$.at > 2024-12-31T23:00:00Z', true],
    ['$.at = 2025-01-01T00:00:00.000001+01:00', true],
    ['$.at < 2025-01-01T00:30+0200', false],
    ['$.at < 2025-01-01', true],
    ['$.at >= 2024-12', true],
    ['$.at > 5', false],
    ['$.at > 1735686000', true],
    ['$.at < 1735686000001', true],
    ['$.at = 1735686000000001', true],
    ['$.parts[0].count = 0', true],
    ['$.parts[*].count > 9', true],
    ['$.parts[0][*] = 0', true],
    ['$.parts[2].count = 0', false],
    ['$.other = null', false],
  ])('%s is %s for Avro and for Protobuf', (filter, isMet) => {
    expect([avro(filter), protobuf(filter)]).toEqual([isMet, isMet])
  })

  it.each([
    ['$.price > 9', true],
    ['$.price = 12345678901234567890.3', true],
    ['$.price = 12345678901234567890.31', false],
    ['$.price < 12345678901234567890.31', true],
    ['$.day = 2024-12-31', true],
    ['$.day < 2024-12-31T00:00:01Z', true],
    ['$.opens > 9:30', true],
    ['$.opens = 09:30:00.5', true],
    ['$.opens = 34200500', true],
    ['$.opens > 12:00', false],
    ['$.either > 6', true],
    ['$.either.long = 7', true],
    ['$.either.int', false],
    ['$.way.fee = 3', true],
    ['$.way.Cash.fee = 3', true],
    ['$.way.Card.fee = 3', false],
  ])('%s is %s for decimals, dates and unions in Avro', (filter, isMet) => {
    expect(avro(filter)).toBe(isMet)
  })

  it.each([
    ['$.state = NEW', true],
    ['$.order_total < -3', true],
    ['$.orderTotal > -100', true],
    ['$.stock.pens > 20', true],
    ['$.stock.inks = 0', false],
    ['$.ratio > 1e300', true],
    ['$.tip', false],
    ['$.paid', false],
    ['$.price = -12.3', true],
    ['$.price > -12.29', false],
    ['$.price.scale = 2', true],
    ['$.tip ~ null', false],
    ['$.main = null', true],
    ['$.main.count = 0', false],
  ])('%s is %s for the defaults and names of Protobuf', (filter, isMet) => {
    expect(protobuf(filter)).toBe(isMet)
  })

  it('compares a date-time of JSON Schema across time zones, and does not take an absent field for null', async () => {
    const properties = { at: { type: 'string', format: 'date-time' }, n: { type: 'number' }, tip: {} }
    const meets = await record(
      'JSON',
      { properties },
      '{"at":"2025-01-01T01:00:00+02:00","n":9007199254740993}',
    )
    expect(['$.at < 2025-01-01', '$.n > 9007199254740992', '$.tip = null'].map(meets)).toEqual([
      true,
      true,
      false,
    ])
  })

  it.each([
    ['{"a":"12.30"}', '$.a > 9', true],
    ['{"a":"12.30"}', '$.a > "9"', false],
    ['{"a":"12.30"}', '$.a = 12.3', false],
    ['{"a":"12.30"}', '$.a = 12.30', true],
    ['{"a":0.10000000000000001}', '$.a = 0.1', true],
    ['{"a":1234567890123456.789}', '$.a = 1234567890123456.788', false],
    ['{"a":[1,12345678901234567890]}', '$.a = [1, 12345678901234567890]', true],
  ])('without a schema, finds %s with %s: %s', (json, filter, isMet) => {
    expect(jsonConditionOf(filter)(json)).toBe(isMet)
  })

  it('orders decimals of any length like their unscaled integers', () => {
    const unscaled = fc.bigInt({ min: -(10n ** 25n), max: 10n ** 25n })
    const shape = { kind: 'array', items: { kind: 'decimal' } }
    const print = (n) =>
      `${n < 0n ? '-' : ''}${String(n < 0n ? -n : n)
        .padStart(4, '0')
        .replace(/\d{3}$/, '.$&')}`
    fc.assert(
      fc.property(unscaled, fc.oneof(unscaled, fc.bigInt({ min: -2n, max: 2n })), (one, step) => {
        const meets = (operator) =>
          jsonConditionOf(`$[0] ${operator} ${print(one + step)}`)(`["${print(one)}"]`, shape)
        expect(['<', '=', '>'].map(meets)).toEqual([step > 0n, step === 0n, step < 0n])
      }),
    )
  })
})
