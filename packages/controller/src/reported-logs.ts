/**
 * The active controller's memory of what brokers have reported about their logs. Nothing is persisted, because brokers repeat
 * their reports to a new controller.
 *
 * Must not know: how a leader is chosen.
 * Invariant: a report is valid only in its leader epoch. A reported log is ignored once its broker has restarted.
 */
import { type LeaderEpoch, NO_NODE, type NodeId, type Uuid } from '@millrace/base'
import type { LocatedPartition, MetadataImage } from '@millrace/metadata'
import type { LogPosition, ReplicaLogInfo, RequestOf } from '@millrace/protocol'
import { maxPosition, type PartitionLogs } from './log-comparison.ts'

/** The replicas' log reports, as input for one controller decision. */
export interface ReportedLogsView {
  forPartition(located: LocatedPartition, image: MetadataImage): PartitionLogs | undefined
}

interface PartitionReports {
  readonly topicId: Uuid
  readonly partitionId: number
  readonly leaderEpoch: LeaderEpoch
  readonly logs: Map<NodeId, { readonly brokerEpoch: number; readonly log: ReplicaLogInfo }>
  committed: LogPosition | undefined
  /**
   * The start of the current wait. A partition with a leader waits for the next write of its committed position. A leaderless
   * partition waits for log reports, and that wait restarts whenever one more replica reports.
   */
  sinceMs: number
  reportedAtMs: number
}

/** How often a partition's committed position is written to the metadata log if nothing else about it changes. */
const STORE_INTERVAL_MS = 10_000
/**
 * With many busy partitions, committed positions are written less often than `STORE_INTERVAL_MS`: the interval is this time
 * multiplied by the number of those partitions. That limits the writes to about 20 records a second.
 */
const STORE_MS_PER_PARTITION = 50
const REPORT_RETENTION_MS = 300_000

export class ReportedLogs {
  readonly #partitions = new Map<string, PartitionReports>()
  #prunedAtMs = 0

  /** @returns the partitions that need a decision: an election, or a record with their committed position */
  addReports(request: RequestOf<'AlterPartition'>, image: MetadataImage, nowMs: number): LocatedPartition[] {
    const { brokerId, brokerEpoch, replicaLogs } = request
    if (image.brokers.get(brokerId)?.epoch !== brokerEpoch) return []
    this.#maybePrune(nowMs)
    const due: LocatedPartition[] = []
    let isStoring = false
    for (const { topicId, partitionIndex: partitionId, leaderEpoch, committed, log } of replicaLogs) {
      const topic = image.topics.byId(topicId)
      const partition = topic?.partitions[partitionId]
      if (topic === undefined || partition?.leaderEpoch !== leaderEpoch) continue
      const hasLeader = partition.leader !== NO_NODE
      if (hasLeader ? partition.leader !== brokerId : !partition.replicas.includes(brokerId)) continue
      const located = { topic, partitionId, partition }
      const reports = this.#findReports(located) ?? this.#resetReports(located, nowMs)
      reports.reportedAtMs = nowMs
      if (committed !== null && committed.epoch <= leaderEpoch)
        reports.committed = maxPosition(reports.committed, committed)
      if (hasLeader) {
        if (nowMs - reports.sinceMs < this.#storeIntervalMs) continue
        reports.sinceMs = nowMs
        isStoring = true
      } else if (log !== null) {
        if (reports.logs.get(brokerId)?.brokerEpoch !== brokerEpoch) reports.sinceMs = nowMs
        reports.logs.set(brokerId, { brokerEpoch, log })
      }
      due.push(located)
    }
    return isStoring ? [...due, ...this.#takeHalfDue(image, nowMs)] : due
  }

  viewAt(nowMs: number): ReportedLogsView {
    return {
      forPartition: (located, { brokers }) => {
        const reports = this.#findReports(located)
        if (reports === undefined) return undefined
        const current = [...reports.logs].filter(
          ([id, { brokerEpoch }]) => brokers.get(id)?.epoch === brokerEpoch,
        )
        return {
          committed: maxPosition(located.partition.committed, reports.committed),
          byReplica: new Map(current.map(([id, { log }]) => [id, log])),
          waitedMs: located.partition.leader === NO_NODE ? nowMs - reports.sinceMs : 0,
        }
      },
    }
  }

  /**
   * Each write to the metadata log makes every node flush, however few records it has. So under a light load, the positions
   * that have waited for half of their interval join those that are due, and from then on all brokers' are due together.
   */
  #takeHalfDue(image: MetadataImage, nowMs: number): LocatedPartition[] {
    if (this.#storeIntervalMs > STORE_INTERVAL_MS) return []
    const taken: LocatedPartition[] = []
    for (const reports of this.#partitions.values()) {
      const { topicId, partitionId, leaderEpoch, sinceMs } = reports
      const topic = image.topics.byId(topicId)
      const partition = topic?.partitions[partitionId]
      if (topic === undefined || partition?.leaderEpoch !== leaderEpoch) continue
      if (partition.leader === NO_NODE || nowMs - sinceMs < STORE_INTERVAL_MS / 2) continue
      if (maxPosition(partition.committed, reports.committed) === partition.committed) continue
      reports.sinceMs = nowMs
      taken.push({ topic, partitionId, partition })
    }
    return taken
  }

  get #storeIntervalMs(): number {
    return Math.max(STORE_INTERVAL_MS, this.#partitions.size * STORE_MS_PER_PARTITION)
  }

  #findReports(located: LocatedPartition): PartitionReports | undefined {
    const reports = this.#partitions.get(keyOf(located))
    return reports?.leaderEpoch === located.partition.leaderEpoch ? reports : undefined
  }

  #resetReports(located: LocatedPartition, nowMs: number): PartitionReports {
    const { leaderEpoch } = located.partition
    const reports = {
      topicId: located.topic.id,
      partitionId: located.partitionId,
      leaderEpoch,
      logs: new Map(),
      committed: undefined,
      sinceMs: nowMs,
      reportedAtMs: nowMs,
    }
    this.#partitions.set(keyOf(located), reports)
    return reports
  }

  /** Forgets idle and deleted partitions. */
  #maybePrune(nowMs: number): void {
    if (nowMs - this.#prunedAtMs < REPORT_RETENTION_MS) return
    this.#prunedAtMs = nowMs
    for (const [key, { reportedAtMs }] of this.#partitions)
      if (nowMs - reportedAtMs >= REPORT_RETENTION_MS) this.#partitions.delete(key)
  }
}

function keyOf({ topic, partitionId }: LocatedPartition): string {
  return `${topic.id}-${partitionId}`
}
