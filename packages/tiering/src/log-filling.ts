/**
 * Brings a log up to a head, from the bucket. A tiered log gets only the last batch and the producers. Any other log gets
 * all records, and keeps those that it has if they are the same.
 *
 * Must not know: replication. Invariants: nothing is dropped before the bucket has answered. After a crash the log ends
 * below `filledEndOffset`, so the work is done again.
 */
import { NO_LEADER_EPOCH } from '@millrace/base'
import type { LeaderEpoch, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { buildEndTxnBatch, emptyBatch, RecordBatchView } from '@millrace/record'
import { type Log, ProducerTrail, settled } from '@millrace/storage'
import type { Catalog } from './catalog.ts'
import { type Loss, salvage } from './salvage.ts'

export interface LogFilling {
  readonly catalog: Catalog
  readonly log: Log
  readonly head: RemoteHead
  /** Throws if the log must no longer be touched. It is called after every wait. */
  check(): void
}

/** A restart of the filling loses no more than this. */
const FLUSH_BYTES = 64 * 2 ** 20
const OFFSET_DELTA_MAX = 0x7ffffffe
const FIRST_COORDINATOR_EPOCH = 0

/** @throws ObjectStoreError, DiskError, or what `check` throws */
export async function fillLog(filling: LogFilling): Promise<void> {
  const { catalog, log, head } = filling
  // An earlier attempt may have left a truncation unfinished.
  if (log.isBeingCut) await flush(filling)
  if (head.manifestKey === '') await restart(filling, head.endOffset)
  else if (head.isTiered) {
    const { lastBatch, producers } = await catalog.tail(head)
    await restart(filling, new RecordBatchView(lastBatch).baseOffset, ProducerTrail.parse(producers))
    append(log, lastBatch)
  } else await copyAll(filling)
  for (const marker of restoredMarkers(head)) append(log, marker)
  await flush(filling)
}

/**
 * Like `fillLog`, without the objects that are lost. A tiered log begins empty, and needs no bucket. In any other log, empty
 * batches stand in for lost records, and a transaction that is open before them is aborted.
 */
export async function salvageLog(
  filling: LogFilling,
  onLoss: (from: Offset, loss: Loss) => void,
): Promise<void> {
  const { catalog, log, head } = filling
  if (log.isBeingCut) await flush(filling)
  if (head.isTiered || head.manifestKey === '') await restart(filling, head.endOffset)
  else {
    let isBegun = false
    for await (const part of salvage(catalog, head)) {
      const batch = 'reason' in part ? null : batchAt(part, head.startOffset)
      if (!isBegun) await restart(filling, batch?.baseOffset ?? head.startOffset)
      isBegun = true
      filling.check()
      if (batch !== null) append(log, batch.bytes.subarray(batch.position))
      if (!('reason' in part)) continue
      onLoss(log.logEndOffset, part)
      passOver(log, head, part.endOffset)
    }
  }
  for (const marker of restoredMarkers(head)) append(log, marker)
  await flush(filling)
}

function passOver(log: Log, head: RemoteHead, endOffset: Offset): void {
  const known = Math.max(0, epochAt(log, log.logEndOffset - 1)) as LeaderEpoch
  const leaderEpoch = endOffset === head.endOffset ? head.leaderEpoch : known
  for (const producer of log.producers) {
    if (producer.currentTxnFirstOffset < 0 || log.logEndOffset === endOffset) continue
    append(log, abortMarker({ ...producer, markerOffset: log.logEndOffset }, { ...head, leaderEpoch }))
  }
  while (log.logEndOffset < endOffset) {
    const lastOffset = Math.min(endOffset - 1, log.logEndOffset + OFFSET_DELTA_MAX) as Offset
    append(log, emptyBatch(log.logEndOffset, lastOffset, leaderEpoch))
  }
}

/** The epoch of the record at `offset`; −1 if the log doesn't know it. */
export function epochAt(log: Log, offset: number): LeaderEpoch {
  return log.leaderEpochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? NO_LEADER_EPOCH
}

async function copyAll(filling: LogFilling): Promise<void> {
  const { catalog, log, head } = filling
  const { droppedTombstonesEnd } = await catalog.manifest(head)
  let isBegun = (await isPrefix(filling)) && log.compaction.mayFollow(droppedTombstonesEnd)
  // This drops the epochs that began at the log's end.
  if (isBegun) log.truncateTo(log.logEndOffset)
  if (log.isBeingCut) await flush(filling)
  const from = isBegun ? log.logEndOffset : head.startOffset
  let unflushedBytes = 0
  for await (const block of catalog.downloadAll(catalog.blocks(head, from))) {
    filling.check()
    const batch = batchAt(block, from)
    if (!isBegun) {
      await restart(filling, batch.baseOffset)
      log.compaction.mayFollow(droppedTombstonesEnd)
      isBegun = true
    }
    append(log, block.subarray(batch.position))
    unflushedBytes += block.length
    if (unflushedBytes < FLUSH_BYTES) continue
    unflushedBytes = 0
    await flush(filling)
  }
  filling.check()
}

/** Two logs that have a record of the same epoch at the same offset are equal up to there. */
async function isPrefix(filling: LogFilling): Promise<boolean> {
  const { catalog, log, head } = filling
  filling.check()
  const { logStartOffset, logEndOffset } = log
  const lastOffset = (logEndOffset - 1) as Offset
  if (logStartOffset > head.startOffset || lastOffset < head.startOffset) return false
  for await (const block of catalog.blocks(head, lastOffset)) {
    const batch = batchAt(await catalog.download(block), lastOffset)
    filling.check()
    return batch.lastOffset === lastOffset && batch.partitionLeaderEpoch === epochAt(log, lastOffset)
  }
  return false
}

/** The first batch that ends at or after `offset`. */
function batchAt(block: Buffer, offset: Offset): RecordBatchView {
  const batch = new RecordBatchView(block)
  while (batch.lastOffset < offset) batch.at(block, batch.end)
  return batch
}

/** Every replica builds the same bytes. */
function restoredMarkers(head: RemoteHead): Buffer[] {
  return head.aborted.flatMap((abort) =>
    abort.markerOffset >= head.endOffset ? [abortMarker(abort, head)] : [],
  )
}

function abortMarker(
  { producerId, producerEpoch, markerOffset }: Omit<RemoteHead['aborted'][number], 'firstOffset'>,
  { leaderEpoch, maxTimestamp }: RemoteHead,
): Buffer {
  const marker = buildEndTxnBatch({
    type: 'abort',
    coordinatorEpoch: FIRST_COORDINATOR_EPOCH,
    producerId,
    producerEpoch,
    partitionLeaderEpoch: leaderEpoch,
    timestamp: maxTimestamp,
  })
  new RecordBatchView(marker).stampBaseOffset(markerOffset)
  return marker
}

async function restart(filling: LogFilling, offset: Offset, producers?: ProducerTrail): Promise<void> {
  const { log } = filling
  filling.check()
  await new Promise<void>((resolve) => log.compaction.afterSwap(resolve))
  filling.check()
  const isBlank = log.sizeBytes === 0 && log.leaderEpochs.length === 0 && log.corruption === null
  // This saves a restore three syncs for most partitions.
  if (isBlank && log.logEndOffset === offset && producers === undefined && log.producers.length === 0) return
  log.truncateFullyAndStartAt(offset, producers)
  await flush(filling)
}

function append(log: Log, batches: Buffer): void {
  log.appendAsFollower(batches)
  log.writeStaged()
}

async function flush(filling: LogFilling): Promise<void> {
  filling.check()
  await settled((done) => filling.log.flush(done))
  filling.check()
}
