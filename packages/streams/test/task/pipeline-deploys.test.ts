import { readdirSync } from 'node:fs'
import { stream } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledSuites, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const sameKey = ({ key }) => key
const distinct = { id: time, withinMs: 1000 }
const windowed = (input, window = { sizeMs: 100 }) => input.aggregate('w', listing(window))
const rowsFrom = (first) => range(6, first).map((i) => [`k${i % 6}`, i])
const countedIn = (windows) => sorted(windows.flatMap(({ value }) => value))
const mismatch = (text) => ({ code: 'STATE_MISMATCH', message: expect.stringMatching(text) })

sampledTests(1, ['memory', 'disk'])(
  'restores each stage from the shared changelog, with state in %s',
  (place) =>
    withPipeline(async ({ put, drain, advance, values, withDisk, folder, warnings }) => {
      const pipeline = windowed(
        source()
          .deduplicate('w2', distinct)
          .keyBy('k', () => 'a/b:c')
          .process('p', { ...passOn, graceMs: 3 }),
      ).to(results)
      const deploy = (stateBytesMax) =>
        drain(
          pipeline,
          { stateDirectory: folder, stateBytesMax: place === 'disk' ? stateBytesMax : Infinity },
          withDisk(),
        )
      await put(rowsFrom(0))
      await deploy(Infinity)
      await put(rowsFrom(3))
      await deploy(0)
      await put(rowsFrom(6))
      await advance()
      await deploy(0)
      expect(await values()).toEqual([{ start: 0, end: 100, value: range(12) }])
      expect(readdirSync(folder)).toHaveLength(place === 'disk' ? 2 : 0)
      expect(warnings).toEqual([])
    }),
)

sampledSuites(1, [
  ['a stateless step', windowed(source().map(time))],
  ['a stateful step', windowed(source().deduplicate('seen', distinct))],
  ['a join', windowed(source()).joinTable('t', prices, { time, kind: 'left', combine: (value) => value })],
  ['a keyBy', windowed(source()).keyBy('k', sameKey)],
])('a rolling deploy counts each record once, if %s', (_name, longer) => {
  sampledTests(1, [
    ['is added', windowed(source()), longer],
    ['is removed', longer, windowed(source())],
  ])('%s', (_change, before, after) =>
    withPipeline(
      async ({ sim, consumer, put, start, advance, finished, values, late }) => {
        const deploy = (steps) => start(steps.to(results), {}, consumer({ heartbeatIntervalMs: 500 }))
        await put(rowsFrom(0))
        const older = await finished(deploy(before))
        deploy(after)
        await sim.sleep(1500)
        await put(rowsFrom(6))
        await sim.sleep(500)
        await older.close()
        await put(rowsFrom(12))
        await advance()
        expect(countedIn(await values(6))).toEqual(range(18))
        expect(await late()).toEqual([])
      },
      { partitions: 2 },
    ),
  )
})

sampledTests(1, [
  ['keyBy', source().keyBy('k', sameKey)],
  ['input', source().merge(source(prices))],
])('a removed %s does not hold back the next run of a chain', (_name, before) =>
  withPipeline(async ({ sim, consumer, put, start, drain, advance }) => {
    await sim.createTopic('totals', { partitions: 1 })
    await put(at(1))
    await advance(2)
    await drain(before.to(results))
    await advance(1000, [events])
    start(source().to(results))
    start(windowed(stream(results)).to('totals'), { idleMs: undefined }, consumer({ group: 'totals' }))
    expect(await sim.waitForRecords('totals', 1)).toMatchObject([
      { value: '{"start":0,"end":100,"value":[1]}' },
    ])
  }),
)

