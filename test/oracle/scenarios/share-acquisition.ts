/** Which records a ShareFetch acquires (KIP-932, KIP-1206): limits, start offsets, transactions and repeated deliveries. */
import { AcknowledgeType, ShareAcquireMode } from '@millrace/protocol'
import { eventually } from '../consumer-group-transcript.ts'
import { batchOf, fetchFrom, firstTimestamp, produce, type World } from '../scenario.ts'
import { deliveryScenario, type ShareGroupTranscript } from '../share-group-transcript.ts'
import type { FetchChanges } from '../share-session.ts'
import { TransactionTranscript, untilLoaded } from '../transaction-transcript.ts'
import { alter } from './configs.ts'

const { ACCEPT, GAP, RELEASE } = AcknowledgeType
const HOUR_MS = 3_600_000
const RESET = 'share.auto.offset.reset'
const MODES: Readonly<Record<string, FetchChanges>> = {
  'whole batches': { shareAcquireMode: ShareAcquireMode.BATCH_OPTIMIZED },
  'a record limit': { shareAcquireMode: ShareAcquireMode.RECORD_LIMIT },
}

/** Offset 0 is committed, 2 is aborted, 4 is outside transactions, 5 is open, and 6 follows it. @returns commits 5 */
async function writeTransactions(group: ShareGroupTranscript, world: World): Promise<() => Promise<unknown>> {
  await untilLoaded(world)
  const transactions = new TransactionTranscript(world, group.topic, 'older')
  const producer = await transactions.start()
  for (const how of ['commit', 'abort'] as const) {
    await transactions.write(producer)
    await transactions.end(producer, how)
  }
  await group.append([1])
  await transactions.write(producer)
  await group.append([1])
  return () => transactions.end(producer, 'commit')
}

/** Leaves the offsets 0, 3, 4 and 5: a batch that has lost its last record, a missing batch, and two whole ones. */
async function writeCompacted(group: ShareGroupTranscript, world: World): Promise<void> {
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' }
  const alterations = Object.entries(configs).map(([name, value]) => ({ name, value, configOperation: 0 }))
  await alter(world, group.topic, alterations)
  await group.untilPublished()
  for (const [index, keys] of [['a', 'b'], ['c'], ['b', 'c'], ['last']].entries()) {
    const timestamp = firstTimestamp + (index === 3 ? 2000 : 0)
    await produce(world, group.topic, batchOf(keys.map((key) => ({ key, value: 'job', timestamp }))))
  }
  const firstOffsetFrom2 = async (): Promise<number> => {
    const { records } = (await fetchFrom(world, group.topic, 2)).responses[0]!.partitions[0]!
    return Buffer.from(records!).readUInt32BE(4)
  }
  await eventually(firstOffsetFrom2, (offset) => offset !== 2)
}

