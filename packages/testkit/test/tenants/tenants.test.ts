/** While a tenant with narrow ACLs holds all that it can get of a shared table, another tenant's new clients work. */
import { readFileSync } from 'node:fs'
import type { Logger } from '@millrace/base'
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { aclsOf, type UserRights } from '../../src/cluster/test-user.ts'
import { type Simulation, simulate } from '../../src/index.ts'
import { CONTROLLER_TABLES } from './controller-tables.ts'
import { BROKER_TABLES } from './broker-tables.ts'
import { CONNECTION_TABLES } from './connection-tables.ts'
import { COORDINATOR_TABLES } from './coordinator-tables.ts'
import { DEAD_LETTER_TABLES } from './dead-letter-tables.ts'
import { range, REQUEST, type SharedTable, type Tenant } from './shared-table.ts'

const TABLES: readonly SharedTable[] = [
  // One line for each file of rows.
  DEAD_LETTER_TABLES,
  BROKER_TABLES,
  CONTROLLER_TABLES,
  COORDINATOR_TABLES,
  // A tenant that has filled these can fill no others.
  CONNECTION_TABLES,
].flat()

const CONFIG = {
  'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'of-node',
  'initial.user.name': 'admin',
  'initial.user.password': 'of-admin',
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:admin',
  'shard.heap.max.bytes': 64 * 2 ** 20,
}
const BLOG_PARTITIONS = 20
const BLOGGER: UserRights = {
  produce: ['blog*'],
  consume: ['blog*'],
  groups: ['blog*'],
  transactionalIds: ['blog*'],
  retries: false,
}
const MAILER: UserRights = {
  produce: ['emails'],
  consume: ['emails'],
  groups: ['reader', 'mailer'],
  transactionalIds: ['sender'],
  worker: true,
}
/** Shorter than every expiry that would end the test's wait by itself. */
const START_MS_MAX = 10_000

function optionsOf({ bootstrap }: Simulation, username: string): Tenant['options'] {
  return { bootstrap, sasl: { mechanism: 'plain', username, password: `of-${username}` } }
}

async function addUser(admin: Admin, name: string, rights: UserRights): Promise<void> {
  await admin.setScramUsers([{ name, password: `of-${name}` }])
  await admin.createAcls(aclsOf(name, rights))
}

async function createTenant(sim: Simulation, admin: Admin, warnings: Tenant['warnings']): Promise<Tenant> {
  const options = optionsOf(sim, 'blogger')
  await using producer = new Producer(options)
  for (let partition = 0; partition < BLOG_PARTITIONS; partition++)
    await producer.send('blog', { partition, value: 'post' })
  const cluster = new Cluster(options)
  const { brokers, topics } = await cluster.requestAny('Metadata', { topics: [{ name: 'blog' }] })
  const broker = { host: brokers[0]!.host, port: brokers[0]!.port }
  const topic = { name: 'blog', id: topics[0]!.topicId, partitions: BLOG_PARTITIONS }
  let lanes = 0
  const connect: Tenant['connect'] = () => cluster.link(broker, { lane: `${lanes++}` })
  const connectAsMailer: Tenant['connect'] = () => new Cluster(optionsOf(sim, 'mailer')).link(broker)
  return { sim, options, broker, topic, admin, warnings, connect, connectAsMailer }
}

/** Runs on a machine of its own. @param done gets the name of each client that has worked */
async function runMailer(options: Tenant['options'], done: string[]): Promise<void> {
  // This request needs several reads, and its response is large too.
  await new Producer({ ...options, compression: 'none' }).send('emails', { value: 'x'.repeat(300_000) })
  done.push('producer')
  const sender = new Producer({ ...options, transactionalId: 'sender' })
  await sender.transaction((transaction) => void transaction.send('emails', { value: 'transactional' }))
  done.push('transaction')
  const reader = new Consumer({ ...options, group: 'reader' })
  for await (const { offset } of reader.subscribe('emails')) if (offset === 1) break
  await reader.close()
  expect(await new Admin(options).listGroupOffsets('reader')).toMatchObject([{ topic: 'emails' }])
  done.push('consumer')
  const worker = new Consumer({ ...options, group: 'mailer' })
  await new Promise((resolve) => void worker.work('emails', resolve))
  done.push('worker')
}

