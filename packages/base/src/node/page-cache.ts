/**
 * Linux's page cache behind the `PageCache` interface.
 *
 * Owns: which file systems are fit for `sendfile`, the queues of loads and verifications. Must not know: logs, sockets.
 * Invariant: only a running load or verification holds a descriptor.
 */
import fs from 'node:fs'
import { dirname } from 'node:path'
import { getSystemErrorName } from 'node:util'
import type { Offset } from '../brand.ts'
import { getOrInsert } from '../collections.ts'
import { DiskError } from '../env.ts'
import type { BatchBoundary, FileAddress, FileHandle, FileId, PageCache, VerifyRequest } from '../env.ts'
import type { OpenFile } from './descriptor-cache.ts'
import type { SendfileAddon } from './sendfile-addon.ts'
import { SyncLimiter } from './sync-limiter.ts'

/** The disk's table of open files. Each method throws `DiskError`. */
export interface OpenFiles {
  fileOf(id: FileId): OpenFile
  withDescriptor<T>(id: FileId, operation: string, use: (descriptor: number) => T): T
  /** Keeps the file's descriptor open, even if the file is closed, until the returned function is called. */
  pinFile(id: FileId): () => void
}

interface Inode {
  readonly device: bigint
  readonly identity: string
}

/** Limits concurrent page cache loads, so that fsyncs don't queue behind them in the thread pool. */
const CONCURRENT_LOADS_MAX = 2
/** Limits pending page cache loads. Beyond it a load is skipped, and the later read blocks the shard's thread. */
const PENDING_LOADS_MAX = 10_000
const LOAD_STEP_BYTES = 1024 * 1024
/** Probe errors that don't show whether the file system supports `sendfile`, so the result is not cached. */
const TRANSIENT_ERRORS: ReadonlySet<string> = new Set([
  'ENOSPC',
  'EDQUOT',
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'EIO',
])

/** The target of reads that only warm the page cache. Its content is never used. */
let discardBuffer: Buffer | null = null

export class NodePageCache implements PageCache {
  readonly #addon: SendfileAddon
  readonly #files: OpenFiles
  readonly #limiter = new SyncLimiter(CONCURRENT_LOADS_MAX)
  /** One at a time is quicker than the shard's thread can send, and leaves the other pool threads to fsyncs. */
  readonly #verifications = new SyncLimiter(1)
  readonly #inodes = new WeakMap<OpenFile, Inode>()
  readonly #canSendByDevice = new Map<bigint, boolean>()
  #loads = 0

  constructor(addon: SendfileAddon, files: OpenFiles) {
    this.#addon = addon
    this.#files = files
  }

  canSend(id: FileId): boolean {
    const { device } = this.#inodeOf(id)
    return this.#canSendByDevice.get(device) ?? this.#probeSendfile(id, device)
  }

  handleOf(id: FileId): FileHandle {
    return this.#files.withDescriptor(id, 'send', (descriptor) => descriptor as unknown as FileHandle)
  }

  addressOf(id: FileId): FileAddress {
    return { path: this.#files.fileOf(id).path, identity: this.#inodeOf(id).identity }
  }

  has(id: FileId, position: number, length: number): boolean {
    return (
      this.#files.withDescriptor(id, 'read', (descriptor) =>
        this.#addon.cached(descriptor, position, length),
      ) === 1
    )
  }

