/**
 * Computes a partition's remote start offset after retention. Whole objects expire, like segments on disk. A merged object expires in
 * parts, so that merging doesn't keep old records readable.
 */
import type { Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { Catalog } from './catalog.ts'
import { isLostObjectError } from './envelope.ts'
import type { ObjectEntry, OffsetSpan } from './layout.ts'
import { expiresBeforeMs } from './merge-policy.ts'

export interface RemoteRetention {
  /** An object expires if all of its records are older than this wall time; −Infinity for no limit. */
  readonly oldestMs: number
  /** The present. An arrival time after it comes from a clock that was ahead. */
  readonly nowMs: number
  /** `retention.bytes`, less the bytes on disk that are not uploaded; Infinity for no limit. */
  readonly bytesMax: number
}

export interface RetentionResult {
  readonly startOffset: Offset
  readonly bytes: number
}

/** @throws ObjectStoreError */
export async function computeRetention(
  catalog: Catalog,
  head: RemoteHead,
  limits: RemoteRetention,
): Promise<RetentionResult> {
  let { startOffset } = head
  let bytes = 0
  const countOrDescend = (span: OffsetSpan): boolean => {
    if (span.startOffset >= startOffset) bytes += span.bytes
    return span.startOffset < startOffset
  }
  for await (const object of catalog.listObjects(head, startOffset, countOrDescend)) bytes += object.bytes
  const oldestMs = expiresBeforeMs(head, limits.oldestMs)
  // An object that seems to arrive in the future is at least as old as the next one, so it expires together with that.
  let misdatedBytes = 0
  for await (const object of catalog.listObjects(head)) {
    if (object.youngestMs < oldestMs || bytes - misdatedBytes - object.bytes >= limits.bytesMax) {
      startOffset = object.endOffset
      bytes -= misdatedBytes + object.bytes
      misdatedBytes = 0
    } else if (object.youngestMs > limits.nowMs && object.maxTimestamp < oldestMs)
      misdatedBytes += object.bytes
    else {
      const expiredEndOffset = await findExpiredEndOffset(catalog, object, oldestMs)
      if (expiredEndOffset <= startOffset) break
      return { startOffset: expiredEndOffset as Offset, bytes: bytes - misdatedBytes }
    }
  }
  return { startOffset, bytes }
}

/** @returns 0 if no part of the object has expired */
async function findExpiredEndOffset(
  catalog: Catalog,
  object: ObjectEntry,
  oldestMs: number,
): Promise<number> {
  if ((object.merged?.firstExpiry[1] ?? Infinity) >= oldestMs) return 0
  try {
    const { expiry } = await catalog.readIndex(object)
    return expiry!.findLast(([, youngestMs]) => youngestMs < oldestMs)![0]
  } catch (error) {
    // A lost object expires as a whole. Failing here would stop the retention of the objects before it.
    if (!isLostObjectError(error)) throw error
    return 0
  }
}
