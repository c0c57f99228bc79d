/** The fields and codes that the APIs of share groups have in common (KIP-932). */
import { NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import { array, int32, int8, leaderEpoch, nodeId, offset, string, struct } from '../schema/field.ts'

export const AcknowledgeType = {
  /** The log has no record at this offset. */
  GAP: 0,
  ACCEPT: 1,
  RELEASE: 2,
  REJECT: 3,
  /** Extends the acquisition lock (KIP-1222). */
  RENEW: 4,
} as const

/** Whether a fetch may exceed `maxRecords` to end with a whole batch (KIP-1206). */
export const ShareAcquireMode = { BATCH_OPTIMIZED: 0, RECORD_LIMIT: 1 } as const

/** Each request of a share session has the next epoch, apart from these two. */
export const ShareSessionEpoch = { OPEN: 0, CLOSE: -1 } as const

/** In ascending order. A batch has one type for all its offsets, or one for each. */
export const acknowledgementBatches = array(
  struct({ firstOffset: offset(), lastOffset: offset(), acknowledgeTypes: array(int8()) }),
)

export const currentLeader = struct({
  leaderId: nodeId({ default: NO_NODE }),
  leaderEpoch: leaderEpoch({ default: NO_LEADER_EPOCH }),
})

/** The brokers that `currentLeader` names. */
export const nodeEndpoints = array(
  struct({
    nodeId: nodeId(),
    host: string(),
    port: int32(),
    rack: string({ nullable: '0+', default: null }),
  }),
  { default: [] },
)
