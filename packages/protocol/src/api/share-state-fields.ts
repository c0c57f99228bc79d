/** The stored state of a share-partition: what one share group has done with the records of one partition. */
import { NO_OFFSET } from '@millrace/base'
import { array, int16, int64, int8, offset, struct } from '../schema/field.ts'

/**
 * Kafka's codes. Locks are not stored, so an acquired record is stored as available, with its earlier delivery count. An archiving
 * record waits for its dead letter (KIP-1191). Kafka has one code for that. Here `ARCHIVING` means that a
 * member has rejected the record, so that the cause survives a leader change.
 */
export const DeliveryState = {
  AVAILABLE: 0,
  ACQUIRED: 1,
  ACKNOWLEDGED: 2,
  ARCHIVING: 3,
  ARCHIVED: 4,
  ARCHIVING_AT_LIMIT: 5,
} as const

export const shareStateFields = {
  /** A random number from the coordinator. It changes whenever the state is reset, or deleted and created again. */
  stateEpoch: int64({ default: 0 }),
  /** Rises with each write of one leader epoch and state epoch, so that a late retry overwrites nothing. */
  sequence: int64({ default: 0 }),
  /** Delivery is complete for all records below this offset; −1 if the leader has not chosen one yet. */
  startOffset: offset({ default: NO_OFFSET }),
  /** Ascending and disjoint, from the start offset on. An offset that is in no batch is available, and was never delivered. */
  stateBatches: array(
    struct({ firstOffset: offset(), lastOffset: offset(), deliveryState: int8(), deliveryCount: int16() }),
    { default: [] },
  ),
  /** How many records members have rejected, or the broker has archived at the delivery limit, without a dead letter since the last reset. */
  discardedCount: int64({ default: 0 }),
}
