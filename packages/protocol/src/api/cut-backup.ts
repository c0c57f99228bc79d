/**
 * CutBackup: one step of a backup, from the broker that makes it to every broker that leads a partition. A *cut* is the
 * offset in each partition at which the backup ends. Kafka has no such API.
 */
import { remoteHeadFields } from '../metadata-record/remote-log-record.ts'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  bool,
  int16,
  int32,
  int8,
  leaderEpoch,
  offset,
  string,
  struct,
  uuid,
} from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const CutStep = {
  /**
   * Stops writing commit and abort markers for transactions that end from now on. Then waits until the markers of earlier
   * transactions are written.
   */
  hold: 0,
  /** These three steps choose the backup's end offsets in `__consumer_offsets`, in all other topics, and in `_schemas`. */
  offsets: 1,
  topics: 2,
  schemas: 3,
  /** Resumes writing transaction markers. The response lists the coordinators that stayed paused since `hold`. */
  release: 4,
  /** Waits a while for the uploads. Once none is pending, the response has the remote log heads. */
  collect: 5,
  /** Abandons the backup. */
  cancel: 6,
  /** Asks the leaders to upload the partitions in `lost` again. */
  repair: 7,
  /** The first step. Chooses the backup's start offsets. Leaders keep the records from there on until they are uploaded. */
  prepare: 8,
} as const

export const RepairOutcome = {
  uploading: 0,
  /** The object's records are not on the leader's disk. */
  notOnDisk: 1,
  /** The leader's bucket has the object, so the two brokers use different buckets. */
  found: 2,
} as const

const partitionFields = { topicId: uuid(), partitionIndex: int32() }

export const cutBackup = defineApi({
  key: 1002,
  name: 'CutBackup',
  servedBy: { broker: 'every-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    cutId: uuid(),
    step: int8(),
    isFull: bool(),
    /** With `hold`: markers that can't be written don't fail the hold. The response lists their partitions in `unmarked`. */
    listsUnmarked: bool({ tag: 0, default: false }),
    /** With `collect`: the backup no longer waits for these partitions. */
    omitted: array(struct(partitionFields), { tag: 1, default: [] }),
    lost: array(
      struct({
        ...partitionFields,
        /** The `number` of the head that names the object. */
        headNumber: int32(),
        /** The first offset that depends on the object. */
        offset: offset(),
        /** The object's key if the sender doesn't find it; null if the object is corrupt or archived. */
        missingKey: string({ nullable: '0+' }),
      }),
      { tag: 2, default: [] },
    ),
  },
  response: {
    errorCode: int16({ default: 0 }),
    partitions: array(
      struct({
        ...partitionFields,
        leaderEpoch: leaderEpoch(),
        head: struct(remoteHeadFields, { nullable: '0+', default: null }),
      }),
      { default: [] },
    ),
    /** The number of partitions whose upload has not reached the backup's end offset yet. */
    pending: int32({ default: 0 }),
    /** Why some uploads make no progress, and how long each cause may last before the backup is abandoned. */
    obstacles: array(
      struct({
        /** Begins with the partition's name. */
        message: string(),
        patienceMs: int32(),
        partition: struct(partitionFields, { tag: 0, nullable: '0+', default: null }),
        /** Whether the cause is an open transaction that may still end by itself. */
        isTransaction: bool({ tag: 1, default: false }),
      }),
      { default: [] },
    ),
    /** With `hold`: the partitions that lack the marker of an ended transaction. */
    unmarked: array(struct({ topic: string(), partition: int32() }), { tag: 0, default: [] }),
    /** With `repair`: a `RepairOutcome` for each partition that this broker leads. */
    repairs: array(struct({ ...partitionFields, outcome: int8() }), { tag: 1, default: [] }),
  },
  route: {
    merge: (responses) => ({
      partitions: responses.flatMap(({ partitions }) => partitions ?? []),
      pending: responses.reduce((sum, { pending }) => sum + (pending ?? 0), 0),
      obstacles: responses.flatMap(({ obstacles }) => obstacles ?? []),
      unmarked: responses.flatMap(({ unmarked }) => unmarked ?? []),
      repairs: responses.flatMap(({ repairs }) => repairs ?? []),
    }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
