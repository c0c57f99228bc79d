/** Shows a run's restore progress, event time, watermark, late records and state stores. */
import type { KeyedStateView, WatermarkView } from '../../shared/cluster-view.ts'
import { formatClockTime, formatCount, formatDuration, plural, formatBytes } from '../../shared/quantities.ts'
import { type Child, type VNode, h } from '../element.ts'
import { type PageContext, renderLink } from '../page-context.ts'
import { topicRoute } from '../route.ts'

const BUILT_IN_STORES: ReadonlyMap<string, string> = new Map([
  ['_windows', 'open windows'],
  ['_join', 'records that wait for a join match'],
  ['_timers', 'timers in event time'],
  ['_clock-timers', 'timers in wall-clock time'],
])

export function renderStateSummary(context: PageContext, group: string, state: KeyedStateView): Child {
  const { store } = context
  const { stores, eventTime, late, restore } = state
  const bytes = stores.reduce((sum, each) => sum + each.bytes, 0)
  const keys = stores.reduce((sum, each) => sum + each.keys, 0)
  const facts = [
    stores.length > 0 && `${formatBytes(bytes)} of state in ${plural(keys, 'key')}`,
    eventTime !== null && `event time ${formatEventTime(eventTime, store.now)}`,
    late > 0 && plural(late, 'late record'),
  ].filter((fact) => fact !== false)
  const lateTopic = store.topicsOwnedBy(group).find(({ name }) => name === `store.${group}._late`)?.name
  const lateLink = late > 0 &&
    lateTopic !== undefined && [', see ', renderLink(context, topicRoute(lateTopic), {}, lateTopic)]
  return [
    restore !== null && renderRestoreProgress(restore),
    facts.length > 0 && h('p', { key: 'state', class: 'failures' }, facts.join(' · '), lateLink),
  ]
}

export function renderWatermark({ store }: PageContext, { time, text }: WatermarkView): VNode {
  const at = time === null ? '' : ` (${formatEventTime(time, store.now)})`
  return h('p', { key: 'watermark', class: 'failures' }, `The watermark${at} ${text}`)
}

export function renderStoreTable({ stores }: KeyedStateView): VNode | null {
  if (stores.length === 0) return null
  const most = Math.max(1, ...stores.map(({ bytes }) => bytes))
  const heads = ['Store', 'Keys', 'Size'].map((name) => h('th', { scope: 'col' }, name))
  const rows = stores.map(({ name, keys, bytes }) =>
    h(
      'tr',
      { key: name },
      h('td', null, BUILT_IN_STORES.has(name) ? `${name} (${BUILT_IN_STORES.get(name)})` : name),
      h('td', null, formatCount(keys)),
      h('td', { class: 'bar', style: { '--part': bytes / most } }, formatBytes(bytes)),
    ),
  )
  return h(
    'table',
    { key: 'stores', class: 'partitions', 'aria-label': 'Stores' },
    h('thead', null, h('tr', null, heads)),
    h('tbody', null, rows),
  )
}

function renderRestoreProgress({ partitions, percent }: NonNullable<KeyedStateView['restore']>): VNode {
  return h(
    'p',
    { key: 'restore', class: 'failures restore' },
    `Restoring the state of ${plural(partitions, 'partition')}: ${partitions > 1 ? 'the slowest is at ' : ''}${percent} %`,
    h('progress', { max: 100, value: percent, 'aria-label': 'Restore' }),
  )
}

function formatEventTime(eventTime: number, now: number): string {
  const distance = `${formatDuration(Math.abs(now - eventTime))} ${eventTime > now ? 'ahead of' : 'behind'}`
  return `${formatClockTime(eventTime, now)}, ${distance} the clock`
}
