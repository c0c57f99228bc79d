/** Lists the topics with their traffic. Under each topic are its consumer groups, least healthy first. */
import type { ConsumerGroupView, SubscriptionView, TopicView } from '../../shared/cluster-view.ts'
import { offsetDialog } from '../dialogs/offset-dialog.ts'
import { createTopicDialog } from '../dialogs/topic-dialogs.ts'
import { type VNode, h } from '../element.ts'
import { renderButton, renderLink, type PageContext } from '../page-context.ts'
import { escapeControls } from '../../shared/plain-text.ts'
import {
  formatTimeAgo,
  formatCount,
  formatRate,
  plural,
  formatShortCount,
  formatBytes,
} from '../../shared/quantities.ts'
import { topicRoute } from '../route.ts'
import { listTopics, STEADY_LAG_PER_SECOND } from '../topic-order.ts'
import { renderGroupFailures, renderGroupTopics } from './group-failures.ts'
import { renderStateSummary, renderStoreTable, renderWatermark } from './group-state.ts'
import { renderSparkline } from './sparkline.ts'

/** The list is redrawn every second, which would be slow with more topics. The search field finds the rest. */
const TOPICS_MAX = 100
const SEARCH_BOX_THRESHOLD = 8

export function renderTopics(context: PageContext): VNode {
  const { store, place, navigate } = context
  const all = [...store.topics.values()]
  const internal = all.filter(({ isInternal }) => isInternal).length
  const { shown, leftOut } = listTopics(all, store.readings.values(), place, TOPICS_MAX)
  return h(
    'section',
    { class: 'topics', 'aria-labelledby': 'topics' },
    h(
      'header',
      null,
      h('h2', { id: 'topics' }, 'Topics'),
      store.allowsActions &&
        renderButton('New topic', () => context.openDialog(createTopicDialog(context)), 'quiet'),
      (all.length - internal + store.readings.size > SEARCH_BOX_THRESHOLD || place.find !== '') &&
        h('input', {
          type: 'search',
          placeholder: 'Find a topic or group',
          'aria-label': 'Find a topic or group',
          value: place.find,
          oninput: (event: InputEvent) => navigate({ find: (event.target as HTMLInputElement).value }, false),
        }),
    ),
    shown.length === 0 &&
      h(
        'p',
        { class: 'none' },
        place.find === ''
          ? 'No topic yet.'
          : `No topic or group has “${escapeControls(place.find)}” in its name.`,
      ),
    h(
      'ul',
      null,
      shown.map((one) => renderTopicItem(context, one.topic, one.groups)),
    ),
    leftOut > 0 &&
      h('p', { class: 'none' }, `${formatCount(leftOut)} more, none of them busier: find them by name.`),
    internal > 0 &&
      renderLink(
        context,
        { showsInternal: !place.showsInternal },
        { class: 'more' },
        place.showsInternal ? 'Hide internal topics' : `Show ${plural(internal, 'internal topic')}`,
      ),
  )
}

function renderTopicItem(context: PageContext, topic: TopicView, groups: readonly SubscriptionView[]): VNode {
  const { name, recordsPerSecond, lastRecordAt, records, rates, partitions, sizeBytes, remote } = topic
  const isOpen = context.place.topic === name
  const leaderless = partitions.filter(({ leader }) => leader < 0).length
  const facts = [
    topic.owner === null ? null : `of group ${escapeControls(topic.owner.group)}`,
    plural(partitions.length, 'partition'),
    records === null ? null : `${formatShortCount(records)} records`,
    sizeBytes === null ? null : `${formatBytes(sizeBytes)}${remote === undefined ? '' : ' on disks'}`,
    remote === undefined
      ? null
      : `${formatBytes(remote.bytes)} ${remote.isTiered ? 'tiered' : 'copied'} to the bucket`,
  ]
  return h(
    'li',
    { key: name, class: isOpen ? 'topic open' : 'topic' },
    h(
      'div',
      { class: 'row' },
      h(
        'h3',
        null,
        renderLink(
          context,
          topicRoute(name),
          { ...(isOpen ? { 'aria-current': 'true' } : {}) },
          h('bdi', null, escapeControls(name)),
        ),
      ),
      h('span', { class: 'facts' }, facts.filter((fact) => fact !== null).join(' · ')),
      renderSparkline(rates),
      h('span', { class: 'rate' }, recordsPerSecond === null ? '' : formatRate(recordsPerSecond)),
      h(
        'span',
        { class: 'last' },
        lastRecordAt === null ? 'no record' : `last record ${formatTimeAgo(lastRecordAt, context.store.now)}`,
      ),
    ),
    leaderless > 0 && h('p', { class: 'trouble' }, `${plural(leaderless, 'partition')} without a leader`),
    groups.length > 0 &&
      h(
        'ul',
        { class: 'groups', 'aria-label': `Groups that read ${escapeControls(name)}` },
        groups.map((group) => renderGroupItem(context, group)),
      ),
  )
}

