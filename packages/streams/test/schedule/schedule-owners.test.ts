/** The owners of recurring schedules, against a broker with users and ACLs in virtual time. */
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { simulate } from '../../../testkit/src/index.ts'
import { formatEntry, parseTimer } from '../../src/schedule/stored-entries.ts'

const config = {
  'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'node-secret',
  'initial.user.name': 'root',
  'initial.user.password': 'root-secret',
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:root',
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
}
const SCHEDULE_TOPIC = 'millrace-schedule.mails'
const YEARLY = '0 9 1 7 *'

const aclsOf = (user) =>
  ['mails', 'millrace-schedule.mails'].flatMap((resourceName) =>
    ['write', 'create', 'describe-configs'].map((operation) => ({
      principal: `User:${user}`,
      resourceType: 'topic',
      patternType: 'prefixed',
      resourceName,
      operation,
    })),
  )

function withOwners(test, settings = {}) {
  return simulate({ seed: 1, brokers: 1, config: { ...config, ...settings } }, async (sim) => {
    const warnings = []
    const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
    const as = (username) => ({
      bootstrap: sim.bootstrap,
      log,
      sasl: { mechanism: 'scram-sha-256', username, password: `${username}-secret` },
    })
    const admin = new Admin(as('root'))
    const consumer = new Consumer(as('root'))
    const addUser = (name) => admin.setScramUsers([{ name, password: `${name}-secret` }])
    await admin.createTopics(['mails', 'mails2'].map((name) => ({ name, partitions: 1 })))
    for (const name of ['shop', 'blog']) await addUser(name)
    await admin.createAcls([...aclsOf('shop'), ...aclsOf('blog')])
    const read = (topic) => Array.fromAsync(consumer.read(topic, { from: 'earliest', until: 'end' }))
    await test({
      as,
      admin,
      addUser,
      consumer,
      warnings,
      read,
      shop: new Producer(as('shop')),
      blog: new Producer(as('blog')),
      scheduled: consumer.scheduled('mails'),
      wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
      setQuota: (rate) =>
        admin.alterClientQuotas([{ entity: { user: 'shop' }, quotas: { producer_byte_rate: rate } }]),
      dueTimes: async (id) =>
        (await read('mails'))
          .filter((message) => message.header('millrace.schedule.id') === id)
          .map((message) => Number(message.header('millrace.schedule.due'))),
    })
  })
}

const ownersOf = (listed) => Object.fromEntries(listed.map(({ id, owner }) => [id, owner]))
const gapsOf = (times) => times.slice(1).map((time, index) => time - times[index])

it('the broker names the owner, whatever the call claims, and schedules are listed and cancelled by it', () =>
  withOwners(async ({ as, shop, blog, consumer, scheduled, read, wait }) => {
    await shop.schedule('mails', { value: 'x' }, { cron: YEARLY, id: 'own' })
    await blog.schedule('mails', { value: 'x' }, { delayMs: 3_600_000, id: 'once' })
    await blog.schedule('mails', { value: 'x' }, { everyMs: 1000, id: 'other' })
    const forged = { key: 'millrace.schedule.owner', value: '{"principal":"User:blog"}' }
    for (const [id, compression, field, claims, bytes] of [
      ['omitted', 'none', 'cron', [], 1],
      ['forged', 'gzip', 'cron', [forged], 1],
      ['escaped', 'none', '\\u0063ron', [forged], 1],
      ['large', 'none', 'cron', [], 300_000],
      ['inflated', 'gzip', 'cron', [forged], 300_000],
    ] as const) {
      await using raw = new Producer({ ...as('shop'), compression, wire: 'kafka' })
      const headers = [{ key: 'millrace.schedule', value: `{"${field}":"${YEARLY}"}` }, ...claims]
      await raw.send(SCHEDULE_TOPIC, { key: id, value: 'x'.repeat(bytes), headers, partition: 0 })
    }
    const ids = ['escaped', 'forged', 'inflated', 'large', 'omitted', 'own']
    const owned = Object.fromEntries(ids.map((id) => [id, 'User:shop']))
    expect(ownersOf(await scheduled.list({ owner: 'shop' }))).toEqual(owned)
    await consumer.runScheduler('mails').ready
    await wait(5000)
    expect(ownersOf(await scheduled.list())).toEqual({ ...owned, once: 'User:blog', other: 'User:blog' })
    expect(await scheduled.cancelByOwner('User:shop')).toEqual(ids)
    expect(ownersOf(await scheduled.list())).toEqual({ once: 'User:blog', other: 'User:blog' })
    const [{ headers }] = await read('mails')
    expect(headers.map(({ key }) => key)).toEqual(['millrace.schedule.id', 'millrace.schedule.due'])
  }))

