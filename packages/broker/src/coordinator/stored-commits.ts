/** Reads the offsets that groups have committed from the logs of a stopped broker. */
import { BufferPool } from '@millrace/base'
import type { Offset } from '@millrace/base'
import { decodeCoordinatorRecord } from '@millrace/protocol'
import { isBatchError, readRecords, RecordBatchView } from '@millrace/record'
import { partitionFolderName } from '@millrace/storage'
import type { Log } from '@millrace/storage'

const READ_BYTES = 2 ** 20

/** The last offset of each group, by the name of the partition's folder. Offsets of transactions count even if aborted. */
export type StoredCommits = Map<string, Map<string, Offset>>

/** Adds the commits of one partition of `__consumer_offsets`, as far as it can be read. @throws DiskError */
export function readCommits(log: Log, commits: StoredCommits): void {
  const pool = new BufferPool({ maxPooledBytes: READ_BYTES })
  const { logStartOffset, logEndOffset: endOffset } = log
  for (let offset = logStartOffset; offset < endOffset;) {
    const options = { offset, endOffset, maxBytes: READ_BYTES, atLeastOneBatch: true, pool }
    const read = log.read({ ...options, verifyChecksums: true })
    if (read.kind !== 'ok' || read.records.length === 0) return
    const batch = new RecordBatchView(read.records)
    for (let position = 0; position < read.records.length; position = batch.end)
      if (!batch.at(read.records, position).isControl) readBatch(read.records, position, commits)
    offset = (batch.lastOffset + 1) as Offset
    read.release()
  }
}

function readBatch(batches: Buffer, position: number, commits: StoredCommits): void {
  const reader = readRecords(batches, { position, maxDecompressedBytes: 2 ** 28 })
  // The coordinator reports a batch or a record that it can't read.
  if (isBatchError(reader)) return
  for (const { key, value } of reader) {
    const record = decodeCoordinatorRecord(key, value)
    if ('kind' in record || record.type !== 'OffsetCommit') continue
    const { group, topic, partition } = record.key
    const folder = partitionFolderName(topic, partition)
    const groups = commits.get(folder) ?? new Map<string, Offset>()
    commits.set(folder, groups)
    if (record.value === null) groups.delete(group)
    else groups.set(group, record.value.offset)
  }
}