function renderGroupItem(context: PageContext, subscription: SubscriptionView): VNode {
  const { group, topic, members, state } = subscription
  const { place } = context
  const isOpen = place.group?.group === group && place.group.topic === topic
  const { kind, text } = lagTrendOf(subscription)
  const noun = subscription.isShareGroup === true ? 'worker' : 'member'
  const who = members === 0 ? `no ${noun}s` : state === 'Stable' ? plural(members, noun) : 'rebalancing'
  return h(
    'li',
    { key: group, class: `group ${kind}` },
    renderLink(
      context,
      { group: isOpen ? null : { group, topic } },
      { class: 'row', 'aria-expanded': String(isOpen) },
      h('span', { class: 'arrow', 'aria-hidden': 'true' }, LAG_TREND_ICONS[kind]),
      h('bdi', { class: 'name' }, escapeControls(group)),
      h('span', { class: 'lag' }, formatLag(subscription)),
      h('span', { class: 'direction' }, text),
      h('span', { class: 'members' }, who),
    ),
    subscription.brake !== null &&
      h(
        'p',
        { key: 'brake', class: `failures ${subscription.brake}` },
        PAUSE_REASON_LABELS[subscription.brake],
      ),
    subscription.waitingFor !== undefined &&
      h(
        'p',
        { key: 'waiting', class: 'failures' },
        `The rebalance is ${escapeControls(subscription.waitingFor)}`,
      ),
    subscription.keyedState !== undefined && renderStateSummary(context, group, subscription.keyedState),
    subscription.watermark !== undefined && renderWatermark(context, subscription.watermark),
    renderGroupFailures(context, group),
    isOpen &&
      subscription.consumerGroup !== undefined &&
      renderGroupProtocol(subscription.consumerGroup, state),
    isOpen && renderPartitionTable(subscription),
    isOpen && subscription.keyedState !== undefined && renderStoreTable(subscription.keyedState),
    isOpen && renderGroupTopics(context, group),
    isOpen && context.store.allowsActions && renderGroupActions(context, subscription),
  )
}

function renderGroupProtocol(view: ConsumerGroupView, state: string): VNode {
  const { groupEpoch, assignmentEpoch, assignor, patterns, classicMembers } = view
  const facts = [
    `Consumer protocol${classicMembers === 0 ? '' : `, with ${plural(classicMembers, 'classic member')}`}`,
    state.toLowerCase(),
    `epoch ${groupEpoch}${assignmentEpoch === groupEpoch ? '' : `, assigned for ${assignmentEpoch}`}`,
    `${assignor} assignor`,
    ...patterns.map((pattern) => `pattern ${pattern}`),
  ]
  return h('p', { key: 'protocol', class: 'failures' }, escapeControls(facts.join(' · ')))
}

function renderGroupActions(context: PageContext, { group, topic }: SubscriptionView): VNode {
  const reset = { group, topic, partition: null, to: { kind: 'earliest' } } as const
  return h(
    'p',
    { key: 'actions', class: 'actions' },
    renderButton('Reset offsets', () => context.openDialog(offsetDialog(context, reset))),
  )
}

const PAUSE_REASON_LABELS = {
  breaker: 'Paused by its circuit breaker: everything fails',
  'retry-after': 'Waiting as an error has asked (Retry-After)',
  'rate-limit': 'At its rate limit',
} as const

function formatLag({ lag, pastEnd, isShareGroup }: SubscriptionView): string {
  if (isShareGroup === true && lag !== 0)
    return lag === null ? 'not counted' : `${formatShortCount(lag)} unfinished`
  if (lag === null) return 'nothing committed'
  if (lag > 0) return `${formatShortCount(lag)} behind`
  return pastEnd === undefined ? 'up to date' : 'past the end'
}

type LagTrend = 'growing' | 'shrinking' | 'steady' | 'standing'
const LAG_TREND_ICONS = { growing: '↗', shrinking: '↘', steady: '→', standing: '!' } as const

function lagTrendOf({ lag, lagPerSecond, standstill, pastEnd }: SubscriptionView): {
  readonly kind: LagTrend
  readonly text: string
} {
  if (pastEnd !== undefined) return { kind: 'standing', text: lag === 0 ? '' : 'partly past the end' }
  if (standstill !== null) return { kind: 'standing', text: 'stalled' }
  if (lag === null || lag === 0 || lagPerSecond === null || Math.abs(lagPerSecond) < STEADY_LAG_PER_SECOND)
    return { kind: 'steady', text: '' }
  if (lagPerSecond > 0) return { kind: 'growing', text: `growing by ${formatRate(lagPerSecond)}` }
  return { kind: 'shrinking', text: `shrinking by ${formatRate(-lagPerSecond)}` }
}

function renderPartitionTable({ partitions, isShareGroup }: SubscriptionView): VNode {
  const counts = isShareGroup === true ? ['Unfinished', 'Start offset'] : ['Behind', 'Next offset']
  const most = Math.max(1, ...partitions.map(({ lag }) => lag ?? 0))
  return h(
    'table',
    { class: 'partitions' },
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        ['Partition', ...counts, 'Read by'].map((name) => h('th', { scope: 'col' }, name)),
      ),
    ),
    h(
      'tbody',
      null,
      partitions.map(({ partition, lag, offset, member, target, restorePercent }) =>
        h(
          'tr',
          { key: partition },
          h('td', null, partition),
          h(
            'td',
            { class: 'bar', style: { '--part': (lag ?? 0) / most } },
            lag === null ? '–' : formatCount(lag),
          ),
          h('td', null, offset === null ? '–' : formatCount(offset)),
          h(
            'td',
            { class: 'member' },
            member === null ? 'nobody' : h('bdi', null, escapeControls(member)),
            restorePercent !== undefined && `, restoring: ${restorePercent} %`,
            target !== undefined && h('span', null, ', moves to ', h('bdi', null, escapeControls(target))),
          ),
        ),
      ),
    ),
  )
}
