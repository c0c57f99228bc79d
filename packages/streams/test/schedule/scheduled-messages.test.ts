import { parseCommitMetadata } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { DAY, HOUR, orders, SCHEDULE_TOPIC, withSchedules } from './schedule-rig.ts'

it('counts and lists stored and unread messages alike, earliest first', () =>
  withSchedules(async ({ sim, admin, producer, schedule, startScheduler, scheduled }) => {
    expect(await scheduled.status()).toEqual({ count: 0, unread: 0, nextDueAt: null, overdueMs: 0 })
    expect(await scheduled.list()).toEqual([])
    const run = await startScheduler()
    const { dueAt } = await schedule('soon', { id: 'é', delayMs: HOUR })
    await schedule('yearly', { id: 'cron', cron: '0 0 1 7 *', timeZone: 'Asia/Tokyo' })
    for (const id of ['replaced', 'cancelled']) await schedule('old', { id, delayMs: 2 * HOUR })
    await schedule('sent', { id: 'sent', delayMs: 0, deduplicateMs: DAY })
    await sim.sleep(1000)
    expect(await scheduled.status()).toEqual({ count: 4, unread: 0, nextDueAt: dueAt, overdueMs: 0 })

    await run.close()
    const commits = await admin.listGroupOffsets(SCHEDULE_TOPIC)
    expect(Math.min(...commits.flatMap(({ metadata }) => parseCommitMetadata(metadata).due ?? []))).toBe(
      dueAt,
    )
    await schedule('new', { id: 'replaced', delayMs: DAY })
    await schedule('sent', { id: 'sent', delayMs: 0, deduplicateMs: DAY })
    await producer.cancelScheduled(orders, 'cancelled')
    const shown = async (options) =>
      (await scheduled.list(options)).map(({ id, key, value, timeZone }) => [id, `${key} ${value}`, timeZone])
    const all = [
      ['é', 'k soon', null],
      ['replaced', 'k new', null],
      ['cron', 'k yearly', 'Asia/Tokyo'],
    ]
    expect(await shown()).toEqual(all)
    expect(await shown({ limit: 2 })).toEqual(all.slice(0, 2))
    expect(await shown({ id: 'cron' })).toEqual(all.slice(2))
    expect((await scheduled.status()).unread).toBe(3)
  }))

it('reports overdue messages if no worker ever ran, and if the workers have stopped', () =>
  withSchedules(async ({ sim, schedule, startScheduler, scheduled }) => {
    const overdueSeconds = async () => Math.round((await scheduled.status()).overdueMs / 1000)
    await schedule('first', { delayMs: 1000 })
    await schedule('second', { delayMs: 8000 })
    expect(await overdueSeconds()).toBe(0)
    await sim.sleep(4000)
    expect(await overdueSeconds()).toBe(3)
    const run = await startScheduler()
    await sim.sleep(1000)
    await run.close()
    expect(await scheduled.status()).toMatchObject({ count: 1, overdueMs: 0 })
    await sim.sleep(6000)
    expect(await overdueSeconds()).toBeGreaterThanOrEqual(3)
  }))

it('reads only the start of a long backlog, and counts its age as overdue', () =>
  withSchedules(async ({ sim, schedule, scheduled }) => {
    await Promise.all(range(8).map(() => schedule('x'.repeat(800_000), { id: 'a', delayMs: DAY })))
    await sim.sleep(5000)
    const { unread, overdueMs } = await scheduled.status()
    expect([unread, overdueMs >= 5000]).toEqual([8, true])
  }))

it('sends a message now or cancels it, and reports whether it was scheduled', () =>
  withSchedules(async ({ sim, admin, schedule, startScheduler, scheduled, values }) => {
    expect([await scheduled.sendNow('a'), await scheduled.cancel('a')]).toEqual([false, false])
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain(SCHEDULE_TOPIC)
    for (const id of ['unread', 'stored', 'cancelled']) await schedule(id, { id, delayMs: DAY })
    const { dueAt } = await schedule('extra', { id: 'yearly', everyMs: 365 * DAY })
    expect([await scheduled.sendNow('unread'), await scheduled.sendNow('unread')]).toEqual([true, true])
    expect((await scheduled.list({ id: 'unread' }))[0].dueAt).toBeLessThanOrEqual(Date.now())
    await startScheduler()
    await sim.sleep(1000)
    expect([await scheduled.cancel('cancelled'), await scheduled.cancel('cancelled')]).toEqual([true, false])
    const found = []
    for (const id of ['unread', 'stored', 'cancelled', 'yearly']) found.push(await scheduled.sendNow(id))
    expect(found).toEqual([false, true, false, true])
    await sim.sleep(1000)
    expect((await values()).toSorted()).toEqual(['extra', 'stored', 'unread'])
    expect(await scheduled.list()).toMatchObject([
      { id: 'yearly', dueAt, everyMs: 365 * DAY, cron: null, timeZone: null },
    ])
  }))