  load(id: FileId, position: number, length: number, done: () => void): void {
    if (this.#loads >= PENDING_LOADS_MAX) return void setImmediate(done)
    this.#loads++
    this.#limiter.schedule((end) =>
      this.#readIntoCache(id, position, position + length, () => {
        this.#loads--
        end()
        done()
      }),
    )
  }

  verify(id: FileId, request: VerifyRequest, done: (ends: BatchBoundary[]) => void): void {
    const { from, endPosition, leaderEpoch, rangeBytes, rangesMax, isCached } = request
    const { verify } = this.#addon
    if (verify === undefined || (!isCached && this.#loads > 0)) return void setImmediate(done, [])
    if (!isCached) this.#loads++
    const limiter = isCached ? this.#verifications : this.#limiter
    limiter.schedule((end) => {
      const pinned = this.#pin(id)
      const onEnd = (numbers: number[]): void => {
        if (!isCached) this.#loads--
        pinned?.release()
        end()
        const ends: BatchBoundary[] = []
        for (let at = 0; at < numbers.length; at += 2)
          ends.push({ position: numbers[at]!, offset: numbers[at + 1] as Offset })
        done(ends)
      }
      if (pinned === null) return void setImmediate(onEnd, [])
      const { position, offset } = from
      verify(pinned.descriptor, position, offset, endPosition, leaderEpoch, rangeBytes, rangesMax, onEnd)
    })
  }

  versionOf(id: FileId): number {
    return this.#files.withDescriptor(id, 'stat', (descriptor) => fs.fstatSync(descriptor).ctimeMs)
  }

  drop(id: FileId, position: number, length: number): void {
    const result = this.#files.withDescriptor(id, 'read', (descriptor) =>
      this.#addon.drop(descriptor, position, length),
    )
    if (result < 0)
      throw new DiskError(getSystemErrorName(result), this.#files.fileOf(id).path, 'drop pages of')
  }

  detach(id: FileId, position: number): void {
    const result = this.#files.withDescriptor(id, 'write', (descriptor) =>
      position < fs.fstatSync(descriptor).size ? this.#addon.detach(descriptor, position) : 0,
    )
    // Ignore the error if the file system does not support `sendfile`. No pages of the file can have been sent then, so there is
    // nothing to detach.
    if (result < 0 && this.canSend(id))
      throw new DiskError(getSystemErrorName(result), this.#files.fileOf(id).path, 'detach sent pages of')
  }

  #inodeOf(id: FileId): Inode {
    return getOrInsert(this.#inodes, this.#files.fileOf(id), () => {
      const { dev, ino } = this.#files.withDescriptor(id, 'stat', (descriptor) =>
        fs.fstatSync(descriptor, { bigint: true }),
      )
      return { device: dev, identity: `${dev} ${ino}` }
    })
  }

  #probeSendfile(id: FileId, device: bigint): boolean {
    const result = this.#files.withDescriptor(id, 'open the directory of', () => {
      const dir = fs.openSync(dirname(this.#files.fileOf(id).path), 'r')
      try {
        return this.#addon.probe(dir)
      } finally {
        fs.closeSync(dir)
      }
    })
    if (result >= 0 || !TRANSIENT_ERRORS.has(getSystemErrorName(result)))
      this.#canSendByDevice.set(device, result === 1)
    return result === 1
  }

  /** @returns null if the file was closed while the caller waited, or can't be opened. The read that follows finds out which. */
  #pin(id: FileId): { readonly descriptor: number; readonly release: () => void } | null {
    try {
      const descriptor = this.#files.withDescriptor(id, 'read', (open) => open)
      return { descriptor, release: this.#files.pinFile(id) }
    } catch (error) {
      if (error instanceof DiskError) return null
      throw error
    }
  }

  #readIntoCache(id: FileId, position: number, end: number, done: () => void): void {
    const pinned = this.#pin(id)
    if (pinned === null) return void setImmediate(done)
    const { descriptor, release } = pinned
    discardBuffer ??= Buffer.allocUnsafeSlow(LOAD_STEP_BYTES)
    fs.read(
      descriptor,
      discardBuffer,
      0,
      Math.min(LOAD_STEP_BYTES, end - position),
      position,
      (error, bytes) => {
        release()
        if (error !== null || bytes === 0 || position + bytes >= end) done()
        else this.#readIntoCache(id, position + bytes, end, done)
      },
    )
  }
}
