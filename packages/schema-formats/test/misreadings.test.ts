import type { SchemaSource } from '@millrace/registry'
import { describe, expect, test } from 'vitest'
import { avroFormat } from '../src/avro/avro-format.ts'
import { jsonFormat } from '../src/json/json-format.ts'
import { protobufFormat } from '../src/protobuf/protobuf-format.ts'
import type { Misreading, SchemaFormat } from '../src/schema-format.ts'
import { proto3 } from './protobuf/sample-files.ts'

const summary = (found: Iterable<Misreading>): string =>
  Array.from(found, ({ severity, rule, path }) => `${severity} ${rule} ${path}`).join(', ')

/** Also checks that the registry accepts the change, and that a schema reads its own values. */
function misreadings(format: SchemaFormat, older: SchemaSource, newer: SchemaSource): string {
  expect(format.compare({ older, newer, direction: 'BACKWARD', policy: 'LENIENT' })).toEqual([])
  expect(summary(format.findMisreadings({ older: newer, newer, direction: 'BACKWARD' }))).toBe('')
  return summary(format.findMisreadings({ older, newer, direction: 'BACKWARD' }))
}

const sourceOf = (schema: unknown, ...imports: object[]): SchemaSource => ({
  text: JSON.stringify(schema),
  imports: imports.map((each, index) => ({ name: `import ${index}`, text: JSON.stringify(each) })),
})

