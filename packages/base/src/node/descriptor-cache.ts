/**
 * Keeps file descriptors within a budget. A process may open only a limited number of files and sockets, and a broker
 * has several files for each of thousands of partitions. So an idle file loses its descriptor, and is reopened by its
 * path on the next use.
 *
 * Owns: the descriptors. Must not know: what is read and written, error messages.
 * Invariants: a renamed file is reopened by its new path. A file keeps its descriptor while it is being synced, and
 * after it is unlinked, because it could not be reopened. If the system is out of descriptors, idle files are closed to
 * make room.
 */
import fs from 'node:fs'
import { dirname } from 'node:path'
import { getOrInsert } from '../collections.ts'
import { retryWhileBusy } from './busy-files.ts'
import type { FileRemoval, FileHolder } from './file-removal.ts'

/** Use this class only through `DescriptorCache`. */
export class OpenFile implements FileHolder {
  path: string
  /** Flags for reopening the file. */
  readonly flags: number
  descriptor: number | null = null
  /** How many more times eviction skips this file. */
  chances = 0
  /** Number of reasons to keep the descriptor open: one for each running sync, and one if the file was unlinked. */
  holds = 0
  hasName = true
  /** The error from closing an evicted descriptor. The next sync reports it. */
  closeError: unknown = null
  onClosed: (() => void) | null = null

  constructor(path: string, flags: number) {
    this.path = path
    this.flags = flags
  }
}

const CHANCES_AFTER_READ = 1
/** A written file stays open longer, because the kernel reports write-back errors only to open descriptors. */
const CHANCES_AFTER_WRITE = 2
const DESCRIPTORS_MIN = 16

export class DescriptorCache {
  #max: number
  /**
   * The files that have a descriptor, in the order in which they are considered for eviction. A file that is considered but not
   * evicted moves to the end.
   */
  readonly #evictionQueue = new Set<OpenFile>()
  /** An iterator at the front of `#evictionQueue`. Reused, because a new one would have to skip all deleted entries. */
  #evictionCursor: Iterator<OpenFile, undefined> | null = null
  readonly #filesByDir = new Map<string, Set<OpenFile>>()

  /** @param max how many files may hold a descriptor at once */
  constructor(max: number) {
    this.#max = Math.max(DESCRIPTORS_MIN, max)
  }

  get max(): number {
    return this.#max
  }

  get openCount(): number {
    return this.#evictionQueue.size
  }

  /**
   * @param flags for the first open; reopening never creates the file
   * @throws as `openSync`
   */
  open(path: string, flags: number): OpenFile {
    const file = new OpenFile(path, flags & ~fs.constants.O_CREAT)
    this.#acquire(file, flags)
    this.#addToDirIndex(file)
    return file
  }

  /**
   * @returns the file's descriptor, valid until the next call of any method
   * @throws as `openSync`
   */
  getDescriptor(file: OpenFile, isWritten = false): number {
    if (isWritten) file.chances = CHANCES_AFTER_WRITE
    else if (file.chances === 0) file.chances = CHANCES_AFTER_READ
    return file.descriptor ?? this.#acquire(file, file.flags)
  }

  /**
   * Closes the file for good.
   * @param removal takes over the close if the file was unlinked, because freeing a large file is slow
   * @throws as `closeSync`
   */
  close(file: OpenFile, removal?: FileRemoval): void {
    this.#removeFromDirIndex(file)
    const { descriptor } = file
    if (descriptor === null) return
    this.#evictionQueue.delete(file)
    // Drop the iterator. While unused, it keeps the set's old internal hash tables alive, and those refer to closed
    // files.
    this.#evictionCursor = null
    file.descriptor = null
    if (!file.hasName && removal !== undefined) return removal.close(descriptor, file)
    fs.closeSync(descriptor)
    file.onClosed?.()
  }

