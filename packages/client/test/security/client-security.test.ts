/** Logins in virtual time, on both wires, against a server that notes what arrives. Apache Kafka judges them in test/integration. */
import { inspect } from 'node:util'
import { nodeClientEnv } from '@millrace/base/node'
import { Admin, type ClientOptions, Cluster, type Link, type TlsOptions, type Wire } from '@millrace/client'
import { Server } from '@millrace/net'
import { advertisedVersions, apis, ErrorCode } from '@millrace/protocol'
import { describe, expect, test, vi } from 'vitest'
import { LoopbackNet } from '../../../net/test/virtual/loopback-net.ts'
import { ENDPOINT } from '../../../net/test/virtual/raw-peer.ts'
import { VirtualWorld } from '../../../net/test/virtual/world.ts'
import { Warnings } from '../../src/observe/warnings.ts'
import { ClientSecurity } from '../../src/security/client-security.ts'

const SESSION_MS = 100_000
const TIMEOUTS = { connectTimeoutMs: 3000, requestTimeoutMs: 30_000 }

async function rig(wire: Wire) {
  const world = new VirtualWorld()
  const pulse = { begin: vi.fn(), beat: vi.fn(), end: vi.fn() }
  const { clock, timers, log } = world
  const env = { ...nodeClientEnv(), clock, timers, log, net: new LoopbackNet(world).net, pulse: () => pulse }
  /** Tokens, and the groups of heartbeats. */
  const arrived: string[] = []
  const server = new Server({
    env,
    limits: {},
    dispatch({ api, body }) {
      if (api === 'ApiVersions')
        return {
          apiKeys: [
            ...advertisedVersions('broker'),
            { apiKey: apis.SaslAuthenticate.key, minVersion: 0, maxVersion: 2 },
          ],
        }
      if (api === 'Heartbeat') arrived.push(body.groupId)
      if (api !== 'SaslAuthenticate') return { errorCode: ErrorCode.NONE, mechanisms: [] }
      const token = /Bearer ([\w-]+)/.exec(body.authBytes.toString())![1]!
      arrived.push(token)
      const errorCode = token === 'top-secret' ? ErrorCode.SASL_AUTHENTICATION_FAILED : ErrorCode.NONE
      return {
        errorCode,
        errorMessage: `got ${token}`,
        authBytes: Buffer.alloc(0),
        sessionLifetimeMs: SESSION_MS,
      }
    },
  })
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    while (!isSettled) await world.advance(1)
    return promise
  }
  await run(server.listen({ ...ENDPOINT, name: 'main' }))
  let tokens = 0
  const token = vi.fn(async () => `token-${++tokens}`)
  const security = new ClientSecurity(
    env,
    { bootstrap: 'any', sasl: { mechanism: 'oauthbearer', token } },
    TIMEOUTS,
    new Warnings(env.log),
  )
  const dial = () => run(security.dial(ENDPOINT, { clientId: 'test', wire, ...TIMEOUTS }))
  const ask = (link: Link, ...groups: string[]) =>
    run(
      Promise.all(
        groups.map((groupId) =>
          link.request('Heartbeat', { groupId, generationId: 1, memberId: '' }, { timeoutMs: 1000 }),
        ),
      ),
    )
  return { world, arrived, token, security, pulse, dial, ask }
}

describe.each(['kafka', 'native'] as const)('a login on the %s wire', (wire) => {
  test('is renewed once, late in its session, and requests keep their order (KIP-368)', async () => {
    const { world, arrived, dial, ask } = await rig(wire)
    const link = await dial()
    await world.advance(0.7 * SESSION_MS)
    await ask(link, 'a')
    await world.advance(0.2 * SESSION_MS)
    await ask(link, 'b', 'c', 'd')
    await ask(link, 'e')
    expect(arrived).toEqual(['token-1', 'a', 'token-2', 'b', 'c', 'd', 'e'])
  })

  test('reports the end of its connection, which the disconnect event depends on', async () => {
    const { world, dial } = await rig(wire)
    const link = await dial()
    const onClosed = vi.fn()
    link.onceClosed?.(onClosed)
    link.close()
    await world.advance(1)
    expect(onClosed.mock.calls).toEqual([[null]])
  })

  test('goes on in its old session while no new token can be had', async () => {
    const { world, arrived, token, dial, ask } = await rig(wire)
    const link = await dial()
    await world.advance(0.9 * SESSION_MS)
    token.mockRejectedValueOnce(new Error('the issuer is down'))
    await ask(link, 'a')
    await world.advance(0.09 * SESSION_MS)
    await ask(link, 'b')
    expect(arrived).toEqual(['token-1', 'a', 'token-2', 'b'])
  })

  test('ends its connection when a renewal is refused, and never repeats the token', async () => {
    const { world, token, dial, ask } = await rig(wire)
    const link = await dial()
    await world.advance(SESSION_MS)
    token.mockResolvedValue('top-secret')
    await expect(ask(link, 'a')).rejects.toMatchObject({ code: 'CONNECTION', wasOpen: false })
    expect(link.isOpen).toBe(false)
    const error: unknown = await dial().catch((reason: unknown) => reason)
    expect(error).toMatchObject({ code: 'SASL' })
    expect(inspect([error, world.lines], { depth: Infinity })).not.toContain('top-secret')
  })
})

