/**
 * The members' sessions in a group whose coordinator sets the heartbeat interval: a consumer-protocol group or a share group.
 *
 * Owns: session deadlines, the members' connections, and the time of their next heartbeats. Must not know: the group's records.
 */
import {
  type Connections,
  estimateHeartbeatIntervalMs,
  RECONNECT_GRACE_MS_MIN,
  type Session,
} from './connections.ts'
import { AssignmentDebouncer } from './consumer/assignment-debouncer.ts'
import { heartbeatIntervalMs } from './consumer/heartbeat-interval.ts'
import type { GroupCoordinatorConfig } from './coordinator-config.ts'
import { ENTRY_BYTES } from './entry-bytes.ts'
import type { GroupDeadlineQueue } from './group-deadline-queue.ts'
import type { GroupCluster, Requester } from './message.ts'

export const SESSION_BYTES = 6 * ENTRY_BYTES
/**
 * Some clients use the heartbeat interval as their request timeout, and reconnect slowly after a timeout. We assume such a
 * timeout if a client disconnects after waiting `unansweredMs` for a response, or its heartbeat is `lateMs` late.
 */
const TIMEOUT_THRESHOLDS = { unansweredMs: 200, lateMs: 1500 }
/** The heartbeat interval for a member whose heartbeat has recently timed out. Equals Kafka's default interval. */
const INTERVAL_AFTER_TIMEOUT_MS = 5000

export interface MemberSession extends Session {
  /** When the group began waiting for the member to revoke, join or sync. The rebalance timeout counts from here. */
  awaitedSinceMonoMs: number | null
  /** When the member began waiting for partitions. */
  waitingSinceMonoMs: number | null
  /** When the member's next heartbeat is due. Null for a classic member. */
  heartbeatDueMonoMs: number | null
  /** The connection of the member's last accepted heartbeat. Null for a member just loaded from the log. */
  heartbeatConnectionId: number | null
  intervalIsTimeout: boolean
  /**
   * The end of the grace period that follows a timed-out heartbeat. During that period, the member may stay disconnected, and it
   * gets a longer heartbeat interval.
   */
  graceEndMonoMs: number
  /** Whether all of the member's connections have closed. False for a member just loaded from the log. */
  isDisconnected: boolean
  /** The inputs from which the member's stored `permittedMatches` were last computed. */
  permittedFor: { readonly matches: readonly string[]; readonly accessKey: string } | null
}

export interface SharedState {
  readonly config: GroupCoordinatorConfig
  readonly cluster: GroupCluster
  readonly deadlines: GroupDeadlineQueue
  readonly connections: Connections
  countBytes(groupId: string, change: number): void
}

export abstract class HeartbeatGroup {
  readonly groupId: string
  readonly members = new Map<string, MemberSession>()
  /** When the group epoch was last bumped, or a static member last left temporarily. */
  stateSinceMonoMs: number
  readonly debouncer = new AssignmentDebouncer(() => this.assignmentIntervalMs)
  protected readonly shared: SharedState
  #disconnectedAtMonoMs = -Infinity

  constructor(groupId: string, shared: SharedState, nowMonoMs: number) {
    this.groupId = groupId
    this.shared = shared
    this.stateSinceMonoMs = nowMonoMs
  }

  abstract get sessionTimeoutMs(): number
  protected abstract get configuredIntervalMs(): number
  protected abstract get assignmentIntervalMs(): number
  /** Whether the target assignment is older than the group epoch. */
  protected abstract get isAssigning(): boolean

  /** Rough size in memory, without the stored group. `LiveGroups` keeps the sum of all groups. */
  get bytes(): number {
    return this.members.size * SESSION_BYTES
  }

  protected sessionTimeoutOf(_memberId: string): number {
    return this.sessionTimeoutMs
  }

  /** A static member keeps its session when its connections close. */
  protected isStatic(_memberId: string): boolean {
    return false
  }

  protected startSession(memberId: string, nowMonoMs: number): MemberSession {
    const session: MemberSession = {
      groupId: this.groupId,
      memberId,
      sessionDeadlineMonoMs: Infinity,
      connectionIds: [],
      heartbeatsInBackground: false,
      lastHeartbeatMonoMs: null,
      heartbeatGapsMs: [],
      awaitedSinceMonoMs: null,
      waitingSinceMonoMs: null,
      heartbeatDueMonoMs: null,
      heartbeatConnectionId: null,
      intervalIsTimeout: false,
      graceEndMonoMs: -Infinity,
      isDisconnected: false,
      permittedFor: null,
    }
    this.members.set(memberId, session)
    this.shared.countBytes(this.groupId, SESSION_BYTES)
    this.renewSession(session, nowMonoMs)
    return session
  }

