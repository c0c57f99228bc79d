import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { at, listing, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

function setTimers({ timers, time: nowMs }) {
  timers.set('first', { eventTime: nowMs + 1 })
  timers.set('second', { eventTime: nowMs + 1 })
}

function repeatOnce({ name }, { timers, time: nowMs }) {
  if (name === 'first' && nowMs % 10 === 1) timers.set(name, { eventTime: nowMs + 1 })
}

/** Each starts a run that calls `effect` with a description and the id of every handler call. */
const RUNS = {
  transform: (consumer, effect, options) =>
    consumer.transform(
      events,
      ({ key, value }, _output, attempt) => {
        if (value < 100) setTimers(attempt)
        return effect(`${key} ${value}`, attempt.id)
      },
      {
        ...options,
        time,
        onTimer(timer, _output, attempt) {
          repeatOnce(timer, attempt)
          return effect(`${timer.key} ${timer.name} ${attempt.time}`, attempt.id)
        },
      },
    ),
  pipeline: (consumer, effect, options) =>
    consumer.pipeline(
      source()
        .keyBy('k', ({ key }) => key)
        .process('p', {
          onRecord(_record, context) {
            setTimers(context)
            context.emit('one')
            context.emit('two')
          },
          onTimer(timer, context) {
            repeatOnce(timer, context)
            context.emit(timer.name)
          },
        })
        .map((record) => effect(`${record.key} ${record.value} ${record.time}`, record.id))
        .aggregate('w', listing())
        .map(({ key, value, id }) => effect(`${key} window ${value.start}`, id))
        .to(results),
      options,
    ),
}

sampledTests(1, [
  ['transform', 13],
  ['pipeline', 18],
])('each call in a %s has its own id, which stays through retries and a crash', (kind, callCount) =>
  withPipeline(async ({ sim, put, advance, consumer }) => {
    const ids = new Map()
    let hasCrashed = false
    const effect = async (call, id) => {
      ids.set(call, [...(ids.get(call) ?? []), id])
      if (ids.get(call).length === 1) throw new Error('try again')
      if (call === 'a first 11' && !hasCrashed) {
        hasCrashed = true
        await sim.restart('worker')
      }
      return call
    }
    await put([['b', 0], ...at(0, 10)])
    await advance()
    const options = { idleMs: Infinity, commitIntervalMs: 1000, retry: { attempts: 10, backoffMs: 1 } }
    sim.start('worker', () => RUNS[kind](consumer({ groupInstanceId: 'one' }), effect, options).done)
    await sim.waitFor(() => ids.size === callCount)
    await sim.sleep(500)
    expect(ids.get('a first 11').length).toBeGreaterThan(2)
    expect([...ids].filter(([, each]) => new Set(each).size > 1)).toEqual([])
    expect(new Set([...ids.values()].flat()).size).toBe(callCount)
  }),
)

it('a wall-clock timer has the same id when a replay sets it to another time', () =>
  withPipeline(async ({ put, consumer, start, values }) => {
    const pipeline = source()
      .process('p', {
        order: 'arrival',
        onRecord: (_record, { timers }) => timers.set('t', { clockTime: Date.now() + 500 }),
        onTimer: (_timer, { emit, id }) => emit(id),
      })
      .map((record) => [record.value, record.time])
      .to(results)
    await put(at(7))
    start(pipeline)
    const [first] = await values(1)
    expect(first).toEqual([expect.stringMatching(/^timer@[\w-]{22}$/), 7])
    start(pipeline, {}, consumer({ group: 'replay' }))
    expect(await values(2)).toEqual([first, first])
  }))

it('no call has the id of a call for other records at the same offsets', async () => {
  const ids = []
  for (const timeMs of [1, 2])
    await withPipeline(async ({ sim, put, start }) => {
      const note = ({ id }) => ids.push(id)
      const count = ids.length
      await put(at(timeMs))
      const copies = source()
        .filter(note)
        .flatMap(() => [1, 2])
      start(
        copies
          .keyBy('k', ({ key }) => key)
          .filter(note)
          .to(results),
      )
      await sim.waitFor(() => ids.length === count + 3)
    })
  expect(new Set(ids).size).toBe(6)
})
