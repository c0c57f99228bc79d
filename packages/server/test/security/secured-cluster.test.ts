import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { Authority } from '../../../../test/rig/certificates.ts'
import { freePort } from '../../../../test/rig/free-port.ts'
import { Admin, type ClientOptions } from '../../../client/src/index.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { loadSettings, TEST_SETTINGS } from '../../src/embedded-server.ts'
import type { RunningNode } from '../../src/node/node.ts'
import { startConfiguredNode } from '../../src/server.ts'
import { CA, keptLog, principalSeen, showing, store, temporaryFolder } from './secured-node.ts'

type Settings = Readonly<Record<string, string | number>>

const CANARY = 'canary-9f3c51'
const TOPIC = { name: 'ledger', partitions: 3, replicationFactor: 3, configs: { 'min.insync.replicas': '2' } }
const STORES = { 'ssl.keystore.location': store('node.pem'), 'ssl.truststore.location': CA }
const LOGIN = {
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
  'sasl.node.username': 'node',
  'sasl.node.password': CANARY,
}
const SASL = { mechanism: 'scram-sha-512', username: 'node', password: CANARY } as const

function protocols(brokers: string, controllers = brokers): Settings {
  return { 'listener.security.protocol.map': `MAIN:${brokers},QUORUM:${controllers}` }
}

/** Three nodes with both roles, which keep their ports and folders over restarts. */
async function threeNodes() {
  const folder = temporaryFolder()
  const log = keptLog()
  const addresses: string[] = []
  while (addresses.length < 6) addresses.push(`127.0.0.1:${await freePort()}`)
  const nodes = new Map<number, RunningNode>()
  const start = async (id: number, settings: Settings, signal?: AbortSignal): Promise<void> => {
    await nodes.get(id)?.close()
    const own = {
      'node.id': id,
      'process.roles': 'broker,controller',
      'controller.listener.names': 'QUORUM',
      'controller.quorum.voters': [0, 1, 2].map((voter) => `${voter}@${addresses[3 + voter]}`).join(),
      listeners: `MAIN://${addresses[id]},QUORUM://${addresses[3 + id]}`,
      'log.dirs': join(folder.path, String(id)),
    }
    const loaded = await loadSettings({ settings: { ...TEST_SETTINGS, ...own, ...settings } })
    nodes.set(id, await startConfiguredNode(loaded, log, { signal }))
  }
  return {
    bootstrap: addresses.slice(0, 3).join(),
    folder: folder.path,
    log,
    nodes,
    start,
    startAll: (settings: Settings) => Promise.all([0, 1, 2].map((id) => start(id, settings))),
    async [Symbol.asyncDispose]() {
      await Promise.all([...nodes.values()].map((node) => node.close()))
      folder[Symbol.dispose]()
    },
  }
}

async function readAll(options: ClientOptions): Promise<string[]> {
  await using consumer = new Consumer(options)
  const values: string[] = []
  for await (const { value } of consumer.read(TOPIC.name, { from: 'earliest', until: 'end' }))
    values.push(String(value))
  return values
}

sampledTests(1, [
  [
    'mutual TLS',
    { ...protocols('SSL'), ...STORES, 'ssl.client.auth': 'required' },
    { tls: showing('node.pem') },
  ],
  [
    'SCRAM between brokers and PLAIN to controllers',
    {
      ...protocols('SASL_PLAINTEXT', 'SASL_SSL'),
      ...STORES,
      ...LOGIN,
      'sasl.mechanism.controller.protocol': 'PLAIN',
    },
    { sasl: SASL },
  ],
])('nodes replicate with %s, and show no secret', async (_title, settings, client) => {
  await using cluster = await threeNodes()
  await cluster.startAll({ ...settings, 'ssl.key.password': CANARY, 'http.listeners': '127.0.0.1:0' })
  const options = { bootstrap: cluster.bootstrap, ...client }
  await using admin = new Admin(options)
  await admin.createTopics([{ ...TOPIC, configs: { 'min.insync.replicas': '3' } }])
  await using producer = new Producer(options)
  await producer.send(TOPIC.name, { value: 'on three disks' })
  expect(await readAll(options)).toEqual(['on three disks'])

  const described = JSON.stringify(await admin.describeConfigs([{ type: 'broker', name: '0' }]))
  expect(described).toContain('ssl.key.password')
  const metrics = await (await fetch(`http://${cluster.nodes.get(0)!.httpListener}/metrics`)).text()
  const files = readdirSync(cluster.folder, { recursive: true, withFileTypes: true }).filter(
    (entry) => entry.isFile() && !['.reserve', '.lock.kernel'].includes(entry.name),
  )
  const stored = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join()
  expect(stored).toContain('on three disks')
  for (const text of [described, metrics, stored, cluster.log.text()])
    expect(text.includes(CANARY)).toBe(false)
})

