/** Clients choose every text here. None may reach the terminal as a control character, or start a line. */
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { callCli } from '../run-cli.ts'

const hostile = (name) => `${name}\u001b]52;c;x\u0007\u009b2J\u202e\r\nFORGED`
const [group, share, idle, transactionalId, user] = ['g', 's', 'idle', 't', 'u'].map(hostile)
const settings = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' }
const server = await startEmbeddedServer({ settings })
const { bootstrap } = server
const options = {
  bootstrap,
  clientId: hostile('client'),
  log: { debug() {}, info() {}, warn() {}, error() {} },
}
const admin = new Admin(options)
const producer = new Producer(options)
const transactional = new Producer({ ...options, transactionalId })
const consumers = [
  new Consumer({ ...options, group, groupInstanceId: 'one', rack: hostile('rack') }),
  new Consumer({ ...options, group: 'mailer' }),
  new Consumer({ ...options, group: 'failing' }),
]
const ending = Promise.withResolvers()
afterAll(async () => {
  ending.resolve()
  await open
  for (const each of [...consumers, transactional, producer, admin, server]) await each.close()
})

await admin.createTopics(['mails', 'other'].map((name) => ({ name, partitions: 1 })))
const message = {
  key: hostile('key'),
  value: hostile('value'),
  headers: { [hostile('header')]: hostile('text') },
}
await producer.send('mails', message)
await producer.schedule('mails', message, { id: hostile('id'), cron: '0 0 1 1 *' })
const seen = Array.from({ length: 3 }, () => Promise.withResolvers())
consumers[0].run('mails', () => seen[0].resolve(), { from: 'earliest' })
consumers[1].work('mails', () => (seen[1].resolve(), ending.promise))
consumers[2].run('mails', () => Promise.reject(new Error(hostile('error'))), {
  from: 'earliest',
  retry: { attempts: 1, delaysMs: [] },
  onFailure: 'dead-letter',
})
const open = transactional.transaction(async (transaction) => {
  await transaction.send('other', message)
  seen[2].resolve()
  await ending.promise
})
await admin.alterGroupOffsets(idle, [
  { topic: 'mails', partition: 0, offset: 0, metadata: hostile('metadata') },
])
const cluster = new Cluster(options)
await vi.waitFor(async () => {
  const join = {
    groupId: share,
    memberId: hostile('member'),
    memberEpoch: 0,
    subscribedTopicNames: ['mails', hostile('topic')],
  }
  expect((await cluster.requestAny('ShareGroupHeartbeat', join)).errorCode).toBe(0)
}, WAIT_MS)
cluster.close()
await admin.setScramUsers([{ name: user, password: 'secret-enough' }])
await admin.alterClientQuotas([
  { entity: { user, clientId: hostile('client') }, quotas: { producer_byte_rate: 1e6 } },
])
await admin.createAcls(
  [{ principal: `User:${user}`, operation: 'read', resourceType: 'group', resourceName: group }],
  { allowUnmatchable: true },
)
await Promise.all(seen.map(({ promise }) => promise))

const tool = (name, ...args) => ['kafka-tool', `kafka-${name}`, '--bootstrap-server', bootstrap, ...args]
const own = (...args) => [...args, '--bootstrap', bootstrap]
const COMMANDS = [
  own('group', 'list'),
  ...[group, share, idle].map((name) => own('group', 'describe', name)),
  own('group', 'describe', hostile('unknown')),
  own('group', 'alter', share, '--set', 'share.record.lock.duration.ms=20000'),
  own('group', 'reset-offsets', idle, '--topic', 'mails', '--to', 'latest', '--execute'),
  own('group', 'reset-offsets', group, '--topic', 'mails', '--to', 'latest', '--execute'),
  own('group', 'delete-offsets', idle, '--topic', 'other'),
  own('group', 'delete', group),
  own('queue', 'list'),
  own('queue', 'jobs', 'mailer', 'mails', '--state', 'active'),
  own('queue', 'list', group),
  own('schedule', 'list', 'mails'),
  own('schedule', 'cancel', 'mails', hostile('absent')),
  own('dead-letters', 'list', 'failing'),
  own('dead-letters', 'show', 'failing', '0:0'),
  own('consume', 'mails', '--from', 'earliest', '--max', '1', '--format', 'full'),
  own('transaction', 'list'),
  own('transaction', 'describe', transactionalId),
  own('transaction', 'abort', transactionalId),
  own('user', 'list'),
  own('quota', 'list'),
  own('acl', 'list'),
  own('acl', 'check', user, '--operation', 'delete', '--group', group),
  own('acl', 'delete', user),
  tool('consumer-groups', '--list'),
  tool('consumer-groups', '--describe', '--all-groups'),
  tool('consumer-groups', '--describe', '--group', group, '--members'),
  tool('configs', '--describe', '--entity-type', 'users'),
  tool('acls', '--list'),
  own('group', 'delete', idle),
]

test.for(COMMANDS.map((args) => [args.slice(0, 2).join(' '), args]))('%s %$', async ([, args]) => {
  let text = ''
  // The schedule and the dead letter appear a moment after the setup.
  await expect
    .poll(async () => {
      const { stdout, stderr } = await callCli(args)
      return (text = stdout + stderr)
    })
    .toContain('FORGED')
  // oxlint-disable-next-line no-control-regex -- control characters are what this is about
  expect(text).not.toMatch(/[\0-\x08\x0b-\x1f\x7f-\x9f\u202e]|^FORGED/m)
})
