import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import { isPlainJsonSerde, json } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import {
  checkRestored,
  formatStateJson,
  parseStateJson,
  requireJsonKeeps,
  requireSameData,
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
  expect(formatStateJson(value, assert.fail)).toBe(text)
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
  ['its field cents holds NaN', new Account({ cents: NaN })],
  ['JSON has no undefined', () => 1],
  ['JSON has no undefined', { toJSON: () => undefined }],
])('rejects a value of which JSON keeps nothing: %s', (message, value) => {
  expect(() => stateJson.encode(value)).toThrow(message)
})

it.each([
  ['its field at holds an invalid Date', { at: new Date(NaN) }],
  ['type Function', { call: () => 1 }],
  ['type Object', { cached: NaN, toJSON: () => ({ ratio: NaN }) }],
  ['type Function', { kind: Object.assign(() => 1, { toJSON: () => 'one' }) }],
  ['type Symbol', [Symbol('a'), undefined]],
  ['type RegExp', /a/],
  ['type Number', [Object(1), Object('a')]],
  ['type Float64Array', new Float64Array(1)],
  ['type Money', new Money()],
  ['type Price', new Price()],
  ['type Tags', Object.assign(new Tags(), { limit: 3 })],
  ['type URL', { at: new Date(5), link: new URL('https://example.com'), bytes: Buffer.of(1) }],
  ['its field 1 holds a value of type Account', [new Date(5), new Account({ a: undefined, b: new Price() })]],
  ['type Object', Object.assign(Object.create({ inherited: 1 }), { own: 2 })],
  ['its field named', { named: { toJSON: (key) => key }, list: [{ toJSON: (key) => key }] }],
])('stores any other value as JSON.stringify does, and reports it once: %s', (message, value) => {
  const onChanged = vi.fn()
  expect(formatStateJson(value, onChanged)).toBe(JSON.stringify(value))
  expect(onChanged.mock.calls).toEqual([[expect.any(String), expect.stringContaining(message)]])
})

class Secret {
  #cents = 5

  get cents() {
    return this.#cents
  }
}

it.each([
  ['Secret', new Secret()],
  ['Tags', Object.assign(new Tags(['a']), { limit: 3 })],
  ['Error', Object.assign(new Error('declined'), { code: 7 })],
  ['RegExp', /a/],
])('says that a %s loses its content, also behind a harmless part', (kind, lost) => {
  const onChanged = vi.fn()
  const value = { price: new Money(), account: new Account({ lost }) }
  expect(formatStateJson(value, onChanged)).toBe(JSON.stringify(value))
  expect(onChanged.mock.calls).toEqual([
    ['Money', expect.not.stringContaining('loses its content')],
    [`${kind}:lost`, expect.stringMatching(`account.lost holds .* ${kind}, which loses its content`)],
  ])
})

it('names the part of an initial value that would change, even if it has functions', () => {
  const sum = Object.assign(new Money(), { constructor: Money })
  expect(() => requireSameData({ sum })).toThrow(
    /^its field sum holds .* Money, which would come back changed/,
  )
  expect(() => requireSameData(new Account({ cents: 0 }))).not.toThrow()
})

it('keeps the content of collections and bigints in a class instance', () => {
  const fields = { ids: new Set([7n]), prices: new Map([['a', new Price()]]), '$millrace.types': 1 }
  expect(reread(new Account(fields))).toStrictEqual({ ...fields, prices: new Map([['a', '1 EUR']]) })
  expect(reread(new Account({ '$millrace.value': 1 }))).toStrictEqual({ '$millrace.value': 1 })
})

it('follows toJSON out of a cycle, and rejects the cycle of a class without it', () => {
  const [money, account] = [new Money(), new Account()]
  expect(reread(Object.assign(money, { self: money }))).toBe('1 EUR')
  expect(() => reread(Object.assign(account, { self: account }))).toThrow('contains itself')
})

it.each([[[]], [{}]])('rejects a %j that contains itself', (empty) => {
  const value = structuredClone(empty)
  value[0] = value
  expect(() => stateJson.encode(value)).toThrow('contains itself')
})

it.each(['["missing"]', '["__proto__","x"]'])('rejects the stored path %s, which is no own field', (path) => {
  expect(() => parseStateJson(`{"$millrace.types":[["undefined",${path}]]}`)).toThrow('a field that it lacks')
})

it('recognizes json() only with both of its functions', () => {
  const serdes = [json(), { ...json(), encode: String }, { ...json(), decode: String }]
  expect(serdes.map(isPlainJsonSerde)).toEqual([true, false, false])
})

it('lets a schema change plain data, and reports the rest unless it is restored', () => {
  const value = { count: 1, absent: undefined, at: [new Date(5)] }
  checkRestored(value, { count: 2, absent: 'default', at: [new Date(5)] }, assert.fail)
  for (const decoded of [null, {}, { at: [new Date(5).toISOString()] }]) {
    const onChanged = vi.fn()
    checkRestored(value, decoded, onChanged)
    expect(onChanged.mock.calls).toEqual([['Date', expect.stringContaining('its field at.0 holds')]])
  }
  expect(() => checkRestored({ mean: NaN }, { mean: null }, assert.fail)).toThrow('its field mean holds NaN')
})

it('rejects for a JSON topic only what JSON would lose entirely', () => {
  expect(() => requireJsonKeeps({ a: [1, 'text', null, new Date(5)] })).not.toThrow()
  for (const lost of [new Set(), new Map(), NaN])
    expect(() => requireJsonKeeps({ a: [lost] })).toThrow('its field a.0 holds')
})
