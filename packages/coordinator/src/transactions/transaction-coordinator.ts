/**
 * Coordinates the transactional ids of one `__transaction_state` partition, for one leader epoch.
 *
 * Owns: the write cycle (append, replay, respond), waiting requests, and the one timer. Must not know: the log, the network,
 * clocks.
 * Invariants:
 * - `store` is what a replay of the log yields.
 * - Markers are sent only after the Prepare record is committed, so no later coordinator can choose a different outcome.
 * - The Complete record is written only after all markers are committed. Responses for the same transactional id wait until that
 *   record is committed; nothing else does. So the producer can't begin its next transaction while a later coordinator might
 *   still resend the old markers.
 * - Only an idle transactional id is ever deleted. If the id is used again, it gets a new producer id, so all of its earlier
 *   producers stay fenced.
 */
import { assert, type Offset, type PrincipalUsage } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ClockReading } from '../event.ts'
import { DEFAULT_OWNER, NO_BUDGET } from '../memory-limit.ts'
import type { TopicsView } from '../message.ts'
import { toCoordinatorError } from '../error-responses.ts'
import { NO_COMMIT_WAIT } from '../coordinator-step.ts'
import type { InternalTopics } from './decision.ts'
import { handleDescribeTransactions, handleListTransactions } from './describe-transactions.ts'
import { handleTxnRequest, type PendingTxnRequest, transactionalIdOf } from './handle-request.ts'
import { IdDeadlines } from './id-deadlines.ts'
import { IdExpiry } from './id-expiry.ts'
import type { TransactionEffect, TransactionEvent, TransactionResponse } from './message.ts'
import type { TransactionCoordinatorConfig } from './transaction-config.ts'
import type { TransactionBudget } from './transaction-memory.ts'
import { toCompleted, isCommitted, isPrepared, toPreparedWithEpochBump, Status } from './transaction-state.ts'
import { type StoredTransaction, TransactionStore } from './transaction-store.ts'
import { TransactionStep } from './transaction-step.ts'
import { WAIT_MAX_MS, WaitingRequests } from './waiting-requests.ts'

export interface TransactionCoordinatorOptions {
  readonly config: TransactionCoordinatorConfig
  readonly topics: TopicsView
  readonly internalTopics: InternalTopics
  /** The memory that this shard's transaction coordinators share. Default: no limit. */
  readonly budget?: TransactionBudget
}

/** Backoff before the coordinator retries a failed write of its own: a timeout abort or a Complete record. */
const WRITE_RETRY_MS = 250
/** One timer event ends at most this many transactions. The timer then fires again. */
const TXNS_PER_TIMER_MAX = 1000

type EventOf<Kind extends TransactionEvent['kind']> = Extract<TransactionEvent, { readonly kind: Kind }>

export class TransactionCoordinator {
  readonly store = new TransactionStore()
  readonly #config: TransactionCoordinatorConfig
  readonly #internalTopics: InternalTopics
  readonly #budget: TransactionBudget
  readonly #waiting = new WaitingRequests()
  /** The requests that wait for a new producer id, keyed by request id. */
  readonly #awaitingProducerId = new Map<number, PendingTxnRequest>()
  /** When each ongoing transaction times out, or when a prepared transaction's Complete record is retried. */
  readonly #deadlines = new IdDeadlines()
  #topics: TopicsView
  /** Null until the log is loaded. */
  #expiry: IdExpiry | null = null
  #hasResigned = false
  /** The records and pending responses of the append in flight; null if there is none. */
  #appending: TransactionStep | null = null
  #timerAtMonoMs = Infinity

  constructor({
    config,
    topics,
    internalTopics,
    budget = { ...NO_BUDGET, displaceOwnIds: () => {} },
  }: TransactionCoordinatorOptions) {
    this.#config = config
    this.#topics = topics
    this.#internalTopics = internalTopics
    this.#budget = budget
  }

  /** Estimated memory of the transactional ids. */
  get bytes(): number {
    return this.store.bytes
  }

