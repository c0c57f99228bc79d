/**
 * A range of a file. A response can hold it in place of a buffer, so that the kernel can send the bytes without a copy.
 *
 * Must not know: what the bytes mean, connections.
 * Invariant: reading the range either returns the bytes that the file had when the range was created, or fails. To ensure this,
 * the file's owner calls `keep` before it truncates or closes the file.
 */
import { type Disk, DiskError, type FileId } from './env.ts'

export class FileRange {
  readonly disk: Disk
  /** Valid between `beginUse` and `endUse`. */
  file: FileId
  readonly position: number
  readonly length: number
  /**
   * The in-memory copy that `keep` made. Internal, but not private: a private field would make this class's published types
   * incompatible between two client packages.
   */
  kept: Buffer | 'lost' | null = null
  /** Runs in `keep`, before the file changes. Set while another thread has borrowed the range. */
  onKept: (() => void) | null = null

  constructor(disk: Disk, file: FileId, position: number, length: number) {
    this.disk = disk
    this.file = file
    this.position = position
    this.length = length
  }

  /** False once `keep` was called. Only `bytes` may be used then. */
  get isInFile(): boolean {
    return this.kept === null
  }

  /** Copies the bytes into memory. Call it before the file is truncated or closed. */
  keep(): void {
    if (this.kept !== null) return
    this.kept = this.bytes(0, this.length) ?? 'lost'
    this.onKept?.()
  }

  /**
   * Call this before using `file` or `bytes`, and `endUse` in the same callback. It matters if another thread owns the file.
   * @returns false if the range can't be used now. `onReady` runs when it is worth trying again.
   */
  beginUse(_onReady: () => void): boolean {
    return true
  }

  endUse(): void {}

  /** Reads a part of the file into the page cache, as `PageCache.load` does. It ends the use of `file`. */
  load(position: number, length: number, done: () => void): void {
    this.disk.pages!.load(this.file, position, length, done)
  }

  /** @returns the bytes in `[start, end)` of the range, which never change; null if they can't be read */
  bytes(start: number, end: number): Buffer | null {
    if (this.kept !== null) return this.kept === 'lost' ? null : this.kept.subarray(start, end)
    const bytes = Buffer.allocUnsafe(end - start)
    try {
      for (let done = 0; done < bytes.length;) {
        const read = this.disk.pread(this.file, bytes.subarray(done), this.position + start + done)
        if (read === 0) return null
        done += read
      }
    } catch (error) {
      // The caller closes the connection and logs the failure. The client's next fetch then gets an error code.
      if (error instanceof DiskError) return null
      throw error
    }
    return bytes
  }
}

/** A part of an encoded message. */
export type Chunk = Uint8Array | FileRange

export function byteLength(chunks: readonly Chunk[]): number {
  let bytes = 0
  for (const chunk of chunks) bytes += chunk.length
  return bytes
}
