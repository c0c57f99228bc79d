import { json, string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { addUp, events, sums, withState } from '../state-rig.ts'

const options = { stores: [sums], order: 'key', concurrency: 8, idleMs: Infinity, drainMs: 100 }
const hang = () => new Promise(() => {})

describe('a finished message is not committed without its output, while it waits for', () => {
  it('a timer', () =>
    withState(async ({ sim, put, consumer, finished, written }) => {
      const handler = (message, output, attempt) =>
        message.key === 'slow'
          ? attempt.timers.set('t', { eventTime: 2000 })
          : addUp(message, output, attempt)
      await put([['slow', 0, 1000]])
      const first = await finished(consumer().transform(events, handler, { ...options, onTimer: hang }))
      await put([['a', 1, 3000]])
      await sim.sleep(1000)
      await first.close()
      await put([['a', 2, 4000]])
      consumer().transform(events, handler, { ...options, onTimer: () => {} })
      expect(await written(1)).toEqual([
        ['a', 1],
        ['a', 3],
      ])
    }))

  it('a message of another topic', () =>
    withState(async ({ sim, put, consumer, written }) => {
      const payments = topic('payments', { key: string(), value: json() })
      await sim.createTopic('payments', { partitions: 1 })
      const start = (onSlow) =>
        consumer().transform(
          [events, payments],
          (message, ...rest) => (message.key === 'slow' ? onSlow() : addUp(message, ...rest)),
          options,
        )
      await put([['slow', 0, 1000]], payments)
      await put([['a', 1, 3000]])
      const first = start(hang)
      await first.ready
      await sim.sleep(2000)
      await first.close()
      await put([['a', 2, 4000]])
      start(() => {})
      expect(await written(1)).toEqual([
        ['a', 1],
        ['a', 3],
      ])
    }))
})
