/**
 * The groups that have members or pending member ids, with their sessions, deadlines and connections. A group id
 * has one type at a time: classic, consumer or share.
 *
 * This state is in memory only: each new leader rebuilds it from the groups in the log, and starts all sessions afresh.
 */
import { getOrInsert, PrincipalUsage } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { Connections, type ConnectedMember, type Session } from './connections.ts'
import { ConsumerGroup } from './consumer/consumer-group.ts'
import type { GroupCoordinatorConfig } from './coordinator-config.ts'
import { GroupDeadlineQueue } from './group-deadline-queue.ts'
import { GroupMemory } from './group-memory.ts'
import type { GroupStore } from './group-store.ts'
import type { Group } from './group.ts'
import type { GroupCluster, Requester } from './message.ts'
import type { ShardBudget } from './memory-limit.ts'
import { joinErrorResponse, syncErrorResponse } from './error-responses.ts'
import { ShareGroup } from './share/share-group.ts'
import { groupBytes, memberBytes, pendingMemberBytes } from './state-bytes.ts'
import type { StoredGroup } from './stored-group.ts'
import type { CoordinatorStep } from './coordinator-step.ts'
import { ClassicGroup, type PendingMember } from './classic/classic-group.ts'
import { type ClassicMember, restoreMember, fieldsFromJoin } from './classic/classic-member.ts'

/** How long a new member may wait in its first JoinGroup, during which it sends no heartbeats. Kafka has this timeout too. */
const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60_000

/**
 * Limit for all groups of the partition together. Past it, the principal with the most pending ids loses its oldest one, and that
 * client asks again.
 */
const PENDING_MEMBERS_MAX = 10_000

/** The broker's state that a coordinator can query. */
export interface CoordinatorHost {
  readonly budget: ShardBudget
  readonly cluster: GroupCluster
}

export class LiveGroups {
  config: GroupCoordinatorConfig
  readonly store: GroupStore
  readonly deadlines = new GroupDeadlineQueue()
  readonly connections = new Connections()
  readonly cluster: GroupCluster
  readonly memory: GroupMemory
  readonly #classicGroups = new Map<string, ClassicGroup>()
  readonly #consumerGroups = new Map<string, ConsumerGroup>()
  readonly #shareGroups = new Map<string, ShareGroup>()
  /** Pending member ids (given out, but not yet used to join), oldest first. */
  readonly #pending = new Set<PendingMember>()
  readonly #pendingByConnection = new Map<number, number>()
  readonly #pendingByPrincipal = new PrincipalUsage()
  #bytes = 0

  constructor(config: GroupCoordinatorConfig, store: GroupStore, { budget, cluster }: CoordinatorHost) {
    this.cluster = cluster
    this.config = config
    this.store = store
    this.memory = new GroupMemory(this, budget)
  }

  /** Rough size in memory. */
  get bytes(): number {
    return this.#bytes
  }

  countBytes(groupId: string, change: number): void {
    this.#bytes += change
    this.store.owners.count(groupId, change)
  }

  get pendingMemberCount(): number {
    return this.#pending.size
  }

  getNonEmptyGroup(groupId: string): Group | undefined {
    const group =
      this.#consumerGroups.get(groupId) ?? this.#shareGroups.get(groupId) ?? this.#classicGroups.get(groupId)
    return group?.members.size === 0 ? undefined : group
  }

  // Groups of the consumer protocol

  /** The consumer-protocol groups that have members. */
  get consumerGroups(): ReadonlyMap<string, ConsumerGroup> {
    return this.#consumerGroups
  }

  /** Creates or drops a group's in-memory state to match the log. Returns the group if it has members. */
  refreshConsumerGroup(groupId: string, nowMonoMs: number): ConsumerGroup | undefined {
    const stored = this.store.get(groupId)?.consumer
    const known = this.#consumerGroups.get(groupId)
    if (!stored || stored.members.size === 0) {
      known?.close()
      this.#consumerGroups.delete(groupId)
      return undefined
    }
    if (known !== undefined) return known
    const group = new ConsumerGroup(stored, this, nowMonoMs)
    this.#consumerGroups.set(groupId, group)
    for (const memberId of stored.members.keys()) group.syncSession(memberId, nowMonoMs)
    return group
  }

