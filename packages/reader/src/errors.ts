/** The errors specific to reading and handling. Each names topic, partition and offset. */
import { KIND, shellWord } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'

/** Records that the reader needs are not in the log: retention or compaction has deleted them, or they were lost. */
export class OffsetOutOfRangeError extends MillraceError {
  static override readonly [KIND] = 'OffsetOutOfRangeError'
  override readonly name = 'OffsetOutOfRangeError'
  readonly topic: string
  readonly partition: number
  readonly offset: number

  /** @param problem completes a sentence whose subject is the partition */
  constructor(
    { topic, partition }: TopicPartition,
    offset: number,
    {
      group,
      problem = `has no offset ${offset} (any more)`,
    }: { group?: string | undefined; problem?: string | undefined } = {},
  ) {
    const remedy =
      group === undefined
        ? 'Seek to another offset'
        : `To go on at the oldest record, stop the group and run \`${formatResetCommand(group, { topic, partition })}\``
    super(
      'OFFSET_OUT_OF_RANGE',
      `${topic}-${partition} ${problem}. ${remedy}, or set offsetReset: 'earliest'`,
    )
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
}

export function formatResetCommand(group: string, { topic, partition }: TopicPartition): string {
  return `millrace group reset-offsets ${shellWord(group)} --topic ${topic}:${partition} --to earliest --execute`
}

/**
 * A fetched batch is intact, but this process cannot read it. Either this version of Node or of the client lacks its
 * compression, or it has the format of very old producers. After an upgrade, reading continues with this batch.
 */
export class UnreadableBatchError extends MillraceError {
  static override readonly [KIND] = 'UnreadableBatchError'
  override readonly name = 'UnreadableBatchError'
  readonly topic: string
  readonly partition: number
  /** Offset of the next record to read. */
  readonly offset: number

  constructor(
    code: 'UNSUPPORTED_COMPRESSION_TYPE' | 'UNSUPPORTED_FOR_MESSAGE_FORMAT',
    { topic, partition }: TopicPartition,
    offset: number,
    reason: string,
  ) {
    super(code, `${topic}-${partition} at offset ${offset}: ${reason}`)
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
}

/** A fetched batch is corrupt or cannot be decompressed. Reading continues only after a seek, such as to `nextOffset`. */
export class CorruptBatchError extends MillraceError {
  static override readonly [KIND] = 'CorruptBatchError'
  override readonly name = 'CorruptBatchError'
  readonly topic: string
  readonly partition: number
  /** Offset of the batch's first record. */
  readonly offset: number
  /** The offset after the batch, as far as its header can be trusted. */
  readonly nextOffset: number

  constructor({ topic, partition }: TopicPartition, offset: number, nextOffset: number, reason: string) {
    super(
      'CORRUPT_MESSAGE',
      `${topic}-${partition} at offset ${offset}: ${reason}. Seek to ${nextOffset} to skip the batch`,
    )
    this.topic = topic
    this.partition = partition
    this.offset = offset
    this.nextOffset = nextOffset
  }
}
