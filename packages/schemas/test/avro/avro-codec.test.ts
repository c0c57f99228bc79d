// @module-tag volume
import { ConfigError } from '@millrace/client'
import avsc from 'avsc'
import fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { avroCodec } from '../../src/avro/avro-codec.ts'
import { ENVELOPE, record, source } from './schemas.ts'

const encode = (schema: unknown, value: unknown): string =>
  Buffer.from(avroCodec(JSON.stringify(schema), {}, vi.fn()).encode(value, Buffer.of())).toString('hex')
const decode = (reader: unknown, hex: string, writer = reader): unknown =>
  avroCodec(JSON.stringify(reader)).decoderFor(source(writer))(Buffer.from(`ff${hex}`, 'hex'), 1)
const resolve = (writer: unknown, value: unknown, reader = writer): unknown =>
  decode(reader, encode(writer, value), writer)
const array = (items: unknown): object => ({ type: 'array', items })
const long = (logicalType: string): object => ({ type: 'long', logicalType })
const decimal = (scale: number): object => ({ type: 'bytes', logicalType: 'decimal', precision: 22, scale })
const DATE = { type: 'int', logicalType: 'date' }
const LIST = record({ next: ['null', 'L'] }, 'L')

describe('values', () => {
  test('strings of any length and alphabet come back, wherever they lie in the record', () => {
    const text = fc.oneof(fc.string({ maxLength: 60, size: 'max' }), fc.string({ unit: 'binary' }))
    fc.assert(
      fc.property(fc.array(text, { minLength: 20 }), (texts) => {
        expect(resolve(array('string'), texts)).toEqual(texts)
      }),
      { numRuns: runs(100, 20) },
    )
  })

  test.each([
    [record({ a: 'long', b: 'string' }), { a: 27n, b: 'foo' }, '3606666f6f'],
    ['long', -(2n ** 63n), 'ffffffffffffffffff01'],
    ['bytes', Buffer.from('hi'), '6869'],
    [[decimal(2)], '-1.28', '000280'],
    [[decimal(2)], '1.28', '00040080'],
    [[decimal(-2)], '100', '000201'],
    [[decimal(20)], '0.18446744073709551617', '0012010000000000000001'],
    [{ ...decimal(2), type: 'fixed', name: 'F', size: 3 }, '-0.01', 'ffffff'],
    [DATE, '1969-12-31', '01'],
    [DATE, '+5881580-07-11', 'feffffff0f'],
    [long('timestamp-millis'), new Date(1), '02'],
    [long('timestamp-micros'), 1n, '02'],
    [
      { type: 'fixed', name: 'F', size: 16, logicalType: 'uuid' },
      '00112233-4455-6677-8899-aabbccddeeff',
      '00112233445566778899aabbccddeeff',
    ],
    [['int', 'long'], 1n, '0202'],
    [['null', 'double', 'int'], { int: 1 }, '0402'],
    [['null', 'double', 'int'], null, '00'],
  ])('%j has the bytes of the specification', (schema, value, hex) => {
    expect(encode(schema, value)).toBe(hex)
    expect(decode(schema, hex)).toStrictEqual(value)
  })

  test('longs of every width are exact', () => {
    const longs = fc
      .tuple(fc.integer({ min: 1, max: 64 }), fc.bigInt())
      .map(([bits, value]) => BigInt.asIntN(bits, value))
    fc.assert(
      fc.property(fc.array(longs), (values) => {
        expect(resolve(array('long'), values)).toEqual(values)
      }),
    )
    expect(resolve(['null', 'long'], Number.MIN_SAFE_INTEGER)).toBe(1n - 2n ** 53n)
  })

  test.each([
    ['long', 2 ** 53],
    ['long', 2n ** 63n],
    ['int', 2 ** 31],
    ['int', 1n],
    ['float', 1e300],
    ['string', undefined],
    [decimal(2), '0.001'],
    [decimal(2), '1e20'],
    [decimal(2), 0.1],
    [{ ...decimal(0), type: 'fixed', name: 'F', size: 1 }, '128'],
    [DATE, '2023-02-29'],
    [long('timestamp-millis'), new Date(Number.NaN)],
    [{ type: 'string', logicalType: 'uuid' }, 'x'],
    [{ type: 'map', values: 'int' }, new Map([['a', 1]])],
    [{ type: 'enum', name: 'E', symbols: ['A'] }, 'toString'],
    [['int', 'double'], 1],
    [record({}, 'E'), Promise.resolve({})],
    [record({}, 'E'), new Map([['a', 1]])],
  ])('%j refuses %s, and names the field', (type, b) => {
    expect(() => encode(record({ a: array(record({ b: type }, 'B')) }), { a: [{ b }] })).toThrow(
      /^a\[0\]\.b: /,
    )
  })

  test('a number that is too large for the int of a union becomes its long', () => {
    expect(resolve(array(['null', 'int', 'long']), [1, 2 ** 40])).toEqual([1, 2n ** 40n])
    expect(resolve(['double', 'long'], 2 ** 40)).toBe(2 ** 40)
  })

  test("a decimal with the scale 127 of Oracle's NUMBER can be written", () => {
    expect(resolve(decimal(127), '1.5')).toBe('1.5'.padEnd(129, '0'))
  })

  test('each result has the prefix and its own bytes, whatever its size', () => {
    const codec = avroCodec('string')
    const texts = [1, 100_000, 300, 2].map((length) => 'é'.repeat(length))
    const expected = texts.map((text) => `07${avsc.Type.forSchema('string').toBuffer(text).toString('hex')}`)
    const results = texts.map((text) => codec.encode(text, Buffer.of(7)))
    expect(results.map((bytes) => Buffer.from(bytes).toString('hex'))).toEqual(expected)
  })

  test("Debezium's events work, with their defaults", () => {
    expect(
      resolve(ENVELOPE, { after: { born: 1 }, source: { ts_ns: 1_700_000_000_123_456_789n } }),
    ).toStrictEqual({
      before: null,
      after: { id: 0n, balance: '0.00', born: 1 },
      source: { snapshot: 'false', ts_ns: 1_700_000_000_123_456_789n },
    })
  })

  test('names are data, never code or prototypes', () => {
    const name = "x'];throw 1;//.R"
    const schema = [
      record({ ['__proto__']: { type: 'map', values: record({}, 'E') }, _w0: 'int' }, name),
      record({}),
    ]
    const json = `{"${name}":{"__proto__":{"__proto__":{}},"_w0":1}}`
    expect(JSON.stringify(resolve(schema, JSON.parse(json)))).toBe(json)
    expect(() => avroCodec(record({ 'a;throw 1': 'int' }))).toThrow(ConfigError)
  })
})

