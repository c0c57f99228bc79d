// @module-tag volume
import assert from 'node:assert'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { avroCodec } from '../../src/avro/avro-codec.ts'
import { avroTools } from '../../src/avro/avro-tools.ts'
import {
  dateTexts,
  exactNumber,
  isSameAmount,
  meaningOf,
  numberTexts,
  programValues,
} from '../drawn-values.ts'
import { record, source } from './schemas.ts'

/** A schema, the name of its union branch, and values as consumers get them. */
type Sample = readonly [schema: unknown, branch: string, values: fc.Arbitrary<unknown>]

const RUNS = { numRuns: runs(5000, 300) }
const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const DATE = logical('int', 'date')
const MILLIS = logical('long', 'timestamp-millis')
const DECIMAL = { ...logical('bytes', 'decimal'), precision: 20, scale: 2 }
const longs = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)
const bytes = (minLength: number, maxLength: number): fc.Arbitrary<Buffer> =>
  fc.uint8Array({ minLength, maxLength }).map((array) => Buffer.from(array))
const dates = fc.date({ min: new Date('0001-01-01'), max: new Date('9999-12-31'), noInvalidDate: true })

const SAMPLES: readonly Sample[] = [
  ['null', 'null', fc.constant(null)],
  ['boolean', 'boolean', fc.boolean()],
  ['int', 'int', fc.integer()],
  ['long', 'long', longs],
  ['float', 'float', fc.float()],
  ['double', 'double', fc.double()],
  [
    'string',
    'string',
    fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('NaN', 'A', '1.50', '2024-12-31')),
  ],
  ['bytes', 'bytes', bytes(0, 5)],
  [{ type: 'fixed', name: 'F', size: 2 }, 'F', bytes(2, 2)],
  [{ type: 'fixed', name: 'D', size: 12, logicalType: 'duration' }, 'D', bytes(12, 12)],
  [{ type: 'fixed', name: 'U', size: 16, logicalType: 'uuid' }, 'U', fc.uuid()],
  [{ type: 'enum', name: 'E', symbols: ['A', 'NaN'] }, 'E', fc.constantFrom('A', 'NaN')],
  [DATE, 'int', dates.map((date) => date.toISOString().slice(0, 10))],
  [logical('int', 'time-millis'), 'int', fc.nat(86_399_999)],
  [MILLIS, 'long', dates],
  [logical('long', 'timestamp-nanos'), 'long', longs],
  [logical('long', 'local-timestamp-micros'), 'long', longs],
  [
    DECIMAL,
    'bytes',
    fc
      .tuple(fc.bigInt(-(10n ** 17n), 10n ** 17n), fc.integer({ min: 10, max: 99 }))
      .map((parts) => parts.join('.')),
  ],
  [record({ id: 'int' }, 'A'), 'A', fc.integer().map((id) => ({ id }))],
  [record({ id: 'int' }, 'B'), 'B', fc.integer().map((id) => ({ id }))],
  [
    { type: 'map', values: 'int' },
    'map',
    fc.constantFrom('id', 'int', 'map', '__proto__').map((key) => ({ [key]: 1 })),
  ],
  [{ type: 'array', items: 'double' }, 'array', fc.array(fc.double())],
]
/** Two branches that look alike in JavaScript, so that every value of the union names its branch. */
const TWINS = [record({}, 'X'), record({}, 'Y')]

const fields = fc.oneof(
  fc.constantFrom(...SAMPLES).chain(([type, , values]) => values.map((value) => ({ type, value }))),
  fc
    .uniqueArray(fc.constantFrom(...SAMPLES), { minLength: 1, maxLength: 5, selector: ([, name]) => name })
    .chain((branches) =>
      fc.constantFrom(...branches).chain(([, name, values]) =>
        values.map((value) => ({
          type: [...branches.map(([type]) => type), ...TWINS],
          value: value === null ? null : { [name]: value },
        })),
      ),
    ),
)

/** Returns undefined if the value is rejected with its field's name, or causes a warning that has the name. */
function unlessReported<T>(run: (warn: (message: string) => void) => T): T | undefined {
  try {
    return run((message) => assert.fail(message))
  } catch (error) {
    assert.match((error as Error).message, /^(?:R\.)?field\b/)
    return undefined
  }
}

