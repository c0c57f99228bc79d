// @module-tag volume
/** Draws schemas and values for every serde. What a producer accepts comes back equal on every path, in every record. */
import assert from 'node:assert/strict'
import {
  bytes,
  int32,
  int64,
  json,
  nullable,
  raw,
  store,
  stream,
  string,
  topic,
  uuid,
} from '@millrace/consumer-client'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { runs, sampledTests } from '../../../test/rig/volume.ts'
import { SchemaRegistry } from '../../schemas/src/index.ts'
import { messageOf, proto3 } from '../../schemas/test/protobuf/sample-messages.ts'
import { withState } from './state-rig.ts'

const RECORDS = 120
/** Above Avro's reusable buffer, and the sizes from which state and batches are handled differently. */
const LARGE_TEXT = 'é1'.repeat(30_000)
const ALL = { from: 'earliest', until: 'end' }

const registry = new SchemaRegistry()
const record = (fields) => fc.record(fields, { noNullPrototype: true })
const list = (items) => fc.array(items, { maxLength: 3 })
const text = fc.string({ unit: 'binary' })
const double = fc.double({ noNaN: true, noDefaultInfinity: true }).map((each) => each + 0)
const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n })
const date = fc.date({ noInvalidDate: true, min: new Date(0), max: new Date('9999-01-01') })
const blob = fc.uint8Array().map((each) => Buffer.from(each))
const largeId = fc
  .bigInt({ min: 2n ** 60n, max: 2n ** 63n })
  .filter((id) => String(Number(id)) !== String(id))
const anyJson = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    double,
    text,
    largeId,
    fc.constant(null),
    list(tie('value')),
    record({ a: tie('value') }),
  ),
})).value

/** A type is `[schema, values, mayReject]`. Nests the leaves in lists, nullable fields and records. */
const nested = (leaves, { listOf, nullableOf, recordOf }) =>
  fc.letrec((tie) => ({
    type: fc.oneof(
      { maxDepth: 2 },
      fc.constantFrom(...leaves),
      tie('type').map(([schema, values, mayReject]) => [listOf(schema), list(values), mayReject]),
      fc
        .constantFrom(...leaves)
        .map(([schema, values, mayReject]) => [nullableOf(schema), fc.option(values), mayReject]),
      tie('type').map(([schema, values, mayReject]) => [
        recordOf({ a: schema }),
        record({ a: values }),
        mayReject,
      ]),
    ),
  })).type

const euros = z.codec(z.int(), z.number(), {
  decode: (cents) => cents / 100,
  encode: (sum) => Math.round(sum * 100),
})
const amounts = fc.integer().map((cents) => cents / 100)
const isoDate = z.codec(z.iso.datetime(), z.date(), {
  decode: (iso) => new Date(iso),
  encode: (at) => at.toISOString(),
})
const ZOD_LEAVES = [
  [z.string().default(''), text],
  [z.number(), double],
  [z.bigint(), long],
  [z.coerce.date(), date],
  [isoDate, date],
  [z.stringbool(), fc.boolean()],
  [euros, fc.oneof(amounts, fc.constant(0.001)), true],
]
const ZOD = { listOf: z.array, nullableOf: z.nullable, recordOf: z.object }
let names = 0
const AVRO = {
  listOf: (items) => ({ type: 'array', items }),
  nullableOf: (type) => ['null', type],
  recordOf: (fields) => ({
    type: 'record',
    name: `R${names++}`,
    fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
  }),
}
const AVRO_LEAVES = [
  ['string', text],
  ['double', double],
  ['float', fc.float()],
  ['long', long],
  ['bytes', blob],
  [{ type: 'long', logicalType: 'timestamp-millis' }, date],
]
const PROTOBUF_LEAVES = [
  ['string', text],
  ['double', double],
  ['sint64', long],
  ['bool', fc.boolean()],
]

/** Each case is `[serde, values, mayReject]`. The field `pad` gives a value its size. */
const pad = fc.oneof({ arbitrary: text, weight: 60 }, { arbitrary: fc.constant(LARGE_TEXT), weight: 1 })
const withFields = (types, toSerde, more = {}) =>
  fc
    .tuple(types, types, types)
    .map(([a, b, c]) => [
      toSerde({ a: a[0], b: b[0], c: c[0] }),
      record({ a: a[1], b: b[1], c: c[1], pad, ...more }),
      a[2] || b[2] || c[2],
    ])
const zodCases = (leaves, toSerde) =>
  withFields(nested(leaves, ZOD), (fields) => toSerde(z.object({ ...fields, pad: z.string() })))
const toProtobuf = ({ a, b, c }) =>
  registry.protobuf(
    messageOf(proto3(`message M { ${a} a = 1; ${b} b = 2; ${c} c = 3; string pad = 4; }`), 'M'),
  )
