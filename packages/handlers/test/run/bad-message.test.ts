import { randomBytes } from 'node:crypto'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { sampledSuites, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from './run-rig.ts'

const never = () => new Promise(() => {})
const BY_KEY = { order: 'key', concurrency: 8 }
const METHODS = ['run', 'runBatches', 'transform']
const offsetsOf = (input) => [input].flat().map(({ offset }) => offset)

describe('an attempt that ignores its timeout', () => {
  const options = { timeoutMs: 100, retry: { attempts: 3 }, onFailure: 'dead-letter' }

  sampledTests(1, METHODS)('is left behind by %s, and only its message becomes a dead letter', (method) =>
    inSimulation(async ({ sim, consumer, send, letters, warnings, committed }) => {
      await send(4, { keys: 2 })
      const run = consumer()[method](orders, (input) => offsetsOf(input).includes(1) && never(), options)
      await sim.waitFor(() => run.status().handled === 3)
      await run.close()
      expect(run.status().leftBehind).toBe(run.status().failed)
      expect((await letters()).map(({ failure }) => [failure.origin.offset, failure.message])).toEqual([
        [1, expect.stringContaining('ignored its signal')],
      ])
      expect(warnings).toContainEqual(expect.stringContaining('is left behind'))
      expect((await committed()).offset).toBe(4)
    }),
  )

  sampledTests(1, ['run', 'transform'])('keeps its count through clean restarts of %s', (method) =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(1)
      const numbers = []
      const handler = (...args) => numbers.push(args.at(-1).number) && never()
      for (const life of [1, 2, 3]) {
        const run = consumer()[method](orders, handler, options)
        await sim.waitFor(() => numbers.length === life)
        await run.close()
      }
      expect(numbers).toEqual([1, 2, 3])
      expect(await letters()).toHaveLength(1)
    }),
  )

  volumeTest('keeps its place at the bound, until another one ends', () =>
    inSimulation(async ({ sim, consumer, send, warnings }) => {
      await send(1200)
      const gate = Promise.withResolvers()
      const many = {
        timeoutMs: 100,
        order: 'none',
        concurrency: 100,
        retry: { attempts: 1 },
        onFailure: 'skip',
      }
      const run = consumer().run(orders, () => gate.promise, many)
      await sim.sleep(30_000)
      expect(run.status()).toMatchObject({ leftBehind: 1000, running: 100, skipped: 1000 })
      expect(warnings).toContainEqual(expect.stringContaining('1000 attempts are left behind already'))
      gate.resolve()
      await sim.waitFor(() => run.status().handled === 200)
      expect(run.status()).toMatchObject({ leftBehind: 0, skipped: 1000 })
    }),
  )
})

describe('a clean restart', () => {
  const FOR_EVER = { ...BY_KEY, retry: { attempts: Infinity } }
  const failsAtFirst = (handled) => (input) => {
    if (offsetsOf(input).includes(0)) throw new Error('the bank is down')
    handled.push(...offsetsOf(input))
  }

  async function live({ sim, consumer }, handled, method = 'run') {
    const run = consumer()[method](orders, failsAtFirst(handled), FOR_EVER)
    await sim.sleep(20_000)
    await run.close()
  }

  sampledTests(1, ['run', 'runBatches'])('of %s repeats nothing behind a failing key', (method) =>
    inSimulation(async (rig) => {
      const handled = []
      await rig.send(1)
      const run = rig.consumer()[method](orders, failsAtFirst(handled), FOR_EVER)
      await rig.sim.waitFor(() => run.status().failed > 0)
      await rig.send(99, { keys: 10, from: 1 })
      await rig.sim.waitFor(() => handled.length === 90)
      await run.close()
      await live(rig, handled, method)
      expect((await rig.committed()).offset).toBe(0)
      rig.consumer()[method](orders, (input) => handled.push(...offsetsOf(input)), FOR_EVER)
      await rig.sim.sleep(10_000)
      expect(sorted(handled)).toEqual(range(100))
      expect((await rig.committed()).offset).toBe(100)
      expect(rig.warnings.filter((text) => text.includes('drainMs'))).toEqual([])
    }),
  )

  volumeTest('does not wait for the queue of a busy key, and repeats nothing', () =>
    inSimulation(async ({ sim, consumer, producer }) => {
      const records = range(1000).map((i) => ({ key: i % 2 === 0 ? 'busy' : `k${i}`, value: '' }))
      await producer.sendMany(orders, records)
      const handled = []
      const handler = ({ key, offset }) =>
        sim.sleep(key === 'busy' ? 100 : 1).then(() => handled.push(offset))
      const first = consumer().run(orders, handler, BY_KEY)
      await sim.waitFor(() => handled.length > 500)
      await first.close()
      expect(handled.length).toBeLessThan(530)
      consumer().run(orders, handler, BY_KEY)
      await sim.sleep(70_000)
      expect(sorted(handled)).toEqual(range(1000))
    }),
  )

  it('runs everything again after somebody has moved the offset, even with its metadata', () =>
    inSimulation(async (rig) => {
      await rig.send(10)
      await live(rig, [])
      const { metadata } = await rig.committed()
      await rig.admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 1 }], {
        metadata,
      })
      expect((await rig.committed()).metadata).toContain(';done:')
      const handled = []
      await live(rig, handled)
      expect(sorted(handled)).toEqual(range(9, 1))
    }))

  volumeTest("commits without the note if the broker's limit on metadata is too low, and says so", () =>
    inSimulation(
      async (rig) => {
        await rig.send(2000, { keys: 2 })
        await live(rig, [])
        expect(rig.warnings).toContainEqual(expect.stringContaining('offset.metadata.max.bytes'))
        const run = rig.consumer().run(orders, () => {}, BY_KEY)
        await rig.sim.waitFor(() => run.status().handled === 2000)
      },
      { config: { 'offsets.topic.num.partitions': 1, 'offset.metadata.max.bytes': 100 } },
    ),
  )
})

