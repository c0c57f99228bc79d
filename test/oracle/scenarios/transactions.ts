/** Transactions, in the protocols before and since KIP-890: every API in every state, and what each refuses. */
import { ErrorCode } from '@millrace/protocol'
import { batchOf, produce } from '../scenario.ts'
import {
  inBothProtocols,
  TIMEOUT_MS,
  transactionScenario,
  type TransactionTranscript,
  type TxnProducer,
} from '../transaction-transcript.ts'

/** Both brokers run with these. */
export const TRANSACTION_SETTINGS = { 'transaction.state.log.num.partitions': 1 }
/** Kafka looks for transactions that have timed out only every 10 s otherwise. */
export const KAFKA_TRANSACTION_SETTINGS = {
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 50,
}

const TIMEOUT_MAX_MS = 900_000
const STRANGER_ID = 987_654_321
const LATEST = -1
const LARGEST_TIMESTAMP = -3

const inEpoch = (producer: TxnProducer, producerEpoch: number): TxnProducer => ({
  ...producer,
  producerEpoch,
})

/** Everything that a producer can ask for, except a new epoch. */
async function tryEverything(txn: TransactionTranscript, producer: TxnProducer): Promise<void> {
  for (const version of [1, 3]) {
    await txn.add(producer, [0], { version })
    await txn.addOffsets(producer, version)
  }
  for (const partition of [0, 1]) await txn.produce(producer, { partition })
  await txn.sendOffset(producer, 1)
  await txn.end(producer, 'commit', 1)
  await txn.end(producer, 'commit')
  await txn.end(producer, 'abort')
}

const lifeCycle = [
  ...inBothProtocols('a commit and an abort, as the coordinator and readers see them', async (txn) => {
    let producer = await txn.start()
    await txn.describe(producer)
    for (const how of ['commit', 'abort'] as const) {
      await txn.write(producer, 0)
      await txn.write(producer, 1)
      await txn.write(producer, 0)
      await txn.describe(producer)
      await txn.producers()
      await txn.fetch()
      await txn.fetch({ isolationLevel: 0 })
      await txn.offsetAt(LATEST)
      producer = await txn.end(producer, how)
      await txn.describe(producer)
      await txn.producers()
      await txn.fetch()
      await txn.fetch({ partition: 1 })
      await txn.offsetAt(LATEST)
    }
    await txn.fetch({ isolationLevel: 0 })
  }),

  ...inBothProtocols('the oldest open transaction holds readers up', async (txn) => {
    const [a, b, c] = [await txn.start('a'), await txn.start('b'), await txn.start('c')]
    await txn.write(a)
    await txn.write(b)
    await txn.write(c)
    await produce(txn.world, txn.topic, batchOf([{ value: 'plain', timestamp: txn.startMs + 100 }]))
    await txn.write(a)
    for (const time of [0, 50, LARGEST_TIMESTAMP]) await txn.offsetAt(time)
    await txn.end(b, 'abort')
    await txn.fetch()
    await txn.fetch({ from: 2 })
    await txn.end(a, 'abort')
    await txn.fetch()
    await txn.offsetAt(50)
    await txn.end(c, 'commit')
    await txn.offsetAt(50)
    for (const from of [0, 5, 6, 7, 8, 9]) await txn.fetch({ from })
    await txn.fetch({ partitionMaxBytes: 1 })
  }),

  ...inBothProtocols('an end that is repeated, contradicted or late', async (txn) => {
    for (const [how, other] of [
      ['commit', 'abort'],
      ['abort', 'commit'],
    ] as const) {
      const producer = await txn.start(how)
      await txn.write(producer)
      const next = await txn.end(producer, how)
      await txn.end(producer, how)
      await txn.end(producer, other)
      await txn.write(next)
      await txn.end(producer, other)
      await txn.describe(producer)
    }
  }),

  ...inBothProtocols('an end with nothing open', async (txn) => {
    let producer = await txn.start()
    await txn.end(producer, 'commit')
    const first = producer
    producer = await txn.end(producer, 'abort')
    await txn.describe(producer)
    await txn.end(first, 'abort')
    await txn.write(producer)
    producer = await txn.end(producer, 'commit')
    await txn.end(producer, 'commit')
    producer = await txn.end(producer, 'abort')
    await txn.describe(producer)
    await txn.end(producer, 'commit')
    await txn.fetch()
  }),

  ...inBothProtocols('a transaction that times out is aborted', async (txn) => {
    const timedOut = async (id: string): Promise<TxnProducer> => {
      const producer = await txn.start(id, 1)
      await txn.add(producer)
      await txn.untilComplete(producer)
      return producer
    }
    const producer = await timedOut('a')
    await txn.describe(producer)
    await txn.fetch()
    await tryEverything(txn, producer)
    const continued = await txn.init(await timedOut('b'))
    await txn.describe(continued)
  }),
]

