/**
 * Only a secured cluster stores who owns groups, transactional ids, topics and configs. Both releases must read those owners in
 * a rolling upgrade and after its rollback, and Kafka's tools must read past them.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Admin, Cluster as ClientCluster, type ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { aclsOf } from '../../packages/testkit/src/cluster/test-user.ts'
import { Cluster, type ClusterNode } from '../rig/cluster.ts'
import { freePort } from '../rig/free-port.ts'
import { kafkaTool, prepareKafkaTools } from '../rig/group-member.ts'
import { installedMain } from '../rig/installed-main.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { PATIENT, PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { runTool } from '../rig/tool.ts'

const [RELEASED, CURRENT] = [installedMain(LAST_RELEASE.commit), installedMain()]
const PATIENCE = { timeout: WAIT_MS, interval: 100 }
const PASSWORD = 'the same for all'
const INTERNAL_TOPICS = ['__consumer_offsets', '__transaction_state', '_schemas']
const RESET = { 'share.auto.offset.reset': 'earliest' }
/** Long enough to have an owner of its own. */
const LONG_VALUE = { 'leader.replication.throttled.replicas': Array(20).fill('9:9').join(',') }
const SETTINGS = {
  ...PATIENT,
  'http.listeners': '',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURED:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'inter.broker.listener.name': 'SECURED',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'only for nodes',
  'initial.user.name': 'admin',
  'initial.user.password': PASSWORD,
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:admin',
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
  'metadata.log.max.record.bytes.between.snapshots': 2048,
}
const OWN_NAMES = { resourceName: 'blog', patternType: 'prefixed' } as const
const BLOGGER_ACLS = aclsOf('blogger', {
  transactionalIds: ['blog*'],
  acls: (['topic', 'group'] as const).map((resourceType) => ({
    operation: 'all',
    resourceType,
    ...OWN_NAMES,
  })),
})

prepareKafkaTools()

function optionsOf(username: string, addresses: readonly string[]): ClientOptions {
  const sasl = { mechanism: 'scram-sha-256', username, password: PASSWORD } as const
  return { bootstrap: addresses.join(','), sasl, ...PATIENT_CLIENT }
}

/** Creates a topic, a group, a group's config, a transactional id and schemas, all with this name. */
async function createState(name: string, addresses: readonly string[]): Promise<void> {
  const options = optionsOf('blogger', addresses)
  await using admin = new Admin(options)
  await admin.createTopics([{ name, partitions: 1, replicationFactor: 2, configs: LONG_VALUE }])
  await admin.alterConfigs([{ type: 'group', name, set: RESET }])
  await admin.alterGroupOffsets(name, [{ topic: name, partition: 0, offset: 0 }])
  for (const transactionalId of [name, 'blog-always']) {
    await using producer = new Producer({ ...options, transactionalId })
    await producer.transaction((transaction) => transaction.send('blog', { value: name }))
  }
  // One of the brokers forwards its call to the other.
  const cluster = new ClientCluster(options)
  onTestFinished(() => cluster.close())
  for (const { nodeId, host, port } of (await cluster.requestAny('Metadata', { topics: [] })).brokers) {
    const call = { method: 'POST', path: `/subjects/${name}-${nodeId}-value/versions` }
    const body = Buffer.from(JSON.stringify({ schema: '"string"' }))
    const link = await cluster.link({ host, port })
    expect(await link.request('SchemaRegistry', { ...call, body }, { timeoutMs: WAIT_MS })).toMatchObject({
      status: 200,
    })
  }
}

async function expectState(admin: Admin, names: readonly string[]): Promise<void> {
  const configsOf = async (type: 'topic' | 'group'): Promise<object[]> =>
    (await admin.describeConfigs(names.map((name) => ({ type, name })))).map(({ configs }) =>
      Object.fromEntries(
        configs.filter(({ source }) => source === `dynamic-${type}`).map((each) => [each.name, each.value]),
      ),
    )
  expect(await configsOf('topic')).toEqual(names.map(() => LONG_VALUE))
  expect(await configsOf('group')).toEqual(names.map(() => RESET))
  for (const name of names)
    expect(await admin.listGroupOffsets(name)).toMatchObject([{ topic: name, offset: 0 }])
  const ids = (await admin.listTransactions()).map(({ transactionalId }) => transactionalId)
  expect(ids).toEqual(expect.arrayContaining([...names, 'blog-always']))
}

