/**
 * Reads a log's transaction markers to find out which transactions were committed and which were aborted. Compaction
 * must not let an aborted record replace a committed one.
 */
import type { BufferPool, Disk, Offset, ProducerId } from '@millrace/base'
import { parseEndTxnMarker, readRecords, type RecordBatchView } from '@millrace/record'
import { eachBatch, type SourceSegment } from './segment-source.ts'

/** Plain data, to be handed from one job to the next. */
export interface TransactionEnd {
  readonly producerId: ProducerId
  /** Offset of the marker. It commits or aborts the producer's records since its previous marker. */
  readonly offset: Offset
  readonly isAborted: boolean
}

const MARKER_BYTES_MAX = 2 ** 16

/** All markers of these segments, by rising offset. */
export function* findTransactionEnds(
  disk: Disk,
  pool: BufferPool,
  directory: string,
  segments: readonly SourceSegment[],
): Generator<number, readonly TransactionEnd[]> {
  const ends: TransactionEnd[] = []
  for (const segment of segments) {
    yield* eachBatch({ disk, pool, directory, segment }, (batch) => {
      const type = batch.isControl ? markerTypeOf(batch) : null
      if (type !== null)
        ends.push({ producerId: batch.producerId, offset: batch.baseOffset, isAborted: type === 'abort' })
    })
  }
  return ends
}

function markerTypeOf({ bytes, position }: RecordBatchView): 'abort' | 'commit' | null {
  const records = readRecords(bytes, {
    position,
    maxDecompressedBytes: MARKER_BYTES_MAX,
    checkCrc: false,
  })
  if ('kind' in records) return null
  const marker = records.read()
  return marker === null ? null : (parseEndTxnMarker(marker.key, marker.value)?.type ?? null)
}

export class TransactionOutcomes {
  readonly #ends = new Map<ProducerId, TransactionEnd[]>()

  constructor(ends: readonly TransactionEnd[]) {
    for (const end of ends) {
      const known = this.#ends.get(end.producerId)
      if (known === undefined) this.#ends.set(end.producerId, [end])
      else known.push(end)
    }
  }

  /** @param batch a transactional batch */
  of({ producerId, lastOffset }: RecordBatchView): 'aborted' | 'committed' | 'open' {
    const ends = this.#ends.get(producerId) ?? []
    let low = 0
    let high = ends.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (ends[middle]!.offset <= lastOffset) low = middle + 1
      else high = middle
    }
    const end = ends[low]
    return end === undefined ? 'open' : end.isAborted ? 'aborted' : 'committed'
  }
}
