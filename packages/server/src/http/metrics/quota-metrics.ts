/** Sums the shards' counters of client quotas. Labels name configured quotas, so clients can't add samples. */
import type { ShardMetrics } from '@millrace/broker'
import { type Exposition, labelText } from './exposition.ts'
import { quotaMetrics } from './metric-table.ts'

export function writeQuotaMetrics(out: Exposition, shards: Iterable<ShardMetrics>): void {
  const all = [...shards].flatMap(({ quotas }) => quotas ?? [])
  const throttling = all.flatMap(({ rules }) => rules)
  const byLabels = Map.groupBy(throttling, ({ quota, user, clientId }) =>
    labelText({ quota, user: nameOf(user), client_id: nameOf(clientId) }),
  )
  const { throttledRequests, throttledSeconds, mutedConnections } = quotaMetrics
  out.single(throttledRequests, sum(throttling, 'throttledRequests'))
  for (const [labels, rules] of byLabels) out.add(throttledRequests, sum(rules, 'throttledRequests'), labels)
  out.single(throttledSeconds, sum(throttling, 'throttledMs') / 1000)
  for (const [labels, rules] of byLabels) out.add(throttledSeconds, sum(rules, 'throttledMs') / 1000, labels)
  out.single(mutedConnections, sum(all, 'mutedConnections'))
}

function nameOf(part: string | null | undefined): string {
  return part === null ? '<default>' : (part ?? '')
}

function sum<Key extends string>(items: readonly Readonly<Record<Key, number>>[], key: Key): number {
  return items.reduce((total, item) => total + item[key], 0)
}