  protected endSession(memberId: string): void {
    const session = this.members.get(memberId)
    if (session === undefined) return
    this.members.delete(memberId)
    this.shared.connections.remove(session)
    this.shared.countBytes(this.groupId, -SESSION_BYTES)
  }

  renewSession(session: MemberSession, nowMonoMs: number): void {
    session.sessionDeadlineMonoMs = nowMonoMs + this.sessionTimeoutOf(session.memberId)
    this.shared.deadlines.add(this.groupId, session.sessionDeadlineMonoMs)
  }

  /** Renews the member's session and tracks its connection. Called for every valid request. */
  onMemberRequest(memberId: string, requester: Requester, nowMonoMs: number): MemberSession {
    const session = this.members.get(memberId)!
    session.isDisconnected = false
    session.intervalIsTimeout = requester.intervalIsTimeout === true
    this.#maybeStartGracePeriod(session, false, nowMonoMs)
    this.shared.connections.trackConnection(session, requester)
    this.renewSession(session, nowMonoMs)
    return session
  }

  /** @returns the time until the member is to send its next heartbeat */
  scheduleHeartbeat(session: MemberSession, isWaiting: boolean, nowMonoMs: number): number {
    session.waitingSinceMonoMs = isWaiting ? (session.waitingSinceMonoMs ?? nowMonoMs) : null
    const hasTimedOut = nowMonoMs < session.graceEndMonoMs
    const longestMs = Math.max(this.configuredIntervalMs, hasTimedOut ? INTERVAL_AFTER_TIMEOUT_MS : 0)
    const intervalMs = heartbeatIntervalMs({
      mayTimeOut: session.intervalIsTimeout,
      configuredMs: Math.min(longestMs, Math.ceil(this.sessionTimeoutMs / 3)),
      members: this.members.size,
      targetInMs: this.isAssigning ? this.debouncer.expectedWaitMs(nowMonoMs) : 0,
      settledForMs: nowMonoMs - Math.max(this.stateSinceMonoMs, this.#disconnectedAtMonoMs),
      waitedMs: session.waitingSinceMonoMs === null ? null : nowMonoMs - session.waitingSinceMonoMs,
    })
    session.heartbeatDueMonoMs = nowMonoMs + intervalMs
    return intervalMs
  }

  /**
   * Whether the member has reconnected since its last heartbeat, and so may have missed the response. Most clients
   * then send a full request, but librdkafka doesn't after a timeout.
   */
  hasReconnected(memberId: string, { connectionId }: Requester): boolean {
    return this.members.get(memberId)?.heartbeatConnectionId !== connectionId
  }

  onReconnected(session: MemberSession, { connectionId }: Requester, nowMonoMs: number): void {
    this.#maybeStartGracePeriod(session, session.heartbeatConnectionId !== null, nowMonoMs)
    session.heartbeatConnectionId = connectionId
  }

  #maybeStartGracePeriod(session: MemberSession, suspectsTimeout: boolean, nowMonoMs: number): void {
    const isLate = nowMonoMs - (session.heartbeatDueMonoMs ?? Infinity) >= TIMEOUT_THRESHOLDS.lateMs
    if (session.intervalIsTimeout && (isLate || suspectsTimeout))
      session.graceEndMonoMs = nowMonoMs + this.sessionTimeoutMs
  }

  onDisconnected(memberId: string, connectionId: number, unansweredMs: number, nowMonoMs: number): void {
    const session = this.members.get(memberId)!
    this.#maybeStartGracePeriod(session, unansweredMs >= TIMEOUT_THRESHOLDS.unansweredMs, nowMonoMs)
    session.connectionIds = session.connectionIds.filter((id) => id !== connectionId)
    if (session.connectionIds.length > 0) return
    session.isDisconnected = true
    if (this.isStatic(memberId) || !session.heartbeatsInBackground) return
    this.#disconnectedAtMonoMs = nowMonoMs
    const dueMonoMs = Math.max(
      nowMonoMs,
      session.heartbeatDueMonoMs ?? nowMonoMs + estimateHeartbeatIntervalMs(session),
    )
    const reconnectDeadlineMonoMs = Math.max(
      nowMonoMs + RECONNECT_GRACE_MS_MIN,
      session.graceEndMonoMs,
      dueMonoMs + this.shared.config.reconnectTimeoutMs,
    )
    session.sessionDeadlineMonoMs = Math.min(session.sessionDeadlineMonoMs, reconnectDeadlineMonoMs)
    this.shared.deadlines.add(this.groupId, session.sessionDeadlineMonoMs)
  }

  close(): void {
    for (const memberId of this.members.keys()) this.endSession(memberId)
    this.shared.deadlines.remove(this.groupId)
  }
}
