/**
 * Reports the state of this shard's logs to the active controller. The controller needs the reports so that it never elects a
 * replica with missing records when another replica has those records.
 *
 * A leader reports its high watermark whenever that is ahead of the committed position in the cluster metadata. While a partition
 * has no leader, each replica reports its log's health, start offset, end offset and latest leader epochs.
 *
 * Owns: the one request in flight. Must not know: how a leader is chosen.
 * Invariant: reports are repeated, so a lost request or a new controller needs no special case.
 */
import { NO_NODE, NO_OFFSET, type Offset, type TimerId } from '@millrace/base'
import { comparePositions, type MetadataRecord, type PartitionImage, positionAt } from '@millrace/metadata'
import { Partition, describeDeclineReason } from '@millrace/partition'
import { type ReplicaLogInfo, ReplicaLogState, type RequestOf } from '@millrace/protocol'
import { mayHaveDiverged } from '@millrace/replication'
import { recoveredEndOffset } from '@millrace/tiering'
import type { PartitionSlot } from '../view/topic-table.ts'
import type { ShardContext } from '../context/shard-context.ts'
import { UnopenedReplica } from './unopened-replica.ts'

type ReplicaLogReport = RequestOf<'AlterPartition'>['replicaLogs'][number]

const INTERVAL_MS = 500
/** The shorter report interval used while a leaderless log is unflushed, because an election may wait for the flush. */
const FLUSH_INTERVAL_MS = 50
const REQUEST_PARTITIONS_MAX = 1000
/** Only this many of the latest leader epochs are reported, because logs usually diverge near their ends. */
const EPOCHS_MAX = 16

const LACKS_RECORDS_MESSAGE =
  'this replica lacks committed records, as after a restore from a snapshot, so it is not elected. Start the brokers of all other replicas, or put the newest data directory back. To give the records up, run `millrace partition elect --unclean`'

const OFFLINE_LOG_INFO: ReplicaLogInfo = {
  state: ReplicaLogState.offline,
  startOffset: 0 as Offset,
  end: positionAt([], 0 as Offset),
  owedEndOffset: NO_OFFSET,
  isFlushed: true,
  epochs: [],
}

export class LogReporter {
  readonly #context: ShardContext
  readonly #warned = new WeakSet<Partition>()
  #timer: TimerId | null = null
  #isReporting = false
  #isReportRequested = false
  #isClosed = false
  /** If one request can't hold all high watermarks, the next round continues at this index. */
  #nextLeaderIndex = 0

  constructor(context: ShardContext) {
    this.#context = context
  }

  /**
   * Call after applying `records`. If a broker's state changed or a partition lost its leader, this sends a report to the
   * controller immediately. The whole cluster may be shutting down, so the next periodic report could come too late.
   */
  onRecords(records: readonly MetadataRecord[]): void {
    const isUrgent = (record: MetadataRecord): boolean =>
      record.type === 'BrokerRegistrationChangeRecord' ||
      (record.type === 'PartitionChangeRecord' && record.leader === NO_NODE)
    if (records.some(isUrgent)) this.report()
  }

