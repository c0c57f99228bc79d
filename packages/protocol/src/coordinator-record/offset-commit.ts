import { NO_LEADER_EPOCH, NO_TIMESTAMP, ZERO_UUID } from '@millrace/base'
import { int32, leaderEpoch, offset, string, timestampMs, uuid } from '../schema/field.ts'
import { defineRecord } from '../schema/define-record.ts'

const keyFields = { group: string(), topic: string(), partition: int32() }

/** A committed offset of Kafka before 0.9.1. Read as an `OffsetCommit`, never written. */
export const legacyOffsetCommit = defineRecord({
  key: 0,
  name: 'LegacyOffsetCommit',
  versions: '0',
  flexible: '1+',
  keyFields,
  fields: { offset: offset(), metadata: string(), commitTimestamp: timestampMs() },
})

export const offsetCommit = defineRecord({
  key: 1,
  name: 'OffsetCommit',
  versions: '0-4',
  flexible: '4+',
  keyFields,
  fields: {
    offset: offset(),
    /** Leader epoch of the last consumed record. */
    leaderEpoch: leaderEpoch({ versions: '3+', default: NO_LEADER_EPOCH, ignorable: true }),
    metadata: string(),
    commitTimestamp: timestampMs(),
    /** Set if the client gave a retention time (OffsetCommit 2–4); −1: offsets.retention.minutes applies. */
    expireTimestamp: timestampMs({ versions: '1', default: NO_TIMESTAMP, ignorable: true }),
    topicId: uuid({ versions: '4+', tag: 0, default: ZERO_UUID, ignorable: true }),
    /**
     * The topic's partition count when the group first committed in it. The group needs every record of the other partitions. 0 if
     * the count is unknown, or the group has read an earlier topic of this name. Not part of Kafka's schema.
     */
    firstPartitionCount: int32({ versions: '4+', tag: 10_000, default: 0, ignorable: true }),
  },
})

/** What remains of an `OffsetCommit` that has expired, or whose topic was deleted. Kafka skips this type. */
export const formerOffset = defineRecord({
  key: 1101,
  name: 'FormerOffset',
  versions: '0',
  keyFields,
  fields: {
    offset: offset(),
    leaderEpoch: leaderEpoch(),
    metadata: string(),
    commitTimestamp: timestampMs(),
    topicId: uuid(),
    firstPartitionCount: int32(),
  },
})
