/**
 * A shard's counters, and the state of its partitions and groups, gathered on request. They are kept in columns, because
 * thousands of objects take longer to clone than to create.
 */
import type { DurationCounts, Timers } from '@millrace/base'
import type { Group, StoredGroup } from '@millrace/coordinator'
import type { AuthCountsByListener } from '@millrace/login'
import type { ApiMetrics, SentBytes } from '@millrace/net'
import type { Partition, RetentionHold, TopicTraffic } from '@millrace/partition'
import { findLowestWatermark, parseCommitMetadata } from '@millrace/protocol'
import type { LowestWatermark, PartitionWatermark, ThrottleReason } from '@millrace/protocol'
import type { QuotaMetrics } from '../quotas/client-quotas.ts'
import type { HoldCount } from '../quotas/schedule-holds.ts'
import type { ShareMetrics } from '../share/share-notices.ts'
import type { OpenTransaction } from '@millrace/storage'
import { addPartitionStats, type GroupStateStats, emptyGroupStats } from './group-state-stats.ts'
import type { TransactionMetrics } from './transaction-metrics.ts'

/** One shard's metrics. They must be cloneable, because they are sent to the supervisor's thread. */
export interface ShardMetrics {
  /** Open connections, from clients and from other nodes. */
  readonly connections: number
  readonly sentBytes?: SentBytes
  readonly logins?: AuthCountsByListener
  readonly requests: readonly ApiSample[]
  readonly quotas?: QuotaMetrics
  readonly scheduleHolds?: readonly HoldCount[]
  /** The number of failed authorization checks. */
  readonly refusals?: number
  readonly flushTimes: DurationCounts
  /** How late timers run on the shard's thread. */
  readonly loopDelays: DurationCounts
  /** Traffic of the topics that have or had partitions here. */
  readonly traffic: readonly (readonly [topic: string, traffic: TopicTraffic])[]
  /** Total traffic of deleted topics. */
  readonly formerTraffic: TopicTraffic
  readonly partitions: PartitionTable
  readonly commits: CommitTable
  readonly transactions: TransactionMetrics
  /** Estimated memory of the groups that are coordinated here, and the size at which new ones are rejected. */
  readonly groupState?: MemoryUse
  /** Estimated memory of the transactional ids that are coordinated here, and the size at which new ones must wait. */
  readonly transactionState?: MemoryUse
  /** Totals since the shard started. */
  readonly transactionCounts?: Readonly<Record<'timeouts' | 'droppedIds' | 'droppedProducers', number>>
  /** Estimated memory of idempotent producers, and the size at which new ones are rejected. */
  readonly producerState?: MemoryUse
  readonly shareGroups?: ShareMetrics
  readonly unopenedReplicas?: number
  /** The thread's heap; missing if the shard has no thread of its own. */
  readonly heap?: MemoryUse
}

interface MemoryUse {
  readonly usedBytes: number
  readonly maxBytes: number
}

type ApiSample = Pick<ApiMetrics, 'api' | 'requests' | 'requestBytes' | 'responseBytes'> &
  Readonly<Record<'total' | 'local' | 'remote' | 'responseQueue', DurationCounts>>

export interface PartitionTable {
  readonly topics: readonly string[]
  /** A row-major table with one row of `PARTITION_COLUMNS` numbers per replica. */
  readonly cells: Float64Array
  /** The replicas that have an unfinished transaction. In all others, the last stable offset is the high watermark. */
  readonly held: readonly PartitionWithOpenTxn[]
  /** One entry for each topic that uses object storage and has leaders on this shard. */
  readonly uploads: readonly TopicUploadStats[]
  /** What holds back retention, for each replica that has records past it. */
  readonly retentionHolds: readonly (RetentionHold & { readonly topic: string })[]
}

/** Object storage statistics of one topic, aggregated over the partitions that this shard leads. */
interface TopicUploadStats {
  readonly topic: string
  /** Bytes of records in object storage. */
  bytes: number
  lagBytes: number
  /** The longest wait for an upload. */
  lagMs: number
  /** Bytes that the newest backup lacks. */
  unsavedBytes: number
  /** The number of partitions with an object storage error. */
  faults: number
}

