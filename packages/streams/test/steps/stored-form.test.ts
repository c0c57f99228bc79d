import assert from 'node:assert/strict'
import { json, SerdeError, string } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { stateJson } from '../../src/steps/state-json.ts'
import {
  decodeValue,
  deserializeField,
  encodeKey,
  encodeValue,
  mayDecodeAsync,
  serializeBytes,
  serializeClone,
  storeSerdeOf,
  toEntryPrefix,
  toIdPart,
  toRecordBytes,
  toStored,
  toText,
} from '../../src/steps/stored-form.ts'

const RAW = { encode: (value) => value, decode: (bytes) => bytes }

const schema = (convert) => ({
  '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value: convert(value) }) },
})

it.each([
  ['', ''],
  ['a\0\x7f', 'a\0\x7f'],
  ['\x80', '\xc2\x80'],
  ['a€', 'a\xe2\x82\xac'],
])('stores %j with one character for each byte', (text, stored) => {
  expect([toStored(text), toStored(new TextEncoder().encode(text)), toText(stored)]).toEqual([
    stored,
    stored,
    text,
  ])
  expect(Buffer.from(toRecordBytes(stored))).toEqual(Buffer.from(text))
})

it('escapes separators, and the escape character itself', () => {
  expect(toEntryPrefix('a:%3A:é')).toBe('a%3A%253A%3A\xc3\xa9')
  expect(toIdPart('aZ9_.-/@%\0\xff')).toBe('aZ9_.-%2f%40%25%00%ff')
})

it('gives a store with plain json() the serde that keeps types', () => {
  const serde = storeSerdeOf({ serde: json() })
  expect(decodeValue(serde, encodeValue(serde, new Set(['é']), 'sum'), 'sum')).toEqual(new Set(['é']))
  expect(storeSerdeOf({ serde: RAW })).toBe(RAW)
})

it.each([
  [null, null, '0'],
  [Buffer.of(), '', 'b'],
  [Buffer.of(0, 255), '\0\xff', 'b\0\xff'],
])('keeps the bytes %j in values, keys and fields', (bytes, stored, field) => {
  expect([encodeValue(RAW, bytes, 'sum'), encodeKey(RAW, bytes), serializeBytes(bytes)]).toEqual([
    stored,
    stored,
    field,
  ])
  expect([decodeValue(RAW, stored, 'sum'), deserializeField(field, RAW, 'key')]).toEqual([bytes, bytes])
})

it('stores a Date under a schema only if the schema restores it', () => {
  const encode = (convert) => encodeValue(json(schema(convert)), new Date(0), 'sum')
  const onlyDates = (value) => (value instanceof Date ? value : assert.fail('no Date'))
  expect(encode((value) => new Date(value))).toBe('"1970-01-01T00:00:00.000Z"')
  expect(() => encode((value) => value)).toThrow('Date, which would not come back')
  expect(() => encode(onlyDates)).toThrow(SerdeError)
  const mixed = { id: 1n, at: new Date(0) }
  expect(() => encodeValue(json({ bigNumbers: 'bigint' }), mixed, 'sum')).toThrow('would not come back')
})

it.each([7, new Set([7])])("does not decode to check plain data, or a serde's own encoding (%o)", (value) => {
  const decode = vi.fn()
  expect(encodeValue({ encode: () => '7', decode }, value, 'sum')).toBe('7')
  expect(decode).not.toHaveBeenCalled()
})

it('reads a cloned field without its serde', () => {
  const value = new Map([['é', new Date(5)]])
  expect(deserializeField(serializeClone(value), string(), 'key')).toEqual(value)
})

it.each([
  ['the total', () => encodeValue(stateJson, NaN, 'the total')],
  ['the total', () => decodeValue(stateJson, '{', 'the total')],
  ['key of a query', () => encodeKey(json(), undefined)],
  ['another runtime', () => deserializeField('c\xff\x7f', RAW, 'key')],
])('throws a SerdeError that mentions %s', (text, fail) => {
  expect(fail).toThrow(SerdeError)
  expect(fail).toThrow(text)
})

it('expects a schema to be asynchronous until it has decoded a record synchronously', async () => {
  const serde = json(schema(Number))
  expect([mayDecodeAsync(json()), mayDecodeAsync(serde)]).toEqual([false, true])
  await serde.validation.decode(Buffer.from('1'))
  expect(mayDecodeAsync(serde)).toBe(false)
})
