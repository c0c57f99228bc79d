/**
 * Plans the reset of a group's offsets for the CLI and the dashboard, without applying it.
 *
 * This entry point is not published, so each bundle that uses it gets its own copy of it and of its imports. It must therefore
 * not import any class, or any module that has state.
 */
import type { OffsetSpec } from '../cluster/list-offsets.ts'
import { partitionName, type TopicPartition } from '../cluster/topic-partition.ts'
import type { Admin } from './admin.ts'
import type { CommittedOffset } from './group-operations.ts'

export interface GroupPosition extends TopicPartition {
  /** Null if the group has committed no offset. */
  readonly committed: number | null
  readonly startOffset: number
  readonly endOffset: number
}

export type ResetTarget =
  | 'earliest'
  | 'latest'
  | { readonly offset: number }
  | { readonly timestamp: number }
  | { readonly shiftBy: number }

export interface OffsetChange extends TopicPartition {
  /** The committed offset; null if the group has none. */
  readonly from: number | null
  readonly to: number
}

type OffsetSource = Pick<Admin, 'listOffsets'>

/** Returns the committed, start and end offsets of each partition, in the order of `partitions`. */
export async function groupPositions(
  admin: OffsetSource,
  partitions: readonly TopicPartition[],
  groupOffsets: readonly CommittedOffset[],
): Promise<GroupPosition[]> {
  const committed = new Map(groupOffsets.map((entry) => [partitionName(entry), entry.offset]))
  const [starts, ends] = await Promise.all([
    listOffsetsAt(admin, partitions, 'earliest'),
    listOffsetsAt(admin, partitions, 'latest'),
  ])
  return partitions.map((entry, index) => ({
    ...entry,
    committed: committed.get(partitionName(entry)) ?? null,
    startOffset: starts[index]!,
    endOffset: ends[index]!,
  }))
}

/**
 * Computes each partition's new offset. An offset outside the log is moved to the log's start or end, as Kafka's own tool does.
 * @returns the changes in the order of `positions`. If `target` is a shift relative to the committed offsets, partitions without
 *   a committed offset are left out.
 */
export async function planOffsetChanges(
  admin: OffsetSource,
  positions: readonly GroupPosition[],
  target: ResetTarget,
): Promise<OffsetChange[]> {
  const wanted = await resolveResetTarget(admin, positions, target)
  return positions.flatMap(({ topic, partition, committed, startOffset, endOffset }, index) => {
    const offset = wanted[index] ?? null
    if (offset === null) return []
    return { topic, partition, from: committed, to: Math.min(Math.max(offset, startOffset), endOffset) }
  })
}

async function resolveResetTarget(
  admin: OffsetSource,
  positions: readonly GroupPosition[],
  target: ResetTarget,
): Promise<(number | null)[]> {
  if (target === 'earliest') return positions.map(({ startOffset }) => startOffset)
  if (target === 'latest') return positions.map(({ endOffset }) => endOffset)
  if ('offset' in target) return positions.map(() => target.offset)
  if ('shiftBy' in target)
    return positions.map(({ committed }) => (committed === null ? null : committed + target.shiftBy))
  const found = await listOffsetsAt(admin, positions, target)
  // ListOffsets returns a negative offset if all records are older than the timestamp. Use the log end then.
  return found.map((offset, index) => (offset < 0 ? positions[index]!.endOffset : offset))
}

async function listOffsetsAt(
  admin: OffsetSource,
  partitions: readonly TopicPartition[],
  at: OffsetSpec,
): Promise<number[]> {
  const found = await admin.listOffsets(partitions.map(({ topic, partition }) => ({ topic, partition, at })))
  return found.map(({ offset }) => offset)
}
