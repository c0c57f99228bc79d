import type { Direction, SchemaSource } from '@millrace/registry'
import { expect, test } from 'vitest'
import { protobufFormat } from '../../src/protobuf/protobuf-format.ts'
import type { Incompatibility } from '../../src/schema-format.ts'
import { proto3, repeated } from './sample-files.ts'

const compare = (
  older: SchemaSource,
  newer: SchemaSource,
  direction: Direction = 'BACKWARD',
): Incompatibility[] => protobufFormat.compare({ older, newer, direction, policy: 'STRICT' })
const rules = (...change: Parameters<typeof compare>): string =>
  compare(...change)
    .map(({ rule }) => rule)
    .join(' ')
const message = (body: string): SchemaSource =>
  proto3(`message M { ${body} } message A {} message B {} enum E { X = 0; }`)
const proto2 = (body: string): SchemaSource => ({ text: `message M { ${body} }`, imports: [] })

test('a scalar changes only within its family', () => {
  const families = [
    'int32 int64 uint32 uint64 bool E',
    'sint32 sint64',
    'string bytes',
    'fixed32 sfixed32',
    'fixed64 sfixed64',
    'float',
    'double',
  ]
  const types = families.flatMap((family) =>
    family.split(' ').map((type) => ({ family, source: message(`${type} a = 1;`) })),
  )
  for (const a of types)
    for (const b of types)
      expect(rules(a.source, b.source)).toBe(a.family === b.family ? '' : 'FIELD_SCALAR_KIND_CHANGED')
})

test.each([
  ['bool a = 1;', 'string a = 2;', ''],
  ['bool a = 1;', 'optional bool b = 1;', ''],
  ['optional bool a = 1; optional bool b = 2;', 'bool a = 1;', ''],
  ['reserved 1;', 'bool a = 1;', ''],
  ['string a = 1; A b = 2;', 'repeated string a = 1; repeated .A b = 2;', ''],
  ['enum F { Y = 0; }', 'message N {}', ''],
  ['message N {} message O {}', 'message O {} message N {}', ''],
  ['map<int32, M> a = 1; map<bool, A> c = 2;', 'map<int64, M> b = 1;', ''],
  ['bool a = 1;', 'oneof o { bool a = 1; bool b = 2; }', ''],
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof p { bool a = 1; bool b = 2; bool c = 3; }', ''],
  ['oneof o { bool a = 1; bool b = 2; }', 'bool a = 1; bool b = 2;', ''],
  // A field may leave its oneof, and a oneof may go as a whole.
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof o { bool a = 1; } bool b = 2;', ''],
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof o { bool a = 1; } optional bool b = 2;', ''],
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof o { bool a = 1; } oneof p { bool b = 2; }', ''],
  ['oneof o { bool a = 1; bool b = 2; }', 'bool c = 3;', ''],
  ['oneof o { bool a = 1; }', 'oneof o { bool a = 1; bool b = 2; }', ''],
  ['optional bool a = 1;', 'oneof o { bool a = 1; }', ''],
  ['bool a = 1; bool b = 2;', 'oneof o { bool a = 1; } oneof p { bool b = 2; }', ''],
  // A field can't go while its oneof lives on, by name or through another field.
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof p { bool a = 1; }', 'ONEOF_FIELD_REMOVED'],
  ['oneof o { bool a = 1; bool b = 2; }', 'bool a = 1;', 'ONEOF_FIELD_REMOVED'],
  ['oneof o { bool a = 1; }', 'oneof o { bool b = 2; }', 'ONEOF_FIELD_REMOVED'],
  ['oneof o { bool a = 1; }', 'oneof p { string a = 1; }', 'FIELD_SCALAR_KIND_CHANGED'],
  ['oneof o { bool a = 1; }', 'string a = 1;', 'FIELD_SCALAR_KIND_CHANGED'],
  [
    'optional bool a = 1; optional bool b = 2;',
    'oneof o { bool a = 1; bool b = 2; }',
    'MULTIPLE_FIELDS_MOVED_TO_ONEOF',
  ],
  [
    'oneof o { bool a = 1; } oneof p { bool b = 2; }',
    'oneof q { bool a = 1; bool b = 2; }',
    'FIELD_MOVED_TO_EXISTING_ONEOF',
  ],
  [
    'optional bool a = 1; oneof o { bool b = 2; }',
    'oneof p { bool a = 1; bool b = 2; }',
    'FIELD_MOVED_TO_EXISTING_ONEOF',
  ],
  ['int32 a = 1;', 'repeated int32 a = 1;', 'FIELD_NUMERIC_LABEL_CHANGED'],
  ['bytes a = 1;', 'A a = 1;', 'FIELD_KIND_CHANGED'],
  ['E a = 1;', 'E a = 1; message E {}', 'FIELD_KIND_CHANGED'],
  ['repeated A a = 1;', 'map<bool, A> a = 1;', 'FIELD_KIND_CHANGED'],
  ['A a = 1;', 'B a = 1;', 'FIELD_NAMED_TYPE_CHANGED'],
  ['map<bool, A> a = 1;', 'map<string, A> a = 1;', 'FIELD_SCALAR_KIND_CHANGED'],
  ['map<bool, bool> a = 1;', 'map<bool, string> a = 1;', 'FIELD_SCALAR_KIND_CHANGED'],
  ['bool a = 1;', 'oneof o { string a = 1; }', 'FIELD_SCALAR_KIND_CHANGED'],
  ['message N {}', '', 'MESSAGE_REMOVED'],
  ['oneof o { bool a = 1; bool b = 2; }', 'oneof o { bool a = 1; }', 'ONEOF_FIELD_REMOVED'],
  ['bool a = 1; bool b = 2;', 'oneof o { bool a = 1; bool b = 2; }', 'MULTIPLE_FIELDS_MOVED_TO_ONEOF'],
  [
    'bool a = 1; oneof o { bool b = 2; }',
    'oneof o { bool a = 1; bool b = 2; }',
    'FIELD_MOVED_TO_EXISTING_ONEOF',
  ],
])('written as { %s } and read as { %s } breaks "%s"', (writer, reader, expected) => {
  expect(rules(message(writer), message(reader))).toBe(expected)
  expect(rules(message(reader), message(writer), 'FORWARD')).toBe(expected)
})

