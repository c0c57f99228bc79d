/**
 * The classic group protocol: JoinGroup, SyncGroup and heartbeats, with eager or cooperative rebalances (KIP-429).
 *
 * Owns: member id and generation. Must not know: offsets, callbacks, the states of partitions.
 * Invariants: the member joins only after releasing all partitions that it must give up. A closing member finishes a rebalance
 * that has already begun. Its last commit needs the new generation, and if it is the group leader, the other members need their
 * assignments from it.
 */
import type { TopicPartition, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import type { Assignor, GroupMember } from '../assignor/assignor.ts'
import { assignors } from '../assignor/assignors.ts'
import type { Generation, MemberIdentity, MemberFailure } from '../effect.ts'
import { LEAVE_TIMEOUT_MS } from '../join-protocol.ts'
import type { JoinHost, JoinProtocol } from '../join-protocol.ts'
import { isRetriableCode, RetryBackoff } from '../outbox.ts'
import type { ResponseHandler, Outbox } from '../outbox.ts'
import type { TopicWatch } from '../topic-watch.ts'
import {
  countAssignedByTopic,
  decodeAssignedPartitions,
  planAssignment,
  decodeMembers,
  decodeNewPartitions,
  buildJoinProtocols,
} from './assignment-plan.ts'
import type { AssignmentPlan } from './assignment-plan.ts'
import { Heartbeats } from './heartbeats.ts'

type JoinResponse = ResponseOf<'JoinGroup'>

type RebalanceRound =
  | { readonly step: 'none' }
  | { readonly step: 'joining' | 'syncing'; readonly requestId: number }
  /** The leader waits for metadata before it computes the assignment. */
  | {
      readonly step: 'dealing'
      readonly joined: JoinResponse
      readonly members: GroupMember[]
      readonly refresh: number
    }

interface PendingLeave {
  readonly reason: string
  readonly deadlineMs: number
  requestId: number | null
}

const NO_ROUND: RebalanceRound = { step: 'none' }
const PROTOCOL_TYPE = 'consumer'
const NO_GENERATION = -1
/** Extra time beyond the rebalance timeout, for the broker to finish the generation. */
const JOIN_GRACE_MS = 5_000
/** How long a leaving member waits for a pending JoinGroup response, which carries its member id. */
const PENDING_JOIN_WAIT_MS = 2_000
/** The leader starts the second round of a cooperative rebalance if no member has started it within this time. */
const SECOND_ROUND_TIMEOUT_MS = 5_000

const MEMBERSHIP_LOST_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_INSTANCE_ID,
])

export class ClassicProtocol implements JoinProtocol {
  rebalancingSinceMs: number | null = null
  hasLeft = true
  readonly #outbox: Outbox
  readonly #topics: TopicWatch
  readonly #host: JoinHost
  readonly #heartbeats: Heartbeats
  readonly #retry: RetryBackoff
  readonly #isCooperative: boolean
  #memberId = ''
  #generationId = NO_GENERATION
  #round: RebalanceRound = NO_ROUND
  #mustJoin = false
  #mayJoin = false
  #leaving: PendingLeave | null = null
  #joinedTopics: readonly string[] = []
  /** The partition counts that the assignment was made for, as far as this member knows. */
  #assignedPartitionCounts: ReadonlyMap<string, number> = new Map()
  /**
   * A member that is not the group leader takes `#assignedPartitionCounts` from a metadata refresh. This is the sequence number
   * of the refresh that it waits for; null if it is not waiting.
   */
  #countsRefresh: number | null = null
  #secondRoundAtMs = Infinity
  /** The assignment with topic ids, if the coordinator computed it. It does so when the group has members of the consumer protocol. */
  #coordinatorAssignment: readonly (TopicPartition & { readonly topicId: Uuid })[] = []
  /** Whether the member has received FENCED_INSTANCE_ID since its last successful join. */
  #wasFenced = false

