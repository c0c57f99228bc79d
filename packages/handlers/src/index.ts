export { HandlerError, HeldLettersError } from './errors.ts'
export { aclPresets } from './failures/acl-presets.ts'
export type {
  DeadLetter,
  DeadLettersOptions,
  DiscardOptions,
  DiscardPlan,
  EnableDeadLettersOptions,
  HeldLetters,
  LetterCount,
  LetterEdit,
  LetterPlace,
  LetterSelection,
  ListLettersOptions,
  PlannedError,
  RedriveOptions,
  RedrivePlan,
  RedriveResult,
} from './failures/dead-letter-types.ts'
export { DeadLetters } from './failures/dead-letters.ts'
export { readFailure, type Failure, type Origin } from './failures/failure-headers.ts'
export type { DeadLetterHost } from './failures/dead-letter-operation.ts'
export { deadLetterTopic, redrivenTopic, retryTopic } from './failures/topic-names.ts'
export { messageId } from './message-id.ts'
export { planRoute, requireCompatibleRuns, type RunArguments } from './plan-route.ts'
export { handlesTopic, type Route } from './run/route.ts'
export type {
  Attempt,
  BatchAttempt,
  BatchHandler,
  BreakerOptions,
  Disposal,
  Handler,
  HandlerOptions,
  JobAttempt,
  JobHandler,
  RateLimitOptions,
  RetryOptions,
  RunBatchesOptions,
  RunOptions,
  WorkOptions,
} from './run/run-options.ts'
export type { BrakeStatus } from './run/run-throttle.ts'
export { RunTopics } from './run/run-topics.ts'
export { Run, type RunPlan, type RunStatus } from './run/run.ts'
export type * from './run/state-access.ts'
export { readRetriedJob } from './work/job-record.ts'
export { isQueuePaused, setQueuePaused } from './work/queue-control.ts'
export { ShareRun, type SharePlan } from './work/share-run.ts'
export type { Output, OutputOptions } from './transform/output.ts'

// The parts that `@millrace/streams` builds on.
export { pickClientOptions } from './failures/copy-writer.ts'
export { isRecordError } from './transform/commit-recovery.ts'
export { failureHeaders } from './failures/failure-headers.ts'
export { findScheduleEscalations } from './failures/schedule-acls.ts'
export { createStateTopics, tryDescribeConfigs } from './failures/create-topics.ts'
export { REPORTED_HEADER } from './failures/redrive.ts'
export { lateRecordTopic, lateRedriveTopic } from './failures/topic-names.ts'
export { requireTopicName, retryDelayMs, topicNameProblem } from './failures/topic-names.ts'
export { createJobError } from './run/failed-attempts.ts'
export type { PlannedCopy } from './run/job-outcomes.ts'
export { QueuedJobs, type FeedJobs } from './run/feed-jobs.ts'
export type { CrashBlame } from './run/entry-guard.ts'
export { MessageJob, type JobHandling } from './run/message-job.ts'
export type { OffsetDetails, OutcomeSink, OutcomeSinkHost, PlannedRoute } from './run/outcomes.ts'
export { PartitionFeed, type FeedHost, type PartitionOutcomes } from './run/partition-feed.ts'
export { restoreMessage } from './run/restore-message.ts'
export { mayAlterTopic, mayReadTopic, mayWriteTopic } from './run/retry-topic-watch.ts'
export type { AnyMessage } from './run/route.ts'
export type { RunningAttempt } from './run/running-attempt.ts'
export { AttemptOutput, type OutputRecord, type OutputStamper } from './transform/attempt-output.ts'
export * from './transform/commit-unit.ts'
export * from './transform/time-header.ts'
export { TransformCommits } from './transform/transform-commits.ts'
export * from './transform/transform-options.ts'
export { RUN_OPTIONS, TOPIC_OPTION } from './run/run-options.ts'
