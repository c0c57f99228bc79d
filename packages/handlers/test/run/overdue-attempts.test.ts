/** What a run remembers of an attempt that ends after its partition was lost. */
import { expect, it } from 'vitest'
import { OverdueAttempts } from '../../src/run/overdue-attempts.ts'
import { watched } from '../../../reader/test/watched-rig.ts'

const IMPATIENT = { maxPollIntervalMs: 1000, heartbeatIntervalMs: 100 }
const RECORD = { key: null, value: 'a', timestamp: 5 }

it.each([
  [{}, 1],
  [{ key: 'k' }, 2],
  [{ value: 'b' }, 2],
  [{ timestamp: 6 }, 2],
])('a late success counts only for the same record: after a change of %j, %i attempts', (change, count) =>
  watched(async ({ consumer, cluster, group, put, advance, sleep, warnings }) => {
    put([RECORD])
    const signals = []
    const run = consumer(IMPATIENT).run(
      'flights',
      (_, { signal }) => signals.push(signal) === 1 && sleep(1700),
    )
    await advance(850)
    expect(signals[0].aborted).toBe(false)
    await advance(550)
    expect([signals[0].reason.name, run.partitions]).toEqual(['TimeoutError', []])
    cluster.partition('flights').truncateTo(0)
    put([{ ...RECORD, ...change }])
    await advance(800)
    expect([signals.length, run.status().lag]).toEqual([count, 0])
    expect(warnings.splice(0).filter((text) => text.includes('is aborted'))).toHaveLength(1)
    expect(group.members).toHaveLength(1)
  }),
)

it('a handler that never ends stops the run at twice the limit, and no sooner', () =>
  watched(async ({ consumer, put, advance, warnings }) => {
    put([RECORD])
    const errors = []
    const run = consumer(IMPATIENT).run('flights', () => new Promise(() => {}))
    run.done.catch((error) => errors.push(error.message))
    await advance(1900)
    expect(errors).toEqual([])
    await advance(1200)
    expect(errors).toEqual([expect.stringContaining('a handler that does not end')])
    expect(warnings.splice(0).filter((text) => text.includes('while a run was stopping'))).toEqual([])
  }))

it("a partition that is given up aborts its own attempts, and no other partition's", () =>
  watched(
    async ({ consumer, put, advance, sleep, warnings }) => {
      for (const partition of [0, 1]) put([RECORD], { partition })
      const signals = []
      const handler = ({ partition }, { signal }) => sleep(1200, (signals[partition] = signal))
      const options = { heartbeatIntervalMs: 100 }
      const run = consumer(options).run('flights', handler, { concurrency: 2, drainMs: 200 })
      await advance(100)
      consumer(options).run('flights', () => {})
      await advance(1000)
      const [{ partition: kept }] = run.partitions
      expect([signals[kept].aborted, signals[1 - kept].reason.code]).toEqual([false, 'PARTITION_LOST'])
      expect(warnings.splice(0)).toEqual([
        expect.stringContaining('reads flights twice'),
        expect.stringContaining('after drainMs (200)'),
      ])
      await advance(200)
    },
    { partitions: 2 },
  ))

it.each([true, false])(
  'an overdue attempt that has ended is not blamed for a later loss (succeeded: %s)',
  (hasSucceeded) => {
    const queue = { name: 'flights-0', isClosed: false }
    const task = { jobs: [{ queue, offset: 0, message: { topic: 'flights', partition: 0, offset: 0 } }] }
    const attempts = { startedBefore: () => [{ task, startedMs: 0 }], abortTask() {} }
    const overdue = new OverdueAttempts({
      attempts,
      maxPollIntervalMs: 1000,
      warnings: { warn() {} },
      stop() {},
    })
    overdue.check(950)
    expect(overdue.hasOverdueIn(queue)).toBe(true)
    overdue.onSettled(task, hasSucceeded)
    expect(overdue.hasOverdueIn(queue)).toBe(false)
  },
)
