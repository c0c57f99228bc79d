/** Fetch: reads record batches, for consumers and followers. Versions 13+ identify topics only by id (KIP-516). */
import { NO_LEADER_EPOCH, NO_NODE, NO_OFFSET, ZERO_UUID, type Offset } from '@millrace/base'
import { ErrorCode } from '../error-code.ts'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  bool,
  int16,
  int32,
  int64,
  int8,
  leaderEpoch,
  nodeId,
  offset,
  producerEpoch,
  producerId,
  servedRecords,
  string,
  struct,
  timestampMs,
  uuid,
} from '../schema/field.ts'
import { clusterAction, clusterActions, topicActions, topicAction } from '../schema/resource.ts'
import { clusterBootstrapFields } from './cluster-bootstrap-fields.ts'

/** Kafka rejects an unauthorized follower fetch with an error for each partition. */
const REPLICA_FETCH_ACTION = {
  ...clusterAction('ClusterAction'),
  errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
}

/** Whether the request claims to be from a replica. That includes the debugging id −2, which may read from followers. */
export function isFromReplica(request: { replicaId: number; replicaState: { replicaId: number } }): boolean {
  return request.replicaId !== NO_NODE || request.replicaState.replicaId !== NO_NODE
}

/** An empty buffer instead of null, because librdkafka treats null records as a corrupt response. */
const NO_RECORDS = Buffer.alloc(0)

function createPartitionError(partitionIndex: number, errorCode: number) {
  return { partitionIndex, errorCode, highWatermark: NO_OFFSET, records: NO_RECORDS }
}

const earlierProducers = array(
  struct({
    producerId: producerId(),
    producerEpoch: producerEpoch(),
    coordinatorEpoch: int32(),
    idleMs: int64(),
    batches: array(
      struct({
        lastSequence: int32(),
        lastOffset: offset(),
        offsetDelta: int32(),
        timestamp: timestampMs(),
      }),
    ),
  }),
  { versions: '17+', nullable: '17+', tag: 10_031, default: null, ignorable: true },
)

/** The fields of a partition's response that are not part of Kafka's schema. */
const ownPartitionFields = {
  /** The `fetchId` of the follower's fetch that this responds to; −1 for a consumer. */
  fetchId: int64({ versions: '17+', tag: 10_000, default: -1, ignorable: true }),
  /** The port of the partition's shard if the fetch went to another shard, else 0. */
  shardPort: int32({ versions: '17+', tag: 10_001, default: 0, ignorable: true }),
  /** For followers: the leader has dropped tombstones only below this offset. */
  droppedTombstonesEnd: offset({
    versions: '17+',
    tag: 10_002,
    default: 0 as Offset,
    ignorable: true,
  }),
  /** Always true with records. Without it, a follower of 0.6.0 doesn't fetch during a flush. */
  takesFlushReports: bool({ versions: '17+', tag: 10_003, default: false, ignorable: true }),
  /** For followers: records below `logStartOffset` may be in tiered storage. */
  isTiered: bool({ versions: '17+', tag: 10_004, default: false, ignorable: true }),
  /**
   * True if the follower's log ends at the leader's log start offset, and the follower's last record matches the last
   * record that the leader deleted.
   */
  hasComparedDeleted: bool({ versions: '17+', tag: 10_005, default: false, ignorable: true }),
  /** With CORRUPT_MESSAGE: the first readable offset after the corrupt range. */
  corruptEndOffset: offset({ versions: '12+', tag: 10_030, default: NO_OFFSET, ignorable: true }),
  /** For a follower that catches up: the leader had these records by this wall time. */
  arrivedMs: int64({ versions: '17+', tag: 10_040, default: -1, ignorable: true }),
  /** Like `droppedTombstonesEnd`, but without transaction markers; −1 without compaction. */
  tombstonesStartOffset: offset({
    versions: '17+',
    tag: 10_041,
    default: NO_OFFSET,
    ignorable: true,
  }),
  /** For a follower whose log is empty: the producers' last batches below its fetch offset. */
  producers: earlierProducers,
  /**
   * With OFFSET_OUT_OF_RANGE: the consumer would have got no message between its fetch offset and `logStartOffset`.
   */
  hasMissedNothing: bool({ versions: '17+', tag: 10_042, default: false, ignorable: true }),
}

