/**
 * Tells when a running reader may have missed tombstones: it has lagged for longer than the default `delete.retention.ms`, and
 * compaction has removed records that it has not read. A gap alone means nothing, because a new reader of a compacted topic meets
 * gaps too.
 *
 * Must not know: the topic's configs, which would cost a request and an ACL.
 */
import { batchSizeAt, isLegacyMessage, RecordBatchView } from '@millrace/record'

const DELETE_RETENTION_MS_DEFAULT = 24 * 3_600_000

interface FetchProgress {
  readonly fetchOffset: number
  readonly readableEnd: number
  readonly readableEndAtMs: number
  readonly seekCount: number
}

export class TombstoneWatch {
  /** The lag is measured from `#sinceMs` until fetching reaches `#endOffset`, which was the end of the log then or just after. */
  #sinceMs = Infinity
  #endOffset = -1
  #seekCount = -1
  #isOverdue = false

  /** Call it for each response, before the cursor is updated. @param endOffset the end of the readable records in the response */
  onResponse(cursor: FetchProgress, endOffset: number, nowMs: number): void {
    const hasJumped = cursor.seekCount !== this.#seekCount
    if (hasJumped || cursor.fetchOffset >= this.#endOffset) {
      this.#seekCount = cursor.seekCount
      // The time since the last response counts, because it may have been an outage or a pause.
      this.#sinceMs = hasJumped || cursor.readableEnd < 0 ? nowMs : cursor.readableEndAtMs
      this.#endOffset = endOffset
      this.#isOverdue = false
    }
    if (this.#isOverdue || nowMs - this.#sinceMs <= DELETE_RETENTION_MS_DEFAULT) return
    // Examine the whole backlog, including what was written during an outage.
    this.#isOverdue = true
    this.#endOffset = endOffset
  }

  /** @param end the byte position after the last whole batch in `records` */
  mayHaveMissed(fetchOffset: number, records: Buffer, end: number): boolean {
    if (!this.#isOverdue) return false
    const view = new RecordBatchView(records)
    let nextOffset = fetchOffset
    for (let at = 0; at < end && !isLegacyMessage(records, at); at += batchSizeAt(records, at)!) {
      const { baseOffset, lastOffset, recordCount } = view.at(records, at)
      if (baseOffset > nextOffset || recordCount <= lastOffset - baseOffset) return true
      nextOffset = lastOffset + 1
    }
    return false
  }
}
