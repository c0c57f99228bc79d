/**
 * Creates a topic with records, a group with a member and offsets, and an open transaction, so that fuzzed requests get past the first
 * look-up.
 */
import { offset, type Uuid } from '@millrace/base'
import { Admin } from '@millrace/client'
import { encodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { RawConnection } from '../../rig/raw-connection.ts'
import type { Ports } from './target.ts'

export interface RealThings {
  readonly ports: Ports
  readonly clusterId: string
  readonly topic: string
  readonly topicId: Uuid
  readonly groupId: string
  readonly memberId: string
  readonly generationId: number
  readonly subscription: Uint8Array
  readonly batch: Uint8Array
  /** The transaction's id is the group's name. */
  readonly producerId: number
  readonly producerEpoch: number
}

const PARTITIONS = 16

/** @param name for the topic and the group: new ones each time, because requests ruin the old */
export async function createRealThings(ports: Ports, name: string): Promise<RealThings> {
  await using admin = new Admin({ bootstrap: `127.0.0.1:${ports.broker}`, apiTimeoutMs: 30_000 })
  const [created] = await admin.createTopics([{ name, partitions: PARTITIONS }])
  const { clusterId } = await admin.describeCluster()
  // A commit waits until the group's coordinator can write.
  await admin.alterGroupOffsets(name, [{ topic: name, partition: 0, offset: 0 }])
  using connection = await RawConnection.open(ports.broker, 'kafka')
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  builder.tryAppend(Date.now(), 'key', 'value')
  const batch = builder.build()
  const indexes = Array.from({ length: PARTITIONS }, (_, index) => index)
  const topicData = [{ name, partitionData: indexes.map((index) => ({ index, records: batch })) }]
  await connection.request('Produce', 7, { transactionalId: null, acks: 1, timeoutMs: 10_000, topicData })
  const subscription = encodeConsumerSubscription({ topics: [name] })
  const { memberId, generationId } = await connection.request('JoinGroup', 3, {
    groupId: name,
    memberId: '',
    sessionTimeoutMs: 300_000,
    rebalanceTimeoutMs: 300_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: subscription }],
  })
  const member = { groupId: name, memberId }
  const assignments = [{ memberId, assignment: Buffer.alloc(10_000) }]
  const { errorCode } = await connection.request('SyncGroup', 2, { ...member, generationId, assignments })
  if (errorCode !== ErrorCode.NONE) throw new Error(`a new group got the error ${errorCode}`)
  const partitions = indexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: offset(1),
    committedMetadata: 'm'.repeat(4000),
  }))
  await connection.request('OffsetCommit', 7, {
    ...member,
    generationIdOrMemberEpoch: generationId,
    topics: [{ name, partitions }],
  })
  const transaction = await openTransaction(admin, connection, name)
  return {
    ...transaction,
    ports,
    clusterId: clusterId ?? '',
    topic: name,
    topicId: created!.topicId,
    ...member,
    generationId,
    subscription,
    batch,
  }
}

async function openTransaction(admin: Admin, connection: RawConnection, name: string) {
  // This waits until the coordinator exists, and has room for the id.
  await admin.fenceProducers([name])
  const asked = { transactionalId: name, transactionTimeoutMs: 900_000 }
  const { errorCode, producerId, producerEpoch } = await connection.request('InitProducerId', 3, asked)
  if (errorCode !== ErrorCode.NONE) throw new Error(`a new transactional id got the error ${errorCode}`)
  await connection.request('AddOffsetsToTxn', 3, {
    transactionalId: name,
    producerId,
    producerEpoch,
    groupId: name,
  })
  return { producerId, producerEpoch }
}
