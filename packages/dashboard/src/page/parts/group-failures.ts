/** Shows a consumer group's pending dead letters and retries, and the topics that hold them. */
import type { DeadLettersView, TopicOwner } from '../../shared/cluster-view.ts'
import { subscriptionKey } from '../../shared/cluster-view.ts'
import { formatCount, formatDuration, plural } from '../../shared/quantities.ts'
import { renderName } from '../dialogs/dialog-parts.ts'
import { type Child, type VNode, h } from '../element.ts'
import { renderLink, type PageContext } from '../page-context.ts'
import { deadLettersRoute, topicRoute } from '../route.ts'

const GROUPS_LISTED_MAX = 3

/** Pending dead letters are normal, so they are shown as information rather than as a cluster problem. */
export function renderPendingDeadLetters(context: PageContext): VNode | null {
  const all = (context.store.cluster?.deadLetters ?? []).filter(
    ({ waiting }) => waiting !== null && waiting > 0,
  )
  if (all.length === 0) return null
  const most = all.toSorted((one, other) => other.waiting! - one.waiting!).slice(0, GROUPS_LISTED_MAX)
  return h(
    'p',
    { key: 'letters', class: 'mention' },
    'Waiting for a redrive: ',
    most.map((each, index) => [
      index > 0 && ', ',
      renderLink(
        context,
        deadLettersRoute(each.group),
        {},
        `${formatDeadLetterCount(each)} of `,
        renderName(each.group),
      ),
    ]),
    all.length > most.length && `, and those of ${plural(all.length - most.length, 'more group')}`,
  )
}

/** Returns null if the group has no pending dead letters or retries. */
export function renderGroupFailures(context: PageContext, group: string): VNode | null {
  const { store } = context
  const deadLetters = store.cluster?.deadLetters.find((each) => each.group === group && each.waiting !== 0)
  const queue = store.cluster?.queues.rows.find((row) => row.group === group && row.retrying !== undefined)
  const retries =
    queue?.retrying ??
    store.topicsOwnedBy(group).reduce((sum, { name: topic, owner }) => {
      const reading =
        owner?.role === 'retry'
          ? store.readings.get(subscriptionKey({ group: owner.reader ?? group, topic }))
          : undefined
      return sum + (reading?.lag ?? 0) + (reading?.delayed ?? 0)
    }, 0)
  if (deadLetters === undefined && retries === 0) return null
  return h(
    'p',
    { key: 'failures', class: 'failures' },
    deadLetters !== undefined &&
      renderLink(context, deadLettersRoute(group), {}, formatDeadLetterCount(deadLetters)),
    deadLetters !== undefined && retries > 0 && ' · ',
    retries > 0 && `${plural(retries, 'message')} ${retries === 1 ? 'waits' : 'wait'} for a retry`,
  )
}

/** Lists the group's retry, dead-letter and state topics, which the main topic list omits. */
export function renderGroupTopics(context: PageContext, group: string): VNode | null {
  const owned = context.store.topicsOwnedBy(group)
  if (owned.length === 0) return null
  return h(
    'ul',
    { key: 'owned', class: 'owned', 'aria-label': 'Topics of the group' },
    owned.map(({ name: topic, owner }) =>
      h(
        'li',
        { key: topic },
        renderLink(context, topicRoute(topic), {}, topic),
        ' ',
        renderTopicPurpose(context, topic, owner!),
      ),
    ),
  )
}

function renderTopicPurpose(
  context: PageContext,
  topic: string,
  { group, role, delayMs, reader = group }: TopicOwner,
): Child {
  if (role === 'dead-letters')
    return ['holds its ', renderLink(context, deadLettersRoute(group), {}, 'dead letters')]
  if (role === 'redriven') return 'remembers which dead letters were redriven or discarded'
  if (role === 'job-retries') return 'holds its retries that are due'
  if (role === 'job-schedule') return 'schedules its retries'
  if (role === 'control') return 'holds its pauses'
  const reading = context.store.readings.get(subscriptionKey({ group: reader, topic }))
  const [due, delayed] = [reading?.lag ?? 0, reading?.delayed ?? 0]
  if (role === 'store') return describeStoreTopic(topic, due)
  const counts = [
    due > 0 && `${formatCount(due)} due`,
    delayed > 0 && `${formatCount(delayed)} not due yet`,
  ].filter(Boolean)
  const delay = delayMs < 1000 ? `${delayMs} ms` : formatDuration(delayMs)
  const purpose = delayMs === 0 ? 'takes redriven dead letters' : `delays retries by ${delay}`
  return counts.length === 0 ? purpose : `${purpose}: ${counts.join(', ')}`
}

function describeStoreTopic(topic: string, lag: number): string {
  if (topic.endsWith('._late')) return 'keeps its late records'
  if (topic.endsWith('._state')) return 'is the changelog of all its stores'
  if (/\._by(-[\w-]+)?$/.test(topic))
    return `repartitions its input by key${lag > 0 ? `: ${formatCount(lag)} behind` : ''}`
  return /\._(source-)?checkpoint$/.test(topic) ? 'ties its state to its offsets' : 'is a store’s changelog'
}

function formatDeadLetterCount({ waiting }: DeadLettersView): string {
  return waiting === null ? 'dead letters, not counted' : plural(waiting, 'dead letter')
}
