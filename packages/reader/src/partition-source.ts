/** The interface between a reader and the consumer group that assigns its partitions. */
import type { LeaderEpoch, Uuid } from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import type { Position } from './position.ts'
import type { InProgressMessages } from './delivery/in-progress-messages.ts'
import type { PartitionCursor } from './fetch/partition-cursor.ts'

export interface PartitionSource {
  readonly group: string
  /** Gives the source control over the reader. Called once, before any other method. */
  attach(controls: ReaderControls): void
  /** Whether this source may assign partitions of the topic to the reader. */
  includesTopic(topic: string): boolean
  /** Called before the first message. Afterwards, the source may add and remove partitions at any time. */
  join(): Promise<void>
  /** Called before delivery resumes after a wait, so that the source can handle overdue timers that have not fired yet. */
  beforeDelivery(): void
  /** Called when the application finishes or abandons a message of a stopped partition, or a start offset is found. */
  onProgress(): void
  /** Called when a stream or other code asks for messages before it has processed the earlier ones. @throws to reject that */
  onReadAhead(): void
  /** Called when a topic has a new id, which means that it was deleted and created again. */
  onTopicRecreated(): void
  /** Called to have the partition started again at its committed offset. */
  onPositionDeleted(cursor: PartitionCursor): void
}

export interface PartitionStart {
  readonly start: Position | { readonly offset: number; readonly leaderEpoch: LeaderEpoch }
  /** Id of the topic that `start` refers to; zero if brokers report no topic ids. */
  readonly topicId: Uuid
  /** Aborts when another member may read the partition. */
  readonly lost: AbortSignal
}

export interface ReaderControls {
  readonly inProgress: InProgressMessages
  /** Adds a partition, which delivers nothing until `startDelivery`. */
  addPartition(partition: TopicPartition, start: PartitionStart): PartitionCursor
  startDelivery(cursor: PartitionCursor): void
  /** Stops delivering the partition, regardless of the application's `pause` and `resume`. */
  stopDelivery(cursor: PartitionCursor): void
  removePartition(cursor: PartitionCursor): void
  /** Triggers fetching. Call it when a partition's backpressure ends, which is when its `fetchBytesMax` rises above 0. */
  readonly fetchMore: () => void
  onFirstAssignment(): void
  /** Makes the current iteration over the reader, and all later ones, throw the error. */
  fail(error: Error): void
  /**
   * Makes the next `for await` loop that asks for a message throw this error. The reader stays usable, so a
   * later loop can continue reading.
   */
  interrupt(error: Error): void
  /** How long the application has been busy with one message, or has not asked for more; 0 while it waits. */
  busyMs(): number
}
