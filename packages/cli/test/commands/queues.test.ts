import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { Clients } from '../../../dashboard/src/clients.ts'
import type { ClusterView, SubscriptionView } from '../../../dashboard/src/shared/cluster-view.ts'
import { ClusterWatch } from '../../../dashboard/src/watch/cluster-watch.ts'
import { callCli } from '../run-cli.ts'

const HOUR_MS = 3_600_000

const server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
const producer = new Producer({ bootstrap })
afterAll(async () => {
  for (const each of [producer, admin, server]) await each.close()
})

const cli = (...args: string[]) => callCli([...args, '--bootstrap', bootstrap])
const json = async (...args: string[]) => JSON.parse((await cli(...args, '--output', 'json')).stdout)

async function createTopic(name: string, values: string[], timestamp = Date.now()): Promise<void> {
  await admin.createTopics([{ name, partitions: 1 }])
  for (const value of values) await producer.send(name, { value, timestamp })
}

/** The samples whose labels include `label`, by metric name. */
async function scrape(label: string): Promise<Record<string, number>> {
  const lines = (await (await fetch(`http://${server.httpListener}/metrics`)).text()).split('\n')
  const samples = lines.filter((line) => line.includes(label) && !line.startsWith('#'))
  return Object.fromEntries(samples.map((line) => [line.split('{')[0], Number(line.split(' ').at(-1))]))
}

function watchDashboard() {
  const clients = new Clients({ bootstrap })
  const watch = new ClusterWatch(clients, { bootstrap: [], isReadOnly: false })
  const readings = new Map<string, SubscriptionView>()
  let cluster: ClusterView | null = null
  watch.addViewer((update) => {
    cluster = update.cluster
    for (const reading of update.readings) readings.set(`${reading.group} ${reading.topic}`, reading)
  })
  return {
    readings,
    rows: () => cluster?.queues.rows ?? [],
    problems: () => cluster?.problems.map(({ what }) => what.replace(/\p{Cf}/gu, '')) ?? [],
    async [Symbol.asyncDispose]() {
      await watch.close()
      await clients.close()
    },
  }
}

test('the command line, the metrics and the dashboard agree on the messages of a queue', async () => {
  const sentAt = Date.now() - 3 * HOUR_MS
  await createTopic('mails', ['fatal', 'later', 'done', 'slow', 'next', 'last'], sentAt)
  await producer.schedule('mails', { value: 'reminder' }, { delayMs: HOUR_MS })
  const release = Promise.withResolvers<void>()
  await using consumer = new Consumer({ bootstrap, group: 'mailer', clientId: 'worker' })
  consumer.work(
    'mails',
    async ({ value }) => {
      if (['fatal', 'later'].includes(String(value))) throw new Error(String(value))
      if (String(value) === 'slow') await release.promise
    },
    { retry: { attempts: 1, delaysMs: [HOUR_MS], when: (error) => (error as Error).message === 'later' } },
  )
  try {
    await expect
      .poll(() => json('queue', 'list', 'mailer'))
      .toMatchObject({
        queues: [
          {
            members: [{ clientId: 'worker' }],
            topics: [{ topic: 'mails', waiting: 2, active: 1, discarded: 0, oldestAt: sentAt }],
            retrying: 1,
            deadLetters: 1,
          },
        ],
        schedules: [{ topic: 'mails', scheduled: 1, unread: 0, overdueMs: 0 }],
        problems: [],
      })
    const { stdout, stderr } = await cli('group', 'describe', 'mailer')
    expect(stdout).toMatch(/^mailer +mails +1 +2 +1 +1 +1 +1 +3 h$/m)
    expect(stdout).toMatch(/^mails +0 +3 +6 +3 +1 +0$/m)
    expect(stderr).toBe('')
    await expect
      .poll(async () => (await cli('group', 'describe', 'mailer.retry')).stdout)
      .toContain('1 retry is not due yet')
    expect(await scrape('consumergroup="mailer"')).toMatchObject({
      millrace_queue_waiting_messages: 2,
      millrace_queue_active_messages: 1,
      millrace_queue_dead_letters_total: 1,
      kafka_consumergroup_members: 1,
    })
    expect(await scrape('consumergroup="mailer"')).not.toHaveProperty('kafka_consumergroup_lag')
    await expect
      .poll(() => scrape(`"mailer.retry",topic="retry.mailer.${HOUR_MS}"`))
      .toMatchObject({
        kafka_consumergroup_lag: 0,
      })
    expect(await scrape('{topic="mails"}')).toMatchObject({
      millrace_scheduled_messages: 1,
      millrace_scheduled_overdue_seconds: 0,
    })
    await using dashboard = watchDashboard()
    await expect
      .poll(dashboard.rows)
      .toMatchObject([{ workers: 1, waiting: 2, active: 1, scheduled: 1, retrying: 1, deadLetters: 1 }])
    expect(dashboard.readings.get('mailer mails')).toMatchObject({ isShareGroup: true, lag: 3 })
    expect([...dashboard.readings.keys()].filter((key) => key.startsWith('mailer '))).toEqual([
      'mailer mails',
    ])
    expect(dashboard.problems()).toEqual([])
    expect((await cli('group', 'reset-offsets', 'mailer', '--to', 'earliest', '--execute')).stderr).toContain(
      'stop them first',
    )
  } finally {
    release.resolve()
  }
})

