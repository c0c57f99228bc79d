import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { hashPartition, Producer } from '@millrace/producer-client'
import { firstDueMs } from '@millrace/producer-client/scheduling'
import { expect, it, vi } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { SchedulerStep } from '../../src/schedule/scheduler-step.ts'
import { formatEntry, formatMessage, messageKeyOf } from '../../src/schedule/stored-entries.ts'
import { HOUR, MINUTE, orders, SCHEDULE_TOPIC, withSchedules } from './schedule-rig.ts'

const DEAD_LETTERS = `dlq.${SCHEDULE_TOPIC}`

it('run and work in two groups get a typed message once and on time, also if they started before the first call', () =>
  withSchedules(
    async ({ sim, consumer, producer, admin, warnings }) => {
      const typed = topic('orders', { key: string(), value: json() })
      const seen = []
      const consumers = ['billing', 'audit'].map((group) => consumer({ group }))
      const handle = (message) => seen.push([message, Date.now()])
      await Promise.all([consumers[0].run(typed, handle).ready, consumers[1].work(typed, handle).ready])
      await sim.sleep(6000)
      expect((await admin.listTopics()).filter(({ name }) => name.includes('schedule'))).toEqual([])

      const record = { key: 'ada', value: { é: 1 }, headers: { trace: 'x', 'millrace.schedule.id': 'old' } }
      const { id, dueAt } = await producer.schedule(typed, record, { delayMs: 10_000 })
      await sim.sleep(12_000)
      expect(seen).toHaveLength(2)
      for (const [message, atMs] of seen) {
        expect(message.toJSON()).toMatchObject({
          key: 'ada',
          value: { é: 1 },
          partition: hashPartition('ada', 3),
        })
        expect(message.toJSON().headers).toEqual([
          ['trace', 'x'],
          ['millrace.schedule.id', id],
          ['millrace.schedule.due', String(dueAt)],
        ])
        expect(atMs - dueAt).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 500)
      }
      await Promise.all(consumers.map((each) => each.close()))
      expect((await admin.describeGroups([SCHEDULE_TOPIC]))[0].members).toEqual([])
      expect(warnings).toEqual([])
    },
    { partitions: 3 },
  ))

it('a pattern gets scheduled messages only when they are due, and scheduler: false sends none', () =>
  withSchedules(async ({ sim, consumer, schedule }) => {
    const seen = []
    await schedule('a', { delayMs: 0 })
    consumer({ scheduler: false }).run(/orders/, ({ topic: name }) => seen.push(name))
    await sim.sleep(3000)
    expect(seen).toEqual([])
    consumer({ group: 'audit' }).run(/orders/, () => undefined)
    await sim.sleep(3000)
    expect(seen).toEqual(['orders'])
  }))

it('an id schedules once, even if the duplicate comes after the message, and can be replaced and reused', () =>
  withSchedules(async ({ sim, producer, schedule, startScheduler, values, warnings }) => {
    await startScheduler()
    const once = { id: 'a', delayMs: 1000, deduplicateMs: HOUR }
    // The calls are not awaited, and the first ones wait for the topic's configs.
    void schedule('replaced', once)
    void schedule('cancelled', { ...once, id: 'b' })
    void producer.cancelScheduled(orders, 'b')
    void schedule('first', once)
    void schedule('first', once)
    await producer.flush()
    await sim.sleep(2000)
    await schedule('first', once)
    await sim.sleep(2000)
    expect(await values()).toEqual(['first'])
    expect(warnings).toEqual([expect.stringContaining('pass deduplicateMs: 0')])

    for (const [value, deduplicateMs] of [
      ['first', 0],
      ['second', 3000],
      ['second', 3000],
      ['second', 3000],
    ]) {
      await schedule(value, { ...once, deduplicateMs })
      await sim.sleep(2500)
    }
    expect(await values()).toEqual(['first', 'first', 'second', 'second'])
  }))

it('by default, a call that is repeated after its message is a duplicate with at, and a new message with delayMs', () =>
  withSchedules(async ({ sim, schedule, startScheduler, values }) => {
    await startScheduler()
    const { dueAt } = await schedule('timer', { id: 'timer', delayMs: 1000 })
    for (let round = 0; round < 2; round++) {
      await schedule('timer', { id: 'timer', delayMs: 1000 })
      await schedule('appointment', { id: 'appointment', at: dueAt + 1000 })
      await sim.sleep(4000)
    }
    expect((await values()).toSorted()).toEqual(['appointment', 'timer', 'timer'])
  }))

