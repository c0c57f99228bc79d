import { expect, test } from 'vitest'
import { loadFormatTools } from '../src/format-tools.ts'

async function shapesOf(type, schema) {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)
  return (await loadFormatTools(type)).shapes({ text, imports: [] })
}

/** Prints a shape as a type. `!` marks a required field, and `=` an implicit value. */
function print(shape, parents = []) {
  if (parents.includes(shape)) return 'self'
  const inner = (child) => print(child, [...parents, shape])
  if (shape.kind === 'union') return shape.branches.map(inner).join('|')
  if (shape.kind === 'array') return `[${inner(shape.items)}]`
  if (shape.kind === 'map') return `map<${inner(shape.values)}>`
  if (shape.kind === 'enum') return `enum(${shape.symbols})`
  if (shape.kind !== 'record') return shape.isSinglePrecision ? 'float32' : shape.kind
  const fields = [...shape.fields].map(
    ([name, { aliases, isRequired, shape: type, implicitJson }]) =>
      `${[name, ...aliases].join('/')}${isRequired ? '!' : ''}:${inner(type)}${implicitJson === null ? '' : `=${implicitJson}`}`,
  )
  return `{${[...fields, ...(shape.otherFields ? [`*:${inner(shape.otherFields)}`] : [])].join(' ')}}`
}

test("an Avro schema's shape has its logical types, and may be recursive", async () => {
  const logical = (type, logicalType) => ({ type, logicalType, precision: 9, scale: 2 })
  const fields = Object.entries({
    id: 'long',
    price: logical('bytes', 'decimal'),
    day: logical('int', 'date'),
    at: logical('long', 'timestamp-micros'),
    local: logical('long', 'local-timestamp-millis'),
    misplaced: logical('string', 'decimal'),
    weights: { type: 'map', values: { type: 'array', items: 'float' } },
    state: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] },
    hash: { type: 'fixed', name: 'Hash', size: 4 },
  }).map(([name, type]) => ({ name, type }))
  const next = { name: 'next', aliases: ['after'], type: ['null', 'Order'], default: null }
  const shapes = await shapesOf('AVRO', { type: 'record', name: 'Order', fields: [...fields, next] })
  expect(print(shapes.ofMessage())).toBe(
    '{id!:integer price!:decimal day!:date at!:timestamp local!:local-timestamp misplaced!:string ' +
      'weights!:map<[float32]> state!:enum(NEW,PAID) hash!:bytes next/after:null|self}',
  )
})

test("a Protobuf message's shape has the values that its JSON omits", async () => {
  const shapes = await shapesOf(
    'PROTOBUF',
    `syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
    message First {}
    message Order {
      enum State { NEW = 0; PAID = 1; }
      int64 order_id = 1; bool paid = 2; string note = 3; State state = 4; optional float tip = 5; repeated Order parts = 6;
      map<string, bytes> tags = 7; google.protobuf.Timestamp at = 8; google.protobuf.Int64Value count = 9;
      oneof way { double cash = 10; }
    }`,
  )
  expect(print(shapes.ofMessage('Order'))).toBe(
    '{orderId/order_id:integer=0 paid:boolean=false note:string="" state:enum(NEW,PAID)="NEW" tip:float32 ' +
      'parts:[self]=[] tags:map<bytes>={} at:timestamp count:integer cash:float}',
  )
  expect(shapes.ofPayload(Buffer.of(9, 2, 2), 1)).toBe(shapes.ofMessage('Order'))
  expect(print(shapes.ofMessage())).toBe('{}')
})

test('a proto2 field has an implicit value only if it declares a default', async () => {
  const shapes = await shapesOf(
    'PROTOBUF',
    `syntax = "proto2"; enum E { A = 1; B = 2; }
    message M {
      required int32 a = 1; optional int64 b = 2 [default = -5]; optional E c = 3 [default = B]; optional E d = 4;
      optional string e = 5 [default = "x"]; optional bytes f = 6 [default = "x"]; optional double g = 7 [default = inf];
    }`,
  )
  expect(print(shapes.ofMessage())).toBe(
    '{a!:integer b:integer=-5 c:enum(A,B)="B" d:enum(A,B) e:string="x" f:bytes="eA==" g:float="Infinity"}',
  )
})

test.each([
  [{}, 'any'],
  [{ type: ['integer', 'null'] }, 'null|integer'],
  [{ anyOf: [{ type: 'number' }, { type: 'string', format: 'date-time' }] }, 'float|timestamp'],
  [{ anyOf: [{ type: 'number' }, {}] }, 'any'],
  [{ enum: ['a', 'b'] }, 'enum(a,b)'],
  [{ type: 'array', items: { $ref: '#' } }, '[self]'],
  [{ type: 'object', additionalProperties: { type: 'boolean' } }, '{*:boolean}'],
  [{ properties: { next: { $ref: '#' } }, required: ['next'], additionalProperties: false }, '{next!:self}'],
  [
    { allOf: [{ properties: { a: { type: 'number' } } }, { properties: { a: { type: 'integer' } } }] },
    '{a:integer *:any}',
  ],
  [
    {
      type: 'object',
      oneOf: [{ properties: { a: { type: 'integer' } } }, { properties: { a: { type: 'string' }, b: {} } }],
    },
    '{a:integer|string b:any *:any}',
  ],
])('the JSON Schema %j has the shape %s', async (schema, expected) => {
  expect(print((await shapesOf('JSON', schema)).ofMessage())).toBe(expected)
})
