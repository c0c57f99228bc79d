/** Turns the report of the queues into the page's table and problems. Pure. */
import { scheduleTopicOf } from '@millrace/base'
import {
  countUnattended,
  findOverdueRetries,
  type QueueReport,
  toQueueRows,
} from '@millrace/operations/queues'
import { bidiIsolate, escapeControls } from '../shared/plain-text.ts'
import { formatDuration, plural } from '../shared/quantities.ts'
import type { QueuesView } from '../shared/queue-view.ts'
import { shellWord } from '../shared/shell-word.ts'
import type { Problem } from './problems.ts'

export const NO_QUEUES: QueueReport = { queues: [], schedules: [], problems: [] }

const WORKERS_NAMED_MAX = 20
const PROBLEMS_SHOWN_MAX = 3

export function toQueuesView(report: QueueReport): QueuesView {
  const overdueByTopic = new Map<string | null, number | null>(
    report.schedules.map((each) => [each.topic, each.overdueMs]),
  )
  const namesByGroup = new Map<string | null, string[]>(
    report.queues.map(({ group, members }) => [
      group,
      members.slice(0, WORKERS_NAMED_MAX).map(({ clientId, host }) => `${clientId} (${host})`),
    ]),
  )
  return {
    rows: toQueueRows(report).map((row) => ({
      ...row,
      workerNames: namesByGroup.get(row.group) ?? [],
      overdueMs: overdueByTopic.get(row.topic) ?? 0,
    })),
    problems: report.problems.slice(0, PROBLEMS_SHOWN_MAX).map((problem) => escapeControls(problem)),
  }
}

export function queueProblems({ queues, schedules }: QueueReport): Problem[] {
  const overdue = schedules.flatMap(({ topic, overdueMs }): Problem[] => {
    if (!overdueMs) return []
    return [
      {
        id: `overdue ${topic}`,
        level: 'warning',
        what: `Scheduled messages for ${bidiIsolate(topic)} are overdue by ${formatDuration(overdueMs)}`,
        since: null,
        help: 'They are sent only while a run or work reads the topic. Start one. If one runs, see its log and its scheduler:',
        command: `millrace group describe ${shellWord(scheduleTopicOf(topic))}`,
        topic,
        record: null,
      },
    ]
  })
  const lateRetries = queues.flatMap((queue) =>
    findOverdueRetries(queue).map(({ topic, overdueMs }): Problem => ({
      id: `overdue ${topic}`,
      level: 'warning',
      what: `Retries of ${bidiIsolate(queue.group)} are overdue by ${formatDuration(overdueMs!)}`,
      since: null,
      help: 'See its workers’ logs, and their scheduler:',
      command: `millrace group describe ${shellWord(scheduleTopicOf(topic))}`,
      topic,
      record: null,
    })),
  )
  const unattended = queues.flatMap((queue): Problem[] => {
    const count = countUnattended(queue)
    if (count === 0) return []
    return [
      {
        id: `workers ${queue.group}`,
        level: 'warning',
        what: `Queue ${bidiIsolate(queue.group)} has no workers, and ${plural(count, 'message')} wait${count === 1 ? 's' : ''}`,
        since: null,
        help: 'Start its workers, or delete the group if it is no longer needed.',
        command: `millrace group describe ${shellWord(queue.group)}`,
        topic: queue.topics[0]?.topic ?? null,
        record: null,
      },
    ]
  })
  return [...overdue, ...lateRetries, ...unattended]
}
