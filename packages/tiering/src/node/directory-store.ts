/**
 * An `ObjectStore` in a directory, which other processes may use at the same time. A key is a file's path.
 *
 * Invariants: a file gets its final name only once it is complete and flushed. The root directory may be on an unmounted share,
 * so it is never created, and a missing root is never reported as a missing object.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, mkdir, open, readdir, rename, rm, rmdir, stat, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ByteRange, isDesktopFile, type ObjectStore, ObjectStoreError } from '@millrace/base'
import { directorySyncFlags, isDirSyncUnsupported, retryWhileBusyAsync } from '@millrace/base/node'
import { FileOperationQueue } from './file-operation-queue.ts'
import { FULL_BUCKET_ADVICE, PAGE_KEYS, validateKey } from './object-key.ts'

/** The position of a paged listing. Without it, each page would read and sort the same large directory again. */
interface ListingCursor {
  readonly prefix: string
  readonly after: string
  readonly keys: AsyncGenerator<string, void>
  readonly expiry: NodeJS.Timeout
}

const TEMP_DIR = '.unfinished'
/** A temporary file that is this old is assumed to be left over from a crash. */
const STALE_TEMP_FILE_MS = 3_600_000
const OPERATION_MS_MAX = 60_000
const CURSOR_TTL_MS = 10_000
const FLUSHED_DIRS_MAX = 10_000
const RENAME_TRIES = 8
const NOT_FOUND_CODES = ['ENOENT', 'ENOTDIR']
const FULL_CODES = ['ENOSPC', 'EDQUOT']
const NON_RETRIABLE_CODES = new Set(['EACCES', 'EPERM', 'EROFS', ...FULL_CODES, 'ENOTDIR', 'EISDIR', 'EXDEV'])

export class DirectoryStore implements ObjectStore {
  readonly #url: string
  readonly #root: string
  readonly #queue: FileOperationQueue
  /** The directories whose entries in their parents are known to be durable. */
  readonly #flushedDirs = new Set<string>()
  #cursor: ListingCursor | null = null
  #sweptAtMs = -Infinity
  #preservesCase = false

  constructor(url: string) {
    this.#url = url.endsWith('/') ? url : `${url}/`
    this.#root = parseRootPath(url)
    this.#queue = new FileOperationQueue(url, OPERATION_MS_MAX)
  }