function throughJson(type: unknown, json: string): string | undefined {
  const schema = source(record({ field: type }))
  const stored = unlessReported((warn) => avroTools.jsonEncoder(schema, undefined, warn)(`{"field":${json}}`))
  return stored && avroTools.jsonDecoder(schema)(Buffer.from(stored), 0).slice('{"field":'.length, -1)
}

test('a valid value comes back exactly from the serde, and its JSON gives the same bytes', () => {
  fc.assert(
    fc.property(fields, ({ type, value }) => {
      const schema = source(record({ field: type }))
      const codec = avroCodec(schema.text, {}, (message) => assert.match(message, /since 1970/))
      const stored = Buffer.from(codec.encode({ field: value }, Buffer.of()))
      assert.deepStrictEqual(codec.decoderFor(schema)(stored, 0), { field: value })
      const json = avroTools.jsonDecoder(schema)(stored, 0)
      assert.deepStrictEqual(avroTools.jsonEncoder(schema, undefined, assert.fail)(json), stored)
    }),
    RUNS,
  )
})

test('any value comes back from the serde with the same meaning, or is reported with its field', () => {
  const unions = [
    ['null', 'int', 'long'],
    ['float', 'long', 'string'],
    ['double', 'long', 'bytes'],
    ['null', DATE, MILLIS],
  ]
  const types = fc.constantFrom(...SAMPLES.map(([type]) => type), ...unions)
  let accepted = 0
  fc.assert(
    fc.property(types, fc.array(programValues, { minLength: 10 }), (type, values) => {
      const schema = source(record({ field: type }))
      for (const value of values) {
        const stored = unlessReported(() => avroCodec(schema.text).encode({ field: value }, Buffer.of()))
        if (stored === undefined) continue
        accepted++
        const { field } = avroCodec(schema.text).decoderFor(schema)(Buffer.from(stored), 0) as {
          field: unknown
        }
        const meaning = (each: unknown): unknown => {
          if (type === DECIMAL) return exactNumber(each as string)
          if (each instanceof Date)
            return BigInt(each.getTime()) * (typeof field === 'bigint' ? 1_000_000n : 1n)
          return Object.is(each, -0) && !Object.is(field, -0) ? 0n : meaningOf(each)
        }
        const isFloat = [type].flat().includes('float') && typeof field === 'number'
        assert.deepStrictEqual(meaning(field), meaning(isFloat ? Math.fround(value as number) : value))
      }
    }),
    { numRuns: runs(1000, 40) },
  )
  expect(accepted).toBeGreaterThan(0)
})

test('a JSON number comes back with its value from any union of numbers, or is reported with its field', () => {
  const unions = fc.shuffledSubarray<unknown>(['int', 'long', 'float', 'double', DECIMAL], { minLength: 1 })
  fc.assert(
    fc.property(unions, numberTexts, (union, given) => {
      const json = throughJson(union, given)
      if (json === undefined) return
      const [, branch = union[0], printed = ''] = /^(?:\{"(\w+)":)?"?([^"}]+)/.exec(json)!
      const toStored = branch === 'float' ? Math.fround : branch === 'double' ? Number : () => 0
      if (branch === 'float' || branch === 'double')
        assert.ok(toStored(Number(printed)) === toStored(Number(given)), json)
      else assert.ok(isSameAmount(printed, given, toStored), json)
    }),
    RUNS,
  )
})

test("a date in JSON comes back if it exists, and a date's digits or epoch seconds are never taken for a count", () => {
  fc.assert(
    fc.property(dateTexts, (date) => {
      const ms = Date.parse(date)
      const exists = new Date(ms).toISOString().startsWith(date)
      assert.equal(throughJson(DATE, `"${date}"`), exists ? `"${date}"` : undefined)
      assert.equal(throughJson(MILLIS, `"${date} 01:00+01"`), exists ? `"${date}T00:00:00.000Z"` : undefined)
      const digits = date.replaceAll('-', '')
      for (const type of [DATE, MILLIS]) assert.equal(throughJson(type, digits), undefined)
      if (!exists || Math.abs(ms) < 1e11) return
      assert.equal(throughJson(DATE, String(ms / 86_400_000)), `"${date}"`)
      assert.equal(throughJson(MILLIS, String(ms)), `"${date}T00:00:00.000Z"`)
      for (const wrong of [ms / 1000, ms * 1e4]) assert.equal(throughJson(MILLIS, String(wrong)), undefined)
    }),
    { numRuns: runs(2000, 50) },
  )
})
