/** Writes metrics from the statistics and watermarks that runs put in their offset commit metadata. */
import type { ShardMetrics } from '@millrace/broker'
import { type PrometheusWriter, formatLabels } from './prometheus-writer.ts'
import { groupMetrics } from './metric-table.ts'

type StateStats = ShardMetrics['commits']['figures'][number]

export async function writeStateMetrics(
  out: PrometheusWriter,
  shards: readonly ShardMetrics[],
): Promise<void> {
  const groups = shards.flatMap(({ commits }) => commits.figures)
  for (const [metric, field] of [
    [groupMetrics.storeKeys, 'keys'],
    [groupMetrics.storeBytes, 'bytes'],
  ] as const) {
    out.begin(metric)
    for (const { group: consumergroup, stores } of groups) {
      for (const [store, size] of stores) out.add(metric, size[field], formatLabels({ consumergroup, store }))
      await out.maybeYield()
    }
  }
  for (const [metric, valueOf] of [
    [groupMetrics.eventTime, ({ eventTime }: StateStats) => (eventTime === null ? null : eventTime / 1000)],
    [groupMetrics.lateRecords, ({ late }: StateStats) => late],
    [groupMetrics.restoring, ({ restoring }: StateStats) => restoring],
    [groupMetrics.restored, ({ restorePercent }: StateStats) => restorePercent / 100],
  ] as const) {
    out.begin(metric)
    for (const stats of groups) {
      const value = valueOf(stats)
      if (value !== null) out.add(metric, value, formatLabels({ consumergroup: stats.group }))
      await out.maybeYield()
    }
  }
  out.begin(groupMetrics.watermark)
  for (const { group, time, writer } of shards.flatMap(({ commits }) => commits.watermarks)) {
    out.add(
      groupMetrics.watermark,
      (time ?? 0) / 1000,
      formatLabels({ consumergroup: group, writer: writer ?? '' }),
    )
    await out.maybeYield()
  }
}
