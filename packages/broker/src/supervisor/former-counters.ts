/**
 * Keeps the counters of shards that were stopped because they were no longer used. Otherwise the broker's totals would fall, which
 * monitoring systems take for a restart. Their clients in transition are kept too, because they may connect only now and then.
 */
import type { MetadataImage } from '@millrace/metadata'
import { newestTransitionClients, type TransitionClient } from '@millrace/net'
import type { ShardMetrics } from '../shard/shard-metrics.ts'
import type { StorageReport } from '../shard/storage-report.ts'

/** A shard's last reports. */
export interface StoppedShard {
  readonly metrics: ShardMetrics
  readonly storage: StorageReport
  readonly transitionClients: readonly TransitionClient[]
}

export function addStoppedShard(
  shard: StoppedShard,
  earlier: StoppedShard | null,
  image: MetadataImage,
): StoppedShard {
  if (earlier === null) return shard
  return {
    metrics: addCounters(shard.metrics, earlier.metrics, image),
    storage: { ...shard.storage, repairs: sum(shard.storage.repairs, earlier.storage.repairs) },
    transitionClients: newestTransitionClients([...shard.transitionClients, ...earlier.transitionClients]),
  }
}

/**
 * @param former a stopped shard's last metrics
 * @returns `metrics`, with the counters of `former` added. Its gauges are unchanged.
 */
export function addCounters(metrics: ShardMetrics, former: ShardMetrics, image: MetadataImage): ShardMetrics {
  const exists = ([topic]: ShardMetrics['traffic'][number]): boolean =>
    image.topics.byName(topic) !== undefined
  const deleted = former.traffic.filter((entry) => !exists(entry)).map(([, traffic]) => traffic)
  const {
    sentBytes,
    logins = [],
    requests,
    quotas,
    refusals,
    flushTimes,
    traffic,
    transactionCounts,
  } = metrics
  const rules = sumByKey([...(quotas?.rules ?? []), ...(former.quotas?.rules ?? [])], (rule) =>
    JSON.stringify({ ...rule, throttledRequests: 0, throttledMs: 0, value: 0 }),
  )
  return {
    ...metrics,
    ...sum({ sentBytes, refusals, flushTimes, transactionCounts } as ShardMetrics, former),
    ...(metrics.shareGroups && {
      shareGroups: {
        ...metrics.shareGroups,
        counts: sum(metrics.shareGroups.counts, former.shareGroups?.counts)!,
      },
    }),
    logins: sumByKey([...logins, ...(former.logins ?? [])], ([listener]) => listener),
    requests: sumByKey([...requests, ...former.requests], ({ api }) => api),
    quotas: { mutedConnections: quotas?.mutedConnections ?? 0, rules },
    traffic: sumByKey([...traffic, ...former.traffic.filter(exists)], ([topic]) => topic),
    formerTraffic: [metrics.formerTraffic, former.formerTraffic, ...deleted].reduce(sum),
  }
}

function sumByKey<T>(entries: readonly T[], keyOf: (entry: T) => string): T[] {
  return [...Map.groupBy(entries, keyOf).values()].map((group) => group.reduce(sum))
}

/** Adds the numbers of `b` to those in the same places of `a`, at any depth. */
function sum<T>(a: T, b: T): T {
  if (a === null || b === undefined) return a
  if (typeof a === 'number') return (a + (b as number)) as T
  if (typeof a !== 'object') return a
  const other = b as Record<string, unknown>
  if (a instanceof Float64Array) return a.map((count, at) => count + (other[at] as number)) as T
  if (Array.isArray(a)) return a.map((item: unknown, at) => sum(item, other[at])) as T
  return Object.fromEntries(
    Object.entries(a).map(([name, value]) => [name, sum<unknown>(value, other[name])]),
  ) as T
}
