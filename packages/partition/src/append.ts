/**
 * One partition's part of a produce request, from arrival to the moment it may be answered.
 *
 * Invariant: it is settled exactly once, by its partition or by its deadline. After the deadline the batch may still reach
 * the log, so the client does not know the outcome.
 */
import { NO_OFFSET, NO_TIMESTAMP } from '@millrace/base'
import type { Offset, ProducerEpoch, ProducerId, TimestampMs } from '@millrace/base'
import { localRequester, type Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { FirstSequencePolicy } from '@millrace/storage'

/** Kafka's `acks`: 0 no response, 1 after the leader's write, −1 when every in-sync replica has it. */
export type RequiredAcks = -1 | 0 | 1

export interface RejectedRecord {
  readonly batchIndex: number
  readonly message: string
}

/** Why a batch may not join its producer's transaction, in the form that the producer's client understands. */
export interface VerificationFailure {
  readonly errorCode: number
  readonly message: string
  /** Whether the producer will send the batch again. */
  readonly isRetriable: boolean
}

/** The transaction that a batch claims to belong to. */
export interface ClaimedTransaction {
  readonly producerId: ProducerId
  readonly producerEpoch: ProducerEpoch
  /** Asks the coordinator whether the partition is in the transaction. Resolves to null if so, and never rejects. */
  verify(): Promise<VerificationFailure | null>
}

/** Decides whether a batch may continue the sequence of a producer that the log doesn't know. See `ResumedProducers`. */
export interface ClaimedSequence {
  /**
   * The base sequences that are accepted if the log doesn't know the batch's producer.
   * @param isLogNew whether an earlier batch may have gone to a former leader, or come before the partition existed
   */
  firstSequencePolicy(isLogNew: boolean): FirstSequencePolicy
  onRejected(): void
}

const THIS_BROKER = localRequester(null, 0)

export class Append {
  readonly requiredAcks: RequiredAcks
  /** Who is charged for the memory that the batch and its producer take. */
  readonly requester: Requester
  /** Null once settled. Otherwise garbage in V8's old generation that refers to this append would keep its whole request alive. */
  #onSettled: ((append: Append) => void) | null

  /** If null, a batch from a producer that the log doesn't know must have sequence 0. */
  sequence: ClaimedSequence | null = null
  /** The caller must set this if the batch is transactional. */
  transaction: ClaimedTransaction | null = null
  /** Set for a schedule topic: the owner header of the batch's sender. */
  scheduleOwner: string | null = null
  /** Set when the batch is staged; stays −1 when it is rejected. */
  baseOffset: Offset = NO_OFFSET
  /** The offset after the batch's last record. The high watermark must reach it. */
  endOffset: Offset = NO_OFFSET
  /** The time that the broker stamped on the batch; −1 unless the topic uses LogAppendTime. */
  logAppendTimeMs: TimestampMs = NO_TIMESTAMP
  errorCode: number = ErrorCode.NONE
  errorMessage: string | null = null
  /** Whether the error response includes the log start offset, as Kafka's does for the same error. */
  includesLogStart = false
  refusedRecords: readonly RejectedRecord[] = []

  constructor(
    requiredAcks: RequiredAcks,
    onSettled: (append: Append) => void,
    requester: Requester = THIS_BROKER,
  ) {
    this.requester = requester
    this.requiredAcks = requiredAcks
    this.#onSettled = onSettled
  }

  get settled(): boolean {
    return this.#onSettled === null
  }

  succeed(): void {
    const onSettled = this.#onSettled
    this.#onSettled = null
    onSettled?.(this)
  }

  fail(errorCode: number, message: string | null, refusedRecords: readonly RejectedRecord[] = []): void {
    const onSettled = this.#onSettled
    if (onSettled === null) return
    this.#onSettled = null
    this.baseOffset = NO_OFFSET
    this.logAppendTimeMs = NO_TIMESTAMP
    this.errorCode = errorCode
    this.errorMessage = message
    this.refusedRecords = refusedRecords
    this.sequence?.onRejected()
    onSettled(this)
  }
}
