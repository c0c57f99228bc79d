/** Records with schemas, and the schemas of a topic, in a real browser. The bytes are written by hand. */
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { encodeIdPrefix, RegistryApi } from '@millrace/schemas/tools'
import { startEmbeddedServer } from '@millrace/server'
import type { Page } from 'playwright-core'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { keptLog } from '../../packages/server/test/security/secured-node.ts'
import { notice, ready } from '../rig/dashboard-dialog.ts'
import { openBrowser, openPage, serveDashboard } from '../rig/dashboard-page.ts'
import { freePort } from '../rig/free-port.ts'

const MARKUP = '<img src=x onerror=alert(1)>'
const CENTS = { name: 'cents', type: 'long' }
const NOTE = { name: 'note', type: 'string', default: '', doc: MARKUP }
/** 2^53 + 1 as an Avro long. */
const BIG = '8280808080808020'

const browser = await openBrowser()
const log = keptLog()
const registryAddress = `127.0.0.1:${await freePort()}`
const settings = { 'http.listeners': '127.0.0.1:0', 'schema.registry.listeners': registryAddress }
const server = await startEmbeddedServer({ settings, log })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
const producer = new Producer({ bootstrap, lingerMs: 0 })
const consumer = new Consumer({ bootstrap })
const cluster = new Cluster({ bootstrap, allowAutoTopicCreation: false })
const api = RegistryApi.ofCluster(cluster)
/** Most tests use one tab, because a new one loads every script again. */
let tab: Awaited<ReturnType<typeof openPage>> | undefined

afterAll(async () => {
  cluster.close()
  await Promise.all([producer.close(), consumer.close(), admin.close(), browser?.close()])
  await server.close()
})

