/**
 * A disk that reads real files and keeps all changes in memory. A command can run the real journal replay and log recovery on it,
 * to show what they would find without changing any file.
 *
 * Must not know: what the files mean.
 */
import { DiskError, queueMicrotask } from '@millrace/base'
import type { DirEntry, Disk, FileId, OpenMode } from '@millrace/base'
import { parentDirOf } from '../files/file-name.ts'
import { fileSize, readFully, withFile } from '../files/transfer.ts'

interface DryRunFile {
  /** The path of the real file that the in-memory writes overlay; null for a new file. */
  readonly source: string | null
  /** How much of the real file is left after truncations. */
  sourceBytes: number
  size: number
  /** In the order in which they were written. */
  writes: { readonly position: number; readonly bytes: Buffer }[]
}

export function createDryRunDisk(real: Disk): Disk {
  return new DryRunDisk(real)
}

class DryRunDisk implements Disk {
  readonly #real: Disk
  /** The in-memory overlay of files and directories, by parent directory and name. Null marks a deleted entry. */
  readonly #overlay = new Map<string, Map<string, DryRunFile | 'directory' | null>>()
  /** The real path of each directory that was renamed, by its new path. */
  readonly #renamed = new Map<string, string>()
  readonly #openFiles = new Map<FileId, DryRunFile>()
  #nextHandle = 0

  constructor(real: Disk) {
    this.#real = real
  }

  open(path: string, mode: OpenMode): FileId {
    if (mode === 'create' && !this.exists(path))
      this.#setOverlayEntry(path, { source: null, sourceBytes: 0, size: 0, writes: [] })
    const handle = this.#nextHandle++ as FileId
    this.#openFiles.set(handle, this.#getOrLoadFile(path))
    return handle
  }

  close(file: FileId): void {
    this.#openFiles.delete(file)
  }

  size(file: FileId): number {
    return this.#openFiles.get(file)!.size
  }

  modifiedMs(file: FileId): number {
    const { source } = this.#openFiles.get(file)!
    return source === null ? 0 : withFile(this.#real, source, 'read', (real) => this.#real.modifiedMs(real))
  }

  /** Nothing in a dry run depends on a changed time. */
  setModifiedMs(): void {}

  pread(file: FileId, into: Uint8Array, position: number): number {
    const { source, sourceBytes, size, writes } = this.#openFiles.get(file)!
    const wanted = into.subarray(0, Math.max(0, size - position)).fill(0)
    const old = wanted.subarray(0, Math.max(0, sourceBytes - position))
    if (source !== null && old.length > 0)
      withFile(this.#real, source, 'read', (real) => readFully(this.#real, real, old, position))
    for (const { position: at, bytes } of writes) {
      if (at < position + wanted.length && position < at + bytes.length)
        bytes.copy(wanted, Math.max(0, at - position), Math.max(0, position - at))
    }
    return wanted.length
  }

  pwritev(file: FileId, chunks: readonly Uint8Array[], position: number): number {
    const overlay = this.#openFiles.get(file)!
    const bytes = Buffer.concat(chunks)
    overlay.writes.push({ position, bytes })
    overlay.size = Math.max(overlay.size, position + bytes.length)
    return bytes.length
  }

  truncate(file: FileId, size: number): void {
    const overlay = this.#openFiles.get(file)!
    overlay.size = size
    overlay.sourceBytes = Math.min(overlay.sourceBytes, size)
    overlay.writes = overlay.writes.flatMap(({ position, bytes }) =>
      position < size ? [{ position, bytes: bytes.subarray(0, size - position) }] : [],
    )
  }

  sync(_file: FileId, done: (error: null) => void): void {
    queueMicrotask(() => done(null))
  }

  syncDir(_path: string, done: (error: null) => void): void {
    queueMicrotask(() => done(null))
  }

  rename(from: string, to: string): void {
    const { kind } = this.list(parentDirOf(from)).find(({ name }) => name === baseName(from)) ?? {}
    if (kind === 'directory') this.#moveDirectory(from, to)
    else this.#setOverlayEntry(to, this.#getOrLoadFile(from))
    this.#setOverlayEntry(from, null)
  }

  unlink(path: string): void {
    this.#setOverlayEntry(path, null)
  }

  exists(path: string): boolean {
    const changed = this.#getOverlayEntry(path)
    return changed === undefined ? this.#existsOnDisk(path) : changed !== null
  }

  mkdir(path: string): void {
    if (!this.exists(path)) this.#setOverlayEntry(path, 'directory')
  }

  rmdir(path: string): void {
    this.#setOverlayEntry(path, null)
  }

  list(path: string): DirEntry[] {
    const changes = this.#overlay.get(path) ?? new Map<string, null>()
    const source = this.#realPathOf(path)
    const real = source === null ? [] : this.#real.list(source)
    const changed = [...changes].flatMap(([name, entry]): DirEntry[] =>
      entry === null ? [] : [{ name, kind: entry === 'directory' ? entry : 'file' }],
    )
    const all = [...real.filter(({ name }) => !changes.has(name)), ...changed]
    return all.toSorted((one, other) => (one.name < other.name ? -1 : 1))
  }

  freeBytes(): number {
    return Infinity
  }

  #moveDirectory(from: string, to: string): void {
    const source = this.#realPathOf(from)
    renamePathKeys(this.#overlay, from, to)
    renamePathKeys(this.#renamed, from, to)
    if (source !== null) this.#renamed.set(to, source)
    this.#setOverlayEntry(to, 'directory')
  }

  /** Maps a path of the dry run to the real path; null inside a directory that the dry run has created or removed. */
  #realPathOf(path: string): string | null {
    for (let above = path; above.lastIndexOf('/') > 0; above = parentDirOf(above)) {
      const changed = this.#getOverlayEntry(above)
      if (changed === undefined) continue
      const source = changed === 'directory' ? this.#renamed.get(above) : undefined
      return source === undefined ? null : source + path.slice(above.length)
    }
    return path
  }

  #existsOnDisk(path: string): boolean {
    const source = this.#realPathOf(path)
    return source !== null && this.#real.exists(source)
  }

  #getOrLoadFile(path: string): DryRunFile {
    const changed = this.#getOverlayEntry(path)
    if (typeof changed === 'object' && changed !== null) return changed
    const source = changed === undefined ? this.#realPathOf(path) : null
    if (source === null) throw new DiskError('ENOENT', path, 'open')
    const size = fileSize(this.#real, source)
    const file = { source, sourceBytes: size, size, writes: [] }
    this.#setOverlayEntry(path, file)
    return file
  }

  #getOverlayEntry(path: string): DryRunFile | 'directory' | null | undefined {
    return this.#overlay.get(parentDirOf(path))?.get(baseName(path))
  }

  #setOverlayEntry(path: string, entry: DryRunFile | 'directory' | null): void {
    const dir = parentDirOf(path)
    this.#overlay.set(dir, (this.#overlay.get(dir) ?? new Map()).set(baseName(path), entry))
  }
}

/** Moves the entries of a directory, and of those below it, to its new path. */
function renamePathKeys<T>(byPath: Map<string, T>, from: string, to: string): void {
  for (const path of [...byPath.keys()].filter((key) => key === from || key.startsWith(`${from}/`))) {
    byPath.set(to + path.slice(from.length), byPath.get(path)!)
    byPath.delete(path)
  }
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
