import { stream } from '@millrace/consumer-client'
import { expect } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { events } from '../state-rig.ts'
import { clean, counting, HOUR_MS, withChain } from './time-rig.ts'

const time = ({ value }) => value
const { window, initial, add } = counting(1000)
const merged = (options) =>
  stream(events).merge(stream(clean, options)).aggregate('all', { window, initial, add }).to('results')
const slow = { maxWaitMs: 5000 }

sampledTests(1, [
  [
    'an unlimited idleMs',
    () => merged(),
    { idleMs: Infinity },
    /^clean-0 has held back.*billing.*lower idleMs/,
  ],
  ['a backfilled record', () => merged({ time }), {}, /^clean-0 has held back.*with a current event time/],
  ['an old record that lets it go idle', () => merged(), {}, null],
])('names a quiet input that holds live windows back because of %s', (_name, pipeline, options, warning) =>
  withChain(async ({ sim, put, consumer, warnings }) => {
    await put([['a', Date.now() - 9 * HOUR_MS]], clean)
    await sim.sleep(100)
    await put([['a', 1]])
    consumer(slow).pipeline(pipeline(), options)
    await sim.sleep(70_000)
    expect(warnings).toEqual(warning === null ? [] : [expect.stringMatching(warning)])
  }),
)

volumeTest(
  'names a partition that holds back the records of another member, but only before a change of key',
  () =>
    withChain(
      async ({ sim, producer, consumer, warnings }) => {
        const options = { ...counting(1000), idleMs: Infinity }
        consumer({ ...slow, group: 'independent' }).aggregate(events, options)
        for (const member of [consumer(slow), consumer(slow)])
          member.aggregate(events, { ...options, by: () => 'all' })
        await sim.sleep(10_000)
        await producer.send(events, { key: 'a', value: 1, partition: 0 })
        await sim.sleep(75_000)
        expect(warnings).toEqual([
          expect.stringMatching(/^orders-1 has held back the event time of group billing/),
        ])
      },
      { partitions: 2 },
    ),
)

volumeTest('names the writer of a table that holds a lookup back', () =>
  withChain(async ({ sim, put, consumer, cleaner, warnings }) => {
    await sim.createTopic('visits')
    await put([['a', 5]])
    await cleaner({ time, idleMs: Infinity, outputs: [clean] }).ready
    await put([['a', '1']], 'visits')
    consumer(slow).pipeline(
      stream('visits')
        .joinTable('row', clean, { combine: () => 1 })
        .to('results'),
    )
    await sim.sleep(70_000)
    expect(warnings).toEqual([
      expect.stringMatching(/^clean-0 has held back.*group cleaner, which is behind in orders-0/),
    ])
  }),
)