  constructor(outbox: Outbox, topics: TopicWatch, host: JoinHost) {
    this.#outbox = outbox
    this.#topics = topics
    this.#host = host
    this.#retry = new RetryBackoff(outbox, `join group ${outbox.config.group}`)
    // Keep partitions during a rebalance only if all our assignors are cooperative. If the group chose an eager
    // assignor, the leader could reassign partitions that this member still holds.
    const { assignors: names, customAssignors } = outbox.config
    this.#isCooperative =
      customAssignors === undefined && names.every((name) => assignors[name].rebalance === 'cooperative')
    this.#heartbeats = new Heartbeats(outbox, {
      onResponse: (errorCode, sentAs) => this.#onHeartbeatResponse(errorCode, sentAs),
      onFailure: (problem, isRetriable) => {
        // Also abandon a join that is in progress. Its JoinGroup or SyncGroup would wait for minutes at a coordinator
        // that is gone.
        if (!isRetriable || this.#round.step !== 'none') this.#onRoundFailure(problem, isRetriable)
      },
    })
  }

  get timing(): JoinProtocol['timing'] {
    return this.#outbox.config
  }

  get isAssignedByCoordinator(): boolean {
    return this.#coordinatorAssignment.length > 0
  }

  get identity(): MemberIdentity {
    const { groupInstanceId } = this.#outbox.config
    return { memberId: this.#memberId, generationId: this.#generationId, groupInstanceId }
  }

  /** Between JoinGroup's response and SyncGroup's, coordinators reject every commit. */
  get canCommit(): boolean {
    const { step } = this.#round
    return this.#generationId !== NO_GENERATION && step !== 'dealing' && step !== 'syncing'
  }

  get renewedAtMs(): number {
    return this.#heartbeats.renewedAtMs
  }

  startJoining(): void {
    this.hasLeft = false
    this.#mayJoin = true
    this.#requestRejoin()
  }

  stopRejoining(): void {
    this.#mayJoin = false
  }

  leave(reason: string, isUnreachable: boolean): void {
    if (this.hasLeft) return
    this.stopRejoining()
    if (isUnreachable) return this.#onLeft()
    if (this.#leaving !== null) return
    this.#leaving = { reason, deadlineMs: this.#outbox.nowMs + LEAVE_TIMEOUT_MS, requestId: null }
    this.#retry.reset()
    if (this.#memberId !== '') this.#outbox.emitNotice({ name: 'leave', reason })
  }

  onExpired(): void {
    this.#abandonRound()
    this.#generationId = NO_GENERATION
    this.#coordinatorAssignment = []
    this.#outbox.emit({ kind: 'heartbeat-thread', identity: null })
    this.#requestRejoin()
  }

  onCommitRejected(errorCode: number, sentAs: MemberIdentity): boolean {
    // If the group was deleted or lost, OffsetCommit v9 says so, where older versions respond with ILLEGAL_GENERATION.
    if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND)
      return this.onCommitRejected(ErrorCode.ILLEGAL_GENERATION, sentAs)
    if (errorCode !== ErrorCode.REBALANCE_IN_PROGRESS && !MEMBERSHIP_LOST_ERRORS.has(errorCode)) return false
    // A static member keeps its member id after UNKNOWN_MEMBER_ID. In a group with both classic and KIP-848 members, Kafka sends
    // that error to an instance that another process has replaced. If the old instance rejoined with an empty member id, it would
    // fence the new one.
    const keepsId = errorCode === ErrorCode.UNKNOWN_MEMBER_ID && sentAs.groupInstanceId !== null
    if (this.#isCurrentMembership(sentAs))
      this.#onRejected(keepsId ? ErrorCode.ILLEGAL_GENERATION : errorCode, 'commit offsets')
    return true
  }

  advance(): void {
    if (this.hasLeft) return
    const round = this.#round
    if (round.step === 'dealing' && round.refresh <= this.#topics.completedRefresh)
      this.#assign(round.joined, round.members)
    if (this.#leaving !== null) return this.#advanceLeaving(this.#leaving)
    this.#dropRecreatedTopics()
    if (!this.#mustJoin && round.step === 'none' && this.#isAssignmentOutdated()) this.#requestRejoin()
    if (this.#mustJoin && this.#mayJoin && round.step === 'none') this.#maybeJoin()
    this.#heartbeats.advance(this.identity)
  }

  /* ------------------------------------------------ joining */

  #requestRejoin(): void {
    this.#mustJoin = true
    if (this.rebalancingSinceMs !== null || !this.#mayJoin) return
    this.rebalancingSinceMs = this.#outbox.nowMs
    this.#outbox.emitNotice({ name: 'rebalance' })
  }

  /** Whether topics were added, deleted or resized since the assignment, or a cooperative follow-up round is overdue. */
  #isAssignmentOutdated(): boolean {
    const topics = this.#topics
    if (this.#countsRefresh !== null && this.#countsRefresh <= topics.completedRefresh) {
      this.#countsRefresh = null
      this.#assignedPartitionCounts = this.#partitionCountsOf(this.#joinedTopics)
    }
    const { subscribed } = topics
    const joined = this.#joinedTopics
    if (subscribed.length !== joined.length || subscribed.some((topic, at) => topic !== joined[at]))
      return true
    for (const [topic, count] of this.#assignedPartitionCounts)
      if (topics.partitionCount(topic) !== count) return true
    return this.#outbox.isDueOrSetTimer(this.#secondRoundAtMs)
  }

  /** Gives up the partitions of recreated topics. The coordinator assigns by topic id, and may reassign them before we rejoin. */
  #dropRecreatedTopics(): void {
    const kept = this.#coordinatorAssignment.filter(
      ({ topic, topicId }) => !this.#topics.isRecreated(topic, topicId),
    )
    if (kept.length === this.#coordinatorAssignment.length) return
    this.#coordinatorAssignment = kept
    if (this.#isCooperative) this.#host.onAssignment(kept)
    this.#requestRejoin()
  }

  #maybeJoin(): void {
    if (!this.#isCooperative) this.#host.releaseAll()
    if (this.#host.isReleasing() || this.#topics.completedRefresh === 0 || !this.#retry.isDue) return
    const { config } = this.#outbox
    const { group: groupId, groupInstanceId, sessionTimeoutMs } = config
    this.#joinedTopics = this.#topics.subscribed
    let protocols
    try {
      protocols = buildJoinProtocols(
        config,
        this.#joinedTopics,
        this.#host.ownedPartitions(),
        this.#generationId,
      )
    } catch (error) {
      // A custom assignor has thrown.
      return this.#onRoundFailure({ kind: 'thrown', error }, false)
    }
    const body = {
      groupId,
      sessionTimeoutMs,
      rebalanceTimeoutMs: this.#host.rebalanceTimeoutMs(),
      memberId: this.#memberId,
      groupInstanceId,
      protocolType: PROTOCOL_TYPE,
      protocols,
    }
    const responseHandler = this.#createRoundResponseHandler((joined: JoinResponse) => this.#onJoined(joined))
    if (this.#generationId === NO_GENERATION) this.#heartbeats.postpone()
    this.#round = {
      step: 'joining',
      requestId: this.#outbox.send('JoinGroup', body, responseHandler, this.#joinRequestOptions),
    }
  }

  #onJoined(joined: JoinResponse): void {
    const { errorCode, memberId, generationId } = joined
    if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      // Join again with the assigned member id, so that a retried JoinGroup does not create a second member (KIP-394).
      this.#memberId = memberId
      return
    }
    if (errorCode !== ErrorCode.NONE) return this.#onRejected(errorCode, 'join')
    this.#memberId = memberId
    this.#generationId = generationId
    this.#outbox.emit({ kind: 'heartbeat-thread', identity: this.identity })
    this.#wasFenced = false
    this.#assignedPartitionCounts = new Map()
    this.#countsRefresh = null
    this.#secondRoundAtMs = Infinity
    if (joined.leader !== memberId) {
      this.#topics.clearOtherMembersTopics()
      return this.#sendSyncGroup(joined, null)
    }
    const members = decodeMembers(joined, (other) => {
      // Don't warn if custom assignors are used, because they may have their own subscription format.
      if (this.#outbox.config.customAssignors !== undefined) return
      const message = `the subscription of member ${other} can't be read: it gets no partitions`
      this.#outbox.warn('subscription', message)
    })
    this.#round = {
      step: 'dealing',
      joined,
      members,
      refresh: this.#topics.refreshSoon(subscribedTopicsOf(members)),
    }
  }

  #assign(joined: JoinResponse, members: readonly GroupMember[]): void {
    const counts = (this.#assignedPartitionCounts = this.#partitionCountsOf(subscribedTopicsOf(members)))
    if (joined.skipAssignment) return this.#fetchExistingAssignment(joined, [...counts.keys()])
    if (this.#outbox.config.customAssignors !== undefined) return this.#runCustomAssignor(joined)
    const assignor: Assignor | undefined = assignors[joined.protocolName as keyof typeof assignors]
    // Mark newly created partitions in the assignment only if this member uses `from: 'latest'`. The marks have a cost: they are
    // stored in the assignment's user data, and Kafka lets no KIP-848 member join a group whose assignments have user data.
    const isMarked = (each: TopicPartition): boolean =>
      this.#outbox.config.startsAtEnd && this.#topics.isNew(each)
    if (assignor !== undefined)
      return this.#sendSyncGroup(joined, planAssignment(assignor, members, counts, isMarked))
    this.#round = NO_ROUND
    const message = `the coordinator chose ${joined.protocolName}, which was not offered`
    this.#host.onFatal({ kind: 'bad-answer', message })
  }

  #runCustomAssignor(joined: JoinResponse): void {
    const input = { name: joined.protocolName ?? '', topics: this.#joinedTopics, members: joined.members }
    const responseHandler = this.#createRoundResponseHandler((assignments: AssignmentPlan['assignments']) =>
      this.#sendSyncGroup(joined, { assignments, isPartial: false }),
    )
    this.#round = { step: 'syncing', requestId: this.#outbox.requestAssignment(input, responseHandler) }
  }

  /**
   * Called when a static leader has restarted, and the group keeps its assignment (KIP-814). Reads that assignment, to
   * detect partitions that were added since it was made.
   */
  #fetchExistingAssignment(joined: JoinResponse, topics: readonly string[]): void {
    const responseHandler = this.#createRoundResponseHandler((response: ResponseOf<'DescribeGroups'>) => {
      const errorCode = response.groups[0]?.errorCode ?? ErrorCode.NONE
      // Since our JoinGroup, a KIP-848 member has joined and converted the group to the consumer protocol.
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return this.#requestRejoin()
      if (errorCode !== ErrorCode.NONE) return this.#onRejected(errorCode, 'look at the assignment')
      const assigned = countAssignedByTopic(response)
      this.#assignedPartitionCounts = new Map(topics.map((topic) => [topic, assigned.get(topic) ?? 0]))
      this.#sendSyncGroup(joined, { assignments: [], isPartial: false })
    })
    const body = { groups: [this.#outbox.config.group] }
    this.#round = { step: 'syncing', requestId: this.#outbox.send('DescribeGroups', body, responseHandler) }
  }

  /** @param assignmentPlan null for a follower */
  #sendSyncGroup({ protocolName, leader }: JoinResponse, assignmentPlan: AssignmentPlan | null): void {
    const outbox = this.#outbox
    const { identity } = this
    const assignments = assignmentPlan?.assignments ?? []
    const body = {
      groupId: outbox.config.group,
      ...identity,
      protocolType: PROTOCOL_TYPE,
      protocolName,
      assignments,
    }
    const sentAtMs = outbox.nowMs
    const responseHandler = this.#createRoundResponseHandler(
      ({ errorCode, assignment }: ResponseOf<'SyncGroup'>) => {
        if (errorCode !== ErrorCode.NONE) return this.#onRejected(errorCode, 'get an assignment')
        const assigned = decodeAssignedPartitions(assignment)
        if (assigned === null)
          return this.#host.onFatal({
            kind: 'bad-answer',
            message: "the group's leader sent an unreadable assignment",
          })
        this.#mustJoin = false
        this.rebalancingSinceMs = null
        this.#retry.reset()
        this.#heartbeats.renewSession(sentAtMs, identity)
        if (assignmentPlan === null) this.#countsRefresh = this.#topics.refreshSoon()
        if (assignmentPlan?.isPartial === true) this.#secondRoundAtMs = outbox.nowMs + SECOND_ROUND_TIMEOUT_MS
        outbox.emitNotice({ name: 'join', memberId: identity.memberId, generationId: identity.generationId })
        const { partitions, unsubscribed } = this.#splitBySubscription(assigned)
        const generation = { identity, leaderId: leader, protocolName: protocolName ?? '' }
        outbox.emit({ kind: 'joined', generation: { ...generation, partitions, unsubscribed } })
        this.#coordinatorAssignment =
          leader === ''
            ? partitions.map((each) => ({ ...each, topicId: this.#topics.topicId(each.topic) }))
            : []
        this.#topics.onMarkedNew(decodeNewPartitions(assignment))
        this.#host.onAssignment(partitions)
        // Join again, because other members are waiting for the partitions that this one releases.
        if (this.#host.isReleasing()) this.#requestRejoin()
      },
    )
    this.#round = {
      step: 'syncing',
      requestId: outbox.send('SyncGroup', body, responseHandler, this.#joinRequestOptions),
    }
  }

  /** Separates out partitions of topics that this member did not subscribe to, which a kafkajs leader may assign to it. */
  #splitBySubscription(assigned: readonly TopicPartition[]): Pick<Generation, 'partitions' | 'unsubscribed'> {
    const topics = new Set(this.#joinedTopics)
    const unsubscribed = assigned.filter(({ topic }) => !topics.has(topic))
    if (unsubscribed.length === 0) this.#outbox.clearWarning('unsubscribed')
    else {
      const message = `the leader of group ${this.#outbox.config.group} gave this member partitions of ${unsubscribed[0]!.topic}, to which it does not subscribe, so nobody reads them. Give all members of the group the same topics`
      this.#outbox.warn('unsubscribed', message)
    }
    return { partitions: assigned.filter(({ topic }) => topics.has(topic)), unsubscribed }
  }

  get #joinRequestOptions(): { timeoutMs: number; isHeld: true } {
    const { requestTimeoutMs, maxPollIntervalMs } = this.#outbox.config
    return {
      timeoutMs: Math.min(2 ** 31 - 1, requestTimeoutMs + maxPollIntervalMs + JOIN_GRACE_MS),
      isHeld: true,
    }
  }

  #createRoundResponseHandler<Response>(onResponse: (response: Response) => void): ResponseHandler<Response> {
    return {
      onResponse: (response) => {
        this.#round = NO_ROUND
        onResponse(response)
      },
      onFailure: (problem, isRetriable) => this.#onRoundFailure(problem, isRetriable),
    }
  }

  #onRoundFailure(problem: MemberFailure, isRetriable: boolean): void {
    this.#abandonRound()
    this.#retry.onFailure(problem)
    if (!isRetriable) this.#host.onFatal(problem)
  }

  #abandonRound(): void {
    const round = this.#round
    this.#round = NO_ROUND
    if (round.step !== 'joining' && round.step !== 'syncing') return
    this.#outbox.cancel(round.requestId)
    this.#outbox.emit({ kind: 'hang-up' })
  }

  #partitionCountsOf(topics: readonly string[]): Map<string, number> {
    return new Map(topics.map((topic) => [topic, this.#topics.partitionCount(topic)]))
  }

  /* ------------------------------------------------ what the coordinator says */

  /** Whether a response applies to the current member id and generation. Always false while joining or leaving. */
  #isCurrentMembership({ memberId, generationId }: MemberIdentity): boolean {
    const isSame = memberId === this.#memberId && generationId === this.#generationId
    return isSame && generationId !== NO_GENERATION && this.#round.step === 'none' && this.#leaving === null
  }

  #onHeartbeatResponse(errorCode: number, sentAs: MemberIdentity): void {
    if (this.#generationId !== NO_GENERATION)
      this.#outbox.emit({ kind: 'heartbeat-thread', identity: this.identity })
    if (errorCode !== ErrorCode.NONE && this.#isCurrentMembership(sentAs))
      this.#onRejected(errorCode, 'heartbeat')
  }

  #onRejected(errorCode: number, what: string): void {
    const outbox = this.#outbox
    const problem = outbox.handleErrorCode(errorCode, what)
    if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) return this.#requestRejoin()
    if (!MEMBERSHIP_LOST_ERRORS.has(errorCode))
      return this.#onRoundFailure(withAssignorAdvice(problem, outbox), isRetriableCode(errorCode))
    this.#host.onLost()
    this.onExpired()
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.#memberId = ''
    if (errorCode !== ErrorCode.FENCED_INSTANCE_ID) return
    if (this.#wasFenced) {
      this.#onLeft()
      return this.#host.onFatal(problem)
    }
    // A broker that is no longer the coordinator may have an older member id for this instance, and may fence this member by
    // mistake. So look up the coordinator again, and give up only after a second FENCED_INSTANCE_ID.
    this.#wasFenced = true
    outbox.emit({ kind: 'forget-coordinator', distrust: true })
  }

  /* ------------------------------------------------ leaving */

  #advanceLeaving(leaving: PendingLeave): void {
    const outbox = this.#outbox
    const { group: groupId, groupInstanceId } = outbox.config
    if (outbox.isDueOrSetTimer(leaving.deadlineMs)) return this.#onLeft()
    if (leaving.requestId !== null) return
    const memberId = this.#memberId
    const isInRound = this.#round.step !== 'none'
    // Wait for the response to the pending join. It may carry a new member id, which we need in order to leave; otherwise
    // Kafka waits a whole session for that member. A static member must also finish the join, to keep its place.
    const needsResponse = isInRound && (memberId === '' || groupInstanceId !== null)
    if (
      needsResponse &&
      !outbox.isDueOrSetTimer(leaving.deadlineMs - LEAVE_TIMEOUT_MS + PENDING_JOIN_WAIT_MS)
    )
      return
    // A static member does not send LeaveGroup, so that its restarted process can take its place. But if it is due to rejoin for
    // a rebalance, it does send LeaveGroup, because the group would otherwise wait for its JoinGroup.
    const keepsMembership = groupInstanceId !== null && !this.#mustJoin
    if (keepsMembership || (memberId === '' && (groupInstanceId === null || !isInRound)))
      return this.#onLeft()
    if (!this.#retry.isDue) return
    const onFailure = (problem: MemberFailure, isRetriable: boolean): void => {
      leaving.requestId = null
      if (isRetriable) this.#retry.onFailure(problem)
      else this.#onLeft()
    }
    const onResponse = ({ errorCode }: ResponseOf<'LeaveGroup'>): void => {
      if (errorCode === ErrorCode.NONE) this.#onLeft()
      else onFailure(outbox.handleErrorCode(errorCode, 'leave'), isRetriableCode(errorCode))
    }
    const body = { groupId, memberId, members: [{ memberId, groupInstanceId, reason: leaving.reason }] }
    leaving.requestId = outbox.send('LeaveGroup', body, { onResponse, onFailure })
  }

  #onLeft(): void {
    this.stopRejoining()
    this.onExpired()
    const requestId = this.#leaving?.requestId ?? null
    if (requestId !== null) this.#outbox.cancel(requestId)
    // A static member keeps its member id after leaving. If it rejoins after another process has taken over its instance id, the
    // coordinator sees the old member id and fences this member. If it rejoined with an empty member id, the other process would
    // be fenced instead.
    if (this.#outbox.config.groupInstanceId === null) this.#memberId = ''
    this.#leaving = null
    this.rebalancingSinceMs = null
    this.hasLeft = true
  }
}

function subscribedTopicsOf(members: readonly GroupMember[]): string[] {
  return [...new Set(members.flatMap(({ topics }) => topics))]
}

function withAssignorAdvice(problem: MemberFailure, { config }: Outbox): MemberFailure {
  if (problem.kind !== 'refused' || problem.errorCode !== ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
    return problem
  const advice = `the members have no assignor in common: this one offers ${(config.customAssignors?.names ?? config.assignors).join(', ')}. Name what the other members of ${config.group} use in \`assignors\`, such as ['range', 'roundrobin']. For kafkajs, that is ['RoundRobinAssigner']. If ${config.group} is a share group, as for work, choose another group`
  return { ...problem, advice }
}
