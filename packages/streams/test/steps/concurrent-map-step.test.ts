import { json, stream, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, passOn, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

/** A call that takes 10 to 100 ms, so that later ones often end first. */
function slowCalls(sim, result = ({ value }) => value) {
  const seen = { count: 0, running: 0, runningMax: 0 }
  const call = async (record) => {
    seen.runningMax = Math.max(seen.runningMax, ++seen.running)
    await sim.sleep(10 + ((seen.count++ * 37) % 91))
    seen.running--
    return result(record)
  }
  return { seen, call }
}

sampledTests(1, [
  ['a source', (input) => input],
  ['a keyBy', (input) => input.keyBy('k', () => 'a')],
  ['a flatMap', (input) => input.flatMap(({ value }) => (value % 40 === 0 ? range(40, value) : []))],
  ['a window', (input) => input.aggregate('w', listing({ sizeMs: 1 })).map(({ value }) => value.value[0])],
])('runs as many calls as it may after %s, and keeps their order', (_, before) =>
  withPipeline(async ({ sim, put, advance, start, values }) => {
    const { seen, call } = slowCalls(sim)
    await put(at(...range(200)))
    await advance()
    const startMs = Date.now()
    start(before(source()).map('m', call, { concurrency: 8 }).to(results))
    expect(await values(200)).toEqual(range(200))
    expect(seen).toEqual({ count: 200, running: 0, runningMax: 8 })
    // One call after another takes 11 s.
    expect(Date.now() - startMs).toBeLessThan(6000)
  }),
)

it("lets no partition wait for another's calls", () =>
  withPipeline(
    async ({ sim, producer, start, values }) => {
      const call = ({ value }) => (value === 0 ? new Promise(() => undefined) : value)
      await producer.send('orders', { key: 'a', value: '0', partition: 0 })
      start(source().map('m', call, { concurrency: 2 }).to(results), { drainMs: 100 })
      await sim.sleep(3000)
      await producer.send('orders', { key: 'b', value: '1', partition: 1 })
      expect(await values(1)).toEqual([1])
    },
    { partitions: 2 },
  ))

it('closes no later window before its records have their results', () =>
  withPipeline(async ({ sim, put, advance, start, values, late }) => {
    const mapped = source().map('m', slowCalls(sim).call, { concurrency: 50 })
    await put(at(...range(100)))
    await advance()
    start(
      mapped
        .map('n', slowCalls(sim).call, { concurrency: 3 })
        .keyBy('k', () => 'a')
        .aggregate('w', listing())
        .to(results),
    )
    expect((await values(10)).map(({ value }) => value)).toEqual(range(10).map((n) => range(10, n * 10)))
    expect(await late()).toEqual([])
  }))

volumeTest('lets later windows close while calls keep running', () =>
  withPipeline(async ({ sim, put, start }) => {
    const { seen, call } = slowCalls(sim)
    await put(at(...range(1000)))
    start(
      source()
        .map('m', call, { concurrency: 4 })
        .keyBy('k', () => 'a')
        .aggregate('w', listing())
        .to(results),
    )
    await sim.waitForRecords(results, 10)
    expect(seen.count).toBeLessThan(500)
  }),
)

it('retries only the call that has failed, and reports a record that keeps failing', () =>
  withPipeline(async ({ sim, put, start, values, late }) => {
    const calls = []
    const { call } = slowCalls(sim, ({ value }) => {
      calls.push(value)
      if (value === 5 || (value === 2 && calls.indexOf(2) === calls.length - 1)) throw new Error('down')
      return value
    })
    await put(at(...range(8)))
    const options = { retry: { attempts: 3, backoffMs: 1 }, onFailure: 'dead-letter' }
    start(source().map('m', call, { concurrency: 4 }).to(results), options)
    expect(await values(7)).toEqual([0, 1, 2, 3, 4, 6, 7])
    expect(sorted(calls)).toEqual([0, 1, 2, 2, 3, 4, 5, 5, 5, 6, 7])
    expect(await late(1)).toMatchObject([{ value: '5', step: 'm', reason: 'failed', error: 'down' }])
  }))

it('aborts the signal of a call that has timed out, and those of the calls that run when the run ends', () =>
  withPipeline(async ({ sim, put, start }) => {
    const calls = []
    const call = ({ value }, { signal }) => new Promise(() => calls.push([value, signal]))
    const describe = () => calls.map(([value, signal]) => `${value} ${signal.aborted}`)
    await put(at(0, 1))
    const options = { timeoutMs: 500, drainMs: 100, retry: { attempts: 5, backoffMs: 1 } }
    const run = start(source().map('m', call, { concurrency: 2 }).to(results), options)
    await sim.waitFor(() => calls.length === 3)
    expect(describe()).toEqual(['0 true', '1 false', '0 false'])
    await run.close()
    expect(describe()).toEqual(['0 true', '1 true', '0 true'])
  }))

it('times a hanging call out', () =>
  withPipeline(async ({ put, start, values }) => {
    let hasHung = false
    const call = ({ value }) => (value === 1 && !hasHung ? new Promise(() => (hasHung = true)) : value)
    await put(at(0, 1, 2))
    start(source().map('m', call, { concurrency: 2 }).to(results), { timeoutMs: 500, retry: { attempts: 2 } })
    expect(await values(3)).toEqual([0, 1, 2])
  }))

it('times a hanging call out during a backlog that brings no further calls', () =>
  withPipeline(async ({ sim, put, start, values }) => {
    let [readCount, callCount] = [0, 0]
    const call = () => (callCount++ === 0 ? new Promise(() => undefined) : readCount)
    const rare = source().filter(async () => (await sim.sleep(10), readCount++ === 0))
    await put(at(...range(200)))
    start(rare.map('m', call, { concurrency: 2 }).to(results), { timeoutMs: 500, retry: { attempts: 2 } })
    expect((await values(1))[0]).toBeLessThan(100)
  }))

volumeTest('writes each result once and in order across kills, also without a key', () =>
  withPipeline(async ({ sim, producer, consumer }) => {
    const [input, output] = ['orders', 'results'].map((name) => topic(name, { value: json() }))
    await producer.sendMany(
      input,
      range(300).map((value) => ({ value })),
    )
    const steps = stream(input, { time }).map('m', slowCalls(sim).call, { concurrency: 8 }).to(output)
    sim.start('worker', () => consumer({ groupInstanceId: 'one' }).pipeline(steps).done)
    for (const count of [30, 100, 200]) {
      await sim.waitForRecords(output, count)
      await sim.restart('worker')
    }
    await sim.waitForRecords(output, 300)
    await sim.sleep(2000)
    const written = await sim.records(output)
    expect(written.map(({ key, value }) => [key, value])).toEqual(range(300).map((value) => [null, value]))
  }),
)

sampledTests(1, [
  ['removes a buffer before it', (call) => source().map('m', call, { concurrency: 4 })],
  ['removes its concurrency', (call) => source().process('p', passOn).map(call)],
])('keeps the order of waiting records if a deploy %s', (_name, after) =>
  withPipeline(async ({ sim, put, start, advance, values, late }) => {
    await put(at(1, 2, 5000, 5001))
    const hanging = source()
      .process('p', passOn)
      .map('m', () => new Promise(() => undefined), { concurrency: 4 })
    const run = start(hanging.to(results), { timeoutMs: 3000, retry: { attempts: Infinity } })
    await sim.sleep(2500)
    await run.close()
    await advance()
    start(after(({ value }) => -value).to(results))
    await sim.sleep(5000)
    expect([await values(), await late()]).toEqual([[-1, -2, -5000, -5001], []])
  }),
)

sampledTests(1, [40, 10])(
  'calls %i at once for the records that an earlier owner has buffered',
  (concurrency) =>
    withPipeline(async ({ sim, put, start, values }) => {
      const steps = (call, options) => source().map('m', call, options).to(results)
      const { seen, call } = slowCalls(sim)
      await put(at(...range(30)))
      sim.start('worker', () => start(steps(() => new Promise(() => {}), { concurrency: 40 })).done)
      await sim.sleep(5000)
      await sim.kill('worker')
      start(steps(call, { concurrency }))
      expect(await values(30)).toEqual(range(30))
      expect(seen).toEqual({ count: 30, running: 0, runningMax: Math.min(30, concurrency) })
    }),
)

it('goes on when its input gains partitions', () =>
  withPipeline(async ({ sim, admin, producer, put, start, values, drain }) => {
    const steps = source().map('m', slowCalls(sim).call, { concurrency: 2 }).to(results)
    await put(at(1))
    await drain(steps)
    await admin.createPartitions([{ name: 'orders', totalPartitions: 2 }])
    await producer.send('orders', { key: 'a', value: '2', partition: 1 })
    start(steps)
    expect(await values(2)).toEqual([1, 2])
  }))

it.each([
  [[() => 1, { concurrency: 2 }], "map with concurrency takes the step's name first"],
  [['m', () => 1], 'concurrency must be a whole number'],
  [['m', () => 1, { concurrency: 0 }], 'concurrency must be a whole number from 1'],
])('rejects the arguments %j', (args, message) =>
  withPipeline(async ({ start }) => {
    const steps = source().map(...args)
    expect(() => start(steps.to(results))).toThrow(message)
  }),
)

it('passes a record from the future on, as any map does', () =>
  withPipeline(async ({ sim, put, drain, values }) => {
    const times = [Date.now() + 7_200_000, 2]
    await put(at(...times))
    await drain(source().map('m', slowCalls(sim).call, { concurrency: 2 }).to(results), { onFailure: 'skip' })
    expect(await values()).toEqual(times)
  }))
