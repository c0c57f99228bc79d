import { TimestampSchema } from '@bufbuild/protobuf/wkt'
import { protobufFormat } from '@millrace/schema-formats/protobuf'
import { expect, test } from 'vitest'
import { protobufCodec } from '../../src/protobuf/protobuf-codec.ts'
import { deepOrder, hex, messageOf, proto3, SHOP } from './sample-messages.ts'

const orders = protobufCodec(messageOf(SHOP, 'shop.Order'))
const read = (name: string, payload: string): unknown =>
  protobufCodec(messageOf(SHOP, `shop.${name}`)).decoderFor(SHOP)(hex(`ff ${payload}`), 1)

test.each([
  ['Order', { id: 2n ** 53n + 1n }, '00 08 8180808080808010'],
  ['Order', {}, '00'],
  ['Refund', { reason: 'a' }, '0202 0a0161'],
  ['Order.Line', { sku: 'a' }, '040000 0a0161'],
])('a %s has its indexes between the prefix and its fields', (name, value, payload) => {
  expect(protobufCodec(messageOf(SHOP, `shop.${name}`)).encode(value, hex('ff'))).toEqual(
    hex(`ff ${payload}`),
  )
  expect(read(name, payload)).toMatchObject({ $typeName: `shop.${name}`, ...value })
})

test('the local schema is the same as its .proto file, and lists no built-in import', () => {
  const imports = orders.schema.imports.map(({ name, schema }) => ({ name, text: schema.text }))
  expect(imports.map(({ name }) => name)).toEqual(['money.proto'])
  expect(protobufFormat.canonical({ text: orders.schema.text, imports }, false)).toBe(
    protobufFormat.canonical(SHOP, false),
  )
})

test('a generated schema gives its types to the codec', () => {
  const codec = protobufCodec(TimestampSchema)
  const decode = codec.decoderFor({ text: codec.schema.text, imports: [] })
  expect(decode(Buffer.from(codec.encode({ seconds: 5n }, hex(''))), 0).seconds).toBe(5n)
  // This passes a message instead of its schema.
  expect(() => protobufCodec({ seconds: 5n })).toThrow('such as OrderSchema')
})

test('the indexes of Python and Go, which count map entries, are read too', () => {
  expect(read('Order.Line', '040002 0a0161')).toMatchObject({ sku: 'a' })
  expect(read('Order.Gift', '040004 0803')).toMatchObject({ count: 3 })
  expect(() => read('Order.Gift', '040002 0a0161')).toThrow('holds a shop.Order.Line, not a shop.Order.Gift')
  expect(read('Order', '0200 0801')).toMatchObject({ id: 1n })
})

test('a message is read but not written if other clients would take it for its neighbour', () => {
  expect(read('Order.Gift', '040002 0803')).toMatchObject({ count: 3 })
  expect(() => protobufCodec(messageOf(SHOP, 'shop.Order.Gift')).encode({}, hex(''))).toThrow(
    'for a shop.Order.Line',
  )
  const moved = proto3('message A { message B {} message C {} map<bool, bool> m = 1; }')
  expect(protobufCodec(messageOf(moved, 'A.C')).encode({}, hex(''))).toEqual(hex('040002'))
})

test('a record without indexes is read if its fields tell the message', () => {
  expect(read('Order', '0800 12026162')).toMatchObject({ note: 'ab' })
  expect(read('Order', '')).toMatchObject({ id: 0n })
  expect(read('Refund', '0a0161 1001')).toMatchObject({ reason: 'a', full: true })
  expect(() => read('Refund', '0a0161')).toThrow('several messages')
  expect(() => read('Order', '7801')).toThrow('fit no message')
})

test("indexes are those of the writer's version", () => {
  const decode = orders.decoderFor(
    proto3('package shop; message New {} message Order { int32 id = 1; bool more = 15; }'),
  )
  expect(decode(hex('0202 0807 7801'), 0)).toMatchObject({ id: 7n, note: '' })
  expect(() => decode(hex('00'), 0)).toThrow('holds a shop.New, not a shop.Order')
  expect(() => orders.decoderFor(proto3('message Click {}'))).toThrow('no message shop.Order; it has Click')
})

test('a field that changed its wire type is an error instead of a wrong value', () => {
  const decode = orders.decoderFor(proto3('package shop; message Order { string id = 1; string note = 2; }'))
  expect(() => decode(hex('00 0a02 0805'), 0)).toThrow('field shop.Order.id has another type')
  expect(decode(hex('00 120161'), 0)).toMatchObject({ note: 'a' })
})

test.each([
  ['indexes [9]', hex('0212')],
  ['indexes are damaged', hex('04 00')],
  ['indexes are damaged', hex('01')],
  ['premature EOF', hex('00 12 ffffffff07')],
  ['depth', deepOrder(101)],
  ['depth', deepOrder(2000)],
  ['depth', hex(`00 ${'7b'.repeat(100_000)}`)],
  ['continues a Struct', hex(`00 ${'2a00'.repeat(100_000)}`)],
  ['continues a Struct', hex(`00 ${'22022a00'.repeat(100_000)}`)],
])('a damaged record is refused: %s', (problem, payload) => {
  expect(() => orders.decoderFor(SHOP)(payload, 0)).toThrow(problem)
})

test('a large record with a Struct is read', () => {
  const extra = { list: Array.from({ length: 500 }, (_, n) => ({ n, inner: {} })) }
  expect(orders.decoderFor(SHOP)(Buffer.from(orders.encode({ extra }, hex(''))), 0)).toMatchObject({ extra })
})

const circle: Record<string, unknown> = {}
circle.parent = circle

test.each([
  ['Order.note', { note: 5 }],
  ['Order.id', { id: 2n ** 63n }],
  ['Order.id', { id: true }],
  ['Order.tags', { tags: 'ab' }],
  ['Order.at', { at: new Date(0) }],
  ['Order.urgent', { urgent: 'no' }],
  ['Order.prices', { prices: new Map() }],
  ['Money.cents', { prices: { a: { cents: 0.5 } } }],
  ['Order.payment', { payment: { case: 'cash', value: 1 } }],
  ['Order.payment', { payment: { state: 1 } }],
  ['Order.extra', { extra: { at: new Date(0) } }],
  ['Order.extra is nested deeper', { extra: circle }],
  ['Order.parent is nested deeper', circle],
])('a wrong value names %s', (field, value) => {
  expect(() => orders.encode(value, hex(''))).toThrow(field)
})
