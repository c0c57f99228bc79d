import { stream } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const sorting = (input, name = 'p', more = {}) => input.process(name, { ...passOn, graceMs: 50, ...more })
const tenfold = (input) => input.map(({ value }) => value * 10)
const keyed = () => source().keyBy('k', () => 'a')
const later = (input) => input.map(({ value }) => Promise.resolve(value))
const arrival = { order: 'arrival' }

/** The earlier pipeline buffers 1 to 3, and the later one finds 4 and 5 in its input at once. */
function withDeploy(before, after, check, options = {}) {
  return withPipeline(async (rig) => {
    await rig.put(at(2, 3, 1))
    await rig.drain(before)
    await rig.put(at(4, 5))
    await rig.advance()
    await rig.drain(after, options)
    await check(rig)
  })
}

describe('the records of a removed buffer continue from its place, in order and once', () => {
  const joined = source().joinTable('t', prices, { time, kind: 'left', combine: (value) => value })
  const [tens, ones] = [[10, 20, 30, 40, 50], range(5, 1)]

  sampledTests(3, [
    ['its step is removed', sorting(source()), source(), ones],
    ['it is listed in removedSteps', sorting(keyed()), keyed(), ones, { removedSteps: ['p'] }],
    [
      'it is between two maps',
      tenfold(sorting(tenfold(keyed()))),
      tenfold(tenfold(keyed())),
      tens.map((n) => n * 10),
    ],
    ['its step is renamed', sorting(tenfold(source())), sorting(tenfold(source()), 'q'), tens],
    ['its step stops sorting', sorting(source()), tenfold(sorting(source(), 'p', arrival)), tens],
    ['it was the first step', sorting(keyed()), tenfold(keyed()), tens],
    ['an asynchronous step follows', later(sorting(keyed())), later(keyed()), ones],
    ['a table goes with it', joined, source(), ones],
    [
      'a window follows',
      sorting(source()).aggregate('w', listing()),
      source().aggregate('w', listing()),
      [{ start: 0, end: 10, value: ones }],
    ],
  ])('if %s', (_name, before, after, expected, options) =>
    withDeploy(
      before.to(results),
      after.to(results),
      async ({ values, late, warnings, drain }) => {
        await drain(before.to(results))
        expect(await values()).toEqual(expected)
        expect([await late(), warnings]).toEqual([[], []])
      },
      options,
    ),
  )

  it('but not into a branch that has had them', () => {
    const shared = tenfold(source())
    const ends = (other) => [shared.map(({ value }) => -value).to(results), other.to(results)]
    return withDeploy(ends(sorting(shared)), ends(shared), async ({ values }) =>
      expect(await values()).toEqual([-20, -30, -10, 10, 20, 30, -40, 40, -50, 50]),
    )
  })

  sampledTests(1, [Infinity, 0])('from two buffers, and with stateBytesMax %d', (stateBytesMax) =>
    withPipeline(async ({ put, drain, values, withDisk, folder }) => {
      const deploy = (more) =>
        drain(
          sorting(sorting(source(), 'p', more), 'q', more).to(results),
          { stateBytesMax, stateDirectory: folder },
          withDisk(),
        )
      await put(at(...range(120)))
      await deploy({})
      await put(at(120))
      await deploy(arrival)
      expect(await values()).toEqual(range(121))
    }),
  )

  it('while a rolling deploy moves the partition between members with and without the step', () =>
    withPipeline(async ({ sim, consumer, put, start, values, warnings }) => {
      const member = (id) => consumer({ groupInstanceId: id, heartbeatIntervalMs: 200 })
      start(source().to(results), {}, member('b'))
      for (const first of [0, 2]) {
        const newer = start(sorting(source()).to(results), {}, member('a'))
        await sim.sleep(4000)
        await put(at(first, first + 1))
        await sim.sleep(500)
        expect(await values()).toEqual(range(first))
        await newer.close()
        expect(await values(first + 2)).toEqual(range(first + 2))
      }
      expect(warnings).toEqual([])
    }))
})

volumeTest('a task that has drained a buffer goes on advancing the watermark of its readers', () =>
  withPipeline(async ({ sim, put, drain, advance, start, consumer }) => {
    await put(at(1, 2))
    await drain(sorting(source()).to(results))
    start(source().to(results))
    start(
      stream(results).aggregate('w', listing()).to(prices),
      { idleMs: 10_000 },
      consumer({ group: 'reader' }),
    )
    await sim.waitForRecords(results, 2)
    await advance()
    await sim.sleep(8000)
    const windows = (await sim.records(prices)).filter(({ key }) => key === 'a')
    expect(windows).toMatchObject([{ value: { value: [1, 2] } }])
  }),
)

sampledTests(1, [
  ['the step before it is gone too', sorting(tenfold(source())).to(results), [4, 5]],
  ['it was the end', sorting(source().to(results)), [2, 3, 1, 4, 5]],
  ['the step after it is gone too', tenfold(sorting(source())).to(results), [4, 5]],
])('the records of a removed buffer are reported, if %s', (_name, before, expected) =>
  withDeploy(before, source().to(results), async ({ values, late, warnings }) => {
    expect(await values()).toEqual(expected)
    expect(await late()).toMatchObject(
      [1, 2, 3].map((n) => ({ key: 'a', time: n, reason: 'removed', step: 'p' })),
    )
    expect(warnings[0]).toMatch(/was left behind in the step p/)
  }),
)

sampledTests(0, [
  ['2 entries', source().aggregate('p', listing({ sizeMs: 100 }))],
  ['2 entries', source().aggregate('p', listing({ gapMs: 100 }))],
  ['4 entries', source().join('p', source(prices), { withinMs: 100, kind: 'left', combine: (left) => left })],
  [
    '2 keys with timers',
    source().process('p', {
      ...arrival,
      onRecord: (_, { timers }) => timers.set('t', { eventTime: 100 }),
      onTimer: (_, { emit }) => emit('fired'),
    }),
  ],
])('pauses without a step that owes results, unless removedSteps gives up its %s for good', (count, before) =>
  withPipeline(async ({ sim, put, start, drain, advance, values, warnings }) => {
    await put([...at(1), ['b', 1]])
    await drain(before.to(results))
    await put(at(2))
    const paused = start(source().to(results))
    await sim.waitFor(() => warnings.length > 0)
    expect(await values()).toEqual([])
    await paused.close()
    await drain(source().to(results), { removedSteps: ['p'] })
    await advance()
    await drain(before.to(results))
    expect(await values()).toEqual([2])
    expect(warnings).toEqual([
      expect.stringMatching(/pauses partition 0, because its store _p.* 5 minutes/),
      expect.stringContaining(`gives up ${count}`),
    ])
  }),
)

it('drains a buffer behind a join that has a repartition topic of its own name', () => {
  const input = source()
  const joined = input.join(
    'j',
    input.keyBy('k', ({ key }) => key),
    { withinMs: 0, combine: (value) => value },
  )
  return withDeploy(sorting(joined).to(results), joined.to(results), async ({ values }) =>
    expect(await values(5)).toEqual(range(5, 1)),
  )
})
