/**
 * Verifies the files of a log that is not open, and changes none of them. It has no rules of its own: a dry run of recovery judges
 * the log's start and end and provides the leader epochs, and the verifier of open logs judges every batch.
 *
 * Kafka's compaction leaves gaps, which look like lost records. So in a log that Kafka may have compacted, only the batches count.
 *
 * Must not know: records, other logs, where the checkpointed offsets come from.
 */
import { type BatchBoundary, BufferPool, NO_LEADER_EPOCH } from '@millrace/base'
import type { Disk, Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import type { Corruption } from '../files/corruption.ts'
import { FileSuffix, segmentFileName } from '../files/file-name.ts'
import { LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import { isCreatedByKafka } from '../files/partition-metadata.ts'
import {
  findNextIntactBatch,
  skipCorruptBatch,
  tolerateBadBlocks,
  verifyBatches,
} from '../integrity/segment-verifier.ts'
import type { FileToVerify } from '../integrity/segment-verifier.ts'
import { NEW_LOG_RECOVERY } from '../log/new-log.ts'
import { cleanUpLeftoverFiles } from '../recovery/leftover-file.ts'
import type { RecoveryInput } from '../recovery/recovery-input.ts'
import type { RecoveryReport } from '../recovery/recovery-report.ts'
import { recoverLog } from '../recovery/recovery.ts'
import { createDryRunDisk } from './dry-run-disk.ts'

export interface SegmentCheck {
  readonly path: string
  bytes: number
  /** The number of batches that passed the verifier. */
  batches: number
  records: number
  readonly damage: Pick<Corruption, 'position' | 'reason'>[]
}

export interface StoredLogOptions {
  /** Checks only the segment with this base offset. */
  readonly only?: Offset | undefined
  /** Gets each batch that passed the verifier, and returns what else is wrong with it, or null. It must not keep the view. */
  readonly checkBatch: (batch: RecordBatchView) => string | null
}

const STEP_BYTES = 2 ** 20

/** Yields the size of each step, so that the caller can pause. @throws DiskError */
export function* checkStoredLog(
  real: Disk,
  input: RecoveryInput,
  { only, checkBatch }: StoredLogOptions,
): Generator<number, SegmentCheck[]> {
  const gapsAllowed = input.gapsAllowed && isCreatedByKafka(real, input.directory)
  const recovery = gapsAllowed
    ? NEW_LOG_RECOVERY
    : recoverLog(createDryRunDisk(real), { ...input, gapsAllowed })
  const pathOf = (base: number): string => `${input.directory}/${segmentFileName(base, FileSuffix.log)}`
  const epochs = trustedEpochs(recovery)
  // Read the segments as they are once an interrupted compaction is finished, but before anything is truncated.
  const disk = createDryRunDisk(real)
  const bases = cleanUpLeftoverFiles(disk, input.directory, new BufferPool({ maxPooledBytes: 0 })).segments
  const checks: SegmentCheck[] = []
  for (const [index, baseOffset] of bases.entries()) {
    if (baseOffset !== (only ?? baseOffset)) continue
    const nextBase = bases[index + 1] ?? 0
    const check = newSegmentCheck(pathOf(baseOffset))
    const file = disk.open(check.path, 'read')
    try {
      check.bytes = disk.size(file)
      // A gap below the log's start is harmless.
      const end = {
        position: check.bytes,
        offset: (nextBase > recovery.logStartOffset ? nextBase : Infinity) as Offset,
      }
      const source = { disk: tolerateBadBlocks(disk), file, epochs, baseOffset, end, gapsAllowed }
      yield* checkSegment(source, check, checkBatch)
    } finally {
      disk.close(file)
    }
    checks.push(check)
  }
  const found = recovery.corruption ?? truncationOf(recovery, pathOf, bases[0] ?? 0)
  if (found === null || (only !== undefined && (found.path !== pathOf(only) || found.offset < only)))
    return checks
  if (!checks.some(({ path }) => path === found.path)) checks.push(newSegmentCheck(found.path))
  const { damage } = checks.find(({ path }) => path === found.path)!
  if (damage.length === 0) damage.push({ position: found.position, reason: found.reason })
  return checks
}

function newSegmentCheck(path: string): SegmentCheck {
  return { path, bytes: 0, batches: 0, records: 0, damage: [] }
}

/** Recovery knows the leader epochs only up to the first damage. */
function trustedEpochs({ epochs, corruption, logEndOffset }: RecoveryReport): FileToVerify['epochs'] {
  const cache = new LeaderEpochCache(epochs)
  const intactEnd = corruption?.offset ?? logEndOffset
  return { epochAt: (offset) => (offset < intactEnd ? cache.epochAt(offset) : NO_LEADER_EPOCH) }
}

/** Where recovery would truncate the log; null if it would not. */
function truncationOf(
  { cutReason: reason, segments, logEndOffset: offset }: RecoveryReport,
  pathOf: (base: number) => string,
  firstBase: number,
): Corruption | null {
  if (reason === null) return null
  const last = segments.at(-1)
  return { path: pathOf(last?.baseOffset ?? firstBase), position: last?.sizeBytes ?? 0, offset, reason }
}

function* checkSegment(
  source: FileToVerify,
  check: SegmentCheck,
  checkBatch: StoredLogOptions['checkBatch'],
): Generator<number, void> {
  const visit = (batch: RecordBatchView, position: number): void => {
    const reason = checkBatch(batch)
    if (reason !== null) check.damage.push({ position, reason })
    check.batches += 1
    check.records += batch.recordCount
  }
  let from: BatchBoundary = { position: 0, offset: source.baseOffset }
  do {
    const { end, problem } = verifyBatches(source, from, { maxBytes: STEP_BYTES, visit })
    if (problem !== null) check.damage.push({ position: end.position, reason: problem })
    const next = problem === null ? end : yield* skipDamage(source, end)
    yield next.position - from.position
    from = next
  } while (from.position < source.end.position)
}

/** @returns the next intact batch, or else the segment's end */
function* skipDamage(source: FileToVerify, damage: BatchBoundary): Generator<number, BatchBoundary> {
  let next = skipCorruptBatch(source, damage)
  for (let at = damage.position; next === null && at < source.end.position; at += STEP_BYTES) {
    next = findNextIntactBatch(source, at, Math.min(STEP_BYTES, source.end.position - at), damage)
    yield 0
  }
  return next ?? source.end
}
