/** The cluster's overall state and its problems. */
import type { ProblemView } from '../../shared/cluster-view.ts'
import { offsetDialog } from '../dialogs/offset-dialog.ts'
import { type VNode, h } from '../element.ts'
import { renderButton, renderCliCommand, renderLink, type PageContext } from '../page-context.ts'
import { formatClockTime, formatDuration, formatRate, plural } from '../../shared/quantities.ts'
import { recordRoute } from '../route.ts'
import { renderPendingDeadLetters } from './group-failures.ts'

const STATUS_ICONS = { good: '✓', warning: '!', bad: '×', unknown: '…' } as const
/** Listing more problems would push the topics off the screen. The most severe problems come first. */
const PROBLEMS_MAX = 5

let lastAnnouncement = { subject: '', sentence: '' }

export function renderClusterStatus(context: PageContext): VNode {
  const { store } = context
  const { cluster, lostSince } = store
  const level = lostSince === null ? (cluster?.level ?? 'unknown') : 'bad'
  const sentence =
    lostSince === null ? (cluster?.sentence ?? 'Looking at the cluster…') : formatConnectionLost(lostSince)
  const problems = lostSince === null ? (cluster?.problems ?? []) : []
  // Notify screen readers only when the status or top problem changes, not whenever a count in the headline does.
  const subject = `${level} ${problems[0]?.id}`
  if (lastAnnouncement.subject !== subject) lastAnnouncement = { subject, sentence }
  return h(
    'section',
    { class: `verdict ${level}`, 'aria-label': 'State of the cluster' },
    h(
      'p',
      { class: 'sentence', role: 'status', 'aria-live': 'off' },
      h('span', { class: 'mark', 'aria-hidden': 'true' }, STATUS_ICONS[level]),
      h('span', null, sentence),
    ),
    h('div', { class: 'unseen', 'aria-live': 'polite' }, lastAnnouncement.sentence),
    lostSince === null
      ? renderThroughput(context)
      : h(
          'p',
          { class: 'help' },
          'The data below is from before that. The page resumes when the broker responds, and the other brokers serve the same page.',
        ),
    problems.length > 0 &&
      h(
        'ul',
        { class: 'problems' },
        problems.slice(0, PROBLEMS_MAX).map((problem, index) => renderProblem(context, problem, index === 0)),
      ),
    problems.length > PROBLEMS_MAX &&
      h(
        'p',
        { class: 'help others' },
        `And ${plural(problems.length - PROBLEMS_MAX, 'more problem')}: the groups below are marked.`,
      ),
    lostSince === null && renderPendingDeadLetters(context),
  )
}

function formatConnectionLost(since: number): string {
  return `The broker that serves this page has not responded for ${formatDuration(Date.now() - since)}.`
}

function renderThroughput({ store }: PageContext): VNode | null {
  const rate = store.cluster?.recordsPerSecond ?? null
  if (rate === null) return null
  return h('p', { class: 'throughput' }, 'Records come in at ', h('strong', null, formatRate(rate)))
}

/** The first problem gets no title, because it is already the headline. */
function renderProblem(context: PageContext, problem: ProblemView, isFirst: boolean): VNode {
  const { what, since, isSinceExact, help, command, level, topic, record, id } = problem
  const { now } = context.store
  const age = `${isSinceExact ? 'Since' : 'At least since'} ${formatClockTime(since, now)}, for ${formatDuration(now - since)}.`
  return h(
    'li',
    { key: id, class: level },
    !isFirst &&
      h(
        'p',
        { class: 'what' },
        topic === null ? what : renderLink(context, { topic, letters: null, record: null }, {}, what),
      ),
    h('p', { class: 'help' }, h('span', { class: 'since' }, age), ' ', help),
    topic !== null && record !== null && renderRecordLink(context, topic, record),
    command !== null && renderCliCommand(context, command),
  )
}

function renderRecordLink(
  context: PageContext,
  topic: string,
  record: NonNullable<ProblemView['record']>,
): VNode {
  const { group, partition, offset, isStopped } = record
  const skip = { group, topic, partition, to: { kind: 'skip', offset } } as const
  const route = recordRoute({ topic, partition, offset })
  const text = `Open the ${isStopped ? 'record at which the consumer stopped' : 'first record that waits'}: partition ${partition}, offset ${offset}`
  return h(
    'p',
    { class: 'waiting' },
    renderLink(context, route, {}, text),
    isStopped &&
      context.store.allowsActions &&
      renderButton('Skip it', () => context.openDialog(offsetDialog(context, skip))),
  )
}
