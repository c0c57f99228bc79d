/**
 * Drives the coordinator of one partition: loads a core when this replica becomes leader, and carries out the core's
 * effects on the log.
 *
 * Owns: one core per leader epoch, and the pending requests. Must not know: the kind of coordinator, routes, connections.
 * Invariants: the core gets one event at a time. A response leaves once its records are committed, or else with an error.
 * Each request is answered exactly once, also when the leadership ends.
 */
import { expiryMs, AssertionError, LogLimiter, type Offset, type PrincipalUsage } from '@millrace/base'
import { settledMs } from '@millrace/base'
import { RESTORE_EPOCHS_SKIPPED } from '@millrace/metadata'
import { epochAt } from '@millrace/tiering'
import type { CoreEffect, TransactionMarker } from '@millrace/coordinator'
import type { CommitWaiter, Deadline, Partition, PartitionObserver } from '@millrace/partition'
import { EncodeError, ErrorCode, DeferredResponse } from '@millrace/protocol'
import type { CoordinatorDependencies, CoordinatorKind, CoordinatorTypes } from './coordinator-kind.ts'
import type { Core, EffectOf, EventOf } from './coordinator-kind.ts'
import { CoordinatorLoad } from './coordinator-load.ts'
import { type LoadedSlice, encodeRecordBatches } from './coordinator-records.ts'
import { retryingCommitWaiter, type TaskOwner } from '../../transactions/coordinator-task.ts'
import { verifyTransactionalCall } from './transactional-calls.ts'

interface WaitingRequest<T extends CoordinatorTypes> {
  readonly call: T['call']
  readonly answer: DeferredResponse<T['response']>
  readonly sinceMonoMs: number
}

type AppendEffect<T extends CoordinatorTypes> = Extract<
  CoreEffect<T['response'], T['record']>,
  { readonly kind: 'append' }
>

/** Backoff before a failed load is retried. By then the disk may have recovered, or compaction removed the corruption. */
const RELOAD_PAUSE_MS = 10_000
/** Delay before the coordinator is reloaded after its state machine has thrown. */
const RECOVERY_PAUSE_MS = 100
const WARNING_INTERVAL_MS = 60_000

export class PartitionCoordinator<T extends CoordinatorTypes> implements PartitionObserver {
  readonly #kind: CoordinatorKind<T>
  readonly #dependencies: CoordinatorDependencies
  readonly #waiting = new Map<number, WaitingRequest<T>>()
  readonly #partition: Partition
  #isLeader = false
  #core: Core<T> | null = null
  #load: CoordinatorLoad<T['record']> | null = null
  /** The requests that wait for the end of the load; null once the log is loaded. */
  #deferredRequestIds: number[] | null = null
  #loadedEndOffset = 0
  /** Counts tasks recovered from the log that have not started yet. An earlier leader may have partly completed them. */
  #unstartedRecoveredTasks = 0
  #nextRequestId = 0
  #timer: Deadline | null = null
  /** Waiters for the batch that is being appended. */
  #batchWaiters: CommitWaiter[] | null = null
  #isAppending = false
  #mustResign = false
  readonly #logLimiter = new LogLimiter(WARNING_INTERVAL_MS)

  constructor(partition: Partition, kind: CoordinatorKind<T>, dependencies: CoordinatorDependencies) {
    this.#partition = partition
    this.#kind = kind
    this.#dependencies = dependencies
  }

  get isActive(): boolean {
    return this.#core !== null
  }

  /** The partition and its state machine. Null until the log is loaded and committed, and all recovered tasks have started. */
  get settled(): { readonly partition: Partition; readonly core: object } | null {
    const partition = this.#partition
    const isCommitted = this.#deferredRequestIds === null && partition.highWatermark >= this.#loadedEndOffset
    const isSettled = isCommitted && this.#unstartedRecoveredTasks === 0
    return this.#core !== null && isSettled ? { partition, core: this.#core } : null
  }

  get logBytes(): number {
    return this.#partition.log.sizeBytes
  }

  get usage(): PrincipalUsage | undefined {
    return this.#core?.usage
  }

  get idleUsage(): PrincipalUsage | undefined {
    return this.#core?.idleUsage
  }

  /** The core's readable state; null while this coordinator is not active. */
  get view(): T['view'] | null {
    return this.#core
  }

  onLeadershipGained(): void {
    this.#isLeader = true
    this.#startLoad()
  }

