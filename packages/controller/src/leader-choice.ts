/**
 * Chooses a partition's next leader. An in-sync follower can take over from the current leader at once. Any other replica may
 * have restarted with an outdated copy of its disk. So before such a replica is elected, the partition becomes leaderless and its
 * replicas report the state of their logs.
 *
 * Must not know: why a leader is needed, how the choice is stored.
 * Invariants: a replica that is known to lack committed records leads only after an unclean election. A clean election never
 * waits for a broker that is down.
 */
import { NO_NODE, type NodeId } from '@millrace/base'
import type { PartitionImage } from '@millrace/metadata'
import { type ReplicaLogInfo, ReplicaLogState } from '@millrace/protocol'
import {
  containsPosition,
  extendsBeyond,
  isLogComplete,
  isLogUsable,
  mostCompleteReplica,
  type PartitionLogs,
} from './log-comparison.ts'
import { type DirectoryRules, isReplicaLost } from './replica-directories.ts'

export interface ElectionRules extends DirectoryRules {
  /** `unclean.leader.election.enable` */
  readonly allowsUncleanElection: boolean
  mayLead(id: NodeId): boolean
  /** Whether the broker has a session, although it may still be fenced. */
  isAlive(id: NodeId): boolean
  isDemoted(id: NodeId): boolean
  /** Whether this replica's flush policy can lose acknowledged records in a power failure. */
  acknowledgesUnflushed(id: NodeId): boolean
}

export interface ElectionOptions {
  /**
   * - `preferred`: elect the first replica, if it is in sync and may lead.
   * - `unclean`: give a leaderless partition to the most complete replica that may lead.
   * - `compare`: end the leadership, so that the replicas report their logs.
   * - `reported`: a replica has reported its log.
   */
  readonly election?: 'preferred' | 'unclean' | 'compare' | 'reported'
  /** A leader that has declined to lead. With `isLastResort`, it may be re-elected if no other replica can lead. */
  readonly refuser?: { readonly id: NodeId; readonly isLastResort: boolean }
}

export interface Election {
  readonly leader: NodeId
  readonly isr: readonly NodeId[]
  readonly isUnclean: boolean
  /** Set if the election is postponed until more replicas have reported their logs. */
  readonly awaitsLogs?: true
}

/** The replicas after the change that causes the election. */
type ReplicaSets = Pick<PartitionImage, 'replicas' | 'isr' | 'addingReplicas' | 'eligibleLeaderReplicas'>

/** How long an election waits for a live broker's log report, which may never come if its disk hangs. */
const CLEAN_ELECTION_WAIT_MS = 1000
export const UNCLEAN_ELECTION_WAIT_MS = 5000

export class LeaderChoice {
  readonly #partition: PartitionImage
  readonly #members: ReplicaSets
  readonly #options: ElectionOptions
  readonly #rules: ElectionRules
  readonly #logs: PartitionLogs
  /** The replicas that have not lost their disks; all replicas if every disk is lost. */
  readonly #replicasWithDisk: readonly NodeId[]
  /** The replicas that are in sync or eligible, in order of preference. */
  readonly #isrAndElr: readonly NodeId[]
  /** Whether the election compares the replicas' logs. False if there is only one copy, or all disks are lost. */
  readonly comparesLogs: boolean

  constructor(
    partition: PartitionImage,
    members: ReplicaSets,
    wanted: ElectionOptions,
    rules: ElectionRules,
    logs: PartitionLogs,
  ) {
    const { replicas, isr, addingReplicas, eligibleLeaderReplicas } = members
    this.#partition = partition
    this.#members = members
    this.#options = wanted
    this.#rules = rules
    this.#logs = logs
    const kept = replicas.filter((id) => !isReplicaLost(partition, id, rules))
    this.#replicasWithDisk = kept.length === 0 ? replicas : kept
    this.#isrAndElr = [isr, eligibleLeaderReplicas].flatMap((ids) =>
      replicas.filter((id) => ids.includes(id)),
    )
    const copies = replicas.filter((id) => this.#isrAndElr.includes(id) || !addingReplicas.includes(id))
    this.comparesLogs = kept.length > 0 && copies.length > 1
  }

