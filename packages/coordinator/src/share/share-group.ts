/**
 * The in-memory state of a share group that has members: their sessions and the target assignment. A new coordinator starts all
 * sessions afresh, and computes the target from what the members were last told.
 */
import type { MemberTarget } from '../consumer/partitions.ts'
import type { Group } from '../group.ts'
import { HeartbeatGroup, type SharedState } from '../heartbeat-group.ts'
import type { TopicsView } from '../message.ts'
import type { ShareMember, StoredShareGroup } from './stored-share-group.ts'

export const SHARE_PROTOCOL_TYPE = 'share'

export class ShareGroup extends HeartbeatGroup implements Group {
  readonly type = 'share'
  readonly protocolType = SHARE_PROTOCOL_TYPE
  readonly state = 'Stable'
  readonly stored: StoredShareGroup
  /** The target assignment by member id. It may have partitions that have no state yet, which members don't get. */
  targets = new Map<string, MemberTarget>()
  /** The group epoch for which `targets` was computed; 0 before the first time. */
  assignmentEpoch = 0
  /** The topic metadata in which every subscribed partition has a state, and for which `stored.metadataHash` is right. */
  checkedTopics: TopicsView | null = null
  isListingEndOffsets = false

  constructor(stored: StoredShareGroup, shared: SharedState, nowMonoMs: number) {
    super(stored.groupId, shared, nowMonoMs)
    this.stored = stored
    for (const memberId of stored.members.keys()) this.startSession(memberId, nowMonoMs)
  }

  get sessionTimeoutMs(): number {
    return this.shared.cluster.shareSettings(this.groupId).sessionTimeoutMs
  }

  protected get assignmentIntervalMs(): number {
    return this.shared.cluster.shareSettings(this.groupId).assignmentIntervalMs
  }

  protected get configuredIntervalMs(): number {
    return this.shared.cluster.shareSettings(this.groupId).heartbeatIntervalMs
  }

  protected get isAssigning(): boolean {
    return this.assignmentEpoch < this.stored.epoch
  }

  subscribedTopics(): ReadonlySet<string> {
    return subscribedNames(this.stored.members.values())
  }

  /** Starts or ends a member's session after its records have changed. */
  syncSession(memberId: string, nowMonoMs: number): void {
    if (!this.stored.members.has(memberId)) this.endSession(memberId)
    else if (!this.members.has(memberId)) this.startSession(memberId, nowMonoMs)
  }
}

export function subscribedNames(members: Iterable<ShareMember>): Set<string> {
  const names = new Set<string>()
  for (const { subscribedTopicNames } of members) for (const name of subscribedTopicNames) names.add(name)
  return names
}
