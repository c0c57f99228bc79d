/** The rate limit, `retry.afterMs` and the breaker, against a real broker in virtual time. */
import { RUN_OPTIONS } from '../../src/run/run-options.ts'
import { checkRunOptions } from '../../src/run/run-settings.ts'
import { describe, expect, it } from 'vitest'
import { sampledSuites, sampledTests } from '../../../../test/rig/volume.ts'
import { resolveThrottle } from '../../src/run/throttle-settings.ts'
import { inSimulation, orders, range, sorted } from './run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'group.initial.rebalance.delay.ms': 0 }
const simulated = (test, options) => inSimulation(test, { config, ...options })
/** Few heartbeats and fetches, so that a long outage takes little real time. */
const QUIET = { sessionTimeoutMs: 45_000, heartbeatIntervalMs: 10_000 }
const NO_CHECK = { outageMaxMs: 7_200_000 }
const HASTY = { retry: { attempts: 1, backoffMs: 0 }, onFailure: 'dead-letter' }

function start(client, method, handle, options) {
  if (method === 'runBatches') return client.runBatches(orders, handle, { batchSize: 8, ...options })
  return client[method](orders, (message) => handle([message]), options)
}

/** A handler that stores messages unless its database is away or they are bad. */
function database(bad = []) {
  const db = {
    isAway: false,
    calls: 0,
    stored: [],
    check() {
      if (db.isAway) throw new Error('connection refused')
    },
    save(messages) {
      db.calls++
      db.check()
      const numbers = messages.map(({ value }) => Number(value))
      if (numbers.some((number) => bad.includes(number))) throw new Error('bad order')
      db.stored.push(...numbers)
    },
  }
  return db
}

const numbersOf = (letters) => sorted(letters.map(({ value }) => Number(value)))

sampledSuites(1, ['run', 'runBatches', 'transform'])('%s', (method) => {
  it('starts no more messages than its rate limit allows, and shows the limit while it holds', () =>
    simulated(async ({ sim, consumer, send, committed }) => {
      await send(50)
      const [times, reasons] = [[], []]
      const client = consumer({
        commitIntervalMs: 500,
        onEvent: (event) => event.name === 'brake' && reasons.push(event.reason),
      })
      const handle = (messages) => times.push(...messages.map(() => Date.now()))
      const run = start(client, method, handle, { concurrency: 4, rateLimit: { max: 5, perMs: 1000 } })
      await sim.waitFor(() => times.length >= 20)
      expect(run.status().brake).toMatchObject({ reason: 'rate-limit', error: null })
      expect((await committed()).metadata).toMatch(/;brake:rate-limit(;|$)/)
      await sim.waitFor(() => times.length === 50)
      for (const [index, atMs] of times.slice(5).entries())
        expect(atMs - times[index]).toBeGreaterThanOrEqual(1000)
      expect(times.at(-1) - times[0]).toBeLessThan(9100)
      await sim.sleep(3000)
      expect(reasons).toEqual(['rate-limit', null])
      expect((await committed()).metadata).not.toContain('brake')
    }))

  sampledTests(1, [
    ['one partition in order', {}],
    ['many keys', { order: 'key', concurrency: 16 }],
  ])('gives up no message in an outage, with %s', (_, options) =>
    simulated(async ({ sim, consumer, send, committed, warnings }) => {
      const db = database()
      const run = start(consumer(QUIET), method, db.save, { ...HASTY, ...options, breaker: NO_CHECK })
      await send(10)
      await sim.waitFor(() => db.stored.length === 10)
      db.isAway = true
      await send(200, { from: 10 })
      await sim.sleep(60_000)
      expect(db.calls).toBeLessThan(80)
      expect(run.status()).toMatchObject({
        brake: { reason: 'breaker', error: 'connection refused', forMs: expect.closeTo(58_000, -4) },
        member: { joined: true },
      })
      expect((await committed()).metadata).toMatch(/;brake:breaker(;|$)/)
      expect(warnings).toEqual([expect.stringContaining('the circuit breaker of group billing is open')])
      db.isAway = false
      await sim.sleep(6000)
      expect(sorted(db.stored)).toEqual(range(210))
      expect(run.status()).toMatchObject({ brake: null, deadLettered: 0 })
    }),
  )
})

