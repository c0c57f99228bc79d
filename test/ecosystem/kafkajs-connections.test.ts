/** kafkajs's `socketFactory` and `authenticationProvider`. The broker advertises a port on which each test has its own server. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createRequire } from 'node:module'
import { connect, createServer, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Duplex, PassThrough } from 'node:stream'
import { connect as connectTls, createSecureContext } from 'node:tls'
import * as ours from '@millrace/kafkajs'
import original from 'kafkajs'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Authority } from '../rig/certificates.ts'
import { freePort } from '../rig/free-port.ts'
import { install, LIKE_NPM } from '../rig/installed-packages.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { TlsProxy } from '../rig/tls-proxy.ts'
import { type GateOptions, openLoginGate } from './login-gate.ts'

const MSK = '@jm18457/kafkajs-msk-iam-authentication-mechanism'
const PATIENCE = { timeout: WAIT_MS, interval: 20 }
const host = '127.0.0.1'
const work = mkdtempSync(join(tmpdir(), 'millrace-kafkajs-connections-'))
let broker: BrokerProcess
let port: number
let topics = 0

beforeAll(async () => {
  vi.stubEnv('KAFKAJS_NO_PARTITIONER_WARNING', '1')
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true')
  port = await freePort()
  const config = { ...QUICK_COORDINATORS, shards: 1, 'advertised.listeners': `PLAINTEXT://${host}:${port}` }
  broker = await BrokerProcess.start({ flush: 'os', config })
  await install(work, 'pnpm', [`${MSK}@4.0.0`, ...LIKE_NPM])
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await broker?.[Symbol.asyncDispose]()
  rmSync(work, { recursive: true })
})

const kafkaOf = (config: object, lib = ours) =>
  new lib.Kafka({ brokers: [`${host}:${port}`], logLevel: 0, connectionTimeout: 30_000, ...config })
const failureOf = (config: object, lib = ours) => {
  const admin = kafkaOf({ retry: { retries: 0 }, ...config }, lib).admin()
  return admin.connect().then(
    () => expect.unreachable('it connects'),
    (error) => admin.disconnect().then(() => error),
  )
}

/** Uses each kind of client. The handler blocks for so long that a heartbeat thread would connect. */
async function roundTrip(config: object): Promise<void> {
  const [kafka, topic] = [kafkaOf(config), `orders-${topics++}`]
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  const consumer = kafka.consumer({ groupId: topic, heartbeatInterval: 50, maxWaitTimeInMs: 50 })
  const values = ['tea', 'milk'.repeat(200_000), 'sugar']
  const got: string[] = []
  try {
    await Promise.all([admin.connect(), producer.connect(), consumer.connect()])
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
    for (const value of values) await producer.send({ topic, messages: [{ value }] })
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({
      eachMessage: async ({ message }) => {
        if (got.push(String(message.value)) === 1)
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
      },
    })
    await vi.waitFor(() => expect(got.join() === values.join()).toBe(true), PATIENCE)
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect(), consumer.disconnect()])
  }
}

