/**
 * Creates a topic with records, a group of each protocol with a member and offsets, an empty share group and an open
 * transaction, so that fuzzed requests get past the first look-up.
 */
import { offset, type Uuid } from '@millrace/base'
import { Admin } from '@millrace/client'
import { encodeConsumerAssignment, encodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { RawConnection } from '../../rig/raw-connection.ts'
import { joinAlone } from '../../rig/raw-member.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import { createEmptyShareGroup, joinShareGroup } from './share-requests.ts'
import type { Ports } from './target.ts'

export interface RealMember {
  readonly groupId: string
  readonly memberId: string
  /** In a classic group, the generation. */
  readonly memberEpoch: number
}

export interface RealThings {
  readonly ports: Ports
  readonly clusterId: string
  readonly topic: string
  readonly topicId: Uuid
  readonly classicMember: RealMember
  readonly consumerMember: RealMember
  readonly shareMember: RealMember
  readonly emptyShareGroup: { readonly groupId: string; readonly stateEpoch: number }
  readonly subscription: Uint8Array
  readonly batch: Uint8Array
  /** The transaction's id is the topic's name. */
  readonly producerId: number
  readonly producerEpoch: number
}

const PARTITIONS = 16

/** @param name for the topic and the group: new ones each time, because requests ruin the old */
export async function createRealThings(ports: Ports, name: string): Promise<RealThings> {
  await using admin = new Admin({ bootstrap: `127.0.0.1:${ports.broker}`, apiTimeoutMs: WAIT_MS })
  const [created] = await admin.createTopics([{ name, partitions: PARTITIONS }])
  const { clusterId } = await admin.describeCluster()
  // A commit waits until the group's coordinator can write.
  const consumerGroupId = `${name}-consumer`
  for (const groupId of [name, consumerGroupId])
    await admin.alterGroupOffsets(groupId, [{ topic: name, partition: 0, offset: 0 }])
  using connection = await RawConnection.open(ports.broker, 'kafka')
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  builder.tryAppend(Date.now(), 'key', 'value')
  const batch = builder.build()
  const indexes = Array.from({ length: PARTITIONS }, (_, index) => index)
  const topicData = [{ name, partitionData: indexes.map((index) => ({ index, records: batch })) }]
  await connection.request('Produce', 7, { transactionalId: null, acks: 1, timeoutMs: WAIT_MS, topicData })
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
  // Only a group with a readable assignment can change its protocol. Readers skip the padding.
  const assignment = Buffer.concat(
    [encodeConsumerAssignment({ assignedPartitions: [{ topic: name, partitions: indexes }] })],
    10_000,
  )
  const assignments = [{ memberId, assignment }]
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
  const topic = { topic: name, topicId: created!.topicId }
  return {
    ...transaction,
    ...topic,
    ports,
    clusterId: clusterId ?? '',
    classicMember: { ...member, memberEpoch: generationId },
    consumerMember: await joinAlone(connection, consumerGroupId, [name]),
    shareMember: await joinShareGroup(connection, `${name}-share`, name),
    emptyShareGroup: await createEmptyShareGroup(connection, `${name}-empty`, topic, PARTITIONS),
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
