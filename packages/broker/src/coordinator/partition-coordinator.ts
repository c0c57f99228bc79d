/**
 * Drives the group coordinator of one partition of `__consumer_offsets`: loads a core when this replica becomes leader, and
 * carries out the core's effects on the log.
 *
 * Owns: one core per leader epoch, and the pending requests. Must not know: groups, routes, connections.
 * Invariants: the core gets one event at a time. A response leaves once its records are committed, or else with an error.
 * Each request is answered exactly once, also when the leadership ends.
 */
import { AssertionError, BufferPool, type Clock, type Logger, type Offset } from '@millrace/base'
import {
  type CoordinatorEffect,
  coordinatorError,
  type CoordinatorEvent,
  type GroupRequest,
  type GroupResponse,
  refusal,
  type Requester,
  type StoredGroup,
  type TopicsView,
} from '@millrace/coordinator'
import type { CommitWaiter, Deadline, Deadlines, PartitionObserver, Partition } from '@millrace/partition'
import { type CoordinatorRecord, EncodeError, ErrorCode, LateAnswer } from '@millrace/protocol'
import { CoordinatorLoad } from './coordinator-load.ts'
import { recordBatchesOf } from './coordinator-records.ts'

/** The pure core, implemented by `@millrace/coordinator`. */
export interface GroupCore {
  /** Estimated memory of its groups, members and offsets. */
  readonly bytes?: number
  /** The groups as stored in the log; none before it is loaded. */
  groups?(): Iterable<StoredGroup>
  step(
    now: { readonly monoMs: number; readonly wallMs: number },
    event: CoordinatorEvent,
  ): readonly CoordinatorEffect[]
}

/** What all coordinators of a shard share. */
export interface CoordinatorDependencies {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly pool: BufferPool
  /** `offsets.commit.timeout.ms`: how long an answer waits for the other replicas. */
  readonly commitTimeoutMs: number
  newCore(topics: TopicsView, shardFill: () => number): GroupCore
  topics(): TopicsView
}

interface WaitingRequest {
  readonly request: GroupRequest
  readonly connectionId: number
  readonly answer: LateAnswer<GroupResponse>
}

/** A failed load is retried after this pause: the disk may have recovered, or compaction may have removed the damage. */
const RELOAD_PAUSE_MS = 10_000
/** Pause before a core that has thrown is replaced. */
const RECOVERY_PAUSE_MS = 100
const WARNING_PAUSE_MS = 60_000

export class PartitionCoordinator implements PartitionObserver {
  readonly #dependencies: CoordinatorDependencies
  readonly #waiting = new Map<number, WaitingRequest>()
  readonly #partition: Partition
  #isLed = false
  #core: GroupCore | null = null
  #load: CoordinatorLoad | null = null
  #nextRequestId = 0
  #timer: Deadline | null = null
  /** Waiters for the batch that is being appended. */
  #batchWaiters: CommitWaiter[] | null = null
  #isAppending = false
  #isToResign = false
  #warnedAtMonoMs = -Infinity
  readonly #shardFill: () => number

  /** @param shardFill how full the budget of the shard's coordinators is, as a fraction */
  constructor(partition: Partition, dependencies: CoordinatorDependencies, shardFill = (): number => 0) {
    this.#partition = partition
    this.#shardFill = shardFill
    this.#dependencies = dependencies
  }

  get isActive(): boolean {
    return this.#core !== null
  }

  get stateBytes(): number {
    return this.#core?.bytes ?? 0
  }

  /** The groups that it coordinates now. */
  groups(): Iterable<StoredGroup> {
    return this.#core?.groups?.() ?? []
  }

  onLed(): void {
    this.#isLed = true
    this.#begin()
  }

