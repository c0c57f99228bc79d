/**
 * `partition.metadata` records the topic id of a partition's directory. It has Kafka's format plus a checksum line that
 * Kafka does not read. Without the checksum, a flipped bit would give an unknown topic id and the directory would be set
 * aside. The replica would then start empty while it still counts as in sync.
 */
import { parseUuid } from '@millrace/base'
import type { Disk, Uuid } from '@millrace/base'
import { DamagedFileError } from './damaged-file.ts'
import { FileSuffix, parseSegmentFileName, PARTITION_METADATA } from './file-name.ts'
import { textChecksum } from './text-checksum.ts'
import { fileSize, readRedundantFile, writeFile } from './transfer.ts'

/** Files written by Kafka or by older releases have no checksum line. */
const FORMAT = /^(version: 0\ntopic_id: ([A-Za-z0-9_-]{22})\n?)(?:crc32c: ([0-9a-f]{8})\n)?$/

/** A directory that holds the data of another topic of the same name. */
export class TopicIdMismatchError extends Error {
  override readonly name = 'TopicIdMismatchError'
  constructor(directory: string, found: Uuid, expected: Uuid) {
    super(
      `${directory} belongs to the topic with id ${found}, not ${expected}: move the directory away to go on`,
    )
  }
}

/** @returns null if the file is missing or invalid, as after a crash before the first flush */
export function readPartitionMetadata(disk: Disk, directory: string): Uuid | null {
  const bytes = readRedundantFile(disk, `${directory}/${PARTITION_METADATA}`)
  const match = bytes === null ? null : FORMAT.exec(bytes.toString('latin1'))
  if (match === null) return null
  const [, content, topicId, checksum] = match
  return checksum === undefined || checksum === textChecksum(content!) ? parseUuid(topicId!) : null
}

/** Whether Apache Kafka created the directory. Only Kafka ends the file with the topic id, without a newline. */
export function isCreatedByKafka(disk: Disk, directory: string): boolean {
  const text = readRedundantFile(disk, `${directory}/${PARTITION_METADATA}`)?.toString('latin1') ?? ''
  return FORMAT.test(text) && !text.endsWith('\n')
}

/**
 * Whether the directory has records but no `partition.metadata`. A log's first flush makes that file durable, so this state means
 * that the power failed before the first flush. The records may then belong to an earlier topic of the same name.
 *
 * A `partition.metadata` that is all zeros or unreadable counts as missing. One with any other damage counts as present.
 */
export function hasRecordsWithoutTopicId(disk: Disk, directory: string): boolean {
  const metadataBytes = readRedundantFile(disk, `${directory}/${PARTITION_METADATA}`)
  if (metadataBytes !== null && metadataBytes.some((byte) => byte !== 0)) return false
  return disk.list(directory).some(({ name }) => {
    const { suffix, stage } = parseSegmentFileName(name) ?? {}
    return suffix === FileSuffix.log && stage === '' && fileSize(disk, `${directory}/${name}`) > 0
  })
}

/**
 * Throws if a directory with flushed records has no `partition.metadata`. The records may belong to `topicId`, or to an
 * older, deleted topic of the same name. Only an operator can know which. @throws DamagedFileError, DiskError
 */
export function requireTopicIdFile(disk: Disk, directory: string, topicId: Uuid): void {
  if (readPartitionMetadata(disk, directory) !== null || !hasRecordsWithoutTopicId(disk, directory)) return
  throw new DamagedFileError(
    `${directory}/${PARTITION_METADATA}`,
    `It says which topic these records belong to. If the topic was not deleted and made again since they were written, write two lines into it: "version: 0" and "topic_id: ${topicId}". Else move the directory away.`,
    'damaged or missing',
  )
}

/**
 * Checks the directory's topic id, or writes it if the directory is new or crashed before its first flush.
 * @returns the file's path if it was written and needs a sync; null if it existed
 * @throws DiskError, TopicIdMismatchError
 */
export function verifyOrWriteTopicId(disk: Disk, directory: string, topicId: Uuid): string | null {
  const found = readPartitionMetadata(disk, directory)
  if (found !== null && found !== topicId) throw new TopicIdMismatchError(directory, found, topicId)
  return found === null ? writePartitionMetadata(disk, directory, topicId) : null
}

/** Does not sync: the flush after the log's first records does that. @returns the file's path. @throws DiskError */
export function writePartitionMetadata(disk: Disk, directory: string, topicId: Uuid): string {
  const path = `${directory}/${PARTITION_METADATA}`
  const content = `version: 0\ntopic_id: ${topicId}\n`
  writeFile(disk, path, Buffer.from(`${content}crc32c: ${textChecksum(content)}\n`))
  return path
}