it('with deduplicateBy id the first call wins, while its message is unsent and for deduplicateMs afterwards', () =>
  withSchedules(async ({ sim, producer, schedule, startScheduler, scheduled, values, warnings }) => {
    const once = { id: 'a', deduplicateBy: 'id', deduplicateMs: 3000 }
    await schedule('first', { ...once, delayMs: 2000 })
    await schedule('while unsent', once)
    expect((await scheduled.list()).map(({ value }) => String(value))).toEqual(['first'])
    expect(await scheduled.status()).toMatchObject({
      count: 1,
      nextDueAt: expect.toSatisfy((ms) => ms > Date.now()),
    })
    await startScheduler()
    await sim.waitForRecords(orders, 1)
    await schedule('just sent', once)
    await sim.sleep(3000)
    for (const [value, more] of [
      ['expired', { deduplicateMs: undefined }],
      ['within the default of a day', { deduplicateMs: undefined }],
      ['only unsent ones count', { deduplicateMs: 0 }],
    ]) {
      await schedule(value, { ...once, ...more })
      await sim.sleep(1000)
    }
    await producer.cancelScheduled(orders, 'a')
    await schedule('forgotten', once)
    await sim.sleep(1000)
    expect(await values()).toEqual(['first', 'expired', 'only unsent ones count', 'forgotten'])
    expect(warnings).toEqual([])
  }))

volumeTest(
  'a cancellation before the due time wins, although no worker ran and it lies behind a backlog',
  () =>
    withSchedules(async ({ sim, producer, schedule, startScheduler, values }) => {
      const first = await startScheduler()
      for (const id of ['stored', 'kept']) await schedule(id, { id, delayMs: 3000 })
      await sim.sleep(500)
      await first.close()
      await schedule('unread', { id: 'unread', delayMs: 2000 })
      await Promise.all(range(400).map(() => schedule('x'.repeat(20_000), { delayMs: HOUR })))
      for (const id of ['stored', 'unread']) await producer.cancelScheduled('orders', id)
      await sim.sleep(4000)
      await startScheduler()
      await sim.sleep(3000)
      expect(await values()).toEqual(['kept'])
    }),
)

it('calls in a transaction count only if it commits, and an open one does not hide a cancellation', () =>
  withSchedules(async ({ sim, producer, schedule, startScheduler, values }) => {
    await startScheduler()
    const transactional = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'shop' })
    const record = (value) => ({ key: 'k', value })
    await transactional.transaction((tx) => void tx.schedule(orders, record('committed'), { delayMs: 0 }))
    await schedule('cancelled', { id: 'a', delayMs: 2000 })
    await schedule('kept', { id: 'b', delayMs: 2000 })
    const aborted = transactional.transaction(async (tx) => {
      await tx.schedule(orders, record('aborted'), { id: 'a', delayMs: 0 })
      await tx.cancelScheduled(orders, 'b')
      await producer.cancelScheduled(orders, 'a')
      await sim.sleep(4000)
      throw new Error('undo')
    })
    await expect(aborted).rejects.toThrow('undo')
    await sim.sleep(2000)
    expect(await values()).toEqual(['committed', 'kept'])
  }))

sampledTests(1, [
  ['worker', HOUR],
  ['broker', HOUR],
  ['shop', -HOUR],
])('a wrong clock of the %s makes no message early', (machine, deltaMs) =>
  withSchedules(async ({ sim, schedule, values }) => {
    sim.start('worker', () => new Consumer({ bootstrap: sim.bootstrap }).runScheduler(orders).done)
    sim.start('shop', async () => {
      await sim.sleep(2000)
      await new Producer({ bootstrap: sim.bootstrap }).schedule(
        orders,
        { key: 'k', value: 'b' },
        { delayMs: 6000 },
      )
    })
    await schedule('a', { at: Date.now() + 7000 })
    await sim.sleep(1000)
    sim.jumpClock(machine === 'broker' ? sim.brokers[0] : machine, deltaMs)
    await sim.sleep(5500)
    expect(await values()).toEqual([])
    await sim.sleep(2500)
    expect(await values()).toEqual(machine === 'broker' ? ['a'] : ['a', 'b'])
  }),
)

sampledTests(0, [
  [{ cron: '*/2 * * * * *' }, 2000],
  [{ everyMs: 1700 }, 1700],
])('registering %j at every start neither skips, repeats nor shifts an occurrence', (timing, periodMs) =>
  withSchedules(async ({ sim, schedule, startScheduler }) => {
    const when = { id: 'tick', ...timing }
    const { dueAt } = await schedule('0', when)
    for (const start of range(5, 1)) {
      const run = await startScheduler()
      await schedule(String(start), when)
      await sim.sleep(900)
      await run.close()
      await sim.sleep(1400)
      await schedule(String(start), when)
    }
    const times = (await sim.records(orders)).map(({ headers }) => Number(headers['millrace.schedule.due']))
    expect(times.length).toBeGreaterThan(4)
    expect(times).toEqual(times.map((_, index) => dueAt + periodMs * index))
  }),
)

