/** Acknowledgements of share groups (KIP-932): their types, their errors, acquisition locks, and renewal (KIP-1222). */
import { AcknowledgeType } from '@millrace/protocol'
import { deliveryScenario } from '../share-group-transcript.ts'
import type { Acknowledgement } from '../share-session.ts'

const { ACCEPT, GAP, REJECT, RELEASE, RENEW } = AcknowledgeType
const SHORT_LOCKS = { 'share.record.lock.duration.ms': '1000' }
const RENEWING = { isRenewAck: true, maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 }

const MALFORMED: readonly (readonly Acknowledgement[])[] = [
  [[3, 2, ACCEPT]],
  [[0, 1]],
  [[0, 2, ACCEPT, ACCEPT]],
  [[0, 0, ACCEPT, ACCEPT]],
  [[0, 0, 5]],
  [[0, 0, -1]],
  [[0, 0, RENEW]],
  [
    [4, 5, ACCEPT],
    [0, 1, ACCEPT],
  ],
  [
    [0, 3, ACCEPT],
    [2, 5, ACCEPT],
  ],
  [
    [0, 3, ACCEPT],
    [3, 5, ACCEPT],
  ],
  [[-2, -1, ACCEPT]],
]

export const shareAcknowledgements = [
  deliveryScenario('each type, for a range and for single offsets', async (group) => {
    await group.append([4, 4, 4])
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire()
    await a.acknowledge([1, 2, ACCEPT], [3, 4, RELEASE], [5, 5, REJECT], [6, 6, GAP])
    await group.lag()
    await a.acknowledge([7, 11, RELEASE, ACCEPT, REJECT, GAP, RELEASE])
    await b.acquire()
    await a.acknowledge([0, 0, ACCEPT])
    await group.lag()
    await b.acknowledge([3, 4, ACCEPT], [7, 7, REJECT], [11, 11, ACCEPT])
    await group.lag()
    await b.fetch()
  }),

  ...[1, 2].map((version) =>
    deliveryScenario(`they travel with a fetch of version ${version}`, async (group) => {
      await group.append([2, 2])
      const a = await group.session('a')
      await a.acquire('acquires', { version, maxRecords: 2 })
      await a.fetch('fetches with', { version, acknowledging: [[0, 1, ACCEPT]], maxWaitMs: 10_000 })
      await a.fetch('fetches with', { version, acknowledging: [[2, 2, ACCEPT]] })
      await a.fetch('only sends', { version, acknowledging: [[3, 3, REJECT]], maxRecords: 0, maxWaitMs: 0 })
      await group.append([2])
      await a.fetch('fetches with', { version, acknowledging: [[5, 4, ACCEPT]], maxWaitMs: 10_000 })
      await group.lag()
    }),
  ),

  deliveryScenario('malformed batches are rejected, and change nothing', async (group) => {
    await group.append([8])
    const a = await group.session('a')
    await a.acquire()
    for (const batches of MALFORMED) await a.acknowledge(...batches)
    await a.acknowledgeWith('names a partition without batches', {})
    await a.acknowledge([0, 7, ACCEPT])
    await group.lag()
  }),

  deliveryScenario('only the holder acknowledges a record, and only once', async (group) => {
    await group.append([4, 4, 4])
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire('acquires', { maxRecords: 4 })
    await b.acquire('acquires', { maxRecords: 4 })
    await b.acknowledge([0, 0, ACCEPT])
    await a.acknowledge([2, 5, ACCEPT])
    await a.acknowledge([1, 1, ACCEPT], [4, 4, ACCEPT])
    await a.acknowledge([1, 1, ACCEPT], [2, 2, RELEASE], [3, 3, REJECT])
    for (const offset of [1, 2, 3]) await a.acknowledge([offset, offset, ACCEPT])
    await b.acknowledge([8, 8, ACCEPT])
    await b.acknowledge([7, 8, ACCEPT])
    await b.acknowledge([100, 100, ACCEPT])
    await group.lag()
  }),

  deliveryScenario('offsets below the start offset', async (group) => {
    await group.append([4, 4])
    const a = await group.session('a')
    await a.acquire()
    await a.acknowledge([0, 3, ACCEPT])
    await a.acknowledge([0, 3, ACCEPT])
    await a.acknowledge([0, 1, RELEASE])
    await a.acknowledge([2, 5, ACCEPT])
    await group.lag()
    await a.acknowledge([6, 7, ACCEPT])
    await a.acknowledge([6, 7, ACCEPT])
    await a.acknowledge([8, 8, ACCEPT])
    await group.lag()
  }),

  deliveryScenario('an error in one partition does not affect another', async (group) => {
    for (const partition of [0, 1]) await group.append([2], { partition })
    const a = await group.session('a')
    for (const partition of [0, 1]) await a.acquire('acquires', { partitions: [partition] })
    const partitions = [9, ACCEPT].map((type, partitionIndex) => ({
      partitionIndex,
      acknowledgementBatches: [{ firstOffset: 0, lastOffset: 1, acknowledgeTypes: [type] }],
    }))
    await a.acknowledgeWith('sends for both', { topics: [{ topicId: group.topicId, partitions }] })
    await group.lag(1)
  }),

  deliveryScenario(
    'a lock expires',
    async (group) => {
      await group.append([3])
      const [a, b] = [await group.session('a'), await group.session('b')]
      const { errorCode, acquisitionLockTimeoutMs } = await a.untilNews()
      group.note('lock', errorCode, acquisitionLockTimeoutMs)
      await group.configure({ 'share.record.lock.duration.ms': '600000' })
      await b.acquire()
      await a.acknowledge([0, 0, ACCEPT])
      await a.acknowledgeWith('renews', { isRenewAck: true, acknowledging: [[0, 0, RENEW]] })
      await b.acknowledge([0, 2, ACCEPT])
    },
    SHORT_LOCKS,
  ),

  deliveryScenario('a renewed lock has the current duration', async (group) => {
    await group.append([3])
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire()
    await group.configure(SHORT_LOCKS)
    await a.acknowledgeWith('renews', { isRenewAck: true, acknowledging: [[1, 1, RENEW]] })
    await b.acquire()
    await a.acknowledge([0, 0, ACCEPT], [2, 2, ACCEPT])
  }),

  deliveryScenario('renewal needs its flag and version, and a fetch that asks for nothing', async (group) => {
    await group.append([4, 4])
    const a = await group.session('a')
    await a.acquire('acquires', { maxRecords: 4 })
    const acknowledging: Acknowledgement[] = [[0, 1, RENEW]]
    await a.acknowledgeWith('renews', { isRenewAck: true, acknowledging })
    await a.acknowledgeWith('renews in version 1', { version: 1, acknowledging })
    await a.acknowledgeWith('mixes', { isRenewAck: true, acknowledging: [[0, 2, RENEW, ACCEPT, RENEW]] })
    await a.acknowledgeWith('only sets the flag', { isRenewAck: true, acknowledging: [[3, 3, ACCEPT]] })
    await a.acknowledgeWith('renews an accepted record', { isRenewAck: true, acknowledging })
    const first = { ...RENEWING, acknowledging: [[0, 0, RENEW]] } as const
    await a.fetch('renews by a fetch', first)
    await a.fetch('renews without the flag', { ...first, isRenewAck: false })
    for (const field of ['maxWaitMs', 'minBytes', 'maxBytes', 'maxRecords', 'batchSize'])
      await a.fetch(`renews with ${field} 1`, { ...first, [field]: 1 })
    await a.acknowledge([0, 0, ACCEPT], [2, 2, ACCEPT])
    await group.lag()
    const { errorCode, acquisitionLockTimeoutMs } = await a.connection.request('ShareAcknowledge', 2, {
      groupId: group.groupId,
      memberId: 'a',
      shareSessionEpoch: a.epoch,
      topics: [],
    })
    group.note('lock', errorCode, acquisitionLockTimeoutMs)
  }),

  deliveryScenario('closing a session counts as a delivery', async (group) => {
    await group.append([1])
    for (const name of ['a', 'b', 'c', 'd', 'e']) {
      const session = await group.session(name)
      await session.acquire()
      await session.close()
    }
    await group.append([1])
    await (await group.session('f')).acquire()
  }),
]
