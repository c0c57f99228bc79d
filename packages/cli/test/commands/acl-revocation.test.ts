/** Revoking a right revokes the ways around it, and leaves the user's other presets alone. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Acl, Admin, encodeAcl, MillraceError } from '@millrace/client'
import { AclIndex, decideAccess } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { callCli } from '../run-cli.ts'

const server = await startEmbeddedServer({
  settings: { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' },
})
const admin = new Admin({ bootstrap: server.bootstrap })
const directory = mkdtempSync(join(tmpdir(), 'millrace-acl-'))
afterAll(async () => {
  await admin.close()
  await server.close()
  rmSync(directory, { recursive: true })
})
beforeEach(() => admin.deleteAcls([{}]))

const cli = (line: string) => callCli([...line.split(' '), '--bootstrap', server.bootstrap])

async function run(...lines: string[]): Promise<string> {
  let notes = ''
  for (const line of lines) {
    const { code, stderr } = await cli(`acl ${line}${line.startsWith('delete') ? ' --execute' : ''}`)
    expect(code, `${line}: ${stderr}`).toBe(0)
    notes = stderr
  }
  return notes
}

/** The topics that the ACLs alone allow, as on Apache Kafka. */
async function allowed(operation: Acl['operation'], topics: string[], host = '10.0.0.1'): Promise<string[]> {
  const index = new AclIndex((await admin.describeAcls()).map(encodeAcl))
  const question = {
    principal: 'User:u',
    permission: 'allow',
    resourceType: 'topic',
    patternType: 'literal',
  } as const
  const policy = { superUsers: [], allowsEveryoneWithoutAcl: false }
  return topics.filter(
    (resourceName) =>
      decideAccess(index, encodeAcl({ ...question, operation, host, resourceName }), policy).isAllowed,
  )
}

function apply(...acls: object[]): ReturnType<typeof cli> {
  const file = join(directory, 'cluster.json')
  writeFileSync(file, JSON.stringify({ users: [{ name: 'u', acls }] }))
  return cli(`cluster apply ${file}`)
}

const ofScheduler = (target: string): string[] =>
  ['%', 'store.%._messages', 'dlq.%'].map((name) => name.replace('%', `millrace-schedule.${target}`))
const WAYS_IN = ['mails', ...ofScheduler('mails')]
const JOBS = ['retry.g.jobs.mails', ...ofScheduler('retry.g.jobs.mails')]
const COPIES = ['dlq.g', 'retry.g.0', 'retry.g.5000', 'store.g._by', ...JOBS]
const SCHEDULE = '--producer --schedule --topic mails'
const SCHEDULER = '--scheduler --topic mails'
const CONSUMER = '--consumer --worker --state --topic mails --group g'

