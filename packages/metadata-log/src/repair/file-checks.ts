/**
 * Verifies the files of a running replica against their checksums and the state in memory. Files are reopened by name, because
 * the log's open descriptors would not reveal that a file was replaced.
 *
 * Must not know: how corruption is repaired. A result is invalid if the log was truncated or pruned during the check.
 */
import { type BatchBoundary, type Disk, type LeaderEpoch, NO_LEADER_EPOCH, type Offset } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { readPartitionMetadata, verifyBatches, withFile } from '@millrace/storage'
import { epochAt } from '../log/epoch-history.ts'
import { listSegments, readEpochCheckpoint } from '../log/log-files.ts'
import type { LogStore } from '../log/log-store.ts'
import { READ_CHUNK_BYTES } from '../log/metadata-log-reader.ts'
import type { QuorumStateFile } from '../log/quorum-state-file.ts'
import { listSnapshots, snapshotFileName } from '../snapshot/snapshot-file.ts'
import { readSnapshot } from '../snapshot/snapshot-reader.ts'

/**
 * An incremental check. It yields the size of each read, and returns a description of the corruption, or null. It may also report
 * corruption by throwing DamagedSnapshotError, DamagedFileError or DiskError.
 */
export type FileCheck = Generator<number, string | null>

export function* checkAllFiles(store: LogStore, stateFile: QuorumStateFile, empty: MetadataImage): FileCheck {
  return (
    checkStateFiles(store, stateFile) ?? (yield* checkSnapshot(store, empty)) ?? (yield* checkSegments(store))
  )
}

export function* checkSnapshot({ files, log }: LogStore, empty: MetadataImage): FileCheck {
  if (log.logStartOffset === 0) return null
  const { disk, directory } = files
  const id = listSnapshots(disk, directory).find(({ endOffset }) => endOffset === log.logStartOffset)
  if (id === undefined) return `the snapshot at offset ${log.logStartOffset} is missing`
  const path = `${directory}/${snapshotFileName(id)}`
  dropCachedPages(disk, path)
  yield* readSnapshot(disk, path, id, empty)
  return null
}

function checkStateFiles({ files, log }: LogStore, stateFile: QuorumStateFile): string | null {
  if (stateFile.isCorrupt) return 'quorum-state or its copy has changed'
  if (files.recoveryPoint.isCorrupt) return 'an offset checkpoint has changed'
  if (readPartitionMetadata(files.disk, files.directory) !== log.topicId)
    return 'partition.metadata has changed'
  const saved = readEpochCheckpoint(files)
  const areSaved = log.leaderEpochs.every(
    ({ epoch, startOffset }) =>
      startOffset >= log.recoveryPoint || epochAt(saved, startOffset)?.epoch === epoch,
  )
  return areSaved ? null : 'the leader epoch checkpoint has changed'
}

function* checkSegments(store: LogStore): FileCheck {
  const { logStartOffset, logEndOffset } = store.log
  const all = listSegments(store.files)
  const first = all.findLastIndex(({ baseOffset }) => baseOffset <= logStartOffset)
  if (first === -1) return `the segment of offset ${logStartOffset} is missing`
  const segments = all.slice(first)
  for (const [index, { path, baseOffset }] of segments.entries()) {
    const problem = yield* checkSegment(
      store,
      path,
      baseOffset,
      segments[index + 1]?.baseOffset ?? logEndOffset,
    )
    if (problem !== null) return `${path}: ${problem}`
  }
  return null
}

function* checkSegment(
  { files: { disk }, tail }: LogStore,
  path: string,
  baseOffset: Offset,
  endOffset: Offset,
): FileCheck {
  if (baseOffset === endOffset) return null
  dropCachedPages(disk, path)
  const epochs = {
    epochAt: (offset: Offset) => (epochAt(tail.history, offset)?.epoch ?? NO_LEADER_EPOCH) as LeaderEpoch,
  }
  const file = disk.open(path, 'read')
  try {
    const source = { disk, file, epochs, baseOffset, end: { position: disk.size(file), offset: endOffset } }
    for (let from: BatchBoundary = { position: 0, offset: baseOffset }; from.offset < endOffset;) {
      const { end, problem } = verifyBatches(source, from, { endOffset, maxBytes: READ_CHUNK_BYTES })
      // The bytes after the last batch don't matter: they are appends since the check began.
      if (problem !== null && end.offset < endOffset) return problem
      yield end.position - from.position
      from = end
    }
    return null
  } finally {
    disk.close(file)
  }
}

/** Evicts the file from the page cache, so that the check reads from the disk. */
function dropCachedPages(disk: Disk, path: string): void {
  withFile(disk, path, 'read', (file) => disk.pages?.drop(file, 0, Math.max(disk.size(file), 1)))
}
