import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { aclText, Admin } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../../../test/rig/free-port.ts'
import { EnforcementWaiter } from '../../../server/src/controller/enforcement-waiter.ts'
import { callCli, type CliResult } from '../run-cli.ts'

const NOTHING = { code: 0, stdout: 'there is nothing to change\n' }
const server = await startEmbeddedServer({
  settings: {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'initial.user.name': 'root',
    'initial.user.password': 'root-secret',
    'super.users': 'User:root',
    'authorizer.class.name': 'StandardAuthorizer',
    'connection.failed.authentication.delay.ms': '0',
  },
})
const adminOf = (username: string, password: string): Admin =>
  new Admin({ bootstrap: server.bootstrap, sasl: { mechanism: 'scram-sha-256', username, password } })
const admin = adminOf('root', 'root-secret')
const folder = mkdtempSync(join(tmpdir(), 'millrace-apply-'))
afterAll(async () => {
  await admin.close()
  await server.close()
  rmSync(folder, { recursive: true })
})

function save(name: string, content: string | Buffer): string {
  const path = join(folder, name)
  writeFileSync(path, content)
  return path
}

const login = save('login', 'sasl.mechanism=SCRAM-SHA-512\nsasl.username=root\nsasl.password=root-secret')

function apply(content: string | Buffer, ...flags: string[]): Promise<CliResult> {
  const file = save('cluster.yaml', content)
  return callCli(['cluster', 'apply', file, '--bootstrap', server.bootstrap, '--config', login, ...flags])
}

const topicNames = async (): Promise<string[]> => (await admin.listTopics()).map(({ name }) => name)
const aclsOf = async (name: string): Promise<string[]> =>
  (await admin.describeAcls({ principal: `User:${name}` })).map(aclText).sort()

async function ownConfigs(name: string): Promise<object> {
  const [{ configs }] = await admin.describeConfigs([{ type: 'topic', name }])
  const own = configs.filter(({ source }) => source === 'dynamic-topic')
  return Object.fromEntries(own.map((entry) => [entry.name, entry.value]))
}

test('a dry run changes nothing, a run makes the same changes, and a second run finds none', async () => {
  save('shop', 'one\n')
  const file = `
topics:
  - name: orders
    partitions: 2
    config: { retention.ms: 9223372036854775807, cleanup.policy: [compact, delete], min.cleanable.dirty.ratio: 1.0 }
users:
  - { name: shop, passwordFile: shop, acls: [{ producer: true, topics: [orders], hosts: ['::1'] }] }`
  const dry = JSON.parse((await apply(file, '--dry-run', '--output', 'json')).stdout)
  expect(dry.changes.map(({ kind }) => kind)).toEqual(['topic', 'acl', 'acl', 'acl', 'user'])
  expect(await topicNames()).not.toContain('orders')
  expect(JSON.parse((await apply(file, '--output', 'json')).stdout)).toEqual({ ...dry, executed: true })
  expect(await ownConfigs('orders')).toMatchObject({ 'retention.ms': '9223372036854775807' })
  expect(await apply(file)).toEqual({ ...NOTHING, stderr: '' })
})

test('a topic grows and changes, but loses nothing that the file merely leaves out', async () => {
  const configs = { 'retention.ms': '-1', 'segment.ms': '60000' }
  await admin.createTopics([{ name: 'audit', configs }, { name: 'unlisted' }])
  const grown = await apply(
    'topics: [{ name: audit, partitions: 3, config: { segment.ms: null, flush.ms: 5 } }]',
  )
  expect(grown.stderr).toContain('keeps its own retention.ms')
  expect(await ownConfigs('audit')).toEqual({ 'retention.ms': '-1', 'flush.ms': '5' })
  expect(await apply('topics: [{ name: audit, partitions: 1, replicationFactor: 3 }]')).toEqual({
    ...NOTHING,
    stderr: expect.stringMatching(/keeps 1 replica.*keeps 3 partitions/s),
  })
  expect(await topicNames()).toContain('unlisted')
})

test('a listed user loses the rights that the file no longer gives, and others keep theirs', async () => {
  const reader = (name: string, topics: string): string =>
    `{ name: ${name}, acls: [{ operations: [read], topics: [${topics}] }] }`
  await apply(`users: [${reader('ann', 'a, b')}, ${reader('bob', 'a')}]`)
  await apply(`users: [${reader('ann', 'b')}]`)
  expect(await aclsOf('ann')).toEqual(['allow read on topic "b" for User:ann'])
  await apply('users: [{ name: ann }]')
  expect(await aclsOf('ann')).toEqual([])
  expect(await aclsOf('bob')).toHaveLength(1)
})