volumeTest("a revoked user's single messages are still sent, unless they are cancelled by owner", () =>
  withOwners(async ({ as, admin, shop, blog, consumer, scheduled, read, wait }) => {
    await shop.schedule('mails', { value: 'soon' }, { delayMs: 20_000, id: 'soon' })
    await shop.schedule('mails', { value: 'x' }, { cron: YEARLY, id: 'yearly' })
    await blog.schedule('mails', { value: 'other' }, { delayMs: 60_000, id: 'other' })
    await using raw = new Producer({ ...as('shop'), wire: 'kafka' })
    const call = { 'millrace.schedule': JSON.stringify({ at: Date.now() + 50_000 }) }
    const forged = { ...call, 'millrace.schedule.owner': '{"principal":"User:blog"}' }
    for (const [key, headers] of Object.entries({ omitted: call, forged }))
      await raw.send(SCHEDULE_TOPIC, { key, value: key, headers, partition: 0 })
    const idsOf = async (filter) => (await scheduled.list(filter)).map(({ id }) => id).sort()
    expect(await idsOf({ owner: 'shop' })).toEqual(['forged', 'omitted', 'soon', 'yearly'])
    await admin.deleteAcls([{ principal: 'User:shop' }])
    await consumer.runScheduler('mails').ready
    await wait(25_000)
    expect(await idsOf({ owner: 'shop', recurring: false })).toEqual(['forged', 'omitted'])
    expect(await idsOf({ recurring: true })).toEqual(['yearly'])
    expect(await scheduled.cancelByOwner('shop')).toEqual(['yearly'])
    expect(await scheduled.cancelByOwner('shop', { includeSingle: true })).toEqual(['forged', 'omitted'])
    await wait(45_000)
    expect((await read('mails')).map(({ value, headers }) => [String(value), headers.length])).toEqual([
      ['soon', 2],
      ['other', 2],
    ])
  }),
)

it('a schedule that alone exceeds the quota causes a warning at the call, and a short burst each day does not', () =>
  withOwners(async ({ shop, blog, setQuota, warnings }) => {
    await setQuota(10_000)
    const record = { value: 'x'.repeat(30_000) }
    for (const timing of [{ cron: '0-9 0 9 * * *' }, { everyMs: 3100 }])
      await shop.schedule('mails', record, { ...timing, id: 'a' })
    await blog.schedule('mails', record, { everyMs: 100, id: 'b' })
    expect(warnings).toEqual([])
    await shop.schedule('mails', record, { cron: '* * * * * *', id: 'a' })
    await shop.schedule('mails2', record, { everyMs: 2500, id: 'a' })
    expect(warnings).toEqual(Array(2).fill(expect.stringContaining('millrace quota set')))
  }))

volumeTest(
  "a later quota bounds the schedules of all topics and client ids together, and leaves another owner's on time",
  () =>
    withOwners(async ({ as, blog, consumer, scheduled, read, wait, setQuota, dueTimes, warnings }) => {
      for (let index = 0; index < 8; index++) {
        await using producer = new Producer({ ...as('shop'), clientId: `app-${index}` })
        const timing = { everyMs: 1000, id: `${index}`, missed: ['all', 'latest', 'skip'][index % 3] }
        await producer.schedule(index < 4 ? 'mails' : 'mails2', { value: 'x'.repeat(10_000) }, timing)
      }
      await blog.schedule('mails', { value: 'b' }, { everyMs: 5000, id: 'blog' })
      await setQuota(1000)
      const startedAt = Date.now()
      for (const topic of ['mails', 'mails2']) await consumer.runScheduler(topic).ready
      await wait(200_000)
      const sent = [...(await read('mails')), ...(await read('mails2'))]
      const [large, small] = [10_000, 1].map((bytes) => sent.filter(({ value }) => value.length === bytes))
      expect(large.length / ((Date.now() - startedAt) / 10_000 + 1)).toBeCloseTo(1, 0.7)
      expect(new Set(large.map((message) => message.header('millrace.schedule.id'))).size).toBe(8)
      for (const message of small.slice(1))
        expect(message.timestamp - Number(message.header('millrace.schedule.due'))).toBeLessThan(1000)
      expect((await scheduled.list({ owner: 'shop' })).map(({ heldBy }) => heldBy)).toEqual(
        Array(4).fill('quota'),
      )
      expect(warnings).toContainEqual(expect.stringContaining('exceed its produce quota'))

      await setQuota(null)
      await wait(65_000)
      const all = await dueTimes('0')
      expect([...new Set(gapsOf(all))]).toEqual([1000])
      expect(Date.now() - all.at(-1)).toBeLessThan(3000)
      expect(gapsOf(await dueTimes('1')).some((gap) => gap > 60_000)).toBe(true)
    }),
)

