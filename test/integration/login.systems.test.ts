/** Our clients and the command line log in to Apache Kafka: every mechanism over TLS, and with a client certificate. */
import { exec } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect, promisify } from 'node:util'
import type { ClientEnv } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { Admin, type ClientOptions, type SaslOptions, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { callCli, runCli } from '../../packages/cli/test/run-cli.ts'
import { Authority, type Identity } from '../rig/certificates.ts'
import {
  type SecuredKafka,
  SESSION_MS,
  startSecuredKafka,
  unsignedToken,
  USER,
} from '../rig/secured-kafka.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const WITH_PASSWORD = ['plain', 'scram-sha-256', 'scram-sha-512'] as const
const MECHANISMS = [...WITH_PASSWORD, 'oauthbearer'] as const
const LOGINS = [...MECHANISMS, 'certificate', 'scram-without-tls'] as const
const PATIENT = { noBrokerTimeoutMs: 60_000, unknownTopicTimeoutMs: 60_000 }

let folder: string
let kafka: SecuredKafka
let identity: Identity

function withSasl(sasl: SaslOptions): ClientOptions {
  return {
    ...PATIENT,
    bootstrap: `SASL_SSL://${kafka.address.SASL_SSL}`,
    tls: { ca: kafka.authority.cert },
    sasl,
  }
}

function optionsFor(login: (typeof LOGINS)[number]): ClientOptions {
  switch (login) {
    case 'certificate':
      return { ...PATIENT, bootstrap: kafka.address.SSL, tls: { ca: kafka.authority.cert, ...identity } }
    case 'scram-without-tls':
      return {
        ...PATIENT,
        bootstrap: kafka.address.SASL_PLAINTEXT,
        sasl: { mechanism: 'scram-sha-256', ...USER },
      }
    case 'oauthbearer':
      return withSasl({
        mechanism: login,
        token: async () => ({ token: unsignedToken(), extensions: { pool: 'a' } }),
      })
    default:
      return withSasl({ mechanism: login, ...USER })
  }
}

async function connect(options: ClientOptions): Promise<void> {
  await using admin = new Admin({ ...PATIENT, ...options })
  await admin.connect()
}

/** The real world, with a clock that can skip, and with all that was written to each TLS connection. */
function observed(): { env: ClientEnv; written: string[]; skip(ms: number): void } {
  const real = nodeClientEnv()
  const written: string[] = []
  let skippedMs = 0
  const withTls: ClientEnv['net']['withTls'] = (options) => {
    const tls = real.net.withTls!(options)
    return {
      ...tls,
      dial(endpoint, events) {
        const conn = tls.dial(endpoint, events)
        const write = conn.write.bind(conn)
        const at = written.push('') - 1
        conn.write = (chunks, onWritten) => {
          written[at] += Buffer.concat(chunks).toString()
          return write(chunks, onWritten)
        }
        return conn
      },
    }
  }
  const clock = { ...real.clock, monoMs: () => real.clock.monoMs() + skippedMs }
  return {
    env: { ...real, clock, net: { ...real.net, withTls } },
    written,
    skip: (ms) => void (skippedMs += ms),
  }
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-login-'))
  kafka = await startSecuredKafka(folder)
  identity = await kafka.authority.issue(['some-client'])
  for (const login of WITH_PASSWORD) await vi.waitFor(() => connect(optionsFor(login)), WAIT_MS)
})
afterAll(async () => {
  await kafka[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

describe('clients that log in', () => {
  /** Creates a topic, writes a record, and reads it as the only member of a group. */
  async function member(login: (typeof LOGINS)[number], name: string): Promise<Consumer> {
    const words = topic(name, { key: string(), value: string() })
    await using admin = new Admin(optionsFor(login))
    await admin.createTopics([{ name }])
    await using producer = new Producer(optionsFor(login))
    await producer.send(words, { key: 'login', value: login })
    const consumer = new Consumer({
      ...optionsFor(login),
      group: name,
      sessionTimeoutMs: 6000,
      heartbeatIntervalMs: 500,
    })
    const records = consumer.subscribe(words, { from: 'earliest' })[Symbol.asyncIterator]()
    expect((await records.next()).value).toMatchObject({ value: login })
    await records.return?.()
    const printed = inspect([admin, producer, consumer], { depth: Infinity, showHidden: true, getters: true })
    for (const secret of [USER.password, 'eyJ', 'PRIVATE KEY']) expect(printed).not.toContain(secret)
    return consumer
  }

  test.each(LOGINS)('administer, produce and consume in a group: %s', async (login) => {
    await (await member(login, login)).close()
  })

  test('stay in their groups while the application computes for longer than a session', async () => {
    await using consumers = new AsyncDisposableStack()
    await Promise.all(LOGINS.map(async (login) => consumers.use(await member(login, `busy-${login}`))))
    await using admin = new Admin({ ...PATIENT, bootstrap: kafka.address.PLAINTEXT })
    const memberIds = async (): Promise<string[]> => {
      const groups = await admin.describeGroups(LOGINS.map((login) => `busy-${login}`))
      return groups.flatMap(({ members }) => members.map(({ memberId }) => memberId))
    }
    const before = await memberIds()
    expect(before).toHaveLength(LOGINS.length)
    // Blocks this thread as a computation does.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 7500)
    expect(await memberIds()).toEqual(before)
  })

  test.each(MECHANISMS)('log in again on the live connection before the session ends: %s', async (login) => {
    const { env, written, skip } = observed()
    await using admin = new Admin({ ...optionsFor(login), env })
    const topics = await admin.listTopics()
    skip(0.9 * SESSION_MS)
    expect(await admin.listTopics()).toEqual(topics)
    // A failed renewal would have closed the connection, and the second one could not be on it.
    skip(0.9 * SESSION_MS)
    expect(await admin.listTopics()).toEqual(topics)
    const logins = written.map((text) => text.split(login.toUpperCase()).length - 1)
    expect(logins).toContain(3)
  })

  test('go on with a new connection when a new token is for another principal', async () => {
    const { env, skip } = observed()
    let subject = 'ann'
    await using admin = new Admin({
      ...withSasl({ mechanism: 'oauthbearer', token: () => unsignedToken({ subject }) }),
      env,
    })
    const topics = await admin.listTopics()
    subject = 'bob'
    skip(0.9 * SESSION_MS)
    expect(await admin.listTopics()).toEqual(topics)
  })
})

describe('a login that fails says why, without a retry and without its secret', () => {
  async function expectRefusal(options: ClientOptions, code: string, message: RegExp): Promise<void> {
    const error: unknown = await connect(options).catch((reason: unknown) => reason)
    expect(error).toMatchObject({
      name: 'AuthenticationError',
      code,
      retriable: false,
      message: expect.stringMatching(message),
    })
    expect(inspect(error, { depth: Infinity })).not.toMatch(/pä55|eyJ/)
  }

  test.each(WITH_PASSWORD)('a wrong password: %s', (mechanism) =>
    expectRefusal(
      withSasl({ mechanism, ...USER, password: 'pä55' }),
      'SASL',
      /rejects the authentication .*check sasl.username and sasl.password$/,
    ),
  )

  test('an unknown user', () =>
    expectRefusal(
      withSasl({ mechanism: 'scram-sha-512', ...USER, username: 'b,o=b' }),
      'SASL',
      /check sasl.username/,
    ))

  test('an expired token', () =>
    expectRefusal(
      withSasl({ mechanism: 'oauthbearer', token: () => unsignedToken({ secondsLeft: -600 }) }),
      'SASL',
      /invalid_token.*the token expired at 2\d+-/,
    ))

  test('a wrong authority', async () =>
    expectRefusal(
      { ...optionsFor('plain'), tls: { ca: (await Authority.create('Other')).cert } },
      'TLS',
      /authority.*tls\.ca/,
    ))

  test("an address with SASL_SSL:// and only Node's authorities", () =>
    expectRefusal({ ...optionsFor('plain'), tls: undefined }, 'TLS', /authority.*tls\.ca/))

  test('a wrong name', () =>
    expectRefusal(
      { ...optionsFor('plain'), tls: { ca: kafka.authority.cert, servername: 'kafka.example' } },
      'TLS',
      /certificate is for 127\.0\.0\.1/,
    ))

  test('no client certificate', () =>
    expectRefusal(
      { bootstrap: kafka.address.SSL, tls: { ca: kafka.authority.cert } },
      'TLS',
      /wants a certificate/,
    ))

  test('a mechanism that is not offered', () =>
    expectRefusal(
      { bootstrap: kafka.address.SASL_PLAINTEXT, sasl: { mechanism: 'plain', ...USER } },
      'SASL',
      /doesn't offer plain: .* scram-sha-256$/,
    ))

  test('no login at a port that wants one', () =>
    expectRefusal(
      { bootstrap: kafka.address.SASL_SSL, tls: { ca: kafka.authority.cert } },
      'SASL',
      /requires authentication.*oauthbearer, plain, scram-sha-256, scram-sha-512/,
    ))

  test('a login at a port that has none', () =>
    expectRefusal(
      { bootstrap: kafka.address.PLAINTEXT, sasl: { mechanism: 'plain', ...USER } },
      'SASL',
      /has no authentication/,
    ))

  test('no TLS at a port that speaks it', () =>
    expectRefusal(
      { bootstrap: kafka.address.SASL_SSL, sasl: { mechanism: 'plain', ...USER } },
      'TLS',
      /speaks TLS/,
    ))

  test('to a producer and to a member of a group as well', async () => {
    const options = withSasl({ mechanism: 'plain', ...USER, password: 'pä55' })
    await using producer = new Producer(options)
    await expect(producer.send('any', { value: 'x' })).rejects.toMatchObject({ code: 'SASL' })
    await using consumer = new Consumer({ ...options, group: 'refused' })
    await expect(Array.fromAsync(consumer.subscribe('any'))).rejects.toMatchObject({ code: 'SASL' })
  })
})

describe('the command line', () => {
  function file(name: string, ...lines: string[]): string {
    writeFileSync(join(folder, name), lines.join('\r\n'))
    return join(folder, name)
  }
  const shell = (line: string): Promise<unknown> => promisify(exec)(line, { cwd: folder })
  const javaFile = (...more: string[]): string =>
    file(
      'client.properties',
      `bootstrap.servers=${kafka.address.SASL_SSL}`,
      'security.protocol=SASL_SSL',
      'sasl.mechanism=SCRAM-SHA-512',
      'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\',
      `    username="${USER.username}" password="${USER.password}";`,
      `ssl.truststore.location=${file('authority.pem', kafka.authority.cert)}`,
      ...more,
    )
  const OK = { code: 0, stderr: '' }

  test("administers and produces with a file of Kafka's tools, and consumes with variables", async () => {
    const config = ['--config', javaFile()]
    expect(
      await callCli(['topic', 'create', 'cli', '--config', 'retention.ms=7654321', ...config]),
    ).toMatchObject(OK)
    await vi.waitFor(
      async () =>
        expect(
          (await callCli(['topic', 'describe', 'cli', '--command-config', javaFile()])).stdout,
        ).toContain('7654321'),
      WAIT_MS,
    )
    expect(await callCli(['broker', 'list', ...config])).toMatchObject(OK)
    expect(await runCli(['produce', 'cli', ...config], { input: 'hello\n' })).toMatchObject({ code: 0 })
    const environment = {
      MILLRACE_BOOTSTRAP: kafka.address.SASL_SSL,
      MILLRACE_SSL_CA_PEM: kafka.authority.cert,
      MILLRACE_SASL_MECHANISM: 'OAUTHBEARER',
      MILLRACE_SASL_OAUTHBEARER_TOKEN: unsignedToken(),
    }
    const read = await runCli(['consume', 'cli', '--from', 'earliest', '--max', '1'], { environment })
    expect(read).toMatchObject({ code: 0, stdout: expect.stringContaining('hello') })
  })

  test.each([
    ['sasl.password=pä55', /rejects the authentication.*sasl\.password/],
    ['ssl.truststore.location=', /authority.* as ssl\.ca\.location/],
    ['ssl.servername=kafka.example', /is for 127\.0\.0\.1.* ssl\.servername/],
    ['security.protocol=SSL', /requires authentication: set security\.protocol/],
    ['security.protocol=SASL_PLAINTEXT', /speaks TLS: set security\.protocol to SSL or SASL_SSL/],
  ])('names its own keys when %s is wrong', async (line, message) => {
    const { code, stderr } = await callCli(['topic', 'list', '--config', javaFile(line)])
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(message) })
    expect(stderr).not.toContain('pä55')
  })

  test("checks the authority even where the name's check is off", async () => {
    const anyName = ['ssl.servername=kafka.example', 'ssl.endpoint.identification.algorithm=']
    expect(await callCli(['topic', 'list', '--config', javaFile(...anyName)])).toMatchObject(OK)
    const { stderr } = await callCli([
      'topic',
      'list',
      '--config',
      javaFile(...anyName, 'ssl.truststore.location='),
    ])
    expect(stderr).toContain("isn't trusted")
  })

  test('reads JKS stores for mutual TLS', async () => {
    file('identity.pem', identity.key, identity.cert)
    file('authority.pem', kafka.authority.cert)
    const passwords = '-noprompt -srcstorepass changeit -deststorepass changeit'
    await shell('openssl pkcs12 -export -in identity.pem -out made.p12 -passout pass:changeit')
    await shell(
      `keytool -importkeystore -srckeystore made.p12 -destkeystore key.jks -deststoretype JKS ${passwords}`,
    )
    await shell('keytool -importcert -file authority.pem -keystore trust.jks -noprompt -storepass changeit')
    const lines = [
      'security.protocol=SSL',
      `ssl.truststore.location=${folder}/trust.jks`,
      'ssl.truststore.password=changeit',
      `ssl.keystore.location=${folder}/key.jks`,
      'ssl.keystore.password=changeit',
    ]
    const list = (): ReturnType<typeof callCli> =>
      callCli(['topic', 'list', '--bootstrap', kafka.address.SSL, '--config', javaFile(...lines)])
    expect(await list()).toMatchObject(OK)
    lines.push('ssl.keystore.password=wrong')
    expect((await list()).stderr).toContain(
      "ssl.keystore.location can't be opened: check ssl.keystore.password",
    )
    lines.push(`ssl.keystore.location=${folder}/identity.pem`)
    expect(await list()).toMatchObject(OK)
  })
})
