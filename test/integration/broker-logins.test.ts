/** Our clients and other people's log in to one Millrace broker: with every mechanism over TLS, and with a client certificate. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, type ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { encodeKafkaRequest } from '@millrace/protocol'
import { Admin as PlatformaticAdmin } from '@platformatic/kafka'
import kafkajs from 'kafkajs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Authority, type Identity } from '../rig/certificates.ts'
import { freePort } from '../rig/free-port.ts'
import { downloadKafka, kafkaJars, SHORT_RUN_JVM } from '../rig/java.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { AUDIENCE, ISSUER, TokenIssuer } from '../rig/token-issuer.ts'
import { findKafkaPython, findKcat, findTool, runTool } from '../rig/tool.ts'

const WITH_PASSWORD = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
const MECHANISMS = [...WITH_PASSWORD, 'OAUTHBEARER'] as const
const LOGINS = [...MECHANISMS, 'certificate'] as const
type Login = (typeof LOGINS)[number]

const USER = { username: 'ann', password: 'canary pä55 w²rd' }
const SESSION_MS = 3000
const PATIENCE = { timeout: WAIT_MS, interval: 100 }
const [kcat, python, javac] = [findKcat(), findKafkaPython(), findTool('javac', 'default-jdk-headless')]
if (javac !== null) downloadKafka()
const issuer = new TokenIssuer('one', 'RS256')
const token = issuer.token({ exp: Math.floor(Date.now() / 1000) + 3600 })

let folder: string
let broker: BrokerProcess
let keyServer: Server
let ca: string
let identity: Identity
let ports: Record<'mutual' | 'bare' | 'lasting' | 'http', number>

function file(name: string, content: string): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

const addressOf = (login: Login): string =>
  login === 'certificate' ? `127.0.0.1:${ports.mutual}` : broker.bootstrap
/** Sessions don't end there. kcat and kafka-python can't renew one, and fail if they take longer than it lasts. */
const lastingAddressOf = (login: Login): string =>
  `127.0.0.1:${login === 'certificate' ? ports.mutual : ports.lasting}`
const tlsOf = (login: Login): object => ({ ca, ...(login === 'certificate' && identity) })

function ours(login: Login, user = USER): ClientOptions {
  const secret = login === 'OAUTHBEARER' ? { token: () => token } : user
  const sasl = login === 'certificate' ? undefined : ({ mechanism: login.toLowerCase(), ...secret } as never)
  return { bootstrap: addressOf(login), tls: tlsOf(login), sasl, noBrokerTimeoutMs: 60_000 }
}

async function counted(name: string, listener = 'SASL_SSL'): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${ports.http}/metrics`)).text()
  return Number(
    new RegExp(`socketservermetrics_${name}_total\\{listener="${listener}"\\} (\\d+)`).exec(text)?.[1],
  )
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-logins-'))
  const authority = await Authority.create()
  const own = await authority.issue(['127.0.0.1'])
  ca = authority.cert
  identity = await authority.issue(['some-client'])
  ports = {
    mutual: await freePort(),
    bare: await freePort(),
    lasting: await freePort(),
    http: await freePort(),
  }
  const keyPort = await freePort()
  keyServer = createServer((_request, response) => response.end(TokenIssuer.keySet(issuer)))
  await once(keyServer.listen(keyPort, '127.0.0.1'), 'listening')
  broker = await BrokerProcess.start({
    listeners: (address) =>
      `SASL_SSL://${address},SSL://127.0.0.1:${ports.mutual},SASL_PLAINTEXT://127.0.0.1:${ports.bare},LASTING://127.0.0.1:${ports.lasting}`,
    config: {
      shards: 2,
      'listener.security.protocol.map': 'LASTING:SASL_SSL',
      'inter.broker.listener.name': 'SASL_SSL',
      'http.listeners': `127.0.0.1:${ports.http}`,
      'offsets.topic.num.partitions': 1,
      'group.initial.rebalance.delay.ms': 0,
      'ssl.keystore.location': file('broker.pem', `${own.key}\n${own.cert}`),
      'ssl.truststore.location': file('ca.pem', ca),
      'listener.name.ssl.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': MECHANISMS.join(),
      'sasl.jaas.config': 'PlainLoginModule required user_bob="canary of bob";',
      'sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${keyPort}/keys`,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
      'listener.name.sasl_ssl.connections.max.reauth.ms': SESSION_MS,
      'initial.user.name': USER.username,
      'initial.user.password': `\${file:${file('password', USER.password)}}`,
    },
  })
})
afterAll(async () => {
  await broker[Symbol.asyncDispose]()
  keyServer.close()
  rmSync(folder, { recursive: true })
})

