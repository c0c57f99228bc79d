import { expect, it } from 'vitest'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, source, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const POISON = 7
const healthy = range(20).filter((value) => value !== POISON)

/** A supervised worker. Its function `check` returns a value, or kills the worker if that is poison. */
function startWorker({ sim, start, consumer }, build, options = {}) {
  const worker = { crashCount: 0, error: null }
  const check = (value) => {
    if (value !== POISON) return value
    worker.crashCount++
    void sim.restart('worker')
    return new Promise(() => undefined)
  }
  sim.start('worker', () =>
    start(build(check), options, consumer({ groupInstanceId: 'one' })).done.catch(
      (error) => (worker.error = error),
    ),
  )
  return worker
}

const sorting = (check) =>
  source()
    .process('p', { onRecord: async ({ value }, { emit }) => emit(await check(value)) })
    .to(results)

it.each([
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

it('finds a record that only idleness releases, although clock timers fire before it', () =>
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
    startWorker(rig, build, { onFailure: 'skip', idleMs: 5000 })
    expect(await rig.values(19)).toEqual(healthy)
    expect(await rig.late(1)).toMatchObject([{ value: '7', reason: 'failed' }])
  }))

it.each([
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

it('suspects nothing if kills come while buffered records advance', () =>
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
  }))
