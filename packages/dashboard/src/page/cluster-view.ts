/** What the server tells the page about the cluster: one `ClusterUpdate` a line, as JSON. Times are in ms since 1970. */

export interface ClusterUpdate {
  /** By the server's clock. */
  readonly now: number
  readonly cluster: ClusterView
  /** New ones and changed ones. */
  readonly topics: readonly TopicView[]
  readonly readings: readonly ReadingView[]
  /** Since the last update; the first has those that are remembered. */
  readonly events: readonly EventView[]
  /** Keys of topics and readings that are there no more. */
  readonly gone: readonly string[]
}

/** `bad`: something stands still. `warning`: it will, or somebody falls behind. `unknown`: nothing has been heard yet. */
export type Level = 'good' | 'warning' | 'bad' | 'unknown'

export interface ClusterView {
  readonly clusterId: string | null
  /** `host:port` of the brokers, as they tell clients. */
  readonly addresses: readonly string[]
  readonly isReadOnly: boolean
  readonly level: Level
  /** How the cluster is, in a sentence. */
  readonly sentence: string
  /** Worst first. */
  readonly problems: readonly ProblemView[]
  readonly brokers: readonly BrokerView[]
  readonly controllers: readonly ControllerView[]
  /** Whether topics and groups have been looked at yet. */
  readonly isComplete: boolean
}

export interface ProblemView {
  readonly id: string
  readonly level: 'warning' | 'bad'
  readonly what: string
  readonly since: number
  /** False: its beginning was not seen, so it may be older. */
  readonly isSinceExact: boolean
  readonly help: string
  /** To paste into a terminal. */
  readonly command: string | null
  readonly topic: string | null
  /** The record of `topic` at which a group stands still. */
  readonly record: { readonly partition: number; readonly offset: number } | null
}

export interface BrokerView {
  readonly id: number
  readonly address: string
  readonly rack: string | null
  readonly isAway: boolean
  readonly isDiskFull: boolean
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

export interface TopicView {
  readonly name: string
  readonly isInternal: boolean
  readonly partitions: readonly PartitionView[]
  /** Null: not known yet. */
  readonly recordsPerSecond: number | null
  /** The same for the last minute, oldest first. */
  readonly rates: readonly number[]
  /** Offsets between beginning and end. */
  readonly records: number | null
  readonly lastRecordAt: number | null
  readonly sizeBytes: number | null
}

export interface PartitionView {
  /** −1: none. */
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly startOffset: number | null
  readonly endOffset: number | null
}

/** A group and one topic that it reads. */
export interface ReadingView {
  readonly group: string
  readonly topic: string
  /** Kafka's name, such as `Stable`. */
  readonly state: string
  /** Of the group, with this topic or without. */
  readonly members: number
  readonly lag: number | null
  /** Greater than 0: it falls behind. Null: not known yet. */
  readonly lagPerSecond: number | null
  /** Null: its commits move, nothing waits, or it has not been watched for long enough. */
  readonly standstill: StandstillView | null
  readonly partitions: readonly ReadPartitionView[]
}

/** Records wait, and the committed offset does not move. Where that is so in several partitions, the oldest case. */
export interface StandstillView {
  readonly partition: number
  /** Offset of the first record that waits. */
  readonly offset: number
  readonly since: number
  /** False: it was like that when the dashboard began to look. */
  readonly isSinceExact: boolean
  /** How many partitions stand still. */
  readonly partitions: number
}

interface ReadPartitionView {
  readonly partition: number
  /** Null: the group has committed nothing here. */
  readonly offset: number | null
  /** Deleted records don't count. */
  readonly lag: number | null
  /** Client id and host; null: nobody reads it. */
  readonly member: string | null
}

export type EventKind = 'broker' | 'election' | 'isr' | 'rebalance' | 'topic' | 'watch'

export interface EventView {
  /** Counts up. */
  readonly id: number
  readonly at: number
  readonly kind: EventKind
  readonly text: string
}

export function readingKey({ group, topic }: Pick<ReadingView, 'group' | 'topic'>): string {
  return `group ${topic} ${group}`
}

export function topicKey(name: string): string {
  return `topic ${name}`
}
