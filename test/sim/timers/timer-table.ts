/** The timers of `docs/reference/shards.md` that a client can observe: how to start each, and how to see that it has fired. */
import { assert } from '@millrace/base'
import { AcknowledgeType, encodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder, readRecords } from '@millrace/record'
import { batchOf } from '../../../packages/partition/test/support/batches.ts'
import { sleep } from '../rude/stage.ts'
import type { TimerClient } from './timer-client.ts'

type HasFired = () => Promise<boolean>

export interface Timer {
  readonly name: string
  /** The earliest and the latest time after `start` at which it may fire. Periodic checks cause the difference. */
  readonly firesMs: readonly [number, number]
  readonly topicConfig?: Readonly<Record<string, string>>
  /** Returns when the timer has just started. */
  start(client: TimerClient): Promise<HasFired>
}

const TIMEOUT_MS = 12_000
const LONG_MS = 300_000
const CHECK_MS = 500
const OFFSETS_CHECK_MS = 5000
const REPLICA_LAG_MS = 30_000
const OFFSETS_RETENTION_MS = 60_000
/** The cleaner drops no tombstone until the ISR has been complete for this long. */
const ISR_STABLE_MS = 10_000
const EXACT = [TIMEOUT_MS, TIMEOUT_MS] as const

export const TIMER_SETTINGS = {
  'producer.id.expiration.ms': TIMEOUT_MS,
  'transactional.id.expiration.ms': TIMEOUT_MS,
  'transaction.remove.expired.transaction.cleanup.interval.ms': TIMEOUT_MS,
  'offsets.retention.minutes': OFFSETS_RETENTION_MS / 60_000,
  'offsets.retention.check.interval.ms': OFFSETS_CHECK_MS,
  'group.consumer.min.session.timeout.ms': TIMEOUT_MS,
  'group.consumer.session.timeout.ms': TIMEOUT_MS,
  'group.share.min.session.timeout.ms': TIMEOUT_MS,
  'group.share.session.timeout.ms': TIMEOUT_MS,
  'group.share.min.record.lock.duration.ms': TIMEOUT_MS,
  'group.share.record.lock.duration.ms': TIMEOUT_MS,
  'group.reconnect.timeout.ms': TIMEOUT_MS - 3000,
  'group.initial.rebalance.delay.ms': 500,
  'log.retention.check.interval.ms': CHECK_MS,
  'log.cleaner.backoff.ms': CHECK_MS,
  'replica.lag.time.max.ms': REPLICA_LAG_MS,
}

async function initProducer(client: TimerClient, transactionalId: string | null) {
  const request = { transactionalId, transactionTimeoutMs: TIMEOUT_MS, producerId: -1, producerEpoch: -1 }
  const { producerId, producerEpoch } = await client.ask('InitProducerId', request)
  return { producerId, producerEpoch }
}

async function transactionState(client: TimerClient): Promise<string> {
  const request = { transactionalIds: [client.target.key] }
  const { transactionStates } = await client.ask(
    'DescribeTransactions',
    request,
    ErrorCode.TRANSACTIONAL_ID_NOT_FOUND,
  )
  return transactionStates[0]!.errorCode === ErrorCode.NONE ? transactionStates[0]!.transactionState : 'Dead'
}

async function joinClassic(client: TimerClient, sessionTimeoutMs: number, rebalanceTimeoutMs: number) {
  const { key: groupId, topic } = client.target
  const protocols = [{ name: 'range', metadata: encodeConsumerSubscription({ topics: [topic] }) }]
  const request = {
    groupId,
    memberId: '',
    sessionTimeoutMs,
    rebalanceTimeoutMs,
    protocolType: 'consumer',
    protocols,
  }
  const { memberId, generationId } = await client.ask('JoinGroup', request)
  return { groupId, memberId, generationId }
}

async function joinAndSync(client: TimerClient, sessionTimeoutMs: number): Promise<void> {
  await client.ask('SyncGroup', {
    ...(await joinClassic(client, sessionTimeoutMs, LONG_MS)),
    assignments: [],
  })
}

/** It also requires that ListGroups names the group exactly once. */
async function isClassicGroupEmpty(client: TimerClient): Promise<boolean> {
  const { key } = client.target
  const listed = (await client.ask('ListGroups', {})).groups.filter(({ groupId }) => groupId === key)
  assert(listed.length === 1, `${key} is listed ${listed.length} times`)
  return listed[0]!.groupState === 'Empty'
}

function shareHeartbeat(client: TimerClient, memberEpoch: number) {
  const { key: groupId, topic } = client.target
  return client.ask('ShareGroupHeartbeat', {
    groupId,
    memberId: 'member',
    memberEpoch,
    subscribedTopicNames: [topic],
  })
}

