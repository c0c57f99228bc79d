import { expect, test } from 'vitest'
import { Admin } from '../../../client/src/index.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { startCluster } from '../../../testkit/src/index.ts'
import { fetchQueues } from '../../src/queues/index.ts'

const SILENT = { debug() {}, info() {}, warn() {}, error() {} }
const allow = (operation: string, resourceType: string, resourceName: string, patternType = 'literal') => ({
  operation,
  resourceType,
  resourceName,
  patternType,
})

test('the documented ACLs give all counts, and a missing one hides only its own', async () => {
  await using cluster = await startCluster({ secure: true })
  await cluster.createTopic('mails')
  await using producer = new Producer(cluster.admin)
  await using worker = new Consumer({ ...cluster.admin, group: 'mailer', log: SILENT })
  const run = worker.work('mails', () => expect.unreachable(), { from: 'latest', retry: { attempts: 1 } })
  await cluster.consumerReady('mailer', { timeoutMs: WAIT_MS })
  await producer.send('mails', { value: 'now' })
  await producer.schedule('mails', { value: 'later' }, { delayMs: 3_600_000 })
  await expect.poll(() => run.status().deadLettered).toBe(1)
  const countAs = async (user: string, acls: object[]) => {
    const login = await cluster.addUser(user, { acls } as never)
    await using admin = new Admin(login)
    await using consumer = new Consumer(login)
    return await fetchQueues({ admin, consumer }, { timeoutMs: WAIT_MS })
  }
  const describing = [
    ...['mailer', 'mailer.retry'].map((group) => allow('describe', 'group', group)),
    allow('describe', 'topic', '*'),
  ]
  const reading = [
    ...['mails', 'dlq.mailer', 'retry.mailer.redriven', 'millrace-schedule.mails'].map((topic) =>
      allow('read', 'topic', topic),
    ),
    allow('read', 'topic', 'store.millrace-schedule.mails.', 'prefixed'),
    allow('read', 'topic', 'dlq.millrace-schedule.mails'),
  ]
  expect(await countAs('operator', [...describing, ...reading])).toMatchObject({
    queues: [{ retrying: 0, deadLetters: 1 }],
    schedules: [{ scheduled: 1, deadLetters: 0 }],
    problems: [],
  })
  expect(await countAs('viewer', describing)).toMatchObject({
    queues: [{ topics: [{ waiting: 0 }], retrying: 0, deadLetters: null }],
    schedules: [{ scheduled: null }],
  })
  const listAs = async (user: string, acls: object[]) => {
    await using consumer = new Consumer(await cluster.addUser(user, { acls } as never))
    return await consumer.jobs('mails', { group: 'mailer' }).list({ state: 'waiting' })
  }
  await run.close()
  await producer.send('mails', { value: 'secret' })
  const warnings: string[] = []
  await using application = new Consumer({
    ...(await cluster.addUser('application', { consume: ['mails'], groups: ['mailer'], worker: true })),
    log: { ...SILENT, warn: (_, text) => warnings.push(text) },
  })
  const jobs = application.jobs('mails', { group: 'mailer' })
  expect(await jobs.counts()).toEqual({ waiting: 1, active: 0, delayed: 0, failed: 1 })
  expect(await jobs.isPaused()).toBe(false)
  expect(warnings).toEqual([expect.stringContaining('leaves out the scheduled jobs of mails')])
  const ofJobs = ['mails', 'retry.mailer.jobs.mails'].map((topic) => allow('read', 'topic', topic))
  expect(await listAs('lister', [describing[0], ...ofJobs])).toMatchObject([{ state: 'waiting' }])
  await expect(listAs('stranger', ofJobs)).rejects.toMatchObject({ code: 'GROUP_AUTHORIZATION_FAILED' })
  await expect(listAs('counter', describing)).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
})
