import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { loseRequest } from '../../../producer-client/test/transaction/request-tap.ts'
import { orders, range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { copy, withInvoices } from '../../../handlers/test/transform/transform-rig.ts'

const numbers = (records) => sorted(records.map(({ value }) => Number(value)))
const withSmallTopics = (test, options) =>
  withInvoices(async (rig) => {
    await rig.sim.createTopic('small', { configs: { 'max.message.bytes': '500' } })
    await rig.sim.createTopic('keyed', { configs: { 'cleanup.policy': 'compact' } })
    await test(rig)
  }, options)

it('keeps running without its watermark if the brokers allow little commit metadata', () =>
  withInvoices(
    async ({ send, consumer, expectExact, committed, warnings }) => {
      await send(3)
      consumer().transform(orders, copy)
      await expectExact(3)
      await send(2, { from: 3 })
      await expectExact(5)
      expect(await committed()).toMatchObject({ offset: 5 })
      expect(warnings).toEqual([expect.stringContaining('offset.metadata.max.bytes')])
    },
    { config: { 'offset.metadata.max.bytes': 64 } },
  ))

const REFUSED = {
  'too large': (isBad) => ['small', { value: 'x'.repeat(isBad ? 1000 : 1) }],
  'without a key': (isBad) => ['keyed', { key: isBad ? null : 'k', value: 'x' }],
  'for a missing partition': (isBad) => ['small', { value: 'x', partition: isBad ? 9 : 0 }],
}
const refusing = (kind, isBad) => (message, output) => {
  copy(message, output)
  output.send(...REFUSED[kind](isBad(message)))
}

sampledTests(1, [
  ['too large', 'dead-letter'],
  ['without a key', 'dead-letter'],
  ['for a missing partition', 'skip'],
])('treats an output %s as a failure of its message only: %s', (kind, onFailure) =>
  withSmallTopics(async ({ sim, send, consumer, invoices, letters, committed }) => {
    await send(12)
    const handler = refusing(kind, ({ offset }) => offset === 5 || offset === 6)
    const run = consumer().transform(orders, handler, { onFailure })
    await Promise.race([run.done, sim.waitFor(() => run.status().failed === 2 && run.status().lag === 0)])
    await run.close()
    expect(numbers(await invoices())).toEqual([0, 1, 2, 3, 4, 7, 8, 9, 10, 11])
    expect(await committed()).toMatchObject({ offset: 12 })
    const counter = onFailure === 'skip' ? 'skipped' : 'deadLettered'
    expect(run.status()).toMatchObject({ handled: 10, failed: 2, [counter]: 2, failingMs: 0 })
    if (onFailure !== 'skip') expect(numbers(await letters())).toEqual([5, 6])
  }),
)

it('stops exactly at the first refused output, and commits the other partitions', () =>
  withSmallTopics(
    async ({ producer, consumer, invoices, committed }) => {
      const records = range(20).map((i) => ({ key: 'k', value: String(i), partition: Math.floor(i / 10) }))
      await producer.sendMany(orders, records)
      const handler = refusing('too large', ({ value }) => value === '4' || value === '7')
      await expect(consumer().transform(orders, handler).done).rejects.toMatchObject({
        name: 'HandlerError',
        partition: 0,
        offset: 4,
        message: expect.stringContaining('max.message.bytes'),
      })
      expect(numbers(await invoices())).toEqual([...range(4), ...range(10, 10)])
      expect([await committed(), await committed('orders', 1)]).toMatchObject([{ offset: 4 }, { offset: 10 }])
    },
    { partitions: 2 },
  ))

it('skips nothing for a missing permission', () =>
  withInvoices(
    async ({ send, consumer, tap, committed }) => {
      await send(3)
      tap.rules.set('AddPartitionsToTxn', () => ({
        resultsByTopicV3AndBelow: [{ name: 'invoices', resultsByPartition: [{ partitionErrorCode: 29 }] }],
      }))
      const run = consumer().transform(orders, copy, { onFailure: 'skip' })
      await expect(run.done).rejects.toMatchObject({ offset: 0 })
      expect(await committed()).toMatchObject({ offset: 0 })
    },
    { isOldProtocol: true },
  ))

volumeTest('shows failing commits in its status, and closes in time', () =>
  withInvoices(async ({ sim, send, consumer, tap, warnings, expectExact }) => {
    await send(3)
    tap.rules.set('Produce', loseRequest)
    const run = consumer().transform(orders, copy, { drainMs: 2000 })
    await sim.sleep(30_000)
    expect.soft(run.status().lag).toBe(3)
    expect.soft(run.status().failingMs).toBeGreaterThan(20_000)
    expect.soft(warnings.join()).not.toContain('raise the limit')
    expect(await Promise.race([run.close(), sim.sleep(7000).then(() => 'late')])).toBeUndefined()
    tap.rules.clear()
    consumer().transform(orders, copy)
    await expectExact(3)
  }),
)

sampledTests(1, [
  ['many messages', 8, 1],
  ['one message', 1, 8],
])('commits the output of %s that takes longer than the timeout', (_, count, each) =>
  withInvoices(async ({ sim, send, consumer, tap, invoices }) => {
    await send(count)
    tap.rules.set('Produce', async (pass, { topicData }) => {
      const batches = topicData.flatMap(({ partitionData }) => partitionData)
      await sim.sleep(batches.reduce((sum, { records }) => sum + records.length, 0) / 2)
      return await pass()
    })
    const handler = (_message, output) => {
      for (let i = 0; i < each; i++) output.send('invoices', { key: 'k', value: 'x'.repeat(1000) })
    }
    const run = consumer().transform(orders, handler, { transactionTimeoutMs: 1500 })
    await run.ready
    await sim.sleep(25_000)
    expect(await invoices()).toHaveLength(8)
    expect(run.status()).toMatchObject({ handled: count, lag: 0, failingMs: 0 })
  }),
)

it('shows a long transaction that holds it back, but not a series of short ones', () =>
  withInvoices(async ({ sim, consumer, transactional }) => {
    const run = consumer().run(orders, () => {})
    await run.ready
    const waitsAfter = (ms) =>
      transactional.transaction(async (tx) => {
        await tx.send(orders, { key: 'k', value: '0' })
        await sim.sleep(ms)
        return run.status().member.waiting
      })
    for (let i = 0; i < 4; i++) expect(await waitsAfter(2500)).toEqual([])
    expect(await waitsAfter(8000)).toMatchObject([{ for: 'transaction', topic: 'orders', partition: 0 }])
    await sim.sleep(1000)
    expect(run.status().member.waiting).toEqual([])
  }))

volumeTest('does not blame a member for a rebalance that waited for its coordinator', () =>
  withInvoices(async ({ sim, consumer, tap, warnings }) => {
    tap.rules.set('JoinGroup', loseRequest)
    const run = consumer().run(orders, () => {})
    await sim.sleep(40_000)
    tap.rules.clear()
    await run.ready
    expect(warnings.join()).not.toContain('slow or gone')
  }),
)

sampledTests(1, [
  ['sync', ({ value }) => ({ value })],
  ['async', async ({ value }) => [{ value }]],
])('fails if the handler returns records (%s)', (_, handler) =>
  withInvoices(async ({ send, consumer }) => {
    await send(3)
    await expect(consumer().transform(orders, handler).done).rejects.toThrow('output.send')
  }),
)

it('waits for an output topic that it may not create', () =>
  withInvoices(async ({ sim, send, consumer, admin, warnings }) => {
    await send(1)
    const handler = ({ value }, output) => output.send('typo', { value })
    consumer().transform(orders, handler, { allowAutoTopicCreation: false, onFailure: 'skip' })
    await sim.sleep(20_000)
    expect((await admin.listTopics()).map(({ name }) => name)).not.toContain('typo')
    expect(warnings).toEqual([expect.stringMatching(/keeps trying.*typo/)])
    await sim.createTopic('typo')
    await sim.waitForRecords('typo', 1)
  }))