/** Opens a share session, and acquires one record. */
async function acquireRecord(client: TimerClient) {
  const { key: groupId, topicId, partition: partitionIndex } = client.target
  let joined = await shareHeartbeat(client, 0)
  while ((joined.assignment?.topicPartitions.length ?? 0) === 0) {
    await sleep(client.env, 100)
    joined = await shareHeartbeat(client, joined.memberEpoch)
  }
  await client.produce('job')
  let shareSessionEpoch = 0
  const session = (acknowledgementBatches: object[]) => ({
    groupId,
    memberId: 'member',
    shareSessionEpoch: shareSessionEpoch++,
    topics: [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }],
  })
  /** @returns the record's delivery count; 0 if it is not available */
  const fetch = async (): Promise<number> => {
    const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1000, maxRecords: 1, batchSize: 1 }
    const { responses } = await client.ask('ShareFetch', { ...session([]), ...limits })
    return responses[0]!.partitions[0]!.acquiredRecords[0]?.deliveryCount ?? 0
  }
  const accept = async (): Promise<number> => {
    const request = session([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [AcknowledgeType.ACCEPT] }])
    const { responses } = await client.ask('ShareAcknowledge', request, ErrorCode.INVALID_RECORD_STATE)
    return responses[0]!.partitions[0]!.errorCode
  }
  while ((await fetch()) === 0) await sleep(client.env, 100)
  return { fetch, accept }
}

/** Writes a record for each value, all with one key. @returns whether compaction has removed the first */
async function writeAndWatchFirst(
  client: TimerClient,
  values: readonly (string | null)[],
): Promise<HasFired> {
  const { topic, partition } = client.target
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  const nowMs = Math.floor(client.env.clock.wallMs())
  for (const value of values) builder.tryAppend(nowMs, 'compacted', value)
  builder.tryAppend(nowMs, 'other', 'stays')
  await client.produceBatch(builder.build())
  return async () => {
    const topics = [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1000 }] }]
    const { responses } = await client.ask('Fetch', { maxWaitMs: 0, minBytes: 1, maxBytes: 1000, topics })
    const bytes = Buffer.from(responses[0]!.partitions[0]!.records!)
    if (bytes.length === 0) return false
    const [first] = readRecords(bytes, { maxDecompressedBytes: 1000 })
    return first.offset > 0
  }
}

const COMPACTED = { 'cleanup.policy': 'compact', 'segment.ms': '1000' }

const producerTimers: readonly Timer[] = [
  {
    name: 'producer.id.expiration.ms',
    firesMs: [TIMEOUT_MS, TIMEOUT_MS + CHECK_MS],
    async start(client) {
      const { topic: name, partition } = client.target
      await client.produce('x', { ...(await initProducer(client, null)), baseSequence: 0 })
      return async () => {
        const { topics } = await client.ask('DescribeProducers', {
          topics: [{ name, partitionIndexes: [partition] }],
        })
        return topics[0]!.partitions[0]!.activeProducers.length === 0
      }
    },
  },
  {
    name: 'transactional.id.expiration.ms',
    firesMs: [TIMEOUT_MS, 2 * TIMEOUT_MS],
    async start(client) {
      await initProducer(client, client.target.key)
      return async () => (await transactionState(client)) === 'Dead'
    },
  },
  {
    name: 'transaction.timeout.ms',
    firesMs: EXACT,
    async start(client) {
      const { key, topic: name, partition } = client.target
      const { producerId, producerEpoch } = await initProducer(client, key)
      await client.ask('AddPartitionsToTxn', {
        v3AndBelowTransactionalId: key,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name, partitions: [partition] }],
      })
      return async () => (await transactionState(client)) !== 'Ongoing'
    },
  },
  {
    name: 'the rejection that lets an unknown producer resume',
    firesMs: EXACT,
    async start(client) {
      const batch = batchOf(['x'], { ...(await initProducer(client, null)), baseSequence: 5 })
      const retriable = ErrorCode.NOT_ENOUGH_REPLICAS
      assert(
        (await client.produceBatch(batch, retriable)) === retriable,
        'an empty log took a later batch at once',
      )
      return async () => {
        await sleep(client.env, TIMEOUT_MS)
        return (await client.produceBatch(batch)) === ErrorCode.NONE
      }
    },
  },
]