test('advice on an ACL names its user, and is not repeated', async () => {
  const file = 'users: [{ name: dee, acls: [{ consumer: true, topics: [a], groups: [dee] }] }]'
  expect((await apply(file)).stderr).toContain('warning: user dee: ')
  expect(await apply(file)).toEqual({ ...NOTHING, stderr: '' })
})

test('a new denial comes before the new right, and an old one goes after the old right', async () => {
  const allBut = (prefix: string): string =>
    `users: [{ name: eve, acls: [{ operations: [read], topicPrefixes: [${prefix}] }, { deny: true, operations: [all], topics: [${prefix}.cards] }] }]`
  await apply(allBut('old'))
  expect((await apply(allBut('new'))).stdout).toMatch(
    /^add .*deny.*\nadd .*allow.*\ndelete .*allow.*\ndelete .*deny/,
  )
})

test('a password is stored only if it has changed', async () => {
  const file = 'users: [{ name: cy, passwordFile: cy }]'
  save('cy', 'first')
  await apply(file)
  expect(await apply(file)).toMatchObject(NOTHING)
  save('cy', 'second')
  expect((await apply(file)).stdout).toBe('user cy: change the password\nmade 1 change\n')
  await using client = adminOf('cy', 'second')
  await client.connect()
})

test('groups whose retry topics overlap need a rule that separates them', async () => {
  const file = (more: string): string => `
users:
  - { name: pay, acls: [{ consumer: true, topics: [a], groups: [pay] }, ${more}] }
  - { name: secure, acls: [{ consumer: true, topics: [a], groups: [pay.3ds] }] }`
  const refusal = { code: 2, stderr: expect.stringContaining('retryDelays') }
  expect(await apply(file(''))).toMatchObject(refusal)
  expect(
    await apply(file('{ deny: true, operations: [all], topicPrefixes: [retry.pay.3ds.] }')),
  ).toMatchObject({ code: 0 })
  expect(await apply(file(''))).toMatchObject(refusal)
})

test.for([
  ['utf8', '\ufeff{\r\n\t"topics": [{ "name": "utf8" }]\r\n}'],
  ['utf16le', '\ufefftopics:\r\n  - name: utf16le\r\n'],
] as const)('reads a file that Windows has saved as %s', async ([encoding, text]) => {
  await apply(Buffer.from(text, encoding))
  expect(await topicNames()).toContain(encoding)
})

test.for([
  ['- { name: b, partitons: 2 }', /topics\[1\].partitons: there is no such key.*Did you mean partitions/s],
  ['- { name: b, partitions: 0 }', /a whole number from 1/],
  ['- { name: b, replicationFactor: 2 }', /more replicas than there are brokers/],
  ['- { name: b, config: { retention.mss: 1 } }', /retention.mss/],
  ['- { name: b, config: { retention.mss: null } }', /cluster.yaml:3: .*Did you mean retention.ms\?/s],
  ['- name: b\n  config:\n    retention.mss: 1', /cluster.yaml:5: topics\[1\].config.retention.mss: /],
  ['- { name: b, config: { retention.ms:-1 } }', /no such config.*`retention.ms: -1`/s],
  ['- { name: b, config: { retention.ms=1 } }', /no such config.*`retention.ms: 1`/s],
  ['- { name: b, config: { cleanup.policy: compact,delete } }', /config.delete: .*\[one, other\]/s],
  ['- name: b\n  config:\n    retention.ms:-1', /:4: .*a colon and a space/s],
  ['- { name: b, partitions:3 }', /`partitions: 3`/],
  ['- { name: b, partitions }', /partitions: the key has no value/],
  ['- name: b\n  <<:\n    config:\n      segmnt.ms:', /:6: .*Did you mean segment.ms/s],
  ['- { name: b, config: { &k flush.ms: 1, *k : 2 } }', /:3: the key flush.ms is there twice/],
  ['topics: []', /:3: the key topics is there twice/],
  ['quotas:', /:3: quotas: there is no such key/],
  [
    'users:\n- name: a\n  acls:\n  - operations: [read]\n    topics: [a]\n    deny:',
    /:8: .*deny: the key has no value/,
  ],
  ['- { name: early }', /listed twice/],
  ['- { name: 007 }', /Put it in quotes/],
  ['- { name: b', /at line 3/],
  ['- *b', /alias/],
  ['---\nusers: []', /several documents/],
  ['users: [{ name: a, passwordFile: missing }]', /users\[0\]: the file of `passwordFile` can't be read/],
  ['users: [{ name: a, passwordEnv: NOT_SET_ANYWHERE }]', /`passwordEnv` names is not set/],
  ["users: [{ name: '*', passwordFile: login }]", /name can't be empty or \*/],
  [
    'users: [{ name: a, acls: [{ consumer: true, topics: [a] }] }]',
    /acls\[0\]: `consumer` needs a topic and a group/,
  ],
  ['users: [{ name: a, acls: [{ producer: true, topics: [a*] }] }]', /give `topicPrefixes` a/],
  ['users: [{ name: a, acls: [{ operations: [reed], topics: [a] }] }]', /Give some of read/],
  ['users: [{ name: a, acls: [{ producer: true, topics: [a], hosts: [] }] }]', /the list is empty/],
] as const)('changes nothing if the file ends with %s', async ([end, message]) => {
  const { code, stderr } = await apply(`topics:\n- name: early\n${end}`)
  expect(stderr).toMatch(message)
  expect(code).not.toBe(0)
  expect(await topicNames()).not.toContain('early')
})

test.for([[[]], [['--dry-run']]])(
  'rejects an unknown config of an existing topic, also in JSON, with %j',
  async ([flags]) => {
    await apply('topics: [{ name: kept }]')
    for (const value of [null, 1]) {
      const file = JSON.stringify({ topics: [{ name: 'kept', config: { 'retention.mss': value } }] }, null, 1)
      expect(await apply(file, ...flags!)).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/cluster.yaml:6: .*Did you mean retention.ms/s),
      })
    }
  },
)

