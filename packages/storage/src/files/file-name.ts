/** Names of files and folders as Kafka gives them. */
import type { Offset, Uuid } from '@millrace/base'

export const FileSuffix = {
  log: '.log',
  offsetIndex: '.index',
  timeIndex: '.timeindex',
  txnIndex: '.txnindex',
  producerSnapshot: '.snapshot',
  /** A dropped segment waiting to be unlinked. */
  deleted: '.deleted',
  /** Output of an unfinished compaction. */
  cleaned: '.cleaned',
  /** Finished output of a compaction that is about to replace the old segments. */
  swap: '.swap',
  /** A temporary name. Renaming a file to it and back makes the kernel write the real name to disk again (`renewal.ts`). */
  renamed: '.renamed',
} as const

/** The files that are derived from a segment's batches, and go with the segment. */
export const INDEX_SUFFIXES: readonly string[] = [
  FileSuffix.offsetIndex,
  FileSuffix.timeIndex,
  FileSuffix.txnIndex,
]

export const LEADER_EPOCH_CHECKPOINT = 'leader-epoch-checkpoint'
export const PARTITION_METADATA = 'partition.metadata'
/** A log's compaction state (`compaction-history.ts`). Kafka has no such file. */
export const COMPACTION_CHECKPOINT = 'compaction-checkpoint'
/** Marks the data folder or a log's folder after a sync in it failed (`failed-sync.ts`). Kafka has no such file. */
export const SYNC_FAILED_MARK = 'sync-failed'
/** Marks a log's folder while a repair rewrites the log (`repair/repair-mark.ts`). Kafka has no such file. */
export const REPAIR_MARK = 'unfinished-repair'

const SEGMENT_FILE = /^(\d{20})(\.[a-z]+)((?:\.[a-z]+)*)$/
const DELETED_FOLDER = /\.[0-9a-f]{32}(-\d+)?-delete$/
/** Longest file name of common file systems, in bytes. */
export const NAME_BYTES_MAX = 255

/** `00000000000000000042.log` */
export function segmentFileName(baseOffset: number, suffix: string): string {
  return String(baseOffset).padStart(20, '0') + suffix
}

export interface SegmentFileName {
  readonly baseOffset: Offset
  /** `.log`, `.index`, … */
  readonly suffix: string
  /** `.deleted`, `.cleaned`, `.swap` or nothing. */
  readonly stage: string
}

/** @returns null for anything that is not a segment's file */
export function parseSegmentFileName(name: string): SegmentFileName | null {
  const match = SEGMENT_FILE.exec(name)
  if (match === null) return null
  const baseOffset = Number(match[1])
  if (!Number.isSafeInteger(baseOffset)) return null
  return { baseOffset: baseOffset as Offset, suffix: match[2]!, stage: match[3]! }
}

/** Whether this file name is typical of a partition's folder. */
export function isPartitionFile(name: string): boolean {
  return (
    name === PARTITION_METADATA || name === LEADER_EPOCH_CHECKPOINT || parseSegmentFileName(name) !== null
  )
}

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export function partitionFolderName(topic: string, partition: number): string {
  return `${topic}-${partition}`
}

/** @returns null when the folder holds no partition */
export function parsePartitionFolderName(name: string): TopicPartition | null {
  const match = /^(.+)-(0|[1-9]\d{0,9})$/.exec(name)
  return match === null ? null : { topic: match[1]!, partition: Number(match[2]) }
}

/**
 * The new path for the folder of a removed partition: `<topic>-<partition>.<unique>-delete` or `…-stray`, in the same
 * parent. A name that would be too long is shortened.
 *
 * @param isTaken whether a path exists. The path can be taken if a replica is removed a second time, or if two
 * shortened names are equal
 */
export function retiredFolderPath(
  path: string,
  topicId: Uuid,
  why: 'delete' | 'stray',
  isTaken: (path: string) => boolean,
): string {
  const topicIdHex = Buffer.from(topicId, 'base64url').toString('hex')
  const name = path.slice(path.lastIndexOf('/') + 1)
  for (let removal = 1; ; removal++) {
    const ending = `.${topicIdHex}${removal === 1 ? '' : `-${removal}`}-${why}`
    const retired = `${parentOf(path)}/${name.slice(0, NAME_BYTES_MAX - ending.length)}${ending}`
    if (!isTaken(retired)) return retired
  }
}

/** The parent folder of `path`: `/` for an entry of the root, and `.` for a bare name. */
export function parentOf(path: string): string {
  const split = path.lastIndexOf('/')
  return split > 0 ? path.slice(0, split) : split === 0 ? '/' : '.'
}

export function isDeletedFolderName(name: string): boolean {
  return DELETED_FOLDER.test(name)
}
