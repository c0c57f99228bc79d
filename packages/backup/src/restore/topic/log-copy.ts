/**
 * Copies a leader's log behind the restored records of the topic that is going to replace it. Batches keep their producers and
 * sequences, so a write that is retried after the replacement is stored once.
 */
import type { LeaderEpoch, Offset } from '@millrace/base'
import type { Partition, RemoteDependencies } from '@millrace/partition'
import type { RemoteHead } from '@millrace/protocol'
import { checkBatch, RecordBatchView } from '@millrace/record'
import { ProducerTracker } from '@millrace/storage'
import { buildGapBatches, buildRestoreBatches } from '@millrace/tiering'
import type { BackupContext } from '../../backup-host.ts'
import { BackupError } from '../../core/backup-error.ts'
import { appendToRemoteLog } from '../splice.ts'
import { readLocalChunk } from './committed-records.ts'

export interface LogCopyOptions {
  readonly context: BackupContext
  readonly remote: RemoteDependencies
  readonly partition: Partition
  /** The restored log, possibly with an earlier part of the copy. */
  readonly base: RemoteHead
  /** Added to every offset. */
  readonly shift: Offset
  /** Throws if the copy is no longer wanted. */
  check(): void
}

/**
 * The copy is stored in the directory of the topic that it is made from, under a number that this topic's head won't reach
 * meanwhile. Garbage collection leaves such objects alone for as long as that topic exists.
 */
const NUMBERS_AHEAD = 10_000
const OBJECT_BYTES_MAX = 8 * 2 ** 20

/** @returns `base` with the records below the last stable offset. @throws BackupError, ObjectStoreError */
export async function copyLog(options: LogCopyOptions): Promise<RemoteHead> {
  const { remote, partition, base, shift } = options
  const { catalog, clock, entropy } = remote
  const { topicId, index, lastStableOffset, logStartOffset, log, image } = partition
  if (logStartOffset < log.logStartOffset)
    throw new BackupError(
      'the existing topic has records that are only in object storage. Restore with --as',
      true,
    )
  const endOffset = (shift + lastStableOffset) as Offset
  if (lastStableOffset <= logStartOffset || endOffset <= base.endOffset) return base
  const number = (image.head?.number ?? 0) + NUMBERS_AHEAD
  const logKey = { storeId: remote.store()!.storeId, topicId, partition: index, number }
  const objectBytes = Math.min(remote.config.objectBytes, OBJECT_BYTES_MAX)
  const source = {
    read: async (offset: Offset) => readShifted(options, offset, lastStableOffset),
    abortedTransactions: (from: Offset, end: Offset) => abortedShifted(options, from, end),
    hasProducer: () => true,
  }
  const target = { catalog, clock, entropy, logKey, objectBytes }
  return appendToRemoteLog(target, base, { source, endOffset }, await readProducers(options))
}

/** The producers of the restored records don't count, so the state is empty unless a part is already copied. */
async function readProducers({ remote, base, shift }: LogCopyOptions): Promise<ProducerTracker> {
  if (base.endOffset <= shift) return new ProducerTracker()
  const { producers, lastBatch } = await remote.catalog.readTail(base)
  const tracker = ProducerTracker.parse(producers)
  tracker.apply(new RecordBatchView(lastBatch))
  return tracker
}

function readShifted(
  { context, partition, base, shift, check }: LogCopyOptions,
  offset: Offset,
  endOffset: Offset,
): Buffer {
  check()
  if (offset < shift) return Buffer.concat(buildRestoreBatches(base))
  const leaderEpoch = Math.max(0, base.leaderEpoch) as LeaderEpoch
  const from = Math.min(endOffset, Math.max(offset - shift, partition.logStartOffset)) as Offset
  const { bytes, endOffset: nextOffset } = readLocalChunk(context, partition, from, endOffset)
  if (bytes.length === 0) return Buffer.concat(buildGapBatches(offset, shift + nextOffset, leaderEpoch))
  const batches: Buffer[] = []
  const batch = new RecordBatchView(bytes)
  for (let position = 0, next: number = offset; position < bytes.length; position = batch.end) {
    const error = checkBatch(bytes, position, bytes.length)
    if (error !== null) throw new BackupError(`the log is corrupt after offset ${from}: ${error.message}`)
    const baseOffset = (shift + batch.at(bytes, position).baseOffset) as Offset
    if (baseOffset < next) throw new BackupError('compaction has changed the log while it was copied')
    batch.stampBaseOffset(baseOffset)
    batch.stampLeaderEpoch(leaderEpoch)
    batches.push(...buildGapBatches(next, baseOffset, leaderEpoch), bytes.subarray(position, batch.end))
    next = batch.lastOffset + 1
  }
  return Buffer.concat(batches)
}

function abortedShifted({ partition, shift }: LogCopyOptions, from: Offset, endOffset: Offset) {
  const [first, end] = [from, endOffset].map((offset) => Math.max(0, offset - shift) as Offset)
  const aborted = partition.abortedTransactions(first!, end!)
  if (aborted === null) throw new BackupError("the log's aborted transactions can't be read")
  return aborted.map(({ producerId, firstOffset, lastOffset }) => ({
    producerId,
    firstOffset: (shift + firstOffset) as Offset,
    lastOffset: (shift + lastOffset) as Offset,
  }))
}
