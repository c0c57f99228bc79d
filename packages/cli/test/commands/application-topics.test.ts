/** Every way to change a topic, against every kind of topic that an application has. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, MillraceError } from '@millrace/client'
import { checkChanges } from '@millrace/operations/applications'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { alterTopic, deleteTopic, fetchTopicDetails } from '../../../dashboard/src/actions/topic-actions.ts'
import { Clients } from '../../../dashboard/src/clients.ts'
import { ApplicationRig } from '../application-rig.ts'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer({ settings: PATIENT })
const rig = new ApplicationRig(server.bootstrap)
const clients = new Clients({ bootstrap: server.bootstrap })
const directory = mkdtempSync(join(tmpdir(), 'millrace-applications-'))
afterAll(async () => {
  for (const each of [clients, rig, server]) await each.close()
  rmSync(directory, { recursive: true })
})

const JOBS = 'retry.mailer.jobs.mailer-in'
const SCHEDULE = 'millrace-schedule.mails'
const CHANGES = {
  delete: { action: 'delete' },
  grow: { action: 'add-partitions', count: 9 },
  'cleanup.policy=delete': { action: 'configure', set: { 'cleanup.policy': 'delete' }, remove: [] },
  'cleanup.policy=compact': { action: 'configure', set: { 'cleanup.policy': 'compact' }, remove: [] },
  'retention.ms=1000': { action: 'configure', set: { 'retention.ms': '1000' }, remove: [] },
  'retention.bytes=1': { action: 'configure', set: { 'retention.bytes': '1' }, remove: [] },
  'retention.ms=172800000': { action: 'configure', set: { 'retention.ms': '172800000' }, remove: [] },
  unset: { action: 'configure', set: {}, remove: ['cleanup.policy', 'retention.ms'] },
  'retention.ms=-1': {
    action: 'configure',
    set: { 'retention.ms': '-1', 'min.insync.replicas': '1' },
    remove: [],
  },
} as const

/** One letter for each of `CHANGES`: R is rejected, w causes a warning, and a dot is harmless. */
const VERDICTS: Record<string, string> = {
  'store.bank.counts': 'RRR....R.',
  'store.bank._checkpoint': 'RRR....R.',
  'store.sums._windows': 'RRR....R.',
  'store.sums._source-checkpoint': 'R.R....R.',
  'store.sums._by': 'RR.RRR...',
  'store.flow._state': 'R.R....R.',
  'store.flow._checkpoint': 'R.R....R.',
  'store.flow._by-key': 'RR.RRRRR.',
  'store.flow._late': '...R.....',
  'retry.billing.3600000': 'R..RRR...',
  'retry.billing.redriven': 'R..RRRRR.',
  'dlq.billing': 'R..RRR...',
  [JOBS]: 'R..R.....',
  [`millrace-schedule.${JOBS}`]: 'R..RRRRR.',
  'retry.mailer.control': 'R.R....R.',
  [SCHEDULE]: 'R..RRRRR.',
  [`store.${SCHEDULE}._messages`]: 'RRR....R.',
  [`store.${SCHEDULE}._checkpoint`]: 'RRR....R.',
  // Inputs and targets.
  'bank-in': '.R.RRR...',
  'sums-in': '...RRR...',
  'flow-in': '...RRR...',
  mails: 'w........',
  // Compacted topics, with a record and without.
  prices: '.RR....R.',
  empty: '.........',
  // These are only named like an application's topics.
  'store.bank.notes': '...RRR...',
  'store.billing.stock': '...RRR...',
  'retry.billing.control': '...RRR...',
  // Their groups don't exist, and may be gone.
  'retry.policy.5000': 'R..RRR...',
  'dlq.archive': 'R..RRR...',
}

beforeAll(async () => {
  await Promise.all([
    rig.count('transform', 'bank', 'aba', { a: 2, b: 1 }),
    rig.count('aggregate', 'sums', 'aba', { a: 2, b: 1 }),
    rig.count('pipeline', 'flow', 'aba', { a: 2, b: 1 }),
    rig.schedule('mails', 'one', 'two'),
  ])
  await rig.retry('billing')
  await rig.queue('mailer')
  const configs = { 'retention.ms': '-1' }
  await rig.admin.createTopics([{ name: 'retry.billing.redriven', partitions: 1, configs }])
  const compacted = { partitions: 2, configs: { 'cleanup.policy': 'compact' } }
  await rig.admin.createTopics(['prices', 'empty'].map((name) => ({ name, ...compacted })))
  await rig.producer.send('prices', { key: 'tea', value: '3' })
  const filled = [...Object.keys(VERDICTS).slice(-5), 'retry.billing.redriven', 'dlq.billing']
  await rig.create(...filled)
  for (const topic of filled) await rig.producer.send(topic, { value: 'record' })
})

function judge(change: object, topic: string): Promise<string> {
  const checked = checkChanges({ admin: rig.admin, consumer: async () => rig.consumer }, [
    { ...change, topic } as never,
  ])
  return checked.then(
    ({ length }) => (length === 0 ? '.' : 'w'),
    (error) => (error.code === 'BREAKS_APPLICATION' ? 'R' : Promise.reject(error)),
  )
}

