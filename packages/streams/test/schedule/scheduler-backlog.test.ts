/** A scheduler that has more recurring schedules than it can send, in virtual time. */
import { expect, it } from 'vitest'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { orders, withSchedules } from './schedule-rig.ts'

it('schedules that it falls behind with delay no other message by much, and lose no occurrence', () =>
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
  }))
