import { nodeClientEnv } from '@millrace/base/node'
import { ConfigError } from '@millrace/client'
import { expect, test } from 'vitest'
import { encodeIdPrefix } from '../src/framing.ts'
import { type RecordParts, RecordSchemas } from '../src/record-schemas.ts'
import { RegistryApi } from '../src/registry-api.ts'
import type { RegistryResponse, RegistryRequest } from '../src/registry-transport.ts'

const TEXT = { id: 1, version: 1, schema: '"string"' }
const ANSWERS: Record<string, unknown> = {
  '/schemas/ids/1': TEXT,
  '/subjects/names-key/versions': [1],
  '/subjects/names-key/versions/1': TEXT,
  '/subjects/names-key/versions/latest': TEXT,
  '/schemas/guids/07070707-0707-0707-0707-070707070707': {
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message A { string a = 1; } message B { int32 b = 1; }',
  },
}

function rig(onWarning?: (warning: string) => void) {
  const world = { requests: 0, nowMs: 0, failure: null as Error | RegistryResponse | null }
  const send = async ({ path }: RegistryRequest): Promise<RegistryResponse> => {
    world.requests += 1
    if (world.failure instanceof Error) throw world.failure
    const answer = ANSWERS[path.split('?')[0]!]
    return (
      world.failure ??
      (answer === undefined ? refusal(40_401, 'not found') : { status: 200, body: JSON.stringify(answer) })
    )
  }
  const api = new RegistryApi({ name: 'it', addressCount: 1, send }, nodeClientEnv(), { retries: false })
  const schemas = new RecordSchemas(api, { nowMs: () => world.nowMs, ...(onWarning && { onWarning }) })
  const shown = async (topic: string, ...keys: Buffer[]) => {
    const records = keys.map((key) => ({ key, value: null, headers: [] }))
    const decode = await schemas.prepare(topic, records)
    return records.map((record) => decode(record, 'key')).map((part) => part && (part.json ?? part.problem))
  }
  return { world, schemas, shown }
}

function refusal(code: number, message: string): RegistryResponse {
  return { status: Math.floor(code / 100), body: JSON.stringify({ error_code: code, message }) }
}

function framed(id: number, text: string): Buffer {
  return Buffer.concat([encodeIdPrefix(id), Buffer.of(2 * text.length), Buffer.from(text)])
}

test('batches that arrive together share one request', async () => {
  const { world, shown } = rig()
  expect(await Promise.all([shown('a', framed(1, 'ada')), shown('b', framed(1, 'bob'))])).toEqual([
    ['"ada"'],
    ['"bob"'],
  ])
  expect(world.requests).toBe(1)
})

test('text and small numbers cost no request', async () => {
  const { world, shown } = rig()
  expect(await shown('a', Buffer.from('plain'), Buffer.of(0, 0, 0, 0, 0, 0, 0, 9))).toEqual([null, null])
  expect(world.requests).toBe(0)
})

test('an int64 that is also a valid record is decoded only in the topic of that schema', async () => {
  const { shown } = rig()
  expect(await shown('names', framed(1, 'al'))).toEqual(['"al"'])
  expect(await shown('numbers', framed(1, 'al'))).toEqual([null])
})

test.each(['al', 'longer'])(
  'a thousand false ids before "%s" cost few requests, and hide no true one',
  async (text) => {
    const { world, shown } = rig()
    for (let id = 2; id < 1002; id++) await shown('names', framed(id, text))
    expect(await shown('names', framed(1, text))).toEqual([`"${text}"`])
    expect(world.requests).toBeLessThan(25)
  },
)

test.each([new Error('no way'), refusal(40_301, 'no way')])(
  'a failure is a reason, until it is tried again: %o',
  async (failure) => {
    const { world, shown } = rig()
    world.failure = failure
    for (let batch = 0; batch < 3; batch++)
      expect(await shown('a', framed(1, 'ada'))).toEqual([expect.stringContaining('no way')])
    expect(world.requests).toBe(1)
    Object.assign(world, { failure: null, nowMs: 15_000 })
    expect(await shown('a', framed(1, 'ada'))).toEqual(['"ada"'])
  },
)

test('a damaged record does not affect its neighbor', async () => {
  expect(await rig().shown('a', framed(1, 'longer').subarray(0, 7), framed(1, 'ada'))).toEqual([
    expect.stringContaining('does not fit schema 1'),
    '"ada"',
  ])
})

test('a cluster without a registry has no schemas, but an outage is no such answer', async () => {
  const { world, schemas, shown } = rig()
  world.failure = new ConfigError('no registry')
  expect(await shown('names', framed(1, 'ada'))).toEqual([null])
  expect(await schemas.encoderFor('names', 'key')).toBeNull()
  world.failure = { status: 404, body: '<html>' }
  await expect(schemas.encoderFor('names', 'key')).rejects.toThrow('404')
})

test('an edit keeps the Protobuf message and the id in the header', async () => {
  const header = { key: '__value_schema_id', value: Buffer.of(1, ...Buffer.alloc(16, 7), 2, 2) }
  const record: RecordParts = { key: null, value: Buffer.of(8, 5), headers: [header] }
  const encoder = await rig().schemas.encoderForRecord('a', record, 'value')
  expect(encoder?.encode('{"b":6}')).toEqual(Buffer.of(8, 6))
})

test('an edit of a Protobuf record is rejected only if it would lose a field that the schema lacks', async () => {
  const headers = [{ key: '__value_schema_id', value: Buffer.of(1, ...Buffer.alloc(16, 7), 2, 2) }]
  const edit = async (value: Buffer): Promise<unknown> =>
    (await rig().schemas.encoderForRecord('a', { key: null, value, headers }, 'value'))?.encode('{"b":6}')
  await expect(edit(Buffer.of(8, 5, 16, 7))).rejects.toThrow('field 2 of B')
  for (const value of [Buffer.of(8, 5), Buffer.of(10, 99)]) expect(await edit(value)).toEqual(Buffer.of(8, 6))
})
