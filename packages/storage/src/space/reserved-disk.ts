/**
 * A disk on which a write that finds no space draws on the reserve (`reserve-file.ts`) and is tried again at once.
 *
 * Invariants: writes of a partition's records never use the reserve. A partition's other files may use all but the last
 * `NODE_SHARE_BYTES`, which are kept for the metadata log and the data directory's own files.
 */
import { DiskError } from '@millrace/base'
import type { Disk, FileId } from '@millrace/base'
import { FileSuffix } from '../files/file-name.ts'
import { isDiskFull } from '../files/out-of-space.ts'
import { JOURNAL_DIR } from '../journal/journal-files.ts'
import { shrinkReserve } from './reserve-file.ts'

const NODE_SHARE_BYTES = 128 * 1024

/** @param dir the data directory @param onNoSpace is called with the size of each write that failed for lack of space */
export function withSpaceReserve(
  disk: Disk,
  dir: string,
  onNoSpace: (bytes: number) => void = () => {},
): Disk {
  const paths = new Map<FileId, string>()
  /** Requested size of the last partial write. A full disk accepts part of a write and rejects the rest. */
  let shortWriteBytes = 0

  function retryWithReserve<T>(path: string, bytes: number, act: () => T): T {
    for (;;) {
      try {
        return act()
      } catch (error) {
        if (!(error instanceof DiskError) || !isDiskFull(error)) throw error
        if (shrinkReserve(disk, dir, bytes, reserveBytesToKeep(path, dir))) continue
        onNoSpace(Math.max(bytes, shortWriteBytes))
        throw error
      }
    }
  }

  return {
    open(path, mode) {
      const file = retryWithReserve(path, 0, () => disk.open(path, mode))
      paths.set(file, path)
      return file
    },
    close(file) {
      paths.delete(file)
      disk.close(file)
    },
    pwritev(file, chunks, position) {
      let bytes = 0
      for (const chunk of chunks) bytes += chunk.length
      const written = retryWithReserve(paths.get(file) ?? dir, bytes, () =>
        disk.pwritev(file, chunks, position),
      )
      shortWriteBytes = written < bytes ? Math.max(bytes, shortWriteBytes) : 0
      return written
    },
    rename: (from, to) => retryWithReserve(to, 0, () => disk.rename(from, to)),
    mkdir: (path) => retryWithReserve(`${path}/`, 0, () => disk.mkdir(path)),
    size: (file) => disk.size(file),
    modifiedMs: (file) => disk.modifiedMs(file),
    setModifiedMs: (file, wallMs) => disk.setModifiedMs(file, wallMs),
    pread: (file, into, position) => disk.pread(file, into, position),
    truncate: (file, bytes) => disk.truncate(file, bytes),
    sync: (file, done) => disk.sync(file, done),
    syncDir: (path, done) => disk.syncDir(path, done),
    syncNow: (path) => disk.syncNow?.(path),
    unlink: (path) => disk.unlink(path),
    exists: (path) => disk.exists(path),
    rmdir: (path) => disk.rmdir(path),
    list: (path) => disk.list(path),
    freeBytes: (path) => disk.freeBytes(path),
    totalBytes: disk.totalBytes,
    pages: disk.pages,
  }
}

function reserveBytesToKeep(path: string, dir: string): number {
  const name = path.slice(dir.length + 1)
  if (!name.includes('/')) return 0
  // Metadata log files may use up the reserve, except for snapshots. One snapshot can be larger than the whole reserve, so it
  // must leave `NODE_SHARE_BYTES` of the reserve unused.
  if (name.startsWith('__cluster_metadata-0/')) return /\d\.checkpoint/.test(name) ? NODE_SHARE_BYTES : 0
  const holdsRecords =
    name.endsWith(FileSuffix.log) || name.endsWith(FileSuffix.cleaned) || name.startsWith(`${JOURNAL_DIR}/`)
  return holdsRecords ? Infinity : NODE_SHARE_BYTES
}
