/**
 * Deletes files without waiting for their space to be freed. Freeing a large cached file takes 100 ms or more, and the
 * kernel does it in the last `close`. This module therefore runs the last `close` on the thread pool. It closes one
 * file at a time, because syncs need the pool too.
 *
 * Owns: the descriptors of large unlinked files.
 */
import fs from 'node:fs'

/** Freeing a smaller file is faster than a round trip to the thread pool. */
const LARGE_BYTES = 1024 * 1024
/** Limits the descriptors held for unlinked files. Beyond it, files are freed synchronously. */
const NAMELESS_MAX = 1000

export class FileRemoval {
  readonly #nameless: number[] = []

  /** @throws as `unlinkSync` */
  unlink(path: string): void {
    const descriptor = this.#nameless.length < NAMELESS_MAX ? openLarge(path) : null
    try {
      fs.unlinkSync(path)
    } finally {
      if (descriptor !== null) this.#closeLater(descriptor)
    }
  }

  /** Closes a file that was unlinked while open. This may be its last descriptor. @throws as `closeSync` */
  close(descriptor: number): void {
    if (this.#nameless.length < NAMELESS_MAX && fs.fstatSync(descriptor).size >= LARGE_BYTES)
      this.#closeLater(descriptor)
    else fs.closeSync(descriptor)
  }

  #closeLater(descriptor: number): void {
    if (this.#nameless.push(descriptor) === 1) this.#closeNext()
  }

  #closeNext(): void {
    const [descriptor] = this.#nameless
    if (descriptor === undefined) return
    // An error is ignored, because there is no caller to report to.
    fs.close(descriptor, () => {
      this.#nameless.shift()
      this.#closeNext()
    })
  }
}

/** @returns a descriptor if `path` is a large file that can be opened; otherwise null, and the unlink goes ahead */
function openLarge(path: string): number | null {
  try {
    const facts = fs.lstatSync(path, { throwIfNoEntry: false })
    if (facts === undefined || !facts.isFile() || facts.size < LARGE_BYTES) return null
    return fs.openSync(path, fs.constants.O_RDONLY)
  } catch {
    return null
  }
}
