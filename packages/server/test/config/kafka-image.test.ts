import { Resolver } from 'node:dns/promises'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { checkConfig } from '../../src/config/check-config.ts'
import { type ConfigSources, loadConfig } from '../../src/config/load-config.ts'
import { listenersOf, nodeConfig } from '../../src/config/node-config.ts'
import { store, temporaryFolder } from '../security/secured-node.ts'

let root: ReturnType<typeof temporaryFolder>
beforeEach(() => void (root = temporaryFolder()))
afterEach(() => root[Symbol.dispose]())

type Variables = Record<string, string>

const OF_THE_IMAGE = {
  MILLRACE_LOG_DIRS: '/var/lib/millrace',
  MILLRACE_HTTP_LISTENERS: '127.0.0.1:8092-8191',
}
const NODE = { KAFKA_NODE_ID: '4' }
const OF_KUBERNETES = {
  KAFKA_PORT: 'tcp://10.0.0.7:9092',
  KAFKA_PORT_9092_TCP_ADDR: '10.0.0.7',
  KAFKA_SSL_SERVICE_HOST: '10.0.0.8',
  KAFKA_SSL_PORT: 'tcp://10.0.0.8:9093',
}
const OF_CLIENTS = {
  KAFKA_BROKERS: 'elsewhere:9092',
  KAFKA_SASL_PASSWORD: 'hunter2',
  KAFKA_SSL_TRUSTSTORE_LOCATION: '/nowhere',
  KAFKA_REQUEST_TIMEOUT_MS: 'soon',
  CLUSTER_ID: 'production',
}

function inImage(variables: Variables): ConfigSources {
  return { environment: { ...OF_THE_IMAGE, ...variables }, kafkaImage: { root: root.path } }
}

async function settingsOf(sources: ConfigSources): Promise<Variables> {
  return Object.fromEntries((await loadConfig(sources)).explicit)
}

function write(path: string, text: string): string {
  const file = join(root.path, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text, { mode: 0o600 })
  return file
}

describe('without variables that describe a Kafka node', () => {
  test.each([{}, OF_KUBERNETES])('the image serves localhost:9092 to its host', async (variables) => {
    const loaded = await loadConfig(inImage(variables))
    expect(nodeConfig(loaded).broker).toMatchObject({
      listener: { host: '0.0.0.0', port: 9092, advertisedHost: 'localhost', advertisedPort: 9092 },
      dataDirectory: join(root.path, 'var/lib/millrace'),
      shards: 1,
    })
    expect(loaded.warnings).toEqual([])
  })

  test.each<Variables>([
    OF_CLIENTS,
    { KAFKA_OPTS: '-Djava.security.auth.login.config=/nowhere' },
    { ...OF_CLIENTS, ...OF_KUBERNETES, MILLRACE_SHARDS: '2' },
    { ...NODE, KAFKA_LOG_DIRS: '/elsewhere', MILLRACE_LISTENERS: '127.0.0.1:1' },
  ])('a start keeps its settings and its closed port: %o', async (variables) => {
    const sources = inImage(variables)
    expect(await settingsOf(sources)).toEqual(await settingsOf({ ...sources, kafkaImage: null }))
    const { warnings } = await loadConfig(sources)
    expect(warnings).toEqual([expect.stringMatching(/^the variables KAFKA_.* are ignored, because/)])
    expect(warnings[0]).not.toContain('hunter2')
  })
})

test("outside the image no variable of Kafka's is read", async () => {
  const loaded = await loadConfig({ environment: { ...NODE, ...OF_CLIENTS, KAFKA_LISTENERS: ':1' } })
  expect([...loaded.explicit.keys(), ...loaded.warnings]).toEqual([])
})

test('MILLRACE_… overrides KAFKA_…, which overrides the mounted file', async () => {
  const lines = [
    'broker.id=9',
    'num.partitions=2',
    'log.retention.ms=2',
    'log.dirs=/mounted',
    'num.io.threads=8',
  ]
  write('mnt/shared/config/server.properties', lines.join('\n'))
  expect(await settingsOf(inImage({}))).toMatchObject({ 'node.id': '9', 'log.dirs': '/mounted' })
  const variables = { KAFKA_NUM_PARTITIONS: '3', KAFKA_LOG_RETENTION_MS: '3', MILLRACE_LOG_RETENTION_MS: '4' }
  expect(
    await settingsOf(inImage({ ...variables, KAFKA_LOG_DIR: '/data', CLUSTER_ID: 'ours' })),
  ).toMatchObject({
    'num.partitions': '3',
    'log.retention.ms': '4',
    'log.dirs': '/data',
    'cluster.id': 'ours',
  })
})

