import { create } from '@bufbuild/protobuf'
import type { SchemaSource } from '@millrace/registry'
import { describe, expect, test, vi } from 'vitest'
import { protobufCodec } from '../../src/protobuf/protobuf-codec.ts'
import { protobufTools as tools } from '../../src/protobuf/protobuf-tools.ts'
import { hex, messageOf, proto3 } from './sample-messages.ts'

const imports = ['any', 'duration', 'struct', 'timestamp', 'wrappers'].map(
  (name) => `import "google/protobuf/${name}.proto";`,
)
const SOURCE = proto3(`${imports.join('')}
  message M {
    int64 order_id = 1; string note = 2; float ratio = 3; bytes blob = 4; State state = 5;
    repeated M lines = 6; map<int32, M> by_id = 7; map<bool, string> flags = 8;
    oneof payment { string card = 9; string iban = 10; }
    google.protobuf.Timestamp at = 11; google.protobuf.Duration ttl = 12; google.protobuf.Struct extra = 13;
    google.protobuf.Value free = 14; google.protobuf.Any detail = 15; google.protobuf.Int64Value total = 16;
  }
  enum State { NEW = 0; PAID = 1; }`)
const M = messageOf(SOURCE, 'M')
const proto2 = (text: string): SchemaSource => ({ text, imports: [] })

describe('the serde', () => {
  test.each([
    ['no property order_id; did you mean orderId?', { order_id: 1n }],
    ['no property order_id', { lines: [{ byId: { 1: { order_id: 1n } } }] }],
    ['no property order_id', { lines: [{ ...create(M), orderId: undefined, order_id: 1n }] }],
    ["M.card must be given as payment: { case: 'card', value }", { card: 'a' }],
    ['M.iban', { payment: { case: 'card', value: 'a' }, iban: 'b' }],
    ['M.payment', { payment: { case: 'card', value: 'a', iban: 'b' } }],
    ['M.order_id', { orderId: 1.5 }],
    ['M.total', { total: 1.5 }],
    ['M.note', { ...create(M), note: undefined }],
    ['M.ratio', { ratio: 1e39 }],
    ['no property trace; remove it', { trace: 1 }],
    ['no property order_id', { order_id: 1n, orderId: 1n }],
    ['M.total must be a bigint', { total: 2 ** 53 + 2 }],
    ['M.extra must be plain JSON, without undefined', { extra: { a: undefined } }],
    ['would lose its $unknown fields', { $unknown: [] }],
    ['M.state', { state: 'PAID' }],
    ['M.lines', { lines: [null] }],
    ['M.by_id', { byId: { '1.5': {} } }],
    ['M.flags', { flags: { no: '' } }],
    ['timestampFromDate', { at: { $d: new Date(0) } }],
    ['M.free', { free: { a: 1 } }],
    ['M.detail', { detail: { '@type': 'M', note: 'a' } }],
    ['M.extra', { extra: { a: ['\uD83D'] } }],
    ['M.extra', { extra: { a: Symbol('a') } }],
  ])('rejects a value that it would change: %s', (problem, value) => {
    expect(() => protobufCodec(M).encode(value, hex(''))).toThrow(problem)
  })

  test('rejects a number that a closed enum lacks', () => {
    const message = messageOf(proto2('message M { optional E e = 1; } enum E { A = 1; }'), 'M')
    expect(() => protobufCodec(message).encode({ e: 2 }, hex(''))).toThrow(
      'M.e must be a number of the enum E',
    )
  })
})