  // Share groups

  /** The share groups that have members. */
  get shareGroups(): ReadonlyMap<string, ShareGroup> {
    return this.#shareGroups
  }

  /** Whether the id belongs to a consumer or classic group, which may have nothing but offsets or a pending member. */
  hasOtherTypeThanShare(groupId: string): boolean {
    return this.store.get(groupId)?.share === null || this.#classicGroups.has(groupId)
  }

  /** Creates or drops a group's in-memory state to match the log. Returns the group if it has members. */
  refreshShareGroup(groupId: string, nowMonoMs: number): ShareGroup | undefined {
    const stored = this.store.get(groupId)?.share
    if (stored && stored.members.size > 0)
      return getOrInsert(this.#shareGroups, groupId, () => new ShareGroup(stored, this, nowMonoMs))
    this.#shareGroups.get(groupId)?.close()
    this.#shareGroups.delete(groupId)
    return undefined
  }

  // Classic groups

  getClassic(groupId: string): ClassicGroup | undefined {
    return this.#classicGroups.get(groupId)
  }

  classicGroups(): IterableIterator<ClassicGroup> {
    return this.#classicGroups.values()
  }

  /** A newly created group continues from the generation stored in the log, if there is one. */
  getOrCreateClassic(groupId: string): ClassicGroup {
    const known = this.#classicGroups.get(groupId)
    if (known !== undefined) return known
    const group = new ClassicGroup(groupId, this.store.get(groupId)?.metadata ?? null)
    this.#classicGroups.set(groupId, group)
    this.countBytes(groupId, groupBytes(groupId))
    return group
  }

  /** Restores a stable group from the log, with a fresh session for each member. */
  loadClassicGroup({ groupId, metadata }: StoredGroup, nowMonoMs: number): void {
    if (metadata === null || metadata.members.length === 0) return
    const group = this.getOrCreateClassic(groupId)
    group.state = 'Stable'
    group.stateSinceMonoMs = nowMonoMs
    group.protocolName = metadata.protocol
    for (const stored of metadata.members) {
      const member = restoreMember(groupId, stored, metadata.protocol)
      this.addMember(group, member)
      this.renewSession(member, nowMonoMs)
    }
    group.leaderId = metadata.leader
  }

  /** Drops an empty group from memory. Its records stay in the log. */
  unloadIfEmpty(group: ClassicGroup): void {
    if (group.members.size > 0 || group.pendingMembers.size > 0 || group.retryWriteMonoMs < Infinity) return
    if (!this.#classicGroups.delete(group.groupId)) return
    this.countBytes(group.groupId, -groupBytes(group.groupId))
    this.deadlines.remove(group.groupId)
  }

  addMember(group: ClassicGroup, member: ClassicMember): void {
    group.add(member)
    this.#register(member)
  }

  replaceMember(group: ClassicGroup, former: ClassicMember, member: ClassicMember): void {
    group.replaceStaticMember(former, member)
    this.#unregister(former)
    this.#register(member)
  }

  removeMember(group: ClassicGroup, member: ClassicMember): void {
    group.remove(member)
    this.#unregister(member)
  }

  updateMember(member: ClassicMember, request: Parameters<typeof fieldsFromJoin>[0]): void {
    this.countBytes(member.groupId, -memberBytes(member))
    Object.assign(member, fieldsFromJoin(request))
    this.countBytes(member.groupId, memberBytes(member))
  }

  #register(member: ClassicMember): void {
    this.countBytes(member.groupId, memberBytes(member))
    this.connections.add(member)
  }

  #unregister(member: ClassicMember): void {
    this.countBytes(member.groupId, -memberBytes(member))
    this.connections.remove(member)
  }

