import { AsyncLocalStorage } from 'node:async_hooks'
import { describe, expect, test } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation, numberOf, range } from './consumer-rig.ts'

describe.each([
  ['eachMessage', (work) => ({ eachMessage: ({ message }) => work(numberOf(message)) })],
  ['eachBatch', (work) => ({ eachBatch: ({ batch }) => work(numberOf(batch.messages[0])) })],
])('%s', (_, handlers) => {
  test('gets a message again after it has thrown, and the message is not committed until it has returned', () =>
    inSimulation(async ({ sim, consumer, send, committed }) => {
      await send(1)
      const tries = []
      const one = await consumer()
      await one.run(
        handlers(async (number) => {
          await sim.sleep(1000)
          if (tries.push([number, (await committed()) ?? 0]) < 3) throw new Error('not yet')
        }),
      )
      await sim.sleep(6000)
      expect(tries).toEqual([
        [0, 0],
        [0, 0],
        [0, 0],
      ])
      expect(await committed()).toBe(1)
    }))

  test('starts in the async context of run, whatever the call before has entered', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      const tenant = new AsyncLocalStorage()
      const seen = []
      const one = await tenant.run('the consumer', consumer)
      const work = async () => {
        seen.push(tenant.getStore())
        tenant.enterWith('another message')
      }
      await tenant.run('the run', () => one.run(handlers(work)))
      for (const from of [0, 2, 4]) await send(2, from).then(() => sim.sleep(1000))
      expect(seen.length).toBeGreaterThan(2)
      expect(new Set(seen)).toEqual(new Set(['the run']))
    }))
})

sampledTests(1, [
  ['a rebalance', ({ heartbeat }) => heartbeat().catch(() => {}), () => {}],
  ['a stop', ({ isRunning }) => isRunning(), (first) => first.stop()],
])('a batch that has learned of %s after its work is not repeated, and is warned of', (_, look, interrupt) =>
  inSimulation(async ({ sim, consumer, send, committed, logged }) => {
    await send(5)
    let count = 0
    const eachBatch = async (payload) => {
      count += payload.batch.messages.length
      await sim.sleep(3000)
      await look(payload)
    }
    const first = await consumer()
    await first.run({ eachBatch })
    await sim.waitFor(() => count === 5)
    await interrupt(first)
    await (await consumer()).run({ eachBatch })
    await sim.sleep(5000)
    expect([count, await committed()]).toEqual([5, 5])
    expect(logged).toContainEqual(expect.stringContaining('its whole batch counts as finished'))
  }),
)

test.each([
  ['resolves a part of its batch', ({ batch, resolveOffset }) => resolveOffset(batch.messages[0].offset), 1],
  ['pauses in its batch', ({ batch, pause }) => batch.messages[0].value && pause(), 1],
  ['reads its whole batch', ({ batch }) => batch.messages.map(({ value }) => value), 0],
])('an eachBatch that %s and returns is warned only if the rest is skipped', (_, work, warningCount) =>
  inSimulation(async ({ sim, consumer, send, logged }) => {
    await send(5)
    await (await consumer()).run({ eachBatch: async (payload) => void work(payload) })
    await sim.sleep(1000)
    expect(logged.filter((text) => text.includes('eachBatchAutoResolve: false'))).toHaveLength(warningCount)
  }),
)

sampledTests(1, [
  ['without a look at it', (payload) => payload.isRunning()],
  [
    'in its loop',
    (payload) => {
      for (const message of payload.batch.messages) if (!payload.isRunning() || numberOf(message) < 0) break
    },
  ],
  [
    'after decoding it, if it has taken resolveOffset',
    ({ batch, isRunning, resolveOffset }) => {
      const decoded = batch.messages.map(({ offset, value }) => ({ offset, text: String(value) }))
      for (const { offset } of decoded) if (isRunning()) resolveOffset(offset)
    },
  ],
])('a handler may leave its first batch before the first message: %s', (_, leave) =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(5)
    let hasBegun = false
    const one = await consumer()
    await one.run({ eachBatch: (payload) => ((hasBegun = true), sim.sleep(2000).then(() => leave(payload))) })
    await sim.waitFor(() => hasBegun)
    await one.stop()
    expect((await committed()) ?? 0).toBe(0)
  }),
)

