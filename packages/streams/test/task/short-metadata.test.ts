/** Brokers whose `offset.metadata.max.bytes` has room for a checkpoint's number, but not for a watermark. */
import { json, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { events, results, sums, withState } from '../state-rig.ts'

const options = { config: { 'offset.metadata.max.bytes': 100 } }
const sum = { window: { sizeMs: 5000 }, initial: () => 0, add: (n, { value }) => n + value, to: results }

it('an aggregate keeps running without its watermark, and a closed window stays closed after a restart', () =>
  withState(async ({ consumer, put, written, warnings }) => {
    const first = consumer()
    first.aggregate(events, { ...sum, idleMs: Infinity })
    await put([
      ['a', 1, 1000],
      ['a', 2, 2000],
      ['a', 4, 100_000],
    ])
    await written(1)
    expect(warnings).toEqual([expect.stringContaining('offset.metadata.max.bytes')])
    await first.close()
    consumer().aggregate(events, { ...sum, idleMs: Infinity })
    await put([
      ['a', 8, 3000],
      ['a', 16, 101_000],
      ['a', 32, 200_000],
    ])
    expect(await written(2)).toEqual([
      ['a', { start: 0, end: 5000, value: 3 }],
      ['a', { start: 100_000, end: 105_000, value: 20 }],
    ])
  }, options))

it('a run with a repartition topic stops and names the remedy, because its stages wait for each other', () =>
  withState(async ({ consumer, put }) => {
    await put([['a', 1, 1000]])
    await expect(consumer().aggregate(events, { ...sum, by: () => 'all' }).done).rejects.toThrow(
      "Raise the brokers' offset.metadata.max.bytes",
    )
  }, options))

const copy = ({ key, value }, output) => void output.send('copies', { key, value: String(value) })

sampledTests(1, [
  ['stateless', {}],
  ['stateful', { stores: [sums] }],
])('windows downstream of a busy %s transform without its watermark still close', (_, settings) =>
  withState(async ({ sim, consumer, put }) => {
    await sim.createTopic('copies', { partitions: 1 })
    consumer({ group: 'copier' }).transform(events, copy, settings)
    consumer().aggregate(topic('copies', { key: string(), value: json() }), sum)
    for (let sent = 0; sent < 15; sent++) {
      await put([['a', 1]])
      await sim.sleep(2000)
    }
    expect((await sim.records(results)).length).toBeGreaterThanOrEqual(4)
  }, options),
)
