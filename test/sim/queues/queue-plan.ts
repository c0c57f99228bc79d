/** The clients, topics and broker settings of a run with queues, as data. */
import type { IsolationLevel } from '@millrace/client'

export interface GroupPlan {
  readonly name: string
  readonly members: number
  readonly offsetReset: 'earliest' | 'latest'
  readonly isolationLevel: IsolationLevel
  /** Whether its members set the tagged field of this name. */
  readonly handlesDeliveryLimit: boolean
  /** Whether an operator sometimes empties the group, and alters or deletes its offsets. */
  readonly hasResets: boolean
}

/** What the brokers apply to every share group. */
export interface ShareLimits {
  readonly lockMs: number
  readonly deliveryLimit: number
}

export interface QueueLoad extends ShareLimits {
  /** Groups whose members speak the protocol directly. */
  readonly groups: readonly GroupPlan[]
  /** How many processes run `consumer.work`. */
  readonly workers: number
  readonly hasSchedules: boolean
  /** The delay of one more attempt for a failed job; 0: there is none. Some jobs are also postponed for this long. */
  readonly retryDelayMs: number
  /** The most records that the writer sends at once. */
  readonly burstMax: number
  readonly hasTransactions: boolean
  /** Whether `__consumer_offsets` is compacted all the time. */
  readonly compactsCoordinators: boolean
  /** Whether an operator moves partitions and elects leaders. */
  readonly movesPartitions: boolean
  /** One in so many state writes and confirmed acknowledgements brings a fault on its broker; 0: none. */
  readonly ambushOneIn: number
  /** Mean time between two faults that hit clients; 0: none. */
  readonly clientFaultsEveryMs: number
}

/** Keeps all records. */
export const PLAIN = 'plain'
export const COMPACTED = 'compacted'
/** The operator deletes its records. */
export const TRIMMED = 'trimmed'
/** The workers' topic. */
export const JOBS = 'jobs'
export const WORKERS_GROUP = 'workers'
/** The topics of the groups in `QueueLoad.groups`. */
export const SHARED_TOPICS = [PLAIN, COMPACTED, TRIMMED]

/** The lowest limit that brokers accept. */
export const LOCKS_MAX = 100
export const SESSION_MS = 3000
const HEARTBEAT_MS = 500

export function shareSettings({ lockMs, deliveryLimit }: ShareLimits): Record<string, number> {
  return {
    'group.share.min.record.lock.duration.ms': 1000,
    'group.share.record.lock.duration.ms': lockMs,
    'group.share.delivery.count.limit': deliveryLimit,
    'group.share.partition.max.record.locks': LOCKS_MAX,
    'group.share.min.session.timeout.ms': SESSION_MS,
    'group.share.session.timeout.ms': SESSION_MS,
    'group.share.min.heartbeat.interval.ms': HEARTBEAT_MS,
    'group.share.heartbeat.interval.ms': HEARTBEAT_MS,
  }
}