function fillAndStartOthers(tables: readonly SharedTable[]): Promise<void> {
  const warnings: Tenant['warnings'][number][] = []
  const warn = (fields: object, message: string): void => void warnings.push({ fields, message })
  const log: Logger = { debug() {}, info() {}, warn, error: warn, child: () => log }
  const config = Object.assign({ ...CONFIG }, ...tables.map((table) => table.config)) as typeof CONFIG
  return simulate({ seed: 1, config, log, schemaRegistry: true }, async (sim) => {
    const admin = new Admin(optionsOf(sim, 'admin'))
    await admin.createTopics([
      { name: 'blog', partitions: BLOG_PARTITIONS },
      { name: 'emails', partitions: 1 },
    ])
    await addUser(admin, 'blogger', { ...BLOGGER, acls: tables.flatMap(({ acls }) => acls ?? []) })
    await addUser(admin, 'mailer', MAILER)
    const tenant = await createTenant(sim, admin, warnings)
    for (const table of tables) await table.fill(tenant)

    const done: string[] = []
    sim.start('mailer', () => runMailer(optionsOf(sim, 'mailer'), done))
    for (let ms = 0; ms < START_MS_MAX && !done.includes('worker'); ms += 100) await sim.sleep(100)
    expect(done).toEqual(['producer', 'transaction', 'consumer', 'worker'])
  })
}

sampledTests(3, TABLES)('a tenant that fills $name locks out nobody else', (table) =>
  fillAndStartOthers([table]),
)

volumeTest('a tenant that fills all tables locks out nobody else', () => fillAndStartOthers(TABLES))

/** `change` sends changes of the registry to a broker that forwards them to `writer`. */
function withRegistry(
  test: (
    sim: Simulation,
    change: (user: string, count: number) => Promise<Promise<number>[]>,
    writer: number,
  ) => Promise<void>,
): Promise<void> {
  return simulate(
    { seed: 1, brokers: 3, controllers: 1, config: CONFIG, schemaRegistry: true },
    async (sim) => {
      const admin = new Admin(optionsOf(sim, 'admin'))
      const acls = [{ operation: 'all', resourceType: 'topic', resourceName: '*' }] as const
      for (const user of ['blogger', 'mailer']) await addUser(admin, user, { acls })
      let broker = (await admin.describeCluster()).brokers[0]!
      let subjects = 0
      const body = Buffer.from('{"compatibility":"NONE"}')
      const change = async (user: string, count: number): Promise<Promise<number>[]> => {
        const cluster = new Cluster(optionsOf(sim, user))
        const links = await Promise.all(range(5).map((lane) => cluster.link(broker, { lane: `${lane}` })))
        return range(count).map(async (at) => {
          const call = { method: 'PUT', path: `/config/${user}-${subjects++}`, body }
          return (await links[at % links.length]!.request('SchemaRegistry', call, REQUEST)).status
        })
      }
      expect(await Promise.all(await change('blogger', 1))).toEqual([200])
      const writer = (await admin.describeTopics(['_schemas']))[0]!.partitions[0]!.leader!
      broker = (await admin.describeCluster()).brokers.find(({ id }) => id !== writer)!
      await test(sim, change, writer)
    },
  )
}

it("a tenant's flood of calls to the schema registry neither rejects nor delays another's call", () =>
  withRegistry(async (_sim, change) => {
    const statuses: number[] = []
    for (const call of await change('blogger', 1100)) void call.then((status) => statuses.push(status))
    expect(await Promise.all(await change('mailer', 1))).toEqual([200])
    expect(statuses).toContain(429)
    expect(statuses.filter((status) => status === 200).length).toBeLessThan(100)
  }))

it("calls that the registry's writer leaves unanswered don't delay those to its successor", () =>
  withRegistry(async (sim, change, writer) => {
    const calls = await change('blogger', 100)
    await Promise.race(calls)
    sim.cutOff(writer)
    expect(new Set(await Promise.all(calls))).toEqual(new Set([200]))
  }))

it('a worker that gets no share session says why', () =>
  simulate({ seed: 1, config: { 'group.share.max.share.sessions': 1 } }, async (sim) => {
    const { bootstrap } = sim
    const warnings: string[] = []
    const log = {
      debug() {},
      info() {},
      error() {},
      warn: (_: object, text: string) => void warnings.push(text),
    }
    await sim.createTopic('emails', { partitions: 1 })
    new Consumer({ bootstrap, group: 'first' }).work('emails', () => {})
    await sim.sleep(5000)
    new Consumer({ bootstrap, group: 'second', log }).work('emails', () => {})
    await sim.sleep(15_000)
    expect(warnings).toEqual([
      expect.stringMatching(/group second is waiting.*group.share.max.share.sessions/),
    ])
  }))

it('the manual lists each of these tables', () => {
  const page = readFileSync(new URL('../../../../docs/operate/tenants.md', import.meta.url), 'utf8')
  expect(TABLES.map(({ name }) => name).filter((name) => !page.includes(`\n| ${name} |`))).toEqual([])
})
