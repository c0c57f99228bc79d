/** Serdes with the broker's own registry, in virtual time. */
import { BytesValueSchema } from '@bufbuild/protobuf/wkt'
import { nullable, topic } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { sampledTests } from '../../../test/rig/volume.ts'
import { SchemaRegistry } from '../src/index.ts'
import { RecordSchemas } from '../src/tools.ts'
import { withClients } from './simulated-registry.ts'

const registry = new SchemaRegistry()
const CARD = { type: 'record', name: 'Card', fields: [{ name: 'number', type: 'string' }] } as const
const STORED = { schemaType: 'AVRO', schema: JSON.stringify(CARD), references: [] } as const
const ENCRYPT = { name: 'hide', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD' }
const STRICT = { from: 'earliest', retry: { attempts: 1 }, onFailure: 'dead-letter' } as const
const cards = topic('cards', { value: registry.avro(CARD) })
const card = { value: { number: '4111' } }

it.each([
  ['Avro', registry.avro({ ...CARD, fields: [{ name: 'value', type: 'bytes' }] }), Buffer.of(7)],
  ['Protobuf', registry.protobuf(BytesValueSchema), Uint8Array.of(7)],
  ['JSON', registry.json(z.object({ value: z.array(z.int()) })), [7]],
])('%s survives a handler that changes it, a retry topic, a dead letter and a redrive', (_, serde, value) =>
  withClients(async ({ sim, producer, consumer }) => {
    const serdes = { key: cards.value, value: nullable(serde as Serde<{ value: typeof value }>) }
    const [input, record] = [topic('in', serdes), { key: card.value, value: { value } }]
    await producer.send(input, record)
    const seen: string[] = []
    const run = consumer.run(
      input,
      (message) => {
        seen.push(`${message.key.number} ${message.value!.value[0]!++}`)
        if (seen.length < 3) throw new Error('later')
      },
      { ...STRICT, retry: { attempts: 1, delaysMs: [1000] } },
    )
    await sim.waitFor(() => run.status().deadLettered === 1)
    expect(await sim.waitForRecords(topic('dlq.g', serdes), 1)).toMatchObject([record])
    await consumer.deadLetters().redrive()
    await sim.waitFor(() => run.status().handled === 1)
    expect(seen).toEqual(['4111 7', '4111 7', '4111 7'])
  }),
)

it('a worker looks up the schemas of its jobs', () =>
  withClients(async ({ sim, producer, consumer }) => {
    await producer.sendMany(cards, [card, card])
    const seen: unknown[] = []
    const unseen = topic('cards', { value: new SchemaRegistry().avro(CARD) })
    consumer.work(unseen, ({ value }) => seen.push(value), { concurrency: 2 })
    await sim.waitFor(() => seen.length === 2)
    expect(seen).toEqual([card.value, card.value])
  }))

it('a record is read after its schema and the references of that were soft-deleted', () =>
  withClients(async ({ sim, producer, api }) => {
    const value = registry.avro({ type: 'array', items: 'Card' }, { references: [CARD] })
    await producer.send(topic('in', { value }), { value: [card.value] })
    for (const subject of ['in-value', 'Card']) await api.deleteSubject(subject)
    expect(await sim.records(topic('in', { value }))).toMatchObject([{ value: [card.value] }])
  }))

const ruled = { ...STORED, ruleSet: { domainRules: [ENCRYPT] } }
const other = { schema: JSON.stringify({ ...CARD, doc: 'other' }) }

sampledTests(2, [
  ['its own version', [{ ...STORED, ruleSet: { encodingRules: [ENCRYPT] } }]],
  ['only a later version', [STORED, { ...ruled, ...other }]],
  ['only its own, older version', [ruled, { ...STORED, ...other, ruleSet: {} }]],
  ['the version that it would follow', [{ ...ruled, ...other }]],
])('a serde writes and registers nothing if %s has a rule for writers', (_, versions) =>
  withClients(async ({ sim, producer, api }) => {
    for (const version of versions) await api.register('cards-value', version)
    await expect(producer.send(cards, card)).rejects.toThrow('the rule "hide"')
    expect(await sim.records('cards')).toEqual([])
    expect(await api.versions('cards-value')).toHaveLength(versions.length)
  }),
)

it('tools encode nothing for a schema with a rule for writers', () =>
  withClients(async ({ api }) => {
    const record = {
      key: null,
      value: Buffer.of(0, 0, 0, 0, await api.register('cards-value', ruled), 0),
      headers: [],
    }
    const schemas = new RecordSchemas(api)
    for (const encoder of [
      await schemas.encoderFor('cards', 'value'),
      await schemas.encoderForRecord('cards', record, 'value'),
    ])
      expect(() => encoder!.encode('{"number":"4111"}')).toThrow('the rule "hide"')
  }))

it('rules that are disabled, or only for readers, stop no send', () =>
  withClients(async ({ producer, api }) => {
    const domainRules = [
      { ...ENCRYPT, disabled: true },
      { ...ENCRYPT, mode: 'READ' },
    ]
    await api.register('cards-value', {
      ...STORED,
      ruleSet: { domainRules, migrationRules: [{ mode: 'UPGRADE' }] },
    })
    expect(await producer.send(cards, card)).toMatchObject({ offset: 0 })
  }))

sampledTests(1, ['IMPORT', 'READONLY'])(
  'the mode %s makes a transform wait, and makes no dead letter',
  (mode) =>
    withClients(async ({ sim, producer, consumer, api }) => {
      await api.setMode(null, mode)
      await producer.send('in', { value: '' })
      const run = consumer.transform('in', (_, output) => output.send(cards, card), STRICT)
      await sim.waitFor(() => run.status().failed > 0)
      await api.setMode(null, 'READWRITE')
      expect(await sim.waitForRecords(cards, 1)).toMatchObject([card])
    }),
)
