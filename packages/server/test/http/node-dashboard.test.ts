import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { createDashboard, type DashboardOptions } from '@millrace/dashboard'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { AUDIENCE, ISSUER, TokenIssuer } from '../../../../test/rig/token-issuer.ts'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { Admin, type NewAcl } from '../../../client/src/index.ts'
import { actionPath } from '../../../dashboard/src/shared/action-view.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import type { RunningServer } from '../../src/server.ts'
import { CA, keptLog, SSL_NODE, temporaryFolder } from '../security/secured-node.ts'
import { Visitor } from './visitor.ts'

const PASSWORD = 'canary-password'
const ADMIN = { mechanism: 'scram-sha-256', username: 'admin', password: PASSWORD } as const
const AUTHORIZER = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:admin' }
const log = keptLog()
let server: RunningServer
let admin: Admin
let bootstrap: string

beforeAll(async () => {
  const settings = {
    ...SSL_NODE,
    ...AUTHORIZER,
    // The open listener for other nodes must never be a way in.
    listeners: 'PLAINTEXT://127.0.0.1:0,SASL_SSL://127.0.0.1:0',
    'http.listeners': 'HTTPS://127.0.0.1:0',
    'initial.user.name': 'admin',
    'initial.user.password': PASSWORD,
    'connection.failed.authentication.delay.ms': 0,
  }
  server = await startEmbeddedServer({ settings, log })
  const { host, port } = [...server.quorum.image.brokers.values()][0]!.endpoints[1]!
  bootstrap = `${host}:${port}`
  admin = new Admin({ bootstrap, tls: { ca: CA }, sasl: ADMIN })
  await admin.createTopics([{ name: 'orders' }, { name: 'salaries' }])
  await admin.alterGroupOffsets('shipping', [{ topic: 'orders', partition: 0, offset: 0 }])
  await admin.alterGroupOffsets('payroll', [{ topic: 'salaries', partition: 0, offset: 0 }])
})

afterAll(async () => {
  await admin.close()
  await server.close()
  expect(log.text()).not.toContain(PASSWORD)
})

afterEach(() => void vi.restoreAllMocks())

/** Moves the wall clock, by which sessions age. */
function pass(ms: number): void {
  const aheadMs = Date.now() + ms - new Date().getTime()
  vi.spyOn(Date, 'now').mockImplementation(() => new Date().getTime() + aheadMs)
}

async function loggedIn(user: string, url = server.httpUrl!): Promise<Visitor> {
  const visitor = new Visitor(url)
  expect((await visitor.logIn({ user, password: PASSWORD }))[0]).toBe(200)
  return visitor
}

async function newUser(name: string, ...acls: Omit<NewAcl, 'principal'>[]): Promise<Visitor> {
  await admin.setScramUsers([{ name, password: PASSWORD, mechanisms: ['scram-sha-256'] }])
  if (acls.length > 0) await admin.createAcls(acls.map((acl) => ({ ...acl, principal: `User:${name}` })))
  return await loggedIn(name)
}

const READS_ORDERS = { operation: 'read', resourceType: 'topic', resourceName: 'orders' } as const
const probe = (visitor: Visitor) => visitor.ask('/dashboard/topic', { topic: 'orders' })
const refusalsOf = (user: string): string[] =>
  log
    .text()
    .split('\n')
    .filter((line) => line.startsWith('rejected a request') && line.includes(`User:${user}"`))