it('an interval goes on as registered, after a 0.5.0 scheduler has stored its call', () =>
  withSchedules(async ({ sim, schedule, startScheduler, scheduled }) => {
    const { dueAt } = await schedule('tick', { id: 'tick', everyMs: 7000 })
    const asReleased = vi.spyOn(SchedulerStep.prototype, 'onRecord')
    asReleased.mockImplementationOnce(({ draft, task: { tables } }, { message }) => {
      const repeats = JSON.parse(message.header('millrace.schedule'))
      const pending = { dueMs: firstDueMs(repeats, message.timestamp), offset: message.offset, repeats }
      // 0.5.0 takes the extension for a header of the message.
      const headers = message.headers.filter(({ key }) => key === 'millrace.schedule.extension')
      const stored = formatMessage({ key: Buffer.from('k'), value: message.raw.value, headers })
      draft.set(tables[0], 'tick', formatEntry(pending), pending.dueMs)
      draft.set(tables[1], messageKeyOf('tick', pending), stored, Infinity)
    })
    await startScheduler()
    await sim.waitFor(() => asReleased.mock.calls.length > 0)
    asReleased.mockRestore()
    await sim.sleep(500)
    expect(await scheduled.list()).toMatchObject([{ everyMs: 7000, cron: null, headers: [] }])
    await sim.sleep(22_000)
    const sent = (await sim.records(orders)).filter(
      (record) => record.headers['millrace.schedule.due'] >= dueAt,
    )
    expect(sent.slice(0, 3).map((record) => record.headers)).toEqual(
      range(3).map((index) => ({
        'millrace.schedule.id': 'tick',
        'millrace.schedule.due': String(dueAt + 7000 * index),
      })),
    )
  }))

sampledTests(1, [{ cron: '*/5 * * * *' }, { everyMs: 5 * MINUTE }])(
  'after an outage, %j sends the latest, all or none of its missed occurrences',
  (timing) =>
    withSchedules(async ({ sim, schedule, startScheduler, warnings }) => {
      const policies = { latest: undefined, all: 'all', skip: 'skip' }
      let firstMs
      for (const [id, missed] of Object.entries(policies))
        firstMs = (await schedule(id, { id, ...timing, missed })).dueAt
      await sim.fastForward(firstMs + 12 * MINUTE - Date.now())
      await startScheduler()
      await sim.fastForward(4 * MINUTE)
      const sent = Object.groupBy(await sim.records(orders), ({ value }) => value)
      const minutesOf = (id) =>
        sent[id].map(({ headers }) => (headers['millrace.schedule.due'] - firstMs) / MINUTE)
      expect(Object.keys(policies).map(minutesOf)).toEqual([[10, 15], [0, 5, 10, 15], [15]])
      expect(warnings).toEqual([expect.stringContaining('has missed occurrences')])
    }),
)

it('bad records and rejected messages become dead letters that can be redriven, and hold up no others', () =>
  withSchedules(async ({ sim, admin, producer, consumer, schedule, startScheduler, values, letters }) => {
    await sim.createTopic('payments')
    await schedule('x'.repeat(5000), { id: 'large', delayMs: 1000 })
    await schedule('small', { delayMs: 1000 })
    const bytesMax = (value) =>
      admin.alterConfigs([{ type: 'topic', name: 'orders', set: { 'max.message.bytes': value } }])
    await bytesMax('2000')
    const call = (fields) => ({
      'millrace.schedule': JSON.stringify(fields),
      '__dlq.errors.topic': 'payments',
    })
    const bad = [
      { value: 'no key', headers: call({ at: 0 }) },
      { key: 'a', value: 'no header' },
      { key: 'b', value: 'names a topic', headers: call({ at: 0, topic: 'payments' }) },
      { key: 'c', value: 'bad cron', headers: call({ cron: 'often' }) },
    ]
    await producer.sendMany(SCHEDULE_TOPIC, bad)
    const run = await startScheduler()
    await sim.sleep(3000)
    expect(await values()).toEqual(['small'])
    const dead = await letters(DEAD_LETTERS)
    expect(dead.map(({ failure }) => failure.origin.topic)).toEqual(Array(5).fill(SCHEDULE_TOPIC))
    expect(dead.find(({ key }) => String(key).startsWith('large@')).failure.message).toMatch(
      /MESSAGE_TOO_LARGE/,
    )

    await bytesMax('10000')
    await consumer({ group: SCHEDULE_TOPIC }).redrive({ to: 'source' })
    await sim.sleep(2000)
    expect((await values()).map(({ length }) => length)).toEqual([5, 5000])
    expect(await sim.records('payments')).toEqual([])
    await run.close()
    await run.done
  }))

