/** A member's view of one acquisition lock (KIP-932), from the fetch that acquired it until it is acknowledged or lost. */
import type { Uuid } from '@millrace/base'
import type { AcknowledgeType } from '@millrace/protocol'

export interface SharePartition {
  /** Identifies the partition, even if its topic is deleted and created again. See `sharePartitionKey`. */
  readonly key: string
  readonly topicId: Uuid
  readonly topic: string
  readonly partition: number
  /** The priority level, of which 0 is the highest. */
  readonly level: number
}

/** The acknowledgements that end a lock. */
export type FinalAcknowledgement = (typeof AcknowledgeType)[Exclude<keyof typeof AcknowledgeType, 'RENEW'>]

/** Why a lock was lost. A number is the broker's error code. */
export type LockLoss = 'expired' | 'session-ended' | 'leader-changed' | 'acquired-again' | number

export class AcquisitionLock {
  readonly nodeId: number
  readonly partition: SharePartition
  readonly offset: number
  /** Above `offset` only for a range without readable records. */
  readonly lastOffset: number
  /** Counts from 1. */
  readonly deliveryCount: number
  /** When the request that acquired or last renewed the lock was sent. The broker's timer cannot have started earlier. */
  renewedAtMs = 0
  /** Null until the application is done with the record. */
  acknowledgement: FinalAcknowledgement | null = null
  /** Whether the acknowledgement was confirmed, or the lock was lost. */
  hasEnded = false

  constructor(
    nodeId: number,
    partition: SharePartition,
    offset: number,
    lastOffset: number,
    deliveryCount: number,
  ) {
    this.nodeId = nodeId
    this.partition = partition
    this.offset = offset
    this.lastOffset = lastOffset
    this.deliveryCount = deliveryCount
  }
}

export function sharePartitionKey(topicId: Uuid, partition: number): string {
  return `${topicId}:${partition}`
}
