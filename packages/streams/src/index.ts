export type { LateRecord, PipelineOptions, ProcessContext, StreamRecord } from './pipeline-options.ts'
export { planRun } from './plan-route.ts'
export type {
  AggregateOptions,
  JoinedMessage,
  JoinedTopic,
  JoinOptions,
  KeyState,
  KeyTimers,
  StateAttempt,
  StateHandler,
  Timer,
  TransformHandler,
  TransformOptions,
} from './state-options.ts'
export { requireTarget } from '@millrace/producer-client/scheduling'
export { waitForFirstNeed } from './schedule/first-need.ts'
export { planScheduler, requireSchedulerAcls } from './schedule/plan-scheduler.ts'
export { ScheduledMessages } from './schedule/scheduled-messages.ts'
export type {
  CancelByOwnerOptions,
  ListScheduledOptions,
  ScheduledMessage,
  ScheduleStatus,
} from './schedule/scheduled-messages.ts'
export { store } from './steps/store.ts'
export { stream, type Stream } from './stream.ts'