test("a queue's jobs can be listed and paused, and its retry topics are no queues of their own", async () => {
  const retries = 'retry.printer.jobs.prints'
  await createTopic('prints', ['done', 'first\u001b', 'second'])
  await createTopic('retry.printer.control', [])
  await createTopic(retries, [])
  await admin.alterGroupOffsets(
    'printer',
    ['prints', retries].map((topic) => ({ topic, partition: 0, offset: Number(topic === 'prints') })),
    { type: 'share' },
  )
  const failure = {
    topic: 'prints',
    partition: '0',
    offset: '0',
    'delivery.count': '2',
    exception: 'Error',
    message: 'jam\u001b',
  }
  const headers = Object.entries(failure).map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }))
  await producer.send(retries, { value: 'due', headers })
  await producer.schedule(retries, { value: 'stored', headers }, { delayMs: HOUR_MS })
  const waiting = (await cli('queue', 'jobs', 'printer', 'prints')).stdout
  expect(waiting).toMatch(
    /^prints\/0\/1\/\w+ +waiting .* first.*\nprints\/0\/2\/.*\nprints\/0\/0\/\w+ +waiting +\S+ +2 .* due +Error: jam/m,
  )
  expect(waiting).not.toContain('\u001b')
  expect(await json('queue', 'jobs', 'printer', 'prints', '--state', 'delayed')).toMatchObject({
    id: expect.stringMatching(/^prints\/0\/0\/\w{32}$/),
    value: 'stored',
    schedule: { topic: retries },
  })
  expect(await json('queue', 'jobs', 'printer', 'prints', '--id', 'prints/0/2')).toMatchObject({
    value: 'second',
  })
  await cli('queue', 'pause', 'printer', 'prints')
  const { queues, schedules } = await json('queue', 'list')
  expect(queues.find(({ group }) => group === 'printer')).toMatchObject({
    topics: [{ topic: 'prints', waiting: 2 }],
    retrying: 2,
    pausedTopics: ['prints'],
  })
  expect(schedules.map(({ topic }) => topic)).not.toContain(retries)
  expect((await cli('group', 'describe', 'printer')).stdout).toContain('prints is paused for group printer')
  expect(await scrape('consumergroup="printer",topic="prints"')).toMatchObject({
    millrace_queue_waiting_messages: 2,
    millrace_queue_retrying_messages: 1,
  })
  expect(await scrape(`topic="${retries}"`)).not.toHaveProperty('millrace_queue_waiting_messages')
  await using scheduler = new Consumer({ bootstrap })
  scheduler.runScheduler(retries)
  await expect
    .poll(() => scrape('consumergroup="printer",topic="prints"'))
    .toMatchObject({ millrace_queue_delayed_retries: 1, millrace_queue_retry_overdue_seconds: 0 })
  expect(await scrape(`{topic="${retries}"}`)).not.toHaveProperty('millrace_scheduled_messages')
  await cli('queue', 'resume', 'printer', 'prints')
  expect((await json('queue', 'list', 'printer')).queues).toMatchObject([{ pausedTopics: [] }])
  const { changes } = await json('group', 'reset-offsets', 'printer', '--to', 'earliest')
  expect(changes.map(({ topic }) => topic)).toEqual(['prints'])
  expect((await cli('queue', 'pause', 'pritner', 'prints')).stderr).toContain('there is no such group')
})

