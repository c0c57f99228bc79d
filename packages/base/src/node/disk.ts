/**
 * The operating system's files behind the `Disk` interface.
 *
 * Owns: the map from file ids to open files, and the files that will be closed after a running sync. Must not know:
 * what the bytes mean, placement.
 * Invariants: reads and writes are synchronous (under a microsecond for small ones, ten times cheaper than through the
 * thread pool). Only syncs, loads (`page-cache.ts`) and the freeing of large deleted files (`file-removal.ts`) run on
 * the thread pool. A file with a sync in flight is closed after that sync. A sync that gets no descriptor waits for
 * one instead of failing.
 */
import fs from 'node:fs'
import { isError } from '../any-realm.ts'
import { DiskError } from '../env.ts'
import type { DirEntry, Disk, FileId, OpenMode, PageCache } from '../env.ts'
import { queueMicrotask } from '../microtask.ts'
import { mayBeBusy, retryWhileBusy } from './busy-files.ts'
import { nodeClock } from './clock.ts'
import { finishDeletion, renameAndUnlink } from './deleted-names.ts'
import { DescriptorCache, isOutOfDescriptors, type OpenFile } from './descriptor-cache.ts'
import { directorySyncFlags, isDirSyncUnsupported } from './directory-sync.ts'
import { FileRemoval } from './file-removal.ts'
import { NodePageCache } from './page-cache.ts'
import { openFilesMax, platform } from './platform.ts'
import { sendfileAddon } from './sendfile-addon.ts'
import { SyncLimiter } from './sync-limiter.ts'
import { SyncStopwatch } from './sync-stopwatch.ts'
import { nodeTimers } from './timers.ts'

type SyncCallback = Parameters<Disk['sync']>[1]

const OPEN_FLAGS: Record<OpenMode, number> = {
  read: fs.constants.O_RDONLY,
  write: fs.constants.O_RDWR,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT,
}
/** The base limit on concurrent syncs. It exceeds the thread pool's size, so that the pool stays busy. */
const CONCURRENT_SYNCS = 16
/**
 * The highest value to which the limit on concurrent syncs rises on a busy thread. The rise is also capped at `SHARE_OF_SYNCS` of
 * the thread's file descriptors.
 */
const CONCURRENT_SYNCS_MAX = 512
const SHARE_OF_SYNCS = 1 / 8
const DESCRIPTOR_RETRY_MS = 20
/** The share of the process's descriptor limit that files may use. The rest is for connections. */
const SHARE_OF_FILES = 0.5
/** Extra descriptors for deleted files that wait to be freed, as a fraction of the thread's descriptor budget. */
const SHARE_OF_UNLINKED = 1 / 4

interface OpenState {
  readonly file: OpenFile
  /** Running syncs and page cache loads. The file is not closed until they finish. */
  syncsInFlight: number
  closing: boolean
}

export interface NodeDiskOptions {
  /** Number of threads in this process that keep files open, including this one. They split the budget. Default 1. */
  readonly threads?: number
}

/** All disks of a thread share one descriptor budget, because several nodes may run in one thread. */
let shared: DescriptorCache | null = null

/** @returns a disk with its own table of open files; one per thread is enough */
export function nodeDisk({ threads = 1 }: NodeDiskOptions = {}): Disk {
  shared ??= new DescriptorCache(Math.floor((openFilesMax() * SHARE_OF_FILES) / threads))
  return new NodeDisk(shared)
}

class NodeDisk implements Disk {
  readonly pages: PageCache | undefined
  readonly #descriptors: DescriptorCache
  readonly #open = new Map<FileId, OpenState>()
  readonly #removal = new FileRemoval(sendfileAddon(), () => this.#descriptors.max * SHARE_OF_UNLINKED)
  readonly #limiter = new SyncLimiter(CONCURRENT_SYNCS, () =>
    Math.min(CONCURRENT_SYNCS_MAX, this.#descriptors.max * SHARE_OF_SYNCS),
  )
  readonly #stopwatch = new SyncStopwatch(nodeClock, nodeTimers)
  /** Directory syncs that are queued and have not started. Later calls for the same directory join them. */
  readonly #directorySyncs = new Map<string, SyncCallback[]>()
  #nextId = 1

  constructor(descriptors: DescriptorCache) {
    this.#descriptors = descriptors
    const addon = sendfileAddon()
    if (addon === null) return
    this.pages = new NodePageCache(addon, {
      fileOf: (id) => this.#stateOf(id, 'read').file,
      withDescriptor: (id, operation, use) => this.#withDescriptor(id, operation, use),
      pinFile: (id) => this.#pinFile(id),
    })
  }

