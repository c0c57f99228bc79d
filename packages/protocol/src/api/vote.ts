/** Vote: requests a vote or pre-vote from a voter of the metadata quorum (KIP-595, KIP-853, KIP-996). */
import { NO_NODE, ZERO_UUID } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  bool,
  int16,
  int32,
  leaderEpoch,
  nodeId,
  offset,
  string,
  struct,
  uuid,
} from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { nodeEndpoints } from './endpoint-fields.ts'

export const vote = defineApi({
  key: 52,
  name: 'Vote',
  servedBy: { controller: 'quorum' },
  versions: '0-2',
  flexible: '0+',
  served: '2',
  request: {
    clusterId: string({ nullable: '0+', default: null }),
    /** The intended receiver; −1 if the sender does not know its id. */
    voterId: nodeId({ versions: '1+', default: NO_NODE, ignorable: true }),
    topics: array(
      struct({
        topicName: string(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            /** The sender's current epoch in a pre-vote; otherwise the epoch in which it is a candidate. */
            replicaEpoch: leaderEpoch(),
            replicaId: nodeId(),
            replicaDirectoryId: uuid({ versions: '1+', default: ZERO_UUID, ignorable: true }),
            /** Directory id of the voter that receives the request. */
            voterDirectoryId: uuid({ versions: '1+', default: ZERO_UUID, ignorable: true }),
            /** Epoch of the last record in the sender's log. */
            lastOffsetEpoch: leaderEpoch(),
            /** End offset of the sender's log. */
            lastOffset: offset(),
            preVote: bool({ versions: '2+', default: false }),
          }),
        ),
      }),
    ),
  },
  response: {
    errorCode: int16({ default: 0 }),
    topics: array(
      struct({
        topicName: string(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            errorCode: int16(),
            leaderId: nodeId(),
            leaderEpoch: leaderEpoch(),
            voteGranted: bool(),
            /**
             * Directory id of the responding voter. The first election builds the first voter set from these ids.
             * Omitted if it is the zero uuid. Not part of Kafka's schema.
             */
            voterDirectoryId: uuid({ versions: '1+', tag: 10_000, default: ZERO_UUID, ignorable: true }),
          }),
        ),
      }),
    ),
    nodeEndpoints,
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode, topics: [] }),
})