  /** `bytes` by owner. */
  get usage(): PrincipalUsage {
    return this.store.usage
  }

  /** The ids stored in the log; none until it is loaded. */
  transactions(): Iterable<StoredTransaction> {
    return this.#expiry === null ? [] : this.store.all()
  }

  /** The part of `usage` that `drop-idle-ids` can free. */
  get idleUsage(): PrincipalUsage {
    return this.store.idleUsage
  }

  /**
   * The transactional ids that a `drop-idle-ids` event would delete, in the order of deletion. Yields nothing
   * until the log is loaded.
   */
  idleIds(owner: string): Iterator<StoredTransaction, undefined> {
    return this.#expiry === null ? [].values() : this.store.idleIds(owner)
  }

  step(now: ClockReading, event: TransactionEvent): readonly TransactionEffect[] {
    const turn = new TransactionStep(now, this.store)
    if (this.#hasResigned) {
      if (event.kind === 'request') turn.reject(event, ErrorCode.NOT_COORDINATOR)
      return turn.effects
    }
    const isAppendResult = event.kind === 'appended' || event.kind === 'append-failed'
    assert(isAppendResult === (this.#appending !== null), 'an append and its result must follow each other')
    this.#handle(turn, event)
    this.#appending = turn.records.length > 0 ? turn : null
    // If there is an append, set the timer only after its result, because the append changes the deadlines.
    if (this.#appending === null) this.#setTimer(turn)
    else turn.effects.push({ kind: 'append', records: turn.records })
    return turn.effects
  }

  #handle(turn: TransactionStep, event: TransactionEvent): void {
    switch (event.kind) {
      case 'loaded':
        return this.#load(turn, event)
      case 'request':
        return this.#onRequest(turn, event)
      case 'connection-closed':
        return this.#onConnectionClosed(event.connectionId)
      case 'timer':
        return this.#onTimer(turn)
      case 'metadata':
        this.#topics = event.topics
        return
      case 'resign':
        return this.#resign(turn)
      case 'appended':
        return this.#onAppended(turn, event.endOffset)
      case 'append-failed':
        return this.#onAppendFailed(turn, event)
      case 'markers-written':
        return this.#onMarkersWritten(turn, event.transactionalId)
      case 'producer-id':
        return this.#onProducerIdAllocated(turn, event)
      case 'drop-idle-ids':
        return this.#dropIdleIds(turn, event)
    }
  }

  #load(turn: TransactionStep, { records, isLast }: EventOf<'loaded'>): void {
    assert(this.#expiry === null, 'records were loaded after the last slice')
    for (const { offset, record } of records) this.store.replay(offset, record)
    if (!isLast) return
    this.#expiry = new IdExpiry(this.store, this.#config, turn.now.monoMs)
    for (const { transactionalId } of this.store.all()) this.#onStateChanged(turn, transactionalId)
  }

  #onRequest(turn: TransactionStep, event: EventOf<'request'>): void {
    const { requestId, request } = event
    const { store } = this
    if (this.#expiry === null) return turn.reject(event, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    // Describe and List don't wait for the log to commit, so that they still work while replicas are down.
    if (request.api === 'DescribeTransactions')
      return turn.respond(requestId, handleDescribeTransactions(store, request.body), NO_COMMIT_WAIT)
    if (request.api === 'ListTransactions')
      return turn.respond(
        requestId,
        handleListTransactions(store, request.body, turn.now.wallMs),
        NO_COMMIT_WAIT,
      )
    const transactionalId = transactionalIdOf(request)
    this.#processRequest(turn, {
      ...event,
      request,
      transactionalId,
      waitsUntilMonoMs: turn.now.monoMs + WAIT_MAX_MS,
    })
  }

