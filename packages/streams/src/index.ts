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
export { store } from './steps/store.ts'
export { stream, type Stream } from './stream.ts'
