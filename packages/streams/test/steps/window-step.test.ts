import { json, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { events, results, withState } from '../state-rig.ts'

const counting = {
  initial: () => 0,
  add: (count) => count + 1,
  merge: (one, other) => one + other,
  to: results,
}
const byValue = { ...counting, time: ({ value }) => value }
const rowsOf = (found) => found.map(([key, { start, end, value }]) => [key, start, end, value])
const at = (...times) => times.map((time) => ['a', time])
const END = [['end', 10_000]]

it.each([
  [
    'tumbling',
    { sizeMs: 10, graceMs: 0 },
    'final',
    [
      [-10, 0, 1],
      [0, 10, 2],
      [10, 20, 1],
    ],
  ],
  [
    'tumbling',
    { sizeMs: 10, graceMs: 0 },
    'updates',
    [
      [-10, 0, 1],
      [0, 10, 1],
      [0, 10, 2],
      [10, 20, 1],
    ],
  ],
  [
    'hopping',
    { sizeMs: 20, advanceMs: 10, graceMs: 0 },
    'final',
    [
      [-20, 0, 1],
      [-10, 10, 3],
      [0, 20, 3],
      [10, 30, 1],
    ],
  ],
  [
    'session',
    { gapMs: 8, graceMs: 0 },
    'final',
    [
      [-1, 0, 2],
      [9, 10, 2],
    ],
  ],
  [
    'session',
    { gapMs: 9, graceMs: 0 },
    'updates',
    [
      [-1, -1, 1],
      [-1, 0, 2],
      [-1, 9, 3],
      [-1, 10, 4],
    ],
  ],
])('writes %s windows of %j: %s', (_kind, window, emit, expected) =>
  withState(async ({ put, consumer, written }) => {
    await put([...at(-1, 0, 9, 10), ...END])
    const run = consumer().aggregate(events, { ...byValue, window, emit, idleMs: Infinity })
    const found = rowsOf(await written(expected.length)).filter(([key]) => key === 'a')
    expect(found).toEqual(expected.map((row) => ['a', ...row]))
    expect(run.status()).toMatchObject({ handled: 5, keyedState: { eventTime: 10_000, late: 0 } })
  }),
)

it('counts late records, hands them over, and keeps the count through a restart with a longer grace', () =>
  withState(async ({ sim, put, consumer, written, finished, warnings }) => {
    await sim.createTopic('late')
    await put(at(5, 14, 6, 15, 7))
    const options = { ...byValue, idleMs: Infinity }
    const onLate = ({ raw }, output) => output.send('late', raw)
    await (
      await finished(consumer().aggregate(events, { ...options, window: { sizeMs: 10, graceMs: 5 }, onLate }))
    ).close()
    expect(warnings).toEqual([])
    await put([...at(8), ...END])
    const run = await finished(
      consumer().aggregate(events, { ...options, window: { sizeMs: 10, graceMs: 100 } }),
    )
    expect(rowsOf(await written())).toEqual([
      ['a', 0, 10, 2],
      ['a', 10, 20, 2],
    ])
    expect(await sim.records('late')).toMatchObject([{ value: '7' }])
    expect(run.status().keyedState.late).toBe(2)
    expect(warnings).toEqual([expect.stringContaining('offset 5 of orders-0 is late')])
  }))

sampledTests(0, [undefined, ({ key }) => key])(
  'closes the last window on a quiet topic with empty partitions: by %s',
  (by) =>
    withState(
      async ({ sim, put, consumer, written }) => {
        consumer().aggregate(events, { ...counting, by, window: { sizeMs: 60_000 } })
        await sim.sleep(60_000 - (Date.now() % 60_000))
        await put(at(1, 2, 3))
        await sim.sleep(69_000)
        expect(await written()).toEqual([])
        await sim.sleep(9000)
        expect(await written()).toMatchObject([['a', { value: 3 }]])
      },
      { partitions: 3 },
    ),
)

volumeTest('lets no time pass while the broker is away, and gives producers idleMs afterwards', () =>
  withState(async ({ sim, put, consumer, written, finished }) => {
    await sim.sleep(10_000 - (Date.now() % 10_000))
    const start = Date.now()
    await put(at(1))
    const run = await finished(
      consumer({ sessionTimeoutMs: 300_000 }).aggregate(events, { ...counting, window: { sizeMs: 10_000 } }),
    )
    await sim.kill(1)
    await sim.sleep(120_000)
    await sim.restart(1)
    await sim.sleep(5000)
    await put([['a', 2, start + 5000]])
    expect(rowsOf(await written(1))).toEqual([['a', start, start + 10_000, 2]])
    expect(run.status().keyedState.late).toBe(0)
  }),
)

sampledTests(0, ['classic', 'consumer'])(
  'groups by another key, and a source that is far ahead makes nothing late: %s',
  (groupProtocol) =>
    withState(
      async ({ sim, admin, producer, consumer, written }) => {
        const seen = new Set()
        const add = (count, { topic: name, key, headers }) => (
          seen.add(JSON.stringify([name, key, headers.length])),
          count + 1
        )
        const options = {
          ...byValue,
          add,
          by: ({ value }) => `é${value % 2}`,
          window: { sizeMs: 100, graceMs: 0 },
          idleMs: Infinity,
        }
        const member = { groupProtocol, ...(groupProtocol === 'consumer' && { sessionTimeoutMs: undefined }) }
        const runs = range(2).map(() => consumer(member).aggregate(events, options))
        for (const partition of range(3)) {
          await producer.sendMany(
            events,
            [...range(1000), 10_000].map((value) => ({ key: 'k', value, partition, headers: { mine: 'x' } })),
          )
          await sim.sleep(15_000)
        }
        const expected = range(20).map((i) => [`é${i % 2}`, (i >> 1) * 100, (i >> 1) * 100 + 100, 150])
        expect((await written(20).then(rowsOf)).map(String).sort()).toEqual(expected.map(String).sort())
        expect([...seen]).toEqual(['["orders","k",1]'])
        expect(runs[0].status().handled + runs[1].status().handled).toBe(3003)
        const starts = await admin.listOffsets(
          range(3).map((partition) => ({ topic: 'store.billing._by', partition, at: 'earliest' })),
        )
        expect(starts.reduce((sum, { offset }) => sum + offset, 0)).toBeGreaterThan(3000)
      },
      { partitions: 3 },
    ),
)

sampledTests(2, [
  [{ time: () => undefined }, /has no event time. The option time has returned undefined/],
  [{ time: () => '2001-01-01' }, /has returned the text "2001-01-01"/],
  [{ time: () => new Date('2099-01-01'), futureMaxMs: 1000 }, /2099-01-01.*raise futureMaxMs/],
  [{ by: () => undefined }, /by has returned undefined/],
  [{ add: (sum, { value }) => sum + value.missing }, /holds NaN/],
  [{ add: () => undefined }, /add has returned nothing/],
  [{ add: async (sum) => sum }, /add must not be async/],
])('stops at a message that it cannot count: %#', (options, text) =>
  withState(async ({ put, consumer }) => {
    await put(at(1))
    const run = consumer().aggregate(events, { ...counting, window: { sizeMs: 10 }, ...options })
    await expect(run.done).rejects.toMatchObject({
      topic: 'orders',
      offset: 0,
      message: expect.stringMatching(text),
    })
  }),
)

it('lets a record from the far future close no window', () =>
  withState(async ({ put, consumer, written }) => {
    await put([...at(1, 4e12, 2), ...END])
    consumer().aggregate(events, { ...byValue, window: { sizeMs: 10 }, onFailure: 'skip', idleMs: Infinity })
    expect(rowsOf(await written(1))).toEqual([['a', 0, 10, 2]])
  }))

it.each(['inner', 'left'])('joins two topics within a time, whichever is loaded first: %s', (kind) =>
  withState(async ({ sim, put, consumer, written }) => {
    const payments = topic('payments', { key: string(), value: json() })
    await sim.createTopic('payments', { partitions: 1 })
    const combine = (left, right) => [left, right]
    consumer().join(events, payments, {
      withinMs: 10,
      graceMs: 0,
      kind,
      combine,
      time: ({ value }) => value,
      to: results,
    })
    await put([...at(0, 20, 50), ['b', 60], ...END])
    await sim.sleep(5000)
    await put([...at(10, 30, 61), ['end', 20_000]], payments)
    const pairs = [
      ['a', [0, 10]],
      ['a', [20, 10]],
      ['a', [20, 30]],
    ]
    const alone =
      kind === 'left'
        ? [
            ['a', [50, null]],
            ['b', [60, null]],
          ]
        : []
    expect(await written(3)).toEqual([...pairs, ...alone])
  }),
)

it('refuses a change of emit, which would lose the open windows', () =>
  withState(async ({ put, consumer, finished }) => {
    const options = { ...counting, window: { sizeMs: 60_000 } }
    await put(at(1))
    await (await finished(consumer().aggregate(events, options))).close()
    await expect(consumer().aggregate(events, { ...options, emit: 'updates' }).ready).rejects.toThrow(
      /not of tumbling windows of 60000 ms, with updates/,
    )
  }))

it('lets a record from a fast clock make no other record late', () =>
  withState(async ({ put, consumer, finished, warnings }) => {
    await put(at(Date.now() + 3_000_000, Date.now()))
    const run = await finished(consumer().aggregate(events, { ...byValue, window: { sizeMs: 10 } }))
    expect([run.status().keyedState.late, warnings]).toEqual([0, []])
  }))
