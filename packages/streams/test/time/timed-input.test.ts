import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { events } from '../state-rig.ts'
import { clean, counting, HOUR_MS, QUICK, withChain } from './time-rig.ts'

const hoursAgo = (count) => (Math.floor(Date.now() / HOUR_MS) - count) * HOUR_MS

sampledTests(1, [
  [1, 2, [1, 1], 2],
  [1, 3, [4, 1], 0],
  [900, 3, [4, 900], 0],
])(
  'in a replay, %i records that jump ahead of %i others give the counts %j',
  (ahead, behind, expected, late) =>
    withChain(async ({ put, consumer, counts }) => {
      const start = hoursAgo(5)
      const times = [0, ...range(ahead).map(() => HOUR_MS / 2), ...range(behind, 1)]
      await put(times.map((time) => ['a', 1, start + time]))
      const run = consumer().aggregate(events, counting(60_000))
      expect([await counts(2), run.status().keyedState.late]).toEqual([expected, late])
    }),
)

it('closes windows although every producer has a fast clock', () =>
  withChain(async ({ sim, put, consumer, counts }) => {
    const run = consumer().aggregate(events, counting(1000))
    await run.ready
    for (let round = 0; round < 16; round++) {
      await put([['a', 1, Date.now() + 2000]])
      await sim.sleep(500)
    }
    expect(run.status().watermark).toMatchObject({ reason: 'producers' })
    expect(run.status().watermark.time).toBeGreaterThan(Date.now() - 2000)
    expect((await counts()).length).toBeGreaterThan(2)
  }))

it('trusts every time with an unlimited futureMaxMs', () =>
  withChain(async ({ put, consumer, counts }) => {
    await put([
      ['a', 4e12],
      ['a', 5e12],
    ])
    consumer().aggregate(events, { ...counting(HOUR_MS), time: ({ value }) => value, futureMaxMs: Infinity })
    expect(await counts(1)).toEqual([1])
  }))

it.each([
  ['stays idle across a short gap between fetches, as in a move to another connection', 4000, true],
  ['waits for idleMs again after an outage', 5500, false],
])('%s', (_, gapMs, isIdle) =>
  withChain(async ({ sim, put, consumer }) => {
    await put([['a', 1, Date.now()]])
    const run = consumer().aggregate(events, { ...counting(1000), idleMs: 10_000 })
    await sim.waitFor(() => run.status().watermark?.reason === 'idle')
    await sim.pause(1, gapMs)
    await sim.sleep(2000)
    expect(Date.now() - run.status().watermark.time < 11_000).toBe(isIdle)
  }),
)

it('is not idle while a transaction is open', () =>
  withChain(async ({ sim, put, consumer, producer, counts }) => {
    const timestamp = Date.now()
    await put([['a', 1, timestamp]])
    const transactional = new producer.constructor({ bootstrap: sim.bootstrap, transactionalId: 'slow' })
    await transactional.transaction(async (transaction) => {
      await transaction.send(events, { key: 'a', value: 2, timestamp })
      const run = consumer().aggregate(events, counting(1000))
      await sim.sleep(9000)
      expect(run.status().watermark).toMatchObject({ reason: 'transaction', time: timestamp })
    })
    expect(await counts(1)).toEqual([2])
  }))

it('keeps the event time of a dead letter from another run through its redrive', () =>
  withChain(async ({ sim, put, consumer, cleaner }) => {
    const [time, seen, reader] = [hoursAgo(3), [], consumer()]
    await put([['a', time]])
    cleaner({ time: ({ value }) => value })
    const handler = ({ timestamp, headers }, _output, attempt) => {
      if (seen.push([timestamp, attempt.time, headers]) === 1) throw new Error('a bug')
    }
    reader.transform(clean, handler, { retry: { attempts: 1 }, onFailure: 'dead-letter' })
    await sim.waitForRecords('dlq.billing', 1)
    await reader.redrive({ to: 'source' })
    await sim.waitFor(() => seen.length === 2)
    expect(seen).toEqual([
      [time, time, []],
      [time, time, []],
    ])
  }))

it('ignores a time header that was copied from another topic', () =>
  withChain(async ({ producer, consumer, written, warnings }) => {
    const start = hoursAgo(3)
    await producer.send(events, {
      key: 'a',
      value: 1,
      headers: { 'millrace.time': '5,0,0,0,other,stranger' },
      timestamp: start,
    })
    consumer().aggregate(events, counting(HOUR_MS))
    expect([await written(1), warnings]).toMatchObject([[['a', { start }]], []])
  }))

