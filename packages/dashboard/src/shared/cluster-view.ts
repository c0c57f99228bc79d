/** The cluster updates that the server streams to the page, one JSON line each. Times are in ms since 1970. */
import type { QueuesView } from './queue-view.ts'

export interface ClusterUpdate {
  /** The current time on the server's clock. */
  readonly now: number
  readonly cluster: ClusterView
  /** New and changed topics. */
  readonly topics: readonly TopicView[]
  readonly readings: readonly SubscriptionView[]
  /** Events since the last update. The first update has all that the server remembers. */
  readonly events: readonly EventView[]
  /** Keys of the topics and group subscriptions that no longer exist. */
  readonly gone: readonly string[]
}

/** `bad`: something has stopped working. `warning`: it may stop, or a group falls behind. `unknown`: no data yet. */
export type HealthLevel = 'good' | 'warning' | 'bad' | 'unknown'

export interface ClusterView {
  readonly clusterId: string | null
  /** The addresses at which the viewer's clients reach the brokers, as `host:port`. */
  readonly addresses: readonly string[]
  readonly isReadOnly: boolean
  /** Null if the dashboard connects without TLS and without SASL. */
  readonly security: SecurityView | null
  /** Notices that say which information is hidden because the user lacks a permission. */
  readonly leftOut: readonly string[]
  readonly level: HealthLevel
  /** The cluster's state in one sentence. */
  readonly sentence: string
  /** The write rate of the topics that hold users' own records. Null if there are none, or they are not known yet. */
  readonly recordsPerSecond: number | null
  /** Worst first. */
  readonly problems: readonly ProblemView[]
  readonly brokers: readonly BrokerView[]
  readonly controllers: readonly ControllerView[]
  /** The health of each node that has reported. Empty on Apache Kafka, or if the user lacks permission. */
  readonly nodeHealth: readonly NodeHealthView[]
  /** Null if no broker has certificates or sets `security.transition`, or if the user lacks permission. */
  readonly nodeSecurity: NodeSecurityView | null
  /** Null if the cluster has no object storage, or if the user lacks permission. */
  readonly bucket: BucketView | null
  /** One for each group that has a dead-letter topic. */
  readonly deadLetters: readonly DeadLettersView[]
  readonly queues: QueuesView
  /** Whether topics and groups have been polled yet. */
  readonly isComplete: boolean
}

export interface BucketView {
  readonly url: string
  /** Bytes in object storage, for the topics that still exist. */
  readonly bytes: number
  /** Time from one backup to the next; null if backups are off. */
  readonly intervalMs: number | null
  /** The newest complete backup. */
  readonly newest: { readonly id: string; readonly at: number } | null
  /** The newest backup, if that is partial. */
  readonly partial: { readonly id: string; readonly at: number; readonly staleCount: number } | null
  /** Null while background verification is off. `lostCount` is the number of partitions with a lost object. */
  readonly verification: { readonly newest: BucketView['newest']; readonly lostCount: number } | null
  /** The data that a restore would lose now; null if backups are off, or the cluster is empty. */
  readonly atRisk: {
    readonly since: number
    readonly bytes: number
    /** False if a partition's leader did not report, so that `bytes` may be too low. */
    readonly isComplete: boolean
  } | null
}

/** How the dashboard connects. It never holds a secret. */
export interface SecurityView {
  readonly protocol: 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'
  /** Kafka's name of the SASL mechanism; null without SASL. */
  readonly mechanism: string | null
  /** The logged-in user; null on a dashboard without logins. */
  readonly user: string | null
}

export interface NodeSecurityView {
  /** Up to 100 certificates, earliest expiry first. */
  readonly certificates: readonly CertificateView[]
  /** The brokers that have `security.transition` set. */
  readonly brokersInTransition: readonly number[]
  /** Up to 100 clients, most recently seen first. */
  readonly transitionClients: readonly TransitionClientView[]
  /** The brokers that did not respond, or are too old to report. */
  readonly silentBrokers: readonly number[]
}

interface BrokersAndListeners {
  readonly brokers: readonly number[]
  readonly listeners: readonly string[]
}

export interface CertificateView extends BrokersAndListeners {
  /** One of `certificate` (part of a broker's own chain), `authority` (a trusted CA) or `revocation list`. */
  readonly kind: string
  readonly subject: string
  /** The time from which the upcoming expiry is reported as a problem. */
  readonly renewAt: number
  readonly expiresAt: number
}

