/**
 * A disk that loses, tears, fails and corrupts writes, as the seed decides. It behaves as badly as the `Disk` contract
 * allows.
 *
 * Owns: the tree of files, open files, pending faults and pending syncs. A change is visible at once. Content becomes
 * durable when its `sync` completes, and a name when its `syncDir` completes. `crash` discards what is not durable. The
 * same seed and calls give the same outcome.
 * Invariants: no completion from before a crash runs after it; file ids from before a crash are rejected.
 */
import { DiskError } from '@millrace/base'
import type { DirEntry, Disk, FileId, OpenMode, PageCache, Rng } from '@millrace/base'
import { SimulatedStop } from '../kernel/simulated-stop.ts'
import type { CrashMode } from './crash-mode.ts'
import { DiskFaults } from './disk-fault.ts'
import type { DiskFault, DiskOperation } from './disk-fault.ts'
import { type DiskPlatform, splitPath, PLATFORM_RULES, type PlatformRules } from './platform-rules.ts'
import { SimDirectory } from './sim-directory.ts'
import type { TreeNode } from './sim-directory.ts'
import { SimFile } from './sim-file.ts'
import { createSimPageCache } from './sim-pages.ts'

type SyncCallback = (error: DiskError | null) => void

export interface SimDiskOptions {
  readonly rng: Rng
  /** The platform whose rules for file names and open files apply. Default: `SimDisk.defaultPlatform`. */
  readonly platform?: DiskPlatform
  /** The clock for modification times. Without it, files never get old. */
  readonly wallMs?: () => number
  /** Schedules an I/O completion after `delayMs` of simulated time. If omitted, completions run only on `settle`. */
  readonly schedule?: (delayMs: number, run: () => void) => void
  /** Syncs take up to this long. Default 0. */
  readonly latencyMsMax?: number
  /** One in this many syncs stalls, for up to `stallMsMax`. Default 0: none. */
  readonly stallOneIn?: number
  readonly stallMsMax?: number
  /** Called when `stopAfter` takes effect, before the call throws. */
  readonly onStop?: () => void
  /** How many bytes of file content the disk can hold. Default: no limit. */
  readonly capacityBytes?: number
  /** One in this many reads and writes transfers fewer bytes than requested. Default 0: none. See `setShortIo`. */
  readonly shortOneIn?: number
}

interface OpenFile {
  readonly file: SimFile
  readonly parent: SimDirectory
  readonly path: string
  readonly writable: boolean
}

export class SimDisk implements Disk {
  static defaultPlatform: DiskPlatform = 'linux'
  readonly pages: PageCache
  readonly #options: SimDiskOptions
  readonly #rules: PlatformRules
  #root: SimDirectory
  readonly #faults = new DiskFaults()
  readonly #splitPathCache = new Map<string, readonly string[]>()
  readonly #open = new Map<FileId, OpenFile>()
  /** One entry for each running sync, which keeps its file open even after `close`. */
  readonly #syncing = new Set<OpenFile>()
  #nextId = 1
  #completions: (() => void)[] = []
  /** Rises with every crash. Each completion remembers the value at its start, so that stale ones are dropped. */
  #incarnation = 0
  #capacityBytes: number
  #shortOneIn: number
  /** Extra latency while a fault slows the disk. */
  #slowMsMax = 0
  #slowMsMin = 0
  /** The I/O completions held back while the disk hangs; null if the disk is not hanging. */
  #hungCompletions: (() => void)[] | null = null
  #callsUntilStop = Infinity
  /** Total size of all files, cached because summing it for each write would be slow; null if it is out of date. */
  #usedBytes: number | null = null
  /** How many calls have changed something so far. `stopAfter` counts the same calls. */
  changes = 0
  /** The paths of the files in which a bit was flipped. */
  readonly flippedPaths = new Set<string>()
  /** Called with the path of each file or directory when its sync begins. */
  onSync: ((path: string) => void) | null = null

  constructor(options: SimDiskOptions) {
    this.#options = options
    this.#rules = PLATFORM_RULES[options.platform ?? SimDisk.defaultPlatform]
    this.#root = new SimDirectory(this.#rules.normalizeName)
    this.#capacityBytes = options.capacityBytes ?? Infinity
    this.#shortOneIn = options.shortOneIn ?? 0
    this.pages = createSimPageCache({
      rng: options.rng,
      fileOf: (id) => this.#requireOpen(id, 'read').file,
      pathOf: (id) => this.#requireOpen(id, 'read').path,
      appendZeros: (id, bytes) => this.#appendZeros(id, bytes),
      scheduleCompletion: (done) => this.#scheduleCompletion(done),
    })
  }

