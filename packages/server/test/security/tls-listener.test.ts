import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect as connectTcp, createServer } from 'node:net'
import { join } from 'node:path'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { describe, expect, test } from 'vitest'
import { Authority, type Identity } from '../../../../test/rig/certificates.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import { CA, keptLog, principalSeen, showing, SSL_NODE, store, temporaryFolder } from './secured-node.ts'

const MUTUAL = { ...SSL_NODE, 'ssl.client.auth': 'required' }

function portOf(bootstrap: string): number {
  return Number(bootstrap.split(':').at(-1))
}

async function handshake(
  bootstrap: string,
  options: ConnectionOptions = {},
): Promise<TLSSocket & Disposable> {
  const socket = connect({ host: '127.0.0.1', port: portOf(bootstrap), ca: readFileSync(CA), ...options })
  await once(socket, 'secureConnect')
  return Object.assign(socket, { [Symbol.dispose]: () => void socket.destroy() })
}

/** Resolves when the server closes a connection that shows this certificate. */
async function refused(bootstrap: string, identity: Partial<Identity>): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port: portOf(bootstrap), ...identity, ca: readFileSync(CA) })
  await new Promise((resolve) =>
    socket
      .on('error', () => {})
      .on('close', resolve)
      .resume(),
  )
}

describe('a single node with an SSL listener', () => {
  test.each(['kafka', 'native'] as const)('carries records of every size on the %s wire', async (wire) => {
    await using server = await startEmbeddedServer({
      settings: { ...SSL_NODE, 'connection.requests.max': 2 },
    })
    const options = { bootstrap: server.bootstrap, tls: { ca: CA }, wire }
    const sizes = [10, 900_000, 16_384, 40_000, 3, 200_000, 16_300]
    const values = Array.from({ length: 42 }, (_, at) => randomBytes(sizes[at % sizes.length]!))
    await using producer = new Producer(options)
    await Promise.all(values.map((value) => producer.send('sizes', { value })))
    await using consumer = new Consumer(options)
    const read: boolean[] = []
    for await (const { value } of consumer.read('sizes', { from: 'earliest', until: 'end' }))
      read.push(values[read.length]!.equals(value!))
    expect(read).toEqual(values.map(() => true))
  })

  test('tells both sides when a client speaks no TLS', async () => {
    const log = keptLog()
    await using server = await startEmbeddedServer({ settings: SSL_NODE, log })
    expect(await principalSeen({ bootstrap: server.bootstrap })).toContain('this port speaks TLS')
    expect(log.text()).toContain('the peer does not speak TLS, this listener does')
  })

  test('prefers TLS 1.3, and refuses renegotiation and old versions', async () => {
    await using server = await startEmbeddedServer({ settings: SSL_NODE })
    using modern = await handshake(server.bootstrap)
    expect(modern.getProtocol()).toBe('TLSv1.3')
    using older = await handshake(server.bootstrap, { maxVersion: 'TLSv1.2' })
    older.resume().renegotiate({}, () => {})
    expect(String(await once(older, 'error'))).toContain('no renegotiation')
    const ancient = { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'ALL:@SECLEVEL=0' } as const
    await expect(handshake(server.bootstrap, ancient)).rejects.toThrow('alert protocol version')
  })

  test('uses only the listed cipher suites', async () => {
    const settings = { ...SSL_NODE, 'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256' }
    await using server = await startEmbeddedServer({ settings })
    using socket = await handshake(server.bootstrap)
    expect(socket.getCipher().standardName).toBe(settings['ssl.cipher.suites'])
    const other = { ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }
    await expect(handshake(server.bootstrap, other)).rejects.toThrow('handshake failure')
  })

  test.each([[[]], [[22, 3, 1, 2, 0, 1]]])(
    'closes a handshake that stops after the bytes %j',
    async (bytes) => {
      const log = keptLog()
      const settings = { ...SSL_NODE, 'connection.handshake.timeout.ms': 50 }
      await using server = await startEmbeddedServer({ settings, log })
      const socket = connectTcp(portOf(server.bootstrap), '127.0.0.1').resume()
      socket.write(Buffer.from(bytes))
      await new Promise((resolve) => socket.on('error', () => {}).on('close', resolve))
      expect(log.text()).toContain('no TLS handshake within 50 ms')
    },
  )
})

