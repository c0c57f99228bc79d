/**
 * The files of one process in a test's cluster. Syncs complete without touching the disk: a test only needs the next
 * process to see what was written.
 *
 * Owns: which files the process has open. Invariant: none of them stays open after `end`.
 */
import { type DirEntry, type Disk, DiskError, type FileId, type OpenMode, type Timers } from '@millrace/base'

type SyncCallback = (error: DiskError | null) => void

export class MachineDisk implements Disk {
  readonly #real: Disk
  readonly #timers: Timers
  readonly #open = new Set<FileId>()
  #hasEnded = false

  constructor(real: Disk, timers: Timers) {
    this.#real = real
    this.#timers = timers
  }

  open(path: string, mode: OpenMode): FileId {
    if (this.#hasEnded) throw new DiskError('EIO', path, 'open')
    const file = this.#real.open(path, mode)
    this.#open.add(file)
    return file
  }

  close(file: FileId): void {
    this.#open.delete(file)
    this.#real.close(file)
  }

  size(file: FileId): number {
    return this.#real.size(file)
  }

  modifiedMs(file: FileId): number {
    return this.#real.modifiedMs(file)
  }

  setModifiedMs(file: FileId, wallMs: number): void {
    this.#real.setModifiedMs(file, wallMs)
  }

  pread(file: FileId, into: Uint8Array, position: number): number {
    return this.#real.pread(file, into, position)
  }

  pwritev(file: FileId, chunks: readonly Uint8Array[], position: number): number {
    return this.#real.pwritev(file, chunks, position)
  }

  truncate(file: FileId, bytes: number): void {
    this.#real.truncate(file, bytes)
  }

  sync(file: FileId, done: SyncCallback): void {
    // Syncing a closed file must still fail.
    if (!this.#open.has(file)) throw new DiskError('EBADF', `file ${file}`, 'sync')
    this.#completeSyncSoon(done)
  }

  syncDir(path: string, done: SyncCallback): void {
    this.#completeSyncSoon((error) =>
      done(this.#real.exists(path) ? error : new DiskError('ENOENT', path, 'sync')),
    )
  }

  rename(from: string, to: string): void {
    this.#real.rename(from, to)
  }

  unlink(path: string): void {
    this.#real.unlink(path)
  }

  exists(path: string): boolean {
    return this.#real.exists(path)
  }

  mkdir(path: string): void {
    this.#real.mkdir(path)
  }

  rmdir(path: string): void {
    this.#real.rmdir(path)
  }

  list(path: string): DirEntry[] {
    return this.#real.list(path)
  }

  freeBytes(path: string): number {
    return this.#real.freeBytes(path)
  }

  get totalBytes(): Disk['totalBytes'] {
    return this.#real.totalBytes
  }

  end(): void {
    this.#hasEnded = true
    for (const file of this.#open) this.#real.close(file)
    this.#open.clear()
  }

  #completeSyncSoon(done: SyncCallback): void {
    this.#timers.endOfTurn(() => {
      if (!this.#hasEnded) done(null)
    })
  }
}
