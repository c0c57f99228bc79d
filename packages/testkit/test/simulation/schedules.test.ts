import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { simulate } from '../../src/index.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const jobs = topic('jobs', { value: string() })

sampledTests(1, [1, 30])(
  'fastForward runs %i days of schedules, from the moment that the application starts',
  (days) =>
    simulate({ seed: 1 }, async (sim) => {
      await sim.createTopic('jobs')
      const handled = []
      sim.start('worker', () => {
        const consumer = new Consumer({ bootstrap: sim.bootstrap, group: 'workers' })
        return consumer.run(jobs, ({ value }) => handled.push({ value, atMs: Date.now() })).done
      })
      await using producer = new Producer({ bootstrap: sim.bootstrap })
      const hourly = await producer.schedule(jobs, { value: 'hourly' }, { id: 'hourly', cron: '@hourly' })
      await producer.schedule(
        jobs,
        { value: 'daily' },
        { id: 'daily', cron: '30 9 * * *', timeZone: 'Asia/Tokyo' },
      )
      const trial = await producer.schedule(jobs, { value: 'trial ends' }, { delayMs: 0.4 * days * DAY })
      const { id } = await producer.schedule(jobs, { value: 'cancelled' }, { delayMs: 0.7 * days * DAY })

      await sim.fastForward(0.6 * days * DAY)
      await producer.cancelScheduled(jobs, id)
      await sim.fastForward(hourly.dueAt + days * DAY - HOUR + 60_000 - Date.now())
      await sim.sleep(2000)

      const byValue = Object.entries(Object.groupBy(handled, ({ value }) => value))
      const counts = Object.fromEntries(byValue.map(([value, all]) => [value, all.length]))
      expect(counts).toEqual({ hourly: 24 * days, daily: days, 'trial ends': 1 })
      const lateMs = handled.find(({ value }) => value === 'trial ends').atMs - trial.dueAt
      expect(lateMs).toSatisfy((ms) => ms >= 0 && ms < 4 * HOUR)
    }),
)