  /* ------------------------------------------------------------ the test's side */

  injectFault(fault: DiskFault): void {
    this.#faults.add(fault)
  }

  clearFaults(): void {
    this.#faults.clear()
  }

  /** @param bytes the new capacity; null restores the one from the options */
  setCapacity(bytes: number | null): void {
    this.#capacityBytes = bytes ?? this.#options.capacityBytes ?? Infinity
  }

  /** Makes one in `oneIn` reads and writes partial. 0 disables this, and null restores the configured value. */
  setShortIo(oneIn: number | null): void {
    this.#shortOneIn = oneIn ?? this.#options.shortOneIn ?? 0
  }

  /** Adds between `latencyMsMin` and `latencyMsMax` to the time of each sync. */
  setExtraLatency(latencyMsMax: number, latencyMsMin = 0): void {
    this.#slowMsMax = latencyMsMax
    this.#slowMsMin = latencyMsMin
  }

  /** While the disk hangs, no asynchronous call completes. The waiting calls complete when the hang ends. */
  setHung(isHung: boolean): void {
    const waiting = this.#hungCompletions ?? []
    this.#hungCompletions = isHung ? waiting : null
    if (!isHung) for (const run of waiting) this.#scheduleCompletion(run)
  }

  /** The most that faults now add to the time of a sync; Infinity while the disk hangs. */
  get extraLatencyMsMax(): number {
    return this.#hungCompletions === null ? this.#slowMsMax : Infinity
  }

  /** Removes all injected faults. */
  heal(): void {
    this.#faults.clear()
    this.setShortIo(null)
    this.setCapacity(null)
    this.setExtraLatency(0)
    this.setHung(false)
  }

  /** After `changes` more modifying calls, every call throws `SimulatedStop` until `crash`. */
  stopAfter(changes: number): void {
    this.#callsUntilStop = changes
  }

  /**
   * Simulates a power cut. `mode` decides which unsynced writes and directory entries survive. Open files and
   * syncs in progress are dropped.
   */
  crash({ mode }: { readonly mode: CrashMode }): void {
    this.onProcessDeath()
    this.#usedBytes = null
    this.#root.crash(mode, this.#options.rng)
  }

  /** Drops open files and running syncs. Unsynced changes stay visible, but a later power cut may lose them. */
  onProcessDeath(): void {
    this.#incarnation++
    this.#completions = []
    this.#hungCompletions &&= []
    this.#open.clear()
    this.#syncing.clear()
    this.#callsUntilStop = Infinity
  }

  /** Closes the files of a thread that has ended. Their running syncs go on. */
  onThreadDeath(files: Iterable<FileId>): void {
    for (const file of files) this.#open.delete(file)
  }

  /** Replaces the disk with an empty one. @returns a function that puts the old one back; call it while no process runs */
  wipe(): () => void {
    const former = this.#root
    this.#replaceRoot(new SimDirectory(this.#rules.normalizeName))
    return () => this.#replaceRoot(former)
  }

  /** Copies a file or directory atomically. @returns a function that restores it; call it while no process runs */
  snapshot(path: string): () => void {
    const saved = this.#lookUpPath(path)?.copy()
    return () => {
      const [parent, name] = this.#resolveParent(path, 'restore')
      parent.set(name, saved?.copy() ?? null)
      parent.makeDurable(parent.changeCount())
      this.#usedBytes = null
    }
  }

