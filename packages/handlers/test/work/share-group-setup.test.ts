import { Admin, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ClientConnection } from '../../../net/src/index.ts'
import { startCluster } from '../../../testkit/src/index.ts'
import { inSimulation, orders } from '../run/run-rig.ts'

const CONFIGS = { 'share.auto.offset.reset': 'earliest', 'share.isolation.level': 'read_committed' }

it("work keeps a group's own configs, and warns if they differ from its options", () =>
  inSimulation(async ({ consumer, admin, warnings }) => {
    const group = { type: 'group', name: 'billing' }
    await admin.alterConfigs([{ ...group, set: { 'share.auto.offset.reset': 'latest' } }])
    await consumer().work(orders, () => undefined).ready
    const [{ configs }] = await admin.describeConfigs([group], { names: Object.keys(CONFIGS) })
    expect(configs.map(({ value }) => value)).toEqual(['latest', 'read_committed'])
    expect(warnings).toEqual([expect.stringContaining('overrides the option from')])
  }))

it('work fails at once on a cluster without share groups, and creates no topic', () =>
  inSimulation(async ({ consumer, admin }) => {
    const request = Object.getOwnPropertyDescriptor(ClientConnection.prototype, 'request').value
    const spy = vi.spyOn(ClientConnection.prototype, 'request').mockImplementation(function (api, ...rest) {
      if (!api.startsWith('Share')) return request.call(this, api, ...rest)
      return Promise.reject(new MillraceError('UNSUPPORTED_VERSION', `the broker lacks ${api}`))
    })
    onTestFinished(() => spy.mockRestore())
    const startedMs = Date.now()
    await expect(consumer().work(orders, () => undefined).ready).rejects.toThrow('work needs share groups')
    expect(Date.now() - startedMs).toBeLessThan(2000)
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain('dlq.billing')
  }))

describe('under ACLs', () => {
  const log = { debug() {}, info() {}, error() {}, warn() {} }
  let cluster

  beforeAll(async () => {
    cluster = await startCluster({ secure: true })
    await cluster.createTopic('orders')
    await using producer = new Producer(cluster.admin)
    await producer.send('orders', { value: 'job' })
  })
  afterAll(() => cluster.close())

  const workerOf = async (group, rights, warnings = []) =>
    new Consumer({
      ...(await cluster.addUser(group, { consume: ['orders'], groups: [group], ...rights })),
      group,
      log: { ...log, warn: (_, text) => warnings.push(text) },
    })

  it('the presets let a worker retry, dead-letter and redrive', async () => {
    await using consumer = await workerOf('billing', { worker: true })
    const run = consumer.work('orders', () => expect.unreachable(), { retry: { attempts: 1, delaysMs: [1] } })
    await expect.poll(() => run.status().deadLettered).toBe(1)
    await consumer.redrive()
    await expect.poll(() => run.status().deadLettered).toBe(2)
  })

  it('the presets let a worker schedule its retries and be paused', async () => {
    const warnings = []
    await using consumer = await workerOf('mailer', { worker: true }, warnings)
    const run = consumer.work('orders', () => expect.unreachable(), {
      retry: { attempts: 2, backoffMs: 4000 },
    })
    await expect.poll(() => run.status().deadLettered).toBe(1)
    expect(await consumer.jobs('orders').isPaused()).toBe(false)
    expect(warnings).toEqual([expect.stringContaining('is a dead letter')])
  })

  it.each([
    ['narrow', [], 'may not read topic retry.narrow.jobs.orders'],
    [
      'wide',
      [{ resourceType: 'topic', resourceName: '*', operation: 'all' }],
      'may not use the transactional ids',
    ],
  ])('the %s ACLs of 0.5.0 keep a worker retrying, with a warning', async (group, more, problem) => {
    const acls = [
      ...['describe-configs', 'alter-configs'].map((operation) => ({ resourceName: group, operation })),
      { resourceName: `${group}.retry`, operation: 'read' },
    ].map((acl) => ({ resourceType: 'group', ...acl }))
    const warnings = []
    await using consumer = await workerOf(group, { acls: [...acls, ...more] }, warnings)
    const run = consumer.work('orders', () => expect.unreachable(), { retry: { attempts: 1, delaysMs: [1] } })
    await expect.poll(() => run.status()).toMatchObject({ failed: 2, delayed: 1, deadLettered: 1 })
    expect(warnings[0]).toMatch(new RegExp(`${problem}.*--consumer --worker`))
  })

  it('a worker warns at once if it may not send the scheduled jobs of its topic', async () => {
    await cluster.createTopic('reminders')
    await using producer = new Producer(cluster.admin)
    await producer.schedule('reminders', { value: 'job' }, { delayMs: 86_400_000 })
    const warnings = []
    await using consumer = await workerOf('reminder', { worker: true, consume: ['reminders'] }, warnings)
    consumer.work('reminders', () => undefined)
    await expect.poll(() => warnings).toEqual([expect.stringContaining('--scheduler --topic reminders')])
  })

  it('a worker that may not set its configs fails instead of skipping records, unless they are set', async () => {
    const acls = [
      { resourceType: 'group', resourceName: 'audit', operation: 'describe-configs' },
      { resourceType: 'group', resourceName: 'audit.retry', operation: 'read' },
    ]
    await using consumer = await workerOf('audit', { acls })
    await expect(consumer.work('orders', () => undefined).ready).rejects.toThrow('--consumer --worker')
    await using admin = new Admin(cluster.admin)
    await admin.alterConfigs([{ type: 'group', name: 'audit', set: CONFIGS }])
    const run = consumer.work('orders', () => undefined)
    await expect.poll(() => run.status().handled).toBe(1)
  })
})
