/** What the scheduler and the job workers share with the producer. Not published. */
export { decodeJobRetry } from './job-retry.ts'
export type { JobRetryOptions } from './job-retry.ts'
export { CronSchedule } from './schedule/cron-schedule.ts'
export { requireId, requireTarget } from './schedule/schedule-options.ts'
export { decodeCall, DUE_HEADER, encodeCall, firstDueMs, ID_HEADER } from './schedule/schedule-record.ts'
export type {
  CallFields,
  CronTiming,
  ScheduleCall,
  ScheduledRecord,
  ScheduleTiming,
} from './schedule/schedule-record.ts'
export { ensureScheduleTopic } from './schedule/schedule-topic.ts'
