/**
 * Reads a run's statistics and watermark from its group's commit metadata, for the CLI and the dashboard.
 *
 * This entry point is not published, so each bundle that uses it gets its own copy of it and of its imports. It must therefore
 * not import any class, or any module that has state.
 */
import { sumField } from '@millrace/base'
import {
  findLowestWatermark,
  formatCommitMetadata,
  parseCommitMetadata,
  TIME_MAX_MS,
} from '@millrace/protocol'
import type { LowestWatermark, StoreStatistics } from '@millrace/protocol'
import { partitionName, type TopicPartition } from '../cluster/topic-partition.ts'
import type { Admin } from './admin.ts'
import type { GroupDescription } from './group-description.ts'
import type { OffsetTarget } from './offset-target.ts'

/** State statistics over all partitions of a group, taken from its latest commits. */
export interface StateTotals {
  /** The application's stores sorted by name, then the internal stores, whose names begin with an underscore. */
  readonly stores: readonly StoreStatistics[]
  /** The lowest event time of all partitions, in milliseconds since 1970; null if none has one. */
  readonly eventTime: number | null
  readonly late: number
  /** The partitions that a member is restoring, each with its progress from 0 to 99. The slowest comes first. */
  readonly restoring: readonly (TopicPartition & { readonly percent: number })[]
}

type PartitionCommit = TopicPartition & { readonly metadata?: string | null | undefined }

const UNKNOWN_TIMES = {
  outputMs: -Infinity,
  inputMs: -Infinity,
  producerMs: -Infinity,
  suspectMs: -Infinity,
  newestMs: -Infinity,
  delayMs: 0,
}

/**
 * @param isOwned whether the partition is currently assigned to a member. Restore progress counts only for such partitions,
 *   because the progress of a member that has died stays in the commit metadata.
 * @returns null if no commit has statistics
 */
export function stateTotals(
  commits: readonly PartitionCommit[],
  isOwned: (place: TopicPartition) => boolean,
): StateTotals | null {
  const all = commits.flatMap(({ topic, partition, metadata }) => {
    const stats = parseCommitMetadata(metadata).statistics ?? null
    return stats === null ? [] : [{ ...stats, place: { topic, partition } }]
  })
  if (all.length === 0) return null
  const byName = Map.groupBy(
    all.flatMap(({ stores }) => stores),
    ({ name }) => name,
  )
  const stores = [...byName].map(([name, parts]) => ({
    name,
    keys: sumField(parts, 'keys'),
    bytes: sumField(parts, 'bytes'),
  }))
  const lowest = all.reduce((time, { eventTime }) => Math.min(time, eventTime ?? Infinity), Infinity)
  const restoring = all.flatMap(({ place, restorePercent: percent }) =>
    percent !== null && isOwned(place) ? [{ ...place, percent }] : [],
  )
  return {
    stores: stores.toSorted(compareInternalLast),
    eventTime: Math.abs(lowest) <= TIME_MAX_MS ? lowest : null,
    late: sumField(all, 'late'),
    restoring: restoring.toSorted((one, other) => one.percent - other.percent),
  }
}

/** The partition that holds the group's watermark back; null if the group commits no watermarks. */
export function lowestWatermarkOf(
  { group, members }: Pick<GroupDescription, 'group' | 'members'>,
  commits: readonly PartitionCommit[],
): LowestWatermark | null {
  const assigned = members.flatMap(({ partitions }) => partitions)
  const names = new Set(assigned.map((each) => partitionName(each)))
  const partitions = [...assigned, ...commits].map(({ topic, partition, metadata }: PartitionCommit) => ({
    topic,
    partition,
    watermark: parseCommitMetadata(metadata).watermark,
  }))
  return findLowestWatermark(group, partitions, (each) => names.has(partitionName(each)))
}

/** Completes a sentence whose subject is the watermark. @param escape makes a group's name safe to show */
export function describeWatermark(lowest: LowestWatermark, escape: (group: string) => string): string {
  const name = partitionName(lowest)
  const writer = lowest.writer === null ? 'another group' : `group ${escape(lowest.writer)}`
  return {
    unassigned: `waits for ${name}, which no member reads`,
    uncommitted: `waits for a commit in ${name}`,
    writer: `waits for ${writer}, which writes ${lowest.topic}`,
    transaction: `waits for an open transaction in ${name}`,
    backlog: `waits for unprocessed records in ${name}`,
    producers: `waits for the next record in ${name}, or the idle timeout`,
    idle: `follows the clock, because ${name} is idle`,
  }[lowest.reason]
}

/**
 * Sets a group's offsets, and keeps the watermarks in their metadata. Without those, the readers of the group's output would take
 * it for retired and stop waiting for it. A partition that moves back loses its times, because it reads older records again.
 */
export async function resetGroupOffsets(
  admin: Admin,
  group: string,
  offsets: readonly OffsetTarget[],
  type?: string,
): Promise<void> {
  const listed = await admin.listGroupOffsets(group, { type, includeExpired: true })
  const commits = new Map(listed.map((each) => [partitionName(each), each]))
  const byMetadata = Map.groupBy(offsets, (target) => {
    const commit = commits.get(partitionName(target))
    const { watermark } = parseCommitMetadata(commit?.metadata)
    if (watermark === undefined) return ''
    return formatCommitMetadata({
      watermark: target.offset < commit!.offset ? { ...watermark, ...UNKNOWN_TIMES } : watermark,
    })
  })
  for (const [metadata, targets] of byMetadata)
    await admin.alterGroupOffsets(group, targets, { metadata, type })
}

/** Whether the new offsets would make the group reprocess records that its state stores already include. */
export function movesBack(
  changes: readonly { readonly from: number | null; readonly to: number }[],
): boolean {
  return changes.some(({ from, to }) => from !== null && to < from)
}

function compareInternalLast({ name: one }: StoreStatistics, { name: other }: StoreStatistics): number {
  return Number(one.startsWith('_')) - Number(other.startsWith('_')) || (one < other ? -1 : 1)
}