describe('the token callback', () => {
  test.each([
    [() => Promise.reject(Object.assign(new Error('401'), { body: 'top-secret' })), /sasl.token failed: 401/],
    [() => new Promise(() => {}), /no token within 3000 ms/],
    [() => undefined, /must give a token/],
    [() => ({ value: 'top-secret' }), /must give a token/],
    [() => 'Bearer top-secret', /without "Bearer"/],
    [() => ({ token: 'top-secret', extensions: { auth: 'x' } }), /name of an extension/],
    [() => ({ token: 'top-secret', extensions: { pool: undefined } }), /extension pool/],
  ])('fails the first login, and says why: %#', async (callback, message) => {
    const { token, dial } = await rig('kafka')
    token.mockImplementation(callback as never)
    const error: unknown = await dial().catch((reason: unknown) => reason)
    expect(error).toMatchObject({ code: 'SASL', message: expect.stringMatching(message) })
    expect(inspect(error, { depth: Infinity })).not.toContain('top-secret')
  })

  test('is worth a retry once it has worked', async () => {
    const { token, dial } = await rig('kafka')
    await dial()
    token.mockRejectedValueOnce(new Error('the issuer is down'))
    await expect(dial()).rejects.toMatchObject({
      retriable: true,
      message: expect.stringContaining('is down'),
    })
  })

  test('gives the heartbeat thread each new token', async () => {
    const { security, pulse, dial } = await rig('kafka')
    await dial()
    const secured = security.createSecuredEnv().pulse!()
    secured.begin({ endpoint: ENDPOINT, frame: Buffer.alloc(0), intervalMs: 1, lastsMs: 1 })
    secured.beat()
    await dial()
    secured.beat()
    expect(JSON.stringify(pulse.begin.mock.calls).match(/token-\d/g)).toEqual(['token-1', 'token-2'])
  })
})

test.each([
  [{ sasl: { mechanism: 'gssapi' } }, /sasl.mechanism must be one of plain, /],
  [{ sasl: { mechanism: 'PLAIN', username: 'ann' } }, /sasl.password is missing/],
  [{ sasl: { mechanism: 'plain', username: 'ann', password: 1234 } }, /sasl.password must be a string$/],
  [{ sasl: { mechanism: 'plain', username: 'a\0b', password: 'x' } }, /zero byte/],
  [{ sasl: { mechanism: 'oauthbearer', token: 'text' } }, /must be a function/],
  [
    { ssl: true, tls: false, sasl: { mechanism: 'plain', username: 'ann', password: 'x' } },
    /ssl is another name for tls, but the two differ/,
  ],
  [{ ssl: { ca: 'a' }, tls: true }, /ssl is another name for tls, but the two differ/],
  [{ ssl: { crl: 'a' } }, /ssl has no option crl/],
  [{ ssl: { cert: ['a', 'b'] } }, /ssl.cert has 2 entries/],
  [{ tls: 'false' }, /tls must be true, false or an object/],
  [{ bootstrap: 'SASL_SSL://localhost' }, /needs authentication/],
  [{ bootstrap: 'SSL://localhost', tls: false }, /but tls is false/],
  [{ bootstrap: 'SSL://localhost:1,PLAINTEXT://localhost:2' }, /mixes SSL:\/\/ and PLAINTEXT:\/\//],
])('the options %j are refused at once', (options, message) => {
  expect(() => new Admin({ bootstrap: 'localhost', ...options } as ClientOptions)).toThrow(message)
})

test.each([
  [true, {}],
  [
    { ca: ['a'], cert: ['c'], key: [{ pem: 'k', passphrase: 'p' }], crl: null },
    { ca: ['a'], cert: 'c', key: 'k', passphrase: 'p' },
  ],
])("kafkajs's ssl %j turns TLS on", async (ssl, tls) => {
  const env = nodeClientEnv()
  const withTls = vi.fn(() => ({ dial: vi.fn(), options: () => ({}) }))
  await new Admin({ bootstrap: 'localhost', ssl, env: { ...env, net: { ...env.net, withTls } } }).close()
  expect(withTls.mock.calls).toEqual([[tls]])
})

test('a client with checkServerIdentity has no heartbeat thread, which could not call it', () => {
  const pulseOf = (tls: TlsOptions) =>
    new Cluster({ bootstrap: 'localhost', tls, allowAutoTopicCreation: false }).env.pulse
  expect(pulseOf({})).toBeDefined()
  expect(pulseOf({ checkServerIdentity: () => undefined })).toBeUndefined()
})