describe('the dashboard of a secured cluster', () => {
  test('needs both the cookie and the key of a session', async () => {
    const visitor = new Visitor(server.httpUrl!)
    expect((await visitor.ask('/'))[0]).toBe(200)
    expect(await visitor.ask('/dashboard/cluster')).toEqual([
      401,
      expect.stringContaining('"methods":["password"]'),
    ])
    expect((await visitor.ask(actionPath('create-topic'), {}))[0]).toBe(401)
    const { cookie, key, setCookie } = await loggedIn('admin')
    const port = server.httpListener!.split(':')[1]
    expect(setCookie).toMatch(
      new RegExp(`^millrace-session-${port}=[\\w-]{43}; .*HttpOnly; SameSite=Strict; Secure$`),
    )
    for (const half of [{ cookie }, { key }])
      expect((await probe(Object.assign(new Visitor(visitor.url), half)))[0]).toBe(401)
    Object.assign(visitor, { cookie, key })
    expect((await probe(visitor))[0]).toBe(200)
    await visitor.ask('/dashboard/logout', {})
    expect(await probe(visitor)).toEqual([401, expect.stringContaining('logged out')])
  })

  test('shows each user only their own, and polls for nothing that is forbidden', async () => {
    const boss = await loggedIn('admin')
    const topic = { topic: 'bonuses', partitions: 1, replicationFactor: 1 }
    expect((await boss.ask(actionPath('create-topic'), topic))[0]).toBe(200)
    expect(log.text()).toMatch(/made a change .*User:admin.*Created bonuses/)
    expect(JSON.stringify(await boss.watch())).toMatch(/^(?=.*salaries)(?=.*payroll)(?=.*Created bonuses)/)
    const ann = await newUser('ann', READS_ORDERS, {
      operation: 'read',
      resourceType: 'group',
      resourceName: 'shipping',
    })
    const updates = await ann.watch()
    expect(JSON.stringify(updates)).toContain('shipping')
    expect(JSON.stringify(updates)).not.toMatch(/salaries|payroll|bonuses|canary/)
    expect(updates.at(-1)!.cluster).toMatchObject({
      level: 'good',
      controllers: [],
      security: { user: 'ann' },
    })
    expect(updates.flatMap(({ topics }) => topics)[0]!.forbidden).toContain('Write')
    expect(refusalsOf('ann')).toEqual([])
    const record = { topic: 'orders', value: 'x' }
    expect(await ann.ask(actionPath('send-record'), record)).toEqual([
      403,
      expect.stringContaining('AUTHORIZATION'),
    ])
    expect(log.text()).toMatch(/action of the dashboard failed .*User:ann/)
    expect((await ann.ask('/dashboard/read-record', { topic: 'salaries', partition: 0, offset: 0 }))[0]).toBe(
      403,
    )
  })

  test('leaves out the groups that a user may list but not describe', async () => {
    const bob = await newUser('bob', {
      operation: 'describe',
      resourceType: 'cluster',
      resourceName: 'kafka-cluster',
    })
    expect((await bob.watch()).at(-1)!.cluster).toMatchObject({ level: 'good', problems: [] })
    const refusals = async () =>
      /^millrace_permission_refusals_total.* (\d+)$/m.exec((await bob.ask('/metrics'))[1])![1]
    const before = await refusals()
    await bob.watch()
    expect(await refusals()).toBe(before)
  })

  test('slows down failed logins', async () => {
    await newUser('eve')
    const visitor = new Visitor(server.httpUrl!)
    // The clock stands still, so that a busy machine can't outlast the wait.
    vi.spyOn(Date, 'now').mockReturnValue(Date.now())
    for (let guess = 0; guess < 3; guess++)
      expect((await visitor.logIn({ user: 'eve', password: 'no' }))[0]).toBe(401)
    expect((await visitor.logIn({ user: 'eve', password: PASSWORD }))[0]).toBe(429)
    expect((await visitor.logIn({ user: PASSWORD, password: 'swapped' }))[0]).toBe(401)
    pass(1000)
    await loggedIn('eve')
  })

  test('ends a session when its password changes, and its stream when its user is deleted', async () => {
    const [cat, dan] = [await newUser('cat'), await newUser('dan')]
    const stream = (await dan.open('/dashboard/cluster')).on('error', () => {}).resume()
    const ended = new Promise((resolve) => stream.on('close', resolve))
    await admin.setScramUsers([{ name: 'cat', password: 'new', mechanisms: ['scram-sha-256'] }])
    await admin.deleteScramUsers(['dan'])
    expect(await probe(cat)).toEqual([401, expect.stringContaining('no longer accepts your password')])
    await ended
    expect((await probe(dan))[0]).toBe(401)
  })

  test('forgets what a session has read with an ACL that is deleted', async () => {
    const hal = await newUser('hal', READS_ORDERS)
    expect(JSON.stringify(await hal.watch())).toContain('orders')
    await admin.deleteAcls([{ principal: 'User:hal' }])
    const stream = await hal.open('/dashboard/cluster')
    const [first] = (await once(stream, 'data')) as [Buffer]
    stream.destroy()
    expect(String(first)).not.toContain('orders')
  })

  test('refuses a user whose ACLs name a host, also in a running session', async () => {
    const fay = await newUser('fay')
    await admin.createAcls([{ ...READS_ORDERS, principal: 'User:fay', host: '127.0.0.1' }])
    expect(await probe(fay)).toEqual([401, expect.stringContaining('names a host')])
    expect(await fay.logIn({ user: 'fay', password: PASSWORD })).toEqual([
      403,
      expect.stringContaining('names a host'),
    ])
  })

  volumeTest('limits the sessions of a user, and leaves those of others', async () => {
    const [boss, first] = [await loggedIn('admin'), await newUser('gus')]
    for (let more = 0; more < 8; more++) await loggedIn('gus')
    expect(await probe(first)).toEqual([401, expect.stringContaining('make room')])
    expect((await probe(boss))[0]).toBe(200)
  })

  test.for([
    ['only client certificates', { ...SSL_NODE, 'ssl.client.auth': 'required' }],
    ['optional client certificates', { ...SSL_NODE, 'ssl.client.auth': 'requested' }],
    ['only an authorizer', AUTHORIZER],
  ] as const)('says what to enable if there are %s', async ([, settings]) => {
    await using other = await startEmbeddedServer({
      settings: { ...settings, 'http.listeners': '127.0.0.1:0' },
    })
    const answer = await new Visitor(other.httpUrl!).ask('/dashboard/cluster')
    expect(answer).toEqual([401, expect.stringContaining('Add a SASL_SSL listener')])
  })

  test('takes a token where only OAUTHBEARER is offered', async () => {
    using folder = temporaryFolder()
    const [issuer, keys] = [new TokenIssuer('one'), join(folder.path, 'keys.json')]
    writeFileSync(keys, TokenIssuer.keySet(issuer))
    const settings = {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'http.listeners': '127.0.0.1:0',
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': pathToFileURL(keys).href,
      'sasl.oauthbearer.expected.issuer': ISSUER,
      'sasl.oauthbearer.expected.audience': AUDIENCE,
    }
    await using other = await startEmbeddedServer({ settings })
    const visitor = new Visitor(other.httpUrl!)
    expect(await probe(visitor)).toEqual([401, expect.stringContaining('"methods":["token"]')])
    const claims = { exp: Math.floor(Date.now() / 1000) + 3600 }
    for (const token of [new TokenIssuer('one').token(claims), 'not a token'])
      expect((await visitor.logIn({ token }))[0]).toBe(401)
    expect((await visitor.logIn({ token: issuer.token(claims) }))[0]).toBe(200)
    expect((await visitor.watch()).at(-1)!.cluster.security).toMatchObject({
      user: 'ann',
      mechanism: 'OAUTHBEARER',
    })
  })

  test('is open on a cluster that only encrypts', async () => {
    await using other = await startEmbeddedServer({
      settings: { ...SSL_NODE, 'http.listeners': '127.0.0.1:0' },
    })
    expect((await new Visitor(other.httpUrl!).watch()).at(-1)!.cluster.level).toBe('good')
  })
})