it('a run says in its commit at which message it has stopped, until another gets past it', () =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(5)
    const handler = ({ offset }) => offset === 2 && Promise.reject(new Error('no'))
    await expect(consumer().run(orders, handler, BY_KEY).done).rejects.toThrow('offset 2')
    expect(await committed()).toMatchObject({ offset: 2, metadata: expect.stringContaining(';stopped:2') })
    const numbers = []
    const run = consumer().run(orders, (_, { number }) => numbers.push(number), BY_KEY)
    await sim.waitFor(() => run.status().handled === 1)
    await run.close()
    expect(numbers).toEqual([1])
    expect(await committed()).toMatchObject({ offset: 5, metadata: expect.stringMatching(/^topic:[^;]+$/) })
  }))

it('a failing message does not stall a run with a breaker that searches for a crash', () =>
  inSimulation(async ({ sim, admin, consumer, send, letters }) => {
    await send(50)
    const metadata = ';alone:50 crashes:0'
    await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 0 }], { metadata })
    const handler = ({ offset }) => sim.sleep(200).then(() => offset === 0 && Promise.reject(new Error('no')))
    const run = consumer().run(orders, handler, {
      order: 'key',
      breaker: { outageMaxMs: 7_200_000 },
      onFailure: 'dead-letter',
    })
    await sim.waitFor(() => run.status().handled === 49 && run.status().deadLettered === 1)
    expect(await letters()).toHaveLength(1)
  }))

it('a message that fits its topic only with zstd becomes a dead letter', () =>
  inSimulation(async ({ sim, consumer, letters }) => {
    // The repeats are further apart than gzip looks.
    const value = randomBytes(100_000).toString('base64').repeat(15)
    await using producer = new Producer({
      bootstrap: sim.bootstrap,
      compression: 'zstd',
      requestBytesMax: 4e6,
    })
    await producer.send('orders', { value })
    const options = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
    const run = consumer().run('orders', () => Promise.reject(new Error('bad')), options)
    await Promise.race([run.done, sim.waitFor(() => run.status().deadLettered === 1)])
    expect((await letters()).map((letter) => String(letter.value) === value)).toEqual([true])
  }))

sampledSuites(1, ['run', 'transform'])('a %s finds fatal messages behind a failing one', (kind) => {
  /** Offset 0 always fails. @returns the run that has handled all healthy messages */
  async function survivor({ sim, admin, consumer, send, committed }, killers, options) {
    await send(10)
    const handled = new Set()
    for (let crashes = 0; crashes < 30; crashes++) {
      let isDead = false
      const handler = ({ offset }) => {
        if (offset === 0) throw new Error('no')
        isDead ||= killers.includes(offset)
        return isDead ? never() : void handled.add(offset)
      }
      const all = { order: 'key', onFailure: 'dead-letter', drainMs: 0, ...options }
      const run = consumer({ commitIntervalMs: 60_000 })[kind](orders, handler, all)
      await sim.waitFor(() => isDead || handled.size === 9 - killers.length)
      if (!isDead) return run
      // A dead process leaves its latest commit as it is.
      const { offset, metadata } = await committed()
      await run.close()
      await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset }], { metadata })
    }
    throw new Error('the crashes do not end')
  }

  sampledTests(1, [[[1]], [[1, 2, 7]]])(
    'while a breaker waits for another message to succeed: %j',
    (killers) =>
      inSimulation(async (rig) => {
        await survivor(rig, killers, { breaker: { outageMaxMs: 7_200_000 } })
        await rig.sim.sleep(20_000)
        const offsets = (await rig.letters()).map(({ failure }) => failure.origin.offset)
        expect(sorted(offsets)).toEqual([0, ...killers])
      }),
  )

  it('while it is retried for ever', () =>
    inSimulation(async (rig) => {
      await survivor(rig, [3, 4], { retry: { attempts: Infinity } })
      expect(await rig.committed()).toMatchObject({ offset: 0 })
    }))
})
