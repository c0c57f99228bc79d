/** What runs and members tell a health check, and what they leave on the caller's signal. */
import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { inSimulation, orders } from './run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }

it('a run counts each message as running, waiting or finished, and reports each failure', () =>
  inSimulation(
    async ({ sim, consumer, send }) => {
      for (const from of [0, 5]) await send(5, { from })
      const [events, gate] = [[], Promise.withResolvers()]
      const handler = ({ offset }) =>
        offset === 0 ? Promise.reject(new Error('no')) : offset > 2 && gate.promise
      const run = consumer({ onEvent: (event) => events.push(event) }).run(orders, handler, {
        aheadMax: 1,
        retry: { attempts: 2 },
        onFailure: 'dead-letter',
      })
      expect(run.status()).toMatchObject({ lag: null, member: null })
      await sim.waitFor(() => run.status().handled === 2)
      await sim.sleep(1000)
      expect(run.status()).toMatchObject({
        running: 1,
        waiting: 6,
        lag: 7,
        failed: 2,
        deadLettered: 1,
        failingMs: 0,
        oldestMs: expect.closeTo(1000, -3),
      })
      expect(events.filter(({ name }) => /^(handler|dead)/.test(name))).toMatchObject([
        { attempt: 1, next: 'retry' },
        { attempt: 2, next: 'dead-letter' },
        { deadLetterTopic: 'dlq.billing', offset: 0 },
      ])
      gate.resolve()
      await sim.sleep(100)
      expect(run.status()).toMatchObject({ running: 0, waiting: 0, lag: 0, handled: 9, oldestMs: 0 })
    },
    { config },
  ))

it('a member shows when it has joined, was answered and has committed', () =>
  inSimulation(
    async ({ consumer, send }) => {
      await send(3)
      const reader = consumer().subscribe(orders)
      expect(reader.status()).toMatchObject({
        joined: false,
        memberId: null,
        lastAnswerAt: null,
        lastCommitAt: null,
        lag: null,
      })
      await reader.commit((await reader.messages().next()).value)
      const now = expect.closeTo(Date.now(), -2)
      expect(reader.status()).toMatchObject({
        joined: true,
        memberId: expect.any(String),
        lastAnswerAt: now,
        lastCommitAt: now,
        lag: 2,
        waiting: [],
      })
      await expect(reader.commit({ offset: -5 })).rejects.toThrow('takes a message')
    },
    { config },
  ))

it('a signal ends a run, also before its start, and a close leaves no listener on it', () =>
  inSimulation(
    async ({ consumer }) => {
      const stopping = new AbortController()
      const { signal } = stopping
      const start = () => consumer().run(orders, () => {}, { signal })
      await Promise.all([start().close(), consumer().subscribe(orders, { signal }).close()])
      expect(getEventListeners(signal, 'abort')).toEqual([])
      const run = start()
      await run.ready
      stopping.abort()
      await Promise.all([run.done, start().done])
      expect(run.partitions).toEqual([])
    },
    { config },
  ))