test('a skipped message counts as failed, and a queue without workers causes a warning', async () => {
  await createTopic('clicks', ['bad'])
  {
    await using consumer = new Consumer({ bootstrap, group: 'counter' })
    const options = { retry: { attempts: 1 }, onFailure: 'skip' } as const
    const work = consumer.work('clicks', () => Promise.reject(new Error('no')), options)
    await expect
      .poll(() => scrape('consumergroup="counter"'))
      .toMatchObject({ millrace_queue_discarded_messages_total: 1 })
    await work.close()
  }
  await producer.send('clicks', { value: 'good' })
  const { stdout, stderr } = await cli('queue', 'list', 'counter')
  expect(stdout).toMatch(/^counter +clicks +0 +1 +0 +0 +0 +1 +\d+ s$/m)
  expect(stdout).toContain('has discarded 1 message of clicks')
  expect(stderr).toContain('group counter has no workers, and 1 message waits')
})

test('the group commands create, move and delete the offsets of a share group', async () => {
  await createTopic('imports', ['a', 'b', 'c'])
  const reset = (...args: string[]) => cli('group', 'reset-offsets', 'importer', ...args, '--execute')
  await reset('--type', 'share', '--topic', 'imports', '--to', 'latest')
  expect((await cli('group', 'list')).stdout).toMatch(/^importer +Empty +share +share$/m)
  expect((await reset('--shift-by', '-2')).stderr).toContain('even those that it has finished')
  expect((await json('group', 'describe', 'importer')).partitions).toMatchObject([{ offset: 1, lag: 2 }])
  await cli('group', 'alter', 'importer', '--set', 'share.delivery.count.limit=3')
  expect((await cli('group', 'describe', 'importer', '--configs')).stdout).toMatch(
    /^share.delivery.count.limit +3 /m,
  )
  const script = ['kafka-tool', 'kafka-consumer-groups', '--bootstrap-server', bootstrap]
  expect((await callCli([...script, '--delete', '--group', 'importer'])).stderr).toContain(
    'not a consumer group',
  )
  expect((await json('group', 'delete-offsets', 'importer', '--topic', 'imports')).deleted).toHaveLength(1)
  expect(await admin.listGroupOffsets('importer')).toEqual([])
  expect(await json('group', 'delete', 'importer')).toEqual({ deleted: ['importer'] })
  expect((await cli('queue', 'list', 'importer')).stderr).toContain('there is no such group')
})

test('a deleted share group loses its configs, and the command says how to restore them', async () => {
  await createTopic('trials', [])
  {
    await using consumer = new Consumer({ bootstrap, group: 'trial' })
    await consumer.work('trials', () => undefined).ready
  }
  const script = ['kafka-tool', 'kafka-configs', '--bootstrap-server', bootstrap]
  const listing = async () => (await callCli([...script, '--describe', '--entity-type', 'groups'])).stdout
  const [, remedy] = /`millrace (.*)`/.exec((await cli('group', 'delete', 'trial')).stderr)!
  expect(await listing()).not.toContain('configs for group trial are')
  await cli(...remedy.split(' '))
  expect(await listing()).toMatch(/configs for group trial are[^]*share.auto.offset.reset=earliest/)
})

