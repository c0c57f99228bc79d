import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const POISON = 7
const healthy = range(20).filter((value) => value !== POISON)

/** A supervised worker. Its function `check` returns a value, or kills the worker if that is poison. */
function supervise({ sim }, name, run) {
  const worker = { crashCount: 0, error: null }
  const check = (value) => {
    if (value !== POISON) return value
    worker.crashCount++
    void sim.restart(name)
    return new Promise(() => undefined)
  }
  sim.start(name, () => run(check).done.catch((error) => (worker.error = error)))
  return worker
}

const startWorker = (rig, build, options = {}) =>
  supervise(rig, 'worker', (check) =>
    rig.start(build(check), options, rig.consumer({ groupInstanceId: 'one' })),
  )

const sorting = (check) =>
  source()
    .process('p', { onRecord: async ({ value }, { emit }) => emit(await check(value)) })
    .to(results)

sampledTests(1, [
  ['a sorting step', () => sorting],
  [
    'a sorting step behind a keyBy',
    () => (check) =>
      source()
        .keyBy('k', () => 'a')
        .process('p', { onRecord: async ({ value }, { emit }) => emit(await check(value)) })
        .to(results),
  ],
  [
    'a concurrent map',
    (sim) => (check) =>
      source()
        .map('p', async ({ value }) => (await sim.sleep(30 - value), check(value)), { concurrency: 8 })
        .to(results),
  ],
])('reports the record in %s that kills the process, and no other', (_, builderFor) =>
  withPipeline(async (rig) => {
    const { sim, put, advance, values, late, failures } = rig
    await put(at(...range(20)))
    await advance()
    const worker = startWorker(rig, builderFor(sim), { onFailure: 'dead-letter' })
    expect(await values(19)).toEqual(healthy)
    expect(await late(1)).toMatchObject([
      { value: '7', step: 'p', reason: 'failed', error: expect.stringContaining('has died or hung twice') },
    ])
    expect([await failures(), worker.error]).toEqual([[], null])
    expect(worker.crashCount).toBeLessThanOrEqual(7)
  }),
)

volumeTest('finds a record that only idleness releases, although clock timers fire before it', () =>
  withPipeline(async (rig) => {
    const tick = ({ timers }) => timers.set('tick', { clockTime: Date.now() + 500 })
    const build = (check) =>
      source()
        .process('ticking', {
          order: 'arrival',
          onRecord: ({ value }, context) => (tick(context), context.emit(value)),
          onTimer: (_timer, context) => tick(context),
        })
        .process('p', { onRecord: async ({ value }, { emit }) => emit(await check(value)) })
        .to(results)
    await rig.put(at(...range(20)))
    startWorker(rig, build, { onFailure: 'skip', idleMs: 40_000 })
    await rig.sim.sleep(60_000)
    expect(await rig.values(19)).toEqual(healthy)
    expect(await rig.late(1)).toMatchObject([{ value: '7', reason: 'failed' }])
  }),
)

sampledTests(1, [
  ['a buffered record of the key "a" in the step p', sorting, {}],
  [
    'the end of a window of the key "a" in the step w',
    (check) =>
      source()
        .aggregate('w', listing({ sizeMs: 1 }))
        .map(({ value }) => check(value.start))
        .to(results),
    { onFailure: 'dead-letter' },
  ],
])('stops, and names %s', (culprit, build, options) =>
  withPipeline(async (rig) => {
    await rig.put(at(...range(20)))
    await rig.advance()
    const worker = startWorker(rig, build, options)
    await rig.sim.waitFor(() => worker.error !== null, { timeoutMs: 120_000 })
    expect(worker.error.message).toContain(culprit)
    expect([worker.error.cause.code, worker.crashCount]).toEqual(['HANDLER_CRASHED', 4])
    expect(await rig.values()).toEqual(range(POISON))
  }),
)

