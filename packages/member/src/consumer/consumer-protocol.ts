/**
 * The consumer group protocol (KIP-848): the coordinator assigns the partitions, and heartbeats carry the whole exchange. The
 * member matches its patterns itself and subscribes by name, because a broker can't run a JavaScript RegExp.
 *
 * Owns: member id and member epoch. Must not know: offsets, callbacks, the states of partitions.
 * Invariants: one heartbeat is in flight at a time. A member id is used for one membership, from join to leave, so a late
 * request of an earlier membership can't affect this one.
 */
import { ErrorCode } from '@millrace/protocol'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { MemberIdentity, MemberFailure } from '../effect.ts'
import { heartbeatTimeoutMs, LEAVE_TIMEOUT_MS } from '../join-protocol.ts'
import type { JoinHost, JoinProtocol } from '../join-protocol.ts'
import { isRetriableCode, RetryBackoff } from '../outbox.ts'
import type { Outbox } from '../outbox.ts'
import type { TopicWatch } from '../topic-watch.ts'
import { ClaimedPartitions } from './claimed-partitions.ts'
import { withAdvice, isJoinRetriable, MEMBERSHIP_ERRORS } from './rejections.ts'
import { SessionTiming } from './session-timing.ts'

type HeartbeatResponse = ResponseOf<'ConsumerGroupHeartbeat'>

interface SentHeartbeat {
  readonly memberEpoch: number
  readonly atMs: number
  readonly isFull: boolean
}

const EPOCH = { join: 0, leave: -1, leaveForAWhile: -2 } as const
/** Must exceed 3, because the heartbeat thread needs up to three intervals to take over from a blocked main thread. */
const THREAD_UPDATES_PER_SESSION = 5

export class ConsumerProtocol implements JoinProtocol {
  readonly timing: SessionTiming
  readonly isAssignedByCoordinator = true
  renewedAtMs = -Infinity
  rebalancingSinceMs: number | null = null
  joinRejection: MemberFailure | undefined
  hasLeft = true
  readonly #outbox: Outbox
  readonly #topics: TopicWatch
  readonly #host: JoinHost
  readonly #retry: RetryBackoff
  #claims: ClaimedPartitions
  /** Empty between leaving the group and joining it again. */
  #memberId = ''
  /** 0 while joining, positive while in the group, and negative while a leave is unconfirmed. */
  #memberEpoch: number = EPOCH.join
  #requestId: number | null = null
  #nextHeartbeatAtMs = -Infinity
  #threadUpdateAtMs = -Infinity
  #threadClaims: ClaimedPartitions['list'] | null = null
  /** The subscription and owned partitions that were last reported to the coordinator. */
  #reported: { readonly topics: readonly string[]; readonly claims: ClaimedPartitions['list'] } | null = null
  /**
   * Until this time, heartbeats carry all fields, so that the coordinator repeats the assignment. It normally sends an assignment
   * only once, and that response may have gone to an abandoned request or to the heartbeat thread.
   */
  #fullHeartbeatsUntilMs = -Infinity
  #wasInstanceFenced = false
  #isWindingDown = false
  #leaveDeadlineMs: number | null = null

  constructor(outbox: Outbox, topics: TopicWatch, host: JoinHost) {
    this.#outbox = outbox
    this.#topics = topics
    this.#host = host
    this.#retry = new RetryBackoff(outbox, `send a heartbeat to group ${outbox.config.group}`)
    this.#claims = new ClaimedPartitions(outbox, topics, host)
    this.timing = new SessionTiming(outbox)
  }