describe('the breaker', () => {
  it('puts aside bad messages in a row, and those that arrive during an outage', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      const bad = [...range(8, 3), ...range(8, 40)]
      const db = database(bad)
      const options = { onFailure: 'dead-letter', order: 'key', breaker: NO_CHECK }
      const run = start(consumer(QUIET), 'run', db.save, options)
      for (let from = 0; from < 120; from += 2) {
        db.isAway = from >= 40 && from < 70
        await send(2, { from, keys: 1000 })
        await sim.sleep(1500)
      }
      expect(numbersOf(await letters())).toEqual(bad)
      expect(run.status()).toMatchObject({ brake: null, handled: 120 - bad.length })
    }))

  it('finds other messages to try when a hanging one has let its partition run to aheadMax', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(300)
      const handler = ({ offset }, { signal }) =>
        offset === 0 &&
        new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
      const options = {
        order: 'key',
        concurrency: 8,
        aheadMax: 50,
        timeoutMs: 1000,
        onFailure: 'dead-letter',
      }
      const run = consumer().run(orders, handler, { ...options, breaker: NO_CHECK })
      await sim.sleep(8000)
      expect(run.status().handled).toBe(299)
      expect(numbersOf(await letters())).toEqual([0])
    }))

  it('puts aside the bad messages of a backlog that ends before their retries', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(100)
      const options = { onFailure: 'dead-letter', order: 'key', breaker: NO_CHECK, retry: { attempts: 5 } }
      start(consumer(QUIET), 'run', database([10, 90]).save, options)
      await sim.sleep(15_000)
      expect(numbersOf(await letters())).toEqual([10, 90])
    }))

  it('spares a message that has failed by itself, once others begin to fail', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(3)
      const bad = [0]
      const db = database(bad)
      const retry = { attempts: 2, backoffMs: 2000 }
      const run = start(consumer(QUIET), 'run', db.save, {
        onFailure: 'dead-letter',
        order: 'key',
        breaker: NO_CHECK,
        retry,
      })
      await sim.waitFor(() => run.status().failed === 2)
      db.isAway = bad.pop() === 0
      await send(1, { from: 3, keys: 10 })
      await sim.sleep(60_000)
      db.isAway = false
      await sim.waitFor(() => db.stored.length === 4)
      expect(await letters()).toEqual([])
    }))

  sampledTests(1, [NO_CHECK, { check: () => false }])('warns every minute while it is open: %j', (breaker) =>
    simulated(async ({ sim, consumer, send, warnings }) => {
      await send(1)
      start(consumer(QUIET), 'run', database([0]).save, { breaker })
      await sim.sleep(150_000)
      expect(warnings).toEqual(
        [/is open/, /open for 6\d s/, /open for 1[23]\d s/].map((text) => expect.stringMatching(text)),
      )
    }),
  )

  sampledTests(1, [
    [{ check() {} }, 5000],
    [{ outageMaxMs: 30_000 }, 60_000],
  ])('with %j, gets past a bad message within %i ms, although its key fills the memory', (breaker, limitMs) =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(200, { keys: 1 })
      await send(10, { from: 200, keys: 1000 })
      const db = database([0])
      start(consumer(QUIET), 'run', db.save, {
        onFailure: 'dead-letter',
        order: 'key',
        aheadMax: 50,
        breaker,
      })
      await sim.sleep(limitMs)
      expect([db.stored.length, numbersOf(await letters())]).toEqual([209, [0]])
    }),
  )

  it('waits for outageMaxMs at a bad message that has no other beside it', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(3)
      const db = database([1])
      start(consumer(QUIET), 'run', db.save, { onFailure: 'dead-letter', breaker: { outageMaxMs: 30_000 } })
      await sim.sleep(30_000)
      expect(db.stored).toEqual([0])
      await sim.sleep(20_000)
      expect(db.stored).toEqual([0, 2])
      expect(numbersOf(await letters())).toEqual([1])
    }))

  it('tells such a message from an outage at once with a check, and then probes only with the check', () =>
    simulated(async ({ sim, consumer, send, letters }) => {
      await send(3)
      const db = database([1])
      const run = start(consumer(QUIET), 'run', db.save, { ...HASTY, breaker: { check: db.check } })
      await sim.sleep(2000)
      expect(db.stored).toEqual([0, 2])
      Object.assign(db, { isAway: true, calls: 0 })
      await send(3, { from: 3 })
      await sim.sleep(30_000)
      expect([db.calls, run.status().brake.reason]).toEqual([1, 'breaker'])
      db.isAway = false
      await sim.sleep(6000)
      expect(db.stored).toEqual([0, 2, 3, 4, 5])
      expect(numbersOf(await letters())).toEqual([1])
    }))

  it('takes a check that hangs or returns false as failed, and aborts it at the close', () =>
    simulated(async ({ sim, consumer, send }) => {
      await send(1)
      const signals = []
      const check = ({ signal }) => signals.push(signal) > 1 && new Promise(() => {})
      const run = start(consumer(QUIET), 'run', database([0]).save, { breaker: { check } })
      await sim.waitFor(() => signals.length === 2)
      expect(run.status().brake.error).toBe('breaker.check has returned false')
      await sim.sleep(11_000)
      expect(run.status().brake.error).toMatch('did not finish in 10000 ms')
      await run.close()
      expect(signals.map(({ aborted }) => aborted)).toEqual([false, true, true])
    }))

  it('leaves an error that retry.when refuses to onFailure', () =>
    simulated(async ({ sim, consumer, send }) => {
      await send(8)
      const options = { retry: { when: () => false }, onFailure: 'skip', breaker: NO_CHECK }
      const run = start(consumer(), 'run', database(range(8)).save, options)
      await sim.sleep(1000)
      expect(run.status()).toMatchObject({ skipped: 8, failed: 8, brake: null })
    }))
})