test('required fields, groups and the package stay', () => {
  expect(rules(proto2(''), proto2('required bool a = 1;'))).toBe('REQUIRED_FIELD_ADDED')
  expect(rules(proto2('optional bool a = 1;'), proto2('required bool a = 1;'))).toBe('REQUIRED_FIELD_ADDED')
  expect(rules(proto2('required bool a = 1;'), proto2(''))).toBe('REQUIRED_FIELD_REMOVED')
  expect(rules(proto2('optional group G = 1 {}'), proto2('optional G g = 1; message G {}'))).toBe(
    'FIELD_KIND_CHANGED',
  )
  expect(rules(proto3('package a; message M { M m = 1; }'), proto3('message M { M m = 1; }'))).toBe(
    'PACKAGE_CHANGED',
  )
})

const priced = (space: string, type: string): SchemaSource =>
  proto3(`import "m"; message M { ${space}.Money price = 1; }`, {
    m: `package ${space}; message Money { ${type} cents = 1; }`,
  })

test.each(['BACKWARD', 'FORWARD'] as const)(
  '%s: an imported message is judged by its fields',
  (direction) => {
    expect(compare(priced('a', 'int32'), priced('b', 'int64'), direction)).toEqual([])
    expect(compare(priced('a', 'int32'), priced('a', 'string'), direction)).toEqual([
      {
        rule: 'FIELD_SCALAR_KIND_CHANGED',
        path: 'Money.cents',
        problem: 'field 1 is int32 in the old schema, and string in the new one',
        remedy: 'keep int32, or give the field a new number',
      },
    ])
  },
)

test('each message of a long, branching chain is compared once', () => {
  const links = repeated(2000, (n) => `message C${n} { C${n + 1} a = 1; C${n + 1} b = 2; }`)
  const chain = (type: string): SchemaSource =>
    proto3('import "c"; message M { C0 c = 1; }', {
      c: `${links} message C2000 { C0 c = 1; ${type} x = 2; }`,
    })
  expect(rules(chain('bool'), chain('float'))).toBe('FIELD_SCALAR_KIND_CHANGED')
})
