/** What the scheduler, the job workers and the outbox share with the producer. Not published. */
export { decodeJobRetry } from './job-retry.ts'
export type { JobRetryOptions } from './job-retry.ts'
export { IntervalSchedule } from './schedule/interval-schedule.ts'
export { requireId, requireTarget, resolveTiming } from './schedule/schedule-options.ts'
export {
  CANCEL_FIELDS,
  decodeCall,
  deliveryBytesOf,
  DUE_HEADER,
  encodeCall,
  encodeSendNow,
  extendTiming,
  firstDueMs,
  ID_HEADER,
  occurrencesOf,
  ownerHeaderOf,
  withoutScheduleHeaders,
} from './schedule/schedule-record.ts'
export type {
  CallFields,
  RecurringTiming,
  ScheduleCall,
  ScheduledRecord,
  ScheduleTiming,
} from './schedule/schedule-record.ts'
export { describeLimits, ensureScheduleTopic } from './schedule/schedule-topic.ts'
export { tracedSend } from './send-spans.ts'
