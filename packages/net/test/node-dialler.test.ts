import type { Env } from '@millrace/base'
import { saltOnThisThread } from '@millrace/credentials'
import { advertisedVersions, ErrorCode, type RequestOf } from '@millrace/protocol'
import { expect, test, vi } from 'vitest'
import { type Dispatch, type NodeCredentials, nodeDialler, routeDialler, Server } from '../src/index.ts'
import { LoopbackNet } from './virtual/loopback-net.ts'
import { VirtualWorld } from './virtual/world.ts'

const ENDPOINT = { host: '127.0.0.1', port: 9092 }
const DIAL = { clientId: 'broker-1', connectTimeoutMs: 1000 }
const LIMITS = { timeoutMs: 1000 }
const LOGIN_MS = 100

/** A server with logins that take `LOGIN_MS`. It answers SCRAM's challenge, but can't prove anything. */
async function rig(mechanism: NodeCredentials['mechanism'], sessionLifetimeMs = 10_000) {
  const world = new VirtualWorld()
  const { clock, timers, log } = world
  const saltPassword = vi.fn(saltOnThisThread)
  const entropy = { bytes: (length: number) => new Uint8Array(length) }
  const env = { clock, timers, log, entropy, saltPassword, net: new LoopbackNet(world).net } as unknown as Env
  const seen: string[] = []
  const dispatch: Dispatch = ({ api, body }, { connection }) => {
    seen.push(api)
    if (api === 'ApiVersions') return { apiKeys: advertisedVersions('broker') }
    if (api === 'SaslHandshake') return { errorCode: ErrorCode.NONE, mechanisms: [] }
    if (api !== 'SaslAuthenticate') return { groups: [] }
    const nonce = /r=(\w+)/.exec(String((body as RequestOf<'SaslAuthenticate'>).authBytes))?.[1]
    connection.authenticated = true
    const answer = { authBytes: Buffer.from(`r=${nonce},s=c2FsdA==,i=4096`), sessionLifetimeMs }
    return new Promise((resolve) => timers.after(LOGIN_MS, () => resolve(answer)))
  }
  const server = new Server({ env, dispatch, authentication: 'required', limits: { connectionsMax: 5 } })
  const run = async <T>(promise: Promise<T>, ms = 3 * LOGIN_MS): Promise<T> =>
    (await Promise.all([promise, world.advance(ms)]))[0]
  await run(server.listen({ ...ENDPOINT, name: 'MAIN' }), 0)
  const login = { mechanism, username: 'node', password: 'secret' }
  const dial = routeDialler(env, {
    listener: 'MAIN',
    protocol: 'SASL_PLAINTEXT',
    tls: null,
    login,
    principal: null,
  })
  return { env, world, server, seen, saltPassword, run, dial }
}

test('a node renews its session, and holds back requests meanwhile', async () => {
  const { world, seen, run, dial } = await rig('PLAIN')
  const connection = await run(dial(ENDPOINT, DIAL), LOGIN_MS)
  await world.advance(8000 + LOGIN_MS / 2)
  const request = connection.request('ListGroups', {}, LIMITS)
  await world.settle()
  expect(seen.slice(3)).toEqual(['SaslHandshake', 'SaslAuthenticate'])
  await run(request)
  expect(seen.at(-1)).toBe('ListGroups')
  connection.close()
  await world.settle()
  expect(world.pendingTimers).toBe(0)
})

test('a node hashes its password once, and refuses a server that does not know it', async () => {
  const { world, saltPassword, run, dial } = await rig('SCRAM-SHA-256')
  for (let attempt = 0; attempt < 3; attempt++)
    expect(await run(dial(ENDPOINT, DIAL).catch(String), 900)).toContain(
      "can't prove that it knows the password",
    )
  expect(saltPassword).toHaveBeenCalledTimes(1)
  expect(world.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
})

test('unfinished logins are limited in number, and lock nobody out', async () => {
  const { env, server, run, dial } = await rig('PLAIN')
  const client = { ...DIAL, clientId: 'client' }
  const before = await run(dial(ENDPOINT, client))
  await run(Promise.allSettled(Array.from({ length: 2500 }, () => nodeDialler(env)(ENDPOINT, client))))
  expect(server.connectionCount).toBe(1 + 2048)
  const after = await run(dial(ENDPOINT, client))
  for (const connection of [before, after]) await run(connection.request('ListGroups', {}, LIMITS))
})

test('a session without an end needs no timer', async () => {
  const { world, run, dial } = await rig('PLAIN', 0)
  await run(dial(ENDPOINT, DIAL))
  // The timer of the login's requests runs out first.
  await world.advance(DIAL.connectTimeoutMs)
  expect(world.pendingTimers, "only the server's").toBe(1)
})

test('a failure that needs no operator keeps its reason, is not logged, and leaves no connection', async () => {
  const { world, server, run, dial } = await rig('PLAIN')
  const aborter = new AbortController()
  world.timers.after(LOGIN_MS / 2, () => aborter.abort({ reason: 'stopped' }))
  const dials = [
    dial({ ...ENDPOINT, port: 1 }, DIAL),
    dial(ENDPOINT, { ...DIAL, connectTimeoutMs: LOGIN_MS / 2 }),
    dial(ENDPOINT, { ...DIAL, signal: aborter.signal }),
  ]
  const reasons = await run(Promise.all(dials.map((each) => each.catch(({ reason }) => reason))))
  expect(reasons).toEqual(['refused', 'timeout', 'stopped'])
  expect([server.connectionCount, world.lines.filter(({ level }) => level === 'warn')]).toEqual([0, []])
})

test('a route without a login dials without one, and with TLS only if it has TLS', async () => {
  const { env, seen, run } = await rig('PLAIN')
  const withNodeTls = vi.fn(() => env.net)
  for (const route of [null, { tls: {}, login: null }])
    await run(routeDialler({ ...env, net: { ...env.net, withNodeTls } }, route as never)(ENDPOINT, DIAL))
  expect([seen, withNodeTls.mock.calls]).toEqual([['ApiVersions', 'ApiVersions'], [[{}]]])
})
