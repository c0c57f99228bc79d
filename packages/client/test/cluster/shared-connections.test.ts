/** Which lanes share a connection, and that they stay independent. In virtual time, against a server that notes its connections. */
import { nodeClientEnv } from '@millrace/base/node'
import { Cluster, createConnectionSharing } from '@millrace/client'
import { Server } from '@millrace/net'
import { advertisedVersions, apis, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { describe, expect, it, vi } from 'vitest'
import { LoopbackNet } from '../../../net/test/virtual/loopback-net.ts'
import { ENDPOINT } from '../../../net/test/virtual/raw-peer.ts'
import { VirtualWorld } from '../../../net/test/virtual/world.ts'

const SESSION_MS = 100_000
const ada = () => ({ mechanism: 'plain', username: 'ada', password: 'secret' })

/** A heartbeat for the group `held` gets its response when the test calls `release`. */
async function rig(nativeWire = NATIVE_WIRE_VERSION) {
  const world = new VirtualWorld()
  const { clock, timers, log } = world
  const { net } = new LoopbackNet(world)
  const pulse = { begin: vi.fn(), beat: vi.fn(), end: vi.fn() }
  const withTls = (options) => ({ dial: (...args) => net.dial(...args), options: () => options })
  const env = { ...nodeClientEnv(), clock, timers, log, net: { ...net, withTls }, pulse: () => pulse }
  const open = new Set()
  const { promise: held, resolve } = Promise.withResolvers()
  const apiKeys = [
    ...advertisedVersions('broker'),
    { apiKey: apis.SaslAuthenticate.key, minVersion: 0, maxVersion: 2 },
  ]
  const dispatch = ({ api, body }, { connection }) => {
    if (api === 'ApiVersions') {
      open.add(connection)
      connection.whenClosed(() => open.delete(connection))
      return { apiKeys, nativeWire }
    }
    if (body.groupId === 'held') return held
    return { errorCode: 0, mechanisms: [], authBytes: Buffer.alloc(0), sessionLifetimeMs: SESSION_MS }
  }
  const run = async (promise) => {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    while (!isSettled) await world.advance(1)
    await world.advance(5)
    return promise
  }
  await run(new Server({ env, limits: {}, dispatch }).listen({ ...ENDPOINT, name: 'main' }))
  const client = (options = {}) => {
    const own = { bootstrap: 'any:9092', env, allowAutoTopicCreation: false, ...options }
    return new Cluster({ sharing: createConnectionSharing(own), ...own })
  }
  const ask = (cluster, { groupId = 'g', endpoint = ENDPOINT, ...options } = {}) =>
    cluster.request(
      endpoint,
      'Heartbeat',
      { groupId, generationId: 1, memberId: '' },
      { lane: 'a', trafficClass: 'group', ...options },
    )
  return { world, env, open, pulse, run, client, ask, release: () => resolve({ errorCode: 0 }) }
}

describe('two clients', () => {
  const token = () => 'token'
  const hidden = (value) => ({
    sasl: Object.defineProperty({ mechanism: 'oauthbearer' }, 'token', { value }),
  })

  it.each([
    ['without security', {}, {}, 1],
    ['with equal credentials', { sasl: ada() }, { sasl: ada() }, 1],
    ['with equal TLS options', { tls: { cert: Buffer.from('a') } }, { tls: { cert: Buffer.from('a') } }, 1],
    ['with and without credentials', { sasl: ada() }, {}, 2],
    ['with different users', { sasl: ada() }, { sasl: { ...ada(), username: 'bob' } }, 2],
    ['with different passwords', { sasl: ada() }, { sasl: { ...ada(), password: 'guess' } }, 2],
    [
      'with a token callback',
      { sasl: { mechanism: 'oauthbearer', token } },
      { sasl: { mechanism: 'oauthbearer', token } },
      2,
    ],
    ['with token callbacks that are hidden from logs', hidden(() => 'ada'), hidden(() => 'bob'), 2],
    ['with and without TLS', {}, { bootstrap: 'SSL://any:9092' }, 2],
    [
      'with different certificates',
      { tls: { cert: Buffer.from('a') } },
      { tls: { cert: Buffer.from('b') } },
      2,
    ],
    ['with different client ids', {}, { clientId: 'other' }, 2],
    ['of which one is not a consumer', {}, { sharing: undefined }, 2],
    ["on Kafka's wire", { wire: 'kafka' }, { wire: 'kafka' }, 2],
  ])('%s', async (_, one, other, count) => {
    const { open, run, client, ask } = await rig()
    await run(Promise.all([ask(client(one)), ask(client(other))]))
    expect(open.size).toBe(count)
  })

  it('share nothing at Apache Kafka', async () => {
    const { open, run, client, ask } = await rig(0)
    await run(Promise.all([ask(client()), ask(client())]))
    expect(open.size).toBe(2)
  })

  it('on different machines share nothing', async () => {
    const { env, open, run, client, ask } = await rig()
    await run(Promise.all([ask(client()), ask(client({ env: { ...env } }))]))
    expect(open.size).toBe(2)
  })

  it("of one consumer share a token's session, and both heartbeat threads get the renewed token", async () => {
    const { world, env, open, pulse, run, client, ask } = await rig()
    let tokens = 0
    const sasl = { mechanism: 'oauthbearer', token: () => `token-${++tokens}` }
    const sharing = createConnectionSharing({ env })
    const [opener, other] = [client({ sasl, sharing }), client({ sasl, sharing })]
    await run(Promise.all([ask(opener), ask(other)]))
    opener.close()
    await world.advance(0.9 * SESSION_MS)
    await run(ask(other))
    other.env.pulse().begin({})
    expect(open.size).toBe(1)
    expect(pulse.begin.mock.lastCall[0].login.message).toContain('token-2')
  })

  it('both learn that a broker is unreachable', async () => {
    const { run, client, ask } = await rig()
    const endpoint = { ...ENDPOINT, port: ENDPOINT.port + 1 }
    const results = await run(Promise.allSettled([ask(client(), { endpoint }), ask(client(), { endpoint })]))
    expect(results.map(({ reason }) => reason.name)).toEqual(['ConnectionError', 'ConnectionError'])
  })
})

it('a connection takes lanes of one class, up to a limit, and none without a class', async () => {
  const { open, run, client, ask } = await rig()
  const cluster = client()
  const countAfter = async (trafficClass, lanes) => {
    const asked = Array.from({ length: lanes }, (_, at) =>
      ask(cluster, { lane: `${trafficClass}-${at}`, trafficClass }),
    )
    await run(Promise.all(asked))
    return open.size
  }
  expect(await countAfter('group', 20)).toBe(1)
  expect(await countAfter('fetch', 5)).toBe(3)
  expect(await countAfter(undefined, 2)).toBe(5)
  expect(await countAfter('produce', 2)).toBe(7)
})

describe('on a shared connection', () => {
  it('a close fails only its own requests, and the last one closes the connection', async () => {
    const { world, open, run, client, ask, release } = await rig()
    const events = []
    const [one, other] = [client(), client({ onEvent: ({ name }) => events.push(name) })]
    const results = Promise.allSettled([ask(one, { groupId: 'held' }), ask(other, { groupId: 'held' })])
    await world.advance(100)
    one.close()
    release()
    expect(await run(results)).toMatchObject([
      { reason: { name: 'ConnectionError' } },
      { status: 'fulfilled' },
    ])
    expect(open.size).toBe(1)
    other.disconnect()
    await world.advance(5)
    expect(open.size).toBe(0)
    expect(events).toEqual(['create', 'connect', 'request', 'disconnect'])
  })

  it('the close of a client that is connecting leaves the attempt to another', async () => {
    const { open, run, client, ask } = await rig()
    const [one, other] = [client(), client()]
    const results = Promise.allSettled([ask(one), ask(other)])
    one.close()
    expect(await run(results)).toMatchObject([{ status: 'rejected' }, { status: 'fulfilled' }])
    expect(open.size).toBe(1)
  })

  it('a timeout fails only its own lane, and all lanes move to a new connection', async () => {
    const { open, run, client, ask, release } = await rig()
    const [hasty, patient, idle] = [client(), client(), client()]
    await run(ask(idle))
    const [first] = open
    const waiting = ask(patient, { groupId: 'held' })
    await expect(run(ask(hasty, { groupId: 'held', timeoutMs: 100 }))).rejects.toMatchObject({
      name: 'TimeoutError',
    })
    await run(Promise.all([ask(hasty), ask(idle)]))
    expect(open.size).toBe(2)
    release()
    expect(await run(waiting)).toMatchObject({ errorCode: 0 })
    expect([open.size, open.has(first)]).toEqual([1, false])
  })

  it('each lane connects again after the broker has closed it', async () => {
    const { world, open, run, client, ask } = await rig()
    const clients = [client(), client()]
    await run(Promise.all(clients.map((each) => ask(each))))
    for (const connection of open) connection.close('the test wants it')
    await world.advance(5)
    await run(Promise.all(clients.map((each) => ask(each))))
    expect(open.size).toBe(1)
  })
})
