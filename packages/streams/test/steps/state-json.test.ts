import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import { isPlainJsonSerde, json } from '@millrace/client'
import { expect, it } from 'vitest'
import {
  formatStateJson,
  parseStateJson,
  requireJsonKeeps,
  requireRestored,
  stateJson,
} from '../../src/steps/state-json.ts'
import { forEachSeed } from '../core/core-rig.ts'

const LEAVES = [
  null,
  true,
  0,
  -1.5,
  '',
  'é\ud800',
  2n ** 70n,
  new Date(-1),
  Buffer.of(0, 255),
  Uint8Array.of(1, 2, 3).subarray(1),
]
const NAMES = ['a', '0', '', '__proto__', 'constructor', 'toJSON', '$millrace.types', '$millrace.value']

class Point {
  x = 1
}

class Money {
  toJSON() {
    return '1 EUR'
  }
}

class Price extends Money {}
class Tags extends Set {}

const reread = (value) => stateJson.decode(Buffer.from(stateJson.encode(value)))

function randomValue(rng, depth) {
  const inner = () => randomValue(rng, depth - 1)
  const some = (create) => Array.from({ length: rng.below(4) }, create)
  const creators = [
    () => LEAVES[rng.below(LEAVES.length)],
    () => some(() => (rng.below(5) === 0 ? undefined : inner())),
    () => Object.fromEntries(some(() => [NAMES[rng.below(NAMES.length)], inner()])),
    () => new Set(some(inner)),
    () => new Map(some(() => [inner(), inner()])),
  ]
  return creators[depth === 0 ? 0 : rng.below(creators.length)]()
}

it('returns what was stored, however the types are nested and the fields are named', () => {
  forEachSeed(300, (rng) => {
    const value = randomValue(rng, rng.below(4))
    assert.deepEqual(reread(value), value)
  })
})

it.each([
  ['null', null],
  ['120', 120],
  ['1e+21', 1e21],
  ['"7"', '7'],
  ['[1,"a",false,null,{}]', [1, 'a', false, null, {}]],
  ['{"a":[1]}', { a: [1], absent: undefined }],
  ['{"x":1}', new Point()],
  ['{}', Object.create(null)],
  ['{"ids":["7"],"$millrace.types":[["bigint",["ids",0]],["Set",["ids"]]]}', { ids: new Set([7n]) }],
  ['{"$millrace.value":"1970-01-01T00:00:00.000Z","$millrace.types":[["Date",[]]]}', new Date(0)],
  [
    '{"$millrace.value":[[1,"/w=="]],"$millrace.types":[["Buffer",[0,1]],["Map",[]]]}',
    new Map([[1, Buffer.of(255)]]),
  ],
])('keeps the stored form %s', (text, value) => {
  expect(formatStateJson(value)).toBe(text)
  expect(parseStateJson(text)).toEqual(value)
})

it('stores the values of another realm', () => {
  expect(reread(runInNewContext('({ a: [new Set([new Date(5)])] })'))).toEqual({
    a: [new Set([new Date(5)])],
  })
})

it.each([
  ['JSON has no undefined', undefined],
  ['it holds NaN', NaN],
  ['its field a.1 holds Infinity', { a: [0, Infinity] }],
  ['its field at holds an invalid Date', { at: new Date(NaN) }],
  ['type Function', { call: () => 1 }],
  ['type Symbol', [Symbol('a')]],
  ['type RegExp', /a/],
  ['type Float64Array', new Float64Array(1)],
  ['type Money', new Money()],
  ['type Price', new Price()],
  ['type Tags', new Tags()],
  ...[Date, Set, Map, Buffer].map(({ name, prototype }) => [`type ${name}`, [Object.create(prototype)]]),
])('rejects a value that would come back changed: %s', (message, value) => {
  expect(() => formatStateJson(value)).toThrow(message)
})

it.each([[[]], [{}]])('rejects a %j that contains itself', (empty) => {
  const value = structuredClone(empty)
  value[0] = value
  expect(() => formatStateJson(value)).toThrow('contains itself')
})

it.each(['["missing"]', '["__proto__","x"]'])('rejects the stored path %s, which is no own field', (path) => {
  expect(() => parseStateJson(`{"$millrace.types":[["undefined",${path}]]}`)).toThrow('a field that it lacks')
})

it('recognizes json() only with both of its functions', () => {
  const serdes = [json(), { ...json(), encode: String }, { ...json(), decode: String }]
  expect(serdes.map(isPlainJsonSerde)).toEqual([true, false, false])
})

it('lets a schema change plain data, but requires it to restore the rest', () => {
  const value = { count: 1, absent: undefined, at: [new Date(5)] }
  expect(() => requireRestored(value, { count: 2, absent: 'default', at: [new Date(5)] })).not.toThrow()
  for (const decoded of [null, {}, { at: [new Date(5).toISOString()] }])
    expect(() => requireRestored(value, decoded)).toThrow('its field at.0 holds a value of type Date')
})

it('rejects for a JSON topic only what JSON would lose entirely', () => {
  expect(() => requireJsonKeeps({ a: [1, 'text', null, new Date(5)] })).not.toThrow()
  for (const lost of [new Set(), new Map(), NaN])
    expect(() => requireJsonKeeps({ a: [lost] })).toThrow('its field a.0 holds')
})
