import { json, stream, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { events, results, withState } from './state-rig.ts'

const DAY_MS = 86_400_000
const prices = topic('prices', { key: string(), value: json() })

it('bills history that is loaded into an idle pipeline, with one topic for the change of key', () =>
  withState(
    async ({ sim, admin, put, consumer, written, warnings }) => {
      await sim.createTopic('prices', { partitions: 2 })
      const billing = stream(events)
        .filter(({ value }) => value.units > 0)
        .deduplicate('seen', { id: ({ value }) => value.id, withinMs: DAY_MS })
        .map(({ value }) => ({ ...value, units: BigInt(value.units) }))
        .keyBy('customer', ({ value }) => value.customer)
        .joinTable('priced', prices, { combine: ({ units }, price) => units * BigInt(price) })
        .aggregate('daily', {
          window: { calendar: 'day' },
          initial: () => 0n,
          add: (sum, { value }) => sum + value,
        })
        .map(({ value }) => Number(value.value))
        .to(results)
      const runs = [consumer().pipeline(billing), consumer().pipeline(billing)]
      await sim.sleep(40_000)
      const start = Math.floor(Date.now() / DAY_MS - 4) * DAY_MS
      const usage = Array.from({ length: 48 }, (_, id) => [
        `meter-${id % 7}`,
        { id, customer: 'acme', units: 1 },
        start + id * 3_600_000,
      ])
      await put(usage.flatMap((row) => [row, row]))
      await put(
        [
          ['acme', 1, start],
          ['acme', 10, start + 1.5 * DAY_MS],
        ],
        prices,
      )
      expect(await written(2)).toEqual([
        ['acme', 24],
        ['acme', 132],
      ])
      await put([['meter-0', { id: 99, customer: 'acme', units: 3 }]])
      await sim.sleep(20_000)
      const found = await Promise.all(runs.map((run) => run.queryWindows('acme')))
      expect(found.find(({ isLocal }) => isLocal).value).toMatchObject([{ value: 30n }])
      const names = (await admin.listTopics()).flatMap(
        ({ name }) => /^store\.billing\.(.*)/.exec(name)?.[1] ?? [],
      )
      expect(names.sort()).toEqual(['_by-customer', '_checkpoint', '_late', '_state'])
      expect(warnings).toEqual([])
    },
    { partitions: 3 },
  ))

it('reports a late record whose value cannot be stored', () =>
  withState(async ({ sim, put, consumer }) => {
    await put([
      ['a', 1, DAY_MS],
      ['a', 2, 0],
    ])
    const counting = { window: { sizeMs: 10 }, initial: () => 0, add: (count) => count + 1 }
    consumer().pipeline(
      stream(events)
        .map(({ value }) => new RegExp(value))
        .aggregate('all', counting)
        .to(results),
    )
    expect(await sim.waitForRecords('store.billing._late', 1)).toMatchObject([{ value: '"/2/"' }])
  }))

it('does not start with a repartition topic that has a limited retention', () =>
  withState(async ({ sim, consumer }) => {
    await sim.createTopic('store.billing._by-all')
    const run = consumer().pipeline(
      stream(events)
        .keyBy('all', () => 'a')
        .to(results),
    )
    await expect(run.ready).rejects.toThrow('Set its retention.ms to -1')
  }))
