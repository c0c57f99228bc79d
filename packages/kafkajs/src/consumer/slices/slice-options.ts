import type { TopicPartition } from '@millrace/client'
import type { ExplicitOffset, Generation, MemberIdentity } from '@millrace/member'
import type { ConsumerOptions, CustomAssignors } from '@millrace/reader'
import type { PartitionBuffer } from './partition-buffer.ts'

export interface SliceMemberOptions {
  /** The group and fetch options. Connection options come from the `Cluster` object. */
  readonly consumer: Omit<ConsumerOptions, 'bootstrap'>
  /** Where to start reading each topic if the committed offset is missing or out of range. */
  readonly topics: ReadonlyMap<string, 'earliest' | 'latest'>
  /** How long the group waits for this member in a rebalance. At most `maxPollIntervalMs`. */
  readonly rebalanceTimeoutMs: number
  readonly customAssignors: CustomAssignors | undefined
  readonly listener: SliceListener
  /** The id of the topic from which an offset to commit was read. If it is unknown, the offset is for the present topic. */
  readonly topicIdOf?: (
    given: Pick<ExplicitOffset, 'topic' | 'partition' | 'offset'>,
  ) => ExplicitOffset['readTopicId']
}

/** The member's callbacks. They must not throw, and may call back into the member. */
export interface SliceListener {
  onRebalance(): void
  onJoined(generation: Generation): void
  onHeartbeat(identity: MemberIdentity): void
  /** Called before each fetch. The function that it returns is called when the response arrives. */
  onFetch(leader: number): (hasRecords: boolean) => void
  /** The member has a new partition, and has not fetched from it yet. */
  onStart(buffer: PartitionBuffer): void
  /** These partitions have no slice in progress, and go to other members when the promise resolves. */
  onRevoked(partitions: readonly TopicPartition[]): Promise<void>
  /** The partition was revoked or lost. */
  onDrop(buffer: PartitionBuffer): void
  /** Called when `SliceMember.takeSlice` may have a slice to return. */
  onReady(): void
}