  /** Call this before `path` is unlinked or replaced by a rename. @returns its open files. @throws as `openSync` */
  beforeUnlink(path: string): OpenFile[] {
    const holders: OpenFile[] = []
    for (const file of this.#filesByDir.get(dirname(path)) ?? []) {
      if (file.path !== path) continue
      this.getDescriptor(file)
      file.holds++
      file.hasName = false
      this.#removeFromDirIndex(file)
      holders.push(file)
    }
    return holders
  }

  /** Whether the rename would replace an open file, or move a directory that has one. */
  isRenameBlocked(from: string, to: string): boolean {
    return (
      this.#filesByDir.has(from) ||
      [...(this.#filesByDir.get(dirname(to)) ?? [])].some(({ path }) => path === to)
    )
  }

  /** Updates the paths after a file or a directory was renamed. */
  onRenamed(from: string, to: string): void {
    if (from === to) return
    for (const file of this.#filesByDir.get(dirname(from)) ?? [])
      if (file.path === from) this.#updatePath(file, to)
    for (const file of this.#filesByDir.get(from) ?? [])
      this.#updatePath(file, to + file.path.slice(from.length))
  }

  #updatePath(file: OpenFile, path: string): void {
    this.#removeFromDirIndex(file)
    file.path = path
    this.#addToDirIndex(file)
  }

  #addToDirIndex(file: OpenFile): void {
    const dir = dirname(file.path)
    getOrInsert(this.#filesByDir, dir, () => new Set()).add(file)
  }

  #removeFromDirIndex(file: OpenFile): void {
    const dir = dirname(file.path)
    const files = this.#filesByDir.get(dir)
    if (files?.delete(file) === true && files.size === 0) this.#filesByDir.delete(dir)
  }

  #acquire(file: OpenFile, flags: number): number {
    if (this.#evictionQueue.size >= this.#max) this.#evict(this.#evictionQueue.size - this.#max + 1)
    const descriptor = this.retryAfterEviction(() =>
      retryWhileBusy(() => fs.openSync(file.path, flags, 0o644)),
    )
    file.descriptor = descriptor
    this.#evictionQueue.add(file)
    return descriptor
  }

  /** Calls `open`. If the system is out of descriptors, evicts some and retries once. @throws what `open` throws */
  retryAfterEviction<T>(open: () => T): T {
    try {
      return open()
    } catch (error) {
      if (!isOutOfDescriptors(error) || this.#evictionQueue.size === 0) throw error
      // The rest of the process needs more descriptors than the budget assumed.
      this.#max = Math.max(DESCRIPTORS_MIN, this.#evictionQueue.size >> 1)
      this.#evict(Math.max(1, this.#evictionQueue.size - this.#max + 1))
      return open()
    }
  }

  /** Evicts roughly the least recently used descriptors, with the clock (second chance) algorithm. */
  #evict(count: number): void {
    let left = count
    for (let looks = (CHANCES_AFTER_WRITE + 1) * this.#evictionQueue.size; left > 0 && looks > 0; looks--) {
      const file = this.#nextCandidate()
      if (file === undefined) return
      if (file.holds > 0) continue
      if (file.chances > 0) {
        file.chances--
        continue
      }
      this.#evictionQueue.delete(file)
      const descriptor = file.descriptor!
      file.descriptor = null
      left--
      try {
        fs.closeSync(descriptor)
      } catch (error) {
        file.closeError = error
      }
    }
  }

  #nextCandidate(): OpenFile | undefined {
    if (this.#evictionQueue.size === 0) return undefined
    const file = (this.#evictionCursor ??= this.#evictionQueue.values()).next().value!
    this.#evictionQueue.delete(file)
    this.#evictionQueue.add(file)
    return file
  }
}

export function isOutOfDescriptors(error: unknown): boolean {
  const { code } = (error ?? {}) as NodeJS.ErrnoException
  return code === 'EMFILE' || code === 'ENFILE'
}