const groupTimers: readonly Timer[] = [
  {
    name: 'offsets.retention.minutes',
    firesMs: [OFFSETS_RETENTION_MS, OFFSETS_RETENTION_MS + OFFSETS_CHECK_MS],
    async start(client) {
      const { key: groupId, topic: name, partition: partitionIndex } = client.target
      const topics = [{ name, partitions: [{ partitionIndex, committedOffset: 1 }] }]
      await client.ask('OffsetCommit', { groupId, generationIdOrMemberEpoch: -1, memberId: '', topics })
      return async () => (await client.ask('OffsetFetch', { groupId, topics: null })).topics.length === 0
    },
  },
  {
    name: 'session.timeout.ms',
    firesMs: EXACT,
    async start(client) {
      await joinAndSync(client, TIMEOUT_MS)
      return () => isClassicGroupEmpty(client)
    },
  },
  {
    name: 'the rebalance timeout',
    firesMs: EXACT,
    async start(client) {
      const member = await joinClassic(client, LONG_MS, TIMEOUT_MS)
      return async () => (await client.ask('Heartbeat', member, ErrorCode.UNKNOWN_MEMBER_ID)).errorCode !== 0
    },
  },
  {
    name: 'group.initial.rebalance.delay.ms',
    firesMs: [500, 500],
    start: async (client) => async () => (await joinClassic(client, LONG_MS, LONG_MS)).generationId === 1,
  },
  {
    name: 'group.reconnect.timeout.ms',
    firesMs: EXACT,
    async start(client) {
      await client.ask('ApiVersions', {
        clientSoftwareName: 'apache-kafka-java',
        clientSoftwareVersion: '4.2.0',
      })
      await joinAndSync(client, LONG_MS)
      await sleep(client.env, TIMEOUT_MS)
      client.disconnect()
      return () => isClassicGroupEmpty(client)
    },
  },
  {
    name: 'group.consumer.session.timeout.ms',
    firesMs: EXACT,
    async start(client) {
      const { key: groupId, topic } = client.target
      const fields = { rebalanceTimeoutMs: LONG_MS, subscribedTopicNames: [topic], topicPartitions: [] }
      await client.ask('ConsumerGroupHeartbeat', { groupId, memberId: 'member', memberEpoch: 0, ...fields })
      return async () =>
        (await client.ask('ConsumerGroupDescribe', { groupIds: [groupId] })).groups[0]!.members.length === 0
    },
  },
  {
    name: 'group.share.session.timeout.ms',
    firesMs: EXACT,
    async start(client) {
      await shareHeartbeat(client, 0)
      const groupIds = [client.target.key]
      return async () =>
        (await client.ask('ShareGroupDescribe', { groupIds })).groups[0]!.members.length === 0
    },
  },
  {
    name: 'group.share.record.lock.duration.ms, and the delivery count',
    firesMs: EXACT,
    async start(client) {
      const { fetch } = await acquireRecord(client)
      return async () => (await fetch()) === 2
    },
  },
  {
    name: 'an expired lock that is acknowledged late',
    firesMs: [2 * TIMEOUT_MS, 2 * TIMEOUT_MS],
    async start(client) {
      const { accept } = await acquireRecord(client)
      return async () => {
        await sleep(client.env, 2 * TIMEOUT_MS)
        return (await accept()) === ErrorCode.INVALID_RECORD_STATE
      }
    },
  },
]

const logTimers: readonly Timer[] = [
  {
    name: 'fetch.max.wait.ms',
    firesMs: EXACT,
    async start(client) {
      const { topic, partition } = client.target
      const topics = [{ topic, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1000 }] }]
      await client.produce('too little')
      return async () => {
        await client.ask('Fetch', { maxWaitMs: TIMEOUT_MS, minBytes: 1000, maxBytes: 1000, topics })
        return true
      }
    },
  },
  {
    name: 'retention.ms',
    firesMs: [TIMEOUT_MS, TIMEOUT_MS + CHECK_MS],
    topicConfig: { 'retention.ms': String(TIMEOUT_MS) },
    async start(client) {
      await client.produce('x')
      return async () => (await client.listOffset(-2)) === 1
    },
  },
  {
    name: 'min.compaction.lag.ms and max.compaction.lag.ms',
    firesMs: [TIMEOUT_MS, TIMEOUT_MS + 2 * CHECK_MS],
    topicConfig: {
      ...COMPACTED,
      'min.compaction.lag.ms': String(TIMEOUT_MS),
      'max.compaction.lag.ms': String(TIMEOUT_MS),
    },
    start: (client) => writeAndWatchFirst(client, ['old', 'new']),
  },
  {
    name: 'delete.retention.ms',
    firesMs: [TIMEOUT_MS, TIMEOUT_MS + ISR_STABLE_MS + 2 * CHECK_MS],
    topicConfig: { ...COMPACTED, 'max.compaction.lag.ms': '1000', 'delete.retention.ms': String(TIMEOUT_MS) },
    start: (client) => writeAndWatchFirst(client, [null]),
  },
]

export const SINGLE_BROKER_TIMERS: readonly Timer[] = [...producerTimers, ...groupTimers, ...logTimers]

/** It needs a follower that has stopped fetching. Until it fires, the leader's high watermark is below its log's end. */
export const REPLICA_LAG_TIMER: Timer = {
  name: 'replica.lag.time.max.ms',
  firesMs: [REPLICA_LAG_MS, REPLICA_LAG_MS + 1000],
  async start(client) {
    await client.produce('x')
    return async () => (await client.listOffset(-1)) === 1
  },
}
