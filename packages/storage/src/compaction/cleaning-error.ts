/** Errors that end a compaction early. Some segments may already be cleaned, and the next run continues from there. */

/**
 * A segment to be compacted is damaged. Its data is not copied, because the copy would get a valid checksum. Another
 * replica may still have the data intact.
 */
export class DamagedSourceError extends Error {
  override readonly name = 'DamagedSourceError'
  constructor(reason: string) {
    super(`a segment is damaged: ${reason}`)
  }
}

/** The log was closed, removed or truncated, or it lost segments that were to be cleaned. */
export class AbandonedCleaningError extends Error {
  override readonly name = 'AbandonedCleaningError'
}