sampledTests(1, [
  ['check sasl.node.username and sasl.node.password', async () => ({ 'sasl.node.password': 'other' })],
  [
    "that authority's certificate in ssl.truststore.location",
    async () => ({ 'ssl.truststore.location': CA, 'ssl.truststore.certificates': '' }),
  ],
  ['its certificate is for elsewhere: use that name', (authority) => identity(authority, 'elsewhere', 10)],
  ['its certificate has expired', (authority) => identity(authority, '127.0.0.1', -1)],
])('a node that is refused, or refuses another, says: %s', async (advice, mistake) => {
  await using cluster = await threeNodes()
  const authority = await Authority.create()
  const trust = { 'ssl.truststore.certificates': authority.cert }
  const settings = {
    ...protocols('SASL_SSL'),
    ...LOGIN,
    ...trust,
    ...(await identity(authority, '127.0.0.1', 10)),
  }
  const stop = new AbortController()
  const starts = [settings, { ...settings, ...(await mistake(authority)) }].map((own, id) =>
    cluster.start(id, own, stop.signal),
  )
  const ended = Promise.allSettled(starts)
  try {
    await expect.poll(() => cluster.log.text()).toContain(advice)
  } finally {
    stop.abort()
    await ended
  }
})

async function identity(authority: Authority, host: string, daysLeft: number): Promise<Settings> {
  const { cert, key } = await authority.issue([host], { daysLeft })
  return { 'ssl.keystore.key': key, 'ssl.keystore.certificate.chain': cert }
}

volumeTest('an open cluster becomes a secured one in rolling restarts, and no send fails', async () => {
  await using cluster = await threeNodes()
  await cluster.startAll(protocols('PLAINTEXT'))
  const open = { bootstrap: cluster.bootstrap }
  const locked = { ...open, tls: { ca: CA }, sasl: SASL }
  {
    await using admin = new Admin(open)
    await admin.createTopics([TOPIC])
  }
  const sent: string[] = []
  const roll = async (client: ClientOptions, transition: string): Promise<void> => {
    await using admin = new Admin(client)
    await using producer = new Producer(client)
    const done = new AbortController()
    const load = async (): Promise<void> => {
      while (!done.signal.aborted) {
        await producer.send(TOPIC.name, { key: String(sent.length), value: String(sent.length) })
        sent.push(String(sent.length))
      }
    }
    const inSync = async (): Promise<number[]> =>
      (await admin.describeTopics([TOPIC.name]))[0]!.partitions.map(({ isr }) => isr.length)
    const restarts = async (): Promise<void> => {
      for (const id of [0, 1, 2]) {
        const before = sent.length
        const authorizer = {
          'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        }
        await cluster.start(id, {
          ...protocols('SASL_SSL'),
          ...STORES,
          ...LOGIN,
          ...authorizer,
          'security.transition': transition,
        })
        await expect.poll(inSync).toEqual([3, 3, 3])
        await expect.poll(() => sent.length).toBeGreaterThan(before)
      }
    }
    await Promise.all([load(), restarts().finally(() => done.abort())])
  }
  await roll(open, 'accept')
  await roll(open, 'prefer')
  expect(cluster.log.text()).toContain('lets everybody in, with all rights')
  await roll(locked, '')
  expect((await readAll(locked)).toSorted()).toEqual(sent.toSorted())
  expect(await principalSeen(open)).toContain('this port speaks TLS')
  expect(await principalSeen({ ...open, tls: { ca: CA } })).toContain('this port requires authentication')
})
