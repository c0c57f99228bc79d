/**
 * A range of a file that another shard owns. The file is opened anew for each use, so no descriptor is held while a client is slow.
 *
 * Must not know: how the owner is reached.
 * Invariant: the file is used only while its owner can't truncate it, and only if it is still the file that the owner has read.
 */
import { type Disk, DiskError, type FileAddress, type FileId, FileRange } from '@millrace/base'
import type { LentRange } from './fetch-link.ts'

/** The owner's side of a loan. */
export interface RangeOwner {
  /** Keeps the owner from changing its files until `unlock`. @returns false if it is recalling a range; `onReady` then runs later */
  tryLock(onReady: () => void): boolean
  unlock(): void
  /** Asks the owner to recall this range. */
  requestCopy(): void
}

const NOT_OPEN = -1 as FileId

export class BorrowedRange extends FileRange {
  readonly #address: FileAddress
  readonly #owner: RangeOwner
  #isCopyRequested = false
  #onKept: (() => void) | null = null

  constructor(disk: Disk, { address, position, length }: LentRange, owner: RangeOwner) {
    super(disk, NOT_OPEN, position, length)
    this.#address = address
    this.#owner = owner
  }

  override beginUse(onReady: () => void): boolean {
    if (!this.isInFile) return true
    if (!this.#isCopyRequested) {
      if (!this.#owner.tryLock(onReady)) return false
      if (this.#open()) return true
      this.#owner.unlock()
      this.#isCopyRequested = true
      this.#owner.requestCopy()
    }
    this.#onKept = onReady
    return false
  }

  override endUse(): void {
    if (this.file === NOT_OPEN) return
    this.#owner.unlock()
    this.#close()
  }

  /** The load keeps the file open, but not locked. If it ended early, `sendfile` would block both shards on the disk. */
  override load(position: number, length: number, done: () => void): void {
    const { file } = this
    this.file = NOT_OPEN
    this.#owner.unlock()
    this.disk.pages!.load(file, position, length, () => {
      closeReadOnly(this.disk, file)
      done()
    })
  }

  /** Replaces the file with its bytes. @param bytes null if they can't be read, which fails the response */
  replaceWith(bytes: Buffer | null): void {
    this.kept = bytes ?? 'lost'
    this.#onKept?.()
    this.#onKept = null
  }

  /** Copies the bytes, because the owner has died. Its successor doesn't know of the loan. */
  onOwnerLost(): void {
    if (!this.isInFile) return
    const bytes = this.#open() ? this.bytes(0, this.length) : null
    this.#close()
    this.replaceWith(bytes)
  }

  /** Fails if the file was deleted or replaced by compaction, or if no descriptor is free. */
  #open(): boolean {
    const { path, identity } = this.#address
    try {
      this.file = this.disk.open(path, 'read')
      if (this.disk.pages!.addressOf(this.file).identity === identity) return true
    } catch (error) {
      // The owner still has the file open, and can copy the bytes.
      if (!(error instanceof DiskError)) throw error
    }
    this.#close()
    return false
  }

  #close(): void {
    const { file } = this
    this.file = NOT_OPEN
    if (file !== NOT_OPEN) closeReadOnly(this.disk, file)
  }
}

function closeReadOnly(disk: Disk, file: FileId): void {
  try {
    disk.close(file)
  } catch (error) {
    // Nothing was written through this descriptor, and the kernel frees it despite the error.
    if (!(error instanceof DiskError)) throw error
  }
}
