/** ShareFetch: a member of a share group acknowledges records and acquires more, within its share session (KIP-932). */
import { ErrorCode } from '../error-code.ts'
import { NO_OFFSET } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import {
  array,
  bool,
  int16,
  int32,
  int8,
  offset,
  servedRecords,
  string,
  struct,
  uuid,
} from '../schema/field.ts'
import { groupActions, topicAction } from '../schema/resource.ts'
import { acknowledgementBatches, currentLeader, nodeEndpoints } from './share-fields.ts'

export const shareFetch = defineApi({
  key: 78,
  name: 'ShareFetch',
  servedBy: { broker: 'any-shard' },
  versions: '1-2',
  flexible: '0+',
  served: '1-2',
  isFrequent: true,
  entries: { max: 150_000 },
  request: {
    groupId: string({ nullable: '0+', default: null }),
    memberId: string({ nullable: '0+' }),
    shareSessionEpoch: int32(),
    maxWaitMs: int32(),
    minBytes: int32(),
    maxBytes: int32({ default: 0x7fffffff }),
    maxRecords: int32(),
    /** The preferred size of a range of `acquiredRecords`. */
    batchSize: int32(),
    shareAcquireMode: int8({ versions: '2+', default: 0, ignorable: true }),
    /** Set if the request renews locks. Its wait, bytes and records must then be zero. */
    isRenewAck: bool({ versions: '2+', default: false }),
    /** A partition stays in the session until `forgottenTopicsData` names it. */
    topics: array(
      struct({
        topicId: uuid(),
        partitions: array(struct({ partitionIndex: int32(), acknowledgementBatches })),
      }),
    ),
    forgottenTopicsData: array(struct({ topicId: uuid(), partitions: array(int32()) }), { default: [] }),
    /**
     * Set if the member writes records at the delivery limit to a dead-letter queue. If it loses the lock on one, the broker
     * makes the record available again, instead of archiving it. Only such a member is told of `deletedOffset`.
     * Not part of Kafka's schema.
     */
    handlesDeliveryLimit: bool({ tag: 10_000, default: false, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    acquisitionLockTimeoutMs: int32({ default: 0 }),
    responses: array(
      struct({
        topicId: uuid(),
        partitions: array(
          struct({
            partitionIndex: int32(),
            errorCode: int16({ default: 0 }),
            errorMessage: string({ nullable: '0+', default: null }),
            acknowledgeErrorCode: int16({ default: 0 }),
            acknowledgeErrorMessage: string({ nullable: '0+', default: null }),
            currentLeader,
            /** Whole batches. Only the offsets in `acquiredRecords` belong to the member. */
            records: servedRecords(),
            acquiredRecords: array(
              struct({ firstOffset: offset(), lastOffset: offset(), deliveryCount: int16() }),
              {
                default: [],
              },
            ),
            /**
             * With OFFSET_OUT_OF_RANGE, the first unfinished record that the log has deleted. One member gets this error, once, and
             * the group goes on at the log's start. Not part of Kafka's schema.
             */
            deletedOffset: offset({ tag: 10_000, default: NO_OFFSET, ignorable: true }),
          }),
        ),
      }),
      { default: [] },
    ),
    nodeEndpoints,
    /** The group's `share.delivery.count.limit`; −1 if the broker doesn't say. Not part of Kafka's schema. */
    deliveryCountLimit: int16({ tag: 10_000, default: -1, ignorable: true }),
  },
  // The handler authorizes the topics, because the session has more of them than the request names.
  resources: ({ groupId }) => groupActions('Read', [groupId ?? '']),
  permissions: {
    // Authorize again before responding, because a permission may have been revoked while the request waited.
    visible: (response, permit, { groupId }) => {
      if (!groupActions('Read', [groupId ?? '']).every((action) => permit.allows(action)))
        return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }
      const responses = (response.responses ?? []).map((topic) => {
        if (permit.allows(topicAction('Read', topic))) return topic
        const errorCode = permit.errorFor(topicAction('Read', topic))
        const denied = { errorCode, records: new Uint8Array(0), acquiredRecords: [] }
        const partitions = topic.partitions.map((one) =>
          one.acquiredRecords?.length ? { ...one, ...denied } : one,
        )
        return { ...topic, partitions }
      })
      return { ...response, responses }
    },
  },
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
