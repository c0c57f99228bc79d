/**
 * Turns the wanted state of a partition into a change record. Every change of an existing partition is made here, so
 * that elections, eligible replicas and epochs always follow the same rules.
 *
 * Must not know: why a change is wanted, which brokers are registered.
 *
 * Invariants that every change preserves:
 * - The leader is in the ISR. The ISR is empty only if there are eligible replicas.
 * - Eligible replicas were in sync when the ISR fell below `min.insync.replicas`. The high watermark has not moved
 *   since, so each of them has every acknowledged record (KIP-966).
 * - Only a member of the ISR or an eligible replica is elected, unless the election is unclean or another replica
 *   has reported a more complete log (`leader-choice.ts`).
 * - A replica that lost its disk is not elected while another may have records, even if it is the last in the ISR. It
 *   stays in the ISR, because the disk may come back. If no other replica has led by then, that disk holds every
 *   acknowledged record.
 * - The leader epoch rises with each election, and when a replica is removed, so that its late fetches are rejected
 *   (KAFKA-14094). Otherwise it rises only at the leader's request, and not when only the ISR shrinks.
 */
import { isSameList, minIsrOf, NO_NODE, type NodeId } from '@millrace/base'
import { applyPartitionChange, type LocatedPartition, type PartitionImage } from '@millrace/metadata'
import { metadataRecord, type MetadataRecordOf } from '@millrace/protocol'
import { type Election, type ElectionRules, LeaderChoice, type ElectionOptions } from './leader-choice.ts'
import { isLogComplete, type PartitionLogs, logsWithoutReports } from './log-comparison.ts'
import { directoriesAfterChange, isReplicaLost, isInRecordedDirectory } from './replica-directories.ts'

/** The rules for a topic's partitions at the time of the decision. */
export interface PartitionRules extends ElectionRules {
  /** The topic's `min.insync.replicas`; null if each partition has its default. */
  readonly minInsyncReplicas: number | null
  /** Whether the broker may remain leader. Unlike `mayLead`, this is also true for a broker that is shutting down. */
  mayStayLeader(id: NodeId): boolean
}

/** Omitted fields stay unchanged if possible. A leaderless partition gets a leader if any replica may lead. */
export interface DesiredPartitionState extends ElectionOptions {
  readonly replicas?: readonly NodeId[]
  readonly addingReplicas?: readonly NodeId[]
  readonly removingReplicas?: readonly NodeId[]
  readonly isr?: readonly NodeId[]
  readonly leaderRecoveryState?: number
  /**
   * A replica that may lack records it acknowledged. It loses its eligibility, and stays in the ISR only if no other
   * replica is in sync or eligible.
   */
  readonly distrusted?: NodeId
  /** Write a record, and so raise the partition epoch, even if nothing changes. */
  readonly isRecordedAnyway?: true
  /** Start a new leader epoch, even if the leader stays. */
  readonly bumpsLeaderEpoch?: true
}

export interface PartitionChange {
  /** The record to append, or null if the partition is unchanged. */
  readonly record: MetadataRecordOf<'PartitionChangeRecord'> | null
  /** The partition after the change. */
  readonly partition: PartitionImage
  readonly isUncleanElection: boolean
  /** Whether a leader was elected although every replica has lost its data. Independent of `isUncleanElection`. */
  readonly isEmptyElection: boolean
  /** The election is postponed until more replicas have reported their logs. */
  readonly awaitsLogs: boolean
}

type PartitionDraft = Pick<
  PartitionImage,
  | 'replicas'
  | 'isr'
  | 'addingReplicas'
  | 'removingReplicas'
  | 'eligibleLeaderReplicas'
  | 'lastKnownElr'
  | 'directories'
  | 'leader'
  | 'leaderRecoveryState'
>

const NO_REPLICAS: readonly NodeId[] = []

