/** Reads the records that a `read_committed` consumer would get, from a remote log or from a leader's disk. */
import type { Offset } from '@millrace/base'
import { type Partition, pause } from '@millrace/partition'
import type { RemoteHead } from '@millrace/protocol'
import {
  CorruptRecordError,
  isBatchError,
  readRecords,
  RecordBatchView,
  type RecordView,
} from '@millrace/record'
import type { Catalog } from '@millrace/tiering'
import type { BackupContext } from '../../backup-host.ts'
import { BackupError } from '../../core/backup-error.ts'

interface AbortedOffsets {
  readonly producerId: number
  readonly firstOffset: number
  readonly lastOffset: number
}

/** Whole batches, and the range of offsets that is wanted of them. */
export interface Chunk {
  readonly bytes: Buffer
  readonly from: number
  readonly endOffset: number
  readonly aborted: readonly AbortedOffsets[]
}

const READ_BYTES = 256 * 1024
const DECOMPRESSED_BYTES_MAX = 2 ** 28

/** @throws ObjectStoreError */
export async function* remoteChunks(catalog: Catalog, heads: readonly RemoteHead[]): AsyncGenerator<Chunk> {
  for (const head of heads) {
    const { startOffset: from, endOffset } = head
    const restored = head.aborted.map((abort) => ({ ...abort, lastOffset: abort.markerOffset }))
    for await (const block of catalog.listBlocks(head, from)) {
      if (block.startOffset >= endOffset) break
      yield {
        bytes: await catalog.download(block),
        from,
        endOffset,
        aborted: [...block.aborted, ...restored],
      }
    }
  }
}

/** Yields to the event loop after each chunk. @param endOffset at most the last stable offset. @throws BackupError */
export async function* localChunks(
  context: BackupContext,
  partition: Partition,
  from: Offset,
  endOffset: Offset,
): AsyncGenerator<Chunk> {
  for (let offset = from; offset < endOffset;) {
    const chunk = readLocalChunk(context, partition, offset, endOffset)
    yield chunk
    offset = chunk.endOffset as Offset
    await pause(context, 0)
  }
}

/** Reads the next batches that have records. The chunk is empty if there are none below `endOffset`. @throws BackupError */
export function readLocalChunk(
  { pool }: BackupContext,
  partition: Partition,
  from: Offset,
  endOffset: Offset,
): Chunk {
  const unreadable = (): BackupError => new BackupError(`the log can't be read at offset ${from}`)
  if (!partition.isLed) throw new BackupError('the leader has changed')
  const read = partition.read(from, READ_BYTES, endOffset, true, pool)
  if (read.kind === 'failed') throw unreadable()
  const bytes = Buffer.from(read.records)
  read.release()
  const nextOffset = bytes.length === 0 && read.nextOffset <= from ? endOffset : read.nextOffset
  const aborted = partition.abortedTransactions(from, nextOffset)
  if (aborted === null) throw unreadable()
  return { bytes, from, endOffset: nextOffset, aborted }
}

/** @throws BackupError if a batch is corrupt */
export function* recordsOf({ bytes, from, endOffset, aborted }: Chunk): Generator<RecordView> {
  const batch = new RecordBatchView(bytes)
  const isAborted = ({ producerId, firstOffset, lastOffset }: AbortedOffsets): boolean =>
    producerId === batch.producerId && firstOffset <= batch.lastOffset && batch.baseOffset <= lastOffset
  for (let position = 0; position < bytes.length; position = batch.end) {
    if (batch.at(bytes, position).isControl || (batch.isTransactional && aborted.some(isAborted))) continue
    const corrupt = (reason: string): BackupError =>
      new BackupError(`the batch at offset ${batch.baseOffset} can't be read: ${reason}`, true)
    const reader = readRecords(bytes, { position, maxDecompressedBytes: DECOMPRESSED_BYTES_MAX })
    if (isBatchError(reader)) throw corrupt(reader.message)
    try {
      for (const record of reader) if (record.offset >= from && record.offset < endOffset) yield record
    } catch (error) {
      throw error instanceof CorruptRecordError ? corrupt(error.message) : error
    }
  }
}