test.each(Object.entries(VERDICTS))('the changes of %s are judged as %s', async (topic, verdicts) => {
  const found = await Promise.all(Object.values(CHANGES).map((change) => judge(change, topic)))
  expect(found.join('')).toBe(verdicts)
})

const ORDINARY = ['bank-in', 'prices']
const OWN = Object.keys(VERDICTS).slice(0, Object.keys(VERDICTS).indexOf('bank-in'))

describe.each([...OWN, ...ORDINARY].map((topic) => [topic, VERDICTS[topic]!]))('%s', (topic, verdicts) => {
  const rejected = Object.keys(CHANGES).filter((_, at) => verdicts[at] === 'R')
  const setting = rejected.find((name) => name.includes('='))
  const [key = '', value = ''] = setting?.split('=') ?? []
  const apply = (fields: object) => {
    const file = join(directory, 'cluster.json')
    writeFileSync(file, JSON.stringify({ topics: [{ name: topic, ...fields }] }))
    return callCli(['cluster', 'apply', file, '--bootstrap', server.bootstrap])
  }
  const snapshot = async () => [await fetchTopicDetails(rig.admin, topic), await rig.admin.listTopics()]

  test('is left as it is by every command that would harm it', async () => {
    const before = await snapshot()
    const details = await fetchTopicDetails(rig.admin, topic)
    const commands = [
      ...(rejected.includes('delete')
        ? [
            () => rig.cli(`topic delete store.bank.notes ${topic} --yes`),
            () => rig.cli(`kafka-tool kafka-topics --delete --topic ${topic}`),
          ]
        : []),
      ...(rejected.includes('grow')
        ? [
            () => rig.cli(`topic alter ${topic} --partitions 9 --set segment.ms=100000`),
            () => rig.cli(`kafka-tool kafka-topics --alter --topic ${topic} --partitions 9`),
            () => apply({ partitions: 9 }),
          ]
        : []),
      ...(setting === undefined
        ? []
        : [
            () => rig.cli(`topic alter ${topic} --set ${setting}`),
            ...(ORDINARY.includes(topic)
              ? []
              : [() => rig.cli(`kafka-tool kafka-configs --alter --topic ${topic} --add-config ${setting}`)]),
            () => apply({ config: { [key]: value } }),
          ]),
    ]
    for (const command of commands)
      expect(await command()).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('with --force'),
      })
    const conflict = { status: 409, message: expect.stringContaining('with --force') }
    if (rejected.includes('delete'))
      await expect(deleteTopic.run(clients, details)).rejects.toMatchObject(conflict)
    if (setting !== undefined) {
      const changes = [
        { name: key, from: details.configs.find(({ name }) => name === key)!.value, to: value },
      ]
      await expect(alterTopic.run(clients, { ...details, changes })).rejects.toMatchObject(conflict)
    }
    expect(await snapshot()).toEqual(before)
  })
})

test("a scheduler's offsets can't pass unread calls or be reset, and its topic keeps the broker's time", async () => {
  await rig.succeeds(`group reset-offsets ${SCHEDULE} --to latest --execute`)
  await rig.producer.cancelScheduled('mails', 'two')
  expect((await rig.succeeds(`group reset-offsets ${SCHEDULE} --to latest`)).stderr).toContain(
    'cancelled ones are sent',
  )
  for (const line of [
    `group reset-offsets ${SCHEDULE} --to latest --execute`,
    `kafka-tool kafka-consumer-groups --reset-offsets --group ${SCHEDULE} --all-topics --to-latest --execute`,
    `topic alter ${SCHEDULE} --unset message.timestamp.type`,
    `group reset ${SCHEDULE} --execute`,
  ])
    expect(await rig.cli(line)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('with --force'),
    })
})

test('moving a group past its retries needs --force', async () => {
  await rig.admin.alterGroupOffsets(
    'billing',
    [0, 1].map((partition) => ({ topic: 'retry.billing.3600000', partition, offset: 0 })),
  )
  const line = 'group reset-offsets billing --to latest --execute'
  expect(await rig.cli(line)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('would skip 1 message'),
  })
  await rig.succeeds(`${line} --topic billing-in`)
})

test("a shorter retention needs --force if it deletes records soon, except in Kafka's script", async () => {
  await rig.create('old')
  await rig.producer.send('old', { value: 'x', timestamp: Date.now() - 3 * 86_400_000 })
  await rig.succeeds('topic alter old --set retention.ms=345600000 --set retention.bytes=1000000')
  expect((await rig.cli('topic alter old --set retention.ms=172800000')).stderr).toContain(
    'up to 1 record of old',
  )
  await rig.succeeds('kafka-tool kafka-configs --alter --topic old --add-config retention.ms=172800000')
  await rig.succeeds('topic alter old --set retention.ms=1000 --force')
})

