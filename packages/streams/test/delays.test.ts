/** Measures the table "Delays" in docs/build/pipelines.md. Each result must come at its watermark, and not a millisecond earlier. */
import { json, stream, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { at, listing, passOn, prices, source, time, withPipeline } from './pipeline-rig.ts'
import { events, results } from './state-rig.ts'

const [GRACE, WITHIN, GAP, LATENESS, SIZE] = [7, 2000, 300, 40_000, 50]
/** The grace period of the second step. */
const NEXT = 3
const DAY = 86_400_000
/** The time of the only record. A watermark is past a time from the following millisecond on. */
const TIME = 9
const PAST = TIME + 1

const rows = topic('rows', { key: string(), value: json() })
const combine = (left) => left
const id = () => 1
const counting = { initial: () => 0, add: (count) => count + 1 }
const windowed = (window, options) => (input) =>
  input.aggregate('first', listing({ graceMs: GRACE, ...window }, options))
const joined = (kind, matches) => (input) =>
  input.join(
    'first',
    source(prices).filter(() => matches),
    { withinMs: WITHIN, graceMs: GRACE, kind, combine },
  )
const sorted = (input) => input.process('next', { ...passOn, graceMs: NEXT })
const rekeyed = (input) => input.keyBy('key', ({ key }) => key)
const leftJoined = (input) =>
  input.join(
    'next',
    source(rows).filter(() => false),
    { withinMs: SIZE, graceMs: NEXT, kind: 'left', combine },
  )
const updates = { emit: 'updates' }

/** The step, the watermark at which its result comes, and that at which a sorting step would release it without a grace period. */
const STEPS = [
  [
    'map, keyBy and merge',
    (input) => rekeyed(input.merge(source(prices).filter(() => false)).map(id)),
    TIME,
    PAST,
  ],
  [
    'deduplicate',
    (input) => input.deduplicate('first', { id, withinMs: WITHIN, graceMs: GRACE }),
    TIME,
    PAST,
  ],
  ['running totals', (input) => input.aggregate('first', counting), TIME, PAST],
  [
    'a sorting step',
    (input) => input.process('first', { ...passOn, graceMs: GRACE }),
    PAST + GRACE,
    PAST + GRACE,
  ],
  [
    'joinTable',
    (input) => input.joinTable('first', rows, { combine, graceMs: GRACE, time }),
    PAST + GRACE,
    PAST + GRACE,
  ],
  ['a window', windowed({ sizeMs: SIZE, allowedLatenessMs: LATENESS }), SIZE + GRACE, SIZE + GRACE],
  ['a session', windowed({ gapMs: GAP }), PAST + GAP + GRACE, PAST + GAP + GRACE],
  ['updates', windowed({ sizeMs: SIZE, allowedLatenessMs: LATENESS }, updates), TIME, PAST + GRACE],
  ['session updates', windowed({ gapMs: GAP }, updates), TIME, PAST + GRACE],
  ['an inner join', joined('inner', true), TIME, PAST + GRACE],
  ["a left join's pair", joined('left', true), TIME, PAST + WITHIN + GRACE],
  ['an unmatched record', joined('left', false), PAST + WITHIN + GRACE, PAST + WITHIN + GRACE],
]

/** Runs the pipelines side by side, and steps the watermark to just before and to each expected time. */
function expectResultsAt(expected) {
  return withPipeline(async ({ sim, put, consumer, start, advance, values }) => {
    const inputs = [events, prices, rows]
    await sim.createTopic('rows', { partitions: 1 })
    for (const input of inputs) await put(at(TIME), input)
    const runs = expected.map(([name, pipeline], index) =>
      start(pipeline.map(() => name).to(results), {}, consumer({ group: `group-${index}` })),
    )
    const watermarks = new Set(expected.flatMap(([, , dueMs]) => [Math.max(TIME, dueMs - 1), dueMs]))
    await Promise.all(runs.map(({ ready }) => ready))
    // Old rows don't advance a table's watermark, so it must become idle.
    await sim.sleep(11_000)
    for (const watermarkMs of [...watermarks].sort((one, other) => one - other)) {
      await advance(watermarkMs, inputs)
      await sim.sleep(1500)
      const due = expected.flatMap(([name, , dueMs]) => (dueMs <= watermarkMs ? name : []))
      expect([watermarkMs, (await values()).sort()]).toEqual([watermarkMs, due.sort()])
    }
  })
}

sampledTests(1, STEPS)(
  '%s: the result, and the wait of a later sorting step',
  (_name, step, ownMs, sortedMs) =>
    expectResultsAt([
      ['own', step(source()), ownMs],
      ['sorted', sorted(step(source())), sortedMs + NEXT],
    ]),
)

sampledTests(1, [
  ['', (input) => input],
  [' and a keyBy', rekeyed],
])('a lookup after a left join%s waits for its table, and not for withinMs', (_name, between) =>
  withPipeline(async ({ sim, put, start, values }) => {
    await sim.createTopic('rows', { partitions: 1 })
    const pairs = stream(events).join('pair', stream(prices), { withinMs: DAY, kind: 'left', combine })
    await start(
      between(pairs)
        .joinTable('row', rows, { combine: (_, row) => row })
        .to(results),
    ).ready
    const nowMs = Date.now()
    for (const input of [events, prices]) await put([['a', 1, nowMs]], input)
    await sim.sleep(3000)
    await put(
      [
        ['a', 'valid', nowMs],
        ['b', 'other', nowMs + 1000],
      ],
      rows,
    )
    await sim.sleep(1000)
    expect(await values()).toEqual([])
    await put([['b', 'other', nowMs + 1001]], rows)
    await sim.sleep(1000)
    expect(await values()).toEqual(['valid'])
  }),
)

it('emits an unmatched record of a second left join without waiting for the first', () =>
  expectResultsAt([['second', leftJoined(joined('left', true)(source())), PAST + SIZE + NEXT]]))

it('counts the pairs of records that are as old as the grace period of an inner join allows', () =>
  withPipeline(async ({ sim, put, start, advance, values, late }) => {
    start(joined('inner', true)(source()).aggregate('next', listing()).to(results))
    await put(at(1))
    await advance(TIME + GRACE)
    await sim.sleep(5000)
    await put(at(TIME), prices)
    await advance()
    expect(await values(1)).toEqual([{ start: 0, end: 10, value: [1] }])
    expect(await late()).toEqual([])
  }))

it('passes a pair from consumer.join through a keyBy and a sort within the idle time and a few seconds', () =>
  withPipeline(async ({ sim, put, consumer, values }) => {
    await sim.createTopic('rows', { partitions: 1 })
    await consumer({ group: 'pairs' }).join(events, prices, { withinMs: DAY, combine, to: rows }).ready
    await consumer().pipeline(sorted(rekeyed(stream(rows))).to(results)).ready
    for (const input of [events, prices]) await put(at(1), input)
    await sim.sleep(9000)
    expect(await values()).toEqual([])
    const startMs = Date.now() - 10_000
    await sim.waitForRecords(results, 1)
    expect(Date.now() - startMs).toBeLessThan(17_000)
  }))