interface PartitionWithOpenTxn {
  readonly topic: string
  readonly partition: number
  readonly isLed: boolean
  readonly highWatermark: number
  readonly lastStableOffset: number
  /** Null if no transaction is open, but some transaction markers are still above the high watermark. */
  readonly oldestOpen: OpenTransaction | null
}

/**
 * The columns are: topic (index into `topics`), partition, size in bytes, log start offset, log end offset, high
 * watermark, and 1 if leader.
 */
export const PARTITION_COLUMNS = 7

/** Committed offsets of the groups that this shard coordinates. */
export interface CommitTable {
  readonly groups: readonly string[]
  /** Those of `groups` that are share groups. They have no rows in `cells`. */
  readonly shareGroups: readonly string[]
  /** The member count of each group. */
  readonly members: readonly number[]
  /** The states of the groups that have members. */
  readonly states: readonly GroupState[]
  readonly topics: readonly string[]
  /** The number of throttled partitions for each active group, topic and throttle reason. */
  readonly brakes: readonly GroupThrottle[]
  /** State store statistics, one entry for each group with a stateful consumer. */
  readonly figures: readonly GroupStateStats[]
  /** One entry for each group that has members and commits watermarks. */
  readonly watermarks: readonly GroupWatermark[]
  /** A row-major table with one row of `COMMIT_COLUMNS` numbers per committed offset. */
  readonly cells: Float64Array
}

interface GroupState extends Pick<Group, 'type' | 'state'> {
  readonly group: string
  /** How long the group has been rebalancing; 0 while it is stable. */
  readonly rebalanceMs: number
}

interface GroupWatermark extends LowestWatermark {
  readonly group: string
}

interface GroupThrottle {
  readonly group: string
  readonly topic: string
  readonly reason: ThrottleReason
  readonly partitions: number
}

/** The columns are: group and topic (indexes into `groups` and `topics`), partition, committed offset. */
export const COMMIT_COLUMNS = 4

/** Gathering yields to other work after this many rows, which take a fraction of a millisecond. */
const ROWS_PER_TURN = 5000
/** Parsing one commit's metadata is slow, so it counts as this many rows toward `ROWS_PER_TURN`. */
const ROWS_PER_METADATA = 25

export async function buildPartitionTable(
  partitions: Iterable<Partition>,
  timers: Timers,
): Promise<PartitionTable> {
  const topics = new StringTable()
  const cells: number[] = []
  const held: PartitionWithOpenTxn[] = []
  const uploads = new Map<string, TopicUploadStats>()
  const retentionHolds: PartitionTable['retentionHolds'][number][] = []
  for (const partition of partitions) {
    const { log, index, logStartOffset, highWatermark, lastStableOffset, isLed } = partition
    const { sizeBytes, logEndOffset } = log
    const topic = topics.intern(partition.topic)
    cells.push(topic, index, sizeBytes, logStartOffset, logEndOffset, highWatermark, isLed ? 1 : 0)
    const oldestOpen = log.oldestOpenTransaction
    if (oldestOpen !== null || lastStableOffset < highWatermark)
      held.push({
        topic: partition.topic,
        partition: index,
        isLed,
        highWatermark,
        lastStableOffset,
        oldestOpen,
      })
    addUploadStats(uploads, partition)
    for (const hold of partition.retention.holds()) retentionHolds.push({ ...hold, topic: partition.topic })
    if (cells.length % (ROWS_PER_TURN * PARTITION_COLUMNS) === 0) await nextTurn(timers)
  }
  return {
    topics: topics.all,
    cells: Float64Array.from(cells),
    held,
    uploads: [...uploads.values()],
    retentionHolds,
  }
}

