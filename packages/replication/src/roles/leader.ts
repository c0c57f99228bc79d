/**
 * Leader side of one partition in one leader epoch: each follower's progress, the ISR, the high watermark, and which
 * appends may be answered.
 *
 * Owns: follower progress, the ISR and its proposals, waiting appends and waiting fetches.
 * Must not know: sockets, files, record bytes, wall time.
 * Invariants: the high watermark never falls; every member of the maximal ISR holds all records below it; the high
 * watermark does not move while the ISR is smaller than `min.insync.replicas` (KIP-966), and does not pass the epoch's
 * start before that start is on disk.
 */
import { assert, NO_OFFSET } from '@millrace/base'
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import { AckWaits } from '../ack-waits.ts'
import { isExcludedFromIsr, shouldStepDown } from '../demotion.ts'
import { hasUpdateFor, lagsLogStart } from '../fetch-updates.ts'
import { FollowerProgress, readOffsetOf } from '../follower-progress.ts'
import type { FetchReply } from '../effect.ts'
import { InSyncReplicas } from '../in-sync-replicas.ts'
import type {
  AckError,
  AckWait,
  AlterPartitionResult,
  AppendRejection,
  FetchError,
  FlushReport,
  FollowerFetch,
  IsrMember,
} from '../message.ts'
import { LeaderRecoveryState } from '../partition-state.ts'
import type { PartitionState } from '../partition-state.ts'
import { effectiveMinIsr } from '../replica.ts'
import type { Replica } from '../replica.ts'

const UNKNOWN_BROKER_EPOCH = -1
/** If appends wait this long without progress, the followers are considered gone. */
const STALL_TIMEOUT_MS = 500

export class Leader {
  readonly kind = 'leader'
  readonly leaderEpoch: LeaderEpoch
  readonly isr: InSyncReplicas
  readonly #replica: Replica
  readonly #isResumed: boolean
  readonly #appendWaits = new AckWaits()
  /** DeleteRecords requests that wait for the followers to advance their log start offsets. */
  readonly #deletionWaits = new AckWaits()
  #partition: PartitionState
  #followers: FollowerProgress[] = []
  /**
   * The log's end when this leadership began; records before it may be committed. Null until a pending truncation is on
   * disk, because only then is the log's end known.
   */
  #startOffset: Offset | null = null
  #isEpochStartFlushed = false
  /** If the log was fully flushed when the epoch began, the new epoch entry is only flushed with the first append. */
  #isEpochFlushDeferred = false
  /** Whether the controller has reported that this leader was replaced. Cleared by the next metadata update. */
  #isSuperseded = false
  #nextProposalAtMs = -Infinity
  /** When appends began to wait for the high watermark, or when it last rose, if that is later. Infinity if no append waits. */
  #stalledSinceMs = Infinity
  #hasStalled = false
  /** The partition epoch in which this leader last asked to hand over its leadership. */
  #handoverRequestEpoch: number | null = null

  /** @param isResumed this replica may have led this epoch before a restart, so its old ISR proposals may still be applied */
  constructor(replica: Replica, partition: PartitionState, isResumed: boolean) {
    this.#replica = replica
    this.#partition = partition
    this.leaderEpoch = partition.leaderEpoch
    this.#isResumed = isResumed
    this.isr = new InSyncReplicas(partition, isResumed ? partition.replicas : [])
    this.#updateFollowers()
  }

  /** The log's end when this leadership began; null while the leader takes no appends yet. */
  get startOffset(): Offset | null {
    return this.#startOffset
  }

  /**
   * Whether this leader's high watermark has reached `startOffset`. Until then, a former leader may have reported a higher high
   * watermark to clients (KIP-207).
   */
  get isHighWatermarkCurrent(): boolean {
    return this.#startOffset !== null && this.#replica.log.highWatermark >= this.#startOffset
  }

  get followers(): readonly FollowerProgress[] {
    return this.#followers
  }

