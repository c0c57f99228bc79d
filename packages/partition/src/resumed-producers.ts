/**
 * Decides at which sequence number a producer may begin in a log that has no state for it, because the topic was recreated or the
 * producer has expired. Kafka 4.2 accepts any sequence there, and clients rely on that. But a batch must not be stored ahead of
 * an earlier batch that was rejected. The earlier batch could then never be stored, and librdkafka would report it as delivered.
 *
 * So a batch that may follow a rejected batch gets a retriable error. Clients then wait for all responses, and resend from their
 * oldest unfinished batch. If a batch's sequence is no higher than that of the last rejected batch, the client has begun to
 * resend. That batch is therefore its oldest, and is safe to accept.
 *
 * Owns: one shard's last rejected batch of each producer and partition. Must not know: logs, error codes.
 * Invariant: a recorded rejection applies only to the producer's very next batch. If that batch fails for any reason, later
 * batches are not treated as the oldest.
 */
import { type Clock, type Endpoint, fitsSharedLimit, PrincipalMap, type ProducerEpoch } from '@millrace/base'
import { subtractFromSequence } from '@millrace/record'
import type { RecordBatchView } from '@millrace/record'
import type { FirstSequencePolicy } from '@millrace/storage'
import type { ClaimedSequence } from './append.ts'

export interface BatchSender {
  readonly principal: string
  /** The client's end of the connection. */
  readonly remote: Endpoint
  /** Whether the client may have batches of one partition in flight to several shards or brokers. */
  readonly mayPipeline: boolean
}

interface RejectedBatch {
  readonly principal: string
  readonly from: Endpoint
  readonly producerEpoch: ProducerEpoch
  readonly baseSequence: number
  /** The sequence of the first batch in this run of rejections on one connection. */
  readonly oldestSequence: number
  /** On the monotonic clock. */
  readonly refusedAtMs: number
}

/**
 * Limits the tracked rejections. When the map is full, further producers keep retrying until there is room. Evicting recent
 * entries instead could lose every entry before its retry arrives, so that no producer would succeed. Principals with few entries have a reserve.
 */
const REJECTIONS_MAX = 4096
/** A rejection of this age may be evicted. By default, clients back off for at most a second. */
const EVICTABLE_AFTER_MS = 10_000
/** A rejection of this age blocks no later batch. Its producer has given up, or has succeeded at another leader. */
const REJECTION_TTL_MS = 120_000
/** Sequences wrap at 2^31. Of two sequences, the earlier one is less than this far behind the other. */
const HALF_OF_SEQUENCES = 2 ** 30

export class ResumedProducers {
  readonly #clock: Clock
  /** Oldest rejection first. */
  readonly #rejected = new PrincipalMap<RejectedBatch>()
  /**
   * The last time that a rejected batch could not be recorded because `#rejected` was full. For a while afterwards, any batch
   * must be treated as a possible successor of that rejected batch.
   */
  #overflowAtMs: number | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call for every batch with a producer id, before any check can reject it, even if the partition is unknown. */
  onArrival(topic: string, partition: number, batch: RecordBatchView, sender: BatchSender): ClaimedSequence {
    const { producerId, producerEpoch, baseSequence } = batch
    const key = (): string => `${producerId} ${partition} ${topic}`
    const last = this.#findRejection(key, producerEpoch)
    if (last !== undefined) this.#rejected.delete(key())
    const isSameConnection = last?.from.port === sender.remote.port && last.from.host === sender.remote.host
    // Decide whether the client has begun to resend. On the same connection it has if the sequence did not rise. On a different
    // connection, this could be a late batch from a closed connection, so the sequence must equal that of the oldest rejected
    // batch.
    const isResent = isSameConnection
      ? !isSequenceBefore(last.baseSequence, baseSequence)
      : last?.oldestSequence === baseSequence
    return {
      firstSequencePolicy: (isLogNew: boolean): FirstSequencePolicy => {
        // Look up the producer's last rejection again. Another of its batches may have been rejected while this batch was
        // waiting, for example to be validated.
        const since = this.#findRejection(key, producerEpoch)
        if (since !== undefined && isSequenceBefore(since.oldestSequence, baseSequence)) return 'none'
        if (isResent) return 'any'
        // Reject even sequence 0 if it follows a rejected batch: the sequence has wrapped, so this is not a first batch.
        const isBehind = last !== undefined && isSequenceBefore(last.oldestSequence, baseSequence)
        if (isBehind && this.#isWithinLast(REJECTION_TTL_MS, last.refusedAtMs)) return 'none'
        const mayOvertake = isLogNew || this.#isWithinLast(EVICTABLE_AFTER_MS, this.#overflowAtMs)
        return mayOvertake && sender.mayPipeline ? 'zero' : 'any'
      },
      onRejected: (): void => {
        const before =
          this.#findRejection(key, producerEpoch) ?? (isSameConnection && !isResent ? last : undefined)
        const isBehind = before !== undefined && isSequenceBefore(before.oldestSequence, baseSequence)
        const oldestSequence = isBehind ? before.oldestSequence : baseSequence
        const refusedAtMs = this.#clock.monoMs()
        this.#recordRejection(key(), {
          principal: sender.principal,
          from: sender.remote,
          producerEpoch,
          baseSequence,
          oldestSequence,
          refusedAtMs,
        })
      },
    }
  }

  #isWithinLast(spanMs: number, atMs: number | null): boolean {
    return atMs !== null && this.#clock.monoMs() - atMs < spanMs
  }

  #findRejection(key: () => string, producerEpoch: ProducerEpoch): RejectedBatch | undefined {
    const found = this.#rejected.size === 0 ? undefined : this.#rejected.get(key())
    return found?.producerEpoch === producerEpoch ? found : undefined
  }

  #recordRejection(key: string, batch: RejectedBatch): void {
    const rejected = this.#rejected
    rejected.delete(key)
    if (rejected.size >= REJECTIONS_MAX) {
      const ageMs = ({ refusedAtMs }: RejectedBatch): number => batch.refusedAtMs - refusedAtMs
      const [oldestKey, oldest] = rejected.evictionCandidate((each) => ageMs(each) >= REJECTION_TTL_MS)
      const held = rejected.heldBy(batch.principal)
      if (ageMs(oldest) >= EVICTABLE_AFTER_MS) rejected.delete(oldestKey)
      else if (!fitsSharedLimit(rejected.size + 1, held + 1, { limit: REJECTIONS_MAX })) {
        this.#overflowAtMs = this.#clock.monoMs()
        return
      }
    }
    rejected.set(key, batch)
  }
}

function isSequenceBefore(sequence: number, other: number): boolean {
  return subtractFromSequence(sequence, other) >= HALF_OF_SEQUENCES
}
