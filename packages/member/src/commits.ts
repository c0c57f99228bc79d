/**
 * The member's commit queue. It commits the offsets of processed messages, and settles the application's `commit` calls. An
 * application that tracks its messages itself passes explicit offsets instead. An explicit offset may be lower than the last one,
 * or belong to another member's partition.
 *
 * Must not know: whether the driver commits by OffsetCommit or in a transaction.
 * Invariants: only one commit is in flight at a time, so an older offset never replaces a newer one. Only owned partitions are
 * committed automatically. Every call settles: when its offsets are stored or rejected, when one of its partitions is lost, or at
 * its deadline.
 */
import { assert, NO_LEADER_EPOCH, partitionName, type TopicPartition } from '@millrace/base'
import {
  describeStaleOffsets,
  ErrorCode,
  formatCommitMetadata,
  parseCommitMetadata,
  topicTag,
} from '@millrace/protocol'
import type { MemberIdentity, MemberFailure, StoredOffset } from './effect.ts'
import type { CommitPoint, ExplicitOffset, MemberEvent } from './event.ts'
import type { JoinProtocol } from './join-protocol.ts'
import { isRetriableCode, RetryBackoff } from './outbox.ts'
import type { Outbox } from './outbox.ts'
import { hasProgress, SEEK_POLL_MS } from './owned-partition.ts'
import type { OffsetToCommit, OwnedPartition } from './owned-partition.ts'
import { toTopicPartition } from './partitions-by-topic.ts'
import type { TopicWatch } from './topic-watch.ts'

interface PendingCommit {
  readonly commitId: number
  readonly askedAtMs: number
  /** For each partition, the commit sequence number that its `settledSequence` must reach before the call resolves. */
  readonly needs: Map<OwnedPartition, number>
  /** The explicit offsets that the application passed. A call has either these or `needs`. */
  given?: readonly (StoredOffset & Pick<ExplicitOffset, 'readTopicId'>)[]
}

type SentOffsets = ReadonlyMap<OwnedPartition, OffsetToCommit>
type ErrorCodesByPartition = ReadonlyMap<string, number>

export class Commits {
  /** See `isIdle` of the `progress` event. */
  isIdle = false
  /** The time at which the group last stored offsets of this member; null before the first commit. */
  storedAtMs: number | null = null
  /** The time since which commits have been failing, and why; null if the last commit succeeded. */
  trouble: { readonly sinceMs: number; readonly problem: MemberFailure } | null = null
  /** The owned partitions that have an offset waiting to be committed. */
  readonly due = new Set<OwnedPartition>()
  /** The partitions whose start offset may have to be committed, once it is known. */
  readonly #starting = new Set<OwnedPartition>()
  readonly #outbox: Outbox
  readonly #owned: ReadonlyMap<string, OwnedPartition>
  readonly #protocol: JoinProtocol
  readonly #topics: TopicWatch
  readonly #retry: RetryBackoff
  /** The application's pending `commit` calls, oldest first. */
  readonly #calls = new Set<PendingCommit>()
  /** `commit()` calls without an argument, held back until every pending seek has been resolved to an offset. */
  #callsAwaitingSeek: Omit<PendingCommit, 'needs'>[] = []
  #wasCommitCalled = false
  #isSending = false
  /** True once the brokers have rejected metadata with the summary of `known-topics.ts` as too long. */
  #omitsTopicSummary = false
  #nextAutoCommitAtMs: number | null = null

  constructor(
    outbox: Outbox,
    owned: ReadonlyMap<string, OwnedPartition>,
    protocol: JoinProtocol,
    topics: TopicWatch,
  ) {
    this.#outbox = outbox
    this.#owned = owned
    this.#protocol = protocol
    this.#topics = topics
    this.#retry = new RetryBackoff(outbox, 'commit offsets')
  }

  get isSettled(): boolean {
    return this.#calls.size === 0
  }

