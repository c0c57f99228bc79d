/** Messages that are scheduled for the topic `orders`, against a real broker in virtual time. */
import { Consumer } from '@millrace/consumer-client'
import { inSimulation, orders } from '../../../handlers/test/run/run-rig.ts'

export { orders }
export const SCHEDULE_TOPIC = 'millrace-schedule.orders'
export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

const CONFIG = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
}

export function withSchedules(test, options = {}) {
  return inSimulation(
    async (rig) => {
      const { sim, producer, consumer } = rig
      const scheduled = new Consumer({ bootstrap: sim.bootstrap }).scheduled(orders)
      await test({
        ...rig,
        scheduled,
        schedule: (value, when) => producer.schedule(orders, { key: 'k', value }, when),
        values: async () => (await sim.records(orders)).map(({ value }) => value),
        async startScheduler(more) {
          const run = consumer(more).runScheduler(orders)
          await run.ready
          return run
        },
      })
    },
    { ...options, config: { ...CONFIG, ...options.config } },
  )
}
