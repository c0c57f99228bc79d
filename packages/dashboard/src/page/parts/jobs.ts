/** The panel that lists a queue's waiting, active or delayed jobs. */
import { escapeControls } from '../../shared/plain-text.ts'
import { formatClockTime, formatCount, formatDuration, formatTimestamp } from '../../shared/quantities.ts'
import { JOB_STATES, type JobsPage, type JobsQuery, type JobView } from '../../shared/queue-view.ts'
import { formatCliCommand } from '../commands.ts'
import { renderLoadingOrError, renderName } from '../dialogs/dialog-parts.ts'
import { renderPauseButton, renderScheduledButtons } from '../dialogs/queue-dialogs.ts'
import { type Child, type VNode, h } from '../element.ts'
import { renderButton, renderCopyButton, renderLink, type PageContext } from '../page-context.ts'
import type { Query } from '../query.ts'
import { jobsRoute, topicRoute } from '../route.ts'
import { renderFieldPreview } from './field-viewer.ts'
import { renderScrollableTable } from './table.ts'

export function renderJobs(context: PageContext, query: JobsQuery, page: Query<JobsPage>): VNode {
  const { group, topic, state } = query
  const { answer } = page
  const { cluster, addresses } = context.store
  const isPaused =
    cluster?.queues.rows.some((row) => row.group === group && row.topic === topic && row.isPaused) === true
  const refresh = (): void => page.load(query)
  const rows = answer?.jobs.map((job) => renderJobRow(context, topic, job, refresh)) ?? []
  const isDelayed = state === 'delayed'
  const columns = [isDelayed ? 'Due' : 'Added', 'Id', 'Key', 'Value', 'Failed attempts']
  return h(
    'section',
    { key: 'jobs', class: 'records scheduled jobs', 'aria-labelledby': 'records' },
    h(
      'header',
      null,
      h('h2', { id: 'records', tabindex: -1 }, 'Jobs of ', renderName(group), ' in ', renderName(topic)),
      renderLink(context, topicRoute(null), { class: 'close', 'aria-label': 'Close the jobs' }, '×'),
    ),
    isPaused && h('p', { class: 'caution' }, 'This queue is paused: its workers take no jobs.'),
    h(
      'div',
      { class: 'progress' },
      h(
        'nav',
        { 'aria-label': 'State of the jobs' },
        JOB_STATES.map((each) =>
          renderLink(
            context,
            jobsRoute({ ...query, state: each }),
            { 'aria-current': each === state ? 'page' : null },
            each,
          ),
        ),
      ),
      renderCopyButton(
        context,
        formatCliCommand('queue jobs', [group, topic], { state }, addresses),
        'Copy as command',
      ),
      renderPauseButton(context, query, isPaused),
      renderButton('Refresh', refresh),
    ),
    answer === null && renderLoadingOrError(page),
    answer !== null && rows.length === 0 && h('p', { class: 'empty' }, `No job is ${state}.`),
    answer?.jobs.some(({ isStateKnown }) => !isStateKnown) === true &&
      h(
        'p',
        { class: 'note' },
        'A broker does not report the states of jobs, so some of these may be active or finished.',
      ),
    rows.length > 0 && renderScrollableTable(isDelayed ? 'Earliest first' : 'Oldest first', columns, rows),
    answer?.hasMore === true && h('p', { class: 'note' }, `These are the first ${formatCount(rows.length)}.`),
  )
}

export function renderDueTime(dueAt: number, now: number): Child {
  const distance = dueAt < now ? `${formatDuration(now - dueAt)} ago` : `in ${formatDuration(dueAt - now)}`
  return [formatClockTime(dueAt, now), h('small', { class: dueAt < now ? 'due' : '' }, distance)]
}

function renderJobRow(context: PageContext, topic: string, job: JobView, refresh: () => void): Child[] {
  const { id, timestamp, dueAt, schedule, key, value, decoded, failedAttempts, lastError } = job
  const { now } = context.store
  const error = lastError && escapeControls(`${lastError.name}: ${lastError.message}`)
  const kind = schedule?.topic !== topic ? 'retry' : schedule.isRecurring ? 'recurring' : 'message'
  return [
    dueAt === null
      ? h('span', { title: formatTimestamp(timestamp) }, formatClockTime(timestamp, now))
      : renderDueTime(dueAt, now),
    [
      renderName(id),
      schedule !== null &&
        h(
          'div',
          null,
          renderScheduledButtons(
            context,
            { topic: schedule.topic, id: schedule.id, dueAt: dueAt!, kind, name: id },
            refresh,
          ),
        ),
    ],
    h('code', null, renderFieldPreview(decoded?.key?.json ?? key)),
    h('code', null, renderFieldPreview(decoded?.value?.json ?? value)),
    [formatCount(failedAttempts), error !== null && h('small', { title: error }, h('bdi', null, error))],
  ]
}