  elect(): Election {
    // Skip the clean election. When an operator requests an unclean election, the clean one has already failed.
    if (this.#options.election === 'unclean') return this.#electUnclean(this.#members.replicas)
    const election = this.#electClean() ?? this.#electAfterDataLoss()
    return (
      election ??
      (this.#rules.allowsUncleanElection ? this.#electUnclean(this.#replicasWithDisk) : this.#noLeader)
    )
  }

  get #noLeader(): Election {
    return { leader: NO_NODE, isr: this.#members.isr, isUnclean: false }
  }

  get #postponedElection(): Election {
    return { ...this.#noLeader, awaitsLogs: true }
  }

  #electClean(): Election | null {
    const { isr } = this.#members
    const { refuser } = this.#options
    const live = this.#isrAndElr.filter((id) => this.#replicasWithDisk.includes(id) && this.#mayLead(id))
    const complete = live.filter((id) => this.#hasCommittedRecords(id))
    // Prefer a replica whose broker is not demoted. Otherwise a demoted leader that has just stepped down in favor of an ELR
    // member could be elected again.
    const first = complete.find((id) => !this.#rules.isDemoted(id)) ?? complete[0]
    if (first !== undefined) return this.#electLongestLog(first)
    if (live.some((id) => this.#isReportPending(id))) return this.#postponedElection
    if (refuser?.isLastResort !== true || !isr.includes(refuser.id) || !this.#rules.mayLead(refuser.id))
      return null
    return { leader: refuser.id, isr, isUnclean: false }
  }

  /** @param id a replica that is in sync or eligible */
  #hasCommittedRecords(id: NodeId): boolean {
    if (!this.comparesLogs) return true
    if (this.#partition.leader !== NO_NODE)
      return this.#options.election !== 'compare' && this.#members.isr.includes(id)
    const log = this.#reportedLog(id)
    return log !== undefined && isLogComplete(log, this.#logs)
  }

  /**
   * Elects the candidate, or a replica that has all of the candidate's records and more. The extra records may have been
   * committed just before a crash, even if no node has recorded that commit.
   */
  #electLongestLog(candidate: NodeId): Election {
    const own = this.#reportedLog(candidate)
    if (own === undefined) return this.#buildCleanElection(candidate)
    const healthy = this.#replicasWithDisk.filter((id) => !this.#rules.isDemoted(id))
    const longer = healthy.filter((id) => this.#hasLongerLog(id, own))
    const ready = longer.filter((id) => this.#mayLead(id) && this.#reportedLog(id)!.isFlushed)
    const expectsMore =
      healthy.some((id) => this.#mayLead(id) && this.#isReportPending(id)) ||
      longer.some((id) => !ready.includes(id) && this.#rules.isAlive(id))
    if (expectsMore && this.#logs.waitedMs < CLEAN_ELECTION_WAIT_MS) return this.#postponedElection
    return this.#buildCleanElection(mostCompleteReplica(ready, this.#logs) ?? candidate)
  }

  #hasLongerLog(id: NodeId, shorter: ReplicaLogInfo): boolean {
    const { leaderRecoveryState, head } = this.#partition
    const log = this.#reportedLog(id)
    // After an unclean election, don't prefer a longer log. Its extra records may be the ones that the election discarded.
    if (log === undefined || leaderRecoveryState !== 0 || this.#members.addingReplicas.includes(id))
      return false
    // Reject a log that starts earlier than `shorter`, because electing its replica would bring deleted records back. A tiered
    // partition is exempt, because its log start offset is stored in the metadata.
    if (log.startOffset < shorter.startOffset && head?.isTiered !== true) return false
    return isLogComplete(log, this.#logs) && extendsBeyond(log, shorter.end)
  }

  /**
   * Handles the case that every ISR and ELR member lacks committed records. Once all replicas have reported their logs, this
   * elects the replica with the most complete log.
   *
   * It returns null, and leaves the decision to an operator, if:
   * - a missing disk or a corrupt log may hold more records; or
   * - the election would lose records that should have been durable under the flush policy.
   */
  #electAfterDataLoss(): Election | null {
    const logs = this.#logs
    const isKnown = (id: NodeId): boolean =>
      (this.#reportedLog(id)?.state ?? ReplicaLogState.offline) !== ReplicaLogState.offline
    if (
      !this.#replicasWithDisk.every(isKnown) ||
      !this.#isrAndElr.every((id) => this.#replicasWithDisk.includes(id))
    )
      return null
    const trusted = this.#isrAndElr.map((id) => this.#reportedLog(id)!)
    if (trusted.some((log) => isLogComplete(log, logs))) return null
    const leader = mostCompleteReplica(this.#rankReplicas(this.#replicasWithDisk), logs)!
    const best = this.#reportedLog(leader)!
    if (!this.#mayLead(leader) || !isLogUsable(best)) return null
    const isExpendable = ({ state, end, owedEndOffset }: ReplicaLogInfo): boolean =>
      state === ReplicaLogState.intact ||
      (isLogComplete(best, logs) && containsPosition(best, end) && best.end.endOffset >= owedEndOffset)
    if (!trusted.every(isExpendable)) return null
    const isUnclean = !isLogComplete(best, logs)
    if (isUnclean && !this.#isrAndElr.every((id) => this.#rules.acknowledgesUnflushed(id))) return null
    return { leader, isr: [leader], isUnclean }
  }

  #electUnclean(among: readonly NodeId[]): Election {
    const isExpected = (id: NodeId): boolean =>
      (this.#isReportPending(id) || this.#mayBeRepaired(id)) &&
      (this.#rules.mayLead(id) || this.#rules.isAlive(id))
    const live = this.#rankReplicas(among).filter((id) => this.#mayLead(id))
    if (live.length === 0) return this.#noLeader
    const usable = this.#rankReplicas(among).filter(
      (id) => this.#reportedLog(id) !== undefined && isLogUsable(this.#reportedLog(id)!),
    )
    const best = mostCompleteReplica(
      usable.filter((id) => live.includes(id) || this.#rules.isAlive(id)),
      this.#logs,
    )
    const expectsMore = among.some(isExpected) || (best !== undefined && !live.includes(best))
    if (expectsMore && this.#logs.waitedMs < UNCLEAN_ELECTION_WAIT_MS) return this.#postponedElection
    const candidates = live.filter((id) => usable.includes(id))
    const leader = this.comparesLogs ? mostCompleteReplica(candidates, this.#logs) : live[0]
    return leader === undefined ? this.#noLeader : { leader, isr: [leader], isUnclean: true }
  }

  /** Whether an unusable log may still recover. While a torn tail is repaired, the log is reported as corrupt or offline. */
  #mayBeRepaired(id: NodeId): boolean {
    const log = this.#reportedLog(id)
    return this.#options.election !== 'unclean' && log !== undefined && !isLogUsable(log)
  }

  /**
   * Ranks replicas by the metadata alone, best first. This decides between equal logs, and if no logs are compared.
   *
   * 1. formerly eligible replicas, which probably still have most records;
   * 2. ordinary replicas;
   * 3. replicas that are being added, which may have only begun to fetch;
   * 4. replicas that are still in sync or eligible, but have failed the clean election;
   * 5. replicas that have lost their data.
   */
  #rankReplicas(ids: readonly NodeId[]): readonly NodeId[] {
    const rank = (id: NodeId): number => {
      if (isReplicaLost(this.#partition, id, this.#rules)) return 4
      if (this.#isrAndElr.includes(id)) return 3
      if (this.#members.addingReplicas.includes(id)) return 2
      return this.#partition.lastKnownElr.includes(id) ? 0 : 1
    }
    return ids.toSorted((a, b) => rank(a) - rank(b))
  }

  #buildCleanElection(leader: NodeId): Election {
    const { isr } = this.#members
    if (!isr.includes(leader)) return { leader, isr: [leader], isUnclean: false }
    const lacking = isr.filter((id) => this.#reportedLog(id) !== undefined && !this.#hasCommittedRecords(id))
    return {
      leader,
      isr: lacking.length === 0 ? isr : isr.filter((id) => !lacking.includes(id)),
      isUnclean: false,
    }
  }

  #mayLead(id: NodeId): boolean {
    const { refuser, election } = this.#options
    // Skip an in-sync or eligible replica that doesn't report its log. It was already elected and declined to lead,
    // so electing it again would only trigger more reports.
    if (election === 'reported' && !this.comparesLogs && this.#isrAndElr.includes(id)) return false
    return id !== refuser?.id && this.#rules.mayLead(id)
  }

  #isReportPending(id: NodeId): boolean {
    return this.comparesLogs && this.#reportedLog(id) === undefined
  }

  #reportedLog(id: NodeId): ReplicaLogInfo | undefined {
    return this.comparesLogs ? this.#logs.byReplica.get(id) : undefined
  }
}