describe.skipIf(browser === null)('schemas in the dashboard', () => {
  it('lists, follows and searches decoded records, and says which it could not decode', async () => {
    const [first, second] = await orders('orders')
    const keyId = await api.register('orders-key', avro('string'))
    await producer.sendMany('orders', [
      { key: framed(keyId, '0653464f'), value: framed(first, BIG) },
      { value: framed(second, '0e046869') },
      { value: framed(second, '0e7e') },
      { value: 'plain' },
    ])
    const page = await open('/?topic=orders&record=0-0')
    await page.getByText(`Value, 13 B, Avro schema ${first}`).waitFor()
    await page.getByRole('article').getByText('9007199254740993').waitFor()
    await page
      .getByText(`1 record could only be read as bytes: the value does not fit schema ${second}`)
      .waitFor()
    const values = (): Promise<string[]> => page.locator('.rows .value').allTextContents()
    const [big, small] = [`#${first} {"cents":9007199254740993}`, `#${second} {"cents":7,"note":"hi"}`]
    for (const [filter, found] of Object.entries({
      'key:SFO': big,
      NOTE: small,
      plain: 'plain',
      '$.cents > 7': big,
    })) {
      await page.locator('input.filter').fill(filter)
      await expect.poll(values).toEqual([found])
    }
    await producer.sendMany('orders', [{ value: framed(first, '02') }, { value: framed(first, '10') }])
    await expect.poll(values).toEqual([`#${first} {"cents":8}`, big])
  })

  it('encodes a new record with the latest schema and an edit with its own, and names a wrong field', async () => {
    const [first, second] = await orders('refunds')
    await producer.send('refunds', { value: framed(first, '02') })
    const page = await open('/?topic=refunds&record=0-0')
    await page.getByRole('button', { name: 'Edit and send' }).click()
    expect(await page.locator('#draft-value').inputValue()).toBe('{"cents":1}')
    await send(page, '{"cents":9007199254740993}', 1)
    await page.getByRole('button', { name: 'New record' }).click()
    await send(page, '{"cents":"private"}')
    await page
      .getByRole('alert')
      .getByText(/Not sent: the value does not fit schema.*cents/)
      .waitFor()
    await send(page, '{"cents":7,"note":"hi"}', 2)
    await page.getByRole('button', { name: 'New record' }).click()
    await page.getByLabel('Encode this JSON with version 2').uncheck()
    await send(page, 'as typed', 3)
    expect((await stored('refunds')).slice(1)).toEqual([
      framed(first, BIG),
      framed(second, '0e046869'),
      Buffer.from('as typed'),
    ])
    expect(log.text()).toContain('the JSON could not be encoded')
    expect(log.text()).not.toContain('private')
  })

  it('shows, finds and sends JSON numbers with all their digits', async () => {
    await admin.createTopics([{ name: 'ledger', partitions: 1 }])
    const schema = '{"properties":{"id":{"type":"integer"}}}'
    const id = await api.register('ledger-value', { schemaType: 'JSON', schema, references: [] })
    const entry = (last: number): string => `{"id":123456789012345678${last},"sum":12345678901234567.890}`
    const encoded = (last: number): Buffer => framed(id, Buffer.from(entry(last)).toString('hex'))
    await producer.sendMany('ledger', [{ value: encoded(9) }, { value: encoded(8) }, { value: entry(9) }])
    const page = await open('/?topic=ledger&record=0-0')
    await page.getByRole('article').getByText('12345678901234567.890').waitFor()
    await page.getByRole('button', { name: 'Edit and send' }).click()
    expect(await page.locator('#draft-value').inputValue()).toBe(entry(9))
    await send(page, '{"id":1,"id":2}')
    await page.getByRole('alert').getByText('id: the key occurs twice').waitFor()
    await send(page, entry(7), 3)
    expect((await stored('ledger'))[3]).toEqual(encoded(7))
    await page.locator('input.filter').fill('$.id = 1234567890123456789')
    await expect
      .poll(() => page.locator('.rows .value').allTextContents())
      .toEqual([entry(9), `#${id} ${entry(9)}`])
  })

  it('an edit keeps the line breaks that a browser would change', async () => {
    await admin.createTopics([{ name: 'notes', partitions: 1 }])
    await producer.sendMany('notes', [{ key: 'a\nb', value: 'one\r\ntwo' }, { value: 'one\rtwo' }])
    const page = await open('/?topic=notes&record=0-0')
    await page.getByRole('button', { name: 'Edit and send' }).click()
    expect(await page.locator('#draft-key').count()).toBe(0)
    await send(page, 'one\nthree', 2)
    expect(String((await stored('notes'))[2])).toBe('one\r\nthree')
    await open('/?topic=notes&record=0-1')
    await page.getByRole('button', { name: 'Edit and send' }).click()
    await page.getByText('Text with line breaks that a browser would change').waitFor()
    expect(await page.locator('#draft-value').count()).toBe(0)
  })

  it('encodes a chosen Protobuf message, and an edit keeps that message', async () => {
    await admin.createTopics([{ name: 'clicks', partitions: 1 }])
    const schema = 'syntax = "proto3"; message View { int32 x = 1; } message Click { int32 x = 2; }'
    const id = await api.register('clicks-value', { schemaType: 'PROTOBUF', schema, references: [] })
    const page = await open('/?topic=clicks')
    await page.getByRole('button', { name: 'New record' }).click()
    await page.getByLabel('Message, if not the first').fill('Click')
    await send(page, '{"x":5}', 0)
    await page.getByRole('link', { name: '{"x":5}' }).click()
    await page.getByRole('button', { name: 'Edit and send' }).click()
    await send(page, '{"x":6}', 1)
    expect(await stored('clicks')).toEqual([framed(id, '02021005'), framed(id, '02021006')])
  })

  it('shows versions, level, references and differences, all as text', async () => {
    const [first] = await orders('offers')
    await api.register(MARKUP, avro({ type: 'enum', name: 'Size', symbols: ['S', 'L'] }))
    await api.setConfig('offers-value', { compatibilityLevel: 'FULL' })
    const references = [{ name: 'Size', subject: MARKUP, version: 1 }]
    await api.register('offers-value', {
      ...order(CENTS, { name: 'size', type: 'Size', default: 'S' }),
      references,
    })
    const page = await open('/?topic=offers')
    await page.getByRole('button', { name: 'Value schema: Avro, version 3' }).click()
    await page.getByText('Compatibility level: FULL.').waitFor()
    await page.getByText(`Size: subject ${MARKUP}, version 1`).waitFor()
    await page.getByLabel('Compare with').selectOption('2')
    await page.locator('del').getByText(MARKUP).waitFor()
    await page.locator('ins').getByText('"name": "size"').waitFor()
    await page.getByText('millrace schema diff offers-value 2 3').waitFor()
    expect(await page.locator('img').count()).toBe(0)
    await page.getByRole('dialog').getByLabel('Version').selectOption('1')
    await page.getByText(`Avro schema ${first}.`).waitFor()
    expect(await page.locator('ins, del').count()).toBe(0)
  })

  it('decodes a dead letter, and encodes its edit with the letter’s schema', async () => {
    const [first] = await orders('bills')
    const key = framed(await api.register('bills-key', avro('string')), '0653464f')
    await admin.createTopics([{ name: 'dlq.billing', partitions: 1 }])
    const origin = Object.entries({ group: 'billing', topic: 'bills', partition: '0', offset: '0' })
    const headers = origin.map(([name, value]) => ({ key: `__dlq.errors.${name}`, value }))
    await producer.send('dlq.billing', { key, value: framed(first, '01'), headers })
    const page = await open('/?letters=billing&record=0-0')
    await page.locator('.rows').getByText('"SFO"').waitFor()
    await page.getByRole('article').getByText('"cents": -1').waitFor()
    await page.getByRole('button', { name: 'Edit and redrive' }).click()
    await page.getByLabel('Value', { exact: true }).fill('{"cents":1}')
    await ready(page, 'Review changes').click()
    await ready(page, 'Redrive').click()
    await page.getByText('This dead letter was redriven.').waitFor()
    expect(await stored('retry.billing.0')).toEqual([framed(first, '02')])
  })

  it('asks another registry, and sends no plain JSON by accident while that one fails', async () => {
    const [first] = await orders('remote')
    await using other = await startEmbeddedServer()
    await using sender = new Producer({ bootstrap: other.bootstrap })
    await sender.send('remote', { value: framed(first, '02'), partition: 0 })
    const serve = (url: string) => serveDashboard({ bootstrap: other.bootstrap, schemaRegistry: { url } })
    await using right = await serve(`http://${registryAddress}`)
    await using wrong = await serve(right.url)
    const page = await open('/?topic=remote', right.url)
    await page.getByText('{"cents":1}').waitFor()
    await page.goto(`${wrong.url}/?topic=remote`)
    await page.getByText(/could only be read as bytes: .*check the url/).waitFor()
    await page.getByRole('button', { name: 'New record' }).click()
    await send(page, '{"cents":2}')
    await page.getByText('Not sent: it is not known whether the topic has a schema').waitFor()
    await page.getByLabel('Encode this JSON').uncheck()
    await send(page, '{"cents":2}')
    await notice(page, 'Sent to remote')
    await page.goto('about:blank')
  })

  it('does not decode with a schema that only another user may read', async () => {
    const password = 'canary-password'
    await using secured = await startEmbeddedServer({
      settings: {
        listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
        'http.listeners': '127.0.0.1:0',
        'authorizer.class.name': 'StandardAuthorizer',
        'super.users': 'User:admin',
        'initial.user.name': 'admin',
        'initial.user.password': password,
      },
    })
    const sasl = { mechanism: 'scram-sha-512', username: 'admin', password } as const
    const login = { bootstrap: secured.bootstrap, sasl }
    await using owner = new Admin(login)
    await using sender = new Producer(login)
    const connection = new Cluster({ ...login, allowAutoTopicCreation: false })
    const id = await RegistryApi.ofCluster(connection)
      .register('salaries-value', order(CENTS))
      .finally(() => connection.close())
    await sender.send('copies', { value: framed(id, '02') })
    await owner.setScramUsers([{ name: 'ann', password }])
    await owner.createAcls([
      { principal: 'User:ann', resourceType: 'topic', operation: 'read', resourceName: 'copies' },
    ])
    await using pages = new AsyncDisposableStack()
    for (const [user, shown] of Object.entries({
      admin: '{"cents":1}',
      ann: 'could only be read as bytes',
    })) {
      const page = pages.use((await openPage(browser!, `${secured.httpUrl}/?topic=copies`)).page)
      await page.getByLabel('User').fill(user)
      await page.getByLabel('Password').fill(password)
      await page.keyboard.press('Enter')
      await page.getByText(shown).waitFor()
      expect(await page.getByText('cents').count()).toBe(user === 'admin' ? 1 : 0)
    }
  })
})

