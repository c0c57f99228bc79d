/** Computes consumer lag from the shards' partition offsets and committed offsets. Pure. */
import { isPastEnd } from '@millrace/base'
import { COMMIT_COLUMNS, PARTITION_COLUMNS, type ShardMetrics } from '@millrace/broker'
import { type Commits, type PartitionTable, type ReadableRange, setPartition } from './readable-ranges.ts'

type CommitTable = ShardMetrics['commits']
type Ranges = PartitionTable<ReadableRange>

/** The readable range of each partition that has a replica here. */
export function localRanges(shards: Iterable<ShardMetrics>): Ranges {
  const ranges: Ranges = new Map()
  for (const { partitions } of shards) {
    const { topics, cells } = partitions
    for (let row = 0; row < cells.length; row += PARTITION_COLUMNS) {
      const range = { startOffset: cells[row + 3]!, endOffset: cells[row + 5]! }
      setPartition(ranges, topics[cells[row]!]!, cells[row + 1]!, range)
    }
  }
  return ranges
}

/**
 * The committed offsets for which `ranges` does not settle the lag. Their partition has no replica here, markers may be
 * among the offsets that follow, or they seem to be past the end.
 */
export function missingRanges(shards: Iterable<ShardMetrics>, ranges: Ranges): Commits {
  const missing: PartitionTable<Set<number>> = new Map()
  for (const { commits } of shards) {
    for (const { topic, partition, offset } of commitsOf(commits)) {
      if (offset === ranges.get(topic)?.get(partition)?.endOffset) continue
      const offsets = missing.get(topic)?.get(partition) ?? new Set()
      setPartition(missing, topic, partition, offsets.add(offset))
    }
  }
  return missing
}

/** Lag by group and topic. Deleted records, markers and aborted records don't count, nor do partitions without a known range. */
export function consumerLag(commits: CommitTable, ranges: Ranges): Map<string, Map<string, number>> {
  const lags = new Map<string, Map<string, number>>()
  for (const { group, topic, partition, offset } of commitsOf(commits)) {
    const range = ranges.get(topic)?.get(partition)
    if (range === undefined) continue
    const topics = lags.get(group) ?? new Map<string, number>()
    lags.set(group, topics)
    const skipped = range.skipped?.get(offset) ?? 0
    // A follower's high watermark may trail the committed offset.
    const lag = Math.max(0, range.endOffset - Math.max(offset, range.startOffset) - skipped)
    topics.set(topic, (topics.get(topic) ?? 0) + lag)
  }
  return lags
}

/** The number of partitions in which a group is past the end, by group and topic. Counts of 0 are left out. */
export function pastEndCounts(commits: CommitTable, ranges: Ranges): Map<string, Map<string, number>> {
  const counts = new Map<string, Map<string, number>>()
  for (const { group, topic, partition, offset } of commitsOf(commits)) {
    const range = ranges.get(topic)?.get(partition)
    if (range?.isFromLeader !== true || !isPastEnd(offset, range.endOffset)) continue
    const topics = counts.get(group) ?? new Map<string, number>()
    counts.set(group, topics.set(topic, (topics.get(topic) ?? 0) + 1))
  }
  return counts
}

interface Commit {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

function* commitsOf({ groups, topics, cells }: CommitTable): Generator<Commit> {
  for (let row = 0; row < cells.length; row += COMMIT_COLUMNS) {
    const [group, topic] = [groups[cells[row]!]!, topics[cells[row + 1]!]!]
    const offset = cells[row + 3]!
    // A negative offset means that there is none: kafkajs commits -1 or -2 to reset a group.
    if (offset >= 0) yield { group, topic, partition: cells[row + 2]!, offset }
  }
}