volumeTest(
  'messages survive expired offsets and added partitions, and the calls that were read are deleted',
  () =>
    withSchedules(async ({ sim, admin, producer, schedule, startScheduler, scheduled, values }) => {
      const first = await startScheduler()
      await schedule('sent', { delayMs: 0 })
      await sim.sleep(1000)
      // These calls stay in the topic, because it is trimmed only every ten seconds.
      await Promise.all(range(8).map((index) => schedule(`sent ${index}`, { delayMs: 0 })))
      for (const id of 'abcd') await schedule(id, { id, delayMs: 5000 })
      await sim.sleep(1000)
      await first.close()
      await admin.deleteGroups([SCHEDULE_TOPIC])
      await admin.createPartitions([{ name: SCHEDULE_TOPIC, totalPartitions: 7 }])
      expect(await scheduled.status()).toMatchObject({ count: 4, unread: 0 })
      for (const id of 'abc') await producer.cancelScheduled(orders, id)
      await startScheduler()
      await sim.sleep(12_000)
      expect((await values()).slice(9)).toEqual(['d'])
      expect(await sim.records(SCHEDULE_TOPIC)).toEqual([])
    }),
)

volumeTest('stored messages are sent after their schedule topic was deleted and created again', () =>
  withSchedules(async ({ sim, admin, consumer, schedule, values }) => {
    consumer().run(orders, () => undefined)
    for (const id of 'abc') await schedule(id, { id, delayMs: 9000 })
    await sim.sleep(7000)
    await admin.deleteTopics([SCHEDULE_TOPIC])
    const producer = new Producer({ bootstrap: sim.bootstrap })
    await producer.cancelScheduled(orders, 'a')
    await producer.schedule(orders, { key: 'k', value: 'd' }, { delayMs: 0 })
    await sim.sleep(10_000)
    expect((await values()).toSorted()).toEqual(['b', 'c', 'd'])
  }),
)

it('rejects at the call what the topic would reject later, and a schedule topic that could lose calls', () =>
  withSchedules(async ({ sim, producer }) => {
    await sim.createTopic('prices', { configs: { 'cleanup.policy': 'compact', 'max.message.bytes': '1000' } })
    const call = (record, name = 'prices', by = producer) => by.schedule(name, record, { delayMs: 1 })
    await expect(call({ key: 'k', value: 'é'.repeat(500) })).rejects.toMatchObject({
      code: 'MESSAGE_TOO_LARGE',
    })
    await expect(call({ value: 'v' })).rejects.toThrow(/needs a key/)
    await expect(call({ key: 'k', value: 'v', partition: 9 })).rejects.toThrow(/has no partition 9/)
    await expect(call({ key: 5, value: 'v' })).rejects.toMatchObject({ name: 'SerdeError' })
    const hasty = new Producer({ bootstrap: sim.bootstrap, acks: 1 })
    await expect(call({ key: 'k', value: 'v' }, 'prices', hasty)).rejects.toThrow(/acks: 'all'/)
    expect(await sim.records('millrace-schedule.prices')).toEqual([])
    await sim.createTopic(SCHEDULE_TOPIC, { partitions: 4 })
    await expect(call({ value: 'v' }, 'orders')).rejects.toThrow(
      /could lose messages in an outage: set retention.ms=-1/,
    )
  }))

it("uses the producer's partitioner and validators, and close waits for a call that has not been awaited", () =>
  withSchedules(
    async ({ sim, startScheduler }) => {
      const validate = async (value) => (value > 0 ? { value } : { issues: [{ message: 'not positive' }] })
      const counts = topic('orders', {
        value: json({ '~standard': { version: 1, vendor: 'test', validate } }),
      })
      const producer = new Producer({ bootstrap: sim.bootstrap, partitioner: () => 2 })
      await expect(producer.schedule(counts, { value: 0 }, { delayMs: 0 })).rejects.toThrow(/not positive/)
      void producer.schedule(counts, { value: 1, timestamp: Date.now() - 5 }, { delayMs: 0 })
      const timestamp = Date.now() - 5
      await producer.close()
      await expect(producer.cancelScheduled(counts, 'a')).rejects.toMatchObject({ name: 'ClosedError' })
      await startScheduler()
      expect(await sim.waitForRecords(counts, 1)).toMatchObject([{ value: 1, partition: 2, timestamp }])
    },
    { partitions: 3 },
  ))
