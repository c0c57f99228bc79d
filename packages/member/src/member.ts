/**
 * One member of a consumer group. Each event only updates the state. Then every component (join protocol, ownership,
 * commits) looks at the state and does what is due. So no component waits for another, and no order of events needs
 * special handling.
 *
 * Owns: the member's life from `subscribe` to `closed`, and the decision that its partitions are lost.
 * Must not know: sockets, messages, promises, wall time.
 */
import { assert, partitionName, type TopicPartition } from '@millrace/base'
import { formatCommitMetadata } from '@millrace/protocol'
import { ClassicProtocol } from './classic/classic-protocol.ts'
import { Commits } from './commits.ts'
import type { MemberConfig } from './config.ts'
import { ConsumerProtocol } from './consumer/consumer-protocol.ts'
import type { MemberEffect, MemberIdentity, MemberFailure, StoredOffset } from './effect.ts'
import type { MemberEvent, ReadProgress } from './event.ts'
import type { JoinHost, JoinProtocol } from './join-protocol.ts'
import { Outbox } from './outbox.ts'
import type { OwnedPartition } from './owned-partition.ts'
import { Ownership } from './ownership.ts'
import { StartOffsets } from './start-offsets.ts'
import { TopicWatch } from './topic-watch.ts'

export interface MemberWait {
  readonly for: 'coordinator' | 'rebalance' | 'topic' | 'handler' | 'callback' | 'commit'
  readonly sinceMs: number
  readonly message: string
  readonly topic?: string
  readonly problem?: MemberFailure
}

export interface MemberStatus {
  /** Whether the member is in a generation, with a session that is known to be alive. */
  readonly isJoined: boolean
  /** Whether the member is reading all its assigned partitions, and no others. */
  readonly isSettled: boolean
  readonly identity: MemberIdentity
  readonly answeredAtMs: number | null
  readonly committedAtMs: number | null
  readonly waits: readonly MemberWait[]
}

type ProtocolFactory = (outbox: Outbox, topics: TopicWatch, host: JoinHost) => JoinProtocol

/** `suspended`: the application is stuck, and the member has left the group until the application asks for messages again. */
type Phase = 'new' | 'active' | 'suspended' | 'closing' | 'closed'

const WARN_AFTER_MS = 5_000
/**
 * Longer than `WARN_AFTER_MS`, because a normal rebalance takes seconds: Kafka delays a new group's first rebalance, and other
 * members must finish their messages.
 */
const REBALANCE_WARN_AFTER_MS = 30_000
/** A closing member gives up when its coordinator has not responded for this long. */
const CLOSE_RESPONSE_TIMEOUT_MS = 10_000
/** If a timer fires this late, the process was stalled. */
const STALL_THRESHOLD_MS = 1_000
/** An idle member's timer is rounded up to a multiple of this, so that a process wakes once for all its idle members. */
const IDLE_TIMER_GRID_MS = 500

export class Member {
  readonly #outbox: Outbox
  readonly #owned = new Map<string, OwnedPartition>()
  readonly #topics: TopicWatch
  readonly #protocol: JoinProtocol
  readonly #commits: Commits
  readonly #startOffsets: StartOffsets
  readonly #ownership: Ownership
  #phase: Phase = 'new'
  #hasAssignment = false
  /** Whether the member has lost its partitions since its last assignment. */
  #hasLostPartitions = false
  /**
   * Whether a rebalance has timed out while this member's handlers were running. The member then asks for a longer rebalance
   * timeout. Otherwise each rejoin would evict the other members, which run the same slow handlers.
   */
  #missedRebalance = false
  #isReady = false
  #busyMs = 0
  #timerAtMs = Infinity
  #stalledAtMs = -Infinity
  #outageThrownAtMs = -Infinity
  #closingSinceMs = Infinity
  #hasFailed = false
  /** What a callback threw while the member was closing. */
  #callbackFailure: MemberFailure | null = null
  /** Number of the metadata refresh with which a closing member checks whether any broker is reachable. */
  #probeRefresh: number | null = null

