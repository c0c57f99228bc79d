/** What a connection offers to logins, quotas and handlers, and how the server accounts for those that it refuses. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { ANONYMOUS, Server } from '../src/index.ts'
import { requestChannel } from '../src/request-channel.ts'
import { LoopbackNet } from './virtual/loopback-net.ts'
import { ENDPOINT, RawPeer, requestBytes } from './virtual/raw-peer.ts'
import { VirtualWorld } from './virtual/world.ts'

const PONG = { errorCode: 0, apiKeys: [], authBytes: Buffer.alloc(0) }

/** Its first client has sent one request. */
async function rig({ security, handle, ...options } = {}) {
  const world = new VirtualWorld()
  const loopback = new LoopbackNet(world)
  const contexts = []
  const env = { net: loopback.net, clock: world.clock, timers: world.timers, log: world.log }
  const dispatch = (_, context) => (contexts.push(context), handle?.(context), PONG)
  const server = new Server({ env, dispatch, ...options })
  void server.listen({ ...ENDPOINT, name: 'main', security })
  const client = new RawPeer(loopback)
  const ping = (id) => (client.ping(id), world.settle())
  await ping(1)
  const warnings = () => world.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields)
  return { world, loopback, server, client, ping, contexts, warnings, connection: contexts[0]?.connection }
}

it('a muted connection is neither served nor idle, and goes on by itself afterwards', async () => {
  const { world, client, ping, connection } = await rig({ limits: { idleTimeoutMs: 2000 } })
  connection.setMuted(true)
  await ping(2)
  await world.advance(5000)
  expect(client.answers).toEqual([1])
  connection.setMuted(false)
  await world.advance(2000)
  expect([client.answers, client.closed]).toEqual([[1, 2], null])
  await world.advance(1000)
  expect(client.closed).not.toBeNull()
})

it('the next request has the principal and the standing that a login has set', async () => {
  const { world, client, contexts, connection, server } = await rig({
    security: { protocol: 'SSL', isInTransition: true },
  })
  for (const change of [{}, { principal: 'User:ann' }, { isTransitional: false }]) {
    Object.assign(connection, change)
    client.request('Heartbeat', 0, 2, { groupId: 'g', generationId: 1, memberId: 'm' })
    await world.settle()
  }
  expect(contexts.slice(1).map(({ requester }) => [requester.principal, requester.isTransitional])).toEqual([
    [ANONYMOUS, true],
    ['User:ann', true],
    ['User:ann', undefined],
  ])
  expect(server.transitionClients()).toHaveLength(1)
})

it('a login can take frames and answer without a header, and it gets the ticks and the reason for a close', async () => {
  const login = {
    takeFrame: vi.fn(),
    dispatch: (request, context, next) => next(request, context),
    onTick: vi.fn(),
    abort: vi.fn(),
  }
  const { world, client, ping, connection, warnings } = await rig({
    security: { protocol: 'SASL_PLAINTEXT', sasl: {} },
    logins: { open: () => login },
  })
  login.takeFrame.mockReturnValue(true)
  await ping(2)
  connection.sendRawFrame(Buffer.from('bare'))
  await world.advance(1000)
  expect(client.frames.slice(1).map(String)).toEqual(['bare'])
  expect(login.onTick).toHaveBeenCalledOnce()
  connection.close('before')
  connection.authenticated = true
  connection.close('after')
  connection.close('twice')
  expect([login.abort.mock.calls, warnings()]).toMatchObject([[['before']], [{ reason: 'after' }]])
})

it('the diagnostics channel gets every request except the messages of logins', async () => {
  const apis = []
  const listener = ({ request }) => apis.push(request.api)
  requestChannel.subscribe(listener)
  onTestFinished(() => requestChannel.unsubscribe(listener))
  const { client, ping } = await rig()
  client.request('SaslAuthenticate', 2, 2, { authBytes: Buffer.from('password') })
  await ping(3)
  expect(apis).toEqual(['ApiVersions', 'ApiVersions'])
})

it("a handler's time is reported once", async () => {
  let nowMs = 1000
  const { world, ping, connection } = await rig({ handle: () => (nowMs += 7) })
  vi.spyOn(world.clock, 'monoMs').mockImplementation(() => nowMs)
  let busyMs = 0
  connection.onBusy = (ms) => (busyMs += ms)
  await ping(2)
  expect(busyMs).toBe(7)
})

it('every callback of a request and of its connection runs, in order', async () => {
  const calls = []
  const { world, connection } = await rig({
    handle: (context) => [1, 2, 3].forEach((id) => context.afterWritten(() => calls.push(id))),
  })
  connection.whenClosed(() => calls.push('closed'))
  connection.destroy()
  await world.settle()
  connection.whenClosed(() => calls.push('late'))
  await world.settle()
  expect(calls).toEqual([1, 2, 3, 'closed', 'late'])
})

it.each([
  [64_000, [1, 2]],
  [16_000, [1]],
])('a long request at %i bytes a second leaves the answers %j', async (rate, answers) => {
  const { world, client } = await rig({ limits: { frameTimeoutMs: 2000 } })
  const bytes = requestBytes('SaslAuthenticate', 0, 2, { authBytes: Buffer.alloc(8 * rate) })
  for (let at = 0; at < bytes.length; at += rate) {
    client.send(bytes.subarray(at, at + rate))
    await world.advance(1000)
  }
  expect(client.frames.map((frame) => frame.readInt32BE())).toEqual(answers)
})

it.each([
  ['without TLS', { security: { protocol: 'SSL' } }, 'the listener needs TLS'],
  ['that are silent beyond the limit', { limits: { connectionsMax: 1 } }, undefined],
  ['that never log in', { authentication: 'required' }, 'too many authentications are unfinished'],
])('a flood of connections %s is closed, and counted in one line', async (_, options, reason) => {
  const { world, loopback, client, warnings } = await rig(options)
  const peers = [client]
  while (peers.length < 20_000 && peers.every(({ closed }) => closed === null)) {
    peers.push(...Array.from({ length: 300 }, () => new RawPeer(loopback)))
    await world.settle()
  }
  await world.advance(3000)
  expect(warnings()).toMatchObject([
    { refused: peers.filter(({ closed }) => closed !== null).length, reason },
  ])
})
