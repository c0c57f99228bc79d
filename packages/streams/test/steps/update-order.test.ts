/** The results of one aggregate replace each other, so every later step must get them in the order in which they were computed. */
import { json, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const counting = { initial: () => 0, add: (count) => count + 1, merge: (one, other) => one + other }
const updates = (window) => ({ ...counting, window: { graceMs: 50, ...window }, emit: 'updates' })
const countOf = ({ value }) => value.value ?? value
const first = (left) => left
/** Ties that the ids would order by partition, and then records that are out of order. */
const TIMES = [...range(12).map(() => 30), 20, 40, 10]
const COUNTS = range(TIMES.length).map((index) => index + 1)

const AGGREGATES = {
  'running totals': (input) => input.aggregate('count', { initial: counting.initial, add: counting.add }),
  'updates of a tumbling window': (input) => input.aggregate('count', updates({ sizeMs: 100 })),
  'updates of a hopping window': (input) =>
    input
      .aggregate('count', updates({ sizeMs: 200, advanceMs: 100 }))
      .filter(({ value }) => value.start === 0),
  'updates of a session': (input) => input.aggregate('count', updates({ gapMs: 100 })),
}

const rows = topic('rows', { key: string(), value: json() })
const partners = source(prices)
const LATER_STEPS = {
  'a sort': (input) => input.process('sort', passOn),
  'two sorts and a keyBy': (input) =>
    input
      .process('before', passOn)
      .keyBy('again', () => 'b')
      .process('after', passOn),
  joinTable: (input) => input.joinTable('row', rows, { combine: first, kind: 'left' }),
  'a join and a sort': (input) =>
    input.join('pair', partners, { withinMs: 100, combine: first }).process('pairs', passOn),
  'a left join without partners': (input) =>
    input.join(
      'alone',
      partners.filter(() => false),
      { withinMs: 100, kind: 'left', combine: first },
    ),
}

sampledTests(1, Object.entries(AGGREGATES))('%s keep their order through later steps', (_name, aggregate) =>
  withPipeline(
    async ({ sim, producer, put, start, advance, values }) => {
      await sim.createTopic('rows', { partitions: 2 })
      await put([['a', 5]], prices)
      const counts = aggregate(source().keyBy('all', () => 'a')).map(countOf)
      const steps = Object.entries(LATER_STEPS)
      await start(
        steps.map(([name, later]) =>
          later(counts)
            .map(({ value }) => [name, value])
            .to(results),
        ),
      ).ready
      for (const [index, value] of TIMES.entries()) {
        await producer.send(events, { key: 'user', value, partition: index % 2 })
        await sim.sleep(20)
      }
      await advance()
      const written = await values(steps.length * TIMES.length)
      for (const [name] of steps)
        expect([name, written.flatMap(([each, count]) => (each === name ? count : []))]).toEqual([
          name,
          COUNTS,
        ])
    },
    { partitions: 2 },
  ),
)

sampledTests(1, [
  ['a tumbling window', { sizeMs: 100 }],
  ['a session', { gapMs: 30 }],
])('corrections of %s keep their order through a sort', (_name, window) =>
  withPipeline(
    async ({ sim, producer, start, advance, values }) => {
      const options = { ...counting, window: { ...window, graceMs: 0, allowedLatenessMs: 1000 } }
      const counts = source()
        .keyBy('all', () => 'a')
        .aggregate('count', options)
      start(counts.process('later', passOn).map(countOf).to(results))
      await producer.send(events, { key: 'user', value: 30, partition: 0 })
      await advance(200, [events])
      for (const partition of [1, 0, 1]) {
        await sim.sleep(5000)
        await producer.send(events, { key: 'user', value: 20, partition })
      }
      await sim.sleep(5000)
      await advance(100_000, [events])
      expect(await values(4)).toEqual([1, 2, 3, 4])
    },
    { partitions: 2 },
  ),
)

it('keeps the order of what the timers of a process emit at one time', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    const names = range(9).map(String)
    const onRecord = (_, { timers }) => names.forEach((name) => timers.set(name, { eventTime: 50 }))
    const fired = source().process('timers', { onRecord, onTimer: ({ name }, { emit }) => emit(name) })
    await put([['a', 1]])
    await advance()
    start(fired.process('later', passOn).to(results))
    expect(await values(9)).toEqual(names)
  }))

it("makes a table of consumer.aggregate's updates, whose last row is the total", () =>
  withPipeline(async ({ sim, put, consumer, start, advance, values }) => {
    const counts = topic('counts', { key: string(), value: json() })
    await sim.createTopic('counts', { partitions: 1 })
    await put(TIMES.map((value) => ['a', value]))
    await put([['a', 60]], prices)
    await advance()
    consumer({ group: 'counter' }).aggregate(events, { ...updates({ sizeMs: 100 }), time, to: counts })
    await sim.waitForRecords(counts, TIMES.length)
    start(
      source(prices)
        .joinTable('count', counts, { combine: (_, row) => row.value })
        .to(results),
    )
    expect(await values(1)).toEqual([TIMES.length])
  }))
