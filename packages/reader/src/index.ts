export { CallerContext } from './caller-context.ts'
export {
  ASSIGN_OPTIONS,
  ASSIGNMENT_OPTIONS,
  OTHER_CONSUMER_NAMES,
  READ_OPTIONS,
  SCHEDULER_OPTIONS,
  resolveConsumerOptions,
  shouldWaitForTopics,
  type Assignment,
  type ConsumerOptions,
  type MissingTopic,
  type OffsetReset,
  type ReadOptions,
  type ResolvedConsumerOptions,
  type SchedulerOptions,
} from './consumer-options.ts'
export type { Unfinished } from './delivery/unfinished.ts'
export { needsValidation, createValidatedMessage } from './delivery/validated-messages.ts'
export { WriterSchemas } from './delivery/writer-schemas.ts'
export {
  CorruptBatchError,
  formatResetCommand,
  OffsetOutOfRangeError,
  UnreadableBatchError,
} from './errors.ts'
export type { PartitionCursor } from './fetch/partition-cursor.ts'
export {
  MEMBER_OPTIONS,
  SUBSCRIBE_OPTIONS,
  commitModeOf,
  resolveGroupOptions,
  type GroupOptions,
  type ResolvedGroupOptions,
  type SubscribeOptions,
} from './group/group-options.ts'
export { GroupMember, type GroupMemberOptions } from './group/group-member.ts'
export { GroupReader } from './group/group-reader.ts'
export type { CommitSink, GroupWork, WorkProgress } from './group/group-work.ts'
export {
  AssignedPartition,
  AssignedPartitions,
  type AnyBatch,
  type AssignedPartitionInit,
} from './group/assigned-partition.ts'
export { LoopWork } from './group/loop-work.ts'
export type { CustomAssignors, MemberDriver, MemberObserver } from './group/member-driver.ts'
export { MessageBatch } from './message-batch.ts'
export { Message, NULL_HEADER, type MessageHeader, type RawMessage } from './message.ts'
export { WaitTimeout, connectWithRetries } from './wait-timeout.ts'
export { parseGroupStart, parsePosition, parseUntil, type Position } from './position.ts'
export { ProcessSpans, type Processable } from './process-spans.ts'
export { newCursor, createReadPlan, type ReaderPlan } from './read-plan.ts'
export type { GroupReaderStatus, ReaderReset, ReaderStatus, ReaderWait } from './reader-status.ts'
export { Reader, type PartitionRef } from './reader.ts'
export type { PartitionOffset, PartitionOffsets } from './start-offsets.ts'
export type { Sink, SinkFactory } from './stream/open-sink.ts'
export type { PipeOptions } from './stream/stream-pipe.ts'
export { parseSubscription, type OneOrMore, type Subscription } from './subscription.ts'
export type {
  BatchOf,
  ConsumedTopic,
  KeyOf,
  MessageOf,
  ReadBatch,
  ReadKey,
  ReadMessage,
  ReadValue,
  SeveralTopics,
  TopicList,
  ValueOf,
} from './topic-types.ts'
export type { Acquired, AcquiredRecord } from './share/acquired-records.ts'
export type { ShareTopics } from './share/share-leaders.ts'
export { ShareConsumer, type ShareConsumerOptions, type ShareWork } from './share/share-consumer.ts'
export { comparableKeyOf, toComparableKey } from './comparable-key.ts'
export { FEED_HOST, type FeedHost, type TopicOffsets } from './feed-host.ts'
