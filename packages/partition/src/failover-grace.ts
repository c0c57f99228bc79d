/**
 * Keeps a short disturbance, such as a failover, from becoming fatal for producers. A producer has several batches in
 * flight. If we reject one, the next has a sequence gap, and OUT_OF_ORDER_SEQUENCE_NUMBER is fatal for librdkafka. So for
 * a moment after a rejection, a gap gets a retriable error too, and the producer resends both batches in order.
 *
 * Owns: the times of one partition's last rejection and of its last leadership. Must not know: the log, batches.
 * Invariant: a gap never extends the grace period, so a real gap is reported in the end.
 */
import type { Clock } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ReplicaRole } from '@millrace/replication'
import type { SequenceCheckResult } from '@millrace/storage'
import type { Append } from './append.ts'
import { rejectProducerBatch } from './producer-rejection.ts'

/** Clients retry this error without refreshing their metadata. */
export const RETRY_SAME_BROKER = ErrorCode.NOT_ENOUGH_REPLICAS

/** How long after a rejection we may still receive batches that the producer sent before it saw the rejection. */
const REJECTION_GRACE_MS = 2000
/** How long after the end of a leadership clients with stale metadata may still send appends here. */
const FORMER_LEADER_MS = 5000
/** How long a leader counts as new. Clients may wait this long (default `request.timeout.ms`) for the old leader. */
const NEW_LEADER_MS = 30_000

export class FailoverGrace {
  readonly #clock: Clock
  #rejectedAtMs = -Infinity
  #lastErrorCode: number = ErrorCode.NONE
  /** The time at which a new producer was last rejected for lack of memory. */
  #noRoomAtMs = -Infinity
  #isLeader = false
  #ledSinceMs = -Infinity
  #ledUntilMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Whether this replica was the leader a moment ago. If so, arriving appends should not be held in the hope that it becomes
   * leader. They come from clients with stale metadata, not from clients that learned of an election before this broker did.
   */
  get hasLedRecently(): boolean {
    return this.#clock.monoMs() - this.#ledUntilMs <= FORMER_LEADER_MS
  }

  /** Whether producers may still have batches in flight that they sent before this replica led. */
  get isNewLeader(): boolean {
    return this.#clock.monoMs() - this.#ledSinceMs < NEW_LEADER_MS
  }

  /** Whether a batch was rejected a moment ago, so that a gap in a producer's sequence may be our fault. */
  get hasRejectedRecently(): boolean {
    return this.#clock.monoMs() - this.#rejectedAtMs < REJECTION_GRACE_MS
  }

  onRole(role: ReplicaRole): void {
    if (this.#isLeader && role !== 'leader') this.#ledUntilMs = this.#clock.monoMs()
    if (!this.#isLeader && role === 'leader') this.#ledSinceMs = this.#clock.monoMs()
    this.#isLeader = role === 'leader'
  }

  /** Fails an append with an error that its producer retries, and starts the grace period. */
  rejectRetriably(append: Append, errorCode: number, message: string | null = null): void {
    this.#rejectedAtMs = this.#clock.monoMs()
    this.#lastErrorCode = errorCode
    append.fail(errorCode, message)
  }

  /**
   * Fails an append that the log's producer state rejects. If this broker recently rejected an earlier batch, that may have
   * caused the sequence gap, so the producer gets a retriable error.
   */
  rejectByProducerState(append: Append, verdict: SequenceCheckResult & { readonly kind: 'refused' }): void {
    const { refusal, message } = verdict
    const nowMs = this.#clock.monoMs()
    const isFinal = refusal === 'invalid-producer-epoch' || refusal === 'outside-transaction'
    if (refusal === 'no-room') this.#noRoomAtMs = nowMs
    // The producer may be unknown because we just rejected its first batch for lack of memory. Such a rejection can't cause a gap
    // for a known producer, so it is tracked in `#noRoomAtMs` and doesn't start the general grace period.
    if (refusal === 'unknown-producer-id' && nowMs - this.#noRoomAtMs < REJECTION_GRACE_MS)
      append.fail(RETRY_SAME_BROKER, message)
    else if (!isFinal && this.hasRejectedRecently) append.fail(this.#lastErrorCode, message)
    // Use a retriable error, because `ResumedProducers` will accept the retry.
    else if (refusal === 'unknown-producer-id' && append.sequence !== null)
      append.fail(RETRY_SAME_BROKER, message)
    else rejectProducerBatch(append, verdict)
  }
}
