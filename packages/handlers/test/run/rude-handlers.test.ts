import { bytes, json, string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders } from './run-rig.ts'

const ONCE = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
const IMPATIENT = { maxPollIntervalMs: 20_000 }

describe('the search for a message that kills the process', () => {
  const start = ({ sim, consumer }, done, killer) => {
    const handler = async ({ offset }) => {
      await sim.sleep(200)
      if (offset === killer) await sim.restart('app')
      done.add(offset)
    }
    const seen = { run: null }
    sim.start(
      'app',
      () => (seen.run = consumer().run(orders, handler, { ...ONCE, order: 'key', concurrency: 32 })).done,
    )
    return seen
  }

  it('ends when that message is put aside', () =>
    inSimulation(async (rig) => {
      await rig.send(2000)
      const done = new Set()
      start(rig, done, 3)
      await rig.sim.waitFor(() => done.size === 1999, { timeoutMs: 60_000 })
      expect(await rig.letters()).toHaveLength(1)
    }))

  volumeTest('shows in the status, and ends after a while if the kills came from outside', () =>
    inSimulation(async (rig) => {
      await rig.send(2000)
      const done = new Set()
      const seen = start(rig, done, -1)
      for (let kills = 0; kills < 2; kills++) {
        const before = seen.run
        await rig.sim.waitFor(() => seen.run?.status().running > 0)
        await rig.sim.restart('app')
        await rig.sim.waitFor(() => seen.run !== before && seen.run.status().running === 0)
      }
      await rig.sim.waitFor(() => seen.run.status().isSearching)
      await rig.sim.waitFor(() => done.size === 2000, { timeoutMs: 60_000 })
      expect(seen.run.status().isSearching).toBe(false)
    }),
  )
})

describe('an attempt that outlasts maxPollIntervalMs', () => {
  it('is aborted shortly before, and counts as a failure', () =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(1)
      const handler = (_, { signal }) =>
        new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
      const run = consumer(IMPATIENT).run(orders, handler, ONCE)
      await sim.waitFor(() => run.status().deadLettered === 1)
      expect((await letters())[0].failure.message).toMatch(/maxPollIntervalMs/)
    }))

  volumeTest('is not repeated if it succeeds late', () =>
    inSimulation(async ({ sim, consumer, send, committed, warnings }) => {
      await send(2)
      const calls = []
      consumer(IMPATIENT).run(orders, ({ offset }) => calls.push(offset) === 1 && sim.sleep(30_000))
      await sim.sleep(120_000)
      expect(calls).toEqual([0, 1])
      expect((await committed()).offset).toBe(2)
      expect(warnings).toContainEqual(expect.stringMatching(/offset 0 of orders-0.*maxPollIntervalMs/))
    }),
  )

  it('goes to onFailure in the end if it always fails late', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(1)
      const run = consumer(IMPATIENT).run(
        orders,
        () => sim.sleep(30_000).then(() => Promise.reject(new Error('no'))),
        ONCE,
      )
      await sim.waitFor(() => run.status().deadLettered === 1, { timeoutMs: 300_000 })
    }))

  it('stops the run if it never ends, and restarts then put the message aside', () =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(3)
      const [errors, done] = [[], new Set()]
      const handler = ({ offset }) => (offset === 1 ? new Promise(() => {}) : done.add(offset))
      const main = () =>
        consumer(IMPATIENT)
          .run(orders, handler, ONCE)
          .done.catch((error) => errors.push(error) && Promise.reject(error))
      sim.start('app', main, { restartOnError: true })
      await sim.waitFor(() => done.has(2), { timeoutMs: 400_000 })
      expect(errors[0]).toMatchObject({
        code: 'HANDLER_FAILED',
        offset: 1,
        message: expect.stringMatching(/signal/),
      })
      expect((await letters())[0].failure.message).toMatch(/has died or hung twice/)
    }))
})

it("a retried message waits for its topic's run, if that starts a little later", () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await sim.createTopic('refunds')
    await send(1)
    const options = { retry: { attempts: 1, delaysMs: [1000] }, onFailure: 'dead-letter' }
    const first = consumer().run(orders, () => Promise.reject(new Error('no')), options)
    await sim.waitFor(() => first.status().delayed === 1)
    await first.close()
    const shared = consumer()
    const refunds = shared.run('refunds', () => {}, options)
    await sim.sleep(10_000)
    const handled = []
    shared.run(orders, ({ value }) => handled.push(value), options)
    await sim.sleep(10_000)
    expect([handled, refunds.status().deadLettered]).toEqual([['0'], 0])
  }))

sampledTests(1, [
  ['JSON', json(), (value) => value.cents++],
  ['bytes', bytes(), (value) => value.fill(0)],
])('a handler that changes its %s changes neither the next attempt nor the dead letter', (_, serde, change) =>
  inSimulation(async ({ sim, consumer, producer, letters }) => {
    await producer.send('orders', { key: 'k', value: '{"cents":1}' })
    const seen = new Set()
    const handler = ({ value }) => {
      seen.add(JSON.stringify(value))
      change(value)
      throw new Error('no')
    }
    const run = consumer().run(topic('orders', { key: string(), value: serde }), handler, {
      onFailure: 'dead-letter',
    })
    await sim.waitFor(() => run.status().deadLettered === 1)
    expect(seen.size).toBe(1)
    expect(String((await letters())[0].value)).toBe('{"cents":1}')
  }),
)

it('a dead letter shows a thrown object, and the errors in an AggregateError', () =>
  inSimulation(async ({ sim, consumer, send, letters }) => {
    await send(2)
    const thrown = [{ status: 503 }, new AggregateError([new Error('refused on ::1')], '')]
    const run = consumer().run(orders, ({ offset }) => Promise.reject(thrown[offset]), ONCE)
    await sim.waitFor(() => run.status().deadLettered === 2)
    const [object, aggregate] = (await letters()).map(({ failure }) => failure)
    expect(object.message).toBe('{ status: 503 }')
    expect([aggregate.message, aggregate.stacktrace]).toEqual([
      expect.stringContaining('refused on ::1'),
      expect.stringContaining('refused on ::1'),
    ])
  }))

volumeTest('the status says for how long a message has been failing', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(1)
    const options = { retry: { attempts: Infinity } }
    const run = consumer().run(orders, () => Promise.reject(new Error('no')), options)
    expect(run.status().failingMs).toBe(0)
    await sim.sleep(100_000)
    expect(run.status().failingMs).toBeGreaterThan(95_000)
  }),
)

it('a message that is skipped for its crashes gets a warning of its own', () =>
  inSimulation(async ({ sim, consumer, send, warnings }) => {
    await send(3)
    const done = new Set()
    const handler = ({ offset }) => {
      if (offset === 0) return sim.restart('app')
      if (offset === 1) throw new Error('no')
      return done.add(offset)
    }
    sim.start('app', () => consumer().run(orders, handler, { onFailure: 'skip' }).done)
    await sim.waitFor(() => done.has(2), { timeoutMs: 300_000 })
    expect(warnings.filter((text) => text.includes('is skipped'))).toEqual([
      expect.stringMatching(/offset 0 of orders-0 is skipped.*died or hung twice.*read it again/),
      expect.stringMatching(/offset 1 of orders-0 is skipped/),
    ])
  }))

it("a pattern that matches another group's dead letters is reported", () =>
  inSimulation(async ({ sim, consumer, warnings }) => {
    await sim.createTopic('dlq.shipping')
    await consumer().run(/^[^_]/, () => {}, ONCE).ready
    expect(warnings).toEqual([expect.stringMatching(/pattern.*dlq.shipping/)])
  }))
