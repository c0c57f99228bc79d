/**
 * The records of a share group (KIP-932). Types 10, 11 and 14 are Kafka's. Its types 12 and 13, the target assignment, are not
 * needed, because nothing is revoked. Kafka keeps the state of share-partitions in another topic.
 */
import { defineRecord } from '../schema/define-record.ts'
import {
  array,
  bytes,
  clampedInt64,
  int32,
  int64,
  int8,
  leaderEpoch,
  offset,
  string,
  struct,
  uuid,
} from '../schema/field.ts'

const memberKey = { groupId: string(), memberId: string() }

const memberMetadata = defineRecord({
  key: 10,
  name: 'ShareGroupMemberMetadata',
  versions: '0',
  keyFields: memberKey,
  fields: {
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    subscribedTopicNames: array(string()),
  },
})

const metadata = defineRecord({
  key: 11,
  name: 'ShareGroupMetadata',
  versions: '0',
  keyFields: { groupId: string() },
  fields: {
    epoch: int32(),
    /** A hash of the subscribed topics. It is clamped when decoded, because hashes written by Kafka use all 64 bits. */
    metadataHash: clampedInt64({ default: 0 }),
  },
})

const currentAssignment = defineRecord({
  key: 14,
  name: 'ShareGroupCurrentMemberAssignment',
  versions: '0',
  keyFields: memberKey,
  fields: {
    memberEpoch: int32(),
    previousMemberEpoch: int32(),
    /** Always 0, which means stable. */
    state: int8({ default: 0 }),
    assignedPartitions: array(struct({ topicId: uuid(), partitions: array(int32()) })),
  },
})

const topic = defineRecord({
  key: 1000,
  name: 'ShareGroupTopic',
  versions: '0',
  keyFields: { groupId: string(), topicId: uuid() },
  fields: {
    /** How many partitions the topic had when the group subscribed to it. The group reads later ones from their beginning. */
    initialPartitionCount: int32(),
    /** Empty if an earlier release wrote the record. A record with a name outlives its topic, and applies to the next one of that name. */
    name: string({ tag: 10_000, default: '', ignorable: true }),
  },
})

const partitionState = defineRecord({
  key: 1001,
  name: 'ShareGroupPartitionState',
  versions: '0',
  keyFields: { groupId: string(), topicId: uuid(), partition: int32() },
  /** The fields that WriteShareState also has mean the same there. */
  fields: {
    stateEpoch: int64(),
    /** The epoch of the last leader that has loaded the state; −1 if none has. */
    leaderEpoch: leaderEpoch(),
    /** The partition's leader epoch when the offsets were stored; −1 if they are valid in any epoch. */
    writtenLeaderEpoch: leaderEpoch(),
    sequence: int64(),
    startOffset: offset(),
    discardedCount: int64(),
    /** Three varints for each state batch. See docs/internals/record-layouts.md. */
    packedBatches: bytes(),
  },
})

export const shareGroupRecords = [memberMetadata, metadata, currentAssignment, topic, partitionState] as const
