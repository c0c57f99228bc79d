import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { events } from '../state-rig.ts'
import { counting, HOUR_MS, withChain } from './time-rig.ts'

sampledTests(1, [
  [2 * HOUR_MS, '7200 s ahead of'],
  [-2 * HOUR_MS, '7200 s behind'],
])("a worker's clock that jumps by %i ms changes no result", (deltaMs, text) =>
  withChain(async ({ sim, put, consumer, counts, nextWindow, warnings }) => {
    sim.start('meter', () => consumer().aggregate(events, counting(6000)).done)
    await sim.sleep(4000)
    await nextWindow(6000)
    await put([['a', 1]])
    sim.jumpClock('meter', deltaMs)
    await sim.sleep(4000)
    await put([['a', 2]])
    expect([await counts(1), warnings]).toEqual([[2], [expect.stringContaining(text)]])
  }),
)

it('lets a partition whose history ends early follow the newest one', () =>
  withChain(
    async ({ producer, consumer, counts }) => {
      await producer.sendMany(
        events,
        [0, 9].map((hour, partition) => ({ key: 'a', value: hour * HOUR_MS, partition })),
      )
      consumer().aggregate(events, { ...counting(HOUR_MS), by: () => 'all', time: ({ value }) => value })
      expect(await counts(1)).toEqual([1])
    },
    { partitions: 2 },
  ))

it('names the source partition that holds a repartitioned step back', () =>
  withChain(
    async ({ sim, producer, consumer }) => {
      await producer.sendMany(
        events,
        [9000, 5000].map((timestamp, partition) => ({ key: 'a', value: 1, timestamp, partition })),
      )
      const run = consumer().aggregate(events, { ...counting(HOUR_MS), by: () => 'all', idleMs: Infinity })
      expect(run.status().watermark).toBeNull()
      await sim.sleep(7000)
      expect(run.status().watermark).toEqual({
        topic: 'orders',
        partition: 1,
        time: 5000,
        reason: 'producers',
        writer: null,
      })
    },
    { partitions: 2 },
  ))

volumeTest('an idle pipeline writes nothing to its topics, and commits less often after a while', () =>
  withChain(async ({ sim, admin, put, consumer, written, watermarks }) => {
    await put([['a', 1]])
    consumer().pipeline(
      stream(events)
        .keyBy('all', () => 'all')
        .to('results'),
    )
    await written(1)
    const ends = () =>
      admin.listOffsets(
        ['_by-all', '_checkpoint'].map((name) => ({
          topic: `store.billing.${name}`,
          partition: 0,
          at: 'latest',
        })),
      )
    const distinctIn40Seconds = async () => {
      const times = new Set()
      for (let round = 0; round < 20; round++)
        times.add((await sim.sleep(2000).then(() => watermarks('billing')))[1].outputMs)
      return times.size
    }
    const before = await ends()
    await sim.sleep(15_000)
    expect(await distinctIn40Seconds()).toBeOneOf([8, 9])
    await sim.sleep(40_000)
    expect(await distinctIn40Seconds()).toBeOneOf([2, 3])
    expect(await ends()).toEqual(before)
  }),
)
