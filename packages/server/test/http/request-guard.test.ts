import { describe, expect, test } from 'vitest'
import { hostOrOriginProblem } from '../../src/http/request-guard.ts'

const NAMES = { has: (name: string) => name === 'broker-1', remedy: 'add the name' }
const LINK = { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' }

function isRefused(headers: Record<string, string>, method = 'GET'): boolean {
  return hostOrOriginProblem({ method, headers }, NAMES, false) !== null
}

describe('a request is answered', () => {
  test.each([
    { host: 'localhost:8092' },
    { host: '127.0.0.1:8092' },
    { host: '[::1]:8092' },
    { host: '192.168.1.7' },
    { host: 'Broker-1:8092' },
    { host: 'localhost:8092', origin: 'http://localhost:8092', 'sec-fetch-site': 'same-origin' },
    { host: 'localhost:8092', ...LINK },
  ])('by its address, a name that it has, or a link: %j', (headers) => {
    expect(isRefused(headers)).toBe(false)
  })
})

describe('a request is refused', () => {
  test.each([
    {},
    { host: 'attacker.example:8092' },
    { host: 'localhost.attacker.example' },
    { host: '127.0.0.1.attacker.example' },
    { host: 'a@localhost' },
    { host: 'broker-1:port' },
  ])('under a name that is not ours, as after DNS rebinding: %j', (headers) => {
    expect(isRefused(headers)).toBe(true)
  })

  test.each([
    { host: 'localhost:8092', origin: 'http://localhost:3000' },
    { host: 'localhost:8092', origin: 'null' },
    { host: 'localhost:8092', 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'image' },
    { host: 'localhost:8092', 'sec-fetch-site': 'same-site', 'sec-fetch-mode': 'no-cors' },
    { host: 'localhost:8092', ...LINK, 'sec-fetch-dest': 'iframe' },
  ])("from another site's page: %j", (headers) => {
    expect(isRefused(headers)).toBe(true)
  })

  test('when a link of another site would write', () => {
    expect(isRefused({ host: 'localhost:8092', ...LINK }, 'POST')).toBe(true)
  })
})

describe('where programs may use any name', () => {
  const problemOf = (headers: object) =>
    hostOrOriginProblem({ headers: { host: 'other.example', ...headers } }, NAMES, true)
  const encoding = { 'accept-encoding': 'gzip, deflate' }

  test.each([
    { 'user-agent': 'Prometheus/3.0.0', 'accept-encoding': 'gzip' },
    { 'user-agent': 'kube-probe/1.33' },
    { 'user-agent': 'curl/8.5.0', 'x-forwarded-for': '10.0.0.1' },
    { 'user-agent': 'python-requests/2.32', ...encoding },
    { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors', ...encoding },
    { 'user-agent': 'Deno/2.1', 'accept-language': '*', 'accept-encoding': 'gzip,br' },
  ])('a program is answered: %j', (headers) => expect(problemOf(headers)).toBeNull())

  test.each([
    { 'user-agent': 'Mozilla/5.0' },
    { origin: 'http://other.example' },
    { 'sec-fetch-site': 'same-origin' },
    { 'user-agent': 'chosen by the page', 'accept-language': '*', ...encoding },
  ])('a browser is not: %j', (headers) => {
    expect(problemOf(headers)).toBe(
      'this server is not called other.example: use its address, or add the name',
    )
    expect(problemOf({ ...headers, host: 'broker-1', origin: undefined })).toBeNull()
  })
})
