/**
 * The last step of a leader's appends: checks a valid batch against its producer's sequence, stages it in the log, and
 * writes all staged batches at once.
 *
 * Must not know: validation, transaction coordinators, reads.
 */
import { DiskError } from '@millrace/base'
import type { Logger, Offset } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { REPAIR_ADVICE } from '@millrace/storage'
import type { FirstSequencePolicy, Log, SequenceCheckResult } from '@millrace/storage'
import type { ReplicaDriver } from './replica/replica-driver.ts'
import { type FailoverGrace, RETRY_SAME_BROKER } from './failover-grace.ts'
import type { TopicTraffic } from './topic-traffic.ts'
import type { AcknowledgedEnd } from './acknowledged-end.ts'
import type { Append } from './append.ts'
import type { StagedWrites } from './staged-writes.ts'
import type { WrittenBytes } from './written-bytes.ts'

type DuplicateVerdict = SequenceCheckResult & { readonly kind: 'duplicate' }

interface StagedAppendsOptions {
  readonly replica: ReplicaDriver
  readonly traffic: TopicTraffic
  readonly grace: FailoverGrace
  readonly acknowledged: AcknowledgedEnd
  readonly unread: WrittenBytes
  readonly stagedWrites: StagedWrites
  readonly logger: Logger
  readonly admitProducer: (append: Append, isKnown: boolean) => boolean
  /** Whether a restore is about to replace the topic, and would not carry over what is appended now. */
  isFenced(): boolean
  /** Batches below this offset were restored from another topic, so their sequences mean nothing here. */
  sequencesStartOffset(): Offset | undefined
}

export class StagedAppends {
  readonly #options: StagedAppendsOptions
  readonly #log: Log
  readonly #replica: ReplicaDriver
  readonly #staged: Append[] = []
  #stagedBytes = 0
  #closed = false

  constructor(options: StagedAppendsOptions) {
    this.#options = options
    this.#log = options.replica.log
    this.#replica = options.replica
  }

  isOutOfSequence(append: Append, batch: Buffer): boolean {
    return this.#checkProducers(append, batch).kind === 'refused'
  }

  isDuplicate(append: Append, batch: Buffer): boolean {
    return this.#checkProducers(append, batch).kind === 'duplicate'
  }

  stage(append: Append, batch: Buffer): void {
    if (this.#options.isFenced() && !this.#continuesTransaction(append))
      return this.#options.grace.rejectRetriably(append, RETRY_SAME_BROKER, 'the topic is being restored')
    const verdict = this.#checkProducers(append, batch, (isKnown) =>
      this.#options.admitProducer(append, isKnown),
    )
    if (verdict.kind === 'refused') return this.#options.grace.rejectByProducerState(append, verdict)
    if (verdict.kind === 'duplicate') return this.#stageDuplicate(append, verdict)
    const info = this.#appendToLog(append, batch)
    if (info === null) return
    append.baseOffset = info.baseOffset
    append.endOffset = (info.lastOffset + 1) as Offset
    append.logAppendTimeMs = info.logAppendTime
    this.#options.traffic.recordsIn += append.endOffset - info.baseOffset
    this.#options.traffic.bytesIn += batch.length
    if (this.#staged.length === 0) this.#options.stagedWrites.add(this)
    this.#staged.push(append)
    this.#stagedBytes += batch.length
  }

  writeStaged(): void {
    if (this.#closed || this.#staged.length === 0) return
    const staged = this.#staged.splice(0)
    const bytes = this.#stagedBytes
    this.#stagedBytes = 0
    try {
      this.#log.writeStaged()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#onWriteFailed(staged, error)
      return
    }
    // Corruption or a failed flush has ended the leadership since these batches were staged.
    if (!this.#replica.isLeader) {
      for (const append of staged) append.fail(ErrorCode.KAFKA_STORAGE_ERROR, null)
      return
    }
    this.#options.unread.add(this.#log.logEndOffset, bytes)
    const waits = staged.filter(({ requiredAcks }) => requiredAcks === -1)
    this.#replica.onAppended(waits, staged.every(mayLinger) ? bytes : null)
    for (const append of staged) {
      if (append.requiredAcks === -1) continue
      this.#options.acknowledged.onAcknowledged(append.endOffset)
      append.succeed()
    }
  }

  /** Writes the staged batches. Later calls of `writeStaged` do nothing. */
  close(): void {
    this.writeStaged()
    this.#closed = true
  }

  #checkProducers(append: Append, batch: Buffer, admit?: (isKnown: boolean) => boolean): SequenceCheckResult {
    const start = this.#allowedFirstSequence(append)
    return this.#log.checkProducers(batch, admit, start, this.#options.sequencesStartOffset())
  }

  /** A fence lets an open transaction finish, because the restore waits for that. */
  #continuesTransaction({ transaction }: Append): boolean {
    return this.#log.producers.some(
      ({ producerId, currentTxnFirstOffset }) =>
        producerId === transaction?.producerId && currentTxnFirstOffset >= 0,
    )
  }

  #allowedFirstSequence({ sequence }: Append): FirstSequencePolicy {
    return (
      sequence?.firstSequencePolicy(this.#log.logEndOffset === 0 || this.#options.grace.isNewLeader) ?? 'zero'
    )
  }

  /**
   * Acknowledges a duplicate with the offset of the original batch, once that batch is committed. If it is not committed yet, the
   * append waits for the current log end offset instead of the original's offset, because pending acknowledgements must be
   * registered with the replica in offset order.
   */
  #stageDuplicate(append: Append, { baseOffset, lastOffset, timestamp }: DuplicateVerdict): void {
    append.baseOffset = baseOffset
    append.endOffset = this.#log.logEndOffset
    if (this.#log.config.messageTimestampType === 'LogAppendTime') append.logAppendTimeMs = timestamp
    if (lastOffset < this.#replica.highWatermark) return append.succeed()
    if (this.#staged.length === 0) this.#options.stagedWrites.add(this)
    this.#staged.push(append)
  }

  #appendToLog(append: Append, batch: Buffer): ReturnType<Log['append']> | null {
    if (this.#log.corruption !== null) {
      append.fail(
        ErrorCode.KAFKA_STORAGE_ERROR,
        `the log is damaged: ${this.#log.corruption.reason}. ${REPAIR_ADVICE}`,
      )
      return null
    }
    try {
      return this.#log.append(batch, this.#replica.leaderEpoch)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#options.grace.rejectRetriably(append, ErrorCode.KAFKA_STORAGE_ERROR, error.message)
      return null
    }
  }

  #onWriteFailed(staged: readonly Append[], error: DiskError): void {
    this.#options.logger.error(
      { topic: this.#replica.topic, partition: this.#replica.index, error },
      'append failed',
    )
    for (const append of staged)
      this.#options.grace.rejectRetriably(append, ErrorCode.KAFKA_STORAGE_ERROR, error.message)
    if (this.#log.failure !== null) this.#replica.onLogFailed()
  }
}

/** Lingering would leave acks=0 or acks=1 records unreplicated for longer, and delay each step of a transaction. */
function mayLinger({ requiredAcks, transaction }: Append): boolean {
  return requiredAcks === -1 && transaction === null
}
