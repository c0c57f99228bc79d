/** What the scheduler in `@millrace/streams` shares with the producer. Not published. */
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