test('accepts null for a real key, empty lists and merge keys without a warning', async () => {
  const file = `
topics:
  - &base
    name: first
    replicationFactor: null
    config: { retention.ms: null, segment.ms: , cleanup.policy: compact, retention.bytes: -1 }
  - { <<: *base, name: second }
users:`
  expect(await apply(file)).toMatchObject({ code: 0, stderr: '' })
  expect(await ownConfigs('second')).toEqual({ 'cleanup.policy': 'compact', 'retention.bytes': '-1' })
})

test.for([
  ['topics:\n- name: w\n  partitions:', /:3: topics\[0\].partitions: the key has no value/],
  ['topics: [{ name: !env w }]', /:1: Unresolved tag/],
  [
    'topics: [{ name: w, config: { cleanup.policy: compact, retention.ms: 5 } }]',
    /retention.ms: .*no effect/,
  ],
  ['topics: [{ name: w, config: { min.compaction.lag.ms: 5 } }]', /while cleanup.policy is delete/],
  ['topics: [{ name: w, config: { local.retention.ms: 5 } }]', /while remote.storage.enable is false/],
  ['users: [{ name: w, acls: [{ producer: true, topics: [a], retries: false }] }]', /retries: .*no effect/],
  ['users: [{ name: w, acls: [{ producer: true, topics: [a, a] }] }]', /a is listed twice/],
  [
    'users: [{ name: w, acls: [&r { producer: true, topics: [a] }, *r] }]',
    /acls\[1\]: the rule is listed twice/,
  ],
] as const)('warns of the part without effect in %j', async ([file, warning]) => {
  expect(await apply(file, '--dry-run')).toMatchObject({ code: 0, stderr: expect.stringMatching(warning) })
})

test('waits for brokers, but not for ever', async () => {
  const listeners = `127.0.0.1:${await freePort()}`
  const args = ['cluster', 'apply', save('late.yaml', 'topics: [{ name: late }]'), '--bootstrap', listeners]
  const waiting = callCli([...args, '--wait-for-brokers', '1'])
  const late = await startEmbeddedServer({ settings: { listeners } })
  onTestFinished(() => late.close())
  expect(await waiting).toMatchObject({ code: 0 })
  expect(await callCli([...args, '--wait-for-brokers', '2', '--wait-timeout', '0s'])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('error: 1 of 2 brokers are up'),
  })
})

test('a command that finds nothing to revoke fails while a node may lack an earlier revocation', async () => {
  const file = 'users: [{ name: absent, acls: [] }]'
  const deleteAcls = () =>
    callCli(['acl', 'delete', 'absent', '--execute', '--bootstrap', server.bootstrap, '--config', login])
  const absent = 'node 2 is out of contact with the controller'
  const spy = vi
    .spyOn(EnforcementWaiter.prototype, 'wait')
    .mockImplementation(async (revokedOffset) => (revokedOffset >= 0 ? absent : null))
  onTestFinished(() => spy.mockRestore())
  await admin.createAcls([{ principal: 'User:absent', operation: 'describe', resourceType: 'cluster' }])
  for (const result of [await apply(file), await apply(file), await deleteAcls()])
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(absent) })
  expect(await apply(file, '--dry-run')).toMatchObject(NOTHING)
  spy.mockRestore()
  expect(await apply(file)).toMatchObject(NOTHING)
  expect(await deleteAcls()).toMatchObject({ code: 0 })
})