/** A client without TLS or authentication that was accepted only because `security.transition` is set. */
export interface TransitionClientView extends BrokersAndListeners {
  readonly clientId: string
  readonly address: string
  /** `tls`, `login` or `tls+login`. */
  readonly lacks: string
  readonly lastSeenAt: number
}

export type TopicOperation = 'Read' | 'Write' | 'Delete' | 'DescribeConfigs' | 'AlterConfigs'

export interface ProblemView {
  readonly id: string
  readonly level: 'warning' | 'bad'
  readonly what: string
  readonly since: number
  /** False if the problem's start was not observed, so it may be older. */
  readonly isSinceExact: boolean
  readonly help: string
  /** A command to paste into a terminal. */
  readonly command: string | null
  readonly topic: string | null
  /** The record of `topic` at which a group is stuck. */
  readonly record: {
    readonly group: string
    readonly partition: number
    readonly offset: number
    readonly isStopped: boolean
  } | null
}

export interface NodeHealthView {
  readonly id: number
  readonly isScrubEnabled: boolean
  /** Null while the scrubber is idle. */
  readonly scrubPercent: number | null
  /** The time since the scrubber last completed a pass; null if it never has. */
  readonly scrubAgeMs: number | null
  /** Corruptions since the node started. */
  readonly found: number
  readonly repaired: number
  readonly unrepaired: number
  readonly uncleanablePartitions: number
  /** Null unless a flush is stuck. */
  readonly stuckFlushMs: number | null
  /** Positive if the clock is ahead; null if the skew is harmless. */
  readonly clockSkewMs: number | null
}

export interface BrokerView {
  readonly id: number
  readonly address: string
  readonly rack: string | null
  readonly isAway: boolean
  readonly isDiskFull: boolean
  /** Why the broker had to step down as leader; null if it did not. */
  readonly demotion: string | null
  readonly leads: number
  readonly replicas: number
  /** Null: not known. */
  readonly sizeBytes: number | null
}

interface ControllerView {
  readonly id: number
  readonly isLeader: boolean
  readonly isAway: boolean
}

export interface DeadLettersView {
  readonly group: string
  readonly topic: string
  /** The number of pending dead letters; null if they could not be counted. */
  readonly waiting: number | null
}

/** The consumer group that a retry, dead-letter or state topic belongs to. */
export interface TopicOwner {
  readonly group: string
  /**
   * A `redriven` topic tracks which dead letters were redriven. `store` is any internal topic of a stateful consumer. A share group
   * has a `control` topic, and for each of its topics `job-retries` and their `job-schedule`.
   */
  readonly role: 'retry' | 'dead-letters' | 'redriven' | 'store' | 'job-retries' | 'job-schedule' | 'control'
  /** In a retry topic, a record is due for its retry this long after its timestamp. */
  readonly delayMs: number
  /** Only in a retry topic of a share group: the consumer group that reads it. */
  readonly reader?: string
}

export interface TopicView {
  readonly name: string
  readonly isInternal: boolean
  readonly owner: TopicOwner | null
  /** The operations that the user may not perform on this topic; absent if all are allowed. */
  readonly forbidden?: readonly TopicOperation[]
  readonly partitions: readonly PartitionView[]
  /** Null: not known yet. */
  readonly recordsPerSecond: number | null
  /** The rates of the last minute, oldest first. */
  readonly rates: readonly number[]
  /** An estimate of the record count: the end offset minus the start offset, summed over the partitions. */
  readonly records: number | null
  readonly lastRecordAt: number | null
  /** Size of all replicas on the brokers' disks. */
  readonly sizeBytes: number | null
  /** Missing unless the topic uses object storage. */
  readonly remote?: TopicRemoteView
}

export interface TopicRemoteView {
  readonly bytes: number
  /** Whether tiered storage is on. If not, object storage holds only a backup. */
  readonly isTiered: boolean
}

export interface PartitionView {
  /** The leader's broker id, or −1 if there is no leader. */
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly startOffset: number | null
  readonly endOffset: number | null
}