const priced = () =>
  stream(events)
    .joinTable('priced', clean, { time: ({ value }) => value, combine: (_, row) => row })
    .to('results')

it('does not wait for a table that keeps getting rows with early times', () =>
  withChain(async ({ sim, put, consumer, written }) => {
    await put([['a', 5]], clean)
    await consumer().pipeline(priced(), QUICK).ready
    await put([['a', 1]])
    for (const index of range(12))
      await put([[`new-${index}`, index % 2 ? 5 : Date.now() - HOUR_MS]], clean).then(() => sim.sleep(400))
    expect(await sim.records('results')).toHaveLength(1)
    expect(await written()).toEqual([['a', 5]])
  }))

it('finds the rows of a table that is not ordered by time', () =>
  withChain(async ({ put, consumer, written }) => {
    await put(
      [
        ['a', 0],
        ['a', 9 * HOUR_MS],
        ['b', 1],
      ],
      clean,
    )
    await put([
      ['b', 1, HOUR_MS],
      ['a', 1, 2 * HOUR_MS],
    ])
    consumer().pipeline(priced(), QUICK)
    expect(await written(2)).toEqual([
      ['b', 1],
      ['a', 0],
    ])
  }))

sampledTests(1, [false, true])(
  'is not held back by a late record on a quiet input; with keyBy: %s',
  (hasKeyBy) =>
    withChain(async ({ put, consumer, counts }) => {
      const { window, initial, add } = counting(1000)
      const refunds = stream(clean, { time: ({ value }) => value })
      const merged = stream(events).merge(refunds)
      consumer().pipeline(
        (hasKeyBy ? merged.keyBy('key', () => 'a') : merged)
          .aggregate('all', { window, initial, add })
          .to('results'),
        QUICK,
      )
      await put([['a', 1]])
      await counts(1)
      await put([['a', hoursAgo(24)]], clean)
      await put([['a', 1]])
      expect(await counts(2)).toEqual([1, 1])
    }),
)

sampledTests(0, [
  [
    'a few records come from a slow clock',
    (index) => ['a', index % 4 === 3 ? hoursAgo(24) : Date.now()],
    /is late/,
  ],
  [
    "the writer's timestamps are in seconds",
    () => ['a', Date.now(), Math.floor(Date.now() / 1000)],
    /the option time too/,
  ],
])('closes windows behind a busy writer although %s', (_name, rowOf, warning) =>
  withChain(async ({ sim, put, consumer, cleaner, warnings }) => {
    await Promise.all([
      cleaner().ready,
      consumer().aggregate(clean, { ...counting(1000), time: ({ value }) => value }).ready,
    ])
    for (const index of range(32)) await put([rowOf(index)]).then(() => sim.sleep(250))
    expect((await sim.records('results')).length).toBeGreaterThan(4)
    expect(warnings).toEqual([expect.stringMatching(warning)])
  }),
)

volumeTest('creates a deleted late topic again, with unlimited retention', () =>
  withChain(async ({ sim, admin, put, consumer, counts }) => {
    const name = 'store.billing._late'
    await put([['a', 1, hoursAgo(2)]])
    consumer().aggregate(events, counting(1000))
    await counts(1)
    await admin.deleteTopics([name])
    await put([['a', 1, hoursAgo(3)]])
    await sim.waitForRecords(name, 1)
    const described = await admin.describeConfigs([{ type: 'topic', name }], { names: ['retention.ms'] })
    expect(described).toMatchObject([{ configs: [{ value: '-1' }] }])
  }),
)

volumeTest(
  'holds a backfill that begins before its partition is idle, while the writer of another input claims the present',
  () =>
    withChain(async ({ sim, put, consumer, cleaner, counts }) => {
      await sim.createTopic('refunds')
      const refunds = { ...events, name: 'refunds' }
      const { window, initial, add } = counting(1000)
      cleaner({ outputs: [clean] })
      await sim.sleep(2000)
      consumer().pipeline(
        stream(refunds).merge(stream(clean)).aggregate('all', { window, initial, add }).to('results'),
      )
      await sim.sleep(4000)
      const start = hoursAgo(5)
      await put(
        [
          ['a', 1, start],
          ['a', 1, start + 5000],
        ],
        refunds,
      )
      await sim.sleep(500)
      await put([['a', 1, start]])
      expect(await counts(2)).toEqual([2, 1])
    }),
)
