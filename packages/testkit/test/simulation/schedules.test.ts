import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { simulate } from '../../src/index.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const jobs = topic('jobs', { value: string() })

it('fastForward runs a month of schedules, from the moment that the application starts', () =>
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
    const trial = await producer.schedule(jobs, { value: 'trial ends' }, { delayMs: 14 * DAY })
    const { id } = await producer.schedule(jobs, { value: 'cancelled' }, { delayMs: 20 * DAY })

    await sim.fastForward(19 * DAY)
    await producer.cancelScheduled(jobs, id)
    await sim.fastForward(hourly.dueAt + 30 * DAY - HOUR + 60_000 - Date.now())
    await sim.sleep(2000)

    const byValue = Object.entries(Object.groupBy(handled, ({ value }) => value))
    const counts = Object.fromEntries(byValue.map(([value, all]) => [value, all.length]))
    expect(counts).toEqual({ hourly: 720, daily: 30, 'trial ends': 1 })
    const lateMs = handled.find(({ value }) => value === 'trial ends').atMs - trial.dueAt
    expect(lateMs).toSatisfy((ms) => ms >= 0 && ms < 4 * HOUR)
  }))
