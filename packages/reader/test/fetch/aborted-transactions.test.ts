import { offset, timestampMs } from '@millrace/base'
import type { ConsumerOptions } from '@millrace/consumer-client'
import { AbortedTransactions, buildEndTxnBatch, RecordBatchBuilder, RecordBatchView } from '@millrace/record'
import { describe, expect, it } from 'vitest'
import { answerRequest } from '../../../client/test/fake/fake-broker.ts'
import { all, readerRig } from '../reader-rig.ts'

function sent(producerId: number, values: readonly string[], isTransactional = true): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  for (const value of values) builder.tryAppend(0, null, value)
  return Buffer.from(builder.build({ producerId, producerEpoch: 0, baseSequence: 0, isTransactional }))
}

function ended(producerId: number, type: 'abort' | 'commit'): Buffer {
  return buildEndTxnBatch({
    type,
    coordinatorEpoch: 0,
    producerId,
    producerEpoch: 0,
    timestamp: timestampMs(0),
  })
}

/** Two producers at the same time: 1 aborts, commits and aborts again, 2 aborts. */
const LOG = [
  { batch: sent(1, ['x', 'x']), isAborted: true },
  { batch: sent(2, ['x']), isAborted: true },
  { batch: ended(1, 'abort'), isAborted: false },
  { batch: sent(1, ['a', 'b']), isAborted: false },
  { batch: sent(2, ['x']), isAborted: true },
  { batch: ended(1, 'commit'), isAborted: false },
  { batch: sent(2, ['c'], false), isAborted: false },
  { batch: sent(1, ['x', 'x', 'x']), isAborted: true },
  { batch: ended(2, 'abort'), isAborted: false },
  { batch: ended(1, 'abort'), isAborted: false },
]
const ABORTED = [
  { producerId: 1, firstOffset: 10 },
  { producerId: 2, firstOffset: 2 },
  { producerId: 1, firstOffset: 0 },
]

describe('aborted transactions', () => {
  it('are told from committed ones of the same producers, in whichever order a broker names them', () => {
    const aborted = new AbortedTransactions(ABORTED)
    let next = 0
    const found = LOG.map(({ batch }) => {
      const view = new RecordBatchView(Buffer.from(batch))
      view.stampBaseOffset(offset(next))
      next = view.lastOffset + 1
      return aborted.isBatchAborted(view)
    })
    expect(found).toEqual(LOG.map(({ isAborted }) => isAborted))
  })

  async function rig(options: Partial<ConsumerOptions>) {
    const { cluster, consumer } = await readerRig(options)
    const log = cluster.partition('flights')
    for (const { batch } of LOG) log.append(batch)
    // Behind the last stable offset.
    log.append(sent(3, ['open']))
    const lastStableOffset = offset(log.endOffset - 1)
    cluster.intercept('Fetch', async (body, brokerId, context) => {
      const answer = (await answerRequest(cluster, brokerId, { api: 'Fetch', body } as never, context)) as {
        responses: { partitions: object[] }[]
      }
      if (body.isolationLevel === 0) return answer as never
      const committed = { abortedTransactions: ABORTED, lastStableOffset }
      return {
        responses: answer.responses.map((topic) => ({
          ...topic,
          partitions: topic.partitions.map((partition) => ({ ...partition, ...committed })),
        })),
      } as never
    })
    return { cluster, consumer, log, lastStableOffset }
  }

  it('are passed over, those at the end too', async () => {
    const { cluster, consumer, lastStableOffset } = await rig({})
    const reader = consumer.read('flights', { from: 'earliest', until: { offset: lastStableOffset } })
    expect(await cluster.until(all(reader))).toEqual(['a', 'b', 'c'])
    expect([reader.position(0), reader.lag()]).toEqual([lastStableOffset, 0])
    expect(new Set(cluster.requests('ListOffsets').map(({ isolationLevel }) => isolationLevel))).toEqual(
      new Set([1]),
    )
  })

  it('are no lag, nor are markers, so the lag is 0 at the last message, also after a seek', async () => {
    const { cluster, consumer, lastStableOffset } = await rig({})
    const reader = consumer.read('flights', { from: 'earliest', until: { offset: lastStableOffset } })
    const lags: (number | null)[] = []
    const read = async (): Promise<void> => {
      for await (const { partition } of reader)
        if (lags.push(reader.lag()) === 2) reader.seek(partition, 'earliest')
    }
    await cluster.until(read())
    expect(lags).toEqual([2, 1, 2, 1, 0])
  })

  it('are delivered to who reads what is uncommitted', async () => {
    const { cluster, consumer } = await rig({ isolationLevel: 'read_uncommitted' })
    const values = await cluster.until(all(consumer.read('flights', { from: 'earliest', until: 'end' })))
    expect(values.join('')).toBe('xxxabxcxxxopen')
  })

  it('are no reason to overlook a broken batch', async () => {
    const { cluster, consumer, log } = await rig({})
    log.batches[1]!.bytes[64]! ^= 1
    const reader = consumer.read('flights', { from: 'earliest', until: { offset: 5 } })
    await expect(cluster.until(all(reader))).rejects.toThrow('flights-0 at offset 2: wrong checksum')
  })
})

it('an isolation level that Kafka does not know is refused', async () => {
  await expect(readerRig({ isolationLevel: 'serializable' as never })).rejects.toThrow(
    "isolationLevel must be 'read_committed' or 'read_uncommitted'",
  )
})
