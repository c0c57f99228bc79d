import { ConfigError } from '@millrace/client'
import { expect, it } from 'vitest'
import { resolveEndpoint } from '../src/webhook-options.ts'
import { NEXT_SECRET, SECRET } from './receiver.ts'

const VALID = { url: 'https://shop.example/hook', secret: SECRET }

it.each([`\uFEFF${SECRET}\r\n${NEXT_SECRET}\r\n\r\n`, `${SECRET} ${NEXT_SECRET.slice(6)}\n`])(
  'secrets may come as a file has them: %j',
  (secret) => {
    const expected = [SECRET, NEXT_SECRET].map((each) => Buffer.from(each.slice(6), 'base64'))
    expect(resolveEndpoint({ ...VALID, secret }).keys).toEqual(expected)
  },
)

it.each([
  [{ url: undefined }, 'must begin with https://'],
  [{ url: 'shop.example/hunter2' }, 'must begin with https://'],
  [{ url: 'ftp://shop.example/hunter2' }, 'must begin with https://'],
  [{ url: () => 'https://shop.example' }, 'must begin with https://'],
  [{ url: 'https://ada:hunter2@shop.example' }, 'in the header authorization'],
  [{ secret: undefined }, 'missing or empty'],
  [{ secret: ' \n' }, 'missing or empty'],
  [{ secret: [] }, 'missing or empty'],
  [{ secret: [SECRET, undefined] }, 'missing or empty'],
  [{ secret: 'whsec_hunter2' }, 'the secret must be whsec_ and at least 24 bytes'],
  [{ secret: [SECRET, `"${SECRET}hunter2"`] }, 'secret 2 of 2'],
  [{ headers: new Headers({ a: 'hunter2' }) }, 'a plain object'],
  [{ headers: { 'a: hunter2': 'b' } }, 'name is invalid'],
  [{ headers: { 'Webhook-Id': 'hunter2' } }, 'is set for each request'],
  [{ headers: { a: 'hunter2\r\nb: c' } }, 'one line of ASCII'],
  [{ headers: { a: 'hunter2é' } }, 'one line of ASCII'],
  [{ headers: { a: undefined } }, 'one line of ASCII'],
  [{ body: 'hunter2' }, 'must be a function'],
  [{ concurrency: 8 }, 'options of the run come after it'],
])('%o is rejected without being quoted', (wrong, text) => {
  const resolve = () => resolveEndpoint({ ...VALID, ...wrong } as never)
  expect(resolve).toThrow(ConfigError)
  expect(resolve).toThrow(text)
  expect(resolve).not.toThrow('hunter2')
})