describe('Write on a topic', () => {
  test.each([
    [SCHEDULE, 'delete u --producer --topic mails'],
    [SCHEDULE, 'delete u --operation write'],
    [SCHEDULE, 'delete u --topic mails'],
    [SCHEDULER, `delete u ${SCHEDULER}`],
    [SCHEDULER, 'delete u --operation write --topic mails'],
    ['--producer --schedule --topic-prefix ma', 'delete u --producer --topic-prefix ma'],
    ['--producer --schedule --topic *', 'delete u --producer --topic *'],
    [SCHEDULE, 'add u --deny --operation write --topic mails'],
    [SCHEDULER, 'add * --deny --operation all --topic-prefix m --host 10.0.0.0/8'],
    ['--scheduler --topic *', 'add u --deny --operation write --topic-prefix mai'],
    ['--operation all --topic *', 'add u --deny --operation write --topic mails'],
  ])('of `%s` ends with `%s`, also through the scheduler', async (rights, revocation) => {
    await run(`add u ${rights}`, revocation)
    expect(await allowed('write', WAYS_IN)).toEqual([])
  })

  test('is deleted with a remedy if a wider ACL would lead around it on Apache Kafka', async () => {
    await run(`add u ${SCHEDULE}`)
    await admin.createAcls([
      {
        principal: 'User:u',
        operation: 'write',
        resourceType: 'topic',
        resourceName: 'mill',
        patternType: 'prefixed',
      },
    ])
    await admin.createAcls([
      { principal: 'User:s', operation: 'read', resourceType: 'topic', resourceName: WAYS_IN[1] },
    ])
    const notes = await run('delete u --producer --topic mails')
    await run(/millrace acl (add .*)/.exec(notes)![1]!)
    expect(await allowed('write', WAYS_IN.slice(0, 3))).toEqual([])
  })

  test('is needed for a schedule topic in `acl check` too', async () => {
    await run(`add u ${SCHEDULE}`)
    await admin.deleteAcls([{ resourceName: 'mails' }])
    expect((await cli('acl check u --operation write --topic millrace-schedule.mails')).code).toBe(1)
  })

  test('is revoked by apply, which rejects a file that keeps only the way around it', async () => {
    const schedule = { producer: true, schedule: true, topics: ['mails'] }
    await apply(schedule)
    expect((await apply({ operations: ['write'], topics: [WAYS_IN[1]] })).stderr).toContain('may write to')
    const denial = { deny: true, operations: ['write'], topics: ['mails'] }
    await apply(schedule, denial)
    expect(await allowed('write', WAYS_IN)).toEqual([])
    expect((await apply(schedule, denial)).stdout).toContain('nothing to change')
    await apply(schedule)
    expect(await allowed('write', WAYS_IN)).toEqual(WAYS_IN.slice(0, 2))
  })
})

describe('Read', () => {
  test.each([
    'delete u --consumer --topic mails --group g',
    'delete u --group g',
    'delete u --topic mails',
    'delete u --operation read --topic mails',
    'add u --deny --operation read --topic mails',
    'add u --deny --operation read --group g',
    'add * --deny --operation all --topic-prefix ma --host 10.0.0.0/8',
  ])('on the copies ends with `%s`', async (revocation) => {
    await run(`add u ${CONSUMER}`, revocation)
    expect(await allowed('read', COPIES)).toEqual([])
    if (revocation.includes('--group')) expect(await allowed('write', COPIES)).toEqual([])
  })

  test('on scheduled messages ends with that on their topic', async () => {
    await run(`add u --operation read --topic ${WAYS_IN.join(' --topic ')}`, 'delete u --topic mails')
    expect(await admin.describeAcls()).toEqual([])
    await run('add u --operation read --topic *', 'add u --deny --operation read --topic mails')
    expect(await allowed('read', WAYS_IN)).toEqual([])
  })

  test.each(['delete u --topic mails', 'add u --deny --operation read --topic mails'])(
    'on copies that another topic needs stays after `%s`, with a note',
    async (revocation) => {
      expect(await run(`add u ${CONSUMER} --topic sms`, revocation)).toContain('can hold copies')
      expect(await allowed('read', JOBS)).toEqual([])
      await run('check u --consumer --worker --state --topic sms --group g')
    },
  )

  test('on a topic can be denied to a user of all groups, with a note', async () => {
    await run('add u --consumer --retries --topic mails --topic sms --group *')
    expect(await run('add u --deny --operation read --topic mails')).toContain('can hold copies')
  })

  test('that is denied for one of all groups ends only for that group', async () => {
    await run('add u --consumer --retries --topic mails --group *', 'add u --deny --operation read --group g')
    expect(await allowed('read', ['dlq.g', 'retry.g.5000', 'dlq.h', 'retry.h.0'])).toEqual([
      'dlq.h',
      'retry.h.0',
    ])
  })
})

test.each(['write --topic mails', 'all --topic mails', 'read --group g'])(
  'deleting the ACL that denies %s undoes all that adding it did',
  async (denied) => {
    await run(`add u ${CONSUMER}`, `add u ${SCHEDULE}`)
    const before = await admin.describeAcls()
    await run(`add u --deny --operation ${denied}`, `delete u --deny --operation ${denied}`)
    expect(await admin.describeAcls()).toEqual(before)
  },
)

