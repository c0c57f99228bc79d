/**
 * Builds a batch of dead letters in Kafka's format (KIP-1191). Unlike Kafka's, a copied record keeps its own headers.
 *
 * Invariant: the batch covers the round's offsets below its `endOffset`, and at least one. Each gets a dead letter, unless it is one of this
 * group's already.
 */
import { DEAD_LETTER_FIELDS, DEAD_LETTER_HEADER_PREFIX } from '@millrace/protocol'
import {
  CompressionType,
  CorruptRecordError,
  isBatchError,
  readRecords,
  RecordBatchBuilder,
  RecordBatchView,
  type RecordHeaderInput,
  type RecordView,
} from '@millrace/record'
import type { ArchivingRun } from './core/in-flight-records.ts'

export type Omission = 'deleted' | 'unreadable'

/** Finds the records to copy, for ascending offsets. */
export interface CopySource {
  /** How the batch of the last record was compressed. */
  readonly compression: CompressionType
  /** @returns null if the offset must wait for the next round, which never happens to the first */
  recordAt(offset: number): RecordView | Omission | null
}

export interface DeadLetterBatchOptions {
  readonly groupId: string
  readonly source: { readonly topic: string; readonly index: number }
  readonly isSourceDeadLetterTopic: boolean
  readonly runs: readonly ArchivingRun[]
  /** Null if the dead letters have only headers. */
  readonly copies: CopySource | null
  readonly batchBytesMax: number
  readonly timestamp: number
}

export interface DeadLetterBatch {
  /** Null if no record needs a dead letter. */
  readonly bytes: Buffer | null
  readonly recordCount: number
  readonly endOffset: number
  /** The first record that should have been copied, and was not. */
  readonly omitted: { readonly offset: number; readonly reason: Omission } | null
}

/** Only a batch with a single dead letter is larger. */
const BATCH_BYTES_MAX = 1024 * 1024
/** Limits a source batch as a produce request does. */
const DECOMPRESSED_BYTES_MAX = 64 * 2 ** 20
/** A round ends once it has decompressed this much. */
const ROUND_DECOMPRESSED_BYTES_MAX = 16 * 2 ** 20
/** Kafka's texts, which other people's programs may compare. */
const CAUSES = {
  rejected: 'Offset rejected by client.',
  atLimit: 'Offset delivery count exceeded the threshold.',
}

/** @returns a batch that may exceed `batchBytesMax` if it has a single dead letter */
export function buildDeadLetters(options: DeadLetterBatchOptions): DeadLetterBatch {
  const { groupId, isSourceDeadLetterTopic, runs, copies, batchBytesMax, timestamp } = options
  const maxBytes = Math.min(batchBytesMax, BATCH_BYTES_MAX)
  const builder = new RecordBatchBuilder({ maxBytes })
  let omitted: DeadLetterBatch['omitted'] = null
  let endOffset = 0
  const finish = (compression: CompressionType = CompressionType.none): DeadLetterBatch => {
    const { recordCount } = builder
    return {
      bytes: recordCount === 0 ? null : builder.build({ compression }),
      recordCount,
      endOffset,
      omitted,
    }
  }
  for (const run of runs) {
    for (let offset = run.firstOffset; offset < run.endOffset; offset++) {
      const found = copies?.recordAt(offset)
      if (found === null) return finish()
      const record = typeof found === 'object' ? found : null
      const own = record?.headers ?? []
      // Groups that read each other's dead-letter topics would otherwise pass a record around without end.
      if (!(isSourceDeadLetterTopic && namesGroup(own, groupId))) {
        const headers = [...own, ...failureHeaders(options, run, offset)]
        if (!builder.tryAppend(timestamp, record?.key ?? null, record?.value ?? null, headers))
          return finish()
      }
      endOffset = offset + 1
      if (typeof found === 'string') omitted ??= { offset, reason: found }
      // The builder takes a first record of any size. Its producer may have got it below the limit by compressing it.
      if (record !== null && builder.sizeInBytes > maxBytes) return finish(copies!.compression)
    }
  }
  return finish()
}

function namesGroup(headers: RecordView['headers'], groupId: string): boolean {
  const name = `${DEAD_LETTER_HEADER_PREFIX}group`
  return headers.some(
    ({ key, value }) => key === name && value !== null && Buffer.from(groupId).equals(value),
  )
}

function failureHeaders(
  { groupId, source }: DeadLetterBatchOptions,
  { deliveryCount, isRejected }: ArchivingRun,
  offset: number,
): RecordHeaderInput[] {
  const values: Record<(typeof DEAD_LETTER_FIELDS)[number], string> = {
    topic: source.topic,
    partition: String(source.index),
    offset: String(offset),
    group: groupId,
    'delivery.count': String(deliveryCount),
    message: isRejected ? CAUSES.rejected : CAUSES.atLimit,
  }
  return DEAD_LETTER_FIELDS.map((field) => ({ key: DEAD_LETTER_HEADER_PREFIX + field, value: values[field] }))
}

/** The source of a round whose records below `endOffset` can't be copied. */
export function missingCopies(reason: Omission, endOffset: number): CopySource {
  return { compression: CompressionType.none, recordAt: (offset) => (offset < endOffset ? reason : null) }
}

/** The batches that a fetch has returned. Only those with a wanted offset are decompressed. */
export class FetchedCopies implements CopySource {
  readonly #bytes: Buffer
  readonly #batch: RecordBatchView
  /** The current batch's records; null until they are needed. */
  #records: Iterator<RecordView, undefined> | 'unreadable' | null = null
  #record: RecordView | undefined
  #decompressedBytes = 0

  /** @param bytes whole batches, of which the last ends at or after the first wanted offset */
  constructor(bytes: Buffer) {
    this.#bytes = bytes
    this.#batch = new RecordBatchView(bytes)
  }

  get compression(): CompressionType {
    return this.#batch.compression as CompressionType
  }

  recordAt(offset: number): RecordView | Omission | null {
    const batch = this.#batch
    while (batch.lastOffset < offset) {
      if (batch.end >= this.#bytes.length || this.#decompressedBytes >= ROUND_DECOMPRESSED_BYTES_MAX)
        return null
      batch.at(this.#bytes, batch.end)
      this.#records = null
      this.#record = undefined
    }
    if (offset < batch.baseOffset || batch.isControl) return 'deleted'
    const records = (this.#records ??= this.#open())
    if (records === 'unreadable') return records
    try {
      while ((this.#record?.offset ?? -1) < offset) {
        this.#record = records.next().value
        if (this.#record === undefined) return 'deleted'
      }
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error
      // The producer has written a malformed record, which is a likely cause of its dead letter.
      return (this.#records = 'unreadable')
    }
    return this.#record!.offset === offset ? this.#record! : 'deleted'
  }

  #open(): Iterator<RecordView, undefined> | 'unreadable' {
    const { position, compression } = this.#batch
    const reader = readRecords(this.#bytes, { position, maxDecompressedBytes: DECOMPRESSED_BYTES_MAX })
    if (compression !== CompressionType.none)
      this.#decompressedBytes += isBatchError(reader) ? DECOMPRESSED_BYTES_MAX : reader.bufferBytes
    return isBatchError(reader) ? 'unreadable' : reader[Symbol.iterator]()
  }
}
