import { topic } from '@millrace/client'
import { loadProto } from '@millrace/schema-formats/protobuf'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { SchemaRegistry } from '../src/index.ts'
import type { SubjectOptions } from '../src/index.ts'
import { avroRecord, register, withClients } from './simulated-registry.ts'

const registry = new SchemaRegistry({ useLatestVersion: true })
const generic = topic('cards', { key: registry.generic(), value: registry.generic() })
const proto = (text: string): string => `syntax = "proto3"; ${text}`
const row = (fields: string): string => proto(`enum E { Z = 0; A = 1; } message Row { ${fields} }`)
const object = (properties: object, more = {}): object => ({ type: 'object', properties, ...more })
const decimal = (scale: number): object => ({ type: 'bytes', logicalType: 'decimal', precision: 9, scale })
const symbols = (...list: string[]): object => ({ type: 'enum', name: 'E', symbols: list, default: 'A' })

function serdeOf(schema: object | string, options: SubjectOptions = {}) {
  if (typeof schema === 'string')
    return registry.protobuf(
      loadProto({ text: schema, imports: [] }).registry.getMessage('Row')!,
      options,
    ) as never
  return (
    'properties' in schema ? registry.json(schema, options) : registry.avro(schema as never, options)
  ) as never
}

it.each([
  {
    local: avroRecord({ n: 'int', price: decimal(1), text: 'string', gone: ['null', 'int'] }, { gone: null }),
    latest: avroRecord(
      { added: 'string', text: ['null', 'string'], price: decimal(2), n: 'long' },
      { added: 'x' },
    ),
    value: { n: 1, price: '1.5', text: 't' },
    read: { added: 'x', text: 't', price: '1.50', n: 1n },
  },
  {
    local: proto('message Row { int32 n = 1; }'),
    latest: proto('message First {} message Row { int64 n = 1; string added = 2; }'),
    value: { n: -1 },
    read: { n: -1n, added: '' },
  },
  {
    local: object({ n: { type: 'integer' } }),
    latest: object({ n: { type: 'number' }, added: { type: 'string' } }),
    value: { n: 1 },
    read: { n: 1 },
  },
])('keys and values are written as the latest version has them (%#)', ({ local, latest, value, read }) =>
  withClients(async ({ sim, producer, consumer, api }) => {
    for (const field of ['key', 'value']) await register(api, `cards-${field}`, latest)
    const cards = topic('cards', { key: serdeOf(local), value: serdeOf(local) })
    const record = { key: value, value } as never
    // The first send waits for its ids, and the second has them. A transform's first output waits too.
    await producer.send(cards, record)
    await producer.send(cards, record)
    await producer.send('in', { value: '' })
    const options = { from: 'earliest', time: ({ timestamp }: { timestamp: number }) => timestamp } as const
    consumer.transform('in', (_, output) => output.send(cards, record), options)
    const records = await sim.waitForRecords(generic, 3)
    expect(records.map((each) => [each.key, each.value])).toEqual([
      [read, read],
      [read, read],
      [read, read],
    ])
    expect(await api.versions('cards-value')).toEqual([1])
  }),
)

sampledTests(4, [
  [
    avroRecord({ a: 'int', b: 'int' }),
    avroRecord({ a: 'int' }),
    { a: 1, b: 2 },
    'b: the registered schema has no such field',
  ],
  [
    avroRecord({ a: 'long' }),
    avroRecord({ a: 'double' }),
    { a: 2n ** 53n + 1n },
    'a: the registered schema has a double',
  ],
  [
    avroRecord({ a: symbols('A', 'B') }),
    avroRecord({ a: symbols('A') }),
    { a: 'B' },
    'a: the registered schema has no symbol B',
  ],
  [avroRecord({ a: decimal(2) }), avroRecord({ a: decimal(1) }), { a: '1.25' }, 'a: expected a decimal'],
  [avroRecord({ a: 'string' }), avroRecord({ a: decimal(2) }), { a: '12.30' }, /a: .*decimal/],
  [
    row('int32 a = 1; int32 b = 2;'),
    row('int32 a = 1;'),
    { b: 2 },
    'b: the registered schema has no field 2',
  ],
  [row('int32 a = 1; int32 b = 2;'), row('int32 b = 1; int32 a = 2;'), { a: 2 }, 'uses the number 1 for b'],
  [row('int64 a = 1;'), row('int32 a = 1;'), { a: 2n ** 40n }, 'a: the registered schema has another type'],
  [
    row('Row in = 1; E e = 2;'),
    row('Row in = 1; E e = 2;').replace('A = 1;', ''),
    { in: { e: 1 } },
    'in.e: the registered schema has no enum value A',
  ],
  [
    row('int32 a = 1; int32 b = 2;'),
    row('oneof o { int32 a = 1; int32 b = 2; }'),
    { a: 1, b: 2 },
    'in a oneof with a',
  ],
  [object({ a: {} }), object({ a: { maximum: 1 } }), { a: 2 }, 'a: '],
])('a value that the latest version would change is rejected (%#)', (local, latest, value, problem) =>
  withClients(async ({ sim, producer, api }) => {
    await register(api, 'cards-value', latest)
    const cards = topic('cards', { value: serdeOf(local, { latestCompatibilityStrict: false }) })
    await expect(producer.send(cards, { value } as never)).rejects.toThrow(problem)
    expect(await sim.records('cards')).toEqual([])
  }),
)

it('an incompatible or missing version is rejected before any record', () =>
  withClients(async ({ sim, producer, api }) => {
    const send = (options: SubjectOptions) =>
      producer.send(topic('cards', { value: serdeOf(avroRecord({ a: ['null', 'int'] }), options) }), {
        value: { a: 1 },
      } as never)
    await expect(send({})).rejects.toThrow('cards-value has no version')
    await expect(send({ useSchemaId: 99 })).rejects.toThrow('no schema 99')
    await register(api, 'cards-value', avroRecord({ a: 'int' }))
    await expect(send({})).rejects.toThrow('latestCompatibilityStrict: false')
    await send({ latestCompatibilityStrict: false })
    expect(await sim.records(generic)).toMatchObject([{ value: { a: 1 } }])
  }))

it('useLatestVersion follows a new version within a minute, and useSchemaId does not', () =>
  withClients(async ({ sim, producer, api }) => {
    const first = avroRecord({ a: 'int' })
    const useSchemaId = await register(api, 'cards-value', first)
    const topics = [{}, { useSchemaId }].map((options) => topic('cards', { value: serdeOf(first, options) }))
    const sendBoth = async (): Promise<void> => {
      for (const cards of topics) await producer.send(cards, { value: { a: 1 } } as never)
    }
    await sendBoth()
    await register(api, 'cards-value', avroRecord({ b: 'int', a: 'int' }, { b: 7 }))
    for (const pauseMs of [60_000, 1000]) await sim.sleep(pauseMs).then(sendBoth)
    const values = (await sim.records(generic)).map(({ value }) => value)
    expect(values.slice(-2)).toEqual([{ a: 1, b: 7 }, { a: 1 }])
  }))

it("a table finds a key that was written with the latest version's layout", () =>
  withClients(async ({ producer, consumer, api }) => {
    await register(api, 'cards-key', avroRecord({ b: 'int', a: 'int' }, { b: 7 }))
    const cards = topic('cards', { key: serdeOf(avroRecord({ a: 'int' })) })
    await producer.send(cards, { key: { a: 1 }, value: 'v' } as never)
    await using table = consumer.table(cards)
    await table.caughtUp
    expect(String(table.get({ a: 1 } as never))).toBe('v')
  }))
