import { silentLog } from '@millrace/base/node'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, test } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { simulate } from '../../src/index.ts'

const DAY_MS = 86_400_000
const CHECK_MS = 1000
const SETTINGS = { 'log.retention.check.interval.ms': CHECK_MS, 'offsets.topic.num.partitions': 2 }

function withQueue(settings, body) {
  return simulate({ seed: 1, settings: { ...SETTINGS, ...settings } }, (sim) => {
    const options = { bootstrap: sim.bootstrap, log: silentLog }
    const consumer = new Consumer({ ...options, group: 'mailer' })
    const skipDays = async (days) => {
      await sim.fastForward(days * DAY_MS)
      await sim.sleep(3 * CHECK_MS)
    }
    const count = async (topic) => (await sim.records(topic)).length
    return body({
      sim,
      admin: new Admin(options),
      producer: new Producer(options),
      consumer,
      skipDays,
      count,
    })
  })
}

test('jobs outlive the default retention in every priority and new partition, and expire once their group is deleted', () =>
  withQueue({}, async ({ sim, admin, producer, consumer, skipDays, count }) => {
    const topics = ['urgent', 'normal', 'limited']
    await admin.createTopics(topics.map((name) => ({ name, partitions: 1 })))
    await admin.alterConfigs([
      { type: 'topic', name: 'limited', set: { 'retention.ms': String(7 * DAY_MS) } },
    ])
    await consumer.jobs('normal').pause()
    const worker = consumer.work(topics, () => {}, { prioritized: true })
    await sim.sleep(3000)
    await worker.close()
    await admin.createPartitions([{ name: 'urgent', totalPartitions: 2 }])
    await producer.send('urgent', { value: 'job', partition: 1 })
    for (const topic of ['normal', 'limited', 'no-queue']) await producer.send(topic, { value: 'job' })
    await skipDays(8)
    expect(await Promise.all([...topics, 'no-queue'].map(count))).toEqual([1, 1, 0, 0])
    await admin.deleteGroups(['mailer'])
    await sim.sleep(2 * CHECK_MS)
    expect(await Promise.all(topics.map(count))).toEqual([0, 0, 0])
  }))

test("a stopped queue keeps and runs the jobs of a recreated topic, also with from: 'latest'", () =>
  withQueue({}, async ({ sim, admin, producer, consumer, skipDays, count }) => {
    const topics = ['mails', 'dropped']
    const done = []
    const work = async (names) => {
      await using worker = consumer.work(names, ({ value }) => void done.push(String(value)), {
        from: 'latest',
      })
      await worker.ready
      await sim.sleep(3000)
    }
    await admin.createTopics(topics.map((name) => ({ name, partitions: 1 })))
    await work(topics)
    await admin.deleteTopics(topics)
    await sim.sleep(2000)
    for (const topic of topics) await producer.send(topic, { value: 'job' })
    await skipDays(8)
    expect(await admin.listGroupOffsets('mailer')).toMatchObject(
      topics.toSorted().map((topic) => ({ topic, offset: 0, share: { lag: 1 } })),
    )
    await admin.deleteGroupOffsets('mailer', [{ topic: 'dropped', partition: 0 }])
    await sim.sleep(2 * CHECK_MS)
    expect(await Promise.all(topics.map(count))).toEqual([1, 0])
    await work(['mails'])
    expect(done).toEqual(['job'])
  }))

volumeTest(
  'retries, scheduled jobs and a pause outlive workers that stop for longer than offsets are kept',
  () =>
    withQueue(
      { 'offsets.retention.minutes': 1, 'offsets.retention.check.interval.ms': 5000 },
      async (rig) => {
        const { sim, producer, consumer, skipDays, count } = rig
        const retries = {
          delayed: { attempts: 1, delaysMs: [3_600_000] },
          backoff: { attempts: 2, backoffMs: 3_600_000 },
        }
        const options = { retry: retries.delayed, concurrency: 5 }
        await producer.send('mails', { value: 'delayed' })
        await producer.send('mails', { value: 'backoff', retry: retries.backoff })
        await producer.schedule('mails', { value: 'scheduled' }, { delayMs: 3_600_000 })
        const first = consumer.work('mails', () => Promise.reject(new Error('down')), options)
        await sim.sleep(15_000)
        await first.close()
        await producer.send('retry.mailer.jobs.mails', { value: 'due' })
        await consumer.jobs('mails').pause()
        await sim.sleep(70_000)
        await skipDays(40)
        expect(await count('retry.mailer.jobs.mails')).toBe(1)

        const done: string[] = []
        consumer.work('mails', ({ value }) => void done.push(String(value)), options)
        await sim.sleep(15_000)
        expect(done).toEqual([])
        await consumer.jobs('mails').resume()
        await sim.waitFor(() => done.length === 3)
        expect(done.toSorted()).toEqual(['backoff', 'delayed', 'scheduled'])
        await sim.sleep(6000)
        expect(await count('retry.mailer.3600000')).toBe(0)
      },
    ),
)

volumeTest('tiered storage keeps unfinished jobs, and only those', () =>
  withQueue(
    { 'remote.storage.url': 'file:///bucket', 'remote.log.storage.system.enable': true },
    async ({ sim, admin, producer, consumer, skipDays }) => {
      const values = async () => (await sim.records('mails')).map(({ value }) => String(value))
      await admin.createTopics([
        { name: 'mails', partitions: 1, configs: { 'remote.storage.enable': 'true' } },
      ])
      await producer.sendMany('mails', [{ value: 'finished' }, { value: 'waiting' }])
      await admin.alterGroupOffsets('mailer', [{ topic: 'mails', partition: 0, offset: 1 }], {
        type: 'share',
      })
      await skipDays(1)
      await skipDays(8)
      expect(await values()).toEqual(['waiting'])
      expect((await admin.describeReplicas(['mails'])).replicas).toMatchObject([{ sizeBytes: 0 }])
      const done = []
      consumer.work('mails', ({ value }) => void done.push(String(value)))
      await sim.sleep(5000)
      expect([done, await values()]).toEqual([['waiting'], []])
    },
  ),
)
