/**
 * AlterRemoteState: a broker changes what the metadata says about the bucket. An empty request commits a record without
 * effect, to learn how far the metadata log reaches. Kafka has no such API.
 */
import { NO_OFFSET } from '@millrace/base'
import { remoteHeadFields } from '../metadata-record/remote-log-record.ts'
import { remoteStoreFields } from '../metadata-record/remote-store-record.ts'
import { defineApi } from '../schema/define-api.ts'
import { bytes, int16, int32, leaderEpoch, offset, string, struct, uuid } from '../schema/field.ts'
import { onCluster } from '../schema/resource.ts'

const OPTIONAL = { nullable: '0+', default: null } as const

export const alterRemoteState = defineApi({
  key: 1003,
  name: 'AlterRemoteState',
  servedBy: { controller: 'active-controller' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    /** A leader's new head. Its number is the present one or the next. */
    log: struct(
      {
        topicId: uuid(),
        partitionIndex: int32(),
        leaderEpoch: leaderEpoch(),
        head: struct(remoteHeadFields),
      },
      OPTIONAL,
    ),
    /** Its revision is the next one. */
    store: struct(remoteStoreFields, OPTIONAL),
    /** With `store`: the metadata records of a backup, to fill an empty cluster. */
    restored: bytes(OPTIONAL),
  },
  response: {
    errorCode: int16({ default: 0 }),
    errorMessage: string(OPTIONAL),
    /** An image with this offset has the change, or the reason for its refusal. */
    lastOffset: offset({ default: NO_OFFSET }),
  },
  resources: () => onCluster('ClusterAction'),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
