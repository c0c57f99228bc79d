import { once } from 'node:events'
import { type ClientRequest, get, type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { registryCall } from '../../../../test/rig/registry-call.ts'
import { Admin, type ClientOptions, Cluster } from '../../../client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { startCluster } from '../../src/cluster.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import { keptLog } from '../security/secured-node.ts'

const LISTENER = { 'schema.registry.listeners': '127.0.0.1:0' }
const fixed = (size: number) => ({ schema: JSON.stringify({ type: 'fixed', name: 'F', size }) })

/** @returns the answer's JSON, with its `status` */
function ask(
  url: string | null,
  line: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Record<string, unknown> & { id?: number }> {
  const [method, path] = line.split(' ')
  return new Promise((resolve, reject) => {
    const options = { method, agent: false, headers: { 'content-type': 'application/json', ...headers } }
    request(`${url}${path}`, options, (response) => {
      response.toArray().then((chunks) => {
        const isJson = response.headers['content-type']!.includes('json')
        resolve({ status: response.statusCode, ...(isJson && JSON.parse(chunks.join(''))) })
      }, reject)
    })
      .on('error', reject)
      .end(JSON.stringify(body))
  })
}

async function overTheWire(options: ClientOptions, path: string): Promise<number> {
  const cluster = new Cluster({ ...options, allowAutoTopicCreation: false })
  onTestFinished(() => cluster.close())
  return (await cluster.callRegistry({ method: 'GET', path, body: '' }, cluster.scope())).status
}

test('every broker takes changes and sees them at once, and readers outlast the loss of the log', async () => {
  await using cluster = await startCluster({
    brokers: 3,
    controllers: 1,
    settings: { ...PATIENT, ...LISTENER, 'offsets.topic.replication.factor': 1 },
  })
  const brokers = cluster.nodes.filter(({ role }) => role === 'broker').map(({ server }) => server!)
  const topic = () => brokers[0]!.quorum.image.topics.byName('_schemas')
  const urlOf = (i: number) => brokers[i % 3]!.schemaRegistryUrl
  expect(await ask(urlOf(0), 'GET /schemas/ids/1')).toMatchObject({ error_code: 40403 })
  expect(topic()).toBeUndefined()
  const ids = await Promise.all(
    Array.from({ length: 12 }, async (_, i) => {
      const { id } = await ask(urlOf(i), `POST /subjects/s${i}/versions`, fixed(i))
      expect(await ask(urlOf(i + 1), `GET /schemas/ids/${id}`)).toMatchObject(fixed(i))
      return id
    }),
  )
  expect(new Set(ids).size).toBe(12)

  const { leader } = topic()!.partitions[0]!
  await cluster.stop(leader)
  expect((await ask(urlOf(leader), 'GET /schemas/ids/1')).status).toBe(200)
  let isAnswered = false
  const unknown = ask(urlOf(leader), 'GET /schemas/ids/99').finally(() => (isAnswered = true))
  await ask(urlOf(leader), 'GET /schemas/ids/1')
  expect(isAnswered).toBe(false)
  // Calls that wait leave room for those that need not.
  const crowd = connect(Number(new URL(urlOf(leader)!).port), '127.0.0.1')
  await new Promise((sent) => crowd.write('GET /subjects HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(1000), sent))
  await expect.poll(async () => (await ask(urlOf(leader), 'GET /schemas/ids/1')).status).toBe(200)
  crowd.destroy()
  await cluster.restart(leader)
  expect(await unknown).toMatchObject({ error_code: 40403 })
})

volumeTest('answers that nobody reads are dropped, the oldest first', async () => {
  await using server = await startEmbeddedServer({ settings: LISTENER })
  const url = server.schemaRegistryUrl
  const schema = JSON.stringify({ type: 'fixed', name: 'F', size: 1, doc: 'x'.repeat(900_000) })
  for (let i = 0; i < 16; i++) await ask(url, `POST /subjects/s${i}/versions`, { schema })
  const unread: IncomingMessage[] = []
  onTestFinished(() => unread.forEach((response) => response.destroy()))
  for (let i = 0; i < 10; i++)
    unread.push((await once(get(`${url}/schemas`, { agent: false }), 'response'))[0])
  await expect(unread[0]!.toArray()).rejects.toThrow('aborted')
  expect(JSON.parse((await unread[1]!.toArray()).join(''))).toHaveLength(16)
})

volumeTest('it works with shards and jobs on threads, and on both wires', async () => {
  await using server = await startEmbeddedServer({ settings: { ...LISTENER, shards: 2 } })
  await using admin = new Admin({ bootstrap: server.bootstrap })
  // This takes the first shard.
  await admin.createTopics([{ name: 'orders', partitions: 1 }])
  const versions = `${server.schemaRegistryUrl}/subjects/a/versions`
  expect(await registryCall(versions, {}, fixed(1))).toMatchObject({ id: 1 })
  for (const wire of ['native', 'kafka'] as const)
    expect(await overTheWire({ bootstrap: server.bootstrap, wire }, '/schemas/ids/1')).toBe(200)
})

test.each([false, true])(
  "it writes to another registry's topic only after a takeover: %s",
  async (takeover) => {
    await using server = await startEmbeddedServer({
      settings: { ...LISTENER, 'schema.registry.takeover': takeover },
    })
    const { bootstrap, schemaRegistryUrl: url } = server
    await using admin = new Admin({ bootstrap })
    await using producer = new Producer({ bootstrap, compression: 'gzip' })
    await admin.createTopics([{ name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } }])
    await producer.send('_schemas', { key: '{"keytype":"NOOP","magic":0}', value: null })
    await producer.send('_schemas', {
      key: '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}',
      value: JSON.stringify({ id: 7, ...fixed(1) }),
    })
    expect(await ask(url, 'GET /schemas/ids/7')).toMatchObject(fixed(1))
    expect(await overTheWire({ bootstrap }, '/schemas/ids/7')).toBe(takeover ? 200 : 500)
    expect(await ask(url, 'POST /subjects/b/versions', fixed(2))).toMatchObject(
      takeover
        ? { id: 8 }
        : { error_code: 42205, message: expect.stringContaining('schema.registry.takeover') },
    )
  },
)

test('it warns when its topic is deleted, reuses no id, and stores nothing in one with retention', async () => {
  const log = keptLog()
  await using server = await startEmbeddedServer({ settings: LISTENER, log })
  const url = server.schemaRegistryUrl
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await ask(url, 'POST /subjects/a/versions', fixed(1))
  await admin.deleteTopics(['_schemas'])
  await admin.createTopics([{ name: '_schemas' }])
  expect(await ask(url, 'GET /schemas/ids/1')).toMatchObject({ error_code: 40403 })
  expect(log.text()).toContain('_schemas was deleted')
  expect((await ask(url, 'POST /subjects/a/versions', fixed(1))).message).toContain('cleanup.policy')
  await admin.deleteTopics(['_schemas'])
  expect(await ask(url, 'POST /subjects/a/versions', fixed(2))).toMatchObject({ id: 1_000_001 })
})

test('it reuses no id after its records were deleted', async () => {
  await using server = await startEmbeddedServer({ settings: LISTENER })
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await ask(server.schemaRegistryUrl, 'POST /subjects/a/versions', fixed(1))
  await admin.alterConfigs([{ type: 'topic', name: '_schemas', set: { 'cleanup.policy': 'delete' } }])
  await admin.deleteRecords([{ topic: '_schemas', partition: 0, before: 'end' }])
  await admin.alterConfigs([{ type: 'topic', name: '_schemas', set: { 'cleanup.policy': 'compact' } }])
  expect((await ask(server.schemaRegistryUrl, 'POST /subjects/b/versions', fixed(2))).id).toBeGreaterThan(
    500_000,
  )
})

test("it serves programs under any name, but no other site's page", async () => {
  await using server = await startEmbeddedServer({ settings: LISTENER })
  const statusOf = async (headers: Record<string, string>, body = fixed(1)) =>
    (await ask(server.schemaRegistryUrl, 'POST /subjects/a/versions', body, headers)).status
  expect(await statusOf({ host: 'broker-1:8081' })).toBe(200)
  expect(await statusOf({ host: 'rebound.example', origin: 'http://rebound.example' })).toBe(403)
  expect(await statusOf({ origin: 'http://other.example' })).toBe(403)
  expect(await statusOf({ 'content-type': 'text/plain' })).toBe(415)
  expect(await statusOf({}, { schema: 'x'.repeat(4 * 2 ** 20) })).toBe(413)
})

test('a secured cluster asks for a login, and applies its ACLs over HTTP and the wire', async () => {
  const password = 'canary:pässword'
  const log = keptLog()
  const settings = {
    ...LISTENER,
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:admin',
    'initial.user.name': 'admin',
    'initial.user.password': password,
    'connection.failed.authentication.delay.ms': 0,
  }
  await using server = await startEmbeddedServer({ settings, log })
  const as = (username: string) => ({
    bootstrap: server.bootstrap,
    sasl: { mechanism: 'scram-sha-512', username, password } as const,
  })
  await using admin = new Admin(as('admin'))
  await admin.setScramUsers([{ name: 'ann', password }])
  await admin.createAcls([
    { principal: 'User:ann', operation: 'write', resourceType: 'topic', resourceName: 'orders' },
  ])
  const register = async (login: string, subject: string) => {
    const authorization = `Basic ${Buffer.from(login).toString('base64')}`
    return (
      await ask(server.schemaRegistryUrl, `POST /subjects/${subject}/versions`, fixed(subject.length), {
        authorization,
      })
    ).status
  }
  expect((await ask(server.schemaRegistryUrl, 'GET /subjects')).status).toBe(401)
  expect(await register('ann:wrong', 'orders-value')).toBe(401)
  const many = await Promise.all(
    Array.from({ length: 20 }, () => register(`ann:${password}`, 'orders-value')),
  )
  expect(new Set(many)).toEqual(new Set([200]))
  expect(await register(`ann:${password}`, 'salaries-value')).toBe(403)
  expect(await register(`admin:${password}`, 'salaries-value')).toBe(200)
  expect([
    await overTheWire(as('ann'), '/schemas/ids/1'),
    await overTheWire(as('ann'), '/schemas/ids/2'),
  ]).toEqual([200, 403])
  await admin.deleteScramUsers(['ann'])
  expect(await register(`ann:${password}`, 'orders-value')).toBe(401)
  expect(log.text()).not.toContain('canary')
})

volumeTest("one user's unfinished bodies leave room for another's", async () => {
  const settings = {
    ...LISTENER,
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'initial.user.name': 'admin',
    'initial.user.password': 'secret',
  }
  await using server = await startEmbeddedServer({ settings })
  const sasl = { mechanism: 'scram-sha-512', username: 'admin', password: 'secret' } as const
  await using admin = new Admin({ bootstrap: server.bootstrap, sasl })
  await admin.setScramUsers([{ name: 'ann', password: 'secret' }])
  const as = (user: string) => ({ authorization: `Basic ${btoa(`${user}:secret`)}` })
  const padding = ' '.repeat(4_000_000)
  const uploadAs = (user: string): Promise<number | undefined> =>
    new Promise((resolve) => {
      const options = {
        method: 'POST',
        agent: false,
        headers: { 'content-type': 'application/json', ...as(user) },
      }
      const call = request(`${server.schemaRegistryUrl}/nowhere`, options, ({ statusCode }) =>
        resolve(statusCode),
      )
      call.on('error', () => resolve(undefined)).end(padding)
    })
  const unfinished: ClientRequest[] = []
  // A rejected upload may end with a reset instead of its status.
  while ((await uploadAs('ann')) === 404) {
    expect(unfinished.length).toBeLessThan(20)
    const call = request(`${server.schemaRegistryUrl}/nowhere`, {
      method: 'POST',
      agent: false,
      headers: as('ann'),
    })
    unfinished.push(call.on('error', () => {}))
    await new Promise((resolve) => call.write(padding, resolve))
  }
  expect(unfinished.length).toBeGreaterThan(6)
  expect(await uploadAs('admin')).toBe(404)
  for (const call of unfinished) call.destroy()
})
