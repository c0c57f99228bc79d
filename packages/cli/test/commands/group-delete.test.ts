import { PassThrough } from 'node:stream'
import { Admin, BrokerError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, afterEach, expect, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { ApplicationRig } from '../application-rig.ts'
import { inTerminal } from '../run-cli.ts'

const server = await startEmbeddedServer({ settings: PATIENT })
const rig = new ApplicationRig(server.bootstrap)
afterEach(() => void vi.restoreAllMocks())
afterAll(async () => {
  for (const each of [rig, server]) await each.close()
})

/** Creates the topics, and a group that has read them to their end. */
async function createGroup(group: string, ...topics: string[]): Promise<void> {
  await rig.create('input', ...topics)
  await rig.admin.alterGroupOffsets(
    group,
    ['input', ...topics].map((topic) => ({ topic, partition: 0, offset: 0 })),
  )
}

const configure = (group: string) =>
  rig.succeeds(`group alter ${group} --set consumer.session.timeout.ms=50000`)
const hasConfig = async (group: string) =>
  (await rig.succeeds(`group describe ${group} --configs`)).stdout.includes('50000')

test('each group that is gone afterwards loses its config, and a group with neither is still an error', async () => {
  await Promise.all(['real', 'kept'].map((group) => createGroup(group)))
  for (const group of ['real', 'kept', 'planned']) await configure(group)
  const { code, stderr } = await rig.cli('group delete real planned unknown')
  expect([code, stderr]).toEqual([1, expect.stringContaining('1 of 3 failed')])
  await rig.succeeds('group delete kept --keep-config')
  const left = []
  for (const group of ['real', 'planned', 'kept']) left.push(await hasConfig(group))
  expect(left).toEqual([false, false, true])
  expect(JSON.parse((await rig.succeeds('group delete kept --output json')).stdout)).toEqual({
    deleted: ['kept'],
  })
  expect((await rig.cli('group delete kept --output json')).stderr).toContain('GROUP_ID_NOT_FOUND')
})

test('a user who may not alter the config deletes the group, with a warning', async () => {
  await createGroup('guarded')
  await configure('guarded')
  vi.spyOn(Admin.prototype, 'alterConfigs').mockRejectedValue(
    new BrokerError(ErrorCode.GROUP_AUTHORIZATION_FAILED, 'alter configs'),
  )
  expect((await rig.succeeds('group delete guarded')).stderr).toContain(
    'warning: group guarded keeps its config',
  )
  expect((await rig.cli('group delete guarded')).code).toBe(1)
})

test('a group that is back before its config is removed is never without it', async () => {
  await createGroup('back')
  await configure('back')
  vi.spyOn(Admin.prototype, 'describeConfigs').mockImplementationOnce(async (resources) => {
    await createGroup('back')
    return await rig.admin.describeConfigs(resources)
  })
  const alterConfigs = vi.spyOn(Admin.prototype, 'alterConfigs')
  expect((await rig.succeeds('group delete back')).stderr).toContain('in use again')
  expect(alterConfigs).not.toHaveBeenCalled()
  expect(await hasConfig('back')).toBe(true)
})

test('a group that comes back while its config is removed gets it back, with a warning', async () => {
  await createGroup('late')
  await configure('late')
  vi.spyOn(Admin.prototype, 'alterConfigs').mockImplementationOnce(async (changes) => {
    await rig.admin.alterConfigs(changes)
    await createGroup('late')
  })
  expect((await rig.succeeds('group delete late')).stderr).toContain('may have skipped records')
  expect(await hasConfig('late')).toBe(true)
})

test('a worker that was about to join sets the config again, and its warning brings the skipped jobs back', async () => {
  await rig.create('raced')
  await rig.producer.send('raced', { value: 'waiting' })
  // A worker lists the topics between checking the config and joining.
  vi.spyOn(Admin.prototype, 'listTopics').mockImplementationOnce(async () => {
    await rig.succeeds('group delete racer')
    return await rig.admin.listTopics()
  })
  const [warnings, seen] = [[], []]
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  await using consumer = new Consumer({ bootstrap: server.bootstrap, group: 'racer', log })
  const work = () => consumer.work('raced', ({ value }) => void seen.push(String(value)))
  const first = work()
  await first.ready
  await first.close()
  expect((await rig.succeeds('group describe racer --configs')).stdout).toContain('read_committed')
  await rig.succeeds(/`millrace (group reset-offsets .*)`/.exec(warnings.join())[1])
  await work().ready
  await expect.poll(() => seen).toEqual(['waiting'])
})

test("only the flag deletes a script's retry topics, and never a neighbor's or dead letters", async () => {
  const others = ['dlq.pay', 'retry.pay.3ds.5000', 'retry.pay.jobs.5000', 'retry.pay.redriven']
  await rig.create(...others)
  await createGroup('pay', 'retry.pay.5000')
  expect((await rig.succeeds('group delete pay --yes')).stderr).toContain(
    '`millrace topic delete retry.pay.5000 --force`',
  )
  await createGroup('pay', 'retry.pay.5000')
  const { stdout } = await rig.succeeds('group delete pay --delete-retry-topics --output json')
  expect(JSON.parse(stdout)).toEqual({ deleted: ['pay'], deletedTopics: ['retry.pay.5000'] })
  expect((await rig.topics('.pay')).toSorted()).toEqual(others)
})

test("a queue's waiting retry is lost only with --force, which also deletes its scheduler's topics", async () => {
  await rig.queue('mail')
  await createGroup('mail.jobs', 'retry.mail.jobs.5000')
  const before = await rig.topics('.mail')
  const { code, stderr } = await rig.cli('group delete mail --delete-retry-topics --yes')
  expect([code, stderr]).toEqual([1, expect.stringContaining('1 unfinished message')])
  expect(await rig.topics('.mail')).toEqual(before)
  await rig.succeeds('group delete mail --delete-retry-topics --force')
  expect((await rig.topics('.mail')).filter((name) => !name.startsWith('dlq.'))).toEqual([
    'retry.mail.jobs.5000',
  ])
})

test.for([
  { answer: 'n', isWaiting: false, code: 0, left: 1 },
  { answer: 'y', isWaiting: false, code: 0, left: 0 },
  { answer: 'y', isWaiting: true, code: 1, left: 1 },
])(
  'a person may delete the retry topics too, unless a message waits: %o',
  async ({ answer, isWaiting, code, left }) => {
    await createGroup('asked', 'retry.asked.5000')
    if (isWaiting) await rig.producer.send('retry.asked.5000', { value: 'retry' })
    const input = new PassThrough()
    const answers = ['y', answer]
    input.on('resume', () => input.write(`${answers.shift()}\r`))
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as never)
    const result = await inTerminal(() => rig.cli('group delete asked'))
    expect(result).toMatchObject({ code, stderr: expect.stringContaining('(retry.asked.5000)?') })
    expect(await rig.topics('.asked')).toHaveLength(left)
  },
)