function addUploadStats(byTopic: Map<string, TopicUploadStats>, { topic, remote }: Partition): void {
  const status = remote?.status() ?? null
  if (status === null) return
  const sum = byTopic.get(topic) ?? { topic, bytes: 0, lagBytes: 0, lagMs: 0, unsavedBytes: 0, faults: 0 }
  byTopic.set(topic, sum)
  sum.bytes += status.bytes
  sum.lagBytes += status.lagBytes
  sum.lagMs = Math.max(sum.lagMs, status.lagMs)
  sum.unsavedBytes += status.unsavedBytes
  if (status.fault !== null) sum.faults++
}

export async function buildCommitTable(
  groups: Iterable<readonly [StoredGroup, Group | undefined]>,
  timers: Timers,
  nowMonoMs: number,
): Promise<CommitTable> {
  const topics = new StringTable()
  const names: string[] = []
  const shareGroups: string[] = []
  const members: number[] = []
  const states: GroupState[] = []
  const brakes: GroupThrottle[] = []
  const figures: GroupStateStats[] = []
  const watermarks: GroupWatermark[] = []
  let rows = 0
  const cells: number[] = []
  for (const [{ groupId, offsets, share }, live] of groups) {
    const group = names.push(groupId) - 1
    if (share !== null) shareGroups.push(groupId)
    members.push(live?.members.size ?? 0)
    if (live !== undefined) {
      const { type, state, stateSinceMonoMs } = live
      const rebalanceMs = state === 'Stable' ? 0 : Math.max(0, nowMonoMs - stateSinceMonoMs)
      states.push({ group: groupId, type, state, rebalanceMs })
    }
    const timed: PartitionWatermark[] = []
    let sum: GroupStateStats | null = null
    for (const [name, partitions] of offsets) {
      const topic = topics.intern(name)
      const counts = new Map<ThrottleReason, number>()
      for (const [partition, { offset, metadata: text }] of partitions) {
        const { throttle = null, statistics: found = null, watermark, due } = parseCommitMetadata(text)
        if (watermark !== undefined) timed.push({ topic: name, partition, watermark })
        // Ignore the throttle reason of an empty group, because the member that committed it has left.
        const reason = members[group] === 0 ? null : throttle
        if (reason !== null) counts.set(reason, (counts.get(reason) ?? 0) + 1)
        cells.push(group, topic, partition, offset)
        if (found !== null) addPartitionStats((sum ??= emptyGroupStats(groupId)), found, members[group]! > 0)
        if (sum !== null && due !== undefined) sum.nextDueAt = Math.min(due, sum.nextDueAt ?? due)
        if ((rows += text.includes(';') ? ROWS_PER_METADATA : 1) < ROWS_PER_TURN) continue
        rows = 0
        await nextTurn(timers)
      }
      for (const [reason, count] of counts)
        brakes.push({ group: groupId, topic: name, reason, partitions: count })
    }
    if (sum !== null) figures.push(sum)
    const lowest =
      live !== undefined && timed.length > 0 ? findSubscribedWatermark(groupId, live, timed) : null
    if (lowest !== null) watermarks.push({ ...lowest, group: groupId })
  }
  return {
    groups: names,
    shareGroups,
    members,
    states,
    brakes,
    figures,
    watermarks,
    topics: topics.all,
    cells: Float64Array.from(cells),
  }
}

/** A coordinator does not decode a classic group's assignment, so every partition of a subscribed topic counts as assigned. */
function findSubscribedWatermark(
  groupId: string,
  live: Group,
  commits: readonly PartitionWatermark[],
): LowestWatermark | null {
  const topics = live.subscribedTopics()
  return findLowestWatermark(
    groupId,
    commits.filter(({ topic }) => topics?.has(topic)),
    () => true,
  )
}

class StringTable {
  readonly all: string[] = []
  readonly #indexes = new Map<string, number>()

  intern(name: string): number {
    const known = this.#indexes.get(name)
    if (known !== undefined) return known
    const newIndex = this.all.push(name) - 1
    this.#indexes.set(name, newIndex)
    return newIndex
  }
}

function nextTurn(timers: Timers): Promise<void> {
  return new Promise((resolve) => void timers.after(0, resolve))
}
