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
 * - Only a member of the ISR or an eligible replica is elected, unless the election is unclean.
 * - A replica that lost its disk is not elected while another may have records, even if it is the last in the ISR. It
 *   stays in the ISR, because the disk may come back. If no other replica has led by then, that disk holds every
 *   acknowledged record.
 * - The leader epoch rises with each election, and when a replica is removed, so that its late fetches are refused
 *   (KAFKA-14094). It does not rise when only the ISR shrinks.
 */
import { NO_NODE, type NodeId } from '@millrace/base'
import { changedPartition, type LocatedPartition, type PartitionImage } from '@millrace/metadata'
import { metadataRecord, type MetadataRecordOf } from '@millrace/protocol'
import { directoriesAfter, type DirectoryRules, isLost, isWhereItWas } from './replica-directories.ts'

/** The rules for a topic's partitions at the time of the decision. */
export interface PartitionRules extends DirectoryRules {
  /** The topic's minimum. A partition with fewer replicas needs only as many as it has. */
  readonly minInsyncReplicas: number
  /** `unclean.leader.election.enable` */
  readonly allowsUncleanElection: boolean
  /** Whether the broker may be elected leader. */
  mayLead(id: NodeId): boolean
  /** Whether the broker may remain leader. Unlike `mayLead`, this is also true for a broker that is shutting down. */
  mayStayLeader(id: NodeId): boolean
}

/**
 * The wanted state. Omitted fields stay unchanged if possible. A leaderless partition gets a leader if a replica may
 * lead.
 */
export interface WantedPartition {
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
  /**
   * `preferred`: elect the first replica, if it is in sync and may lead. `unclean`: give a leaderless partition to any
   * replica that may lead.
   */
  readonly election?: 'preferred' | 'unclean'
  /**
   * A leader that has refused to lead in this epoch. With `isLastResort`, it may lead in a new epoch if no other
   * replica can.
   */
  readonly refuser?: { readonly id: NodeId; readonly isLastResort: boolean }
  /** Write a record, and so raise the partition epoch, even if nothing changes. */
  readonly isRecordedAnyway?: true
}

export interface PartitionChange {
  /** Null: nothing changes. */
  readonly record: MetadataRecordOf<'PartitionChangeRecord'> | null
  /** The partition after the change. */
  readonly partition: PartitionImage
  readonly isUncleanElection: boolean
  /** A leader is elected although every replica has lost its data. That can happen without an unclean election. */
  readonly isEmptyElection: boolean
}

/** Everything that a change may touch. */
type Draft = Pick<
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

interface Election {
  readonly leader: NodeId
  readonly isr: readonly NodeId[]
  readonly isUnclean: boolean
}

const NONE: readonly NodeId[] = []

export function changePartition(
  { topic, partitionId, partition }: LocatedPartition,
  wanted: WantedPartition,
  rules: PartitionRules,
): PartitionChange {
  const members = withoutDistrusted(partition, completed(partition, wanted), wanted, rules)
  const keptLeader = keepsLeader(partition, members, wanted, rules)
  const election = keptLeader ? null : elect(partition, members, wanted, rules)
  const { leader, isr, isUnclean } = election ?? {
    leader: preferredOr(partition.leader, members, wanted, rules),
    isr: members.isr,
    isUnclean: false,
  }
  const { leaderRecoveryState = partition.leaderRecoveryState } = wanted
  // The election may have changed the ISR, and so completed a reassignment. Check that now, because no later ISR change
  // may come.
  const settled = isr === members.isr ? members : completed(partition, { ...wanted, isr })
  const { replicas } = settled
  const draft: Draft = {
    ...settled,
    ...outOfSync(partition, replicas, settled.isr, wanted, rules),
    directories: directoriesAfter(partition, { replicas, leader }, rules),
    leader,
    leaderRecoveryState: isUnclean ? 1 : leaderRecoveryState,
  }
  const isTakenAway = partition.replicas.some((id) => !draft.replicas.includes(id))
  const isNewEpoch = leader !== partition.leader || isTakenAway || (!keptLeader && leader !== NO_NODE)
  const changes = difference(partition, draft)
  if (changes === null && !isNewEpoch && wanted.isRecordedAnyway !== true) {
    return { record: null, partition, isUncleanElection: false, isEmptyElection: false }
  }
  const record = metadataRecord('PartitionChangeRecord', {
    partitionId,
    topicId: topic.id,
    ...changes,
    ...(!isSameList(partition.directories, draft.directories) && { directories: draft.directories }),
    ...(isNewEpoch && { leader }),
  })
  const isEmptyElection = leader !== NO_NODE && members.replicas.every((id) => isLost(partition, id, rules))
  const changed = changedPartition(partition, record)
  return { record, partition: changed, isEmptyElection, isUncleanElection: isUnclean }
}