  onLedNoMore(): void {
    // The core must first learn the outcome of its append.
    if (this.#isAppending) this.#isToResign = true
    else this.#resign()
  }

  /** @param memberUuid see `CoordinatorEvent` */
  ask(request: GroupRequest, requester: Requester, memberUuid: string): LateAnswer<GroupResponse> {
    const answer = new LateAnswer<GroupResponse>()
    if (this.#core === null) {
      answer.give(refusal(request, ErrorCode.NOT_COORDINATOR))
      return answer
    }
    const requestId = this.#nextRequestId++
    this.#waiting.set(requestId, { request, connectionId: requester.connectionId, answer })
    this.#step({ kind: 'request', requestId, request, requester, memberUuid })
    return answer
  }

  onConnectionClosed(connectionId: number): void {
    // The client is gone, but another shard may be waiting for these responses.
    for (const [requestId, { request, connectionId: askedBy }] of this.#waiting) {
      if (askedBy === connectionId) this.#answer(requestId, refusal(request, ErrorCode.NOT_COORDINATOR))
    }
    this.#step({ kind: 'connection-closed', connectionId })
  }

  onTopicsChanged(): void {
    this.#step({ kind: 'metadata', topics: this.#dependencies.topics() })
  }

  /** The shard is about to stop: refuses all pending requests. */
  close(): void {
    this.#resign()
  }

  /* ------------------------------------------------ one core after another */

  #begin(): void {
    const { newCore, topics, deadlines, clock, pool, logger } = this.#dependencies
    const partition = this.#partition
    const core = newCore(topics(), this.#shardFill)
    this.#core = core
    this.#load = new CoordinatorLoad({
      partition,
      pool,
      clock,
      deadlines,
      onRecords: (records, isLast) => this.#step({ kind: 'loaded', records, isLast }),
      onFailed: (reason) => {
        const { topic, index } = partition
        logger.error({ topic, partition: index, reason }, 'groups could not be loaded')
        this.#setTimer(clock.monoMs() + RELOAD_PAUSE_MS, () => this.#reload())
      },
    })
    this.#load.start()
  }

  #reload(): void {
    this.#end()
    this.#begin()
  }

  #resign(): void {
    this.#isToResign = false
    this.#isLed = false
    this.#step({ kind: 'resign' })
    this.#end()
  }

  #end(): void {
    this.#load?.stop()
    this.#load = null
    this.#core = null
    this.#setTimer(null)
    for (const [requestId, { request }] of this.#waiting)
      this.#answer(requestId, refusal(request, ErrorCode.NOT_COORDINATOR))
  }

  /* ------------------------------------------------ events and effects */

  #step(event: CoordinatorEvent): void {
    const core = this.#core
    if (core === null) return
    const { clock } = this.#dependencies
    const now = { monoMs: clock.monoMs(), wallMs: clock.wallMs() }
    try {
      for (const effect of core.step(now, event)) {
        this.#carryOut(effect)
        // The core was replaced: drop the old core's remaining effects.
        if (this.#core !== core) return
      }
    } catch (error) {
      if (this.#core === core) this.#recover(error, event)
      if (error instanceof AssertionError || this.#core !== null) throw error
    }
  }

  /** A step that threw may have left the state half changed. Clients get a retriable error, and the log is loaded again. */
  #recover(error: unknown, { kind }: CoordinatorEvent): void {
    const { clock, logger } = this.#dependencies
    logger.error(
      { partition: this.#partition.index, event: kind, error },
      'a group coordinator failed and is loaded again',
    )
    this.#end()
    if (!this.#isLed) return
    this.#setTimer(clock.monoMs() + (kind === 'loaded' ? RELOAD_PAUSE_MS : RECOVERY_PAUSE_MS), () =>
      this.#reload(),
    )
  }

  #carryOut(effect: CoordinatorEffect): void {
    switch (effect.kind) {
      case 'append':
        return this.#append(effect.records, effect.isAtomic === true)
      case 'respond':
        return this.#respond(effect.requestId, effect.response, effect.committedOffset)
      case 'timer':
        return this.#setTimer(effect.atMonoMs)
      case 'reload':
        // Rebuild the state from the log, unless the leadership is about to end.
        if (!this.#isToResign) this.#reload()
    }
  }

  #append(records: readonly CoordinatorRecord[], isAtomic: boolean): void {
    const batches = this.#encode(records, isAtomic)
    if (typeof batches === 'number')
      return this.#step({ kind: 'append-failed', errorCode: batches, isRefused: true })
    this.#isAppending = true
    try {
      for (const [i, batch] of batches.entries()) {
        const isLast = i === batches.length - 1
        const failure = this.#partition.own.append(batch, (endOffset) =>
          isLast ? this.#onAppended(endOffset) : [],
        )
        if (failure === null) continue
        // Once a batch is in the log, the write is no longer refused as a whole: the core has to load the log again.
        this.#step({
          kind: 'append-failed',
          errorCode: failure.errorCode,
          isRefused: failure.isRefused && i === 0,
        })
        break
      }
    } finally {
      this.#isAppending = false
      this.#batchWaiters = null
      if (this.#isToResign) this.#resign()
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
  #encode(records: readonly CoordinatorRecord[], isAtomic: boolean): Buffer[] | ErrorCode {
    const { maxBatchBytes, topic } = this.#partition
    try {
      const batches = recordBatchesOf(records, this.#dependencies.clock.wallMs(), { maxBatchBytes, isAtomic })
      if (batches !== null) return batches
      this.#warn(
        records,
        { maxBatchBytes },
        `a group's write is too large: raise max.message.bytes of ${topic}`,
      )
      return ErrorCode.MESSAGE_TOO_LARGE
    } catch (error) {
      // Flexible requests can carry longer strings than the records have room for.
      if (!(error instanceof EncodeError)) throw error
      this.#warn(records, { error }, "a group's write has a value that its record can't hold")
      return ErrorCode.UNKNOWN_SERVER_ERROR
    }
  }

  /** Logs once a minute at most, because clients retry. */
  #warn(records: readonly CoordinatorRecord[], fields: object, message: string): void {
    const { clock, logger } = this.#dependencies
    if (clock.monoMs() - this.#warnedAtMonoMs < WARNING_PAUSE_MS) return
    this.#warnedAtMonoMs = clock.monoMs()
    const { type, key } = records[0]!
    logger.warn(
      {
        group: ('group' in key ? key.group : key.groupId).slice(0, 200),
        type,
        records: records.length,
        ...fields,
      },
      message,
    )
  }

  #respond(requestId: number, response: GroupResponse, committedOffset: Offset): void {
    const partition = this.#partition
    if (!this.#isLed || committedOffset <= partition.highWatermark) return this.#answer(requestId, response)
    const { deadlines, commitTimeoutMs } = this.#dependencies
    const fail = (errorCode: ErrorCode): void => {
      const waiting = this.#waiting.get(requestId)
      if (waiting === undefined) return
      const { request } = waiting
      this.#answer(requestId, refusal(request, coordinatorError(request.api, errorCode)))
    }
    const deadline = deadlines.after(commitTimeoutMs, () => fail(ErrorCode.REQUEST_TIMED_OUT))
    const waiter: CommitWaiter = {
      succeed: () => {
        deadlines.cancel(deadline)
        this.#answer(requestId, response)
      },
      fail: (errorCode) => {
        deadlines.cancel(deadline)
        fail(errorCode)
      },
    }
    if (this.#batchWaiters === null) partition.own.whenCommitted(waiter)
    else this.#batchWaiters.push(waiter)
  }

  /** Does nothing if the request was already answered, after a timeout or a closed connection. */
  #answer(requestId: number, response: GroupResponse): void {
    const waiting = this.#waiting.get(requestId)
    this.#waiting.delete(requestId)
    waiting?.answer.give(response)
  }

  #setTimer(atMonoMs: number | null, onDue = (): void => this.#step({ kind: 'timer' })): void {
    const { deadlines, clock } = this.#dependencies
    if (this.#timer !== null) deadlines.cancel(this.#timer)
    this.#timer = atMonoMs === null ? null : deadlines.after(Math.max(0, atMonoMs - clock.monoMs()), onDue)
  }
}