export const fetch = defineApi({
  key: 1,
  name: 'Fetch',
  servedBy: { broker: 'any-shard', controller: 'quorum' },
  versions: '0-18',
  flexible: '12+',
  served: '4-18',
  isFrequent: true,
  clientThrottlesFrom: 8,
  // A higher entry limit: a request may name every partition of a large broker or group, and each entry is cheap.
  entries: { max: 150_000 },
  request: {
    clusterId: string({ versions: '12+', nullable: '12+', default: null, tag: 0, ignorable: true }),
    /** −1 for consumers. */
    replicaId: nodeId({ versions: '0-14', default: NO_NODE, ignorable: true }),
    replicaState: struct(
      { replicaId: nodeId({ default: NO_NODE }), replicaEpoch: int64({ default: -1 }) },
      { versions: '15+', tag: 1 },
    ),
    maxWaitMs: int32(),
    minBytes: int32(),
    /** A soft limit: the first batch is returned whole, however large it is (KIP-74). */
    maxBytes: int32({ versions: '3+', default: 0x7fffffff, ignorable: true }),
    /** 0: everything below the high watermark; 1: only below the last stable offset. */
    isolationLevel: int8({ versions: '4+', default: 0, ignorable: true }),
    sessionId: int32({ versions: '7+', default: 0, ignorable: true }),
    sessionEpoch: int32({ versions: '7+', default: -1, ignorable: true }),
    topics: array(
      struct({
        topic: string({ versions: '0-12', default: '', ignorable: true }),
        topicId: uuid({ versions: '13+', default: ZERO_UUID, ignorable: true }),
        partitions: array(
          struct({
            partition: int32(),
            /** The leader epoch that the sender knows; −1 skips the check (KIP-320). */
            currentLeaderEpoch: leaderEpoch({ versions: '9+', default: NO_LEADER_EPOCH, ignorable: true }),
            fetchOffset: offset(),
            lastFetchedEpoch: leaderEpoch({ versions: '12+', default: NO_LEADER_EPOCH }),
            /** The log start offset of the fetching follower. */
            logStartOffset: offset({ versions: '5+', default: NO_OFFSET, ignorable: true }),
            partitionMaxBytes: int32(),
            replicaDirectoryId: uuid({ versions: '17+', default: ZERO_UUID, tag: 0, ignorable: true }),
            /** The high watermark that the follower knows; the largest number if it knows none. */
            highWatermark: offset({
              versions: '17+',
              default: Number.MAX_SAFE_INTEGER as Offset,
              tag: 1,
              ignorable: true,
            }),
            /** An id for a follower's fetch, which the response echoes; −1 if not needed. Not part of Kafka's schema. */
            fetchId: int64({ versions: '17+', tag: 10_000, default: -1, ignorable: true }),
            /**
             * The follower's log end offset, if the follower has written records beyond `fetchOffset` but has not flushed them
             * yet. The leader then returns records from this offset on. Otherwise −1. Not part of Kafka's schema.
             */
            writtenEndOffset: offset({ versions: '17+', tag: 10_001, default: NO_OFFSET, ignorable: true }),
            /**
             * Whether consumers read from this follower, which then needs high watermark updates promptly. Not
             * in Kafka's schema.
             */
            hasReaders: bool({ versions: '17+', tag: 10_002, default: false, ignorable: true }),
          }),
        ),
      }),
    ),
    forgottenTopicsData: array(
      struct({
        topic: string({ versions: '7-12', default: '', ignorable: true }),
        topicId: uuid({ versions: '13+', default: ZERO_UUID, ignorable: true }),
        partitions: array(int32()),
      }),
      { versions: '7+', default: [] },
    ),
    rackId: string({ versions: '11+', default: '', ignorable: true }),
    /** In a fetch of the metadata log, this is the highest feature level that the sender can read. Not part of Kafka's schema. */
    readableFeatureLevel: int16({ versions: '17+', tag: 10_000, default: 0, ignorable: true }),
    /**
     * Reports how far a follower has flushed since an earlier fetch. Each entry replaces that fetch's `fetchOffset` with a higher
     * one. Not part of Kafka's schema.
     */
    flushReports: array(
      struct({
        topicId: uuid(),
        partition: int32(),
        leaderEpoch: leaderEpoch(),
        fetchId: int64(),
        fetchOffset: offset(),
      }),
      { versions: '17+', tag: 10_001, default: [], ignorable: true },
    ),
    /** The `feature.level.hold` setting of the node that fetches the metadata log; −1 if unset. Not part of Kafka's schema. */
    heldFeatureLevel: int16({ versions: '17+', tag: 10_002, default: -1, ignorable: true }),
    ...clusterBootstrapFields('17+', 10_003),
    /** Whether the follower's broker currently serves fetches from consumers in its rack. Not part of Kafka's schema. */
    takesReaders: bool({ versions: '17+', tag: 10_006, default: false, ignorable: true }),
    /** A controller has just accepted a heartbeat of the follower's broker. Not part of Kafka's schema. */
    reachesController: bool({ versions: '17+', tag: 10_040, default: false, ignorable: true }),
    /**
     * In a fetch of the metadata log, this is the sender's wall time; −1 if the sender does not report it. Not
     * part of Kafka's schema.
     */
    wallClockMs: int64({ versions: '17+', tag: 10_050, default: -1, ignorable: true }),
    /** The last record that a replica of the metadata log knows to be committed. Not part of Kafka's schema. */
    committed: struct(
      {
        endOffset: offset({ default: 0 as Offset }),
        epoch: int32({ default: 0 }),
        epochStartedAtMs: int64({ default: 0 }),
        knownInEpoch: int32({ default: 0 }),
      },
      { versions: '17+', tag: 10_070, ignorable: true },
    ),
    /**
     * The port of the leader's shard that must serve this follower, which can't connect to that port itself; otherwise 0. Not part
     * of Kafka's schema.
     */
    shardPort: int32({ versions: '17+', tag: 10_080, default: 0, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ versions: '1+', default: 0, ignorable: true }),
    errorCode: int16({ versions: '7+', default: 0, ignorable: true }),
    /** 0: no fetch session, so the next request must list all partitions again. */
    sessionId: int32({ versions: '7+', default: 0 }),
    responses: array(
      struct({
        topic: string({ versions: '0-12', default: '', ignorable: true }),
        topicId: uuid({ versions: '13+', default: ZERO_UUID, ignorable: true }),
        partitions: array(
          struct({
            partitionIndex: int32(),
            errorCode: int16(),
            highWatermark: offset(),
            lastStableOffset: offset({ versions: '4+', default: NO_OFFSET, ignorable: true }),
            logStartOffset: offset({ versions: '5+', default: NO_OFFSET, ignorable: true }),
            /**
             * Set if the follower's log has diverged: the last epoch that both logs may share, and its end offset on
             * the leader (KIP-595).
             */
            divergingEpoch: struct(
              {
                epoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
                endOffset: offset({ default: NO_OFFSET }),
              },
              { versions: '12+', tag: 0, ignorable: true },
            ),
            currentLeader: struct(
              {
                leaderId: nodeId({ default: NO_NODE }),
                leaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
              },
              { versions: '12+', tag: 1, ignorable: true },
            ),
            snapshotId: struct(
              {
                endOffset: offset({ default: NO_OFFSET }),
                epoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
              },
              { versions: '12+', tag: 2, ignorable: true },
            ),
            /** Null unless the request was for committed records only. */
            abortedTransactions: array(struct({ producerId: producerId(), firstOffset: offset() }), {
              versions: '4+',
              nullable: '4+',
              default: null,
              ignorable: true,
            }),
            preferredReadReplica: nodeId({ versions: '11+', default: NO_NODE, ignorable: true }),
            records: servedRecords({ nullable: '0+' }),
            ...ownPartitionFields,
          }),
        ),
      }),
    ),
    nodeEndpoints: array(
      struct({
        nodeId: nodeId(),
        host: string(),
        port: int32(),
        rack: string({ nullable: '0+', default: null }),
      }),
      { versions: '16+', tag: 0, default: [], ignorable: true },
    ),
  },
  resources: (request, { listener }) => {
    if (listener === 'broker' && !isFromReplica(request)) return topicActions('Read', request.topics)
    // Only Millrace nodes send a cluster id. If authorization fails, they expect one top-level error instead of an error for each
    // partition.
    return listener === 'controller' || request.clusterId !== null
      ? clusterActions('ClusterAction')
      : [REPLICA_FETCH_ACTION]
  },
  permissions: {
    parts: { lists: ['topics'], results: 'responses' },
    // Authorize again before responding, because a permission may have been revoked while the fetch waited.
    visible: (response, permit, request) => ({
      ...response,
      responses: response.responses.map((topic) => {
        const errorCode = permit.errorFor(
          isFromReplica(request) ? REPLICA_FETCH_ACTION : topicAction('Read', topic),
        )
        if (errorCode === ErrorCode.NONE) return topic
        const partitions = topic.partitions.map(({ partitionIndex }) =>
          createPartitionError(partitionIndex, errorCode),
        )
        return { ...topic, partitions }
      }),
    }),
  },
  refuse: ({ topics }, { errorCode }) =>
    errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
      ? { errorCode, responses: [] }
      : {
          responses: topics.map(({ topic, topicId, partitions }) => ({
            topic,
            topicId,
            partitions: partitions.map(({ partition }) => createPartitionError(partition, errorCode)),
          })),
        },
})
