/** `millrace webhook` in this process. Each receiver ends the command with a 410. packages/webhook tests the rules in detail. */
import { afterEach, expect, test, vi } from 'vitest'
import { NEXT_SECRET, SECRET, startReceiver, verify } from '../../../webhook/test/receiver.ts'
import { avroRecord, schemaRig } from '../schema-rig.ts'

const { succeeds, fails, file } = await schemaRig()
const KEY = `--secret-file ${file('webhook.key', SECRET)}`
let topicCount = 0

afterEach(() => void vi.unstubAllEnvs())

/** @param records as `key=value` @returns the topic, and the start of a command that delivers it */
async function topicWith(url: string, ...records: string[]): Promise<[name: string, command: string]> {
  const name = `orders-${topicCount++}`
  await succeeds(`topic create ${name} --partitions 1`)
  await succeeds(`produce ${name} --key-separator = --file ${file('in', records.join('\n'))}`)
  return [name, `webhook ${name} --group ${name} --url ${url}`]
}

test('it signs, keeps the order of a key, stops at 410, and continues there', async () => {
  const receiver = await startReceiver(({ event }) => (event.data === 3 ? 410 : 200))
  const [name, command] = await topicWith(receiver.url, 'a=1', 'a=2', 'a=3', 'a=4')
  expect(await fails(1, `${command} ${KEY}`)).toMatch(`stopped at offset 2 of ${name}-0`)
  receiver.respond = ({ event }) => (event.data === 4 ? 410 : 200)
  expect(await fails(1, `${command} ${KEY} --output json`)).toContain('"code":"WEBHOOK_GONE"')
  expect(receiver.accepted()).toEqual([1, 2, 3])
  const ids = receiver.requests.map(({ headers }) => headers['webhook-id'])
  expect([ids[2] === ids[3], new Set(ids).size]).toEqual([true, 4])
})

test.each([
  ['UTF-8 with a byte order mark', (text: string) => Buffer.from(`\uFEFF${text}`)],
  ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
])('secrets and headers may be saved as %s, with CRLF', async (_encoding, encode) => {
  const { url, requests } = await startReceiver(() => 410)
  const [, command] = await topicWith(url, 'a={"cents":1}')
  const secrets = file('two.key', encode(`${NEXT_SECRET}\r\n${SECRET}\r\n`))
  const headers = file(
    'headers',
    encode('Authorization: Bearer a:b \r\n\r\n# a comment\r\nX-Tenant:acme\r\n'),
  )
  await fails(1, `${command} --secret-file ${secrets} --header-file ${headers} --body value`)
  for (const secret of [SECRET, NEXT_SECRET]) expect(verify(requests[0]!, secret)).toEqual({ cents: 1 })
  expect(requests[0]!.headers).toMatchObject({ authorization: 'Bearer a:b', 'x-tenant': 'acme' })
})

test('a 429 uses up no attempt, and is reported', async () => {
  const { url, requests } = await startReceiver(() => (requests.length === 1 ? 429 : 410))
  const [, command] = await topicWith(url, 'a=1')
  expect(await fails(1, `${command} ${KEY} --attempts 1`)).toMatch(/pausing: .* status 429/)
})

test('outages, redirects and timeouts use up no attempt, and are reported', async () => {
  const script = ['silence', 401, 403, 404, 307, 410]
  const { url, requests } = await startReceiver((_request, response) => {
    const status = script[requests.length - 1] ?? 410
    if (typeof status === 'number') response.writeHead(status, { location: '/moved' }).end()
  })
  const [name, command] = await topicWith(url, 'a=1')
  const stderr = await fails(1, `${command} ${KEY} --attempts 1 --request-timeout 1s`)
  expect(stderr).toMatch(/circuit breaker of group .* is open/)
  expect(new Set(requests.map(({ path, headers }) => `${path} ${headers['webhook-id']}`)).size).toBe(1)
  expect(await succeeds(`consume dlq.${name} --exit-at-end`)).toBe('')
})

