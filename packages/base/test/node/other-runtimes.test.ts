/** The code that Bun, Deno and Cloudflare Workers run in place of Node's internals. test/platforms runs it on those runtimes. */
import { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { TlsSettings } from '@millrace/credentials'
import { afterEach, expect, it, vi } from 'vitest'
import { pretendWorkers } from '../../../../test/rig/pretend-workers.ts'
import type { Conn, Endpoint } from '../../src/env.ts'
import { nodeClientEnv } from '../../src/node/client-env.ts'
import { silentLog } from '../../src/node/log.ts'
import { createDialFunction } from '../../src/node/net.ts'
import { platform } from '../../src/node/platform.ts'
import { serverNet } from '../../src/node/server-net.ts'
import { tlsConnector } from '../../src/node/tls.ts'
import { TLS_OPTIONS } from '../../src/tls-option-table.ts'

function pretend(runtime: 'bun' | 'deno'): void {
  process.versions[runtime] = '9.0.0'
}

afterEach(() => {
  delete process.versions['bun']
  delete process.versions['deno']
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
})

it('without socket handles, a paused connection loses no bytes and outlives its listener', async () => {
  pretend('bun')
  const net = serverNet(silentLog)
  const [ready, accepted] = [Promise.withResolvers<Endpoint>(), Promise.withResolvers<Conn>()]
  const listener = net.listen(
    { host: '127.0.0.1', port: 0 },
    {
      onReady: ready.resolve,
      onError: ready.reject,
      onConnection(conn) {
        conn.pause()
        accepted.resolve(conn)
        return { onData: (chunk) => void conn.write([Buffer.from(chunk)]), onClose() {} }
      },
    },
  )
  const echoed: Buffer[] = []
  const client = net.dial(await ready.promise, {
    onData: (chunk) => void echoed.push(Buffer.from(chunk)),
    onClose() {},
  })
  const sent = Buffer.alloc(1_000_000, 'millrace!')
  client.write([sent])
  const server = await accepted.promise
  await new Promise<void>((done) => listener.close(done))
  expect([server.files, echoed]).toEqual([undefined, []])
  server.resume()
  await expect.poll(() => Buffer.concat(echoed).equals(sent)).toBe(true)
  client.destroy()
})

it.each([
  { name: 'NotCapable', message: 'run again with the --allow-net flag' },
  { code: 'EPERM', syscall: 'getaddrinfo' },
])('a dial that fails with %o names the missing permission', async (fields) => {
  const dial = createDialFunction(Buffer.alloc(1), 'connect', () =>
    new Socket().destroy(Object.assign(new Error(), fields)),
  )
  const closed = await new Promise((resolve) =>
    dial({ host: '127.0.0.1', port: 1 }, { onData() {}, onClose: (...why) => resolve(why) }),
  )
  expect(closed).toEqual(['unreachable', expect.stringContaining('--allow-net')])
})

it.each([
  [
    'deno',
    'Deno 9.0.0 does not enforce ssl.crl.location',
    { stores: { revocations: '/crl.pem' }, cipherSuites: [] },
  ],
  [
    'bun',
    'Bun 9.0.0 does not enforce ssl.cipher.suites',
    { stores: { revocations: '/crl.pem' }, cipherSuites: ['a'] },
  ],
] as const)('a TLS setting that %s would ignore is rejected: %s', (runtime, message, settings) => {
  pretend(runtime)
  expect(() => serverNet(silentLog).withNodeTls!(settings as unknown as TlsSettings)).toThrow(message)
})

it("a thread with a clock of its own takes its parent's time from the quickest round trip, and is never behind", async () => {
  pretend('deno')
  expect(platform.threadsShareClock).toBe(false)
  let ownMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => ownMs)
  const { alignClock, nodeClock } = await import(`${import.meta.resolve('../../src/node/clock.ts')}?thread`)
  const delaysMs = [300, 2]
  await alignClock(async () => 60_000 + (ownMs += delaysMs.shift() ?? 40))
  expect(nodeClock.monoMs()).toBe(60_000 + ownMs + 2)
  expect(nodeClock).not.toHaveProperty('idleMs')
})

it("the clock runs on while Bun's fake timers stop `performance.now`, and never goes back", async () => {
  pretend('bun')
  const now = vi.spyOn(performance, 'now').mockReturnValue(5000)
  const { nodeClock } = await import(`${import.meta.resolve('../../src/node/clock.ts')}?faked`)
  now.mockReturnValue(0)
  vi.stubGlobal('setTimeout', Object.assign(setTimeout.bind(null), { clock: true }))
  await delay(5)
  const fakedMs = nodeClock.monoMs()
  expect(fakedMs).toBeGreaterThan(5000)
  vi.unstubAllGlobals()
  now.mockReturnValue(5000)
  expect(nodeClock.monoMs()).toBe(fakedMs)
})

it("a client's cipher list is rejected under Deno, which would ignore it", () => {
  const connect = () => tlsConnector({ ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' })
  expect(connect).not.toThrow()
  pretend('deno')
  expect(connect).toThrow('Deno 9.0.0 does not enforce tls.ciphers')
})

it('Cloudflare Workers accept only the TLS options that they enforce', () => {
  pretendWorkers()
  expect(() => tlsConnector({ ca: undefined, rejectUnauthorized: true, checkHostname: true })).not.toThrow()
  for (const name of Object.keys(TLS_OPTIONS))
    expect(() => tlsConnector({ [name]: false })).toThrow(`Cloudflare Workers does not enforce tls.${name}:`)
})

it('in Cloudflare Workers, clients share no timers, and use neither threads, files nor socket handles', () => {
  vi.stubGlobal('Cloudflare', {})
  expect(nodeClientEnv().timers).toBe(nodeClientEnv().timers)
  pretendWorkers()
  expect(nodeClientEnv().timers).not.toBe(nodeClientEnv().timers)
  expect(nodeClientEnv()).toMatchObject({ pulse: undefined, stateFiles: undefined })
  expect(platform.hasSocketHandles).toBe(false)
})

it("in Cloudflare Workers, a handshake's error without a code names the likely cause", async () => {
  pretendWorkers()
  const dial = createDialFunction(Buffer.alloc(1), 'secureConnect', () =>
    Object.assign(new Socket(), { encrypted: true }).destroy(new Error('proxy request failed')),
  )
  const closed = await new Promise((resolve) =>
    dial({ host: '127.0.0.1', port: 1 }, { onData() {}, onClose: (...why) => resolve(why) }),
  )
  expect(closed).toEqual(['unreachable', expect.stringContaining('a certificate from a public CA')])
})
