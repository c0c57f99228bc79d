import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import {
  at,
  describeRecord,
  failingAt,
  listing,
  prices,
  source,
  time,
  withPipeline,
} from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const keyed = source().keyBy('k', () => 'é')

it('a record is late by its own source partition, not by one that is ahead', () =>
  withPipeline(
    async ({ producer, start, finished, written, late }) => {
      const send = (partition, times) =>
        producer.sendMany(
          events,
          times.map((value) => ({ key: 'a', value, partition })),
        )
      await send(0, [1, 50, 2])
      const run = await finished(start(keyed.aggregate('w', listing()).to(results)))
      expect(await late(1)).toMatchObject([{ key: 'é', time: 2, id: 'orders/0/2' }])
      await send(1, [3, 10])
      expect(await written(1)).toEqual([['é', { start: 0, end: 10, value: [1, 3] }]])
      expect(run.status()).toMatchObject({ handled: 5, keyedState: { late: 1 } })
    },
    { partitions: 2 },
  ))

it('a dead letter after keyBy is redriven with its key, value, time and id, past the earlier steps', () =>
  withPipeline(async ({ put, consumer, drain, start, failures, written }) => {
    const steps = source()
      .deduplicate('seen', { id: time, withinMs: 100 })
      .flatMap(({ value }) => [new Set([value])])
      .keyBy('k', () => 'b')
      .map(({ value }) => [...value])
    await put(at(1, 2))
    await drain(steps.map(failingAt(1)).to(results), { onFailure: 'dead-letter' })
    expect(await failures()).toMatchObject([
      { message: 'no tariff for 1', origin: { topic: 'store.billing._by-k' } },
    ])
    await expect(consumer().deadLetters().redrive()).rejects.toMatchObject({ code: 'GROUP_HAS_STATE' })
    expect(await consumer().deadLetters().redrive({ to: 'source' })).toEqual({ sent: 1 })
    start(steps.map(describeRecord).to(results))
    expect(await written(2)).toEqual([
      ['b', [2]],
      ['b', [[1], 1, 'orders/0/0#0']],
    ])
  }))

it("stops at another producer's record in a repartition topic", () =>
  withPipeline(async ({ producer, start }) => {
    const run = start(keyed.to(results))
    await run.ready
    await producer.send('store.billing._by-k', { key: 'a', value: '1' })
    await expect(run.done).rejects.toThrow('offset 0 of store.billing._by-k-0 is not from this run')
  }))

sampledTests(1, [
  [1, 3],
  [3, 2],
])('joins %i partitions with %i only after keyBy', (partitions, pricePartitions) =>
  withPipeline(
    async ({ put, start, drain, advance, values }) => {
      const joined = (input) =>
        input.joinTable('t', prices, { time, combine: (_value, row) => row }).to(results)
      await expect(start(joined(source())).done).rejects.toMatchObject({ code: 'PARTITIONS_DIFFER' })
      const pipeline = joined(source().keyBy('k', ({ key }) => key))
      for (const input of [prices, events])
        await put(
          range(8).map((i) => [`é${i}`, i]),
          input,
        )
      await drain(pipeline)
      await advance()
      start(pipeline)
      expect(sorted(await values(8))).toEqual(range(8))
    },
    { partitions, pricePartitions },
  ),
)

it('an aggregate with by reads the records and broadcasts that earlier releases have forwarded', () =>
  withPipeline(async ({ producer, consumer, put, written }) => {
    const run = consumer().aggregate(events, { ...listing(), time, by: () => 'b', to: results })
    await run.ready
    await producer.sendMany('store.billing._by', [
      { value: null, headers: { 'millrace.forwarded': '[0,1,1,1]' } },
      { key: 'a', value: '2', headers: { 'millrace.forwarded': '[0,null,2,0,2,2,"b"]' } },
    ])
    await put(at(10))
    expect(await written(1)).toEqual([['b', { start: 0, end: 10, value: [2] }]])
    expect(run.status().handled).toBe(2)
  }))