function segmentsOf({ data }: ClusterNode, topic: string): string[] {
  return readdirSync(data, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.includes(`${topic}-0/`) && path.endsWith('.log'))
    .map((path) => join(data, path))
}

async function expectDump(files: readonly string[], decoder: string, text: string): Promise<void> {
  const tool = kafkaTool('org.apache.kafka.tools.DumpLogSegments', [decoder, '--files', files.join(',')])
  if (tool === null) return
  const { code, stdout, stderr } = await runTool(tool[0]!, tool.slice(1))
  expect(code, stderr).toBe(0)
  expect(stdout.toString()).toContain(text)
  expect(stdout.toString()).not.toContain('Error at offset')
}

it("a tenant's state survives a rolling upgrade, its rollback and a second upgrade", async () => {
  const addresses: string[] = []
  const listeners = async (role: string, address: string): Promise<string> => {
    if (role === 'controller') return `CONTROLLER://${address}`
    const secured = `127.0.0.1:${await freePort()}`
    addresses.push(secured)
    return `SECURED://${secured},PLAINTEXT://${address}`
  }
  await using cluster = await Cluster.start({
    controllers: 1,
    brokers: 2,
    main: RELEASED,
    listeners,
    settings: SETTINGS,
  })
  await using admin = new Admin(optionsOf('admin', addresses))
  await admin.setScramUsers([{ name: 'blogger', password: PASSWORD }])
  await admin.createAcls(BLOGGER_ACLS)
  await admin.createTopics([{ name: 'blog', partitions: 1, replicationFactor: 2 }])
  const names: string[] = []
  const write = async (): Promise<void> => {
    const name = `blog-${names.length}`
    await createState(name, addresses)
    names.push(name)
  }
  const notInSync = async (): Promise<string[]> =>
    (await admin.describeTopics(['blog', ...INTERNAL_TOPICS]))
      .filter(({ partitions }) => partitions.some(({ isr }) => isr.length < 2))
      .map(({ name }) => name)
  const moveTo = async (main: string): Promise<void> => {
    for (const node of main === CURRENT ? cluster.nodes : cluster.nodes.toReversed()) {
      expect(await node.stop(), node.output).toBe(0)
      node.main = main
      await node.spawn()
      await node.ready()
      await expect.poll(notInSync, PATIENCE).toEqual([])
      await write()
      await expectState(admin, names)
    }
  }

  await write()
  await moveTo(CURRENT)
  await moveTo(RELEASED)
  await moveTo(CURRENT)

  const expected = names.flatMap((name) => [name, name])
  const values: string[] = []
  await using consumer = new Consumer({ ...optionsOf('blogger', addresses), group: 'blog-reader' })
  for await (const { value } of consumer.subscribe('blog'))
    if (values.push(String(value)) === expected.length) break
  expect(values).toEqual(expected)
  expect(cluster.nodes.filter(({ alive }) => !alive)).toEqual([])
  expect(cluster.nodes.flatMap(({ output }) => output.match(/^.*"level":[56]0.*$/gm) ?? [])).toEqual([])

  const [offsets, transactions] = INTERNAL_TOPICS.map((topic) => segmentsOf(cluster.brokers[0]!, topic))
  for (const files of [offsets!, transactions!, segmentsOf(cluster.controllers[0]!, '__cluster_metadata')])
    expect(files.map((file) => readFileSync(file, 'latin1')).join('')).toContain('User:blogger')
  await expectDump(offsets!, '--offsets-decoder', 'Unknown record type 1100')
  await expectDump(transactions!, '--transaction-log-decoder', 'blog-always')
})
