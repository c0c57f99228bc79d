/**
 * One replica of one partition, leader or follower. It takes the events of `event.ts` and returns the effects of
 * `effect.ts`. This file fences and dispatches; the behaviour is in `roles/`.
 *
 * Must not know: time (it comes with each event), sockets, files, records.
 * Invariants: events from an older leader epoch, an earlier truncation or another process have no effect. A log that lacks
 * committed records never leads, unless an operator has chosen it.
 */
import { assert, NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import type { DeclineReason, ReplicaRole, ReplicationEffect } from './effect.ts'
import type { ReplicationEvent } from './event.ts'
import type { AckError, AppendRejection, EpochEnd, EpochStart, FetchError, FollowerFetch } from './message.ts'
import { LeaderRecoveryState } from './partition-state.ts'
import type { PartitionState } from './partition-state.ts'
import { effectiveMinIsr, Replica } from './replica.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { RestoreGuard } from './restore-guard.ts'
import { type DroppedRange, Follower } from './roles/follower.ts'
import { Leader } from './roles/leader.ts'

export interface FollowerDescription {
  readonly id: NodeId
  /** The offset that the follower has acknowledged; −1 if it has not fetched in this epoch. */
  readonly endOffset: Offset
}

export class PartitionReplica {
  readonly #replica: Replica
  #partition: PartitionState | null = null
  /** Null while the replica is offline or stopped. */
  #role: Leader | Follower | null = null
  #restoreGuard: RestoreGuard | null = null
  #isStopped = false
  #hasLogFailed = false

  /** Starts from the recovered log state. The replica has no role until the first `metadata` event. */
  constructor(options: ReplicaOptions) {
    this.#replica = new Replica(options)
  }

  /** Handles one event at the monotonic time `nowMs`. @returns the effects, which must be carried out in order */
  step(nowMs: number, event: ReplicationEvent): readonly ReplicationEffect[] {
    this.#replica.nowMs = nowMs
    if (!this.#isStopped) this.#dispatch(event)
    // A stopped replica must still respond to fetches with an error. Otherwise the follower would wait for ever, even
    // after this replica is restarted.
    else if (event.kind === 'fetch') this.#rejectFetch(event.fetch, 'NOT_LEADER_OR_FOLLOWER')
    return this.#replica.takeEffects()
  }

  get role(): ReplicaRole {
    if (this.#isStopped) return 'stopped'
    return this.#role?.kind ?? 'offline'
  }

  /** From the metadata; −1 before the first `metadata` event. */
  get leaderEpoch(): LeaderEpoch {
    return this.#partition?.leaderEpoch ?? NO_LEADER_EPOCH
  }

  get leaderId(): NodeId {
    return this.#partition?.leader ?? NO_NODE
  }

  /** The end of the records that consumers may read from this replica. */
  get highWatermark(): Offset {
    return this.#replica.log.highWatermark
  }

  /**
   * The offset up to which lost or corrupt records must be fetched again, because they may be committed; null if none are
   * missing. It is checkpointed, so that a restarted process does not lead without those records.
   */
  get owedEndOffset(): Offset | null {
    return this.#replica.owedEndOffset
  }

  /** Whether we lead, and our high watermark has caught up with former leaders'. If not, ListOffsets fails (KIP-207). */
  get isHighWatermarkCurrent(): boolean {
    return this.#leader?.isHighWatermarkCurrent ?? false
  }

  /**
   * Whether this replica follows, and consumers may read below its high watermark (KIP-392). Outside the ISR it may lag
   * without limit, or hold records that an unclean election has dropped.
   */
  get isReadableFollower(): boolean {
    const { id, log } = this.#replica
    if (this.#follower === null || this.#follower.isLeftBehind) return false
    return this.isr.includes(id) && !log.isTruncating && log.damagedFrom === null
  }

  /** Why this replica of a leaderless partition would decline a clean election; null if it would lead. */
  get refusalToLead(): DeclineReason | null {
    return this.#partition === null ? null : this.#findDeclineReason(this.#partition)
  }

  /**
   * The range of offsets that the leader has deleted from its disk since this replica began to follow it. Null if this replica is
   * not a follower, or if the leader has not reported its log start offset yet.
   */
  get droppedByLeader(): DroppedRange | null {
    return this.#follower?.droppedByLeader ?? null
  }

  /** Whether this replica is a follower that may delete records below its high watermark, independently of the leader. */
  get mayDropAsFollower(): boolean {
    const { id, log } = this.#replica
    // After an unclean election, keep the records until we are in sync, so that the leader can detect a divergence.
    const isUnclean = this.#partition?.leaderRecoveryState === LeaderRecoveryState.recovering
    if (isUnclean && !this.isr.includes(id)) return false
    return this.#follower !== null && !log.isTruncating && log.damagedFrom === null
  }

  /**
   * Whether this follower may hold records that are committed, but still above the last high watermark that it received. False
   * while the ISR is below `min.insync.replicas`, because the leader commits nothing then.
   */
  get awaitsHighWatermark(): boolean {
    const { log, config, owedEndOffset } = this.#replica
    const hasMore = log.highWatermark < log.logEndOffset || owedEndOffset !== null
    return hasMore && this.#partition !== null && this.isr.length >= effectiveMinIsr(config, this.#partition)
  }

  /** Whether this replica leads but has most likely been replaced: see `Leader`. */
  get isLeadershipInDoubt(): boolean {
    return this.#leader?.isLeadershipInDoubt ?? false
  }

  get logStartOffset(): Offset {
    return this.#replica.log.logStartOffset
  }

  get logEndOffset(): Offset {
    return this.#replica.log.logEndOffset
  }

  get flushedEndOffset(): Offset {
    return this.#replica.log.flushedEndOffset
  }

  /** Identifies stale flushes. Incremented when a truncation begins or ends, and when this replica begins a leader epoch. */
  get generation(): number {
    return this.#replica.log.generation
  }

  get epochs(): readonly EpochStart[] {
    return this.#replica.log.epochs
  }

  /** On the leader, the ISR that the controller last confirmed; on others, the metadata's. */
  get isr(): readonly NodeId[] {
    return this.#leader?.isr.confirmed ?? this.#partition?.isr ?? []
  }

  /** `isr` plus the proposed replicas that the controller may already have added. Null unless we lead. */
  get maximalIsr(): readonly NodeId[] | null {
    return this.#leader?.isr.maximal ?? null
  }

  /** Whether a `tick` may change anything. Check it after each step. */
  get wantsTick(): boolean {
    const role = this.#role
    if (role === null) return false
    return role.wantsTick
  }

  /** Refines `wantsTick`. It is `routine` during the usual wait for a flush or for in-sync followers, which rarely needs a tick. */
  get tickNeed(): 'none' | 'routine' | 'prompt' {
    if (!this.wantsTick) return 'none'
    return this.#role!.wantsPromptTick ? 'prompt' : 'routine'
  }

  /** Whether a `tell-high-watermark` event would complete any follower's waiting fetch. */
  get hasUnsentHighWatermark(): boolean {
    const { highWatermark } = this.#replica.log
    return (
      this.#leader?.followers.some(
        (follower) => follower.waiting !== null && follower.highWatermark < highWatermark,
      ) ?? false
    )
  }

  followers(): FollowerDescription[] {
    return this.#leader?.followers.map(({ id, endOffset }) => ({ id, endOffset })) ?? []
  }

  /** The highest log start that a follower has reported to this leader; −1 if there is none. */
  get followersStartOffset(): number {
    return Math.max(-1, ...(this.#leader?.followers.map(({ logStartOffset }) => logStartOffset) ?? []))
  }

  /** The followers that a consumer at `offset` may be sent to; none unless we lead. */
  readableFollowers(offset: Offset): NodeId[] {
    return this.#leader?.readableFollowers(offset) ?? []
  }

  /** Call before each append. @returns null if the append may proceed */
  checkAppend(requiredAcks: number): AppendRejection | null {
    return this.#leader === null ? 'NOT_LEADER_OR_FOLLOWER' : this.#leader.checkAppend(requiredAcks)
  }

  /** Call before serving a client (KIP-320). @param currentLeaderEpoch from the request; −1 if the client sent none */
  checkLeadership(currentLeaderEpoch: LeaderEpoch): FetchError | null {
    const { leaderEpoch } = this
    if (currentLeaderEpoch !== NO_LEADER_EPOCH) {
      if (currentLeaderEpoch < leaderEpoch) return 'FENCED_LEADER_EPOCH'
      if (currentLeaderEpoch > leaderEpoch) return 'UNKNOWN_LEADER_EPOCH'
    }
    return this.#leader === null || this.#leader.startOffset === null ? 'NOT_LEADER_OR_FOLLOWER' : null
  }

  /** For OffsetForLeaderEpoch (KIP-101, KIP-279). */
  endOffsetForEpoch(epoch: LeaderEpoch): EpochEnd {
    return this.#replica.log.endOffsetForEpoch(epoch)
  }

  get #leader(): Leader | null {
    return this.#role?.kind === 'leader' ? this.#role : null
  }

  get #follower(): Follower | null {
    return this.#role?.kind === 'follower' ? this.#role : null
  }

  #dispatch(event: ReplicationEvent): void {
    const { log } = this.#replica
    switch (event.kind) {
      case 'metadata':
        if (event.config !== undefined) this.#replica.config = event.config
        return this.#onMetadata(event.partition)
      case 'config':
        this.#replica.config = event.config
        return this.#role?.onConfig()
      case 'tick':
        return this.#role?.onTick()
      case 'stop':
        return this.#stop()
      case 'appended':
        return this.#onAppended(event)
      case 'flushed':
        if (log.onFlushed(event.generation, event.endOffset)) this.#role?.onFlushed()
        return
      case 'truncated':
        if (!log.endTruncation(event.generation, event.logStartOffset, event.logEndOffset)) return
        return this.#role?.onTruncated()
      case 'log-start-flushed':
        log.onLogStartFlushed(event.logStartOffset)
        return this.#follower?.onLogStartFlushed()
      case 'log-start-advanced':
        return this.#onLogStartAdvanced(event)
      case 'damaged':
        return this.#onCorruption(event.offset)
      case 'log-failed':
        return this.#onLogFailed()
      case 'fetch':
        return this.#onFetch(event.fetch)
      case 'flush-report':
        return this.#leader?.onFlushReport(event.report)
      case 'fetch-dropped':
        return this.#leader?.onFetchDropped(event.replicaId, event.fetchId)
      case 'tell-high-watermark':
        return this.#leader?.sendHighWatermark()
      case 'fetch-answer':
        return this.#follower?.onFetchResponse(event.fetchId, event.answer, event.isLogCommitted)
      case 'alter-partition-answer':
        return this.#leader?.onAlterPartitionResult(event.requestId, event.answer)
    }
  }

  // Role transitions

  #onMetadata(partition: PartitionState): void {
    const known = this.#partition
    if (known !== null) {
      if (partition.leaderEpoch < known.leaderEpoch) return
      if (partition.partitionEpoch <= known.partitionEpoch) return
    }
    this.#partition = partition
    if (known === null) this.#restoreGuard = RestoreGuard.createIfNeeded(this.#replica, partition)
    if (!partition.replicas.includes(this.#replica.id)) return this.#stop()
    if (known?.leaderEpoch === partition.leaderEpoch) return this.#role?.onMetadata(partition)
    this.#leaveRole('NOT_LEADER_OR_FOLLOWER')
    if (partition.leader === this.#replica.id)
      this.#becomeLeader(partition, known === null && this.#replica.resumesEpochs)
    else if (this.#hasLogFailed) this.#announceRole()
    else this.#becomeFollower(partition)
  }

  #becomeLeader(partition: PartitionState, isResumed: boolean): void {
    const reason = this.#findDeclineReason(partition)
    if (reason !== null) {
      this.#announceRole()
      this.#declineLeadership(reason)
      return
    }
    const { log } = this.#replica
    if (partition.leaderRecoveryState === LeaderRecoveryState.recovering) log.acceptLoss(log.highWatermark)
    const leader = new Leader(this.#replica, partition, isResumed)
    this.#role = leader
    this.#announceRole()
    leader.onEnter()
  }

  #becomeFollower(partition: PartitionState): void {
    const follower = new Follower(this.#replica, partition, (why) => {
      this.#replica.emit({ kind: 'fault', why })
      this.#goOffline('NOT_LEADER_OR_FOLLOWER')
    })
    this.#role = follower
    this.#announceRole()
    follower.onEnter()
  }

  #findDeclineReason({ leaderEpoch, leaderRecoveryState, replicas }: PartitionState): DeclineReason | null {
    const { log, flushesBeforeAck, owedEndOffset, resumesEpochs } = this.#replica
    if (this.#hasLogFailed) return 'log-failed'
    if (log.damagedFrom !== null) return 'damaged'
    const isBegun = log.latestEpoch === leaderEpoch && !resumesEpochs
    if (isBegun || log.latestEpoch > leaderEpoch) return 'epoch-of-another-process'
    if (owedEndOffset === null || leaderRecoveryState === LeaderRecoveryState.recovering) return null
    // Unless the flush policy is `commit`, a partition with one replica is expected to lose records in a crash. So let the only
    // replica lead with the records that it still has.
    return replicas.length === 1 && !flushesBeforeAck ? null : 'incomplete'
  }

  #declineLeadership(reason: DeclineReason): void {
    this.#replica.emit({ kind: 'refuse-leadership', leaderEpoch: this.leaderEpoch, reason })
  }

  #goOffline(error: AckError): void {
    this.#leaveRole(error)
    this.#announceRole()
  }

  #stop(): void {
    this.#leaveRole('NOT_LEADER_OR_FOLLOWER')
    this.#isStopped = true
    this.#announceRole()
  }

  #leaveRole(error: AckError): void {
    this.#role?.onLeave(error)
    this.#role = null
  }

  #announceRole(): void {
    const { role, leaderEpoch, leaderId } = this
    this.#replica.emit({ kind: 'role', role, leaderEpoch, leaderId })
  }

  // Events from the log

  #onAppended({ leaderEpoch, endOffset, waits }: ReplicationEvent & { readonly kind: 'appended' }): void {
    const leader = this.#leader
    assert(leader !== null && leader.leaderEpoch === leaderEpoch, 'append in an epoch that is not led here')
    leader.onAppended(endOffset, waits)
  }

  #onLogStartAdvanced({
    logStartOffset,
    waits = [],
  }: ReplicationEvent & { readonly kind: 'log-start-advanced' }): void {
    this.#replica.log.advanceLogStart(logStartOffset)
    if (this.#leader !== null) this.#leader.onLogStartAdvanced(waits)
    else if (waits.length > 0) this.#replica.emit({ kind: 'fail', waits, error: 'NOT_LEADER_OR_FOLLOWER' })
  }

  #onCorruption(offset: Offset): void {
    this.#replica.log.markCorrupt(offset)
    if (this.#leader !== null) {
      this.#goOffline('KAFKA_STORAGE_ERROR')
      this.#declineLeadership('damaged')
    } else this.#follower?.onCorruption()
  }

  #onLogFailed(): void {
    this.#hasLogFailed = true
    const wasLeader = this.#leader !== null
    this.#goOffline('KAFKA_STORAGE_ERROR')
    if (wasLeader) this.#declineLeadership('log-failed')
  }

  // Fetches from followers

  #onFetch(fetch: FollowerFetch): void {
    const error = this.checkLeadership(fetch.leaderEpoch)
    if (error !== null) return this.#rejectFetch(fetch, error)
    const verdict = this.#restoreGuard?.handleFetch(fetch, this.#partition!) ?? 'serve'
    if (verdict === 'serve') return this.#leader!.onFetch(fetch)
    this.#rejectFetch(fetch, 'NOT_LEADER_OR_FOLLOWER')
    if (verdict === 'wait') return
    this.#goOffline('NOT_LEADER_OR_FOLLOWER')
    this.#declineLeadership('behind')
  }

  #rejectFetch({ replicaId, fetchId }: FollowerFetch, error: FetchError): void {
    const reply = { kind: 'error', error, logStartOffset: -1 as Offset } as const
    this.#replica.emit({ kind: 'respond-fetch', replicaId, fetchId, reply })
  }
}
