/**
 * The members of one classic group and the generation that they share. The states are Kafka's: Empty → PreparingRebalance (all
 * join) → CompletingRebalance (the leader assigns) → Stable. The transitions are in `rebalance.ts`.
 *
 * This in-memory state is lost when the partition's leader changes. In Stable, `toMetadataValue()` equals the group's record in
 * the log. The object exists only while the group has members or pending member ids.
 */
import { type TimestampMs } from '@millrace/base'
import { subscribedTopics } from '@millrace/protocol'
import { CONSUMER_PROTOCOL_TYPE, type Group } from '../group.ts'
import type { GroupMetadataValue } from '../stored-group.ts'
import { type ClassicMember, protocolMetadataOf, type Protocol } from './classic-member.ts'

export type ClassicGroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable'

/** A member id that was given out by MEMBER_ID_REQUIRED, and has not joined yet (KIP-394). */
export interface PendingMember {
  readonly groupId: string
  readonly memberId: string
  readonly principal: string
  /** The connection that requested the id. */
  readonly connectionIds: readonly [number]
  /** The time at which the id expires. */
  sessionDeadlineMonoMs: number
}

export class ClassicGroup implements Group {
  readonly type = 'classic'
  readonly groupId: string
  state: ClassicGroupState = 'Empty'
  generationId: number
  protocolType: string | null
  /** The protocol selected for this generation; null if none has been selected. */
  protocolName: string | null = null
  leaderId: string | null = null
  /** The members, keyed by member id, in join order. */
  readonly members = new Map<string, ClassicMember>()
  /** Member ids by group.instance.id. */
  readonly staticMembers = new Map<string, string>()
  readonly pendingMembers = new Map<string, PendingMember>()

  /** In PreparingRebalance: members that have not joined by this time are removed. */
  joinDeadlineMonoMs = Infinity
  /** When the initial rebalance delay ends at the latest; null unless an empty group is in its first rebalance. */
  initialRebalanceEndMonoMs: number | null = null
  /** Set in CompletingRebalance: members that have not sent SyncGroup by this time are removed. */
  syncDeadlineMonoMs = Infinity
  /** The time to retry the failed write that marks the group as empty. */
  retryWriteMonoMs = Infinity
  stateSinceMonoMs = 0

  constructor(groupId: string, stored: Pick<GroupMetadataValue, 'generation' | 'protocolType'> | null) {
    this.groupId = groupId
    this.generationId = stored?.generation ?? 0
    this.protocolType = stored === null || stored.protocolType === '' ? null : stored.protocolType
  }

  get rebalanceTimeoutMs(): number {
    let longest = 0
    for (const member of this.members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs)
    return longest
  }

  get hasAllJoined(): boolean {
    if (this.pendingMembers.size > 0) return false
    for (const { parkedJoin } of this.members.values()) if (parkedJoin === null) return false
    return true
  }

  add(member: ClassicMember): void {
    this.members.set(member.memberId, member)
    if (member.groupInstanceId !== null) this.staticMembers.set(member.groupInstanceId, member.memberId)
    this.leaderId ??= member.memberId
  }

  remove({ memberId, groupInstanceId }: ClassicMember): void {
    this.members.delete(memberId)
    if (groupInstanceId !== null && this.staticMembers.get(groupInstanceId) === memberId) {
      this.staticMembers.delete(groupInstanceId)
    }
    if (this.leaderId === memberId) this.leaderId = this.members.keys().next().value ?? null
  }

  /** Replaces a static member with its restarted instance, which also inherits the leadership. */
  replaceStaticMember(former: ClassicMember, member: ClassicMember): void {
    const members = [...this.members.values()]
    if (this.leaderId === former.memberId) this.leaderId = member.memberId
    this.members.clear()
    for (const each of members) this.add(each === former ? member : each)
  }

  /** Whether these protocols include one that all other members support. `memberId` is empty for a new member. */
  supportsProtocols(
    memberId: string,
    protocolType: string,
    protocols: readonly { readonly name: string }[],
  ): boolean {
    if (protocolType === '' || protocols.length === 0) return false
    const others = [...this.members.values()].filter((member) => member.memberId !== memberId)
    if (this.members.size > 0 && this.protocolType !== protocolType) return false
    let common = new Set(protocols.map(({ name }) => name))
    for (const other of others)
      common = new Set(other.protocols.map(({ name }) => name).filter((name) => common.has(name)))
    return common.size > 0
  }

  /** All topics that any member subscribes to; null if the subscriptions can't be decoded. */
  subscribedTopics(): ReadonlySet<string> | null {
    if (this.protocolType !== CONSUMER_PROTOCOL_TYPE) return null
    const topics = new Set<string>()
    for (const { protocols } of this.members.values()) {
      const subscription = decodeSubscribedTopics(protocols)
      if (subscription === null) return null
      for (const topic of subscription) topics.add(topic)
    }
    return topics
  }

  /**
   * The group's log record for this generation.
   *
   * @param replaced a static member and its restarted instance, which keeps the assignment
   */
  toMetadataValue(
    nowMs: TimestampMs,
    assignmentOf: (member: ClassicMember) => Uint8Array,
    replaced?: { readonly former: ClassicMember; readonly member: ClassicMember },
  ): GroupMetadataValue {
    const current = (member: ClassicMember) => (member === replaced?.former ? replaced.member : member)
    return {
      protocolType: this.protocolType ?? '',
      generation: this.generationId,
      protocol: this.protocolName,
      leader: this.leaderId === replaced?.former.memberId ? replaced!.member.memberId : this.leaderId,
      currentStateTimestamp: nowMs,
      members: [...this.members.values()].map((member) => ({
        memberId: current(member).memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: current(member).clientId,
        clientHost: current(member).clientHost,
        rebalanceTimeout: current(member).rebalanceTimeoutMs,
        sessionTimeout: current(member).sessionTimeoutMs,
        subscription: protocolMetadataOf(current(member), this.protocolName ?? ''),
        assignment: assignmentOf(member),
      })),
    }
  }
}

/** All of a member's protocols name the same topics, so reading the first is enough. */
export function decodeSubscribedTopics(protocols: readonly Protocol[]): readonly string[] | null {
  return protocols.length === 0 ? null : subscribedTopics(protocols[0]!.metadata)
}

/** Each member votes for the first of its protocols that all support. Most votes win; ties go to the first. */
export function selectProtocol(members: Iterable<Pick<ClassicMember, 'protocols'>>): string | null {
  const all = [...members]
  const known = new Map<string, number>()
  for (const { protocols } of all) {
    for (const name of new Set(protocols.map((protocol) => protocol.name)))
      known.set(name, (known.get(name) ?? 0) + 1)
  }
  const votes = new Map<string, number>()
  for (const { protocols } of all) {
    const choice = protocols.find(({ name }) => known.get(name) === all.length)
    if (choice !== undefined) votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1)
  }
  const [winner] = [...votes].sort(([, a], [, b]) => b - a)
  return winner?.[0] ?? null
}