const fencing = [
  ...inBothProtocols('a new producer fences the old one and aborts its transaction', async (txn) => {
    const old = await txn.start()
    await txn.write(old)
    await txn.writeOffset(old, 5)
    const current = await txn.start()
    await txn.describe(current)
    await txn.fetch()
    await txn.groupOffset()
    await tryEverything(txn, old)
    for (const version of [3, 4]) await txn.init(old, { version })
    await txn.write(current)
    await tryEverything(txn, old)
    await txn.end(current, 'commit')
    await txn.fetch()
  }),

  ...inBothProtocols('a new producer fences an idle one', async (txn) => {
    const first = await txn.start()
    await txn.write(first)
    const old = await txn.end(first, 'commit')
    await txn.start()
    await tryEverything(txn, old)
    await txn.init(old)
  }),

  transactionScenario('a producer asks for its next epoch', async (txn) => {
    const first = await txn.start()
    const second = await txn.init(first)
    await txn.init(first)
    const third = await txn.init(second)
    await txn.init(first)
    await txn.init(inEpoch(third, 9))
    await txn.init({ ...third, producerId: STRANGER_ID })
    await txn.init({ ...third, transactionalId: `${txn.topic}-forgotten` })
  }),

  ...inBothProtocols('a producer asks for its next epoch during its transaction', async (txn) => {
    const first = await txn.start()
    await txn.write(first)
    const second = await txn.init(first)
    await txn.init(first)
    await txn.describe(second)
    await txn.fetch()
  }),

  transactionScenario(
    'a fenced producer asks for an epoch during the transaction of its successor',
    async (txn) => {
      const old = await txn.start()
      const current = await txn.start()
      await txn.write(current)
      await txn.init(old)
      await txn.describe(current)
      await txn.end(current, 'commit')
    },
  ),

  ...inBothProtocols('a write after the end of its transaction', async (txn) => {
    const producer = await txn.start()
    await txn.write(producer)
    await txn.end(producer, 'commit')
    await txn.produce(producer, { sequence: 0 })
    for (const partition of [0, 1]) await txn.produce(producer, { partition })
    await txn.sendOffset(producer, 1)
    await txn.fetch()
  }),
]

const badInput = [
  transactionScenario('bad requests for a producer id', async (txn) => {
    for (const timeoutMs of [TIMEOUT_MAX_MS + 1, 0, -1]) await txn.start('a', timeoutMs)
    const producer = await txn.start('a', TIMEOUT_MAX_MS)
    await txn.init({ transactionalId: '', producerId: -1, producerEpoch: -1 })
    await txn.init({ ...producer, producerId: -1 })
    await txn.init(inEpoch(producer, -1))
    await txn.init({ ...producer, producerId: -1, producerEpoch: -1 }, { version: 0 })
    await txn.describe(producer)
  }),

  ...inBothProtocols('unknown producers', async (txn) => {
    const producer = await txn.start()
    await tryEverything(txn, { ...producer, transactionalId: 'unknown' })
    await tryEverything(txn, { ...producer, producerId: STRANGER_ID })
    await tryEverything(txn, inEpoch(producer, 7))
    await tryEverything(txn, { ...producer, transactionalId: '' })
    await txn.fetch()
  }),

  transactionScenario('a write to a partition that was not added', async (txn) => {
    const producer = await txn.start()
    for (const version of [3, 10, 11]) await txn.produce(producer, { version })
    await txn.add(producer, [1])
    for (const version of [3, 10, 11]) await txn.produce(producer, { version })
    for (const version of [0, 3, 4]) await txn.sendOffset(producer, 1, {}, version)
    await txn.produce(producer, { partition: 1 })
    await txn.fetch()
  }),

  transactionScenario('partitions that do not exist', async (txn) => {
    const producer = await txn.start()
    await txn.add(producer, [0, 2])
    await txn.add(producer, [-1])
    await txn.add(producer, [0], { name: 'unknown' })
    await txn.produce(producer, { partition: 2, version: 12 })
    await txn.producers(2)
    await txn.producers(0, 'unknown')
    await txn.producers(0, 'not a name')
    await txn.describe(producer)
    await txn.add(producer, [])
    await txn.describe(producer)
    await txn.end(producer, 'commit')
  }),

  ...inBothProtocols('sequences in transactions', async (txn) => {
    let producer = await txn.start()
    await txn.add(producer, [0, 1])
    await txn.produce(producer, { partition: 1, sequence: 3 })
    await txn.produce(producer)
    await txn.produce(producer, { sequence: 0 })
    await txn.produce(producer, { sequence: 2 })
    producer = await txn.end(producer, 'commit')
    await txn.add(producer)
    await txn.produce(producer, { sequence: 5 })
    await txn.produce(producer)
  }),

  ...inBothProtocols('batches that do not fit their request or transaction', async (txn) => {
    const producer = await txn.start()
    await txn.add(producer)
    await txn.produce(producer, { transactionalId: null })
    await txn.produce(producer, { acks: 1 })
    await txn.produce(producer)
    await txn.produce(producer, { isTransactional: false })
    await txn.produce(producer, { isTransactional: false, transactionalId: null })
    await txn.produce(inEpoch(producer, 1))
    await txn.fetch({ isolationLevel: 0 })
  }),
]

