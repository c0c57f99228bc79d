/**
 * Deletes the files of segments that left the log. Segments dropped at the start are renamed once the new log start
 * offset is durable, and unlinked after a delay. Truncated segments are unlinked at once.
 *
 * Must not know: why they were dropped. Invariant: a file is renamed only after the new log start offset is
 * checkpointed. Otherwise a crash would bring back the old start offset without its files.
 */
import type { Disk, Offset } from '@millrace/base'
import { DelayedRemovals } from '../files/delayed-removals.ts'
import { FileSuffix, INDEX_SUFFIXES } from '../files/file-name.ts'
import { removeStartMarker } from '../files/start-marker.ts'
import type { Flusher } from '../flush/flusher.ts'
import { closeSegments, type Segment } from '../segment/segment.ts'

const SUFFIXES = [FileSuffix.log, ...INDEX_SUFFIXES]

interface DroppedSegmentsOptions {
  readonly disk: Disk
  readonly directory: string
  readonly flusher: Flusher
}

export class DroppedSegments {
  readonly #options: DroppedSegmentsOptions
  readonly #disk: Disk
  #pendingRename: Segment[] = []
  readonly #pendingUnlinks: DelayedRemovals

  constructor(options: DroppedSegmentsOptions) {
    this.#options = options
    const { disk } = options
    this.#disk = disk
    this.#pendingUnlinks = new DelayedRemovals((path) => {
      if (disk.exists(path)) disk.unlink(path)
    })
  }

  add(segments: readonly Segment[]): void {
    closeSegments(segments)
    for (const segment of segments) this.#pendingRename.push(segment)
  }

  /** The segments to rename once the next checkpoint of the log start offset is durable. */
  get pendingRename(): readonly Segment[] {
    return this.#pendingRename
  }

  /** Returns and forgets the segments not yet renamed. Used on a full truncation, which may reuse their file names. */
  takePendingRename(): readonly Segment[] {
    const waiting = this.#pendingRename
    this.#pendingRename = []
    return waiting
  }

  /** Renames the `.log` file first, so that a crash in between leaves only orphan indexes. @throws DiskError */
  renameToDeleted(segments: readonly Segment[], unlinkAtMs: number): void {
    for (const segment of segments) {
      if (!this.#pendingRename.includes(segment)) continue
      if (segment.baseOffset === 0) removeStartMarker(this.#disk, this.#options.directory)
      for (const suffix of SUFFIXES) {
        const path = segment.path + suffix
        if (!this.#disk.exists(path)) continue
        this.#disk.rename(path, path + FileSuffix.deleted)
        this.#pendingUnlinks.add(path + FileSuffix.deleted, unlinkAtMs)
      }
      this.#pendingRename = this.#pendingRename.filter((other) => other !== segment)
    }
    this.#options.flusher.markDirectoryDirty(this.#options.directory)
  }

  /**
   * Unlinks closed segments at once, from last to first, so that a crash in between leaves no gap.
   * @param keptBase base offset of a new segment that reuses an old one's file names
   * @throws DiskError
   */
  unlink(segments: readonly Segment[], keptBase?: Offset): void {
    const { directory, flusher } = this.#options
    for (const segment of segments.toReversed()) {
      flusher.forgetSegment(segment)
      if (segment.baseOffset === keptBase) continue
      if (segment.baseOffset === 0) removeStartMarker(this.#disk, directory)
      const paths = SUFFIXES.map((suffix) => segment.path + suffix).filter((path) => this.#disk.exists(path))
      flusher.markRemoved(paths)
      for (const path of paths) this.#disk.unlink(path)
    }
    flusher.markDirectoryDirty(directory)
  }

  /** Unlinks the `.deleted` files whose delay has passed. @throws the first DiskError; the next call retries */
  purge(nowMonoMs: number): void {
    this.#pendingUnlinks.runDue(nowMonoMs)
  }
}