export function changePartition(
  { topic, partitionId, partition }: LocatedPartition,
  wanted: DesiredPartitionState,
  rules: PartitionRules,
  logs: PartitionLogs = logsWithoutReports(partition),
): PartitionChange {
  const members = removeDistrustedFromIsr(
    partition,
    maybeCompleteReassignment(partition, wanted),
    wanted,
    rules,
  )
  const keptLeader = keepsLeader(partition, members, wanted, rules)
  const election = keptLeader ? null : elect(partition, members, wanted, rules, logs)
  const awaitsLogs = election?.awaitsLogs === true
  const { leader, isr, isUnclean, committed } = election ?? {
    leader: preferredOrCurrentLeader(partition.leader, members, wanted, rules),
    isr: members.isr,
    isUnclean: false,
    committed: logs.committed,
  }
  const { leaderRecoveryState = partition.leaderRecoveryState } = wanted
  // The election may have changed the ISR, and so completed a reassignment. Check that now, because no later ISR change
  // may come.
  const settled = isr === members.isr ? members : maybeCompleteReassignment(partition, { ...wanted, isr })
  const { replicas } = settled
  const elected: PartitionDraft = {
    ...settled,
    ...computeEligibleReplicas(partition, settled, wanted, rules),
    directories: directoriesAfterChange(partition, { replicas, leader }, rules),
    leader,
    leaderRecoveryState: isUnclean ? 1 : leaderRecoveryState,
  }
  const draft = removeIncompleteFromElr(elected, logs)
  const removesReplica = partition.replicas.some((id) => !draft.replicas.includes(id))
  const hasNewLeader = leader !== partition.leader || (!keptLeader && leader !== NO_NODE)
  const isNewEpoch = hasNewLeader || removesReplica || wanted.bumpsLeaderEpoch === true
  const changes = diffPartition(partition, draft)
  if (changes === null && !isNewEpoch && wanted.isRecordedAnyway !== true) {
    return { record: null, partition, isUncleanElection: false, isEmptyElection: false, awaitsLogs }
  }
  const record = metadataRecord('PartitionChangeRecord', {
    partitionId,
    topicId: topic.id,
    ...changes,
    ...(!isSameList(partition.directories, draft.directories) && { directories: draft.directories }),
    ...(isNewEpoch && { leader }),
    committed: committed ?? null,
  })
  const isEmptyElection =
    leader !== NO_NODE && members.replicas.every((id) => isReplicaLost(partition, id, rules))
  const changed = applyPartitionChange(partition, record)
  return { record, partition: changed, isEmptyElection, awaitsLogs, isUncleanElection: isUnclean }
}

/** Removes a replica from the ISR, unless it is the last member, which may be the only one with all acknowledged records. */
export function isrWithout(isr: readonly NodeId[], id: NodeId): readonly NodeId[] {
  const others = isr.filter((member) => member !== id)
  return others.length > 0 ? others : isr
}

type ReplicaSets = Pick<PartitionDraft, 'replicas' | 'isr' | 'addingReplicas' | 'removingReplicas'>

/**
 * A reassignment is complete when every target replica is in sync, including those that were replicas before (KIP-455).
 * Until then no replica is removed, so an up-to-date copy is never replaced by one that lags.
 */
function maybeCompleteReassignment(partition: PartitionImage, wanted: DesiredPartitionState): ReplicaSets {
  const { replicas = partition.replicas } = wanted
  const { addingReplicas = partition.addingReplicas, removingReplicas = partition.removingReplicas } = wanted
  const wantedIsr = wanted.isr ?? partition.isr
  const isr = replicas === partition.replicas ? wantedIsr : wantedIsr.filter((id) => replicas.includes(id))
  if (addingReplicas.length === 0 && removingReplicas.length === 0) {
    return { replicas, isr, addingReplicas, removingReplicas }
  }
  const target = replicas.filter((id) => !removingReplicas.includes(id))
  return target.every((id) => isr.includes(id))
    ? {
        replicas: target,
        isr: isr.filter((id) => target.includes(id)),
        addingReplicas: NO_REPLICAS,
        removingReplicas: NO_REPLICAS,
      }
    : { replicas, isr, addingReplicas, removingReplicas }
}

function removeDistrustedFromIsr(
  partition: PartitionImage,
  members: ReplicaSets,
  wanted: DesiredPartitionState,
  rules: PartitionRules,
): ReplicaSets {
  const { distrusted } = wanted
  if (distrusted === undefined || !members.isr.includes(distrusted)) return members
  const isr = members.isr.filter((id) => id !== distrusted)
  const { eligibleLeaderReplicas } = computeEligibleReplicas(partition, { ...members, isr }, wanted, rules)
  const isOther = (id: NodeId): boolean => id !== distrusted
  return isr.length > 0 || eligibleLeaderReplicas.some(isOther) ? { ...members, isr } : members
}

