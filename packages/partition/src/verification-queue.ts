/**
 * Holds a transaction's first batch while the coordinator verifies it, along with the batches that the same producer
 * sends behind it. Other producers don't wait.
 *
 * Owns: copies of the waiting batches. Must not know: how the coordinator is asked, how batches are written.
 * Invariants: a producer's batches are staged in the order of `admit`. A batch is staged only while its transaction is
 * open in the log, or with a valid verification guard.
 */
import { ownedCopy } from '@millrace/base'
import type { ProducerId } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { Append, ClaimedTransaction, VerificationFailure } from './append.ts'
import { type FailoverGrace, RETRY_SAME_BROKER } from './failover-grace.ts'
import type { PartitionTransactions, VerificationGuard } from './partition-transactions.ts'
import type { WaitingBytes } from './waiting-bytes.ts'

export interface VerificationQueueOptions {
  /** Whether the log's producer state rejects the batch. */
  readonly isOutOfSequence: (append: Append, batch: Buffer) => boolean
  readonly transactions: PartitionTransactions
  readonly grace: FailoverGrace
  readonly shardBytes: WaitingBytes
  /** Returns the error code if the replica can't accept this append now, and otherwise NONE. */
  checkReplica(append: Append): number
  stage(append: Append, batch: Buffer): void
  /** Called after waiting batches were staged, so that their write can be scheduled. */
  onReleased(): void
}

interface PendingVerification {
  readonly transaction: ClaimedTransaction
  readonly guard: VerificationGuard
  readonly waiting: { readonly append: Append; readonly batch: Buffer }[]
  bytes: number
  /** Set once a batch did not fit. Later batches are rejected too, because they would leave a sequence gap. */
  isFull: boolean
}

/** Limit on one producer's bytes that await verification. A producer usually has up to five 1 MiB requests in flight. */
const PRODUCER_BYTES_MAX = 16 * 1024 * 1024
const QUEUE_FULL_MESSAGE = 'too many batches wait for the transaction coordinator'

export class VerificationQueue {
  readonly #options: VerificationQueueOptions
  readonly #pending = new Map<ProducerId, PendingVerification>()

  constructor(options: VerificationQueueOptions) {
    this.#options = options
  }

  /** Stages, holds or rejects a valid transactional batch. A batch that is held is copied. */
  admit(append: Append, batch: Buffer): void {
    const { isOutOfSequence, transactions, grace, shardBytes, stage } = this.#options
    const transaction = append.transaction!
    const { producerId, producerEpoch } = transaction
    const pending = this.#pending.get(producerId)
    if (pending !== undefined) return this.#queueBehind(pending, append, batch)
    // Skip verification if the transaction is already open, or if the epoch is stale, which the log itself rejects.
    const needsNoVerification =
      transactions.checkBatch(producerId, producerEpoch, null) !== ErrorCode.INVALID_TXN_STATE
    // If a recently rejected batch left a gap in the sequence numbers, skip verification, so that the log rejects this batch now.
    // `FailoverGrace` makes that error retriable only for a limited time.
    const followsRejected =
      !needsNoVerification && grace.hasRejectedRecently && isOutOfSequence(append, batch)
    if (needsNoVerification || followsRejected) return stage(append, batch)
    if (!shardBytes.tryReserve(append, batch, 'verification'))
      return grace.rejectRetriably(append, RETRY_SAME_BROKER, QUEUE_FULL_MESSAGE)
    const verification: PendingVerification = {
      transaction,
      guard: transactions.createGuard(producerId, producerEpoch),
      waiting: [{ append, batch: ownedCopy(batch) }],
      bytes: batch.length,
      isFull: false,
    }
    this.#pending.set(producerId, verification)
    void transaction.verify().then((failure) => this.#onVerificationResult(verification, failure))
  }

  /** Rejects all waiting batches with a retriable error. Responses that arrive later are ignored. */
  clear(errorCode: number): void {
    for (const verification of this.#pending.values()) {
      this.#removePending(verification)
      verification.guard.release()
      for (const { append } of verification.waiting) this.#options.grace.rejectRetriably(append, errorCode)
    }
  }

  #queueBehind(verification: PendingVerification, append: Append, batch: Buffer): void {
    const { grace, shardBytes } = this.#options
    verification.isFull ||=
      verification.bytes + batch.length > PRODUCER_BYTES_MAX ||
      !shardBytes.tryReserve(append, batch, 'verification')
    if (verification.isFull) return grace.rejectRetriably(append, RETRY_SAME_BROKER, QUEUE_FULL_MESSAGE)
    verification.waiting.push({ append, batch: ownedCopy(batch) })
    verification.bytes += batch.length
  }

  #removePending({ transaction, waiting }: PendingVerification): void {
    this.#pending.delete(transaction.producerId)
    for (const { append, batch } of waiting) this.#options.shardBytes.release(append, batch, 'verification')
  }

  #onVerificationResult(verification: PendingVerification, failure: VerificationFailure | null): void {
    const { transaction, guard, waiting } = verification
    if (this.#pending.get(transaction.producerId) !== verification) return
    this.#removePending(verification)
    for (const { append, batch } of waiting) {
      // The verification covers one producer epoch, so a batch of another epoch must be verified separately.
      if (append.transaction!.producerEpoch !== transaction.producerEpoch) this.admit(append, batch)
      else if (failure === null) this.#stageVerified(append, batch, guard)
      else if (failure.isRetriable)
        this.#options.grace.rejectRetriably(append, failure.errorCode, failure.message)
      else append.fail(failure.errorCode, failure.message)
    }
    guard.release()
    this.#options.onReleased()
  }

  #stageVerified(append: Append, batch: Buffer, guard: VerificationGuard): void {
    const { transactions, grace, checkReplica, stage } = this.#options
    const { producerId, producerEpoch } = append.transaction!
    const replicaError = checkReplica(append)
    if (replicaError !== ErrorCode.NONE) return grace.rejectRetriably(append, replicaError)
    const errorCode = transactions.checkBatch(producerId, producerEpoch, guard)
    if (errorCode === ErrorCode.NONE) return stage(append, batch)
    append.includesLogStart = true
    append.fail(errorCode, 'the transaction ended before this batch could be appended')
  }
}
