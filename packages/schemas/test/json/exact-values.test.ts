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
    expect(rig.warnings).toContainEqual(expect.stringMatching(/^id .* read as a bigint/))
  }))

it("zod's bigints are registered as integers, and a stripped property is warned of once", () =>
  withRig(async (rig) => {
    const schema = z.object({ id: z.bigint(), to: z.object({ parent: z.int64().default(0n) }) })
    const value = new SchemaRegistry().json(schema)
    const sent = [5n, ID].map((id) => ({ value: { id, to: { typo: 1 } } as never }))
    await rig.producer.sendMany(topic('in', { value }), sent)
    expect(rig.warnings).toEqual(['to.typo of a JSON record is not in its schema, and is not stored'])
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

it('a default beyond 2^53 keeps its digits', () => {
  const schema = standardSchemaOf(`{"properties":{"id":{"default":${ID}},"ids":{"default":[${ID},1]}}}`)
  expect(schema['~standard'].validate({})).toEqual({ value: { id: ID, ids: [ID, 1] } })
})

it('the tools keep all digits, reject half a character, and warn of a duplicate key', () => {
  const warnings: string[] = []
  const source = { text: JSON.stringify(WITH_ID), imports: [] }
  const encode = jsonTools.jsonEncoder(source, undefined, (warning) => warnings.push(warning))
  const text = `{"id":3,"id":${ID},"sum":0.1234567890123456789010}`
  expect(jsonTools.jsonDecoder(source)(Buffer.from(encode(text)), 0)).toBe(text)
  expect(warnings).toEqual([expect.stringMatching(/^id: the key occurs twice/)])
  expect(() => encode('{"a":"\uD83D"}')).toThrow('half of a surrogate pair')
})
