import { channel } from 'node:diagnostics_channel'
import { connect, type Server } from 'node:net'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Closer, Endpoint, ListenOptions } from '../../src/env.ts'
import { bindPort } from '../../src/node/bound-port.ts'
import { silentLog } from '../../src/node/log.ts'
import { nodeNet } from '../../src/node/net.ts'
import { withPortLock } from '../../src/node/port-lock.ts'

const HOST = '127.0.0.1'

/** Two addresses that every Linux has, as most machines have two for `localhost`, and one of another machine. */
vi.mock('node:dns/promises', () => ({
  lookup: async () => ['127.0.0.1', '2001:db8::1', '127.0.0.2'].map((address) => ({ address })),
}))

const closers: Closer[] = []

afterEach(async () => {
  await Promise.all(closers.splice(0).map((closer) => new Promise<void>((done) => closer.close(done))))
})

function listen(options: Partial<ListenOptions> = {}, net = nodeNet()): Promise<Endpoint> {
  return new Promise((resolve, reject) => {
    const onConnection = () => ({ onData() {}, onClose() {} })
    const handlers = { onReady: resolve, onError: reject, onConnection }
    closers.push(net.listen({ host: HOST, port: 0, ...options }, handlers))
  })
}

/** @returns null when the connection is accepted, else why not */
function dial({ host, port }: Endpoint): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port })
    socket.on('connect', () => {
      socket.destroy()
      resolve(null)
    })
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
  })
}

describe.runIf(process.platform === 'linux')('a host name', () => {
  it('is listened on at all its addresses that are of this machine, on one port', async () => {
    for (let round = 0; round < 10; round += 1) {
      const { port } = await listen({ host: 'both.test' })
      expect(await dial({ host: '127.0.0.1', port })).toBe(null)
      expect(await dial({ host: '127.0.0.2', port })).toBe(null)
    }
  })

  it('is not listened on at all when one of its addresses is taken', async () => {
    const { port } = await listen({ host: '127.0.0.2' })
    const refused = listen({ host: 'both.test', port })
    await expect(refused).rejects.toMatchObject({ code: 'EADDRINUSE', endpoint: { host: 'both.test', port } })
    expect(await dial({ host: '127.0.0.1', port })).toBe('ECONNREFUSED')
  })
})

it.runIf(process.platform === 'linux')(
  'one of those who begin to share a port at the same moment gets it',
  async () => {
    for (let round = 0; round < 20; round += 1) {
      const { port } = await listen({ bindOnly: true })
      const first = { port, reusePort: true, isFirst: true }
      const outcomes = await Promise.allSettled(Array.from({ length: 4 }, () => listen(first)))
      const refusals = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []))
      expect(refusals).toHaveLength(3)
      for (const refusal of refusals) expect(refusal).toMatchObject({ code: 'EADDRINUSE' })
      await listen({ port, reusePort: true })
    }
  },
)

it.runIf(process.platform === 'linux')(
  'a port that is only bound refuses connections, and is given to nobody who asks for any',
  async () => {
    const claims = await Promise.all(Array.from({ length: 200 }, () => listen({ bindOnly: true })))
    expect(new Set(claims.map(({ port }) => port)).size).toBe(200)
    expect(await dial(claims[0]!)).toBe('ECONNREFUSED')
    await listen(claims[0])
    expect(await dial(claims[0]!)).toBe(null)
    await expect(listen({ ...claims[0], bindOnly: true })).rejects.toMatchObject({ code: 'EADDRINUSE' })
  },
)

it('a Node that can not bind without listening finds out by listening', async () => {
  const { port } = await bindPort(HOST, 0, null)
  expect(port).toBeGreaterThan(0)
  await listen({ port })
  await expect(bindPort(HOST, port, null)).rejects.toMatchObject({ code: 'EADDRINUSE' })
})

describe('elsewhere than on Linux', () => {
  const { platform } = process
  beforeEach(() => void Object.defineProperty(process, 'platform', { value: 'darwin' }))
  afterEach(() => void Object.defineProperty(process, 'platform', { value: platform }))

  it('a port is let go as soon as it was tried, for nobody could listen there', async () => {
    let closes = 0
    const handle = {
      getsockname: (into: { port?: number }) => ((into.port = 4711), 0),
      close: () => closes++,
    }
    const { port, release } = await bindPort(HOST, 0, () => handle)
    expect([port, closes]).toEqual([4711, 1])
    release()
    expect(closes).toBe(1)
  })

  it('nothing is locked that only Linux has', async () => {
    expect(await withPortLock(9092, () => withPortLock(9092, async () => 'done'))).toBe('done')
  })
})

it('reports a failed accept to its logger', async () => {
  const warn = vi.fn<typeof silentLog.warn>()
  const servers: Server[] = []
  const onListening = (message: unknown): void => void servers.push((message as { server: Server }).server)
  const listening = channel('tracing:net.server.listen:asyncEnd')
  listening.subscribe(onListening)
  const { port } = await listen({}, nodeNet({ log: { ...silentLog, warn } }))
  listening.unsubscribe(onListening)
  servers.at(-1)!.emit('error', { code: 'EMFILE' })
  expect(warn.mock.calls).toEqual([
    [{ host: HOST, port, code: 'EMFILE' }, 'a connection could not be accepted'],
  ])
})