/** An ISR without the replica; its last member stays, because it may be the only one that has every acknowledged record. */
export function isrWithout(isr: readonly NodeId[], id: NodeId): readonly NodeId[] {
  const others = isr.filter((member) => member !== id)
  return others.length > 0 ? others : isr
}

/* ------------------------------------------------ replicas */

type Members = Pick<Draft, 'replicas' | 'isr' | 'addingReplicas' | 'removingReplicas'>

/**
 * A reassignment is complete when every target replica is in sync, including those that were replicas before (KIP-455).
 * Until then no replica is removed, so an up-to-date copy is never replaced by one that lags.
 */
function completed(partition: PartitionImage, wanted: WantedPartition): Members {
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
        addingReplicas: NONE,
        removingReplicas: NONE,
      }
    : { replicas, isr, addingReplicas, removingReplicas }
}

function withoutDistrusted(
  partition: PartitionImage,
  members: Members,
  wanted: WantedPartition,
  rules: PartitionRules,
): Members {
  const { distrusted } = wanted
  if (distrusted === undefined || !members.isr.includes(distrusted)) return members
  const isr = members.isr.filter((id) => id !== distrusted)
  const { eligibleLeaderReplicas } = outOfSync(partition, members.replicas, isr, wanted, rules)
  const isOther = (id: NodeId): boolean => id !== distrusted
  return isr.length > 0 || eligibleLeaderReplicas.some(isOther) ? { ...members, isr } : members
}

/**
 * Computes the eligible replicas (out of sync, but known to hold every acknowledged record) and the formerly eligible.
 */
function outOfSync(
  partition: PartitionImage,
  replicas: readonly NodeId[],
  isr: readonly NodeId[],
  { distrusted }: WantedPartition,
  rules: PartitionRules,
): Pick<Draft, 'eligibleLeaderReplicas' | 'lastKnownElr'> {
  if (isr.length >= Math.min(rules.minInsyncReplicas, replicas.length)) {
    return { eligibleLeaderReplicas: NONE, lastKnownElr: NONE }
  }
  const { isr: wasInSync, eligibleLeaderReplicas: wasEligible, lastKnownElr: wasKnown, leader } = partition
  const hadEverything = (id: NodeId): boolean => wasInSync.includes(id) || wasEligible.includes(id)
  // A replica leaves `lastKnownElr` when it moves to a new disk. It then has only what it has fetched since, which is
  // probably less than the others have.
  const isStillKnown = (id: NodeId): boolean =>
    wasKnown.includes(id) && (leader === NO_NODE || isWhereItWas(partition, id, rules))
  const known = replicas.filter((id) => !isr.includes(id) && (hadEverything(id) || isStillKnown(id)))
  const untilNow = known.filter(hadEverything)
  const trusted = untilNow.filter((id) => id !== distrusted && !isLost(partition, id, rules))
  const eligible = isr.length === 0 && trusted.length === 0 ? untilNow : trusted
  return { eligibleLeaderReplicas: eligible, lastKnownElr: known.filter((id) => !eligible.includes(id)) }
}

/* ------------------------------------------------ elections */

function keepsLeader(
  { leader }: PartitionImage,
  { isr }: Members,
  { refuser }: WantedPartition,
  rules: PartitionRules,
): boolean {
  return leader !== NO_NODE && leader !== refuser?.id && isr.includes(leader) && rules.mayStayLeader(leader)
}

