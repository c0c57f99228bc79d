/** What compaction may leave of a log. */
import type { Rng } from '@millrace/base'
import type { LoadedMarker, LoadedRecord } from '../../src/event.ts'
import type { LogEntry } from '../group-driver.ts'

/**
 * Compaction ends before the first record of an open transaction, or earlier. Any aborted record may go, and never
 * replaces another record. A marker may go once all records of its transaction have gone.
 */
export function legalRemainder(log: readonly LogEntry[], rng: Rng): LogEntry[] {
  if (log.every(({ producerId }) => producerId === undefined)) return compacted(log as LoadedRecord[], rng)
  const markerOf = markersOfRecords(log)
  const firstOpen = log.findIndex(
    (entry) => 'record' in entry && entry.producerId !== undefined && !markerOf.has(entry),
  )
  const stable = firstOpen < 0 ? log.length : firstOpen
  const end = rng.below(2) === 0 ? stable : rng.below(stable + 1)
  const records = log.slice(0, end).filter((entry) => 'record' in entry)
  const isAborted = (record: LoadedRecord) => markerOf.get(record)?.isCommit === false
  const kept = [
    ...compacted(
      records.filter((record) => !isAborted(record)),
      rng,
    ),
    ...records.filter((record) => isAborted(record) && rng.below(3) === 0),
  ]
  const needed = new Set<LogEntry | undefined>([...kept, ...kept.map((record) => markerOf.get(record))])
  return log.filter(
    (entry, i) => i >= end || needed.has(entry) || ('isCommit' in entry && rng.below(2) === 0),
  )
}

function markersOfRecords(log: readonly LogEntry[]): Map<LoadedRecord, LoadedMarker> {
  const markerOf = new Map<LoadedRecord, LoadedMarker>()
  const nextMarker = new Map<number | undefined, LoadedMarker>()
  for (const entry of log.toReversed()) {
    if ('isCommit' in entry) nextMarker.set(entry.producerId, entry)
    else if (nextMarker.has(entry.producerId)) markerOf.set(entry, nextMarker.get(entry.producerId)!)
  }
  return markerOf
}

/**
 * The last record of each key stays; any of the others may go, and often all of them do. A deletion that is the last of its key
 * may go with all that it deletes.
 */
function compacted(log: readonly LoadedRecord[], rng: Rng): LoadedRecord[] {
  const lastOfKey = new Map<string, LoadedRecord>()
  for (const entry of log) lastOfKey.set(keyOf(entry), entry)
  const isForgotten = new Map(
    [...lastOfKey].map(([key, { record }]) => [key, record.value === null && rng.below(2) === 0]),
  )
  const isCleanedToTheEnd = rng.below(2) === 0
  return log.filter((entry) => {
    const key = keyOf(entry)
    if (isForgotten.get(key) === true) return false
    return lastOfKey.get(key) === entry || (!isCleanedToTheEnd && rng.below(4) === 0)
  })
}

function keyOf({ record: { type, key } }: LoadedRecord): string {
  return JSON.stringify([type, key])
}