  constructor(
    config: MemberConfig,
    makeProtocol: ProtocolFactory = (...parts) =>
      config.groupProtocol === 'consumer' ? new ConsumerProtocol(...parts) : new ClassicProtocol(...parts),
  ) {
    const outbox = (this.#outbox = new Outbox(config))
    const owned = this.#owned
    const onFatal = (problem: MemberFailure): void => this.#fail(problem)
    const topics = (this.#topics = new TopicWatch(outbox, onFatal))
    this.#protocol = makeProtocol(outbox, topics, {
      ownedPartitions: () => [...owned.values()],
      isReleasing: () => this.#ownership.isReleasing,
      onAssignment: (partitions) => {
        this.#commits.onAssignment()
        outbox.clearWarning('rebalance')
        outbox.clearWarning('lost')
        this.#hasLostPartitions = false
        if (this.#phase !== 'active') return
        this.#hasAssignment = true
        this.#ownership.assign(partitions)
      },
      releaseAll: () => this.#ownership.assign([]),
      rebalanceTimeoutMs: () =>
        this.#missedRebalance
          ? config.maxPollIntervalMs
          : (config.rebalanceTimeoutMs ?? config.maxPollIntervalMs),
      onLost: () => {
        this.#missedRebalance ||= this.#ownership.isReleasing
        this.#losePartitions('the group has gone on without this member')
      },
      onFatal,
    })
    const commits = (this.#commits = new Commits(outbox, owned, this.#protocol, topics))
    const starts = (this.#startOffsets = new StartOffsets(outbox, topics, onFatal))
    this.#ownership = new Ownership({ outbox, owned, topics, starts, commits })
  }

  /** Applies the events in order, all at time `nowMs`, and returns the effects for the driver to perform. */
  step(nowMs: number, ...events: readonly MemberEvent[]): MemberEffect[] {
    this.#outbox.nowMs = nowMs
    if (nowMs - this.#timerAtMs > STALL_THRESHOLD_MS) this.#stalledAtMs = nowMs
    for (const event of events) this.#handle(event)
    if (this.#phase !== 'new' && this.#phase !== 'closed') this.#advance()
    const { effects, wakeAtMs } = this.#outbox.takeEffects()
    const alignedAtMs = this.#mayAlignTimer
      ? Math.ceil(wakeAtMs / IDLE_TIMER_GRID_MS) * IDLE_TIMER_GRID_MS
      : wakeAtMs
    const atMs = this.#phase === 'closed' ? Infinity : alignedAtMs
    if (atMs !== this.#timerAtMs || events.some(({ kind }) => kind === 'timer'))
      effects.push({ kind: 'timer', atMs })
    this.#timerAtMs = atMs
    return effects
  }

  /**
   * Whether messages may be delivered. False while the session may have expired, which stops all partitions. While it is true,
   * the only reason for a partition to be stopped is that it is being revoked.
   */
  get mayDeliver(): boolean {
    return this.#ownership.mayDeliver
  }

  /** Whether all assigned partitions are delivering, and none is being added or released. */
  get isSteady(): boolean {
    return this.#ownership.isSteady
  }

  /**
   * The partitions that the `progress` event before this event must cover; null for all. A steady member looks at a partition
   * only to commit it. A step that begins a handover waits for the next report.
   */
  partitionsToReport(nowMs: number, event: MemberEvent): readonly TopicPartition[] | null {
    if (!this.isSteady) return null
    const needed = this.#commits.partitionsToReport(nowMs, event)
    if (event.kind !== 'timer' || event.report === undefined || needed === null) return needed
    return event.report && [...needed, ...event.report]
  }

  status(nowMs: number): MemberStatus {
    const { identity, renewedAtMs } = this.#protocol
    const isLive = this.#phase === 'active' || this.#phase === 'closing'
    const hasSession = nowMs < renewedAtMs + this.#protocol.timing.sessionTimeoutMs
    return {
      isJoined: isLive && hasSession && identity.generationId >= 0,
      isSettled: this.#ownership.isSettled,
      identity,
      answeredAtMs: this.#outbox.answeredAtMs,
      committedAtMs: this.#commits.storedAtMs,
      waits: this.#phase === 'closed' ? [] : this.#listWaits(),
    }
  }

  /** Returns the leader epoch and commit metadata that a transaction should commit with this offset. */
  commitFieldsAt(
    read: TopicPartition & Pick<ReadProgress, 'position' | 'epochs' | 'sinceOffset'>,
    offset: number,
  ): Pick<StoredOffset, 'topicId' | 'leaderEpoch' | 'metadata'> {
    const partition = this.#owned.get(partitionName(read))!
    return {
      topicId: partition.topicId,
      leaderEpoch: partition.epochAt(offset, read),
      metadata: formatCommitMetadata({ ...this.#topics.commitFieldsOf(partition), since: read.sinceOffset }),
    }
  }

  /** Whether the member is idle, and its session has room for heartbeats that are up to `IDLE_TIMER_GRID_MS` late. */
  get #mayAlignTimer(): boolean {
    if (!this.#commits.isIdle || this.#phase !== 'active' || !this.isSteady) return false
    const { heartbeatIntervalMs, sessionTimeoutMs } = this.#protocol.timing
    return heartbeatIntervalMs >= 2 * IDLE_TIMER_GRID_MS && sessionTimeoutMs >= 3 * heartbeatIntervalMs
  }

  #handle(event: MemberEvent): void {
    switch (event.kind) {
      case 'subscribe':
        if (this.#phase === 'new') this.#becomeActive()
        return
      case 'answer':
      case 'metadata':
      case 'failure':
        if (this.#phase !== 'closed') this.#outbox.complete(event)
        return
      case 'timer':
        return
      case 'thread-heartbeat-sent':
        return this.#protocol.onThreadHeartbeat?.(event.memberEpoch)
      case 'metadata-changed':
        this.#topics.refreshSoon()
        return
      case 'progress':
        this.#busyMs = event.busyMs
        this.#commits.isIdle = event.isIdle === true
        return this.#ownership.onProgress(event.partitions)
      case 'commit':
        return this.#commits.requestCommit(event.commitId, event.upTo)
      case 'commit-given':
        return this.#commits.requestExplicitCommit(event.commitId, event.offsets)
      case 'reread':
        return this.#ownership.reread(event.partitions)
      case 'returned':
        return this.#onCallbackFinished(
          event.callId,
          event.thrown && { kind: 'thrown', error: event.thrown.error },
        )
      case 'close':
        return this.#close(event.waitMs)
    }
  }

  #advance(): void {
    this.#checkForStuckApplication()
    this.#checkSession()
    this.#checkOutage()
    this.#commits.resumeDeferred()
    if (this.#phase === 'active')
      this.#startOffsets.earlier.advance(this.#protocol.isAssignedByCoordinator, this.#hasAssignment)
    const unreachable = this.#checkBrokersReachable() ?? this.#checkCloseTimeout()
    const ownership = this.#ownership
    this.#commits.expireExplicitCommits(unreachable)
    // Run twice, so that ownership and protocol each see what the other did. For example, the protocol asks to release
    // all partitions, and can join only once they are gone.
    for (let round = 0; round < 2; round++) {
      ownership.advance(unreachable)
      if (this.#phase === 'closing' && ownership.isSettled && this.#commits.isSettled)
        this.#protocol.leave(
          this.#hasFailed ? 'the consumer has failed' : 'the consumer was closed',
          unreachable !== null,
        )
      this.#protocol.advance()
    }
    this.#commits.expireExplicitCommits(unreachable)
    if (this.#phase === 'closing' && ownership.isSettled && this.#protocol.hasLeft)
      return this.#becomeClosed()
    this.#commits.advance()
    this.#topics.advance()
    if (ownership.call !== null)
      this.#outbox.isDueOrSetTimer(ownership.call.sinceMs + this.#outbox.config.maxPollIntervalMs)
    if (this.#isReady || !this.#hasAssignment || this.#phase !== 'active' || !ownership.isSettled) return
    this.#isReady = true
    this.#startOffsets.earlier.readyAtMs = this.#outbox.nowMs
    this.#outbox.emit({ kind: 'ready' })
  }

  /* ------------------------------------------------ life cycle */

  #becomeActive(): void {
    this.#phase = 'active'
    this.#protocol.startJoining()
  }

  #close(waitMs: number): void {
    if (this.#phase === 'closed') return
    if (this.#phase === 'new') return this.#becomeClosed()
    if (this.#phase !== 'closing') {
      this.#closingSinceMs = this.#outbox.nowMs
      this.#topics.onClosing()
    }
    this.#phase = 'closing'
    this.#ownership.giveUpAtMs = this.#closingSinceMs + (this.#outbox.config.closeTimeoutMs ?? Infinity)
    this.#ownership.drainDeadlineMs = Math.min(this.#ownership.drainDeadlineMs, this.#outbox.nowMs + waitMs)
    this.#ownership.assign([])
    this.#protocol.stopRejoining()
  }

  #becomeClosed(): void {
    assert(this.#owned.size === 0, 'a member closed with a partition')
    assert(this.#commits.isSettled, 'a member closed before a call of commit had settled')
    this.#phase = 'closed'
    this.#outbox.emit({ kind: 'closed', thrown: this.#callbackFailure })
  }

  /** Closes the member for good, releasing its partitions cleanly as far as it still can. */
  #fail(problem: MemberFailure): void {
    if (this.#phase === 'closing' || this.#phase === 'closed') return
    this.#hasFailed = true
    this.#outbox.emit({ kind: 'throw', problem, isFinal: true })
    this.#close(Infinity)
  }

  #onCallbackFinished(callId: number, thrown: MemberFailure | null): void {
    const isCurrent = this.#ownership.onCallbackFinished(callId, thrown !== null)
    if (thrown === null) return
    if (!isCurrent || this.#hasFailed || this.#callbackFailure !== null)
      return this.#outbox.warn('callback', `a callback of group ${this.#outbox.config.group} failed`, thrown)
    if (this.#phase !== 'closing') return this.#fail(thrown)
    this.#callbackFailure = thrown
    this.#outbox.emit({ kind: 'throw', problem: thrown, isFinal: true })
  }

  #losePartitions(reason: string): void {
    const { group } = this.#outbox.config
    if (this.#owned.size > 0) {
      const message = `a member of group ${group} has lost its partitions, because ${reason}: what it has not committed will be delivered again`
      this.#outbox.warn('lost', message)
    }
    this.#hasLostPartitions = true
    this.#ownership.loseAll()
  }

  /* ------------------------------------------------ deadlines */

  /** Gives up the partitions if a callback or the application's loop is stuck, so that working members get them. */
  #checkForStuckApplication(): void {
    const outbox = this.#outbox
    const { group, maxPollIntervalMs, heartbeatIntervalMs, rebalanceTimeoutMs = Infinity } = outbox.config
    const { call } = this.#ownership
    if (call !== null && outbox.isDueOrSetTimer(call.sinceMs + maxPollIntervalMs)) {
      outbox.warn('callback', `${call.callback} of group ${group} has not returned within maxPollIntervalMs`)
      this.#losePartitions(`${call.callback} has not returned`)
      this.#ownership.onCallbackFinished(call.callId, false)
      this.#protocol.onExpired()
    }
    const isOverdue = this.#busyMs > maxPollIntervalMs
    // A member that has lost its partitions must not rejoin while a slow handler is still running, or it would be assigned
    // partitions and block them again. A handler counts as slow after only half the rebalance timeout, because it may have
    // started partway through the rebalance that timed out.
    const isStuck = isOverdue || (this.#hasLostPartitions && this.#busyMs > rebalanceTimeoutMs / 2)
    if (this.#phase === 'active' && isStuck) {
      this.#phase = 'suspended'
      const message = isOverdue
        ? `the application has been busy with one message or batch for longer than maxPollIntervalMs: its partitions of group ${group} go to other members until it asks for the next`
        : `the application is still busy with one message or batch: it joins group ${group} again when that is finished`
      outbox.warn('handler', message)
      this.#ownership.loseAll()
      this.#protocol.leave(isOverdue ? 'maxPollIntervalMs passed' : 'a handler is still running', false)
    } else if (this.#phase === 'suspended' && !isStuck && this.#protocol.hasLeft) {
      outbox.clearWarning('handler')
      this.#becomeActive()
    }
    if (this.#phase === 'suspended') outbox.isDueOrSetTimer(outbox.nowMs + heartbeatIntervalMs)
  }

  /**
   * Checks whether the session has expired. After a whole session without a response, other members may have the partitions.
   *
   * If the process was stalled, the heartbeat thread may have kept the session alive. So after a stall, the member pauses
   * delivery and asks the coordinator before it gives up its partitions.
   */
  #checkSession(): void {
    const outbox = this.#outbox
    const { sessionTimeoutMs } = this.#protocol.timing
    const isInDoubt =
      this.#owned.size > 0 && outbox.isDueOrSetTimer(this.#protocol.renewedAtMs + sessionTimeoutMs)
    this.#ownership.mayDeliver = !isInDoubt
    if (!isInDoubt || !outbox.isDueOrSetTimer(this.#stalledAtMs + sessionTimeoutMs / 2)) return
    this.#losePartitions('its coordinator has not responded for sessionTimeoutMs')
    this.#protocol.onExpired()
  }

  #checkOutage(): void {
    const outbox = this.#outbox
    const { outage, nowMs, config } = outbox
    const { rebalancingSinceMs } = this.#protocol
    if (outage === null) {
      // Don't count the time during which the coordinator was unavailable.
      if (nowMs - Math.max(rebalancingSinceMs ?? nowMs, outbox.unavailableAtMs) >= REBALANCE_WARN_AFTER_MS)
        outbox.warn(
          'rebalance',
          `group ${config.group} has been rebalancing for 30 s: a member is slow or gone`,
        )
      return
    }
    if (nowMs - outage.sinceMs >= WARN_AFTER_MS)
      outbox.warn('coordinator', `group ${config.group} is waiting for its coordinator`, outage.problem)
    const afterMs = config.outageTimeoutMs
    if (
      this.#phase !== 'active' ||
      !outbox.isDueOrSetTimer(Math.max(outage.sinceMs, this.#outageThrownAtMs) + afterMs)
    )
      return
    this.#outageThrownAtMs = nowMs
    const what = `reach the coordinator of group ${config.group}`
    outbox.emit({
      kind: 'throw',
      problem: { kind: 'timeout', what, afterMs, last: outage.problem },
      isFinal: false,
    })
  }

  /**
   * Returns a failure if the member is closing and no broker is reachable, so that the close does not wait. The brokers may have
   * been stopped first, as at the end of a test.
   */
  #checkBrokersReachable(): MemberFailure | null {
    const { outage } = this.#outbox
    if (this.#phase !== 'closing' || outage === null) return (this.#probeRefresh = null)
    if (this.#probeRefresh === null || this.#topics.completedRefresh >= this.#probeRefresh)
      this.#probeRefresh = this.#topics.refreshSoon()
    return this.#topics.failedRefresh >= this.#probeRefresh
      ? { kind: 'unreachable', last: outage.problem }
      : null
  }

  /** A closing member waits only briefly for a coordinator that doesn't respond, because the process is likely to be killed soon. */
  #checkCloseTimeout(): MemberFailure | null {
    const sinceMs = Math.max(this.#closingSinceMs, this.#outbox.answeredAtMs ?? 0, this.#stalledAtMs)
    const afterMs = CLOSE_RESPONSE_TIMEOUT_MS + this.#protocol.timing.heartbeatIntervalMs
    if (!this.#outbox.isDueOrSetTimer(sinceMs + afterMs)) return null
    return { kind: 'timeout', what: 'commit offsets', afterMs, last: this.#outbox.outage?.problem ?? null }
  }

  #listWaits(): MemberWait[] {
    const { outage, nowMs } = this.#outbox
    const { rebalancingSinceMs, joinRejection } = this.#protocol
    const { call } = this.#ownership
    const { trouble } = this.#commits
    const waits: MemberWait[] = []
    if (outage !== null)
      waits.push({ for: 'coordinator', message: 'the coordinator does not respond', ...outage })
    if (rebalancingSinceMs !== null)
      waits.push({
        for: 'rebalance',
        sinceMs: rebalancingSinceMs,
        ...(joinRejection
          ? { message: 'the group does not admit this member yet', problem: joinRejection }
          : { message: 'the group is rebalancing' }),
      })
    for (const [topic, sinceMs] of this.#topics.missingSinceMs) {
      if (topic === '') waits.push({ for: 'topic', sinceMs, message: 'no topic matches the pattern' })
      else waits.push({ for: 'topic', sinceMs, topic, message: `topic ${topic} does not exist` })
    }
    if (this.#busyMs >= WARN_AFTER_MS)
      waits.push({
        for: 'handler',
        sinceMs: nowMs - this.#busyMs,
        message: 'a loop has not asked for the next message',
      })
    if (call !== null)
      waits.push({ for: 'callback', sinceMs: call.sinceMs, message: `${call.callback} is running` })
    if (trouble !== null && this.#owned.size > 0)
      waits.push({ for: 'commit', message: 'commits fail', ...trouble })
    const { unstableSinceMs } = this.#startOffsets
    if (unstableSinceMs !== null)
      waits.push({
        for: 'commit',
        sinceMs: unstableSinceMs,
        message: 'an open transaction has offsets of this group',
      })
    return waits
  }
}