describe('a standalone dashboard', () => {
  const mechanisms = ['SCRAM-SHA-256']

  async function serve(options: Partial<DashboardOptions>, remoteAddress = '127.0.0.1'): Promise<string> {
    const dashboard = createDashboard({ bootstrap, tls: { ca: CA }, ...options })
    const http = createServer((request, response) => {
      Object.defineProperty(request.socket, 'remoteAddress', { value: remoteAddress })
      void dashboard.handle(request, response)
    })
    await once(http.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => dashboard.close().finally(() => http.close()))
    return `http://127.0.0.1:${(http.address() as AddressInfo).port}`
  }

  test('can act as one fixed user', async () => {
    expect((await probe(new Visitor(await serve({ sasl: ADMIN }))))[0]).toBe(200)
  })

  test('takes no password over plain HTTP from another machine, unless allowed', async () => {
    const visitor = new Visitor(await serve({ login: { mechanisms } }, '192.0.2.1'))
    expect(await probe(visitor)).toEqual([401, expect.stringContaining('"methods":[]')])
    expect(await visitor.logIn({ user: 'admin', password: PASSWORD })).toEqual([
      403,
      expect.stringContaining('HTTPS'),
    ])
    await loggedIn('admin', await serve({ login: { mechanisms, allowInsecure: true } }, '192.0.2.1'))
  })

  test('stays read-only after a login, and ends idle and old sessions', async () => {
    const url = await serve({ login: { mechanisms, idleMs: 600_000, maxMs: 1_000_000 }, readOnly: true })
    const [busy, idle] = [await loggedIn('admin', url), await loggedIn('admin', url)]
    expect(await busy.ask(actionPath('delete-topic'), {})).toEqual([
      403,
      expect.stringContaining('read-only'),
    ])
    const statuses: number[] = []
    for (const visitors of [[busy], [busy, idle], [busy]]) {
      pass(400_000)
      for (const visitor of visitors) statuses.push((await probe(visitor))[0])
    }
    expect(statuses).toEqual([200, 200, 401, 401])
  })
})
