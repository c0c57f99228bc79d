/**
 * Computes the lag of the groups that this broker coordinates, and how long each has been stalled (lagging while its committed
 * offset does not move). See `@millrace/operations/lag`.
 *
 * Owns: the start time of each stall. It is only in memory, so a new coordinator counts from 0.
 */
import { isPastEnd, targetOfScheduleTopic, retryGroup, parseRetryTopic } from '@millrace/base'
import { COMMIT_COLUMNS, PARTITION_COLUMNS, type ShardMetrics } from '@millrace/broker'
import type { MetadataImage } from '@millrace/metadata'
import { updateStall, partitionLag, retryDelayMs } from '@millrace/operations/lag'
import type { RangeEnd, OffsetStall } from '@millrace/operations/lag'
import { type PrometheusWriter, formatLabels } from './prometheus-writer.ts'
import { groupMetrics } from './metric-table.ts'
import { setPartition } from './readable-range-fetcher.ts'
import type {
  ListedOffset,
  PartitionTable,
  ReadableRange,
  ReadableRangeFetcher,
} from './readable-range-fetcher.ts'
import type { UnstartedScheduler } from './unstarted-schedulers.ts'

type MetricsByShard = ReadonlyMap<number, ShardMetrics>
type RangesByPartition = PartitionTable<ReadableRange>
/** The lag metrics of one group and topic. No sample is written for an absent value. */
type LagValues = Partial<Record<'lag' | 'stalled' | 'pastEnd', number>>

/** A group's committed offsets in one topic, by partition. */
interface TopicCommits {
  readonly shard: number
  readonly group: string
  readonly topic: string
  readonly offsets: ReadonlyMap<number, number>
  /** Whether the records are meant to stay unread for now. */
  readonly isWaiting?: boolean
}

export class ConsumerLag {
  readonly #rangeFetcher: ReadableRangeFetcher
  /** The committed offsets that were stalled at the last scrape, keyed by topic, partition and group. */
  #stalls = new Map<string, OffsetStall & { readonly shard: number }>()

  constructor(leaders: ReadableRangeFetcher) {
    this.#rangeFetcher = leaders
  }

