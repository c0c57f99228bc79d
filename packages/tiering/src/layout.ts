/**
 * A partition's layout in remote storage. Its head, an entry in the cluster metadata, points to a manifest. The manifest lists
 * the newest data objects, and pages of older ones. A data object holds blocks, an index and producer state, in that order.
 * Everything but blocks is framed as in envelope.ts.
 * Invariant: at each level the spans are contiguous. The first may begin below the head's start offset.
 */
import { sumField } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import type { AbortedTransaction, EpochEntry } from '@millrace/storage'

export interface OffsetSpan {
  readonly startOffset: Offset
  readonly endOffset: Offset
  /** The total size of the batches in this offset range. */
  readonly bytes: number
  readonly maxTimestamp: TimestampMs
}

/** Whole batches, byte for byte as in the log. A block is the unit of a download. */
export interface BlockEntry extends OffsetSpan {
  readonly position: number
  /** The CRC-32C of the block. A batch's own checksum leaves out its offset and its epoch. */
  readonly crc: number
}

export type AbortedRange = Pick<AbortedTransaction, 'producerId' | 'firstOffset' | 'lastOffset'>

/** The records below `endOffset` expire when `youngestMs` does. */
export type ExpiryPoint = readonly [endOffset: Offset, youngestMs: number]

export interface ObjectIndex {
  readonly blocks: readonly BlockEntry[]
  /** Every aborted transaction that overlaps the object, even if its marker comes later. */
  readonly aborted: readonly AbortedRange[]
  /** Lets retention expire a part of a merged object. Both values ascend, and the last point is the object's end. */
  readonly expiry?: readonly ExpiryPoint[]
}

export interface ObjectEntry extends OffsetSpan {
  readonly key: string
  /** The wall time from which retention counts: the largest record timestamp, or the records' arrival if that is later. */
  readonly youngestMs: number
  readonly indexBytes: number
  /**
   * The size in bytes of the stored producer state. That state covers everything before the object's last batch. A new replica
   * starts from that state and the last batch.
   */
  readonly producersBytes: number
  /** Set if the object replaces smaller ones. */
  readonly merged?: {
    /** The most merges that any of its records has been through. */
    readonly count: number
    /** Copied from the index, so that the index is read only when a part has expired. */
    readonly firstExpiry: ExpiryPoint
  }
  /** Set if a merge could not read the object. Only merges skip it, because it may come back. */
  readonly isUnreadable?: true
}

export interface PageEntry extends OffsetSpan {
  readonly key: string
  /** Set once no merge is due among the page's objects. */
  readonly objectCount?: number
  /** Set if a merge could not read the page. */
  readonly isUnreadable?: true
}

export interface Manifest {
  readonly pages: readonly PageEntry[]
  readonly objects: readonly ObjectEntry[]
  /** Compaction may have dropped tombstones below this offset before the upload. */
  readonly droppedTombstonesEnd: Offset
  /** Where each leader epoch of the batches begins, in order. Development builds wrote manifests without it. */
  readonly epochs?: readonly EpochEntry[]
}

export const EMPTY_MANIFEST: Manifest = { pages: [], objects: [], droppedTombstonesEnd: 0 as Offset }

/** A manifest lists fewer objects than this. Merges also write shorter and longer pages. */
export const OBJECTS_PER_PAGE = 256
export const BLOCK_BYTES_MAX = 2 * 2 ** 20

/** @param spans not empty */
export function mergeSpans(spans: readonly OffsetSpan[]): OffsetSpan {
  return {
    startOffset: spans[0]!.startOffset,
    endOffset: spans.at(-1)!.endOffset,
    bytes: sumField(spans, 'bytes'),
    maxTimestamp: spans.reduce((max, span) => Math.max(max, span.maxTimestamp), -1) as TimestampMs,
  }
}
