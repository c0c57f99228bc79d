import { join } from 'node:path'
import { nodeClientEnv } from '@millrace/base/node'
import { ConfigError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { CronSchedule } from '../../../producer-client/src/schedule/cron-schedule.ts'
import { expect, it, onTestFinished, vi } from 'vitest'
import { DAY, HOUR, orders, SCHEDULE_TOPIC, withSchedules } from './schedule-rig.ts'

function startWorker(sim) {
  sim.start(
    'worker',
    () => new Consumer({ bootstrap: sim.bootstrap, group: 'billing' }).run(orders, () => undefined).done,
  )
}

function jumpClocks(sim, deltaMs) {
  for (const machine of ['worker', sim.brokers[0]]) sim.jumpClock(machine, deltaMs)
}

it('a machine that sleeps with its broker and its worker misses the occurrences in between', () =>
  withSchedules(async ({ sim, schedule, values }) => {
    for (const missed of ['latest', 'skip']) await schedule(missed, { id: missed, cron: '@hourly', missed })
    startWorker(sim)
    await sim.sleep(2000)
    jumpClocks(sim, 8.5 * HOUR)
    await sim.sleep(2000)
    expect(await values()).toEqual(['latest'])
  }))

it('a cron schedule that was sent while all clocks were a year ahead resumes when it is registered again', () =>
  withSchedules(async ({ sim, schedule, values }) => {
    const when = { id: 'tick', cron: '@hourly' }
    await schedule('before', when)
    startWorker(sim)
    for (const deltaMs of [365 * DAY, -365 * DAY]) {
      await sim.sleep(1500)
      jumpClocks(sim, deltaMs)
    }
    await schedule('after', when)
    await sim.sleep(4000)
    jumpClocks(sim, HOUR)
    await sim.sleep(1000)
    expect(await values()).toEqual(['before', 'after'])
  }))

volumeTest(
  'stored messages are sent although their schedule topic is deleted and no further call comes',
  () =>
    withSchedules(async ({ sim, admin, consumer, schedule, values, warnings }) => {
      await schedule('a', { delayMs: 7000 })
      consumer().run(orders, () => undefined)
      await sim.sleep(2000)
      await admin.deleteTopics([SCHEDULE_TOPIC])
      await sim.sleep(8000)
      expect(await values()).toEqual(['a'])
      expect(warnings).toContainEqual(expect.stringContaining(`${SCHEDULE_TOPIC} was deleted`))
    }),
)

it('names every limit to raise for a message that only the topic itself has room for', () =>
  withSchedules(async ({ admin, producer, schedule }) => {
    await producer.cancelScheduled(orders, 'a')
    await admin.alterConfigs([{ type: 'topic', name: 'orders', set: { 'max.message.bytes': '3000000' } }])
    await expect(schedule('x'.repeat(2e6), { delayMs: 0 })).rejects.toThrow(
      `Raise it on store.${SCHEDULE_TOPIC}._messages first`,
    )
  }))

it("names the command that restores lost state together with the group's offsets", () =>
  withSchedules(async ({ admin, schedule, startScheduler }) => {
    const run = await startScheduler()
    const failed = expect(run.done).rejects.toThrow(`millrace group restore ${SCHEDULE_TOPIC} --at TIME`)
    await admin.deleteTopics([`store.${SCHEDULE_TOPIC}._sent`])
    await schedule('a', { delayMs: HOUR })
    await failed
  }))

it('deletes no unread call of a schedule topic that was created again', () =>
  withSchedules(async ({ sim, admin, schedule, startScheduler, values }) => {
    await startScheduler()
    // The first call is deleted at once, and the second ten seconds later.
    for (const value of ['a', 'b']) {
      await schedule(value, { id: 'x', delayMs: 0 })
      await sim.sleep(1000)
    }
    await admin.deleteTopics([SCHEDULE_TOPIC])
    await sim.sleep(5000)
    const producer = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'shop' })
    await producer.transaction(async (tx) => {
      await tx.schedule(orders, { key: 'k', value: 'c' }, { id: 'x', delayMs: 0 })
      // These duplicates are ignored, unless the call above is lost.
      for (const value of 'de')
        await tx.schedule(orders, { key: 'k', value }, { id: 'x', delayMs: 0, deduplicateBy: 'id' })
      await sim.sleep(5000)
    })
    await sim.sleep(2000)
    expect(await values()).toEqual(['a', 'b', 'c'])
  }))

