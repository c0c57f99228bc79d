export { fetchQueues } from './fetch-queues.ts'
export {
  countUnattended,
  findOverdueRetries,
  overdueMsOf,
  type QueueReport,
  type QueueRow,
  toQueueRows,
} from './queue-report.ts'