it('a pattern that takes for ever is stopped, and the next record is sent', async () => {
  await admin.createTopics([{ name: 'words', partitions: 1 }])
  const schema = JSON.stringify({ type: 'string', pattern: '^(a+)+$' })
  const id = await api.register('words-value', { schemaType: 'JSON', schema, references: [] })
  const encodings = { value: { version: 1, message: null } }
  const sendWord = (word: string) =>
    post('actions/send-record', { topic: 'words', value: `"${word}"`, encodings })
  await sendWord('a')
  expect(await sendWord(`${'a'.repeat(60)}!`)).toHaveProperty('error', expect.stringContaining('too slow'))
  await sendWord('aa')
  expect(await stored('words')).toEqual([framed(id, '226122'), framed(id, '22616122')])
})

it('a record that decodes to a huge JSON is shown as bytes', async () => {
  const topic = 'huge'
  await admin.createTopics([{ name: topic, partitions: 1 }])
  const symbols = ['S'.repeat(20)]
  const id = await api.register(
    `${topic}-value`,
    avro({ type: 'array', items: { type: 'enum', name: 'E', symbols } }),
  )
  const block = `64${'00'.repeat(50)}`
  await producer.send(topic, { value: framed(id, `${block.repeat(4000)}00`) })
  const { decoded } = await post('read-record', { topic, partition: 0, offset: 0 })
  expect(decoded).toHaveProperty('value.problem', expect.stringContaining('too long for the dashboard'))
})