  /** Reports now, and then periodically. The logs must be open. */
  report(): void {
    this.#isReportRequested = true
    if (!this.#isReporting && !this.#isClosed) void this.#reportAll()
  }

  close(): void {
    this.#isClosed = true
    this.#cancelTimer()
  }

  async #reportAll(): Promise<void> {
    this.#cancelTimer()
    this.#isReportRequested = false
    const reports = this.#collectReports()
    this.#isReporting = true
    await this.#send(reports)
    this.#isReporting = false
    if (this.#isClosed) return
    const intervalMs = reports.some(({ log }) => log?.isFlushed === false) ? FLUSH_INTERVAL_MS : INTERVAL_MS
    this.#timer = this.#context.env.timers.after(this.#isReportRequested ? 0 : intervalMs, () => {
      this.#timer = null
      this.report()
    })
  }

  async #send(reports: readonly ReplicaLogReport[]): Promise<void> {
    const { config, brokerEpoch, supervisor, env } = this.#context
    try {
      for (let first = 0; first < reports.length && !this.#isClosed; first += REQUEST_PARTITIONS_MAX) {
        const replicaLogs = reports.slice(first, first + REQUEST_PARTITIONS_MAX)
        await supervisor.alterPartition({ brokerId: config.nodeId, brokerEpoch, topics: [], replicaLogs })
      }
    } catch (error) {
      // The next round repeats the reports, and the heartbeats log a warning if the controller stays unreachable.
      env.log.debug({ error }, 'the controller did not respond to a report of logs')
    }
  }

  #collectReports(): ReplicaLogReport[] {
    const { topics, cluster } = this.#context
    const leaderless: ReplicaLogReport[] = []
    const led: ReplicaLogReport[] = []
    for (const { id: topicId, slots } of topics.values()) {
      cluster.image.topics.byId(topicId)?.partitions.forEach((image, partitionIndex) => {
        const content = image.replicas.length > 1 ? this.#buildReport(slots[partitionIndex], image) : null
        if (content === null) return
        const reports = content.log === null ? led : leaderless
        reports.push({ topicId, partitionIndex, leaderEpoch: image.leaderEpoch, ...content })
      })
    }
    const first = this.#nextLeaderIndex < led.length ? this.#nextLeaderIndex : 0
    this.#nextLeaderIndex = first + REQUEST_PARTITIONS_MAX
    return [...leaderless, ...led.slice(first, this.#nextLeaderIndex)]
  }

  #buildReport(
    slot: PartitionSlot | undefined,
    image: PartitionImage,
  ): Pick<ReplicaLogReport, 'committed' | 'log'> | null {
    const hasLeader = image.leader !== NO_NODE
    if (!(slot instanceof Partition))
      return slot instanceof UnopenedReplica && !hasLeader ? { committed: null, log: OFFLINE_LOG_INFO } : null
    const { replica, log } = slot
    if (hasLeader && !replica.isLeader) return null
    const committed = positionAt(log.leaderEpochs, replica.highWatermark)
    const hasAdvanced =
      committed.endOffset > 0 &&
      (image.committed === undefined || comparePositions(committed, image.committed) > 0)
    if (hasLeader) return hasAdvanced ? { committed, log: null } : null
    this.#warnIfUnelectable(slot, image)
    const isValid =
      hasAdvanced && log.corruption === null && !mayHaveDiverged(image, this.#context.config.nodeId)
    return { committed: isValid ? committed : null, log: describeReplicaLog(slot, image) }
  }

  /** Logs once why this replica can't be elected. Otherwise the partition would stay leaderless with no explanation. */
  #warnIfUnelectable(slot: Partition, { isr, eligibleLeaderReplicas, committed }: PartitionImage): void {
    const { config, env } = this.#context
    if (this.#warned.has(slot) || ![...isr, ...eligibleLeaderReplicas].includes(config.nodeId)) return
    const { topic, index: partition, refusalToLead: reason, log } = slot.replica
    const { logEndOffset } = log
    if (reason === null && logEndOffset >= (committed?.endOffset ?? 0)) return
    this.#warned.add(slot)
    const fields = { topic, partition, reason, logEndOffset, committedEndOffset: committed?.endOffset }
    env.log.error(fields, reason === null ? LACKS_RECORDS_MESSAGE : describeDeclineReason(reason))
  }

  #cancelTimer(): void {
    if (this.#timer !== null) this.#context.env.timers.cancel(this.#timer)
    this.#timer = null
  }
}

function describeReplicaLog(partition: Partition, image: PartitionImage): ReplicaLogInfo {
  const { log, replica, settings } = partition
  return {
    state: replicaLogState(partition, image),
    startOffset: log.logStartOffset,
    end: positionAt(log.leaderEpochs, log.logEndOffset),
    owedEndOffset: replica.owedEndOffset ?? NO_OFFSET,
    isFlushed:
      settings.flushPolicy !== 'commit' || log.failure !== null || log.recoveryPoint >= log.logEndOffset,
    epochs: log.leaderEpochs.slice(-EPOCHS_MAX).map(({ epoch, startOffset }) => ({ epoch, startOffset })),
  }
}

function replicaLogState({ log, replica }: Partition, { head }: PartitionImage): number {
  const declineReason = replica.refusalToLead
  if (log.failure !== null || declineReason === 'log-failed') return ReplicaLogState.offline
  // A restored replica counts as intact even with a short log, because it downloads the rest from the backup if elected.
  if (head?.isRestored === true && log.logEndOffset < recoveredEndOffset(head)) return ReplicaLogState.intact
  if (declineReason === 'damaged') return ReplicaLogState.corrupt
  return declineReason === 'incomplete' ? ReplicaLogState.incomplete : ReplicaLogState.intact
}
