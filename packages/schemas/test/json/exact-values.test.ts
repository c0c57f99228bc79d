import { topic } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { jsonSchemaOf } from '../../src/json/json-schema-of.ts'
import { jsonTools } from '../../src/json/json-tools.ts'
import { standardSchemaOf } from '../../src/json/standard-schema-of.ts'
import { SchemaRegistry } from '../../src/schema-registry.ts'
import { type Rig, withRig } from '../registry-rig.ts'

const ID = 1_234_567_890_123_456_789n
const WITH_ID = { type: 'object', properties: { id: { type: 'integer', minimum: 0, multipleOf: 3 } } }

async function readAll({ consumer }: Rig, value: Serde<unknown, never>): Promise<unknown[]> {
  const messages = consumer.read(topic('in', { value }), { from: 'earliest', until: 'end' })
  return await Array.fromAsync(messages, (message) => message.value)
}

it('a JSON Schema validates and delivers a 64-bit id exactly', () =>
  withRig(async (rig) => {
    const value = new SchemaRegistry().json(WITH_ID)
    await rig.producer.send(topic('in', { value }), { value: { id: ID } })
    for (const [wrong, problem] of [
      [{ id: ID + 1n }, 'id: must be a multiple of 3'],
      [{ id: -ID }, 'id: must be >= 0'],
      [{ stock: new Map([[1, 2]]) }, 'stock: JSON would lose'],
    ] as const)
      await expect(rig.producer.send(topic('in', { value }), { value: wrong })).rejects.toThrow(problem)
    expect(await readAll(rig, value)).toEqual([{ id: ID }])
  }))

it("zod's bigints are registered as integers", () =>
  withRig(async (rig) => {
    const schema = z.object({ id: z.bigint(), to: z.object({ parent: z.int64().default(0n) }) })
    const value = new SchemaRegistry().json(schema)
    const sent = [5n, ID].map((id) => ({ value: { id, to: { typo: 1 } } as never }))
    await rig.producer.sendMany(topic('in', { value }), sent)
    expect(await readAll(rig, value)).toEqual([5n, ID].map((id) => ({ id, to: { parent: 0n } })))
    expect(JSON.parse(jsonSchemaOf(schema).schema.text)).toMatchObject({
      properties: { id: { type: 'integer' } },
    })
    expect(() => jsonSchemaOf(schema.extend({ at: z.date() }))).toThrow('no JSON Schema for at')
  }))

it('invalid UTF-8 after the schema id is rejected with its field', () =>
  withRig(async (rig) => {
    const value = new SchemaRegistry().json(z.object({ name: z.string() }))
    await rig.producer.send(topic('out', { value }), { value: { name: '' } })
    await rig.producer.send('in', { value: Buffer.from('\0\0\0\0\x01{"name":"Zoë"}', 'latin1') })
    await expect(readAll(rig, value)).rejects.toThrow('name: the text is not valid UTF-8')
  }))

it("registry.generic keeps a decimal that a double can't hold as text", () =>
  withRig(async (rig) => {
    const registry = new SchemaRegistry()
    await rig.producer.send(topic('out', { value: registry.json({}) }), { value: 1 })
    await rig.producer.send('in', { value: `\0\0\0\0\x01[12345678901234567.89,0.10000000000000001,${ID}]` })
    expect(await readAll(rig, registry.generic())).toEqual([['12345678901234567.89', 0.1, ID]])
  }))

it('a default beyond 2^53 keeps its digits', () => {
  const schema = standardSchemaOf(`{"properties":{"id":{"default":${ID}},"ids":{"default":[${ID},1]}}}`)
  expect(schema['~standard'].validate({})).toEqual({ value: { id: ID, ids: [ID, 1] } })
})

it('the tools keep all digits, and reject half a character and a duplicate key', () => {
  const source = { text: JSON.stringify(WITH_ID), imports: [] }
  const encode = jsonTools.jsonEncoder(source)
  const text = `{"id":${ID},"sum":0.1234567890123456789010}`
  expect(jsonTools.jsonDecoder(source)(Buffer.from(encode(text)), 0)).toBe(text)
  expect(() => encode('{"id":3,"id":6}')).toThrow('id: the key occurs twice')
  expect(() => encode('{"a":"\uD83D"}')).toThrow('half of a surrogate pair')
})
