/** The schedulers that a worker runs for its own retries. */
import { setTimeout as sleep } from 'node:timers/promises'
import { jobRetryTopic } from '@millrace/base'
import { expect, it } from 'vitest'
import { orders, withSchedules } from './schedule-rig.ts'

it('a worker with scheduler: false sends its retries, and no other scheduled message', () =>
  withSchedules(async ({ sim, producer, consumer, schedule, values }) => {
    const retries = jobRetryTopic('mailer', orders.name)
    await sim.createTopic(retries)
    await consumer({ group: 'mailer', scheduler: false }).work(orders, () => {}).ready
    await schedule('later', { delayMs: 0 })
    await producer.schedule(retries, { value: 'again' }, { delayMs: 0 })
    await sleep(15_000)
    expect(await sim.records(retries)).toMatchObject([{ value: 'again' }])
    expect(await values()).toEqual([])
  }))