test('a deny ACL also applies to the ways around it that are allowed later', async () => {
  await run('add u --deny --operation write --topic mails', 'add u --producer --schedule --topic-prefix ma')
  expect(await allowed('write', [...WAYS_IN, 'millrace-schedule.maps'])).toEqual(['millrace-schedule.maps'])
})

test('the copies that a deny ACL has closed open again with another topic', async () => {
  const other = CONSUMER.replace('mails', 'sms')
  await run(
    `add u ${CONSUMER}`,
    'add u --deny --operation read --topic mails',
    `add u ${other}`,
    `check u ${other}`,
  )
  expect(await allowed('read', ['mails', ...JOBS])).toEqual([])
})

describe.each([
  ['--consumer --state --topic t --group pay', '.eu', '--topic store.pay.eu._by'],
  [SCHEDULER, '-eu', '--transactional-id millrace-schedule.mails-eu-0a'],
])('`%s` and its neighbour with %s', (preset, ending, name) => {
  const reaches = async () => (await cli(`acl check u --operation write ${name}`)).code === 0

  test('are kept apart by a deny ACL, in either order, until one user gets both', async () => {
    const lines = [`add u ${preset}`, `add eu ${preset}${ending}`]
    for (const order of [lines, lines.toReversed()]) {
      await admin.deleteAcls([{}])
      expect(await run(...order)).toContain('would reach')
      await run(`check u ${preset}`, `check eu ${preset}${ending}`)
      expect(await reaches()).toBe(false)
    }
    await run(`add u ${preset}${ending}`)
    expect(await reaches()).toBe(true)
  })
})

test('apply keeps neighbours apart with a deny ACL, and keeps that ACL', async () => {
  await run('add eu --consumer --state --topic t --group pay.eu')
  const rule = { consumer: true, state: true, topics: ['t'], groups: ['pay'] }
  expect((await apply(rule)).code).toBe(0)
  expect((await apply(rule)).stdout).toContain('nothing to change')
  expect(await allowed('read', ['store.pay.a', 'store.pay.eu.a'])).toEqual(['store.pay.a'])
})

test("a producer's transactional id prefix takes no ids away from a group's user", async () => {
  await run(
    `add u ${CONSUMER} --transactional-id-prefix g-`,
    'add v --producer --topic t --transactional-id-prefix g-api-',
  )
  await run('check u --operation write --transactional-id g-api-1')
})

describe('deleting a preset', () => {
  const ofGroup = (group: string) => CONSUMER.replace('--group g', `--group ${group}`)
  const transform = `${CONSUMER} --transactional-id-prefix g-`
  const PAIRS = [
    [SCHEDULE, CONSUMER],
    [SCHEDULER, CONSUMER],
    [CONSUMER, CONSUMER.replace('mails', 'sms')],
    [CONSUMER, ofGroup('h')],
    [CONSUMER, ofGroup('h').replace('mails', 'sms')],
    [SCHEDULER, '--scheduler --topic mails.eu'],
    [SCHEDULE, '--producer --schedule --topic-prefix ma'],
  ]
  sampledTests(2, [
    ...PAIRS,
    ...PAIRS.map((pair) => pair.toReversed()),
    [SCHEDULER, SCHEDULE],
    ['--producer --topic out --transactional-id-prefix g-', transform],
  ])('`%s` leaves exactly `%s`', async (deleted, other) => {
    await run(`add u ${other}`)
    // Read and Write include Describe.
    const list = async () =>
      (await admin.describeAcls()).filter(
        (acl) => acl.operation !== 'describe' || acl.resourceName !== 'mails',
      )
    const expected = await list()
    await run(`add u ${deleted}`, `delete u ${deleted}`)
    expect(await list()).toEqual(expected)
  })

  test("of a producer ends the user's scheduler too, and says so", async () => {
    const notes = await run(`add u ${SCHEDULE}`, `add u ${SCHEDULER}`, `delete u ${SCHEDULE}`)
    expect(notes).toContain('can no longer send the scheduled messages')
    expect(await admin.describeAcls()).toEqual([])
  })

  test('of a consumer closes its stores only until it is added again', async () => {
    const plain = '--consumer --topic mails --group g'
    await run(`add u ${plain} --state`, `delete u ${plain}`)
    expect(await allowed('write', ['store.g._by'])).toEqual([])
    await run(`add u ${plain} --retry-delays 1000`, `check u ${plain} --retry-delays 1000 --state`)
    await run(`delete u ${plain} --state`, `add u ${plain}`)
    expect(await allowed('read', ['store.g._by'])).toEqual([])
  })

  test.each(['--group millrace-schedule.mails', '--group-prefix millrace-schedule.'])(
    'is not assumed for a new consumer with %s, which therefore gets no stores',
    async (group) => {
      await run(`add u --consumer --topic t ${group}`)
      expect(await allowed('write', ['store.millrace-schedule.mails.a'])).toEqual([])
    },
  )

  test.each(['--schedule', '--worker', '--scheduler', '--retries'])(
    'with %s alone is not taken for all ACLs of the user',
    async (flag) => expect((await cli(`acl delete u ${flag} --execute`)).code).toBe(2),
  )
})

