/** Discards and edits of dead letters, against a real broker. */
import { RequestFields } from '@millrace/http'
import { afterAll, expect, test } from 'vitest'
import { startEmbeddedServer } from '../../../server/src/index.ts'
import { editDeadLetter } from '../../src/actions/edit-dead-letter.ts'
import { discard, planDiscard } from '../../src/actions/letter-actions.ts'
import { Clients } from '../../src/clients.ts'
import { readRecord } from '../../src/records/one-record.ts'

const server = await startEmbeddedServer()
const clients = new Clients({ bootstrap: server.bootstrap })
const { signal } = new AbortController()
const BYTES = Buffer.from([0, 0xff, 0x0d, 0x0a])
const timestamp = Date.now()
const at = { partition: 0, offset: 0 }
afterAll(async () => {
  await clients.close()
  await server.close()
})

let nextOffset = 0

async function addLetter(group: string): Promise<void> {
  const origin = Object.entries({ group, topic: 'orders', partition: '0', offset: String(nextOffset++) })
  const failure = origin.map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }))
  const headers = [{ key: 'raw', value: BYTES }, ...failure]
  await clients.producer.send(`dlq.${group}`, { key: BYTES, value: BYTES, headers, timestamp })
}

async function withLetters(group: string, letters: number): Promise<string> {
  await clients.admin.createTopics([{ name: `dlq.${group}`, partitions: 1 }])
  for (let index = 0; index < letters; index++) await addLetter(group)
  return group
}

const waiting = async (group: string) => (await clients.consumer.deadLetters({ group }).count())?.waiting
const planned = (selection: object) => planDiscard(clients.consumer, new RequestFields(selection), signal)

test('a discard closes what its plan showed, and no later letter', async () => {
  const group = await withLetters('all', 3)
  const one = discard.parse(await planned({ group, at }))
  expect(await discard.run(clients, one)).toContain('Discarded dead letter 0:0 of')
  await expect(discard.run(clients, one)).rejects.toMatchObject({ status: 409 })
  const plan = await planned({ group, at: null })
  await addLetter(group)
  expect([plan.letters, await waiting(group)]).toEqual([2, 3])
  expect(await discard.run(clients, discard.parse(plan))).toContain('Discarded 2 dead letters of')
  expect(await waiting(group)).toBe(1)
})

test('a discard of unreadable records alone is a success', async () => {
  const group = await withLetters('junk', 0)
  await clients.producer.send(`dlq.${group}`, { value: 'no letter' })
  expect(await discard.run(clients, await planned({ group, at: null }))).toContain('1 unreadable record')
  expect(await waiting(group)).toBe(0)
})

test.each([
  ['value', { value: 'secret' }, { key: BYTES, value: Buffer.from('secret') }],
  ['key', { key: null }, { key: null, value: BYTES }],
])('an edit of the %s keeps all other bytes, and is sent once', async (name, changes, fields) => {
  const group = await withLetters(name, 1)
  const request = editDeadLetter.parse({ group, at, timestamp, changes })
  expect(await editDeadLetter.run(clients, request)).toMatch(new RegExp(`letter 0:0 .* with edited ${name}$`))
  const { key, value, headers } = await readRecord(clients, { topic: `retry.${group}.0`, ...at })
  expect({ key, value, header: headers[0] }).toEqual({ ...fields, header: { key: 'raw', value: BYTES } })
  await expect(editDeadLetter.run(clients, request)).rejects.toMatchObject({ status: 409 })
})

test('an edit is not applied to another letter at the same place', async () => {
  const group = await withLetters('other', 1)
  const request = { group, at, timestamp: timestamp - 1, changes: { value: 'b' } }
  await expect(editDeadLetter.run(clients, request)).rejects.toMatchObject({ status: 409 })
  expect(await waiting(group)).toBe(1)
})

test.each([
  undefined,
  {},
  { vaule: 'a' },
  { value: 7 },
  { value: '\ud83d' },
  { key: { base64: 'not base64!' } },
  { headers: null },
  { headers: [{ key: 'h' }] },
])('the changes %j are refused', (changes) => {
  expect(() => editDeadLetter.parse({ group: 'g', at, timestamp, changes })).toThrow('changes must have')
})
