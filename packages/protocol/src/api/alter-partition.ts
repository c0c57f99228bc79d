/** AlterPartition: a leader asks the controller to change the ISR, or declines to lead (KIP-497, 704, 841, 903). */
import { NO_LEADER_EPOCH, NO_NODE, ZERO_UUID } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, int8, leaderEpoch, nodeId, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { logPositionFields, replicaLogFields } from './replica-log-fields.ts'

export const alterPartition = defineApi({
  key: 56,
  name: 'AlterPartition',
  servedBy: { controller: 'active-controller' },
  versions: '2-3',
  flexible: '0+',
  served: '3',
  isFrequent: true,
  // A higher entry limit: a request may name every partition of a large broker, and each entry is cheap.
  entries: { max: 150_000 },
  request: {
    brokerId: nodeId(),
    brokerEpoch: int64({ default: -1 }),
    topics: array(
      struct({
        topicId: uuid({ default: ZERO_UUID }),
        partitions: array(
          struct({
            partitionIndex: int32(),
            leaderEpoch: leaderEpoch(),
            newIsr: array(nodeId(), { versions: '2', default: [] }),
            /** The new ISR, with the broker epoch that the leader knows for each replica. */
            newIsrWithEpochs: array(struct({ brokerId: nodeId(), brokerEpoch: int64({ default: -1 }) }), {
              versions: '3+',
              default: [],
            }),
            /** 1 while recovering from an unclean election, else 0. */
            leaderRecoveryState: int8({ default: 0 }),
            /** The partition epoch that the leader knows. The change is rejected if the partition has changed since. */
            partitionEpoch: int32(),
            /**
             * Nonzero if the elected broker must not lead. 1: its log is damaged, 2: it lacks committed records, 3: the
             * epoch was given to another process, 4: its log failed, 5: its disk is full. Not part of Kafka's schema.
             */
            leadershipRefusal: int8({ versions: '3+', tag: 10_000, default: 0, ignorable: true }),
            /**
             * Set together with `leadershipRefusal` 3 if a follower has more records than the elected broker. The controller must
             * then compare the replicas' logs. Not part of Kafka's schema.
             */
            isBehind: bool({ versions: '3+', tag: 10_010, default: false, ignorable: true }),
            /** Asks for a new leader epoch, and for no other change. Not part of Kafka's schema. */
            bumpsLeaderEpoch: bool({ versions: '3+', tag: 10_011, default: false, ignorable: true }),
          }),
        ),
      }),
    ),
    /** Reports the state of this broker's replica logs. Sent with empty `topics`. Not part of Kafka's schema. */
    replicaLogs: array(
      struct({
        topicId: uuid(),
        partitionIndex: int32(),
        leaderEpoch: leaderEpoch(),
        /**
         * The replica's high watermark. Null if the cluster metadata already records this high watermark, or if an unclean
         * election may have made it invalid.
         */
        committed: struct(logPositionFields, { nullable: '3+', default: null }),
        /** The state of this replica's log. Reported only while the partition has no leader; otherwise null. */
        log: struct(replicaLogFields, { nullable: '3+', default: null }),
      }),
      { versions: '3+', tag: 10_010, default: [], ignorable: true },
    ),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    topics: array(
      struct({
        topicId: uuid({ default: ZERO_UUID }),
        partitions: array(
          struct({
            partitionIndex: int32({ default: -1 }),
            errorCode: int16({ default: 0 }),
            leaderId: nodeId({ default: NO_NODE }),
            leaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
            isr: array(nodeId(), { default: [] }),
            leaderRecoveryState: int8({ default: 0 }),
            partitionEpoch: int32({ default: -1 }),
          }),
        ),
      }),
      { default: [] },
    ),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
