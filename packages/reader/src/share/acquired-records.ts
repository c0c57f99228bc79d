/** Splits the acquired ranges of a ShareFetch response into one lock for each record, and one for each gap between records. */
import { asBuffer } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import { AcquisitionLock } from '@millrace/member'
import type { SharePartition } from '@millrace/member'
import { batchSizeAt, isBatchError, readRecords } from '@millrace/record'
import type { RecordReader, RecordView } from '@millrace/record'
import type { OpenBatchOptions } from '../delivery/open-batch.ts'
import type { MessageHeader, MessageRecord } from '../message.ts'

export interface AcquiredRange {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryCount: number
}

export interface Acquired {
  readonly lock: AcquisitionLock
  /** Null if the offsets hold no record, or only a transaction marker. An error if they can't be read. */
  readonly content: AcquiredRecord | Error | null
}

/** A record with its own bytes. A job can run for long, and must not keep its whole fetch response in memory. */
export class AcquiredRecord implements MessageRecord {
  readonly offset: Offset
  readonly timestamp: TimestampMs
  readonly headers: MessageHeader[]
  readonly bytes: number
  readonly #key: Buffer | null
  readonly #value: Buffer | null

  constructor(view: RecordView) {
    this.offset = view.offset
    this.timestamp = view.timestamp
    this.#key = copy(view.key)
    this.#value = copy(view.value)
    this.headers = view.headers.map(({ key, value }) => ({ key, value: copy(value) }))
    this.bytes = this.headers.reduce(
      (sum, { key, value }) => sum + key.length + (value?.length ?? 0),
      (this.#key?.length ?? 0) + (this.#value?.length ?? 0),
    )
  }

  keyBuffer(): Buffer | null {
    return this.#key
  }

  keyLatin1(): string | null {
    return this.#key?.toString('latin1') ?? null
  }

  valueBuffer(): Buffer | null {
    return this.#value
  }
}

/** Every acquired offset is in exactly one of the results. It is a gap only if an intact batch shows that it has no record. */
export function splitAcquiredRecords(
  nodeId: number,
  partition: SharePartition,
  response: { readonly records: Uint8Array | null; readonly acquiredRecords: readonly AcquiredRange[] },
  options: OpenBatchOptions,
): Acquired[] {
  const ranges = response.acquiredRecords.toSorted((one, other) => one.firstOffset - other.firstOffset)
  const results: Acquired[] = []
  let index = 0
  let nextOffset = ranges[0]?.firstOffset ?? Infinity
  const takeUpTo = (endOffset: number, content: Acquired['content']): void => {
    while (nextOffset < endOffset) {
      const range = ranges[index]!
      const lastOffset = Math.min(range.lastOffset, endOffset - 1)
      results.push({
        lock: new AcquisitionLock(nodeId, partition, nextOffset, lastOffset, range.deliveryCount),
        content,
      })
      nextOffset = lastOffset < range.lastOffset ? lastOffset + 1 : (ranges[++index]?.firstOffset ?? Infinity)
    }
  }
  const takeBatch = (records: RecordReader): string | null => {
    const { baseOffset, lastOffset, isControl } = records.batch
    const cursor = records.forkCursor()
    while (!isControl && nextOffset <= lastOffset && cursor.next()) {
      const offset = baseOffset + cursor.offsetDelta
      takeUpTo(offset, null)
      if (offset === nextOffset) takeUpTo(offset + 1, new AcquiredRecord(records.viewAt(cursor)))
    }
    if (cursor.error !== null) return cursor.error.message
    takeUpTo(lastOffset + 1, null)
    return null
  }
  const bytes = asBuffer(response.records ?? new Uint8Array())
  const { checkCrc, decompressedBytesMax: maxDecompressedBytes } = options
  let problem: string | null = null
  for (let position = 0; problem === null && nextOffset < Infinity && position < bytes.length;) {
    const records = readRecords(bytes, { position, checkCrc, maxDecompressedBytes })
    problem = isBatchError(records) ? records.message : takeBatch(records)
    position += batchSizeAt(bytes, position) ?? bytes.length
  }
  if (nextOffset === Infinity) return results
  const text = `${partitionName(partition)} at offset ${nextOffset}: ${problem ?? 'the response lacks the acquired records'}`
  takeUpTo(Infinity, new MillraceError('CORRUPT_MESSAGE', text))
  return results
}

function copy(bytes: Uint8Array | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes)
}