  /**
   * Whether both the controllers and the followers have stopped responding. Most likely another leader was elected, and
   * clients should look for it. Silent controllers alone are not enough: a leader that can still commit keeps leading.
   */
  get isLeadershipInDoubt(): boolean {
    if (shouldStepDown(this.#replica, this.#partition, this.isr)) return true
    return this.#hasStalled && this.#replica.brokers.isOwnSessionExpired()
  }

  /**
   * Whether this leader needs `tick` events, because it may have to act although no other event arrives. For example, a failed
   * ISR proposal becomes due for a retry, a follower falls behind, or a follower that waits at the log's end becomes eligible for
   * the ISR.
   */
  get wantsTick(): boolean {
    const { logEndOffset } = this.#replica.log
    const isBehind = ({ id, endOffset }: FollowerProgress): boolean =>
      endOffset < logEndOffset && this.isr.isInMaximalIsr(id)
    return this.#followers.some(isBehind) || this.wantsPromptTick
  }

  get wantsPromptTick(): boolean {
    const { log, config, nowMs } = this.#replica
    if (this.isr.hasPendingExpansion || this.#nextProposalAtMs > nowMs) return true
    if (this.#wouldEndRecovery(this.isr.confirmed)) return true
    if (!this.#appendWaits.isEmpty && this.#replica.brokers.isOwnSessionExpired()) return true
    return this.#followers.some((follower) => {
      if (this.isr.isInMaximalIsr(follower.id)) return false
      if (follower.endOffset >= log.logEndOffset) return follower.waiting !== null
      return follower.isCaughtUp(log.logEndOffset, nowMs, config.replicaLagTimeMaxMs)
    })
  }

  get #hasEnoughReplicas(): boolean {
    return this.isr.confirmed.length >= effectiveMinIsr(this.#replica.config, this.#partition)
  }

  /** The in-sync followers that hold every committed record from `offset` on. */
  readableFollowers(offset: Offset): NodeId[] {
    if (!this.isHighWatermarkCurrent) return []
    return this.#followers
      .filter(
        (one) => this.isr.isConfirmed(one.id) && this.#isBrokerEligible(one) && !this.#hasLostRecords(one),
      )
      .filter(({ logStartOffset, endOffset }) => logStartOffset <= offset && offset <= endOffset)
      .map(({ id }) => id)
  }

  onEnter(): void {
    if (!this.#replica.log.isTruncating) this.#beginEpoch()
  }

  onTruncated(): void {
    if (this.#startOffset === null) this.#beginEpoch()
  }

  onMetadata(partition: PartitionState): void {
    this.#partition = partition
    this.#isSuperseded = false
    this.#updateFollowers()
    this.#onIsrConfirmed(partition)
    this.#maybeHandOver()
  }

  onConfig(): void {
    if (!this.#replica.log.isFlushed && this.#replica.flushesBeforeAck) this.#replica.requestFlush()
    this.#completeReadyFetches()
    this.#onIsrOrMinIsrChange()
    this.#maybeHandOver()
  }

  onTick(): void {
    this.#failWaitsIfDeposed()
    this.#maybeProposeIsr()
    // A replica that was about to join the ISR may have fallen behind. The high watermark then no longer waits for it.
    this.#maybeRaiseHighWatermark()
  }

  onLeave(error: AckError): void {
    this.#failAllWaits(error)
    for (const follower of this.#followers) {
      if (follower.waiting !== null) this.#rejectFetch(follower.waiting, 'NOT_LEADER_OR_FOLLOWER')
    }
  }

  // Appends

  checkAppend(requiredAcks: number): AppendRejection | null {
    if (this.#startOffset === null || this.isLeadershipInDoubt) return 'NOT_LEADER_OR_FOLLOWER'
    return requiredAcks === -1 && !this.#hasEnoughReplicas ? 'NOT_ENOUGH_REPLICAS' : null
  }

  onAppended(endOffset: Offset, waits: readonly AckWait[]): void {
    assert(this.#startOffset !== null, 'append before the epoch began')
    const { log, nowMs } = this.#replica
    for (const follower of this.#followers) follower.beforeLeaderAppend(log.logEndOffset, nowMs)
    log.onLeaderAppend(endOffset)
    if (this.#appendWaits.isEmpty && waits.length > 0) this.#stalledSinceMs = nowMs
    for (const wait of waits) this.#appendWaits.add(wait)
    if (this.#replica.flushesBeforeAck || this.#isEpochFlushDeferred) this.#replica.requestFlush()
    this.#isEpochFlushDeferred = false
    this.#completeReadyFetches()
    if (this.#hasEnoughReplicas) this.#maybeRaiseHighWatermark()
    else this.#failAllWaits('NOT_ENOUGH_REPLICAS_AFTER_APPEND')
  }

  onFlushed(): void {
    this.#isEpochStartFlushed = this.#startOffset !== null
    this.#maybeRaiseHighWatermark()
  }

  // Fetches

  onFetch(fetch: FollowerFetch): void {
    const { log, brokers, nowMs } = this.#replica
    const follower = this.#followers.find(({ id }) => id === fetch.replicaId)
    // The follower knows of an assignment that this leader has not seen yet.
    if (follower === undefined) return this.#rejectFetch(fetch, 'UNKNOWN_LEADER_EPOCH')
    if (this.#startOffset === null) return this.#rejectFetch(fetch, 'NOT_LEADER_OR_FOLLOWER')
    if (fetch.brokerEpoch < (brokers.brokerEpoch(fetch.replicaId) ?? UNKNOWN_BROKER_EPOCH)) {
      return this.#rejectFetch(fetch, 'NOT_LEADER_OR_FOLLOWER')
    }
    if (!follower.isNewestFetch(fetch)) return
    follower.onFetchReceived(fetch)
    if (fetch.lastFetchedEpoch > log.latestEpoch) return this.#rejectFetch(fetch, 'UNKNOWN_LEADER_EPOCH')
    const end = log.findDivergence(readOffsetOf(fetch), fetch.lastFetchedEpoch)
    if (end !== null) {
      return this.#respondToFetch(fetch, { kind: 'diverging', end, logStartOffset: log.logStartOffset })
    }
    if (readOffsetOf(fetch) < log.logStartOffset) {
      return this.#respondToFetch(fetch, {
        kind: 'error',
        error: 'OFFSET_OUT_OF_RANGE',
        logStartOffset: log.logStartOffset,
      })
    }
    follower.acceptFetchOffset(fetch, log.logEndOffset, nowMs)
    this.#maybeRaiseHighWatermark()
    this.#maybeReleaseDeletions()
    if (this.#mayChangeIsr(follower)) this.#maybeProposeIsr()
    if (hasUpdateFor(this.#replica, follower, fetch) || this.#hasWaitingConsumers(follower, fetch))
      this.#respondWithRecords(follower, fetch)
    else follower.waiting = fetch
    this.#maybeHandOver()
  }

  onFlushReport(report: FlushReport): void {
    const { log, brokers, nowMs } = this.#replica
    const follower = this.#followers.find(({ id }) => id === report.replicaId)
    if (follower === undefined || report.leaderEpoch !== this.leaderEpoch) return
    if (report.brokerEpoch < (brokers.brokerEpoch(report.replicaId) ?? UNKNOWN_BROKER_EPOCH)) return
    if (!follower.applyFlushReport(report, log.logEndOffset, nowMs)) return
    this.#maybeRaiseHighWatermark()
    if (this.#mayChangeIsr(follower)) this.#maybeProposeIsr()
  }

  onFetchDropped(replicaId: NodeId, fetchId: number): void {
    const follower = this.#followers.find(({ id }) => id === replicaId)
    if (follower?.waiting?.fetchId === fetchId) follower.waiting = null
  }

  sendHighWatermark(): void {
    const { highWatermark } = this.#replica.log
    for (const follower of this.#followers) {
      const { waiting } = follower
      if (waiting !== null && follower.highWatermark < highWatermark)
        this.#respondWithRecords(follower, waiting)
    }
  }

  onLogStartAdvanced(waits: readonly AckWait[]): void {
    for (const wait of waits) this.#deletionWaits.add(wait)
    this.#completeReadyFetches()
    if (this.#hasEnoughReplicas) this.#maybeReleaseDeletions()
    else this.#failAllWaits('NOT_ENOUGH_REPLICAS_AFTER_APPEND')
  }

  /**
   * Every possible next leader must have deleted the records too, or they would reappear (KIP-107). While the ISR is
   * smaller than `min.insync.replicas`, the next leader may be a replica outside the ISR (KIP-966).
   */
  #maybeReleaseDeletions(): void {
    if (this.#deletionWaits.isEmpty || !this.#hasEnoughReplicas) return
    let start = this.#replica.log.logStartOffset
    for (const { id, logStartOffset } of this.#followers) {
      if (logStartOffset < start && this.isr.isInMaximalIsr(id)) start = logStartOffset
    }
    const waits = this.#deletionWaits.takeBelow(start)
    if (waits.length > 0) this.#replica.emit({ kind: 'release', waits })
  }

  #completeReadyFetches(): void {
    for (const follower of this.#followers) {
      const { waiting } = follower
      if (waiting !== null && hasUpdateFor(this.#replica, follower, waiting))
        this.#respondWithRecords(follower, waiting)
    }
  }

  /** Whether the follower's consumers wait for a newer high watermark. Always false until `isHighWatermarkCurrent`. */
  #hasWaitingConsumers(follower: FollowerProgress, { hasReaders = false }: FollowerFetch): boolean {
    return (
      hasReaders && follower.highWatermark < this.#replica.log.highWatermark && this.isHighWatermarkCurrent
    )
  }

  #respondWithRecords(follower: FollowerProgress, fetch: FollowerFetch): void {
    const { logStartOffset, logEndOffset, highWatermark, epochBeforeStart } = this.#replica.log
    follower.waiting = null
    follower.highWatermark = highWatermark
    follower.sentStartOffset = logStartOffset
    const offset = readOffsetOf(fetch)
    if (offset < logStartOffset)
      return this.#respondToFetch(fetch, { kind: 'error', error: 'OFFSET_OUT_OF_RANGE', logStartOffset })
    // After a restart in the same epoch, the leader's high watermark may be too low, so send none until it is current.
    // A damaged follower would conclude from a low value that it lacks no committed records.
    const sentHighWatermark = this.#isResumed && !this.isHighWatermarkCurrent ? NO_OFFSET : highWatermark
    const isCompared =
      offset === logStartOffset && epochBeforeStart >= 0 && epochBeforeStart === fetch.lastFetchedEpoch
    this.#respondToFetch(fetch, {
      kind: 'records',
      offset,
      endOffset: follower.isDiskFull ? offset : logEndOffset,
      highWatermark: sentHighWatermark,
      logStartOffset,
      hasComparedDeleted: isCompared || undefined,
      sendsProducers: (fetch.logStartOffset === NO_OFFSET && fetch.lastFetchedEpoch < 0) || undefined,
    })
  }

  #rejectFetch(fetch: FollowerFetch, error: FetchError): void {
    this.#respondToFetch(fetch, { kind: 'error', error, logStartOffset: -1 as Offset })
  }

  #respondToFetch({ replicaId, fetchId }: FollowerFetch, reply: FetchReply): void {
    this.#replica.emit({ kind: 'respond-fetch', replicaId, fetchId, reply })
  }

  // The high watermark

  #maybeRaiseHighWatermark(): void {
    const replica = this.#replica
    if (!(this.#isEpochStartFlushed || this.#isEpochFlushDeferred) || !this.#hasEnoughReplicas) return
    let end = replica.acknowledgedEndOffset
    for (const follower of this.#followers) {
      if (follower.endOffset >= end) continue
      if (this.isr.isInMaximalIsr(follower.id) || this.#isAboutToJoinIsr(follower)) end = follower.endOffset
    }
    if (!replica.raiseHighWatermark(end)) return
    const waits = this.#appendWaits.takeBelow(end)
    if (waits.length > 0) replica.emit({ kind: 'release', waits })
    this.#stalledSinceMs = this.#appendWaits.isEmpty ? Infinity : replica.nowMs
    this.#hasStalled = false
    for (const follower of this.#followers) {
      const { waiting } = follower
      if (waiting !== null && this.#hasWaitingConsumers(follower, waiting))
        this.#respondWithRecords(follower, waiting)
    }
  }

  /**
   * The high watermark also waits for a follower that is about to join the ISR. Otherwise, with only the leader in the ISR,
   * the follower could never catch up with the high watermark.
   */
  #isAboutToJoinIsr(follower: FollowerProgress): boolean {
    const { log, config, nowMs } = this.#replica
    return (
      follower.endOffset >= log.highWatermark &&
      this.#isBrokerEligible(follower) &&
      !isExcludedFromIsr(follower.id, this.#replica, this.#partition, this.isr) &&
      follower.isCaughtUp(log.logEndOffset, nowMs, config.replicaLagTimeMaxMs)
    )
  }

  /**
   * If the leader's disk is full, asks to move the leadership to an in-sync follower that has free space. If there is no such
   * follower, this replica keeps leading, to serve reads and deletions.
   */
  #maybeHandOver(): void {
    const { partitionEpoch } = this.isr
    if (this.#replica.config.isDiskFull !== true || this.#handoverRequestEpoch === partitionEpoch) return
    const hasSuccessor = this.#followers.some(
      (follower) =>
        this.isr.isConfirmed(follower.id) && !follower.isDiskFull && this.#isBrokerEligible(follower),
    )
    if (!hasSuccessor) return
    this.#handoverRequestEpoch = partitionEpoch
    this.#replica.emit({ kind: 'refuse-leadership', leaderEpoch: this.leaderEpoch, reason: 'disk-full' })
  }

  #failWaitsIfDeposed(): void {
    const { nowMs, brokers } = this.#replica
    if (this.isLeadershipInDoubt) return this.#failAllWaits('NOT_LEADER_OR_FOLLOWER')
    if (this.#followers.length === 0) return
    if (nowMs - this.#stalledSinceMs < STALL_TIMEOUT_MS || !brokers.isOwnSessionExpired()) return
    this.#hasStalled = true
    this.#failAllWaits('NOT_LEADER_OR_FOLLOWER')
  }

  #failAllWaits(error: AckError): void {
    this.#stalledSinceMs = Infinity
    const waits = [...this.#appendWaits.takeAll(), ...this.#deletionWaits.takeAll()]
    if (waits.length > 0) this.#replica.emit({ kind: 'fail', waits, error })
  }

  // The ISR

  /**
   * Handles the controller's response to an ISR proposal.
   *
   * A response that removes replicas from the ISR does not change the ISR here. The proposal stays in flight until the smaller
   * ISR arrives in the metadata log. The reason is that `min.insync.replicas` may have been raised in metadata that this broker
   * has not received yet. If the smaller ISR is below that new minimum, the removed replicas are eligible leaders, and nothing
   * may be committed without them (KIP-966).
   */
  onAlterPartitionResult(requestId: number, response: AlterPartitionResult | null): void {
    if (response?.error === 'NONE' && response.leaderEpoch === this.leaderEpoch)
      this.isr.onApplied(response.partitionEpoch)
    if (response?.error === 'NONE' && this.isr.confirmed.some((id) => !response.isr.includes(id))) return
    if (!this.isr.completeProposal(requestId)) return
    if (response !== null && response.error === 'NONE') {
      if (response.leaderEpoch !== this.leaderEpoch) return
      const { leaderRecoveryState } = response
      this.#partition = { ...this.#partition, leaderRecoveryState }
      if (!this.#onIsrConfirmed(response)) this.#delayNextProposal()
      return
    }
    this.#delayNextProposal()
    switch (response?.error) {
      case 'FENCED_LEADER_EPOCH':
      case 'NEW_LEADER_ELECTED':
      case 'UNKNOWN_TOPIC_OR_PARTITION':
        this.#isSuperseded = true
        return
      case 'INELIGIBLE_REPLICA':
        this.#proposeIsr(this.isr.confirmed)
        return
      case 'INVALID_UPDATE_VERSION':
      case 'RETRIABLE':
      case undefined:
        return
    }
  }

  #onIsrConfirmed(confirmed: { readonly isr: readonly NodeId[]; readonly partitionEpoch: number }): boolean {
    if (!this.isr.confirm(confirmed)) return false
    this.#onIsrOrMinIsrChange()
    this.#maybeProposeIsr()
    return true
  }

  #delayNextProposal(): void {
    this.#nextProposalAtMs = this.#replica.nowMs + this.#replica.config.proposalBackoffMs
  }

  #onIsrOrMinIsrChange(): void {
    if (!this.#hasEnoughReplicas) return this.#failAllWaits('NOT_ENOUGH_REPLICAS_AFTER_APPEND')
    this.#maybeRaiseHighWatermark()
    this.#maybeReleaseDeletions()
  }

  #mayChangeIsr(follower: FollowerProgress): boolean {
    if (this.isr.isConfirmed(follower.id)) return this.#hasLostRecords(follower)
    return !this.isr.hasProposalInFlight && this.#canJoinIsr(follower)
  }

  #maybeProposeIsr(): void {
    if (this.#replica.nowMs < this.#nextProposalAtMs) return
    if (this.isr.hasProposalInFlight || this.#isSuperseded || this.#startOffset === null) return
    this.#proposeIsr(this.#computeDesiredIsr())
  }

  /**
   * An earlier proposal to expand the ISR may still be applied, even if it was rejected or is no longer wanted.
   * Meanwhile the high watermark waits for its new members. To end that wait, the leader proposes the unchanged ISR.
   * This raises the partition epoch, which makes the earlier proposal invalid.
   */
  #proposeIsr(wanted: readonly NodeId[]): void {
    const endsRecovery = this.#wouldEndRecovery(wanted)
    if (this.isr.matchesConfirmed(wanted) && !endsRecovery && !this.isr.hasPendingExpansion) return
    const requestId = this.#replica.nextRequestId()
    this.isr.propose(wanted, requestId)
    this.#replica.emit({
      kind: 'alter-partition',
      requestId,
      leaderEpoch: this.leaderEpoch,
      partitionEpoch: this.isr.partitionEpoch,
      newIsr: wanted.map((id) => this.#toIsrMember(id)),
      leaderRecoveryState: endsRecovery ? LeaderRecoveryState.recovered : this.#partition.leaderRecoveryState,
    })
  }

  #wouldEndRecovery(isr: readonly NodeId[]): boolean {
    const { replicas, leaderRecoveryState } = this.#partition
    return leaderRecoveryState === LeaderRecoveryState.recovering && isr.length === replicas.length
  }

  #computeDesiredIsr(): readonly NodeId[] {
    const { id: self, log, config, nowMs } = this.#replica
    const wanted: NodeId[] = []
    for (const id of this.isr.confirmed) {
      const follower = this.#followers.find((candidate) => candidate.id === id)
      const stays =
        id === self ||
        (follower !== undefined &&
          !this.#hasLostRecords(follower) &&
          !isExcludedFromIsr(follower.id, this.#replica, this.#partition, this.isr) &&
          follower.isCaughtUp(log.logEndOffset, nowMs, config.replicaLagTimeMaxMs))
      if (stays) wanted.push(id)
    }
    for (const follower of this.#followers) {
      if (!this.isr.isConfirmed(follower.id) && this.#canJoinIsr(follower)) wanted.push(follower.id)
    }
    return wanted
  }

  /** Whether corruption has shortened the follower's log to below the high watermark. */
  #hasLostRecords({ endOffset }: FollowerProgress): boolean {
    return endOffset >= 0 && endOffset < this.#replica.log.highWatermark
  }

  /**
   * A follower may join the ISR if:
   *
   * - it has reached the high watermark and this epoch (KIP-101);
   * - its broker is alive (KIP-841) and is still the process that fetched (KIP-903);
   * - it keeps up, because otherwise it would leave the ISR again at once;
   * - it has deleted the records that the leader deleted, because as leader it would bring them back (KIP-107).
   */
  #canJoinIsr(follower: FollowerProgress): boolean {
    if (lagsLogStart(this.#replica, follower.logStartOffset, follower.reportedHighWatermark)) return false
    // Keep a follower with a full disk out, because it would leave the ISR again with the next record. The exception is
    // when the leader's disk is full too. Then no record comes, and DeleteRecords needs enough in-sync replicas.
    if (follower.isDiskFull && this.#replica.config.isDiskFull !== true) return false
    return follower.endOffset >= this.#startOffset! && this.#isAboutToJoinIsr(follower)
  }

  #isBrokerEligible(follower: FollowerProgress): boolean {
    return (
      follower.endOffset >= 0 && this.#replica.brokers.eligibleEpoch(follower.id) === follower.brokerEpoch
    )
  }

  #toIsrMember(id: NodeId): IsrMember {
    const { id: self, brokerEpoch } = this.#replica
    if (id === self) return { id, brokerEpoch }
    const follower = this.#followers.find((candidate) => candidate.id === id)
    return { id, brokerEpoch: follower?.brokerEpoch ?? UNKNOWN_BROKER_EPOCH }
  }

  // The epoch

  #beginEpoch(): void {
    const { log } = this.#replica
    // Use the log's end even if this leader continues its epoch after a restart. The checkpointed high watermark won't
    // do, because it lags behind what was committed.
    this.#startOffset = log.logEndOffset
    if (log.latestEpoch !== this.leaderEpoch) {
      const generation = log.beginEpoch(this.leaderEpoch)
      this.#replica.emit({
        kind: 'assign-epoch-start',
        generation,
        leaderEpoch: this.leaderEpoch,
        startOffset: log.logEndOffset,
      })
    }
    // An empty log needs no flush: it has no earlier epoch that a crash could bring back.
    if (log.logEndOffset === 0) this.#isEpochStartFlushed = true
    else if (log.isFlushed) this.#isEpochFlushDeferred = true
    else this.#replica.requestFlush()
    if (this.#isEpochFlushDeferred) this.#maybeRaiseHighWatermark()
    this.#maybeProposeIsr()
  }

  /**
   * Matches the followers to the assignment, keeping the progress of replicas that stay. A removed replica can't return with
   * stale progress, because its removal raises the leader epoch.
   */
  #updateFollowers(): void {
    const { id: self, nowMs } = this.#replica
    const { replicas, isr } = this.#partition
    for (const { id, waiting } of this.#followers) {
      if (!replicas.includes(id) && waiting !== null) this.#rejectFetch(waiting, 'UNKNOWN_LEADER_EPOCH')
    }
    this.#followers = replicas
      .filter((id) => id !== self)
      .map(
        (id) =>
          this.#followers.find((follower) => follower.id === id) ??
          new FollowerProgress(id, isr.includes(id) ? nowMs : -Infinity),
      )
  }
}
