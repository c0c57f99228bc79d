/** A log's clean close: saves its indexes and producers, makes everything durable, and closes the files. */
import type { DiskError } from '@millrace/base'
import { type DiskCallback, catchDiskError, runDiskStep } from '../files/disk-step.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'
import type { LogComponents } from './log-components.ts'
import { closeSegments } from '../segment/segment.ts'

/** @param done gets null if the next start need not scan the log */
export function closeLogFiles(parts: LogComponents, done: DiskCallback): void {
  const { log, options, segments, flusher, producers } = parts
  const finish = (error: DiskError | null) => {
    producers.close()
    const closeError = catchDiskError(() => closeSegments(segments.all))
    done(error ?? closeError)
  }
  const onIndexSynced = (error: DiskError | null) => {
    if (error !== null) flusher.fail(error)
    finish(error)
  }
  const { active } = segments
  // Write the indexes before the flush, which makes the names of new index files durable.
  const writeError = log.failure === null ? catchDiskError(() => active.finalizeIndexes()) : null
  // A lack of space or descriptors only makes the close unclean: the next opening rebuilds the indexes.
  if (writeError !== null && !isOutOfSpace(writeError)) flusher.fail(writeError)
  if (parts.isHealthy()) {
    flusher.runOrFailLog(() => producers.takeSnapshot(active.endOffset, segments.all))
  }
  flusher.markDirectoryDirty(options.directory)
  flusher.requestFinalFlush((error) => {
    if (error !== null || writeError !== null) return finish(error ?? writeError)
    runDiskStep(finish, () => {
      active.offsetIndex.file.sync((indexError) => {
        if (indexError !== null) return onIndexSynced(indexError)
        runDiskStep(finish, () => active.timeIndex.file.sync(onIndexSynced))
      })
    })
  })
}