describe('other writers', () => {
  test('fields are skipped, renamed, promoted and filled in, also in another namespace', () => {
    const fields = [
      { name: 'max', type: 'long', default: 2n ** 63n - 1n },
      { name: 'tags', type: array('int'), default: [1] },
      { name: 'b', aliases: ['a'], type: ['null', 'long'] },
    ]
    const read = avroCodec({ type: 'record', name: 'new.R', fields }).decoderFor(
      source(record({ gone: 'string', a: 'int' }, 'old.R')),
    )
    const bytes = Buffer.from('027804', 'hex')
    Object.assign((read(bytes, 0) as { tags: number[] }).tags, [9])
    expect(read(bytes, 0)).toStrictEqual({ max: 2n ** 63n - 1n, tags: [1], b: 2n })
  })

  test('a missing branch or symbol fails only the records that use it', () => {
    const writer = record({ a: ['int', { type: 'enum', name: 'E', symbols: ['B', 'A'] }] })
    const reader = record({ a: ['null', { type: 'enum', name: 'E', symbols: ['A'] }] })
    expect(resolve(writer, { a: 'A' }, reader)).toEqual({ a: 'A' })
    expect(() => resolve(writer, { a: 'B' }, reader)).toThrow(/^a: .* no symbol B/)
    expect(() => resolve(writer, { a: 1 }, reader)).toThrow("a: the writer's schema writes int")
    expect(() => avroCodec(reader).decoderFor(source(record({ a: 'int' })))).toThrow('writes int')
  })

  test('a record is never taken for a namesake if the union has its own type', () => {
    const created = (id: unknown): object => record({ id }, 'orders.Created')
    const [writer, reader] = [created(['null', 'int']), [record({}, 'users.Created'), created('int')]]
    expect(resolve(writer, { id: 1 }, reader)).toEqual({ 'orders.Created': { id: 1 } })
    expect(() => resolve(writer, { id: null }, reader)).toThrow('writes null')
  })

  test('a default can be a bigint without JSON.rawJSON, which Node 20 lacks', () => {
    vi.stubGlobal('JSON', { parse: JSON.parse, stringify: JSON.stringify })
    onTestFinished(() => void vi.unstubAllGlobals())
    const fields = [{ name: 'a', type: 'long', doc: '"1n"', default: -(2n ** 63n) }]
    expect(avroCodec({ ...record({}), fields }).schema.text).toContain(
      String.raw`"doc":"\"1n\"","default":-9223372036854775808}`,
    )
  })

  test('another scale or unit keeps the value, or fails the record', () => {
    const [millis, micros] = [long('timestamp-millis'), long('timestamp-micros')]
    expect(resolve(decimal(3), '1.234', decimal(2))).toBe('1.234')
    expect(resolve(millis, 5, micros)).toBe(5000n)
    expect(resolve(micros, new Date(5), millis)).toEqual(new Date(5))
    expect(() => resolve(micros, 5001, millis)).toThrow('lose precision')
    expect(() => resolve(millis, 2n ** 62n)).toThrow('a Date can hold')
    expect(() => resolve('long', 2n ** 62n, millis)).toThrow('thousands of years away')
  })

  test('an invalid default fails only where it is needed', () => {
    const schema = { ...record({}), fields: [{ name: 'a', type: 'string', default: null }] }
    expect(resolve(schema, { a: '' })).toEqual({ a: '' })
    expect(() => encode(schema, {})).toThrow(/^a: .*default is invalid/)
    expect(() => decode(schema, '', record({}))).toThrow(/^a: .*default is invalid/)
  })

  test('references are linked in any order', () => {
    const [a, b] = [record({ b: 'B' }, 'n.A'), record({ x: 'int' }, 'n.B')]
    const codec = avroCodec(['n.A', 'n.B'], { references: [a, `\uFEFF// text\r\n${JSON.stringify(b)}`] })
    expect(codec.schema).toMatchObject({
      text: '["n.A","n.B"]',
      imports: [{ name: 'n.A', schema: { imports: [{ name: 'n.B' }] } }, { name: 'n.B' }],
    })
    expect(codec.decoderFor(source(a, b))(Buffer.of(2), 0)).toEqual({ 'n.A': { b: { x: 1 } } })
    expect(() => avroCodec(a)).toThrow('"n.B" is not defined')
    expect(() => avroCodec(a, { references: [a, record({ a: 'A' }, 'n.B')] })).toThrow('cycle')
  })
})

