import { checkBatch, CompressionType, RecordBatchView } from '@millrace/record'
import { metadataRecord } from '@millrace/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { valuesOf } from '../../../partition/test/support/batches.ts'
import { TransactionVerifier } from '../../src/transactions/transaction-verifier.ts'
import { batchOf, ErrorCode, produceRequest } from '../support/shard-fixture.ts'
import { ACCEPT, offsetsIn, rangesOf, RELEASE, ShareRig } from './share-rig.ts'

describe('a share fetch', () => {
  it('cuts its ranges between batches by BatchSize, and gets one batch however small MaxBytes is', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2, 3, 3, 3, 10, 1])
    const a = rig.member('a')
    expect(await a.fetch({ maxBytes: 1 })).toBe('0-1x1')
    expect(await a.fetch({ batchSize: 5 })).toBe('2-7x1 8-20x1 21-21x1')
  })

  it('gets only the batches that have its records', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2, 2, 2, 2])
    const a = rig.member('a')
    await a.fetch({ maxRecords: 6 })
    const response = await a.request({ acks: [[1, 1, RELEASE]] })
    expect([rangesOf(response), offsetsIn(response)]).toEqual(['1-1x2 6-7x1', [0, 1, 6, 7]])
  })

  it.each(['none', 'gzip'] as const)(
    'gets a large batch with compression %s cut down to its records',
    async (name) => {
      await using rig = await ShareRig.open()
      const values = Array.from({ length: 1000 }, () => crypto.randomUUID())
      await rig.shards.first.produce('t', 1, batchOf(values, { compression: CompressionType[name] }))
      await rig.produce([1], 1)
      const a = rig.member('a', [1])
      const fetch = async (changes: Parameters<typeof a.request>[0]) => {
        const { responses } = await a.request({ shareAcquireMode: 1, ...changes })
        const records = Buffer.from(responses[0]!.partitions[0]!.records!)
        expect(checkBatch(records, 0, new RecordBatchView(records).end)).toBeNull()
        return valuesOf(records)
      }
      const at = (...offsets: number[]) => offsets.map((offset) => [offset, values[offset] ?? 'v'])
      expect(await fetch({ maxRecords: 3 })).toEqual(at(0, 1, 2))
      expect(await fetch({ maxRecords: 3, acks: [[1, 1, RELEASE]] })).toEqual(at(1, 3, 4))
      expect(await fetch({ maxRecords: 994 })).toHaveLength(994)
      expect(await fetch({ maxRecords: 3 })).toEqual(at(999, 1000))
    },
  )

  it('under read_committed skips aborted batches and markers, and waits for open transactions', async () => {
    const verify = vi.spyOn(TransactionVerifier.prototype, 'verify').mockResolvedValue(ErrorCode.NONE)
    onTestFinished(() => verify.mockRestore())
    await using rig = await ShareRig.open({ 'share.isolation.level': 'read_committed' })
    const { first } = rig.shards
    const send = (producerId: number, count: number) => {
      const values = Array.from({ length: count }, () => 'v')
      const batch = batchOf(values, { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true })
      return first.send('Produce', {
        ...produceRequest('t', 0, batch, { acks: -1 }),
        transactionalId: `${producerId}`,
      })
    }
    const end = (producerId: number, transactionResult: boolean) => {
      const topics = [{ name: 't', partitionIndexes: [0] }]
      const marker = { producerId, producerEpoch: 0, transactionResult, coordinatorEpoch: 0, topics }
      return first.send('WriteTxnMarkers', { markers: [marker] })
    }
    await send(1, 2)
    await send(2, 3)
    await end(1, false)
    const a = rig.member('a')
    const waiting = a.request({ maxWaitMs: 60_000 })
    await rig.settle()
    expect(await rig.describe()).toMatchObject({ startOffset: 2, acquiredCount: 0 })
    await end(2, true)
    expect([rangesOf(await waiting), offsetsIn(await waiting)]).toEqual(['2-4x1', [2, 3, 4]])
    await a.acknowledge([[2, 4, ACCEPT]])
    expect(await rig.describe()).toMatchObject({ startOffset: 7, lag: 0, discardedCount: 0 })
  })

  it('passes over batches that compaction has removed, even if they were delivered before', async () => {
    await using rig = await ShareRig.open()
    const { first, broker } = rig.shards
    const configs = Object.entries({ 'cleanup.policy': 'compact', 'segment.bytes': String(2 ** 20) })
    broker.metadata.commit(
      configs.map(([name, value]) =>
        metadataRecord('ConfigRecord', { resourceType: 2, resourceName: 't', name, value }),
      ),
    )
    for (let count = 0; count < 4; count++) await first.produce('t', 0, batchOf(['x'.repeat(300_000)]))
    const a = rig.member('a')
    expect(await a.fetch({ maxRecords: 1 })).toBe('0-0x1')
    await rig.until(async () => (await first.shard.dirtiestLog()) !== null)
    await rig.timed(first.shard.cleanLog({ topic: 't', partition: 0 }))
    expect(await a.fetch({ acks: [[0, 0, RELEASE]] })).toBe('2-3x1')
    await a.acknowledge([[2, 3, ACCEPT]])
    expect(await rig.describe()).toMatchObject({ startOffset: 4, lag: 0 })
  })

  it('follows the log start offset, below which acknowledgements succeed', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([4, 4, 4])
    const a = rig.member('a')
    await a.fetch({ maxRecords: 1 })
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 9 }] }]
    await rig.shards.first.send('DeleteRecords', { topics, timeoutMs: 60_000 })
    expect(await rig.describe()).toMatchObject({ lag: 3 })
    expect(await a.fetch()).toBe('9-11x1')
    expect(await a.acknowledge([[0, 3, RELEASE]])).toBe(ErrorCode.NONE)
    expect(await rig.describe()).toMatchObject({ startOffset: 9, lag: 3, acquiredCount: 3 })
  })
})