it('goes on in memory if it has no usable disk', () =>
  withSchedules(async ({ sim, consumer, schedule, values, warnings }) => {
    const env = { ...nodeClientEnv(), stateFiles: 'sqlite' }
    const stateDirectory = join(import.meta.filename, 'x')
    consumer({ env, scheduler: { stateBytesMax: 0, stateDirectory } }).work(orders, () => undefined)
    for (const value of 'abcdef') await schedule(value, { delayMs: 2000 })
    await sim.sleep(3000)
    expect((await values()).toSorted()).toEqual('abcdef'.split(''))
    expect(warnings).toEqual([expect.stringMatching(/keeps all its state in memory.*ENOTDIR/)])
  }))

it('a producer warns of an overdue message only if no scheduler reads it', () =>
  withSchedules(async ({ sim, consumer, warnings }) => {
    const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
    const producer = new Producer({ bootstrap: sim.bootstrap, log })
    await sim.createTopic('mails')
    consumer().run(orders, () => undefined)
    for (const name of ['orders', 'mails']) await producer.schedule(name, { value: 'a' }, { delayMs: 1000 })
    await sim.sleep(17_000)
    expect(warnings).toEqual([expect.stringMatching(/topic mails is overdue.*--scheduler --topic mails/)])
  }))

it('creates its dead-letter topic for a stored schedule that this runtime cannot evaluate', () =>
  withSchedules(async ({ sim, schedule, startScheduler, letters }) => {
    await startScheduler()
    await schedule('a', { id: 'tick', cron: '*/5 * * * * *' })
    await sim.sleep(500)
    const parse = vi.spyOn(CronSchedule, 'parse').mockImplementation(() => {
      throw new ConfigError('unknown time zone')
    })
    onTestFinished(() => parse.mockRestore())
    await sim.sleep(7000)
    expect(await letters(`dlq.${SCHEDULE_TOPIC}`)).toMatchObject([
      { failure: { message: 'unknown time zone' } },
    ])
  }))

volumeTest('schedules that it falls behind with delay no other message by much, and lose no occurrence', () =>
  withSchedules(async ({ sim, admin, schedule, scheduled, startScheduler, warnings }) => {
    const setRate = (rate) =>
      admin.alterClientQuotas([{ entity: { clientId: 'slow' }, quotas: { producer_byte_rate: rate } }])
    for (const id of range(4))
      await schedule('x'.repeat(200_000), { everyMs: 100, id: `${id}`, missed: 'all' })
    const { dueAt } = await schedule('single', { delayMs: 30_000, id: 'single' })
    await setRate(1_000_000)
    await startScheduler({ clientId: 'slow' })
    await sim.sleep(80_000)
    expect((await scheduled.list()).map(({ heldBy }) => heldBy)).toEqual(Array(4).fill('backlog'))
    expect((await scheduled.status()).overdueMs).toBeGreaterThan(60_000)
    expect(warnings).toEqual([expect.stringContaining('other messages go first')])
    // Catching up with large messages would only take time.
    for (const id of range(4)) await schedule('x', { everyMs: 100, id: `${id}`, missed: 'all' })
    await setRate(null)
    await sim.sleep(5000)
    const byId = Map.groupBy(await sim.records(orders), ({ headers }) => headers['millrace.schedule.id'])
    expect(byId.get('single')[0].timestamp - dueAt).toBeLessThan(5000)
    for (const id of range(4)) {
      const times = byId.get(`${id}`).map(({ headers }) => Number(headers['millrace.schedule.due']))
      expect(times).toEqual(times.map((_, index) => times[0] + 100 * index))
      expect(Date.now() - times.at(-1)).toBeLessThan(1000)
    }
  }),
)
