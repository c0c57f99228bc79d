/** Every client over TLS, in front of our broker, on both wires: the broker is behind a proxy that ends TLS. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { Admin, type ClientOptions, rawTopic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { type RunningServer, startEmbeddedServer } from '@millrace/server'
import { nodeClientEnv } from '@millrace/base/node'
import { createNetDial } from '../../client/src/cluster/net-dial.ts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Authority, type Identity } from '../../../test/rig/certificates.ts'
import { freePort } from '../../../test/rig/free-port.ts'
import { TlsProxy } from '../../../test/rig/tls-proxy.ts'
import { callCli } from './run-cli.ts'

let authority: Authority
let ours: Identity
let broker: RunningServer
let proxy: TlsProxy
let folder: string
const proxies: TlsProxy[] = []

async function proxyWith(options: Parameters<typeof TlsProxy.open>[0], port = 0): Promise<TlsProxy> {
  const opened = await TlsProxy.open(options, () => Number(broker.bootstrap.split(':')[1]), port)
  proxies.push(opened)
  return opened
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-tls-'))
  authority = await Authority.create()
  ours = await authority.issue(['localhost', '127.0.0.1'])
  const port = await freePort()
  // Two threads with ports of their own, which are not behind the proxy.
  broker = await startEmbeddedServer({
    settings: { shards: 2, 'advertised.listeners': `PLAINTEXT://localhost:${port}` },
  })
  proxy = await proxyWith(ours, port)
})
afterAll(async () => {
  for (const each of proxies) await each[Symbol.asyncDispose]()
  await broker.close()
  rmSync(folder, { recursive: true })
})

/** @returns why it can't connect */
async function failure(options: ClientOptions): Promise<Error> {
  await using admin = new Admin(options)
  return await admin.connect().then(
    () => new Error('connected'),
    (reason: unknown) => reason as Error,
  )
}

describe.each(['native', 'kafka'] as const)('with TLS, on the %s wire', (wire) => {
  test('admin client, producer and consumer work', async () => {
    const options = { bootstrap: `localhost:${proxy.port}`, wire, tls: { ca: authority.cert } }
    await using admin = new Admin(options)
    const name = `over-tls-${wire}`
    await admin.createTopics([{ name, partitions: 4 }])
    const topic = rawTopic(name)
    const value = Buffer.alloc(300_000, 'large ')
    await using producer = new Producer(options)
    await Promise.all([0, 1, 2, 3].map((partition) => producer.send(topic, { partition, value })))
    await using consumer = new Consumer(options)
    const received = []
    for await (const message of consumer.read(topic, { from: 'earliest', until: 'end' }))
      received.push(Buffer.compare(message.value as Buffer, value))
    expect(received).toEqual([0, 0, 0, 0])
    expect(proxy.askedNames).toContain('localhost')
  })
})

