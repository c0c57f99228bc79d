/** Writes the metrics of uploads and backups. Only a broker with object storage has them. */
import type { backupStatus } from '@millrace/backup'
import type { ShardMetrics } from '@millrace/broker'
import { type PrometheusWriter, formatLabels } from './prometheus-writer.ts'
import { backupMetrics, remoteMetrics } from './metric-table.ts'

type TopicUploads = ShardMetrics['partitions']['uploads'][number]

type BackupStats = ReturnType<typeof backupStatus> & { readonly intervalMs: number }

export async function writeRemoteStorageMetrics(
  out: PrometheusWriter,
  shards: readonly ShardMetrics[],
  { isBackedUp, ageMs, intervalMs, problem, partial, verification, taskProblems }: BackupStats,
): Promise<void> {
  const all = shards.flatMap(({ partitions }) => partitions.uploads)
  const byTopic = Map.groupBy(all, ({ topic }) => topic)
  for (const [metric, valueOf] of [
    [remoteMetrics.bytes, sumByField('bytes')],
    [remoteMetrics.lagBytes, sumByField('lagBytes')],
    [remoteMetrics.lagSeconds, longestLagSeconds],
    [remoteMetrics.faults, sumByField('faults')],
    ...(isBackedUp ? [[backupMetrics.unsavedBytes, sumByField('unsavedBytes')] as const] : []),
  ] as const) {
    out.writeSingle(metric, valueOf(all))
    for (const [topic, parts] of byTopic) {
      out.add(metric, valueOf(parts), formatLabels({ topic }))
      await out.maybeYield()
    }
  }
  const tasks = new Set(taskProblems.map(({ task }) => task))
  out.writeSingle(remoteMetrics.failingTasks, tasks.size)
  for (const task of tasks) out.add(remoteMetrics.failingTasks, 1, formatLabels({ task }))
  // Also report a failure that keeps backups from starting at all.
  if (isBackedUp || problem !== null) out.writeSingle(backupMetrics.failed, problem === null ? 0 : 1)
  if (!isBackedUp) return
  out.writeSingle(backupMetrics.age, Math.round(ageMs) / 1000)
  out.writeSingle(backupMetrics.interval, intervalMs / 1000)
  out.writeSingle(backupMetrics.stalePartitions, partial?.staleCount ?? 0)
  if (verification === null) return
  out.writeSingle(backupMetrics.verifiedAge, verification.ageMs / 1000)
  out.writeSingle(backupMetrics.damagedPartitions, verification.lostCount)
}

function sumByField(field: Exclude<keyof TopicUploads, 'topic'>): (parts: readonly TopicUploads[]) => number {
  return (parts) => parts.reduce((sum, part) => sum + part[field], 0)
}

function longestLagSeconds(parts: readonly TopicUploads[]): number {
  return Math.round(parts.reduce((longest, { lagMs }) => Math.max(longest, lagMs), 0)) / 1000
}