describe('our clients', () => {
  test.each(MECHANISMS)('renew their login before the session ends: %s', async (login) => {
    await using admin = new Admin(ours(login))
    const before = await counted('successful_reauthentication')
    await vi.waitFor(async () => {
      await admin.listTopics()
      expect(await counted('successful_reauthentication')).toBeGreaterThan(before)
    }, PATIENCE)
    expect(await counted('failed_reauthentication')).toBe(0)
  })

  test('stay in their groups while the application computes for several sessions', async () => {
    await using admin = new Admin(ours('certificate'))
    await using producer = new Producer(ours('PLAIN', { username: 'bob', password: 'canary of bob' }))
    await admin.createTopics([{ name: 'busy' }])
    await producer.send('busy', { value: 'one' })
    await using consumers = new AsyncDisposableStack()
    for (const login of LOGINS) {
      const options = { ...ours(login), group: login, sessionTimeoutMs: 6000, heartbeatIntervalMs: 500 }
      const records = consumers
        .use(new Consumer(options))
        .subscribe('busy', { from: 'earliest' })
        [Symbol.asyncIterator]()
      await records.next()
      await records.return?.()
    }
    const memberIds = async (): Promise<string[]> =>
      (await admin.describeGroups([...LOGINS])).flatMap(({ members }) =>
        members.map(({ memberId }) => memberId),
      )
    const before = await memberIds()
    expect(before).toHaveLength(LOGINS.length)
    // Blocks this thread as a computation does. Without a second login, the group's session would end after 10 s.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 11_500)
    expect(await memberIds()).toEqual(before)
  })

  test('lose their connections when their user is deleted', async () => {
    const user = { username: 'cy', password: 'canary of cy' }
    await using admin = new Admin(ours('PLAIN'))
    await admin.setScramUsers([{ name: user.username, password: user.password }])
    const sasl = { mechanism: 'scram-sha-512', ...user } as const
    await using doomed = new Admin({ bootstrap: `127.0.0.1:${ports.bare}`, sasl })
    await doomed.listTopics()
    await admin.deleteScramUsers([user.username])
    await expect(doomed.listTopics()).rejects.toMatchObject({ name: 'AuthenticationError' })
  })
})

