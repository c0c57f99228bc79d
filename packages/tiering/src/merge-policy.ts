/**
 * Decides which adjacent small objects of a partition to merge. The policy is size-tiered: an object's level follows from its size,
 * and each level's limit is `FAN_IN` times that of the level below. A run of a level is a maximal sequence of objects of at most that
 * level. It is merged once it has `FAN_IN` objects of that level, or once it can't grow because another object follows it.
 *
 * Must not know: object storage, clocks.
 * Invariants: a record is merged at most once for each level, and never more than `MERGES_MAX` times. A merged object spans at most
 * a sixteenth of the retention time.
 */
import type { Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { LogConfig } from '@millrace/storage'
import { type ObjectEntry, OBJECTS_PER_PAGE } from './layout.ts'

export interface MergePolicy {
  /** Objects of this size or more are not merged. */
  readonly smallBytes: number
  readonly mergedBytesMax: number
  readonly mergesMax: number
  /** Objects are merged only if retention deletes them in the same time window of this length. Infinity for no limit. */
  readonly windowMs: number
  /** The wall time before which remote retention expires records; −Infinity if it doesn't. */
  readonly oldestMs: number
  readonly nowMs: number
  readonly logStartOffset: Offset
}

export interface MergePolicyInput {
  readonly objectBytes: number
  readonly config: Pick<LogConfig, 'cleanupPolicy' | 'retentionMs' | 'retentionBytes'>
  readonly head: Pick<RemoteHead, 'isTiered' | 'startOffset' | 'restoredAtMs'>
  readonly nowMs: number
}

interface Run {
  readonly objects: ObjectEntry[]
  /** Whether an object follows that can't join the run. */
  isClosed: boolean
}

const FAN_IN = 16
/** A shorter closed run is left alone, because merging it would cost more requests than it saves. */
const CLOSED_RUN_MIN = 4
/** The exclusive size limit of each level. `FAN_IN` of the smallest possible batches (61 bytes) exceed the first limit. */
const LEVEL_LIMITS_BYTES = [2 ** 9, 2 ** 13, 2 ** 17, 2 ** 21]
const MERGES_MAX = LEVEL_LIMITS_BYTES.length
const WINDOWS_PER_RETENTION = 16

export function mergePolicyOf({ objectBytes, config, head, nowMs }: MergePolicyInput): MergePolicy {
  const limitOf = (value: number): number =>
    config.cleanupPolicy.includes('delete') && value >= 0 ? value : Infinity
  const retentionMs = limitOf(config.retentionMs)
  const mergedBytesMax = Math.min(objectBytes / 2, limitOf(config.retentionBytes) / 4)
  return {
    smallBytes: mergedBytesMax / 8,
    mergedBytesMax,
    // Replacing a compacted log's objects (upload-plan.ts) costs up to one more upload for each byte.
    mergesMax: config.cleanupPolicy.includes('compact') ? MERGES_MAX - 1 : MERGES_MAX,
    windowMs: Math.max(1, retentionMs / WINDOWS_PER_RETENTION),
    oldestMs: head.isTiered ? expiresBeforeMs(head, nowMs - retentionMs) : -Infinity,
    nowMs,
    logStartOffset: head.startOffset,
  }
}

/**
 * @param objects a part of the remote log, without objects that end at or below the log start offset
 * @returns the adjacent objects that one new object should replace; empty if no merge is due
 */
export function selectMerge(objects: readonly ObjectEntry[], policy: MergePolicy): readonly ObjectEntry[] {
  for (const [level, limitBytes] of LEVEL_LIMITS_BYTES.entries()) {
    const lowestBytes = LEVEL_LIMITS_BYTES[level - 1] ?? 0
    const due = splitIntoRuns(objects, limitBytes, policy).find(({ objects: run, isClosed }) =>
      isClosed
        ? run.length >= CLOSED_RUN_MIN
        : run.filter(({ bytes }) => bytes >= lowestBytes).length >= FAN_IN,
    )
    if (due !== undefined) return limitMerge(due.objects, policy)
  }
  return objects.slice(0, 1).filter((first) => hasDeletedRecords(first, policy))
}

/** The number of leading objects that no later upload can cause to be merged. @param objects have no due merge */
export function countSettledObjects(objects: readonly ObjectEntry[], policy: MergePolicy): number {
  const last = splitIntoRuns(objects, LEVEL_LIMITS_BYTES.at(-1)!, policy).at(-1)
  return objects.length - (last === undefined || last.isClosed ? 0 : last.objects.length)
}

function splitIntoRuns(objects: readonly ObjectEntry[], limitBytes: number, policy: MergePolicy): Run[] {
  const runs: Run[] = []
  let open: Run | null = null
  let window = -Infinity
  for (const object of objects) {
    // Retention deletes only a prefix of the log, so an object expires no earlier than those before it. Future timestamps count as
    // the present. Otherwise a producer that sends microseconds would put each object in a window of its own.
    const ownWindow = Math.floor(Math.min(object.youngestMs, policy.nowMs) / policy.windowMs)
    const isSmall = object.bytes < Math.min(limitBytes, policy.smallBytes) && isMergeable(object, policy)
    if (open !== null && (!isSmall || ownWindow > window)) {
      open.isClosed = true
      open = null
    }
    window = Math.max(window, ownWindow)
    if (!isSmall) continue
    if (open === null) runs.push((open = { objects: [], isClosed: false }))
    open.objects.push(object)
  }
  return runs
}

function isMergeable({ merged, isUnreadable }: ObjectEntry, { mergesMax }: MergePolicy): boolean {
  return isUnreadable !== true && (merged?.count ?? 0) < mergesMax
}

/** Bounds the memory and the requests of one merge. */
function limitMerge(run: readonly ObjectEntry[], { mergedBytesMax }: MergePolicy): ObjectEntry[] {
  let bytes = 0
  return run.slice(0, OBJECTS_PER_PAGE).filter((object) => (bytes += object.bytes) <= mergedBytesMax)
}

/**
 * Whether a merged object must be written again without its deleted records, which could otherwise stay in the bucket for ever. An
 * object that has begun to expire is deleted within a window anyway.
 */
function hasDeletedRecords(object: ObjectEntry, policy: MergePolicy): boolean {
  if (object.merged === undefined || !isMergeable(object, policy)) return false
  const [endOffset, youngestMs] = object.merged.firstExpiry
  return endOffset <= policy.logStartOffset && youngestMs >= policy.oldestMs
}

/** Restored objects keep their old times, so nothing expires until the restore itself is older than `oldestMs`. */
export function expiresBeforeMs(
  { restoredAtMs }: Pick<RemoteHead, 'restoredAtMs'>,
  oldestMs: number,
): number {
  return restoredAtMs >= Math.max(0, oldestMs) ? -Infinity : oldestMs
}