const groupOffsets = [
  ...inBothProtocols('offsets count when their transaction commits', async (txn) => {
    let producer = await txn.start()
    for (const [offset, how] of [
      [5, 'commit'],
      [7, 'abort'],
    ] as const) {
      await txn.writeOffset(producer, offset)
      await txn.describe(producer)
      await txn.groupOffset()
      producer = await txn.end(producer, how)
      await txn.groupOffset()
    }
  }),

  ...inBothProtocols('of two commits the later one wins, whichever ends first', async (txn) => {
    const [a, b] = [await txn.start('a'), await txn.start('b')]
    await txn.writeOffset(a, 1)
    await txn.writeOffset(b, 2)
    const next = await txn.end(b, 'commit')
    await txn.groupOffset()
    await txn.end(a, 'commit')
    await txn.groupOffset()
    await txn.writeOffset(next, 3)
    const partitions = [{ partitionIndex: 0, committedOffset: 4, committedMetadata: '' }]
    await txn.world.connection.request('OffsetCommit', 8, {
      groupId: txn.groupId,
      topics: [{ name: txn.topic, partitions }],
    })
    await txn.end(next, 'commit')
    await txn.groupOffset()
  }),

  ...inBothProtocols('offsets of members and strangers', async (txn) => {
    const { groupId, world } = txn
    const producer = await txn.start()
    await txn.addOffsets(producer)
    await txn.sendOffset(producer, 1, { memberId: 'stranger', generationId: 1 })
    const { memberId, generationId } = await world.connection.request('JoinGroup', 5, {
      groupId,
      memberId: '',
      groupInstanceId: 'one',
      sessionTimeoutMs: TIMEOUT_MS,
      rebalanceTimeoutMs: TIMEOUT_MS,
      protocolType: 'test',
      protocols: [{ name: 'test', metadata: Buffer.alloc(0) }],
    })
    const member = { memberId, generationId }
    await txn.sendOffset(producer, 2, member)
    await world.connection.request('SyncGroup', 3, { groupId, ...member, assignments: [] })
    await txn.sendOffset(producer, 3, { ...member, generationId: generationId + 1 })
    await txn.sendOffset(producer, 4, { ...member, memberId: 'stranger' })
    await txn.sendOffset(producer, 5, { ...member, memberId: 'stranger', groupInstanceId: 'one' })
    await txn.sendOffset(producer, 6, { ...member, groupInstanceId: 'one' })
    await txn.sendOffset(producer, 7)
    await txn.end(producer, 'commit')
    await txn.groupOffset()
  }),

  transactionScenario('bad offsets', async (txn) => {
    const producer = await txn.start()
    const at = (name: string, partitionIndex: number, committedMetadata = '') => ({
      topics: [{ name, partitions: [{ partitionIndex, committedOffset: 1, committedMetadata }] }],
    })
    await txn.addOffsets(producer)
    await txn.sendOffset(producer, 1, at('unknown', 0))
    await txn.sendOffset(producer, 1, at(txn.topic, 2))
    await txn.sendOffset(producer, 1, at(txn.topic, 0, 'x'.repeat(5000)))
    await txn.addOffsets(producer, 3, '')
    await txn.sendOffset(producer, 1, { groupId: '' })
    await txn.end(producer, 'abort')
  }),

  transactionScenario('a group that has only offsets of a transaction', async (txn) => {
    const { groupId, world } = txn
    const describeGroup = async (): Promise<void> => {
      const { groups } = await world.connection.request('DescribeGroups', 6, { groups: [groupId] })
      txn.note('group', groups[0]!.errorCode, groups[0]!.groupState)
    }
    const producer = await txn.start()
    await txn.writeOffset(producer, 1)
    await describeGroup()
    await txn.end(producer, 'abort')
    await describeGroup()
    await txn.writeOffset(producer, 2)
    const { results } = await world.connection.request('DeleteGroups', 2, { groupsNames: [groupId] })
    txn.note('delete the group', results[0]!.errorCode)
    await txn.end(producer, 'commit')
    await txn.groupOffset()
  }),
]

