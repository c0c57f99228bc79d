import { Admin, BrokerError } from '@millrace/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sampledSuites, sampledTests } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const WINDOW = { sizeMs: 100 }
const counting = source()
  .keyBy('k', () => 'a')
  .aggregate('w', listing(WINDOW))
  .to(results)
const grow = (admin, name, totalPartitions) =>
  admin.createPartitions([{ name, totalPartitions }], { force: true })
const sendTo = (producer, partitions, valueOf, input = events, key = 'a') =>
  producer.sendMany(
    input,
    partitions.map((partition) => ({ key, value: valueOf(partition), partition })),
  )
const partitionsOf = async (admin, name) => (await admin.describeTopics([name]))[0].partitions.length

sampledSuites(1, ['live', 'in an outage'])('if partitions are added %s', (when) => {
  sampledTests(1, [
    ['keyBy', '_by-k', ({ start }) => start(counting, { from: 'latest' })],
    [
      'by',
      '_by',
      ({ consumer }) =>
        consumer().aggregate(events, {
          ...listing(WINDOW),
          by: ({ key }) => key,
          time,
          idleMs: Infinity,
          to: results,
        }),
    ],
  ])('the state after %s counts their records, and waits for their watermark', (_name, repartition, begin) =>
    withPipeline(async (rig) => {
      const { admin, producer, finished, values, late, warnings } = rig
      let run = begin(rig)
      await run.ready
      await sendTo(producer, [0], () => 0)
      await finished(run)
      if (when !== 'live') await run.close()
      await grow(admin, 'orders', 3)
      await sendTo(producer, [1, 2], (partition) => partition)
      await sendTo(producer, range(3), () => 1000, events, 'clock')
      if (when !== 'live') run = begin(rig)
      expect(sorted((await values(1))[0].value)).toEqual(range(3))
      await run.close()
      await begin(rig).ready
      expect(await partitionsOf(admin, `store.billing.${repartition}`)).toBe(1)
      expect([await late(), warnings]).toEqual([[], []])
    }),
  )
})

it('a merge without state goes on while its inputs differ in size, also with two members', () =>
  withPipeline(
    async ({ admin, consumer, producer, start, values, warnings }) => {
      const merged = source().merge(source(prices)).to(results)
      let count = 0
      const check = async (orderCount, priceCount) => {
        await sendTo(producer, range(orderCount), () => count++)
        await sendTo(producer, range(priceCount), () => count++, prices)
        expect(sorted(await values(count))).toEqual(range(count))
      }
      const runs = range(2).map(() => start(merged, {}, consumer({ heartbeatIntervalMs: 500 })))
      await check(2, 2)
      await grow(admin, 'prices', 4)
      await check(2, 4)
      await runs[0].close()
      await check(2, 4)
      await grow(admin, 'orders', 4)
      start(merged)
      await check(4, 4)
      expect(warnings).toEqual([])
    },
    { partitions: 2 },
  ))

it('a new partition is checked against its checkpoint too', () =>
  withPipeline(async ({ admin, producer, put, start, drain }) => {
    await put(at(1))
    await drain(counting)
    await grow(admin, 'orders', 2)
    await sendTo(producer, [1], () => 2)
    await drain(counting)
    await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 1, offset: 0 }])
    await expect(start(counting).done).rejects.toThrow(/includes orders-1 up to offset 1/)
  }))

it('a new partition does without a checkpoint if that topic may not grow, and gets one later', () =>
  withPipeline(async ({ admin, producer, drain, values, warnings }) => {
    await drain(source().to(results))
    await grow(admin, 'orders', 2)
    const denial = vi
      .spyOn(Admin.prototype, 'createPartitions')
      .mockRejectedValue(new BrokerError(44, 'a policy'))
    onTestFinished(() => denial.mockRestore())
    for (const value of range(3)) {
      if (value === 2) denial.mockRestore()
      await sendTo(producer, [1], () => value)
      await drain(source().to(results))
    }
    expect(await values()).toEqual(range(3))
    expect(warnings).toEqual(
      range(2).map(() => expect.stringMatching(/can't add partitions to .*_checkpoint/)),
    )
    expect(await partitionsOf(admin, 'store.billing._checkpoint')).toBe(2)
  }))

it('a step with state can be added after partitions were, but a removed one cannot come back', () =>
  withPipeline(async ({ admin, put, start, drain, values }) => {
    const deduplicating = (name) => source().deduplicate(name, { id: time, withinMs: 1000 }).to(results)
    await put(at(1))
    await drain(deduplicating('first'))
    await grow(admin, 'orders', 2)
    await put(at(2))
    await drain(source().to(results))
    await expect(start(deduplicating('second')).done).rejects.toThrow(
      /add partitions to store.billing._state/,
    )
    await grow(admin, 'store.billing._state', 2)
    await expect(start(deduplicating('first')).done).rejects.toThrow(/its state has 1/)
    await put(at(3, 3))
    start(deduplicating('second'))
    expect(await values(3)).toEqual([1, 2, 3])
  }))
