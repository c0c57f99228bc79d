export { assignors } from './assignor/assignors.ts'
export type { AssignorName } from './assignor/assignors.ts'
export type { AssignorInput, AssignorOffers, MemberAssignment } from './assignor/custom-assignors.ts'
export type { MemberConfig, TopicMatcher } from './config.ts'
export type {
  RebalanceCallbackName,
  CommitRequest,
  ConsumerHeartbeatFields,
  OwnershipEnd,
  Generation,
  MemberEffect,
  MemberIdentity,
  MemberNotice,
  MemberRequest,
  MemberFailure,
} from './effect.ts'
export type {
  CommitPoint,
  EpochStart,
  ExplicitOffset,
  MemberEvent,
  ReadProgress,
  TopicState,
} from './event.ts'
export { Member } from './member.ts'
export type { MemberStatus } from './member.ts'
export { Throttle } from './run/throttle.ts'
export type { ThrottleConfig } from './run/throttle.ts'
export type { CircuitBreaker } from './run/circuit-breaker.ts'
export { CrashGuard } from './run/crash-guard.ts'
export { PartitionProgress } from './run/partition-progress.ts'
export { Job } from './run/partition-queue.ts'
export type { JobSource, PartitionQueue, OrderKey } from './run/partition-queue.ts'
export { Scheduler } from './run/scheduler.ts'
export type { Task } from './run/task.ts'
export { chooseFailureAction } from './run/failure-action.ts'
export type { RetryPolicy, FailureAction } from './run/failure-action.ts'
export { responseTopicName } from './response-topic-name.ts'
export { AcquisitionLock, sharePartitionKey } from './share/acquisition-lock.ts'
export type { FinalAcknowledgement, LockLoss, SharePartition } from './share/acquisition-lock.ts'
export * from './share/delivery-history.ts'
export type { ShareRequest, ShareSession } from './share/share-session.ts'
export { ShareSessions } from './share/share-sessions.ts'