test("acl list points out an overlap that another tool has stored, and it stops nobody's other changes", async () => {
  await run('add u --consumer --state --topic t --group pay')
  const topic = { resourceType: 'topic', resourceName: 'store.pay.eu.', patternType: 'prefixed' } as const
  await admin.createAcls([{ principal: 'User:eu', operation: 'read', ...topic }])
  const remedy = 'millrace acl add User:u --deny --operation all --topic-prefix store.pay.eu.'
  expect(await run('list u')).toContain(remedy)
  expect(await run('add u --consumer --state --topic more --group pay')).toContain(remedy)
})

describe("Write on a share group's dead-letter topic", () => {
  const WORKER = '--consumer --worker --topic mails --group'
  const WRITE = '--operation write --topic dlq.sender'
  const REMEDY = '`millrace dead-letters enable sender`'
  beforeAll(async () => void (await cli('dead-letters enable sender')))

  test.each([
    [`add u ${WORKER} sender`, 'delete u'],
    [`add u ${WORKER} sender`, 'delete u --consumer --topic mails --group sender'],
    [`add u ${WORKER} sender`, `add u --deny ${WRITE}`],
    [`add u ${WORKER} sender`, `add * --deny ${WRITE}`],
    ['add u --operation all --topic-prefix dlq.', 'delete u'],
    [`add u ${WRITE} --host 10.0.0.1 --host 10.0.0.2`, 'delete u --host 10.0.0.1'],
  ])('is not revoked without a warning: %s, then %s', async (...lines) =>
    expect(await run(...lines)).toContain(REMEDY),
  )

  test('is not revoked without a warning by cluster apply', async () => {
    await run(`add u ${WRITE}`)
    const { stdout, stderr } = await apply({ operations: ['read'], topics: ['mails'] })
    expect(stdout + stderr).toContain(REMEDY)
  })

  test.each([
    [[`add u ${WORKER} unconfigured`, 'delete u']],
    [[`add u ${WRITE}`, 'add u --operation write --topic-prefix dlq.', 'delete u --topic-prefix dlq.']],
    [[`add u ${WRITE}`, `add u ${WRITE} --host 10.0.0.1`, 'delete u --host 10.0.0.1']],
    [['add u --operation read --topic dlq.sender', 'delete u']],
    [[`add u --deny ${WRITE}`]],
  ])('causes no warning unless the user loses it: %j', async (lines) =>
    expect(await run(...lines)).not.toContain('dead-letters enable'),
  )

  test("is revoked even if the groups' configs can't be read", async () => {
    await run(`add u ${WRITE}`)
    using lookup = vi.spyOn(Admin.prototype, 'listGroups')
    lookup.mockRejectedValue(new MillraceError('TIMEOUT', 'no response'))
    await run('delete u')
    expect(lookup).toHaveBeenCalled()
    expect(await allowed('write', ['dlq.sender'])).toEqual([])
  })
})