test('one underscore is a dot, two are an underscore, and three are a dash', async () => {
  const name = 'KAFKA_LISTENER_NAME_A__B___C_SSL_CLIENT_AUTH'
  expect(await settingsOf(inImage({ ...NODE, [name]: 'required' }))).toMatchObject({
    'listener.name.a_b-c.ssl.client.auth': 'required',
  })
})

test('the listeners default to the advertised ones, on all addresses', async () => {
  const variables = { KAFKA_LISTENERS: '', KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:1,HOST://[::1]:2' }
  expect((await settingsOf(inImage(variables))).listeners).toBe('PLAINTEXT://0.0.0.0:1,HOST://0.0.0.0:2')
})

test('without log.dirs, the folder that has data is used', async () => {
  const folder = dirname(write('tmp/kraft-combined-logs/meta.properties', ''))
  expect((await settingsOf(inImage(NODE)))['log.dirs']).toBe(folder)
  await expect(loadConfig(inImage({ ...NODE, KAFKA_CFG_LOG_DIRS: '/unused' }))).rejects.toThrow(folder)
})

test('variables without a meaning are named in one warning', async () => {
  const { warnings, values } = await loadConfig(
    inImage({
      ...NODE,
      ...OF_KUBERNETES,
      KAFKA_SECURITY_PROTOCOL: 'SSL',
      KAFKA_OPTS: '-Xss1m',
      KAFKA_NUM_IO_THREADS: '8',
      KAFKA_LOG4J_ROOT_LOGLEVEL: 'TRACE',
    }),
  )
  expect(warnings).toEqual([
    'these variables have no meaning for Millrace, and are ignored: KAFKA_NUM_IO_THREADS, KAFKA_OPTS, KAFKA_SECURITY_PROTOCOL',
  ])
  expect(values['logging.level']).toBe('debug')
})

test.each([
  ['KAFKA_PRINCIPAL_BUILDER_CLASS', 'hunter2', "can't run Java classes"],
  ['KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME', 'hunter2', "can't run Java classes"],
  ['KAFKA_SSL_KEYSTORE_PASWORD', 'hunter2', 'Did you mean ssl.keystore.password?'],
  ['KAFKA_OPTS', '-Djavax.net.ssl.keyStorePassword=hunter2', 'could weaken security'],
  ['KAFKA_CFG_SSL_VAULT_TOKEN', 'hunter2', 'could weaken security'],
  ['KAFKA_LISTENER_SECURITY_PROTOCOL', 'SASL_SSL', 'could weaken security'],
  ['KAFKA_ADVERTISED_LISTENERS', 'PLAINTEXT://_{HOSTNAME_COMMAND}:9092', 'is not filled in'],
  ['KAFKA_ZOOKEEPER_CONNECT', 'hunter2:2181', 'list the controllers'],
  ['KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS', 'hunter2:9093', 'list the controllers'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'missing', `${join('etc/kafka/secrets/missing')}, which does not exist`],
])('%s=%s is refused', async (name, value, reason) => {
  const refusal = await loadConfig(inImage({ ...NODE, [name]: value })).then(() => 'accepted', String)
  expect(refusal).toContain(`environment variable ${name}`)
  expect(refusal).toContain(reason)
  expect(refusal).not.toContain('hunter2')
})

test('key stores and their passwords come from the secrets folder, and the passwords are not shown', async () => {
  write('etc/kafka/secrets/store', 'store-secret\n')
  write('etc/kafka/secrets/key', 'key-secret\n')
  cpSync(store('keystore.jks'), join(root.path, 'etc/kafka/secrets/node.jks'))
  const checked = await checkConfig(
    inImage({
      KAFKA_ADVERTISED_LISTENERS: 'SSL://localhost:9093',
      KAFKA_SSL_KEYSTORE_FILENAME: 'node.jks',
      KAFKA_SSL_KEYSTORE_CREDENTIALS: 'store',
      KAFKA_SSL_KEY_CREDENTIALS: 'key',
    }),
  )
  expect(checked.certificates[0]).toMatchObject({ listener: 'SSL', name: expect.stringContaining('node') })
  expect(JSON.stringify(checked)).not.toMatch(/(store|key)-secret/)
})

describe('the JAAS file of KAFKA_OPTS', () => {
  const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required\n user_ann="hunter2//}";'
  const withFile = (text: string): ConfigSources =>
    inImage({
      KAFKA_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://localhost:9094',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_OPTS: `-Xss1m -Djava.security.auth.login.config=${write('jaas.conf', text)}`,
    })

  test('gives the users', async () => {
    const loaded = await loadConfig(
      withFile(`// Ann's\nKafkaServer {\n /* one */ ${MODULE}\n};\nClient { a.B required; };`),
    )
    const users = nodeConfig(loaded).broker?.listener.security?.sasl?.plainUsers
    expect(users).toEqual(new Map([['ann', 'hunter2//}']]))
  })

  test.each([
    `KafkaServer { ${MODULE} }; KafkaServer { ${MODULE} };`,
    'KafkaServer { PlainLoginModule required user_ann="${hunter2}"; };',
    `KafkaServer { ${MODULE}`,
    'KafkaServer { com.acme.LdapLoginModule required password="hunter2"; };',
  ])('is refused, but not quoted, if it is %j', async (text) => {
    const refusal = await loadConfig(withFile(text)).then(() => 'accepted', String)
    expect(refusal).toMatch(/KAFKA_OPTS refers to the file .*(unusable section|not a list of sections)/)
    expect(refusal).not.toContain('hunter2')
  })
})

/** @param text `NAME=VALUE …`, without the prefix `KAFKA_` */
function kafka(text: string, more: Variables = {}): ConfigSources {
  const pairs = text.split(/\s+/).map((pair) => `KAFKA_${pair}`.split('='))
  return inImage({ ...Object.fromEntries(pairs), ...more })
}

test.each([
  ['CFG_ZOOKEEPER_CONNECT=zk:2181', '9092'],
  ['CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092', '9092 as localhost:29092'],
  ['ADVERTISED_LISTENERS=PLAINTEXT://a:1 CFG_ADVERTISED_LISTENERS=PLAINTEXT://b:2', '1 as a:1'],
  ['CFG_NODE_ID=0 CFG_CONTROLLER_QUORUM_VOTERS=0@:9093', '9092, 9093'],
  ['CFG_NODE_ID=2 INITIAL_CONTROLLERS=1@a:7:q1Sh-9_ISia_zwGINzRvyQ,2@b:8:r1Sh-9_ISia_zwGINzRvyQ', '9092, 8'],
  ['ADVERTISED_HOST_NAME=kafka ADVERTISED_PORT=9 ZOOKEEPER_CONNECT=zk', '9092 as kafka:9'],
  ['ADVERTISED_LISTENERS=PLAINTEXT://a:1,PLAINTEXT_HOST://b:2, LISTENER_NAME=X', '1 as a:1, 2 as b:2'],
  [
    'LISTENERS=PLAINTEXT://:1,CONTROLLER://:2 ADVERTISED_LISTENERS=PLAINTEXT://a:1 CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:2',
    '1 as a:1, 2',
  ],
])('%s opens the ports %s', async (variables, expected) => {
  const listeners = listenersOf(nodeConfig(await loadConfig(kafka(variables))))
  const texts = listeners.map(({ port, advertisedHost, advertisedPort }) =>
    advertisedHost === null ? port : `${port} as ${advertisedHost}:${advertisedPort}`,
  )
  expect(texts.join(', ')).toBe(expected)
  expect(new Set(listeners.map(({ host }) => host))).toEqual(new Set(['0.0.0.0']))
})

test.each([
  ['PLAINTEXT://localhost:1', true],
  ['PLAINTEXT://:1', false],
])('with the listener %s, a warning about published ports is %s', async (listener, expected) => {
  const { warnings } = await loadConfig(kafka(`LISTENERS=${listener},CONTROLLER://localhost:2`))
  expect(warnings.join().includes('published port')).toBe(expected)
})

describe("with ZooKeeper's address", () => {
  test.each([-1, 0, 1, 1001])('broker %i runs alone, and says so', async (id) => {
    const { warnings, values } = await loadConfig(
      kafka(`ZOOKEEPER_CONNECT=zk BROKER_ID=${id} LOG4J_ROOT_LOGLEVEL=OFF`),
    )
    expect(values['logging.level']).toBe('warn')
    expect(warnings.join()).toContain('KAFKA_ZOOKEEPER_CONNECT: ZooKeeper is ignored')
  })

  test.each([
    'BROKER_ID=2',
    'CFG_BROKER_ID=1002',
    'OFFSETS_TOPIC_REPLICATION_FACTOR=3',
    'ADVERTISED_HOST_NAME=kafka-2',
  ])('a broker with %s founds no cluster of its own', async (sign) => {
    await expect(loadConfig(kafka(`CFG_ZOOKEEPER_CONNECT=zk ${sign}`))).rejects.toThrow('one of several')
  })

  const [OWN, NEAR, FAR] = ['127.0.0.1', '127.0.0.2', '203.0.113.9']
  test.each<[Record<string, string[]>, string]>([
    [{ 'kafka-0': [OWN], 'kafka-1': [NEAR] }, 'is named kafka-1'],
    [{ broker: [NEAR], broker1: [OWN] }, 'is named broker'],
    [{ 'events-a': [OWN], 'events-b': [NEAR] }, 'is named events-b'],
    [{ kafka: [OWN, NEAR] }, 'is named kafka'],
    [{ kafka: [OWN], 'kafka-1': [OWN] }, 'ZooKeeper is ignored'],
    [{ kafka: [OWN], 'kafka-1': [FAR], broker: [NEAR] }, 'ZooKeeper is ignored'],
  ])('among the containers %j, a broker says "%s"', async (containers, expected) => {
    write('etc/resolv.conf', 'nameserver 127.0.0.11\n')
    const resolve = vi
      .spyOn(Resolver.prototype, 'resolve4')
      .mockImplementation(async (name) => containers[name] ?? Promise.reject(new Error('ENOTFOUND')))
    onTestFinished(() => resolve.mockRestore())
    const said = await loadConfig(
      kafka('ZOOKEEPER_CONNECT=zk BROKER_ID=0 ADVERTISED_HOST_NAME=events-a'),
    ).then(({ warnings }) => warnings.join(), String)
    expect(said).toContain(expected)
  })
})

describe("Bitnami's security", () => {
  const WITH_LOGIN = 'CFG_LISTENERS=SASL_PLAINTEXT://:9092'

  test('gives each user its password, also from a file', async () => {
    const file = write('passwords', '\ufeffo"ne\\;two\r\n')
    const config = nodeConfig(
      await loadConfig(kafka(`${WITH_LOGIN} CLIENT_USERS=ann,bob CLIENT_PASSWORDS_FILE=${file}`)),
    )
    expect(Object.fromEntries(config.broker!.listener.security!.sasl!.plainUsers)).toEqual({
      ann: 'o"ne\\',
      bob: 'two',
    })
    expect(config.firstUser).toEqual({ name: 'ann', password: 'o"ne\\' })
  })

  test('takes the users of a mounted JAAS file', async () => {
    write(
      'opt/bitnami/kafka/config/kafka_jaas.conf',
      'KafkaServer { PlainLoginModule required user_a="b"; };',
    )
    const { broker } = nodeConfig(await loadConfig(kafka(WITH_LOGIN)))
    expect(broker?.listener.security?.sasl?.plainUsers).toEqual(new Map([['a', 'b']]))
  })

  test('lets nodes log in to each other without sending their passwords', async () => {
    const sources =
      kafka(`${WITH_LOGIN},CONTROLLER://:1 CFG_CONTROLLER_QUORUM_VOTERS=1@a:1,2@b:1 CLIENT_PASSWORDS=x
      CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
      CONTROLLER_USER=c CONTROLLER_PASSWORD=one INTER_BROKER_USER=b INTER_BROKER_PASSWORD=two`)
    expect(nodeConfig(await loadConfig(sources)).security).toMatchObject({
      controllers: { login: { mechanism: 'SCRAM-SHA-512', username: 'c', password: 'one' } },
      brokers: { login: { mechanism: 'SCRAM-SHA-512', username: 'b', password: 'two' } },
    })
  })

  test.each([
    ['TLS_TYPE=JKS', 'keystore.jks', 'truststore.jks', 'required'],
    ['TLS_TYPE=PEM TLS_SSL_CLIENT_AUTH=none', 'keystore.pem', 'truststore.pem', 'none'],
  ])('finds the certificates for %s', async (variables, own, trusted, clientAuth) => {
    const paths = [own, trusted, 'keystore.key'].map((name) =>
      write(`bitnami/kafka/config/certs/kafka.${name}`, ''),
    )
    const { broker } = nodeConfig(
      await loadConfig(kafka(`CFG_LISTENERS=SSL://:1 CERTIFICATE_PASSWORD=x ${variables}`)),
    )
    const tls = broker!.listener.security!.tls!
    expect(tls).toMatchObject({ clientAuth, stores: { truststore: paths[1], keyPassword: 'x' } })
    expect(tls.stores.keystore ?? tls.stores.certificateChain).toBe(paths[0])
  })

  test.each<[string, Variables, string]>([
    [WITH_LOGIN, {}, 'no default password'],
    [`${WITH_LOGIN} CLIENT_USERS=a,b CLIENT_PASSWORDS=x`, {}, 'one password for each name'],
    ['CLIENT_USERS=a CLIENT_PASSWORDS=x', {}, 'no listener has TLS or authentication'],
    ['CFG_SASL_ENABLED_MECHANISMS=PLAIN', {}, 'no listener has TLS or authentication'],
    [
      'CFG_LISTENERS=PLAINTEXT://:1',
      { ALLOW_PLAINTEXT_LISTENER: 'no' },
      'no listener has TLS or authentication',
    ],
  ])('refuses %s %o', async (variables, more, reason) => {
    await expect(loadConfig(kafka(variables, more))).rejects.toThrow(reason)
  })
})