describe('key stores', () => {
  test.each([
    ['keystore.p12', 'truststore.p12', {}],
    ['openssl.p12', 'ca.pem', {}],
    ['legacy.p12', 'ca.pem', {}],
    ['keystore.jks', 'truststore.jks', { 'ssl.key.password': 'key-secret' }],
  ])('%s and %s are read', async (keystore, truststore, more) => {
    const settings = {
      ...MUTUAL,
      'ssl.keystore.location': store(keystore),
      'ssl.keystore.password': 'store-secret',
      'ssl.truststore.location': store(truststore),
      'ssl.truststore.password': 'trust-secret',
      ...more,
    }
    await using server = await startEmbeddedServer({ settings })
    expect(await principalSeen({ bootstrap: server.bootstrap, tls: showing('node.pem') })).toBe(
      'User:CN=node,O=Acme',
    )
  })

  test("as encrypted PEM text under a listener's prefix override the general file", async () => {
    const authority = await Authority.create()
    const { cert, key } = await authority.issue(['127.0.0.1'], { passphrase: 'key-secret' })
    const settings = {
      ...SSL_NODE,
      'listener.name.ssl.ssl.keystore.key': key.replaceAll('\n', ' '),
      'listener.name.ssl.ssl.keystore.certificate.chain': cert,
      'listener.name.ssl.ssl.key.password': 'key-secret',
    }
    await using server = await startEmbeddedServer({ settings })
    expect(await principalSeen({ bootstrap: server.bootstrap, tls: { ca: authority.cert } })).toBe(
      'User:ANONYMOUS',
    )
  })

  test.each([
    ['keystore.p12', 'wrong', "can't be opened: check ssl.key.password or ssl.keystore.password"],
    ['keystore.jks', 'wrong', "can't be opened"],
    ['keystore.jks', 'store-secret', "can't be opened: check ssl.key.password"],
    ['legacy.p12', 'wrong', "can't be opened"],
    ['ca.pem', '', 'has no private key'],
    ['odd-subject.txt', '', 'is not PEM, PKCS#12 or JKS'],
    ['missing.pem', '', 'missing.pem does not exist'],
  ])('%s with the password "%s" stops the start', async (name, password, problem) => {
    const settings = { ...SSL_NODE, 'ssl.keystore.location': store(name), 'ssl.keystore.password': password }
    await expect(startEmbeddedServer({ settings })).rejects.toThrow(problem)
  })
})