  onLeadershipLost(): void {
    // During an append, resign only afterwards: the core must first learn the append's outcome.
    if (this.#isAppending) this.#mustResign = true
    else this.#resign()
  }

  handleCall(call: T['call']): DeferredResponse<T['response']> {
    if (this.#core === null) return notCoordinatorResponse(this.#kind, call.request)
    const answer = new DeferredResponse<T['response']>()
    const requestId = this.#nextRequestId++
    this.#waiting.set(requestId, { call, answer, sinceMonoMs: this.#dependencies.clock.monoMs() })
    const { transactions } = this.#kind
    if (transactions === undefined) this.#dispatch(requestId)
    else if (this.#deferredRequestIds === null) {
      verifyTransactionalCall(transactions, this.#partition, call, (errorCode) =>
        this.#dispatch(requestId, errorCode),
      )
    } else if (transactions.isMarker(call)) this.#deferredRequestIds.push(requestId)
    else this.#dispatch(requestId)
    return answer
  }

  /** Gives a request to the core, or rejects it. Does nothing if the request was rejected while it waited. */
  #dispatch(requestId: number, errorCode: ErrorCode = ErrorCode.NONE): void {
    const call = this.#waiting.get(requestId)?.call
    if (call === undefined) return
    if (errorCode !== ErrorCode.NONE) this.#reject(requestId, errorCode)
    // Reject if another broker may be the leader: a response from stale state, even an error, could be fatal to the client.
    else if (this.#dependencies.mayHaveNewLeader(this.#partition, this.#kind.proofFor?.(call.request.api)))
      this.#reject(requestId, ErrorCode.COORDINATOR_NOT_AVAILABLE)
    else if (this.#core !== null && this.#kind.admits?.(call, this.#core) === false)
      this.#reject(requestId, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    else this.#step({ kind: 'request', requestId, ...(this.#kind.completeCall?.(call) ?? call) })
  }

  onConnectionClosed(connectionId: number): void {
    let unansweredMs = 0
    // Respond even though the client is gone, because a shard that forwarded the request would otherwise keep waiting.
    for (const [requestId, { call, sinceMonoMs }] of this.#waiting) {
      if (call.requester.connectionId !== connectionId) continue
      unansweredMs = Math.max(unansweredMs, this.#dependencies.clock.monoMs() - sinceMonoMs)
      this.#reject(requestId, ErrorCode.NOT_COORDINATOR)
    }
    this.#step({ kind: 'connection-closed', connectionId, unansweredMs })
  }

  /** Passes a kind-specific event to the core. Never call it while a core is handling an event. */
  tell(event: T['outcome']): void {
    this.#step(event)
  }

  onTopicsChanged(): void {
    this.#step({ kind: 'metadata', topics: this.#dependencies.topics() })
  }

  /** Rejects all pending requests. */
  close(): void {
    this.#resign()
  }

  #startLoad(): void {
    const { topics, deadlines, clock, pool, logger } = this.#dependencies
    const partition = this.#partition
    const core = this.#kind.newCore(topics())
    this.#core = core
    this.#deferredRequestIds = []
    this.#loadedEndOffset = partition.log.logEndOffset
    this.#unstartedRecoveredTasks = 0
    this.#load = new CoordinatorLoad({
      partition,
      codec: this.#kind.codec,
      pool,
      clock,
      deadlines,
      onRecords: (slice, isLast) => this.#onLoaded(slice, isLast),
      onFailed: (reason) => {
        const { topic, index } = partition
        logger.error(
          { topic, partition: index, reason },
          `${this.#kind.noun}s could not be loaded, and are tried again. If this lasts, look for corruption: millrace cluster health`,
        )
        this.#setTimer(clock.monoMs() + RELOAD_PAUSE_MS, () => this.#reload())
      },
    })
    this.#load.start()
  }

  #onLoaded(slice: LoadedSlice<T['record']>, isLast: boolean): void {
    const deferred = this.#deferredRequestIds ?? []
    if (isLast) this.#deferredRequestIds = null
    this.#step({ kind: 'loaded', ...slice, isLast, isRestored: isLast && isFreshlyRestored(this.#partition) })
    if (!isLast) return
    for (const requestId of deferred) this.#dispatch(requestId)
    this.#dependencies.onLoaded?.()
  }