  countPendingOnConnection(connectionId: number): number {
    return this.#pendingByConnection.get(connectionId) ?? 0
  }

  addPendingMember(group: ClassicGroup, pending: PendingMember, nowMonoMs: number): void {
    if (this.#pending.size >= PENDING_MEMBERS_MAX) {
      const { groupId, memberId } = this.#oldestPendingOf(this.#pendingByPrincipal.largest()!.principal)!
      this.removePendingMember(this.#classicGroups.get(groupId)!, memberId)
      // A pending member id was just dropped, so check its group now. A rebalance may have been waiting for that member
      // to join, or the group may now be empty.
      this.deadlines.add(groupId, nowMonoMs)
    }
    group.pendingMembers.set(pending.memberId, pending)
    this.#pending.add(pending)
    this.#updatePendingCounts(pending, 1)
    this.connections.add(pending)
    this.deadlines.add(group.groupId, pending.sessionDeadlineMonoMs)
  }

  #oldestPendingOf(principal: string): PendingMember | undefined {
    for (const pending of this.#pending) if (pending.principal === principal) return pending
    return undefined
  }

  /** @returns whether the id was pending */
  removePendingMember(group: ClassicGroup, memberId: string): boolean {
    const pending = group.pendingMembers.get(memberId)
    if (pending === undefined) return false
    group.pendingMembers.delete(memberId)
    this.#pending.delete(pending)
    this.#updatePendingCounts(pending, -1)
    this.connections.remove(pending)
    return true
  }

  #updatePendingCounts(
    { groupId, memberId, principal, connectionIds: [connectionId] }: PendingMember,
    change: 1 | -1,
  ): void {
    this.countBytes(groupId, change * pendingMemberBytes(memberId))
    this.#pendingByPrincipal.add(principal, change)
    const count = this.countPendingOnConnection(connectionId) + change
    if (count === 0) this.#pendingByConnection.delete(connectionId)
    else this.#pendingByConnection.set(connectionId, count)
  }

  renewSession(member: ClassicMember, nowMonoMs: number): void {
    const isWaitingNew = member.isNew && member.parkedJoin !== null
    this.#setSessionDeadline(
      member,
      nowMonoMs + (isWaitingNew ? NEW_MEMBER_JOIN_TIMEOUT_MS : member.sessionTimeoutMs),
    )
  }

  shortenSession(member: ConnectedMember, deadlineMonoMs: number): void {
    if (deadlineMonoMs < member.sessionDeadlineMonoMs) this.#setSessionDeadline(member, deadlineMonoMs)
  }

  #setSessionDeadline(member: ConnectedMember, deadlineMonoMs: number): void {
    member.sessionDeadlineMonoMs = deadlineMonoMs
    this.deadlines.add(member.groupId, deadlineMonoMs)
  }

  trackConnection(member: ClassicMember, requester: Requester): void {
    this.connections.trackConnection(
      member,
      requester,
      (member.parkedJoin ?? member.parkedSync)?.connectionId,
    )
  }

  /** Keeps the members' connections when a group changes its protocol. */
  transferSessions(former: readonly Session[], members: ReadonlyMap<string, Session>): void {
    for (const from of former) {
      const to = members.get(from.memberId)
      if (to === undefined) continue
      this.connections.transferSession(from, to)
      this.deadlines.add(to.groupId, to.sessionDeadlineMonoMs)
    }
  }

  rejectParkedRequests(turn: CoordinatorStep, member: ClassicMember, errorCode: ErrorCode): void {
    const { parkedJoin, parkedSync } = member
    member.parkedJoin = null
    member.parkedSync = null
    if (parkedJoin !== null) {
      const memberId = errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? '' : member.memberId
      turn.respond(parkedJoin.requestId, joinErrorResponse(parkedJoin.version, memberId, errorCode))
    }
    if (parkedSync !== null) turn.respond(parkedSync.requestId, syncErrorResponse(errorCode))
  }
}
