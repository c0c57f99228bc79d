/**
 * ACLs in a cluster of one controller and two brokers that log in to each other. Which permission each API needs is in
 * test/oracle/permissions.test.ts.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { Admin, type NewAcl } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { ErrorCode, errorCodesIn } from '@millrace/protocol'
import { type RunningNode, startCluster } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { loadSettings, TEST_SETTINGS } from '../../packages/server/src/embedded-server.ts'
import { startConfiguredNode } from '../../packages/server/src/server.ts'
import { freePort } from '../rig/free-port.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { RawConnection, type RawWire } from '../rig/raw-connection.ts'
import { logIn } from '../rig/raw-login.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const PASSWORD = 'the same for all'
const CONTROLLER = 101
const USERS = ['ann', 'bob', 'nobody', "o'hara", 'known-to-brokers', 'stranger']
const POLL = { timeout: WAIT_MS, interval: 5 }

const folder = mkdtempSync(join(tmpdir(), 'millrace-permissions-'))
const ports = new Map<number, number>()
const nodes = new Map<number, RunningNode>()
const logged: Record<string, unknown>[] = []
let httpPort: number
let admin: Admin

function logOf(node: number): Logger {
  const add = (fields: object, message: string): void => void logged.push({ ...fields, node, message })
  return { ...silentLog, warn: add, error: add, child: () => logOf(node) }
}

async function start(id: number, changes: object = {}, signal?: AbortSignal): Promise<void> {
  if (!ports.has(id)) ports.set(id, await freePort())
  const isController = id === CONTROLLER
  const settings = {
    ...TEST_SETTINGS,
    'node.id': id,
    'log.dirs': join(folder, String(id)),
    'process.roles': isController ? 'controller' : 'broker',
    'controller.quorum.voters': `${CONTROLLER}@127.0.0.1:${ports.get(CONTROLLER)}`,
    listeners: `${isController ? 'CONTROLLER' : 'SASL_PLAINTEXT'}://127.0.0.1:${ports.get(id)}`,
    'listener.security.protocol.map': 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'sasl.node.username': 'node',
    'sasl.node.password': 'only for nodes',
    'initial.user.name': 'admin',
    'initial.user.password': PASSWORD,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': isController ? 'User:admin' : 'User:admin; User:known-to-brokers',
    // The nodes share a thread, which a busy machine may hold up.
    ...PATIENT,
    ...changes,
  }
  nodes.set(id, await startConfiguredNode(await loadSettings({ settings }), logOf(id), { signal }))
}

const as = (username: string) => ({
  bootstrap: `127.0.0.1:${ports.get(1)}`,
  sasl: { mechanism: 'scram-sha-256', username, password: PASSWORD } as const,
})

async function connect(id: number, user: string, wire: RawWire = 'kafka'): Promise<RawConnection> {
  const connection = await RawConnection.open(ports.get(id)!, wire)
  await logIn(connection, user, PASSWORD)
  return connection
}

function acl(
  user: string,
  operation: NewAcl['operation'],
  resourceType: NewAcl['resourceType'],
  resourceName: string,
): NewAcl {
  return { principal: `User:${user}`, operation, resourceType, resourceName }
}

async function describeError(connection: RawConnection, name: string): Promise<number> {
  return (await connection.request('Metadata', 9, { topics: [{ name }], allowAutoTopicCreation: false }))
    .topics[0]!.errorCode
}

const fetchOf = (topic: string, maxWaitMs: number) => ({
  maxWaitMs,
  minBytes: 1,
  topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0 as never, partitionMaxBytes: 1024 }] }],
})

beforeAll(async () => {
  httpPort = await freePort()
  await start(CONTROLLER)
  await Promise.all([start(1, { 'http.listeners': `127.0.0.1:${httpPort}` }), start(2)])
  admin = new Admin(as('admin'))
  await admin.setScramUsers(
    USERS.map((name) => ({ name, password: PASSWORD, mechanisms: ['scram-sha-256'] })),
  )
  await admin.createTopics([
    { name: 'orders', partitions: 2, replicationFactor: 2, configs: { 'min.insync.replicas': '2' } },
    { name: 'quiet', assignments: [[1]] },
  ])
})

afterAll(async () => {
  await admin.close()
  for (const id of [2, 1, CONTROLLER]) await nodes.get(id)?.close()
  rmSync(folder, { recursive: true })
})

it('clients with only their own ACLs use transactions and groups, while the nodes replicate and make their own topics', async () => {
  await admin.createAcls([
    acl('ann', 'write', 'topic', 'orders'),
    acl('ann', 'write', 'transactional-id', 'shop'),
    acl('bob', 'read', 'topic', 'orders'),
    acl('bob', 'read', 'group', 'billing'),
  ])
  await using producer = new Producer({ ...as('ann'), transactionalId: 'shop' })
  await producer.transaction(async (transaction) => {
    for (const partition of [0, 1]) await transaction.send('orders', { value: 'paid', partition })
  })
  await using consumer = new Consumer({ ...as('bob'), group: 'billing' })
  const partitions: number[] = []
  for await (const { partition } of consumer.subscribe('orders', { from: 'earliest' }))
    if (partitions.push(partition) === 2) break
  expect(partitions.toSorted((a, b) => a - b)).toEqual([0, 1])
  expect(logged.filter(({ principal }) => principal !== undefined)).toEqual([])
})

it('every broker enforces a change of ACLs by the time that it is answered', async () => {
  using first = await connect(1, 'ann')
  using second = await connect(2, 'ann', 'native')
  const errors = () => Promise.all([first, second].map((connection) => describeError(connection, 'quiet')))
  for (let round = 0; round < 5; round++) {
    await admin.createAcls([acl('ann', 'describe', 'topic', 'quiet')])
    expect(await errors()).toEqual([0, 0])
    await admin.deleteAcls([acl('ann', 'describe', 'topic', 'quiet')])
    expect(await errors()).toEqual([29, 29])
  }
})

it('a fetch that waits gets no record that was written after its ACL was deleted', async () => {
  await admin.createAcls([acl('bob', 'read', 'topic', 'quiet')])
  using connection = await connect(1, 'bob', 'native')
  connection.send(connection.encode('Fetch', 12, fetchOf('quiet', 100_000)))
  // The native wire answers out of order, so this answer shows that the fetch has arrived and waits.
  expect(await describeError(connection, 'quiet')).toBe(0)
  await admin.deleteAcls([acl('bob', 'read', 'topic', 'quiet')])
  await using producer = new Producer(as('admin'))
  await producer.send('quiet', { value: 'too late' })
  const { responses } = await connection.response('Fetch', 12)
  expect(responses[0]!.partitions).toMatchObject([{ errorCode: 29, records: Buffer.alloc(0) }])
})

describe('a forwarded request', () => {
  it("is checked by the controller too, with its caller's principal and host", async () => {
    await using caller = new Admin(as('known-to-brokers'))
    const create = () => caller.createTopics([{ name: 'forwarded', replicationFactor: 1 }])
    const right = acl('known-to-brokers', 'create', 'topic', 'forwarded')
    await admin.createAcls([{ ...right, host: '127.0.0.2' }])
    await expect(create()).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
    const refusal = {
      node: CONTROLLER,
      principal: 'User:known-to-brokers',
      host: '127.0.0.1',
      operation: 'Create',
      resourceName: 'forwarded',
    }
    expect(logged).toContainEqual(expect.objectContaining(refusal))
    await admin.createAcls([{ ...right, host: '::ffff:127.0.0.1' }])
    expect(await create()).toMatchObject([{ name: 'forwarded' }])
  })

  it('creates a topic that a producer names only if the producer may create it', async () => {
    await admin.createAcls([acl('ann', 'write', 'topic', 'fresh')])
    using connection = await connect(1, 'ann')
    const ask = async () =>
      (await connection.request('Metadata', 9, { topics: [{ name: 'fresh' }] })).topics[0]!.errorCode
    expect(await ask()).toBe(29)
    expect(await describeError(connection, 'fresh')).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    await admin.createAcls([acl('ann', 'create', 'topic', 'fresh')])
    await expect.poll(ask, POLL).toBe(0)
  })
})

it.for([2, -2])('a client that may read a topic gets no session as its replica %i', async (replicaId) => {
  await admin.createAcls([acl('bob', 'read', 'topic', 'orders')])
  using connection = await connect(1, 'bob', 'native')
  const { clusterId, quorum } = nodes.get(1)!
  const topics = [{ ...fetchOf('orders', 0).topics[0]!, topicId: quorum.image.topics.byName('orders')!.id }]
  const replicaState = {
    replicaId: replicaId as never,
    replicaEpoch: quorum.image.brokers.get(2 as never)!.epoch,
  }
  const response = await connection.request('Fetch', 17, {
    maxWaitMs: 0,
    minBytes: 0,
    clusterId,
    replicaState,
    topics,
  })
  expect(errorCodesIn('Fetch', response)).toEqual([ErrorCode.CLUSTER_AUTHORIZATION_FAILED])
})

it('a restarted broker never serves by an ACL that was deleted while it was down', async () => {
  await admin.createAcls([acl('ann', 'describe', 'topic', 'quiet')])
  await nodes.get(2)!.close()
  await admin.deleteAcls([acl('ann', 'describe', 'topic', 'quiet')])
  const starting = start(2)
  const firstAnswer = async (): Promise<number> => {
    using connection = await connect(2, 'ann')
    return await describeError(connection, 'quiet')
  }
  // The poll repeats while the connection fails, and ends with the first answer.
  const answers: number[] = []
  await expect.poll(async () => answers.push(await firstAnswer()), POLL).toBe(1)
  await starting
  expect(answers).toEqual([29])
})

it('a node with another principal is refused, and both logs say which key to set', async () => {
  const givenUp = new AbortController()
  const starting = start(
    3,
    { 'sasl.node.username': 'stranger', 'sasl.node.password': PASSWORD },
    givenUp.signal,
  )
  const hasAdvice = (id: number) =>
    logged.some((line) => line['node'] === id && JSON.stringify(line).includes('super.users'))
  await expect.poll(() => [hasAdvice(3), hasAdvice(CONTROLLER)], POLL).toEqual([true, true])
  givenUp.abort(new Error('given up'))
  await expect(starting).rejects.toThrow('given up')
})

describe('a refused client fails at once, and names the ACL that it lacks', () => {
  const advice = (user: string, rights: string) => `millrace acl add ${user} --operation ${rights}`

  it('a producer', async () => {
    await using blind = new Producer({ ...as("o'hara"), enableIdempotence: false })
    await expect(blind.send('orders', { value: 'v' })).rejects.toThrow(
      advice(String.raw`'User:o'\''hara'`, 'write,create --topic=orders'),
    )
    await admin.createAcls([
      acl('ann', 'describe', 'topic', 'forwarded'),
      acl('ann', 'write', 'topic', 'orders'),
    ])
    await using seeing = new Producer(as('ann'))
    await expect(seeing.send('forwarded', { value: 'v' })).rejects.toThrow(
      advice('User:ann', 'write --topic=forwarded'),
    )
    await using transactional = new Producer({ ...as('ann'), transactionalId: 'bank' })
    const transaction = transactional.transaction((each) => each.send('orders', { value: 'v' }))
    await expect(transaction).rejects.toThrow(advice('User:ann', 'write --transactional-id=bank'))
  })

  it('a consumer', async () => {
    await admin.createAcls([
      acl('bob', 'read', 'group', 'billing'),
      acl('bob', 'read', 'topic', 'orders'),
      acl('bob', 'describe', 'topic', 'quiet'),
    ])
    const read = async (group: string, topic: string): Promise<void> => {
      await using consumer = new Consumer({ ...as('bob'), group })
      for await (const _ of consumer.subscribe(topic, { from: 'earliest' })) return
    }
    await expect(read('audit', 'orders')).rejects.toThrow(advice('User:bob', 'read --group=audit'))
    await expect(read('billing', 'fresh')).rejects.toThrow(advice('User:bob', 'read --topic=fresh'))
    await expect(read('billing', 'quiet')).rejects.toThrow(advice('User:bob', 'read --topic=quiet'))
  })

  it('an administrator, whose refusals are counted', async () => {
    const refusals = async (): Promise<number> => {
      const text = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text()
      return Number(/^millrace_permission_refusals_total (\d+)/m.exec(text)![1])
    }
    await using caller = new Admin(as('nobody'))
    await expect(caller.deleteTopics(['orders'])).rejects.toThrow(
      advice('User:nobody', 'delete --topic=orders'),
    )
    await expect(caller.describeAcls()).rejects.toThrow(advice('User:nobody', 'describe --cluster'))
    const before = await refusals()
    using connection = await connect(1, 'nobody')
    await describeError(connection, 'orders')
    expect(await refusals()).toBe(before + 1)
  })
})

it('on PLAINTEXT, nodes work together without being super users, and anonymous clients need ACLs', async () => {
  const settings = {
    'authorizer.class.name': 'AclAuthorizer',
    'allow.everyone.if.no.acl.found': true,
    ...PATIENT,
  }
  await using cluster = await startCluster({ controllers: 1, brokers: 2, settings })
  await using anonymous = new Admin({ bootstrap: cluster.bootstrap })
  await anonymous.createTopics([
    { name: 'orders', replicationFactor: 2, configs: { 'min.insync.replicas': '2' } },
  ])
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.send('orders', { value: 'replicated' })
  await anonymous.createAcls([acl('ann', 'all', 'topic', 'orders')])
  await expect(producer.send('orders', { value: 'v' })).rejects.toThrow(
    'millrace acl add USER --operation write',
  )
  await expect(anonymous.createPartitions([{ name: 'orders', totalPartitions: 2 }])).rejects.toMatchObject({
    code: 'TOPIC_AUTHORIZATION_FAILED',
  })
})
