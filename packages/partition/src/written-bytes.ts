/**
 * Tracks the bytes written above the high watermark, by end offset. From this, a fetch that waits for `minBytes` learns how
 * many bytes a new high watermark makes readable.
 *
 * Invariant: at most `WRITES_MAX` writes are tracked; further ones are merged into the last. Without the limit, the
 * list could grow for hours while the ISR is too small. Nothing becomes readable then, but acks=1 producers keep
 * writing.
 */
import type { Offset } from '@millrace/base'

const WRITES_MAX = 10_000

interface TrackedWrite {
  endOffset: Offset
  bytes: number
}

export class WrittenBytes {
  readonly #writesMax: number
  readonly #writes: TrackedWrite[] = []
  #first = 0

  constructor(writesMax = WRITES_MAX) {
    this.#writesMax = writesMax
  }

  add(endOffset: Offset, bytes: number): void {
    if (this.#writes.length - this.#first < this.#writesMax) {
      this.#writes.push({ endOffset, bytes })
      return
    }
    const last = this.#writes.at(-1)!
    last.endOffset = endOffset
    last.bytes += bytes
  }

  /**
   * Removes the writes that end at or below `offset`, and returns their total size in bytes. The result is at least 1, because
   * waiting fetches are not notified of 0 bytes.
   */
  takeBelow(offset: Offset): number {
    const writes = this.#writes
    let bytes = 0
    while (this.#first < writes.length && writes[this.#first]!.endOffset <= offset) {
      bytes += writes[this.#first]!.bytes
      this.#first += 1
    }
    if (this.#first === writes.length) {
      writes.length = 0
      this.#first = 0
    } else if (this.#first * 2 > writes.length) {
      writes.splice(0, this.#first)
      this.#first = 0
    }
    return Math.max(1, bytes)
  }
}
