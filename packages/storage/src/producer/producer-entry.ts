/**
 * A log's state for one producer (KIP-98): its epoch and the last batches that it appended. Entries are immutable plain
 * data, so a batch is undone by restoring the previous entry.
 */
import { NO_OFFSET, type ProducerEpoch, type ProducerId } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { addToSequence, readEndTxnMarker, NO_SEQUENCE, subtractFromSequence } from '@millrace/record'
import type { RecordBatchView } from '@millrace/record'

export interface ProducerBatchMetadata {
  readonly lastSequence: number
  readonly lastOffset: Offset
  /** Number of records in the batch, minus one. */
  readonly offsetDelta: number
  /** Largest timestamp of the batch's records. */
  readonly timestamp: TimestampMs
}

export interface ProducerEntry {
  readonly producerId: ProducerId
  /** −1 if the producer never had an epoch. */
  readonly producerEpoch: ProducerEpoch
  /** The last batches of this epoch, oldest first; at most `BATCHES_KEPT`. */
  readonly batches: readonly ProducerBatchMetadata[]
  /** The largest timestamp of the producer's last batch, which may be a transaction marker. */
  readonly lastTimestamp: TimestampMs
  /** Coordinator epoch of the last transaction marker; −1 if there is none. */
  readonly coordinatorEpoch: number
  /** Offset at which the open transaction began; −1 if none is open. */
  readonly currentTxnFirstOffset: Offset
  /** Time of the last append, on the monotonic clock. In a snapshot or a replay, it has the form of `last-seen.ts`. */
  readonly lastSeenMs: number
}

/**
 * What a log needs in order to recognize retries of a producer's batches below its start. In such a log, an open transaction
 * begins with its next batch.
 */
export interface EarlierProducer extends Pick<
  ProducerEntry,
  'producerId' | 'producerEpoch' | 'coordinatorEpoch' | 'batches'
> {
  readonly idleMs: number
}

/** A producer has at most five requests in flight (Kafka's limit), so a retry repeats one of its last five batches. */
const BATCHES_KEPT = 5

export function baseSequenceOf({ lastSequence, offsetDelta }: ProducerBatchMetadata): number {
  return subtractFromSequence(lastSequence, offsetDelta)
}

export function baseOffsetOf({ lastOffset, offsetDelta }: ProducerBatchMetadata): Offset {
  return (lastOffset - offsetDelta) as Offset
}

export function lastSequenceOf(batch: RecordBatchView): number {
  return batch.baseSequence < 0 ? NO_SEQUENCE : addToSequence(batch.baseSequence, batch.lastOffsetDelta)
}

/**
 * Returns the producer's state after applying `batch`. There is no validation, because the log is authoritative.
 * @param batch must be whole if it is a control batch; otherwise its header is enough
 */
export function nextProducerEntry(
  entry: ProducerEntry | undefined,
  batch: RecordBatchView,
  lastSeenMs: number,
): ProducerEntry {
  const { producerId, producerEpoch, maxTimestamp, isControl } = batch
  const kept = entry?.producerEpoch === producerEpoch ? entry.batches : []
  const firstOffset = entry?.currentTxnFirstOffset ?? NO_OFFSET
  // An empty batch never opens a transaction, because compaction empties batches only after their transaction has ended.
  const beginsTxn = batch.isTransactional && firstOffset === NO_OFFSET && batch.recordCount > 0
  const marker = isControl ? readEndTxnMarker(batch) : null
  return {
    producerId,
    producerEpoch,
    batches: isControl ? kept : appendBatchMetadata(kept, batch),
    lastTimestamp: maxTimestamp,
    coordinatorEpoch: marker?.coordinatorEpoch ?? entry?.coordinatorEpoch ?? -1,
    currentTxnFirstOffset: isControl ? NO_OFFSET : beginsTxn ? batch.baseOffset : firstOffset,
    lastSeenMs,
  }
}

function appendBatchMetadata(
  kept: readonly ProducerBatchMetadata[],
  batch: RecordBatchView,
): readonly ProducerBatchMetadata[] {
  const { lastOffset, lastOffsetDelta, maxTimestamp } = batch
  const metadata = {
    lastSequence: lastSequenceOf(batch),
    lastOffset,
    offsetDelta: lastOffsetDelta,
    timestamp: maxTimestamp,
  }
  return kept.length < BATCHES_KEPT ? [...kept, metadata] : [...kept.slice(1), metadata]
}