describe('Avro', () => {
  const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 10, scale: 2 }
  const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
  const withField = (type: unknown, more: object = {}): SchemaSource =>
    sourceOf(record('R', { name: 'a', type, ...more }))
  const time = (logicalType: string): object => ({ type: 'long', logicalType })
  const suit = (...symbols: string[]): object => ({ type: 'enum', name: 'E', symbols, default: 'A' })

  test.for<[writer: unknown, reader: unknown, expected: string]>([
    ['string', DECIMAL, 'wrong LOGICAL_TYPE_CHANGED R.a'],
    [['null', 'string'], ['null', DECIMAL], 'wrong LOGICAL_TYPE_CHANGED R.a'],
    ['string', [DECIMAL, 'string'], ''],
    [
      { type: 'map', values: 'string' },
      { type: 'map', values: ['null', DECIMAL] },
      'wrong LOGICAL_TYPE_CHANGED R.a[]',
    ],
    [time('timestamp-millis'), time('timestamp-micros'), 'unsafe LOGICAL_TYPE_CHANGED R.a'],
    ['long', time('timestamp-millis'), 'doubtful LOGICAL_TYPE_CHANGED R.a'],
    ['long', 'double', 'doubtful INEXACT_PROMOTION R.a'],
    ['int', 'long', ''],
    [suit('A', 'B'), suit('A'), 'doubtful ENUM_SYMBOL_REMOVED R.a'],
    [
      record('x.P'),
      [record('x.P', { name: 'n', type: 'int' }), record('y.P')],
      'wrong UNION_BRANCH_UNREADABLE R.a',
    ],
  ])('%j read as %j', ([writer, reader, expected]) => {
    expect(misreadings(avroFormat, withField(writer), withField(reader))).toBe(expected)
  })

  test('follows references, aliases, recursion and the direction', () => {
    const order = (name: string, type: unknown): SchemaSource =>
      sourceOf(
        record('R', { name: 'next', type: ['null', 'R'] }, { name: 'price', type: 'Money' }),
        record('Money', { name, aliases: ['amount', 'sum'], type }),
      )
    const [older, newer] = [order('amount', DECIMAL), order('sum', 'bytes')]
    expect(misreadings(avroFormat, older, newer)).toBe('unsafe LOGICAL_TYPE_CHANGED R.price.sum')
    expect(summary(avroFormat.findMisreadings({ older, newer, direction: 'FORWARD' }))).toBe(
      'wrong LOGICAL_TYPE_CHANGED R.price.amount',
    )
  })

  test('a bad default is wrong if old records need it, and a changed one is doubtful', () => {
    const empty = sourceOf(record('R'))
    expect(misreadings(avroFormat, empty, withField('string', { default: null }))).toBe(
      'wrong INVALID_DEFAULT R.a',
    )
    expect(misreadings(avroFormat, empty, withField(DECIMAL, { default: '0.00' }))).toBe(
      'wrong DECIMAL_DEFAULT_AS_TEXT R.a',
    )
    expect(misreadings(avroFormat, withField('int', { default: 1 }), withField('int', { default: 2 }))).toBe(
      'doubtful DEFAULT_CHANGED R.a',
    )
  })

  test.for<[type: unknown, value: unknown, isValid: boolean]>([
    [['null', 'string'], 'a', true],
    [['string', 'null'], null, true],
    [['null', 'int'], 'null', false],
    ['int', 2 ** 31, false],
    ['long', 2 ** 31, true],
    ['long', 1.5, false],
    ['long', '1', false],
    ['double', 'NaN', true],
    ['boolean', 'true', false],
    ['bytes', '€', false],
    [DECIMAL, 0, false],
    [DECIMAL, '\u0000', true],
    [{ type: 'fixed', name: 'F', size: 2 }, 'a', false],
    [suit('A'), 'B', false],
    [{ type: 'array', items: 'int' }, [1, null], false],
    [{ type: 'map', values: 'int' }, [], false],
    [record('P', { name: 'n', type: 'int', default: 1 }), { other: 1 }, true],
    [record('P', { name: 'n', type: 'int', default: 1 }), { n: null }, false],
    [record('P', { name: 'n', type: 'int' }), {}, false],
    ['R', {}, false],
  ])('%j with the default %j is valid: %s', ([type, value, isValid]) => {
    expect(summary(avroFormat.checkDefaults(withField(type, { default: value })))).toBe(
      isValid ? '' : 'unsafe INVALID_DEFAULT R.a',
    )
  })

  test.for<[type: unknown, value: number, expected: string]>([
    [{ type: 'int', logicalType: 'date' }, 20_241_231, 'wrong IMPLAUSIBLE_DEFAULT R.a'],
    [{ type: 'int', 'connect.name': 'io.debezium.time.Date' }, 20_241_231, 'wrong IMPLAUSIBLE_DEFAULT R.a'],
    [['null', time('timestamp-millis')], 1_735_603_200, 'wrong IMPLAUSIBLE_DEFAULT R.a'],
    [time('timestamp-millis'), 2_678_400_000, 'doubtful IMPLAUSIBLE_DEFAULT R.a'],
    [time('timestamp-millis'), 253_402_300_799_999, ''],
    [time('timestamp-micros'), -1, ''],
    ['int', 20_241_231, ''],
  ])('a new %j with the default %j', ([type, value, expected]) => {
    expect(misreadings(avroFormat, sourceOf(record('R')), withField(type, { default: value }))).toBe(expected)
  })

  test("a reference's defaults are not checked again", () => {
    expect(
      avroFormat.checkDefaults(
        sourceOf(['null', 'P'], record('P', { name: 'n', type: 'int', default: null })),
      ),
    ).toEqual([])
  })

  test.for<[type: unknown, value: unknown, spelling: string]>([
    [DECIMAL, '0.00', String.raw`"\u0000"`],
    [['null', DECIMAL], '12.3', String.raw`"\u0004\u00ce"`],
    [DECIMAL, 'AA==', String.raw`"\u0000"`],
    [DECIMAL, -1, String.raw`"\u009c"`],
    [{ ...DECIMAL, type: 'fixed', name: 'F', size: 2 }, '0', String.raw`"\u0000\u0000"`],
  ])('a decimal %j with the default %j is told the spelling', ([type, value, spelling]) => {
    expect(avroFormat.checkDefaults(withField(type, { default: value }))).toMatchObject([
      { severity: 'unsafe', remedy: expect.stringContaining(spelling) },
    ])
  })
})