  #reload(): void {
    this.#unload()
    this.#startLoad()
  }

  #resign(): void {
    this.#mustResign = false
    this.#isLeader = false
    this.#step({ kind: 'resign' })
    this.#unload()
  }

  #unload(): void {
    this.#load?.stop()
    this.#load = null
    this.#core = null
    this.#setTimer(null)
    for (const requestId of this.#waiting.keys()) this.#reject(requestId, ErrorCode.NOT_COORDINATOR)
  }

  #step(event: EventOf<T>): void {
    const core = this.#core
    if (core === null) return
    const { clock } = this.#dependencies
    const now = {
      monoMs: clock.monoMs(),
      wallMs: clock.wallMs(),
      expiryMs: expiryMs(clock),
      settledMs: settledMs(clock),
    }
    try {
      for (const effect of core.step(now, event)) {
        this.#runEffect(effect)
        // The core was replaced: drop the old core's remaining effects.
        if (this.#core !== core) return
      }
    } catch (error) {
      if (this.#core === core) this.#recover(error, event)
      if (error instanceof AssertionError || this.#core !== null) throw error
    }
  }

  /** Reloads the coordinator after an exception, which may have left its state half changed. Clients get a retriable error. */
  #recover(error: unknown, { kind }: EventOf<T>): void {
    const { clock, logger } = this.#dependencies
    logger.error(
      { partition: this.#partition.index, event: kind, error },
      `a ${this.#kind.noun} coordinator failed and is loaded again`,
    )
    this.#unload()
    if (!this.#isLeader) return
    this.#setTimer(clock.monoMs() + (kind === 'loaded' ? RELOAD_PAUSE_MS : RECOVERY_PAUSE_MS), () =>
      this.#reload(),
    )
  }

  #runEffect(effect: EffectOf<T>): void {
    switch (effect.kind) {
      case 'append':
        return this.#append(effect)
      case 'append-marker':
        return this.#appendMarker(effect.marker)
      case 'respond':
        return this.#respondWhenCommitted(effect.requestId, effect.response, effect.committedOffset)
      case 'task':
        return this.#startTask(effect)
      case 'timer':
        return this.#setTimer(effect.atMonoMs)
      case 'reload':
        // Rebuild the state from the log, unless the leadership is about to end.
        if (!this.#mustResign) this.#reload()
    }
  }

  #append(effect: AppendEffect<T>): void {
    const batches = this.#encode(effect)
    if (typeof batches === 'number')
      return this.#step({ kind: 'append-failed', errorCode: batches, isRefused: true })
    this.#whileAppending(() => {
      for (const [i, batch] of batches.entries()) {
        const isLast = i === batches.length - 1
        const failure = this.#partition.own.append(batch, (endOffset) =>
          isLast ? this.#onAppended(endOffset) : [],
        )
        if (failure === null) continue
        // Only a failure of the first batch leaves the log unchanged (`isRefused`). After a later batch fails, part of
        // the write is in the log, and the core has to load the log again.
        this.#step({
          kind: 'append-failed',
          errorCode: failure.errorCode,
          isRefused: failure.isRefused && i === 0,
        })
        break
      }
    })
  }

  #appendMarker(marker: TransactionMarker): void {
    this.#whileAppending(() => {
      const failure = this.#partition.own.appendMarker(marker, (endOffset) => this.#onAppended(endOffset))
      if (failure !== null) this.#step({ kind: 'append-failed', ...failure })
    })
  }

  #whileAppending(append: () => void): void {
    this.#isAppending = true
    try {
      append()
    } finally {
      this.#isAppending = false
      this.#batchWaiters = null
      if (this.#mustResign) this.#resign()
    }
  }

  #onAppended(endOffset: Offset): CommitWaiter[] {
    const waiters: CommitWaiter[] = []
    this.#batchWaiters = waiters
    this.#step({ kind: 'appended', endOffset })
    this.#batchWaiters = null
    return waiters
  }

  /** @returns the batches, or why the records can't be written */
  #encode({ records, isAtomic = false, producer }: AppendEffect<T>): Buffer[] | ErrorCode {
    const { maxBatchBytes, topic } = this.#partition
    const { codec, noun } = this.#kind
    try {
      const batches = encodeRecordBatches(codec, records, this.#dependencies.clock.wallMs(), {
        maxBatchBytes,
        isAtomic,
        producer,
      })
      if (batches !== null) return batches
      this.#warnRateLimited(
        records,
        { maxBatchBytes },
        `a ${noun}'s write is too large: raise max.message.bytes of ${topic}`,
      )
      return ErrorCode.MESSAGE_TOO_LARGE
    } catch (error) {
      // Flexible request versions allow longer strings than the record format can encode.
      if (!(error instanceof EncodeError)) throw error
      this.#warnRateLimited(records, { error }, `a ${noun}'s write has a value that its record can't hold`)
      return ErrorCode.UNKNOWN_SERVER_ERROR
    }
  }

  /** Logs the warning at most once a minute, because clients keep retrying the failed write. */
  #warnRateLimited(records: readonly T['record'][], fields: object, message: string): void {
    const { clock, logger } = this.#dependencies
    if (!this.#logLimiter.shouldLog(clock.monoMs())) return
    logger.warn({ ...this.#kind.codec.describe(records[0]!), records: records.length, ...fields }, message)
  }

  #respondWhenCommitted(requestId: number, response: T['response'], committedOffset: Offset): void {
    const partition = this.#partition
    if (!this.#isLeader || committedOffset <= partition.highWatermark)
      return this.#sendResponse(requestId, response)
    const { deadlines } = this.#dependencies
    const fail = (errorCode: ErrorCode): void => {
      const api = this.#waiting.get(requestId)?.call.request.api
      if (api !== undefined) this.#reject(requestId, this.#kind.mapCommitError(api, errorCode))
    }
    const deadline = deadlines.after(this.#kind.commitTimeoutMs, () => fail(ErrorCode.REQUEST_TIMED_OUT))
    const waiter: CommitWaiter = {
      succeed: () => {
        deadlines.cancel(deadline)
        this.#sendResponse(requestId, response)
      },
      fail: (errorCode) => {
        deadlines.cancel(deadline)
        fail(errorCode)
      },
    }
    this.#whenCommitted(waiter)
  }

  #startTask(task: T['task']): void {
    const partition = this.#partition
    const core = this.#core
    const owner: TaskOwner<T['outcome']> = {
      coordinatorEpoch: partition.replica.leaderEpoch,
      hasEnded: () => this.#core !== core,
      mayBeReplaced: () => this.#dependencies.mayHaveNewLeader(partition),
      report: (outcome) => {
        if (this.#core === core) this.#step(outcome)
      },
    }
    const isRecovered = task.committedOffset <= this.#loadedEndOffset
    if (isRecovered) this.#unstartedRecoveredTasks++
    const start = (): void => {
      if (isRecovered) this.#unstartedRecoveredTasks--
      this.#kind.runTask!(task, owner)
    }
    if (task.committedOffset <= partition.highWatermark) start()
    else this.#whenCommitted(retryingCommitWaiter(partition, this.#dependencies.deadlines, owner, start))
  }

  #whenCommitted(waiter: CommitWaiter): void {
    if (this.#batchWaiters === null) this.#partition.own.whenCommitted(waiter)
    else this.#batchWaiters.push(waiter)
  }

  #reject(requestId: number, errorCode: ErrorCode): void {
    this.#sendResponse(
      requestId,
      this.#kind.errorResponse(this.#waiting.get(requestId)!.call.request, errorCode),
    )
  }

  /** Does nothing if the request already has a response, after a timeout or a closed connection. */
  #sendResponse(requestId: number, response: T['response']): void {
    const waiting = this.#waiting.get(requestId)
    this.#waiting.delete(requestId)
    waiting?.answer.complete(response)
  }

  #setTimer(atMonoMs: number | null, onDue = (): void => this.#step({ kind: 'timer' })): void {
    const { deadlines, clock } = this.#dependencies
    if (this.#timer !== null) deadlines.cancel(this.#timer)
    this.#timer = atMonoMs === null ? null : deadlines.after(Math.max(0, atMonoMs - clock.monoMs()), onDue)
  }
}

export function notCoordinatorResponse<T extends CoordinatorTypes>(
  kind: CoordinatorKind<T>,
  request: T['call']['request'],
): DeferredResponse<T['response']> {
  const answer = new DeferredResponse<T['response']>()
  answer.complete(kind.errorResponse(request, ErrorCode.NOT_COORDINATOR))
  return answer
}

/**
 * Whether the log was restored from a backup and has not been written to since. Only a restore raises the leader epoch this far
 * above the epoch of the last record.
 */
function isFreshlyRestored({ log, leaderEpoch }: Partition): boolean {
  return leaderEpoch - epochAt(log, log.logEndOffset - 1) >= RESTORE_EPOCHS_SKIPPED
}