describe('retry.afterMs', () => {
  const refusal = (afterMs) => Object.assign(new Error('too many requests'), { afterMs })
  const afterMs = (error) => error.afterMs

  it('holds back the whole run, and uses up no attempt', () =>
    simulated(async ({ sim, consumer, send }) => {
      await send(4)
      const calls = []
      const handler = ({ offset }, { number }) => {
        if (calls.push({ offset, number, atMs: Date.now() }) === 2) throw refusal(8000)
      }
      const retry = { attempts: 1, afterMs, when: () => false }
      const run = consumer().run(orders, handler, { order: 'none', concurrency: 4, retry })
      await sim.sleep(5000)
      expect(run.status().brake).toMatchObject({ reason: 'retry-after', error: 'too many requests' })
      await sim.sleep(5000)
      expect(calls.map(({ offset, number }) => `${offset}#${number}`)).toEqual([
        '0#1',
        '1#1',
        '1#1',
        '2#1',
        '3#1',
      ])
      expect(calls[2].atMs - calls[1].atMs).toBeCloseTo(8000, -1)
      expect(run.status().brake).toBeNull()
    }))

  it('lets others pass a message that is always refused, and gives it up after afterMaxMs', () =>
    simulated(async ({ sim, consumer, send }) => {
      await send(3)
      const handler = ({ offset }) => offset === 0 && Promise.reject(refusal(1000))
      const retry = { attempts: 1, afterMs, afterMaxMs: 10_000 }
      const run = consumer().run(orders, handler, { order: 'key', retry, onFailure: 'skip' })
      await sim.sleep(4000)
      expect(run.status()).toMatchObject({ handled: 2, skipped: 0 })
      await sim.sleep(14_000)
      expect(run.status().skipped).toBe(1)
    }))

  sampledTests(2, [
    [() => Infinity, { handled: 1 }, null],
    [() => -5, { handled: 1 }, null],
    [() => undefined, { skipped: 1 }, null],
    [() => Number.NaN, { skipped: 1 }, 'has returned NaN'],
    [() => '30', { skipped: 1 }, "has returned '30'"],
    [(error) => error.response.headers, { skipped: 1 }, 'retry.afterMs has thrown'],
  ])('copes with %s', (choose, counts, warning) =>
    simulated(async ({ sim, consumer, send, warnings }) => {
      await send(1)
      let calls = 0
      const retry = { attempts: 1, afterMs: choose, afterMaxMs: 2000 }
      const run = consumer().run(orders, () => calls++ === 0 && Promise.reject(refusal()), {
        retry,
        onFailure: 'skip',
      })
      await sim.sleep(3000)
      expect(run.status()).toMatchObject(counts)
      expect(warnings.filter((text) => text.includes('afterMs'))).toEqual(
        warning ? [expect.stringContaining(warning)] : [],
      )
    }),
  )
})

