/**
 * Keeps a share-partition's in-flight records in step with the group's coordinator, for one leader epoch. It decides which request
 * the coordinator gets next, when an acknowledgement is confirmed, and when records may be delivered.
 *
 * A deposed leader must not deliver a record whose acknowledgement its successor has confirmed, and it may learn of that successor
 * late. So each successful request gives a lease: the leader may deliver for `STATE_LEASE_MS` from the request's start. A successor
 * fences that leader by loading the state, and writes nothing for the same time. Without a lease, a fetch waits for a request that
 * started after it. The same requests reveal that the group's offsets were reset.
 *
 * Must not know: the log, connections, members. Times are monotonic, and come in as arguments.
 * Invariants: at most one request is in flight, and later changes share the next write. An acknowledgement is confirmed only by a
 * committed write that contains it. Nothing is delivered before the start offset is stored.
 */
import { assert, backoffMs, type BackoffOptions } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ShareError } from './acknowledgements.ts'
import { InFlightRecords, type StoredRecords } from './in-flight-records.ts'

export interface StoredState extends StoredRecords {
  readonly stateEpoch: number
  readonly sequence: number
}

/** `load` and `validate` both read the stored state. */
export type StateRequest =
  | { readonly kind: 'load' | 'validate' }
  | { readonly kind: 'write'; readonly state: StoredState }

/** What the log says about a loaded state. */
export interface LogBounds {
  /** Where the group starts if the state has no start offset. */
  readonly initialOffset: number
  /** From here on, the log does not have the records that the state was written for. */
  readonly validEndOffset: number
}

/** What a session has to wait for before it gets records. Requests to the coordinator are numbered from 1. */
export interface DeliveryTicket {
  /** The first request after the session began to use the share-partition. */
  readonly joinRequest: number
  /** The last fetch that found no lease, and the first request after that. */
  fetchId: number
  fetchRequest: number
}

interface CommitWait<Waiter> {
  readonly waiter: Waiter
  readonly version: number
  readonly timesOutAtMs: number
}

interface PendingWrite {
  readonly state: StoredState
  readonly version: number
}

export const STATE_LEASE_MS = 200
/** How long an acknowledgement waits for its write. Clients usually time out after 30 seconds. */
export const COMMIT_TIMEOUT_MS = 10_000
/** A share-partition without deliveries checks this often whether its offsets were reset. */
const IDLE_VALIDATION_MS = 2000
const RETRY_BACKOFF: BackoffOptions = { initialMs: 20, maxMs: 1000 }

const TIMED_OUT: ShareError = {
  errorCode: ErrorCode.REQUEST_TIMED_OUT,
  errorMessage: "the group's coordinator has not stored the acknowledgement yet",
}
const STATE_REPLACED: ShareError = {
  errorCode: ErrorCode.INVALID_RECORD_STATE,
  errorMessage: "the share group's offsets were reset or deleted",
}
export const NOT_LEADER: ShareError = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, errorMessage: null }

export class SharePartition<Waiter> {
  /** Null until the state is loaded, and again when it has turned out to be stale. */
  records: InFlightRecords | null = null
  /** The error of the last request; NONE if it succeeded. */
  lastErrorCode: number = ErrorCode.NONE
  readonly #mayHavePredecessor: boolean
  #stateEpoch = 0
  #sequence = 0
  /** The version of `records` that is committed; −1 if not even its start offset is. */
  #storedVersion = 0
  /** Kept until its outcome is known, because a retry must have the same sequence and content. */
  #write: PendingWrite | null = null
  #waits: CommitWait<Waiter>[] = []
  #outcomes: (readonly [Waiter, ShareError | null])[] = []
  #startedRequests = 0
  #succeededRequest = 0
  #wantedRequest = 0
  /** Null unless a request is in flight. */
  #requestStartMs: number | null = null
  /** The start of the last successful request. */
  #validatedAtMs = -Infinity
  #failures = 0
  #retryAtMs = -Infinity
  #predecessorLeaseEndMs = -Infinity

  constructor(leaderEpoch: number) {
    this.#mayHavePredecessor = leaderEpoch > 0
  }

  /** Whether the coordinator has everything that is stored of this state. */
  get isStored(): boolean {
    return this.records === null || this.#storedVersion === this.records.version
  }

  /** The version of `records` that the coordinator has committed. */
  get storedVersion(): number {
    return this.#storedVersion
  }