export const shareAcquisition = [
  ...Object.entries(MODES).flatMap(([name, mode]) => [
    deliveryScenario(`MaxRecords with ${name}`, async (group) => {
      await group.append([4, 4, 4, 4, 4, 4])
      const [a, b] = [await group.session('a'), await group.session('b')]
      for (const maxRecords of [1, 4, 6]) await a.acquire(`takes ${maxRecords}`, { ...mode, maxRecords })
      await b.fetch('takes 0', { ...mode, maxRecords: 0 })
      await a.acknowledge([0, 5, RELEASE])
      for (const maxRecords of [1, 4, 100]) await b.acquire(`takes ${maxRecords}`, { ...mode, maxRecords })
      await b.fetch('takes more', mode)
    }),

    deliveryScenario(`records that always fail, with ${name}`, async (group) => {
      await group.append([8])
      const a = await group.session('a')
      for (let delivered = 0; delivered < 5 * 8;) {
        const ranges = await a.acquire('acquires', mode)
        await a.acknowledge(
          ...ranges.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset, RELEASE] as const),
        )
        for (const { firstOffset, lastOffset } of ranges) delivered += lastOffset - firstOffset + 1
      }
      await a.fetch()
      await group.lag()
    }),

    deliveryScenario(`one record fails its whole delivery, with ${name}`, async (group) => {
      await group.append([8])
      const a = await group.session('a')
      const accepted = new Set<number>()
      for (let failures = 0; failures < 5 || accepted.size < 7;) {
        const ranges = await a.acquire('acquires', mode)
        const fails = ranges.some(({ firstOffset, lastOffset }) => firstOffset <= 2 && 2 <= lastOffset)
        const type = fails ? RELEASE : ACCEPT
        await a.acknowledge(
          ...ranges.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset, type] as const),
        )
        if (fails) failures += 1
        for (const { firstOffset, lastOffset } of fails ? [] : ranges)
          for (let offset = firstOffset; offset <= lastOffset; offset++) accepted.add(offset)
      }
      await group.lag()
    }),

    deliveryScenario(`the limit of record locks, with ${name}`, async (group) => {
      await group.append([60, 60, 60, 60])
      const [a, b] = [await group.session('a'), await group.session('b')]
      await a.acquire('acquires', mode)
      await b.fetch('fetches', mode)
      await a.acknowledge([0, 59, ACCEPT])
      await b.acquire('acquires', mode)
    }),
  ]),

  deliveryScenario('one slow record at the limit of record locks', async (group) => {
    await group.append([50, 50, 50])
    const a = await group.session('a')
    await a.acquire()
    await a.acknowledge([1, 99, ACCEPT])
    await a.fetch()
    await group.lag()
  }),

  deliveryScenario('BatchSize cuts the ranges between batches', async (group) => {
    await group.append([3, 3, 3, 10, 1])
    const a = await group.session('a')
    const { errorCode, acquisitionLockTimeoutMs, responses } = await a.untilNews({ batchSize: 5, version: 1 })
    const ranges = responses[0]!.partitions[0]!.acquiredRecords
    group.note(
      'ranges',
      errorCode,
      acquisitionLockTimeoutMs,
      ranges.map((each) => [each.firstOffset, each.lastOffset]),
    )
  }),

  deliveryScenario(
    'MaxBytes yields at least one batch, and MinBytes waits only until the deadline',
    async (group) => {
      await group.append([2, 2, 2])
      const a = await group.session('a')
      await a.acquire('takes 1 byte', { maxBytes: 1 })
      await a.acquire('wants a megabyte', { minBytes: 1 << 20 })
    },
  ),

  deliveryScenario('MaxRecords counts over all partitions', async (group) => {
    for (const partition of [0, 1]) await group.append([5], { partition })
    const a = await group.session('a')
    const { errorCode, responses } = await a.untilNews({
      ...MODES['a record limit'],
      partitions: [0, 1],
      maxRecords: 3,
    })
    const ranges = responses.flatMap(({ partitions }) => partitions).flatMap((each) => each.acquiredRecords)
    group.note(
      'records',
      errorCode,
      ranges.reduce((sum, each) => sum + each.lastOffset - each.firstOffset + 1, 0),
    )
  }),

  deliveryScenario('odd limits and modes', async (group) => {
    await group.append([1])
    await (await group.session('first')).acquire()
    const odd: Readonly<Record<string, FetchChanges>> = {
      'mode 2': { shareAcquireMode: 2 },
      'MaxRecords -1': { maxRecords: -1 },
      'BatchSize 0': { batchSize: 0 },
      'MaxWaitMs -1': { maxWaitMs: -1 },
    }
    for (const [index, [what, changes]] of Object.entries(odd).entries()) {
      const { errorCode } = await (await group.session(`m${index}`)).send(changes)
      group.note(what, errorCode)
    }
  }),

  deliveryScenario(
    'a group that starts at the latest offset',
    async (group) => {
      await group.append([3])
      const a = await group.session('a')
      await a.fetch('fetches', { maxWaitMs: 1000 })
      await group.append([2])
      await a.acquire()
      await a.acknowledge([3, 3, ACCEPT])
      await group.lag()
    },
    { [RESET]: 'latest' },
  ),

  deliveryScenario(
    'a group that starts by duration',
    async (group) => {
      await group.append([3], { timestamp: Date.now() - 2 * HOUR_MS })
      await group.append([2])
      await (await group.session('a')).acquire()
    },
    { [RESET]: 'by_duration:PT1H' },
  ),

  deliveryScenario('the start offset follows the start of the log', async (group) => {
    await group.append([4, 4, 4, 4])
    await group.deleteRecords(2)
    const a = await group.session('a')
    await a.acquire('acquires', { maxRecords: 1 })
    await group.deleteRecords(9)
    await a.acquire()
    await a.acknowledge([2, 3, ACCEPT])
    await a.acknowledge([9, 11, ACCEPT])
    await group.lag()
  }),

  deliveryScenario('read_uncommitted delivers open and aborted transactions', async (group, world) => {
    const commit = await writeTransactions(group, world)
    await (await group.session('a')).acquire()
    await commit()
  }),

  deliveryScenario(
    'read_committed skips aborted transactions, and stops at open ones',
    async (group, world) => {
      const commit = await writeTransactions(group, world)
      const a = await group.session('a')
      const acknowledgeAll = async (): Promise<void> => {
        const ranges = await a.acquire()
        await a.acknowledge(
          ...ranges.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset, ACCEPT] as const),
        )
      }
      await acknowledgeAll()
      await a.fetch()
      await group.lag()
      await commit()
      await acknowledgeAll()
      await group.lag()
    },
    { 'share.isolation.level': 'read_committed' },
  ),

  deliveryScenario('a compacted topic', async (group, world) => {
    await writeCompacted(group, world)
    const a = await group.session('a')
    const ranges = await a.acquire('acquires', { maxRecords: 4 })
    const types = [ACCEPT, GAP, GAP, ACCEPT, ACCEPT]
    await a.acknowledge(
      ...ranges.map(
        ({ firstOffset, lastOffset }) =>
          [firstOffset, lastOffset, ...types.slice(firstOffset, lastOffset + 1)] as const,
      ),
    )
    await group.lag()
  }),
]