  open(path: string, mode: OpenMode): FileId {
    const file = withDiskError(path, 'open', () => this.#descriptors.open(path, OPEN_FLAGS[mode]))
    const id = this.#nextId++ as FileId
    this.#open.set(id, { file, syncsInFlight: 0, closing: false })
    return id
  }

  close(id: FileId): void {
    const state = this.#stateOf(id, 'close')
    if (state.syncsInFlight > 0) {
      state.closing = true
      return
    }
    this.#open.delete(id)
    withDiskError(state.file.path, 'close', () => this.#descriptors.close(state.file, this.#removal))
  }

  size(id: FileId): number {
    return this.#withDescriptor(id, 'stat', (descriptor) => fs.fstatSync(descriptor).size)
  }

  modifiedMs(id: FileId): number {
    return this.#withDescriptor(id, 'stat', (descriptor) => fs.fstatSync(descriptor).mtimeMs)
  }

  setModifiedMs(id: FileId, wallMs: number): void {
    const time = new Date(wallMs)
    this.#withDescriptor(id, 'utimes', (descriptor) => fs.futimesSync(descriptor, time, time))
  }

  pread(id: FileId, into: Uint8Array, position: number): number {
    const { file } = this.#stateOf(id, 'read')
    try {
      return fs.readSync(this.#descriptors.getDescriptor(file), into, 0, into.length, position)
    } catch (error) {
      throw toDiskError(error, file.path, 'read')
    }
  }

  pwritev(id: FileId, chunks: readonly Uint8Array[], position: number): number {
    const { file } = this.#stateOf(id, 'write')
    try {
      const descriptor = this.#descriptors.getDescriptor(file, true)
      if (chunks.length === 1) return fs.writeSync(descriptor, chunks[0]!, 0, chunks[0]!.length, position)
      return fs.writevSync(descriptor, chunks as Uint8Array[], position)
    } catch (error) {
      throw toDiskError(error, file.path, 'write')
    }
  }

  truncate(id: FileId, bytes: number): void {
    this.#withDescriptor(id, 'truncate', (descriptor) => fs.ftruncateSync(descriptor, bytes))
  }

  sync(id: FileId, done: SyncCallback): void {
    const state = this.#stateOf(id, 'sync')
    state.syncsInFlight++
    this.#limiter.schedule((end) =>
      this.#sync(state.file, (error, tookMs) => {
        end()
        state.syncsInFlight--
        if (state.closing && state.syncsInFlight === 0) this.#closeAfterSync(id, state.file)
        done(error, tookMs)
      }),
    )
  }

  #sync(file: OpenFile, done: SyncCallback): void {
    let descriptor: number
    try {
      descriptor = this.#descriptors.getDescriptor(file)
    } catch (error) {
      if (isOutOfDescriptors(error))
        return void nodeTimers.after(DESCRIPTOR_RETRY_MS, () => this.#sync(file, done))
      return queueMicrotask(() => done(toDiskError(error, file.path, 'sync')))
    }
    file.holds++
    const stopTiming = this.#stopwatch.start()
    fs.fdatasync(descriptor, (syncError) => {
      file.holds--
      const error = syncError ?? file.closeError
      file.closeError = null
      done(error === null ? null : toDiskError(error, file.path, 'sync'), stopTiming())
    })
  }