sampledTests(1, [
  ['breaker', { breaker: NO_CHECK }],
  ['retry-after', { retry: { afterMs: () => 600_000 } }],
  ['rate-limit', { rateLimit: { max: 3, perMs: 600_000 } }],
])('a close does not wait for %s, and leaves no brake in the commit', (reason, options) =>
  simulated(async ({ sim, consumer, send, committed }) => {
    await send(3)
    const handler = ({ offset }) => sim.sleep(10).then(() => offset === 0 && Promise.reject(new Error('no')))
    const run = consumer().run(orders, handler, { order: 'key', concurrency: 3, ...options })
    await sim.sleep(7000)
    expect((await committed()).metadata).toContain(`brake:${reason}`)
    const startMs = Date.now()
    await run.close()
    expect(Date.now() - startMs).toBeLessThan(500)
    expect(await committed()).toMatchObject({ offset: 0, metadata: expect.not.stringContaining('brake') })
  }),
)

it.each([
  [{ rateLimit: 100 }, 'such as { max: 100, perMs: 1000 }'],
  [{ rateLimit: { max: 10, duration: 1000 } }, 'rateLimit has no option duration: it has max, perMs'],
  [{ rateLimit: { max: 0, perMs: 1000 } }, 'rateLimit.max must be a whole number from 1'],
  [{ rateLimit: { max: 1, perMs: '1s' } }, 'rateLimit.perMs must be'],
  [{ retry: { afterMs: 500 } }, 'For a fixed wait, set retry.backoffMs'],
  [{ retry: { afterMs: async () => 1 } }, 'must not be async'],
  [{ retry: { afterMaxMs: -1 } }, 'retry.afterMaxMs must be'],
  [{ breaker: 'on' }, 'an object such as { check'],
  [{ breaker: null }, 'an object such as { check'],
  [{ breaker: true }, 'an object such as { check'],
  [{ breaker: { failures: 3 } }, 'breaker needs a check'],
  [{ breaker: { ...NO_CHECK, failures: 0 } }, 'breaker.failures must be'],
  [{ breaker: { check: true } }, 'breaker.check must be a function'],
  [{ breaker: { check() {}, outageMaxMs: 5 } }, 'leave out breaker.outageMaxMs'],
])('a run refuses %j', (options, text) => {
  expect(() => {
    checkRunOptions('run', RUN_OPTIONS, options)
    resolveThrottle(options)
  }).toThrow(text)
})

it.each([
  ['run', 0],
  ['transform', 1],
])('a %s that is closed under its brake gives %i warnings of repeats', (method, count) =>
  simulated(async ({ sim, consumer, send, warnings }) => {
    await send(3)
    const handle = ([{ offset }]) =>
      sim.sleep(10).then(() => (offset === 0 ? Promise.reject(new Error('no')) : undefined))
    const options = { order: 'key', concurrency: 3, retry: { afterMs: () => 600_000 } }
    const run = start(consumer(), method, handle, options)
    await sim.sleep(7000)
    await run.close()
    expect(warnings.filter((text) => text.includes('will be delivered again'))).toHaveLength(count)
  }),
)

sampledTests(1, [
  [30, 4],
  [1000, 64],
])(
  '%i bad messages in a row hold the healthy ones behind them back for seconds, with %i places',
  (count, concurrency) =>
    simulated(async ({ sim, consumer, send }) => {
      await send(count + 200)
      const db = database(range(count, 24))
      const handler = (message) => sim.sleep(5).then(() => db.save([message]))
      const run = consumer(QUIET).run(orders, handler, {
        order: 'key',
        concurrency,
        breaker: NO_CHECK,
        onFailure: 'dead-letter',
      })
      await run.ready
      await sim.sleep(30_000)
      expect(db.stored).toHaveLength(200)
    }),
)
