/**
 * Recovers a replica's log from remote storage before the replica starts. `RecoveryNeed` says when.
 *
 *     idle → queued → verifying → verifying-skipped → downloading → idle
 *               └──→ accepting-loss ─────────────────────────────→ idle
 *
 * A failure leads through `backing-off` to `queued`, or at once to `accepting-loss`: during a wait, the object could return. A recovery
 * deletes the local records, and a follower also skips records that its leader has on disk. Remote storage may end up with the only
 * copy of both, so their objects are verified first.
 *
 * Must not know: the bytes of objects, other partitions.
 * Invariants: replication is stopped while the log is changed. A tiered log's records are dropped only after their objects were
 * found, unless the topic accepts data loss. A recovery that was replaced or closed has no effect.
 */
import { assert, backoffMs, type BackoffOptions, ObjectStoreError, unreachable } from '@millrace/base'
import type { Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { isLostObjectError, LOSS_ADVICE } from './errors.ts'
import { type OffsetRange, type PartitionView, remoteHeadOf, type ShardView } from './partition-view.ts'
import type { AttemptResult, RecoveryEffect, RecoveryEvent } from './recovery-events.ts'
import { type LogEnd, logEndOf, logEndsAt, RecoveryNeed } from './recovery-need.ts'

type Completion = AttemptResult & { readonly nowMs: number }
type Verified = Extract<Completion, { kind: 'verified' }>

interface Verifying {
  readonly name: 'verifying'
  readonly head: RemoteHead
  /** The local records that the recovery drops. */
  readonly range: OffsetRange
  readonly isLeader: boolean
}

interface VerifyingSkipped {
  readonly name: 'verifying-skipped'
  readonly head: RemoteHead
  /** The first offset that the leader has on disk and this follower lacks. */
  readonly from: Offset
  /** Whether a reassignment removes replicas that may not have read the skipped records back. */
  readonly isUnverifiedMove: boolean
}

interface Downloading {
  readonly name: 'downloading' | 'accepting-loss'
  readonly head: RemoteHead
  /** The log's end offset and its number of producers before the download. */
  readonly hadEndOffset: Offset
}

type RecoveryState = { readonly name: 'queued' | 'backing-off' } | Verifying | VerifyingSkipped | Downloading

/** One recovery, with all its attempts. */
interface Recovery {
  readonly generation: number
  /** Where the log ended when the recovery began. */
  readonly logEnd: LogEnd
  state: RecoveryState
  /** False for the first attempt of a recovery that replaces a stalled one. */
  needsPermit: boolean
  /** Whether the attempt skips lost objects. */
  isSalvaging: boolean
  /** Whether this attempt may drop a tiered log's records. */
  mayDropRecords: boolean
  /** Whether the last check found that an object of the local records is lost. */
  hasFoundLoss: boolean
  failures: number
  failingSinceMs: number | null
}

const BACKOFF: BackoffOptions = { initialMs: 250, maxMs: 5000 }
/** After this many failed attempts, a topic that accepts data loss skips the lost objects. For hangs, see `#onStallChecked`. */
const FAILURES_BEFORE_SALVAGE = 4
/** If remote storage fails for this long, a topic that accepts data loss treats its remote records as lost. */
const OUTAGE_MS_MAX = 5 * 60_000
const STALLED_MESSAGE = 'object storage does not respond: check remote.storage.endpoint and the network'
const RECOVERY_FAILED = 'a log could not be filled from object storage'
const LEADER_WAITS = '. Reads and writes wait for this replica'
const WRITES_WAIT = '. Writes with acks=all wait for this replica, unless you lower min.insync.replicas'
const BACKUPS_ADVICE = '. To go on with the records on disk, set remote.backup.enable=false for a while'
const ACCEPT_ADVICE = '. To go on without it, set unclean.leader.election.enable=true for the topic'
const ARCHIVED_ADVICE =
  '. To give up its records for good, delete the object, and set unclean.leader.election.enable=true for the topic'
const LAST_COPY_ADVICE =
  'This replica may have the last copy of its records, which `millrace log dump` prints. It is too far behind to upload them, so put the object back if you can'
const LEADER_DROPS_WARNING =
  'a leader drops its records for those in object storage: check them with `millrace backup verify`'
const UNVERIFIED_WARNING =
  'a moved replica skips records that it has not read back: run `millrace backup verify` before you replace the other replicas too'
const OFFSETS_REUSED_WARNING =
  'the leader had lost records, and goes on after those that are in object storage or deleted. Later offsets are given out again, so a group that had read further skips new records. Move it back to logEndOffset with `millrace group reset-offsets`'

export class RecoveryMachine {
  readonly #partition: PartitionView
  readonly #shard: ShardView
  readonly #need: RecoveryNeed
  #effects: RecoveryEffect[] = []
  /** Null while idle. */
  #recovery: Recovery | null = null
  #generation = 0
  #isClosed = false
  /** Why the recovery is blocked; null if nothing has failed. */
  #failure: string | null = null
  #loss: string | null = null
  /**
   * Where this follower's last recovery left its empty log, if it skipped lost objects and no fetch has succeeded since. If the
   * leader's log start offset advances meanwhile, another recovery is needed. While the log still ends here, it has nothing to lose,
   * so that recovery skips the objects at once.
   */
  #salvagedEndOffset: Offset | null = null

  constructor(partition: PartitionView, shard: ShardView) {
    this.#partition = partition
    this.#shard = shard
    this.#need = new RecoveryNeed(partition, shard)
  }

  get state(): RecoveryState['name'] | 'idle' {
    return this.#recovery?.state.name ?? 'idle'
  }

  get needsRecovery(): boolean {
    return this.#recovery === null && this.#need.mustRecover
  }

  get isUploaded(): boolean {
    return this.#need.isUploaded
  }

  /** Says why the recovery is blocked, and whether clients have to wait as a result. Null if nothing has failed. */
  get fault(): string | null {
    if (this.#failure === null) return null
    const { image, settings } = this.#partition
    const lacksReplicas = image.isr.length < Math.min(settings.minInsyncReplicas, image.replicas.length)
    const effect = !this.#need.isFollowing ? LEADER_WAITS : lacksReplicas ? WRITES_WAIT : ''
    return `the replica waits for its records from object storage: ${this.#failure}${effect}`
  }

  /** Describes a lost object that a follower's recovery has found, until the event `objects-found`. */
  get loss(): string | null {
    return this.#loss
  }

  /** Whether a recovery has found that a remote object is lost. This replica's disk may still have the records of that object. */
  get hasFoundLoss(): boolean {
    return this.#loss !== null || this.#recovery?.hasFoundLoss === true
  }

  /** Whether this recovery may still change the log. */
  isRunning(generation: number): boolean {
    return !this.#isClosed && this.#recovery?.generation === generation
  }

  handle(event: RecoveryEvent): readonly RecoveryEffect[] {
    this.#effects = []
    this.#dispatch(event)
    return this.#effects
  }

  #dispatch(event: RecoveryEvent): void {
    switch (event.kind) {
      case 'start': {
        const isSalvaging =
          this.#salvagedEndOffset === this.#partition.log.logEndOffset && this.#need.isFollowing
        if (this.needsRecovery) this.#begin({ isSalvaging, needsPermit: true })
        return
      }
      case 'fetch-response': {
        const isRejected = this.#need.rejects(event.response, event.isLeaderTiered)
        this.#need.leaderStartOffset = isRejected ? event.response.logStartOffset : null
        if (isRejected) this.#emit({ kind: 'drop-response' })
        else if (event.response.kind === 'records') this.#salvagedEndOffset = null
        return
      }
      case 'admitted':
      case 'verified':
      case 'downloaded':
      case 'failed':
        if (this.isRunning(event.generation)) return this.#onResult(this.#recovery!, event)
        return this.#emit({ kind: 'end-attempt', generation: event.generation })
      case 'backoff-ended':
        if (!this.isRunning(event.generation)) return
        assert(this.state === 'backing-off', 'no backoff was requested')
        return this.#queue(this.#recovery!)
      case 'stall-checked':
        if (this.isRunning(event.generation)) this.#onStallChecked(this.#recovery!, event.stalledMs)
        return
      case 'objects-found':
        if (this.#loss === event.loss) this.#loss = null
        return
      case 'close':
        this.#isClosed = true
        return
      default:
        return unreachable(event)
    }
  }

  #onResult(recovery: Recovery, result: Completion): void {
    const { state } = recovery
    switch (result.kind) {
      case 'admitted':
        assert(state.name === 'queued', 'no attempt was requested')
        return this.#onAdmitted(recovery)
      case 'verified':
        if (state.name === 'verifying') return this.#onOwnVerified(recovery, state, result)
        assert(state.name === 'verifying-skipped', 'no verification was requested')
        return this.#onSkippedVerified(recovery, state, result)
      case 'downloaded':
        assert(state.name === 'downloading' || state.name === 'accepting-loss', 'no download was requested')
        return this.#onDownloaded(recovery, state)
      case 'failed':
        assert(state.name !== 'queued' && state.name !== 'backing-off', 'no attempt is running')
        return this.#onFailed(recovery, result.error, result.nowMs)
      default:
        return unreachable(result)
    }
  }

  #begin(options: Pick<Recovery, 'isSalvaging' | 'needsPermit'>): void {
    const generation = ++this.#generation
    this.#recovery = {
      ...options,
      generation,
      logEnd: logEndOf(this.#partition.log),
      state: { name: 'queued' },
      mayDropRecords: false,
      hasFoundLoss: false,
      failures: 0,
      failingSinceMs: null,
    }
    this.#emit({ kind: 'watch-for-stall', generation })
    this.#queue(this.#recovery)
  }

  #queue(recovery: Recovery): void {
    const { generation, needsPermit } = recovery
    recovery.state = { name: 'queued' }
    this.#emit({ kind: 'begin-attempt', generation, needsPermit })
  }

  #onAdmitted(recovery: Recovery): void {
    if (!this.#hasWork) return this.#finish(recovery)
    recovery.isSalvaging &&= this.#acceptsLoss
    const { log } = this.#partition
    const head = this.#need.targetHead
    const range = {
      from: Math.max(head.startOffset, log.logStartOffset) as Offset,
      endOffset: log.logEndOffset,
    }
    const needsCheck = head.isTiered && !recovery.isSalvaging && range.from < range.endOffset
    recovery.mayDropRecords = !needsCheck
    if (!needsCheck) return this.#checkSkipped(recovery, head)
    const isLeader = !this.#need.isFollowing
    recovery.state = { name: 'verifying', head, range, isLeader }
    // Reading the objects back is slow, so two cases check only their sizes: this replica is the leader and producers are waiting
    // for it, or the topic accepts data loss anyway.
    this.#verify(recovery, head, range, !isLeader && !this.#acceptsLoss)
  }

  #verify({ generation }: Recovery, head: RemoteHead, range: OffsetRange, readsBack: boolean): void {
    this.#emit({
      kind: 'verify',
      generation,
      head,
      range,
      readsBack: readsBack && this.#shard.config.readsBack,
    })
  }

  #onOwnVerified(recovery: Recovery, { head, range, isLeader }: Verifying, { lost, nowMs }: Verified): void {
    const fields = { startOffset: range.from, endOffset: range.endOffset }
    recovery.hasFoundLoss = lost !== null
    recovery.mayDropRecords = lost === null || this.#acceptsLoss
    if (lost === null) {
      if (isLeader) this.#log('warn', fields, LEADER_DROPS_WARNING)
      return this.#checkSkipped(recovery, head)
    }
    const { failure, message: reason } = lost.error
    if (this.#acceptsLoss) {
      this.#log('error', { ...fields, reason }, 'the records of a lost object are dropped from this disk too')
      return this.#checkSkipped(recovery, head)
    }
    // Don't advise DeleteRecords while the leader is recovering, because no replica could serve that request.
    const advice = isLeader ? '' : '. Otherwise save the records, and delete them from the topic'
    this.#onFailed(recovery, new ObjectStoreError(failure, `${reason}. ${LAST_COPY_ADVICE}${advice}`), nowMs)
  }

  /**
   * If an object is lost but the leader still has its records on disk, a follower ends the head before that object, and fetches
   * the rest from the leader. While salvaging, all objects count as lost.
   */
  #checkSkipped(recovery: Recovery, head: RemoteHead): void {
    const { leaderStartOffset, isFollowing } = this.#need
    if (!isFollowing || leaderStartOffset === null) return this.#download(recovery, head)
    const { log, image } = this.#partition
    const { endOffset } = head
    const from = Math.max(head.startOffset, leaderStartOffset, log.logEndOffset) as Offset
    if (recovery.isSalvaging)
      return this.#download(recovery, from < endOffset ? truncateHead(head, from) : head)
    const { replicas, addingReplicas, removingReplicas } = image
    // Replicas that a reassignment removes don't verify remote objects. So if the reassignment removes all old replicas, this new
    // replica must read the objects back itself. Otherwise it only warns, because reading them back in every reassignment would
    // cost as much as replicating them.
    const isAnyKept = replicas.some((id) => !addingReplicas.includes(id) && !removingReplicas.includes(id))
    const isUnverifiedMove = isAnyKept && removingReplicas.length > 0 && from < endOffset
    recovery.state = { name: 'verifying-skipped', head, from, isUnverifiedMove }
    this.#verify(recovery, head, { from, endOffset }, !isAnyKept)
  }

  #onSkippedVerified(recovery: Recovery, state: VerifyingSkipped, { lost, nowMs }: Verified): void {
    const { head, from, isUnverifiedMove } = state
    if (isUnverifiedMove && this.#shard.config.readsBack)
      this.#log('warn', { startOffset: from, endOffset: head.endOffset }, UNVERIFIED_WARNING)
    if (lost === null) return this.#download(recovery, head)
    const { startOffset, object, error } = lost
    this.#loss = `${error.message}. \`millrace backup now --full\` uploads the leader's records again`
    const canBeginThere = object !== undefined && startOffset >= from && startOffset > head.startOffset
    if (!canBeginThere)
      return this.#onFailed(
        recovery,
        new ObjectStoreError(error.failure, `${error.message}. ${LOSS_ADVICE}`),
        nowMs,
      )
    this.#emit({ kind: 'report', error, message: 'the records of a lost object are copied from the leader' })
    this.#download(recovery, truncateHead(head, startOffset))
  }

  #download(recovery: Recovery, head: RemoteHead): void {
    const { log, replica } = this.#partition
    const { generation, isSalvaging } = recovery
    assert(replica.role === 'stopped', 'replication runs during a recovery')
    assert(recovery.mayDropRecords, 'records would be dropped although their objects were not found')
    const name = isSalvaging ? 'accepting-loss' : 'downloading'
    recovery.state = { name, head, hadEndOffset: log.logEndOffset }
    this.#emit({ kind: isSalvaging ? 'salvage' : 'download', generation, head })
  }

  #onDownloaded(recovery: Recovery, { head, hadEndOffset }: Downloading): void {
    const { log } = this.#partition
    const { logStartOffset, logEndOffset } = log
    const { isSalvaging } = recovery
    if (head.isTiered) this.#need.recoveredEnd = logEndOf(log)
    this.#salvagedEndOffset = isSalvaging && this.#need.isFollowing ? logEndOffset : null
    const fields = { hadEndOffset, logStartOffset, logEndOffset, isSalvaging }
    if (isSalvaging && head.isTiered)
      this.#log('error', fields, 'the log begins without object storage, and has forgotten its producers')
    else this.#log('info', fields, 'the log was filled from object storage')
    // A restore needs no warning, because it also rewinds the groups' committed offsets.
    if (!this.#need.isFollowing && !head.isRestored) this.#log('warn', fields, OFFSETS_REUSED_WARNING)
    this.#finish(recovery)
  }

  #onFailed(recovery: Recovery, error: Error, nowMs: number): void {
    const { generation } = recovery
    const { isTiered, isRestored } = remoteHeadOf(this.#partition)
    this.#need.hasTriedBootstrap = true
    recovery.needsPermit = true
    recovery.failures++
    recovery.failingSinceMs ??= nowMs
    const isLost = isLostObjectError(error)
    const isGone = error instanceof ObjectStoreError && nowMs - recovery.failingSinceMs >= OUTAGE_MS_MAX
    // Only tiered or restored logs may skip lost objects. A log that is merely backed up may still have those records on disk, and
    // the operator can unblock it by disabling backups.
    // A tiered log still refers to the objects that it skips. A restored log would lose an archived object's records for good.
    const maySalvage = isTiered ? isGone || isLost : isRestored && isLost && !error.isArchived
    const isDue = !recovery.isSalvaging && recovery.failures >= FAILURES_BEFORE_SALVAGE
    recovery.isSalvaging = maySalvage && isDue && this.#acceptsLoss
    const advice = !isLost ? '' : maySalvage ? ACCEPT_ADVICE : isRestored ? ARCHIVED_ADVICE : BACKUPS_ADVICE
    this.#failure = error.message + advice
    this.#emit({ kind: 'report', error, message: RECOVERY_FAILED })
    if (!this.#hasWork) return this.#finish(recovery)
    if (recovery.isSalvaging) return this.#onAdmitted(recovery)
    recovery.state = { name: 'backing-off' }
    this.#emit({ kind: 'end-attempt', generation })
    this.#emit({ kind: 'back-off', generation, delayMs: backoffMs(BACKOFF, recovery.failures) })
  }

  /** Reports a stalled recovery, and replaces it if it can finish without remote storage. */
  #onStallChecked(recovery: Recovery, stalledMs: number): void {
    if (this.#failure === STALLED_MESSAGE) this.#failure = null
    if (stalledMs === 0) return
    this.#need.hasTriedBootstrap = true
    this.#failure ??= STALLED_MESSAGE
    if (this.#failure === STALLED_MESSAGE)
      this.#emit({ kind: 'report', error: new Error(STALLED_MESSAGE), message: RECOVERY_FAILED })
    const { log } = this.#partition
    const isUntouched = logEndsAt(log, recovery.logEnd) && !log.isTruncating
    if (!isUntouched || !recovery.needsPermit) return
    const { mustRecover, targetHead } = this.#need
    const { isTiered, manifestKey } = targetHead
    const isGone = recovery.isSalvaging || stalledMs >= OUTAGE_MS_MAX
    const isSalvaging = isTiered && isGone && mustRecover && this.#acceptsLoss
    if (isSalvaging || manifestKey === '' || !mustRecover) this.#begin({ isSalvaging, needsPermit: false })
  }

  #finish({ generation }: Recovery): void {
    this.#recovery = null
    this.#failure = null
    this.#need.leaderStartOffset = null
    this.#need.hasTriedBootstrap = true
    this.#emit({ kind: 'end-attempt', generation })
    this.#emit({ kind: 'reopen' })
  }

  get #acceptsLoss(): boolean {
    return this.#partition.settings.acceptsLoss
  }

  /** A truncation that is not durable yet also counts, because it would make the replica's first append fail. */
  get #hasWork(): boolean {
    const { isTruncating, failure } = this.#partition.log
    return this.#need.mustRecover || (isTruncating && failure === null)
  }

  #log(level: 'info' | 'warn' | 'error', fields: object, message: string): void {
    this.#emit({ kind: 'log', level, fields, message })
  }

  #emit(effect: RecoveryEffect): void {
    this.#effects.push(effect)
  }
}

/**
 * Returns a copy of `head` that ends at `endOffset`. The copy omits the abort markers that a restore adds, because the follower
 * fetches those from the leader.
 */
function truncateHead(head: RemoteHead, endOffset: Offset): RemoteHead {
  assert(endOffset < head.endOffset, 'a head can only be shortened')
  return { ...head, endOffset, aborted: [], origin: null }
}
