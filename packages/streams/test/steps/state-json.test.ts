import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import { isPlainJsonSerde, json } from '@millrace/client'
import { expect, it } from 'vitest'
import { DataCopy } from '../../src/steps/data-copy.ts'
import { formatStateJson, parseStateJson, requireRestored, stateJson } from '../../src/steps/state-json.ts'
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

class Account {
  constructor(fields) {
    Object.assign(this, fields)
  }

  close() {}
}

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

it('a storable copy is what decoding gives, and knows a bound for its size', () => {
  let count = 0
  forEachSeed(300, (rng) => {
    const value = randomValue(rng, rng.below(4))
    const copy = new DataCopy(value)
    if (!copy.isStorable) return
    count++
    assert.deepEqual(copy.value, reread(value))
    assert.ok(Buffer.byteLength(formatStateJson(value)) <= copy.storedBytesMax)
  })
  expect(count).toBeGreaterThan(0)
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

class Secret {
  #cents = 5
  currency = 'EUR'

  static centsOf = (secret) => secret.#cents
}

it.each([
  ['JSON has no undefined', undefined],
  ['it holds NaN', NaN],
  ['its field a.1 holds Infinity', { a: [0, Infinity] }],
  ['its field at holds an invalid Date', { at: new Date(NaN) }],
  ['type Function', () => 1],
  ['its field toJSON holds a value of type Function', { toJSON: () => 1 }],
  ['type Symbol', [Symbol('a'), undefined]],
  ['type RegExp', /a/],
  ['type Number', [Object(1)]],
  ['type Float64Array', new Float64Array(1)],
  ['type Price', new Price()],
  ['type Tags', new Tags()],
  ['type List', new (class List extends Array {})()],
  ['type Error', new Error('declined')],
  ['its field 0.0 holds a value of type Secret', [new Set([new Secret()])]],
  ['its field 1 holds a value of type Account', [new Date(5), new Account({ cents: 1 })]],
  ['type Object', Object.assign(Object.create({ inherited: 1 }), { own: 2 })],
])('rejects a value that would not come back: %s', (message, value) => {
  expect(() => stateJson.encode(value)).toThrow(message)
})

it('reads what earlier releases have stored for an instance of a class', () => {
  const text =
    '{"at":"1970-01-01T00:00:00.005Z","ids":["7"],"$millrace.types":[["bigint",["ids",0]],["Set",["ids"]]]}'
  expect(parseStateJson(text)).toEqual({ at: '1970-01-01T00:00:00.005Z', ids: new Set([7n]) })
})

it.each([[[]], [{}]])('rejects a %j that contains itself', (empty) => {
  const value = structuredClone(empty)
  value[0] = value
  expect(() => stateJson.encode(value)).toThrow('contains itself')
  expect(new DataCopy(value).isComplete).toBe(false)
})

it.each(['["missing"]', '["__proto__","x"]'])('rejects the stored path %s, which is no own field', (path) => {
  expect(() => parseStateJson(`{"$millrace.types":[["undefined",${path}]]}`)).toThrow('a field that it lacks')
})

it('recognizes json() only with both of its functions', () => {
  const serdes = [json(), { ...json(), encode: String }, { ...json(), decode: String }]
  expect(serdes.map(isPlainJsonSerde)).toEqual([true, false, false])
})

it('lets a schema change plain data, and rejects the rest unless it is restored', () => {
  const value = { count: 1, absent: undefined, at: [new Date(5)] }
  requireRestored(value, { count: 2, absent: 'default', at: [new Date(5)] })
  for (const decoded of [null, {}, { at: [new Date(5).toISOString()] }])
    expect(() => requireRestored(value, decoded)).toThrow('its field at.0 holds a value of type Date')
  expect(() => requireRestored({ mean: NaN }, { mean: null })).toThrow('its field mean holds NaN')
  expect(() => requireRestored([undefined], [null])).toThrow('its field 0 holds')
})
