/**
 * The content of the clean-shutdown mark. A wrong mark would skip the recovery after a crash. So the mark names the
 * sequence number of the recovery points that were saved with it, and the next start raises that number.
 */
export const CLEAN_MARK = '.kafka_cleanshutdown'

export function formatCleanMark(brokerEpoch: number, checkpointSequence: number): Buffer {
  return Buffer.from(JSON.stringify({ version: 0, brokerEpoch, checkpointSequence }))
}

/** @param sequence null if an earlier release wrote the recovery points. Its marks name no sequence number. */
export function isCleanMarkValid(mark: Buffer, sequence: number | null): boolean {
  try {
    const fields = JSON.parse(mark.toString('utf8')) as { checkpointSequence?: unknown } | null
    return fields !== null && (fields.checkpointSequence ?? null) === sequence
  } catch {
    // The mark is corrupt, so it may be stale as well.
    return false
  }
}
