import { StringValueSchema } from '@bufbuild/protobuf/wkt'
import { bytes, MetadataCache, nullable, topic } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { encodeIdPrefix } from '../src/framing.ts'
import { SchemaRegistry } from '../src/index.ts'
import { localSchemasOf } from '../src/tools.ts'
import { GUID, numbered, refusal, withRig } from './registry-rig.ts'

const registry = new SchemaRegistry()
const COUNT = { type: 'record', name: 'shop.Count', fields: [{ name: 'n', type: 'int' }] } as const
const count = registry.avro(COUNT)
const counts = topic('in', { value: count })
const WHOLE = { from: 'earliest', until: 'end' } as const

it('one serde serves keys, values and several clusters, each with its own ids', async () => {
  const both = topic('in', { key: count, value: count })
  for (const id of [1, 0x01_02_03_04])
    await withRig(async ({ sim, fake, producer }) => {
      fake.firstId = id
      for (const n of [1, 2]) await producer.send(both, { key: { n }, value: { n: 3 } })
      const [stored] = await sim.records(topic('in', { value: bytes() }))
      expect(stored!.value.toString('hex')).toBe(id === 1 ? '000000000106' : '000102030406')
      expect(await sim.records(both)).toMatchObject([{ key: { n: 1 } }, { key: { n: 2 }, value: { n: 3 } }])
      expect(fake.requests).toEqual([
        'GET /subjects/in-key/versions/latest',
        'POST /subjects/in-key/versions',
        'GET /subjects/in-value/versions/latest',
        'POST /subjects/in-value/versions',
        `GET /schemas/ids/${id}`,
      ])
    })
})

it('a client forgets its ids when another cluster has taken the address, and warns of one that is lost', () =>
  withRig(async ({ sim, fake, producer, warnings }) => {
    await producer.send(counts, { value: { n: 0 } })
    fake.firstId = 9
    using clusterId = vi.spyOn(MetadataCache.prototype, 'clusterId', 'get')
    clusterId.mockReturnValue('another')
    await producer.send(counts, { value: { n: 0 } })
    clusterId.mockRestore()
    expect((await sim.records(topic('in', { value: bytes() }))).map(({ value }) => value[4])).toEqual([1, 9])
    expect(warnings).toEqual([expect.stringMatching(/schema 1 of in-value .*lost in a restore/)])
  }))

it('a producer notices that its schema is gone, but keeps its id through an outage', () =>
  withRig(async ({ sim, fake, producer, warnings }) => {
    for (const change of [{}, { fault: refusal(50_001) }, { fault: null, firstId: 9 }, {}]) {
      Object.assign(fake, change)
      await producer.send(counts, { value: { n: 0 } })
      await sim.sleep(61_000)
    }
    const stored = await sim.records(topic('in', { value: bytes() }))
    expect(stored.map(({ value }) => value[4])).toEqual([1, 1, 1, 9])
    expect(warnings).toEqual([expect.stringContaining('schema 1 of in-value was deleted permanently')])
  }))

it('a batch may mix writers, and a record that no schema explains fails alone', () =>
  withRig(async ({ producer, consumer }) => {
    const newer = registry.avro({ ...COUNT, fields: [{ name: 'by', type: 'string' }, ...COUNT.fields] })
    await producer.send(topic('out', { value: newer }), { value: { by: '', n: 0 } })
    await producer.send(topic('out', { value: count }), { value: { n: 0 } })
    await producer.send(topic('out', { value: registry.json({ type: 'number' }) }), { value: 1 })
    const stored = ['00000000010002', '000000000204', '000000000331', '000000000902', '7b7d']
    await producer.sendMany(
      'in',
      stored.map((hex) => ({ value: Buffer.from(hex, 'hex') })),
    )
    const [batch] = await Array.fromAsync(consumer.read(counts, WHOLE).batches(), (each) => [...each])
    expect(batch!.slice(0, 2).map(({ value }) => value.n)).toEqual([1, 2])
    for (const [index, text] of ['it is JSON', 'has no schema 9', 'without a registry'].entries())
      expect(() => batch![index + 2]!.value).toThrow(text)
  }))

it('unknown ids make dead letters at a limited pace, and an id that appears later is read', () =>
  withRig(async ({ sim, fake, producer, consumer }) => {
    await producer.sendMany(
      'in',
      Array.from({ length: 400 }, (_, index) => ({ value: encodeIdPrefix(index % 200) })),
    )
    const run = consumer.run(counts, ({ value }) => value, { from: 'earliest', onFailure: 'dead-letter' })
    await sim.waitFor(() => fake.requests.length > 0)
    await sim.sleep(1000)
    expect(fake.requests.length).toBeLessThan(120)
    await sim.waitFor(() => run.status().deadLettered === 400)
    expect(fake.requests).toHaveLength(200)
    await producer.send(counts, { value: { n: 1 } })
    await sim.waitFor(() => run.status().handled === 1)
  }))

it('a GUID in a header names the schema, and is not passed on with a new value', () =>
  withRig(async ({ sim, producer }) => {
    const texts = topic('in', { value: registry.protobuf(StringValueSchema) })
    // StringValue is message 7 of its file.
    const headers = { __value_schema_id: Buffer.from(`01${GUID.replaceAll('-', '')}020e`, 'hex') }
    await producer.send(texts, { value: { value: 'a' }, headers })
    await producer.send('in', { value: Buffer.from('0a0162', 'hex'), headers })
    expect((await sim.records(texts)).map(({ value }) => value.value)).toEqual(['a', 'b'])
  }))

