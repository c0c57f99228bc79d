/** When and where the schedulers run that consumers start by themselves. */
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { DAY, HOUR, orders, SCHEDULE_TOPIC, withSchedules } from './schedule-rig.ts'

const ignore = () => undefined

async function schedulerTopics(admin) {
  return (await admin.listTopics()).map(({ name }) => name).filter((name) => name.includes(SCHEDULE_TOPIC))
}

async function members(admin) {
  const [group] = await admin.describeGroups([SCHEDULE_TOPIC])
  return group.members.map(({ clientId }) => clientId.split('-')[0]).toSorted()
}

/** Starts an application on its own machine. Its name is its group and its client id. */
function start(sim, name, method, handler = ignore) {
  sim.start(name, () => {
    const consumer = new Consumer({ bootstrap: sim.bootstrap, group: name, clientId: name })
    return consumer[method](orders, method === 'runScheduler' ? {} : handler).done
  })
}

it('creates no topic until a message is due within a minute, sends it on time, and creates no dead-letter topic', () =>
  withSchedules(async ({ sim, admin, schedule, scheduled }) => {
    const { dueAt } = await schedule('a', { delayMs: HOUR })
    const handled = Promise.withResolvers()
    start(sim, 'mailer', 'work', () => handled.resolve(Date.now()))
    await sim.sleep(7000)
    expect(await schedulerTopics(admin)).toEqual([SCHEDULE_TOPIC])
    expect(await scheduled.status()).toMatchObject({ count: 1, nextDueAt: dueAt, overdueMs: 0 })
    for (const machine of ['mailer', sim.brokers[0]]) sim.jumpClock(machine, dueAt - Date.now() - 8000)
    expect((await handled.promise) - dueAt).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 500)
    expect(await schedulerTopics(admin)).toHaveLength(5)
  }))

sampledTests(2, [
  ['a call that is due', ({ schedule }) => schedule('b', { delayMs: 0 })],
  ['a cron schedule', ({ schedule }) => schedule('b', { id: 'b', cron: '@yearly' })],
  ['a malformed record', ({ producer }) => producer.send(SCHEDULE_TOPIC, { value: 'b' })],
  ['many calls', ({ schedule }) => Promise.all(range(500).map(() => schedule('b', { delayMs: DAY })))],
  ['a large call', ({ schedule }) => schedule('b'.repeat(600_000), { delayMs: DAY })],
])('starts the scheduler at once for %s', (_, cause) =>
  withSchedules(async (rig) => {
    await rig.schedule('a', { delayMs: DAY })
    rig.consumer().run(orders, ignore)
    await rig.sim.sleep(1000)
    await cause(rig)
    await rig.sim.sleep(1000)
    expect(await rig.scheduled.status()).toMatchObject({ unread: 0 })
  }),
)

it('starts the scheduler if retention could delete the waiting calls', () =>
  withSchedules(async ({ sim, admin, consumer, schedule, warnings }) => {
    await schedule('a', { delayMs: DAY })
    await admin.alterConfigs([{ type: 'topic', name: SCHEDULE_TOPIC, set: { 'retention.ms': String(HOUR) } }])
    consumer().work(orders, ignore)
    await sim.sleep(3000)
    expect(await schedulerTopics(admin)).toHaveLength(5)
    expect(warnings).toEqual([expect.stringContaining('set retention.ms=-1')])
  }))

it('counts the calls that a worker of the same process has followed as read', () =>
  withSchedules(async ({ sim, admin, consumer, schedule, scheduled }) => {
    await schedule('a', { delayMs: DAY })
    expect(await scheduled.status()).toMatchObject({ count: 1, unread: 1 })
    consumer().work(orders, ignore)
    await sim.sleep(2000)
    expect(await scheduled.status()).toMatchObject({ count: 1, unread: 0 })
    expect(await schedulerTopics(admin)).toEqual([SCHEDULE_TOPIC])
  }))

it('starts the scheduler when another process has stored the calls', () =>
  withSchedules(async ({ sim, admin, schedule, startScheduler }) => {
    await schedule('a', { delayMs: DAY })
    start(sim, 'mailer', 'work')
    await sim.sleep(1000)
    await (await startScheduler()).close()
    await sim.sleep(6000)
    expect(await members(admin)).toEqual(['mailer'])
  }))

it('fastForward does not jump over the start of a scheduler', () =>
  withSchedules(async ({ sim, consumer, schedule, values }) => {
    consumer().run(orders, ignore)
    await schedule('a', { delayMs: 100_000 })
    await sim.sleep(1000)
    await sim.fastForward(120_000)
    expect(await values()).toEqual(['a'])
  }))

sampledTests(0, ['work', 'runScheduler'])('a run schedules only while no %s does', (method) =>
  withSchedules(async ({ sim, admin, schedule, values }) => {
    await schedule('a', { delayMs: 0 })
    start(sim, 'analytics', 'run')
    await sim.sleep(2000)
    expect(await values()).toEqual(['a'])

    start(sim, 'mailer', method)
    start(sim, 'audit', 'run')
    await sim.sleep(4000)
    expect(await members(admin)).toEqual(['mailer'])
    const frozen = sim.pause('analytics', 2000)
    await Promise.all(range(8).map(() => schedule('b', { delayMs: 0 })))
    await sim.sleep(1000)
    expect(await values()).toHaveLength(9)
    await frozen

    await sim.kill('mailer')
    await schedule('c', { delayMs: 0 })
    await sim.sleep(14_000)
    expect(await values()).toHaveLength(10)
    expect(await members(admin)).toEqual(['analytics', 'audit'])
  }),
)

sampledTests(1, ['work', 'runScheduler'])(
  'the scheduler of %s goes on when all its topics are replaced',
  (method) =>
    withSchedules(async ({ sim, admin, schedule, values }) => {
      await schedule('a', { delayMs: 0 })
      start(sim, 'mailer', method)
      await sim.sleep(2000)
      await admin.deleteTopics(await schedulerTopics(admin))
      await new Producer({ bootstrap: sim.bootstrap }).schedule(
        orders,
        { key: 'k', value: 'b' },
        { delayMs: 0 },
      )
      await sim.sleep(8000)
      expect(await values()).toEqual(['a', 'b'])
    }),
)
