/**
 * Finds which records a stopped broker's log has lost, and makes the log sound again without them.
 *
 * The only replica of a partition keeps its intact batches behind the damage, and empty batches take the lost offsets, as
 * in a compacted log. So no offset is used twice. Any other replica is only cut at the damage: the other replicas may
 * have the records, and would take an empty batch for the same.
 *
 * Must not know: checkpoints, replicas, groups.
 * Invariant: intact batches are durably set aside before they are cut.
 */
import type { Disk, LeaderEpoch, Offset } from '@millrace/base'
import { emptyBatch } from '@millrace/record'
import type { RecordBatchView } from '@millrace/record'
import { settled } from '../files/disk-step.ts'
import { FileSuffix, parseSegmentFileName } from '../files/file-name.ts'
import { verifyChecksums } from '../log/log-verification.ts'
import type { Log } from '../log/log.ts'
import { copyAside, hasIntactBatch, intactBatches } from '../recovery/set-aside.ts'

export interface OffsetRange {
  readonly firstOffset: Offset
  readonly lastOffset: Offset
}

export interface LogLoss {
  /** All records below this offset are intact. */
  readonly soundEndOffset: Offset
  /** Where the log had ended, as far as known. */
  readonly endOffset: Offset
  /** The offsets that the log lacks after `acceptLoss`. */
  readonly lost: readonly OffsetRange[]
  readonly reason: string
  readonly isOnlyReplica: boolean
}

/** A batch's offsets differ by at most this much. */
const BATCH_OFFSETS_MAX = 2 ** 31 - 1

/**
 * Reads the whole log.
 * @param committedEnd the log once reached this offset
 * @returns null if the log lacks nothing. @throws DiskError
 */
export function findLoss(disk: Disk, log: Log, committedEnd: Offset, isOnlyReplica: boolean): LogLoss | null {
  verifyChecksums(log)
  const { corruption, logStartOffset, logEndOffset } = log
  if (corruption === null && logEndOffset >= committedEnd) return null
  const soundEndOffset = Math.max(corruption?.offset ?? logEndOffset, logStartOffset) as Offset
  const endOffset = Math.max(logEndOffset, committedEnd) as Offset
  const reason = corruption?.reason ?? `it ends at offset ${logEndOffset}, but had reached ${committedEnd}`
  const loss = { soundEndOffset, endOffset, reason, isOnlyReplica }
  const lost: OffsetRange[] = []
  let next: number = soundEndOffset
  const loseUpTo = (end: number): void => {
    if (end > next) lost.push({ firstOffset: next as Offset, lastOffset: (end - 1) as Offset })
  }
  for (const batch of isOnlyReplica ? savableBatches(disk, log, filesToCut(disk, log, loss), loss) : []) {
    loseUpTo(batch.baseOffset)
    next = batch.lastOffset + 1
  }
  loseUpTo(endOffset)
  return { ...loss, lost }
}

/**
 * Afterwards the log is sound and flushed. Its producers, transactions and leader epochs are those of its batches.
 * @returns the files that hold what was cut. @throws DiskError
 */
export async function acceptLoss(disk: Disk, log: Log, loss: LogLoss): Promise<string[]> {
  const flush = (): Promise<void> => settled((done) => log.flush(done))
  const aside = filesToCut(disk, log, loss).map((path) => copyAside(disk, path, 0))
  for (const path of aside) {
    const file = disk.open(path, 'write')
    await settled((done) => disk.sync(file, done)).finally(() => disk.close(file))
  }
  await settled((done) => disk.syncDir(log.directory, done))
  const epochs = [...log.leaderEpochs]
  log.truncateTo(loss.soundEndOffset)
  await flush()
  if (!loss.isOnlyReplica) return aside
  const append = (batches: Buffer): void => {
    log.appendAsFollower(batches)
    log.writeStaged()
  }
  // Each empty batch has the epoch of the records that it stands for, so that clients find their last epoch's end.
  const fillUpTo = (end: number, epochMax: number): void => {
    for (let from = log.logEndOffset; from < end; from = log.logEndOffset) {
      const next = epochs.find(({ startOffset }) => startOffset > from)?.startOffset ?? end
      const own = epochs.findLast(({ startOffset }) => startOffset <= from)?.epoch ?? 0
      const epoch = Math.max(Math.min(own, epochMax), log.leaderEpochs.at(-1)?.epoch ?? 0) as LeaderEpoch
      append(emptyBatch(from, (Math.min(end, next, from + BATCH_OFFSETS_MAX) - 1) as Offset, epoch))
    }
  }
  for (const batch of savableBatches(disk, log, aside, loss)) {
    fillUpTo(batch.baseOffset, batch.partitionLeaderEpoch)
    append(batch.bytes)
  }
  fillUpTo(loss.endOffset, Infinity)
  await flush()
  return aside
}

type Extent = Pick<LogLoss, 'soundEndOffset' | 'endOffset'>

/** The segments that have intact batches behind the damage. */
function filesToCut(disk: Disk, { directory }: Log, { soundEndOffset }: Extent): string[] {
  const segments = disk.list(directory).flatMap(({ name }) => {
    const parsed = parseSegmentFileName(name)
    return parsed?.suffix === FileSuffix.log && parsed.stage === '' ? [{ ...parsed, name }] : []
  })
  const first = segments.findLastIndex(({ baseOffset }) => baseOffset <= soundEndOffset)
  return segments
    .slice(Math.max(0, first))
    .map(({ name }) => `${directory}/${name}`)
    .filter((path) => hasIntactBatch(disk, path, 0, soundEndOffset))
}

/** The intact batches behind the damage. No checksum covers a batch's offset and epoch, so those must rise. */
function* savableBatches(
  disk: Disk,
  log: Log,
  files: readonly string[],
  { soundEndOffset, endOffset }: Extent,
): Generator<RecordBatchView> {
  let next: number = soundEndOffset
  let epoch: number = log.leaderEpochs.findLast(({ startOffset }) => startOffset < next)?.epoch ?? 0
  for (const path of files) {
    for (const batch of intactBatches(disk, path, 0)) {
      const { baseOffset, lastOffset, partitionLeaderEpoch } = batch
      if (baseOffset < next || lastOffset >= endOffset || partitionLeaderEpoch < epoch) continue
      next = lastOffset + 1
      epoch = partitionLeaderEpoch
      yield batch
    }
  }
}