describe('socketFactory', () => {
  /** Listens at the advertised address, so that a connection which bypasses the factory fails the test. */
  async function forbidDirectConnections(): Promise<void> {
    let count = 0
    const server = createServer((socket) => void (count++, socket.destroy()))
    await once(server.listen(port, host), 'listening')
    onTestFinished(async () => {
      await once(server.close(), 'close')
      expect(count).toBe(0)
    })
  }

  /** An HTTP proxy that leads every CONNECT to one port. */
  async function openProxy(targetPort: number) {
    const tunnels = new Set<Duplex>()
    const server = createHttpServer().on('connect', (_request, client) => {
      const target = connect(targetPort, host, () => client.write('HTTP/1.1 200 OK\r\n\r\n'))
      client.pipe(target).pipe(client)
      tunnels.add(client.on('close', () => tunnels.delete(client)))
      client.on('error', () => target.destroy())
      target.on('error', () => client.destroy())
    })
    const proxyPort = await freePort()
    await once(server.listen(proxyPort, host), 'listening')
    onTestFinished(() => void server.close())
    const tunnel = (onOpen: (socket: Socket) => void): Socket => {
      const socket = connect(proxyPort, host).once('data', () => onOpen(socket))
      socket.write(`CONNECT ${host}:${port} HTTP/1.1\r\n\r\n`)
      return socket
    }
    return { tunnel, allClosed: () => vi.waitFor(() => expect(tunnels.size).toBe(0), PATIENCE) }
  }

  it('opens every connection, and may rewrite the address', async () => {
    await forbidDirectConnections()
    const socketFactory = vi.fn(({ onConnect }) => connect(broker.port, host, onConnect))
    await roundTrip({ socketFactory })
    for (const [args] of socketFactory.mock.calls)
      expect(args).toEqual({ host, port, ssl: null, onConnect: expect.any(Function) })
  })

  it("may read a proxy's answer from the socket that it returns", async () => {
    await forbidDirectConnections()
    const proxy = await openProxy(broker.port)
    await roundTrip({ socketFactory: ({ onConnect }) => proxy.tunnel(onConnect) })
    await proxy.allClosed()
  })

  it('may return a Duplex, with TLS of its own inside a tunnel, and no tunnel stays open', async () => {
    await forbidDirectConnections()
    const authority = await Authority.create()
    await using tlsProxy = await TlsProxy.open(await authority.issue(['kafka.test']), () => broker.port)
    const proxy = await openProxy(tlsProxy.port)
    const socketFactory = ({ ssl, onConnect }) => {
      const [readable, writable] = [new PassThrough(), new PassThrough()]
      proxy.tunnel((socket) => {
        const secure = connectTls({ ...ssl, socket }, onConnect)
        writable.pipe(secure.on('error', (error) => readable.destroy(error))).pipe(readable)
      })
      return Duplex.from({ readable, writable })
    }
    // Without a factory, `secureContext` is refused.
    const ssl = { servername: 'kafka.test', secureContext: createSecureContext({ ca: authority.cert }) }
    await roundTrip({ socketFactory, ssl })
    await proxy.allClosed()
  })

  it.each([
    ['throws', () => expect.unreachable('no proxy is set'), 'no proxy is set'],
    ['is async', async () => new Socket(), 'socketFactory must return a socket at once'],
    ['gives a socket that fails', () => new Socket().destroy(new Error('the proxy says 407')), 'says 407'],
    ['gives a socket that closes', () => new Socket().destroy(), 'closed before it was connected'],
    ['gives a socket that times out', () => new Socket().setTimeout(1), 'the socket timed out'],
  ])('a factory that %s fails the call with the reason', async (_, socketFactory, reason) => {
    await forbidDirectConnections()
    expect((await failureOf({ socketFactory })).message).toContain(reason)
  })

  it('a server that hangs up is not probed behind the back of the factory', async () => {
    await forbidDirectConnections()
    const socketFactory = ({ onConnect }) => {
      onConnect()
      return new Duplex({
        read() {},
        write: function (this: Duplex) {
          this.push(null)
        },
      })
    }
    expect((await failureOf({ socketFactory })).message).toContain('the server hung up')
  })

  it('a socket that connects after the time limit is closed', async () => {
    const late: (() => Socket)[] = []
    const socketFactory = ({ onConnect }) => {
      const socket = new Socket()
      late.push(() => socket.connect(broker.port, host, onConnect))
      return socket
    }
    expect((await failureOf({ socketFactory, connectionTimeout: 20 })).message).toContain('in time')
    await once(late[0]!(), 'close')
  })
})