  async put(key: string, chunks: readonly Uint8Array[]): Promise<void> {
    validateKey(key)
    await this.#run('write', key, async (signal) => {
      await this.#prepareTempDir()
      signal.throwIfAborted()
      const name = `Part-${randomUUID()}`
      const unfinished = join(this.#root, TEMP_DIR, name)
      try {
        await writeAndFlush(unfinished, chunks)
        await this.#requireCasePreserved(name)
        // Don't publish the file after an abort: the caller may have reused the chunks during the write.
        signal.throwIfAborted()
        await this.#renameToKey(unfinished, key)
      } catch (error) {
        await rm(unfinished, { force: true })
        throw error
      }
      await this.#flushDirectories(key)
    })
  }

  async get(key: string, range?: ByteRange): Promise<Buffer> {
    validateKey(key)
    return this.#run('read', key, async () => {
      await using file = await ignoreErrorCodes(NOT_FOUND_CODES, open(join(this.#root, key)))
      const stats = await file?.stat()
      if (file === null || !stats?.isFile()) {
        await this.#requireRoot()
        throw new ObjectStoreError('missing', `${this.#url}${key} is missing`)
      }
      const { position, length } = range ?? { position: 0, length: stats.size }
      const bytes =
        position + length > stats.size
          ? null
          : await readFully(file, position, range?.into ?? Buffer.allocUnsafeSlow(length))
      if (bytes !== null) return bytes
      throw new ObjectStoreError(
        'damaged',
        `${this.#url}${key} is damaged: it ends before byte ${position + length}`,
      )
    })
  }

  async list(prefix: string, after: string): Promise<string[]> {
    const cursor = this.#cursor
    const continues = cursor?.prefix === prefix && cursor.after === after
    if (continues) this.#dropCursor()
    const keys = continues
      ? cursor.keys
      : this.#walkKeys(prefix.slice(0, prefix.lastIndexOf('/') + 1), prefix, after)
    const page: string[] = []
    while (page.length < PAGE_KEYS) {
      const next = await keys.next()
      if (next.done) return page
      page.push(next.value)
    }
    this.#dropCursor()
    const expiry = setTimeout(() => this.#dropCursor(), CURSOR_TTL_MS).unref()
    this.#cursor = { prefix, after: page.at(-1)!, keys, expiry }
    return page
  }

  async folders(prefix: string): Promise<string[]> {
    return (await this.#listDirectory(prefix))
      .filter((name) => name.endsWith('/'))
      .map((name) => name.slice(0, -1))
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (const key of keys) validateKey(key)
    const protectedKeys: string[] = []
    let refusal: ObjectStoreError | null = null
    for (const key of keys) {
      try {
        await this.#run('delete', key, () =>
          ignoreErrorCodes(
            NOT_FOUND_CODES,
            retryWhileBusyAsync(() => unlink(join(this.#root, key))),
          ),
        )
      } catch (error) {
        if (!(error instanceof ObjectStoreError && error.failure === 'refused')) throw error
        refusal ??= error
        protectedKeys.push(key)
      }
    }
    if (refusal !== null) throw new ObjectStoreError('refused', refusal.message, { protectedKeys })
    // Remove the empty directories. Reverse order puts each directory before its parent.
    for (const dir of [...new Set(keys.flatMap(parentDirsOf))].toSorted().toReversed())
      await this.#run('delete', dir, () =>
        ignoreErrorCodes(
          [...NOT_FOUND_CODES, 'ENOTEMPTY', 'EEXIST', 'EBUSY'],
          retryWhileBusyAsync(() => rmdir(join(this.#root, dir))),
        ),
      )
    await this.#run('delete', '', () => this.#requireRoot())
  }

  close(): void {
    this.#dropCursor()
    this.#queue.close()
  }

  #run<T>(action: string, key: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.#queue.run(async (signal) => {
      try {
        return await work(signal)
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException
        if (code === undefined) throw error
        if (NOT_FOUND_CODES.includes(code)) await this.#requireRoot()
        const advice = FULL_CODES.includes(code)
          ? FULL_BUCKET_ADVICE
          : 'Check the directory of remote.storage.url'
        throw new ObjectStoreError(
          NON_RETRIABLE_CODES.has(code) ? 'refused' : 'unavailable',
          `can't ${action} ${this.#url}${key} (${code}). ${advice}`,
        )
      }
    })
  }

  async #requireRoot(): Promise<void> {
    if ((await ignoreErrorCodes(NOT_FOUND_CODES, stat(this.#root)))?.isDirectory()) return
    throw new ObjectStoreError(
      'refused',
      `there is no directory ${this.#root}. Create or mount it, or correct remote.storage.url`,
    )
  }

  /**
   * Throws if the file system changes the case of file names. Keys contain topic ids, which are case-sensitive. A listing with
   * altered ids would match no existing topic, so objects that are still needed would seem to belong to deleted topics.
   */
  async #requireCasePreserved(unfinishedName: string): Promise<void> {
    this.#preservesCase ||= !(await readdir(join(this.#root, TEMP_DIR))).some(
      (name) => name !== unfinishedName && name.toLowerCase() === unfinishedName.toLowerCase(),
    )
    if (this.#preservesCase) return
    throw new ObjectStoreError(
      'refused',
      `the file system of ${this.#root} does not preserve the case of names. Choose a directory on another one for remote.storage.url`,
    )
  }

  async #prepareTempDir(): Promise<void> {
    const dir = join(this.#root, TEMP_DIR)
    await ignoreErrorCodes(['EEXIST'], mkdir(dir))
    if (performance.now() - this.#sweptAtMs < STALE_TEMP_FILE_MS) return
    this.#sweptAtMs = performance.now()
    for (const name of await readdir(dir)) {
      const stats = await ignoreErrorCodes(NOT_FOUND_CODES, stat(join(dir, name)))
      if (stats?.isFile() && Date.now() - stats.mtimeMs > STALE_TEMP_FILE_MS)
        await rm(join(dir, name), { force: true })
    }
  }

  /** Creates the parent directories and retries, because another process may delete them while they are empty. */
  async #renameToKey(unfinished: string, key: string): Promise<void> {
    const path = join(this.#root, key)
    for (let tries = 1; tries < RENAME_TRIES; tries += 1) {
      if (
        (await ignoreErrorCodes(
          ['ENOENT'],
          retryWhileBusyAsync(() => rename(unfinished, path)),
        )) !== null
      )
        return
      for (const dir of parentDirsOf(key))
        await ignoreErrorCodes(['EEXIST', 'ENOENT'], mkdir(join(this.#root, dir)))
    }
    await rename(unfinished, path)
  }

  /** Flushes the key's directory and, once, its ancestors: another process may have created them without flushing. */
  async #flushDirectories(key: string): Promise<void> {
    const [own, ...above] = [...parentDirsOf(key).toReversed(), ''].map((dir) => join(this.#root, dir))
    await flushDirectory(own!)
    const stats = await stat(own!)
    // A recreated directory must be flushed again, so the path alone does not identify it.
    const identity = `${own} ${stats.ino} ${stats.birthtimeMs}`
    if (this.#flushedDirs.has(identity)) return
    for (const dir of above) await flushDirectory(dir)
    if (this.#flushedDirs.size >= FLUSHED_DIRS_MAX) this.#flushedDirs.clear()
    this.#flushedDirs.add(identity)
  }

  async *#walkKeys(dir: string, prefix: string, after: string): AsyncGenerator<string, void> {
    for (const name of await this.#listDirectory(dir)) {
      const key = dir + name
      if (!key.startsWith(prefix)) continue
      if (!name.endsWith('/')) {
        if (key > after) yield key
      } else if (key > after || after.startsWith(key)) yield* this.#walkKeys(key, prefix, after)
    }
  }

  /** The names in a directory, in the order of their keys. A directory's name ends in `/`. */
  async #listDirectory(dir: string): Promise<string[]> {
    if (dir !== '') validateKey(dir.slice(0, -1))
    return this.#run('list', dir, async () => {
      const entries = await ignoreErrorCodes(
        NOT_FOUND_CODES,
        readdir(join(this.#root, dir), { withFileTypes: true }),
      )
      if (entries === null) await this.#requireRoot()
      return (entries ?? [])
        .filter(({ name }) => !name.startsWith('.') && name !== 'lost+found' && !isDesktopFile(name))
        .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
        .sort()
    })
  }

  #dropCursor(): void {
    clearTimeout(this.#cursor?.expiry)
    this.#cursor = null
  }
}

function parseRootPath(url: string): string {
  try {
    return fileURLToPath(url)
  } catch (error) {
    const hint = 'On Windows, name the drive: file:///C:/path'
    throw new ObjectStoreError(
      'refused',
      `remote.storage.url is invalid: ${(error as Error).message}. ${hint}`,
    )
  }
}

/** For `a/b/c`, returns `a` and `a/b`. */
function parentDirsOf(key: string): string[] {
  return Array.from(key.matchAll(/\//g), ({ index }) => key.slice(0, index))
}

async function writeAndFlush(path: string, chunks: readonly Uint8Array[]): Promise<void> {
  await using file = await open(path, 'wx')
  let rest = chunks.filter((chunk) => chunk.length > 0)
  // When the disk fills up, a write is only partial, and the next write reports the error.
  while (rest.length > 0) {
    let { bytesWritten: skipped } = await file.writev(rest)
    rest = rest.flatMap((chunk) => {
      const start = Math.min(skipped, chunk.length)
      skipped -= start
      return start === chunk.length ? [] : [chunk.subarray(start)]
    })
  }
  await file.sync()
}

/** @returns null if the file ends too early */
async function readFully(file: FileHandle, position: number, bytes: Buffer): Promise<Buffer | null> {
  const { length } = bytes
  for (let filled = 0; filled < length;) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, position + filled)
    if (bytesRead === 0) return null
    filled += bytesRead
  }
  return bytes
}

async function flushDirectory(path: string): Promise<void> {
  try {
    await using dir = await open(path, directorySyncFlags())
    // Not every network share can flush a directory.
    await ignoreErrorCodes(['EINVAL', 'ENOTSUP'], dir.sync())
  } catch (error) {
    if (!isDirSyncUnsupported(error)) throw error
  }
}

/** @returns null if the operation fails with one of these codes */
function ignoreErrorCodes<T>(codes: readonly string[], operation: Promise<T>): Promise<T | null> {
  return operation.catch((error: NodeJS.ErrnoException) => {
    if (codes.includes(error.code ?? '')) return null
    throw error
  })
}