describe('Protobuf', () => {
  const message = (body: string): SchemaSource => proto3(`message M { ${body} }`)
  const proto2 = (body: string): SchemaSource => ({ text: `message M { ${body} }`, imports: [] })
  const withEnum = (values: string): string => `enum E { ${values} } E a = 1;`

  test.for([
    ['int32 a = 1;', 'int64 a = 1;', ''],
    ['uint32 a = 1; string b = 2;', 'int64 a = 1; repeated bytes b = 2; bool c = 3;', ''],
    ...[
      'int64 int32',
      'int32 uint32',
      'int32 uint64',
      'uint64 int64',
      'sint64 sint32',
      'sfixed32 fixed32',
      'int32 bool',
      'bytes string',
    ].map((types) => [
      ...types.split(' ').map((type) => `${type} a = 1;`),
      'unsafe FIELD_SCALAR_NARROWED M.a',
    ]),
    ['map<int64, bool> a = 1;', 'map<int32, bool> a = 1;', 'unsafe FIELD_SCALAR_NARROWED M.a'],
    ['repeated string a = 1;', 'string a = 1;', 'unsafe FIELD_LABEL_NARROWED M.a'],
    ['bool a = 1;', 'int32 a = 1;', 'doubtful FIELD_MEANING_CHANGED M.a'],
    ['int32 a = 1;', withEnum('X = 0;'), 'doubtful FIELD_MEANING_CHANGED M.a'],
    [
      'bool a = 1; bool b = 2;',
      'bool a = 2; bool b = 1;',
      'wrong FIELD_NUMBER_CHANGED M.a, wrong FIELD_NUMBER_CHANGED M.b',
    ],
    ['bool a = 1;', 'bool a = 2;', 'unsafe FIELD_NUMBER_CHANGED M.a'],
    ['bool a = 1;', 'string a = 2;', 'doubtful FIELD_NUMBER_CHANGED M.a'],
    ['bool a = 1;', 'bool b = 1; bool a = 2;', 'unsafe FIELD_NUMBER_CHANGED M.a'],
    ['bool a = 1;', 'bool old_a = 1; string a = 2;', 'doubtful FIELD_NUMBER_CHANGED M.a'],
    ['bool a = 1;', 'bool b = 1;', 'doubtful FIELD_NAME_CHANGED M.a'],
    ['reserved 1 to 3;', 'bool a = 3;', 'doubtful RESERVED_NUMBER_USED M.a'],
    [withEnum('X = 0;'), withEnum('X = 0; Y = 1;'), ''],
    [withEnum('X = 0; Y = 1;'), withEnum('X = 0; Z = 1; Y = 2;'), 'wrong ENUM_CONST_RENUMBERED M.a'],
    [withEnum('X = 0; Y = 1;'), withEnum('X = 0;'), 'doubtful ENUM_CONST_CHANGED M.a'],
  ])('{ %s } read as { %s }', ([writer, reader, expected]) => {
    expect(misreadings(protobufFormat, message(writer!), message(reader!))).toBe(expected)
  })

  test.for([
    ['optional int32 a = 1 [default = 1];', 'optional int64 a = 1 [default = 1];', ''],
    ['optional int32 a = 1;', 'optional int32 a = 1 [default = 1];', 'unsafe DEFAULT_CHANGED M.a'],
    [
      'enum E { X = 1; Y = 2; } optional E a = 1;',
      'enum E { Y = 2; X = 1; } optional E a = 1;',
      'unsafe DEFAULT_CHANGED M.a',
    ],
  ])('in proto2, { %s } read as { %s }', ([writer, reader, expected]) => {
    expect(misreadings(protobufFormat, proto2(writer!), proto2(reader!))).toBe(expected)
  })

  test('follows imports and the direction', () => {
    const [older, newer] = ['int32', 'int64'].map((type) =>
      proto3('import "m"; message M { Money price = 1; }', { m: `message Money { ${type} cents = 1; }` }),
    )
    expect(
      summary(protobufFormat.findMisreadings({ older: older!, newer: newer!, direction: 'FORWARD' })),
    ).toBe('unsafe FIELD_SCALAR_NARROWED Money.cents')
  })
})

describe('JSON Schema', () => {
  const object = (a: object, more: object = {}): object => ({ type: 'object', properties: { a }, ...more })
  const count = (value?: unknown): object => ({ type: 'integer', default: value })
  const nested = (value: number): object => ({
    definitions: { item: object(count(value), { additionalProperties: { $ref: '#' } }) },
    ...object({ anyOf: [{ type: 'null' }, { type: 'array', items: { $ref: '#/definitions/item' } }] }),
  })

  test.for<[writer: object, reader: object, expected: string]>([
    [object(count(1)), object(count(2)), 'unsafe DEFAULT_CHANGED a'],
    [nested(1), nested(2), 'unsafe DEFAULT_CHANGED a[].a'],
    [object(count(1)), object(count()), 'doubtful DEFAULT_CHANGED a'],
    [object(count()), object(count(1)), ''],
    [object(count(1), { required: ['a'] }), object(count(2)), ''],
    [
      object({ title: 'io.debezium.time.Timestamp' }),
      object({ title: 'io.debezium.time.MicroTimestamp' }),
      'doubtful LOGICAL_TYPE_CHANGED a',
    ],
  ])('%j read as %j', ([writer, reader, expected]) => {
    expect(misreadings(jsonFormat, sourceOf(writer), sourceOf(reader))).toBe(expected)
  })

  test('an invalid default is doubtful, and null stands for none', () => {
    const check = (a: object): string => summary(jsonFormat.checkDefaults(sourceOf(object(a))))
    expect([count('1'), { ...count(0), minimum: 1 }].map(check)).toEqual(
      Array(2).fill('doubtful INVALID_DEFAULT a'),
    )
    expect([count(1), count(null)].map(check)).toEqual(['', ''])
  })
})
