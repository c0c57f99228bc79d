// @module-tag volume
import assert from 'node:assert'
import type { DescMessage } from '@bufbuild/protobuf'
import { getOrInsert } from '@millrace/base'
import type { SchemaSource } from '@millrace/registry'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { protobufCodec } from '../../src/protobuf/protobuf-codec.ts'
import { protobufTools as tools } from '../../src/protobuf/protobuf-tools.ts'
import { dateTexts, integers, isSameAmount, meaningOf, numberTexts, programValues } from '../drawn-values.ts'
import { hex, messageOf, proto3 } from './sample-messages.ts'

const INTEGERS = ['int', 'uint', 'sint', 'fixed', 'sfixed'].flatMap((name) => [`${name}32`, `${name}64`])
const NUMBERS = [...INTEGERS, 'float', 'double']
const SCALARS = [...NUMBERS, 'bool', 'string', 'bytes']

/** How a field is declared, and how a value is put into it and taken out. */
const PLACES: readonly (readonly [string, (value: unknown) => unknown, (message: never) => unknown])[] = [
  ['optional T field = 1;', (field) => ({ field }), ({ field }) => field],
  ['repeated T field = 1;', (value) => ({ field: [value] }), ({ field }) => field[0]],
  ['map<string, T> field = 1;', (key) => ({ field: { key } }), ({ field: { key } }) => key],
  [
    'oneof one { T field = 1; }',
    (value) => ({ one: { case: 'field', value } }),
    ({ one: { value } }) => value,
  ],
]

const schemas = new Map<string, { source: SchemaSource; message: DescMessage }>()

function schemaOf(
  type: string,
  place = 'optional T field = 1;',
): { source: SchemaSource; message: DescMessage } {
  const text = `import "google/protobuf/timestamp.proto"; message M { ${place.replace('T', type)} }`
  return getOrInsert(schemas, text, () => ({ source: proto3(text), message: messageOf(proto3(text), 'M') }))
}

/** Returns undefined if the value is rejected with its field's name. */
function unlessReported<T>(run: () => T): T | undefined {
  try {
    return run()
  } catch (error) {
    assert.match((error as Error).message, /field M\.field\b/)
    return undefined
  }
}

function roundTo(type: string, value: unknown): number {
  return type === 'float' ? Math.fround(Number(value)) : Number(value)
}

function throughJson(type: string, json: string): string | undefined {
  const { source } = schemaOf(type)
  const stored = unlessReported(() => tools.jsonEncoder(source)(`{"field":${json}}`))
  return stored && tools.jsonDecoder(source)(Buffer.from(stored), 0).slice('{"field":'.length, -1)
}

test('any value comes back with the same meaning, also through JSON, or is reported with its field', () => {
  let accepted = 0
  const values = fc.array(
    programValues.filter((value) => value !== null),
    { minLength: 10 },
  )
  fc.assert(
    fc.property(
      fc.constantFrom(...SCALARS),
      fc.constantFrom(...PLACES),
      values,
      (type, [place, put, take], drawn) => {
        const { source, message } = schemaOf(type, place)
        const decode = protobufCodec(message).decoderFor(source)
        const [show, encodeJson] = [tools.jsonDecoder(source), tools.jsonEncoder(source)]
        for (const value of drawn) {
          const stored = unlessReported(
            () => protobufCodec(message).encode(put(value) as never, hex('')) as Buffer,
          )
          if (stored === undefined) continue
          accepted++
          const read = take(decode(stored, 0) as never)
          if (type === 'float' || type === 'double') assert.equal(read, roundTo(type, value))
          else if (typeof value === 'string' && type !== 'string')
            assert.ok(isSameAmount(String(read), value, Number))
          else
            assert.deepStrictEqual(
              meaningOf(read),
              meaningOf(Object.is(value, -0) && INTEGERS.includes(type) ? 0 : value),
            )
          assert.deepStrictEqual(encodeJson(show(stored, 0)), stored)
        }
      },
    ),
    { numRuns: runs(2000, 40) },
  )
  expect(accepted).toBeGreaterThan(0)
})

test('a reader with any other scalar type gets the same number, or an error that names the field', () => {
  const types = fc.constantFrom(...SCALARS)
  fc.assert(
    fc.property(
      fc.constantFrom(...NUMBERS),
      types,
      fc.constantFrom(...PLACES),
      fc.array(integers),
      (from, to, [place, put, take], drawn) => {
        const [writer, reader] = [schemaOf(from, place), schemaOf(to, place)]
        const decode = protobufCodec(reader.message).decoderFor(writer.source)
        for (const value of drawn) {
          const given = put(from.endsWith('64') ? value : Number(value)) as never
          const stored = unlessReported(() => protobufCodec(writer.message).encode(given, hex('')) as Buffer)
          const read = stored && unlessReported(() => take(decode(stored, 0) as never) as bigint)
          if (read !== undefined)
            assert.equal(BigInt(read), from.endsWith('64') ? value : BigInt(roundTo(from, value)))
        }
      },
    ),
    { numRuns: runs(3000, 60) },
  )
})

test('a JSON number comes back with its value, with or without quotes, or is reported with its field', () => {
  fc.assert(
    fc.property(fc.constantFrom(...NUMBERS), numberTexts, fc.constantFrom('', '"'), (type, given, quote) => {
      const printed = throughJson(type, quote + given + quote)?.replaceAll('"', '')
      if (printed === undefined) return
      if (INTEGERS.includes(type)) assert.ok(isSameAmount(printed, given, () => 0))
      else assert.ok(roundTo(type, printed) === roundTo(type, given))
    }),
    { numRuns: runs(3000, 100) },
  )
})

test('a timestamp in JSON comes back if its day exists, and is rejected otherwise', () => {
  fc.assert(
    fc.property(dateTexts, (date) => {
      const json = `"${date}T23:59:59.000000001Z"`
      const exists = new Date(date).toISOString().startsWith(date)
      assert.equal(throughJson('google.protobuf.Timestamp', json), exists ? json : undefined)
    }),
    { numRuns: runs(1000, 30) },
  )
})