  #processRequest(turn: TransactionStep, call: PendingTxnRequest, newProducerId: number | null = null): void {
    const { transactionalId, requestId } = call
    const state = turn.stateOf(transactionalId)
    // An id belongs to the last client that changed it. From version 4 on, AddPartitionsToTxn comes from a broker.
    const isFromBroker = call.request.api === 'AddPartitionsToTxn' && call.request.version >= 4
    const owner = (isFromBroker ? undefined : call.requester.principal) ?? state?.owner ?? DEFAULT_OWNER
    const decision = handleTxnRequest(call, {
      state,
      wallMs: turn.now.wallMs,
      config: this.#config,
      topics: this.#topics,
      internalTopics: this.#internalTopics,
      newProducerId,
      owner,
      budget: this.#budget,
    })
    if (decision.kind === 'needs-producer-id') {
      this.#awaitingProducerId.set(requestId, call)
      turn.effects.push({
        kind: 'task',
        work: 'take-producer-id',
        requestId,
        committedOffset: NO_COMMIT_WAIT,
      })
      return
    }
    const { next } = decision
    if (next !== undefined) turn.write(transactionalId, next.owner === owner ? next : { ...next, owner })
    const response = decision.kind === 'answer' ? decision.response : null
    if (turn.hasPendingWrite(transactionalId)) turn.held.push({ call, response })
    else this.#respondOrPark(turn, call, response)
  }

  /** A null `response` parks the request until the prepared transaction is complete. */
  #respondOrPark(turn: TransactionStep, call: PendingTxnRequest, response: TransactionResponse | null): void {
    if (response !== null)
      turn.respond(
        call.requestId,
        response,
        this.store.get(call.transactionalId)?.endOffset ?? NO_COMMIT_WAIT,
      )
    else if (!this.#waiting.add(call)) turn.reject(call, ErrorCode.CONCURRENT_TRANSACTIONS)
  }

  #onProducerIdAllocated(turn: TransactionStep, { requestId, producerId }: EventOf<'producer-id'>): void {
    const call = this.#awaitingProducerId.get(requestId)
    if (call === undefined) return
    this.#awaitingProducerId.delete(requestId)
    if (producerId === null) turn.reject(call, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    else this.#processRequest(turn, call, producerId)
  }

  #onConnectionClosed(connectionId: number): void {
    this.#waiting.dropForConnection(connectionId)
    for (const [requestId, { requester }] of this.#awaitingProducerId) {
      if (requester.connectionId === connectionId) this.#awaitingProducerId.delete(requestId)
    }
  }

  /** Starts the timeout of an ongoing transaction, or the marker writes of a prepared one. Runs once per state. */
  #onStateChanged(turn: TransactionStep, transactionalId: string): void {
    const stored = this.store.get(transactionalId)
    if (stored === undefined) return
    const { state, endOffset: committedOffset } = stored
    if (state.transactionStatus === Status.Ongoing) {
      if (this.#deadlines.has(transactionalId)) return
      // After a failover, the start time comes from another broker's clock, and may be in the future.
      const passedMs = Math.max(0, (turn.now.expiryMs ?? turn.now.wallMs) - state.transactionStartTimestampMs)
      return this.#deadlines.set(transactionalId, turn.now.monoMs + state.transactionTimeoutMs - passedMs)
    }
    this.#deadlines.delete(transactionalId)
    if (!isPrepared(state)) return
    const markers = {
      transactionalId,
      producerId: state.producerId,
      producerEpoch: state.producerEpoch,
      isCommit: isCommitted(state),
      transactionVersion: state.clientTransactionVersion,
      partitions: state.transactionPartitions ?? [],
    }
    turn.effects.push({ kind: 'task', work: 'write-markers', markers, committedOffset })
  }

  #onMarkersWritten(turn: TransactionStep, transactionalId: string): void {
    const state = turn.stateOf(transactionalId)
    assert(state !== undefined && isPrepared(state), 'markers were written without a Prepare record')
    this.#abortOrComplete(turn, transactionalId)
  }

  /** Aborts a transaction that has timed out, or completes one that has all its markers. */
  #abortOrComplete(turn: TransactionStep, transactionalId: string): void {
    const { monoMs, wallMs } = turn.now
    const state = turn.stateOf(transactionalId)!
    // Schedule a retry in case the append is rejected. A successful append removes this deadline.
    this.#deadlines.set(transactionalId, monoMs + WRITE_RETRY_MS)
    if (!isPrepared(state)) {
      const ageMs = Math.max(state.transactionTimeoutMs, wallMs - state.transactionStartTimestampMs)
      turn.notices.push({ kind: 'timed-out', transactionalId, state, ageMs })
      return turn.write(transactionalId, toPreparedWithEpochBump(state, false, wallMs))
    }
    turn.write(transactionalId, toCompleted(state, wallMs))
    for (const call of this.#waiting.takeForId(transactionalId)) this.#processRequest(turn, call)
  }

  #dropIdleIds(turn: TransactionStep, { owner, count: countMax }: EventOf<'drop-idle-ids'>): void {
    const ids = this.idleIds(owner)
    let last: StoredTransaction | null = null
    for (let next = ids.next(); !next.done && turn.records.length < countMax; next = ids.next()) {
      last = next.value
      turn.write(last.transactionalId, null)
    }
    if (last === null) return
    const { transactionalId, state } = last
    const idleMs = Math.max(0, turn.now.wallMs - state.transactionLastUpdateTimestampMs)
    turn.notices.push({ kind: 'ids-dropped', owner, count: turn.records.length, transactionalId, idleMs })
  }

  #onTimer(turn: TransactionStep): void {
    const { monoMs } = turn.now
    this.#timerAtMonoMs = Infinity
    for (const call of this.#waiting.takeDue(monoMs)) turn.reject(call, ErrorCode.CONCURRENT_TRANSACTIONS)
    for (const transactionalId of this.#expiry?.takeExpired(turn.now) ?? []) turn.write(transactionalId, null)
    for (let count = 0; count < TXNS_PER_TIMER_MAX; count++) {
      const transactionalId = this.#deadlines.firstDue(monoMs)
      if (transactionalId === null) return
      this.#abortOrComplete(turn, transactionalId)
    }
  }

  /** Only ever moves the timer earlier. Most deadlines are removed long before they are due, and firing early is harmless. */
  #setTimer(turn: TransactionStep): void {
    if (this.#hasResigned || this.#expiry === null) return
    const atMonoMs = Math.min(this.#waiting.nextMonoMs, this.#deadlines.nextMonoMs, this.#expiry.nextMonoMs)
    if (atMonoMs >= this.#timerAtMonoMs) return
    this.#timerAtMonoMs = atMonoMs
    turn.effects.push({ kind: 'timer', atMonoMs })
  }

  #onAppended(turn: TransactionStep, endOffset: Offset): void {
    const { records, held, notices } = this.#appending!
    records.forEach((record, i) => {
      this.store.replay((endOffset - records.length + i) as Offset, record)
      this.#onStateChanged(turn, record.transactionalId)
    })
    for (const { call, response } of held) this.#respondOrPark(turn, call, response)
    for (const notice of notices)
      turn.effects.push({ kind: 'task', work: 'notify', notice, committedOffset: NO_COMMIT_WAIT })
  }

  #onAppendFailed(turn: TransactionStep, { errorCode, isRefused }: EventOf<'append-failed'>): void {
    for (const { call } of this.#appending!.held)
      turn.reject(
        call,
        isRefused ? toCoordinatorError(call.request.api, errorCode) : ErrorCode.NOT_COORDINATOR,
      )
    if (isRefused) return
    // The records may or may not be in the log, so the state must be loaded again.
    this.#resign(turn)
    turn.effects.push({ kind: 'reload' })
  }

  #resign(turn: TransactionStep): void {
    for (const call of [...this.#waiting.takeDue(Infinity), ...this.#awaitingProducerId.values()])
      turn.reject(call, ErrorCode.NOT_COORDINATOR)
    this.#hasResigned = true
    turn.effects.push({ kind: 'timer', atMonoMs: null })
  }
}
