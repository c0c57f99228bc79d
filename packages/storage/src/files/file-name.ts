/** Names of files and directories as Kafka gives them. */
import { type Offset, partitionName, type TopicPartition, type Uuid } from '@millrace/base'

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
  /**
   * A temporary suffix that is used after a failed fsync. Renaming a file to add this suffix, and then renaming it back, makes
   * the kernel write the file's directory entry to disk again (`renewal.ts`).
   */
  renamed: '.renamed',
} as const

/** The files that are derived from a segment's batches, and are deleted with it. */
export const INDEX_SUFFIXES: readonly string[] = [
  FileSuffix.offsetIndex,
  FileSuffix.timeIndex,
  FileSuffix.txnIndex,
]

export const LEADER_EPOCH_CHECKPOINT = 'leader-epoch-checkpoint'
export const PARTITION_METADATA = 'partition.metadata'
/** A log's compaction state (`compaction-history.ts`). Kafka has no such file. */
export const COMPACTION_CHECKPOINT = 'compaction-checkpoint'
/** A marker file, created in a directory when an fsync fails there (`failed-sync.ts`). Kafka has no such file. */
export const SYNC_FAILED_MARKER = 'sync-failed'
/** A marker file that exists in a log directory during a repair (`repair/repair-marker.ts`). Kafka has no such file. */
export const REPAIR_MARKER = 'unfinished-repair'

const SEGMENT_FILE = /^(\d{20})(\.[a-z]+)((?:\.[a-z]+)*)$/
const DELETED_DIR = /\.[0-9a-f]{32}(-\d+)?-delete$/
const STRAY_DIR = /\.([0-9a-f]{32})(?:-\d+)?-stray$/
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

/** Whether this file name is typical of a partition's directory. */
export function isPartitionFile(name: string): boolean {
  return (
    name === PARTITION_METADATA || name === LEADER_EPOCH_CHECKPOINT || parseSegmentFileName(name) !== null
  )
}

/**
 * A directory name that is unique even on a case-insensitive file system: `1@orders-0` for the topic `Orders`. The prefix is a
 * bitmask of the uppercase positions, five characters per base-32 digit, lowest bit first. No topic name contains `@`.
 */
export function escapedDirName({ topic, partition }: TopicPartition): string {
  const digits: (number | undefined)[] = [0]
  for (const { index } of topic.matchAll(/[A-Z]/g)) {
    const digitIndex = Math.floor(index / 5)
    digits[digitIndex] = (digits[digitIndex] ?? 0) | (1 << (index % 5))
  }
  const capitals = Array.from(digits, (digit = 0) => digit.toString(32)).join('')
  return `${capitals}@${partitionName({ topic: topic.toLowerCase(), partition })}`
}

/** @returns null when the directory holds no partition */
export function parsePartitionDirName(name: string): TopicPartition | null {
  const [, capitals, base, number] = /^(?:([\da-v]+)@)?(.+)-(0|[1-9]\d{0,9})$/.exec(name) ?? []
  if (base === undefined) return null
  const partition = Number(number)
  if (capitals === undefined) return { topic: base, partition }
  const topic = base.replace(/[a-z]/g, (letter, index: number) => {
    const digit = Number.parseInt(capitals[Math.floor(index / 5)] ?? '0', 32)
    return digit & (1 << (index % 5)) ? letter.toUpperCase() : letter
  })
  return escapedDirName({ topic, partition }) === name ? { topic, partition } : null
}

/**
 * The new path for the directory of a removed partition: `<topic>-<partition>.<unique>-delete` or `…-stray`, in the same
 * parent. A name that would be too long is shortened.
 *
 * @param isTaken whether a path exists. The path can be taken if a replica is removed a second time, or if two
 * shortened names are equal
 */
export function retiredDirectoryPath(
  path: string,
  topicId: Uuid,
  why: 'delete' | 'stray',
  isTaken: (path: string) => boolean,
): string {
  const topicIdHex = Buffer.from(topicId, 'base64url').toString('hex')
  const name = path.slice(path.lastIndexOf('/') + 1)
  for (let removal = 1; ; removal++) {
    const ending = `.${topicIdHex}${removal === 1 ? '' : `-${removal}`}-${why}`
    const retired = `${parentDirOf(path)}/${name.slice(0, NAME_BYTES_MAX - ending.length)}${ending}`
    if (!isTaken(retired)) return retired
  }
}

/** The parent directory of `path`: `/` for an entry of the root, and `.` for a bare name. */
export function parentDirOf(path: string): string {
  const split = path.lastIndexOf('/')
  // Handle Windows paths with backslashes. Keep the trailing backslash, because `C:` alone is not the drive's root.
  if (split < 0) return /^.*\\(?=.)/.exec(path)?.[0] ?? '.'
  return split > 0 ? path.slice(0, split) : '/'
}

/** The topic id in a stray directory's name, which is `ZERO_UUID` if the id was unknown. Null for any other name. */
export function parseStrayTopicId(name: string): Uuid | null {
  const hex = STRAY_DIR.exec(name)?.[1]
  return hex === undefined ? null : (Buffer.from(hex, 'hex').toString('base64url') as Uuid)
}

export function isDeletedDirName(name: string): boolean {
  return DELETED_DIR.test(name)
}