it("sendNow counts against the caller's quota, and beyond it becomes a dead letter", () =>
  withOwners(async ({ shop, blog, consumer, read, wait, setQuota }) => {
    await blog.schedule('mails', { value: 'x'.repeat(50_000) }, { cron: YEARLY, id: 'big' })
    const [{ partition, offset }] = await read(SCHEDULE_TOPIC)
    await setQuota(10_000)
    await consumer.runScheduler('mails').ready
    const headers = { 'millrace.schedule': JSON.stringify({ sendNow: offset }) }
    await shop.sendMany(SCHEDULE_TOPIC, Array(10).fill({ key: 'big', value: null, partition, headers }))
    await wait(10_000)
    expect([(await read('mails')).length, (await read(`dlq.${SCHEDULE_TOPIC}`)).length]).toEqual([2, 8])
  }))

sampledTests(0, [
  ['user-deleted', ({ admin }) => admin.deleteScramUsers(['shop']), ({ addUser }) => addUser('shop')],
  [
    'not-authorized',
    ({ admin }) => admin.deleteAcls([{ principal: 'User:shop', resourceName: 'mails' }]),
    ({ blog }) => blog.schedule('mails', { value: 'x' }, { everyMs: 2000, id: 'tick' }),
  ],
])('a schedule is paused with %s, and resumes as after an outage', (heldBy, revoke, restore) =>
  withOwners(async (rig) => {
    const { shop, consumer, scheduled, wait, dueTimes, warnings } = rig
    await shop.schedule('mails', { value: 'x' }, { everyMs: 2000, id: 'tick' })
    await shop.close()
    await consumer.runScheduler('mails').ready
    await wait(5000)
    await revoke(rig)
    const revokedAt = Date.now()
    await wait(70_000)
    const before = await dueTimes('tick')
    expect(before.at(-1)).toBeLessThan(revokedAt + 1000)
    expect(await scheduled.list()).toMatchObject([{ heldBy, dueAt: before.at(-1) + 2000 }])
    expect(warnings).toContainEqual(expect.stringContaining('are paused'))
    await restore(rig)
    await wait(20_000)
    expect(gapsOf(await dueTimes('tick')).filter((gap) => gap !== 2000)).toHaveLength(1)
    expect(await scheduled.list()).toMatchObject([{ heldBy: null }])
  }),
)

it("a schedule goes on when its owner's ACLs move to another address", () =>
  withOwners(async ({ admin, shop, consumer, scheduled, wait }) => {
    await shop.schedule('mails', { value: 'x' }, { everyMs: 2000, id: 'tick' })
    await consumer.runScheduler('mails').ready
    const heldByWith = async (acls) => {
      await admin.deleteAcls([{ principal: 'User:shop' }])
      await admin.createAcls(acls)
      await wait(10_000)
      return (await scheduled.list())[0].heldBy
    }
    const from = (host, permission = 'allow') => aclsOf('shop').map((acl) => ({ ...acl, host, permission }))
    expect(await heldByWith(from('192.0.2.0/24'))).toBeNull()
    expect(await heldByWith([...from('192.0.2.7'), ...from('192.0.2.0/24', 'deny')])).toBe('not-authorized')
  }))

it('a schedule goes on when its owner has another way to authenticate, and its former password is deleted', () =>
  withOwners(
    async ({ as, admin, consumer, scheduled, wait }) => {
      const sasl = { mechanism: 'plain', username: 'shop', password: 'listed' }
      await new Producer({ ...as('shop'), sasl }).schedule(
        'mails',
        { value: 'x' },
        { everyMs: 2000, id: 'a' },
      )
      await admin.deleteScramUsers(['shop'])
      await consumer.runScheduler('mails').ready
      await wait(10_000)
      expect(await scheduled.list()).toMatchObject([{ owner: 'User:shop', heldBy: null }])
    },
    {
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
      'listener.name.plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="listed";',
    },
  ))

it('a schedule that was copied from another cluster goes on, although its owner is unknown here', () =>
  withOwners(async ({ as, shop, read }) => {
    await shop.schedule('mails', { value: 'x' }, { cron: YEARLY, id: 'a' })
    const own = JSON.parse((await read(SCHEDULE_TOPIC))[0].header('millrace.schedule.owner'))
    const cluster = new Cluster(as('root'))
    const ask = (clusterId) => {
      const owner = JSON.stringify({ ...own, principal: 'User:gone', clusterId })
      return cluster.requestAny('ReserveScheduleBytes', { topic: 'mails', owner, bytes: 1 })
    }
    expect(await ask(own.clusterId)).toMatchObject({ isRevoked: true })
    expect(await ask('another')).toMatchObject({ errorCode: 0, isRevoked: false, isDeleted: false })
    cluster.close()
  }))

it('a hold that a 0.5.0 scheduler has carried past its time repeats no occurrence', () => {
  const value = formatEntry({
    dueMs: 0,
    offset: 1,
    held: { reason: 'quota', occurrenceMs: 1000, wakeMs: 6000 },
  })
  expect(parseTimer({ value, dueMs: 6000 })).toMatchObject({ dueMs: 1000, held: { reason: 'quota' } })
  expect(parseTimer({ value, dueMs: 7000 })).toMatchObject({ dueMs: 7000, held: undefined })
})
