/** Closes runs at many points of their lives. A point is the run's nth use of a timer, which every request and every wait has. */
import { nodeClientEnv } from '@millrace/base/node'
import { stream } from '@millrace/consumer-client'
import { expect } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { nodeStateFiles } from '../../src/sqlite/state-files.ts'
import { at, failingAt, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { addUp, events, results, sums } from '../state-rig.ts'

const POINTS = [0, 4, 11, 21, 34, 50, 65, 68, 73, 81, 95, 111, 130, 176]
const PROMPT_MS = 1000

function watchedEnv(onTimer) {
  const env = nodeClientEnv()
  const open = new Map()
  const timers = {
    after(delayMs, callback) {
      const id = env.timers.after(delayMs, () => (open.delete(id), callback()))
      open.set(id, `a timer of ${delayMs} ms`)
      onTimer()
      return id
    },
    cancel: (id) => (open.delete(id), env.timers.cancel(id)),
    endOfTurn: (callback) => env.timers.endOfTurn(callback),
  }
  const stateFiles = {
    exists: (...args) => nodeStateFiles.exists(...args),
    open(directory, name) {
      const file = nodeStateFiles.open(directory, name)
      const close = file.close.bind(file)
      open.set(file, `the file ${name}`)
      return Object.assign(file, { close: (how) => (open.delete(file), close(how)) })
    },
  }
  return { env: { ...env, timers, stateFiles }, open }
}

/** Closes the run, its signal or its consumer in turns. */
async function closeAt(point, { sim, consumer, warnings, folder }, begin) {
  const reached = Promise.withResolvers()
  let count = 0
  const { env, open } = watchedEnv(() => count++ === point && reached.resolve())
  const member = consumer({ env })
  const abort = new AbortController()
  const run = begin(member, { signal: abort.signal, stateBytesMax: 0, stateDirectory: folder })
  await Promise.race([reached.promise, run.done])
  const [startMs, warningCount] = [env.clock.monoMs(), warnings.length]
  void [() => run.close(), () => abort.abort(), () => member.close()][point % 3]()
  const error = await Promise.all([run.done, run.ready]).then(() => null, String)
  const isPrompt = env.clock.monoMs() - startMs < PROMPT_MS
  await member.close()
  await sim.sleep(1)
  expect({
    point,
    error,
    isPrompt,
    warnings: warnings.slice(warningCount),
    open: [...open.values()],
  }).toEqual({ point, error: null, isPrompt: true, warnings: [], open: [] })
}

const windows = { ...listing(), time, to: results }
const sorting = source()
  .keyBy('k', () => 'a')
  .process('p', { ...passOn, graceMs: 1e6 })
  .to(results)
const pipeline = (steps, more) => (member, options) =>
  member.pipeline(steps, { idleMs: Infinity, ...options, ...more })

const RUNS = [
  ['a transform', (member, options) => member.transform(events, addUp, { stores: [sums], ...options })],
  ['an aggregate', (member, options) => member.aggregate(events, { ...windows, by: () => 'a', ...options })],
  [
    'a join',
    (member, options) =>
      member.join(events, prices, { withinMs: 5, combine: Math.max, to: results, ...options }),
  ],
  ['a pipeline', pipeline(sorting)],
  ['a scheduler', (member, { signal }) => member.runScheduler(results, { signal })],
]

sampledTests(1, RUNS)(
  '%s closes cleanly while it creates its topics, restores, runs and commits',
  (_name, begin) =>
    withPipeline(async (rig) => {
      for (const point of POINTS) {
        await rig.put(at(point))
        await closeAt(point, rig, begin)
      }
    }),
)

sampledTests(1, [
  ['waits for its input', null, pipeline(stream('absent').to(results))],
  [
    'pauses for a missing step',
    source().aggregate('w', listing()).to(results),
    pipeline(source().to(results)),
  ],
  [
    'retries a record',
    null,
    pipeline(source().map(failingAt(1)).to(results), { retry: { attempts: 1000, backoffMs: 5000 } }),
  ],
])('a pipeline closes cleanly while it %s', (_name, before, begin) =>
  withPipeline(async (rig) => {
    await rig.put(at(1))
    if (before !== null) await rig.drain(before)
    for (const point of POINTS) await closeAt(point, rig, begin)
  }),
)

volumeTest('a pipeline closes cleanly while it drains a buffer, and the next run continues', () =>
  withPipeline(async (rig) => {
    await rig.put(at(...range(300)))
    await rig.drain(sorting)
    const slow = source()
      .keyBy('k', () => 'a')
      .map(({ value }) => rig.sim.sleep(20).then(() => value))
    for (const point of POINTS) await closeAt(point, rig, pipeline(slow.to(results)))
    expect((await rig.values()).length).toBeGreaterThan(0)
    rig.start(slow.to(results))
    expect(await rig.values(300)).toEqual(range(300))
  }),
)