const forBrokersAndTools = [
  transactionScenario('brokers verify and add partitions for several producers', async (txn) => {
    const [a, b, old] = [await txn.start('a'), await txn.start('b'), await txn.start('c')]
    await txn.start('c')
    const all = [a, b, old, { ...a, transactionalId: 'unknown' }]
    await txn.add(a)
    for (const version of [4, 5]) await txn.addForBroker(all, true, version)
    await txn.addForBroker(all, false)
    await txn.addForBroker(all, true)
    await txn.describe(b)
  }),

  transactionScenario('markers', async (txn) => {
    await txn.start()
    const producer = await txn.start()
    await txn.write(producer)
    await txn.marker(inEpoch(producer, 0))
    await txn.marker(producer, { transactionVersion: 2 }, 2)
    await txn.marker(producer, { coordinatorEpoch: 5 })
    await txn.marker(producer, { coordinatorEpoch: 4 })
    await txn.marker(producer, { coordinatorEpoch: 5 })
    await txn.marker(inEpoch(producer, 2), { coordinatorEpoch: 5, transactionVersion: 2 }, 2)
    await txn.marker({ ...producer, producerId: STRANGER_ID }, { transactionResult: true })
    await txn.marker(producer, { topics: [{ name: txn.topic, partitionIndexes: [2] }] })
    await txn.producers()
    await txn.fetch()
    await txn.marker({ ...producer, producerId: -1, producerEpoch: -1 })
  }),

  transactionScenario(
    'a marker of the newer protocol is repeated',
    async (txn) => {
      const producer = await txn.start()
      await txn.write(producer)
      for (let count = 0; count < 2; count++)
        await txn.marker(inEpoch(producer, 1), { transactionVersion: 2 }, 2)
      await txn.fetch()
    },
    'newer',
  ),

  transactionScenario('transactions are listed by state, producer, duration and pattern', async (txn) => {
    const [, open, done] = [await txn.start('empty'), await txn.start('open'), await txn.start('done')]
    await txn.write(open)
    await txn.write(done)
    await txn.end(done, 'commit')
    await txn.list('all', {}, 0)
    await txn.list('by state', { stateFilters: ['Ongoing', 'Empty', 'Dead', 'PrepareEpochFence'] })
    await txn.list('by unknown states', { stateFilters: ['ongoing'] })
    await txn.list('by producer', { producerIdFilters: [done.producerId, STRANGER_ID] })
    await txn.list('older than an hour', { durationFilter: 3_600_000 }, 1)
    for (const pattern of ['.*-(open|done)', 'open', '', '(', '(?i).*OPEN', String.raw`(a)\1`])
      await txn.list(`by pattern '${pattern}'`, { transactionalIdPattern: pattern })
    for (const transactionalId of ['unknown', '']) await txn.describe({ transactionalId })
  }),

  transactionScenario('coordinators are found, and the version of transactions is 2', async (txn) => {
    const { connection } = txn.world
    const one = await connection.request('FindCoordinator', 1, { key: 'a', keyType: 1 })
    txn.note('one', one.errorCode, one.nodeId)
    const { coordinators } = await connection.request('FindCoordinator', 6, {
      coordinatorKeys: ['a', ''],
      keyType: 1,
    })
    for (const { key, errorCode, nodeId } of coordinators) txn.note('several', errorCode, key, nodeId)
    const versions = await connection.request('ApiVersions', 4, {
      clientSoftwareName: 'a',
      clientSoftwareVersion: '1',
    })
    const feature = versions.finalizedFeatures.find(({ name }) => name === 'transaction.version')
    txn.note('feature', ErrorCode.NONE, feature)
  }),
]

export const transactions = [...lifeCycle, ...fencing, ...badInput, ...groupOffsets, ...forBrokersAndTools]
