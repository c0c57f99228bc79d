// @module-tag volume
/** Kills workers and brokers while a producer schedules, replaces, cancels and sends early. The model knows only the calls and their times. */
import assert from 'node:assert'
import { Consumer } from '@millrace/consumer-client'
import { it } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { DAY, MINUTE, orders, withSchedules } from './schedule-rig.ts'

const WORKERS = ['one', 'two']

/** @returns the calls of one id, in order. `dueAt` is null for a cancellation */
async function makeCalls({ sim, producer, schedule }, id) {
  const calls = []
  for (const step of range(1 + Math.floor(Math.random() * 5))) {
    await sim.sleep(Math.random() * 8000)
    const value = `${id}/${step}`
    const result =
      Math.random() < 0.35
        ? await producer.cancelScheduled(orders, id)
        : await schedule(value, { id, delayMs: Math.random() * 8000 })
    calls.push({ value, dueAt: result?.dueAt ?? null, ackedAt: Date.now() })
  }
  return calls
}

/** Sends a message now at about its due time. @returns the value that must be sent once, although other calls have its id */
async function raceCalls({ sim, schedule, scheduled }, id) {
  await sim.sleep(Math.random() * 20_000)
  const once = { id, deduplicateBy: 'id' }
  await schedule(id, { ...once, delayMs: Math.random() < 0.3 ? DAY : 2000 })
  await sim.sleep(1800 + Math.random() * 400)
  await Promise.all([scheduled.sendNow(id, { timeoutMs: MINUTE }), schedule('duplicate', once)])
  await sim.sleep(Math.random() * 5000)
  await schedule('duplicate', once)
  return id
}

it.each(range(runs(6, 1), 1))(
  'each message is sent once, unless a timely call has withdrawn it: seed %i',
  (seed) =>
    withSchedules(
      async (rig) => {
        const { sim, schedule, scheduled } = rig
        const log = { debug() {}, info() {}, warn() {}, error() {} }
        for (const name of WORKERS)
          sim.start(
            name,
            () => new Consumer({ bootstrap: sim.bootstrap, group: name, log }).run(orders, () => {}).done,
          )
        const cron = await schedule('cron', { id: 'cron', cron: '*/3 * * * * *', missed: 'all' })
        const interval = await schedule('interval', { id: 'interval', everyMs: 2700, missed: 'all' })
        const targets = seed % 2 === 0 ? [...WORKERS, ...sim.brokers] : WORKERS
        const [histories, raced] = await Promise.all([
          Promise.all(range(60).map((index) => makeCalls(rig, `id${index}`))),
          Promise.all(range(10).map((index) => raceCalls(rig, `raced${index}`))),
          sim.chaos({ durationMs: 30_000, everyMs: 5000, faults: ['crash', 'pause', 'cut-off'], targets }),
        ])
        await sim.waitFor(async () => {
          await sim.sleep(2000)
          const { count, unread, overdueMs } = await scheduled.status()
          return count === 2 && unread === 0 && overdueMs === 0
        })

        const sent = Map.groupBy(await sim.records(orders), ({ value }) => value)
        let withdrawnCount = 0
        for (const calls of histories)
          for (const [step, { value, dueAt }] of calls.entries()) {
            const records = sent.get(value) ?? []
            const next = calls[step + 1]
            const isWithdrawn = dueAt === null || next?.ackedAt < dueAt
            const allowed = isWithdrawn ? [0] : next === undefined ? [1] : [0, 1]
            assert.ok(allowed.includes(records.length), `${value} was sent ${records.length} times`)
            assert.ok(
              records.every(({ timestamp }) => timestamp >= dueAt),
              `${value} was early`,
            )
            if (isWithdrawn && dueAt !== null) withdrawnCount++
          }
        assert.ok(withdrawnCount > 10)
        for (const value of raced) assert.equal(sent.get(value)?.length, 1, value)
        assert.ok(!sent.has('duplicate'))
        for (const [{ id, dueAt }, periodMs] of [
          [cron, 3000],
          [interval, 2700],
        ]) {
          const times = sent.get(id).map(({ headers }) => Number(headers['millrace.schedule.due']))
          assert.ok(times.length >= 10)
          assert.deepEqual(
            times,
            times.map((_, index) => dueAt + periodMs * index),
          )
        }
      },
      { seed },
    ),
)
