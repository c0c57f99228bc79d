/**
 * Looks for evidence that the cluster which made a backup still runs, before another cluster takes it over.
 *
 * A stopped cluster can't be told from a quiet one in seconds, so the absence of evidence proves nothing. Garbage collection
 * therefore waits for a long silence before it deletes anything that was taken over.
 */
import type { ObjectStore } from '@millrace/base'
import { type CheckpointName, checkpointsPrefix, logKeyPrefixes } from '@millrace/tiering'
import { cleanupIntervalMs, type RetentionPolicy } from '../core/backup-retention.ts'
import { type Checkpoint, listAllKeys, listCheckpoints } from '../store/checkpoint.ts'

export interface ActivityOptions {
  /** This cluster's backup interval. It stands in for the source's if the backup is of a release that didn't record it. */
  readonly intervalMs: number
  readonly nowWallMs: number
  pause(ms: number): Promise<void>
}

/** The uploads of a cluster that was just killed may still complete during this time. */
const SETTLE_MS = 1000
const POLL_MS = 1000
const WATCH_MS = { min: 2000, max: 25_000 }
const WATCHED_PARTITIONS_MAX = 16
const GAPS_MAX = 5

/** @returns the evidence, as a clause about the source; null if there is none. @throws ObjectStoreError */
export async function findSourceActivity(
  store: ObjectStore,
  backup: Checkpoint,
  options: ActivityOptions,
): Promise<string | null> {
  const names = await listCheckpoints(store, backup.name.storeId)
  const periods = checkpointIntervalsMs(names, backup.retention, options.intervalMs)
  // Two periods, because a backup also takes time.
  const watchable = periods.map((periodMs) => 2 * periodMs + POLL_MS).filter((ms) => ms <= WATCH_MS.max)
  if (watchable.length < periods.length) {
    const evidence = findRecentBackup(names, backup.name, { ...options, intervalMs: Math.max(...periods) })
    if (evidence !== null) return evidence
  }
  await options.pause(SETTLE_MS)
  const cursors = await Promise.all(watchedRanges(backup).map((range) => skipToEnd(store, range)))
  for (let leftMs = Math.max(WATCH_MS.min, ...watchable); leftMs > 0; leftMs -= POLL_MS) {
    await options.pause(POLL_MS)
    const [key] = (await Promise.all(cursors.map(({ prefix, after }) => store.list(prefix, after)))).flat()
    if (key !== undefined) return `it wrote ${key} just now`
  }
  return null
}

/**
 * Returns the times that a running cluster may let pass between its checkpoints.
 * @param recorded that cluster's policy. If its release didn't record one, `assumedMs` and the past gaps stand in.
 */
export function checkpointIntervalsMs(
  names: readonly CheckpointName[],
  recorded: RetentionPolicy | undefined,
  assumedMs: number,
): number[] {
  if (recorded === undefined) return [assumedMs, ...medianGapMs(names)]
  return [recorded.intervalMs, ...(names.at(-1)?.isBackup === false ? [cleanupIntervalMs(recorded)] : [])]
}

/**
 * Finds a sign that the source kept to its schedule from the chosen backup until now. The chosen backup's own age is no evidence,
 * and neither is a backup right after it, because a script may stop the source and restore at once.
 */
function findRecentBackup(
  names: readonly CheckpointName[],
  chosen: CheckpointName,
  { intervalMs, nowWallMs }: ActivityOptions,
): string | null {
  const newest = names.at(-1) ?? chosen
  // A backup from the far future comes from a wrong clock, and says nothing.
  if (newest.atMs - chosen.atMs < intervalMs || Math.abs(nowWallMs - newest.writtenAtMs) >= 2 * intervalMs)
    return null
  const [writtenAt, overdueAt] = [0, 2 * intervalMs].map((ms) =>
    new Date(newest.writtenAtMs + ms).toISOString(),
  )
  return `it wrote the newer backup ${newest.id} at ${writtenAt}, and its next one is not overdue until ${overdueAt}`
}

/** @returns the usual time between the last checkpoints, or nothing if there are too few */
function medianGapMs(names: readonly CheckpointName[]): number[] {
  const times = names.slice(-GAPS_MAX - 1).map(({ atMs }) => atMs)
  const gaps = times.slice(1).map((atMs, at) => atMs - times[at]!)
  return gaps.length < GAPS_MAX ? [] : [gaps.sort((a, b) => a - b)[GAPS_MAX >> 1]!]
}

interface KeyRange {
  readonly prefix: string
  readonly after: string
}

/** The checkpoints of all stores that are taken over, and the uploads of the partitions that have uploaded most often. */
function watchedRanges({ name: { storeId }, image }: Checkpoint): KeyRange[] {
  const logs = [...image.topics.values()].flatMap(({ id: topicId, partitions }) =>
    partitions.map(({ head }, partition) => ({ storeId, topicId, partition, number: head?.number ?? 0 })),
  )
  const busiest = logs.sort((a, b) => b.number - a.number).slice(0, WATCHED_PARTITIONS_MAX)
  return [
    ...[storeId, ...image.remoteStore!.takenOver].map((id) => ({ prefix: checkpointsPrefix(id), after: '' })),
    ...busiest
      .map(logKeyPrefixes)
      .map(({ ofPartition, ofNumber }) => ({ prefix: ofPartition, after: ofNumber })),
  ]
}

async function skipToEnd(store: ObjectStore, { prefix, after }: KeyRange): Promise<KeyRange> {
  for await (const keys of listAllKeys(store, prefix, after)) after = keys.at(-1)!
  return { prefix, after }
}
