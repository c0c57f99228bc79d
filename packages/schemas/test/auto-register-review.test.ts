import { bytes, topic } from '@millrace/client'
import { expect, it } from 'vitest'
import { SchemaRegistry, type SubjectOptions } from '../src/index.ts'
import { avroRecord, register, withClients } from './simulated-registry.ts'

const FIRST = avroRecord({ id: 'int' })
const SECOND = { ...FIRST, doc: 'A card.' }
const RECORD = { key: { id: 1 }, value: 'v' } as never
const stored = topic('cards', { key: bytes() })

function cards(schema: object, options: SubjectOptions = {}) {
  return topic('cards', { key: new SchemaRegistry().avro(schema as never, options) })
}

it.each<SubjectOptions>([{}, { allowMisreads: true }, { subject: 'record' }])(
  "a key's schema gets no second version with %o, and the remedy keeps the key's bytes",
  (options) =>
    withClients(async ({ sim, producer }) => {
      await producer.send(cards(FIRST, options), RECORD)
      const error = await producer.send(cards(SECOND, options), RECORD).catch((thrown) => thrown)
      expect(error).toMatchObject({ code: 'ENCODE' })
      const useSchemaId = Number(/useSchemaId: (\d+)/.exec(error.message)![1])
      await producer.send(cards(SECOND, { ...options, useSchemaId }), RECORD)
      await producer.send(cards(FIRST, options), RECORD)
      const keys = (await sim.records(stored)).map(({ key }) => key)
      expect(keys).toEqual([keys[0], keys[0], keys[0]])
    }),
)

it("a key's schema may change once its subject is deleted", () =>
  withClients(async ({ sim, producer, api }) => {
    await producer.send(cards(FIRST), RECORD)
    await api.deleteSubject('cards-key')
    await producer.send(cards(SECOND), RECORD)
    expect(await sim.records(stored)).toHaveLength(2)
  }))

it('a version that someone else registers moves no key, even with useLatestVersion', () =>
  withClients(async ({ sim, producer, api }) => {
    await register(api, 'cards-key', FIRST)
    const running = cards(FIRST, { useLatestVersion: true })
    await producer.send(running, RECORD)
    await register(api, 'cards-key', SECOND)
    for (const pauseMs of [60_000, 1000]) await sim.sleep(pauseMs).then(() => producer.send(running, RECORD))
    await producer.send(cards(FIRST), RECORD)
    await expect(producer.send(cards(FIRST, { useLatestVersion: true }), RECORD)).rejects.toThrow(
      'Set useSchemaId',
    )
    const keys = (await sim.records(stored)).map(({ key }) => key.toString('hex'))
    expect([keys.length, new Set(keys).size]).toEqual([4, 1])
  }))