test('messages can be scheduled, replaced, listed, cancelled and sent early', async () => {
  await createTopic('reports', [])
  const add = (...args: string[]) => cli('schedule', 'add', 'reports', '--value', 'daily\u001b', ...args)
  await add('--id', 'once', '--in', '1h')
  await add('--id', 'once', '--at', '2099-01-02T03:04Z', '--key', 'k', '--header', 'a=b')
  await add('--id', 'cron', '--cron', '0 9 * * *', '--time-zone', 'Europe/Berlin')
  const { stdout } = await cli('schedule', 'list', 'reports')
  expect(stdout).toMatch(
    /^cron .* 0 9 \* \* \* \(Europe\/Berlin\) .*\nonce +2099-01-02T03:04:00Z +- +k +daily/m,
  )
  expect(stdout).not.toContain('\u001b')
  await cli('schedule', 'cancel', 'reports', 'cron')
  expect(await json('schedule', 'list', 'reports')).toMatchObject({
    id: 'once',
    key: 'k',
    headers: [{ key: 'a', value: 'b' }],
  })
  await add('--id', 'tick', '--every', '90s', '--missed', 'skip')
  expect((await cli('schedule', 'list', 'reports')).stdout).toMatch(/^tick .* every 90 s /m)
  expect(await json('schedule', 'list', 'reports', '--id', 'tick')).toMatchObject({
    everyMs: 90_000,
    cron: null,
  })
  await cli('schedule', 'cancel', 'reports', 'tick')
  await cli('schedule', 'send-now', 'reports', 'once')
  expect((await json('schedule', 'list', 'reports')).dueAt).toBeLessThanOrEqual(Date.now())
  await cli('schedule', 'cancel', 'reports', 'once')
  expect((await cli('schedule', 'send-now', 'reports', 'once')).stderr).toContain(
    'no message with the id once',
  )
  for (const [args, reason] of [
    [['--every', '1h'], '--every needs --id'],
    [[], 'the due time is missing'],
    [['--at', '2027-02-30'], 'Give a date and time'],
    [['--cron', '61 * * * *', '--id', 'x'], '61'],
    [['--cron', '* * * * *', '--id', 'x', '--time-zone', 'Mars/Base'], 'Mars/Base'],
  ] as const)
    expect((await add(...args)).stderr).toContain(reason)
})

test('a cancellation for a misspelled topic fails', async () => {
  expect((await cli('schedule', 'cancel', 'mials', 'a', '--timeout', '2000')).stderr).toContain(
    'does not exist',
  )
  expect((await cli('topic', 'list')).stdout).not.toContain('mials')
})

volumeTest('overdue messages cause a warning everywhere, even if no worker has ever run', async () => {
  await createTopic('invoices', [])
  await producer.schedule('invoices', { value: 'x' }, { delayMs: HOUR_MS })
  const realNow = Date.now
  onTestFinished(() => void vi.restoreAllMocks())
  vi.spyOn(Date, 'now').mockImplementation(() => realNow() + 4.5 * HOUR_MS)
  for (const command of [
    ['queue', 'list'],
    ['schedule', 'list', 'invoices'],
  ])
    expect((await cli(...command)).stderr).toContain('scheduled messages for invoices are overdue by 3 h')
  expect(await scrape('consumergroup="millrace-schedule.invoices"')).toMatchObject({
    kafka_consumergroup_lag: 1,
  })
  await using dashboard = watchDashboard()
  await expect.poll(dashboard.problems).toContain('Scheduled messages for invoices are overdue by 3 h')
})

test('dead-letters enable copies records, and the other commands point to a second topic', async () => {
  expect(await json('dead-letters', 'enable', 'mover')).toEqual({
    group: 'mover',
    topic: 'dlq.mover',
    copyRecords: true,
  })
  await createTopic('dlq.mover-too', [])
  await producer.send('dlq.mover', { value: 'an old dead letter' })
  expect((await cli('dead-letters', 'list', 'mover')).stderr).not.toContain('--topic')
  await cli('dead-letters', 'enable', 'mover', '--topic', 'dlq.mover-too')
  expect((await cli('dead-letters', 'list', 'mover')).stderr).toContain('--topic dlq.mover-too')
  expect((await cli('dead-letters', 'enable', 'mover')).stdout).toContain('dlq.mover-too gets a copy of')
})

