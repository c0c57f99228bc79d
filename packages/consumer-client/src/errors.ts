/** The errors specific to reading and handling. Each names topic, partition and offset. */
import { KIND } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { HeldLetters } from './failures/dead-letter-types.ts'

/** The next record to read is not there: it was deleted by retention, or never written. */
export class OffsetOutOfRangeError extends MillraceError {
  static override readonly [KIND] = 'OffsetOutOfRangeError'
  override readonly name = 'OffsetOutOfRangeError'
  readonly topic: string
  readonly partition: number
  readonly offset: number

  constructor({ topic, partition }: TopicPartition, offset: number) {
    const choices = 'seek to another offset, or set offsetReset to earliest or latest'
    super('OFFSET_OUT_OF_RANGE', `${topic}-${partition} has no offset ${offset} (any more): ${choices}`)
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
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

/** A fetched batch is broken or cannot be decompressed. Reading goes on only after a seek, such as to `nextOffset`. */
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

/**
 * A run has stopped at a message. Either its retries were used up and `onFailure` is `stop`, or its copy could not be
 * written. `cause` is the handler's error or the writer's. The message is not committed.
 */
export class HandlerError extends MillraceError {
  static override readonly [KIND] = 'HandlerError'
  override readonly name = 'HandlerError'
  /** Where the message was first stored. */
  readonly topic: string
  readonly partition: number
  readonly offset: number

  constructor(
    { topic, partition, offset }: TopicPartition & { readonly offset: number },
    what: string,
    cause: unknown,
  ) {
    super(
      'HANDLER_FAILED',
      `the run has stopped, because the message at offset ${offset} of ${topic}-${partition} ${what}`,
      false,
      cause,
    )
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
}

/** A redrive to the source has left letters that name a topic that the group is not known to read. It has sent the rest. */
export class HeldLettersError extends MillraceError {
  static override readonly [KIND] = 'HeldLettersError'
  override readonly name = 'HeldLettersError'
  readonly held: HeldLetters
  readonly sent: number

  constructor(held: HeldLetters, sent: number) {
    const remedy =
      'If the letters are genuine, name the topic in allowSources. If not, leave them out with a filter'
    super('LETTERS_HELD', `${held.text}. ${remedy}. Other letters sent: ${sent}`, false)
    this.held = held
    this.sent = sent
  }
}