  /** The partitions whose progress is needed to handle this event; null for all. */
  partitionsToReport(nowMs: number, event: MemberEvent): TopicPartition[] | null {
    const needsAll = nowMs >= (this.#nextAutoCommitAtMs ?? 0) || this.#callsAwaitingSeek.length > 0
    if (needsAll) return null
    if (event.kind === 'commit-given') return [...this.#starting, ...event.offsets]
    if (event.kind !== 'commit') return [...this.#starting]
    return event.upTo === null || !this.#wasCommitCalled ? null : [...this.#starting, event.upTo]
  }

  /** Called when `onAssigned` has returned for the partition. */
  onReading(partition: OwnedPartition): void {
    if (partition.mustCommitStart || this.#wasCommitCalled) this.#starting.add(partition)
  }

  /** Handles the application's `commit` call. @param upTo the position to commit, or null for all delivered messages */
  requestCommit(commitId: number, upTo: CommitPoint | null): void {
    if (!this.#wasCommitCalled)
      for (const each of this.#owned.values())
        if (each.state === 'reading' || each.state === 'draining') this.#starting.add(each)
    this.#wasCommitCalled = true
    if (upTo === null && this.#isSeeking)
      return void this.#callsAwaitingSeek.push({ commitId, askedAtMs: this.#outbox.nowMs })
    const needs = new Map<OwnedPartition, number>()
    if (upTo === null) {
      for (const partition of this.#owned.values()) {
        if (!partition.isStarted) continue
        partition.requestCommit(partition.position)
        needs.set(partition, partition.scheduleCommit(false))
      }
    } else if (upTo.ending === null || upTo.ending.storedOffset < upTo.endOffset) {
      const partition = this.#findCommittablePartition(upTo)
      if (partition === undefined)
        return this.#settle(commitId, { kind: 'partition-lost', partition: toTopicPartition(upTo) })
      partition.requestCommit(upTo.endOffset)
      needs.set(partition, partition.scheduleCommit(false))
    }
    for (const [partition, sequence] of needs)
      if (sequence <= partition.settledSequence) needs.delete(partition)
    if (needs.size === 0) this.#settle(commitId, null)
    else this.#calls.add({ commitId, askedAtMs: this.#outbox.nowMs, needs })
  }

  requestExplicitCommit(commitId: number, offsets: readonly ExplicitOffset[]): void {
    if (offsets.length === 0) return this.#settle(commitId, null)
    const given = offsets.map((each) => {
      const owned = this.#owned.get(partitionName(each))
      const topicId = each.readTopicId ?? (owned?.isStarted === true ? owned.topicId : each.topicId)
      const leaderEpoch = owned?.epochAt(each.offset) ?? NO_LEADER_EPOCH
      const topic = topicTag(this.#topics.clusterId, topicId)
      // The summary would list another member's topic as missing. Without a tag, it would pass for the application's metadata.
      const known = owned && topic && this.#topics.summary?.forCommit(each.topic)
      const metadata = each.metadata ?? formatCommitMetadata({ topic, known })
      return { ...each, topicId, leaderEpoch, metadata }
    })
    this.#calls.add({ commitId, askedAtMs: this.#outbox.nowMs, needs: new Map(), given })
    this.expireExplicitCommits(null)
  }

  /**
   * Rejects the pending commits of explicit offsets that have timed out or must no longer be sent. A member without a generation
   * has lost its partitions, so sending its commit later could undo the progress of their next owner.
   * @param unreachable if set, all these commits are rejected with this failure; null to keep trying
   */
  expireExplicitCommits(unreachable: MemberFailure | null): void {
    for (const call of this.#calls) {
      if (call.given === undefined) return
      const lost = { kind: 'partition-lost', partition: toTopicPartition(call.given[0]!) } as const
      const hasNoGeneration = this.#protocol.identity.generationId < 0
      const problem = hasNoGeneration ? lost : (unreachable ?? this.checkTimeout(call.askedAtMs))
      if (problem === null) return
      this.#completeCall(call, problem)
    }
  }

  /** Cancels the backoff, so that commits rejected between two generations are retried at once. */
  onAssignment(): void {
    this.#retry.reset()
  }

  /** Rejects the `commit` calls that wait for a partition which the member no longer owns. */
  onPartitionRemoved(partition: OwnedPartition): void {
    this.due.delete(partition)
    this.#starting.delete(partition)
    for (const { commitId } of this.#callsAwaitingSeek.splice(0))
      this.#settle(commitId, { kind: 'partition-lost', partition: toTopicPartition(partition) })
    this.#rejectCalls(partition, Infinity, { kind: 'partition-lost', partition: toTopicPartition(partition) })
  }

  /** Gives up the pending commit of a partition that is about to be released. */
  abandonCommit(partition: OwnedPartition, problem: MemberFailure): void {
    if (partition.due !== null) this.#fail(partition, partition.due, problem)
  }

  /** The timeout error for a commit that began at `sinceMs`; null if it still has time. */
  checkTimeout(sinceMs: number, afterMs: number = this.#outbox.config.commitTimeoutMs): MemberFailure | null {
    if (!this.#outbox.isDueOrSetTimer(sinceMs + afterMs)) return null
    return { kind: 'timeout', what: 'commit offsets', afterMs, last: this.#retry.last }
  }

  advance(): void {
    for (const call of this.#calls) {
      const problem = this.checkTimeout(call.askedAtMs)
      if (problem === null) break
      this.#completeCall(call, problem)
    }
    this.#scheduleAutoCommits()
    if (this.#isSending || !this.#protocol.canCommit) return
    this.#dropStaleOffsets()
    // Explicit offsets are sent after the offsets that the member tracks itself, because those are always older.
    const explicitCalls = [...this.#calls].filter(({ given }) => given !== undefined)
    if (this.due.size + explicitCalls.length === 0 || !this.#retry.isDue) return
    if (this.due.size > 0) this.#sendDueOffsets(new Map([...this.due].map((each) => [each, each.due!])))
    else this.#sendExplicitOffsets(explicitCalls)
  }

  /**
   * Resumes the `commit` calls that were waiting for a seek to be resolved. Call it before releasing partitions, so that these
   * commits still cover those partitions.
   */
  resumeDeferred(): void {
    if (this.#callsAwaitingSeek.length === 0) return
    const isSeeking = this.#isSeeking
    if (isSeeking) this.#outbox.isDueOrSetTimer(this.#outbox.nowMs + SEEK_POLL_MS)
    for (const call of this.#callsAwaitingSeek.splice(0)) {
      const problem = this.checkTimeout(call.askedAtMs)
      if (!isSeeking) this.requestCommit(call.commitId, null)
      else if (problem === null) this.#callsAwaitingSeek.push(call)
      else this.#settle(call.commitId, problem)
    }
  }

  get #isSeeking(): boolean {
    return [...this.#owned.values()].some(({ isSeeking }) => isSeeking)
  }

  /**
   * Returns the partition if the member may commit `upTo`. A message may date from before the member gave the partition
   * up and got it back. It can then be committed only if no earlier message was left unfinished.
   */
  #findCommittablePartition(upTo: CommitPoint): OwnedPartition | undefined {
    const partition = this.#owned.get(partitionName(upTo))
    if (partition?.isStarted !== true) return undefined
    const { ending, endOffset } = upTo
    if (ending === null) return partition
    return ending.topicId === partition.topicId && ending.unfinishedOffset >= endOffset - 1
      ? partition
      : undefined
  }

  /**
   * Leaves out the explicit offsets whose topic was recreated after they were read. Their call still succeeds, as it would have
   * just before the deletion, which removes a topic's offsets.
   */
  #dropStaleOffsets(): void {
    const outbox = this.#outbox
    for (const call of this.#calls) {
      call.given &&= call.given.filter(({ topic, readTopicId }) => {
        if (readTopicId === undefined || !this.#topics.isRecreated(topic, readTopicId)) return true
        outbox.warn(`stale-offsets:${readTopicId}`, describeStaleOffsets(outbox.config.group, topic))
        return false
      })
      if (call.given?.length === 0) this.#completeCall(call, null)
    }
  }

  #scheduleAutoCommits(): void {
    const outbox = this.#outbox
    const { commit, commitIntervalMs } = outbox.config
    this.#nextAutoCommitAtMs ??= outbox.nowMs + commitIntervalMs
    const isAutoCommitDue = outbox.nowMs >= this.#nextAutoCommitAtMs
    if (isAutoCommitDue) this.#nextAutoCommitAtMs = outbox.nowMs + commitIntervalMs
    if (!this.isIdle) outbox.isDueOrSetTimer(this.#nextAutoCommitAtMs)
    for (const partition of isAutoCommitDue ? this.#owned.values() : this.#starting) {
      if (partition.state !== 'reading' && partition.state !== 'draining') continue
      // Commit the start offset only if the application has called `commit`. With `from: 'latest'`, an application that
      // never commits expects to start at the end each time.
      if (this.#wasCommitCalled) partition.requestStartCommit()
      const isStart = partition.mustCommitStart && partition.position >= 0
      if (isStart) partition.mustCommitStart = false
      if (isStart && commit === 'manual') partition.requestCommit(0)
      if (partition.position >= 0) this.#starting.delete(partition)
      if (isAutoCommitDue || isStart) partition.scheduleCommit(commit === 'processed')
    }
  }

  #sendDueOffsets(sent: SentOffsets): void {
    const offsets = [...sent].map(([owned, { offset, leaderEpoch, metadata: fields, sequence }]) => {
      assert(owned.isStarted, 'a commit names a partition that the member does not read')
      assert(sequence > owned.settledSequence, 'an older commit would replace a newer one')
      const metadata = formatCommitMetadata({
        ...fields,
        ...this.#topics.commitFieldsOf(owned),
        since: owned.sinceOffset,
      })
      return { ...toTopicPartition(owned), topicId: owned.topicId, offset, leaderEpoch, metadata }
    })
    this.#send(
      offsets,
      (errorCodes, sentAs) => this.#onDueOffsetsResponse(sent, errorCodes, sentAs),
      (problem) => sent.forEach((due, partition) => this.#fail(partition, due, problem)),
    )
  }

  /** Sends the explicit offsets of all waiting calls in one commit. For each partition, the latest call wins. */
  #sendExplicitOffsets(calls: readonly PendingCommit[]): void {
    const latest = new Map(calls.flatMap(({ given }) => given!).map((each) => [partitionName(each), each]))
    this.#send(
      [...latest.values()],
      (errorCodes, sentAs) => this.#onExplicitOffsetsResponse(calls, errorCodes, sentAs),
      (problem) => calls.forEach((call) => this.#completeCall(call, problem)),
    )
  }

  /** @param onFailed called for a failure that no retry would fix */
  #send(
    offsets: readonly StoredOffset[],
    onResponse: (errorCodes: ErrorCodesByPartition, sentAs: MemberIdentity) => void,
    onFailed: (problem: MemberFailure) => void,
  ): void {
    assert(!this.#isSending, 'two commits are in flight')
    const sent = this.#omitsTopicSummary ? offsets.map(withoutTopicSummary) : offsets
    const commit = { group: this.#outbox.config.group, ...this.#protocol.identity, offsets: sent }
    this.#isSending = true
    this.#outbox.commit(commit, {
      onResponse: (errorCodes) => {
        this.#isSending = false
        const tooLong = sent.filter((_, at) => errorCodes[at] === ErrorCode.OFFSET_METADATA_TOO_LARGE)
        // The offsets stay pending, so they are sent again.
        if (this.#maybeOmitTopicSummary(tooLong)) return
        onResponse(new Map(offsets.map((each, at) => [partitionName(each), errorCodes[at]!])), commit)
      },
      onFailure: (problem, isRetriable) => {
        this.#isSending = false
        if (isRetriable) this.#scheduleRetry(problem)
        else onFailed(problem)
      },
    })
  }

  /**
   * The summary is given up only if a commit is too long even without its progress. Losing the progress repeats messages, but
   * losing the summary can skip them.
   * @returns whether later commits now leave it out
   */
  #maybeOmitTopicSummary(rejected: readonly StoredOffset[]): boolean {
    const metadata = rejected.map((each) => parseCommitMetadata(each.metadata))
    if (metadata.every((fields) => fields.known === undefined || hasProgress(fields))) return false
    const message = `group ${this.#outbox.config.group} can't store its list of topics in the commit metadata, so a member that starts later may skip the first records of a new topic or partition: raise the brokers' offset.metadata.max.bytes to its default of 4096`
    this.#outbox.warn('summary-too-long', message)
    this.#omitsTopicSummary = true
    return true
  }

  #onExplicitOffsetsResponse(
    calls: readonly PendingCommit[],
    errorCodes: ErrorCodesByPartition,
    sentAs: MemberIdentity,
  ): void {
    this.#dropStaleOffsets()
    for (const call of calls) {
      if (call.given!.length === 0) continue
      const rejected = call.given!.find((each) => errorCodes.get(partitionName(each)) !== ErrorCode.NONE)
      if (rejected === undefined) {
        this.#onStored(
          call.given!.map((each) => ({ ...toTopicPartition(each), offset: each.offset })),
          true,
        )
        this.#completeCall(call, null)
        continue
      }
      const { problem, isTransient } = this.#classifyError(
        rejected,
        errorCodes.get(partitionName(rejected))!,
        sentAs,
      )
      // Retry the failed `commit` call together with all later calls. If it were retried alone, its offsets could overwrite the
      // newer offsets of those calls.
      if (isTransient) return this.#scheduleRetry(problem)
      this.#completeCall(call, problem)
    }
    this.#retry.reset()
  }

  #onDueOffsetsResponse(sent: SentOffsets, errorCodes: ErrorCodesByPartition, sentAs: MemberIdentity): void {
    const stored = []
    let transientProblem: MemberFailure | null = null
    for (const [partition, due] of sent) {
      const errorCode = errorCodes.get(partitionName(partition))!
      if (errorCode === ErrorCode.NONE) {
        partition.onCommitSettled(due, true)
        stored.push({ ...toTopicPartition(partition), offset: due.offset })
      } else if (errorCode === ErrorCode.OFFSET_METADATA_TOO_LARGE && partition.shortenMetadata(due)) {
        const message = `group ${this.#outbox.config.group} can't store its finished messages in the commit metadata, so a handover may repeat them: raise the brokers' offset.metadata.max.bytes to its default of 4096`
        this.#outbox.warn('note-too-long', message)
      } else if (partition.state !== 'gone') {
        const { problem, isTransient } = this.#classifyError(partition, errorCode, sentAs)
        if (isTransient) transientProblem = problem
        else this.#fail(partition, due, problem)
      }
    }
    if (transientProblem === null) this.#retry.reset()
    else this.#scheduleRetry(transientProblem)
    if (stored.length === 0) return
    this.#onStored(stored, stored.length === sent.size)
    this.#resolveCalls()
  }

  #onStored(
    offsets: readonly Pick<StoredOffset, 'topic' | 'partition' | 'offset'>[],
    isFullyStored: boolean,
  ): void {
    this.storedAtMs = this.#outbox.nowMs
    this.#outbox.emitNotice({ name: 'commit', offsets })
    if (!isFullyStored || this.trouble === null) return
    this.trouble = null
    this.#outbox.clearWarning('commit')
  }

  #classifyError(
    rejected: StoredOffset | OwnedPartition,
    errorCode: number,
    sentAs: MemberIdentity,
  ): { readonly problem: MemberFailure; readonly isTransient: boolean } {
    const { topic, topicId } = rejected
    const problem = this.#outbox.handleErrorCode(
      errorCode,
      `commit the offset of ${partitionName(rejected)}`,
      topic,
    )
    if (this.#protocol.onCommitRejected(errorCode, sentAs)) return { problem, isTransient: true }
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && errorCode !== ErrorCode.UNKNOWN_TOPIC_ID)
      return { problem, isTransient: isRetriableCode(errorCode) }
    // Either the topic was deleted, or the coordinator has not heard of it yet.
    this.#topics.refreshSoon()
    return {
      problem,
      isTransient: this.#topics.exists(rejected) && !this.#topics.isRecreated(topic, topicId),
    }
  }

  #scheduleRetry(problem: MemberFailure): void {
    this.trouble = { sinceMs: this.trouble?.sinceMs ?? this.#outbox.nowMs, problem }
    this.#retry.onFailure(problem)
  }

  #fail(partition: OwnedPartition, due: OffsetToCommit, problem: MemberFailure): void {
    const outbox = this.#outbox
    partition.onCommitSettled(due, false)
    // If the partition is being released or was deleted, report it as lost. Any other error would suggest that the
    // member still has the partition.
    const isGone = partition.state === 'releasing' || !this.#topics.exists(partition)
    const lost: MemberFailure = {
      kind: 'partition-lost',
      partition: toTopicPartition(partition),
      cause: problem,
    }
    if (this.#rejectCalls(partition, due.sequence, isGone ? lost : problem)) return
    outbox.emitNotice({ name: 'commit-error', problem })
    if (!this.#topics.exists(partition)) return
    this.trouble = { sinceMs: this.trouble?.sinceMs ?? outbox.nowMs, problem }
    const message = `group ${outbox.config.group} could not commit offsets, so their messages may come again`
    outbox.warn('commit', message, problem)
  }

  #resolveCalls(): void {
    for (const call of this.#calls) {
      for (const [partition, sequence] of call.needs)
        if (sequence <= partition.settledSequence) call.needs.delete(partition)
      if (call.needs.size === 0 && call.given === undefined) this.#completeCall(call, null)
    }
  }

  /** Rejects the calls that wait for this partition's commits up to `lastSequence`. @returns whether there were any */
  #rejectCalls(partition: OwnedPartition, lastSequence: number, problem: MemberFailure): boolean {
    let hasRejected = false
    for (const call of this.#calls) {
      const sequence = call.needs.get(partition)
      if (sequence === undefined || sequence > lastSequence) continue
      this.#completeCall(call, problem)
      hasRejected = true
    }
    return hasRejected
  }

  /** Resolves or rejects a `commit` call, unless it was already settled while its request was in flight. */
  #completeCall(call: PendingCommit, problem: MemberFailure | null): void {
    if (this.#calls.delete(call)) this.#settle(call.commitId, problem)
  }

  #settle(commitId: number, problem: MemberFailure | null): void {
    const cause = problem?.kind === 'partition-lost' ? (problem.cause ?? problem) : problem
    if (cause !== null) this.#outbox.emitNotice({ name: 'commit-error', problem: cause })
    this.#outbox.emit({ kind: 'settle', commitId, problem })
  }
}

function withoutTopicSummary(offset: StoredOffset): StoredOffset {
  const fields = parseCommitMetadata(offset.metadata)
  return fields.known === undefined
    ? offset
    : { ...offset, metadata: formatCommitMetadata({ ...fields, known: undefined }) }
}