  async write(
    out: PrometheusWriter,
    shards: MetricsByShard,
    image: MetadataImage,
    unstarted: readonly UnstartedScheduler[] = [],
  ): Promise<void> {
    const commits = collectCommits(shards, image).concat(unstartedCommits(shards, image, unstarted))
    const ranges = localReplicaRanges([...shards.values()])
    await this.#rangeFetcher.fetchMissing(ranges, offsetsNeedingLeader(commits, ranges))
    const before = this.#stalls
    // If a shard is blocked, its metrics are missing from this scrape. Keep the stall times of its consumer groups, so that they
    // don't restart at 0.
    this.#stalls = new Map([...before].filter(([, { shard }]) => !shards.has(shard)))
    const rows = commits.map((each) => [each, this.#measureLag(each, ranges, before)] as const)
    for (const name of ['lag', 'stalled', 'pastEnd'] as const) {
      out.begin(groupMetrics[name])
      for (const [{ group: consumergroup, topic }, { [name]: value }] of rows) {
        if (value === undefined) continue
        out.add(groupMetrics[name], value, formatLabels({ consumergroup, topic }))
        await out.maybeYield()
      }
    }
  }

  #measureLag(
    { shard, group, topic, offsets, isWaiting = false }: TopicCommits,
    ranges: RangesByPartition,
    before: ReadonlyMap<string, OffsetStall>,
  ): LagValues {
    const nowMs = performance.now()
    const hasDelay = (retryDelayMs(group, topic) ?? 0) > 0
    const values: LagValues = {}
    let stalledMs = 0
    for (const [partition, offset] of offsets) {
      const range = ranges.get(topic)?.get(partition)
      const isAtEnd = offset === range?.end.offset
      const lag = isAtEnd ? 0 : lagOf(offset, range, hasDelay)
      if (lag !== null) values.lag = (values.lag ?? 0) + lag
      if (isAtEnd || isWaiting) continue
      if (isPastEnd(offset, range?.highWatermark)) values.pastEnd = (values.pastEnd ?? 0) + 1
      const key = `${topic} ${partition} ${group}`
      // To detect a stall, use the lag only if it is based on the leader's response. A lag computed from a local replica includes
      // transaction markers, so a group that has read every record could look stalled.
      const stall = updateStall(before.get(key), offset, range?.isFromLeader === true ? lag : null, nowMs)
      if (stall === undefined) continue
      this.#stalls.set(key, { ...stall, shard })
      stalledMs = Math.max(stalledMs, nowMs - stall.sinceMs)
    }
    return { ...values, stalled: Math.round(stalledMs) / 1000 }
  }
}

function lagOf(committed: number, range: ReadableRange | undefined, hasDelay: boolean): number | null {
  const dueEnd = hasDelay ? range?.dueEnd : range?.end
  if (range === undefined || dueEnd === undefined) return null
  const endOf = ({ offset, skipped }: ListedOffset): RangeEnd => ({
    offset,
    skipped: skipped?.get(committed) ?? 0,
  })
  return partitionLag(committed, range.startOffset, endOf(range.end), endOf(dueEnd)).lag
}

function localReplicaRanges(shards: readonly ShardMetrics[]): RangesByPartition {
  const ranges: RangesByPartition = new Map()
  for (const { topics, cells, held } of shards.map(({ partitions }) => partitions)) {
    for (let row = 0; row < cells.length; row += PARTITION_COLUMNS) {
      const range = { startOffset: cells[row + 3]!, end: { offset: cells[row + 5]! } }
      setPartition(ranges, topics[cells[row]!]!, cells[row + 1]!, range)
    }
    for (const { topic, partition, lastStableOffset: offset } of held)
      setPartition(ranges, topic, partition, { ...ranges.get(topic)!.get(partition)!, end: { offset } })
  }
  return ranges
}

/**
 * Lists the committed offsets for which the partition's leader must be asked in order to compute the exact lag. That is every
 * committed offset, unless it equals the end offset of a replica on this broker.
 */
function offsetsNeedingLeader(
  commits: readonly TopicCommits[],
  ranges: RangesByPartition,
): PartitionTable<Set<number>> {
  const missing: PartitionTable<Set<number>> = new Map()
  for (const { topic, offsets } of commits) {
    for (const [partition, offset] of offsets) {
      if (offset === ranges.get(topic)?.get(partition)?.end.offset) continue
      const known = missing.get(topic)?.get(partition) ?? new Set()
      setPartition(missing, topic, partition, known.add(offset))
    }
  }
  return missing
}

/**
 * Lists committed offsets by group and topic. If a group has not committed an offset for a partition of one of its retry topics,
 * that partition is listed with offset 0. So is a partition of a scheduler's schedule topic.
 */
function collectCommits(shards: MetricsByShard, image: MetadataImage): TopicCommits[] {
  const tables = [...shards].map(([shard, { commits }]) => ({ ...commits, shard }))
  const byGroup = new Map<string, PartitionTable<number>>(
    tables.flatMap(({ groups }) => groups.map((group) => [group, new Map()] as const)),
  )
  const shareGroups = new Set(tables.flatMap((table) => table.shareGroups))
  for (const { name, partitions } of image.topics.values()) {
    const owner = parseRetryTopic(name)?.group
    const readers =
      owner === undefined ? (targetOfScheduleTopic(name) === null ? [] : [name]) : [owner, retryGroup(owner)]
    for (const reader of readers)
      if (!shareGroups.has(reader)) byGroup.get(reader)?.set(name, zeroOffsets(partitions))
  }
  for (const { groups, topics, cells } of tables) {
    for (let row = 0; row < cells.length; row += COMMIT_COLUMNS) {
      const [group, topic, offset] = [groups[cells[row]!]!, topics[cells[row + 1]!]!, cells[row + 3]!]
      // A negative offset means "no committed offset": kafkajs commits -1 or -2 to reset a group.
      if (offset >= 0) setPartition(byGroup.get(group)!, topic, cells[row + 2]!, offset)
    }
  }
  return tables.flatMap(({ shard, groups }) =>
    groups.flatMap((group) =>
      [...byGroup.get(group)!].map(([topic, offsets]) => ({ shard, group, topic, offsets })),
    ),
  )
}

/** Without the lag of a scheduler that has no group, nothing would show that its messages are not sent. */
function unstartedCommits(
  shards: MetricsByShard,
  image: MetadataImage,
  unstarted: readonly UnstartedScheduler[],
): TopicCommits[] {
  const [shard = 0] = shards.keys()
  return unstarted.map(({ name, isWaiting }) => {
    const offsets = zeroOffsets(image.topics.byName(name)?.partitions ?? [])
    return { shard, group: name, topic: name, offsets, isWaiting }
  })
}

function zeroOffsets(partitions: readonly unknown[]): Map<number, number> {
  return new Map(partitions.map((_, index) => [index, 0]))
}