describe.each(LOGINS)('with %s', (login) => {
  test('kafkajs logs in', async () => {
    const secret = { ...USER, oauthBearerProvider: async () => ({ value: token, extensions: { pool: 'a' } }) }
    const sasl =
      login === 'certificate' ? undefined : ({ mechanism: login.toLowerCase(), ...secret } as never)
    const options = { brokers: [addressOf(login)], ssl: tlsOf(login), sasl, connectionTimeout: 30_000 }
    const admin = new kafkajs.Kafka({ ...options, logLevel: kafkajs.logLevel.NOTHING }).admin()
    onTestFinished(() => admin.disconnect())
    await admin.connect()
    expect((await admin.describeCluster()).brokers).toHaveLength(1)
  })

  test('@platformatic/kafka logs in', async () => {
    const sasl = login === 'certificate' ? {} : { sasl: { mechanism: login, ...USER, token } }
    const admin = new PlatformaticAdmin({
      clientId: 'test',
      bootstrapBrokers: [addressOf(login)],
      tls: tlsOf(login),
      ...sasl,
    })
    onTestFinished(() => admin.close())
    expect((await admin.metadata({ topics: [] })).brokers.size).toBe(1)
  })

  // Debian's kcat can make only unsecured tokens.
  test.runIf(kcat !== null)(login === 'OAUTHBEARER' ? 'kcat is refused' : 'kcat logs in', async () => {
    const settings = {
      'security.protocol': login === 'certificate' ? 'SSL' : 'SASL_SSL',
      'ssl.ca.location': join(folder, 'ca.pem'),
      ...(login === 'certificate'
        ? { 'ssl.certificate.pem': identity.cert, 'ssl.key.pem': identity.key }
        : { 'sasl.mechanism': login, 'sasl.username': USER.username, 'sasl.password': USER.password }),
      ...(login === 'OAUTHBEARER' && {
        'enable.sasl.oauthbearer.unsecure.jwt': true,
        'sasl.oauthbearer.config': 'principal=ann',
      }),
    }
    const flags = Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`])
    const { code, stderr } = await runTool(
      kcat!,
      ['-P', '-t', 'kcat', '-b', lastingAddressOf(login), ...flags],
      Buffer.from('one'),
    )
    if (login === 'OAUTHBEARER') expect(stderr).toContain('invalid_token')
    expect(code, stderr).toBe(login === 'OAUTHBEARER' ? 1 : 0)
  })
})

test.runIf(python !== null)(
  'kafka-python logs in with each mechanism, without SaslAuthenticate',
  async () => {
    const logins = LOGINS.map((login) => ({
      bootstrap_servers: lastingAddressOf(login),
      ssl_cafile: join(folder, 'ca.pem'),
      ...(login === 'certificate'
        ? {
            security_protocol: 'SSL',
            ssl_certfile: file('cert.pem', identity.cert),
            ssl_keyfile: file('key.pem', identity.key),
          }
        : {
            security_protocol: 'SASL_SSL',
            sasl_mechanism: login,
            sasl_plain_username: USER.username,
            sasl_plain_password: USER.password,
            token,
          }),
    }))
    const script = join(import.meta.dirname, 'broker-logins/kafka-python.py')
    const { stdout, stderr } = await runTool(python!, [script], Buffer.from(JSON.stringify(logins)))
    expect(String(stdout).trim(), stderr).toBe('[0, 1, 2, 3, 4]')
    expect(await counted('successful_authentication_no_reauth', 'LASTING')).toBeGreaterThanOrEqual(
      MECHANISMS.length,
    )
  },
)

test.runIf(javac !== null)(
  'Java logs in with each mechanism, renews its login, and stores a user',
  async () => {
    const modules = { PLAIN: 'plain.Plain', OAUTHBEARER: 'oauthbearer.OAuthBearer' } as Record<string, string>
    const propertiesOf = (login: Login, { username, password } = USER): string[] => [
      `bootstrap.servers=${addressOf(login)}`,
      `ssl.truststore.type=PEM\nssl.truststore.location=${join(folder, 'ca.pem')}`,
      login === 'certificate'
        ? `security.protocol=SSL\nssl.keystore.type=PEM\nssl.keystore.location=${file('client.pem', `${identity.key}\n${identity.cert}`)}`
        : `security.protocol=SASL_SSL\nsasl.mechanism=${login}\nsasl.jaas.config=org.apache.kafka.common.security.${modules[login] ?? 'scram.Scram'}LoginModule required username="${username}" password="${password}" token="${token}";`,
    ]
    const files = [
      ...LOGINS.map((login) => propertiesOf(login)),
      ...WITH_PASSWORD.map((login) => propertiesOf(login, { username: 'java', password: 'beans' })),
    ].map((lines, at) => file(`${at}.properties`, lines.join('\n')))
    const source = join(import.meta.dirname, 'broker-logins/Logins.java')
    const { stdout, stderr } = await runTool('java', [
      ...SHORT_RUN_JVM,
      '-cp',
      `${kafkaJars()}/*`,
      source,
      ...files,
    ])
    const lines = String(stdout).match(/(?<=^result ).*/gm)
    expect(lines, stderr).toEqual([
      '[ScramCredentialInfo{mechanism=SCRAM_SHA_256, iterations=4096}]',
      ...Array.from({ length: LOGINS.length + 2 }, () => 'brokers: 1'),
      'SaslAuthenticationException',
    ])
  },
)

test.runIf(process.platform === 'linux')(
  '10,000 half-open logins cost at most 300 MB, and keep nobody out',
  async () => {
    const residentMb = (): number =>
      Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${broker.pid}/status`, 'utf8'))![1]) / 1000
    const handshake = encodeKafkaRequest(
      'SaslHandshake',
      1,
      { correlationId: 1, clientId: 'broker-1' },
      { mechanism: 'PLAIN' },
    )
    const unfinished = Buffer.concat([...handshake, Buffer.from([0, 0, 0xff, 0xff]), Buffer.alloc(60_000)])
    const sockets = new Set<Socket>()
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
    const halfOpen = (): Promise<void> =>
      new Promise((done) => {
        const socket = connect({ host: '127.0.0.1', port: ports.bare, localAddress: '127.0.0.2' })
        sockets.add(socket)
        // The broker resets most of these connections.
        socket
          .on('error', () => {})
          .on('data', () => done())
          .on('close', () => done())
          .write(unfinished)
      })
    const beforeMb = residentMb()
    let peakMb = beforeMb
    for (let round = 0; round < 100; round += 1) {
      const flood = Promise.all(Array.from({ length: 100 }, halfOpen))
      if (round % 10 === 9) {
        await using admin = new Admin({
          bootstrap: `127.0.0.1:${ports.bare}`,
          sasl: { mechanism: 'scram-sha-256', ...USER },
        })
        await admin.listTopics()
      }
      await flood
      peakMb = Math.max(peakMb, residentMb())
    }
    console.log(`10,000 half-open logins: ${Math.round(peakMb - beforeMb)} MB more resident memory`)
    expect(peakMb - beforeMb).toBeLessThan(300)
  },
)

test('no password or token is in the log or the data folder', async () => {
  // A running broker may rename a file between the listing and the read.
  await broker.kill()
  const files = readdirSync(broker.data, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  )
  expect(broker.output).toContain('authentication failed')
  for (const content of [
    broker.output,
    ...files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))),
  ])
    for (const secret of ['canary', token.slice(-40)]) expect(content.includes(secret)).toBe(false)
})
