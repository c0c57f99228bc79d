/** Renders a table with a column for each broker, and a square for each of its replicas. */
import type { BrokerView, PartitionView, TopicView } from '../../shared/cluster-view.ts'
import { type VNode, h } from '../element.ts'
import type { PageContext } from '../page-context.ts'
import { escapeControls } from '../../shared/plain-text.ts'
import { formatCount, plural, formatBytes } from '../../shared/quantities.ts'
import { listTopics } from '../topic-order.ts'

const TOPICS_MAX = 40
/** Above this many partitions, a topic shows replica counts instead of one square per partition. */
const SQUARES_MAX = 48

export function renderBrokers({ store, place }: PageContext): VNode | null {
  const { cluster } = store
  if (cluster === null || cluster.brokers.length === 0) return null
  const { shown } = listTopics(store.topics.values(), store.readings.values(), place, TOPICS_MAX)
  return h(
    'section',
    { class: 'brokers', 'aria-labelledby': 'brokers' },
    h('header', null, h('h2', { id: 'brokers' }, 'Brokers'), renderLegend()),
    h(
      'div',
      { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'Partitions by broker' },
      h(
        'table',
        null,
        h('thead', null, h('tr', null, h('td', null), cluster.brokers.map(renderBrokerHeader))),
        h(
          'tbody',
          null,
          shown.map(({ topic }) => renderTopicRow(topic, cluster.brokers)),
        ),
      ),
    ),
    cluster.controllers.length > 0 && renderControllers(cluster.controllers),
  )
}

function renderLegend(): VNode {
  const item = (kind: string, text: string): VNode => h('span', null, h('i', { class: kind }), text)
  return h(
    'p',
    { class: 'legend', 'aria-hidden': 'true' },
    item('leads', 'leads'),
    item('holds', 'holds a replica'),
    item('lags', 'replica not in sync'),
  )
}

function renderBrokerHeader({
  id,
  address,
  rack,
  isAway,
  isDiskFull,
  demotion,
  leads,
  replicas,
  sizeBytes,
}: BrokerView): VNode {
  const facts = [
    isDiskFull ? 'disk full' : null,
    `leads ${formatCount(leads)} of ${formatCount(replicas)}`,
    sizeBytes === null ? null : formatBytes(sizeBytes),
  ]
  return h(
    'th',
    { key: id, scope: 'col', class: isAway ? 'away' : isDiskFull ? 'full' : '' },
    h('strong', null, `Broker ${id}`),
    h('span', null, isAway ? 'gone' : facts.filter((fact) => fact !== null).join(' · ')),
    demotion !== null && h('span', null, `demoted: ${escapeControls(demotion)}`),
    h('span', { class: 'address' }, rack === null ? address : `${address} · ${escapeControls(rack)}`),
  )
}

function renderTopicRow({ name, partitions }: TopicView, all: readonly BrokerView[]): VNode {
  return h(
    'tr',
    { key: name },
    h('th', { scope: 'row' }, h('bdi', null, escapeControls(name))),
    all.map(({ id }) => h('td', { key: id }, renderReplicaGrid(partitions, id))),
  )
}

function renderReplicaGrid(partitions: readonly PartitionView[], broker: number): VNode {
  const kinds = partitions.map((partition) => replicaRoleOf(partition, broker))
  const total = (kind: string): number => kinds.filter((other) => other === kind).length
  const [leads, lags] = [total('leads'), total('lags')]
  const holds = kinds.length - total('none')
  const text = `leads ${leads}, holds ${holds}${lags > 0 ? `, ${lags} not in sync` : ''}`
  if (partitions.length > SQUARES_MAX) return h('span', { class: 'counts' }, text)
  return h(
    'span',
    { class: 'squares', role: 'img', 'aria-label': text },
    kinds.map((kind, partition) => h('i', { class: kind, title: `${partition}: ${ROLE_LABELS[kind]}` })),
  )
}

type ReplicaRole = 'leads' | 'holds' | 'lags' | 'none'
const ROLE_LABELS = {
  leads: 'leads',
  holds: 'holds a replica',
  lags: 'replica not in sync',
  none: 'no replica',
} as const

function replicaRoleOf({ leader, replicas, isr }: PartitionView, broker: number): ReplicaRole {
  if (leader === broker) return 'leads'
  if (!replicas.includes(broker)) return 'none'
  return isr.includes(broker) ? 'holds' : 'lags'
}

function renderControllers(
  all: readonly { readonly id: number; readonly isLeader: boolean; readonly isAway: boolean }[],
): VNode {
  const texts = all.map(
    ({ id, isLeader, isAway }) => `${id}${isLeader ? ' (leader)' : isAway ? ' (gone)' : ''}`,
  )
  return h('p', { class: 'controllers' }, `${plural(all.length, 'controller')}: ${texts.join(', ')}`)
}
