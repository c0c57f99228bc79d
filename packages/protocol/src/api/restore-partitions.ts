/**
 * RestorePartitions: the part of a topic's restore that needs the partitions' logs, from the broker that runs the restore to the
 * others. Work continues in the background for as long as the sender repeats the request. Kafka has no such API.
 */
import { remoteHeadFields } from '../metadata-record/remote-log-record.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, int8, leaderEpoch, offset, string } from '../schema/field.ts'
import { struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const PartitionRestoreAction = {
  /** Reports where the logs of the deleted topics with this name ended. */
  describeDeleted: 0,
  /** Reports the offsets of the logs. */
  describe: 1,
  /** Uploads the log's decided records as an extension of `heads[0]`, with `offset` added to their offsets. */
  copy: 2,
  /** Like `copy`, but waits until the topic is fenced, and copies the whole log. */
  copyFenced: 3,
  /** Counts the keys whose value in `heads` is another than in the log, except those that were written at or after `offset`. */
  countKeys: 4,
  /** Like `countKeys`, and appends the values from `heads`. */
  rewriteKeys: 5,
} as const

export const restorePartitions = defineApi({
  key: 1007,
  name: 'RestorePartitions',
  servedBy: { broker: 'every-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    jobId: uuid(),
    action: int8(),
    topic: string(),
    topicId: uuid(),
    /** For `copyFenced`: the id of the topic that is going to replace this one. */
    newTopicId: uuid(),
    /** Always −1. A leader of 0.6.0 does not restore keys with an earlier timestamp. */
    oldestMs: int64(),
    partitions: array(
      struct({ partitionIndex: int32(), offset: offset(), heads: array(struct(remoteHeadFields)) }),
    ),
  },
  response: {
    errorCode: int16({ default: 0 }),
    /** Only the partitions that this broker leads. */
    partitions: array(
      struct({
        partitionIndex: int32(),
        isDone: bool(),
        errorMessage: string({ nullable: '0+', default: null }),
        needsOperator: bool({ default: false }),
        startOffset: int64({ default: -1 }),
        endOffset: int64({ default: -1 }),
        head: struct(remoteHeadFields, { nullable: '0+', default: null }),
        restoredKeys: int64({ default: 0 }),
        deletedKeys: int64({ default: 0 }),
      }),
      { default: [] },
    ),
    deleted: array(
      struct({
        topicId: uuid(),
        partitionIndex: int32(),
        leaderEpoch: leaderEpoch(),
        wasLeader: bool(),
        endOffset: offset(),
      }),
      { default: [] },
    ),
  },
  route: {
    merge: (responses) => ({
      partitions: responses.flatMap(({ partitions }) => partitions ?? []),
      deleted: responses.flatMap(({ deleted }) => deleted ?? []),
    }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
