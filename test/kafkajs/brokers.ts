/** Starts the suite's Millrace and its Apache Kafka, with the same listeners, user and settings. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Admin } from '@millrace/client'
import kafkajs from 'kafkajs'
import { vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Authority } from '../rig/certificates.ts'
import { freePort } from '../rig/free-port.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { startKafkaWithListeners, unsignedToken, USER } from '../rig/secured-kafka.ts'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { AUDIENCE, ISSUER, TokenIssuer } from '../rig/token-issuer.ts'
import type { Broker } from './program.ts'

export const PATIENCE = { timeout: WAIT_MS, interval: 50 }

export const SETTINGS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'allow.everyone.if.no.acl.found': true,
  'auto.create.topics.enable': true,
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
}

/** @param running gets all that must be stopped */
export async function startBroker(name: Broker['name'], running: AsyncDisposableStack): Promise<Broker> {
  const broker = await (name === 'kafka' ? startKafka(running) : startMillrace(running))
  await addUser(broker)
  await loadCoordinators(broker)
  return broker
}

async function startKafka(running: AsyncDisposableStack): Promise<Broker> {
  const settings = { ...SETTINGS, 'broker.session.timeout.ms': PATIENT['broker.session.timeout.ms'] }
  const { address, authority } = running.use(await startKafkaWithListeners(settings))
  return { name: 'kafka', address, authority, user: USER, token: unsignedToken() }
}

async function startMillrace(running: AsyncDisposableStack): Promise<Broker> {
  const authority = await Authority.create()
  const { cert, key } = await authority.issue(['127.0.0.1'])
  const issuer = new TokenIssuer('one', 'RS256')
  const keyPort = await freePort()
  const keyServer = createServer((_request, response) => response.end(TokenIssuer.keySet(issuer)))
  await once(keyServer.listen(keyPort, '127.0.0.1'), 'listening')
  running.defer(() => void keyServer.close())
  const secured = {
    SSL: `127.0.0.1:${await freePort()}`,
    SASL_SSL: `127.0.0.1:${await freePort()}`,
    SASL_PLAINTEXT: `127.0.0.1:${await freePort()}`,
  }
  const broker = await BrokerProcess.start({
    listeners: (PLAINTEXT) =>
      Object.entries({ PLAINTEXT, ...secured })
        .map(([protocol, address]) => `${protocol}://${address}`)
        .join(),
    config: {
      ...SETTINGS,
      ...PATIENT,
      ...SEVEN_SHARDS,
      'ssl.keystore.key': key,
      'ssl.keystore.certificate.chain': cert,
      'ssl.truststore.certificates': authority.cert,
      'listener.name.ssl.ssl.client.auth': 'required',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
      'listener.name.sasl_plaintext.sasl.enabled.mechanisms': 'SCRAM-SHA-256',
      'sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${keyPort}/keys`,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
    },
  })
  running.use(broker)
  const token = issuer.token({ sub: USER.username, exp: Math.floor(Date.now() / 1000) + 3600 })
  const address = { ...secured, PLAINTEXT: broker.bootstrap }
  return { name: 'millrace', address, authority, user: USER, token }
}

async function addUser({ address, user }: Broker): Promise<void> {
  await using admin = new Admin({ bootstrap: address.PLAINTEXT, noBrokerTimeoutMs: PATIENCE.timeout })
  await admin.setScramUsers([{ name: user.username, password: user.password }])
  await vi.waitFor(async () => {
    const sasl = { mechanism: 'scram-sha-256', ...user } as const
    await using loggedIn = new Admin({ bootstrap: address.SASL_PLAINTEXT, sasl })
    await loggedIn.listTopics()
  }, PATIENCE)
}

/** Otherwise the first programs would see the errors of coordinators that are still starting. */
async function loadCoordinators({ address }: Broker): Promise<void> {
  const kafka = new kafkajs.Kafka({
    brokers: [address.PLAINTEXT],
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
  })
  const [admin, producer] = [kafka.admin(), kafka.producer({ transactionalId: 'first' })]
  try {
    await vi.waitFor(() => admin.connect().then(() => admin.fetchOffsets({ groupId: 'first' })), PATIENCE)
    await vi.waitFor(() => producer.connect().then(() => producer.transaction()), PATIENCE)
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect()])
  }
}
