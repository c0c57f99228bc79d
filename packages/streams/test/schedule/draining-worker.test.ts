/** A supervisor may kill a worker that waits for its jobs. The scheduler's group would then wait for its session to end. */
import { expect, it } from 'vitest'
import { HOUR, orders, SCHEDULE_TOPIC, withSchedules } from './schedule-rig.ts'

it.for(['before', 'after'])(
  'a closing worker runs no scheduler that was needed %s it began to drain',
  (when) =>
    withSchedules(async ({ sim, admin, producer, consumer, schedule }) => {
      const countMembers = async () => {
        const hasGroup = (await admin.listGroups()).some(({ group }) => group === SCHEDULE_TOPIC)
        return hasGroup ? (await admin.describeGroups([SCHEDULE_TOPIC]))[0].members.length : 0
      }
      const job = Promise.withResolvers()
      const run = consumer().work(orders, () => job.promise, { drainMs: HOUR })
      await producer.send(orders, { key: 'k', value: 'slow' })
      if (when === 'before') await schedule('x', { delayMs: 50_000 })
      await sim.sleep(15_000)
      expect(await countMembers()).toBe(when === 'before' ? 1 : 0)
      const closed = run.close()
      if (when === 'after') await schedule('x', { delayMs: 50_000 })
      await sim.sleep(15_000)
      expect(await countMembers()).toBe(0)
      job.resolve()
      await closed
    }),
)
