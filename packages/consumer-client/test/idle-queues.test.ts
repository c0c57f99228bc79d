/** What idle queues cost, and that they wake at once. test/bench/idle-queues.ts measures the same with real processes. */
import { nodeClientEnv } from '@millrace/base/node'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { simulate } from '../../testkit/src/index.ts'

const QUEUES = 6
const WINDOW_S = 10

/** The env of the simulated process, which counts its open connections and the timers that fire. */
function createCountingEnv(counts) {
  const env = nodeClientEnv()
  const dial = (endpoint, events) => {
    const onClose = events.onClose.bind(events)
    counts.connections++
    events.onClose = (...args) => (counts.connections--, onClose(...args))
    return env.net.dial(endpoint, events)
  }
  const after = (delayMs, callback) => env.timers.after(delayMs, () => (counts.timers++, callback()))
  const timers = {
    after,
    cancel: (id) => env.timers.cancel(id),
    endOfTurn: (run) => env.timers.endOfTurn(run),
  }
  return { ...env, net: { dial }, timers }
}

it('idle queues with running schedulers share connections, hardly poll, and send a new job on time', () =>
  simulate({ seed: 1 }, async (sim) => {
    const { bootstrap } = sim
    const counts = { connections: 0, timers: 0, requests: 0 }
    const onEvent = ({ name }) => name === 'request' && counts.requests++
    const env = createCountingEnv(counts)
    await using producer = new Producer({ bootstrap })
    const handledAt = []
    const consumers = []
    for (let queue = 0; queue < QUEUES; queue++) {
      const topic = `queue-${queue}`
      await sim.createTopic(topic)
      for (const delayMs of [100, 3_600_000]) await producer.schedule(topic, { value: 'job' }, { delayMs })
      const consumer = new Consumer({ bootstrap, group: topic, env, onEvent })
      consumer.work(topic, () => void handledAt.push(Date.now()), {
        retry: { delaysMs: [60_000, 3_600_000] },
      })
      consumers.push(consumer)
    }
    await sim.waitFor(() => handledAt.length === QUEUES)
    await sim.sleep(20_000)

    Object.assign(counts, { timers: 0, requests: 0 })
    await sim.sleep(WINDOW_S * 1000)
    expect(counts.connections).toBeLessThanOrEqual(2 * QUEUES)
    expect(counts.requests / QUEUES / WINDOW_S).toBeLessThan(5)
    expect(counts.timers / QUEUES / WINDOW_S).toBeLessThan(6.5)

    for (const delayMs of [10, 700, 4321]) {
      const { dueAt } = await producer.schedule('queue-0', { value: 'job' }, { delayMs })
      await sim.sleep(delayMs + 400)
      expect(handledAt.pop()).toBeGreaterThanOrEqual(dueAt)
      await sim.sleep(2222)
    }
    await Promise.all(consumers.map((consumer) => consumer.close()))
    await sim.sleep(100)
    expect(counts.connections).toBe(0)
  }))