  #replaceRoot(root: SimDirectory): void {
    this.onProcessDeath()
    this.#usedBytes = null
    this.#root = root
  }

  /** Paths of all files, sorted. */
  files(): string[] {
    return filesBelow(this.#root, '')
  }

  /** Runs the oldest completion that waits. @returns false when there is none */
  completeNext(): boolean {
    const next = this.#completions.shift()
    next?.()
    return next !== undefined
  }

  /** Runs pending I/O completions, including any that they schedule, until none is left. */
  settle(): void {
    while (this.completeNext());
  }

  /** Flips one bit of a stored file, to simulate bit rot. */
  flipBit(path: string, byte: number, bit: number): void {
    this.flippedPaths.add(path)
    this.#requireFile(path, 'open').corrupt((bytes) => {
      const flipped = Buffer.from(bytes)
      if (byte < flipped.length) flipped[byte]! ^= 1 << bit
      return flipped
    })
  }

  /** Changes a file's content durably and directly, without going through a simulated process. */
  replaceAtRest(path: string, change: (bytes: Buffer) => Buffer): void {
    this.#requireFile(path, 'open').corrupt(change)
  }

  /** Deletes a file durably and directly, without going through a simulated process. */
  deleteAtRest(path: string): void {
    const [parent, name] = this.#resolveParent(path, 'unlink')
    parent.set(name, null)
    parent.makeDurable(parent.changeCount())
  }

  /** A copy of the file's current content, including unsynced writes. */
  contentOf(path: string): Buffer {
    return this.#requireFile(path, 'open').bytes()
  }

  /** The total size of all files, excluding unlinked files that are still open. */
  usedBytes(): number {
    return (this.#usedBytes ??= usedBytes(this.#root))
  }

  /* ------------------------------------------------------------ Disk */

  open(path: string, mode: OpenMode): FileId {
    this.#beginOperation('open', path, mode === 'create' && !this.exists(path))
    const [parent, name] = this.#resolveParent(path, 'open')
    let node = parent.get(name)
    if (node === undefined && mode === 'create') {
      this.#requireLegalName(name, path)
      node = new SimFile()
      this.#usedBytes = null
      parent.set(name, node)
    }
    if (node === undefined) throw new DiskError('ENOENT', path, 'open')
    if (node.kind === 'directory') throw new DiskError('EISDIR', path, 'open')
    const id = this.#nextId++ as FileId
    this.#open.set(id, { file: node, parent, path, writable: mode !== 'read' })
    return id
  }

  close(id: FileId): void {
    const { path } = this.#requireOpen(id, 'close')
    this.#beginOperation('close', path, false)
    this.#open.delete(id)
  }

  size(id: FileId): number {
    const { file, path } = this.#requireOpen(id, 'size')
    this.#beginOperation('size', path, false)
    return file.size
  }

  modifiedMs(id: FileId): number {
    const { file, path } = this.#requireOpen(id, 'modifiedMs')
    this.#beginOperation('modifiedMs', path, false)
    return file.modifiedMs
  }

  setModifiedMs(id: FileId, wallMs: number): void {
    const { file, path } = this.#requireWritable(id, 'modifiedMs')
    this.#beginOperation('modifiedMs', path, false)
    file.modifiedMs = wallMs
  }

  pread(id: FileId, into: Uint8Array, position: number): number {
    const { file, path } = this.#requireOpen(id, 'pread')
    this.#beginOperation('pread', path, false)
    return file.read(into.subarray(0, this.#maybeShortenIo(into.length)), position)
  }

  pwritev(id: FileId, chunks: readonly Uint8Array[], position: number): number {
    const { file, path } = this.#requireWritable(id, 'pwritev')
    this.#beginOperation('pwritev', path, true)
    let wanted = 0
    for (const chunk of chunks) wanted += chunk.length
    const room = Math.max(0, file.size - position) + this.#freeBytes()
    if (room < 1 && wanted > 0) throw new DiskError('ENOSPC', path, 'write')
    const written = Math.min(this.#maybeShortenIo(wanted), room)
    this.#usedBytes = null
    this.#touch(file)
    let left = written
    for (const chunk of chunks) {
      if (left === 0) break
      const part = left < chunk.length ? chunk.subarray(0, left) : chunk
      file.write(part, position + written - left)
      left -= part.length
    }
    return written
  }

  truncate(id: FileId, bytes: number): void {
    const { file, path } = this.#requireWritable(id, 'truncate')
    this.#beginOperation('truncate', path, true)
    this.#usedBytes = null
    this.#touch(file)
    file.truncate(bytes)
  }

  sync(id: FileId, done: SyncCallback): void {
    const opened = { ...this.#requireOpen(id, 'sync') }
    const { file, path, writable } = opened
    if (!writable && !this.#rules.syncsReadOnlyFiles)
      return this.#scheduleCompletion(() => done(new DiskError('EPERM', path, 'sync')))
    this.#syncing.add(opened)
    this.#sync('sync', path, file, (error) => {
      this.#syncing.delete(opened)
      done(error)
    })
  }

  syncDir(path: string, done: SyncCallback): void {
    const node = this.#lookUpPath(path)
    if (node?.kind !== 'directory') throw new DiskError('ENOENT', path, 'sync directory')
    this.#sync('syncDir', path, node, done)
  }

  syncNow(path: string): void {
    const node = this.#lookUpPath(path)
    if (node === undefined) throw new DiskError('ENOENT', path, 'sync')
    const complete = this.#beginSync(node.kind === 'file' ? 'sync' : 'syncDir', path, node)
    const error = complete()
    if (error !== null) throw error
  }

  rename(from: string, to: string): void {
    this.#beginOperation('rename', from, true)
    const [parent, name] = this.#resolveParent(from, 'rename')
    const [toParent, toName] = this.#resolveParent(to, 'rename')
    const node = parent.get(name)
    if (node === undefined) throw new DiskError('ENOENT', from, 'rename')
    if (parent !== toParent) throw new DiskError('EXDEV', from, `rename to another directory ${to}`)
    this.#requireLegalName(toName, to)
    const target = parent.get(toName) === node ? undefined : parent.get(toName)
    if (
      (node.kind === 'directory' && this.#isBlockedByOpenFile(node)) ||
      (target && this.#isBlockedByOpenFile(target))
    )
      throw new DiskError('EBUSY', from, `rename to ${to}`)
    this.#usedBytes = null
    if (target?.kind === 'directory' && !target.isEmpty) throw new DiskError('ENOTEMPTY', to, 'rename')
    if (name !== toName) parent.rename(name, toName)
  }

  unlink(path: string): void {
    this.#beginOperation('unlink', path, true)
    const [parent, name] = this.#resolveParent(path, 'unlink')
    const node = parent.get(name)
    if (node === undefined) throw new DiskError('ENOENT', path, 'unlink')
    if (node.kind === 'directory') throw new DiskError('EISDIR', path, 'unlink')
    this.#usedBytes = null
    parent.set(name, null)
  }

  exists(path: string): boolean {
    return this.#lookUpPath(path) !== undefined
  }

  mkdir(path: string): void {
    this.#beginOperation('mkdir', path, true)
    let directory = this.#root
    for (const name of this.#splitPath(path)) {
      let node = directory.get(name)
      if (node === undefined) {
        this.#requireLegalName(name, path)
        node = new SimDirectory(this.#rules.normalizeName)
        directory.set(name, node)
      }
      if (node.kind === 'file') throw new DiskError('EEXIST', path, 'make directory')
      directory = node
    }
  }

  rmdir(path: string): void {
    this.#beginOperation('rmdir', path, true)
    const [parent, name] = this.#resolveParent(path, 'remove directory')
    const node = parent.get(name)
    if (node?.kind !== 'directory') throw new DiskError('ENOENT', path, 'remove directory')
    if (!node.isEmpty || this.#isBlockedByOpenFile(node))
      throw new DiskError('ENOTEMPTY', path, 'remove directory')
    parent.set(name, null)
  }

  list(path: string): DirEntry[] {
    this.#beginOperation('list', path, false)
    const node = this.#lookUpPath(path)
    if (node?.kind !== 'directory') throw new DiskError('ENOENT', path, 'list directory')
    return node.entries().map(([name, { kind }]) => ({ name, kind }))
  }

  freeBytes(path: string): number {
    this.#beginOperation('freeBytes', path, false)
    return this.#freeBytes()
  }

  /* ------------------------------------------------------------ inside */

  /**
   * Whether an open file prevents the removal of this file or directory. A file that was deleted but is still open also prevents
   * the removal of its directory.
   */
  #isBlockedByOpenFile(node: TreeNode): boolean {
    if (!this.#rules.openFilesBlockNames) return false
    return [...this.#open.values(), ...this.#syncing].some(({ file, parent }) =>
      node.kind === 'file' ? node === file : node.contains(parent),
    )
  }

  #requireLegalName(name: string, path: string): void {
    if (!this.#rules.isLegalName(name)) throw new DiskError('EINVAL', path, 'create')
  }

  #touch(file: SimFile): void {
    file.modifiedMs = this.#options.wallMs?.() ?? Infinity
  }

  #freeBytes(): number {
    return this.#capacityBytes === Infinity ? Infinity : Math.max(0, this.#capacityBytes - this.usedBytes())
  }

  #sync(operation: 'sync' | 'syncDir', path: string, target: TreeNode, done: SyncCallback): void {
    const complete = this.#beginSync(operation, path, target)
    this.#scheduleCompletion(() => done(complete()))
  }

  /** @returns a function that completes the sync */
  #beginSync(operation: 'sync' | 'syncDir', path: string, target: TreeNode): () => DiskError | null {
    this.#stopIfDue(true)
    this.onSync?.(path)
    const changeCount = target.changeCount()
    return () => {
      const code = this.#faults.takeErrorCode(operation, path)
      if (code === null) target.makeDurable(changeCount)
      else target.dropUnsynced(changeCount)
      return code === null ? null : new DiskError(code, path, operation)
    }
  }

  /** Padding needs no free space, because the rest of the file's last block is already allocated. */
  #appendZeros(id: FileId, bytes: number): void {
    const { file, path } = this.#requireWritable(id, 'pwritev')
    this.#beginOperation('truncate', path, true)
    this.#usedBytes = null
    file.write(Buffer.alloc(bytes), file.size)
  }

  #scheduleCompletion(run: () => void): void {
    const incarnation = this.#incarnation
    const complete = () => {
      if (incarnation !== this.#incarnation) return
      if (this.#hungCompletions === null) run()
      else this.#hungCompletions.push(run)
    }
    const { schedule } = this.#options
    if (schedule === undefined) this.#completions.push(complete)
    else schedule(this.#latencyMs(), complete)
  }

  #latencyMs(): number {
    const { latencyMsMax = 0, stallOneIn = 0, stallMsMax = 0, rng } = this.#options
    const stalls = stallOneIn > 0 && rng.below(stallOneIn) === 0
    const usualMs = stalls ? randomDelayMs(stallMsMax, rng) : randomDelayMs(latencyMsMax, rng)
    return usualMs + this.#slowMsMin + randomDelayMs(this.#slowMsMax - this.#slowMsMin, rng)
  }

  #beginOperation(operation: DiskOperation, path: string, changes: boolean): void {
    this.#stopIfDue(changes)
    const code = this.#faults.takeErrorCode(operation, path)
    if (code !== null) throw new DiskError(code, path, operation)
  }

  #stopIfDue(changes: boolean): void {
    if (this.#callsUntilStop <= 0) {
      this.#options.onStop?.()
      throw new SimulatedStop('the process stopped here')
    }
    if (!changes) return
    this.#callsUntilStop--
    this.changes++
  }

  #maybeShortenIo(bytes: number): number {
    const { rng } = this.#options
    if (this.#shortOneIn === 0 || bytes < 2 || rng.below(this.#shortOneIn) > 0) return bytes
    return 1 + rng.below(bytes - 1)
  }

  #requireOpen(id: FileId, operation: string): OpenFile {
    const opened = this.#open.get(id)
    if (opened === undefined) throw new DiskError('EBADF', `file ${id}`, operation)
    return opened
  }

  #requireWritable(id: FileId, operation: string): OpenFile {
    const opened = this.#requireOpen(id, operation)
    if (!opened.writable) throw new DiskError('EBADF', opened.path, operation)
    return opened
  }

  #requireFile(path: string, operation: string): SimFile {
    const node = this.#lookUpPath(path)
    if (node?.kind !== 'file') throw new DiskError('ENOENT', path, operation)
    return node
  }

  #lookUpPath(path: string): TreeNode | undefined {
    let node: TreeNode | undefined = this.#root
    for (const name of this.#splitPath(path)) {
      if (node?.kind !== 'directory') return undefined
      node = node.get(name)
    }
    return node
  }

  #resolveParent(path: string, operation: string): [SimDirectory, string] {
    const names = this.#splitPath(path)
    const name = names.at(-1)
    let parent: TreeNode | undefined = this.#root
    for (let i = 0; i < names.length - 1 && parent?.kind === 'directory'; i += 1)
      parent = parent.get(names[i]!)
    if (name === undefined || parent?.kind !== 'directory') throw new DiskError('ENOENT', path, operation)
    return [parent, name]
  }

  #splitPath(path: string): readonly string[] {
    const known = this.#splitPathCache.get(path)
    if (known !== undefined) return known
    const names = splitPath(path, this.#rules)
    if (names === null) throw new DiskError('ENAMETOOLONG', path, 'use')
    this.#splitPathCache.set(path, names)
    return names
  }
}

/** A random time of up to `maxMs`, in steps of 1/1024 ms. It draws no random number if `maxMs` is 0. */
function randomDelayMs(maxMs: number, rng: Rng): number {
  return maxMs === 0 ? 0 : rng.below(maxMs * 1024 + 1) / 1024
}

function filesBelow(directory: SimDirectory, prefix: string): string[] {
  return directory
    .entries()
    .flatMap(([name, node]) =>
      node.kind === 'file' ? [`${prefix}/${name}`] : filesBelow(node, `${prefix}/${name}`),
    )
}

function usedBytes(directory: SimDirectory): number {
  let sum = 0
  for (const [, node] of directory.entries()) sum += node.kind === 'file' ? node.size : usedBytes(node)
  return sum
}