/** A group and one topic that it reads. */
export interface SubscriptionView {
  readonly group: string
  readonly topic: string
  /** Kafka's name for the group's state, such as `Stable`. */
  readonly state: string
  /** Set for a share group, whose offsets are start offsets, and whose lag is its unfinished records. */
  readonly isShareGroup?: true
  /** All members of the group, including those that don't read this topic. */
  readonly members: number
  readonly lag: number | null
  /** Records in one of the group's retry topics that are not due yet. They are not part of the lag. */
  readonly delayed: number
  /** Positive if the group is falling behind; null if not known yet. */
  readonly lagPerSecond: number | null
  /** Where the group is stuck. Null if its commits advance, it has no lag, or it hasn't been watched long enough. */
  readonly standstill: StallView | null
  /** Why members are paused or rate limited, from their commit metadata. The most serious reason wins. */
  readonly brake: 'breaker' | 'retry-after' | 'rate-limit' | null
  readonly partitions: readonly ConsumedPartitionView[]
  /** The partitions in which the group's offset is above the high watermark; absent if there are none. */
  readonly pastEnd?: readonly number[]
  /** Statistics of the group's state stores, identical for all its topics. Absent if the group is stateless. */
  readonly keyedState?: KeyedStateView
  /** Identical for all topics of the group. Absent if the group commits no watermarks. */
  readonly watermark?: WatermarkView
  /** Absent for a classic group, and for one without members. */
  readonly consumerGroup?: ConsumerGroupView
  /** A sentence about the members that a rebalance waits for; absent if none is known. */
  readonly waitingFor?: string
}

/** A group's lowest watermark, and what holds it back. */
export interface WatermarkView {
  /** Null while a partition has no watermark. */
  readonly time: number | null
  /** Completes a sentence whose subject is the watermark. Names in it are escaped. */
  readonly text: string
  readonly topic: string
  /** The group that writes `topic`, if the watermark waits for it. */
  readonly writer: string | null
}

/** The statistics that stateful consumers report in their commit metadata, combined over all partitions. */
export interface KeyedStateView {
  /** The names of internal stores begin with an underscore. */
  readonly stores: readonly { readonly name: string; readonly keys: number; readonly bytes: number }[]
  /** The lowest event time of all partitions; null if none has one. */
  readonly eventTime: number | null
  readonly late: number
  /** The number of partitions that are being restored, and the progress of the slowest; null if there is none. */
  readonly restore: { readonly partitions: number; readonly percent: number } | null
}

/** A group in which the broker assigns the partitions (KIP-848). */
export interface ConsumerGroupView {
  readonly groupEpoch: number
  readonly assignmentEpoch: number
  readonly assignor: string
  /** The first few of the regular expressions that the members subscribe to. */
  readonly patterns: readonly string[]
  readonly classicMembers: number
  /** The longest time that the current rebalance has waited for any member; 0 if it isn't waiting, or if unknown. */
  readonly waitedForMs: number
}

/**
 * A partition in which a group is stuck: the group has lag, but its committed offset does not move. If the group is stuck in
 * several partitions, a partition whose consumer reports that it has stopped is chosen first. Otherwise the partition that has
 * been stuck longest is chosen.
 */
export interface StallView {
  readonly partition: number
  /** The offset of the first unconsumed record. */
  readonly offset: number
  readonly since: number
  /** False if the group was already stuck when the dashboard started watching. */
  readonly isSinceExact: boolean
  /** Whether a consumer reports that it has stopped at this record. Only then may the record be skipped. */
  readonly isStopped: boolean
  /** The number of stalled partitions. */
  readonly partitions: number
}

interface ConsumedPartitionView {
  /** Whether a consumer reports that it has stopped at the committed offset. */
  readonly isStopped?: boolean
  readonly partition: number
  /** Null: the group has committed nothing here. */
  readonly offset: number | null
  /** As `@millrace/operations/lag` defines it; null if unknown. */
  readonly lag: number | null
  /** Client id and host of the member that owns the partition; null if it is unassigned. In a share group, a list. */
  readonly member: string | null
  /** How much of its state the member has restored, from 0 to 99; absent unless it is restoring. */
  readonly restorePercent?: number
  /** The member to which the partition is being reassigned, if any. */
  readonly target?: string
}

export type EventKind = 'broker' | 'election' | 'isr' | 'rebalance' | 'topic' | 'watch' | 'action'

export interface EventView {
  /** Increases with each event. */
  readonly id: number
  readonly at: number
  readonly kind: EventKind
  readonly text: string
}

export function subscriptionKey({ group, topic }: Pick<SubscriptionView, 'group' | 'topic'>): string {
  return `group ${topic} ${group}`
}

export function topicKey(name: string): string {
  return `topic ${name}`
}