  syncDir(path: string, done: SyncCallback): void {
    const waiting = this.#directorySyncs.get(path)
    if (waiting !== undefined) return void waiting.push(done)
    const waiters = [done]
    this.#directorySyncs.set(path, waiters)
    this.#limiter.schedule((end) => {
      // The sync starts now, so later calls must not join it: they may refer to a new directory with the same name.
      this.#directorySyncs.delete(path)
      this.#syncDirectory(path, (error, tookMs) => {
        end()
        for (const waiter of waiters) waiter(error, tookMs)
      })
    })
  }

  /** Opens and closes the directory synchronously, because in the thread pool both calls would queue behind other syncs. */
  #syncDirectory(path: string, done: SyncCallback): void {
    let descriptor: number
    try {
      descriptor = this.#descriptors.retryAfterEviction(() => fs.openSync(path, directorySyncFlags()))
    } catch (error) {
      if (isOutOfDescriptors(error))
        return void nodeTimers.after(DESCRIPTOR_RETRY_MS, () => this.#syncDirectory(path, done))
      return nodeTimers.endOfTurn(() =>
        done(isDirSyncUnsupported(error) ? null : toDiskError(error, path, 'open directory')),
      )
    }
    const stopTiming = this.#stopwatch.start()
    fs.fsync(descriptor, (syncError) => {
      let error: unknown = syncError !== null && isDirSyncUnsupported(syncError) ? null : syncError
      try {
        fs.closeSync(descriptor)
      } catch (closeError) {
        error ??= closeError
      }
      done(error === null ? null : toDiskError(error, path, 'sync directory'), stopTiming())
    })
  }

  syncNow(path: string): void {
    withDiskError(path, 'sync', () => {
      const flags = platform.syncsReadOnlyFiles ? OPEN_FLAGS.read : OPEN_FLAGS.write
      let descriptor: number | undefined
      try {
        descriptor = this.#descriptors.retryAfterEviction(() =>
          retryWhileBusy(() => fs.openSync(path, flags)),
        )
        fs.fsyncSync(descriptor)
      } catch (error) {
        if (!isDirSyncUnsupported(error) || !fs.statSync(path).isDirectory()) throw error
      } finally {
        if (descriptor !== undefined) fs.closeSync(descriptor)
      }
    })
  }

  rename(from: string, to: string): void {
    const operation = `rename to ${to}`
    // Fail without retrying: this thread's own open files block the rename, and it can't close them while it waits.
    if (platform.openFilesBlockNames && this.#descriptors.isRenameBlocked(from, to))
      throw new DiskError('EBUSY', from, operation)
    try {
      this.#descriptors.beforeUnlink(to)
      retryWhileBusy(() => fs.renameSync(from, to))
      this.#descriptors.onRenamed(from, to)
    } catch (error) {
      throw mayBeBusy(error) ? new DiskError('EBUSY', from, operation) : toDiskError(error, from, operation)
    }
  }

  unlink(path: string): void {
    withDiskError(path, 'unlink', () => {
      const holders = this.#descriptors.beforeUnlink(path)
      if (platform.openFilesBlockNames) renameAndUnlink(path)
      else this.#removal.unlink(path, holders)
    })
  }

  exists(path: string): boolean {
    return fs.existsSync(path)
  }

  mkdir(path: string): void {
    withDiskError(path, 'make directory', () => fs.mkdirSync(path, { recursive: true }))
  }

  rmdir(path: string): void {
    withDiskError(path, 'remove directory', () => retryWhileBusy(() => fs.rmdirSync(path)))
  }

  list(path: string): DirEntry[] {
    const found = withDiskError(path, 'list directory', () =>
      this.#descriptors.retryAfterEviction(() => fs.readdirSync(path, { withFileTypes: true })),
    )
    return (platform.openFilesBlockNames ? found.filter(({ name }) => !finishDeletion(path, name)) : found)
      .map((entry): DirEntry => ({ name: entry.name, kind: entry.isDirectory() ? 'directory' : 'file' }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  freeBytes(path: string): number {
    return withDiskError(path, 'query free space of', () => {
      const { bavail, bsize } = fs.statfsSync(path)
      return bavail * bsize
    })
  }

  readonly totalBytes = (path: string): number =>
    withDiskError(path, 'query the volume of', () => {
      const { blocks, bsize } = fs.statfsSync(path)
      return blocks * bsize
    })

  #pinFile(id: FileId): () => void {
    const state = this.#stateOf(id, 'read')
    state.syncsInFlight++
    state.file.holds++
    return () => {
      state.file.holds--
      if (--state.syncsInFlight === 0 && state.closing) this.#closeAfterSync(id, state.file)
    }
  }

  /** Closes a file that its owner closed during a sync. I/O errors are ignored, as there is no caller to report to. */
  #closeAfterSync(id: FileId, file: OpenFile): void {
    this.#open.delete(id)
    try {
      this.#descriptors.close(file, this.#removal)
    } catch (error) {
      toDiskError(error, file.path, 'close')
    }
  }

  #withDescriptor<T>(id: FileId, operation: string, call: (descriptor: number) => T): T {
    const { file } = this.#stateOf(id, operation)
    return withDiskError(file.path, operation, () =>
      call(this.#descriptors.getDescriptor(file, operation === 'truncate')),
    )
  }

  #stateOf(id: FileId, operation: string): OpenState {
    const state = this.#open.get(id)
    if (state === undefined || state.closing) throw new DiskError('EBADF', `file ${id}`, operation)
    return state
  }
}

function withDiskError<T>(path: string, operation: string, call: () => T): T {
  try {
    return call()
  } catch (error) {
    throw toDiskError(error, path, operation)
  }
}

/** Converts an errno error. Any other error, such as a wrong argument, is our own bug and is rethrown unchanged. */
function toDiskError(error: unknown, path: string, operation: string): DiskError {
  // Match the code too, as Deno omits `errno` for calls on a descriptor. The pattern excludes Node's `ERR_*` codes.
  if (
    isError(error) &&
    'code' in error &&
    typeof error.code === 'string' &&
    ('errno' in error || /^E[A-Z]+$/.test(error.code))
  ) {
    return new DiskError(error.code, path, operation)
  }
  throw error
}
