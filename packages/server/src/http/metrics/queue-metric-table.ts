/** The metrics of share groups and scheduled messages: a section of metric-table.ts. */
import { counter, gauge } from './metric.ts'

const QUEUE = ['consumergroup', 'topic']

export const queueMetrics = {
  waiting: gauge(
    'millrace_queue_waiting_messages',
    'Unfinished messages of a share group that no worker has acquired, without its retries.',
    QUEUE,
  ),
  active: gauge(
    'millrace_queue_active_messages',
    'Messages that the workers of a share group have acquired, without its retries.',
    QUEUE,
  ),
  retrying: gauge(
    'millrace_queue_retrying_messages',
    'Retries of a share group that are due or running. Those that are due in a topic `retry.GROUP.DELAY` are the `kafka_consumergroup_lag` of the group `GROUP.retry`.',
    QUEUE,
  ),
  delayed: gauge(
    'millrace_queue_delayed_retries',
    "Retries and postponed jobs of a share group that wait for their time, by its scheduler's latest commits. Those that wait for `delaysMs` are left out.",
    QUEUE,
  ),
  retryOverdue: gauge(
    'millrace_queue_retry_overdue_seconds',
    'How long ago the earliest of those retries was due; 0 if none is due. It keeps rising while no worker runs.',
    QUEUE,
  ),
  stalled: gauge(
    'millrace_queue_stalled_seconds',
    'The longest time for which one message has been the first unfinished one of its partition. It counts from the first scrape that saw it, and restarts at 0 on a new coordinator.',
    QUEUE,
  ),
  discarded: counter(
    'millrace_queue_discarded_messages_total',
    "Messages without a dead letter that workers have skipped, or that have failed while the group's dead letters were turned off, since the group's last reset.",
    QUEUE,
  ),
  deadLetters: counter(
    'millrace_queue_dead_letters_total',
    'Offsets written to the topic `dlq.GROUP` of a share group or a scheduler. Redriven dead letters still count.',
    ['consumergroup'],
  ),
  scheduled: gauge(
    'millrace_scheduled_messages',
    "Messages that are scheduled for a topic, by its scheduler's latest commits, or by the calls before its first start. Calls that no worker has read yet are the `kafka_consumergroup_lag` of the group `millrace-schedule.TOPIC`.",
    ['topic'],
  ),
  overdue: gauge(
    'millrace_scheduled_overdue_seconds',
    'How long ago the earliest of those messages was due; 0 if none is due. It keeps rising while no worker runs.',
    ['topic'],
  ),
  holds: counter(
    'millrace_scheduled_holds_total',
    'Times that this broker has told a scheduler to hold back an occurrence [because of its owner](../build/scheduling.md#owners). It rises each minute while a schedule is paused. Such an occurrence is not overdue.',
    ['topic', 'reason'],
  ),
} as const