test("the command line names its own keys, and checks the authority even where the name's check is off", async () => {
  const list = (...lines: string[]) => {
    const file = join(folder, 'client.properties')
    writeFileSync(file, ['security.protocol=SSL', 'ssl.servername=kafka.example', ...lines].join('\n'))
    return callCli(['topic', 'list', '--bootstrap', `localhost:${proxy.port}`, '--config', file])
  }
  writeFileSync(join(folder, 'authority.pem'), authority.cert)
  const trusted = `ssl.ca.location=${join(folder, 'authority.pem')}`
  const anyName = 'ssl.endpoint.identification.algorithm='
  expect((await list(trusted)).stderr).toMatch(/is for .* ssl\.servername/)
  expect(await list(trusted, anyName)).toMatchObject({ code: 0 })
  expect((await list(anyName)).stderr).toMatch(/isn't trusted.* ssl\.ca\.location/)
})

describe('what is wrong with TLS is said at once, and what to do', () => {
  const at = (port: number, tls: ClientOptions['tls']): ClientOptions => ({
    bootstrap: `localhost:${port}`,
    tls,
  })

  test('an authority that is not trusted', async () => {
    const error = await failure(at(proxy.port, true))
    expect(error).toMatchObject({ name: 'AuthenticationError', code: 'TLS', retriable: false })
    expect(error.message).toMatch(/localhost:\d+: .*authority.*tls\.ca/)
  })

  test('another name', async () => {
    const { port } = await proxyWith(await authority.issue(['kafka.example', 'b-1.kafka.example']))
    const error = await failure(at(port, { ca: authority.cert }))
    expect(error.message).toMatch(
      /is for kafka\.example, b-1\.kafka\.example: dial that name.*tls\.servername/,
    )
    await using admin = new Admin(at(port, { ca: authority.cert, servername: 'kafka.example' }))
    // The broker names the other proxy as its address.
    await expect(admin.connect()).resolves.toBeUndefined()
  })

  test('a certificate that has expired', async () => {
    const { port } = await proxyWith(await authority.issue(['localhost'], { daysLeft: -1 }))
    const error = await failure(at(port, { ca: authority.cert }))
    expect(error).toMatchObject({ code: 'TLS', message: expect.stringMatching(/has expired: renew it/) })
  })

  test.each(['TLSv1.2', 'TLSv1.3'] as const)('a missing client certificate, with %s', async (version) => {
    const { port } = await proxyWith({
      ...ours,
      ca: authority.cert,
      requestCert: true,
      minVersion: version,
      maxVersion: version,
    })
    const without = await failure(at(port, { ca: authority.cert }))
    expect(without.message).toMatch(/wants a certificate of this client.*tls\.cert.*tls\.key/)
    const { cert, key } = await authority.issue(['some-client'])
    await using admin = new Admin(at(port, { ca: authority.cert, cert, key }))
    await expect(admin.connect()).resolves.toBeUndefined()
  })

  test('a client certificate that the server refuses without a word, as Node does', async () => {
    const { port } = await proxyWith({ ...ours, ca: authority.cert, requestCert: true })
    const strange = await (await Authority.create()).issue(['some-client'])
    const options = at(port, { ca: authority.cert, ...strange })
    const error = await failure(options)
    expect(error).toMatchObject({ code: 'TLS', message: expect.stringMatching(/rejects this client's cert/) })
  })

  test('but a client that has connected before outlasts a proxy without a broker behind it', async () => {
    let targetPort = Number(broker.bootstrap.split(':').at(-1))
    await using front = await TlsProxy.open(
      { ...ours, ca: authority.cert, requestCert: true },
      () => targetPort,
    )
    const env = nodeClientEnv()
    const dial = createNetDial(
      env,
      env.net.withTls!({ ca: authority.cert, ...(await authority.issue(['some-client'])) }),
    )
    const open = () =>
      dial(
        { host: 'localhost', port: front.port },
        { clientId: 'test', wire: 'kafka', connectTimeoutMs: 10_000 },
      )
    const link = await open()
    link.close()
    // That port wants TLS, so it hangs up on the forwarded plaintext.
    targetPort = proxy.port
    await expect(open()).rejects.toMatchObject({ code: 'CONNECTION', retriable: true })
  })

  test('plaintext at a port with TLS', async () => {
    const error = await failure(at(proxy.port, undefined))
    expect(error).toMatchObject({ code: 'TLS', message: expect.stringMatching(/speaks TLS: .*`tls: true`/) })
  })

  test('TLS at a port without', async () => {
    const error = await failure({ bootstrap: broker.bootstrap, tls: true })
    expect(error).toMatchObject({ code: 'TLS', message: expect.stringMatching(/has no TLS: leave out/) })
  })

  test.each(['producer', 'consumer'] as const)('to a %s as well', async (kind) => {
    const options = { bootstrap: `localhost:${proxy.port}`, tls: true }
    if (kind === 'producer') {
      await using producer = new Producer(options)
      await expect(producer.send(rawTopic('any'), { value: 'x' })).rejects.toMatchObject({ code: 'TLS' })
    } else {
      await using consumer = new Consumer(options)
      const reading = Array.fromAsync(consumer.read(rawTopic('any'), { from: 'earliest', until: 'end' }))
      await expect(reading).rejects.toMatchObject({ code: 'TLS' })
    }
  })
})

describe('certificates and keys', () => {
  test('may be renewed while the client lives: new connections show the new one', async () => {
    const [cert, key] = [join(folder, 'client.pem'), join(folder, 'client.key')]
    const write = (identity: Identity): void => {
      writeFileSync(cert, identity.cert)
      writeFileSync(key, identity.key)
    }
    write(await authority.issue(['some-client'], { daysLeft: -1 }))
    const { port } = await proxyWith({ ...ours, ca: authority.cert, requestCert: true })
    const bootstrap = `localhost:${port}`
    const tls = { ca: authority.cert, cert, key }
    await using admin = new Admin({ bootstrap, tls })
    await expect(admin.connect()).rejects.toMatchObject({ code: 'TLS' })
    write(await authority.issue(['some-client']))
    await expect(admin.connect()).resolves.toBeUndefined()
  })

  test('are not seen when a client is printed', async () => {
    const passphrase = 'pass-phrase-of-a-key'
    const { cert, key } = await authority.issue(['some-client'], { passphrase })
    const options = { bootstrap: 'localhost:1', tls: { cert, key, passphrase } }
    await using admin = new Admin(options)
    await using producer = new Producer(options)
    await using consumer = new Consumer(options)
    const text = inspect([admin, producer, consumer], { depth: Infinity, showHidden: true })
    expect(text).not.toContain(passphrase)
    expect(text).not.toContain('PRIVATE KEY')
  })
})