/** Computes the ELR (replicas outside the ISR that hold every acknowledged record) and `lastKnownElr`. */
function computeEligibleReplicas(
  partition: PartitionImage,
  members: ReplicaSets,
  { distrusted }: DesiredPartitionState,
  rules: PartitionRules,
): Pick<PartitionDraft, 'eligibleLeaderReplicas' | 'lastKnownElr'> {
  const { replicas, isr } = members
  if (isr.length >= minIsrOf(rules.minInsyncReplicas, members)) {
    return { eligibleLeaderReplicas: NO_REPLICAS, lastKnownElr: NO_REPLICAS }
  }
  const { isr: wasInSync, eligibleLeaderReplicas: wasEligible, lastKnownElr: wasKnown, leader } = partition
  const hadEverything = (id: NodeId): boolean => wasInSync.includes(id) || wasEligible.includes(id)
  // A replica is removed from `lastKnownElr` when its disk is replaced. The new disk holds only the records fetched since then,
  // probably fewer than the other replicas have.
  const isStillKnown = (id: NodeId): boolean =>
    wasKnown.includes(id) && (leader === NO_NODE || isInRecordedDirectory(partition, id, rules))
  const known = replicas.filter((id) => !isr.includes(id) && (hadEverything(id) || isStillKnown(id)))
  const untilNow = known.filter(hadEverything)
  const trusted = untilNow.filter((id) => id !== distrusted && !isReplicaLost(partition, id, rules))
  const eligible = isr.length === 0 && trusted.length === 0 ? untilNow : trusted
  return { eligibleLeaderReplicas: eligible, lastKnownElr: known.filter((id) => !eligible.includes(id)) }
}

function keepsLeader(
  { leader }: PartitionImage,
  { isr }: ReplicaSets,
  { refuser, election }: DesiredPartitionState,
  rules: PartitionRules,
): boolean {
  if (election === 'compare') return false
  return leader !== NO_NODE && leader !== refuser?.id && isr.includes(leader) && rules.mayStayLeader(leader)
}

function preferredOrCurrentLeader(
  leader: NodeId,
  { replicas, isr }: ReplicaSets,
  { election }: DesiredPartitionState,
  rules: PartitionRules,
): NodeId {
  const preferred = replicas[0]
  const isElected =
    election === 'preferred' &&
    preferred !== undefined &&
    preferred !== leader &&
    isr.includes(preferred) &&
    rules.mayLead(preferred)
  return isElected ? preferred : leader
}

function elect(
  partition: PartitionImage,
  members: ReplicaSets,
  wanted: DesiredPartitionState,
  rules: PartitionRules,
  logs: PartitionLogs,
): Election & Pick<PartitionLogs, 'committed'> {
  const { eligibleLeaderReplicas } = computeEligibleReplicas(partition, members, wanted, rules)
  const choice = new LeaderChoice(partition, { ...members, eligibleLeaderReplicas }, wanted, rules, logs)
  const election = choice.elect()
  const mayLoseRecords = election.isUnclean || (election.leader !== NO_NODE && !choice.comparesLogs)
  return { ...election, committed: mayLoseRecords ? undefined : logs.committed }
}

/**
 * Removes a replica from the ELR if its log report shows that it lacks committed records. Does nothing while the
 * partition has no leader.
 */
function removeIncompleteFromElr(draft: PartitionDraft, logs: PartitionLogs): PartitionDraft {
  if (draft.leader === NO_NODE || logs.byReplica.size === 0) return draft
  const eligibleLeaderReplicas = draft.eligibleLeaderReplicas.filter((id) => {
    const log = logs.byReplica.get(id)
    return log === undefined || isLogComplete(log, logs)
  })
  return { ...draft, eligibleLeaderReplicas }
}

const REPLICA_LIST_FIELDS = [
  'replicas',
  'isr',
  'addingReplicas',
  'removingReplicas',
  'eligibleLeaderReplicas',
  'lastKnownElr',
] as const satisfies readonly (keyof PartitionDraft)[]

type ChangedFields = { [Name in (typeof REPLICA_LIST_FIELDS)[number]]?: readonly NodeId[] } & {
  leaderRecoveryState?: number
}

/** The changed fields, except the leader; null if there are none. */
function diffPartition(partition: PartitionImage, draft: PartitionDraft): ChangedFields | null {
  let changes: ChangedFields | null = null
  for (const name of REPLICA_LIST_FIELDS) {
    if (!isSameList(partition[name], draft[name])) (changes ??= {})[name] = draft[name]
  }
  const { leaderRecoveryState } = draft
  if (leaderRecoveryState !== partition.leaderRecoveryState)
    (changes ??= {}).leaderRecoveryState = leaderRecoveryState
  return changes
}