describe('client certificates', () => {
  test('give the principal that Java prints', async () => {
    await using server = await startEmbeddedServer({ settings: MUTUAL })
    expect(await principalSeen({ bootstrap: server.bootstrap, tls: showing('odd.pem') })).toBe(
      `User:${readFileSync(store('odd-subject.txt'), 'utf8')}`,
    )
  })

  test('are mapped by rules, and refused if no rule matches', async () => {
    const log = keptLog()
    const settings = { ...MUTUAL, 'ssl.principal.mapping.rules': 'RULE:^CN=(.*?),O=Acme$/$1/U' }
    await using server = await startEmbeddedServer({ settings, log })
    expect(await principalSeen({ bootstrap: server.bootstrap, tls: showing('node.pem') })).toBe('User:NODE')
    await refused(server.bootstrap, showing('revoked.pem'))
    await expect.poll(() => log.text()).toContain('no rule in ssl.principal.mapping.rules matches')
  })

  test.each([
    ['required', 'TLSv1.3'],
    ['required', 'TLSv1.2'],
    ['requested', 'TLSv1.3'],
  ] as const)('when %s, an untrusted one is an AuthenticationError under %s', async (auth, maxVersion) => {
    await using server = await startEmbeddedServer({ settings: { ...SSL_NODE, 'ssl.client.auth': auth } })
    const { cert, key } = await foreign()
    expect(
      await principalSeen({ bootstrap: server.bootstrap, tls: { ca: CA, cert, key, maxVersion } }),
    ).toMatch(/^AuthenticationError: .*rejects this client's certificate/)
  })

  test('are not blamed when a port hangs up on everyone', async () => {
    await using port = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
    await once(port, 'listening')
    const bootstrap = `127.0.0.1:${(port.address() as AddressInfo).port}`
    const seen = await principalSeen({ bootstrap, tls: showing('node.pem'), noBrokerTimeoutMs: 500 })
    expect(seen).toMatch(/^ConnectionError/)
    expect(seen).not.toContain('?.')
  })

  const foreign = async (): Promise<Identity> => (await Authority.create()).issue(['mallory'])
  test.each<[string, string, () => Partial<Identity> | Promise<Identity>]>([
    ['required', 'the peer has no certificate', () => ({})],
    ['required', 'CERT_REVOKED', () => showing('revoked.pem')],
    ['required', 'INVALID_PURPOSE', () => showing('server-only.pem')],
    ['required', 'UNABLE_TO_', foreign],
    ['requested', 'UNABLE_TO_', foreign],
    ['requested', 'CERT_REVOKED', () => showing('revoked.pem')],
  ])('when %s, are refused with "%s"', async (clientAuth, reason, identity) => {
    const log = keptLog()
    const settings = { ...SSL_NODE, 'ssl.client.auth': clientAuth, 'ssl.crl.location': store('crl.pem') }
    await using server = await startEmbeddedServer({ settings, log })
    await refused(server.bootstrap, await identity())
    await expect.poll(() => log.text()).toContain(reason)
    expect(await principalSeen({ bootstrap: server.bootstrap, tls: showing('node.pem') })).toBe(
      'User:CN=node,O=Acme',
    )
  })
})

// Windows can't rename a link onto a link to a directory.
const swapsLinks = process.platform !== 'win32'

test.runIf(swapsLinks)(
  'certificates change under load without an error: by a swapped link, and one file at a time',
  async () => {
    using folder = temporaryFolder()
    const authority = await Authority.create()
    const file = (...names: string[]): string => join(folder.path, ...names)
    const link = async (name: string): Promise<void> => {
      const { cert, key } = await authority.issue([name, '127.0.0.1'])
      mkdirSync(file(name))
      writeFileSync(file(name, 'tls.crt'), cert)
      writeFileSync(file(name, 'tls.key'), key)
      symlinkSync(name, file('next'))
      renameSync(file('next'), file('current'))
    }
    await link('first')
    const log = keptLog()
    const settings = {
      listeners: 'SSL://127.0.0.1:0',
      'ssl.keystore.key': file('current', 'tls.key'),
      'ssl.keystore.certificate.chain': file('current', 'tls.crt'),
    }
    await using server = await startEmbeddedServer({ settings, log })
    await using producer = new Producer({ bootstrap: server.bootstrap, tls: { ca: authority.cert } })
    // Any failed send or handshake fails the test, also while the files don't match.
    const loadUntil = async (isDone: (name: unknown) => boolean): Promise<void> => {
      const round = async (): Promise<boolean> => {
        await producer.send('load', { value: 'x' })
        using socket = await handshake(server.bootstrap, { ca: authority.cert })
        return isDone(socket.getPeerCertificate().subject.CN)
      }
      const step = (): Promise<unknown> => round().catch((error: unknown) => error)
      let outcome: unknown
      await expect.poll(async () => (outcome = await step())).not.toBe(false)
      expect(outcome).toBe(true)
    }
    await link('second')
    await loadUntil((name) => name === 'second')
    const third = await authority.issue(['third', '127.0.0.1'])
    writeFileSync(file('current', 'tls.key'), third.key)
    await loadUntil(
      (name) => name === 'second' && log.text().includes('the earlier certificates stay in use'),
    )
    writeFileSync(file('current', 'tls.crt'), third.cert)
    await loadUntil((name) => name === 'third')
  },
)

test('a node warns of a certificate that expires soon, or that is for another host', async () => {
  const { cert, key } = await (await Authority.create()).issue(['elsewhere'], { daysLeft: 1 })
  const log = keptLog()
  const settings = {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.keystore.key': key,
    'ssl.keystore.certificate.chain': cert,
  }
  await (await startEmbeddedServer({ settings, log })).close()
  expect(log.text()).toContain('the certificate CN=elsewhere expires at')
  expect(log.text()).toContain('is not for 127.0.0.1')
})