test('a bad message becomes a dead letter, and no secret is printed or stored', async () => {
  const { url } = await startReceiver(({ event, path }, response) => {
    if (event.data !== 'bad') return event.data === 'last' ? 410 : 200
    response.writeHead(422).end(`no such customer ${path} ${SECRET} ${'.'.repeat(1_000_000)}`)
  })
  const [name] = await topicWith(url, 'a=bad', 'b=good', 'a=last')
  vi.stubEnv('HOOK_URL', `${url}?token=hunter2`).stubEnv('HOOK_SECRET', SECRET)
  const flags = '--url-env HOOK_URL --secret-env HOOK_SECRET --attempts 1 --concurrency 1'
  const stderr = await fails(1, `webhook ${name} --group ${name} ${flags}`)
  for (const text of [stderr, await succeeds(`consume dlq.${name} --exit-at-end --output json`)]) {
    expect(text).toContain('status 422: no such customer')
    expect(text).not.toMatch(new RegExp(`hunter2|${SECRET.slice(6)}|\\.{400}`))
  }
})

test('with --retry-delays, a failing message lets the next one of its key pass, and is tried again', async () => {
  const receiver = await startReceiver(({ event }) => {
    if (event.data !== 'bad') return 200
    return receiver.accepted().includes('next') ? 410 : 422
  })
  const [, command] = await topicWith(receiver.url, 'a=bad', 'b=good', 'a=next')
  await fails(1, `${command} ${KEY} --attempts 1 --concurrency 1 --retry-delays 1s,1s,1m`)
  expect(receiver.accepted()).toEqual(['good', 'next'])
  expect(await fails(2, `${command} ${KEY} --retry-delays 5`)).toContain('with its unit')
})

test('--decode sends records with a schema as JSON, and stops while the registry is unavailable', async () => {
  const receiver = await startReceiver(() => 410)
  const schemas = [
    file('avro-key.avsc', '"string"'),
    file('avro-value.avsc', avroRecord('Order', { cents: 'long' })),
  ]
  await succeeds('topic create avro --partitions 1')
  await succeeds(`schema register ${schemas.join(' ')}`)
  await succeeds(`produce avro --key-separator = --file ${file('in', 'al={"cents":9007199254740993}')}`)
  const command = `webhook avro --group avro --url ${receiver.url} ${KEY}`
  const registry = await startReceiver(() => 503)
  expect(await fails(1, `${command} --decode --registry ${registry.url} --timeout 8000`)).toContain(
    'stopped at offset 0',
  )
  await fails(1, `${command} --decode`)
  await fails(1, command)
  expect(receiver.requests.map(({ body }) => body)).toEqual([
    expect.stringContaining('"data":{"cents":9007199254740993},"key":"al"'),
    expect.stringContaining('"data":{"base64":'),
  ])
})

test.each([
  ['--url URL', 'the secret is missing'],
  [KEY, 'the URL is missing'],
  [`--url hunter2 ${KEY}`, 'must begin with https://'],
  ['--url URL --secret-file whsec_hunter2', "can't be read (ENOENT)"],
  ['--url URL --secret-env whsec_hunter2', 'is not set'],
  [`whsec_hunter2 --url URL ${KEY}`, 'a secret is never an argument'],
  [`--url URL --secret-file ${file('short.key', 'hunter2\n')}`, 'at least 24 bytes'],
  [`--url URL --secret-file ${file('empty.key', '\r\n')}`, 'missing or empty'],
  [
    `--url URL ${KEY} --header-file ${file('bad-headers', 'a: b\nBearer hunter2')}`,
    'line 2 of --header-file',
  ],
])('wrong usage %# fails without quoting a secret', async (flags, text) => {
  const { url } = await startReceiver()
  const stderr = await fails(2, `webhook orders --group billing ${flags.replace('URL', url)}`)
  expect(stderr).toContain(text)
  expect(stderr).not.toContain('hunter2')
})