it('the registry’s own topic can only be looked at', async () => {
  await orders('any')
  const { error } = await post('actions/send-record', { topic: '_schemas', key: 'a', value: 'b' })
  expect(error).toContain('_schemas is an internal topic')
})

it('beside Confluent’s registry, topics and records have no schemas and no problem', async () => {
  await using other = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  await using owner = new Admin({ bootstrap: other.bootstrap })
  await using sender = new Producer({ bootstrap: other.bootstrap })
  await owner.createTopics([{ name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } }])
  await sender.sendMany('_schemas', [
    { key: '{"keytype":"NOOP","magic":0}', value: null },
    {
      key: '{"keytype":"SCHEMA","subject":"a-value","version":1,"magic":1}',
      value: JSON.stringify({ id: 7, ...avro('int') }),
    },
  ])
  await sender.send('a', { value: framed(7, '02'), partition: 0 })
  expect(await post('schemas', { topic: 'a' }, other.httpUrl!)).toEqual({ subjects: [], problem: null })
  const { value, decoded } = await post(
    'read-record',
    { topic: 'a', partition: 0, offset: 0 },
    other.httpUrl!,
  )
  expect([value, decoded]).toEqual([framed(7, '02').toString(), undefined])
})

function avro(schema: object | string) {
  return { schemaType: 'AVRO', schema: JSON.stringify(schema), references: [] } as const
}

function order(...fields: object[]) {
  return avro({ type: 'record', name: 'Order', fields })
}

/** Creates a topic with two versions. @returns their ids */
async function orders(name: string): Promise<[number, number]> {
  await admin.createTopics([{ name, partitions: 1 }])
  return [
    await api.register(`${name}-value`, order(CENTS)),
    await api.register(`${name}-value`, order(CENTS, NOTE)),
  ]
}

function framed(id: number, hex: string): Buffer {
  return Buffer.concat([encodeIdPrefix(id), Buffer.from(hex, 'hex')])
}

function stored(topic: string): Promise<(Buffer | null)[]> {
  return Array.fromAsync(consumer.read(topic, { from: 'earliest', until: 'end' }), ({ value }) => value)
}

async function post(path: string, body: object, url = server.httpUrl!): Promise<Record<string, unknown>> {
  const request = {
    method: 'POST',
    headers: { 'x-millrace-dashboard': '1', origin: url },
    body: JSON.stringify(body),
  }
  return (await (await fetch(`${url}/dashboard/${path}`, request)).json()) as Record<string, unknown>
}

/** @param offset waits until the record is stored there */
async function send(page: Page, value: string, offset?: number): Promise<void> {
  await page.locator('#draft-value').fill(value)
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  if (offset !== undefined) await notice(page, `offset ${offset}`)
}

/** A page that must end without exceptions and policy violations. The browser also logs each refusal. */
async function open(path: string, url = server.httpUrl): Promise<Page> {
  const { page, failures } = (tab ??= await openPage(browser!, 'about:blank'))
  await page.goto(`${url}${path}`)
  onTestFinished(() => {
    expect(failures.splice(0).filter((text) => !text.includes('responded with a status'))).toEqual([])
  })
  return page
}