  /** When `takeRequest` will return a request, or Infinity. */
  get requestDueMs(): number {
    if (this.#requestStartMs !== null) return Infinity
    if (this.#succeededRequest < this.#wantedRequest) return this.#retryAtMs
    return this.isStored ? Infinity : Math.max(this.#retryAtMs, this.#predecessorLeaseEndMs)
  }

  /** When `expireWaits` has work, or Infinity. */
  get waitDueMs(): number {
    return this.#waits[0]?.timesOutAtMs ?? Infinity
  }

  newTicket(): DeliveryTicket {
    return { joinRequest: this.#wantRequest(), fetchId: -1, fetchRequest: 0 }
  }

  /** Whether the state is loaded, and was current when the ticket was made. If not, a request becomes due. */
  isReadyFor({ joinRequest }: DeliveryTicket, nowMs: number): boolean {
    const isIdle = this.#requestStartMs === null
    if (isIdle && (this.records === null || nowMs - this.#validatedAtMs >= IDLE_VALIDATION_MS))
      this.#wantRequest()
    return this.records !== null && this.#storedVersion >= 0 && this.#succeededRequest >= joinRequest
  }

  /** Whether no other leader can have confirmed an acknowledgement before this fetch. If unknown, a request becomes due. */
  mayDeliver(ticket: DeliveryTicket, fetchId: number, nowMs: number): boolean {
    if (nowMs < this.#validatedAtMs + STATE_LEASE_MS) return true
    if (ticket.fetchId !== fetchId) {
      ticket.fetchId = fetchId
      ticket.fetchRequest = this.#wantRequest()
    }
    return this.#succeededRequest >= ticket.fetchRequest
  }

  /** `takeOutcomes` returns the waiter once the current state is committed, or that has failed. */
  awaitCommit(waiter: Waiter, nowMs: number): void {
    assert(this.records !== null, 'only a loaded state has acknowledgements')
    this.#waits.push({ waiter, version: this.records.version, timesOutAtMs: nowMs + COMMIT_TIMEOUT_MS })
    this.#confirmWaits()
  }

  expireWaits(nowMs: number): void {
    this.#endWaits(({ timesOutAtMs }) => timesOutAtMs <= nowMs, TIMED_OUT)
  }

  /** The waiters whose wait has ended, each with its error. */
  takeOutcomes(): readonly (readonly [Waiter, ShareError | null])[] {
    const outcomes = this.#outcomes
    if (outcomes.length > 0) this.#outcomes = []
    return outcomes
  }

  /** The caller must report the request's result with one of the `on…` methods. */
  takeRequest(nowMs: number): StateRequest | null {
    if (nowMs < this.requestDueMs) return null
    this.#startedRequests++
    this.#requestStartMs = nowMs
    const { records } = this
    if (records === null) return { kind: 'load' }
    if (this.isStored || nowMs < this.#predecessorLeaseEndMs) return { kind: 'validate' }
    this.#write ??= {
      state: { ...records.toStored(), stateEpoch: this.#stateEpoch, sequence: this.#sequence + 1 },
      version: records.version,
    }
    return { kind: 'write', state: this.#write.state }
  }

  onLoaded(stored: StoredState, { initialOffset, validEndOffset }: LogBounds, nowMs: number): void {
    const hasStart = stored.startOffset >= 0
    const storedEndOffset = (stored.stateBatches.at(-1)?.lastOffset ?? stored.startOffset - 1) + 1
    this.records = hasStart
      ? InFlightRecords.fromStored(stored, validEndOffset)
      : InFlightRecords.fromStored({ ...stored, startOffset: initialOffset, stateBatches: [] }, Infinity)
    this.#stateEpoch = stored.stateEpoch
    this.#sequence = stored.sequence
    // A successor must find the offsets that this leader has chosen. It might choose higher ones, and so skip records.
    this.#storedVersion = hasStart && storedEndOffset <= validEndOffset ? 0 : -1
    this.#predecessorLeaseEndMs = hasStart && this.#mayHavePredecessor ? nowMs + STATE_LEASE_MS : -Infinity
    this.#onSucceeded()
  }

  onValidated({ stateEpoch, sequence }: Pick<StoredState, 'stateEpoch' | 'sequence'>, nowMs: number): void {
    if (stateEpoch === this.#stateEpoch && sequence === this.#sequence) this.#onSucceeded()
    else this.onFailed(ErrorCode.FENCED_STATE_EPOCH, nowMs)
  }

  onWritten(): void {
    assert(this.#write !== null, 'a write was in flight')
    this.#sequence = this.#write.state.sequence
    this.#storedVersion = this.#write.version
    this.#write = null
    this.#confirmWaits()
    this.#onSucceeded()
  }

  onFailed(errorCode: number, nowMs: number): void {
    this.#requestStartMs = null
    this.lastErrorCode = errorCode
    this.#retryAtMs = nowMs + backoffMs(RETRY_BACKOFF, ++this.#failures)
    switch (errorCode) {
      case ErrorCode.FENCED_LEADER_EPOCH:
        return this.unload(NOT_LEADER)
      case ErrorCode.FENCED_STATE_EPOCH:
      case ErrorCode.GROUP_ID_NOT_FOUND:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.INVALID_REQUEST:
        return this.unload(STATE_REPLACED)
      case ErrorCode.THROTTLING_QUOTA_EXCEEDED:
        // The coordinator has no memory for this state, but a later one may be smaller.
        this.#write = null
    }
  }

  /** Forgets the records and their locks, and fails the waiting acknowledgements. */
  unload(error: ShareError): void {
    this.records = null
    this.#write = null
    this.#validatedAtMs = -Infinity
    this.#endWaits(() => true, error)
  }

  /** @returns the number of the next request */
  #wantRequest(): number {
    return (this.#wantedRequest = this.#startedRequests + 1)
  }

  #onSucceeded(): void {
    assert(this.#requestStartMs !== null, 'a request was in flight')
    this.#validatedAtMs = this.#requestStartMs
    this.#succeededRequest = this.#startedRequests
    this.#requestStartMs = null
    this.lastErrorCode = ErrorCode.NONE
    this.#failures = 0
    this.#retryAtMs = -Infinity
  }

  #confirmWaits(): void {
    this.#endWaits(({ version }) => version <= this.#storedVersion, null)
  }

  /** Versions and deadlines both rise along the list, so the waits that end are a prefix of it. */
  #endWaits(hasEnded: (wait: CommitWait<Waiter>) => boolean, error: ShareError | null): void {
    let count = 0
    while (count < this.#waits.length && hasEnded(this.#waits[count]!)) count++
    if (count > 0) for (const { waiter } of this.#waits.splice(0, count)) this.#outcomes.push([waiter, error])
  }
}