describe('damaged records', () => {
  const doubling = (level: number): object =>
    record(level === 0 ? {} : { a: doubling(level - 1), b: `D${level - 1}` }, `D${level}`)

  test.each([
    ['truncated', 'string', '0661'],
    ['truncated', 'string', '01'],
    ['truncated', 'long', '80'],
    ['truncated', 'bytes', `${'80'.repeat(200)}00`],
    ['truncated', { type: 'map', values: 'null' }, '808001'],
    ['truncated', array('int'), '0103'],
    ['trailing', 'int', '0000'],
    ['no branch 1', ['null'], '02'],
    ['too many values', array('null'), '8080801000'],
    ['too many values', array('null'), 'feff01'.repeat(1000)],
    ['too many values', array(record({}, 'E')), `feff3f${'00'.repeat(100_000)}`],
    ['too many values', doubling(60), ''],
    ['levels deep', LIST, '02'.repeat(100_000)],
    ['levels deep', record({ self: 'S' }, 'S'), ''],
  ])('%s (%#), whether the field is read or skipped', (message, a, hex) => {
    for (const reader of [record({ a }), record({})])
      expect(() => decode(reader, hex, record({ a }))).toThrow(message)
    expect(decode(['bytes'], '000261')).toEqual(Buffer.from('a'))
  })

  test('numbers that are too wide are refused', () => {
    expect(() => decode('int', '8080808010')).toThrow('32 bits')
    expect(() => decode('long', 'ffffffffffffffffff02')).toThrow('64 bits')
    expect(() => decode(decimal(0), '7f'.repeat(100_000))).toThrow('1000 digits')
  })

  test('blocks with sizes are read', () => {
    expect(decode(array('int'), '03040204020600')).toEqual([1, 2, 3])
  })

  test('a producer cannot write what consumers would refuse', () => {
    const deepest = `${'02'.repeat(499)}00`
    const next = decode(LIST, deepest)
    expect(encode(LIST, next)).toBe(deepest)
    expect(() => encode(LIST, { next })).toThrow('levels deep')
    expect(() => encode(array('null'), Array.from({ length: 300_000 }).fill(null))).toThrow('too many values')
  })
})