test('a first retention.ms needs --force if it deletes jobs that the default has kept', async () => {
  await rig.create('waiting')
  await rig.producer.send('waiting', { value: 'x', timestamp: Date.now() - 20 * 86_400_000 })
  expect(await rig.cli(`topic alter waiting --set retention.ms=${14 * 86_400_000}`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('up to 1 record of waiting'),
  })
  await rig.succeeds(`topic alter waiting --set retention.ms=${30 * 86_400_000}`)
})

test('a compacted topic with records grows only by force, in the library too', async () => {
  const grow = (name: string, options = {}) =>
    rig.admin.createPartitions([{ name, totalPartitions: 3 }], options)
  await expect(grow('prices')).rejects.toMatchObject({ code: 'KEYS_WOULD_MOVE' })
  await grow('empty')
  await grow('prices', { force: true })
  await expect(grow('prices')).rejects.toMatchObject({ code: 'INVALID_PARTITIONS' })
  await expect(grow('missing')).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
  await rig.succeeds('topic alter prices --partitions 4 --force')
  await rig.succeeds('kafka-tool kafka-topics --alter --topic prices --partitions 5 --force')
  expect((await rig.admin.describeTopics(['prices']))[0]!.partitions).toHaveLength(5)
})

test.each([
  ['store.bank.counts', 'group reset', 'store.bank.', ['store.bank.notes']],
  [`store.${SCHEDULE}._timers`, 'topic delete', SCHEDULE, []],
  ['retry.billing.3600000', 'group delete', '.billing', ['retry.billing.control', 'store.billing.stock']],
  [`millrace-schedule.${JOBS}`, 'group delete', '.mailer', []],
])('the rejection to delete %s names a command that does the whole job', async (topic, start, part, left) => {
  const checking = { admin: rig.admin, consumer: async () => rig.consumer }
  const changes = [{ action: 'delete', topic }] as const
  await rig.follow((await checkChanges(checking, changes).catch((error) => error)).hint, start)
  expect(await rig.topics(part)).toEqual(left)
})

test('--force deletes a changelog topic, and the run then stops', async () => {
  expect((await rig.succeeds('topic delete store.sums._windows --force')).stderr).toContain('STATE_MISMATCH')
  await using run = rig.startCounter('aggregate', 'sums')
  await expect(run.done).rejects.toMatchObject({ code: 'STATE_MISMATCH' })
})

test('state needs --force while its application runs, as a whole, and after its group is deleted', async () => {
  const rejection = { code: 1, stderr: expect.stringContaining('`millrace group reset shop --execute`') }
  await rig.send('shop', 'a')
  {
    await using run = rig.startCounter('transform', 'shop')
    await Promise.race([run.done, rig.awaitCounts('shop', { a: 1 })])
    for (const line of ['topic delete store.shop.counts --yes', 'topic alter shop-in --partitions 4'])
      expect(await rig.cli(line)).toMatchObject(rejection)
  }
  expect(await rig.cli('kafka-tool kafka-topics --delete --topic .*shop.*')).toMatchObject(rejection)
  await rig.succeeds('group delete shop')
  expect(await rig.cli('topic alter shop-in --partitions 4')).toMatchObject(rejection)
  await rig.follow((await rig.cli('topic delete store.shop.counts')).stderr, 'group reset')
  expect(await rig.topics('store.shop.')).toEqual([])
})

test('a lookup that times out rejects the change, and --force gets past it', async () => {
  await rig.create('retry.unseen.5000')
  vi.spyOn(Admin.prototype, 'describeGroups').mockRejectedValue(new MillraceError('TIMEOUT', 'no response'))
  onTestFinished(() => void vi.restoreAllMocks())
  expect((await rig.cli('topic delete retry.unseen.5000 --yes')).stderr).toMatch(/can't tell[^]*with --force/)
  await rig.succeeds('topic delete retry.unseen.5000 --force')
})

test('a user who may not look up what a change would lose needs --force', async () => {
  await using guarded = await startEmbeddedServer({
    settings: {
      ...PATIENT,
      'authorizer.class.name': 'StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  })
  const own = new ApplicationRig(guarded.bootstrap)
  onTestFinished(() => own.close())
  await own.count('transform', 'bank', 'a', { a: 1 })
  await own.succeeds('acl add other --operation all --group bank')
  await own.succeeds('acl add ANONYMOUS --operation alter --topic bank-out')
  await own.succeeds('acl add ANONYMOUS --operation alter-configs --topic bank-in')
  for (const line of [
    'topic delete store.bank.counts',
    'topic alter bank-out --partitions 3',
    'topic alter bank-in --set retention.ms=1',
  ]) {
    expect(await own.cli(line)).toMatchObject({ code: 1, stderr: expect.stringContaining("can't tell") })
    await own.succeeds(`${line} --force`)
  }
  await expect(own.admin.createPartitions([{ name: 'bank-out', totalPartitions: 4 }])).rejects.toThrow(
    /can't tell.*force: true/,
  )
})