describe('authenticationProvider', () => {
  async function gate(options: Omit<GateOptions, 'port' | 'brokerPort'>) {
    const server = await openLoginGate({ port, brokerPort: broker.port, ...options })
    onTestFinished(() => server.close())
    return server
  }
  const msk = (accessKeyId: string) =>
    createRequire(join(work, 'package.json'))(MSK).createMechanism({
      region: 'eu-west-1',
      credentials: { accessKeyId, secretAccessKey: 'made-up' },
    })
  const MSK_GATE = {
    mechanism: 'AWS_MSK_IAM',
    judge(message: string) {
      const fields = JSON.parse(message)
      const isKnown = fields.host === host && fields['x-amz-credential'].startsWith('MADEUP/')
      return isKnown ? { answer: '{"version":"2020_10_22"}', isDone: true } : 'refuse'
    },
  }
  const say = (text: string) => ({
    request: { encode: async () => Buffer.concat([Buffer.from([0, 0, 0, text.length]), Buffer.from(text)]) },
    response: { decode: async (bytes: Buffer) => bytes.subarray(4), parse: String },
  })
  /** The client must echo the answer to its first message. */
  const ECHO_GATE = {
    mechanism: 'ECHO',
    judge: (message: string, step: number) =>
      message === ['hello', 'riddle'][step] ? { answer: 'riddle', isDone: step === 1 } : 'refuse',
  }
  const echo = async (ask) => void (await ask(say(await ask(say('hello')))))
  const own = (authenticate) => ({
    mechanism: 'echo',
    authenticationProvider: (args) => ({ authenticate: () => authenticate(args.saslAuthenticate) }),
  })

  it("the package for Amazon MSK logs in on every connection, also a factory's", async () => {
    const server = await gate(MSK_GATE)
    await roundTrip({ sasl: msk('MADEUP') })
    await roundTrip({ sasl: msk('MADEUP'), socketFactory: ({ onConnect }) => connect(port, host, onConnect) })
    expect(server.seen.withoutLogin).toEqual([])
  })

  it('a login of several messages is renewed on the live connection', async () => {
    const server = await gate({ ...ECHO_GATE, sessionMs: 400 })
    await roundTrip({ sasl: own(echo) })
    expect(server.seen.renewals).toBeGreaterThan(0)
    expect(server.seen.withoutLogin).toEqual([])
  })

  describe.each([
    ['ours', ours],
    ['kafkajs', original],
  ])('in %s', (_, lib) => {
    it("a refusal is the broker's error", async () => {
      await gate(MSK_GATE)
      expect(await failureOf({ sasl: msk('UNKNOWN') }, lib)).toMatchObject({
        name: 'KafkaJSProtocolError',
        type: 'SASL_AUTHENTICATION_FAILED',
        message: 'Access denied',
      })
    })

    it("the provider's error reaches the program as it is, without a retry", async () => {
      await gate(ECHO_GATE)
      const error = new RangeError('no ticket')
      const authenticate = vi.fn().mockRejectedValue(error)
      expect(await failureOf({ sasl: own(authenticate), retry: { retries: 3 } }, lib)).toBe(error)
      expect(authenticate).toHaveBeenCalledOnce()
    })

    it('the mechanism aws sends its four fields', async () => {
      const judge = vi.fn(() => 'refuse')
      await gate({ mechanism: 'AWS', judge })
      const sasl = {
        mechanism: 'aws',
        authorizationIdentity: 'me',
        accessKeyId: 'id',
        secretAccessKey: 'key',
      }
      expect((await failureOf({ sasl }, lib)).name).toBe('KafkaJSSASLAuthenticationError')
      expect(judge.mock.calls).toEqual([['me\0id\0key\0', 0]])
    })
  })

  it.each([
    ['hangs', () => new Promise(() => {}), 'the ECHO authentication took more than'],
    ['sends nothing', async () => {}, 'ended without a message'],
    ['swallows a refusal', (ask) => ask(say('wrong')).catch(() => {}), 'is rejected: Access denied'],
    ['forgets the length', (ask) => ask({ request: { encode: () => Buffer.from('hello') } }), 'four bytes'],
  ])('a provider that %s fails the call with the reason', async (_, authenticate, reason) => {
    await gate(ECHO_GATE)
    const limits = reason.includes('took') ? { connectionTimeout: 5000, authenticationTimeout: 1 } : {}
    expect((await failureOf({ sasl: own(authenticate), ...limits })).message).toContain(reason)
  })

  it('a lost connection is retried although the provider wraps its error, and so is a provider that has worked', async () => {
    const judge = vi.fn(ECHO_GATE.judge).mockReturnValueOnce('hang up')
    const server = await gate({ ...ECHO_GATE, judge })
    const authenticate = vi.fn((ask) => echo(ask).catch(() => Promise.reject(new Error('wrapped'))))
    const admin = kafkaOf({ sasl: own(authenticate), retry: { retries: 10, initialRetryTime: 10 } }).admin()
    onTestFinished(() => admin.disconnect())
    await admin.connect()
    authenticate.mockClear().mockRejectedValueOnce(new Error('the issuer is away'))
    server.dropAll()
    await admin.listTopics()
    expect(authenticate.mock.calls.length).toBeGreaterThan(1)
  })
})