sampledTests(0, [
  ['an event-time timer that fires by itself', 'b', () => ({ eventTime: 100 })],
  ['an event-time timer that fires before a record of its key', 'a', () => ({ eventTime: 100 })],
  ['a clock timer', 'a', () => ({ clockTime: Date.now() + 1500 })],
])('blames %s, and no record', (_, laterKey, dueAt) =>
  withPipeline(async (rig) => {
    const handle = async ({ value }, timers) => {
      if (value === 0) timers.set('t', dueAt())
      await rig.sim.sleep(1000)
    }
    await rig.put([['a', 0], ...range(4, 200).map((value) => [laterKey, value])])
    await rig.advance()
    const options = { onFailure: 'dead-letter', retry: { attempts: Infinity } }
    const transform = (check, member) =>
      member.transform(events, (message, _output, { timers }) => handle(message, timers), {
        ...options,
        time,
        onTimer: () => check(POISON),
      })
    const pipeline = (check) =>
      source().process('p', {
        onRecord: (record, { timers }) => handle(record, timers),
        onTimer: () => check(POISON),
      })
    const workers = [
      supervise(rig, 'transform', (check) =>
        transform(check, rig.consumer({ group: 'g', groupInstanceId: 'one' })),
      ),
      startWorker(rig, pipeline, options),
    ]
    await rig.sim.waitFor(() => workers.every(({ error }) => error !== null), { timeoutMs: 120_000 })
    for (const { error } of workers) {
      expect(error.message).toContain('the timer "t" of the key "a"')
      expect(error.cause.code).toBe('HANDLER_CRASHED')
    }
    expect([await rig.sim.records('dlq.g'), await rig.failures(), await rig.late()]).toEqual([[], [], []])
  }),
)

it('blames a record although a timer fires just before it', () =>
  withPipeline(async (rig) => {
    await rig.put(at(0, POISON, 8))
    const handler = async ({ key, value }, output, { timers }) => {
      if (value === 0) timers.set('t', { eventTime: 5 })
      output.send(results, { key, value: await check(value) })
    }
    const onTimer = ({ key }, output) => output.send(results, { key, value: 'fired' })
    let check
    supervise(rig, 'worker', (given) => {
      check = given
      return rig
        .consumer({ groupInstanceId: 'one' })
        .transform(events, handler, { time, onTimer, onFailure: 'skip' })
    })
    expect(await rig.values(3)).toEqual([0, 'fired', 8])
  }))

it('blames no later record of the same pack, although a timer fires before it', () =>
  withPipeline(async (rig) => {
    await rig.put(at(0, POISON, 9))
    const onRecord =
      (check) =>
      async ({ value }, { emit, timers }) => {
        if (value === 0) timers.set('t', { eventTime: 8 })
        emit(await check(value))
      }
    const build = (check) =>
      source()
        .keyBy('k', () => 'a')
        .process('p', {
          order: 'arrival',
          onRecord: onRecord(check),
          onTimer: (_timer, { emit }) => emit('fired'),
        })
        .to(results)
    startWorker(rig, build, { onFailure: 'skip' })
    expect(await rig.values(3)).toEqual([0, 'fired', 9])
  }))

volumeTest('handles a healthy record behind thousands of timers in time, although it was in a crash', () =>
  withPipeline(async (rig) => {
    await rig.put(at(0, 3_600_000))
    let killCount = 3
    const tick = (_timer, _output, { time: timeMs, timers }) => timers.set('t', { eventTime: timeMs + 1000 })
    supervise(rig, 'worker', (check) => {
      const handler = async ({ key, value }, output, attempt) => {
        if (value > 0 && killCount-- > 0) await check(POISON)
        tick(null, output, attempt)
        output.send(results, { key, value })
      }
      const options = { time, onTimer: tick, timeoutMs: 1000, retry: { attempts: 1 }, idleMs: Infinity }
      return rig.consumer({ groupInstanceId: 'one' }).transform(events, handler, options)
    })
    expect(await rig.values(2)).toEqual([0, 3_600_000])
  }),
)

volumeTest('suspects nothing if kills come while buffered records advance', () =>
  withPipeline(async ({ sim, put, start, consumer, values }) => {
    let run
    sim.start('worker', () => {
      run = start(
        sorting((value) => value),
        {},
        consumer({ groupInstanceId: 'one' }),
      )
      return run.done
    })
    for (const round of range(6)) {
      for (const value of [2 * round, 2 * round + 1]) {
        await put(at(value * 2000))
        await sim.sleep(2000)
      }
      expect(run.status().isSearching).toBe(false)
      await sim.restart('worker')
    }
    expect(await values(11)).toEqual(range(11).map((value) => value * 2000))
  }),
)
