/**
 * Produce: appends record batches, one for each partition. Versions 0–2 carry message formats older than v2 (KIP-98).
 * Old clients compress only if these versions are advertised, so we advertise them but reject requests that use them.
 */
import { NO_LEADER_EPOCH, NO_NODE, NO_OFFSET, NO_TIMESTAMP, ZERO_UUID } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  int16,
  int32,
  leaderEpoch,
  nodeId,
  offset,
  records,
  string,
  struct,
  timestampMs,
  uint16,
  uuid,
} from '../schema/field.ts'
import { topicActions, transactionActions } from '../schema/resource.ts'
import { mergeEndpoints, mergeTopics } from '../schema/route.ts'

export const produce = defineApi({
  key: 0,
  name: 'Produce',
  servedBy: { broker: 'partition-shard' },
  versions: '0-13',
  flexible: '9+',
  served: '3-13',
  advertised: '0-13',
  isFrequent: true,
  clientThrottlesFrom: 6,
  // A higher entry limit: a request may name every partition of a large broker, and each entry is cheap.
  entries: { max: 150_000 },
  request: {
    transactionalId: string({ versions: '3+', nullable: '3+', default: null }),
    /** 0: no response; 1: respond once the leader has the records; −1: once every in-sync replica has them. */
    acks: int16(),
    timeoutMs: int32(),
    topicData: array(
      struct({
        name: string({ versions: '0-12', default: '', ignorable: true }),
        topicId: uuid({ versions: '13+', default: ZERO_UUID, ignorable: true }),
        partitionData: array(struct({ index: int32(), records: records({ nullable: '0+' }) })),
      }),
    ),
  },
  response: {
    responses: array(
      struct({
        name: string({ versions: '0-12', default: '', ignorable: true }),
        topicId: uuid({ versions: '13+', default: ZERO_UUID, ignorable: true }),
        partitionResponses: array(
          struct({
            index: int32(),
            errorCode: int16(),
            baseOffset: offset(),
            /** −1 if the topic keeps the producer's timestamps. */
            logAppendTimeMs: timestampMs({ versions: '2+', default: NO_TIMESTAMP, ignorable: true }),
            logStartOffset: offset({ versions: '5+', default: NO_OFFSET, ignorable: true }),
            /** Records that made the batch invalid (KIP-467). */
            recordErrors: array(
              struct({
                batchIndex: int32(),
                batchIndexErrorMessage: string({ nullable: '0+', default: null }),
              }),
              { versions: '8+', default: [], ignorable: true },
            ),
            errorMessage: string({ versions: '8+', nullable: '8+', default: null, ignorable: true }),
            /** With NOT_LEADER_OR_FOLLOWER: the leader to send to instead (KIP-951). */
            currentLeader: struct(
              {
                leaderId: nodeId({ default: NO_NODE }),
                leaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
              },
              { versions: '10+', tag: 0, ignorable: true },
            ),
            /** The port of the partition's shard if the request went to another shard, else 0. */
            shardPort: uint16({ nativeOnly: true, default: 0 }),
          }),
        ),
      }),
    ),
    throttleTimeMs: int32({ versions: '1+', default: 0, ignorable: true }),
    /** Addresses of the brokers named in `currentLeader`. */
    nodeEndpoints: array(
      struct({
        nodeId: nodeId(),
        host: string(),
        port: int32(),
        rack: string({ nullable: '0+', default: null }),
      }),
      { versions: '10+', tag: 0, default: [], ignorable: true },
    ),
  },
  route: {
    partitions: { topics: 'topicData', name: 'name', partitions: 'partitionData', index: 'index' },
    // With acks=0, an error must close the connection, and only the shard that holds the connection can close it. So
    // that shard asks the other shards with acks=1, to learn of their errors.
    slice: (slice) => (slice.acks === 0 ? { ...slice, acks: 1 } : slice),
    merge: (shardResponses) => ({
      responses: mergeTopics(
        shardResponses.flatMap(({ responses }) => responses),
        'partitionResponses',
        ({ name, topicId }) => `${name} ${topicId}`,
      ),
      nodeEndpoints: mergeEndpoints(shardResponses),
    }),
  },
  // A producer can't bypass the ACL on its transactional id by omitting the id. If the request has no transactional id, the
  // handler rejects every transactional batch in it.
  resources: ({ transactionalId, topicData }) => {
    const topics = topicActions('Write', topicData)
    return transactionalId === null ? topics : [...transactionActions('Write', [transactionalId]), ...topics]
  },
  permissions: { parts: { lists: ['topicData'], results: 'responses' } },
  refuse: ({ topicData }, { errorCode, errorMessage }) => ({
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        index,
        errorCode,
        errorMessage,
        baseOffset: NO_OFFSET,
      })),
    })),
  }),
})