describe('a pipeline stops', () => {
  const plain = windowed(source())
  const keyed = windowed(source().keyBy('k', sameKey))
  const weekly = (more) => windowed(source(), { calendar: 'week', ...more })
  const joined = (withinMs) => source().join('j', source(prices), { withinMs, combine: Math.max })

  sampledTests(2, [
    [
      'the size of a window',
      plain,
      windowed(source(), { sizeMs: 50 }),
      /store _w is that of tumbling windows of 100 ms, not of .* 50 ms/,
    ],
    ['the start of the week', weekly(), weekly({ weekStart: 'sunday' }), /monday.* not of .*sunday/],
    ['the kind of a step', plain, source().deduplicate('w', distinct), /not of a deduplication/],
    ['the window of a join', joined(5), joined(6), /within 5 ms, not of .* within 6 ms/],
    ['the key of a store, by a new keyBy', plain, keyed, /keyBy.*Undo/],
    ['the key of a store, by a removed keyBy', keyed, plain, /store _w in store.billing._state-0.*keyBy/],
  ])('if a deploy changes %s, and can be rolled back', (_name, before, after, text) =>
    withPipeline(async ({ put, start, drain, advance, values }) => {
      await put(at(1))
      await drain(before.to(results))
      await expect(start(after.to(results)).done).rejects.toMatchObject(mismatch(text))
      await put(at(1), prices)
      await advance(1e10)
      start(before.to(results))
      expect(await values(1)).toHaveLength(1)
    }),
  )

  it('if its group has the state of an aggregate', () =>
    withPipeline(async ({ put, consumer, start, finished }) => {
      await put(at(1))
      await (await finished(consumer().aggregate(events, { ...listing(), to: results }))).close()
      await expect(start(plain.to(results)).done).rejects.toMatchObject(mismatch(/not of a pipeline/))
    }))

  it('if its repartition topic was deleted', () =>
    withPipeline(async ({ admin, put, start, drain }) => {
      await put(at(1))
      await drain(keyed.to(results))
      await admin.deleteTopics(['store.billing._by-k'])
      await expect(start(keyed.to(results)).done).rejects.toMatchObject(mismatch(/is gone/))
    }))

  volumeTest('if its input has gained partitions, even after its own topics have too', () =>
    withPipeline(async ({ admin, put, start, drain }) => {
      const grow = (...names) =>
        admin.createPartitions(
          names.map((name) => ({ name, totalPartitions: 2 })),
          { force: true },
        )
      await put(at(1))
      await drain(plain.to(results))
      await grow('orders')
      await expect(start(plain.to(results)).done).rejects.toMatchObject(
        mismatch(/orders has 2 partitions, but store.*If orders is a new input/),
      )
      await grow('store.billing._state', 'store.billing._checkpoint')
      await expect(start(plain.to(results)).done).rejects.toMatchObject(
        mismatch(/orders has 2 partitions, but its state has 1/),
      )
    }),
  )

  it('if input was deleted unread, unless offsetReset allows that', () =>
    withPipeline(async ({ admin, consumer, put, start, drain, values }) => {
      await put(at(1))
      await drain(plain.to(results))
      await put(at(2, 3, 100))
      await admin.deleteRecords([{ topic: 'orders', partition: 0, before: 2 }])
      for (let starts = 0; starts < 2; starts++)
        await expect(start(plain.to(results)).done).rejects.toMatchObject(
          mismatch(/orders-0 no longer has offset 1/),
        )
      start(plain.to(results), {}, consumer({ offsetReset: 'earliest' }))
      expect(countedIn(await values(1))).toEqual([1, 3])
    }))
})

describe('the first topic of a merge', () => {
  it('can change, and the merge can be split, while it has no state', () =>
    withPipeline(async ({ put, drain, values }) => {
      const [left, right] = [source, () => source(prices)]
      const deploys = [
        left().merge(right()).to(results),
        right().merge(left()).to(results),
        [left().to(results), right().to(results)],
        left().merge(right()).to(results),
      ]
      for (const [number, pipeline] of deploys.entries()) {
        await put(at(2 * number))
        await put(at(2 * number + 1), prices)
        await drain(pipeline)
      }
      expect(sorted(await values())).toEqual(range(8))
    }))

  it('cannot change while a buffer behind it has records', () =>
    withPipeline(async ({ put, start, drain }) => {
      await put(at(1))
      await drain(source().merge(source(prices)).process('p', passOn).to(results))
      await expect(start(source(prices).merge(source()).to(results)).done).rejects.toMatchObject({
        code: 'STATE_MISMATCH',
      })
    }))
})