function preferredOr(
  leader: NodeId,
  { replicas, isr }: Members,
  { election }: WantedPartition,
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

/**
 * Elects an in-sync replica in order of preference, else an eligible one. Any other replica needs an unclean election.
 * A replica that has lost its data (`isLost`) leads in two cases only: all replicas are lost, or an operator forces the
 * election and no other replica is available.
 */
function elect(
  partition: PartitionImage,
  members: Members,
  wanted: WantedPartition,
  rules: PartitionRules,
): Election {
  const isWanted = wanted.election === 'unclean'
  const lost = members.replicas.filter((id) => isLost(partition, id, rules))
  const isAllLost = lost.length === members.replicas.length
  const mayLead = (id: NodeId): boolean => (isAllLost || !lost.includes(id)) && rules.mayLead(id)
  // If an operator asks for an unclean election, skip the clean election. Any clean candidate was already elected and
  // has refused to lead.
  const clean = isWanted ? null : electClean(partition, members, wanted, { ...rules, mayLead })
  if (clean !== null) return clean
  if (isWanted || rules.allowsUncleanElection) {
    const isCandidate = (id: NodeId): boolean =>
      id !== wanted.refuser?.id && (isWanted ? rules.mayLead(id) : mayLead(id))
    const candidate = uncleanCandidates(partition, members, lost).find(isCandidate)
    if (candidate !== undefined) return { leader: candidate, isr: [candidate], isUnclean: true }
  }
  return { leader: NO_NODE, isr: members.isr, isUnclean: false }
}

function electClean(
  partition: PartitionImage,
  { replicas, isr }: Members,
  wanted: WantedPartition,
  rules: PartitionRules,
): Election | null {
  const { refuser } = wanted
  const mayLead = (id: NodeId): boolean => id !== refuser?.id && rules.mayLead(id)
  const inSync = replicas.find((id) => isr.includes(id) && mayLead(id))
  if (inSync !== undefined) return { leader: inSync, isr, isUnclean: false }
  const { eligibleLeaderReplicas } = outOfSync(partition, replicas, isr, wanted, rules)
  const eligible = replicas.find((id) => eligibleLeaderReplicas.includes(id) && mayLead(id))
  if (eligible !== undefined) return { leader: eligible, isr: [eligible], isUnclean: false }
  if (refuser?.isLastResort !== true || !isr.includes(refuser.id) || !rules.mayLead(refuser.id)) return null
  return { leader: refuser.id, isr, isUnclean: false }
}

/**
 * Ranks the candidates of an unclean election, best first:
 *
 * 1. formerly eligible replicas, which probably still have most records;
 * 2. ordinary replicas;
 * 3. replicas that are being added, which may have only begun to fetch;
 * 4. replicas that are still in sync or eligible, but were elected earlier and refused to lead;
 * 5. replicas that have lost their data.
 */
function uncleanCandidates(
  { lastKnownElr, eligibleLeaderReplicas }: PartitionImage,
  { replicas, isr, addingReplicas }: Members,
  lost: readonly NodeId[],
): readonly NodeId[] {
  const rank = (id: NodeId): number => {
    if (lost.includes(id)) return 4
    if (isr.includes(id) || eligibleLeaderReplicas.includes(id)) return 3
    if (addingReplicas.includes(id)) return 2
    return lastKnownElr.includes(id) ? 0 : 1
  }
  return replicas.toSorted((a, b) => rank(a) - rank(b))
}

/* ------------------------------------------------ records */

const LISTS = [
  'replicas',
  'isr',
  'addingReplicas',
  'removingReplicas',
  'eligibleLeaderReplicas',
  'lastKnownElr',
] as const satisfies readonly (keyof Draft)[]

type Changes = { [Name in (typeof LISTS)[number]]?: readonly NodeId[] } & { leaderRecoveryState?: number }

/** The changed fields, except the leader; null if there are none. */
function difference(partition: PartitionImage, draft: Draft): Changes | null {
  let changes: Changes | null = null
  for (const name of LISTS) {
    if (!isSameList(partition[name], draft[name])) (changes ??= {})[name] = draft[name]
  }
  const { leaderRecoveryState } = draft
  if (leaderRecoveryState !== partition.leaderRecoveryState)
    (changes ??= {}).leaderRecoveryState = leaderRecoveryState
  return changes
}

function isSameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a === b || (a.length === b.length && a.every((id, index) => id === b[index]))
}