describe('a reader with other fields', () => {
  function read(written: string, value: object, wanted: string, syntax = proto3): unknown {
    const [writer, reader] = [written, wanted].map((body) => syntax(`message M { ${body} }`))
    const stored = protobufCodec(messageOf(writer!, 'M')).encode(value, hex(''))
    return protobufCodec(messageOf(reader!, 'M')).decoderFor(writer!)(Buffer.from(stored), 0)
  }

  test.each([
    ['int64 a = 1; M m = 2;', { m: { m: { a: 2n ** 32n } } }, 'int32 a = 1; M m = 2;'],
    ['map<int64, bool> a = 1;', { a: { [2 ** 32]: true } }, 'map<int32, bool> a = 1;'],
    ['bytes a = 1;', { a: hex('ff') }, 'string a = 1;'],
    ['M a = 1;', { a: {} }, 'string a = 1;'],
    ['repeated string a = 1;', { a: ['x', 'y'] }, 'string a = 1;'],
    ['int32 a = 1; int32 b = 2;', { a: 1, b: 2 }, 'oneof one { int32 a = 1; int32 b = 2; }'],
    ['int32 a = 1; int32 b = 2;', { a: 1 }, 'int32 b = 1; int32 a = 2;'],
    ['int32 a = 1; int32 b = 2;', { a: 1 }, 'int32 x = 1; int32 a = 2; int32 b = 3;'],
    ['enum E { NEW = 0; } E a = 1;', {}, 'enum E { NONE = 0; NEW = 1; } E a = 1;'],
  ])('fails with the field instead of misreading %s (%#)', (written, value, wanted) => {
    expect(() => read(written, value, wanted)).toThrow('field M.a ')
  })

  test.each([
    ['int64 a = 1;', { a: -5n }, 'int32 a = 1;', { a: -5 }],
    ['int32 old = 1;', { old: 1 }, 'int32 a = 1;', { a: 1 }],
    ['repeated string a = 1;', { a: ['x'] }, 'string a = 1;', { a: 'x' }],
    ['int32 a = 1; int32 b = 2;', { b: 2 }, 'oneof one { int32 a = 1; int32 b = 2; }', { one: { value: 2 } }],
  ])('gets the value of %s if it fits', (written, value, wanted, expected) => {
    expect(read(written, value, wanted)).toMatchObject(expected)
  })

  test('matches fields by number, and takes a value that a closed enum lacks for unset', () => {
    expect(read('string a = 1;', { a: 'x' }, 'string old_a = 1; int32 a = 2;')).toMatchObject({ oldA: 'x' })
    const [wide, narrow] = ['B = 1;', ''].map((more) => `enum E { A = 0; ${more} } optional E e = 1;`)
    expect(read(wide!, { e: 1 }, narrow!, proto2)).toMatchObject({ e: 0, $unknown: [{ no: 1 }] })
  })

  test('a string of proto2 that is not UTF-8 is rejected, in programs and in tools', () => {
    const source = proto2('message M { optional M m = 1; optional string a = 2 [default = "x"]; }')
    const decode = protobufCodec(messageOf(source, 'M')).decoderFor(source)
    expect(decode(hex('00 0a04 1202c3a9'), 0)).toMatchObject({ a: 'x', m: { $typeName: 'M', a: 'é' } })
    for (const each of [decode, tools.jsonDecoder(source)])
      expect(() => each(hex('00 0a03 1201e9'), 0)).toThrow('field M.a is not valid UTF-8')
  })
})

describe('JSON input', () => {
  const again = (json: string): string =>
    tools.jsonDecoder(SOURCE)(Buffer.from(tools.jsonEncoder(SOURCE)(json)), 0)

  test.each([
    ['M.order_id', '{"orderId":" "}'],
    ['M.order_id', '{"orderId":1.00000000000000001}'],
    ['M.total', '{"total":1.5}'],
    ['put a larger one in quotes', '{"extra":{"id":1234567890123456789}}'],
    ['M.ratio', '{"ratio":1e39}'],
    ['M.blob', '{"blob":"hello world"}'],
    ['M.state must be a value of State: NEW, PAID', '{"state":"paid"}'],
    ['M.by_id', '{"byId":{"1e3":{}}}'],
    ['M.payment', '{"card":"a","iban":"b"}'],
    ['M.lines', '{"lines":[null]}'],
    ['M.at', '{"at":"2024-12-31T10:00:00"}'],
    ['M.at', '{"at":1735603200}'],
    ['M.ttl', '{"ttl":"1s500ms"}'],
    ['M.free', '{"free":[1e400]}'],
    ['M.detail', '{"detail":{"@type":"x/google.protobuf.Duration","value":"1s","note":"a"}}'],
    ['note: the key occurs twice', '{"note":"a","note":"b"}'],
  ])('is rejected with %s (%#)', (field, json) => {
    expect(() => again(json)).toThrow(field)
  })

  test.each([
    '{"ratio":-0.0,"extra":{"a":[-0.0]}}',
    '{"state":7,"ttl":"-0.500s","free":null}',
    '{"detail":{"detail":{"@type":"type.googleapis.com/google.protobuf.Duration","value":"1s"},"@type":"example.com/M"}}',
  ])('comes back: %s', (json) => {
    expect(JSON.parse(again(json))).toEqual(JSON.parse(json))
  })

  test('a float rounds', () => {
    expect(again('{"ratio":16777217}')).toBe('{"ratio":16777216}')
  })
})

describe('a record with more than its schema defines', () => {
  const source = proto2(`import "google/protobuf/any.proto";
    message M {
      optional E e = 1; repeated E list = 2 [packed = true]; repeated M lines = 3; map<int32, M> by_id = 4;
      optional google.protobuf.Any detail = 5; extensions 10 to 11;
    }
    extend M { optional int32 extra = 10; }
    enum E { A = 0; B = 1; }`)

  function warningsFor(body: string): unknown[] {
    const warn = vi.fn()
    const decode = tools.jsonDecoder(source, warn)
    for (let count = 0; count < 2; count++) decode(Buffer.from(`00${body}`, 'hex'), 0)
    return warn.mock.calls.flat()
  }

  test.each([
    ['field 9 of M', '4801'],
    ['field 11 of M', '5801'],
    ['field 9 of M', '1a024801'],
    ['field 9 of M', '2206080112024801'],
    ['field 9 of M', '2a080a022f4d12024801'],
    ['value 7 of field M.e', '0807'],
    ['value 7 of field M.list', '12020107'],
  ])('is shown with one warning of the %s (%s)', (part, body) => {
    expect(warningsFor(body)).toEqual([expect.stringContaining(part)])
  })

  test('known fields, enum values and extensions need no warning', () => {
    expect(warningsFor('0801120200011a005001')).toEqual([])
  })
})