test('a handler that resolves its offsets may leave a later batch before its first message', () =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    const one = await consumer()
    await one.run({
      async eachBatch({ batch, isRunning, resolveOffset }) {
        await sim.sleep(2000)
        if (isRunning()) resolveOffset(batch.lastOffset())
      },
    })
    await send(1)
    await sim.waitFor(committed)
    await send(1, 1)
    await sim.sleep(1000)
    await one.stop()
    expect(await committed()).toBe(1)
  }))

sampledTests(0, [
  ['is silent', 'eachMessage', () => {}],
  ['ignores what heartbeat() says', 'eachBatch', ({ heartbeat }) => heartbeat().catch(() => {})],
])('members with a handler that outlasts rebalanceTimeout and %s make progress', (_, kind, beat) =>
  inSimulation(
    async ({ sim, consumer, send, committed }) => {
      await send(4)
      const handler = async (payload) => {
        for (let second = 0; second < 12; second++) await sim.sleep(1000).then(() => beat(payload))
      }
      for (let count = 0; count < 2; count++) {
        await (await consumer({ rebalanceTimeout: 4000 })).run({ [kind]: handler })
        await sim.sleep(500)
      }
      await sim.sleep(60_000)
      expect([await committed(0), await committed(1)]).toEqual([2, 2])
    },
    { partitions: 2 },
  ),
)

test('commitOffsetsIfNecessary commits each time that the threshold of offsets is resolved', () =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    await send(5)
    const commits = []
    await (
      await consumer()
    ).run({
      autoCommitThreshold: 2,
      async eachBatch({ batch, resolveOffset, commitOffsetsIfNecessary }) {
        for (const { offset } of batch.messages) {
          resolveOffset(offset)
          await commitOffsetsIfNecessary()
          commits.push(await committed())
        }
      },
    })
    await sim.waitFor(() => commits.length === 5)
    expect(commits).toEqual([undefined, 2, 2, 4, 4])
  }))

test.each([
  [{}, [1, 1, 1, 1, 1]],
  [{ autoCommitInterval: 2500 }, [1, 1, 1, 4, 4]],
])('with %j, the commits inside a slow batch are %j', (options, expected) =>
  inSimulation(async ({ sim, consumer, send, committed }) => {
    const commits = []
    await (
      await consumer()
    ).run({
      ...options,
      async eachMessage({ message }) {
        if (message.offset === '0') return
        await sim.sleep(1000)
        commits.push(await committed())
      },
    })
    await send(1)
    await sim.waitFor(committed)
    await send(5, 1)
    await sim.waitFor(() => commits.length === 5)
    expect(commits).toEqual(expected)
  }),
)

test('a header may have the name of a property of every object', () =>
  inSimulation(async ({ sim, consumer, producer }) => {
    await producer.send('orders', {
      value: '0',
      headers: [
        ['__proto__', 'a'],
        ['constructor', 'b'],
      ],
    })
    let headers
    await (await consumer()).run({ eachMessage: async ({ message }) => void ({ headers } = message) })
    await sim.waitFor(() => headers)
    const plain = (text) => ({
      value: Buffer.from(text),
      enumerable: true,
      writable: true,
      configurable: true,
    })
    expect(Object.entries(Object.getOwnPropertyDescriptors(headers))).toEqual([
      ['__proto__', plain('a')],
      ['constructor', plain('b')],
    ])
  }))

test('a handler that pauses at every message fetches about one slice for each, and then goes on at full speed', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    for (let from = 0; from < 400; from += 2) await send(2, from, ' '.repeat(1000))
    const one = await consumer({ maxBytesPerPartition: 20_000 })
    const sizes = []
    one.on(one.events.REQUEST, ({ payload }) => payload.apiName === 'Fetch' && sizes.push(payload.size))
    const seen = []
    await one.run({
      async eachMessage({ message, pause }) {
        seen.push(numberOf(message))
        await sim.sleep(20)
        if (seen.length === 2) sizes.length = 0
        if (seen.length <= 12) void sim.sleep(50).then(pause())
      },
    })
    await sim.waitFor(() => seen.length === 12)
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(10 * 22_000)
    await sim.waitFor(() => seen.length === 400)
    expect(seen).toEqual(range(400))
    expect(Math.max(...sizes)).toBeGreaterThan(60_000)
  }))