const padded = record({ a: anyJson, pad })

sampledTests(2, [
  [
    'json(schema)',
    zodCases([...ZOD_LEAVES, [z.date().nullable(), fc.option(date, { freq: 2 }), true]], json),
  ],
  ['string()', fc.constant([string(), fc.oneof(pad, fc.constant('\uD83D')), true])],
  ['raw()', fc.constant([raw(), blob])],
  ['bytes()', fc.constant([bytes(), blob])],
  ['int32()', fc.constant([int32(), fc.integer()])],
  ['int64()', fc.constantFrom([int64(), fc.maxSafeInteger()], [int64({ bigint: true }), long])],
  ['registry.json', zodCases(ZOD_LEAVES, (schema) => registry.json(schema)), false],
  ['uuid()', fc.constant([uuid(), fc.uuid()])],
  ['json()', fc.constant([json(), padded])],
  ['nullable()', zodCases(ZOD_LEAVES, (schema) => nullable(json(schema)))],
  ['a JSON Schema', fc.constant([registry.json({ type: 'object' }), padded]), false],
  [
    'registry.protobuf',
    withFields(fc.constantFrom(...PROTOBUF_LEAVES), toProtobuf, { $typeName: fc.constant('M') }),
    false,
  ],
  [
    'registry.avro',
    withFields(nested(AVRO_LEAVES, AVRO), (fields) =>
      registry.avro(AVRO.recordOf({ ...fields, pad: 'string' })),
    ),
    false,
  ],
])(
  'with %s, each value comes back equal on every path, or send rejects it',
  async (_name, cases, fitsStores = true) => {
    for (let seed = 1; seed <= runs(3, 1); seed += 1) {
      const [[serde, values, mayReject]] = fc.sample(cases, { seed, numRuns: 1 })
      const drawn = fc.sample(values, { seed, numRuns: RECORDS })
      if (drawn[0]?.pad !== undefined) drawn.at(-1).pad = LARGE_TEXT
      await withState((rig) => checkPaths(rig, serde, drawn, mayReject, fitsStores), { seed })
    }
  },
)

async function checkPaths({ sim, producer, consumer }, serde, drawn, mayReject, fitsStores) {
  const [input, output] = ['orders', 'results'].map((name) => topic(name, { key: string(), value: serde }))
  const outcomes = await Promise.allSettled(
    drawn.map((value, index) => producer.send(input, { key: String(index), value })),
  )
  for (const { reason } of outcomes)
    assert.ok(reason === undefined || (mayReject && reason.code === 'ENCODE'), reason)
  const accepted = new Map([...drawn.entries()].filter(([index]) => outcomes[index].status === 'fulfilled'))
  expect(accepted.size).toBeGreaterThan(0)
  const check = (path, messages) =>
    assert.deepEqual(
      { [path]: new Map(messages.map(({ key, value }) => [Number(key), value])) },
      { [path]: accepted },
    )

  const [stored, retried] = [[], []]
  const stores = fitsStores ? [store('last', serde)] : []
  const onRecord = ({ key, value }, { state, emit }) => {
    for (const last of stores) state.set(last, value)
    stored.push({ key, value: fitsStores ? state.get(stores[0]) : value })
    emit(fitsStores ? state.get(stores[0]) : value)
  }
  consumer({ group: 'copy' }).pipeline(stream(input).process('p', { stores, onRecord }).to(output))
  const fail = ({ key, value }, { number }) => {
    if (number === 2) retried.push({ key, value })
    throw new Error('try again')
  }
  consumer().run(input, fail, { retry: { attempts: 1, delaysMs: [1000] }, onFailure: 'dead-letter' })
  for (const name of ['results', 'dlq.billing'])
    await sim.waitForRecords(name, accepted.size, { timeoutMs: 120_000 })
  const read = (name) => Array.fromAsync(consumer({ group: 'reader' }).read(topic(name, input), ALL))
  check('send', await read('orders'))
  check('store', stored)
  check('to', await read('results'))
  check('retry', retried)
  check('dead letter', await read('dlq.billing'))
}

it('a pipeline rejects a topic whose schema has a transform, before it reads a record', () =>
  withState(({ consumer }) => {
    const schema = z.object({ sum: z.number().transform((cents) => cents / 100) })
    for (const value of [json(schema), nullable(json(schema)), nullable(registry.json(schema))])
      expect(() =>
        consumer().pipeline(stream(topic('orders', { value })).to(topic('results', { value }))),
      ).toThrow(expect.objectContaining({ code: 'CONFIG', message: expect.stringContaining('z.codec') }))
  }))