  get identity(): MemberIdentity {
    const generationId = this.#isMember ? this.#memberEpoch : -1
    return { memberId: this.#memberId, generationId, groupInstanceId: this.#outbox.config.groupInstanceId }
  }

  get canCommit(): boolean {
    return this.#isMember
  }

  startJoining(): void {
    this.hasLeft = false
    this.#markRebalancing()
  }

  stopRejoining(): void {
    this.#isWindingDown = true
  }

  leave(reason: string, isUnreachable: boolean): void {
    if (this.hasLeft) return
    if (isUnreachable) return this.#onLeft()
    if (this.#leaveDeadlineMs !== null) return
    this.#leaveDeadlineMs = this.#outbox.nowMs + LEAVE_TIMEOUT_MS
    if (this.#isMember) this.#outbox.emitNotice({ name: 'leave', reason })
    // A static member keeps its place in the group only if it leaves because it is closing. If it leaves because the application
    // is stuck, other members should get its partitions.
    this.#endMembership(this.#isWindingDown)
  }

  onExpired(): void {
    if (this.hasLeft || this.#leaveDeadlineMs !== null) return
    this.#endMembership(true)
    this.#markRebalancing()
  }

  /** A commit can race with an epoch bump, so its rejection is not proof of fencing. The next heartbeat decides that. */
  onCommitRejected(errorCode: number, sentAs: MemberIdentity): boolean {
    if (!MEMBERSHIP_ERRORS.has(errorCode)) return false
    if (sentAs.generationId === this.#memberEpoch) this.#requireFullHeartbeats()
    return true
  }

  onThreadHeartbeat(memberEpoch: number): void {
    if (!this.#isMember) return
    this.#raiseEpoch(memberEpoch)
    this.#requireFullHeartbeats()
  }

  advance(): void {
    if (this.hasLeft) return
    const outbox = this.#outbox
    if (
      this.#leaveDeadlineMs !== null &&
      (this.#memberId === '' || outbox.isDueOrSetTimer(this.#leaveDeadlineMs))
    )
      return this.#onLeft()
    if (this.#isMember) this.#reconcile()
    if (this.#requestId !== null || !this.#retry.isDue) return
    if (this.#memberEpoch < 0) return this.#sendLeave()
    if (!this.#isMember && (this.#isWindingDown || this.#topics.completedRefresh === 0)) return
    const hasChanges = this.#hasChanges()
    if (hasChanges || outbox.isDueOrSetTimer(this.#nextHeartbeatAtMs))
      this.#sendHeartbeat(hasChanges || outbox.nowMs < this.#fullHeartbeatsUntilMs)
  }

  get #isMember(): boolean {
    return this.#memberEpoch > 0
  }

  #markRebalancing(): void {
    if (this.rebalancingSinceMs !== null || this.#isWindingDown) return
    this.rebalancingSinceMs = this.#outbox.nowMs
    this.#outbox.emitNotice({ name: 'rebalance' })
  }

  #reconcile(): void {
    const outbox = this.#outbox
    const claims = this.#claims
    const partitions = claims.takeAssignment()
    if (partitions !== null) {
      this.#markRebalancing()
      this.rebalancingSinceMs = null
      outbox.emitNotice({ name: 'join', memberId: this.#memberId, generationId: this.#memberEpoch })
      this.#host.onAssignment(partitions)
    }
    claims.dropReleased()
    // The coordinator evicts a member that doesn't give up its revoked partitions within the rebalance timeout. Once that time
    // has passed, act as fenced at once, instead of waiting seconds for a heartbeat response to say so.
    if (outbox.isDueOrSetTimer(claims.revokingSinceMs + this.#host.rebalanceTimeoutMs()))
      return this.#onFenced()
    this.timing.advance()
    if (claims.list !== this.#threadClaims || outbox.isDueOrSetTimer(this.#threadUpdateAtMs))
      this.#updateHeartbeatThread()
  }

  /**
   * Sends the member's current state to the heartbeat thread, which also tells that thread that the event loop is running. This
   * has its own timer, because the coordinator's heartbeat interval may be too long to notice a blocked event loop in time.
   */
  #updateHeartbeatThread(): void {
    const outbox = this.#outbox
    const shareMs = Math.ceil(this.timing.sessionTimeoutMs / THREAD_UPDATES_PER_SESSION)
    const intervalMs = Math.min(outbox.config.heartbeatIntervalMs, shareMs)
    const topicPartitions = (this.#threadClaims = this.#claims.list)
    outbox.isDueOrSetTimer((this.#threadUpdateAtMs = outbox.nowMs + intervalMs))
    outbox.emit({
      kind: 'heartbeat-thread',
      identity: this.identity,
      consumer: { topicPartitions, intervalMs },
    })
  }

  /* ------------------------------------------------ heartbeats */

  #hasChanges(): boolean {
    const reported = this.#reported
    return (
      !this.#isMember || reported?.claims !== this.#claims.list || reported.topics !== this.#topics.subscribed
    )
  }

  #requireFullHeartbeats(): void {
    const { nowMs, config } = this.#outbox
    this.#fullHeartbeatsUntilMs = nowMs + Math.max(this.timing.sessionTimeoutMs, config.requestTimeoutMs)
    this.#reported = null
  }

  #sendHeartbeat(isFull: boolean): void {
    const { config, nowMs } = this.#outbox
    this.#memberId ||= this.#topics.summary?.appendTo(config.newMemberId()) ?? config.newMemberId()
    const { topics, claims } = (this.#reported = {
      topics: this.#topics.subscribed,
      claims: this.#claims.list,
    })
    const sent = { memberEpoch: this.#memberEpoch, atMs: nowMs, isFull }
    const fields = isFull && {
      rackId: config.rack,
      rebalanceTimeoutMs: this.#host.rebalanceTimeoutMs(),
      subscribedTopicNames: [...topics],
      serverAssignor: config.serverAssignor,
      topicPartitions: claims,
    }
    this.#send({ ...fields }, (response) =>
      response.errorCode === ErrorCode.NONE
        ? this.#onHeartbeatAccepted(response, sent)
        : this.#onHeartbeatRejected(response, sent),
    )
  }

  /** @param onResponse called for every response that has no retriable error */
  #send(
    fields: Partial<RequestInputOf<'ConsumerGroupHeartbeat'>>,
    onResponse: (response: HeartbeatResponse) => void,
  ): void {
    const outbox = this.#outbox
    const { group: groupId, groupInstanceId: instanceId, requestTimeoutMs } = outbox.config
    const body = { ...fields, groupId, instanceId, memberId: this.#memberId, memberEpoch: this.#memberEpoch }
    const completion = {
      onResponse: (response: HeartbeatResponse) => {
        this.#requestId = null
        if (isRetriableCode(response.errorCode))
          this.#onFailure(withAdvice(outbox.handleErrorCode(response.errorCode, 'heartbeat'), response), true)
        else onResponse(response)
      },
      onFailure: (problem: MemberFailure, isRetriable: boolean) => this.#onFailure(problem, isRetriable),
    }
    const timeoutMs = heartbeatTimeoutMs(requestTimeoutMs, this.timing.sessionTimeoutMs)
    this.#requestId = outbox.send('ConsumerGroupHeartbeat', body, completion, { timeoutMs })
  }

  #onHeartbeatAccepted(response: HeartbeatResponse, sent: SentHeartbeat): void {
    const outbox = this.#outbox
    if (response.memberEpoch <= 0)
      return this.#onFailure({ kind: 'bad-answer', message: 'the coordinator sent no member epoch' }, false)
    if (!this.#isMember) outbox.clearWarning('join')
    this.#retry.reset()
    this.#wasInstanceFenced = false
    this.joinRejection = undefined
    this.renewedAtMs = sent.atMs
    this.timing.onHeartbeat(response)
    this.#nextHeartbeatAtMs = sent.atMs + this.timing.heartbeatIntervalMs
    // This response's assignment may be stale, because the heartbeat thread has received a later epoch in the meantime.
    if (response.memberEpoch < this.#memberEpoch) return this.#requireFullHeartbeats()
    this.#raiseEpoch(response.memberEpoch)
    if (response.assignment !== null)
      this.#claims.onAssignment(response.assignment.topicPartitions, sent.atMs)
  }

  #raiseEpoch(memberEpoch: number): void {
    if (memberEpoch <= this.#memberEpoch) return
    this.#memberEpoch = memberEpoch
    this.#threadUpdateAtMs = -Infinity
  }

  #onHeartbeatRejected(response: HeartbeatResponse, sent: SentHeartbeat): void {
    const outbox = this.#outbox
    const { errorCode } = response
    const problem = withAdvice(
      outbox.handleErrorCode(errorCode, this.#isMember ? 'heartbeat' : 'join'),
      response,
    )
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      // Refresh the metadata to find out which topic is unauthorized. If the application subscribed to that topic by name, the
      // member fails. If the topic only matched a pattern, it is dropped from the subscription.
      this.#topics.refreshSoon()
      return this.#onFailure(problem, true)
    }
    if (!this.#isMember) return this.#onJoinRejected(response, problem)
    if (!MEMBERSHIP_ERRORS.has(errorCode)) return this.#onFailure(problem, false)
    if (errorCode === ErrorCode.FENCED_INSTANCE_ID) return this.#onInstanceFenced(problem)
    // The member may have missed an epoch bump. Retry with a full heartbeat, because the coordinator accepts the previous epoch
    // if the request lists the owned partitions.
    const mayBeBehind = !sent.isFull || sent.memberEpoch < this.#memberEpoch
    if (errorCode === ErrorCode.FENCED_MEMBER_EPOCH && mayBeBehind) this.#requireFullHeartbeats()
    else this.#onFenced()
  }

  #onJoinRejected(response: HeartbeatResponse, problem: MemberFailure): void {
    const outbox = this.#outbox
    if (!isJoinRetriable(response)) return this.#onFailure(problem, false)
    this.joinRejection = problem
    // An earlier join request got no response, but may have succeeded. This member's own earlier membership would then be holding
    // the instance id, so leave the group before joining again.
    if (outbox.nowMs < this.#fullHeartbeatsUntilMs) this.#endMembership(true)
    else outbox.warn('join', `a member is waiting to join group ${outbox.config.group}`, problem)
    this.#retry.onFailure(problem)
  }

  #onFailure(problem: MemberFailure, isRetriable: boolean): void {
    this.#requestId = null
    if (!isRetriable && this.#memberEpoch < 0) return this.#forgetMembership()
    this.#requireFullHeartbeats()
    this.#retry.onFailure(problem, this.timing.sessionTimeoutMs / THREAD_UPDATES_PER_SESSION)
    if (!isRetriable) this.#host.onFatal(problem)
  }

  /**
   * Handles FENCED_INSTANCE_ID without rejoining, which would fence the newer instance. The member fails only on the second such
   * response, because the first may come from a former coordinator with a stale member id.
   */
  #onInstanceFenced(problem: MemberFailure): void {
    if (this.#wasInstanceFenced) {
      this.#host.onLost()
      this.#onLeft()
      return this.#host.onFatal(problem)
    }
    this.#wasInstanceFenced = true
    this.#outbox.emit({ kind: 'forget-coordinator', distrust: true })
    this.#requireFullHeartbeats()
  }

  #onFenced(): void {
    this.#host.onLost()
    this.onExpired()
  }

  /* ------------------------------------------------ leaving */

  /** Starts leaving the group. Also called before a rejoin, or the old member id would keep its partitions until it expires. */
  #endMembership(keepsStaticMembership: boolean): void {
    if (this.#memberId === '') return
    const isStatic = this.#outbox.config.groupInstanceId !== null
    this.#memberEpoch = isStatic && keepsStaticMembership ? EPOCH.leaveForAWhile : EPOCH.leave
    if (this.#requestId !== null) this.#outbox.cancel(this.#requestId)
    this.#requestId = null
    this.#outbox.emit({ kind: 'heartbeat-thread', identity: null })
    this.#retry.reset()
  }

  #sendLeave(): void {
    // Ignore non-retriable errors: the member is either removed already, or will be when its session expires.
    this.#send({}, () => this.#forgetMembership())
  }

  #forgetMembership(): void {
    this.#memberId = ''
    this.#memberEpoch = EPOCH.join
    this.#fullHeartbeatsUntilMs = -Infinity
    this.#claims = new ClaimedPartitions(this.#outbox, this.#topics, this.#host)
  }

  /** If the leave was not confirmed, the member sends it again before its next join. */
  #onLeft(): void {
    this.#endMembership(this.#isWindingDown)
    this.#leaveDeadlineMs = null
    this.rebalancingSinceMs = null
    this.hasLeft = true
  }
}
