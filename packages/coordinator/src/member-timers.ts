/** Dispatches member timeouts and closed connections to the handler of the group's type. */
import { expireClassicMembers, onClassicDisconnected } from './classic/expire-members.ts'
import { expireConsumerMembers } from './consumer/remove-members.ts'
import type { LiveGroups } from './live-groups.ts'
import type { TopicsView } from './message.ts'
import { expireShareMembers } from './share/remove-share-members.ts'
import type { CoordinatorStep } from './coordinator-step.ts'

export function expireMembers(live: LiveGroups, topics: TopicsView, turn: CoordinatorStep): void {
  for (const groupId of live.deadlines.takeDue(turn.now.monoMs)) {
    const group = live.consumerGroups.get(groupId)
    const shareGroup = live.shareGroups.get(groupId)
    if (shareGroup !== undefined) expireShareMembers({ live, topics, turn }, shareGroup)
    else if (group === undefined) expireClassicMembers(live, turn, groupId)
    else expireConsumerMembers({ live, topics, turn }, group)
  }
}

/**
 * A closed connection doesn't prove that a member is dead: it may have other connections, or a proxy may have
 * restarted. The member's session is shortened only if it has no connection left and its client would soon send another
 * heartbeat. Static members keep their session, because they may be restarted without a rebalance.
 */
export function onConnectionClosed(
  live: LiveGroups,
  turn: CoordinatorStep,
  connectionId: number,
  unansweredMs = 0,
): void {
  for (const member of live.connections.removeConnection(connectionId)) {
    const group = live.consumerGroups.get(member.groupId) ?? live.shareGroups.get(member.groupId)
    if (group === undefined) onClassicDisconnected(live, turn, member, connectionId)
    else group.onDisconnected(member.memberId, connectionId, unansweredMs, turn.now.monoMs)
  }
}
