/**
 * Lets librdkafka continue in the middle of its sequence when the log doesn't know the producer, because the topic was
 * created again or the producer has expired. Other clients get UNKNOWN_PRODUCER_ID and restart at 0. librdkafka takes
 * that error as fatal if the batch has had another error before.
 *
 * The first batch that arrives can't be accepted, because an earlier one may have been refused or lost. So the batch gets a
 * retriable error. librdkafka then waits for all answers, and resends from its oldest unfinished batch. A sequence that
 * does not rise on the same connection therefore marks the oldest batch, which overtakes nothing.
 *
 * Owns: the last refused batch of each unknown producer. Must not know: the log, error codes.
 * Invariant: a refusal counts only for the producer's very next batch. If that batch fails for any reason, the batches
 * behind it don't pass for the oldest.
 */
import type { Clock, Endpoint, ProducerEpoch, ProducerId } from '@millrace/base'
import { RecordBatchView, subtractFromSequence } from '@millrace/record'
import type { Append } from './append.ts'

interface RefusedBatch {
  readonly from: Endpoint
  readonly producerEpoch: ProducerEpoch
  readonly baseSequence: number
  /** On the monotonic clock. */
  readonly refusedAtMs: number
}

/** Further producers keep retrying until there is room. Evicting recent refusals instead could starve all producers. */
const PRODUCERS_MAX = 256
/** A refusal of this age may be evicted. By default, librdkafka backs off for at most a second. */
const ABANDONED_MS = 10_000
/** Sequences wrap at 2^31. Of two sequences, the earlier one is less than this far behind the other. */
const HALF_OF_SEQUENCES = 2 ** 30

export class ResumedProducers {
  readonly #clock: Clock
  /** Oldest refusal first. Null until the first refusal, which most partitions never have. */
  #refused: Map<ProducerId, RefusedBatch> | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Sets `append.firstSequence`. Call it for every batch, before anything can refuse the batch. */
  onArrival(batch: Buffer, append: Append): void {
    const from = append.resendsFrom
    if (from === null || this.#refused === null || this.#refused.size === 0) return
    const { producerId, producerEpoch, baseSequence } = new RecordBatchView(batch)
    const last = this.#refused.get(producerId)
    if (last === undefined) return
    this.#refused.delete(producerId)
    const isSameConnection = last.from.port === from.port && last.from.host === from.host
    if (!isSameConnection || last.producerEpoch !== producerEpoch) return
    const isResent = subtractFromSequence(last.baseSequence, baseSequence) < HALF_OF_SEQUENCES
    // Behind a refused batch, sequence 0 is a wrap and not a beginning.
    append.firstSequence = isResent ? 'any' : 'none'
  }

  /** The batch is about to be refused, because the log doesn't know its producer. */
  onUnknown(batch: Buffer, append: Append): void {
    const from = append.resendsFrom
    // If the request has timed out, the producer's next batch may have arrived already.
    if (from === null || append.settled) return
    const { producerId, producerEpoch, baseSequence } = new RecordBatchView(batch)
    const refused = (this.#refused ??= new Map<ProducerId, RefusedBatch>())
    const refusedAtMs = this.#clock.monoMs()
    refused.delete(producerId)
    if (refused.size >= PRODUCERS_MAX) {
      const [oldestId, oldest] = refused.entries().next().value!
      if (refusedAtMs - oldest.refusedAtMs < ABANDONED_MS) return
      refused.delete(oldestId)
    }
    refused.set(producerId, { from, producerEpoch, baseSequence, refusedAtMs })
  }
}