test("dead-letters enables, counts, shows and redrives the broker's dead letters", async () => {
  await createTopic('faxes', ['deleted', 'kept'])
  expect(
    (await cli('dead-letters', 'enable', 'faxer', '--topic', 'dlq.office', '--no-copy')).stdout,
  ).toContain('dlq.office gets a reference to each record')
  await using consumer = new Consumer({ bootstrap, group: 'faxer' })
  const worker = consumer.work('faxes', () => Promise.reject(new Error('busy')), {
    onFailure: 'skip',
    retry: { attempts: 1 },
  })
  await expect
    .poll(() => json('queue', 'list', 'faxer'))
    .toMatchObject({ queues: [{ deadLetters: 2, topics: [{ waiting: 0, discarded: 0 }] }] })
  await worker.close()
  await admin.deleteRecords([{ topic: 'faxes', partition: 0, before: 1 }])
  expect((await json('dead-letters', 'list')).groups).toContainEqual(
    expect.objectContaining({ group: 'faxer', topic: 'dlq.office', waiting: 2 }),
  )
  expect(await json('dead-letters', 'show', 'faxer', '0:0')).toMatchObject({ hasRecord: false })
  expect((await cli('dead-letters', 'show', 'faxer', '0:1')).stdout).toMatch(
    /faxes-0 @ 1[^]*rejected by client[^]*kept/,
  )
  expect((await cli('dead-letters', 'redrive', 'faxer', '--execute')).stderr).toContain('--to source')
  expect(await json('dead-letters', 'redrive', 'faxer', '--to', 'source', '--execute')).toMatchObject({
    sent: 1,
    unreadable: 1,
  })
  expect(await scrape('{group="faxer"}')).toMatchObject({
    kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total: 2,
    kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total: 0,
  })
})

volumeTest(
  'the commands warn of records whose dead letters the broker cannot write, until it can',
  async () => {
    await createTopic('parcels', ['one', 'two'])
    await cli('dead-letters', 'enable', 'courier')
    await cli('topic', 'alter', 'dlq.courier', '--set', 'errors.deadletterqueue.group.enable=false')
    await using consumer = new Consumer({ bootstrap, group: 'courier' })
    consumer.work('parcels', () => Promise.reject(new Error('busy')), {
      onFailure: 'skip',
      retry: { attempts: 1 },
    })
    await expect
      .poll(() => admin.listGroupOffsets('courier'))
      .toContainEqual(expect.objectContaining({ share: expect.objectContaining({ archivingCount: 2 }) }))
    const lines = [
      'group describe courier',
      'queue list',
      'queue jobs courier parcels',
      'dead-letters list',
      'dead-letters list courier',
    ]
    const run = () => Array.fromAsync(lines, (line) => cli(...line.split(' ')))
    const results = await run()
    for (const { stderr } of results)
      expect(stderr).toMatch(
        /group courier has 2 records .* parcels-0.*`millrace dead-letters enable courier`/s,
      )
    expect(results.map(({ code }) => code)).toEqual([0, 0, 0, 0, 0])

    await cli('dead-letters', 'enable', 'courier')
    await expect
      .poll(() => json('queue', 'list', 'courier'))
      .toMatchObject({ queues: [{ deadLetters: 2, topics: [{ waiting: 0 }] }] })
    for (const { stderr } of await run()) expect(stderr).not.toContain('dead-letters enable')
  },
)

test.each([
  ['cleanup.policy', 'compact', 'delete'],
  ['cleanup.policy', 'compact,delete', 'delete'],
  ['confluent.value.schema.validation', 'true', 'false'],
])('dead-letters enable rejects a topic with %s=%s, and changes nothing', async (key, value, remedy) => {
  const group = `packer-${value.length}`
  const topic = `dlq.${group}`
  await admin.createTopics([{ name: topic, partitions: 1, configs: { [key]: value } }])
  const { code, stderr } = await cli('dead-letters', 'enable', group)
  expect(code).not.toBe(0)
  expect(stderr).toContain(`millrace topic alter ${topic} --set ${key}=${remedy}`)
  expect((await cli('group', 'describe', group, '--configs')).stdout).not.toContain(topic)
  await cli('topic', 'alter', topic, '--set', `${key}=${remedy}`)
  expect((await cli('dead-letters', 'enable', group)).code).toBe(0)
})