it('a table finds a key under any id, and takes tombstones', () =>
  withRig(async ({ producer, consumer }) => {
    const older = topic('in', { key: count, value: nullable(count) })
    const key = registry.avro({ ...COUNT, doc: 'new' }, { subject: () => 'other' })
    const newer = topic('in', { key, value: nullable(count) })
    await producer.sendMany(
      older,
      numbered(2).map(({ value }) => ({ key: value, value })),
    )
    await producer.send(newer, { key: { n: 0 }, value: null })
    await using table = consumer.table(newer)
    await table.caughtUp
    expect([table.size, table.get({ n: 0 }), table.get({ n: 1 })]).toEqual([1, undefined, { n: 1 }])
  }))

it('an asynchronous validator runs in both directions, and a URL is not used in a simulation', () =>
  withRig(async ({ sim, producer, warnings }) => {
    const schema = z
      .string()
      .refine((text) => Promise.resolve(text !== ''))
      .trim()
    const names = topic('in', {
      value: nullable(new SchemaRegistry({ url: 'http://registry.invalid' }).json(schema)),
    })
    await expect(producer.send(names, { value: '' })).rejects.toMatchObject({ code: 'ENCODE' })
    await producer.sendMany(names, [{ value: ' äbc' }, { value: null }])
    expect(await sim.records(names)).toMatchObject([{ value: 'äbc' }, { value: null }])
    expect(warnings).toEqual([])
  }))

it('without autoRegister, sends fail with the command until the schema is registered', () =>
  withRig(async ({ sim, fake, producer }) => {
    const strict = topic('in', { value: registry.avro(COUNT, { autoRegister: false, normalize: true }) })
    for (const record of numbered(3))
      await expect(producer.send(strict, record)).rejects.toThrow('millrace schema register')
    expect(fake.requests).toEqual([
      'GET /subjects/in-value/versions/latest',
      'POST /subjects/in-value?normalize=true',
    ])
    await producer.send(counts, { value: { n: 0 } })
    await sim.sleep(1100)
    expect(await producer.send(strict, { value: { n: 1 } })).toMatchObject({ offset: 1 })
  }))

it('an incompatible schema fails its send, and stores nothing', () =>
  withRig(async ({ sim, fake, producer }) => {
    fake.fault = refusal(409)
    await expect(producer.send(counts, { value: { n: 0 } })).rejects.toMatchObject({
      code: 'ENCODE',
      cause: { code: 'REGISTRY_REFUSED', status: 409 },
    })
    expect(await sim.records('in')).toEqual([])
  }))

it.each([
  ['topic', 'in-key'],
  ['record', 'shop.Count'],
  ['topic-record', 'in-shop.Count'],
  [(place: object) => Object.values(place).join(), 'in,key,shop.Count'],
] as const)('the strategy %s names the subject %s', (subject, name) => {
  const key = nullable(new SchemaRegistry({ subject }).avro(COUNT))
  expect(localSchemasOf(topic('in', { key }))).toMatchObject([{ field: 'key', subject: name }])
})

it('refuses options and uses that cannot work', () => {
  expect(() => new SchemaRegistry({ host: 'x' } as never)).toThrow('no option host')
  expect(() => new SchemaRegistry({ headers: {} })).toThrow('needs url')
  expect(() => new SchemaRegistry({ autoRegister: 'false' as never })).toThrow('true or false')
  expect(() => registry.avro(COUNT, { subject: 'orders' as never })).toThrow('or a function')
  expect(() => registry.json(z.string(), { subject: 'record' })).toThrow('with a name')
  expect(() => count.encode({ n: 1 })).toThrow('topic()')
  expect([null, 1, topic, topic('in')].flatMap(localSchemasOf)).toEqual([])
})

it.each([
  [{ autoRegisterSchemas: true }, 'has no option autoRegisterSchemas: did you mean autoRegister?'],
  [{ subjectNameStrategy: 1 }, 'has no option subjectNameStrategy: did you mean subject?'],
  [{ 'use.latest.version': true }, 'has no option use.latest.version: did you mean useLatestVersion?'],
  [{ normalise: true }, 'has no option normalise: did you mean normalize?'],
  [{ useSchemaId: 1, autoRegister: true }, 'useSchemaId registers nothing, but autoRegister is true'],
])('a registry and a serde reject %j', (options, text) => {
  expect(() => new SchemaRegistry(options)).toThrow(text)
  expect(() => registry.avro(COUNT, options)).toThrow(text)
})

it('a reference that stands for two paths is rejected', () => {
  const references = { 'id.json': {}, 'customer/customer.json': { $ref: 'id.json' } }
  const schema = { allOf: [{ $ref: 'id.json' }, { $ref: 'customer/customer.json' }] }
  expect(() => registry.json(schema, { references })).toThrow('used for both id.json and customer/id.json')
  expect(() => registry.json(schema, { references: { ...references, 'customer/id.json': {} } })).not.toThrow()
})

it('a send that may not register an import names the remedy', () =>
  withRig(async ({ fake, producer }) => {
    vi.spyOn(fake, 'answer').mockImplementation(({ method }) =>
      Promise.resolve(refusal(method === 'GET' ? 40_401 : 40_301)),
    )
    const value = registry.avro({ type: 'array', items: 'shop.Count' }, { references: [COUNT] })
    await expect(producer.send(topic('in', { value }), { value: [] })).rejects.toThrow(
      'millrace schema register',
    )
  }))

it.each([Boolean, () => Promise.resolve(true)])(
  'a property that zod strips does not reach the topic (%#)',
  (rule) =>
    withRig(async ({ sim, producer }) => {
      const row = { a: 1, passwordHash: 'secret' }
      await producer.send(topic('in', { value: registry.json(z.object({ a: z.int() }).refine(rule)) }), {
        value: row,
      })
      const [stored] = await sim.records(topic('in', { value: bytes() }))
      expect(stored!.value.toString('utf8', 5)).toBe('{"a":1}')
    }),
)
