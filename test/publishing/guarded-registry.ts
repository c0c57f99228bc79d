/**
 * Puts the authentication of npm's public registry in front of a `LocalRegistry`, and issues GitHub's OIDC tokens.
 *
 * It accepts a package from a logged-in user who has given a one-time password once, or with the token that an exchange
 * returned for that package. It runs on a thread of its own, because tests block theirs while npm runs.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import type { LocalRegistry } from './local-registry.ts'

export const ONE_TIME_PASSWORD = '123456'
const EXCHANGE = '/-/npm/v1/oidc/token/exchange/package/'

export interface GuardedRegistry extends AsyncDisposable {
  readonly url: string
  /** The line that `npm login` writes into an npmrc. */
  readonly login: string
  /** The variables of a GitHub Actions job with the permission `id-token: write`. */
  readonly jobVariables: Record<string, string>
}

/** @param trusting the packages that have the job as their trusted publisher */
export async function guard(registry: LocalRegistry, trusting: readonly string[]): Promise<GuardedRegistry> {
  const data = { upstream: registry.url, ownerToken: registry.tokenOf('owner'), trusting }
  const thread = new Worker(import.meta.filename, { workerData: data, execArgv: [] })
  const [port] = await once(thread, 'message')
  const url = `http://127.0.0.1:${port}/`
  return {
    url,
    login: `//127.0.0.1:${port}/:_authToken=user`,
    jobVariables: {
      GITHUB_ACTIONS: 'true',
      ACTIONS_ID_TOKEN_REQUEST_URL: `${url}-/id-token`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job',
    },
    [Symbol.asyncDispose]: async () => void (await thread.terminate()),
  }
}

let hasSecondFactor = false

async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { upstream, ownerToken, trusting } = workerData
  const { method, url, headers } = request
  const path = decodeURIComponent(url!.split('?')[0]!)
  const token = headers.authorization?.replace('Bearer ', '')
  const body = method === 'PUT' ? await buffer(request) : undefined
  const json = { 'content-type': 'application/json' }
  const respond = (status: number, value: object, more = {}): void =>
    void response.writeHead(status, { ...json, ...more }).end(JSON.stringify(value))

  if (path === '/-/id-token') return respond(token === 'job' ? 200 : 401, { value: 'oidc' })
  if (path === '/-/whoami') return respond(token === 'user' ? 200 : 401, { username: 'owner' })
  if (path.startsWith(EXCHANGE)) {
    const name = path.slice(EXCHANGE.length)
    return token === 'oidc' && trusting.includes(name)
      ? respond(201, { token: `/${name}` })
      : respond(404, {})
  }
  if (method === 'PUT' && token !== path) {
    if (token !== 'user') return respond(404, {})
    hasSecondFactor ||= headers['npm-otp'] === ONE_TIME_PASSWORD
    if (!hasSecondFactor) return respond(401, {}, { 'www-authenticate': 'OTP' })
  }
  const asOwner = { ...json, authorization: `Bearer ${ownerToken}`, connection: 'close' }
  const result = await fetch(upstream + url!.slice(1), { method, body, headers: asOwner })
  respond(result.status, await result.json())
}

if (!isMainThread) {
  const server = createServer((request, response) => void handle(request, response))
  server.listen(0, '127.0.0.1', () => parentPort!.postMessage((server.address() as AddressInfo).port))
}
