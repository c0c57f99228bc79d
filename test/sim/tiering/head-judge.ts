/** Compares the objects of a head with the committed log. */
import type { RemoteHead } from '@millrace/protocol'
import type { Batch } from './batch-list.ts'
import type { HeadContent } from './bucket-reader.ts'
import type { CommittedLog } from './committed-log.ts'

/** An invariant's name, and how it is broken. */
export type Finding = readonly [invariant: string, details: string]

export function judgeHead(
  head: RemoteHead,
  { objects, epochs }: HeadContent,
  committed: CommittedLog,
): Finding | null {
  const wrong = (details: string): Finding => ['objects-match-log', details]
  if (head.endOffset > committed.endOffset)
    return wrong(`it ends at ${head.endOffset}, but only ${committed.endOffset} records are committed`)
  let nextOffset: number | null = null
  for (const { key, startOffset, endOffset, batches } of objects) {
    if (typeof batches === 'string') return ['needed-object-exists', `${key}: ${batches}`]
    if (nextOffset === null ? startOffset > head.startOffset : startOffset !== nextOffset)
      return wrong(`${key} begins at ${startOffset} instead of ${nextOffset ?? head.startOffset}`)
    const problem = committed.identity.isCompacted
      ? recordProblem(batches, committed)
      : batchProblem(batches, committed.between(startOffset, endOffset))
    if (problem !== null) return wrong(`${key}, from ${startOffset} to ${endOffset}: ${problem}`)
    for (const { lastOffset, leaderEpoch } of batches) {
      const listed = epochs?.findLast((entry) => entry.startOffset <= lastOffset)?.epoch
      if (lastOffset >= head.startOffset && listed !== leaderEpoch)
        return wrong(`its manifest has the epoch ${listed} at ${lastOffset}, instead of ${leaderEpoch}`)
    }
    nextOffset = endOffset
  }
  if (head.endOffset > head.startOffset && nextOffset !== head.endOffset)
    return wrong(`it ends at ${head.endOffset}, but its objects end at ${nextOffset}`)
  return null
}

function batchProblem(batches: readonly Batch[], expected: readonly Batch[]): string | null {
  const other = expected.find(({ bytes }, i) => batches[i]?.bytes.equals(bytes) !== true)
  if (other !== undefined) return `it lacks the committed batch at ${other.baseOffset}`
  return batches.length === expected.length
    ? null
    : `it has ${batches.length - expected.length} batches too many`
}

/** Compaction may have removed any record. Only a backup must have the last value of each key. */
function recordProblem(batches: readonly Batch[], committed: CommittedLog): string | null {
  for (const { offset, key, value } of batches.flatMap(({ records }) => records)) {
    const expected = committed.at(offset)?.records.find((record) => record.offset === offset)
    if (expected?.key !== key || expected.value !== value)
      return `the record at ${offset} was never committed`
  }
  return null
}
