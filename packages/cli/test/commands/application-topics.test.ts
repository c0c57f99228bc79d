/** Every way to change a topic, against every kind of topic that an application has. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkChanges } from '@millrace/operations/applications'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { alterTopic, deleteTopic, fetchTopicDetails } from '../../../dashboard/src/actions/topic-actions.ts'
import { Clients } from '../../../dashboard/src/clients.ts'
import { ApplicationRig } from '../application-rig.ts'
import { callCli, inTerminal } from '../run-cli.ts'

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
  'store.sums._by': 'RR.RRRww.',
  'store.flow._state': 'R.R....R.',
  'store.flow._checkpoint': 'R.R....R.',
  'store.flow._by-key': 'RR.RRRRR.',
  'store.flow._late': '...wwwww.',
  'retry.billing.3600000': 'R..RRRww.',
  'retry.billing.redriven': 'w..RRRRR.',
  'dlq.billing': 'w..wwww..',
  [JOBS]: 'R..Rwww..',
  [`millrace-schedule.${JOBS}`]: 'R..RRRRR.',
  'retry.mailer.control': 'R.R....R.',
  [SCHEDULE]: 'R..RRRRR.',
  [`store.${SCHEDULE}._messages`]: 'RRR....R.',
  [`store.${SCHEDULE}._checkpoint`]: 'RRR....R.',
  // Inputs and targets.
  'bank-in': '.R.......',
  'sums-in': '.........',
  'flow-in': '.........',
  'billing-in': '.........',
  mails: 'w........',
  // These are only named like an application's topics.
  'store.bank.notes': '.........',
  'store.billing.stock': '.........',
  'retry.billing.control': '.........',
  'retry.policy.5000': '.........',
  'dlq.archive': '.........',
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
  const filled = [...Object.keys(VERDICTS).slice(-5), 'retry.billing.redriven', 'dlq.billing']
  await rig.create(...filled)
  for (const topic of filled) await rig.producer.send(topic, { value: 'record' })
})

function judge(change: object, topic: string): Promise<string> {
  const checked = checkChanges(
    { admin: rig.admin, consumer: async () => rig.consumer },
    [{ ...change, topic } as never],
    'all',
  )
  return checked.then(
    ({ length }) => (length === 0 ? '.' : 'w'),
    (error) => (error.code === 'BREAKS_APPLICATION' ? 'R' : Promise.reject(error)),
  )
}

test.each(Object.entries(VERDICTS))('the changes of %s are judged as %s', async (topic, verdicts) => {
  const found = await Promise.all(Object.values(CHANGES).map((change) => judge(change, topic)))
  expect(found.join('')).toBe(verdicts)
})

describe.each(Object.entries(VERDICTS).filter(([, verdicts]) => verdicts.includes('R')))(
  '%s',
  (topic, verdicts) => {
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
        ...(rejected.includes('delete') ? [() => rig.cli(`topic delete dlq.archive ${topic}`)] : []),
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
              () => rig.cli(`kafka-tool kafka-configs --alter --topic ${topic} --add-config ${setting}`),
              () => apply({ config: { [key]: value } }),
            ]),
      ]
      for (const command of commands)
        expect(await inTerminal(command)).toMatchObject({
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
  },
)

test("a scheduler's offsets can't pass unread calls, and its topic keeps the broker's time", async () => {
  await rig.succeeds(`group reset-offsets ${SCHEDULE} --to latest --execute`)
  await rig.producer.cancelScheduled('mails', 'two')
  expect((await rig.succeeds(`group reset-offsets ${SCHEDULE} --to latest`)).stderr).toContain(
    'cancelled ones are sent',
  )
  for (const line of [
    `group reset-offsets ${SCHEDULE} --to latest --execute`,
    `kafka-tool kafka-consumer-groups --reset-offsets --group ${SCHEDULE} --all-topics --to-latest --execute`,
    `topic alter ${SCHEDULE} --unset message.timestamp.type`,
  ])
    expect(await inTerminal(() => rig.cli(line))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('with --force'),
    })
})

test('moving a group past its retries causes a warning', async () => {
  await rig.admin.alterGroupOffsets(
    'billing',
    [0, 1].map((partition) => ({ topic: 'retry.billing.3600000', partition, offset: 0 })),
  )
  expect((await rig.succeeds('group reset-offsets billing --to latest')).stderr).toContain(
    'loses those that it skips',
  )
})

test.each([
  ['store.bank.counts', 'group reset', 'store.bank.', ['store.bank.notes']],
  [`store.${SCHEDULE}._timers`, 'topic delete', SCHEDULE, []],
  ['retry.billing.3600000', 'group delete', '.billing', ['retry.billing.control', 'store.billing.stock']],
  [`millrace-schedule.${JOBS}`, 'group delete', '.mailer', []],
])('the rejection to delete %s names a command that does the whole job', async (topic, start, part, left) => {
  const checking = { admin: rig.admin, consumer: async () => rig.consumer }
  const changes = [{ action: 'delete', topic }] as const
  await rig.follow((await checkChanges(checking, changes, 'all').catch((error) => error)).hint, start)
  expect(await rig.topics(part)).toEqual(left)
})

test('--force deletes a changelog topic, and the run then stops', async () => {
  expect((await rig.succeeds('topic delete store.sums._windows --force')).stderr).toContain('STATE_MISMATCH')
  await using run = rig.startCounter('aggregate', 'sums')
  await expect(run.done).rejects.toMatchObject({ code: 'STATE_MISMATCH' })
})

test("a script can't delete a running application's changelog topic, but can remove a stopped application topic by topic", async () => {
  await rig.send('shop', 'a')
  {
    await using run = rig.startCounter('transform', 'shop')
    await Promise.race([run.done, rig.awaitCounts('shop', { a: 1 })])
    for (const line of [
      'topic delete dlq.archive store.shop.counts --yes',
      'kafka-tool kafka-topics --delete --topic dlq.arch.*,store.shop.counts',
    ])
      expect(await rig.cli(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('with --force') })
    expect(await rig.topics('dlq.archive')).toHaveLength(1)
  }
  expect((await rig.succeeds('topic delete store.shop.counts')).stderr).toContain(
    '`millrace group reset shop --execute`',
  )
  for (const topic of await rig.topics('shop')) await rig.succeeds(`topic delete ${topic}`)
  expect(await rig.topics('shop')).toEqual([])
})

test.each([
  ['grown', 'topic alter grown-in --partitions 4'],
  ['widened', 'kafka-tool kafka-topics --alter --topic widened-in --partitions 4'],
])('a script may change the application %s and then reset it, but not while it runs', async (group, line) => {
  await rig.send(group, 'a')
  {
    await using run = rig.startCounter('transform', group)
    await Promise.race([run.done, rig.awaitCounts(group, { a: 1 })])
    expect(await rig.cli(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('with --force') })
  }
  await rig.follow((await rig.succeeds(line)).stderr, 'group reset')
  expect(await rig.topics(`store.${group}.`)).toEqual([])
})

test.each(['--set cleanup.policy=delete', '--partitions 9'])(
  "a script can't break a stopped application's changelog topic with %s",
  async (change) => {
    await rig.count('transform', `idle${change.length}`, 'a', { a: 1 })
    expect(await rig.cli(`topic alter store.idle${change.length}.counts ${change}`)).toMatchObject({
      code: 1,
    })
  },
)

test('all state topics can be deleted together, and leftovers one by one', async () => {
  expect((await rig.succeeds('kafka-tool kafka-topics --delete --topic store.flow.*')).stderr).toContain(
    '`millrace group reset flow --execute`',
  )
  await rig.succeeds('group delete sums')
  for (const topic of await rig.topics('store.sums.')) await rig.succeeds(`topic delete ${topic}`)
  expect([await rig.topics('store.flow.'), await rig.topics('store.sums.')]).toEqual([[], []])
})

test('a user who may not see the group gets a warning', async () => {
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
  expect((await own.succeeds('topic delete store.bank.counts')).stderr).toContain("can't tell if this harms")
})
